/* See network.h.
 *
 * Heartbeats without numbers get theirs from their place in the whole schedule. Counting the intervals in each gap would
 * not do: one miscounted gap shifts all later numbers, and that shift would look like a delay. */
#include "detect/network.h"

#include <stdlib.h>

#include "base/memory.h"
#include "base/order.h"
#include "base/random.h"
#include "base/real.h"
#include "base/statistics.h"

#define SECOND 1e9
#define PHASES 64        /* that are tried for the schedule */
#define SAMPLES_MAX 4096 /* of spans, for one median */
#define FOCUS_MIN 0.6    /* of a schedule for many arrivals; a few fit a wrong one by chance, and need more */
#define FOCUS_SURE 0.95
#define EARLY_MAX 0.375 /* intervals before its usual time at which a heartbeat may arrive; delays have no such limit */
#define OVERTAKEN_MAX 8 /* heartbeats that may overtake one without a number; beyond, it may as well be a duplicate */
#define STRAYS_APART 1000 /* arrivals for each one that is further than EARLY_MAX from its usual time */
#define DRIFT_MAX 3       /* the spread around the schedule, in multiples of the spread between neighbours */
#define DRIFT_LEAST 0.01  /* intervals; less may come from the resolution of the clock */

struct arrival {
    double time, number; /* seconds from the first that was given */
};

static int by_time(const void *a, const void *b) {
    double x = ((const struct arrival *)a)->time, y = ((const struct arrival *)b)->time;
    return (x > y) - (x < y);
}

static int by_number(const void *a, const void *b) {
    double x = ((const struct arrival *)a)->number, y = ((const struct arrival *)b)->number;
    return (x > y) - (x < y);
}

static double floor_of(double x) {
    if (!(__builtin_fabs(x) < 0x1p52)) return x;
    double whole = (double)(int64_t)x;
    return whole > x ? whole - 1 : whole;
}

/* ---- the numbers ---- */

/* The i-th of `samples` places among `all`. They are scattered, so that no periodic loss can bias them. */
static size_t sampled(size_t i, size_t samples, size_t all) {
    return samples < all ? (size_t)random_scale(random_mix(i), all) : i;
}

/* Refines a guess over ever longer spans: each is short enough that its intervals can be counted. */
static double refine_interval(const struct arrival *a, size_t count, double interval, double *room) {
    for (size_t lag = 1; lag <= count / 2; lag += (lag + 1) / 2) {
        size_t n = 0, samples = count - lag < SAMPLES_MAX ? count - lag : SAMPLES_MAX;
        for (size_t k = 0; k < samples; k++) {
            size_t i = sampled(k, samples, count - lag);
            double span = a[i + lag].time - a[i].time, intervals = floor_of(span / interval + .5);
            if (intervals > 0) room[n++] = span / intervals;
        }
        if (n) interval = estimate_median(room, n).value;
    }
    return interval;
}

struct schedule {
    double interval;
    double phase; /* the usual time of an arrival within its interval, as a share of that */
    double focus; /* the mean cosine of the arrivals' angles to that phase; 1: no jitter, 0: no schedule */
};

static struct schedule find_schedule(const struct arrival *a, size_t count, double guess, double *room) {
    double interval = refine_interval(a, count, guess, room), x = 0, y = 0;
    struct schedule best = {interval, 0, 0};
    for (size_t i = 0; i < count; i++) {
        double turns = a[i].time / interval;
        x += real_cos_turn(turns - floor_of(turns)) / (double)count;
        y += real_cos_turn(turns - .25 - floor_of(turns - .25)) / (double)count;
    }
    for (int i = 0; i < PHASES; i++) {
        double along =
            x * real_cos_turn((double)i / PHASES) + y * real_cos_turn((double)((i + PHASES * 3 / 4) % PHASES) / PHASES);
        if (along > best.focus) best = (struct schedule){interval, (double)i / PHASES, along};
    }
    return best;
}

struct hole {           /* numbers without an arrival */
    double first, last; /* of them */
    size_t taken;       /* how many earlier numbers had an arrival in their own interval */
};

/* Of the arrivals in one interval, the nearest to the schedule keeps its number. Each other is a heartbeat that is
 * missing nearby. `due`: when number 0 usually arrives. False: one of them has no such number. */
static bool part_equal_numbers(struct arrival *a, size_t count, double interval, double due) {
    struct hole *holes = mem_alloc((count + 1) * sizeof *holes), *top = holes;
    double highest = a[0].number - 1;
    bool parted = true;
    *top = (struct hole){-__builtin_inf(), highest, 0};
    for (size_t from = 0, to, taken = 0; parted && from < count; from = to, taken++) {
        double number = a[from].number, usual = due + number * interval;
        size_t own = from;
        for (to = from; to < count && a[to].number == number; to++)
            if (__builtin_fabs(a[to].time - usual) < __builtin_fabs(a[own].time - usual)) own = to;
        if (number > highest + 1) *++top = (struct hole){highest + 1, number - 1, taken};
        highest = number;
        for (size_t i = to; i-- > from;) {
            if (i == own) continue;
            bool next_is_free = highest == number && (to == count || a[to].number > number + 1);
            if (i > own && next_is_free && top->last < number - 1) {
                a[i].number = ++highest; /* it came early */
                continue;
            }
            parted = parted && taken - top->taken <= OVERTAKEN_MAX;
            a[i].number = top->last--;
            if (top->last < top->first) top--;
        }
    }
    free(holes);
    return parted;
}

/* Takes the arrivals in the order of their times. The interval is about their median gap; if many heartbeats are lost,
 * it is about the lower quartile. */
static qrt_status find_numbers(struct arrival *a, size_t count, double *room, struct schedule *found, struct error *e) {
    size_t samples = count - 1 < SAMPLES_MAX ? count - 1 : SAMPLES_MAX;
    for (size_t k = 0; k < samples; k++) {
        size_t i = sampled(k, samples, count - 1);
        room[k] = a[i + 1].time - a[i].time;
    }
    double median = estimate_median(room, samples).value, quartile = room[samples / 4];
    if (!(median > 0))
        return error_set(e, QRT_ERANGE,
                         "most arrivals have the same time, so the interval is unknown; are they in the given unit?");
    struct schedule s = find_schedule(a, count, median, room);
    if (s.focus < FOCUS_SURE && quartile > median / 4) {
        struct schedule shorter = find_schedule(a, count, quartile, room);
        if (shorter.focus > s.focus) s = shorter;
    }
    for (size_t i = 0; i < count; i++) a[i].number = floor_of(a[i].time / s.interval - s.phase + EARLY_MAX);
    *found = s;
    bool fits = s.focus >= FOCUS_SURE || s.focus >= FOCUS_MIN + 1 / real_sqrt((double)count);
    if (fits && part_equal_numbers(a, count, s.interval, s.phase * s.interval)) return QRT_OK;
    return error_set(
        e, QRT_ERANGE,
        "the times do not show which heartbeat each arrival is: the delays vary too much for the interval, "
        "most heartbeats are lost, some came twice, or the sender keeps no schedule; give their sequence "
        "numbers as `numbers`, or measure with a longer interval");
}

static struct arrival *arrivals_of(const int64_t *times, const double *numbers, size_t count) {
    struct arrival *a = mem_alloc(count * sizeof *a);
    for (size_t i = 0; i < count; i++)
        a[i] = (struct arrival){(double)((__int128)times[i] - times[0]) / SECOND, numbers ? numbers[i] : 0};
    return a;
}

/* A very late heartbeat looks like the next one, if that one is lost. So such delays must be very rare. */
bool heartbeat_numbers(const int64_t *times, size_t count, double *numbers) {
    struct arrival *a = arrivals_of(times, NULL, count);
    struct schedule s = {};
    size_t strays = 0;
    bool found = !find_numbers(a, count, numbers, &s, &(struct error){0});
    for (size_t i = 0; found && i < count; i++) {
        numbers[i] = a[i].number;
        strays += __builtin_fabs(a[i].time / s.interval - s.phase - a[i].number) > EARLY_MAX;
    }
    free(a);
    return found && strays <= count / STRAYS_APART;
}

/* Sorts by number, and keeps the first copy of each heartbeat. Returns how many remain. */
static size_t drop_duplicates(struct arrival *a, size_t count) {
    size_t kept = 1;
    sort_stable(a, count, sizeof *a, by_number);
    for (size_t i = 1; i < count; i++)
        if (a[i].number != a[kept - 1].number) a[kept++] = a[i];
    return kept;
}

/* ---- the delays ---- */

/* A line through (number, time), by least squares. Returns its slope, which is the interval. Its residuals are the
 * delays, less their mean. */
static double fit(const struct arrival *a, size_t count, double *delays) {
    double n = (double)count, mean_x = 0, mean_y = 0, xx = 0, xy = 0;
    for (size_t i = 0; i < count; i++) {
        mean_x += (a[i].number - a[0].number) / n;
        mean_y += a[i].time / n;
    }
    for (size_t i = 0; i < count; i++) {
        double x = a[i].number - a[0].number - mean_x;
        xx += x * x;
        xy += x * (a[i].time - mean_y);
    }
    double slope = xx > 0 ? xy / xx : 0;
    for (size_t i = 0; i < count; i++) delays[i] = a[i].time - mean_y - slope * (a[i].number - a[0].number - mean_x);
    return slope;
}

/* Independent delays spread as far between neighbours as around the schedule. A drift moves most arrivals, and a burst
 * only a few. Overwrites the delays. */
static qrt_status refuse_drift(double *delays, size_t count, const struct nfd_network *n, struct error *e) {
    double squares = 0;
    for (size_t i = 1; i < count; i++) squares += (delays[i] - delays[i - 1]) * (delays[i] - delays[i - 1]);
    double middle = estimate_median(delays, count).value;
    for (size_t i = 0; i < count; i++) delays[i] = __builtin_fabs(delays[i] - middle);
    double usual = estimate_median(delays, count).value;
    double near = real_sqrt(squares / 2 / (double)(count - 1)), far = real_sqrt(n->delay_variance);
    if (usual <= far / 4 || far <= DRIFT_MAX * near || far <= DRIFT_LEAST * n->interval) return QRT_OK;
    return error_set(
        e, QRT_ERANGE,
        "the arrivals drift %.3g s from a regular schedule, but neighbours vary by only %.3g s: the sender "
        "restarted or sleeps between heartbeats, or the network changed; send at fixed times, or measure "
        "a part without the change",
        far, near);
}

/* Takes one arrival of each heartbeat, in the order of their numbers. */
static qrt_status measure(const struct arrival *a, size_t count, double *delays, struct nfd_network *out,
                          struct error *e) {
    double loss = 1 - (double)count / (a[count - 1].number - a[0].number + 1);
    *out = (struct nfd_network){fit(a, count, delays), loss > 0 ? loss : 0, __builtin_nan(""), 0};
    if (!(out->interval > 0))
        return error_set(e, QRT_ERANGE, "the numbers of the heartbeats do not increase with their arrivals");
    for (size_t i = 0; i < count; i++) out->delay_variance += delays[i] * delays[i] / (double)count;
    return refuse_drift(delays, count, out, e);
}

qrt_status nfd_network_measure(const int64_t *times, const double *numbers, size_t count, struct nfd_network *out,
                               struct error *e) {
    if (count < 3)
        return error_set(e, QRT_ERANGE,
                         "measuring a network needs at least 3 arrivals, and better hundreds; there are %zu", count);
    struct arrival *a = arrivals_of(times, numbers, count);
    double *room = mem_alloc(count * sizeof *room);
    sort_stable(a, count, sizeof *a, by_time);
    qrt_status status = numbers ? QRT_OK : find_numbers(a, count, room, &(struct schedule){}, e);
    if (!status) status = measure(a, drop_duplicates(a, count), room, out, e);
    free(room);
    free(a);
    return status;
}
