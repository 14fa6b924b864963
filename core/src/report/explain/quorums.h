/* Finds the quorums of two contradicting events, and the nodes in both: those that voted for both leaders, that
 * acknowledged an entry and voted for a leader without it, or that accepted one ballot and promised the next. */
#pragma once

#include "report/explain/explain.h"

/* Fills in quorums, shared, joins and members, where both quorums are known. */
void explain_quorums(const struct trace *t, const qrt_event *bad, const qrt_event *against, struct explanation *x);
