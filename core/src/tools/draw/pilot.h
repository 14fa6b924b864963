/* Finds the time scales (time_scale.h) of a custom protocol, by short pilot runs that record the timers it sets.
 *
 * The first pilot has the usual scale. A longer timer adds a pilot at its own scale, which may show more timers, and
 * measures how many events that scale costs. A pilot has requests, a partition and restarts, and checks nothing.
 *
 * If pilots get answers only at a longer scale, no seed uses the usual one, which would leave nothing to check.
 *
 * 1. The scales depend only on the protocol and the request, so all parts of a campaign find the same ones.
 * 2. A timer keeps the duration that it had in the first pilot that set it. Otherwise a timer with exponential backoff
 *    would grow with each pilot.
 * 3. A costly scale gets fewer seeds, so each scale adds a bounded amount of work to a campaign.
 * 4. Slow links or disks in the request's options set the shortest scale, whatever it costs. */
#pragma once

#include "tools/draw/time_scale.h"

#define PILOT_TIMER_LONG_NS (3 * RUN_TIME_SCALE_NS) /* the usual scale fits shorter timers */

struct pilot_log {
    json_t *timers;     /* see user/timer_log.h */
    json_t *broadcasts; /* an array: the kinds of the messages that a node has sent to several nodes at once */
};

/* Calls the protocol's code, and fills the empty log. */
struct time_scales pilot_scales(const struct draw_request *request, struct pilot_log log);
int64_t pilot_hardware_scale(const struct draw_request *request); /* see 4. */
/* By which factor a time limit for one seed must grow, to allow for the most costly scale. */
int64_t pilot_effort(const struct time_scales *scales);
/* The scale of a plan that is generated without a campaign. It too may call the protocol's code. */
int64_t pilot_plan_scale(const struct protocol *p, uint16_t nodes, uint64_t seed, int64_t duration_ns);
