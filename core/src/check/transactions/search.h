/* Whether the operations of a key-value store and its transactions are strictly serializable, by a search for their
 * order (Wing and Gong 1993, with Lowe's memoisation of states). Values may repeat, and keys may be deleted or appended
 * to. It can take exponential time, so it is for histories that transactions_check cannot judge. Every key is absent at
 * first. */
#pragma once

#include "check/verdict.h"
#include "record/history/history.h"

#define SEARCH_STATES_MAX 1000000 /* in addition to one per operation; beyond that the verdict is unknown */

struct searched {
    enum verdict verdict;
    size_t unfit;            /* violated: the operation that no order explains */
    size_t operations, keys; /* the answered operations that took part, and all keys */
};

struct searched transactions_search(const struct history *h);
