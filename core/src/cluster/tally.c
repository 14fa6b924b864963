#include "cluster/tally.h"

#include <stdlib.h>

#include "base/order.h"

/* Operations are counted in the order of their ends, which gives the gaps. Pending ones come last. */
static int by_end(const void *a, const void *b, void *context) {
    const struct history_operation *operations = context;
    int64_t x = history_ended(&operations[*(const size_t *)a]), y = history_ended(&operations[*(const size_t *)b]);
    return (x > y) - (x < y);
}

static int64_t later_of(int64_t a, int64_t b) {
    return a > b ? a : b;
}

static int64_t earlier_of(int64_t a, int64_t b) {
    return a < b ? a : b;
}

/* INT64_MAX: it has ended at an unknown time, so it does not count as open. */
static int64_t due_at(const struct history_operation *op) {
    return op->outcome != HISTORY_PENDING && history_ended(op) == INT64_MAX ? INT64_MAX : op->invoke_ns - op->late_ns;
}

/* What t->tried is at `time`, if nothing ends before, and the oldest open operation was due at `due`. When a load
 * begins, and after a failure, its clients wait for sessions. Their operations are due then, but not yet in the history. */
static int64_t tried_by(const struct history_tally *t, int64_t waiting_ns, int64_t due, int64_t time) {
    int64_t since = later_of(t->tried_at, t->from), open = earlier_of(later_of(since, due), time);
    bool served = t->load.idles && t->last_was_ok && t->last > t->load.since;
    int64_t waited = served ? 0 : earlier_of(waiting_ns, open) - later_of(since, t->load.since);
    return t->tried + later_of(waited, 0) + time - open;
}

static int64_t tried_by_now(const struct history_tally *t, const struct history *h, int64_t now) {
    int64_t due = INT64_MAX;
    for (size_t i = 0; i < t->open_count; i++) due = earlier_of(due, due_at(&h->operations[t->open[i]]));
    return tried_by(t, h->waiting_ns, due, now);
}

static void served_end(struct served *s, const struct history_operation *op, const struct history_tally *t) {
    s->endings.of[ENDING_PENDING]--;
    if (history_ended(op) < t->from) return;
    endings_add(&s->endings, op);
    if (ending_of(op) != ENDING_OK) return;
    if (s->any_ok || t->from) s->gap = later_of(s->gap, t->tried - s->last_ok);
    s->last_ok = t->tried;
    s->any_ok = true;
    ranked_add(&s->latencies, history_latency(op));
}

/* Begins again with what the history knows of its dropped operations. */
static void count_dropped(struct history_tally *t, const struct history *h) {
    const struct history_dropped *d = &h->dropped;
    tally_free(t);
    t->tried_at = h->count ? h->operations[0].invoke_ns : h->waiting_ns;
    t->dropped = d->count;
    t->dropped_open = d->endings.of[ENDING_PENDING];
    t->all.endings = d->endings;
}

static void count_begun(struct history_tally *t, const struct history *h) {
    for (; t->seen < h->count; t->seen++) {
        t->open = mem_grow(t->open, &t->open_capacity, t->open_count + 1, sizeof *t->open);
        t->open[t->open_count++] = t->seen;
        t->all.endings.of[ENDING_PENDING]++;
        t->of[h->operations[t->seen].function].endings.of[ENDING_PENDING]++;
    }
}

/* history.waiting_ns as it was then, so that the time of a look changes nothing. */
static int64_t waiting_at(struct history_tally *t, const struct history *h, int64_t ended) {
    while (t->waits < h->wait_count && h->waits[t->waits].ended_ns <= ended) t->waits++;
    return t->waits ? h->waits[t->waits - 1].waiting_ns : 0;
}

static void count_ended(struct history_tally *t, const struct history *h) {
    size_t left = 0;
    sort_stable_with(t->open, t->open_count, sizeof *t->open, by_end, h->operations);
    int64_t *due = mem_alloc((t->open_count + 1) * sizeof *due); /* the earliest, from each operation on */
    due[t->open_count] = INT64_MAX;
    for (size_t i = t->open_count; i-- > 0;) due[i] = earlier_of(due[i + 1], due_at(&h->operations[t->open[i]]));
    for (size_t i = 0; i < t->open_count; i++) {
        const struct history_operation *op = &h->operations[t->open[i]];
        if (op->outcome == HISTORY_PENDING) {
            t->open[left++] = t->open[i];
            continue;
        }
        if (history_ended(op) != INT64_MAX) {
            if (due[i] > t->tried_at) t->idle_until = due[i];
            t->tried = tried_by(t, waiting_at(t, h, history_ended(op)), due[i], history_ended(op));
            t->last = later_of(t->last, history_ended(op));
            t->tried_at = later_of(t->tried_at, t->last);
            t->last_was_ok = ending_of(op) == ENDING_OK;
        }
        served_end(&t->all, op, t);
        served_end(&t->of[op->function], op, t);
    }
    free(due);
    t->open_count = left;
}

static void count_news(struct history_tally *t, const struct history *h) {
    if (t->dropped != h->dropped.count || t->dropped_open != h->dropped.endings.of[ENDING_PENDING]) count_dropped(t, h);
    count_begun(t, h);
    count_ended(t, h);
    for (; t->unsent < h->unsent_count; t->unsent++)
        t->all.endings.of[ENDING_TIMED_OUT] += h->unsent[t->unsent] >= t->from;
}

/* Counts the time in which clients tried once more, from the beginning of the last load. */
static void count_tried_again(struct history_tally *t, const struct history *h) {
    struct history_tally again = {.from = t->from, .load = t->load};
    if (t->at_load) tally_clone(&again, t->at_load);
    count_news(&again, h);
    t->tried = again.tried;
    t->idle_until = again.idle_until;
    t->all.gap = again.all.gap;
    t->all.last_ok = again.all.last_ok;
    for (size_t i = 0; i <= HISTORY_LAST; i++) {
        t->of[i].gap = again.of[i].gap;
        t->of[i].last_ok = again.of[i].last_ok;
    }
    tally_free(&again);
}

/* An operation that begins late may have been due at a time that an earlier look took for idle. */
void tally_look(struct history_tally *t, const struct history *h) {
    bool outdated = false;
    for (size_t i = t->seen; t->idle_until && i < h->count; i++) outdated |= due_at(&h->operations[i]) < t->idle_until;
    count_news(t, h);
    if (outdated) count_tried_again(t, h);
}

static void forget_load(struct history_tally *t) {
    if (t->at_load) free(t->at_load->open);
    free(t->at_load);
    t->at_load = NULL;
}

static struct history_tally *without_latencies(struct history_tally t) {
    t.all.latencies = (struct ranked){0};
    for (size_t i = 0; i <= HISTORY_LAST; i++) t.of[i].latencies = (struct ranked){0};
    t.open = mem_copy_array(t.open, t.open_count, &t.open_capacity, sizeof *t.open);
    return mem_copy(&t, sizeof t);
}

void tally_begin_load(struct history_tally *t, const struct history *h, int64_t now, bool idles) {
    tally_look(t, h);
    t->tried = tried_by_now(t, h, now);
    t->tried_at = now;
    t->load = (struct tally_load){now, h->count + h->dropped.count + h->unsent_count, idles};
    t->idle_until = 0;
    forget_load(t);
    t->at_load = without_latencies(*t);
}

void tally_clone(struct history_tally *to, const struct history_tally *from) {
    *to = *from;
    if (from->at_load) to->at_load = without_latencies(*from->at_load);
    to->open = mem_copy_array(from->open, from->open_count, &to->open_capacity, sizeof *from->open);
    ranked_clone(&to->all.latencies, &from->all.latencies);
    for (size_t i = 0; i <= HISTORY_LAST; i++) ranked_clone(&to->of[i].latencies, &from->of[i].latencies);
}

void tally_free(struct history_tally *t) {
    forget_load(t);
    free(t->open);
    ranked_free(&t->all.latencies);
    for (size_t i = 0; i <= HISTORY_LAST; i++) ranked_free(&t->of[i].latencies);
    *t = (struct history_tally){.from = t->from, .steady = t->steady, .load = t->load};
}

double served_share(const struct served *s) {
    size_t ended = endings_all(&s->endings) - s->endings.of[ENDING_PENDING];
    return ended ? (double)s->endings.of[ENDING_OK] / (double)ended : -1;
}

static int64_t tried_until(const struct history_tally *t, const struct history *h, int64_t now) {
    return t->open_count ? now : t->last > h->waiting_ns ? t->last : h->waiting_ns;
}

/* If the first operations were never sent, clients have tried from the beginning. */
static int64_t tried_since(const struct history_tally *t, const struct history *h) {
    int64_t due = h->count ? h->operations[0].invoke_ns - h->operations[0].late_ns : 0; /* a backlog built up since */
    if (h->dropped.count) due = h->dropped.first_ns;
    return due < t->from || (h->unsent_count && h->unsent[0] <= due) ? t->from : due;
}

double tally_rate(const struct history_tally *t, uint64_t count, const struct history *h, int64_t now) {
    int64_t ns = t->steady ? now - t->from : tried_until(t, h, now) - tried_since(t, h);
    return ns > 0 ? (double)count * 1e9 / (double)ns : -1;
}

double tally_unavailable(const struct history_tally *t, const struct served *s, const struct history *h, int64_t now) {
    if (!endings_all(&s->endings) && (t->all.latencies.count || h->waiting_ns <= t->from)) return -1;
    return (double)later_of(s->gap, tried_by_now(t, h, now) - s->last_ok) / 1e9;
}
