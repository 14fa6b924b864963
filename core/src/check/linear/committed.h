/* Checks stale reads. They promise no order, only a value that the key once had. A history refutes that if no client
 * had written the value by then, or if all its writers certainly failed. Transactions count as writers. */
#pragma once

#include "check/verdict.h"
#include "record/history/history.h"

#define READ_COMMITTED "read-committed"
#define READ_COMMITTED_SAYS "a stale read returns a value that was once committed"
#define READ_COMMITTED_UNIT "stale read(s)"

struct committed {
    size_t reads;   /* that were judged; 0: no stale read returned a value */
    size_t bad;     /* the first violating read, or SIZE_MAX */
    char text[256]; /* the violation; without one, why the verdict is unknown, or "" */
};

void committed_judge(const struct history *h, struct committed *c);
