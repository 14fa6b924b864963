/* Whether the history of a key-value store, with single operations and transactions, is strictly serializable. This is
 * the history of a cluster's clients. Lists and registers must share no key, so that each kind is judged by itself: by
 * dependencies (transactions.h) if every write has a new value, and registers otherwise by a search (search.h). */
#pragma once

#include "check/transactions/transactions.h"

/* Whether the history is one of these: its keys and values are strings, and it does more than append to lists. */
bool store_recognises(const struct history *h);
bool store_knows_transaction(const struct history_operation *op);
void store_violate(struct transactions_result *out, size_t operation, const char *why); /* no order explains it */
/* inherited: keys had unknown values at first. What cannot be judged is unknown, and the note says why. A violation
 * that the search found is a no-order of the one operation that no order explains. QRT_MORE as for
 * transactions_check. */
qrt_status store_check(const struct history *h, bool inherited, struct transactions_result *out);
