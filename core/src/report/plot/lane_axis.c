/* The time axis of the lanes. An election takes a millisecond of a run of seconds, so such bursts are magnified.
 *
 * A burst is a series of changes that follow each other within a few pixels. It is magnified if it would hide a whole
 * state, or the order of a node's marks. See lanes.h. */
#include <stdlib.h>

#include "base/order.h"
#include "report/plot/lanes.h"

enum { BURST_GAP = 7, BURST_STEP = 125, BURST_LEAST = 150, TICK_GAP = 72 }; /* pixels */
enum { MOMENTS_MAX = 4000, BURSTS_FOUND_MAX = 8 };                          /* a busier run has no bursts */
#define BURSTS_LEAST 0.45 /* the share of the axis that bursts get if they need it */
#define BURSTS_MOST 0.82

struct burst {
    double start, end;
    size_t hidden; /* states and marks */
    double width;  /* that it needs, in pixels */
};

static int by_moment(const void *a, const void *b) {
    double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

static int by_hidden(const void *a, const void *b) {
    size_t x = ((const struct burst *)a)->hidden, y = ((const struct burst *)b)->hidden;
    return (x < y) - (x > y);
}

/* The number of different times at which pieces begin in a burst. */
static size_t starts_within(const struct pieces *list, const struct burst *b) {
    size_t count = 0;
    for (size_t i = 0; i < list->count; i++) {
        double start = list->at[i].start;
        count += start >= b->start && start <= b->end && (!i || start > list->at[i - 1].start);
    }
    return count;
}

static void weigh_burst(struct burst *b, const struct lane *lanes, size_t count) {
    size_t most = 0;
    for (const struct lane *l = lanes; l < lanes + count; l++) {
        size_t states = starts_within(&l->states, b), marks = starts_within(&l->marks, b);
        size_t steps = states > marks ? states : marks;
        b->hidden += steps ? steps - 1 : 0;
        if (steps > most) most = steps;
    }
    b->width = (double)(BURST_LEAST + BURST_STEP * (most ? most - 1 : 0));
}

/* Returns the number of bursts; 0 also if there are too many. */
static size_t find_bursts(const struct lane *lanes, size_t count, double pixel, struct burst *out) {
    size_t total = 0, found = 0;
    for (size_t i = 0; i < count; i++) total += lanes[i].states.count + lanes[i].marks.count;
    if (total > MOMENTS_MAX) return 0;
    double *moments = mem_alloc(total * sizeof *moments), *next = moments;
    for (const struct lane *l = lanes; l < lanes + count; l++) {
        for (size_t i = 0; i < l->states.count; i++) *next++ = l->states.at[i].start;
        for (size_t i = 0; i < l->marks.count; i++) *next++ = l->marks.at[i].start;
    }
    sort_stable(moments, total, sizeof *moments, by_moment);
    for (size_t first = 0, last = 0; first < total && found <= BURSTS_FOUND_MAX; first = ++last) {
        while (last + 1 < total && moments[last + 1] - moments[last] <= BURST_GAP * pixel) last++;
        struct burst b = {moments[first], moments[last], 0, 0};
        if (b.end - b.start < BURST_LEAST * pixel / 2) weigh_burst(&b, lanes, count);
        if (b.hidden) out[found++] = b;
    }
    free(moments);
    return found <= BURSTS_FOUND_MAX ? found : 0;
}

/* The pixels that the states outside the bursts need. */
static double width_outside(const struct lane *lanes, size_t count, const struct burst *bursts, size_t magnified) {
    size_t most = 0;
    for (const struct lane *l = lanes; l < lanes + count && magnified; l++) {
        size_t states = l->states.count;
        for (size_t i = 0; i < magnified; i++) states -= starts_within(&l->states, &bursts[i]);
        if (states > most) most = states;
    }
    return (double)(BURST_LEAST + BURST_STEP * most);
}

struct warp warp_of(const struct lane *lanes, size_t count, const struct axis *a, double left, double right) {
    struct burst bursts[BURSTS_FOUND_MAX + 1];
    double pixel = (a->to - a->from) / (right - left), wanted = 0, slow = a->to - a->from;
    size_t found = find_bursts(lanes, count, pixel, bursts);
    struct warp w = {{a->from}, {left}, .bursts = found < BURSTS_MAX ? found : BURSTS_MAX};
    w.knots = 2 * w.bursts + 2;
    w.hidden = found - w.bursts;
    sort_stable(bursts, found, sizeof *bursts, by_hidden);
    sort_stable(bursts, w.bursts, sizeof *bursts, by_moment);
    for (struct burst *b = bursts; b < bursts + w.bursts; b++) {
        double margin = (b->end - b->start) / 16 < pixel ? (b->end - b->start) / 16 : pixel;
        b->end = b->end + margin < a->to ? b->end + margin : a->to;
        wanted += b->width;
        slow -= b->end - b->start;
    }
    double share = wanted / (wanted + width_outside(lanes, count, bursts, w.bursts));
    share = share < BURSTS_LEAST ? BURSTS_LEAST : share > BURSTS_MOST ? BURSTS_MOST : share;
    double room = (right - left) * share, shrink = wanted > room ? room / wanted : 1;
    double rate = (right - left - wanted * shrink) / slow;
    for (size_t i = 0, k = 1; i < w.bursts; i++, k += 2) {
        w.times[k] = bursts[i].start;
        w.places[k] = w.places[k - 1] + (bursts[i].start - w.times[k - 1]) * rate;
        w.times[k + 1] = bursts[i].end;
        w.places[k + 1] = w.places[k] + bursts[i].width * shrink;
    }
    w.times[2 * w.bursts + 1] = a->to;
    w.places[2 * w.bursts + 1] = right;
    return w;
}

double warp_place(const struct warp *w, double time) {
    for (size_t k = 0; k + 1 < w->knots; k++) {
        if (time <= w->times[k]) return w->places[k];
        double part = (time - w->times[k]) / (w->times[k + 1] - w->times[k]);
        if (time < w->times[k + 1]) return w->places[k] + part * (w->places[k + 1] - w->places[k]);
    }
    return w->places[w->knots - 1];
}

json_t *warp_ticks(const struct warp *w) {
    size_t last = 2 * w->bursts + 1;
    double from = w->times[0], to = w->times[last], slow = w->places[last] - w->places[0], taken = -TICK_GAP;
    for (size_t k = 1; k < last; k += 2) slow -= w->places[k + 1] - w->places[k];
    double step = tick_step(to - from > 1e-5 ? to - from : 1e-5, (int)(slow / TICK_GAP) + 2), first = from / step;
    json_t *ticks = json_array();
    for (int i = 0; i < 20 && first < 1e15; i++) {
        char label[40];
        double time = ((double)(int64_t)first + i) * step, x = warp_place(w, time);
        if (time < from - step / 1e6 || time > to + step / 1e6) continue;
        double width = 8.0 * (double)text_format(label, sizeof label, to < 0.1 ? "%.12g ms" : "%.12g s",
                                                 to < 0.1 ? time * 1e3 : time);
        if (x - width / 2 < taken) continue;
        taken = x + width / 2 + 4;
        json_array_append_new(ticks, json_pack("[f, s]", x, label));
    }
    return ticks;
}

#undef BURSTS_LEAST
#undef BURSTS_MOST
