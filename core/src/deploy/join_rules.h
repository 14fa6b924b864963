/* How a node by hand begins: new, with all that it had, or as one that has lost something. It asks the others before it takes part,
 * because its own folder cannot tell: an old copy of a folder looks like a folder. join_rules.c has the rules and why they are safe. */
#pragma once

#include "deploy/member.h"
#include "protocol/quorum_rules.h"

enum join_peer {
    JOIN_UNHEARD = 0, /* it may still answer */
    JOIN_ABSENT = 1,  /* nobody is there */
    JOIN_SILENT = 2,  /* it is there and knows no such question: an earlier version, which remembers nothing */
    JOIN_DIFFERS = 3, /* it is there on other terms: with it there is no cluster */
    JOIN_HEARD = 4,
};

struct join_answer {
    struct standing standing;
    uint64_t incarnation; /* of our latest start that it has heard of; 0: none */
    bool misses;          /* it remembers that we had more than our folder has */
    bool doubled;         /* another process is this member, and up */
};

struct join_facts {
    uint16_t self, members;
    uint16_t added; /* the last so many of them joined a cluster that had begun */
    bool joins;     /* so does this one, in whatever place */
    /* Bit i - 1. Who of them is none any more; and who votes, where that has changed: a majority of these elects then. */
    uint64_t gone[QUORUM_WORDS], voters[QUORUM_WORDS];
    const struct quorum_rule *quorum; /* who elects */
    struct standing own;
    bool lost; /* we are told that our data is lost */
    uint8_t state[FAULT_NODES_MAX + 1];
    struct join_answer answers[FAULT_NODES_MAX + 1]; /* where state is JOIN_HEARD */
};

enum join_step {
    JOIN_WAITS = 0,    /* for `who` */
    JOIN_CONFIRMS = 1, /* writes the founders down, and says so; then it is judged again */
    JOIN_NEW = 2,      /* takes part; nobody has anything of it yet */
    JOIN_SOUND = 3,    /* takes part, with all that it ever told others */
    JOIN_BEHIND = 4,   /* has lost something, as `who` knows: it catches up before it counts */
};

enum join_why {
    JOIN_FINE = 0,
    /* It waits. */
    JOIN_ASKS = 1,        /* for answers that may come at once */
    JOIN_FEW = 2,         /* fewer have answered than it takes to elect */
    JOIN_UNMET = 3,       /* `who` has not been up yet, and the cluster is new */
    JOIN_DISAGREES = 4,   /* `who` is there on other terms */
    JOIN_OLD_PEER = 5,    /* `who` is of an earlier version, and cannot say whether the cluster is new */
    JOIN_REFORMATTED = 6, /* `who` was formatted anew after the founders had met */
    JOIN_NOBODY = 12,     /* its data is lost, and nobody there has any */
    JOIN_DOUBLED = 14,    /* `who` knows another process that is this member */
    /* It is behind. */
    JOIN_ADDED = 13,    /* it joins: there is nothing that it ever had */
    JOIN_LOST = 7,      /* it was told so */
    JOIN_OLDER = 8,     /* `who` has heard of a later start than the folder */
    JOIN_LESS = 9,      /* `who` was told of more than the folder holds */
    JOIN_STRANGER = 10, /* its folder was formatted, and `who` is of a cluster that began without it */
};

struct join_verdict {
    enum join_step step;
    enum join_why why;
    uint16_t who; /* a peer; 0: nobody in particular */
};

/* patient: those who have not answered may still; else enough have had their time. */
struct join_verdict join_judge(const struct join_facts *j, bool patient);
/* Whether a peer's last answer still counts. An answer that makes this node wait for another process counts only while
 * the peer is connected: a peer that has ended can never take it back. */
bool join_answer_counts(const struct join_answer *a, bool connected);

/* What the peers that have answered say of the start that this node has told them. */
struct join_echo {
    uint16_t members;
    uint16_t known;   /* so many have taken it */
    uint16_t pending; /* so many have not yet, and are connected */
    uint16_t ended;   /* so many have not, and their connection has closed */
};

enum join_told { JOIN_TELLS_ON, JOIN_TAKES_PART, JOIN_ASKS_AGAIN };

/* patient: as for join_judge. Nobody waits for a peer that has ended. */
enum join_told join_judge_echo(const struct join_echo *echo, bool patient);
/* The founders, as far as they are known: what is written down with JOIN_CONFIRMS, and before the node takes part. */
void join_founders(const struct join_facts *j, struct standing *own);
/* The number of the next start: above all that anybody knows of. random: so that no two starts have one number. */
uint64_t join_incarnation(const struct join_facts *j, uint16_t random);
/* How many starts were before that one. */
uint64_t join_restarts(uint64_t incarnation);
/* A sentence for people, without the node's name: "waits for n3, which has not been up yet: ...". */
void join_text(struct join_verdict v, char *out, size_t size);
