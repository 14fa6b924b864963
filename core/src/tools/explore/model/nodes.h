/* The steps of single nodes, computed by the protocol's own code. A place is a local state of one node, a parcel is a
 * message, and a reaction is the result of one step. A protocol is a pure function, so each reaction is computed once.
 * The search (search.h) combines them by their numbers.
 *
 *   place (a node's state, its disk, its timers) + input --nodes_step--> place + messages + events
 *
 * Two states of a node are one place if the protocol saves them as the same bytes (protocol_untimed). Effects happen in
 * the order of node/driver.c. docs/reference/searches.md says what a step, a write and a crash mean. */
#pragma once

#include "base/array.h"
#include "base/lookup.h"
#include "protocol/untimed.h"

#define EXPLORE_NODES_MAX 7
#define EXPLORE_PROPOSALS_MAX 8
#define CRASH_WHEN_DURABLE 255 /* input.crash: the disk keeps all records of the step */
#define WAITS_SHIFT 30         /* from this bit on, the number of a message says for how many flushes it waits */

enum input_kind {
    INPUT_MESSAGE = 1,
    INPUT_TIMER = 2,
    INPUT_PROPOSE = 3,
    INPUT_CRASH = 4,   /* between two steps */
    INPUT_RESTART = 5, /* unless nodes_restart_at_once; also the first start of a user's node */
    INPUT_LOSS = 6,    /* of a message; only where nodes_tracked */
    INPUT_FLUSH = 7,   /* the oldest of place.flushes ends */
};

enum write_fate {
    WRITE_PROMPT, /* the step's records are durable before the node's next step, unless a flush is under way */
    WRITE_LATE,   /* they begin a flush: see place.flushes */
    WRITE_LOST,   /* they never become durable: see place.stalled. WRITE_LOST + k: only the first k of them do */
};

enum disk_fault {
    DISK_SOUND,
    DISK_WIPED,      /* in a crash between two steps */
    DISK_UNREADABLE, /* likewise: a bad sector comes before the first record */
    DISK_BAD_SECTOR, /* the step writes to one: see place.damaged */
};

struct input {
    uint8_t kind;  /* enum input_kind */
    uint8_t crash; /* 0: none; else the node crashes in this step, and its disk keeps crash - 1 of the step's records */
    uint8_t refusers; /* of a proposal: see protocol_untimed.refused_by */
    uint8_t sequence; /* of a proposal to a user's protocol: its number in the cluster, from 1 */
    uint8_t draw;     /* the outcomes of the step's random draws: struct draws */
    uint8_t disk;     /* enum disk_fault */
    uint8_t write;    /* enum write_fate */
    bool stays;       /* a copy of the message stays in flight */
    bool newest;      /* of a loss on a FIFO link: it hits the last message, and not the first */
    /* Not 0: the crash comes after effects - 1 of the step's effects. With CRASH_WHEN_DURABLE, only those count that
     * have waited for the disk. */
    uint16_t effects;
    uint32_t what; /* the number of the message, timer or proposal */
};

struct place { /* a local state of one node */
    void *live;
    void *disk;        /* a node that has read the durable records, and has not started */
    uint32_t at, size; /* both as the protocol saves them, in `bytes` */
    uint32_t timers;   /* bit i: the timer i is set */
    uint32_t later;    /* those of them that cannot fire next (timer_order.h) */
    int64_t clock;     /* not compared */
    uint16_t node;
    uint32_t round; /* where protocol_untimed.rounds is set */
    bool decided;   /* it knows the only decision */
    bool down;
    bool recovering;            /* see fault_model.recovers_from_peers */
    bool shares_disk;           /* `disk` belongs to an earlier place */
    uint32_t disk_size;         /* the disk's part of `size`, at the end */
    struct lookup reactions_by; /* one index for each place: a state uses few places, so these stay in the cache */
    bool damaged; /* `disk` has stopped growing: the next start finds only what was written before the bad sector */
    uint8_t how;  /* qrt_start of the next start. As in the store, a lost disk shows until a record is durable again */
    /* 1: a flush is under way; 2: more records wait for the next one. All will become durable, so `disk` has them
     * already, and only messages and answers wait. The node does not crash meanwhile. */
    uint8_t flushes;
    uint8_t answers[2][EXPLORE_PROPOSALS_MAX]; /* that wait for each flush, as in struct reaction */
    bool stalled; /* its latest records will be lost in a crash, and with them all that waits for them */
};

struct parcel { /* a message that was ever sent */
    uint64_t term;
    uint32_t at, size; /* the frame, in `bytes` */
    uint16_t from, to;
    bool endless; /* a run can pile up any number of its copies (repeats.h) */
};

struct reaction {
    struct input input;
    uint32_t from, to;           /* places */
    uint32_t sent, sent_count;   /* messages by number, in `sent` */
    uint32_t event, event_count; /* in `events` */
    uint32_t cut, cut_count;     /* in `cuts` */
    uint32_t armed;              /* bit i: it has set the timer i */
    struct draws draws;
    uint16_t before_restart; /* the combinations of the draws before a restart, at least 1; 0: there is no restart */
    uint16_t written;        /* records */
    uint8_t retried;         /* bit i: the proposal i was refused or has failed, and its client will try again */
    uint8_t answers[EXPLORE_PROPOSALS_MAX]; /* to the operations of a register (register.h); 0: no answer */
    bool early;                             /* something left the node before the first of them was durable */
    bool refused;                           /* the node refused the proposal */
    bool ignored;                           /* the node ignores the message for ever */
};

struct register_clients;

struct cut { /* a crash before a note that checkers read, as in struct input */
    uint16_t effects;
    uint8_t crash;
};

struct nodes {
    const struct protocol *protocol;
    struct protocol_config config;
    const struct bytes *proposals;
    struct register_clients *clients; /* not NULL: the proposals are their operations */
    ARRAY(struct place) places;
    ARRAY(struct parcel) parcels;
    ARRAY(struct reaction) reactions;
    ARRAY(uint32_t) sent;
    ARRAY(qrt_event) events;
    ARRAY(struct cut) cuts;
    size_t begun, begun_sent; /* how many of `events` and `sent` come from the first starts of a built-in protocol */
    struct lookup places_by, disks_by, parcels_by;
    struct buffer bytes, scratch;
    struct outbox out, ignored;
    struct reaction now; /* the step under way */
    bool eventually;     /* progress is searched (progress.h) */
    bool debts;          /* that search judges what the checkers say is owed, and links have their faults in it */
    bool fifo;           /* links keep the order of messages */
    bool queues;         /* a node's messages to itself arrive once each, and in order: see system.h */
    bool uses_up;        /* a message that has arrived is gone, also if it has changed nothing */
    uint64_t noted;      /* bit k: checkers read a user's notes of the kind k */
    struct {
        bool write, at_once, note; /* note: one of `noted` that does not wait for the disk */
        bool own_message;          /* from a node to itself */
    } met;                         /* in some step of a user's node */
    bool retries;                  /* see nodes_retry */
    bool fixed_coins;              /* struct draws: `fixed` is the node's id, except in a user's first start */
    bool frozen, missed; /* a frozen copy computes no step: it sets `missed`, and answers that nothing happens */
};

/* The first places are those in which the members begin, in their order. A user's nodes are unborn there. What config
 * and proposals point to outlives it. */
void nodes_init(struct nodes *n, const struct protocol *protocol, const struct protocol_config *config,
                const struct bytes *proposals);
void nodes_free(struct nodes *n);
/* For nodes_step: runs the protocol. */
const struct reaction *nodes_compute(struct nodes *n, uint32_t place, struct input input);
/* The fields before `stays`. With `what` and `effects`, they are all that a reaction depends on. */
static inline uint64_t input_head(const struct input *i) {
    _Static_assert(offsetof(struct input, stays) == 7, "they are the low bytes of one word");
    uint64_t word;
    memcpy(&word, i, sizeof word);
    return word << 8;
}
/* The upper half, which depends on all bits. */
static inline uint64_t input_hash(const struct input *i) {
    return (input_head(i) >> 8 ^ (uint64_t)i->what << 24) * UINT64_C(0x9e3779b97f4a7c15) >> 32;
}
/* Valid until the next call. */
static inline const struct reaction *nodes_step(struct nodes *n, uint32_t place, struct input input) {
    for (struct probe at = lookup_probe(&n->places.at[place].reactions_by, input_hash(&input)); lookup_next(&at);) {
        const struct input *known = &n->reactions.at[at.place].input;
        if (input_head(known) == input_head(&input) && known->what == input.what && known->effects == input.effects)
            return &n->reactions.at[at.place];
    }
    return nodes_compute(n, place, input);
}
/* Whether the protocol relies on a bound on delays. Then it matters which messages are under way, and which nodes are
 * down. */
static inline bool nodes_synchronous(const struct nodes *n) {
    return n->protocol->model->synchrony;
}
/* Whether a message leaves the network when it arrives. */
static inline bool nodes_tracked(const struct nodes *n) {
    return nodes_synchronous(n) || n->eventually || n->fifo || n->uses_up;
}
/* Whether a restart is part of the crash. A user's functions must see the states in between. */
static inline bool nodes_restart_at_once(const struct nodes *n) {
    return !n->protocol->user && !nodes_tracked(n) && n->protocol->model->crash_recovers;
}
/* How many steps come before the first state of a run: the first starts of a user's nodes. */
static inline uint16_t nodes_starts(const struct nodes *n) {
    return n->protocol && n->protocol->user ? n->config.member_count : 0;
}
static inline bool place_is_unborn(const struct place *p) {
    return p->how == QRT_START_FORMAT;
}
static inline uint32_t place_next_timers(const struct place *p) {
    return p->timers & ~p->later;
}
static inline bool place_is_writing(const struct place *p) {
    return p->flushes || p->stalled;
}
/* Whether the effect with that index happens before the input's crash. waited: it is counted among those that have
 * waited for the disk. */
static inline bool input_reaches(struct input input, bool waited, size_t index) {
    return !input.effects || waited != (input.crash == CRASH_WHEN_DURABLE) || index + 1 < input.effects;
}
static inline bool parcel_is_own(const struct parcel *p) {
    return p->from == p->to;
}
static inline uint32_t parcel_in(uint32_t message) {
    return message & ((UINT32_C(1) << WAITS_SHIFT) - 1);
}
/* Whether a proposal that is refused or fails is made again. A user's protocol needs this for "decided". */
static inline bool nodes_retry(const struct nodes *n) {
    return n->retries && n->protocol->user && !n->clients;
}
static inline uint8_t nodes_kind(const struct nodes *n, uint32_t message) {
    return n->bytes.data[n->parcels.at[message].at + 9];
}
/* An estimate of the memory in use, in bytes. */
uint64_t nodes_memory(const struct nodes *n);
/* "n2 receives prepare 1.n1 from n1" (step_words.c). */
void nodes_say(const struct nodes *n, uint32_t place, struct input input, struct buffer *out);
