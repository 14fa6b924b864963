/* See timeout_advice.c. */
#pragma once

#include "cluster/cluster.h"

/* Writes advice if the election timeout is too short. False: it fits, the protocol has no such timeout, or the trace
 * has too few messages. */
bool timeout_advice_note(const struct cluster *c, const struct trace *t, char *text, size_t size);
