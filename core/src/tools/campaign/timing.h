/* What a campaign knows of its protocol's timing: the time scales of its seeds (tools/draw/pilot.h), and whether its
 * faults have outlasted the protocol's timers. */
#pragma once

#include "tools/draw/pilot.h"

struct timing {
    struct time_scales scales;
    struct pilot_log piloted;
    json_t *timers;        /* of all seeds: see user/timer_log.h */
    json_t *seeds;         /* how many have run at each scale; the key is the scale in ns */
    int64_t longest_fault; /* ns; 0: the campaign has not chosen the length of any fault */
    bool clock_read;       /* so the protocol may have timeouts that no timer shows */
};

void timing_init(struct timing *t);
void timing_free(struct timing *t);
void timing_enter(struct timing *t, const struct run_spec *spec, const struct draw_request *request);
/* For parts that run elsewhere. The campaign takes its scales from them. False: the part is malformed. */
json_t *timing_part(const struct timing *t);
bool timing_add(struct timing *t, json_t *part);
json_t *timing_scales(const struct timing *t); /* [{"scale": seconds, "seeds"}], ascending; NULL: nothing is scaled */
/* Writes a hint for stuck seeds. False: the deadlines of the recovery fit all timers. */
bool timing_explains_stuck(const struct timing *t, char text[ERROR_TEXT_MAX]);
/* Writes the warning of the longest timer that no fault has outlasted. False: there is no such timer. */
bool timing_warning(const struct timing *t, char text[ERROR_TEXT_MAX]);
/* Writes the warning of timeouts that are comparisons with a clock. False: it does not apply. */
bool timing_clock_warning(const struct timing *t, bool exam, char text[ERROR_TEXT_MAX]);
