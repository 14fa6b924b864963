/* A detector's quality on recorded arrivals, for qrt_detector_measure. `measure` and `compare_detectors` of every
 * language call that function. The meter computes the figures. This file refuses the input for which they would not
 * mean what their names say. */
#pragma once

#include "detect/meter.h"

#define TRIAL_DEFAULT INT64_MIN /* for `begin` and `end` */

struct detector_trial { /* see qrt_detector_measure */
    const int64_t *times;
    const double *numbers, *samples;
    size_t count;
    int64_t begin, end, crash;
    const int64_t *crashes;
    size_t crash_count;
};

struct detector_trial_result {
    struct meter_quality quality;
    double slowest; /* seconds; NaN without `crashes` */
    char advice[METER_ADVICE_MAX];
};

/* Replaces *d by a detector that has observed the arrivals. Refused input changes nothing. May set a warning. */
qrt_status detector_measure(struct detector **d, struct detector_trial t, struct detector_trial_result *out,
                            struct error *e);
