#include "cluster/figures/tally.h"

#define ANSWERS_LEAST 5 /* of one function, so that their median is not that of an outage's victims */

static int64_t later_of(int64_t a, int64_t b) {
    return a > b ? a : b;
}

static bool finds_outages(const struct history_tally *t) {
    return t->scope.outages || !t->scope.load;
}

static void served_end(struct served *s, const struct history_operation *op, const struct history_tally *t) {
    s->endings.of[ENDING_PENDING]--;
    if (history_ended(op) < t->scope.from) return;
    endings_add(&s->endings, op);
    if (ending_of(op) != ENDING_OK || op->watches) return;
    if (finds_outages(t)) ranked_add(&s->answers, op->return_ns - op->invoke_ns);
    ranked_add(&s->latencies, history_latency(op));
}

/* Begins again with what the history knows of its dropped operations. */
static void count_dropped(struct history_tally *t, const struct history *h) {
    tally_free(t);
    t->dropped = h->dropped.count;
    t->dropped_open = h->dropped.endings.of[ENDING_PENDING];
    t->all.endings = t->scope.load ? h->latest.dropped.endings : h->dropped.endings;
}

static void count_begun(struct history_tally *t, const struct history *h) {
    uint64_t first = t->scope.load ? h->loads.at[t->scope.load - 1].first : 0;
    if (first > h->dropped.count + t->seen) t->seen = (size_t)(first - h->dropped.count);
    for (; t->seen < h->count; t->seen++) {
        if (t->scope.load && h->operations[t->seen].load != t->scope.load) continue;
        array_push(&t->open, t->seen);
        t->all.endings.of[ENDING_PENDING]++;
        t->of[h->operations[t->seen].function].endings.of[ENDING_PENDING]++;
    }
}

static void count_ended(struct history_tally *t, const struct history *h) {
    size_t left = 0;
    for (size_t i = 0; i < t->open.count; i++) {
        const struct history_operation *op = &h->operations[t->open.at[i]];
        if (op->outcome == HISTORY_PENDING) {
            t->open.at[left++] = t->open.at[i];
            continue;
        }
        if (ending_of(op) == ENDING_OK && !op->watches) t->served = later_of(t->served, op->return_ns);
        served_end(&t->all, op, t);
        served_end(&t->of[op->function], op, t);
    }
    t->open.count = left;
}

void tally_look(struct history_tally *t, const struct history *h) {
    if (t->dropped != h->dropped.count || t->dropped_open != h->dropped.endings.of[ENDING_PENDING]) count_dropped(t, h);
    count_begun(t, h);
    count_ended(t, h);
    for (; t->unsent < h->unsent.count; t->unsent++) {
        struct history_unsent u = h->unsent.at[t->unsent];
        t->all.endings.of[ENDING_TIMED_OUT] +=
            u.time_ns >= t->scope.from && (!t->scope.load || u.load == t->scope.load);
    }
}

static void served_clone(struct served *to, const struct served *from) {
    ranked_clone(&to->latencies, &from->latencies);
    ranked_clone(&to->answers, &from->answers);
}

void tally_clone(struct history_tally *to, const struct history_tally *from) {
    *to = *from;
    array_copy(&to->open, &from->open);
    parts_clone(&to->parts, &from->parts);
    outages_clone(&to->outages, &from->outages);
    served_clone(&to->all, &from->all);
    for (size_t i = 0; i <= HISTORY_LAST; i++) served_clone(&to->of[i], &from->of[i]);
}

static void served_free(struct served *s) {
    ranked_free(&s->latencies);
    ranked_free(&s->answers);
}

void tally_free(struct history_tally *t) {
    array_free(&t->open);
    parts_free(&t->parts);
    outages_free(&t->outages);
    served_free(&t->all);
    for (size_t i = 0; i <= HISTORY_LAST; i++) served_free(&t->of[i]);
    *t = (struct history_tally){t->scope};
}

double served_share(const struct served *s) {
    size_t ended = endings_all(&s->endings) - s->endings.of[ENDING_PENDING];
    return ended ? (double)s->endings.of[ENDING_OK] / (double)ended : -1;
}

struct period load_window(const struct history *h, int64_t now) {
    if (!h->loads.count) return (struct period){0, now};
    const int64_t *at = array_last(&h->loads)->at;
    return (struct period){at[LOAD_BEGINS] < now ? at[LOAD_BEGINS] : now, at[LOAD_ENDS] < now ? at[LOAD_ENDS] : now};
}

/* The longest gap that is no outage; 0 without so many answers. */
static int64_t usual_gap(const struct served *s, size_t least) {
    return s->answers.count >= least ? OUTAGE_SLOWER * ranked_percentile(&s->answers, 0.5) : 0;
}

static struct outage_query query_of(const struct history_tally *t, uint8_t function) {
    struct outage_query q = {.function = function, .overall = usual_gap(&t->all, 1)};
    for (size_t i = 1; i <= HISTORY_LAST; i++) q.overall = later_of(q.overall, usual_gap(&t->of[i], ANSWERS_LEAST));
    q.usual = function && t->of[function].answers.count >= ANSWERS_LEAST ? usual_gap(&t->of[function], 1) : q.overall;
    return q;
}

static void add_outages(const struct history_tally *t, const struct outages *o, uint8_t function, struct service *out) {
    struct outage_query q = query_of(t, function);
    double down = 0;
    int64_t longest = 0;
    for (; q.part < o->parts.count; q.part++) {
        struct downtime d = outages_sum(o, q);
        down += (double)d.total * parts_share(&t->parts, q.part);
        longest = later_of(longest, d.longest);
    }
    bool answered = (function ? &t->of[function] : &t->all)->answers.count; /* else the gaps may be ever so short */
    out->availability = answered && down < (double)o->observed ? 1 - down / (double)o->observed : 0;
    out->unavailable = (double)longest / 1e9;
}

/* Clients that wait for their first sessions have tried every operation. */
static bool was_tried(const struct history_tally *t, const struct outages *o, uint8_t function) {
    for (size_t i = 0; i < o->parts.count; i++) {
        const struct gaps *g = o->parts.at[i].of;
        if (g[function].longest || (g->longest && !t->all.answers.count)) return true;
    }
    return (function ? &t->of[function] : &t->all)->answers.count;
}

/* Of a load, or of a history that has dropped operations. */
static int64_t window_length(const struct history_tally *t, const struct history *h, int64_t now) {
    struct period p = load_window(h, now);
    if (t->scope.load) p.to = later_of(demand_until(h, t->scope.load, p.to), t->served);
    if (!t->scope.load) p.from = h->dropped.first_ns;
    if (!t->scope.load && !t->open.count && h->count) p.to = history_ended(&h->operations[h->count - 1]);
    return (p.to < now ? p.to : now) - later_of(p.from, t->scope.from);
}

struct service tally_service(struct history_tally *t, uint8_t function, const struct history *h,
                             const struct runtime_config *config, int64_t now) {
    struct service s = {-1, -1, -1};
    struct outages last = {0};
    bool reads = finds_outages(t) && !t->dropped;
    if (reads) {
        t->outages.from = t->scope.from;
        t->outages.pause = t->scope.pause;
        parts_look(&t->parts, h, config);
        outages_read(&t->outages, h, &t->parts);
        outages_until(&last, &t->outages, h, &t->parts, now);
    }
    int64_t ns = reads ? last.observed : window_length(t, h, now);
    if (ns > 0) s.seconds = (double)ns / 1e9;
    if (ns > 0 && reads && was_tried(t, &last, function)) add_outages(t, &last, function, &s);
    outages_free(&last);
    return s;
}
