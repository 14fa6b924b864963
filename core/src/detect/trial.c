/* See trial.h. */
#include "detect/trial.h"

#include <stdlib.h>
#include <string.h>

#include "base/order.h"
#include "base/statistics.h"
#include "detect/network.h"

#define IN_FLIGHT_GAPS 3 /* a heartbeat may be in flight for this many mean gaps, or for a second */
#define ANCHORS 8        /* the first arrivals, of which the timeliest tells the detector's own numbering */

static double in_seconds(int64_t ns) {
    return (double)ns / 1e9;
}

/* ---- input that cannot show a quality ---- */

static qrt_status check_kind(const struct detector *d, const struct detector_trial *t, struct error *e) {
    if (d->kind == DETECTOR_POLLING)
        return error_set(e, QRT_EINVAL,
                         "a polling detector cannot be measured on arrivals: it suspects a peer only after a ping, and "
                         "arrivals do not show the pings; measure a timeout detector, or sweep a cluster with "
                         "detector=polling");
    if (d->kind == DETECTOR_MIXTURE)
        return error_set(e, QRT_EINVAL,
                         "a mixture detector cannot be measured on arrivals: it observes vectors; record its "
                         "suspicions, and give them to measure_opinions");
    if (d->kind == DETECTOR_THRESHOLD && (!t->samples || t->crash_count))
        return error_set(e, QRT_EINVAL,
                         "a threshold detector cannot be measured on arrivals alone: it observes samples, and ignores "
                         "silence; give the samples to measure, as `values`");
    return QRT_OK;
}

static qrt_status check_arrivals(const struct detector_trial *t, struct error *e) {
    if (!t->count) return error_set(e, QRT_EINVAL, "there are no arrivals to measure a detector on");
    for (size_t i = 0; i < t->count; i++) {
        if (t->times[i] < DETECTOR_TIME_MIN || t->times[i] > DETECTOR_TIME_MAX)
            return error_set(e, QRT_ERANGE,
                             "a time of %g s is outside the range that can be measured; if it has another unit, give "
                             "the unit: unit=\"ms\"",
                             in_seconds(t->times[i]));
        if (i && t->times[i] < t->times[i - 1])
            return error_set(e, QRT_EINVAL, "time runs backwards: %.9f s comes after %.9f s; sort the arrivals by time",
                             in_seconds(t->times[i]), in_seconds(t->times[i - 1]));
    }
    return QRT_OK;
}

static qrt_status check_window(const struct detector_trial *t, struct error *e) {
    int64_t first = t->times[0], last = t->times[t->count - 1];
    if (t->begin < DETECTOR_TIME_MIN || t->end > DETECTOR_TIME_MAX)
        return error_set(e, QRT_ERANGE,
                         "the measurement from %g s to %g s is outside the range that can be measured; give its times "
                         "in the unit of the arrivals",
                         in_seconds(t->begin), in_seconds(t->end));
    if (t->begin > first || t->end < last)
        return error_set(e, QRT_EINVAL,
                         "the measurement lasts from %.12g s to %.12g s, but the arrivals from %.12g s to %.12g s: "
                         "leave out the arrivals outside it, or measure for longer",
                         in_seconds(t->begin), in_seconds(t->end), in_seconds(first), in_seconds(last));
    return QRT_OK;
}

/* In seconds. A single arrival gets the default interval of detectors. */
static double mean_gap(const struct detector_trial *t) {
    return t->count > 1 ? in_seconds(t->times[t->count - 1] - t->times[0]) / (double)(t->count - 1) : 1;
}

static double longest_gap(const struct detector_trial *t) {
    int64_t longest = 0;
    for (size_t i = 1; i < t->count; i++)
        if (t->times[i] - t->times[i - 1] > longest) longest = t->times[i] - t->times[i - 1];
    return in_seconds(longest);
}

/* silence: the seconds after the last arrival in which the peer may still have been up. */
static qrt_status check_covered(const struct detector_trial *t, int64_t crash, double silence, struct error *e) {
    int64_t first = t->times[0], last = t->times[t->count - 1];
    if (crash < first)
        return error_set(e, QRT_ERANGE,
                         "the crash, at %.12g s, comes before the first arrival, at %.12g s: the detector has not "
                         "heard the peer yet; choose a later crash",
                         in_seconds(crash), in_seconds(first));
    if (crash > last && (crash > DETECTOR_TIME_MAX || in_seconds(crash - last) > silence))
        return error_set(e, QRT_ERANGE,
                         "the crash, at %.12g s, comes too long after the last arrival, at %.12g s: the silence before "
                         "it would shorten the detection time; choose an earlier crash, or give more arrivals",
                         in_seconds(crash), in_seconds(last));
    return QRT_OK;
}

/* A threshold's samples go on after the failure that they are to show. Heartbeats end with the crash, but the last ones
 * may have been lost, or may still be in flight. */
static qrt_status check_crash(const struct detector *d, const struct detector_trial *t, struct error *e) {
    if (t->crash_count) return error_set(e, QRT_EINVAL, "give the peer's crash or hypothetical crashes, not both");
    if (t->crash < t->begin || t->crash > t->end)
        return error_set(e, QRT_ERANGE,
                         "the crash, at %.12g s, is outside the measurement, which lasts from %.12g s to %.12g s: "
                         "measure for longer, or leave out the crash",
                         in_seconds(t->crash), in_seconds(t->begin), in_seconds(t->end));
    if (d->kind == DETECTOR_THRESHOLD) return QRT_OK;
    double after = in_seconds(t->times[t->count - 1] - t->crash);
    if (after > 1 && after > IN_FLIGHT_GAPS * mean_gap(t))
        return error_set(e, QRT_ERANGE,
                         "a heartbeat arrives %.12g s after the crash, but a crashed peer sends none: leave out the "
                         "arrivals after the crash, or give it to compare_detectors, which cuts them off",
                         after);
    return after > 0 ? QRT_OK : check_covered(t, t->crash, longest_gap(t) + mean_gap(t), e);
}

static qrt_status check_trial(const struct detector *d, const struct detector_trial *t, struct error *e) {
    qrt_status status = check_window(t, e);
    if (!status && t->crash != DETECTOR_NEVER) status = check_crash(d, t, e);
    for (size_t i = 0; !status && i < t->crash_count; i++) status = check_covered(t, t->crashes[i], mean_gap(t), e);
    for (size_t i = 0; !status && t->numbers && detector_numbered(d->kind) && i < t->count; i++)
        if (__builtin_isnan(t->numbers[i]))
            status = error_set(e, QRT_EINVAL,
                               "the heartbeat at %.12g s has NaN as its number: give the numbers of all, or of none",
                               in_seconds(t->times[i]));
    return status;
}

/* ---- the measurement ---- */

/* A detector guesses a number from one arrival, and takes a late heartbeat for the next one. The whole schedule shows
 * the numbers better, or shows that they cannot be known. They are shifted to where the detector expects them. */
static qrt_status infer_numbers(const struct detector *d, const struct detector_trial *t, double *numbers,
                                struct error *e) {
    if (!heartbeat_numbers(t->times, t->count, numbers))
        return error_set(e, QRT_ERANGE,
                         "%s needs the heartbeats' sequence numbers, and the times do not show them: the delays vary "
                         "too much, or the sender keeps no schedule; give them as `numbers` (to measure: as `values`)",
                         detector_names[d->kind]);
    double shift = __builtin_inf();
    for (size_t i = 0; i < t->count && i < ANCHORS; i++) {
        double ahead = (double)detector_number_at(d, t->times[i]) - numbers[i];
        if (ahead < shift) shift = ahead;
    }
    for (size_t i = 0; i < t->count; i++)
        if (numbers[i] + shift < 0) shift = -numbers[i];
    for (size_t i = 0; i < t->count; i++) numbers[i] += shift;
    return QRT_OK;
}

static int by_crash_time(const void *a, const void *b) {
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return (x > y) - (x < y);
}

/* Runs the meter over all arrivals. detections: for each hypothetical crash, the seconds until the detector would
 * suspect the peer if no later heartbeat came. */
static qrt_status run_trial(struct meter *m, struct detector *d, const struct detector_trial *t, const double *values,
                            double *detections, struct error *e) {
    int64_t *crashes = mem_zero(t->crash_count + 1, sizeof *crashes);
    for (size_t i = 0; i < t->crash_count; i++) crashes[i] = t->crashes[i];
    sort_stable(crashes, t->crash_count, sizeof *crashes, by_crash_time);
    crashes[t->crash_count] = DETECTOR_NEVER;
    qrt_status status = QRT_OK;
    for (size_t i = 0, from = 0, to = 0; !status && i <= t->crash_count; i++, from = to) {
        while (to < t->count && t->times[to] <= crashes[i]) to++;
        status = meter_run(m, d, t->times + from, values ? values + from : NULL, to - from, e);
        if (i == t->crash_count) break;
        detections[i] = d->deadline == DETECTOR_NEVER ? __builtin_inf()
                        : d->deadline > crashes[i]    ? (double)((uint64_t)d->deadline - (uint64_t)crashes[i]) / 1e9
                                                      : 0;
    }
    free(crashes);
    return status ? status : meter_finish(m, d, t->end, e);
}

static qrt_status measure_trial(struct detector *d, const struct detector_trial *t, struct detector_trial_result *out,
                                struct error *e) {
    bool infers = detector_numbered(d->kind) && !t->numbers && t->count > 1;
    double *inferred = infers ? mem_zero(t->count, sizeof *inferred) : NULL;
    double *detections = mem_zero(t->crash_count + 1, sizeof *detections);
    const double *values = d->kind == DETECTOR_THRESHOLD ? t->samples : infers ? inferred : t->numbers;
    struct meter m;
    meter_begin(&m, t->begin, t->crash);
    qrt_status status = infers ? infer_numbers(d, t, inferred, e) : QRT_OK;
    if (!status) status = run_trial(&m, d, t, values, detections, e);
    if (!status) {
        *out = (struct detector_trial_result){.quality = meter_read(&m, t->end), .slowest = __builtin_nan("")};
        memcpy(out->advice, m.advice, sizeof out->advice);
    }
    if (!status && t->crash_count) {
        out->quality.detection = estimate_median(detections, t->crash_count).value;
        out->slowest = detections[t->crash_count - 1];
        out->quality.detected = out->slowest < __builtin_inf();
    }
    free(detections);
    free(inferred);
    return status;
}

qrt_status detector_measure(struct detector **d, struct detector_trial t, struct detector_trial_result *out,
                            struct error *e) {
    if (check_kind(*d, &t, e) || check_arrivals(&t, e)) return e->status;
    if (t.begin == TRIAL_DEFAULT) t.begin = t.times[0];
    if (t.end == TRIAL_DEFAULT) t.end = t.times[t.count - 1];
    if (check_trial(*d, &t, e)) return e->status;
    struct detector *fed = detector_clone(*d);
    qrt_status status = measure_trial(fed, &t, out, e);
    detector_free(status ? &fed : d);
    if (!status) *d = fed;
    return status;
}
