/* One interface for every protocol.
 *
 * A protocol instance is a deterministic function: step(state, event) -> outbox. No callback in the middle of a
 * step, no clock read, no socket, no file, no global, no allocation in the hot path once it has warmed up. Time
 * arrives inside the event; randomness is a stream in the state. The driver (node/driver.c) carries out the
 * outbox, effect by effect, in order, and a crash may fall between any two of them.
 *
 * Durability contract: a send or reply that stands behind a persist in the outbox order of this instance leaves
 * the node only when that persist (and every earlier one) is durable, unless it is flagged before_durable. A
 * protocol may therefore persist, then send, in one step, and think no more of it. Completions arrive as
 * EVENT_STORED in the order of the persists. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/blob.h"
#include "base/hot.h"
#include "base/memory.h"
#include "base/option.h"
#include "base/random.h"
#include "protocol/acts.h"
#include "protocol/message.h"
#include "protocol/places.h"
#include "protocol/quorum_rules.h"

/* ---- entries: what a protocol agrees upon ------------------------------------------------- */

/* crosses wire and disk */
enum entry_kind {
    ENTRY_NOOP = 0,    /* a new leader's first entry */
    ENTRY_OPAQUE = 1,  /* proposed bytes; handed to the machine as they are */
    ENTRY_OPEN = 2,    /* opens a client session; its index becomes the session's id */
    ENTRY_COMMAND = 3, /* a session's command: applied once, by (session, sequence) */
    ENTRY_CONFIG = 4,  /* membership; not given to the machine */
    /* From here on there may be `sequence` client sessions. Version 0.1.0 refuses it: proposed once all members know it. */
    ENTRY_SESSIONS = 5,
    /* What the cluster decided about itself, in words; not given to the machine. Only clusters with the option repair have it. */
    ENTRY_REPAIR = 6,
    /* Where the member `sequence` is, for the runtime (node/addresses.h). Version 0.1.0 refuses it, too. */
    ENTRY_MEMBER = 7,
    /* The command at index `sequence` is not executed, and its client is answered with these bytes (node/skip.h). Proposed once all members
     * know it. */
    ENTRY_SKIP = 8,
    /* From here on the state is that of another version of the user's own machine: two byte strings, its name before and now. Likewise. */
    ENTRY_MACHINE = 9,
};
#define ENTRY_LAST ENTRY_MACHINE

struct asker {       /* who waits for a proposal */
    uint16_t client; /* its id; 0: the API, whose ticket is the number */
    uint64_t number; /* of the client's request; 0: nobody waits */
};

struct entry {
    uint64_t index, term;
    uint64_t session, sequence; /* ENTRY_COMMAND */
    uint64_t hash;              /* prefix hash: over this entry and all before it */
    uint64_t token;             /* volatile: the proposer's ticket on this node in this term, else 0 */
    struct asker asker;         /* volatile: whom this node tells, though another one was asked */
    uint8_t kind;
    struct bytes data;
};

/* ---- events in --------------------------------------------------------------------------- */

enum event_kind {
    EVENT_START = 1,      /* first event of an incarnation, after all EVENT_CHECKPOINT and EVENT_RECORD of recovery */
    EVENT_RECORD = 2,     /* recovery: one durable record, oldest first */
    EVENT_CHECKPOINT = 3, /* a checkpoint is durable (or, while recovering, was found); the machine is at it */
    EVENT_MESSAGE = 4,
    EVENT_TIMER = 5,
    EVENT_PROPOSE = 6,
    EVENT_READ = 7,    /* wants a linearizable point for a read: answered by FX_READ_READY or FX_REPLY */
    EVENT_STORED = 8,  /* a persist is durable: cookie as given */
    EVENT_OPINION = 9, /* a failure detector's opinion of a peer */
    EVENT_LOCAL = 10,  /* from another instance on this node */
    EVENT_ROOM = 11,   /* the node's disk is full, or has room again; until the first one it has */
    EVENT_CHANGE = 12, /* people want the cluster itself changed; only what `refuses` does not refuse */
};

/* What people may want of a cluster itself, at its leader; a checkpoint, of any node. */
enum change {
    CHANGE_LEADER = 1,  /* the node shall lead; none: any other than now */
    CHANGE_ADD = 2,     /* it takes part, and learns */
    CHANGE_PROMOTE = 3, /* it votes as soon as it has caught up */
    CHANGE_REMOVE = 4,
    CHANGE_CHECKPOINT = 5, /* it saves what it has applied; all whose `saves` says so do */
};
#define WISH_MAX 16

struct wish { /* at once */
    uint8_t what, count;
    uint16_t nodes[WISH_MAX];
};

/* What else may answer a linearizable read. Who does not know of it answers as always; crosses the wire. */
enum read_how {
    READ_CONFIRMED = 0,
    READ_LEASED = 1,   /* the leader alone, while it has a lease */
    READ_ANYWHERE = 2, /* the node that is asked, once it has applied what its leader names */
    READ_CACHED = 3,   /* the client itself, from now on, while it has a lease; protocols see READ_CONFIRMED */
};

struct event {
    uint8_t kind;
    int64_t mono; /* ns; drifts, never jumps; for timers and leases */
    int64_t wall; /* ns; skews and jumps */
    union {
        struct {
            uint8_t how;
        } start; /* qrt_start */
        struct {
            struct bytes data;
        } record;
        struct {
            uint64_t index, term;
            struct bytes meta;
            struct blob *blob;
            bool recovered;
        } checkpoint;
        const struct message *message;
        struct {
            uint32_t id;
        } timer;
        struct {
            uint64_t token;
            uint8_t kind;
            uint64_t session, sequence;
            struct bytes data;
            struct asker asker;
        } propose;
        struct {
            uint64_t token;
            uint8_t how; /* enum read_how */
            struct asker asker;
        } read;
        struct {
            uint64_t index, term;
        } stored; /* the cookie of FX_PERSIST */
        struct {
            uint16_t peer;
            double suspicion;
            bool suspected;
        } opinion;
        struct {
            uint16_t group;
            struct bytes data;
        } local;
        struct {
            bool full;
        } room;
        const struct wish *change;
    } as;
};

/* ---- effects out ------------------------------------------------------------------------- */

enum effect_kind {
    FX_SEND = 1,    /* peer, bytes: an encoded, unsealed frame; flag FX_BEFORE_DURABLE; term and index for the trace */
    FX_TIMER = 2,   /* id (a), delay in ns of mono time (b); replaces an earlier setting; INT64_MAX clears */
    FX_PERSIST = 3, /* bytes: one atomic record; index, term: cookie for EVENT_STORED. index is also the log
                          index up to which a later checkpoint makes this record superfluous */
    FX_APPLY = 4,   /* entries a..b are committed: hand them to the machine, then to their proposers */
    FX_REPLY = 5,   /* token (a), status (b, a qrt_status), peer: leader hint, term, index, bytes: the proposal or
                          read ends without being applied here; QRT_MORE: another node will answer (entry.asker) */
    FX_READ_READY = 6, /* token (a): the machine as it is now (applied up to index) may answer that read */
    FX_CHECKPOINT = 7, /* take a snapshot of the machine, applied up to index, term; bytes: meta (configuration);
                          EVENT_CHECKPOINT follows once it is durable, perhaps many steps later; before it,
                          neither this nor FX_RESTORE is asked for again */
    FX_RESTORE = 8,    /* replace the machine by a peer's snapshot (blob), up to index, term; made durable first;
                          bytes: meta; EVENT_CHECKPOINT follows. The effect owns one reference to the blob */
    FX_NOTE = 9,       /* a trace event: the kind in a, the detail in b, peer, term, index, link (c), value (d) */
    FX_LOCAL = 10,     /* bytes to instance a on this node */
    FX_RAISE = 11,     /* bytes: why. The node's own code has failed, and its incarnation ends here */
};

enum { FX_BEFORE_DURABLE = 1 };

/* Notes that wait for the disk as sends do: what a node has told others binds it from when it leaves, not from when it was decided. */
#define BINDING_NOTES                                                                                 \
    (UINT64_C(1) << QRT_KIND_VOTE | UINT64_C(1) << QRT_KIND_ACK | UINT64_C(1) << QRT_KIND_CAUGHT_UP | \
     UINT64_C(1) << QRT_KIND_BALLOT | UINT64_C(1) << QRT_KIND_DECIDE)

struct effect {
    uint8_t kind, flags;
    uint16_t peer;
    uint32_t offset, size; /* bytes in the outbox's arena */
    uint64_t term, index;
    uint64_t a, b, c, d;
    struct blob *blob;
};

/* A large frame has memory of its own, which may outlive the step: the effect owns one reference to it, and nothing of it is
 * in the arena. Before the frame there is room for what a transport puts there. */
#define OUTBOX_ROOM 16u

/* Bounded and ordered. The owner keeps it between steps, so that its memory is reused. */
struct outbox {
    struct effect *effects;
    size_t count, capacity;
    struct buffer arena;
    uint16_t node, group; /* the sender of what is sent */
    uint32_t large;       /* bytes from which on a frame has memory of its own; 0: none has */
    struct draws *draws;  /* as of struct protocol_config, while a plan dictates the steps */
};

static inline void outbox_clear(struct outbox *o) {
    o->count = 0;
    o->arena.size = 0;
}
void outbox_free(struct outbox *o);
void outbox_grow(struct outbox *o) __attribute__((cold));
static inline struct effect *outbox_add(struct outbox *o, uint8_t kind) { /* zeroed but for kind */
    if (__builtin_expect(o->count == o->capacity, 0)) outbox_grow(o);
    struct effect *e = &o->effects[o->count++];
    *e = (struct effect){.kind = kind};
    return e;
}
/* Encodes m (group, from and to are filled in here) and adds the send; term and index go to the trace. */
HOT void outbox_send(struct outbox *o, uint16_t to, struct message *m, uint8_t flags, uint64_t term, uint64_t index);
void outbox_timer(struct outbox *o, uint32_t id, int64_t delay_ns);
/* The entries first..last are committed. */
static inline void outbox_apply(struct outbox *o, uint64_t first, uint64_t last) {
    struct effect *e = outbox_add(o, FX_APPLY);
    e->a = first;
    e->b = last;
}
/* Room for a record of `size` bytes; the caller fills it before the next call on the outbox. */
HOT uint8_t *outbox_persist(struct outbox *o, size_t size, uint64_t index, uint64_t term);
void outbox_note(struct outbox *o, uint8_t kind, uint8_t detail, uint16_t peer, uint64_t term, uint64_t index,
                 uint64_t link, uint64_t value);
/* Notes a message that no honest peer sends, or, with NULL, a record that is none; why: qrt_drop. */
void outbox_reject(struct outbox *o, const struct message *m, uint8_t why) __attribute__((cold));
/* Rejects the message if that is so, and returns whether it is: what follows is for sound ones. */
static inline bool outbox_rejects(struct outbox *o, const struct message *m, uint8_t why, bool so) {
    if (__builtin_expect(so, 0)) outbox_reject(o, m, why);
    return so;
}
HOT void outbox_reply(struct outbox *o, uint64_t token, qrt_status status, uint16_t leader);
/* The same, with what was decided: where (term, index: ballot and instance, as the protocol counts) and what. */
void outbox_answer(struct outbox *o, uint64_t token, qrt_status status, uint16_t leader, uint64_t term, uint64_t index,
                   struct bytes decided);
/* arena: of the outbox, or of where the effect is held. */
static inline uint8_t *effect_bytes(const struct effect *e, uint8_t *arena) {
    return __builtin_expect(e->blob && e->kind == FX_SEND, 0) ? e->blob->data + OUTBOX_ROOM : arena + e->offset;
}

/* ---- the interface ----------------------------------------------------------------------- */

struct protocol_config {
    uint16_t node, group;
    const uint16_t *members; /* ascending node ids of the initial configuration */
    uint16_t member_count;
    uint16_t spares; /* the last so many of them take part only once they are added */
    /* The members are those places (protocol/places.h), and whoever is removed may have a successor in his. */
    bool succession;
    /* The members are nodes 1 to 64 in any order. One that was removed may be added again, and starts without its data then.
     * The ids of the protocol's timers are 1 to 15. */
    bool returns;
    bool second;         /* another member should be the first leader: it stands for the first election later */
    uint64_t seed;       /* the protocol derives its stream: random_stream(seed, node, RANDOM_PROTOCOL) */
    const void *options; /* the protocol's own options struct, validated */
    uint64_t bugs;       /* bit set of switched-on mistakes, by position in the protocol's list */
    struct acts *acts;   /* numbers what they do (protocol/acts.h); NULL: nobody does */
    bool bursts; /* the runtime hands over all that has arrived before a timer that is due at once: gathering pays */
    struct draws *draws;              /* decides the outcomes of draws (protocol/untimed.h); NULL: chance does */
    const struct quorum_rule *quorum; /* of these members; copied; NULL: majority */
    const void *context;              /* a user's own code: protocol_user.class */
};

struct protocol_status {       /* cheap to read after every step; what conditions and clients look at */
    uint8_t role;              /* qrt_role */
    bool changing;             /* it leads, and has committed nothing yet, or changes the cluster itself */
    uint16_t leader;           /* 0 unknown */
    uint16_t voters;           /* how many there are where members have changed; 0: they have not */
    uint64_t voting, learning; /* then: who, bit i - 1: node i */
    uint64_t term, first, last, commit, applied;
    uint64_t saved; /* its newest durable checkpoint goes up to there; 0: it has none */
    bool saving;    /* one that people or its clock asked for is not durable yet */
};

/* What a message proves that its sender has written down: it was in that term, and its log up to index had that prefix hash.
 * index 0: the term alone. */
struct proof {
    uint64_t term, index, hash;
};

/* The store holds less than this member has told others: nothing, or a part. how: qrt_start. */
static inline bool start_forgot(uint8_t how) {
    return how == QRT_START_WIPED || how == QRT_START_DAMAGED;
}

/* What must hold for the protocol to keep its promises, as data. */
struct fault_model {
    bool synchrony; /* needs a bound on delays and clock rates for safety */
    bool tolerates_loss, tolerates_reorder, tolerates_duplicates, tolerates_corruption;
    bool tolerates_partition;
    bool tolerates_pause, tolerates_skew;
    bool crash_recovers; /* a crashed node may come back with its disk */
    bool crash_wipes;    /* and a minority without it, one catch-up at a time */
    bool loses_unsynced; /* unsynced writes may be lost at a crash */
    double drift_ppm;    /* where leases are used: clocks' rates differ by no more; 0: it has none */
    const char *crashes; /* how many may be down for progress: "(n-1)/2" */
    const char *liars;   /* how many may lie: "0" */
    const char *assumes; /* one sentence for people */
    /* With synchrony: what a message, with the write that it causes, may take, ns; and the options with which a busy machine,
     * which holds nodes up, keeps that bound (ends with a NULL name; NULL: none are needed). */
    int64_t (*bound)(const void *options);
    const qrt_option *busy;
};

struct bug { /* one switchable published mistake */
    const char *name, *mistake, *property, *source;
    bool changes; /* it shows only while members come and go: campaigns draw that */
    bool caches;  /* it is one of CACHE_BUGS (protocol/caches.h): campaigns draw a lease */
};

typedef void inspect_fn(void *context, const char *name, const char *value);

struct word { /* what a picture says of an event of that kind and detail */
    uint8_t kind, detail;
    const char *says; /* "votes yes" */
    bool of_peer;     /* its name follows: "removes n3" */
    bool bad;         /* something is amiss */
};

/* Its entry in such a list; NULL: there is none. */
static inline const struct word *word_of(const struct word *words, uint8_t kind, uint8_t detail) {
    while (words && words->kind && (words->kind != kind || words->detail != detail)) words++;
    return words && words->kind ? words : NULL;
}

struct draw;
struct draw_wishes;

/* A protocol is a struct protocol, last in this file. First come its optional parts, each with when a protocol needs it. In all of
 * them, what is left out stays 0 or NULL. */

/* Needed when it decides by quorums, to which the option `quorum` applies, or when some members have another part than the rest. */
struct protocol_members {
    bool vote;             /* it decides by quorums */
    unsigned quorum_needs; /* enum quorum_need: what its safety needs of them, beside that reads meet writes */
    /* How many of the members decide, the last ones: the nodes of its quorums. NULL: all. */
    uint16_t (*voters)(const void *options, uint16_t members);
    /* The last so many members look after the others: they hold no data, and no drawn fault hits them. */
    uint16_t overseers;
};

/* Needed when what was agreed upon can be read by its index: commands that a machine applies in that order, or decided values. */
struct protocol_log {
    /* The committed or uncommitted entry at index; false when it is not in the log. Points into the state. Never NULL. */
    bool (*entry)(const void *state, uint64_t index, struct entry *entry);
    bool saves; /* it takes checkpoints of its machine, also when people want one */
    /* All its checkers, instead of judged_by, where the options decide what the log promises: "linearizability" among them where that
     * is promised. NULL: histories are judged whenever there is a machine. */
    const char *(*judged_as)(const void *options);
    const char *store; /* of values: the protocol that runs a machine by the same rules; refusals name it */
};

/* Needed when other nodes than the leader answer reads, or the leader or clients do so alone while they have a lease. */
struct protocol_reads {
    bool anywhere; /* followers answer linearizable reads too: READ_ANYWHERE */
    bool apart;    /* writes go to the leader, reads to another node, which refusals name */
    /* Clients may keep what they read (protocol/caches.h). That needs a leader that appends each proposal at once, commits an entry
     * of its own before it answers reads, and has each read confirmed by a quorum; and fault_model.drift_ppm. */
    bool caches;
    /* How long its leader may answer alone, ns: READ_LEASED; 0: not at all. NULL: it never does. */
    int64_t (*lease)(const void *options);
};

/* Needed when clusters run for long on hosts that people look after: disks fill, members change, data folders are mixed up. Without
 * it the protocol runs everywhere all the same, with the members that it began with. */
struct protocol_deployment {
    const char *agreed; /* options that decide an outcome: all members need the same; by name, separated by spaces */
    /* Whether a message would make its receiver write what it need not: values of clients, snapshots. A node whose disk is full
     * drops it unread, as if the network had. Votes and the like it must take. NULL: no message would, or none may be lost. */
    bool (*grows)(const struct message *m);
    /* Why a node does not take such a change (enum change) now; QRT_OK: it does, as EVENT_CHANGE. NULL: none ever does. */
    qrt_status (*refuses)(const void *state, const struct wish *w, struct error *e);
    bool successors; /* it knows protocol_config.succession, without which nodes by hand cannot change their members */
    /* What a message proves, seen from its receiver after the step that it caused; false: nothing. So others know better than a member
     * whose folder was exchanged for an older one. NULL: its members cannot tell. */
    bool (*proves)(const void *state, const struct message *m, struct proof *p);
    /* Writes a record that ends a member's catching up: nobody is left who has more, and people know that. False: its log has a hole.
     * The state is good for nothing then. NULL: its members cannot. */
    bool (*pardon)(void *state, struct outbox *out);
};

/* Needed when campaigns are to vary its options, to meet certain events, or to find published mistakes. Without it they draw faults
 * and clients only. */
struct protocol_campaign {
    const char *sometimes; /* what must be met at least once: names of campaign/coverage.h, separated by spaces */
    /* What is drawn of its options, and wished for after everything else (protocol/draw.h). */
    void (*draw)(struct draw *d);
    void (*finish)(struct draw *d, struct draw_wishes *w);
    const struct bug *bugs; /* published mistakes that may be switched on; ends with a NULL name */
    bool laggards_lead;     /* a node may lead although its log lags behind: plans with changes of members try that */
};

/* Needed when diagrams are to have words for its states, or to tell elections from work. */
struct protocol_pictures {
    const struct word *words; /* ends with kind 0 */
    const char *elections;    /* which of its messages are about who leads, by name. NULL: none, or all that it has */
    bool ballots;             /* its terms are ballots, or may be */
};

struct protocol_untimed; /* needed when every order of its steps is to be searched: protocol/untimed.h */

struct node_list {
    const uint16_t *ids; /* ascending */
    uint16_t count;
};

static inline bool node_list_has(struct node_list list, uint16_t node) {
    for (uint16_t i = 0; i < list.count; i++)
        if (list.ids[i] == node) return true;
    return false;
}
static inline uint16_t node_list_last(struct node_list list) {
    return list.count ? list.ids[list.count - 1] : 0;
}

/* Needed when its nodes run code of a user's own, which came at run time. */
struct protocol_user {
    const void *class;                                   /* handed to create, as protocol_config.context */
    bool (*save)(const void *state, struct buffer *out); /* the whole state as plain data, appended; false: it cannot */
    /* Bit i: its nodes execute command i of a register (machine/command.h). Each comes as a proposal of the kind ENTRY_COMMAND. */
    uint32_t operations;
    struct node_list byzantine; /* nodes that no verdict is about */
};

struct protocol {
    const char *name, *summary;
    /* The checkers whose properties it always promises, by name, separated by spaces. NULL: all look. */
    const char *judged_by;
    bool leaderless; /* every member takes proposals, and there may be no leader at all */
    bool values;     /* it decides values and runs no machine: clients propose, and are told what was decided */
    bool elects;     /* a proposal asks for an election, and is told the leader (text) and its epoch (term) */
    bool versioned;  /* it keeps versions of keys and runs no machine: clients send protocol/version_request.h */
    struct option_table options;
    size_t options_size;
    const struct fault_model *model;
    void *(*create)(const struct protocol_config *config);
    void (*destroy)(void *state);
    void *(*clone)(const void *state);
    uint64_t (*fingerprint)(const void *state); /* canonical, no absolute time, no pointers */
    void (*step)(void *state, const struct event *event, struct outbox *out);
    void (*status)(const void *state, struct protocol_status *status);
    void (*inspect)(const void *state, inspect_fn *field, void *context); /* named fields for people and scripts */

    /* The rest is optional. */

    /* Whether options that are each in range go together with so many members. The error has the arithmetic. */
    qrt_status (*fits)(const void *options, uint16_t members, struct error *e);
    /* The state's own consistency, which tests ask for after each step. */
    bool (*invariants)(const void *state, struct error *e);
    const struct protocol_members *members;
    const struct protocol_log *log;
    const struct protocol_reads *reads;
    const struct protocol_deployment *deployment;
    const struct protocol_campaign *campaign;
    const struct protocol_pictures *pictures;
    const struct protocol_untimed *untimed;
    const struct protocol_user *user;
};

static inline const struct bug *protocol_bugs(const struct protocol *p) {
    return p->campaign ? p->campaign->bugs : NULL;
}
static inline bool protocol_votes(const struct protocol *p) {
    return p->members && p->members->vote;
}
static inline uint16_t protocol_overseers(const struct protocol *p) {
    return p->members ? p->members->overseers : 0;
}
/* The code of a user's own that its nodes run; NULL: none. */
static inline const void *protocol_class(const struct protocol *p) {
    return p->user ? p->user->class : NULL;
}
static inline uint32_t protocol_operations(const struct protocol *p) {
    return p->user ? p->user->operations : 0;
}
static inline struct node_list protocol_byzantine(const struct protocol *p) {
    return p->user ? p->user->byzantine : (struct node_list){0};
}
/* Whether people may have its leader or its members changed. */
static inline bool protocol_changes(const struct protocol *p) {
    return p->deployment && p->deployment->refuses;
}
static inline bool protocol_changes_by_hand(const struct protocol *p) {
    return protocol_changes(p) && p->deployment->successors;
}
/* The checkers that judge it with these options, by name. */
static inline const char *protocol_judged_by(const struct protocol *p, const void *options) {
    return p->log && p->log->judged_as ? p->log->judged_as(options) : p->judged_by;
}

/* All protocols of this build, in the order in which they are listed; NULL past the end. */
const struct protocol *protocol_at(size_t i);
/* NULL when there is none of that name. */
const struct protocol *protocol_find(const char *name);
/* The same, and why: the error names the nearest known one. */
const struct protocol *protocol_named(const char *name, struct error *e);
/* The bit of that bug (protocol_config.bugs); "": none. */
qrt_status protocol_bug(const struct protocol *p, const char *name, uint64_t *bit, struct error *e);
