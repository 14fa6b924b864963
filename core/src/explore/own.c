/* See own.h. */
#include "explore/own.h"

#include <stdlib.h>
#include <string.h>

#include "base/cbor.h"
#include "base/unicode.h"
#include "cluster/returned.h"
#include "explore/invariants.h"
#include "explore/tickets.h"
#include "protocol/rpc.h"

#define SHOWN_MAX 400 /* characters of a node's state */

struct own {
    struct protocol protocol;
    struct protocol_user user;
    struct protocol_untimed untimed;
    const struct register_clients *clients;
    struct input_logs logs;
    struct invariants invariants;
    struct combination last; /* the states that were judged last */
    uint64_t unmet;          /* see own_unmet */
    bool eventually;         /* refused proposals are made again */
    bool second;             /* see struct wanted */
    struct buffer why;       /* of no-exception; empty: it is not violated */
};

/* ---- the proxy protocol ---- */

struct proxy {
    struct own *own;
    struct draws *draws;
    uint32_t state;
    struct ticket_table tickets;
};

static void *own_create(const struct protocol_config *c) {
    struct own *o = (struct own *)(uintptr_t)c->context;
    struct proxy s = {.own = o, .draws = c->draws, .state = input_logs_begin(&o->logs, c->node, NULL)};
    ticket_table_init(&s.tickets);
    return mem_copy(&s, sizeof s);
}

static void *own_clone(const void *state) {
    return mem_copy(state, sizeof(struct proxy));
}

static void own_save(const void *state, struct buffer *out) {
    const struct proxy *s = state;
    buffer_append(out, &s->state, sizeof s->state);
    buffer_append(out, &s->tickets, sizeof s->tickets);
}

static void own_survives(void *next, const void *crashed) {
    struct proxy *s = next;
    s->tickets = ((const struct proxy *)crashed)->tickets;
    ticket_table_crash(&s->tickets);
}

static void check_answer(struct proxy *s, uint32_t operation, const struct effect *reply) {
    struct input_logs *l = &s->own->logs;
    const char *wrong = register_misanswers(s->own->clients, operation, reply);
    if (wrong)
        error_set(&l->refused, QRT_EUNSUPPORTED, "%s cannot be explored: n%u: %s", l->protocol->name,
                  l->states[s->state].node, wrong);
}

/* The search knows a proposal by its number + 1, and the user's node by its ticket. With `eventually`, a proposal may
 * be refused for ever. Its ticket is then used again, or there would be no end of states. False: no proposal waits for
 * this reply. */
static bool translate_reply(struct proxy *s, struct effect *reply) {
    uint32_t proposal = ticket_table_close(&s->tickets, reply->a, s->own->eventually && reply->b != QRT_OK);
    reply->a = proposal + 1u;
    if (s->own->clients && proposal != TICKETS_NONE) check_answer(s, proposal, reply);
    return proposal != TICKETS_NONE;
}

static void copy_effects(struct proxy *s, const struct trial *t, struct outbox *out) {
    const struct input_logs *l = &s->own->logs;
    for (uint32_t i = 0; i < t->effect_count; i++) {
        struct effect e = l->done.effects[t->effect + i];
        if (e.kind == FX_RAISE || (e.kind == FX_REPLY && !translate_reply(s, &e))) continue;
        struct effect *copy = outbox_add(out, e.kind);
        *copy = e;
        copy->offset = (uint32_t)out->arena.size;
        buffer_append(&out->arena, l->bytes.data + e.offset, e.size);
    }
}

/* All draws of a step are one draw for the search, and no draw if all outcomes have the same result. */
static const struct trial *draw(struct proxy *s, const struct trial *t) {
    struct input_logs *l = &s->own->logs;
    if (t->outcomes == 1) return t;
    bool first = t->input.kind == EVENT_START && t->input.what == QRT_START_FORMAT;
    uint64_t outcome = first ? 0 : draws_below(s->draws, NULL, t->outcomes);
    if (first || s->draws->missed)
        error_set(&l->refused, QRT_EUNSUPPORTED, "%s cannot be explored: n%u %s", l->protocol->name,
                  l->states[t->from].node,
                  first ? "draws a random number when it first starts, but a search has one first state; draw it when "
                          "the first message, proposal or timeout comes"
                        : "draws in a step and in the restart after it, with more than 256 combinations; draw fewer");
    for (uint32_t i = 0; i < t->count; i++)
        if (t[i].draw == outcome) return &t[i];
    return t; /* after its first draw, the step drew less than another outcome does */
}

/* A search of progress judges nothing else, so an exception would pass for a node that waits, or for one that does
 * not. */
static void refuse_exception(struct input_logs *l, const struct trial *t) {
    struct bytes error = input_logs_bytes(l, l->states[t->to].saved);
    if (l->states[t->to].phase == OWN_RAISED)
        error_set(&l->refused, QRT_EUNSUPPORTED,
                  "eventually cannot be checked for %s: a handler fails; search with timeouts instead of eventually to "
                  "see the steps. n%u: %.*s",
                  l->protocol->name, l->states[t->to].node, (int)error.size, (const char *)error.data);
}

static bool own_waits(const void *state) {
    return ((const struct proxy *)state)->tickets.open;
}

/* Whether two trials have the same kinds of effects, and the same outcomes of proposals. */
static bool answer_alike(const struct input_logs *l, const struct trial *a, const struct trial *b) {
    bool alike = a->effect_count == b->effect_count;
    for (uint32_t i = 0; alike && i < a->effect_count; i++) {
        const struct effect *x = &l->done.effects[a->effect + i], *y = &l->done.effects[b->effect + i];
        alike = x->kind == y->kind && (x->kind != FX_REPLY || x->b == y->b);
    }
    return alike;
}

/* A retry has the ticket and the sequence number of an earlier attempt, but in a cluster it has new ones. */
static void check_retry(struct input_logs *l, uint32_t state, struct event proposal, uint32_t trial) {
    proposal.as.propose.token += UINT64_C(1) << 48;
    proposal.as.propose.asker.number += 1u << 16;
    uint32_t fresh = input_logs_step(l, state, &proposal);
    if (l->refused.status || answer_alike(l, &l->trials[trial], &l->trials[fresh])) return;
    error_set(
        &l->refused, QRT_EUNSUPPORTED,
        "eventually cannot be checked for %s: n%u remembers the ticket or the sequence number of a proposal that it "
        "has refused, so retries would have no end of states; forget them with the refusal",
        l->protocol->name, l->states[state].node);
}

/* Returns the first trial. Only retries and clients need to know which proposal has a ticket. */
static uint32_t propose(struct proxy *s, struct event e) {
    struct input_logs *l = &s->own->logs;
    e.as.propose.token =
        ticket_table_open(&s->tickets, s->own->eventually || s->own->clients ? (uint32_t)e.as.propose.token - 1 : 0);
    uint32_t first = input_logs_step(l, s->state, &e);
    if (!l->refused.status && !s->own->clients && e.as.propose.asker.number > EXPLORE_PROPOSALS_MAX)
        check_retry(l, s->state, e, first);
    return first;
}

static void own_step(void *state, const struct event *e, struct outbox *out) {
    struct proxy *s = state;
    struct input_logs *l = &s->own->logs;
    if (e->kind == EVENT_RECORD) s->state = input_logs_begin(l, l->states[s->state].node, &e->as.record.data);
    if (e->kind == EVENT_RECORD || e->kind == EVENT_STORED) return;
    if (l->refused.status || l->states[s->state].phase == OWN_RAISED) return;
    uint32_t first = e->kind == EVENT_PROPOSE ? propose(s, *e) : input_logs_step(l, s->state, e);
    if (l->refused.status) return;
    const struct trial *t = draw(s, &l->trials[first]);
    copy_effects(s, t, out);
    if (s->own->eventually && !s->own->second) refuse_exception(l, t);
    s->state = t->to;
}

static void own_status(const void *state, struct protocol_status *status) {
    (void)state;
    *status = (struct protocol_status){0};
}

static void own_say_message(struct bytes frame, struct buffer *out) {
    struct message m;
    if (wire_decode_unsealed(frame, &m)) cbor_print_brief(m.as.script.data, out);
}

static const char *own_timer_name(const void *state, uint32_t timer) {
    const struct proxy *s = state;
    return s->own->logs.search.timers.names[timer];
}

static const struct protocol_untimed untimed = {.save = own_save,
                                                .timers = UINT32_MAX,
                                                .options = "",
                                                .timer_name = own_timer_name,
                                                .role = untimed_one_role,
                                                .draws = true,
                                                .disk_loss = true,
                                                .survives = own_survives,
                                                .say_message = own_say_message,
                                                .waits = own_waits};

/* ---- what cannot be searched ---- */

static qrt_status refuse(const struct wanted *w, const char *why) {
    return error_set(w->e, QRT_EUNSUPPORTED, "%s cannot be explored: %s", w->protocol->name, why);
}

/* A search must know when two runs are the same to the checkers. For the checker of consensus, judge.c decides that. */
static bool can_judge(const struct wanted *w) {
    const char *names = w->protocol->judged_by;
    struct buffer saved = {0};
    struct checkers *c = checkers_new(
        &(struct check_config){.members = w->members, .member_count = (uint16_t)w->nodes, .judged_by = names});
    bool can = checkers_save(c, &saved) || !strcmp(names, "consensus");
    checkers_free(c);
    buffer_free(&saved);
    return can;
}

static qrt_status check_class(const struct wanted *w) {
    const struct protocol *p = w->own->logs.protocol;
    const struct script_class *class = protocol_class(p);
    if (rpc_options_of(p, w->options))
        return refuse(w, "it serves a workload, and a search has only proposals and the clients of a register; run a "
                         "campaign of it");
    if (class->opinion)
        return refuse(w, "it has on_opinion, but a search has no clocks, and so no failure detector; suspect a peer "
                         "when a timer rings, or run a campaign of it");
    if (w->bounds.disk_loss && !p->model->crash_recovers)
        return error_set(w->e, QRT_EOPTION,
                         "disk_loss changes nothing for %s: its fault_model says that a crashed node stays down; leave "
                         "the option out",
                         p->name);
    if (w->goals.decided && !w->bounds.proposals)
        return error_set(w->e, QRT_EINVAL,
                         "eventually needs a list of proposals: it checks that %s answers each of them", p->name);
    if (node_list_last(protocol_byzantine(p)) > w->nodes)
        return error_set(w->e, QRT_ERANGE, "byzantine names n%u, but there are only %u nodes",
                         node_list_last(protocol_byzantine(p)), (unsigned)w->nodes);
    if (can_judge(w)) return QRT_OK;
    return error_set(
        w->e, QRT_EUNSUPPORTED,
        "%s cannot be explored: a search cannot judge by '%s'; judged_by may be consensus alone, or any of "
        "atomic-commit, election, leaders, replicated-log, the broadcasts, mutual-exclusion and convergence, or \"\" "
        "with invariants of your own",
        p->name, p->judged_by);
}

/* Starts each node, and gives it the first proposal. */
static qrt_status check_beginning(const struct wanted *w) {
    struct input_logs *l = &w->own->logs;
    bool acts = false, no_handler = true;
    if (w->clients) return QRT_OK;
    for (uint16_t node = 1; node <= w->nodes && !l->refused.status; node++) {
        struct event e = {.kind = EVENT_START, .as.start.how = QRT_START_FORMAT};
        uint32_t first = input_logs_step(l, input_logs_begin(l, node, NULL), &e);
        if (l->refused.status) break;
        const struct trial *t = &l->trials[first];
        if (l->states[t->to].phase == OWN_RAISED) return QRT_OK;
        for (uint32_t i = 0; i < t->effect_count; i++) {
            uint8_t kind = l->done.effects[t->effect + i].kind;
            acts = acts || kind == FX_SEND || (kind == FX_TIMER && (w->bounds.timeouts || w->goals.settles));
        }
        if (!w->bounds.proposals) continue;
        e = (struct event){.kind = EVENT_PROPOSE,
                           .as.propose = {.token = 1, .data = w->proposals[0], .asker.number = 1}};
        first = input_logs_step(l, t->to, &e);
        if (l->refused.status) break;
        const struct effect *answer = l->trials[first].effect_count ? &l->done.effects[l->trials[first].effect] : NULL;
        no_handler = no_handler && answer && answer->kind == FX_REPLY && (int64_t)answer->b == QRT_EUNSUPPORTED;
    }
    if (l->refused.status) return (*w->e = l->refused).status;
    if (w->bounds.proposals && no_handler) return refuse(w, "it has no on_propose; leave the proposals out");
    if (w->bounds.proposals || acts) return QRT_OK;
    return error_set(w->e, QRT_EINVAL,
                     "nothing happens in %s: no node sends a message when it starts; give the exploration a list of "
                     "proposals, such as [\"a\", \"b\"], or timeouts if its nodes set timers",
                     w->protocol->name);
}

qrt_status own_read(struct wanted *w) {
    const struct explore_caller *caller = w->caller;
    struct own *o = w->own = mem_zero(1, sizeof *o);
    o->logs.protocol = caller->own;
    o->user = (struct protocol_user){.class = o,
                                     .operations = protocol_operations(caller->own),
                                     .byzantine = protocol_byzantine(caller->own),
                                     .specification = protocol_specification(caller->own)};
    o->protocol = *caller->own;
    o->protocol.create = own_create;
    o->protocol.destroy = free;
    o->protocol.clone = own_clone;
    o->protocol.step = own_step;
    o->protocol.status = own_status;
    o->protocol.fingerprint = NULL;
    o->protocol.inspect = NULL;
    o->untimed = untimed;
    o->protocol.untimed = &o->untimed;
    o->protocol.user = &o->user;
    o->logs.ordered = w->ordered || json_is_true(json_object_get(w->root, "ordered"));
    w->protocol = &o->protocol;
    const struct specification *of = o->invariants.of = o->user.specification;
    o->invariants.logs = &o->logs;
    if (of) o->invariants.wanted = of->of[CLAIM_INVARIANT] | (w->second ? of->of[CLAIM_EVENTUALLY] : 0);
    o->invariants.heard = w->heard;
    o->second = w->second;
    return QRT_OK;
}

qrt_status own_fits(struct wanted *w) {
    struct input_logs *l = &w->own->logs;
    w->own->eventually = w->eventually && w->goals.decided;
    w->own->clients = w->clients;
    /* A pool may be a state that no run has, and the user's functions must not see such states. */
    w->own->untimed.pools = w->clients && !w->constrained && !*w->protocol->judged_by &&
                            !(w->own->invariants.of && w->own->invariants.of->count);
    if (w->second) w->bounds.copies = w->bounds.lossless; /* to merge equal messages loses one */
    l->member_count = (uint16_t)w->nodes;
    memcpy(l->members, w->members, sizeof l->members);
    qrt_status s = check_class(w);
    return s ? s : check_beginning(w);
}

void own_free(struct own *o) {
    if (!o) return;
    input_logs_free(&o->logs);
    buffer_free(&o->why);
    invariants_free(&o->invariants);
    free(o);
}

const struct error *own_refused(const struct own *o) {
    return &o->logs.refused;
}

bool own_needs_order(const struct own *o) {
    return o->logs.unseen && !o->logs.ordered;
}

void own_show_orders(struct own *o, bool (*goes_on)(void *context), void *context) {
    if (invariants_need_order(&o->invariants, goes_on, context)) o->logs.unseen = true;
}

bool own_sampled_orders(const struct own *o) {
    return o->logs.sampled || o->invariants.sampled;
}

uint64_t own_memory(const struct own *o) {
    const struct input_logs *l = &o->logs;
    return invariants_memory(&o->invariants) + l->bytes.capacity + l->state_capacity * sizeof *l->states +
           l->log_capacity * sizeof *l->logs + l->trial_capacity * sizeof *l->trials +
           l->done.capacity * sizeof *l->done.effects +
           (l->states_by.size + l->trials_by.size) * sizeof *l->trials_by.slots;
}

/* ---- properties ---- */

uint64_t own_node(struct own *o, const struct place *p) {
    uint32_t state = ((const struct proxy *)p->live)->state;
    bool shown = o->logs.states[state].phase == OWN_RUNS && !node_list_has(o->user.byzantine, p->node);
    return shown ? input_logs_node(&o->logs, state, 0) : 0;
}

bool own_violates(struct own *o, const struct nodes *n, const uint32_t *places) {
    struct input_logs *l = &o->logs;
    o->last = (struct combination){0};
    buffer_clear(&o->why);
    for (uint16_t i = 0; i < l->member_count; i++) {
        uint32_t state = ((const struct proxy *)n->places[places[i]].live)->state;
        if (l->states[state].phase == OWN_RUNS && !node_list_has(o->user.byzantine, i + 1u)) o->last.of[i] = state + 1;
        if (l->states[state].phase != OWN_RAISED) continue;
        struct bytes error = input_logs_bytes(l, l->states[state].saved);
        buffer_printf(&o->why, "n%u: %.*s", i + 1u, (int)error.size, (const char *)error.data);
        o->why.size = strcspn(buffer_text(&o->why), "\n");
        return true;
    }
    if (l->refused.status) return true;
    o->unmet = invariants_judge(&o->invariants, &o->last);
    return o->invariants.violated;
}

uint64_t own_unmet(const struct own *o) {
    return o->unmet;
}

uint64_t own_peek(struct own *o, const struct nodes *n, const uint32_t *places) {
    struct combination states = {0};
    for (uint16_t i = 0; i < o->logs.member_count; i++) {
        uint32_t state = ((const struct proxy *)n->places[places[i]].live)->state;
        if (o->logs.states[state].phase == OWN_RAISED) return UINT64_MAX;
        if (own_node(o, &n->places[places[i]])) states.of[i] = state + 1;
    }
    return invariants_peek(&o->invariants, &states);
}

void own_recurs(struct own *o) {
    invariants_recur(&o->invariants, &o->last);
}

struct claims_heard own_heard(const struct own *o) {
    return o->invariants.heard;
}

/* Each pass lists its own claims, and what it has found violated. A first pass that is the last lists all. */
static bool is_listed(const struct own *o, size_t claim, bool complete) {
    uint8_t kind = o->invariants.of->claims[claim].kind;
    if (o->invariants.violated & claim_bit(claim)) return true;
    return kind == CLAIM_EVENTUALLY ? o->second || !complete : kind == CLAIM_INVARIANT && !o->second;
}

void own_verdicts(const struct own *o, bool complete, uint64_t cut, struct verdicts *v) {
    const struct invariants *all = &o->invariants;
    struct buffer why = {0};
    unicode_show_lines(&why, bytes_of(o->why.data, o->why.size));
    struct property p = {NO_EXCEPTION, .evidence = {o->logs.trial_count, "different step(s)"}, .judge = BY_RUN};
    if (why.size || !o->second) findings_put(v, p, why.size ? buffer_text(&why) : NULL, NULL);
    for (size_t i = 0; all->of && i < all->of->count; i++) {
        if (!is_listed(o, i, complete)) continue;
        p = (struct property){all->of->claims[i].name, .judge = BY_CLAIM,
                              .evidence = {all->wanted & claim_bit(i) ? all->count : 0, "different state(s)"}};
        if (returned_only_nothing(&all->heard) & claim_bit(i)) p.evidence.unit = "different state(s)" EVIDENCE_SILENT;
        const char *unknown = NULL;
        if (complete && cut & claim_bit(i)) unknown = "it is false where a bound cuts a run off; raise the bound";
        if (returned_wavering(all->of, &all->heard) & ~all->of->lenient & claim_bit(i))
            unknown = "it returns nothing, and true or false for other states; let it return true or false";
        buffer_clear(&why);
        buffer_append(&why, all->why[i].data, all->why[i].size);
        findings_put(v, p, all->violated & claim_bit(i) ? buffer_text(&why) : NULL, unknown);
    }
    buffer_free(&why);
}

bool own_say(struct own *o, struct buffer *text) {
    const struct script_class *class = protocol_class(o->logs.protocol);
    struct buffer state = {0};
    if (!o->invariants.violated) return false;
    buffer_printf(text, "\nthen the nodes have:");
    for (uint16_t i = 0; i < o->logs.member_count; i++) {
        if (!o->last.of[i]) continue;
        buffer_clear(&state);
        class->describe(class->context, input_logs_node(&o->logs, o->last.of[i] - 1, 0), &state);
        buffer_printf(text, "\n  n%u: ", i + 1u);
        unicode_brief(text, bytes_of(state.data, state.size), SHOWN_MAX, 0);
    }
    buffer_free(&state);
    return true;
}
