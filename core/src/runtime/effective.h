/* The kinds of faults that took effect in a run: one bit each in runtime_counts.effective. Set a bit where the fault
 * really hits a node or a message, and not where it is planned. */
#pragma once

#include "runtime/runtime.h"

enum effective {
    EFFECTIVE_CRASH,
    EFFECTIVE_RESTART,
    EFFECTIVE_PAUSE,
    EFFECTIVE_PARTITION,
    EFFECTIVE_LOSS,
    EFFECTIVE_DELAY,
    EFFECTIVE_REORDER,
    EFFECTIVE_DUPLICATE,
    EFFECTIVE_CORRUPT,
    EFFECTIVE_SKEW,
    EFFECTIVE_KINDS
};

static inline void effective_note(struct runtime_counts *counts, enum effective kind) {
    counts->effective |= 1u << kind;
}
