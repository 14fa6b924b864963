/* The steps of a user's nodes, computed by the user's code. To rebuild a node, a
 * new node receives the same inputs again. Such a list of inputs is an input log. In a large search, a long log is
 * replayed only once, and steps run on copies of that node. A trial is the recorded result of one input in one state.
 *
 *   state (as the class saves it) + input --input_logs_step--> one trial for each outcome of the draws: effects + state
 *
 * The search relies on one thing: nodes in the same state behave alike, whatever their logs. Code can break that in
 * many ways, so it is tested.
 *
 * Invariants
 *  1. Each trial ran at least twice, with the same result. Each step of a log is compared again whenever a node is
 *     rebuilt.
 *  2. Nodes that differ only in the order of a dict are in one state, unless `ordered`. That state keeps one log for each
 *     order, up to ORDERS_MAX, and each of its trials had the same result after each of these logs.
 *  3. No step read a clock. A draw with too many outcomes to try changed the delays of timers and nothing else, in
 *     DRAW_SAMPLES runs.
 *  4. The copies of a log have its state and its order. A trial on a copy had the same result after a replay, if it
 *     raised an exception or was sampled.
 *  5. If one of these fails, `refused` says why, and no more code of the user runs. */
#pragma once

#include "base/array.h"
#include "base/lookup.h"
#include "protocol/script/script.h"
#include "tools/explore/model/nodes.h"
#include "tools/explore/model/state_cache.h"

#define ORDERS_MAX 24   /* those of four keys */
#define DRAW_SAMPLES 16 /* runs of a step that draws one of very many outcomes */

struct span { /* in input_logs.bytes */
    uint32_t at, size;
};

struct own_state {
    struct span saved;       /* before the start: what is stored */
    uint32_t canonical;      /* the bytes of `saved` that do not depend on the order of dicts */
    uint32_t log, log_count; /* its first log; `other` links the rest */
    uint32_t last_trial;     /* its number + 1; 0: it has none */
    uint16_t node;
    enum own_phase { OWN_NEW, OWN_STORED, OWN_RUNS, OWN_RAISED } phase; /* raised: `saved` is the error */
};

struct input_log {
    uint32_t state, length;
    uint32_t before, trial; /* the log that it extends, and the trial that extends it; unused if length is 0 */
    uint32_t other;         /* the next log of the same state; 0: there is no other */
    void *shown;            /* a node after this log, which takes no more steps; NULL: not needed yet */
    uint64_t order;         /* a hash of its description */
    enum { COPY_UNTESTED, COPY_EQUAL, COPY_DIFFERENT } copy; /* of `shown` */
};

struct own_input {
    uint32_t kind;   /* enum event_kind */
    uint32_t what;   /* how it starts, the sender, the timer, or the sequence number of a proposal */
    uint16_t client; /* of an operation of a register; 0: it is a proposal */
    uint64_t ticket;
    struct span data; /* of a message or a proposal */
};

struct trial {
    struct own_input input;
    uint32_t from, to;             /* states */
    uint32_t earlier;              /* like own_state.last_trial */
    uint32_t draw;                 /* struct draws: `wanted` */
    uint32_t effect, effect_count; /* in input_logs.done */
    uint64_t effects;              /* their hash, without the delays of timers and the order that links do not keep */
    /* Of the first trial of an input: how many trials the input has, and a number above the `draw` of each. outcomes 1:
     * all have the same result. */
    uint32_t count, outcomes;
    bool draws;          /* so the delays of its timers may vary */
    bool only_on_copies; /* it ran on a copy, and no replay of a log has repeated it yet */
};

struct check {
    uint32_t log, trial;
};

struct input_logs {
    const struct protocol *protocol;
    uint16_t members[EXPLORE_NODES_MAX], member_count;
    ARRAY(struct own_state) states;
    ARRAY(struct input_log) logs;
    ARRAY(struct trial) trials;
    ARRAY(struct check) checks; /* what invariant 2 still asks for */
    struct lookup states_by, trials_by;
    struct state_cache cache;
    struct kept_node {
        void *node;
        uint32_t log;
        bool is_copy;
    } kept[EXPLORE_NODES_MAX][2]; /* the last nodes of each id, for the first and the further runs of a next step */
    struct script_search search;
    struct outbox out, done;
    struct buffer bytes, scratch;
    uint32_t length_max; /* of a log */
    uint64_t replayed;   /* inputs that were given again, to rebuild nodes */
    uint64_t copied;     /* trials that ran on a copy */
    bool replays;        /* no node is copied */
    bool unfaithful;     /* a copy does not act as its original, so the search must begin again with `replays` */
    bool fifo;           /* links keep the order of messages */
    bool queues;         /* a node's link to itself does */
    bool ordered;        /* a node's description is part of its state */
    bool unseen;         /* invariant 2 is what has failed */
    bool erratic;        /* a step had different results */
    bool reordered;      /* a step has changed nothing but the order of a dict */
    bool sampled;        /* a state has more than ORDERS_MAX orders */
    bool unordered;      /* see struct state_query */
    bool wide;           /* a step has drawn one of very many outcomes */
    bool undrawn;        /* one of these draws was from a range of whole numbers, or has set no delay */
    struct error refused;
};

void input_logs_free(struct input_logs *l);
/* The state of a node that has not started. stored NULL: its disk is empty. */
uint32_t input_logs_begin(struct input_logs *l, uint16_t node, const struct bytes *stored);
/* The number of the first trial of that event in that state. Not valid if l->refused is set afterwards. */
uint32_t input_logs_step(struct input_logs *l, uint32_t state, const struct event *event);
/* The binding's handle of a node in that state, with its order of that number; 0: l->refused is set. */
uint64_t input_logs_node(struct input_logs *l, uint32_t state, uint32_t order);
/* Another node in that state, which the caller destroys. Not valid if l->refused is set afterwards. */
void *input_logs_twin(struct input_logs *l, uint32_t state);
/* Sets l->refused if one of these nodes has changed since. */
void input_logs_check_nodes(struct input_logs *l);
/* Whether two states differ in more than the order of dicts. */
bool input_logs_differ(const struct input_logs *l, uint32_t one, uint32_t other);

static inline struct bytes input_logs_bytes(const struct input_logs *l, struct span s) {
    return bytes_of(s.size ? l->bytes.data + s.at : NULL, s.size);
}
