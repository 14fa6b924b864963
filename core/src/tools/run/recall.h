/* How a run of a user's code is replayed, given the code that its binding has found.
 *
 * Rules
 *  1. The traces are compared, unless traced code has changed, or an argument replaces such code or a claim.
 *  2. Unchanged code gets its saved settings. Changed code keeps its present ones, because they may be the fix.
 *  3. If a setting still differs then, the result has the caveat `other-settings`.
 *  4. A saved violation is not missed in the replay if an argument has replaced its function.
 *  5. The run then records the code and the settings that it uses, so that a run which is made from it belongs to them.
 *  6. It also says whether the code is known to be unchanged, for a run of another release (divergence.h). */
#pragma once

#include "base/json.h"

/* The answer of qrt_run_recall in quorate.h, as a new reference. It changes `run`. */
json_t *recall_decide(json_t *run, const json_t *found);
