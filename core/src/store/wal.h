/* The write-ahead log: commits of records in numbered files, oldest first; see record.h for the bytes.
 *
 *   wal-<number>    | head, one block | commit | commit | ... blank or stale ... |      preallocated
 *   ids-<number>    | entry | entry | ...                                     its directory, appended to
 *
 * A commit is one write, at a multiple of the disk's block, and one sync. After the sync its records' identities are
 * written to the directory, which is never synced: the kernel writes it in its own time, and the hot path has no second
 * sync. So an entry in the directory proves that its commit was synced, and a record's identity outlives the rot of its
 * header. What a power cut took from the last file's directory is written again at opening.
 *
 * Invariants
 *  1. A log file carries its name only after its head and its preallocated length were synced.
 *  2. Commits are numbered without gaps through all files; records are chained through all files.
 *  3. A file receives its first commit only after every commit of the file before it was synced.
 *  4. After the last commit there is no sector of the next one: what a crash left of it is blanked and synced before
 *     the log is appended to.
 *  5. On a disk whose files other programs can remove, a file's head has 48 bits for each shard: the last commit of the
 *     last earlier file with a record of that shard, or 0. So the oldest file says how far each shard's checkpoint must
 *     reach.
 *
 * Room. A log file's blocks are taken when it is made, so the rest of the last one, and spare ones, can be written when
 * the disk is full: they are the reserve. The next file is asked for when a quarter of the last one is used
 * (file_ahead); while it finds no room the log is `full`, with three quarters of a file as reserve, and callers must
 * append only essential records. A directory's blocks are taken piece by piece; an entry that finds no room is left
 * out, and written at the next opening. Only evidence is lost by that. It matters if the drive loses that synced commit
 * without a trace before the next commit is written.
 *
 * How an incomplete last commit is classified (scan_tail decides):
 *   its directory entry is there, or a later commit     it was synced: damage, reported
 *   a rotten sector within it                           no crash makes that: damage, reported
 *   every missing sector blank or stale, no entry       a torn write, never synced: removed
 * The last row holds if rot never turns a whole sector back into exactly what it was before. A drive that falsely
 * reports a sync, loses that very write and then loses power before the directory entry is out cannot be told from a
 * torn write by any log on one disk; that fault is left to the replication protocol. Damage anywhere before the last
 * commit is never taken for an end: the later commits prove that it is damage. */
#pragma once

#include "base/array.h"
#include "store/record.h"

#define WAL_TEMPORARY "wal.new" /* a log file until it has its name */

enum { WAL_SPARES = 4, WAL_NAME_SIZE = 32, WAL_SHARDS = 64 };

struct wal_reach { /* the highest index of a group's records in a file */
    uint64_t index;
    uint16_t group;
};

struct wal_file {
    uint64_t number, first, last; /* commit numbers; last = first - 1: the file has no commit */
    uint32_t size;
    ARRAY(struct wal_reach) reach;
};

struct wal_record { /* found at opening, until it was handed out */
    uint64_t index, term, commit;
    size_t offset;
    uint32_t size;
    uint16_t group;
};

struct wal_ids {
    ARRAY(struct entry_id);
};

/* A checkpoint supersedes the group's records up to index that are in commits up to commit. */
struct wal_floor {
    uint64_t index, commit;
    uint16_t group;
};

struct wal {
    struct disk *disk; /* the store's */
    struct store_identity id;
    uint64_t seed;

    ARRAY(struct wal_file) files; /* the last one is appended to */
    uint64_t spares[WAL_SPARES];  /* numbers of superseded files, kept to be written over */
    size_t spare_count;
    uint64_t retired[WAL_SHARDS];                      /* invariant 5, for the oldest file; group 1 is at 0 */
    bool ahead;                                        /* the disk was asked to prepare the next file */
    bool full;                                         /* there is no space for the next file, and no spare file */
    bool filled;                                       /* an injected fault makes the disk full */
    uint64_t ids_room;                                 /* allocated bytes of the last file's directory */
    char name[WAL_NAME_SIZE], ids_name[WAL_NAME_SIZE]; /* of the last file and its directory */
    uint32_t at;                                       /* where the next commit goes */
    uint32_t slot;                                     /* entries in its directory */
    uint64_t commit, chain;                            /* the next commit's number; the last record's check */

    uint64_t pending_chain; /* the chain before the commit being gathered */
    uint8_t *pending;       /* sectors of the commit being gathered */
    size_t pending_capacity;
    uint32_t sectors, within; /* sectors begun; stream bytes in the last one */
    struct wal_ids ids;       /* the records in it */
    struct wal_ids flying;    /* the records of the commit that is written and not yet synced */
    uint32_t flying_sector;

    ARRAY(struct wal_record) found;
    struct buffer found_bytes;
    uint32_t torn_from, torn_to; /* to be blanked by wal_settle; bytes of the last file */
    bool unlisted, no_ids;       /* the last file's directory lacks entries, or is not there at all */
    bool restarted;              /* the first scanned file was begun by a repair, and continues no earlier file */
    /* After a scan that found damage: the file's number, and the offset where its sound commits end (0: nothing of it
     * can be kept). */
    uint64_t damaged;
    uint32_t damaged_at;
};

void wal_init(struct wal *w, struct disk *disk, struct store_identity id);
void wal_free(struct wal *w);
void wal_clone(struct wal *to, const struct wal *from, struct disk *disk);
uint64_t wal_fingerprint(const struct wal *w);

void wal_forget(struct wal *w); /* frees the scanned records once they were handed out */
bool wal_number(const char *name, const char *prefix, uint64_t *number); /* "wal-" and 16 hexadecimal digits */
void wal_spare(struct wal *w, uint64_t number, uint64_t size);           /* a spare file was seen */
/* The first file of a log that begins with the commit w->commit: number 1 in a new store. */
qrt_status wal_create(struct wal *w, uint64_t number, struct error *e);
/* Reads and verifies the files of these ascending numbers; changes nothing on disk. QRT_ECORRUPT: w->damaged says
 * where, and, if something of that file can be kept, w->commit which commit is the first that is not sound. */
qrt_status wal_scan(struct wal *w, const uint64_t *numbers, size_t count, struct error *e);
qrt_status wal_settle(struct wal *w,
                      struct error *e); /* after a scan: makes invariant 4 true, syncs, ready to append */
/* Widens span (the lowest and highest index; 0, 0 if empty) by the records that directory `number` lists from `sector`
 * on. Returns true if there are any, which proves that the log file of that number held them, synced. */
bool wal_ids_span(struct disk *disk, struct store_identity id, uint64_t number, uint32_t sector, uint64_t span[2]);

void wal_append(struct wal *w, const struct store_record *r);
static inline bool wal_dirty(const struct wal *w) {
    return w->ids.count != 0;
}
qrt_status wal_write(struct wal *w, struct error *e); /* one commit, unsynced; syncs the one before if need be */
qrt_status wal_sync(struct wal *w, struct error *e);
void wal_look(struct wal *w);              /* if the log is full, checks for free space again */
void wal_fill(struct wal *w, bool full);   /* a fault: see disk_class.fill */
uint64_t wal_reserve(const struct wal *w); /* bytes that commits can still use on a full disk */
/* Allocates the first `end` bytes of the directory. Returns false if there is no space. */
bool wal_ids_room(struct wal *w, uint64_t end, qrt_status *status, struct error *e);
/* Appends the names of its files, the last one first, each with its zero byte. */
void wal_names(const struct wal *w, struct buffer *names);
/* Removes the oldest files while every record in them is superseded. */
qrt_status wal_trim(struct wal *w, const struct wal_floor *floors, size_t count, struct error *e);
/* Call after wal_trim. Returns a group that pins the oldest file, if the log is long and mostly older than commit
 * `covered`. Otherwise returns 0. */
uint16_t wal_laggard(const struct wal *w, const struct wal_floor *floors, size_t count, uint64_t covered);

/* For wal.c and wal_scan.c. */
void wal_file_name(char name[WAL_NAME_SIZE], const char *prefix, uint64_t number);
struct wal_file *wal_file_add(struct wal *w, uint64_t number, uint64_t first, uint32_t size);
void wal_file_reach(struct wal_file *f, uint16_t group, uint64_t index);
static inline uint32_t wal_round(const struct wal *w, size_t size) { /* up to whole blocks */
    return (uint32_t)((size + w->disk->block - 1) / w->disk->block * w->disk->block);
}
struct entry_id *wal_ids_add(struct wal_ids *ids);
extern const char wal_magic[8];
