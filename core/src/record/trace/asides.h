/* An aside is an event that only a sink sees, and only if it asks for that kind. The trace neither keeps nor hashes it,
 * so it changes no run. Its kind is above every qrt_kind. */
#pragma once

#include "record/trace/trace.h"

/* The node answers a linearizable read. index: its machine has applied so far; link: the time at which the read came. */
#define ASIDE_READ 63

#define KINDS_KEPT ((UINT64_C(1) << ASIDE_READ) - 2) /* every qrt_kind */

/* A sink that wants every event means those of the trace. */
static inline bool trace_wants_aside(const struct trace *t, uint8_t kind) {
    return t->sink.kinds >> kind & 1 && t->sink.kinds != UINT64_MAX;
}

/* The sink gets the number of the event before it. */
static inline void trace_aside(const struct trace *t, const qrt_event *e) {
    t->sink.event(t->sink.context, e, t->count - 1);
}
