/* Repair lets a damaged store continue with its sound part, marked as damaged; see repair.c. */
#pragma once

#include "store/checkpoint.h"
#include "store/root.h"

struct repair {
    struct disk *disk; /* the store's */
    struct store_identity id;
    struct root root;        /* as it was found */
    const uint64_t *numbers; /* of log files, ascending */
    size_t count;
    const struct checkpoint_file *checkpoints;
    size_t checkpoint_count;
    bool whole; /* the whole log is unusable: its base checkpoint is damaged, or earlier files are missing */
    const struct error *why; /* the damage that opening found */
};

/* Makes the folder openable again. Before any other change, it marks the root as ROOT_DAMAGED. After a crash, another
 * call continues the repair. */
qrt_status store_repair(const struct repair *r, struct error *e);
