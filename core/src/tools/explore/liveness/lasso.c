/* See lasso.h.
 *
 * An endless run stays in one strongly connected component at last, and it can visit all of that component again and
 * again. So a component has a fair run exactly if each duty that all its states owe is done by a step within it
 * (Lichtenstein and Pnueli 1985). The components of the waiting states come from Tarjan's algorithm (1972), with stacks
 * of its own instead of recursion.
 *
 * A step that is taken again and again has each of its outcomes, with probability 1. So it can repeat in a component only
 * if all of them stay there. Without the other steps, components may fall apart. Those that remain in the end are the
 * maximal end components (de Alfaro 1997). */
#include "tools/explore/liveness/lasso.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/memory.h"

#define NONE UINT32_MAX
#define ASK_EVERY 65536u /* moves of Tarjan's algorithm */

struct mark {            /* of a state */
    uint32_t from, edge; /* how the latest breadth-first walk came here; from is NONE: it did not */
    uint32_t distance;   /* from state 0 */
    uint32_t order, low; /* Tarjan's numbers, from 1. Once its component is known: NONE, and the component's root */
    uint32_t next;       /* how many of its entries Tarjan's algorithm has followed */
};

struct finder {
    const struct graph *g;
    struct mark *marks;
    uint32_t *stack; /* states whose component is open; the queue of a walk */
    uint32_t *calls; /* the path of the depth-first search */
    size_t stack_count, call_count;
    uint32_t *tally; /* by duty; all 0 between two uses */
    uint32_t orders;
    uint32_t entry; /* the nearest state of a fair component; NONE */
    bool recurs;    /* the components are those of all known states, and the entry must be unmet */
    bool after;     /* they are those of the known states that `spread` has reached */
    bool *barred;   /* by entry: its step may leave the component by chance. NULL: draws count as choices */
    bool open;      /* `spread` has met a cut */
    bool ended;     /* by goes_on */
};

static bool is_step(const struct edge *e) {
    return e->to < EDGE_ALSO;
}
static bool may_repeat(const struct finder *f, const struct edge *e) {
    return is_step(e) && (!f->g->once || e->duty != f->g->once) && !(f->barred && f->barred[e - f->g->edges.at]);
}
static const struct edge *edges_begin(const struct graph *g, uint32_t state) {
    return g->edges.at + g->vertices.at[state].first;
}
static const struct edge *edges_end(const struct graph *g, uint32_t state) {
    return edges_begin(g, state) + g->vertices.at[state].count;
}
static bool takes_part(const struct finder *f, uint32_t state) {
    return f->recurs || f->after ? f->g->vertices.at[state].known : f->g->vertices.at[state].waits;
}
static uint32_t entry_distance(const struct finder *f, uint32_t state) {
    return !f->recurs || f->g->vertices.at[state].unmet ? f->marks[state].distance : NONE;
}
static bool is_within(const struct finder *f, uint32_t state, uint32_t root) {
    return f->marks[state].order == NONE && f->marks[state].low == root;
}

/* ---- components ---- */

/* The tally of a duty: how many of the states owe it, or NONE once a step does it. Only what the root owes is counted,
 * from 1. */
static bool is_fair(struct finder *f, const uint32_t *states, size_t count, uint32_t root) {
    const struct graph *g = f->g;
    bool fair = true;
    for (const struct edge *e = edges_begin(g, root); e < edges_end(g, root); e++)
        if (e->to == EDGE_OWES) f->tally[e->duty] = 1;
    for (size_t i = 0; i < count; i++) {
        bool within = false;
        for (const struct edge *e = edges_begin(g, states[i]); e < edges_end(g, states[i]); e++) {
            if (is_step(e)) within = may_repeat(f, e) && is_within(f, e->to, root);
            if (!f->tally[e->duty] || f->tally[e->duty] == NONE) continue;
            if (e->to == EDGE_OWES)
                f->tally[e->duty]++;
            else if (within)
                f->tally[e->duty] = NONE;
        }
    }
    for (const struct edge *e = edges_begin(g, root); e < edges_end(g, root); e++) {
        if (e->to != EDGE_OWES) continue;
        fair = fair && f->tally[e->duty] != count + 1;
        f->tally[e->duty] = 0;
    }
    return fair;
}

static void close_component(struct finder *f, uint32_t root) {
    size_t end = f->stack_count;
    uint32_t state, nearest = root;
    do {
        state = f->stack[--f->stack_count];
        f->marks[state].order = NONE;
        f->marks[state].low = root;
        if (entry_distance(f, state) < entry_distance(f, nearest)) nearest = state;
    } while (state != root);
    uint32_t best = f->entry == NONE ? NONE : f->marks[f->entry].distance;
    if (entry_distance(f, nearest) < best && is_fair(f, f->stack + f->stack_count, end - f->stack_count, root))
        f->entry = nearest;
}

static void open_state(struct finder *f, uint32_t state) {
    f->marks[state].order = f->marks[state].low = ++f->orders;
    f->stack[f->stack_count++] = f->calls[f->call_count++] = state;
}

/* Follows one entry of the deepest state, or returns from that state. */
static void move(struct finder *f) {
    uint32_t state = f->calls[f->call_count - 1];
    struct mark *m = &f->marks[state];
    if (m->next < f->g->vertices.at[state].count) {
        const struct edge *e = edges_begin(f->g, state) + m->next++;
        if (!may_repeat(f, e) || !takes_part(f, e->to)) return;
        if (!f->marks[e->to].order)
            open_state(f, e->to);
        else if (f->marks[e->to].order < m->low)
            m->low = f->marks[e->to].order;
        return;
    }
    f->call_count--;
    if (m->low == m->order) {
        close_component(f, state);
        return;
    }
    struct mark *caller = &f->marks[f->calls[f->call_count - 1]];
    if (m->low < caller->low) caller->low = m->low;
}

static bool find_components(struct finder *f, bool (*goes_on)(void *context), void *context) {
    uint64_t moves = 0;
    for (uint32_t state = 0; state < f->g->vertices.count; state++) {
        if (takes_part(f, state) && !f->marks[state].order) open_state(f, state);
        for (; f->call_count; move(f))
            if (moves++ % ASK_EVERY == 0 && !goes_on(context)) return false;
    }
    return true;
}

/* ---- draws ---- */

static bool stays(const struct finder *f, const struct toss *t) {
    if (t->edge == TOSS_CUT || f->marks[t->state].order != NONE) return false;
    const struct edge *e = &f->g->edges.at[t->edge];
    return may_repeat(f, e) && is_within(f, e->to, f->marks[t->state].low);
}

/* Bars the entries of one step if an outcome leaves the component. Returns whether the component has lost one. */
static bool bar_step(struct finder *f, const struct toss *first, const struct toss *end) {
    bool all = true, some = false;
    for (const struct toss *t = first; t < end;) {
        bool within = false;
        for (uint32_t outcome = t->outcome; t < end && t->outcome == outcome; t++) within = within || stays(f, t);
        all = all && within;
        some = some || within;
    }
    for (const struct toss *t = first; t < end && !all; t++)
        if (t->edge != TOSS_CUT) f->barred[t->edge] = true;
    return some && !all;
}

/* Returns whether a component has lost a step. Then the components are forgotten, to be found again. */
static bool split_components(struct finder *f) {
    const struct toss *last = f->g->tosses.at + f->g->tosses.count;
    bool lost = false;
    for (const struct toss *first = f->g->tosses.at, *end = first; first < last; first = end) {
        while (end < last && end->state == first->state && end->step == first->step) end++;
        lost = bar_step(f, first, end) || lost;
    }
    if (!lost) return false;
    for (struct mark *m = f->marks; m < f->marks + f->g->vertices.count; m++)
        if (m->low != NONE) m->order = m->low = m->next = 0; /* `spread` has left the others out */
    f->orders = 0;
    f->entry = NONE;
    return true;
}

/* ---- paths ---- */

static void begin_walk(struct finder *f, uint32_t state) {
    for (size_t i = 0; i < f->g->vertices.count; i++) f->marks[i].from = NONE;
    f->marks[state].from = f->stack[0] = state;
    f->stack_count = 1;
}

/* False: the walk has been there. */
static bool reach(struct finder *f, uint32_t from, const struct edge *e) {
    if (f->marks[e->to].from != NONE) return false;
    f->marks[e->to].from = from;
    f->marks[e->to].edge = (uint32_t)(e - f->g->edges.at);
    f->stack[f->stack_count++] = e->to;
    return true;
}

/* Appends the steps by which the latest walk came to that state. */
static void append_walk(const struct finder *f, uint32_t state, struct lasso *l) {
    for (uint32_t i = state; f->marks[i].from != i; i = f->marks[i].from) l->edges.count++;
    array_reserve(&l->edges, l->edges.count + 1);
    size_t at = l->edges.count;
    for (uint32_t i = state; f->marks[i].from != i; i = f->marks[i].from) l->edges.at[--at] = f->marks[i].edge;
}

/* Returns the largest distance. */
static uint32_t measure(struct finder *f) {
    for (size_t i = 1; i < f->g->vertices.count; i++) f->marks[i].distance = NONE;
    begin_walk(f, 0);
    for (size_t i = 0; i < f->stack_count; i++) {
        uint32_t state = f->stack[i];
        for (const struct edge *e = edges_begin(f->g, state); e < edges_end(f->g, state); e++)
            if (is_step(e) && reach(f, state, e)) f->marks[e->to].distance = f->marks[state].distance + 1;
    }
    uint32_t last = f->stack[f->stack_count - 1];
    f->stack_count = 0;
    return f->marks[last].distance;
}

/* Whether the step from that state does the duty, or leads to a state that does not owe it. */
static bool settles(const struct graph *g, uint32_t state, const struct edge *step, uint32_t duty) {
    for (const struct edge *e = step; e < edges_end(g, state) && (e == step || e->to == EDGE_ALSO); e++)
        if (e->duty == duty) return true;
    for (const struct edge *e = edges_begin(g, step->to); e < edges_end(g, step->to); e++)
        if (e->to == EDGE_OWES && e->duty == duty) return false;
    return true;
}

/* Takes the duties that the step settles out of the list; returns how many are left. */
static size_t settle(const struct graph *g, uint32_t state, const struct edge *step, uint32_t *duties, size_t count) {
    size_t left = 0;
    for (size_t i = 0; i < count; i++)
        if (!settles(g, state, step, duties[i])) duties[left++] = duties[i];
    return left;
}

/* Appends the fewest steps within the component that settle one of the duties, or, without any, that lead to the entry.
 * Returns the state after them. */
static uint32_t go_on(struct finder *f, uint32_t from, uint32_t *duties, size_t *count, struct lasso *l) {
    begin_walk(f, from);
    for (size_t i = 0;; i++) {
        CHECK(i < f->stack_count);
        uint32_t state = f->stack[i];
        for (const struct edge *e = edges_begin(f->g, state); e < edges_end(f->g, state); e++) {
            if (!may_repeat(f, e) || !is_within(f, e->to, f->marks[f->entry].low)) continue;
            size_t left = settle(f->g, state, e, duties, *count);
            if (*count ? left == *count : e->to != f->entry) {
                reach(f, state, e);
                continue;
            }
            *count = left;
            append_walk(f, state, l);
            l->edges.at[l->edges.count++] = (uint32_t)(e - f->g->edges.at);
            return e->to;
        }
    }
}

/* The cycle passes the entry again and again, so only what the entry owes can be owed for ever. */
static void append_cycle(struct finder *f, struct lasso *l) {
    size_t count = 0;
    for (const struct edge *e = edges_begin(f->g, f->entry); e < edges_end(f->g, f->entry); e++)
        if (e->to == EDGE_OWES) f->tally[count++] = e->duty;
    for (uint32_t state = f->entry; count || state != f->entry;) state = go_on(f, state, f->tally, &count, l);
}

static struct finder finder_of(struct finder f) {
    f.marks = mem_zero(f.g->vertices.count, sizeof *f.marks);
    f.stack = mem_zero(f.g->vertices.count, sizeof *f.stack);
    f.calls = mem_zero(f.g->vertices.count, sizeof *f.calls);
    f.tally = mem_zero(f.g->duties, sizeof *f.tally);
    f.entry = NONE;
    return f;
}

static void finder_free(struct finder *f) {
    free(f->marks);
    free(f->stack);
    free(f->calls);
    free(f->tally);
}

/* Walks from the unmet states through waiting states. All other states get a component that no root has. Returns whether
 * the walk has met a cut. */
static bool spread(struct finder *f) {
    const struct graph *g = f->g;
    bool open = false;
    for (uint32_t state = 0; state < g->vertices.count; state++) {
        bool begins = g->vertices.at[state].unmet && g->vertices.at[state].waits && f->marks[state].distance != NONE;
        f->marks[state].from = begins ? state : NONE;
        if (begins) f->stack[f->stack_count++] = state;
    }
    for (size_t i = 0; i < f->stack_count; i++) {
        uint32_t state = f->stack[i];
        open = open || g->vertices.at[state].cut;
        for (const struct edge *e = edges_begin(g, state); e < edges_end(g, state); e++)
            if (is_step(e) && g->vertices.at[e->to].waits) reach(f, state, e);
    }
    for (struct mark *m = f->marks; m < f->marks + g->vertices.count; m++)
        if (m->from == NONE) m->order = m->low = NONE;
    f->stack_count = 0;
    return open;
}

/* Appends the steps to the state in which the wait began, and from there to the entry. */
static void append_wait(struct finder *f, struct lasso *l) {
    struct lasso wait = {0};
    uint32_t begin = f->entry;
    while (f->marks[begin].from != begin) begin = f->marks[begin].from;
    append_walk(f, f->entry, &wait);
    measure(f);
    append_walk(f, begin, l);
    array_reserve(&l->edges, l->edges.count + wait.edges.count + 1);
    for (size_t i = 0; i < wait.edges.count; i++) l->edges.at[l->edges.count++] = wait.edges.at[i];
    array_free(&wait.edges);
}

/* kind: the graph, `recurs`, `after` and `barred`. Sets kind->open and kind->ended. */
static bool find_one(struct finder *kind, bool (*goes_on)(void *context), void *context, struct lasso *found) {
    struct finder f = finder_of(*kind);
    *found = (struct lasso){.depth = measure(&f)};
    kind->open = f.after && spread(&f);
    do kind->ended = !find_components(&f, goes_on, context);
    while (!kind->ended && f.entry != NONE && f.barred && split_components(&f));
    bool fair = !kind->ended && f.entry != NONE;
    if (fair) {
        if (f.after)
            append_wait(&f, found);
        else
            append_walk(&f, f.entry, found);
        found->stem = found->edges.count;
        append_cycle(&f, found);
    }
    finder_free(&f);
    return fair;
}

static bool find(struct finder *kind, bool (*goes_on)(void *context), void *context, struct lasso *found) {
    if (!find_one(kind, goes_on, context, found)) return false;
    if (!kind->g->tosses.count) return true;
    struct lasso likely;
    kind->barred = mem_zero(kind->g->edges.count, sizeof *kind->barred);
    found->unlikely = !find_one(kind, goes_on, context, &likely) && !kind->ended;
    free(kind->barred);
    if (found->unlikely) return true;
    array_free(&found->edges);
    *found = likely;
    return !kind->ended;
}

bool lasso_find(const struct graph *g, bool (*goes_on)(void *context), void *context, struct lasso *found) {
    return find(&(struct finder){.g = g}, goes_on, context, found);
}

bool lasso_find_unmet(const struct graph *g, bool (*goes_on)(void *context), void *context, struct lasso *found) {
    return find(&(struct finder){.g = g, .recurs = true}, goes_on, context, found);
}

bool lasso_find_after(const struct graph *g, bool (*goes_on)(void *context), void *context, struct lasso *found,
                      bool *open) {
    struct finder kind = {.g = g, .after = true};
    bool fair = find(&kind, goes_on, context, found);
    *open = kind.open;
    return fair;
}

void lasso_to(const struct graph *g, uint32_t state, struct lasso *found) {
    struct finder f = finder_of((struct finder){.g = g});
    *found = (struct lasso){.depth = measure(&f)};
    append_walk(&f, state, found);
    found->stem = found->edges.count;
    finder_free(&f);
}
