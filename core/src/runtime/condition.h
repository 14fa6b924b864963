/* Conditions are data, evaluated in C at every event:
 *
 * In a sharded cluster they hold if they hold in every shard; for "commit" and "term" one shard is enough.
 *
 *   leader                a node leads (the leader of the highest term that is up)
 *   leader != 3           a node other than 3 leads
 *   commit >= 10          some node's commit index is at least 10
 *   applied >= 10         every up node has applied 10
 *   term >= 4             some node's term is at least 4
 *   events >= 1000        that many events have been recorded in all
 *   idle                  every client is done: those of loads, of moves and of the user
 *   loaded                every client of a load is done
 *   ticket 7              the proposal or operation with that ticket has ended
 *   settled               a node leads, has committed an entry, and no change of the cluster is under way
 *   replicated            settled, and all voters are up; if shards replace nodes, each has `replicas` voters and
 *                         no learner; in a versioned store: all nodes are up, and all copies are equal
 *   replicated on 4       and node 4 has its share: no node has two replicas more
 *   saved                 no checkpoint that was requested is under way
 *   violated              a property that is checked at every event is violated
 *   violated >= 2         at least 2 are
 */
#pragma once

#include "fault/plan.h"
#include "node/shard/layout.h"
#include "protocol/protocol.h"

enum condition_kind {
    CONDITION_NONE = 0,
    CONDITION_LEADER = 1,
    CONDITION_COMMIT = 2,
    CONDITION_APPLIED = 3,
    CONDITION_TERM = 4,
    CONDITION_EVENTS = 5,
    CONDITION_IDLE = 6,
    CONDITION_TICKET = 7,
    CONDITION_SETTLED = 8,
    CONDITION_SAVED = 9,
    CONDITION_VIOLATED = 10,
    CONDITION_REPLICATED = 11,
    CONDITION_LOADED = 12,
};

struct condition {
    uint8_t kind;
    uint16_t except; /* leader != */
    uint64_t value;
    /* CONDITION_VIOLATED: counts the violated properties. The caller sets both fields. */
    size_t (*violations)(const void *judges);
    const void *judges;
    bool (*has_data)(void *wait); /* CONDITION_REPLICATED: must hold too (cluster/replicated.h); may be NULL */
    void *wait;
    bool leaderless;                /* CONDITION_REPLICATED: only has_data counts */
    bool (*or_else)(void *context); /* also ends the wait, and is asked first; may be NULL */
    void *context;
};
extern const struct condition condition_never;

qrt_status condition_parse(struct condition *c, const char *text, struct error *e);

struct network;

struct node_seen {
    bool up, paused;
    bool elsewhere;                /* it is not a member of the requested group */
    bool armed;                    /* a crash waits for its effect */
    uint16_t slots;                /* how many slots the group serves, as far as the node knows */
    struct protocol_status status; /* applied: by its state machine */
};

struct cluster_seen {             /* what a runtime shows of its nodes, at one instant */
    uint16_t nodes, overseers;    /* overseers: the last ones, see struct protocol */
    uint16_t witnesses;           /* the last ones too */
    uint16_t groups;              /* how many there are; 0: one, whose number is 0 */
    uint16_t replicas;            /* of each group, where groups replace their members; else 0 */
    const struct network *spread; /* with spread=regions: its regions; else NULL */
    struct shard_nodes announced; /* with `replicas`: the group's newest announcement at any node, up or down */
    struct node_seen node[SIM_NODES_MAX + 1]; /* [1..nodes] */
};

/* The leader, or candidate, with the highest term among the nodes that are up and not paused; 0: no such node. */
uint16_t seen_leader(const struct cluster_seen *s);
uint16_t seen_candidate(const struct cluster_seen *s);
/* In an election protocol: the node that the others have elected, if it does not know that yet; else 0. */
uint16_t seen_winner(const struct cluster_seen *s);
/* Whether the node is no member any more, according to the leader or else the node that has committed most. */
bool seen_removed(const struct cluster_seen *s, uint16_t node);
const struct protocol_status *
seen_newest(const struct cluster_seen *s); /* the leader's, or that of the highest commit */
/* The leader, if it has committed an entry and no change is under way; else 0. */
uint16_t seen_settled(const struct cluster_seen *s);
/* A lower bound on the number of voters, from all nodes' views. It allows for voters that a change under way
 * removes. founders: the initial size of a cluster whose members may change; 0: they are fixed. */
unsigned seen_voters(const struct cluster_seen *s, uint16_t founders);

struct witness { /* how a condition queries a runtime */
    void (*look)(void *runtime, uint16_t group, struct cluster_seen *out);
    uint64_t (*events)(void *runtime);
    bool (*idle)(void *runtime, bool of_loads); /* whether all clients are idle, or all those of loads */
    bool (*ended)(void *runtime, uint64_t ticket);
};
bool condition_holds(const struct condition *c, const struct witness *w, void *runtime);
