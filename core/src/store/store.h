/* The store: a write-ahead log and checkpoints of one node (all its groups) over a disk.
 *
 * A record is opaque bytes of one protocol instance, with the log index up to which it can be superseded by a
 * checkpoint. store_append buffers; store_flush writes and syncs everything buffered as one group commit. The
 * runtime decides when to flush (as soon as the previous flush has completed: records that arrive meanwhile
 * share the next one). */
#pragma once

#include "base/blob.h"
#include "store/disk.h"

struct store;

enum { STORE_DAMAGE_MAX = 384 }; /* bytes of store_damage's text, with its zero byte */

struct store_identity {
    uint64_t cluster_id;
    uint16_t node;
};

struct store_record {
    uint16_t group;
    uint64_t index, term;
    struct bytes data;
};

struct store_checkpoint {
    uint16_t group;
    uint64_t index, term;
    struct bytes meta;
    struct blob *blob;
    /* This store's log leads up to index: a snapshot of the node's own machine. False: it came from
     * elsewhere, so that an older checkpoint and the log cannot take its place when it is damaged. */
    bool from_log;
    /* It is stand-alone only so that log files can be removed; skipped on a full disk, as with from_log. */
    bool optional;
    /* It cannot be skipped, but the caller can try again. Without room, its save gives QRT_EFULL, leaves no file, and
     * does not stop the store. */
    bool may_wait;
};

/* Recovery hands out, for each group in ascending order, its newest sound checkpoint (if any) and then its
 * records in the order in which they were appended. Pointers live for the call. */
struct store_visitor {
    void (*checkpoint)(void *context, const struct store_checkpoint *c);
    void (*record)(void *context, const struct store_record *r);
    void *context;
};

/* Takes the disk, also when it fails. `format` true: the explicit first start; refuses a folder that already holds a
 * store. false: opens; an empty folder gives *wiped = true and a store that starts empty, and so do later openings
 * until its first record or checkpoint is durable: until then it holds no more than a wiped store. QRT_EFOREIGN,
 * QRT_ENEWER, QRT_ECORRUPT say which file and where; the folder is then left as it was. */
qrt_status store_open(struct store **out, struct disk *disk, struct store_identity identity, bool format, bool *wiped,
                      struct error *e);
/* The same for a node that can fetch lost data from its peers. QRT_ECORRUPT in the log or the checkpoints is repaired
 * (repair.c), and *damaged says that the store has lost some data. As with *wiped, later openings say so too, until a
 * new record is durable. The damaged files stay in the folder as damaged-... until the next repair. */
qrt_status store_open_repaired(struct store **out, struct disk *disk, struct store_identity identity, bool *wiped,
                               bool *damaged, struct error *e);
/* Opens a store only for store_visit. It fails where store_open would, and writes nothing. */
qrt_status store_open_unchanged(struct store **out, struct disk *disk, struct store_identity identity, struct error *e);
/* Describes what the last repair found, or returns "" if there was no repair. The store owns the text. */
const char *store_damage(const struct store *s);
/* Whether it has been wiped or damaged at some time. That is outside the log, so damage of the log does not take it. */
bool store_lost_data(const struct store *s);
/* Appends the names of the damaged checkpoints that opening has passed over. Other files hold the same data. */
void store_passed_over(const struct store *s, struct buffer *names);
/* A store without a disk, that keeps nothing: what is flushed is at once "durable" (benchmarks). */
struct store *store_memory_new(void);
/* The same for a replay: recovery calls `give`, which hands out what some other store had recovered. */
struct store *store_given_new(void (*give)(void *context, const struct store_visitor *visitor), void *context,
                              bool lost_data);
qrt_status store_recover(struct store *s, const struct store_visitor *visitor, struct error *e);
/* Like store_recover, but repeatable: inspects the content before a node starts from it. */
qrt_status store_visit(struct store *s, const struct store_visitor *visitor, struct error *e);
/* Marks the store, before its recovery, as having lost data that peers know it had. Until a new record is durable, it
 * opens as a damaged store, or as a wiped one if it is empty (*how: qrt_start). why: the text for store_damage. */
qrt_status store_mark(struct store *s, const char *why, uint8_t *how, struct error *e);
void store_append(struct store *s, const struct store_record *r);
bool store_stopped(const struct store *s); /* a write or sync has failed */
/* After an error nothing more is accepted: a failed sync is never retried, the node stops. store_write puts what is
 * buffered on the disk, unsynced; store_sync makes all that was written durable. The simulator calls them separately,
 * with the disk's latency and perhaps a crash between; store_flush is both in one. */
qrt_status store_write(struct store *s, struct error *e);
qrt_status store_sync(struct store *s, struct error *e);
qrt_status store_flush(struct store *s, struct error *e);
/* Writes a checkpoint file (write, sync, rename, sync the folder), then removes segments whose records of every group
 * are superseded, and all older checkpoints except one. Flushes first. A checkpoint of the node's own log (from_log)
 * that finds no room on the disk is left out and counted: the log is then kept, and holds the same information. */
qrt_status store_save(struct store *s, const struct store_checkpoint *c, struct error *e);
/* Returns a shard that writes so little that it pins many log files which the other shards no longer need, or 0. A
 * stand-alone checkpoint of that shard releases the files. */
uint16_t store_laggard(const struct store *s);
/* Saves a laggard's checkpoint of that index again, as a stand-alone one. All records of the group since that checkpoint
 * must have a higher index. Does nothing if there is no such checkpoint, no room, or a save in progress. */
qrt_status store_renew(struct store *s, uint16_t group, uint64_t index, struct error *e);
/* Durably removes the group's checkpoint of that index or a later one, whose content is wrong. False: such a checkpoint
 * stays, because the log and an earlier checkpoint cannot replace it, or the store has stopped. No save may be in progress. */
bool store_withdraw(struct store *s, uint16_t group, uint64_t index);
/* Deletes the records and checkpoints of a group other than 0, durably and all at once. Recovery shows a checkpoint of
 * index 0 without a blob in their place. The group may be written to again. Without room for that checkpoint, nothing
 * is deleted: see may_wait. */
qrt_status store_delete(struct store *s, uint16_t group, struct error *e);
/* Whether the disk has no space for the log's next file. The caller should then append only essential records, so that
 * votes and the like fit into the reserve (wal.h). Once the reserve is used up too, the next write fails. */
bool store_full(const struct store *s);
void store_look(struct store *s);              /* checks for free space; call it periodically while the store is full */
void store_fill(struct store *s, bool full);   /* a fault: see disk_class.fill */
uint64_t store_reserve(const struct store *s); /* bytes of log that can be written even on a full disk */
uint64_t store_skipped(const struct store *s); /* checkpoints that were left out */
/* Callbacks for saving a checkpoint on the disk's background thread. */
struct store_saver {
    /* Called exactly once on that thread, even after a failure. Returns the snapshot, with a reference for the store.
     * Returning NULL stops the store, as a failed write does. If `take` is NULL, the checkpoint already has its
     * snapshot. */
    struct blob *(*take)(void *taking);
    void *taking;
    /* Called on that thread when store_save_end will not wait. If no thread can be started, it is called within
     * store_save_begin. */
    void (*ended)(void *context);
    void *context;
};
bool store_saves_apart(const struct store *s); /* its disk has such a thread */
/* Starts to save a checkpoint on the disk's thread, while the log continues. A disk without such a thread saves it at
 * once, and saver->take must then be NULL. No log file is removed during the save. One at a time: this call waits for a
 * previous save. If a snapshot was taken but no save is left in progress, *blob is set as by store_save_end. */
qrt_status store_save_begin(struct store *s, const struct store_checkpoint *c, const struct store_saver *saver,
                            struct blob **blob, struct error *e);
bool store_saving(const struct store *s); /* a save has begun and not ended */
bool store_saved(const struct store *s);  /* the save has finished, so store_save_end will not wait */
/* Waits until the current save is durable, then removes what it supersedes. If blob is not NULL, *blob receives a
 * reference to the snapshot. Without a save in progress, returns QRT_OK and leaves *blob unchanged. */
qrt_status store_save_end(struct store *s, struct blob **blob, struct error *e);
/* From the first call on, files that another program removes from the folder are restored (restore_deleted.h), at the
 * next sync or the next call. Their NUL-terminated names are appended to `told`. An error means that a file cannot be
 * restored; the store has not stopped. */
qrt_status store_keep(struct store *s, struct buffer *told, struct error *e);
struct disk *store_disk(struct store *s);
struct store *store_clone(const struct store *s); /* with its simulated disk */
uint64_t store_fingerprint(const struct store *s);
/* Frees the store (unflushed records are dropped; a checkpoint in progress is abandoned) and hands its disk back, open,
 * to crash and reopen. */
struct disk *store_release(struct store **s);
void store_free(struct store **s); /* unflushed records are dropped, as a crash would */
