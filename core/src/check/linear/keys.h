/* The operations of a history, grouped by key. Internal to check/linear. */
#pragma once

#include "check/linear/partition.h"

struct part {            /* the operations on one key, and how far their check has come */
    size_t start, count; /* in numbers */
    bool decided;
    bool judged;            /* decided as ok or violated */
    bool zoned;             /* zones have been tried */
    bool hard;              /* its search has made little progress */
    bool followed;          /* the order of the log has been tried */
    struct partition *kept; /* its search, to be resumed in the next round */
};

/* The parts, in the order of their keys; the key 7 is another than "7". Fills `numbers`, which has room for all
 * operations; those of a part ascend. The caller frees the result. */
struct part *keys_group(const struct history *h, size_t *numbers, size_t *count);
