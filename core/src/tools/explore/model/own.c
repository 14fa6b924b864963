/* See own.h. */
#include "tools/explore/model/own.h"

#include <stdlib.h>
#include <string.h>

#include "base/unicode.h"
#include "protocol/rpc.h"
#include "tools/explore/model/invariants.h"
#include "tools/explore/model/proxy.h"

#define SHOWN_MAX 400      /* characters of a node's state */
#define INPUTS_DEFAULT 100 /* beside those of a bound on timeouts */

struct own {
    struct protocol protocol;
    struct protocol_user user;
    struct protocol_untimed untimed;
    struct proxies proxies;
    struct invariants invariants;
    struct combination last; /* the states that were judged last */
    enum pass_kind pass;
    struct buffer why; /* of no-exception; empty: it is not violated */
};

/* ---- what cannot be searched ---- */

static qrt_status refuse(const struct wanted *w, const char *why) {
    return error_set(w->e, QRT_EUNSUPPORTED, "%s cannot be explored: %s", w->protocol->name, why);
}

static qrt_status check_class(const struct wanted *w) {
    const struct protocol *p = w->own->proxies.logs.protocol;
    const struct script_class *class = protocol_class(p);
    if (rpc_options_of(p, w->options))
        return refuse(w, "it serves a workload, and a search has only proposals and the clients of a register; run a "
                         "campaign of it");
    if (class->opinion)
        return refuse(w, "it has on_opinion, but a search has no clocks, and so no failure detector; suspect a peer "
                         "when a timer fires, or run a campaign of it");
    if (w->bounds.disk_loss && !p->model->crash_recovers)
        return error_set(w->e, QRT_EOPTION,
                         "disk_loss changes nothing for %s: its fault_model says that a crashed node stays down; leave "
                         "the option out",
                         p->name);
    if (w->goals.decided && !w->bounds.proposals)
        return error_set(w->e, QRT_EINVAL,
                         "eventually needs a list of proposals: it checks that %s answers each of them", p->name);
    if (node_list_last(p->model->never_fail) > w->nodes)
        return error_set(w->e, QRT_ERANGE, "never_fail names node %u, but the cluster has only %u node(s): set nodes=",
                         node_list_last(p->model->never_fail), (unsigned)w->nodes);
    if (node_list_last(protocol_byzantine(p)) > w->nodes)
        return error_set(w->e, QRT_ERANGE, "byzantine names n%u, but the search has only %u node(s)",
                         node_list_last(protocol_byzantine(p)), (unsigned)w->nodes);
    if (checkers_can_be_searched(w->protocol->judged_by)) return QRT_OK;
    return error_set(
        w->e, QRT_EUNSUPPORTED,
        "%s cannot be explored: a search cannot check by '%s'; judged_by may be consensus alone, or any of "
        "atomic-commit, election, leaders, replicated-log, the broadcasts, mutual-exclusion and convergence, or \"\" "
        "with invariants of your own",
        p->name, p->judged_by);
}

/* Starts each node, and gives it the first proposal. */
static qrt_status check_beginning(const struct wanted *w) {
    struct input_logs *l = &w->own->proxies.logs;
    bool acts = false, no_handler = true;
    if (w->clients) return QRT_OK;
    for (uint16_t node = 1; node <= w->nodes && !l->refused.status; node++) {
        struct event e = {.kind = EVENT_START, .as.start.how = QRT_START_FORMAT};
        uint32_t first = input_logs_step(l, input_logs_begin(l, node, NULL), &e);
        if (l->refused.status) break;
        const struct trial *t = &l->trials.at[first];
        if (l->states.at[t->to].phase == OWN_RAISED) return QRT_OK;
        acts = acts || t->outcomes > 1; /* there are several first states to judge */
        for (uint32_t i = 0; i < t->effect_count; i++) {
            uint8_t kind = l->done.effects.at[t->effect + i].kind;
            acts = acts || kind == FX_SEND || (kind == FX_TIMER && (w->bounds.timeouts || w->goals.settles)) ||
                   (kind == FX_PERSIST && w->bounds.crashes);
        }
        if (!w->bounds.proposals) continue;
        e = (struct event){.kind = EVENT_PROPOSE,
                           .as.propose = {.token = 1, .data = w->proposals[0], .asker.number = 1}};
        first = input_logs_step(l, t->to, &e);
        if (l->refused.status) break;
        const struct effect *answer =
            l->trials.at[first].effect_count ? &l->done.effects.at[l->trials.at[first].effect] : NULL;
        no_handler = no_handler && answer && answer->kind == FX_REPLY && (int64_t)answer->b == QRT_EUNSUPPORTED;
    }
    if (l->refused.status) return (*w->e = l->refused).status;
    if (w->bounds.proposals && no_handler) return refuse(w, "it has no on_propose; leave the proposals out");
    if (w->bounds.proposals || acts) return QRT_OK;
    return error_set(w->e, QRT_EINVAL,
                     "nothing happens in %s: no node sends a message when it starts; give the exploration %s"
                     "timeouts if its nodes set timers",
                     w->protocol->name, w->passive ? "" : "a list of proposals, such as [\"a\", \"b\"], or ");
}

/* The claims that a pass judges. The pass for debts has no state that the first one lacks. */
static uint64_t claims_in(const struct specification *s, enum pass_kind pass) {
    if (!s || pass == PASS_DEBTS) return 0;
    return claims_of_safety(s) | (pass == PASS_PROGRESS ? claims_of_progress(s) | s->of[CLAIM_WHEN] : 0);
}

qrt_status own_read(struct wanted *w) {
    const struct protocol *user = w->caller->own;
    struct own *o = w->own = mem_zero(1, sizeof *o);
    const struct script_class *class = protocol_class(user);
    o->proxies.logs.protocol = user;
    o->proxies.logs.replays = w->replays || w->plain || !class->copy;
    o->proxies.logs.ordered = w->ordered || json_is_true(json_object_get(w->root, "ordered"));
    o->user = (struct protocol_user){.class = &o->proxies,
                                     .noted = user->user->noted,
                                     .impure = user->user->impure,
                                     .durable = user->user->durable,
                                     .asked = user->user->asked,
                                     .refused_by = user->user->refused_by,
                                     .operations = protocol_operations(user),
                                     .byzantine = protocol_byzantine(user),
                                     .specification = protocol_specification(user)};
    o->protocol = *user;
    o->protocol.user = &o->user;
    proxy_replace(&o->protocol, &o->untimed);
    w->protocol = &o->protocol;
    o->invariants.of = o->user.specification;
    o->invariants.logs = &o->proxies.logs;
    o->invariants.wanted = claims_in(o->user.specification, w->pass);
    o->invariants.heard = w->heard;
    o->pass = w->pass;
    return QRT_OK;
}

qrt_status own_fits(struct wanted *w) {
    struct own *o = w->own;
    struct input_logs *l = &o->proxies.logs;
    uint32_t timeouts = w->goals.limited ? w->goals.timeouts : w->bounds.timeouts;
    o->proxies.retries = w->eventually && w->goals.decided;
    o->proxies.clients = w->clients;
    o->invariants.constraint = w->constrained ? w : NULL;
    l->search.restarts = w->bounds.crashes || w->bounds.grows;
    l->fifo = w->bounds.fifo;
    l->queues = w->queues;
    l->length_max = w->inputs ? w->inputs : INPUTS_DEFAULT + (timeouts == BOUND_NONE ? 0 : timeouts);
    if (w->bounds.grows && !w->inputs) l->length_max = UINT32_MAX; /* an endless stage only stays open */
    l->member_count = (uint16_t)w->nodes;
    memcpy(l->members, w->members, sizeof l->members);
    if (w->pass == PASS_DEBTS) return QRT_OK;
    qrt_status s = check_class(w);
    return s ? s : check_beginning(w);
}

void own_attach(struct own *o, const struct nodes *n) {
    o->proxies.input = &n->now.input;
}

void own_free(struct own *o) {
    if (!o) return;
    input_logs_free(&o->proxies.logs);
    buffer_free(&o->why);
    invariants_free(&o->invariants);
    free(o);
}

const struct error *own_refused(const struct own *o) {
    return &o->proxies.logs.refused;
}

bool own_is_erratic(const struct own *o) {
    return o->proxies.logs.erratic;
}

bool own_needs_order(const struct own *o) {
    return o->proxies.logs.unseen && !o->proxies.logs.ordered;
}

bool own_needs_replays(const struct own *o, bool suspect) {
    return o->proxies.logs.unfaithful || (suspect && o->proxies.logs.copied);
}

void own_show_orders(struct own *o, bool (*goes_on)(void *context), void *context) {
    if (invariants_need_order(&o->invariants, goes_on, context)) o->proxies.logs.unseen = true;
}

bool own_sampled_orders(const struct own *o) {
    return o->proxies.logs.sampled || o->invariants.sampled;
}

bool own_has_unordered(const struct own *o) {
    return o->proxies.logs.unordered;
}

bool own_sampled_draws(const struct own *o) {
    return o->proxies.logs.wide && !o->proxies.logs.undrawn;
}

bool own_missed_outcomes(const struct own *o) {
    return o->proxies.logs.undrawn;
}

void own_check_nodes(struct own *o) {
    input_logs_check_nodes(&o->proxies.logs);
}

uint64_t own_memory(const struct own *o) {
    const struct input_logs *l = &o->proxies.logs;
    return invariants_memory(&o->invariants) + l->bytes.capacity + array_bytes(&l->states) + array_bytes(&l->logs) +
           array_bytes(&l->trials) + array_bytes(&l->done.effects) + state_cache_memory(&l->cache) +
           (l->states_by.size + l->trials_by.size) * sizeof *l->trials_by.slots;
}

/* ---- properties ---- */

static bool is_shown(const struct own *o, const struct place *p) {
    return o->proxies.logs.states.at[proxy_state(p)].phase == OWN_RUNS && !node_list_has(o->user.byzantine, p->node);
}

static struct combination combination_of(const struct own *o, const struct nodes *n, const uint32_t *places) {
    struct combination states = {0};
    for (uint16_t i = 0; i < o->proxies.logs.member_count; i++)
        if (is_shown(o, &n->places.at[places[i]])) states.of[i] = proxy_state(&n->places.at[places[i]]) + 1;
    return states;
}

uint64_t own_node(struct own *o, const struct place *p) {
    return is_shown(o, p) ? input_logs_node(&o->proxies.logs, proxy_state(p), 0) : 0;
}

uint16_t own_raised(const struct own *o, const struct nodes *n, const uint32_t *places) {
    for (uint16_t node = 1; node <= o->proxies.logs.member_count; node++)
        if (o->proxies.logs.states.at[proxy_state(&n->places.at[places[node - 1]])].phase == OWN_RAISED) return node;
    return 0;
}

bool own_violates(struct own *o, const struct nodes *n, const uint32_t *places) {
    struct input_logs *l = &o->proxies.logs;
    uint16_t raised = own_raised(o, n, places);
    buffer_clear(&o->why);
    if (raised) {
        struct bytes error = input_logs_bytes(l, l->states.at[proxy_state(&n->places.at[places[raised - 1]])].saved);
        buffer_printf(&o->why, "n%u: %.*s", raised, (int)error.size, (const char *)error.data);
        o->why.size = strcspn(buffer_text(&o->why), "\n");
    }
    if (raised || l->refused.status) return true;
    o->last = combination_of(o, n, places);
    return invariants_violated(&o->invariants, &o->last);
}

/* Adds the nodes that are down, as they would restart. False: one of them would not. */
static bool add_restarted(struct own *o, const struct nodes *n, const uint32_t *places, struct combination *states) {
    struct input_logs *l = &o->proxies.logs;
    for (uint16_t i = 0; i < l->member_count; i++) {
        const struct place *p = &n->places.at[places[i]];
        if (!p->down || node_list_has(o->user.byzantine, p->node)) continue;
        uint32_t first =
            input_logs_step(l, proxy_state(p), &(struct event){.kind = EVENT_START, .as.start.how = p->how});
        if (l->refused.status || l->states.at[l->trials.at[first].to].phase == OWN_RAISED) return false;
        states->of[i] = l->trials.at[first].to + 1;
    }
    return true;
}

/* A constraint may name a node that is down. A restart that fails is admitted, so that the search finds it. */
bool own_admits(struct own *o, const struct nodes *n, const uint32_t *places) {
    struct combination states = combination_of(o, n, places);
    enum claim_answer answer = invariants_admit(&o->invariants, &states, n->protocol->model->crash_recovers);
    if (answer != CLAIM_FAILED) return answer == CLAIM_TRUE;
    return !add_restarted(o, n, places, &states) || invariants_admit(&o->invariants, &states, false) == CLAIM_TRUE;
}

bool own_step_violates(struct own *o, const struct nodes *n, const uint32_t *before, const uint32_t *after) {
    for (uint16_t i = 0; i < o->proxies.logs.member_count; i++)
        if (place_is_unborn(&n->places.at[before[i]])) return false;
    struct combination first = combination_of(o, n, before);
    o->last = combination_of(o, n, after);
    return invariants_step_violated(&o->invariants, &first, &o->last);
}

uint64_t own_peek(struct own *o, const struct nodes *n, const uint32_t *places) {
    if (!o->invariants.of) return 0;
    if (own_raised(o, n, places)) return claims_of_progress(o->invariants.of);
    struct combination states = combination_of(o, n, places);
    return invariants_peek(&o->invariants, &states);
}

void own_recurs(struct own *o, const struct nodes *n, const uint32_t *places, uint64_t claims) {
    o->last = combination_of(o, n, places);
    invariants_recur(&o->invariants, &o->last, claims);
}

struct claims_heard own_heard(const struct own *o) {
    return o->invariants.heard;
}

/* Each pass lists its own claims, and what it has found violated. A first pass that is the last lists all. */
void own_verdicts(const struct own *o, bool complete, uint64_t cut, struct verdicts *v) {
    const struct specification *s = o->invariants.of;
    scoped_buffer why = {};
    unicode_show_lines(&why, bytes_of(o->why.data, o->why.size));
    struct property p = {NO_EXCEPTION, .evidence = {o->proxies.logs.trials.count, "different step(s)"},
                         .judge = BY_RUN};
    if (why.size || o->pass == PASS_FIRST) findings_put(v, p, why.size ? buffer_text(&why) : NULL, NULL);
    if (!s) return;
    uint64_t listed = o->pass == PASS_FIRST ? claims_of_safety(s) : 0;
    if (o->pass == PASS_PROGRESS || (o->pass == PASS_FIRST && !complete)) listed |= claims_of_progress(s);
    invariants_verdicts(&o->invariants, listed, complete ? cut : 0, v);
}

bool own_say(struct own *o, struct buffer *text) {
    struct input_logs *l = &o->proxies.logs;
    const struct script_class *class = protocol_class(l->protocol);
    scoped_buffer state = {};
    if (!o->invariants.violated) return false;
    buffer_printf(text, "\nthen the nodes have:");
    for (uint16_t i = 0; i < l->member_count; i++) {
        if (!o->last.of[i]) continue;
        buffer_clear(&state);
        class->describe(class->context, input_logs_node(l, o->last.of[i] - 1, 0), &state);
        buffer_printf(text, "\n  n%u: ", i + 1u);
        unicode_brief(text, bytes_of(state.data, state.size), SHOWN_MAX, 0);
    }
    return true;
}
