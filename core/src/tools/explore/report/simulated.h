/* Confirms a path of a search in the simulator, and writes it as a campaign's run file.
 *
 * The search has a driver, a network and disks of its own. The simulator shares none of them. So if it follows the path
 * and its checkers report the violation too, the violation is real.
 *
 * For liveness, the plan has the cycle three times, with the same draws. The file's `repeats_from` is the start of
 * the last one, `decided_by` is the deadline after it, and `stall` names a user's property. `until` ends the replay
 * of a custom protocol. A node is paused to keep its write unfinished. */
#pragma once

#include "check/verdicts.h"
#include "tools/explore/wanted.h"

/* Adds "violations" and "confirmed" to the report, and a line to its text. found: what must be violated. */
void simulated_report(const struct wanted *w, struct nodes *n, const struct stall *run, const struct verdicts *found,
                      json_t *report, struct buffer *text);
/* Only the file of the run; or a text that says why the simulator cannot follow it. */
json_t *simulated_run(const struct wanted *w, struct nodes *n, const struct stall *run);
