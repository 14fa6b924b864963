/* Describes the faults injected into this node. The log says when a fault begins or ends. The status says which faults
 * are active, since when, and what ends them. So a forgotten experiment is not mistaken for a real failure. */
#include <time.h>

#include "deploy/live/node.h"
#include "fault/verbs.h"
#include "runtime/live/log.h"

/* Records the director's crash and pause orders for this node. The fault engine knows all other active faults. */
void injected_order(struct live *l, uint16_t node, struct order *o) {
    struct deploy *h = deploy_of(l);
    if (node == h->self && (o->kind == ORDER_CRASH || o->kind == ORDER_PAUSE)) {
        atomic_store(&h->disk, o->detail);
        atomic_store(&h->struck, o->time);
    }
    if (node == h->self && (o->kind == ORDER_RESTART || o->kind == ORDER_RESUME)) atomic_store(&h->struck, 0);
    thread_order(l, node, o);
}

static void add_time(struct buffer *out, int64_t ns) {
    char text[32];
    struct tm day;
    time_t seconds = (time_t)(ns / 1000000000);
    gmtime_r(&seconds, &day);
    strftime(text, sizeof text, "%Y-%m-%d %H:%M UTC", &day);
    buffer_printf(out, "%s", text);
}

/* Describes one fault, with node numbers instead of places. A fault without an undo verb is ended by the same verb with
 * no effect. */
static void add(const struct live *l, const struct directive *standing, int64_t since, int64_t end,
                struct buffer *out) {
    struct directive d = *standing, undo = {.target = d.target, .effect = -1};
    if (d.target == FAULT_NODE) d.node = undo.node = live_number(l, d.node);
    if (d.from && d.from < QRT_CLIENT) d.from = live_number(l, d.from);
    if (d.to && d.to < QRT_CLIENT) d.to = live_number(l, d.to);
    undo.from = d.from;
    undo.to = d.to;
    undo.one_way = d.one_way;
    undo.verb = verb_of(d.verb)->replaces ? d.verb : fault_verb_undo(d.verb);
    undo.delay.kind = DIST_CONSTANT;
    buffer_printf(out, "%s", out->size ? "; " : "");
    directive_print(&d, out);
    buffer_printf(out, " since ");
    add_time(out, since);
    buffer_printf(out, end == INT64_MAX ? ", until `quorate fault '" : ", until ");
    if (end == INT64_MAX)
        directive_print(&undo, out);
    else
        add_time(out, end);
    if (end == INT64_MAX) buffer_printf(out, "'`");
}

/* Describes the active faults. Returns whether a plan has more to come. */
static bool describe(struct live *l, const struct node_view *v, struct buffer *out) {
    struct deploy *h = deploy_of(l);
    struct fault_standing s;
    struct directive own = {.verb = v->up ? FAULT_PAUSE : FAULT_CRASH, .target = FAULT_NODE, .node = h->self};
    int64_t struck = atomic_load(&h->struck);
    own.effect = -1;
    own.disk = atomic_load(&h->disk);
    pthread_mutex_lock(&l->fault_mutex);
    bool more = faults_coming(l->faults);
    int64_t end = faults_release(l->faults, own.verb, h->self);
    if (struck && (!v->up || v->paused)) add(l, &own, struck, end ? end : INT64_MAX, out);
    for (size_t at = 0; faults_standing(l->faults, h->self, &at, &s);) add(l, s.directive, s.since, s.end, out);
    pthread_mutex_unlock(&l->fault_mutex);
    if (more)
        buffer_printf(out, "%sa plan has more to come, until `quorate fault '{\"do\": \"cancel\"}'`",
                      out->size ? "; " : "");
    return more;
}

void injected_tick(struct live *l, const struct node_view *v) {
    struct deploy *h = deploy_of(l);
    struct buffer words = {0};
    char text[INJECTED_MAX];
    bool more = describe(l, v, &words), repeats = more && h->more;
    text_format(text, sizeof text, "%s", buffer_text(&words));
    buffer_free(&words);
    h->more = more;
    if (!strcmp(text, h->injected)) return;
    memcpy(h->injected, text, sizeof text);
    if (repeats) return; /* the log has said that there is more to come */
    log_line(l->log, LOG_WARN, h->self, "%s%s", *text ? "injected faults: " : "no injected fault is left", text);
}

void injected_show(const struct live *l, struct node_view *v) {
    const struct deploy *h = deploy_of(l);
    memcpy(v->injected, h->injected, sizeof v->injected);
    if (!v->up && !*v->why_down && *h->injected)
        text_format(v->why_down, sizeof v->why_down, "an injected fault: %s", h->injected);
}
