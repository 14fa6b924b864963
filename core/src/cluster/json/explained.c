/* Explanations of violations, for reports, pictures and the API. */
#include <stdlib.h>
#include <string.h>

#include "base/order.h"
#include "cluster/cluster.h"
#include "cluster/json/values.h"
#include "cluster/own_machine.h"
#include "cluster/specified.h"

static int by_event(const void *a, const void *b) {
    const struct explanation *x = a, *y = b;
    return (x->event.number > y->event.number) - (x->event.number < y->event.number);
}

void cluster_judged(struct cluster *c, const char *name, const char *text) {
    const struct trace *t = cluster_trace(c);
    size_t i = 0;
    while (i < c->judged_count && c->judged[i].name != name) i++;
    if (i == c->judged_count) c->judged = mem_resize(c->judged, ++c->judged_count * sizeof *c->judged);
    struct property *p = &c->judged[i];
    *p = (struct property){
        .name = name,
        .says = !strcmp(name, "no-exception")         ? "no handler raises"
                : !strcmp(name, SAME_STATE)           ? "nodes that have applied the same entries have the same state"
                : !strcmp(name, DEADLOCK)             ? "something can happen while a request is open"
                : !strcmp(name, "eventually-decided") ? "no running node waits for a decision for ever"
                                                      : "a property of your own",
        .verdict = text ? VERDICT_VIOLATED : VERDICT_OK,
        .event = t->count ? t->count - 1 : EXPLAIN_NONE,
        .time = cluster_now(c),
        .evidence = {1, EVIDENCE_RUNS}};
    text_format(p->text, sizeof p->text, "%s", text ? text : "");
}

void cluster_unjudged(struct cluster *c, const char *name) {
    cluster_judged(c, name, "the saved run violated it, but its function is missing here; pass it to the replay");
    for (size_t i = 0; i < c->judged_count; i++) {
        if (c->judged[i].name != name) continue;
        c->judged[i].verdict = VERDICT_UNKNOWN;
        c->judged[i].evidence.judged = 0;
    }
}

void cluster_explain_one(struct cluster *c, const struct property *p, struct explanation *out) {
    explain_violation(cluster_trace(c), p, out);
    if (c->act.property && !strcmp(c->act.property, p->name)) out->act = c->act.point;
    for (size_t i = 0; i < c->judged_count; i++) /* it is about the whole run, not about its last event */
        if (p == &c->judged[i] && !(specified_has(c, p) && p->node))
            out->event = (struct explain_point){.number = EXPLAIN_NONE};
}

size_t cluster_explain(struct cluster *c, struct explanation *list, size_t max) {
    size_t count = 0, found = 0;
    const struct property *p = c->checkers ? checkers_properties(c->checkers, &count) : NULL;
    for (size_t i = 0; i < count && found < max; i++)
        if (p[i].verdict == VERDICT_VIOLATED) cluster_explain_one(c, &p[i], &list[found++]);
    if (c->unordered.property && found < max) list[found++] = c->unordered;
    for (size_t i = 0; i < c->judged_count && found < max; i++)
        if (c->judged[i].verdict == VERDICT_VIOLATED) cluster_explain_one(c, &c->judged[i], &list[found++]);
    sort_stable(list, found, sizeof *list, by_event);
    return found;
}

static json_t *point_value(const struct explain_point *p) {
    if (p->number == EXPLAIN_NONE && !*p->says) return json_null();
    json_t *number = p->number == EXPLAIN_NONE ? json_null() : json_integer((json_int_t)p->number);
    return json_pack("{s:o, s:o, s:i, s:o}", "number", number, "time", seconds_value(p->time), "node", p->node, "says",
                     words_value(p->says));
}

json_t *explanation_value(const struct explanation *x) {
    static const char *const quorums[] = {NULL, "shared", "apart"};
    struct buffer text = {0};
    explain_print(x, &text);
    json_t *value = json_pack("{s:o, s:o, s:o, s:s?, s:o, s:o, s:o}", "event", point_value(&x->event), "against",
                              point_value(&x->against), "act", point_value(&x->act), "quorums", quorums[x->quorums],
                              "shared", x->quorums == EXPLAIN_SHARED ? json_integer(x->shared) : json_null(), "members",
                              words_value(x->members), "text", words_value(buffer_text(&text)));
    buffer_free(&text);
    return value;
}
