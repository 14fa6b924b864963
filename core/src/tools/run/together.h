/* What the nodes of a run have done together. A decision that only one node makes cannot disagree with another. */
#pragma once

#include "record/trace/trace.h"

struct together {
    bool talked;        /* a node has sent another node a message of the protocol */
    uint64_t decisions; /* in instances that two nodes or more have decided */
};

struct together together_in(const struct trace *t);
/* Whether a node sends a message to a node in this event. Those of the library's failure detectors do not count. */
bool together_sends(const qrt_event *e);
