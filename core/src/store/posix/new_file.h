/* Writes a whole new file durably on a background thread, so that the caller can continue. The file is written under a
 * temporary name, synced and renamed, and then the folder is synced. The thread also produces the content, and removes
 * the file that the new one supersedes, because freeing 64 MiB takes 20 to 30 ms.
 *
 * A crash at any point leaves either the old file of that name or the complete new one. A write that fails or is
 * abandoned removes the temporary file, to free its blocks.
 *
 * The thread syncs piece by piece, so that a concurrent sync of another file waits for only one piece. */
#pragma once

#include <pthread.h>
#include <stdatomic.h>

#include "store/disk.h"

enum { NEW_FILE_NAME_SIZE = 64 };

struct new_file { /* a file that is being written; all zero: idle */
    struct disk_file file;
    char made[NEW_FILE_NAME_SIZE], name[NEW_FILE_NAME_SIZE], gone[NEW_FILE_NAME_SIZE];
    struct bytes parts[DISK_PARTS];
    int folder;
    bool begun, threaded;
    pthread_t thread;
    atomic_bool unwanted, ended;
    /* Owned by the thread until it has ended. */
    const char *failed; /* the operation that failed; NULL: success */
    int number;         /* errno */
    bool sync_failed;
};

/* Starts to write into that folder, whose descriptor the caller keeps. No other write may be in progress. If no thread
 * can be started, the file is written within this call. */
void new_file_begin(struct new_file *n, int folder, const struct disk_file *file);
static inline bool new_file_ended(struct new_file *n) {
    return atomic_load_explicit(&n->ended, memory_order_acquire);
}
/* Waits for the end. `failed`, `number` and `sync_failed` then say how it went. */
void new_file_take(struct new_file *n);
/* Ends the write early, whatever its result. Does nothing if no write is in progress. */
void new_file_abandon(struct new_file *n);
