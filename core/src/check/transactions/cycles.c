/* Finds cycles in the dependency graph. No order of the transactions satisfies a cycle, so each kind of cycle rules out
 * a level of isolation (Adya 1999, chapter 3; Elle, section 6).
 *
 * Every cycle lies in a strongly connected component of the edges that its kind may have. These are found first, in
 * linear time (Tarjan 1972), and a history without any is done. Then a breadth-first search from each transaction of a
 * component gives the shortest cycle through it. In a large component only some transactions are tried: a cycle is
 * always found, but it may not be the shortest.
 *
 * G-single and G-nonadjacent may not have two consecutive READ_WRITE edges (`apart`). For them a transaction is two
 * nodes: it was reached by such an edge (state 1), or not (state 0). */
#include <stdlib.h>
#include <string.h>

#include "base/interrupt.h"
#include "check/transactions/found.h"

#define WORK_MAX ((size_t)1 << 24) /* edges that the searches for one kind may follow */

/* BLIND: anti-dependencies, to the writer of a version that the earlier transaction did not see. PLAIN: all other
 * edges. TIMED adds those that rest on real time or on sessions. A graph has sessions or real time, never both. */
enum {
    BLIND = READ_WRITE | SEEN_MISS,
    BLIND_TIMED = BLIND | LATE_MISS,
    PLAIN = WRITE_WRITE | WRITE_READ,
    PLAIN_SEEN = PLAIN | SEEN_WRITE,
    PLAIN_TIMED = PLAIN_SEEN | LATE_WRITE | REAL_TIME,
    PLAIN_SESSION = PLAIN_SEEN | LATE_WRITE | SESSION,
};

static const struct kind {
    enum anomaly anomaly;
    uint16_t first, rest; /* the relation of one edge, and of all others */
    bool apart;
} kinds[] = {
    {ANOMALY_G0, WRITE_WRITE, WRITE_WRITE, false},
    {ANOMALY_G1C, WRITE_READ, PLAIN, false},
    {ANOMALY_G_SINGLE, BLIND | SEEN_WRITE, PLAIN_SEEN, true},
    {ANOMALY_G_NONADJACENT, BLIND, PLAIN_SEEN | BLIND, true},
    {ANOMALY_G2_ITEM, BLIND, PLAIN_SEEN | BLIND, false},
    {ANOMALY_G0_PROCESS, WRITE_WRITE, WRITE_WRITE | SESSION, false},
    {ANOMALY_G1C_PROCESS, WRITE_READ, PLAIN | SESSION, false},
    {ANOMALY_G_SINGLE_PROCESS, BLIND_TIMED | SEEN_WRITE | LATE_WRITE, PLAIN_SESSION, true},
    {ANOMALY_G_NONADJACENT_PROCESS, BLIND_TIMED, PLAIN_SESSION | BLIND_TIMED, true},
    {ANOMALY_G2_ITEM_PROCESS, BLIND_TIMED, PLAIN_SESSION | BLIND_TIMED, false},
    {ANOMALY_G0_REALTIME, WRITE_WRITE | LATE_WRITE, WRITE_WRITE | LATE_WRITE | REAL_TIME, false},
    {ANOMALY_G1C_REALTIME, WRITE_READ, PLAIN | LATE_WRITE | REAL_TIME, false},
    {ANOMALY_G_SINGLE_REALTIME, BLIND_TIMED | SEEN_WRITE, PLAIN_TIMED, true},
    {ANOMALY_G_NONADJACENT_REALTIME, BLIND_TIMED, PLAIN_TIMED | BLIND_TIMED, true},
    {ANOMALY_G2_ITEM_REALTIME, BLIND_TIMED, PLAIN_TIMED | BLIND_TIMED, false},
};
enum { KINDS = sizeof kinds / sizeof *kinds, KINDS_PER_ORDER = KINDS / 3 };

/* It is searched first, so it wins among cycles of one length. It includes the reader that saw half of a transaction,
 * which an inferred edge leaves out. */
static const struct kind direct_single = {ANOMALY_G_SINGLE, READ_WRITE, PLAIN, true};

/* How the search came to a transaction. */
struct arrival {
    uint32_t from; /* a place */
    uint32_t version, depth;
    uint16_t relation;
};

/* A place is a node and its state: 2 * node + state. */
struct cycle_search {
    const struct graph *graph;
    uint32_t places;
    bool by_session;
    uint16_t relations;
    bool apart;
    uint32_t *components; /* of each place; 0: it is in no cycle */
    uint32_t component_count;

    const struct kind *kind; /* the wanted kind */
    struct found *found;
    uint32_t start;
    uint32_t *seen, round; /* per place: the last search that reached it */
    struct arrival *arrivals;
    uint32_t *queue;
    size_t queued, work;
    uint32_t *walked, walk; /* per transaction: the last closed path through it */
};

/* The next successor of a place; false when all have been returned. */
static bool place_next(const struct cycle_search *s, uint32_t place, uint32_t *cursor, uint32_t *to) {
    const struct graph *g = s->graph;
    uint32_t node = place / 2, state = place % 2;
    const struct link *link = graph_link_at(g, node);
    if (link) {
        uint32_t next = *cursor == 0 ? link->transaction : *cursor == 1 ? link->next : NONE;
        ++*cursor;
        *to = 2 * next + state;
        return next != NONE;
    }
    while (g->from.at[node] + *cursor < g->from.at[node + 1]) {
        const struct edge *e = &g->edges.at[g->from.at[node] + (*cursor)++];
        bool blind = s->apart && e->relation & BLIND_TIMED;
        if (!(e->relation & s->relations) || (blind && state)) continue;
        *to = 2 * e->to + blind;
        return true;
    }
    return false;
}

/* ---- Components ---- */

struct visit {
    uint32_t place, cursor;
};

struct tarjan {
    uint32_t *order, *low, *stack; /* order: 0 is not visited */
    struct visit *visits;
    uint32_t depth, stacked, count;
};

static void place_enter(struct tarjan *t, uint32_t place) {
    t->order[place] = t->low[place] = ++t->count;
    t->stack[t->stacked++] = place;
    t->visits[t->depth++] = (struct visit){place, 0};
}

/* All successors of this place are visited. If it is the root of a component, pops that component. */
static void place_leave(struct cycle_search *s, struct tarjan *t, uint32_t place) {
    t->depth--;
    if (t->depth && t->low[place] < t->low[t->visits[t->depth - 1].place])
        t->low[t->visits[t->depth - 1].place] = t->low[place];
    if (t->low[place] != t->order[place]) return;
    bool alone = t->stack[t->stacked - 1] == place;
    if (!alone) s->component_count++;
    for (uint32_t member = NONE; member != place;) {
        member = t->stack[--t->stacked];
        t->low[member] = NONE; /* no longer on the stack */
        s->components[member] = alone ? 0 : s->component_count;
    }
}

static void components_find(struct cycle_search *s, uint16_t relations, bool apart) {
    struct tarjan t = {.order = mem_zero(s->places, sizeof *t.order), .low = mem_alloc(s->places * sizeof *t.low)};
    t.stack = mem_alloc(s->places * sizeof *t.stack);
    t.visits = mem_alloc(s->places * sizeof *t.visits);
    s->relations = relations;
    s->apart = apart;
    s->component_count = 0;
    memset(s->components, 0, s->places * sizeof *s->components);
    for (uint32_t root = 0; root < 2 * s->graph->transactions; root += 2) {
        if (!t.order[root]) place_enter(&t, root);
        while (t.depth) {
            struct visit *v = &t.visits[t.depth - 1];
            uint32_t to, place = v->place;
            if (!place_next(s, place, &v->cursor, &to))
                place_leave(s, &t, place);
            else if (!t.order[to])
                place_enter(&t, to);
            else if (t.low[to] != NONE && t.order[to] < t.low[place])
                t.low[place] = t.order[to];
        }
    }
    free(t.order);
    free(t.low);
    free(t.stack);
    free(t.visits);
}

/* ---- The shortest cycle through a transaction ---- */

static enum anomaly cycle_name(const struct step *steps, size_t count, bool by_session) {
    size_t blind = 0;
    uint16_t all = 0;
    bool adjacent = false;
    for (size_t i = 0; i < count; i++) {
        bool misses = steps[i].relation & BLIND_TIMED;
        all |= steps[i].relation;
        blind += misses;
        adjacent = adjacent || (misses && steps[(i + 1) % count].relation & BLIND_TIMED);
    }
    /* An order of versions that a session shows holds only from snapshot isolation on, like one that a read shows. */
    if (by_session && all & (LATE_WRITE | LATE_MISS))
        all = (uint16_t)((all & ~(unsigned)(LATE_WRITE | LATE_MISS)) | SEEN_WRITE | SESSION);
    int kind = adjacent ? 4 : blind > 1 ? 3 : blind || all & SEEN_WRITE ? 2 : all & WRITE_READ ? 1 : 0;
    int order = all & (REAL_TIME | LATE_WRITE | LATE_MISS) ? 2 : all & SESSION ? 1 : 0;
    return kinds[order * KINDS_PER_ORDER + kind].anomaly;
}

/* The search has returned to its start. Keeps the cycle if it is the shortest of its kind, rotated so that the earliest
 * transaction is first. A path through one transaction twice is two cycles, and is dropped. True if the cycle has the
 * wanted kind. */
static bool cycle_keep(struct cycle_search *s) {
    uint32_t place = 2 * s->start;
    size_t count = s->arrivals[place].depth, first = 0, *known = s->found->counts;
    struct step *steps = mem_alloc(2 * count * sizeof *steps);
    bool twice = false;
    s->walk++;
    s->work += count;
    for (size_t i = count; i-- > 0; place = s->arrivals[place].from) {
        const struct arrival *a = &s->arrivals[place];
        steps[i] = (struct step){.transaction = a->from / 2, .version = a->version, .relation = a->relation};
        twice = twice || s->walked[steps[i].transaction] == s->walk;
        s->walked[steps[i].transaction] = s->walk;
        if (i == count - 1 || steps[i].transaction < steps[first].transaction) first = i;
    }
    enum anomaly anomaly = cycle_name(steps, count, s->by_session);
    if (!twice && (!known[anomaly] || known[anomaly] > count)) {
        memcpy(steps + count, steps, count * sizeof *steps);
        free(s->found->steps[anomaly]);
        s->found->steps[anomaly] = mem_copy(steps + first, count * sizeof *steps);
        known[anomaly] = count;
    }
    free(steps);
    return !twice && anomaly == s->kind->anomaly;
}

/* True when the cycle is closed. */
static bool transaction_reach(struct cycle_search *s, uint32_t from, uint32_t transaction, const struct edge *e,
                              uint32_t version) {
    uint32_t state = s->apart && e->relation & BLIND_TIMED, place = 2 * transaction + state;
    if (s->components[place] != s->components[2 * s->start] || s->seen[place] == s->round) return false;
    uint32_t depth = from == 2 * s->start ? 1 : s->arrivals[from].depth + 1;
    s->arrivals[place] = (struct arrival){from, version, depth, e->relation};
    if (transaction == s->start) return !state && cycle_keep(s);
    s->seen[place] = s->round;
    s->queue[s->queued++] = place;
    return false;
}

static bool edge_follow(struct cycle_search *s, uint32_t from, const struct edge *e) {
    uint32_t state = s->apart && e->relation & BLIND_TIMED, node = e->to;
    s->work++;
    if (node < s->graph->transactions) return transaction_reach(s, from, node, e, e->version);
    while (node != NONE && s->seen[2 * node + state] != s->round &&
           s->components[2 * node + state] == s->components[2 * s->start]) {
        const struct link *link = graph_link_at(s->graph, node);
        s->seen[2 * node + state] = s->round;
        s->work++;
        if (transaction_reach(s, from, link->transaction, e, link->version)) return true;
        node = link->next;
    }
    return false;
}

/* Looks for a cycle through that transaction that is shorter than the one that is known. */
static void cycle_search(struct cycle_search *s, uint32_t start) {
    const struct graph *g = s->graph;
    size_t known = s->found->counts[s->kind->anomaly];
    s->start = start;
    s->round++;
    s->queued = 0;
    for (uint32_t i = g->from.at[start]; i < g->from.at[start + 1]; i++)
        if (g->edges.at[i].relation & s->kind->first && edge_follow(s, 2 * start, &g->edges.at[i])) return;
    for (size_t next = 0; next < s->queued; next++) {
        uint32_t place = s->queue[next], node = place / 2;
        if (known && s->arrivals[place].depth + 1 >= known) return;
        for (uint32_t i = g->from.at[node]; i < g->from.at[node + 1]; i++) {
            const struct edge *e = &g->edges.at[i];
            if (!(e->relation & s->kind->rest) || (s->apart && place % 2 && e->relation & BLIND_TIMED)) continue;
            if (edge_follow(s, place, e)) return;
        }
    }
}

static void kind_find(struct cycle_search *s, const struct kind *k) {
    s->kind = k;
    s->work = 0;
    components_find(s, k->first | k->rest, k->apart);
    for (uint32_t i = 0; i < s->graph->transactions && s->work < WORK_MAX && !interrupt_seen(); i++)
        if (s->components[2 * i] && s->found->counts[k->anomaly] != 2) cycle_search(s, i);
    if (s->work >= WORK_MAX) s->found->unfinished = true;
}

void cycles_find(const struct graph *g, enum isolation level, struct found *f) {
    struct cycle_search s = {.graph = g, .found = f, .places = 2 * (g->transactions + (uint32_t)g->links.count)};
    s.by_session = isolation_order(level) == BY_SESSION;
    s.components = mem_zero(s.places, sizeof *s.components);
    components_find(&s, PLAIN_TIMED | BLIND_TIMED | SESSION, false);
    if (s.component_count) {
        s.seen = mem_zero(s.places, sizeof *s.seen);
        s.walked = mem_zero(g->transactions, sizeof *s.walked);
        s.arrivals = mem_alloc(2 * g->transactions * sizeof *s.arrivals);
        s.queue = mem_alloc(2 * g->transactions * sizeof *s.queue);
        if (isolation_implies(level, SNAPSHOT_ISOLATION)) kind_find(&s, &direct_single);
        for (int i = 0; i < KINDS; i++) {
            enum isolation violated = anomaly_level(kinds[i].anomaly);
            bool in_graph =
                isolation_order(violated) == UNORDERED || isolation_order(violated) == isolation_order(level);
            if (in_graph && isolation_implies(level, violated)) kind_find(&s, &kinds[i]);
        }
    }
    free(s.components);
    free(s.seen);
    free(s.walked);
    free(s.arrivals);
    free(s.queue);
}
