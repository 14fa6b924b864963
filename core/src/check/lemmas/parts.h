/* What the files of the lemmas share. A set of nodes has bit i - 1 for node i. */
#pragma once

#include "base/array.h"
#include "check/lemmas/lemmas.h"

#define NEVER (-1)
#define BY_NODE (LEMMAS_NODES_MAX + 1)

/* Only so many recent things are remembered. A check that needs an older one passes. */
enum { SENDS_KEPT = 1024, COMMITS_KEPT = 256, ENTRIES_KEPT = 512, WRITES_KEPT = 64, INSTANCES_KEPT = 16 };

struct log_end {
    uint64_t term, index; /* of its last entry */
};

struct sent {
    uint64_t id;
    uint64_t term; /* 0: the sender was recovering, so the message counts for no quorum */
    int64_t time;
    int64_t echo; /* the sender's `heard` of the receiver */
};

struct acceptor { /* of one instance */
    uint64_t instance, promised, accepted;
};

struct promise {
    uint64_t told, value; /* the ballot and the value that it reports */
    uint64_t accepted;    /* the highest earlier ballot that the acceptor has accepted, even if it does not say so */
};

struct member {
    uint8_t role; /* QRT_ROLE_NONE while it is down */
    uint64_t term, last, commit;
    uint64_t voters[2]; /* as in QRT_KIND_MEMBERS; 0: the first members */
    uint64_t change;    /* the index of that configuration */
    uint64_t vote_term; /* of the last vote that it has sent, and has not lost with its disk */
    uint16_t vote_for;
    struct log_end bound;     /* its last acknowledgement of a leader's own entry, unless that entry has left its log */
    struct log_end ack;       /* its longest acknowledgement in its present term */
    uint64_t recovers_from;   /* what was committed when it began to recover */
    uint64_t written, stored; /* tickets of its disk */
    uint64_t lasts[WRITES_KEPT]; /* by ticket: `last` when that write began */

    int64_t heard[BY_NODE]; /* when that node sent the latest message that this one has received */
    int64_t
        echoed[BY_NODE]; /* when this one sent the latest message that the other had got, and answered in our term */
    int64_t confirmed;   /* as a leader, a quorum of its earlier voters has echoed what it sent then */

    /* as a candidate, leader or proposer */
    int64_t began;
    uint64_t votes;
    struct log_end bounds[BY_NODE]; /* of the voters, when they voted */
    uint64_t first;                 /* the index of its first own entry; 0: it has not appended one */
    uint64_t acks[BY_NODE];         /* in its term */
    uint64_t view;

    /* leases */
    int64_t created[COMMITS_KEPT]; /* by index: when it appended that entry of its own */
    int64_t leased;                /* when it created the last of them that is committed */
    uint64_t got_term;             /* of the last entry that it has appended for another leader */
    int64_t got;                   /* when that was */

    /* ballots */
    uint64_t instance;
    struct promise promises[BY_NODE];
    struct acceptor acceptors[INSTANCES_KEPT];
};

struct reign {
    uint64_t term;
    uint16_t node; /* 0: there was no leader */
    bool resigned; /* it has stepped down within its term, and so may have told others that its lease is over */
};

struct group {
    struct member *members[BY_NODE]; /* NULL until its first event */
    uint64_t nodes;                  /* those that have had one */
    uint64_t decided;                /* the highest index that a leader has committed */
    uint64_t committed;              /* the same, without the commits that a fail-over may lose */
    struct commit {
        uint64_t index;
        int64_t time;
    } commits[COMMITS_KEPT]; /* how `committed` grew */
    uint64_t commit_count;
    struct entry_term {
        uint64_t hash, term;
    } entries[ENTRIES_KEPT];    /* by hash */
    struct reign reign, before; /* the two with the highest terms */
};

struct lemmas {
    enum lemmas_family family;
    struct lemmas_config config;
    struct lemmas_verdict verdict;
    bool over;
    ARRAY(struct group *) groups; /* by number; NULL until its first event */
    struct sent *sent[BY_NODE];   /* by sender, then by id */
    struct trace_sink next;
    uint64_t kinds;
};

struct step { /* the event that is checked */
    struct lemmas *lemmas;
    struct group *group;
    struct member *member;
    const qrt_event *event;
    uint64_t number;
};

static inline uint64_t node_bit(uint16_t node) {
    return UINT64_C(1) << (node - 1);
}
static inline bool is_node(uint16_t id) {
    return id && id <= LEMMAS_NODES_MAX;
}
#define EACH_NODE(node, set) \
    for (uint64_t left_ = (set), node; left_ && (node = (uint64_t)__builtin_ctzll(left_) + 1); left_ &= left_ - 1)

/* lemmas.c */
/* Counts the step, and reports it unless the lemma holds. The text follows the node's name. */
#define RELIES(s, lemma, holds, ...)                       \
    do {                                                   \
        (s)->lemmas->verdict.checked[lemma]++;             \
        if (!(holds)) lemma_broken(s, lemma, __VA_ARGS__); \
    } while (0)
void lemma_broken(const struct step *s, enum lemma lemma, const char *format, ...)
    __attribute__((cold, format(printf, 3, 4)));
struct member *step_peer(const struct step *s, uint16_t node); /* NULL: it has had no event in the group */
/* Whether the nodes are a quorum of the voters that m knows. */
bool step_quorum(const struct step *s, const struct member *m, bool elects, uint64_t nodes);

/* messages.c */
void messages_send(const struct step *s);
void messages_receive(const struct step *s);
/* That node, and those that have answered in its term to a message that it sent at `since` or later. */
uint64_t messages_echoes(const struct step *s, uint16_t node, int64_t since);

/* log_steps.c */
void log_step(const struct step *s);

/* reads.c */
void reads_answered(const struct step *s);
void reads_keep_confirmed(const struct step *s); /* call before a leader's role or voters change */
void reads_appended(const struct step *s, bool own);
void reads_committed(const struct step *s); /* by a leader; call before the member's `commit` changes */

/* ballot_steps.c */
void ballot_step(const struct step *s);
