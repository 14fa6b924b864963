/* See outages.h. */
#include "cluster/figures/outages.h"

static int64_t most(int64_t a, int64_t b) {
    return a > b ? a : b;
}

static int64_t fewest(int64_t a, int64_t b) {
    return a < b ? a : b;
}

/* When the first such operation after the last success was invoked; INT64_MAX: not yet. */
static int64_t first_request(struct gaps *g, const struct history *h, uint8_t function) {
    for (; g->next < h->count; g->next++) {
        const struct history_operation *op = &h->operations[g->next];
        if (op->invoke_order < g->order || op->invoke_ns < g->served) continue;
        if (!function || op->function == function) return op->invoke_ns;
    }
    return INT64_MAX;
}

/* The start of the present gap, if an operation is open at that time. Without a new request, it is an older one. */
static int64_t gap_start(struct gaps *g, const struct history *h, uint8_t function, int64_t time) {
    if (g->open) return g->since;
    int64_t request = first_request(g, h, function);
    return request <= time ? request : g->served;
}

static void end_gap(struct gaps *g, struct period p, int64_t from) {
    g->open = false;
    g->served = p.to;
    p.from = most(p.from, from);
    g->longest = most(g->longest, p.to - p.from);
    if (p.to - p.from <= OUTAGE_LEAST_NS) return;
    array_push(&g->kept, p);
}

/* Follows the clients up to the oldest open operation, or to d.time. A client asks for a session only when its load begins or its operation
 * ends, so one that is seen to wait has waited since then. */
static void follow(struct outages *o, struct demand d, int64_t pause) {
    struct gaps *all = &o->of[0];
    int64_t asked = fewest(d.oldest, d.time), busy = most(most(o->seen, o->load), fewest(d.waiting, asked));
    if (!all->open && all->served <= o->load && d.waiting > o->load) { /* the load's first sessions */
        all->open = true;
        all->since = o->load;
        if (busy < asked) end_gap(all, (struct period){o->load, busy}, o->from);
    }
    o->seen = most(busy, asked);
    if (asked - busy <= pause) return;
    o->unobserved += most(asked, o->from) - most(busy, o->from);
    for (struct gaps *g = o->of; g <= o->of + HISTORY_LAST; g++) {
        if (g->open) end_gap(g, (struct period){g->since, busy}, o->from);
        g->served = asked; /* no gap reaches back into that time */
    }
}

static void count_end(struct outages *o, const struct history *h, const struct history_operation *op,
                      uint8_t function) {
    struct gaps *g = &o->of[function];
    int64_t ended = history_ended(op); /* a request of that instant comes later, unless it is this one */
    g->since = gap_start(g, h, function, most(ended - 1, op->invoke_ns));
    g->open = true;
    if (ending_of(op) != ENDING_OK) return;
    end_gap(g, (struct period){g->since, op->return_ns}, o->from);
    if (op->return_order >= g->order) g->order = op->return_order + 1;
}

void outages_end(struct outages *o, const struct history *h, const struct history_operation *op, struct demand d) {
    bool recovers = ending_of(op) == ENDING_OK && (o->of[0].open || o->of[op->function].open);
    follow(o, d, o->by_hand && recovers ? 0 : o->pause);
    o->seen = most(o->seen, d.time);
    count_end(o, h, op, 0);
    count_end(o, h, op, op->function);
}

void outages_begin_load(struct outages *o, struct demand d) {
    follow(o, d, 0);
    o->load = d.time;
}

void outages_clone(struct outages *to, const struct outages *from) {
    *to = *from;
    for (struct gaps *g = to->of; g <= to->of + HISTORY_LAST; g++) array_copy(&g->kept, &g->kept);
}

void outages_free(struct outages *o) {
    for (struct gaps *g = o->of; g <= o->of + HISTORY_LAST; g++) array_free(&g->kept);
}

/* ---- the sum ---- */

/* The next outage of the list, from *at on; NULL: there is no more. */
static const struct period *next_outage(const struct gaps *g, size_t *at, int64_t usual) {
    while (*at < g->kept.count && g->kept.at[*at].to - g->kept.at[*at].from <= usual) ++*at;
    return *at < g->kept.count ? &g->kept.at[*at] : NULL;
}

/* Adds the union of two lists of outages. */
static void add_union(struct downtime *sum, const struct gaps *own, const struct gaps *all, struct outage_query q) {
    struct period joined = {0, 0};
    for (size_t i = 0, k = 0;;) {
        const struct period *a = next_outage(own, &i, q.usual), *b = next_outage(all, &k, q.overall);
        if (!a && !b) return;
        bool takes_own = a && (!b || a->from <= b->from);
        struct period p = takes_own ? *a : *b;
        ++*(takes_own ? &i : &k);
        if (p.from >= joined.to) joined = (struct period){p.from, p.from};
        sum->total += most(p.to - joined.to, 0);
        joined.to = most(joined.to, p.to);
        sum->longest = most(sum->longest, joined.to - joined.from);
    }
}

static void end_present_gap(struct outages *o, const struct history *h, uint8_t function, bool pending) {
    struct gaps *g = &o->of[function];
    if (g->open || pending) end_gap(g, (struct period){gap_start(g, h, function, o->seen), o->seen}, o->from);
}

struct downtime outages_measure(const struct outages *o, const struct history *h, struct outage_query q,
                                struct demand now) {
    struct outages last;
    bool asks = now.oldest != INT64_MAX;
    outages_clone(&last, o);
    if (!asks) now.time = most(o->seen, now.waiting); /* what comes next is not known */
    follow(&last, now, last.pause);
    last.seen = most(last.seen, now.time);
    end_present_gap(&last, h, 0, asks);
    if (q.function) end_present_gap(&last, h, q.function, q.pending);
    struct downtime sum = {last.seen - last.from - last.unobserved, 0, last.of[q.function].longest};
    add_union(&sum, &last.of[q.function], &last.of[0], q);
    outages_free(&last);
    return sum;
}
