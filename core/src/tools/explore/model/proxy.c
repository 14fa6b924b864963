/* See proxy.h. */
#include "tools/explore/model/proxy.h"

#include <stdlib.h>

#include "base/cbor.h"
#include "tools/explore/model/register.h"
#include "tools/explore/model/tickets.h"
#include "tools/explore/model/timer_order.h"

struct proxy {
    struct proxies *all;
    struct draws *draws;
    uint32_t state;
    struct ticket_table tickets;
    struct timer_order timers;
};

static void *proxy_create(const struct protocol_config *c) {
    struct proxies *all = (struct proxies *)(uintptr_t)c->context;
    struct proxy s = {.all = all, .draws = c->draws, .state = input_logs_begin(&all->logs, c->node, NULL)};
    ticket_table_init(&s.tickets);
    return mem_copy(&s, sizeof s);
}

static void *proxy_clone(const void *state) {
    return mem_copy(state, sizeof(struct proxy));
}

static void proxy_save(const void *state, struct buffer *out) {
    const struct proxy *s = state;
    buffer_append(out, &s->state, sizeof s->state);
    buffer_append(out, &s->tickets, sizeof s->tickets);
    timer_order_save(&s->timers, out);
}

static void proxy_survives(void *next, const void *crashed) {
    struct proxy *s = next;
    s->tickets = ((const struct proxy *)crashed)->tickets;
    ticket_table_crash(&s->tickets);
}

static void check_answer(struct proxy *s, uint32_t operation, const struct effect *reply) {
    struct input_logs *l = &s->all->logs;
    const char *wrong = register_misanswers(s->all->clients, operation, reply);
    if (wrong)
        error_set(&l->refused, QRT_EUNSUPPORTED, "%s cannot be explored: n%u: %s", l->protocol->name,
                  l->states.at[s->state].node, wrong);
}

/* The search knows a proposal by its number + 1, and the user's node by its ticket. With `eventually`, a proposal may
 * be refused for ever. Its ticket is then used again, or there would be no end of states. If no proposal waits for
 * it, the reply becomes one to the proposal 0. */
static void translate_reply(struct proxy *s, struct effect *reply) {
    uint32_t proposal = ticket_table_close(&s->tickets, reply->a, s->all->retries && reply->b != QRT_OK);
    reply->a = proposal + 1u;
    if (proposal == TICKETS_NONE)
        reply->b = QRT_OK;
    else if (s->all->clients)
        check_answer(s, proposal, reply);
}

/* Each effect keeps its index. A reply after the crash closes no ticket. */
static void copy_effects(struct proxy *s, const struct trial *t, struct outbox *out) {
    const struct input_logs *l = &s->all->logs;
    for (uint32_t i = 0; i < t->effect_count && input_reaches(*s->all->input, false, i); i++) {
        struct effect e = l->done.effects.at[t->effect + i];
        if (e.kind == FX_RAISE) return;
        if (e.kind == FX_REPLY) translate_reply(s, &e);
        struct effect *copy = outbox_add(out, e.kind);
        *copy = e;
        copy->offset = (uint32_t)out->arena.size;
        buffer_append(&out->arena, l->bytes.data + e.offset, e.size);
    }
}

/* All draws of a step are one draw for the search, and no draw if all outcomes have the same result. */
static const struct trial *draw(struct proxy *s, const struct trial *t) {
    if (t->outcomes == 1) return t;
    uint64_t outcome = draws_below(s->draws, NULL, t->outcomes);
    for (uint32_t i = 0; i < t->count; i++)
        if (t[i].draw == outcome) return &t[i];
    return t; /* after its first draw, the step drew less than another outcome does */
}

static bool proxy_waits(const void *state) {
    return ((const struct proxy *)state)->tickets.open;
}

/* Whether two trials have the same kinds of effects, and the same outcomes of proposals. */
static bool answer_alike(const struct input_logs *l, const struct trial *a, const struct trial *b) {
    bool alike = a->effect_count == b->effect_count;
    for (uint32_t i = 0; alike && i < a->effect_count; i++) {
        const struct effect *x = &l->done.effects.at[a->effect + i], *y = &l->done.effects.at[b->effect + i];
        alike = x->kind == y->kind && (x->kind != FX_REPLY || x->b == y->b);
    }
    return alike;
}

/* A retry has the ticket and the sequence number of an earlier attempt, but in a cluster it has new ones. */
static void check_retry(struct input_logs *l, uint32_t state, struct event proposal, uint32_t trial) {
    proposal.as.propose.token += UINT64_C(1) << 48;
    proposal.as.propose.asker.number += 1u << 16;
    uint32_t fresh = input_logs_step(l, state, &proposal);
    if (l->refused.status || answer_alike(l, &l->trials.at[trial], &l->trials.at[fresh])) return;
    error_set(
        &l->refused, QRT_EUNSUPPORTED,
        "eventually cannot be checked for %s: n%u remembers the ticket or the sequence number of a proposal that it "
        "has refused, so retries would have no end of states; forget them with the refusal",
        l->protocol->name, l->states.at[state].node);
}

/* Returns the first trial. Only retries and clients need to know which proposal has a ticket. */
static uint32_t propose(struct proxy *s, struct event e) {
    struct input_logs *l = &s->all->logs;
    e.as.propose.token =
        ticket_table_open(&s->tickets, s->all->retries || s->all->clients ? (uint32_t)e.as.propose.token - 1 : 0);
    uint32_t first = input_logs_step(l, s->state, &e);
    if (!l->refused.status && !s->all->clients && e.as.propose.asker.number > EXPLORE_PROPOSALS_MAX)
        check_retry(l, s->state, e, first);
    return first;
}

/* A pause or `late_timers` makes timers overdue, and those may fire in any order. */
static void order_timers(struct proxy *s, const struct trial *t) {
    const struct input_logs *l = &s->all->logs;
    const struct fault_model *m = l->protocol->model;
    uint32_t set = 0;
    if (m->late_timers || (m->tolerates_pause && !model_spares(m, l->states.at[t->from].node))) return;
    if (t->input.kind == EVENT_TIMER) timer_order_forget(&s->timers, t->input.what);
    for (uint32_t i = 0; i < t->effect_count; i++) {
        const struct effect *e = &l->done.effects.at[t->effect + i];
        if (e->kind != FX_TIMER) continue;
        set |= UINT32_C(1) << e->a;
        if (t->draws || (int64_t)e->b == INT64_MAX)
            timer_order_forget(&s->timers, (uint32_t)e->a);
        else
            timer_order_set(&s->timers, (uint32_t)e->a, (int64_t)e->b);
    }
    timer_order_settle(&s->timers, set);
}

static void proxy_step(void *state, const struct event *e, struct outbox *out) {
    struct proxy *s = state;
    struct input_logs *l = &s->all->logs;
    if (e->kind == EVENT_RECORD) s->state = input_logs_begin(l, l->states.at[s->state].node, &e->as.record.data);
    if (e->kind == EVENT_RECORD || e->kind == EVENT_STORED) return;
    if (l->refused.status || l->states.at[s->state].phase == OWN_RAISED) return;
    uint32_t first = e->kind == EVENT_PROPOSE ? propose(s, *e) : input_logs_step(l, s->state, e);
    if (l->refused.status) return;
    const struct trial *t = draw(s, &l->trials.at[first]);
    copy_effects(s, t, out);
    order_timers(s, t);
    s->state = t->to;
}

static void proxy_status(const void *, struct protocol_status *status) {
    *status = (struct protocol_status){0};
}

static void proxy_say_message(struct bytes frame, struct buffer *out) {
    struct message m;
    if (wire_decode_unsealed(frame, &m)) cbor_print_message(m.as.script.data, out);
}

static const char *proxy_timer_name(const void *state, uint32_t timer) {
    const struct proxy *s = state;
    return s->all->logs.search.timers.names[timer];
}

void proxy_replace(struct protocol *p, struct protocol_untimed *untimed) {
    *untimed = (struct protocol_untimed){.save = proxy_save,
                                         .timers = UINT32_MAX,
                                         .options = "",
                                         .timer_name = proxy_timer_name,
                                         .role = untimed_one_role,
                                         .draws = true,
                                         .disk_loss = true,
                                         .survives = proxy_survives,
                                         .say_message = proxy_say_message,
                                         .waits = proxy_waits};
    untimed->refused_by = p->user->refused_by;
    p->create = proxy_create;
    p->destroy = free;
    p->clone = proxy_clone;
    p->step = proxy_step;
    p->status = proxy_status;
    p->fingerprint = NULL;
    p->inspect = NULL;
    p->untimed = untimed;
}

uint32_t proxy_later_timers(const struct place *p) {
    return timer_order_later(&((const struct proxy *)p->live)->timers);
}

uint32_t proxy_state(const struct place *p) {
    return ((const struct proxy *)p->live)->state;
}
