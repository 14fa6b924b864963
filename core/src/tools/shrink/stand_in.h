/* A state machine that takes any command, and has no state. It replaces a user's machine, which is much slower, in trials
 * whose failure does not depend on what the commands do. */
#pragma once

#include "machine/machine.h"

extern const struct machine_class stand_in;
