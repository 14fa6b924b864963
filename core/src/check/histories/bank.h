/* Why a read of all accounts has a wrong total. */
#pragma once

#include "record/history/history.h"

struct balance_change {
    struct bytes account; /* in the history's text */
    int64_t before, after;
};

struct half_transfer {
    size_t operation;
    size_t later; /* how many later transfers the read includes */
    struct balance_change seen, missed;
};

/* Finds the last transfer of which the read `audit` includes only one half. False: there is no such transfer. */
bool bank_find_half(const struct history *h, size_t audit, struct half_transfer *out);
