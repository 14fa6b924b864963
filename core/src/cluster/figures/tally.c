#include "cluster/figures/tally.h"

#include <stdlib.h>

#include "base/order.h"

#define PAUSES 20       /* a client that rests so many times longer than its mean pause has ended its load */
#define SLOWER 3        /* a gap is an outage if it takes so many times the median answer */
#define ANSWERS_LEAST 5 /* of one function, so that their median is not that of an outage's victims */

/* Operations are counted in the order of their ends, which gives the gaps. Pending ones come last. */
static int by_end(const void *a, const void *b, void *context) {
    const struct history_operation *operations = context;
    int64_t x = history_ended(&operations[*(const size_t *)a]), y = history_ended(&operations[*(const size_t *)b]);
    uint64_t first = operations[*(const size_t *)a].return_order, second = operations[*(const size_t *)b].return_order;
    return x != y ? (x > y) - (x < y) : (first > second) - (first < second);
}

static int64_t later_of(int64_t a, int64_t b) {
    return a > b ? a : b;
}

static int64_t earlier_of(int64_t a, int64_t b) {
    return a < b ? a : b;
}

/* INT64_MAX: it has ended at an unknown time, so it does not count as open. */
static int64_t open_since(const struct history_operation *op) {
    return op->outcome != HISTORY_PENDING && history_ended(op) == INT64_MAX ? INT64_MAX : op->invoke_ns;
}

static struct demand demand_now(const struct history_tally *t, const struct history *h, int64_t now) {
    struct demand d = {now, INT64_MAX, h->waiting_ns};
    for (size_t i = 0; i < t->open.count; i++)
        d.oldest = earlier_of(d.oldest, open_since(&h->operations[t->open.at[i]]));
    return d;
}

static void served_end(struct served *s, const struct history_operation *op, const struct history_tally *t) {
    s->endings.of[ENDING_PENDING]--;
    if (history_ended(op) < t->from) return;
    endings_add(&s->endings, op);
    if (ending_of(op) != ENDING_OK) return;
    if (!t->no_outages) ranked_add(&s->answers, op->return_ns - op->invoke_ns);
    ranked_add(&s->latencies, history_latency(op));
}

/* Begins again with what the history knows of its dropped operations. */
static void count_dropped(struct history_tally *t, const struct history *h) {
    const struct history_dropped *d = &h->dropped;
    tally_free(t);
    t->outages.from = h->count ? h->operations[0].invoke_ns : h->waiting_ns;
    t->dropped = d->count;
    t->dropped_open = d->endings.of[ENDING_PENDING];
    t->all.endings = d->endings;
}

static void count_begun(struct history_tally *t, const struct history *h) {
    for (; t->seen < h->count; t->seen++) {
        array_push(&t->open, t->seen);
        t->all.endings.of[ENDING_PENDING]++;
        t->of[h->operations[t->seen].function].endings.of[ENDING_PENDING]++;
    }
}

/* history.waiting_ns as it was then, so that the time of a look changes nothing. */
static int64_t waiting_at(struct history_tally *t, const struct history *h, int64_t ended) {
    while (t->waits < h->waits.count && h->waits.at[t->waits].ended_ns <= ended) t->waits++;
    return t->waits ? h->waits.at[t->waits - 1].waiting_ns : 0;
}

static void count_outages(struct history_tally *t, const struct history *h) {
    sort_stable_with(t->open.at, t->open.count, sizeof *t->open.at, by_end, h->operations);
    int64_t *due = mem_alloc((t->open.count + 1) * sizeof *due); /* the earliest, from each operation on */
    due[t->open.count] = INT64_MAX;
    for (size_t i = t->open.count; i-- > 0;) due[i] = earlier_of(due[i + 1], open_since(&h->operations[t->open.at[i]]));
    for (size_t i = 0; i < t->open.count; i++) {
        const struct history_operation *op = &h->operations[t->open.at[i]];
        int64_t ended = history_ended(op);
        if (op->outcome == HISTORY_PENDING || ended == INT64_MAX) continue;
        outages_end(&t->outages, h, op, (struct demand){ended, due[i], waiting_at(t, h, ended)});
    }
    free(due);
}

static void count_ended(struct history_tally *t, const struct history *h) {
    size_t left = 0;
    for (size_t i = 0; i < t->open.count; i++) {
        const struct history_operation *op = &h->operations[t->open.at[i]];
        if (op->outcome == HISTORY_PENDING) {
            t->open.at[left++] = t->open.at[i];
            continue;
        }
        if (history_ended(op) != INT64_MAX) t->last = later_of(t->last, history_ended(op));
        served_end(&t->all, op, t);
        served_end(&t->of[op->function], op, t);
    }
    t->open.count = left;
}

void tally_look(struct history_tally *t, const struct history *h) {
    if (t->dropped != h->dropped.count || t->dropped_open != h->dropped.endings.of[ENDING_PENDING]) count_dropped(t, h);
    t->outages.from = later_of(t->outages.from, t->from);
    t->outages.load = t->load.since;
    t->outages.by_hand = !t->load.runs;
    t->outages.pause = t->load.runs && t->load.pause < INT64_MAX / PAUSES ? PAUSES * t->load.pause : INT64_MAX;
    count_begun(t, h);
    if (!t->no_outages) count_outages(t, h);
    count_ended(t, h);
    for (; t->unsent < h->unsent.count; t->unsent++)
        t->all.endings.of[ENDING_TIMED_OUT] += h->unsent.at[t->unsent] >= t->from;
}

void tally_begin_load(struct history_tally *t, const struct history *h, int64_t now, int64_t pause) {
    tally_look(t, h);
    outages_begin_load(&t->outages, demand_now(t, h, now));
    t->load = (struct tally_load){now, h->count + h->dropped.count + h->unsent.count, pause, true};
}

static void served_clone(struct served *to, const struct served *from) {
    ranked_clone(&to->latencies, &from->latencies);
    ranked_clone(&to->answers, &from->answers);
}

void tally_clone(struct history_tally *to, const struct history_tally *from) {
    *to = *from;
    array_copy(&to->open, &from->open);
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
    outages_free(&t->outages);
    served_free(&t->all);
    for (size_t i = 0; i <= HISTORY_LAST; i++) served_free(&t->of[i]);
    *t = (struct history_tally){.from = t->from, .steady = t->steady, .no_outages = t->no_outages, .load = t->load};
}

double served_share(const struct served *s) {
    size_t ended = endings_all(&s->endings) - s->endings.of[ENDING_PENDING];
    return ended ? (double)s->endings.of[ENDING_OK] / (double)ended : -1;
}

static int64_t tried_until(const struct history_tally *t, const struct history *h, int64_t now) {
    return t->open.count ? now : t->last > h->waiting_ns ? t->last : h->waiting_ns;
}

/* If the first operations were never sent, clients have tried from the beginning. */
static int64_t tried_since(const struct history_tally *t, const struct history *h) {
    int64_t due = h->count ? h->operations[0].invoke_ns - h->operations[0].late_ns : 0; /* a backlog built up since */
    if (h->dropped.count) due = h->dropped.first_ns;
    return due < t->from || (h->unsent.count && h->unsent.at[0] <= due) ? t->from : due;
}

double tally_rate(const struct history_tally *t, uint64_t count, const struct history *h, int64_t now) {
    int64_t ns = t->steady ? now - t->from : tried_until(t, h, now) - tried_since(t, h);
    return ns > 0 ? (double)count * 1e9 / (double)ns : -1;
}

/* The longest gap that is no outage; 0 without so many answers. */
static int64_t usual_gap(const struct served *s, size_t least) {
    return s->answers.count >= least ? SLOWER * ranked_percentile(&s->answers, 0.5) : 0;
}

struct downtime tally_downtime(const struct history_tally *t, uint8_t function, const struct history *h, int64_t now) {
    const struct served *s = function ? &t->of[function] : &t->all;
    struct outage_query q = {function, s->endings.of[ENDING_PENDING] > 0, .overall = usual_gap(&t->all, 1)};
    if (t->no_outages) return (struct downtime){0};
    if (!endings_all(&s->endings) && (t->all.latencies.count || h->waiting_ns <= t->from)) return (struct downtime){0};
    for (size_t i = 1; i <= HISTORY_LAST; i++) q.overall = later_of(q.overall, usual_gap(&t->of[i], ANSWERS_LEAST));
    q.usual = function && s->answers.count >= ANSWERS_LEAST ? usual_gap(s, 1) : q.overall;
    struct downtime d = outages_measure(&t->outages, h, q, demand_now(t, h, now));
    if (!s->answers.count) d.total = d.observed; /* however short the gaps were */
    return d;
}
