/* A backup holds the data of a running cluster by hand in one file. A new cluster can be started from it.
 *
 *   0       8         12     16      24
 *   | magic | version | size | check | metadata: JSON of `size` bytes | a node's checkpoint file (store/checkpoint.h) |
 *
 * The check covers the JSON; the checkpoint has its own checksums. The backup contains every write that was
 * acknowledged before it was requested. */
#pragma once

#include "deploy/deploy.h"
#include "machine/inventory.h"
#include "store/checkpoint.h"

struct backup { /* the metadata; about 10 KiB, so allocate it on the heap */
    char cluster[DEPLOY_NAME_MAX], made_by[24];
    struct fixed_options terms;
    uint64_t life; /* of the cluster: see struct standing */
    int64_t time;  /* seconds since 1970, by the requesting client's clock */
    uint16_t node; /* the node that wrote the checkpoint */
    struct checkpoint_file checkpoint;
    uint64_t size;                /* of its file */
    bool rewritten;               /* that node had warned that the replay of its log gave other data */
    bool own_restore;             /* the user's machine has its own restore() */
    char omitted[FIELD_LIST_MAX]; /* the fields of a user's machine that the checkpoint lacks */
};

/* Writes the metadata that the checkpoint's node reports: cluster, life, file, size and fixed options ("terms"). */
void backup_say(const struct backup *b, json_t *o);
bool backup_hear(const json_t *o, struct backup *b); /* false: the JSON is invalid */
/* Appends the part of the file that precedes the checkpoint. */
void backup_front(const struct backup *b, struct buffer *out);
/* Reads and checks the whole file. store: the identity of the store that wrote the checkpoint. Free `loaded` with
 * checkpoint_drop. */
qrt_status backup_read(const char *path, struct backup *b, struct store_identity *store,
                       struct checkpoint_loaded *loaded, struct error *e);
/* Describes a valid backup as JSON: a readable "text", and the single fields. */
qrt_status backup_tell(const char *path, struct buffer *out, struct error *e);

/* Creates the data folders of all nodes of that cluster file, each with the backup's data. out: as in backup_tell. */
qrt_status backup_restore(const struct deploy_file *f, const char *path, struct buffer *out, struct error *e);
