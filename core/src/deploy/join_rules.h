/* Decides how a node by hand starts: as new, with all its data, or as stale, because it has lost data. The node asks
 * its peers before it takes part, because an old copy of a folder looks like any other folder. join_rules.c has the
 * rules and why they are safe. */
#pragma once

#include "deploy/member.h"
#include "protocol/quorum_rules.h"

enum join_peer {
    JOIN_UNHEARD, /* it may still answer */
    JOIN_ABSENT,  /* it is not reachable */
    JOIN_DIFFERS, /* it is up with other fixed options, so it cannot be in this cluster */
    JOIN_HEARD,
};

struct join_answer {
    struct standing standing;
    uint64_t incarnation; /* our latest start that it has heard of; 0: no start */
    bool misses;          /* it remembers that we had more than our folder has */
    bool doubled;         /* another process is running as this member */
};

struct join_facts {
    uint16_t self, members;
    uint16_t added; /* how many of them, at the end, joined after the cluster began */
    bool joins;     /* this node joins a running cluster, in any place */
    bool changed;   /* a member that this node does not know has shown that the cluster has begun */
    /* Bit i - 1 is place i. gone: no longer members. voters: set if the membership has changed; a majority of them then
     * elects. */
    uint64_t gone[QUORUM_WORDS], voters[QUORUM_WORDS];
    const struct quorum_rule *quorum; /* the election quorum */
    struct standing own;
    bool lost; /* the operator says that our data is lost */
    uint8_t state[FAULT_NODES_MAX + 1];
    struct join_answer answers[FAULT_NODES_MAX + 1]; /* where state is JOIN_HEARD */
};

enum join_step {
    JOIN_WAITS = 0,    /* for `who` */
    JOIN_CONFIRMS = 1, /* stores and announces the founders; then it is judged again */
    JOIN_NEW = 2,      /* takes part; it has made no promises yet */
    JOIN_SOUND = 3,    /* takes part, with all that it ever promised */
    JOIN_STALE = 4,    /* stale, as `who` knows: it catches up before it counts */
};

enum join_why {
    JOIN_FINE = 0,
    /* Reasons to wait. */
    JOIN_ASKS = 1,        /* answers may still come soon */
    JOIN_FEW = 2,         /* fewer than an election quorum have answered */
    JOIN_UNMET = 3,       /* `who` has not been up yet, and the cluster is new */
    JOIN_DISAGREES = 4,   /* `who` has other fixed options */
    JOIN_REFORMATTED = 6, /* `who` was formatted again after the founders were confirmed */
    JOIN_NOBODY = 12,     /* this node's data is lost, and no reachable peer has data */
    JOIN_DOUBLED = 14,    /* `who` knows another process that is this member */
    /* Reasons to be stale. */
    JOIN_ADDED = 13,    /* it was added, and has no data yet */
    JOIN_LOST = 7,      /* the operator said so */
    JOIN_OLDER = 8,     /* `who` knows a later incarnation than the folder has */
    JOIN_LESS = 9,      /* `who` was promised more than the folder holds */
    JOIN_STRANGER = 10, /* its folder was formatted, and `who` is in a cluster that began without it */
};

struct join_verdict {
    enum join_step step;
    enum join_why why;
    uint16_t who; /* a peer; 0: no particular peer */
};

/* patient: peers that have not answered may still do so. Otherwise they have had enough time. */
struct join_verdict join_judge(const struct join_facts *j, bool patient);
/* Whether these places could elect a leader. */
bool join_is_quorum(const struct join_facts *j, const uint64_t set[QUORUM_WORDS]);
/* Whether a peer's last answer still counts. An answer that makes this node wait for another process counts only while
 * the peer is connected: a peer that has ended can never take it back. */
bool join_answer_counts(const struct join_answer *a, bool connected);

/* What the peers that have answered say of the start that this node has told them. */
struct join_echo {
    uint16_t members;
    uint16_t known;   /* peers that have accepted it */
    uint16_t pending; /* peers that have not yet, and are connected */
    uint16_t ended;   /* peers that have not, and whose connection has closed */
};

enum join_told { JOIN_TELLS_ON, JOIN_TAKES_PART, JOIN_ASKS_AGAIN };

/* patient: as for join_judge. A node never waits for a peer that has ended. */
enum join_told join_judge_echo(const struct join_echo *echo, bool patient);
/* Copies the known founders to *own, which is stored at JOIN_CONFIRMS and before the node takes part. */
void join_founders(const struct join_facts *j, struct standing *own);
/* The incarnation of the next start, higher than any that this node or a peer knows. `random` makes it unique. */
uint64_t join_incarnation(const struct join_facts *j, uint16_t random);
/* How many starts preceded that incarnation. */
uint64_t join_restarts(uint64_t incarnation);
/* A sentence for the operator, without the node's name: "waits for n3, which has not been up yet: ...". */
void join_text(struct join_verdict v, char *out, size_t size);
