/* Some properties are judged at the end of a run: progress, `eventually`, and what nodes owe. A run that stops early
 * gives them no evidence, whatever its nodes have done. Their evidence then has this reason in place of a unit. */
#pragma once

#include <string.h>

#include "check/evidence.h"

#define EVIDENCE_CUT_SHORT ((struct evidence){.unit = "a run that stops early, as at a violation, does not test it"})

static inline bool evidence_is_cut_short(struct evidence e) {
    return e.unit && !strcmp(e.unit, EVIDENCE_CUT_SHORT.unit);
}
