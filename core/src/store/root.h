/* The root file says which cluster and node own a data folder (in its head) and how the store began. It is one sector,
 * replaced as a whole. */
#pragma once

#include "store/record.h"

#define ROOT "root"
#define ROOT_TEMPORARY "root.new"

enum root_begin { ROOT_FORMATTED = 1, ROOT_WIPED = 2, ROOT_DAMAGED = 3 }; /* on disk */

struct root {
    enum root_begin begin;
    /* With ROOT_DAMAGED: the commit with which the log continues after the loss, the last commit that a sound
     * checkpoint covered then (0: no checkpoint), and a description of the loss. */
    uint64_t commit, covered;
    char text[STORE_DAMAGE_MAX];
};

/* Durable when it returns; a crash in the middle leaves the root that was there. */
qrt_status root_write(struct disk *disk, struct store_identity id, const struct root *root, struct error *e);
qrt_status root_read(struct disk *disk, struct store_identity id, struct root *root, struct error *e);
/* Reads the store's identity from its root, which must be sound. */
qrt_status root_whose(struct disk *disk, struct store_identity *id, struct error *e);
