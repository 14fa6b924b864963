/* The runtimes of this build. */
#include "runtime/runtime.h"

const struct runtime_class *runtime_find(enum runtime_kind kind) {
    if (kind == RUNTIME_SIM) return &sim_class;
#ifdef QRT_HAVE_LIVE
    if (kind == RUNTIME_LIVE) return &live_class;
#endif
    return NULL;
}
