/* What the files of the liveness test share. */
#pragma once

#include "tools/run/liveness.h"
#include "tools/run/run.h"

static inline int64_t runner_now(const struct runner *r) {
    return cluster_now(r->cluster);
}
static inline int64_t runner_patience(const struct runner *r) {
    return r->spec.patience * spec_recovery_unit(&r->spec);
}
static inline bool workload_is_endless(const struct workload *w) {
    return w->clients && !w->operations && !w->duration_ns;
}

/* heal.c */
void liveness_cancel(struct runner *r); /* the steps of the plan that may still repeat, or wait for a trigger */
void liveness_heal_node(struct runner *r, uint16_t node); /* not its links */
void liveness_heal(struct runner *r);
bool liveness_needs_two(const struct runner *r); /* see protocol_campaign.needs_two */
uint16_t liveness_core_size(const struct runner *r);
void liveness_take_down(struct runner *r);
bool liveness_bring_back(struct runner *r); /* the nodes that new voters need; false: none came back */

/* voters.c */
bool voters_reported(struct runner *r); /* by some node that is up */
/* order: the nodes that may be stopped, with one entry for each node of the cluster. Sets those to 0 that must run, so
 * that all reported voters keep their quorum, and at most `most` nodes are down. */
void voters_spare(struct runner *r, uint16_t *order, uint16_t most);
/* A node of runner.taken_down that a running node's voters need for their quorum; 0: they need no such node. */
uint16_t voters_missed(struct runner *r);
/* Whether so many of a running node's voters are down that the protocol owes no progress. */
bool voters_lack_quorum(struct runner *r);
bool voters_lack_quorum_without(struct runner *r, const bool *absent); /* absent: by id */

/* stuck.c */
typedef bool node_test(struct runner *r, uint16_t node);
bool runner_is_down(struct runner *r, uint16_t node); /* or paused */
bool runner_holds_requests(struct runner *r, uint16_t node);
unsigned stuck_say_nodes(struct runner *r, const char *before, node_test *test, struct buffer *out);
void stuck_say_wait(struct runner *r, struct buffer *out);
void stuck_end(struct runner *r, struct buffer *text);
void stuck_unanswered(struct runner *r);

/* under_load.c */
void liveness_probe(struct runner *r);
bool under_load_step(struct runner *r); /* as liveness_step */

/* drained.c */
void drained_begin(struct runner *r);
bool drained_step(struct runner *r); /* as liveness_step */

/* lasting.c */
enum lasting_stage {
    LASTING_CALM,
    LASTING_LOADED,
    LASTING_FAULTY,
    LASTING_OWING,
    LASTING_PROBING,
    LASTING_SERVING,
    LASTING_OVER,
};
struct lasting { /* its sets of nodes have lasting_bit for each */
    struct lasting_promise promise;
    enum lasting_stage stage;
    int64_t begins;          /* the plan's last steps */
    int64_t looked;          /* when a stage last acted */
    int64_t since, deadline; /* of the current wait */
    int64_t asked_at;        /* the time of the last probe */
    int64_t reloaded;        /* when the clients began again; 0: not yet */
    uint64_t restarts;       /* how many restarts before `begins` have left no node in doubt */
    uint64_t voters, last;   /* with spares: the leader's voters and last index at `begins`; 0: they are not known */
    uint64_t next_voters;    /* the same voters after the changes among the plan's last steps */
    uint64_t term;           /* the latest, when the quorum was connected */
    uint64_t needed;         /* every quorum has these nodes */
    uint64_t connected;      /* the quorum; all running voters, if no link between them is cut */
    uint16_t turn;           /* the last node that was asked in its turn */
    struct buffer probes;    /* the tickets of those without an answer */
    bool stuck;              /* the test has failed */

    uint64_t shard_voters[SHARDS_MAX + 1]; /* by group: at `begins`; 0: they are not known */
    bool shard_done[SHARDS_MAX + 1];       /* by group: it owes nothing any more */
};
static inline uint64_t lasting_bit(uint16_t node) {
    return UINT64_C(1) << (node - 1);
}
static inline int size_of_set(uint64_t nodes) {
    return __builtin_popcountll(nodes);
}
static inline bool is_majority(uint64_t nodes, uint64_t voters) {
    return 2 * size_of_set(nodes & voters) > size_of_set(voters);
}
bool lasting_is_connected(struct runner *r, uint16_t node);

/* connected.c */
uint64_t connected_running(struct runner *r); /* all nodes that are neither down nor paused */
void connected_look_before(struct runner *r); /* at lasting.begins: notes what a quorum will need */
void connected_choose(struct runner *r);      /* and heals the quorum's nodes, and the links between them */
bool connected_owe_progress(struct runner *r);

/* shards.c */
void shards_look_before(struct runner *r);                  /* as connected_look_before */
bool shards_hold_quorums(struct runner *r, uint64_t nodes); /* of all shards, and enough nodes for their replicas */
void shards_say_debt(struct runner *r, struct buffer *out); /* of the first shard that has one; `out` is empty */

/* lasting_words.c */
void lasting_say_stuck(struct runner *r, const char *what); /* into runner.stuck */
