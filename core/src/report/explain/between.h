/* Adds what a reader needs to see that two events contradict each other, and how it came to them. */
#pragma once

#include "report/explain/explain.h"

/* x has both events and their quorums. index: the log entry that they are about, or 0. */
void explain_between(const struct trace *t, uint64_t index, struct explanation *x);
