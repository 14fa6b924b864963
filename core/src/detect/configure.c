#include "detect/configure.h"

#include <stdlib.h>

#include "base/memory.h"
#include "base/percentile.h"

#define SECOND 1e9
#define HEARTBEATS_MAX 10000 /* within the detection time */

/* ---- the network ---- */

static int64_t median_gap(const int64_t *times, size_t count) {
    int64_t *gaps = mem_alloc((count - 1) * sizeof *gaps);
    for (size_t i = 1; i < count; i++) gaps[i - 1] = times[i] - times[i - 1];
    times_sort(gaps, count - 1);
    int64_t median = times_percentile(gaps, count - 1, 0.5);
    free(gaps);
    return median;
}

/* Infers sequence numbers for heartbeats that have no numbers. */
static double *number(const int64_t *times, size_t count, double interval) {
    double *numbers = mem_zero(count, sizeof *numbers);
    for (size_t i = 1; i < count; i++)
        numbers[i] = numbers[i - 1] + (double)(int64_t)((double)(times[i] - times[i - 1]) / interval + .5);
    return numbers;
}

/* A line through (number, time), by least squares: its slope is the interval, and its residuals give the variance of
 * the delays. */
static void fit(const int64_t *times, const double *numbers, size_t count, struct nfd_network *out) {
    double n = (double)count, mean_x = 0, mean_y = 0, xx = 0, xy = 0, yy = 0, low = numbers[0], high = numbers[0];
    for (size_t i = 0; i < count; i++) {
        mean_x += numbers[i] / n;
        mean_y += (double)(times[i] - times[0]) / SECOND / n;
        if (numbers[i] < low) low = numbers[i];
        if (numbers[i] > high) high = numbers[i];
    }
    for (size_t i = 0; i < count; i++) {
        double x = numbers[i] - mean_x, y = (double)(times[i] - times[0]) / SECOND - mean_y;
        xx += x * x;
        xy += x * y;
    }
    double slope = xx > 0 ? xy / xx : 0;
    for (size_t i = 0; i < count; i++) {
        double beside = (double)(times[i] - times[0]) / SECOND - mean_y - slope * (numbers[i] - mean_x);
        yy += beside * beside / n;
    }
    double sent = high - low + 1, lost = 1 - n / sent;
    *out = (struct nfd_network){.interval = slope, .loss = lost > 0 ? lost : 0, .delay_variance = yy};
}

qrt_status nfd_network_measure(const int64_t *times, const double *numbers, size_t count, struct nfd_network *out,
                               struct error *e) {
    if (count < 3)
        return error_set(e, QRT_ERANGE,
                         "measuring a network needs at least 3 arrivals, and better hundreds; there are %zu", count);
    int64_t interval = median_gap(times, count);
    if (interval <= 0)
        return error_set(
            e, QRT_ERANGE,
            "most arrivals have the same time, so the interval is unknown; are they in order, and in the given unit?");
    double *own = numbers ? NULL : number(times, count, (double)interval);
    fit(times, numbers ? numbers : own, count, out);
    free(own);
    if (out->interval <= 0)
        return error_set(e, QRT_ERANGE, "the numbers of the heartbeats do not increase with their arrivals");
    return QRT_OK;
}

/* ---- the heartbeats ---- */

/* The paper's function f: a lower bound on the mean time between mistakes, for this heartbeat interval and waiting
 * time. */
static double recurrence_of(const struct nfd_network *n, double wait, double interval, double enough) {
    double time = interval;
    for (int j = 1; j * interval < wait && time < enough; j++) {
        double left = (wait - j * interval) * (wait - j * interval);
        double late = n->delay_variance + n->loss * left;
        if (late <= 0) return enough; /* nothing is ever lost or late */
        time *= (n->delay_variance + left) / late;
    }
    return time;
}

/* The longest interval up to `most` whose mistakes are far enough apart; 0 if there is no such interval. */
static double longest(const struct nfd_network *n, double wait, double most, double enough) {
    double good = most, bad = most;
    while (recurrence_of(n, wait, good, enough) < enough) {
        bad = good;
        good *= .99;
        if (good * HEARTBEATS_MAX < wait) return 0;
    }
    for (int i = 0; i < 50; i++) {
        double middle = (good + bad) / 2;
        *(recurrence_of(n, wait, middle, enough) < enough ? &bad : &good) = middle;
    }
    return good;
}

static qrt_status check_wanted(const struct nfd_network *n, const struct nfd_wanted *w, struct error *e) {
    if (!(n->loss >= 0 && n->loss < 1 && n->delay_mean >= 0 && n->delay_variance >= 0))
        return error_set(e, QRT_ERANGE,
                         "the loss must be at least 0 and below 1, and the mean and variance of the delay must not be "
                         "negative; they are %g, %g, %g",
                         n->loss, n->delay_mean, n->delay_variance);
    if (!(w->detection > 0 && w->recurrence > 0 && w->duration > 0))
        return error_set(e, QRT_ERANGE, "detection, recurrence and duration must be positive; they are %g, %g, %g",
                         w->detection, w->recurrence, w->duration);
    if (w->detection <= n->delay_mean)
        return error_set(e, QRT_ERANGE, "a crash cannot be detected within %g s where a message takes %g s on average",
                         w->detection, n->delay_mean);
    return QRT_OK;
}

qrt_status nfd_configure(const struct nfd_network *n, const struct nfd_wanted *w, struct nfd_heartbeats *out,
                         struct error *e) {
    qrt_status status = check_wanted(n, w, e);
    if (status) return status;
    double wait = w->detection - n->delay_mean;
    /* A lower bound on the chance that the next heartbeat is in time. */
    double in_time = (1 - n->loss) * wait * wait / (n->delay_variance + wait * wait);
    double most = in_time * w->duration < wait ? in_time * w->duration : wait;
    double interval = most * HEARTBEATS_MAX < wait ? 0 : longest(n, wait, most, w->recurrence);
    if (interval <= 0)
        return error_set(e, QRT_ERANGE,
                         "no heartbeat interval achieves this: %d heartbeats within %g s would be too few; allow a "
                         "later detection, or mistakes that are more frequent or last longer",
                         HEARTBEATS_MAX, w->detection);
    *out = (struct nfd_heartbeats){interval, w->detection - interval, wait - interval};
    return QRT_OK;
}
