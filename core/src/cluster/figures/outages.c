/* See outages.h. */
#include "cluster/figures/outages.h"

#include "base/order.h"

static int64_t most(int64_t a, int64_t b) {
    return a > b ? a : b;
}

/* ---- gaps ---- */

static struct gaps *gaps_of(struct outages *o, unsigned part) {
    array_reach(&o->parts, part + 1u);
    return o->parts.at[part].of;
}

static struct gaps *gaps_for(struct outages *o, const struct parts *parts, size_t operation) {
    return gaps_of(o, parts->of.count ? parts->of.at[operation] : 0);
}

static void open_gap(struct gaps *g, int64_t time) {
    if (!g->open) g->since = time;
    g->open = true;
}

static void end_gap(const struct outages *o, struct gaps *g, int64_t time) {
    struct period p = {most(g->since, o->from), time};
    g->open = false;
    g->since = time;
    g->longest = most(g->longest, p.to - p.from);
    int64_t lately = g->fastest[0] < g->fastest[1] ? g->fastest[0] : g->fastest[1];
    if (p.to - p.from > most(OUTAGE_LEAST_NS, OUTAGE_SLOWER * lately)) array_push(&g->kept, p);
}

/* Without a new request since the last success, the gap of an older one reaches back to that. */
static void wait_in_gap(struct gaps *g, const struct history_operation *op) {
    g->open |= op->invoke_ns >= g->served;
}

static void fail_in_gap(struct gaps *g, const struct history_operation *op) {
    wait_in_gap(g, op);
    if (g->open) g->fastest[0] = 0;
}

static void succeed_in_gap(const struct outages *o, struct gaps *g, const struct history_operation *op) {
    int64_t took = op->load ? op->return_ns - op->invoke_ns : 0;
    wait_in_gap(g, op);
    if (g->open) end_gap(o, g, op->return_ns);
    g->since = op->return_ns;
    g->served = most(g->served, op->invoke_ns);
    bool new_round = op->invoke_ns >= g->round;
    if (new_round) g->fastest[1] = g->fastest[0], g->round = op->return_ns;
    if (new_round || took < g->fastest[0]) g->fastest[0] = took;
}

static void end_all_gaps(struct outages *o, int64_t time) {
    for (size_t i = 0; i < o->parts.count; i++)
        for (struct gaps *g = o->parts.at[i].of; g <= o->parts.at[i].of + HISTORY_LAST; g++)
            if (g->open) end_gap(o, g, time);
}

/* ---- the time that is observed ---- */

static void observe(struct outages *o, int64_t until) {
    o->observed += most(until, o->from) - most(o->since, o->from);
    o->since = until;
}

/* after_pause: an idle time before it counts. */
static void begin_demand(struct outages *o, int64_t time, bool after_pause) {
    if (o->busy++) return;
    if (o->begun && after_pause)
        observe(o, time);
    else
        end_all_gaps(o, o->since);
    o->since = o->demanded = time;
    o->begun = true;
}

int64_t demand_until(const struct history *h, uint32_t load, int64_t time) {
    const struct history_load *l = load ? &h->loads.at[load - 1] : NULL;
    return l && l->duration_ns && time - l->duration_ns > l->at[LOAD_BEGINS] ? l->at[LOAD_BEGINS] + l->duration_ns
                                                                             : time;
}

static void end_demand(struct outages *o, int64_t time) {
    o->demanded = most(o->demanded, time);
    if (!--o->busy) observe(o, o->demanded);
}

/* ---- events ---- */

/* Only of an operation that has ended. A client that gave up at once has not waited. */
static int64_t end_of(const struct history_operation *op) {
    return history_ended(op) == INT64_MAX ? op->invoke_ns : history_ended(op);
}

static void take_invocation(struct outages *o, const struct history_operation *op, struct gaps *g) {
    bool recovers = ending_of(op) == ENDING_OK && (g->open || g[op->function].open);
    begin_demand(o, op->invoke_ns, o->pause ? op->invoke_ns - o->since <= o->pause : !recovers);
    open_gap(g, op->invoke_ns);
    open_gap(&g[op->function], op->invoke_ns);
}

static void take_end(struct outages *o, const struct history *h, const struct history_operation *op, struct gaps *g) {
    if (ending_of(op) == ENDING_OK) {
        succeed_in_gap(o, g, op);
        succeed_in_gap(o, &g[op->function], op);
        end_demand(o, op->return_ns);
    } else {
        fail_in_gap(g, op);
        fail_in_gap(&g[op->function], op);
        end_demand(o, demand_until(h, op->load, end_of(op)));
    }
}

static void take_mark(struct outages *o, enum load_mark mark, int64_t time) {
    if (mark == LOAD_BEGINS) begin_demand(o, time, false);
    if (mark == LOAD_ASKS) open_gap(gaps_of(o, 0), time);
    if (mark == LOAD_SERVED && gaps_of(o, 0)->open) end_gap(o, gaps_of(o, 0), time);
    if (mark == LOAD_ENDS) end_demand(o, time);
}

struct happening { /* the end of an operation, or a mark of a load */
    int64_t time;
    size_t operation; /* SIZE_MAX: it is a mark */
    enum load_mark mark;
    uint32_t load;
};

struct happenings {
    ARRAY(struct happening);
};

static int by_time(const void *a, const void *b) {
    const struct happening *x = a, *y = b;
    return (x->time > y->time) - (x->time < y->time);
}

/* Moves the operations that have ended before that time from o->open to the list, and adds the marks of loads. */
static void list_happenings(struct outages *o, const struct history *h, int64_t before, struct happenings *out) {
    size_t left = 0;
    for (size_t i = o->invoked; i < h->count && h->operations[i].invoke_ns < before; i++)
        if (!h->operations[i].watches) array_push(&o->open, i);
    for (size_t i = 0; i < o->open.count; i++) {
        const struct history_operation *op = &h->operations[o->open.at[i]];
        if (op->outcome != HISTORY_PENDING && end_of(op) < before)
            array_push(out, (struct happening){end_of(op), o->open.at[i]});
        else
            o->open.at[left++] = o->open.at[i];
    }
    o->open.count = left;
    for (size_t i = o->ended_loads; i < h->loads.count; i++) {
        const int64_t *at = h->loads.at[i].at;
        for (enum load_mark mark = LOAD_BEGINS; mark < LOAD_MARKS; mark++)
            if (at[mark] >= o->read && at[mark] < before)
                array_push(out, (struct happening){at[mark], SIZE_MAX, mark, (uint32_t)i + 1});
        o->ended_loads += i == o->ended_loads && at[LOAD_ENDS] < before;
    }
    sort_stable(out->at, out->count, sizeof *out->at, by_time);
}

/* Reads the invocations before that time, and at least `count`. */
static void take_invocations(struct outages *o, const struct history *h, const struct parts *parts, int64_t before,
                             size_t count) {
    for (; o->invoked < h->count && (o->invoked < count || h->operations[o->invoked].invoke_ns < before); o->invoked++)
        if (!h->operations[o->invoked].watches)
            take_invocation(o, &h->operations[o->invoked], gaps_for(o, parts, o->invoked));
}

/* A request follows all else of its instant, except its own end. */
static void read_before(struct outages *o, const struct history *h, const struct parts *parts, int64_t before) {
    scoped_array struct happenings all = {};
    list_happenings(o, h, before, &all);
    for (size_t i = 0; i < all.count; i++) {
        const struct happening *x = &all.at[i];
        take_invocations(o, h, parts, x->time, x->operation == SIZE_MAX ? 0 : x->operation + 1);
        if (x->operation == SIZE_MAX)
            take_mark(o, x->mark, x->mark == LOAD_ENDS ? demand_until(h, x->load, x->time) : x->time);
        else
            take_end(o, h, &h->operations[x->operation], gaps_for(o, parts, x->operation));
    }
    take_invocations(o, h, parts, before, 0);
    o->read = before;
}

/* A pending operation may yet turn to another shard, and its outcome says whether the pause before it counts. */
void outages_read(struct outages *o, const struct history *h, const struct parts *parts) {
    size_t i = o->invoked;
    if (i == h->count) return;
    while (i + 1 < h->count && (h->operations[i].outcome != HISTORY_PENDING || h->operations[i].watches)) i++;
    if (h->operations[i].invoke_ns > o->read) read_before(o, h, parts, h->operations[i].invoke_ns);
}

void outages_until(struct outages *to, const struct outages *from, const struct history *h, const struct parts *parts,
                   int64_t now) {
    outages_clone(to, from);
    read_before(to, h, parts, INT64_MAX);
    for (size_t i = 0; i < to->open.count; i++) {
        const struct history_operation *op = &h->operations[to->open.at[i]];
        struct gaps *g = gaps_for(to, parts, to->open.at[i]);
        wait_in_gap(g, op);
        wait_in_gap(&g[op->function], op);
        end_demand(to, demand_until(h, op->load, now));
    }
    for (size_t i = to->ended_loads; i < h->loads.count; i++)
        if (h->loads.at[i].at[LOAD_BEGINS] != INT64_MAX && h->loads.at[i].at[LOAD_ENDS] == INT64_MAX)
            end_demand(to, demand_until(h, (uint32_t)i + 1, now));
    end_all_gaps(to, to->since);
}

void outages_clone(struct outages *to, const struct outages *from) {
    *to = *from;
    array_copy(&to->open, &from->open);
    array_copy(&to->parts, &from->parts);
    for (size_t i = 0; i < to->parts.count; i++)
        for (struct gaps *g = to->parts.at[i].of; g <= to->parts.at[i].of + HISTORY_LAST; g++)
            array_copy(&g->kept, &g->kept);
}

void outages_free(struct outages *o) {
    for (size_t i = 0; i < o->parts.count; i++)
        for (struct gaps *g = o->parts.at[i].of; g <= o->parts.at[i].of + HISTORY_LAST; g++) array_free(&g->kept);
    array_free(&o->parts);
    array_free(&o->open);
}

/* ---- the sum ---- */

/* The next outage of the list, from *at on; NULL: there is no more. */
static const struct period *next_outage(const struct gaps *g, size_t *at, int64_t usual) {
    while (*at < g->kept.count && g->kept.at[*at].to - g->kept.at[*at].from <= usual) ++*at;
    return *at < g->kept.count ? &g->kept.at[*at] : NULL;
}

/* The union of two lists of outages. */
struct downtime outages_sum(const struct outages *o, struct outage_query q) {
    if (q.part >= o->parts.count) return (struct downtime){0};
    const struct gaps *all = o->parts.at[q.part].of, *own = &all[q.function];
    struct downtime sum = {0, own->longest};
    struct period joined = {0, 0};
    for (size_t i = 0, k = 0;;) {
        const struct period *a = next_outage(own, &i, q.usual), *b = next_outage(all, &k, q.overall);
        if (!a && !b) return sum;
        bool takes_own = a && (!b || a->from <= b->from);
        struct period p = takes_own ? *a : *b;
        ++*(takes_own ? &i : &k);
        if (p.from >= joined.to) joined = (struct period){p.from, p.from};
        sum.total += most(p.to - joined.to, 0);
        joined.to = most(joined.to, p.to);
        sum.longest = most(sum.longest, joined.to - joined.from);
    }
}
