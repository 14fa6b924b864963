/* See progress.h.
 *
 * The search builds the graph of all states, each in its normal form (forms.h), and looks for a lasso in it.
 *
 * The graph may be endless even so, because one node or message can lag by any number of rounds. So the states with the
 * least backlog come first, and the search looks for a lasso whenever the graph has doubled. A lasso in a part of the
 * graph is a real run.
 *
 *   a queue   | number of words | number of the state | words | ... | */
#include "explore/progress.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/interrupt.h"
#include "base/stopwatch.h"
#include "explore/forms.h"
#include "explore/lasso.h"
#include "explore/own.h"

#define BACKLOGS 256
#define UPSET_BACKLOG 4   /* of a crash, or of a timeout while messages are under way: each multiplies the states */
#define LOOK_EVERY 256u   /* states between two looks at the clock and the memory */
#define FIRST_FIND 16384u /* states before the first look for a lasso */

/* Duties: of each node 32 timers and then its proposals; above those of all nodes, the normal forms of messages. */
enum { DUTY_PROPOSALS = 32, DUTY_NODE = 64, DUTY_MESSAGES = (EXPLORE_NODES_MAX + 1) * DUTY_NODE };

struct met {
    struct fingerprint print; /* of the state's normal form */
    uint32_t upsets;          /* the fewest on a known way to it. With goals.timeouts: the fewest timeouts */
    uint32_t depth;           /* of the first way to it */
    bool expanded, late;      /* late: it is in progress.late */
};

struct progress {
    struct search *search;
    struct system *system;
    const struct goals *goals;
    struct forms forms;
    struct graph graph;
    struct met *met; /* by the numbers of the graph */
    size_t met_capacity;
    struct lookup met_by;
    struct words queues[BACKLOGS]; /* the states whose steps are not tried yet, by their backlog */
    size_t heads[BACKLOGS];
    struct words late; /* a queue of the states that were met after too many timeouts */
    struct words now, to, normal;
    struct actions actions;
    uint32_t depth; /* of the states that are met now */
    int64_t since;
};

static const struct place *place_in(const struct progress *p, const struct words *state, uint16_t node) {
    return &p->system->nodes.places[state->at[node - 1]];
}

/* ---- states ---- */

/* The normal form of word i of the state, which is a place or a message. */
static struct form form_at(struct progress *p, const struct words *state, size_t i, uint64_t base) {
    enum form_kind kind = i < p->system->node_count ? FORM_OF_PLACE : FORM_OF_MESSAGE;
    return forms_of(&p->forms, &p->system->nodes, kind, state->at[i], base);
}

static bool has_form(const struct progress *p, size_t i) {
    return i < p->system->node_count || i >= system_header(p->system);
}

/* 0 if nothing in it has a round. */
static uint64_t lowest_round(struct progress *p, const struct words *state) {
    uint64_t lowest = ROUND_NONE;
    for (size_t i = 0; i < state->count; i++) {
        uint64_t round = has_form(p, i) ? form_at(p, state, i, 0).lowest : ROUND_NONE;
        if (round < lowest) lowest = round;
    }
    return lowest == ROUND_NONE ? 0 : lowest;
}

static struct fingerprint print_of(struct progress *p, const struct words *state, uint64_t base) {
    p->normal.count = 0;
    for (size_t i = 0; i < state->count; i++) {
        uint32_t word = has_form(p, i) ? form_at(p, state, i, base).number : state->at[i];
        size_t at = i;
        words_put(&p->normal, word);
        for (; !p->system->bounds.fifo && at > system_header(p->system) && p->normal.at[at - 1] > word; at--)
            p->normal.at[at] = p->normal.at[at - 1];
        p->normal.at[at] = word;
    }
    return fingerprint_of(p->normal.at, p->normal.count * sizeof *p->normal.at);
}

/* The messages under way, the rounds by which nodes are ahead, and the upsets so far (crashes and early timeouts). It
 * only orders the search. With a bound on depth, the search is breadth first. */
static size_t backlog_of(struct progress *p, const struct words *state, uint64_t base, uint32_t upsets) {
    if (p->system->bounds.depth) return 0;
    if (p->goals->timeouts) return upsets; /* so that a state is expanded when its fewest timeouts are known */
    uint64_t backlog = state->count - system_header(p->system) + (uint64_t)upsets * UPSET_BACKLOG;
    for (size_t i = 0; i < p->system->node_count; i++) {
        uint64_t round = form_at(p, state, i, 0).highest;
        if (round > base) backlog += round - base;
    }
    return backlog < BACKLOGS ? (size_t)backlog : BACKLOGS - 1;
}

static uint32_t number_of(struct progress *p, struct fingerprint print) {
    struct graph *g = &p->graph;
    for (struct probe at = lookup_probe(&p->met_by, print.low); lookup_next(&at);)
        if (fingerprint_same(p->met[at.place].print, print)) return at.place;
    p->met = mem_grow(p->met, &p->met_capacity, g->vertex_count + 1, sizeof *p->met);
    g->vertices = mem_grow(g->vertices, &g->vertex_capacity, g->vertex_count + 1, sizeof *g->vertices);
    lookup_add(&p->met_by, print.low, g->vertex_count);
    p->met[g->vertex_count] = (struct met){.print = print, .upsets = UINT32_MAX, .depth = p->depth};
    g->vertices[g->vertex_count] = (struct vertex){0};
    return (uint32_t)g->vertex_count++;
}

static void enqueue(struct words *queue, const struct words *state, uint32_t number) {
    words_put(queue, (uint32_t)state->count);
    words_put(queue, number);
    for (size_t i = 0; i < state->count; i++) words_put(queue, state->at[i]);
}

/* Its number in the graph. A state is queued when it is new, and again when fewer upsets lead to it. */
static uint32_t meet(struct progress *p, const struct words *state, uint64_t base, uint32_t upsets) {
    uint32_t number = number_of(p, print_of(p, state, base));
    struct met *m = &p->met[number];
    if (m->expanded || m->upsets <= upsets) return number;
    if (p->goals->timeouts && upsets > p->goals->timeouts) {
        if (!m->late) enqueue(&p->late, state, number);
        m->late = true;
        return number;
    }
    m->upsets = upsets;
    enqueue(&p->queues[backlog_of(p, state, base, upsets)], state, number);
    return number;
}

static void copy(struct words *to, const uint32_t *words, size_t count) {
    to->count = 0;
    for (size_t i = 0; i < count; i++) words_put(to, words[i]);
}

/* The next state is p->now; false: no state is left. */
static bool take_next(struct progress *p, uint32_t *number) {
    for (size_t i = 0; i < BACKLOGS; i++) {
        struct words *queue = &p->queues[i];
        if (!queue->count) continue;
        const uint32_t *head = queue->at + p->heads[i];
        *number = head[1];
        copy(&p->now, head + 2, head[0]);
        p->heads[i] += head[0] + 2u;
        if (p->heads[i] == queue->count) p->heads[i] = queue->count = 0;
        return true;
    }
    return false;
}

/* Bit i - 1: node i runs, and waits for a decision. */
static uint32_t waiting_in(const struct progress *p, const struct words *state) {
    uint32_t waiting = 0;
    for (uint16_t node = 1; node <= p->system->node_count; node++) {
        const struct place *place = place_in(p, state, node);
        if (!place->down && p->system->nodes.protocol->untimed->waits(place->live)) waiting |= 1u << (node - 1);
    }
    return waiting;
}

static bool is_waiting(const struct progress *p) {
    return waiting_in(p, &p->now) || system_refused(p->system, p->now.at);
}

static bool has_timers(const struct progress *p) {
    for (uint16_t node = 1; node <= p->system->node_count; node++)
        if (place_in(p, &p->now, node)->timers) return true;
    return false;
}

/* Whether all nodes of p->now have the only decision on their disks. Then no node waits again. */
static bool is_settled(const struct progress *p) {
    for (uint16_t node = 1; node <= p->system->node_count; node++)
        if (!place_in(p, &p->now, node)->decided) return false;
    return true;
}

/* ---- steps and duties; all of p->now ---- */

static void add_edge(struct graph *g, uint32_t to, uint32_t duty) {
    g->edges = mem_grow(g->edges, &g->edge_capacity, g->edge_count + 1, sizeof *g->edges);
    g->edges[g->edge_count++] = (struct edge){to, duty};
    if (duty >= g->duties) g->duties = duty + 1;
}

static void add_timers(struct graph *g, uint32_t how, uint16_t node, uint32_t timers) {
    for (uint32_t id = 0; timers; id++, timers >>= 1)
        if (timers & 1) add_edge(g, how, (uint32_t)node * DUTY_NODE + id);
}

/* 0: no run owes that step. */
static uint32_t duty_of(struct progress *p, const struct action *a, uint64_t base) {
    const struct nodes *n = &p->system->nodes;
    if (place_in(p, &p->now, a->node)->down) return 0;
    if (a->input.kind == INPUT_TIMER) return (uint32_t)a->node * DUTY_NODE + a->input.what;
    if (a->input.kind == INPUT_PROPOSE) return (uint32_t)a->node * DUTY_NODE + DUTY_PROPOSALS + a->input.what;
    if (a->input.kind != INPUT_MESSAGE || place_in(p, &p->now, n->parcels[a->input.what].from)->down) return 0;
    return DUTY_MESSAGES + forms_of(&p->forms, n, FORM_OF_MESSAGE, a->input.what, base).number;
}

/* A timer is owed while it is set, also while it must wait for messages. */
static void add_owed(struct progress *p, uint64_t base) {
    struct graph *g = &p->graph;
    size_t first = g->edge_count;
    for (uint16_t node = 1; node <= p->system->node_count; node++)
        add_timers(g, EDGE_OWES, node, place_in(p, &p->now, node)->timers);
    for (size_t i = 0; i < p->actions.count; i++) {
        uint32_t duty = duty_of(p, &p->actions.at[i], base);
        size_t at = first;
        while (at < g->edge_count && g->edges[at].duty != duty) at++;
        if (duty && at == g->edge_count) add_edge(g, EDGE_OWES, duty);
    }
}

/* The lowest round rises in this step, so messages have other normal forms after it. A cycle with such a step delivers
 * every message that has a round: one that stayed would keep the lowest round from rising for ever. */
static void add_overtaken(struct progress *p, uint64_t base) {
    for (size_t i = system_header(p->system); i < p->now.count; i++) {
        struct form f = form_at(p, &p->now, i, base);
        if (f.lowest != ROUND_NONE) add_edge(&p->graph, EDGE_ALSO, DUTY_MESSAGES + f.number);
    }
}

/* The state after it is p->to. A step that changes nothing counts too, because it does its duty. */
static void take(struct progress *p, const struct action *a) {
    if (!system_take(p->system, p->now.at, p->now.count, a, &p->to)) copy(&p->to, p->now.at, p->now.count);
}

/* One step for each of p->actions, in their order. */
static void expand(struct progress *p, uint32_t number) {
    struct graph *g = &p->graph;
    uint64_t base = lowest_round(p, &p->now);
    uint32_t first = (uint32_t)g->edge_count;
    bool waits = is_waiting(p);
    bool owes = waits || p->goals->settles;
    if (owes) add_owed(p, base);
    for (size_t i = 0; i < p->actions.count; i++) {
        const struct action *a = &p->actions.at[i];
        take(p, a);
        uint64_t next_base = lowest_round(p, &p->to);
        bool early = a->input.kind == INPUT_TIMER && p->now.count > system_header(p->system);
        bool upset = early || a->input.kind == INPUT_CRASH || a->input.crash;
        if (p->goals->timeouts) upset = a->input.kind == INPUT_TIMER;
        add_edge(g, meet(p, &p->to, next_base, p->met[number].upsets + upset), duty_of(p, a, base));
        if (!owes) continue;
        add_timers(g, EDGE_ALSO, a->node, nodes_step(&p->system->nodes, p->now.at[a->node - 1], a->input)->armed);
        if (next_base > base) add_overtaken(p, base);
    }
    p->search->steps += p->actions.count;
    p->search->waiting += waits;
    g->vertices[number] =
        (struct vertex){first, (uint32_t)g->edge_count - first, waits, owes, p->goals->own && own_unmet(p->goals->own)};
}

static bool lists(const struct actions *a, unsigned kind) {
    for (size_t i = 0; i < a->count; i++)
        if (a->at[i].input.kind == kind) return true;
    return false;
}

/* Whether nothing but a crash can happen. A timer that is set could fire with a higher bound. */
static bool rests(const struct progress *p) {
    for (size_t i = 0; i < p->actions.count; i++)
        if (p->actions.at[i].input.kind != INPUT_CRASH) return false;
    return !has_timers(p);
}

/* Whether the state rests while a request is open at an honest node. */
static bool is_deadlock(const struct progress *p) {
    uint32_t waiting = waiting_in(p, &p->now);
    for (uint16_t node = 1; node <= p->system->node_count; node++)
        if (node_list_has(protocol_byzantine(p->system->nodes.protocol), node)) waiting &= ~(1u << (node - 1));
    return waiting && rests(p);
}

/* The run goes on after p->now, but the search does not. The state has no steps in the graph, and does not wait. So no
 * lasso ends there. */
static void cut_off(struct progress *p, uint64_t unmet, struct stall *found) {
    found->cut++;
    found->cut_unmet |= unmet;
    found->cut_waits = found->cut_waits || is_waiting(p);
}

/* Cuts off the states that no way reaches within the bound on timeouts. */
static void cut_late(struct progress *p, struct stall *found) {
    for (size_t i = 0; i < p->late.count; i += p->late.at[i] + 2u) {
        if (p->met[p->late.at[i + 1]].expanded) continue;
        copy(&p->now, p->late.at + i + 2, p->late.at[i]);
        p->search->cut |= CUT_TIMEOUTS;
        cut_off(p, own_peek(p->goals->own, &p->system->nodes, p->now.at), found);
    }
}

/* A search for deadlocks alone counts the timeouts in its states. Whether they are used up while a timer is set. */
static bool lacks_timeouts(const struct progress *p) {
    const struct system *s = p->system;
    bool held = nodes_synchronous(&s->nodes) && !s->bounds.early_timeouts && p->now.count > system_header(s);
    return s->bounds.timeouts != BOUND_NONE && !held && has_timers(p) && !lists(&p->actions, INPUT_TIMER);
}

static bool is_within_bounds(struct progress *p, uint32_t number) {
    bool deep = p->system->bounds.depth && p->met[number].depth >= p->system->bounds.depth;
    if (deep) p->search->cut |= CUT_DEPTH;
    return !deep && search_follows(p->search, p->now.at, p->now.count);
}

/* ---- the run of a lasso ---- */

/* Takes that step from p->now. The run's rounds may be higher than those of the state that was
 * expanded, and its actions may have another order. So the step is known by its duty and by where it leads. */
static struct step follow(struct progress *p, const struct edge *e) {
    uint64_t base = lowest_round(p, &p->now);
    system_actions(p->system, p->now.at, p->now.count, &p->actions);
    for (size_t i = 0;; i++) {
        CHECK(i < p->actions.count);
        const struct action *a = &p->actions.at[i];
        if (duty_of(p, a, base) != e->duty) continue;
        take(p, a);
        if (!fingerprint_same(print_of(p, &p->to, lowest_round(p, &p->to)), p->met[e->to].print)) continue;
        const struct reaction *r = nodes_step(&p->system->nodes, p->now.at[a->node - 1], a->input);
        struct step step = {.place = r->from, .input = a->input, .event = r->event, .event_count = r->event_count};
        step.input.draw = (uint8_t)r->draws.drawn; /* differs with fixed coins */
        copy(&p->now, p->to.at, p->to.count);
        return step;
    }
}

static void unroll(struct progress *p, const struct lasso *l, struct stall *found) {
    size_t lap = l->count - l->stem, all = l->stem + STALL_LAPS * lap;
    *found = (struct stall){
        .path = mem_zero(all + 1, sizeof *found->path), .count = l->count, .unrolled = all, .stem = l->stem};
    p->now.count = 0;
    system_begin(p->system, &p->now);
    for (size_t i = 0; i < l->stem; i++) found->path[i] = follow(p, &p->graph.edges[l->edges[i]]);
    uint64_t base = lowest_round(p, &p->now);
    for (size_t i = l->stem; i < l->count; i++) found->path[i] = follow(p, &p->graph.edges[l->edges[i]]);
    found->rounds = lowest_round(p, &p->now) - base;
    for (size_t i = l->count; i < all; i++)
        found->path[i] = follow(p, &p->graph.edges[l->edges[l->stem + (i - l->stem) % lap]]);
    for (size_t i = l->stem; i < l->count; i++)
        found->refused |= nodes_step(&p->system->nodes, found->path[i].place, found->path[i].input)->retried;
    found->waiting = waiting_in(p, &p->now);
    for (uint16_t node = 1; node <= p->system->node_count; node++)
        found->down |= (uint32_t)place_in(p, &p->now, node)->down << (node - 1);
}

/* ---- the search ---- */

static uint64_t memory_of(const struct progress *p) {
    const struct graph *g = &p->graph;
    uint64_t memory = g->vertex_capacity * (sizeof *g->vertices + sizeof *p->met) +
                      g->edge_capacity * sizeof *g->edges + g->vertex_count * LASSO_STATE_BYTES +
                      p->met_by.size * sizeof *p->met_by.slots;
    for (size_t i = 0; i < BACKLOGS; i++) memory += p->queues[i].capacity * sizeof *p->queues[i].at;
    memory += p->late.capacity * sizeof *p->late.at;
    return memory + forms_memory(&p->forms) + nodes_memory(&p->system->nodes);
}

/* Ends the search when the time is up, or on an interrupt. */
static bool goes_on(void *context) {
    struct progress *p = context;
    struct search *s = p->search;
    if (interrupt_seen() || (s->goes_on && !s->goes_on(s->context, p->graph.vertex_count, s->depth)))
        s->end = SEARCH_INTERRUPTED;
    if (p->system->bounds.time_ns && stopwatch_ns() - p->since > p->system->bounds.time_ns) s->end = SEARCH_TIME;
    return s->end != SEARCH_INTERRUPTED && s->end != SEARCH_TIME;
}

static void find_lasso(struct progress *p, struct stall *found) {
    struct lasso l = {0};
    struct own *own = p->goals->own;
    bool undecided = p->goals->decided && lasso_find(&p->graph, goes_on, p, &l);
    if (undecided || (p->goals->settles && lasso_find_unmet(&p->graph, goes_on, p, &l))) {
        p->search->end = SEARCH_VIOLATED;
        unroll(p, &l, found);
        if (!undecided) found->kind = STALL_UNSETTLED;
        if (!undecided && !own_violates(own, &p->system->nodes, p->now.at)) own_recurs(own);
    }
    if (!p->goals->decided && !p->goals->settles) lasso_to(&p->graph, 0, &l);
    p->search->depth = l.depth;
    free(l.edges);
}

static void end_at(struct progress *p, uint32_t number, enum stall_kind kind, struct stall *found) {
    struct lasso l;
    p->search->end = own_refused(p->goals->own)->status ? SEARCH_INTERRUPTED : SEARCH_VIOLATED;
    if (p->search->end != SEARCH_VIOLATED) return;
    lasso_to(&p->graph, number, &l);
    unroll(p, &l, found);
    found->kind = kind;
    p->search->depth = l.depth;
    free(l.edges);
}

/* Judges p->now, and tries its steps. */
static void visit(struct progress *p, uint32_t number, struct stall *found) {
    if (p->goals->own && own_violates(p->goals->own, &p->system->nodes, p->now.at))
        return end_at(p, number, STALL_UNSAFE, found);
    if (is_settled(p)) return;
    system_actions(p->system, p->now.at, p->now.count, &p->actions);
    if (!is_within_bounds(p, number)) {
        if (!rests(p)) return cut_off(p, p->goals->own ? own_unmet(p->goals->own) : 0, found);
        p->actions.count = 0; /* a run may end here, so the state is judged like any other end */
    }
    if (lacks_timeouts(p)) p->search->cut |= CUT_TIMEOUTS;
    expand(p, number);
    if (p->goals->deadlock && is_deadlock(p)) end_at(p, number, STALL_DEADLOCK, found);
}

static void progress_free(struct progress *p) {
    for (size_t i = 0; i < BACKLOGS; i++) free(p->queues[i].at);
    forms_free(&p->forms);
    lookup_free(&p->met_by);
    free(p->graph.vertices);
    free(p->graph.edges);
    free(p->met);
    free(p->late.at);
    free(p->now.at);
    free(p->to.at);
    free(p->normal.at);
    free(p->actions.at);
}

void progress_pursue(struct search *s, const struct goals *goals, struct stall *found) {
    struct progress p = {.search = s, .system = &s->system, .goals = goals, .graph.duties = 1, .since = stopwatch_ns()};
    uint64_t expanded = 0, due = FIRST_FIND;
    uint32_t number;
    system_begin(p.system, &p.now);
    meet(&p, &p.now, lowest_round(&p, &p.now), 0);
    while (s->end == SEARCH_COMPLETE && take_next(&p, &number)) {
        if (p.met[number].expanded) continue;
        p.met[number].expanded = true;
        p.depth = p.met[number].depth + 1;
        visit(&p, number, found);
        if (s->end != SEARCH_COMPLETE || ++expanded % LOOK_EVERY || !goes_on(&p)) continue;
        if (memory_of(&p) > p.system->bounds.memory || p.graph.edge_count > UINT32_MAX / 2) {
            s->end = SEARCH_MEMORY;
        } else if (expanded == due) {
            find_lasso(&p, found);
            due *= 2;
        }
    }
    if (s->end == SEARCH_COMPLETE || s->end == SEARCH_MEMORY) find_lasso(&p, found);
    s->count = p.graph.vertex_count;
    if (s->end == SEARCH_COMPLETE) cut_late(&p, found);
    s->memory = memory_of(&p);
    progress_free(&p);
}
