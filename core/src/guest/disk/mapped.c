/* Files that are mapped for shared writing. A store to a mapping is no call, so we find it afterwards: such a file has a
 * shadow copy, and each sector that differs from it goes to the undo log. That happens before a sync, a change of size
 * and a crash. Nothing else can tell when the store was made, so munmap, mremap and fork need no stop.
 *
 * Invariants
 *  1. The shadow has the contents as the undo log knows them, and zeros from the file's size on.
 *  2. A block that was always zeros takes no memory, and holes are not read. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "guest/disk/inode.h"

#define READ_BYTES (INT64_C(8) * BLOCK_BYTES)

struct shadow {
    struct shadow_block {
        int64_t start;
        uint8_t *bytes;
    } * blocks;
    size_t count, capacity;
    struct lookup by_start;
};

/* NULL: it has only zeros. */
static uint8_t *shadow_block_at(const struct shadow *s, int64_t start) {
    for (struct probe p = lookup_probe(&s->by_start, random_mix((uint64_t)start)); lookup_next(&p);)
        if (s->blocks[p.place].start == start) return s->blocks[p.place].bytes;
    return NULL;
}

static uint8_t *shadow_add_block(struct shadow *s, int64_t start) {
    s->blocks = mem_grow(s->blocks, &s->capacity, s->count + 1, sizeof *s->blocks);
    s->blocks[s->count] = (struct shadow_block){start, mem_zero(1, BLOCK_BYTES)};
    lookup_add(&s->by_start, random_mix((uint64_t)start), s->count);
    return s->blocks[s->count++].bytes;
}

/* Takes the file's bytes [from, to), which lie in one block. */
static void update_block(struct node_disk *d, struct inode *file, const uint8_t *now, int64_t from, int64_t to,
                         bool logged) {
    static const uint8_t zeros[BLOCK_BYTES];
    int64_t start = from - from % BLOCK_BYTES;
    uint8_t *old = shadow_block_at(file->shadow, start);
    if (memcmp(old ? old + (from - start) : zeros, now, (size_t)(to - from)) == 0) return;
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

void mapped_resize(struct node_disk *d, struct inode *file, int64_t size) {
    if (!file->shadow) return;
    if (size > file->size) {
        mapped_compare(d, file, file->size, size); /* the last sector, while it still has its old length */
        update_shadow(d, file, file->size, size, false);
        return;
    }
    for (size_t i = 0; i < file->shadow->count; i++) {
        const struct shadow_block *b = &file->shadow->blocks[i];
        int64_t kept = size > b->start ? least(size - b->start, BLOCK_BYTES) : 0;
        memset(b->bytes + kept, 0, (size_t)(BLOCK_BYTES - kept));
    }
}

void mapped_end(struct inode *file) {
    struct shadow *s = file->shadow;
    if (!s) return;
    for (size_t i = 0; i < s->count; i++) free(s->blocks[i].bytes);
    free(s->blocks);
    lookup_free(&s->by_start);
    free(s);
    file->shadow = NULL;
}
