/* See step_words.h. */
#include "tools/explore/report/step_words.h"

#include "record/trace/trace.h"
#include "report/steps/list.h"
#include "tools/explore/model/proxy.h"
#include "tools/explore/model/register.h"

/* "prepare 1.n1 from n1". */
static void say_message(const struct nodes *n, const struct parcel *p, struct buffer *out) {
    char term[40];
    bool ballots = n->protocol->pictures && n->protocol->pictures->ballots;
    trace_print_term(term, sizeof term, p->term, ballots);
    if (n->protocol->untimed->say_message) {
        n->protocol->untimed->say_message(bytes_of(n->bytes.data + p->at, p->size), out);
    } else {
        buffer_printf(out, "%s", wire_kind_label(n->bytes.data[p->at + 9]));
        if (p->term) buffer_printf(out, ballots ? " %s" : " of term %s", term);
    }
    buffer_printf(out, " from n%u", p->from);
}

static void say_proposal(const struct nodes *n, struct input input, struct buffer *out) {
    struct bytes value = n->proposals[input.what];
    const char *before = ", to be refused by";
    if (n->clients)
        return buffer_printf(out, "\"%.*s\" from c%u", (int)value.size, (const char *)value.data,
                             n->clients->operations[input.what].client);
    step_say_proposal(value, out);
    for (uint16_t i = 0; i < n->config.member_count; i++) {
        if (!(input.refusers >> i & 1)) continue;
        buffer_printf(out, "%s n%u", before, n->config.members[i]);
        before = " and";
    }
}

/* What follows "crashes". */
static void say_restart(const struct nodes *n, const struct place *p, struct input input, struct buffer *out) {
    uint8_t how = input.disk == DISK_WIPED ? QRT_START_WIPED : p->damaged ? QRT_START_DAMAGED : p->how;
    if (input.disk == DISK_UNREADABLE)
        buffer_printf(out, ", and a bad sector hides all that it wrote%s",
                      nodes_restart_at_once(n) ? "; it restarts" : "");
    else if (nodes_restart_at_once(n))
        buffer_printf(out, ", and restarts with %s", step_disk_words(how));
    else if (input.disk == DISK_WIPED)
        buffer_printf(out, ", and its disk is wiped");
}

static void say_write(struct input input, struct buffer *out) {
    if (input.disk == DISK_BAD_SECTOR) buffer_printf(out, "; it writes to a bad sector");
    if (input.write == WRITE_LATE) buffer_printf(out, "; its write is slow");
    if (input.write == WRITE_LOST) buffer_printf(out, "; its write does not become durable");
    if (input.write > WRITE_LOST)
        buffer_printf(out, "; its write number %u does not become durable", input.write - WRITE_LOST + 1u);
    if (input.crash == CRASH_WHEN_DURABLE)
        buffer_printf(out, "; its write is durable, but it crashes before all is done that waited for it");
    else if (input.effects)
        buffer_printf(out, "; it crashes after %u of the step's actions", input.effects - 1u);
    else if (input.crash == 1)
        buffer_printf(out, "; it crashes before its write is durable");
    else if (input.crash)
        buffer_printf(out, "; it crashes before its write number %u is durable", input.crash);
}

void nodes_say(const struct nodes *n, uint32_t place, struct input input, struct buffer *out) {
    const struct place *p = &n->places.at[place];
    const struct protocol_untimed *untimed = n->protocol->untimed;
    buffer_printf(out, "n%u ", p->node);
    switch ((enum input_kind)input.kind) {
    case INPUT_MESSAGE:
    case INPUT_LOSS:
        buffer_printf(out, "%s ",
                      input.kind == INPUT_LOSS ? "never receives"
                      : p->down                ? "is down, and misses"
                                               : "receives");
        say_message(n, &n->parcels.at[input.what], out);
        if (input.stays) buffer_printf(out, "; a copy stays under way");
        break;
    case INPUT_TIMER: step_say_timer(untimed->timer_name ? untimed->timer_name(p->live, input.what) : NULL, out); break;
    case INPUT_PROPOSE:
        buffer_printf(out, "receives ");
        say_proposal(n, input, out);
        break;
    case INPUT_CRASH: buffer_printf(out, "crashes"); break;
    case INPUT_RESTART:
        buffer_printf(out, place_is_unborn(p) ? "starts" : "restarts with %s", step_disk_words(p->how));
        break;
    case INPUT_FLUSH: buffer_printf(out, "finishes a write"); break;
    }
    say_write(input, out);
    if (input.crash || input.kind == INPUT_CRASH) say_restart(n, p, input, out);
}

/* ---- a run ---- */

static void list_answers(const struct nodes *n, const struct reaction *r, struct step_list *l) {
    for (uint32_t i = 0; n->clients && i < n->clients->count; i++) {
        scoped_buffer does = {};
        if (!r->answers[i]) continue;
        buffer_printf(&does, "answers ");
        register_say(n->clients, i, r->answers[i], &does);
        step_list_line(l, "then", buffer_text(&does));
    }
}

/* Shows the list a user's node in that place. listed: the last step of the list has led there. */
static void list_node(const struct nodes *n, const struct place *p, bool listed, struct step_list *l) {
    struct input_logs *logs = &((struct proxies *)(uintptr_t)protocol_class(n->protocol))->logs;
    if (logs->refused.status || logs->states.at[proxy_state(p)].phase != OWN_RUNS) return;
    void *node = input_logs_twin(logs, proxy_state(p));
    if (!node) return;
    if (listed)
        step_list_changes(l, node);
    else
        step_list_meet(l, p->node, node);
    logs->protocol->destroy(node);
}

static void list_step(struct nodes *n, const struct step *step, struct step_list *l) {
    const struct reaction *r = nodes_step(n, step->place, step->input);
    struct buffer says = {0};
    /* A first start is worth a line only if it could have gone another way. */
    if (place_is_unborn(&n->places.at[step->place]) && !step->input.write && !step->input.crash && r->draws.count <= 1)
        return list_node(n, &n->places.at[r->to], false, l);
    nodes_say(n, step->place, step->input, &says);
    if (r->draws.count > 1) buffer_printf(&says, "; it draws outcome %u of %u", r->draws.drawn + 1, r->draws.count);
    step_list_begin(l, n->places.at[step->place].node, buffer_text(&says));
    buffer_free(&says);
    if (n->protocol->user) list_node(n, &n->places.at[r->to], true, l);
    for (uint32_t i = 0; n->protocol->user && i < r->sent_count; i++) {
        const struct parcel *sent = &n->parcels.at[parcel_in(n->sent.at[r->sent + i])];
        step_list_send(l, sent->to, bytes_of(n->bytes.data + sent->at, sent->size), false);
    }
    for (uint32_t i = 0; i < step->event_count; i++) step_list_event(l, &n->events.at[step->event + i]);
    list_answers(n, r, l);
}

json_t *steps_of(struct search *s, const struct step *path, size_t count, struct buffer *text) {
    struct nodes *n = &s->system.nodes;
    struct step_list l = step_list_new(n->protocol);
    for (size_t i = 0; i < s->system.bounds.proposals; i++) step_list_propose(&l, n->proposals[i]);
    for (size_t i = 0; i < count; i++) list_step(n, &path[i], &l);
    json_t *steps = json_incref(l.steps);
    steps_print(steps, text);
    step_list_free(&l);
    return steps;
}
