/* See timeout_advice.c. */
#pragma once

#include "cluster/cluster.h"

/* False where it fits, or where the protocol has no such timeout, or the trace too few messages. */
bool timeout_advice_note(const struct cluster *c, const struct trace *t, char *text, size_t size);
