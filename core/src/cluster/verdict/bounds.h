/* Finds in the trace of a run where it broke the assumptions of a protocol that needs bounded delays. A busy
 * machine, a long pause or a planned fault can break them, and a violation is then not the protocol's fault. The
 * verdict does not change, as in a campaign beyond the fault model; the report says which assumption was broken
 * first, how, and when.
 *
 * Monitored are: the time from sending a message between nodes to the step that receives it, including a write that
 * begins in that step; timers that fired late (nodes report them, runtime.h); messages lost to a full queue or a
 * missing link; and faults beyond the model (assumption.h). Two delays that break a bound only together are not
 * detected. */
#pragma once

#include "cluster/verdict/assumption.h"
#include "record/trace/trace.h"

struct bounds;

#define BOUNDS_TEXT_MAX 160

struct breach {
    int64_t at; /* ns; -1: no breach */
    const char *assumes;
    char how[BOUNDS_TEXT_MAX]; /* "delay bound 50 ms, n2 to n3 took 71 ms" */
};

/* The monitor passes events on to the checkers' sink. bound: ns, for a message and the write that it causes. */
struct bounds *bounds_new(const struct fault_model *model, uint16_t nodes, int64_t bound, struct trace_sink checkers);
void bounds_free(struct bounds *b);
struct trace_sink bounds_sink(struct bounds *b);
/* Reports that a node's timer fired `late` ns late. Delays within the bound are ignored. */
void bounds_late(struct bounds *b, uint16_t node, int64_t late, int64_t at);
/* Instead of the sink: shows it the events of a whole trace that it has not read yet. */
void bounds_read(struct bounds *b, const struct trace *t);
/* faults: those of plans count too. Their events do not tell a loss of 0 from a real one, so the caller must know. */
const struct breach *bounds_first(const struct bounds *b, bool faults);
