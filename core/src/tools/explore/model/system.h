/* A whole cluster as states and steps: what may happen next, and the state that it leads to. A search (search.h) walks
 * over these.
 *
 *   words of a state   | place of n1 | .. | place of nN | account | spent | retries or history | messages, ascending |
 *
 * A state is the place of each node (nodes.h), the account of the checkers (judge.h), what is used up of the bounds,
 * and all messages that were sent. The functions below name these parts.
 *
 * docs/reference/searches.md says what a run is. This is how states represent it:
 *
 *   - A message stays in the state: it may arrive at any time, again, or never. So loss needs no step of its own.
 *   - With a bound on duplicates, or where nodes_tracked, a message leaves the state when it arrives, unless a copy
 *     stays. Where nodes_tracked, a loss is a step.
 *   - A node's messages to itself are lost in its crash, and only then. So a run cannot end before they arrive (rest.h).
 *     With nodes.queues, they form a reliable FIFO link, as in a cluster. But duplicates from peers can fill that link
 *     without end. So such a search first repeats and reorders them like other messages. That only adds runs; if its
 *     counterexample is one of these, it begins again with nodes.queues.
 *   - On FIFO links, messages are sorted by link, and those of a link are in the order in which they leave their sender.
 *   - With `overtakes`, a loss on a FIFO link is no step: any message may arrive, and those before it are lost then.
 *     That does not hold for a node's link to itself.
 *   - A user's nodes start one after another. Until the last one has, a state is unborn: no run has it.
 *   - With clients of a register, each of their operations is a proposal, and the state has their history (register.h).
 *   - With nodes_retry, a client makes its proposal again after a refusal or a failure. It asks every running honest
 *     node before it asks one of them again. `retries` has a byte for each proposal to track this.
 *
 * With links "any", a built-in node crashes and restarts in one step, because no property could observe the time
 * between. With recovers_from_peers, the fault model bounds the nodes that are down or recovering at a time, though not
 * below one.
 *
 * Invariants, which system_actions asserts of each state
 *  1. The i-th place is a place of node i. The account exists.
 *  2. No bound is exceeded.
 *  3. The messages are sorted by system_rank. Where system_keeps_messages, no two are equal, unless
 *     system_queues them. */
#pragma once

#include "base/array.h"
#include "tools/explore/model/judge.h"
#include "tools/explore/model/nodes.h"
#include "tools/explore/model/register.h"
#include "tools/explore/model/symmetry.h"

#define BOUND_MAX 9
#define TIMEOUTS_MAX 30000
#define BOUND_NONE UINT32_MAX /* of timeouts: states do not count them */

struct bounds {
    uint32_t proposals, crashes, timeouts; /* the most of each in one run */
    uint32_t rounds;                       /* no node goes beyond this round; 0: no bound */
    uint32_t depth, capacity;              /* steps of a run; messages on a FIFO link. 0: no bound */
    uint32_t down;                         /* nodes that are down or recovering at a time; 0: no bound */
    uint32_t unlike;                       /* bit i - 1: node i keeps its name, whatever its role */
    uint64_t memory;                       /* bytes */
    int64_t time_ns;                       /* 0: as long as it takes */
    uint32_t jobs;                         /* threads; 0: one for each core */
    uint32_t copies;     /* 0: a message may arrive any number of times; else 1 + how many duplicates there may be */
    bool fifo, lossless; /* what is assumed of links */
    bool disk_loss;      /* one of the crashes may find its disk wiped or damaged */
    bool anywhere;       /* any node may receive any proposal; else each proposal has its own node */
    bool early_timeouts; /* timers of a synchronous protocol do not wait for messages */
    bool grows;          /* see grow.h */
    bool symmetry;       /* merge states that differ only in the names of nodes or values */
    bool partial_order;  /* pools.h, or reduce/ for a custom protocol. Both keep only safety */
};

union spent { /* what a run has used up of the bounds */
    struct {
        uint32_t crashes : 4, duplicates : 4;
        uint32_t proposals : EXPLORE_PROPOSALS_MAX; /* bit i: the proposal i was made */
        uint32_t disks : 1, timeouts : 15;
    };
    uint32_t word;
};
_Static_assert(sizeof(union spent) == sizeof(uint32_t), "it is one word of a state");
_Static_assert(BOUND_MAX < 1 << 4 && TIMEOUTS_MAX < 1 << 15, "each count fits into its bits");

struct state_tally { /* the words of a state between its places and its messages */
    uint32_t account;
    union spent spent;
    uint8_t clients[]; /* `retries`, or a struct register_history, or nothing */
};

struct action {
    uint16_t node;
    struct input input;
};

struct step {       /* of a path */
    uint32_t place; /* of the node, before it */
    struct input input;
    uint32_t event, event_count; /* what the node then did, in nodes.events */
};

struct words {
    ARRAY(uint32_t);
};

struct actions {
    ARRAY(struct action);
};

struct system {
    struct nodes nodes;
    struct judges judges;
    struct symmetry symmetry;
    struct bounds bounds;
    bool values_alike; /* symmetry of values is on */
    bool late, stalls; /* steps have the variants WRITE_LATE and WRITE_LOST: see system_learns */
    bool untorn;       /* a write stalls instead of a crash within its step, so `leads_to` sees the node after it */
    bool skips_timers; /* system_actions lists no timeout: see goals.strict */
    bool generous;     /* an endless message stands for any number of its copies (repeats.h) */
    bool plain;        /* see wanted.plain */
    bool overtakes;    /* see above. The reductions (reduce/reduce.h) need it on FIFO links */
    uint16_t node_count, retry_words;
    uint16_t proposers[EXPLORE_NODES_MAX], proposer_count; /* the nodes that take proposals */
};

static inline void words_put(struct words *w, uint32_t word) {
    array_push(w, word);
}

static inline void words_set(struct words *w, const uint32_t *words, size_t count) {
    array_reserve(w, count);
    w->count = count;
    memcpy(w->at, words, count * sizeof *words);
}

static inline __attribute__((always_inline)) void actions_add(struct actions *a, uint16_t node, struct input input) {
    array_push(a, (struct action){node, input});
}

/* How many words of a state come before its messages. */
static inline size_t system_header(const struct system *s) {
    size_t clients = s->nodes.clients ? (size_t)REGISTER_WORDS : s->retry_words;
    return s->node_count + sizeof(struct state_tally) / sizeof(uint32_t) + clients;
}

static inline const struct state_tally *system_tally(const struct system *s, const uint32_t *state) {
    return (const struct state_tally *)(state + s->node_count);
}

static inline struct state_tally *system_edit_tally(const struct system *s, uint32_t *state) {
    return (struct state_tally *)(state + s->node_count);
}

static inline const struct account *system_account(const struct system *s, const uint32_t *state) {
    return &s->judges.accounts.at[system_tally(s, state)->account];
}

/* What the node does in that step. Valid until the next call. */
static inline const struct reaction *system_reaction(struct system *s, const uint32_t *state, const struct action *a) {
    return nodes_step(&s->nodes, state[a->node - 1], a->input);
}

static inline bool system_timers_wait(const struct system *s) {
    return nodes_synchronous(&s->nodes) && !s->bounds.early_timeouts;
}

/* Whether timers wait for messages, but not for those of a paused node. */
static inline bool system_pauses(const struct system *s) {
    return system_timers_wait(s) && s->nodes.protocol->model->tolerates_pause;
}

/* The node whose pause delays the message: its sender while it waits for a write, and then its receiver. */
static inline uint16_t system_waits_at(const struct system *s, uint32_t message) {
    const struct parcel *p = &s->nodes.parcels.at[parcel_in(message)];
    return message >> WAITS_SHIFT ? p->from : p->to;
}

/* Whether a message stays in the state when it arrives, and never has to arrive. */
static inline bool system_keeps_messages(const struct system *s) {
    return !nodes_tracked(&s->nodes) && !s->bounds.copies;
}

/* Whether a timer that leaves its node unchanged, such as that of a heartbeat, costs no timeout. */
static inline bool system_has_free_timers(const struct system *s) {
    return s->bounds.grows && s->nodes.protocol->user && system_keeps_messages(s);
}

static inline const struct register_history *system_history(const struct system *s, const uint32_t *state) {
    return (const struct register_history *)system_tally(s, state)->clients;
}

static inline bool system_queues(const struct system *s, uint32_t message) {
    return s->nodes.queues && parcel_is_own(&s->nodes.parcels.at[parcel_in(message)]);
}

/* The messages of a state are sorted by this number. */
static inline uint32_t system_rank(const struct system *s, uint32_t message) {
    if (!s->bounds.fifo && !system_queues(s, message)) return message;
    const struct parcel *p = &s->nodes.parcels.at[parcel_in(message)];
    return UINT32_C(3) << WAITS_SHIFT | (uint32_t)p->from << 16 | (uint32_t)p->to << 2 | message >> WAITS_SHIFT;
}

/* Whether a later message may arrive only after this one, although others are overtaken. */
static inline bool system_holds_link(const struct system *s, uint32_t message) {
    return (s->overtakes || s->nodes.queues) && parcel_is_own(&s->nodes.parcels.at[parcel_in(message)]);
}

static inline bool system_is_unborn(const struct system *s, const uint32_t *state) {
    for (uint16_t i = 0; i < nodes_starts(&s->nodes); i++)
        if (place_is_unborn(&s->nodes.places.at[state[i]])) return true;
    return false;
}

/* Whether equal messages are counted, whatever the links may lose. */
static inline bool system_counts_copies(const struct system *s) {
    return s->nodes.eventually && s->nodes.protocol->user;
}

/* Whether the message stands for one or more copies. */
static inline bool system_is_many(const struct system *s, uint32_t message) {
    return s->generous && s->nodes.parcels.at[parcel_in(message)].endless;
}

/* Whether states forget the messages that their receivers ignore for ever. A node that loses its disk may react to them
 * again. */
static inline bool system_forgets(const struct system *s) {
    return s->bounds.partial_order && s->nodes.protocol->untimed->ignores && !s->bounds.disk_loss && !s->bounds.fifo;
}

/* Whether a node with a damaged disk restarts. Otherwise it stays down (node/opening.c), which needs no step. A
 * built-in protocol is searched with such restarts anyway: it must be safe with them. */
static inline bool system_repairs(const struct system *s) {
    return s->node_count > 1 && (s->nodes.protocol->model->crash_wipes || !s->nodes.protocol->user);
}

/* At first, each write is durable before its node's next step, or is lost in a crash of its own step. That leaves out
 * no state while all that leaves a node waits for its writes. Whether a step has shown that this is not so. */
bool system_lacks_writes(const struct system *s);
/* Then adds the missing steps, and returns true: the search must begin again. */
bool system_learns(struct system *s);
/* Whether the search may begin with pools (pools.h). */
bool system_pools(const struct system *s);
/* The account after the events of that reaction. */
uint32_t system_judge(struct system *s, uint32_t account, const struct reaction *r);
/* Bit i: the proposal i was refused or has failed, is not made again yet, and a node runs that could take it. */
uint32_t system_refused(const struct system *s, const uint32_t *state);
/* Whether `synchrony` keeps that node's timers from firing: a message is under way that no pause of another node can
 * delay. */
bool system_holds_timers(const struct system *s, const uint32_t *state, size_t count, uint16_t node);
/* Whether a link has more messages than bounds.capacity. */
bool system_overflows(const struct system *s, const uint32_t *state, size_t count);
/* Whether the message is in flight. Not for FIFO links, or if system_queues it. */
bool system_has_message(const struct system *s, const uint32_t *state, size_t count, uint32_t message);
void system_send(struct system *s, struct words *to, uint32_t message);
/* Appends the first state. */
void system_begin(struct system *s, struct words *first);
/* Lists all steps that are enabled in the state. */
void system_actions(struct system *s, const uint32_t *state, size_t count, struct actions *a);
/* The state after that step; false: nothing has changed. */
bool system_take(struct system *s, const uint32_t *state, size_t count, const struct action *a, struct words *to);
