/* See fair.h. */
#include "tools/explore/liveness/fair.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/order.h"

#define BACKLOG_MAX 255
#define UPSET_BACKLOG 4 /* of a crash, or of a timeout while messages are under way: each multiplies the states */

/* Duties: of each node 32 timers, its proposals and its disk; above those of all nodes, two for each normal form of a
 * message. A fault of a link has DUTY_ONCE. */
enum {
    DUTY_ONCE = 1,
    DUTY_PROPOSALS = 32,
    DUTY_DISK = DUTY_PROPOSALS + EXPLORE_PROPOSALS_MAX,
    DUTY_NODE = 64,
    DUTY_MESSAGES = (EXPLORE_NODES_MAX + 1) * DUTY_NODE
};

/* ---- states ---- */

/* The normal form of word i of the state, which is a place or a message. */
static struct form form_at(struct fair *f, const struct words *state, size_t i, uint64_t base) {
    enum form_kind kind = i < f->system->node_count ? FORM_OF_PLACE : FORM_OF_MESSAGE;
    return forms_of(&f->forms, &f->system->nodes, kind, state->at[i], base);
}

static bool has_form(const struct fair *f, size_t i) {
    return i < f->system->node_count || i >= system_header(f->system);
}

static uint64_t lowest_round(struct fair *f, const struct words *state) {
    uint64_t lowest = ROUND_NONE;
    for (size_t i = 0; i < state->count; i++) {
        uint64_t round = has_form(f, i) ? form_at(f, state, i, 0).lowest : ROUND_NONE;
        if (round < lowest) lowest = round;
    }
    return lowest == ROUND_NONE ? 0 : lowest;
}

static struct fingerprint print_of(struct fair *f, const struct words *state, uint64_t base) {
    f->normal.count = 0;
    for (size_t i = 0; i < state->count; i++) {
        uint32_t word = has_form(f, i) ? form_at(f, state, i, base).number : state->at[i];
        size_t at = i;
        words_put(&f->normal, word);
        bool sorts =
            !f->system->bounds.fifo && i >= system_header(f->system) && !system_queues(f->system, state->at[i]);
        for (; sorts && at > system_header(f->system) && f->normal.at[at - 1] > word; at--)
            f->normal.at[at] = f->normal.at[at - 1];
        f->normal.at[at] = word;
    }
    return fingerprint_of(f->normal.at, f->normal.count * sizeof *f->normal.at);
}

uint64_t fair_round(struct fair *f) {
    return lowest_round(f, &f->now);
}

/* The messages under way, the rounds by which nodes are ahead, and the upsets so far (crashes and early timeouts). It
 * only orders the search. With a bound on depth, the search is breadth first. */
static size_t backlog_of(struct fair *f, const struct words *state, uint64_t base, uint32_t upsets) {
    if (f->system->bounds.depth) return 0;
    if (f->goals->limited) return upsets; /* so that a state is expanded when its fewest timeouts are known */
    uint64_t backlog = state->count - system_header(f->system) + (uint64_t)upsets * UPSET_BACKLOG;
    for (size_t i = 0; i < f->system->node_count; i++) {
        uint64_t round = form_at(f, state, i, 0).highest;
        if (round > base) backlog += round - base;
    }
    return backlog < BACKLOG_MAX ? (size_t)backlog : BACKLOG_MAX;
}

static uint32_t number_of(struct fair *f, struct fingerprint print) {
    struct graph *g = &f->graph;
    for (struct probe at = lookup_probe(&f->met_by, print.low); lookup_next(&at);)
        if (fingerprint_same(f->met.at[at.place].print, print)) return at.place;
    array_reserve(&f->met, g->vertices.count + 1);
    array_reserve(&g->vertices, g->vertices.count + 1);
    lookup_add(&f->met_by, print.low, g->vertices.count);
    bool born = g->vertices.count && !system_is_unborn(f->system, f->now.at); /* the state that has led here */
    f->met.at[g->vertices.count] = (struct met){
        .print = print, .upsets = UINT32_MAX, .depth = born ? f->met.at[f->number].depth + 1 : 0, .parent = f->number};
    g->vertices.at[g->vertices.count] = (struct vertex){0};
    return (uint32_t)g->vertices.count++;
}

static void enqueue(struct words *queue, const struct words *state, uint32_t number) {
    words_put(queue, (uint32_t)state->count);
    words_put(queue, number);
    for (size_t i = 0; i < state->count; i++) words_put(queue, state->at[i]);
}

/* Its number in the graph. A state is queued when it is new, and again when fewer upsets lead to it. */
static uint32_t meet(struct fair *f, const struct words *state, uint64_t base, uint32_t upsets) {
    uint32_t number = number_of(f, print_of(f, state, base));
    struct met *m = &f->met.at[number];
    if (m->expanded || m->upsets <= upsets) return number;
    if (f->goals->limited && upsets > f->goals->timeouts) {
        if (!m->late) enqueue(&f->late, state, number);
        m->late = true;
        return number;
    }
    m->upsets = upsets;
    size_t backlog = backlog_of(f, state, base, upsets);
    array_reach(&f->backlogs, backlog + 1);
    if (backlog < f->backlog_least) f->backlog_least = backlog;
    enqueue(&f->backlogs.at[backlog].queue, state, number);
    return number;
}

static void copy(struct words *to, const uint32_t *words, size_t count) {
    to->count = 0;
    for (size_t i = 0; i < count; i++) words_put(to, words[i]);
}

bool fair_next(struct fair *f) {
    for (; f->backlog_least < f->backlogs.count; f->backlog_least++) {
        struct backlog *b = &f->backlogs.at[f->backlog_least];
        while (b->queue.count) {
            const uint32_t *head = b->queue.at + b->head;
            b->head += head[0] + 2u;
            if (b->head == b->queue.count) b->head = b->queue.count = 0;
            if (f->met.at[f->number = head[1]].expanded) continue;
            copy(&f->now, head + 2, head[0]);
            return f->met.at[f->number].expanded = true;
        }
    }
    return false;
}

bool fair_next_late(struct fair *f, size_t *at) {
    while (*at < f->late.count) {
        const uint32_t *head = f->late.at + *at;
        *at += head[0] + 2u;
        if (f->met.at[f->number = head[1]].expanded) continue;
        copy(&f->now, head + 2, head[0]);
        return true;
    }
    return false;
}

/* ---- steps and duties; all of f->now ---- */

static void add_edge(struct graph *g, uint32_t to, uint32_t duty) {
    array_push(&g->edges, (struct edge){to, duty});
    if (duty >= g->duties) g->duties = duty + 1;
}

static void add_timers(struct graph *g, uint32_t how, uint16_t node, uint32_t timers) {
    for (uint32_t id = 0; timers; id++, timers >>= 1)
        if (timers & 1) add_edge(g, how, (uint32_t)node * DUTY_NODE + id);
}

/* The message must arrive. If it stands for many copies, the next duty is that it does not stay for ever, unless it is
 * sent again and again. */
static uint32_t arrival_of(struct fair *f, uint32_t message, uint64_t base) {
    return DUTY_MESSAGES + 2 * forms_of(&f->forms, &f->system->nodes, FORM_OF_MESSAGE, message, base).number;
}

/* Whether a timer needs a pause to fire. Like other faults, pauses stop at some point. */
static bool needs_pause(const struct fair *f) {
    return system_pauses(f->system) && f->now.count > system_header(f->system);
}

/* 0: no run owes that step. */
static uint32_t duty_of(struct fair *f, const struct action *a, uint64_t base) {
    const struct place *p = fair_place(f, a->node);
    uint32_t own = (uint32_t)a->node * DUTY_NODE;
    if (p->down) return 0;
    switch ((enum input_kind)a->input.kind) {
    case INPUT_TIMER: return needs_pause(f) ? DUTY_ONCE : own + a->input.what;
    case INPUT_PROPOSE: return own + DUTY_PROPOSALS + a->input.what;
    case INPUT_FLUSH: return own + DUTY_DISK;
    case INPUT_CRASH: return p->stalled ? own + DUTY_DISK : 0;
    case INPUT_RESTART: return 0;
    case INPUT_MESSAGE:
    case INPUT_LOSS: break;
    }
    bool copied = a->input.stays && !system_is_many(f->system, a->input.what);
    if (fair_place(f, f->system->nodes.parcels.at[a->input.what].from)->down) return copied ? DUTY_ONCE : 0;
    return copied || a->input.kind == INPUT_LOSS ? DUTY_ONCE : arrival_of(f, a->input.what, base);
}

/* A timer is owed while it is set, also while it must wait for messages. */
static void add_owed(struct fair *f, uint64_t base) {
    struct graph *g = &f->graph;
    size_t first = g->edges.count;
    for (uint16_t node = 1; node <= f->system->node_count; node++)
        add_timers(g, EDGE_OWES, node, fair_place(f, node)->timers);
    for (size_t i = 0; i < f->actions.count; i++) {
        const struct action *a = &f->actions.at[i];
        uint32_t duty = duty_of(f, a, base);
        size_t at = first;
        while (at < g->edges.count && g->edges.at[at].duty != duty) at++;
        if (duty <= DUTY_ONCE || at < g->edges.count) continue;
        add_edge(g, EDGE_OWES, duty);
        if (duty >= DUTY_MESSAGES && system_is_many(f->system, a->input.what)) add_edge(g, EDGE_OWES, duty + 1);
    }
}

/* The lowest round rises in this step, so messages have other normal forms after it. A cycle with such a step delivers
 * every message that has a round: one that stayed would keep the lowest round from rising for ever. */
static void add_overtaken(struct fair *f, uint64_t base) {
    for (size_t i = system_header(f->system); i < f->now.count; i++)
        if (form_at(f, &f->now, i, base).lowest != ROUND_NONE)
            add_edge(&f->graph, EDGE_ALSO, arrival_of(f, f->now.at[i], base));
}

/* Whether another message is on the same FIFO link in f->to. Then new copies do not join those at its head. */
static bool shares_link(const struct fair *f, uint32_t message) {
    const struct system *s = f->system;
    for (size_t i = system_header(s); i < f->to.count; i++)
        if (f->to.at[i] != message && system_rank(s, f->to.at[i]) == system_rank(s, message)) return true;
    return false;
}

static void add_sent_again(struct fair *f, const struct reaction *r) {
    for (uint32_t i = 0; i < r->sent_count; i++) {
        uint32_t message = f->system->nodes.sent.at[r->sent + i];
        if (system_is_many(f->system, message) && (message >> WAITS_SHIFT || !shares_link(f, message)))
            add_edge(&f->graph, EDGE_ALSO, arrival_of(f, parcel_in(message), 0) + 1);
    }
}

void fair_list(struct fair *f, bool skips_timers) {
    f->system->skips_timers = skips_timers;
    system_actions(f->system, f->now.at, f->now.count, &f->actions);
}

/* A step that changes nothing counts too, because it does its duty. */
void fair_take(struct fair *f, const struct action *a) {
    if (!system_take(f->system, f->now.at, f->now.count, a, &f->to)) copy(&f->to, f->now.at, f->now.count);
}

/* Each further copy of an endless message counts as a timeout, so that the bound also ends the generous graph. */
static bool is_upset(const struct fair *f, struct input input) {
    if (f->goals->limited) return input.kind == INPUT_TIMER || (input.stays && system_is_many(f->system, input.what));
    bool early = input.kind == INPUT_TIMER && f->now.count > system_header(f->system);
    return early || input.kind == INPUT_CRASH || input.crash;
}

static bool is_same_step(const struct action *a, const struct action *b) {
    const struct input *x = &a->input, *y = &b->input;
    return a->node == b->node && x->kind == y->kind && x->what == y->what && x->stays == y->stays &&
           x->refusers == y->refusers;
}

/* A step that uses up a crash is in no cycle anyway. The generous graph must have no lasso at all. */
static void add_toss(struct fair *f, const struct action *a, uint32_t edge) {
    struct graph *g = &f->graph;
    uint32_t step = 0;
    if (f->system->nodes.fixed_coins || f->system->generous) return;
    if (a->input.crash || a->input.disk || a->input.write >= WRITE_LOST) return;
    while (!is_same_step(&f->actions.at[step], a)) step++;
    array_push(&g->tosses, (struct toss){f->number, step, a->input.draw, edge});
}

static int compare_tosses(const void *one, const void *other) {
    const struct toss *a = one, *b = other;
    if (a->step != b->step) return a->step < b->step ? -1 : 1;
    return (a->outcome > b->outcome) - (a->outcome < b->outcome);
}

void fair_expand(struct fair *f, bool owes) {
    size_t tosses = f->graph.tosses.count;
    struct graph *g = &f->graph;
    uint64_t base = fair_round(f);
    struct vertex v = {.first = (uint32_t)g->edges.count, .known = owes};
    bool counts = system_counts_copies(f->system);
    if (counts) repeats_keep(&f->repeats, f->number, f->met.at[f->number].parent, &f->now);
    if (owes) add_owed(f, base);
    for (const struct action *a = f->actions.at; a && a < f->actions.at + f->actions.count; a++) {
        fair_take(f, a);
        const struct reaction *r = nodes_step(&f->system->nodes, f->now.at[a->node - 1], a->input);
        bool cut = counts && repeats_count(&f->repeats, f->system, f->number, r, &f->to) > f->goals->repeats &&
                   !f->system->generous;
        if (r->draws.count > 1) add_toss(f, a, cut ? TOSS_CUT : (uint32_t)g->edges.count);
        v.cut = v.cut || cut;
        if (cut) continue;
        uint64_t next_base = lowest_round(f, &f->to);
        add_edge(g, meet(f, &f->to, next_base, f->met.at[f->number].upsets + is_upset(f, a->input)),
                 duty_of(f, a, base));
        if (!owes) continue;
        add_timers(g, EDGE_ALSO, a->node, r->armed);
        if (next_base > base) add_overtaken(f, base);
        if (f->system->generous) add_sent_again(f, r);
    }
    if (g->tosses.count > tosses)
        sort_stable(g->tosses.at + tosses, g->tosses.count - tosses, sizeof *g->tosses.at, compare_tosses);
    v.count = (uint32_t)g->edges.count - v.first;
    g->vertices.at[f->number] = v;
}

/* ---- a run in the graph ---- */

void fair_rewind(struct fair *f) {
    f->now.count = 0;
    system_begin(f->system, &f->now);
}

/* The run's rounds may be higher than those of the state that was expanded, and its actions may have another order. So
 * the step is known by its duty and by where it leads. */
struct step fair_follow(struct fair *f, const struct edge *e) {
    uint64_t base = lowest_round(f, &f->now);
    bool fires = e->duty >= DUTY_NODE && e->duty < DUTY_MESSAGES && e->duty % DUTY_NODE < DUTY_PROPOSALS;
    fair_list(f, !fires && !(e->duty == DUTY_ONCE && needs_pause(f)));
    for (size_t i = 0;; i++) {
        CHECK(i < f->actions.count);
        const struct action *a = &f->actions.at[i];
        if (duty_of(f, a, base) != e->duty) continue;
        fair_take(f, a);
        if (!fingerprint_same(print_of(f, &f->to, lowest_round(f, &f->to)), f->met.at[e->to].print)) continue;
        const struct reaction *r = nodes_step(&f->system->nodes, f->now.at[a->node - 1], a->input);
        struct step step = {.place = r->from, .input = a->input, .event = r->event, .event_count = r->event_count};
        step.input.draw = (uint8_t)r->draws.drawn; /* differs with fixed coins */
        copy(&f->now, f->to.at, f->to.count);
        return step;
    }
}

/* ---- the graph ---- */

void fair_begin(struct fair *f, struct system *s, const struct goals *goals) {
    *f = (struct fair){.system = s, .goals = goals, .graph = {.duties = DUTY_ONCE + 1, .once = DUTY_ONCE}};
    fair_rewind(f);
    meet(f, &f->now, fair_round(f), 0);
}

uint64_t fair_memory(const struct fair *f) {
    const struct graph *g = &f->graph;
    uint64_t memory = g->vertices.capacity * (sizeof *g->vertices.at + sizeof *f->met.at) + array_bytes(&g->edges) +
                      g->vertices.count * LASSO_STATE_BYTES + f->met_by.size * sizeof *f->met_by.slots +
                      array_bytes(&f->late);
    if (g->tosses.count) memory += array_bytes(&g->tosses) + g->edges.count * sizeof(bool);
    for (size_t i = 0; i < f->backlogs.count; i++) memory += f->backlogs.at[i].queue.capacity * sizeof(uint32_t);
    return memory + forms_memory(&f->forms) + repeats_memory(&f->repeats) + nodes_memory(&f->system->nodes);
}

void fair_free(struct fair *f) {
    for (size_t i = 0; i < f->backlogs.count; i++) array_free(&f->backlogs.at[i].queue);
    array_free(&f->backlogs);
    forms_free(&f->forms);
    repeats_free(&f->repeats);
    lookup_free(&f->met_by);
    array_free(&f->graph.vertices);
    array_free(&f->graph.edges);
    array_free(&f->graph.tosses);
    array_free(&f->met);
    array_free(&f->late);
    array_free(&f->now);
    array_free(&f->to);
    array_free(&f->normal);
    array_free(&f->actions);
}
