/* Records that are numbered from 1, looked up by number, and forgotten one by one. They are stored in pages, and a page
 * is freed when all its records are forgotten. So memory use depends on the live records, not on how many there have
 * been. */
#pragma once

#include <stdint.h>

#include "base/array.h"

#define LEDGER_PAGE 256u

struct ledger {
    size_t record;       /* bytes per record; the other fields start at zero */
    ARRAY(void *) pages; /* a NULL page: all its records are forgotten */
    uint64_t last;       /* number of the newest record; 0: no record yet */
};

uint64_t ledger_add(struct ledger *l, const void *record); /* its number */
/* Valid until the next ledger_forget; NULL: unknown or forgotten. */
void *ledger_at(const struct ledger *l, uint64_t number);
void ledger_forget(struct ledger *l, uint64_t number); /* the caller first frees what the record owns */
/* Adds forgotten records until the newest has that number. blank: any record. */
void ledger_skip(struct ledger *l, uint64_t last, const void *blank);
/* For loops over live records: the next number, skipping pages that are wholly forgotten. */
uint64_t ledger_next(const struct ledger *l, uint64_t number);
void ledger_clone(struct ledger *to, const struct ledger *from);
void ledger_free(struct ledger *l);
