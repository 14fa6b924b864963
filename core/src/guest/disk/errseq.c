/* Which syncs report that data was dropped, after Linux's errseq (Documentation/core-api/errseq.rst, lib/errseq.c).
 *
 * Each file counts its errors, and the disk counts those of all files for syncfs. Each open file description, here an
 * opening, has a cursor in both counters. A sync fails if its cursor lags, and then moves it to the counter.
 *
 * Invariants
 *  1. No cursor is ahead of its counter.
 *  2. A new cursor lags exactly if no sync has reported the last error.
 *
 * An unreported error survives a kill, but not a power cut. A descriptor has no cursor if it is of a directory or a host's
 * file, if it was opened under an inotify watch, or if TMPDIR is on NFS or FUSE or has no hard links. */
#include "base/check.h"
#include "guest/disk/inode.h"

struct cursors {
    uint32_t file, disk;
};

static uint32_t new_cursor(const struct errseq *errors) {
    return errors->reported ? errors->count : 0;
}

size_t errseq_open(struct node_disk *d, const struct inode *file) {
    return array_push(&d->cursors, (struct cursors){new_cursor(&file->errors), new_cursor(&d->errors)}) + 1;
}

void errseq_add(struct node_disk *d, struct inode *file) {
    if (inode_is_in_memory(file)) return;
    file->errors = (struct errseq){file->errors.count + 1, false};
    d->errors = (struct errseq){d->errors.count + 1, false};
}

void errseq_report(struct node_disk *d, struct sync *sync, struct opening through) {
    if (!through.inode || inode_is_in_memory(through.inode)) return;
    struct errseq *errors = sync->inode ? &through.inode->errors : &d->errors;
    uint32_t guessed = new_cursor(errors);
    uint32_t *cursor = &guessed;
    CHECK(through.number <= d->cursors.count);
    if (through.number)
        cursor = sync->inode ? &d->cursors.at[through.number - 1].file : &d->cursors.at[through.number - 1].disk;
    else if (errors->reported && !sync->failed)
        gap_note(d, GAP_CURSOR, through.inode);
    CHECK(*cursor <= errors->count);
    if (*cursor == errors->count) return;
    *cursor = errors->count;
    errors->reported = sync->failed = true;
}

void errseq_crash(struct node_disk *d, bool power_cut) {
    d->cursors.count = 0;
    if (!power_cut) return;
    d->errors = (struct errseq){0};
    for (size_t i = 0; i < d->inodes.count; i++) d->inodes.at[i]->errors = d->errors;
}
