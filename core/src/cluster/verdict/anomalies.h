/* Completes what explain_operation says of a violation by transactions. */
#pragma once

#include "check/transactions/transactions.h"
#include "report/explain/explain.h"

/* If the worst finding is a cycle: adds the order that each of its reasons demands, and when its transactions ran. */
void explain_cycle(const struct trace *t, const struct history *h, const struct transactions_result *r,
                   struct explanation *x);
/* Adds the transfer of which the read `audit` saw only one half, if there is such a transfer. */
void explain_audit(const struct trace *t, const struct history *h, size_t audit, struct explanation *x);
