/* The small disk interface under the store: files by name in one folder, append or overwrite at an offset, sync. Two
 * implementations under the same store code: POSIX (posix/disk.c, wrapped by disk_held.c) and simulated (disk_sim.c).
 *
 * All calls are synchronous in effect; what a simulated disk takes in time is returned as a latency in ns,
 * which the runtime turns into a delayed completion. What is written is durable only after sync of that file
 * (and, for a file's existence and name, sync_folder). A crash of the simulated disk keeps everything, loses
 * what was not synced (tearing at most one write at a sector boundary of 512 bytes or keeping any subset of
 * unsynced sectors), or wipes it all; or loses what was not synced and flips bits in a sector of the log. */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"
#include "base/random.h"
#include "base/status.h"

struct disk {
    const struct disk_class *class;
    uint32_t block;   /* commits of the log begin at its multiples: no synced block is written again */
    uint32_t segment; /* preallocated size of a log file */
};

/* Whether there is space for the file that `prepare` requested. */
enum disk_room { DISK_ROOM_UNKNOWN, DISK_ROOM_THERE, DISK_ROOM_NONE };
enum { DISK_PARTS = 2 };

struct disk_file {           /* a whole new file */
    const char *made, *name; /* made: its temporary name until it is complete and synced */
    const char *gone;        /* a file to remove afterwards, or NULL */
    /* Called exactly once on the thread, even after a failure. Provides the content, which must stay unchanged until
     * save_end. Returns false if there is no content (ECHILD). */
    bool (*fill)(void *context, struct bytes parts[DISK_PARTS]);
    /* Called on the thread when the file is written, or the write has failed. */
    void (*ended)(void *context);
    void *context;
};

/* Names, each with its zero byte: for (const char *name = NULL; (name = names_next(&names, name));) */
static inline void names_add(struct buffer *names, const char *name) {
    buffer_append(names, name, strlen(name) + 1);
}
static inline const char *names_next(const struct buffer *names, const char *name) {
    size_t at = name ? (size_t)(name - (const char *)names->data) + strlen(name) + 1 : 0;
    return at < names->size ? (const char *)names->data + at : NULL;
}

typedef void disk_list_fn(void *context, const char *name, uint64_t size);

struct disk_class {
    /* In name order. */
    qrt_status (*list)(struct disk *d, disk_list_fn *each, void *context, struct error *e);
    /* Creates the file, or truncates it if it exists. */
    qrt_status (*create)(struct disk *d, const char *name, uint64_t preallocate, struct error *e);
    /* Starts to create the file on a background thread, and returns. The next `create` with this name and length takes
     * the file over, and waits if it is not complete. Until then, only `remove` may touch it. One file at a time: a
     * second request is ignored. Errors are reported by `create`. NULL: this disk has no such thread. */
    void (*prepare)(struct disk *d, const char *name, uint64_t preallocate);
    /* The state of a prepared file. THERE: its blocks are allocated, so `create` cannot run out of space. NONE: it
     * failed for lack of space, and may be requested again. NULL: the result is unknown until `create`. */
    enum disk_room (*room)(struct disk *d, const char *name, uint64_t preallocate);
    /* Allocates blocks for the first `size` bytes of a file without changing its length, so that writes there cannot
     * hit a full disk. QRT_EFULL is reported here, before anything is written. NULL: the disk is never full. */
    qrt_status (*reserve)(struct disk *d, const char *name, uint64_t size, struct error *e);
    /* Injects a fault: while `full` is true, `prepare`, `create` with a length, and `reserve` find no space, whatever
     * the real disk has. Allocated blocks stay allocated. NULL: not supported. */
    void (*fill)(struct disk *d, bool full);
    /* Starts to write a whole new file durably, name included, on a background thread, and returns. The names need to
     * live only for the call. One file at a time. On an error, nothing is started and no callback is called. NULL: this
     * disk has no such thread. */
    qrt_status (*save)(struct disk *d, const struct disk_file *file, struct error *e);
    /* Whether the write has finished or failed, so that save_end will not wait. */
    bool (*saved)(struct disk *d);
    /* Waits for the write and returns its result. An old file of that name is unchanged, unless the result is QRT_OK or
     * a sync failed. If `wanted` is false, the write ends early and leaves either the old file or the new one. */
    qrt_status (*save_end)(struct disk *d, bool wanted, struct error *e);
    /* The whole file. */
    qrt_status (*read)(struct disk *d, const char *name, struct buffer *out, struct error *e);
    qrt_status (*write)(struct disk *d, const char *name, uint64_t offset, struct bytes data, struct error *e);
    qrt_status (*sync)(struct disk *d, const char *name, struct error *e);
    qrt_status (*rename)(struct disk *d, const char *from, const char *to, struct error *e);
    qrt_status (*remove)(struct disk *d, const char *name, struct error *e);
    qrt_status (*sync_folder)(struct disk *d, struct error *e);
    /* Protects the named files from being removed or replaced by other programs. Every later call, and a sync of such a
     * file, restores the affected files and appends their names to `told`. Must not be called during a save. NULL: no
     * other program can touch the files. */
    qrt_status (*keep)(struct disk *d, const struct buffer *names, struct buffer *told, struct error *e);
    /* Applies a node's crash to the disk, according to `fate`. NULL for a disk that another disk wraps. */
    void (*crash)(struct disk *d, qrt_disk_fate fate);
    struct disk *(*clone)(const struct disk *d); /* simulated only: else the member is NULL */
    void (*free)(struct disk *d);
};

/* Creates the folder with mode 0700 where it is missing; takes an exclusive lock on it. */
#ifdef __linux__
struct disk *disk_posix_new(const char *folder, struct error *e);
/* Only for reading: it creates and locks nothing. NULL: the folder cannot be opened. */
struct disk *disk_posix_reader(const char *folder);
#else
static inline struct disk *disk_posix_reader(const char *folder) {
    return (void)folder, NULL;
}
static inline struct disk *disk_posix_new(const char *folder, struct error *e) {
    return (void)folder, error_no_live(e), NULL;
}
#endif

/* Wraps and takes ownership of `below`. Holds writes back until a sync, so that a killed node loses its unsynced
 * writes. seed: for injected damage. */
struct disk *disk_held_new(struct disk *below, uint64_t seed);

struct disk_sim_options {
    int64_t write_ns, sync_ns, jitter_ns; /* mean latencies of the profile; jitter uniform in [0, jitter) */
};
struct disk *disk_sim_new(const struct disk_sim_options *options, uint64_t seed, uint64_t node);
/* The latency of the operations since the last call. */
int64_t disk_sim_latency(struct disk *d);
void disk_sim_crash(struct disk *d, qrt_disk_fate fate); /* random choices from the disk's own stream */
/* Flips bits in one non-blank sector of the log. The disk must be synced, and its node down. */
void disk_damage(struct disk *d, struct random *random);
uint64_t disk_sim_fingerprint(const struct disk *d);
uint64_t disk_sim_memory(const struct disk *d); /* bytes of the pages that were written */
/* Power fails after that many more operations: they and all later ones give QRT_EIO until disk_sim_crash.
 * Reads and lists do not count. For tests that visit every crash point. */
void disk_sim_fail_after(struct disk *d, uint64_t operations);
