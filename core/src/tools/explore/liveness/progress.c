/* See progress.h.
 *
 * The search builds the graph, and looks for a lasso whenever it has doubled. A lasso in a part of the graph is a real
 * run. */
#include "tools/explore/liveness/progress.h"

#include <stdlib.h>

#include "base/interrupt.h"
#include "base/stopwatch.h"
#include "tools/explore/liveness/fair.h"
#include "tools/explore/model/own.h"

#define LOOK_EVERY 256u   /* states between two looks at the clock and the memory */
#define FIRST_FIND 16384u /* states before the first look for a lasso */

struct progress {
    struct search *search;
    struct system *system;
    const struct goals *goals;
    struct stall *found;
    struct fair fair;
    struct lasso unlikely; /* the first one of probability 0, if `found` names a goal for it */
    size_t unborn;         /* states */
    int64_t since;
};

/* ---- the state that is visited ---- */

/* Bit i - 1: node i runs, and waits for a decision. */
static uint32_t waiting_in(const struct fair *f) {
    uint32_t waiting = 0;
    for (uint16_t node = 1; node <= f->system->node_count; node++) {
        const struct place *place = fair_place(f, node);
        if (!place->down && f->system->nodes.protocol->untimed->waits(place->live)) waiting |= 1u << (node - 1);
    }
    return waiting;
}

static const struct account *account_in(const struct fair *f) {
    return system_account(f->system, f->now.at);
}

static bool is_waiting(const struct fair *f) {
    if (f->goals->debts) return account_in(f)->owes;
    return waiting_in(f) || system_refused(f->system, f->now.at);
}

static bool has_timers(const struct fair *f) {
    for (uint16_t node = 1; node <= f->system->node_count; node++)
        if (fair_place(f, node)->timers) return true;
    return false;
}

/* Whether all nodes have the only decision on their disks. Then no node waits again. */
static bool is_settled(const struct fair *f) {
    for (uint16_t node = 1; node <= f->system->node_count; node++)
        if (!fair_place(f, node)->decided) return false;
    return true;
}

static bool lists(const struct actions *a, unsigned kind) {
    for (size_t i = 0; i < a->count; i++)
        if (a->at[i].input.kind == kind) return true;
    return false;
}

/* Whether nothing can happen but a crash that need not. A timer that is set could fire with a higher bound. */
static bool rests(const struct fair *f) {
    for (size_t i = 0; i < f->actions.count; i++)
        if (f->actions.at[i].input.kind != INPUT_CRASH || fair_place(f, f->actions.at[i].node)->stalled) return false;
    return !has_timers(f);
}

/* Whether the state rests while a request is open at an honest node. */
static bool is_deadlock(const struct fair *f) {
    uint32_t waiting = waiting_in(f);
    for (uint16_t node = 1; node <= f->system->node_count; node++)
        if (node_list_has(protocol_byzantine(f->system->nodes.protocol), node)) waiting &= ~(1u << (node - 1));
    return waiting && rests(f);
}

/* A search for deadlocks alone counts the timeouts in its states. Whether they are used up while a timer is set. */
static bool lacks_timeouts(const struct fair *f) {
    const struct system *s = f->system;
    if (s->bounds.timeouts == BOUND_NONE || lists(&f->actions, INPUT_TIMER)) return false;
    for (uint16_t node = 1; node <= s->node_count; node++)
        if (fair_place(f, node)->timers && !system_holds_timers(s, f->now.at, f->now.count, node)) return true;
    return false;
}

static bool is_within_bounds(struct progress *p) {
    const struct fair *f = &p->fair;
    bool deep = p->system->bounds.depth && f->met.at[f->number].depth >= p->system->bounds.depth;
    bool follows = search_follows(p->search, f->now.at, f->now.count);
    if (deep) p->search->cut |= CUT_DEPTH;
    p->search->within += follows;
    return follows && !deep;
}

static uint64_t claims_of(const struct progress *p, enum claim_kind kind) {
    const struct specification *s = protocol_specification(p->system->nodes.protocol);
    return s && p->goals->own && !p->goals->debts ? s->of[kind] : 0;
}

/* A run goes on after the state, but the search does not. A state without known steps is in no lasso. */
static void cut_off(struct progress *p) {
    const struct met *m = &p->fair.met.at[p->fair.number];
    p->fair.graph.vertices.at[p->fair.number].cut = true;
    p->found->cut++;
    p->found->cut_unmet |= m->unmet & claims_of(p, CLAIM_EVENTUALLY);
    p->found->cut_waits = p->found->cut_waits || m->waits;
}

/* Cuts off the states that no way reaches within the bound on timeouts. */
static void cut_late(struct progress *p) {
    struct fair *f = &p->fair;
    for (size_t at = 0; fair_next_late(f, &at);) {
        p->search->cut |= CUT_TIMEOUTS;
        f->met.at[f->number].unmet = own_peek(p->goals->own, &p->system->nodes, f->now.at);
        f->met.at[f->number].waits = is_waiting(f);
        cut_off(p);
    }
}

/* ---- the run of a lasso ---- */

/* Leaves the fair graph at the state in which the cycle begins. */
static void unroll(struct progress *p, const struct lasso *l, enum stall_kind kind) {
    struct fair *f = &p->fair;
    struct stall *found = p->found;
    size_t lap = l->edges.count - l->stem, all = l->stem + STALL_LAPS * lap;
    found->kind = kind;
    found->path = mem_zero(all + 1, sizeof *found->path);
    found->count = l->edges.count, found->unrolled = all, found->stem = l->stem;
    fair_rewind(f);
    for (size_t i = 0; i < l->stem; i++) found->path[i] = fair_follow(f, &f->graph.edges.at[l->edges.at[i]]);
    uint64_t base = fair_round(f);
    for (size_t i = l->stem; i < l->edges.count; i++)
        found->path[i] = fair_follow(f, &f->graph.edges.at[l->edges.at[i]]);
    found->rounds = fair_round(f) - base;
    for (size_t i = l->edges.count; i < all; i++)
        found->path[i] = fair_follow(f, &f->graph.edges.at[l->edges.at[l->stem + (i - l->stem) % lap]]);
    for (size_t i = l->stem; i < l->edges.count; i++)
        found->refused |= nodes_step(&p->system->nodes, found->path[i].place, found->path[i].input)->retried;
    found->waiting = waiting_in(f);
    for (uint16_t node = 1; node <= p->system->node_count; node++)
        found->down |= (uint32_t)fair_place(f, node)->down << (node - 1);
}

/* Returns whether the violation is a real one, which has a run. */
static bool end_with(struct progress *p, struct lasso *l, enum stall_kind kind) {
    bool refused = p->goals->own && own_refused(p->goals->own)->status, real = !refused && !p->system->generous;
    p->search->end = refused ? SEARCH_INTERRUPTED : SEARCH_VIOLATED;
    p->search->depth = l->depth;
    if (real) *p->found = (struct stall){0};
    if (real) unroll(p, l, kind);
    array_free(&l->edges);
    return real;
}

static bool end_here(struct progress *p, enum stall_kind kind) {
    struct lasso l;
    lasso_to(&p->fair.graph, p->fair.number, &l);
    return end_with(p, &l, kind);
}

/* ---- goals ---- */

/* Ends the search when the time is up, or on an interrupt. */
static bool goes_on(void *context) {
    struct progress *p = context;
    struct search *s = p->search;
    if (interrupt_seen() || (s->goes_on && !s->goes_on(s->context, p->fair.graph.vertices.count - p->unborn, s->depth)))
        s->end = SEARCH_INTERRUPTED;
    if (p->system->bounds.time_ns && stopwatch_ns() - p->since > p->system->bounds.time_ns) s->end = SEARCH_TIME;
    return s->end != SEARCH_INTERRUPTED && s->end != SEARCH_TIME;
}

/* A lasso of probability 0 violates nothing, so the search goes on. Keeps the first one for the report. */
static bool is_unlikely(struct progress *p, struct lasso *l) {
    if (!l->unlikely) return false;
    if (p->unlikely.edges.at)
        array_free(&l->edges);
    else
        p->unlikely = *l;
    l->edges = (typeof(l->edges)){};
    return true;
}

static bool finds_wait(struct progress *p, struct lasso *l) {
    struct graph *g = &p->fair.graph;
    for (size_t i = 0; i < g->vertices.count; i++)
        g->vertices.at[i].waits = g->vertices.at[i].known && p->fair.met.at[i].waits;
    if (!lasso_find(g, goes_on, p, l)) return false;
    if (is_unlikely(p, l)) {
        p->found->unlikely_waits = true;
        return false;
    }
    if (end_with(p, l, p->goals->debts ? STALL_OWING : STALL_UNDECIDED) && p->goals->debts) {
        p->search->last_account = system_tally(p->system, p->fair.now.at)->account;
        p->system->judges.due = true;
    }
    return true;
}

/* That is no violation: under endless updates, right replicas also differ again and again. */
static bool owes_again(struct progress *p) {
    struct graph *g = &p->fair.graph;
    struct lasso l;
    for (size_t i = 0; i < g->vertices.count; i++) g->vertices.at[i].unmet = p->fair.met.at[i].waits;
    bool found = lasso_find_unmet(g, goes_on, p, &l);
    array_free(&l.edges);
    return found;
}

static bool misses(struct progress *p, uint64_t claims, struct lasso *l) {
    struct graph *g = &p->fair.graph;
    for (size_t i = 0; i < g->vertices.count; i++) g->vertices.at[i].unmet = p->fair.met.at[i].unmet & claims;
    return lasso_find_unmet(g, goes_on, p, l);
}

static bool finds_unsettled(struct progress *p, struct lasso *l) {
    uint64_t claims = claims_of(p, CLAIM_EVENTUALLY);
    if (!claims || !misses(p, claims, l)) return false;
    if (is_unlikely(p, l)) {
        for (uint64_t left = claims; left; left &= left - 1) {
            uint64_t claim = left & -left;
            if (claim == claims || (misses(p, claim, l) && is_unlikely(p, l))) p->found->unlikely |= claim;
        }
        return false;
    }
    if (end_with(p, l, STALL_UNSETTLED)) own_recurs(p->goals->own, &p->system->nodes, p->fair.now.at, claims);
    return true;
}

/* then: the second function of a `leads_to`, as a set. The claim before it is the first. */
static bool finds_starved(struct progress *p, uint64_t then, struct lasso *l) {
    struct graph *g = &p->fair.graph;
    bool open;
    for (size_t i = 0; i < g->vertices.count; i++) {
        g->vertices.at[i].unmet = !(p->fair.met.at[i].unmet & then >> 1);
        g->vertices.at[i].waits = p->fair.met.at[i].unmet & then;
    }
    bool found = lasso_find_after(g, goes_on, p, l, &open);
    if (!found || is_unlikely(p, l)) {
        if (found) p->found->unlikely |= then;
        if (open) p->found->cut_unmet |= then;
        return false;
    }
    if (end_with(p, l, STALL_UNSETTLED)) own_recurs(p->goals->own, &p->system->nodes, p->fair.now.at, then);
    return true;
}

static void find_lasso(struct progress *p) {
    struct lasso l = {0};
    if (((p->goals->decided || p->goals->debts) && finds_wait(p, &l)) || finds_unsettled(p, &l)) return;
    for (uint64_t left = claims_of(p, CLAIM_THEN); left; left &= left - 1)
        if (finds_starved(p, left & -left, &l)) return;
    if (!p->goals->decided && !p->goals->debts && !p->goals->settles) lasso_to(&p->fair.graph, 0, &l);
    p->search->depth = l.depth;
    array_free(&l.edges);
}

/* ---- the search ---- */

/* The generous graph has states that no run has, so only the goals see them. False: the state violates something. */
static bool judge_state(struct progress *p) {
    struct fair *f = &p->fair;
    struct own *own = p->goals->own;
    f->met.at[f->number].waits = is_waiting(f);
    if (!own) return true;
    if (!p->system->generous && own_violates(own, &p->system->nodes, f->now.at)) return false;
    f->met.at[f->number].unmet = own_peek(own, &p->system->nodes, f->now.at);
    return !p->system->generous || !(own_raised(own, &p->system->nodes, f->now.at) || account_in(f)->violated);
}

static void judge_steps(struct progress *p) {
    struct fair *f = &p->fair;
    if (!claims_of(p, CLAIM_STEP) || p->system->generous) return;
    for (size_t i = 0; i < f->actions.count; i++) {
        struct action a = f->actions.at[i];
        if (a.input.kind == INPUT_TIMER && p->goals->limited && f->met.at[f->number].upsets == p->goals->timeouts)
            continue;
        fair_take(f, &a);
        if (!own_step_violates(p->goals->own, &p->system->nodes, f->now.at, f->to.at)) continue;
        if (!end_here(p, STALL_UNSAFE)) return;
        const struct reaction *r = nodes_step(&p->system->nodes, f->now.at[a.node - 1], a.input);
        p->found->path[p->found->count] = (struct step){r->from, a.input, r->event, r->event_count};
        p->found->stem = p->found->unrolled = ++p->found->count;
        return;
    }
}

/* Judges the state, and tries its steps. */
static void visit(struct progress *p) {
    struct fair *f = &p->fair;
    if (system_is_unborn(p->system, f->now.at)) {
        fair_list(f, false);
        fair_expand(f, false);
        p->search->steps += f->actions.count - 1;
        p->unborn++;
        return;
    }
    if (!judge_state(p)) return (void)end_here(p, STALL_UNSAFE);
    if (is_settled(f)) return (void)p->search->within++;
    bool skips = p->goals->strict && f->met.at[f->number].upsets >= p->goals->timeouts && has_timers(f);
    fair_list(f, skips);
    if (!is_within_bounds(p)) {
        if (!rests(f)) return cut_off(p);
        f->actions.count = 0; /* a run may end here, so the state is judged like any other end */
    }
    if (skips || lacks_timeouts(f)) p->search->cut |= CUT_TIMEOUTS;
    fair_expand(f, f->met.at[f->number].waits || p->goals->settles || p->goals->debts);
    p->search->steps += f->actions.count;
    p->search->waiting += f->met.at[f->number].waits;
    if (f->graph.vertices.at[f->number].cut) p->search->cut |= CUT_REPEATS;
    if (f->graph.vertices.at[f->number].cut || skips) cut_off(p);
    if (p->goals->deadlock && is_deadlock(f)) return (void)end_here(p, STALL_DEADLOCK);
    judge_steps(p);
}

/* Whether the graph lacks steps that it would have if it were built again. */
static bool is_outdated(const struct progress *p) {
    return system_lacks_writes(p->system) || (p->system->generous && p->fair.repeats.grown);
}

static void build(struct progress *p) {
    struct search *s = p->search;
    uint64_t expanded = 0, due = FIRST_FIND;
    *p->found = (struct stall){0};
    s->end = SEARCH_COMPLETE;
    s->steps = s->waiting = s->within = p->unborn = s->cut = 0;
    fair_begin(&p->fair, p->system, p->goals);
    while (s->end == SEARCH_COMPLETE && !is_outdated(p) && fair_next(&p->fair)) {
        visit(p);
        if (s->end != SEARCH_COMPLETE || ++expanded % LOOK_EVERY || !goes_on(p)) continue;
        if (fair_memory(&p->fair) > p->system->bounds.memory || p->fair.graph.edges.count > UINT32_MAX / 2) {
            s->end = SEARCH_MEMORY;
        } else if (expanded == due) {
            find_lasso(p);
            due *= 2;
        }
    }
    if (s->end == SEARCH_COMPLETE && is_outdated(p)) return;
    if (s->end == SEARCH_COMPLETE) cut_late(p);
    if (s->end == SEARCH_COMPLETE || s->end == SEARCH_MEMORY) find_lasso(p);
    if (p->unlikely.edges.at && s->end != SEARCH_VIOLATED && s->end != SEARCH_INTERRUPTED)
        unroll(p, &p->unlikely, STALL_UNLIKELY);
    else if (s->end == SEARCH_COMPLETE && p->goals->debts)
        p->found->owes_again = owes_again(p);
    s->depth -= s->depth < nodes_starts(&p->system->nodes) ? s->depth : nodes_starts(&p->system->nodes);
}

static void search_graph(struct progress *p) {
    struct search *s = p->search;
    for (bool again = true; again; fair_free(&p->fair)) {
        build(p);
        array_free(&p->unlikely.edges);
        again = s->end == SEARCH_COMPLETE && is_outdated(p);
        system_learns(p->system);
        s->count = p->fair.graph.vertices.count - p->unborn;
        if (fair_memory(&p->fair) > s->memory) s->memory = fair_memory(&p->fair);
    }
}

static bool has_endless(const struct nodes *n) {
    for (size_t i = 0; i < n->parcels.count; i++)
        if (n->parcels.at[i].endless) return true;
    return false;
}

/* The real graph has cut runs off. What the generous graph proves is no longer open (repeats.h). */
static void search_generously(struct progress *p) {
    struct search *s = p->search;
    const struct search real = *s;
    struct stall *found = p->found, generous;
    p->found = &generous;
    s->system.generous = true;
    search_graph(p);
    s->system.generous = false;
    if (s->end == SEARCH_COMPLETE && !generous.owes_again) {
        found->cut = generous.cut;
        found->cut_unmet &= generous.cut_unmet;
        found->cut_waits = found->cut_waits && generous.cut_waits;
    } else {
        s->cut = real.cut;
    }
    if (s->end == SEARCH_VIOLATED) s->end = SEARCH_COMPLETE;
    s->count = real.count, s->within = real.within, s->waiting = real.waiting;
    s->steps = real.steps, s->depth = real.depth;
}

void progress_pursue(struct search *s, const struct goals *goals, struct stall *found) {
    struct progress p = {.search = s, .system = &s->system, .goals = goals, .found = found, .since = stopwatch_ns()};
    search_graph(&p);
    bool by_copies = s->cut & (CUT_REPEATS | CUT_TIMEOUTS | CUT_CAPACITY);
    if (s->end == SEARCH_COMPLETE && by_copies && !found->path && has_endless(&s->system.nodes)) search_generously(&p);
}
