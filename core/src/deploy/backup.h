/* A backup: the data of a cluster by hand, taken while it runs, in one file; and a new cluster that begins with it.
 *
 *   0       8         12     16      24
 *   | magic | version | size | check | what it is: JSON of `size` bytes | a node's checkpoint, as its file was (store/checkpoint.h) |
 *
 * The check is over the JSON; the checkpoint has its own. All that was acknowledged before the backup was asked for is in it. */
#pragma once

#include "deploy/deploy.h"
#include "store/checkpoint.h"

struct backup { /* what it is. Some 10 KiB: from the heap */
    char cluster[DEPLOY_NAME_MAX], made_by[24];
    struct fixed_options terms;
    uint64_t life; /* of the cluster: struct standing */
    int64_t time;  /* s since 1970, by the clock of who asked for it */
    uint16_t node; /* whose checkpoint it is */
    struct checkpoint_file checkpoint;
    uint64_t size; /* of its file */
};

/* Of what it is that which the checkpoint's node says, too: cluster, life, file, size, terms. */
void backup_say(const struct backup *b, json_t *o);
bool backup_hear(const json_t *o, struct backup *b); /* false: it makes no sense */
/* What stands before the checkpoint, appended. */
void backup_front(const struct backup *b, struct buffer *out);
/* Reads and checks the whole file. store: whose data it was, as the checkpoint says; loaded: to be freed by checkpoint_drop. */
qrt_status backup_read(const char *path, struct backup *b, struct store_identity *store,
                       struct checkpoint_loaded *loaded, struct error *e);
/* What a sound backup holds, as JSON: "text" for people, and its parts. */
qrt_status backup_tell(const char *path, struct buffer *out, struct error *e);

/* Makes the data folders of all nodes of that cluster file, each with the backup's data; out: as of backup_tell. */
qrt_status backup_restore(const struct deploy_file *f, const char *path, struct buffer *out, struct error *e);
