/* Names the messages of a broadcast as its checkers do: "message 2 of n1" is the second one that n1 has broadcast. */
#pragma once

#include "report/explain/explain.h"

/* As explain_event, for the events of a run in their order. broadcasts: collects them; it is empty at first. */
void explain_next_event(struct buffer *broadcasts, const qrt_event *e, char *out, size_t size);
/* Names the messages in an explanation. They keep their hashes if the trace has forgotten its beginning. */
void explain_broadcasts(const struct trace *t, struct explanation *x);
