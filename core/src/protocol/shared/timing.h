/* Timing options shared by two protocols whose followers keep a leader as long as they hear from it. */
#pragma once

#include "base/status.h"
#include "option/option.h"

/* Two rows of a protocol's options. */
/* clang-format off */
#define TIMING_OPTIONS(type, help) \
    {"election_timeout", OPTION_DURATION, offsetof(type, election_timeout), 0.001, 3600, "150ms", NULL, help, NULL, "election_spread", .change = OPTION_MAY_CHANGE}, \
    {"election_spread", OPTION_DURATION, offsetof(type, election_spread), 0, 3600, "0", NULL, \
     "the random time that is added to election_timeout is below this; 0: below election_timeout", .change = OPTION_MAY_CHANGE}
/* clang-format on */

/* Checks the heartbeat interval against the election timeout, both in ns. An interval of at least the timeout is an
 * error. The protocols cap a shorter interval at half the timeout. */
static inline qrt_status timing_fits(int64_t heartbeat, int64_t timeout, struct error *e) {
    if (heartbeat < timeout) return QRT_OK;
    return error_set(
        e, QRT_ERANGE,
        "heartbeat_interval must be below election_timeout: with %.6g s and %.6g s the others would ask for "
        "an election before the first heartbeat is due; a fifth of the timeout is usual",
        (double)heartbeat / 1e9, (double)timeout / 1e9);
}
