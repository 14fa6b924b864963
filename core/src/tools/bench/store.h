/* Measures the durable log against the minimum that any log must do. The caller interleaves the two calls and divides
 * their times.
 *
 * Both work in one folder, which must be on a real disk: on tmpfs a sync costs nothing. The log is in its steady state:
 * checkpoints (which are timed with it) supersede old files, which are then overwritten. */
#pragma once

#include "store/store.h"

struct store_bench;

/* Makes the folder, or uses an empty one; NULL with the reason when it cannot. */
struct store_bench *store_bench_new(const char *folder, struct error *e);
/* Nanoseconds for `groups` group commits of group_size records of 128 bytes: append, flush. Negative on an error. */
int64_t store_bench_group(struct store_bench *b, uint32_t groups, uint32_t group_size, struct error *e);
/* The bare loop: one write of the same payload bytes, rounded up to blocks of 4 KiB, into a preallocated file
 * that holds zeros, and one fdatasync. */
int64_t store_bench_bare(struct store_bench *b, uint32_t groups, uint32_t group_size, struct error *e);
/* Closes a store and removes it, with its folder. */
void store_bench_remove(struct store **store, char *folder);
void store_bench_free(struct store_bench **b); /* removes what it made, the folder too */
