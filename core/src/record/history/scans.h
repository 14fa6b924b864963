/* The scans of a run's clients, as EDN. The operation's key is the lower bound.
 *
 *   value    {:end "b" :limit 10}       each may be nil
 *   result   [["a/1" "x"] ["a/2" "y"]]
 *            [:digest 2 "a/2" 4711]     instead of the pairs: their number, the last key, the xor of scan_pair_hash
 *
 * A result ends with :more if it is only a first page, as a workload's may be.
 *
 * Once a history has 4 MiB of keys and values, it keeps only the digest of each scan above 1 KiB. If such a scan is
 * stale, read-committed is unknown. */
#pragma once

#include "record/history/edn.h"
#include "record/history/history.h"

void scan_print_request(struct buffer *out, struct bytes end, struct bytes limit); /* empty: there is no such bound */
/* pairs: keys and values as read_bytes reads them. In a large history, a large result becomes a digest. */
void scan_print_result(struct buffer *out, const struct history *h, struct bytes pairs, bool cut);
uint64_t scan_key_hash(struct bytes key);
uint64_t scan_pair_hash(uint64_t key_hash, uint64_t value_hash, uint64_t length); /* of the value's struct rolling */

bool scan_is_recorded(const struct history_operation *op); /* in this form; other tools' scans have others */

struct scan_reader {
    struct bytes end; /* NULL data: there is no upper bound */
    int64_t limit;
    struct bytes key, value; /* of the last pair */
    /* These are final when scan_reader_next has returned false. */
    int64_t count, hash;
    bool digest, cut, malformed;

    struct edn_reader pairs;
    struct buffer texts[3];
};

void scan_reader_open(struct scan_reader *s, const struct history_operation *answered);
bool scan_reader_next(struct scan_reader *s);
void scan_reader_free(struct scan_reader *s);
