/* Checkers are sinks of the trace, fed before any recording filter: they see events, never nodes. One registry of
 * properties serves every runtime. */
#pragma once

#include "base/memory.h"
#include "check/evidence.h"
#include "check/terms.h"
#include "check/verdict.h"
#include "record/trace/trace.h"
#include "user/origin.h"

#define PROPERTY_TEXT_MAX 512
#define PROPERTY_NAME_MAX 64 /* for a property that a caller defines */

/* A pattern for the earlier event that a violation contradicts. Among the events that match, explain/ takes the one
 * whose index exceeds `index` least. A field that is 0 matches anything; a role event matches only if its role is
 * leader. */
struct counterpart {
    uint64_t kinds; /* bit k set: it may be of kind k; 0: no single event is contradicted */
    uint64_t term, index, value;
    uint16_t node, peer;
    uint8_t detail;
    bool other; /* its value differs from that of the violating event */
    uint64_t link;
};

/* Who has judged a property. A list of verdicts has them in this order. */
enum judged_by {
    BY_CHECKER = 0, /* a checker of events */
    BY_HISTORY,     /* a checker of the clients' history */
    BY_WORKLOAD,    /* a named workload */
    BY_RUN,         /* the run of a campaign or a replay, at its end */
    BY_CLAIM,       /* a function of the user's specification */
    BY_CALLER,      /* the caller, by qrt_cluster_judge; or a search itself */
};

struct property {
    const char *name; /* "election-safety" */
    const char *says; /* one sentence */
    enum verdict verdict;
    uint64_t event; /* violated: number of the first bad event */
    int64_t time;
    uint16_t node;
    char text[PROPERTY_TEXT_MAX]; /* violated: shortest explanation, with terms, indices and nodes; unknown: why */
    struct terms terms;           /* in that text */
    struct counterpart against;   /* violated: what explain/ searches for */
    struct evidence evidence;
    size_t operation; /* a history is violated: the operation that shows it; SIZE_MAX: no single one does */
    uint8_t judge;    /* enum judged_by */
    bool failed;      /* violated: the user's function itself is wrong, so it has not said that the run is */
    bool hung;        /* unknown: a custom test has stopped making progress; `origin` says where */
    bool measured;    /* it reports a figure in `text`, and is never violated */
    bool at_end;      /* it is about the end of a run, which therefore must not be cut short; see enum debts */

    struct failure_origin origin; /* violated: where the user's code has failed */
};

struct check_config {
    const uint16_t *members;         /* with several groups: those of the first, then those of the second, ... */
    uint16_t member_count;           /* of one group */
    uint16_t groups;                 /* 0: a single group, with number 0 */
    uint64_t memory;                 /* bytes; beyond it a property is unknown; 0: 1 GiB */
    uint16_t byzantine;              /* how many members are Byzantine; they emit no events of their own */
    const uint16_t *byzantine_nodes; /* their ids; the array outlives the checkers */
    uint16_t witnesses;              /* how many members at the end vote, and hold no data */
    bool chained;                    /* every write passes all members that a master has not removed */
    bool fixed_members;              /* the membership never changes, and its quorums can be counted */
    /* Whether these members (bit i % 64 of word i / 64: the i-th) hold a quorum to commit; NULL: a majority does. */
    bool (*quorum)(const void *rule, const uint64_t members[2]);
    bool (*elects)(const void *rule, const uint64_t members[2]); /* the same for a quorum to elect; NULL: as `quorum` */
    const void *rule;
    size_t rule_size;
    const char *judged_by; /* names of the checkers that judge, separated by spaces; NULL: all */
    bool custom;           /* the events are a user's notes, which say less than those of built-in protocols */
    bool no_lemmas;        /* the user may replace the rules that lemmas restate, so only theorems are judged */
    bool coordinates;      /* its clients may use what checkers `on_use` judge */
    struct noted *noted;   /* the commands and answers of a user's machine, by the hashes of their events; or NULL */
};

static inline const uint16_t *check_members(const struct check_config *c, uint16_t group) {
    return c->members + (group && group <= c->groups ? (group - 1u) * c->member_count : 0);
}

static inline bool check_is_byzantine(const struct check_config *c, unsigned node) {
    for (uint16_t i = 0; i < c->byzantine; i++)
        if (c->byzantine_nodes[i] == node) return true;
    return false;
}

/* The share of time in which all nodes had applied the same entries (reported as `consistency`), and since when they
 * agree. */
struct agreement_measure {
    const char *of;             /* what is compared: "logs", "decisions", "copies" */
    double consistent_share;    /* of the time since the start, nodes up or not: all v_i(t) equal */
    int64_t first_inconsistent; /* ns; -1: never */
    int64_t consensus_at;       /* first t from which all are equal until now; -1: not equal now */
};

/* Measured availability, and what independent failures would predict. Times are in ns; shares are of the time since
 * the start. */
struct uptime_measure {
    double quorum;  /* enough members were up */
    double chained; /* all servers of a chain were, and it had a head */
    uint64_t failures;
    int64_t mttf, mttr; /* means over the members; -1: no member failed, or came back */
    /* mean time from a failure until a detector suspects the node, or an election replaces it as leader; -1: no
     * failure was detected */
    int64_t detect;
    /* the probability of a quorum if members failed independently, each up for the same share; -1: too many members */
    double predicted;
    bool outlasts_elections; /* some members that can commit cannot elect, so the order of failures matters */
};

/* Some properties demand that something happens in the end, such as a delivery. Until it has, the nodes owe it. Events
 * cannot show that it never will, so the owner of the checkers says what a debt means. */
enum debts {
    DEBTS_OPEN = 0, /* the run goes on: the property is unknown */
    DEBTS_DUE,      /* the run is over: it is violated */
    DEBTS_WAIVED,   /* the run was cut short: it has nothing to judge */
};

const char *checkers_name(size_t i); /* the i-th checker of the registry; NULL after the last */

/* The kinds of event (bit k: kind k) by which nodes can violate that property: a run without them gives it nothing
 * to judge. 0: no checker has that property. */
uint64_t checkers_acts(const char *property);

struct checkers;
struct checkers *checkers_new(const struct check_config *config); /* copies members and rule */
void checkers_free(struct checkers *c);
struct checkers *checkers_clone(const struct checkers *c);
/* The sink to put into the trace. */
struct trace_sink checkers_sink(struct checkers *c);
/* All properties that are judged, with their verdicts as of now; the array belongs to c. */
const struct property *checkers_properties(const struct checkers *c, size_t *count);
/* How much each of these properties has judged so far, in the same order. It is cheap. */
void checkers_evidence(const struct checkers *c, uint64_t *judged);
bool checkers_owed(const struct checkers *c); /* whether the nodes have a debt; NULL is allowed */
/* Says what debts mean at the time `now`. That holds until the checkers see another event. NULL is allowed. */
void checkers_end(struct checkers *c, enum debts debts, int64_t now);
bool checkers_ended(const struct checkers *c, int64_t now); /* whether debts are due or waived at that time */
/* The i-th property that is left out of the verdict, because this cluster's quorums cannot be counted; NULL after the
 * last. *why gets the reason. */
const char *checkers_left_out(const struct checkers *c, size_t i, const char **why);
uint64_t checkers_memory(const struct checkers *c); /* bytes; NULL is allowed */
bool checkers_violated(const struct checkers *c);   /* cheap, as is the next */
size_t checkers_violations(const void *checkers);   /* how many properties are violated */
/* Appends the state that later verdicts depend on: checkers with equal bytes judge all later events alike. False: a
 * checker does not support this. */
bool checkers_save(const struct checkers *c, struct buffer *out);
/* Whether the model checker can tell when two runs are the same to these checkers. */
bool checkers_can_be_searched(const char *judged_by);
const char *checkers_owner(const char *property); /* the name of its checker, or else its own */
/* False when no active checker knows the replicated values. */
bool checkers_measure(const struct checkers *c, int64_t now, struct agreement_measure *m);
/* Writes, as JSON, the times at which the nodes began and ceased to agree, from the events that the trace holds; see
 * qrt_trace_agreement. */
void checkers_agreement(const struct check_config *config, const struct trace *t, struct buffer *out);
void checkers_uptime(const struct checkers *c, int64_t now, struct uptime_measure *m);
