/* The replay of a capture. Each node's inputs go to a host again, in the order of their trace times, without sockets,
 * disks or waiting. Each step's outcome is compared with the recorded one. The hosts' events form one trace, which
 * checkers may judge. The clients' requests and answers form a history (history.h).
 *
 *   capture_reader (a node) --input--> host --events--> hash of the step --> compared with the recorded outcome
 *                                                   '-> one trace --> checkers
 *
 * Invariants
 *  1. If a kill cut a step short, only the events that had happened enter the trace, and nothing is compared.
 *  2. After the first step that differs, or the first gap, nothing more enters the trace; only the part before can be
 *     judged. The other nodes, and the node's later incarnations, are still compared, because each start records what
 *     it recovered.
 *  3. A frame is received after it is sent, however far apart the nodes' clocks are, and the trace's times never
 *     decrease. If the send is not found within REPLAY_PATIENCE of the other nodes' time, the frame is received
 *     anyway, and counted.
 *  4. A node that ran without capturing in between is detected: it recovers more than its captured incarnations had,
 *     or its frames have ids that no captured incarnation used. */
#pragma once

#include "base/array.h"
#include "record/capture/read.h"
#include "runtime/runtime.h"
#include "tools/capture/history.h"

#define REPLAY_NOTES_MAX 16
#define REPLAY_PATIENCE INT64_C(10000000000) /* ns */

struct replay_incarnation {
    uint32_t number;
    int64_t time;
    uint64_t steps, matched;
    uint64_t uncompared; /* without an outcome, or after a difference or gap */
    bool unrecovered;    /* it ended before it had recovered */
    bool unfinished;     /* a kill cut its last step short */
    bool differs;
};

struct replay_outcome { /* of a step: hashes of the state that it led to and of its events */
    uint64_t state, events;
    bool died;
};

struct replay_difference {
    uint16_t node; /* 0: no difference */
    uint32_t incarnation;
    uint64_t step; /* from 1 */
    int64_t time;
    char input[96];
    char version[32]; /* of the library that recorded the step */
    struct replay_outcome recorded, replayed;
};

struct replay_hole {
    uint64_t above, to;
};

struct replay_node {
    struct capture_reader reader;
    struct host host;
    ARRAY(struct replay_incarnation) incarnations;
    int64_t time;    /* of the last input */
    uint64_t sent;   /* frames sent by its earlier incarnations, as counted in frame ids */
    uint64_t last;   /* the highest index that its log has had */
    bool unfollowed; /* an incarnation since then was not fully replayed, so its log may have been longer */
    ARRAY(struct replay_hole) holes; /* ids that no captured incarnation has used */
    bool begun, dead, lost;          /* lost: nothing is replayed until the next start */
};

struct replay_note {
    uint16_t node;
    char text[360];
};

struct replay {
    struct runtime_config config;
    uint16_t members[FAULT_NODES_MAX];
    struct replay_node *nodes; /* [1..n] */
    struct trace trace;        /* of the hosts; keeps nothing */
    struct trace kept;         /* the trace to judge; its `keep` (default 0) may be set before the run */
    struct trace_sink sink;
    const struct onlooker *onlooker; /* also receives frames and states; may be NULL */
    struct replay_history history;
    bool tells;                     /* whether to build a history; set before the run */
    struct replay_difference first; /* the first step that differs */
    struct replay_note notes[REPLAY_NOTES_MAX];
    size_t note_count, gaps;
    int64_t blind_from; /* the trace ends here; INT64_MAX: it is complete */
    uint64_t events, hash;
    int64_t last;      /* the time of the last event that was judged */
    uint64_t unsent;   /* frames received before their send was found */
    bool waits, locks; /* a client has asked for one */
    bool inherited;    /* a node began with an earlier cluster's data */
    /* The current step. */
    struct replay_node *at;
    uint64_t step_events, step_hash;
    int64_t limit; /* events that may enter the trace; -1: all */
    struct bytes frame;
};

/* config: the cluster's. What it points to must outlive the replay. */
struct replay *replay_new(const struct runtime_config *config, const char *folder, uint64_t identity,
                          struct trace_sink sink);
/* Goes on for about slice_ns (0: to the end); true: done. */
bool replay_run(struct replay *r, int64_t slice_ns);
void replay_free(struct replay *r);
