/* A transaction anomaly as a picture: a bar for each transaction, time to the right, and an arrow to each from the
 * transaction that precedes it. The reasons are listed below, by the numbers of their arrows. Self-contained SVG, in
 * the colours of diagram.h. */
#pragma once

#include "base/memory.h"
#include "check/transactions/transactions.h"

#define ANOMALY_DRAWN_MAX 32 /* transactions; a larger anomaly is not drawn */

void anomaly_svg(const struct history *h, const struct anomaly_case *a, struct buffer *out);
