/* Captures: every input of a node, written down before its step, and a fingerprint after it, in files that a kill
 * cannot tear. What is read back (read.h) is fed to hosts again (tools/capture/steps.h), without sockets, disks or time.
 *
 *   capture.json             what the cluster is: version, protocol, options
 *   n<node>-<number>.capture segments: a head of CAPTURE_HEAD bytes, then records, each at a multiple of 8
 *   clients-<number>.capture the same of clients: history.h
 *
 *   record  0        4      6       7   8        16
 *           | size   | kind | flags | 0 | check  | body ... |      size: of head and body; 0: nothing follows
 *
 * A segment is fully allocated before anything is written into it, and written through a mapping: so a full disk is an
 * error of one call and no signal (base/os/os.h handles file systems that raise one anyway), and what a killed
 * process wrote is there. A record's size is written last, so a record is there whole or not at all; its check covers
 * body, kind, size, place, node and cluster.
 *
 * Invariants
 *  1. The node never waits for its capture and never fails by it. What cannot be written stops the capture, is counted,
 *     and is reported in the node's view and, in reserved space, in the capture itself.
 *  2. A record that follows from a record (what a step met, its outcome) is in the same segment, except what a start
 *     recovered.
 *  3. `progress` in the head is raised before an event leaves the node, so that a replay knows which events of a killed
 *     step other nodes may have seen. */
#pragma once

#include "option/option.h"
#include "record/trace/trace.h"
#include "store/store.h"

#define CAPTURE_FORMAT 2 /* 1: of version 0.1.0; its checks and fingerprints are made in another way */
#define CAPTURE_FILE "capture.json"
#define CAPTURE_HEAD 256
#define CAPTURE_SEGMENT (4u << 20)
#define CAPTURE_RECORD_MAX (256u << 20)
#define CAPTURE_NAME_MAX 40
#define CAPTURE_WHY_MAX 160

enum capture_kind {
    CAPTURE_START = 1,       /* flags: qrt_start, and whether the host is new; what it had counted */
    CAPTURE_CHECKPOINT = 2,  /* recovered: group, index, term, meta, blob */
    CAPTURE_RECORD = 3,      /* recovered: group, data */
    CAPTURE_RECOVERED = 4,   /* recovery is complete; the start's own steps follow */
    CAPTURE_FRAME = 5,       /* flags: its seal is not checked; the frame */
    CAPTURE_TIMER = 6,       /* group, id */
    CAPTURE_PROPOSE = 7,     /* group, ticket, data; flag 1: of a repair */
    CAPTURE_FLUSH_BEGIN = 8, /* may occur within a step of the simulator */
    CAPTURE_FLUSH_END = 9,   /* number: 1 + the group whose checkpoint is still being saved, or 0 */
    CAPTURE_STOP = 10,       /* the incarnation ends */
    CAPTURE_ARM = 11,        /* the steps that follow crash after that many effects */
    CAPTURE_EVENT = 12,      /* the runtime put it into the trace: crash, pause, drop */
    CAPTURE_OUTCOME = 13,    /* of the last input: state, hash of its events; flags: how */
    CAPTURE_ENDED = 14,      /* the capture stopped here; why */
    CAPTURE_INVOKE = 15,     /* of clients: history.h */
    CAPTURE_RETURN = 16,
    CAPTURE_SAVED = 17,    /* group: its checkpoint, saved on a thread, is durable */
    CAPTURE_ROOM = 18,     /* flags: the disk is full, or has room again */
    CAPTURE_SESSIONS = 19, /* number: the proposed limit on sessions */
    CAPTURE_CHANGE = 20,   /* data: struct wish */
    CAPTURE_SAMPLE = 21,   /* data: struct vitals */
    CAPTURE_LOCKS = 22,    /* data: the proposal of a new epoch of locks */
};

#define CAPTURE_LAST CAPTURE_LOCKS

#define CAPTURE_NEW_HOST 0x10 /* no earlier incarnation was in this process */
#define CAPTURE_UNARMED UINT64_MAX

enum capture_outcome { CAPTURE_DYING = 1, CAPTURE_DISK_FAILED = 2 };

/* Bodies. time: of the trace; mono, wall: the node's own clocks. */
struct capture_input {
    int64_t time, mono, wall;
    uint64_t number;
    uint16_t group;
    struct bytes data;
};
struct capture_start {
    int64_t time, mono, wall;
    uint32_t incarnation;
    uint64_t sends, proposals, armed, cluster_id;
    bool bursts;
    bool lost_data;
    uint64_t entropy; /* written only if it is not 0 */
};
/* The bits of one word of a start. */
enum { CAPTURE_BURSTS = 1, CAPTURE_LOST_DATA = 2, CAPTURE_START_BITS = 7 }; /* up to 0.12.0, the bit 4 may be set */

struct capture_head { /* at the beginning of a segment */
    char magic[8];
    uint32_t format, number;
    uint64_t identity; /* of capture.json */
    uint16_t node;
    uint8_t zero[6];
    char version[32];
    uint64_t check; /* of all before it */
    /* What changes. */
    uint64_t used;        /* bytes, at least */
    uint64_t progress_at; /* the offset of the current input */
    uint64_t progress;    /* its events so far */
};

struct capture_record_head {
    uint32_t size;
    uint16_t kind;
    uint8_t flags, zero;
    uint64_t check;
};

struct capture;

/* Writes the cluster's description into a folder, which is created or must hold no capture yet. shared: it may also
 * hold a capture of the same cluster. */
qrt_status capture_begin(const char *folder, struct bytes about, bool shared, struct error *e);

/* Never returns NULL: on an error, the capture is stopped at once. limit: bytes for the node's segments, including
 * those of earlier incarnations. node: QRT_CLIENT for the clients' capture. */
struct capture *capture_open(const char *folder, uint16_t node, int64_t limit);
void capture_close(struct capture **c);
/* Sees the node's events: those of a step enter its outcome, others are written down. */
void capture_event(struct capture *c, const qrt_event *e);
/* Does so for all that enters this trace, and passes it on to the sink that was there. */
void capture_tap(struct capture *c, struct trace *t);
uint64_t capture_written(const struct capture *c); /* bytes */
/* The number of inputs that were not written, and why the capture has stopped (NULL: it has not). */
uint64_t capture_lost(const struct capture *c);
const char *capture_why(const struct capture *c);

/* A node calls these in order: the start, and what it recovers. Then, for each input, the input before its step, and
 * the fingerprint of the resulting state after it. how: qrt_start. */
void capture_start(struct capture *c, uint8_t how, const struct capture_start *s);
void capture_checkpoint(struct capture *c, const struct store_checkpoint *s);
void capture_record(struct capture *c, const struct store_record *s);
void capture_recovered(struct capture *c);
/* armed: the step crashes after that many effects; CAPTURE_UNARMED if no crash is pending. */
void capture_input(struct capture *c, enum capture_kind kind, uint8_t flags, uint64_t armed,
                   const struct capture_input *in);
void capture_outcome(struct capture *c, uint64_t state, uint8_t flags); /* enum capture_outcome */
void capture_stop(struct capture *c);

/* Returns space for a record's body, which capture_record_done completes. Returns NULL, and counts the loss, if the
 * capture has stopped. */
uint8_t *capture_record_begin(struct capture *c, size_t body);
void capture_record_done(struct capture *c, enum capture_kind kind, uint8_t flags, size_t body);

/* A killed process cannot record its own crash. Its owner appends that event (unless it is NULL), and frees the unused
 * space of the last segment. Does nothing if there is no segment. */
void capture_bury(const char *folder, uint16_t node, const qrt_event *crash);

/* read.c, write.c: the same seed for both. */
uint64_t capture_identity(struct bytes about);
uint64_t capture_seed(const struct capture_head *head);
uint64_t capture_check(uint64_t seed, uint64_t offset, const struct capture_record_head *r, const void *body);
uint64_t capture_fold_event(uint64_t hash, const qrt_event *e);
#define CAPTURE_PATH_MAX (OPTION_TEXT_MAX + CAPTURE_NAME_MAX)
void capture_name(char name[CAPTURE_NAME_MAX], uint16_t node, uint32_t number);
void capture_path(char path[CAPTURE_PATH_MAX], const char *folder, uint16_t node,
                  uint32_t number); /* of that segment */
/* The numbers of a node's segments, ascending, in memory that the caller frees. */
uint32_t *capture_segments(const char *folder, uint16_t node, size_t *count);
static inline size_t capture_room(size_t body) { /* of a record */
    return (sizeof(struct capture_record_head) + body + 7) & ~(size_t)7;
}
