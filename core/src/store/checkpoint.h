/* Checkpoint files. Each is written under a temporary name, synced and renamed, and then the folder is synced.
 *
 *   checkpoint-<group>-<index>-l   made from this node's log: the previous checkpoint and the log can replace it
 *   checkpoint-<group>-<index>-s   stand-alone (it came from a peer): nothing on this disk can replace it
 *
 * The kind is part of the name because it must be known even when the content is damaged. */
#pragma once

#include "store/record.h"

enum { CHECKPOINT_NAME_SIZE = 64 };
#define CHECKPOINT_TEMPORARY "checkpoint.new"

struct checkpoint_file {
    uint64_t index;
    uint64_t commit; /* the last commit of the log when it was saved; 0 until it was read */
    uint16_t group;
    bool from_log, damaged;
};

struct checkpoint_loaded {
    uint64_t index, term, commit;
    uint16_t group;
    struct buffer meta;
    struct blob *blob;
};

bool checkpoint_parse(const char *name, struct checkpoint_file *f);
void checkpoint_name(char name[CHECKPOINT_NAME_SIZE], const struct checkpoint_file *f);
qrt_status checkpoint_write(struct disk *disk, struct store_identity id, const struct store_checkpoint *c,
                            uint64_t commit, struct error *e);
/* The file's first bytes, head and meta, appended to `front`; the blob follows them. */
void checkpoint_front(struct buffer *front, struct store_identity id, const struct store_checkpoint *c,
                      uint64_t commit);
/* loaded is untouched unless the file is sound. */
qrt_status checkpoint_read(struct disk *disk, struct store_identity id, const struct checkpoint_file *f,
                           struct checkpoint_loaded *loaded, struct error *e);
void checkpoint_drop(struct checkpoint_loaded *loaded);
/* A view of a loaded checkpoint, valid until that is dropped. */
static inline struct store_checkpoint checkpoint_content(const struct checkpoint_loaded *l) {
    return (struct store_checkpoint){l->group, l->index, l->term, bytes_of(l->meta.data, l->meta.size), l->blob, false};
}
/* Only checks that the file is sound, and sets *commit if it is. */
qrt_status checkpoint_check(struct disk *disk, struct store_identity id, const struct checkpoint_file *f,
                            uint64_t *commit, struct error *e);
/* Like checkpoint_read, for a copy of the file in memory. It may be from any node, whose identity is returned in id. */
qrt_status checkpoint_copied(struct bytes file, const struct checkpoint_file *f, struct store_identity *id,
                             struct checkpoint_loaded *loaded, struct error *e);
