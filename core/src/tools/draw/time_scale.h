/* Fits generated runs to the timers of a custom protocol. A run is generated for timeouts of RUN_TIME_SCALE_NS. Its
 * seed then samples one of the protocol's time scales (pilot.h), and all generated times are multiplied to fit it.
 *
 * Faults, think times, timeouts, a generated detector's intervals, and a named workload's time_limit, rate and
 * request_timeout follow the seed's scale. A given time_limit allows only scales up to a tenth of it. Faults go on for
 * about 30 times the scale. With a user's plan, timers are measured only for an `eventually` or `leads_to` without
 * `settle`. A given `settle` keeps `recovery` from growing.
 *
 * 1. A time that the user gave never changes. Nor does a delay of a protocol that needs synchrony.
 * 2. Links become slower only by a fault of the plan, so they are fast again when liveness is checked.
 * 3. The recovery has one scale in all seeds, because a slow protocol recovers slowly from short faults too.
 * 4. A scaled run has plain times, so replay and shrinking know nothing of this file. */
#pragma once

#include "tools/run/spec.h"

#define TIME_SCALES_MAX 9
#define TIME_SCALE_UNITS_MIN 10 /* a scale is used only if the time for faults is so many times as long */

struct time_scales {
    struct time_scale {
        int64_t ns;
        double weight;      /* in proportion to its share of the seeds */
    } all[TIME_SCALES_MAX]; /* ascending */
    size_t count;           /* 0: nothing is scaled */
    int64_t links;          /* ns: the largest scale for the usual delay of links, which the fastest timer must bear */
    int64_t recovery;       /* ns */
    uint64_t did;           /* what nodes did in the pilot runs: the bits of step_done.did */
};

/* The scale of a seed whose faults must end within limit_ns. */
int64_t time_scale_sample(const struct time_scales *scales, uint64_t seed, int64_t limit_ns);
/* Generates the seed's run at one of request->scales. */
void time_scale_draw(struct run_spec *spec, const struct draw_request *request, uint64_t seed);
/* Scales the run's plan, which must not be the user's, and all other times that the request leaves open. */
void time_scale_apply(struct run_spec *spec, const struct draw_request *request, int64_t scale_ns);
/* Whether the run's faults are the user's: a plan, or a nemesis. Then only its recovery is scaled, and its clients'
 * timeouts if the hardware is slow. */
bool time_scale_is_fixed(const struct run_spec *spec, const struct draw_request *request);
