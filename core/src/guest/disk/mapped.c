/* Files that are mapped for shared writing. A store to a mapping is no call, so we find it afterwards: such a file has a
 * shadow copy, and each sector that differs from it goes to the undo log. That happens before a sync, a change of size
 * and a crash. Nothing else can tell when the store was made, so munmap, mremap and fork need no stop.
 *
 * The write-back also compares in each period. It skips an idle file: no page table had any of its pages, and no page
 * fault has happened since, so nothing can have stored. The bits "referenced" would be no proof: reclaim clears them,
 * madvise and exit lose them, and a processor does not set them again while its TLB has the page.
 *
 * Invariants
 *  1. The shadow has the contents as the undo log knows them, and zeros from the file's size on.
 *  2. A block that was always zeros takes no memory, and holes are not read.
 *  3. Whether a comparison is skipped depends on the host, so a skipped one has the same effect as any other.
 *
 * A store that changes no byte is not noticed, so it does not save a block that a failed sync has dropped. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/array.h"
#include "guest/disk/inode.h"

#define READ_BYTES (INT64_C(8) * BLOCK_BYTES)
#define IDLE_BLOCKS_MIN 256 /* a smaller file is compared sooner than /proc is read */

struct shadow_block {
    int64_t start;
    uint8_t *bytes;
};

struct shadow {
    ARRAY(struct shadow_block) blocks;
    struct lookup by_start;
    bool changed;       /* since the last period */
    uint64_t unchanged; /* periods in which it was compared in vain */
    uint64_t faults;    /* see page_reports: at `idle_since`. 0: it is not idle */
    int64_t idle_since;
};

/* NULL: it has only zeros. */
static uint8_t *shadow_block_at(const struct shadow *s, int64_t start) {
    for (struct probe p = lookup_probe(&s->by_start, random_mix((uint64_t)start)); lookup_next(&p);)
        if (s->blocks.at[p.place].start == start) return s->blocks.at[p.place].bytes;
    return NULL;
}

static uint8_t *shadow_add_block(struct shadow *s, int64_t start) {
    lookup_add(&s->by_start, random_mix((uint64_t)start), s->blocks.count);
    array_push(&s->blocks, (struct shadow_block){start, mem_zero(1, BLOCK_BYTES)});
    return array_last(&s->blocks)->bytes;
}

/* Takes the file's bytes [from, to), which lie in one block. */
static void update_block(struct node_disk *d, struct inode *file, const uint8_t *now, int64_t from, int64_t to,
                         bool logged) {
    static const uint8_t zeros[BLOCK_BYTES];
    int64_t start = from - from % BLOCK_BYTES;
    uint8_t *old = shadow_block_at(file->shadow, start);
    if (memcmp(old ? old + (from - start) : zeros, now, (size_t)(to - from)) == 0) return;
    file->shadow->changed = true;
    if (!old) old = shadow_add_block(file->shadow, start);
    for (int64_t at = from; logged && at < to; at += SECTOR_BYTES) {
        int64_t end = least(at + SECTOR_BYTES, to);
        if (memcmp(old + (at - start), now + (at - from), (size_t)(end - at)) != 0)
            contents_changed(d, file, old + (at - start), at, end);
    }
    memcpy(old + (from - start), now, (size_t)(to - from));
}

static void update_data(struct node_disk *d, struct inode *file, int64_t from, int64_t to, bool logged) {
    uint8_t now[READ_BYTES];
    while (from < to) {
        int64_t first = from;
        int64_t end = least(from - from % BLOCK_BYTES + READ_BYTES, to);
        if (backing_check(d, pread(backing_file(d, file), now, (size_t)(end - from), from) == end - from)) return;
        for (int64_t next; from < end; from = next) {
            next = least(from - from % BLOCK_BYTES + BLOCK_BYTES, end);
            update_block(d, file, now + (from - first), from, next, logged);
        }
    }
}

/* Copies the bytes [start, end) to the shadow. logged: the undo log gets the sectors that differ. */
static void update_shadow(struct node_disk *d, struct inode *file, int64_t start, int64_t end, bool logged) {
    for (int64_t from, to = start; backing_next_data(backing_file(d, file), &from, &to, end);)
        update_data(d, file, from, to, logged);
}

void mapped_begin(struct node_disk *d, struct inode *file) {
    if (file->shadow) return;
    contents_notice(d, file);
    file->shadow = mem_zero(1, sizeof *file->shadow);
    update_shadow(d, file, 0, file->size, false);
    file->compared = disk_time(d);
}

void mapped_compare(struct node_disk *d, struct inode *file, int64_t from, int64_t to) {
    room_notice_stores(d, file, from, to);
    if (file->shadow) update_shadow(d, file, from - from % SECTOR_BYTES, least(to, file->size), true);
    if (!from && to >= file->size) file->compared = disk_time(d);
}

/* To unmap a file costs several comparisons. So it happens ever more rarely, unless it pays. */
static bool become_idle(struct node_disk *d, struct inode *file, const struct page_reports *pages, void *context) {
    struct shadow *s = file->shadow;
    if (s->changed || s->blocks.count < IDLE_BLOCKS_MIN || !pages->faults(context)) return false;
    if (!pages->resident(context, file)) return true;
    s->unchanged++;
    bool is_due = s->unchanged > 1 && !(s->unchanged & (s->unchanged - 1));
    return is_due && backing_unmap(d, file, file->size - file->size % BLOCK_BYTES);
}

/* A partial last page cannot be unmapped, so it is always compared. */
void mapped_compare_all(struct node_disk *d, struct inode *file, const struct page_reports *pages, void *context) {
    struct shadow *s = file->shadow;
    bool idle = s->faults && file->written < s->idle_since && s->faults == pages->faults(context);
    mapped_compare(d, file, idle ? file->size - file->size % BLOCK_BYTES : 0, INT64_MAX);
    file->compared = s->idle_since = disk_time(d);
    if (idle)
        s->unchanged /= 2;
    else
        s->faults = become_idle(d, file, pages, context) ? pages->faults(context) : 0;
    s->changed = false;
}

void mapped_resize(struct node_disk *d, struct inode *file, int64_t size) {
    if (!file->shadow) return;
    if (size > file->size) {
        mapped_compare(d, file, file->size, size); /* the last sector, while it still has its old length */
        update_shadow(d, file, file->size, size, false);
        return;
    }
    for (size_t i = 0; i < file->shadow->blocks.count; i++) {
        const struct shadow_block *b = &file->shadow->blocks.at[i];
        int64_t kept = size > b->start ? least(size - b->start, BLOCK_BYTES) : 0;
        memset(b->bytes + kept, 0, (size_t)(BLOCK_BYTES - kept));
    }
}

void mapped_end(struct inode *file) {
    struct shadow *s = file->shadow;
    if (!s) return;
    for (size_t i = 0; i < s->blocks.count; i++) free(s->blocks.at[i].bytes);
    array_free(&s->blocks);
    lookup_free(&s->by_start);
    free(s);
    file->shadow = NULL;
}
