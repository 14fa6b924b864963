/* Checkers are sinks of the trace, fed before any recording filter: they see events, never nodes. One
 * registry of properties serves every runtime. */
#pragma once

#include "base/memory.h"
#include "check/verdict.h"
#include "trace/trace.h"

#define PROPERTY_TEXT_MAX 256
#define PROPERTY_NAME_MAX 64 /* of one that a caller judges */

/* The event that a violation contradicts, as the checker knows it: the one that fits and reaches least beyond `index`. What is 0
 * may be anything; of the roles only that of a leader counts. */
struct counterpart {
    uint64_t kinds; /* bit k set: it may be of kind k; none: no single event is contradicted */
    uint64_t term, index;
    uint16_t node, peer;
    uint8_t detail;
    bool other; /* its value is not that of the bad event */
};

struct property {
    const char *name; /* "election-safety" */
    const char *says; /* one sentence */
    enum verdict verdict;
    uint64_t event; /* violated: number of the first bad event */
    int64_t time;
    uint16_t node;
    char text[PROPERTY_TEXT_MAX]; /* violated: shortest explanation, with terms, indices and nodes */
    struct counterpart against;   /* violated: what explain/ searches for */
};

struct check_config {
    const uint16_t *members; /* of several groups: those of the first, then those of the second, ... */
    uint16_t member_count;   /* of one group */
    uint16_t groups;         /* 0: there is one, whose number is 0 */
    uint64_t memory;         /* bytes; beyond it a property is unknown; 0: 1 GiB */
    uint16_t byzantine;      /* so many members are: they note nothing */
    bool fixed_members;      /* the membership never changes, and its quorums can be counted */
    /* Whether these members (bit i % 64 of word i / 64: the i-th) hold a quorum to commit; NULL: a majority does. */
    bool (*quorum)(const void *rule, const uint64_t members[2]);
    const void *rule;
    size_t rule_size;
    const char *judged_by; /* names of the checkers that judge, separated by spaces; NULL: all */
};

static inline const uint16_t *check_members(const struct check_config *c, uint16_t group) {
    return c->members + (group && group <= c->groups ? (group - 1u) * c->member_count : 0);
}

/* Share of time in which all nodes had applied the same (PROTOCOLS: `consistency`), and from when on they
 * agree. */
struct agreement_measure {
    const char *of;             /* whose: "logs", "decisions" */
    double consistent_share;    /* of the time since the start, nodes up or not: all v_i(t) equal */
    int64_t first_inconsistent; /* ns; -1: never */
    int64_t consensus_at;       /* first t from which all are equal until now; -1: not equal now */
};

/* What clients could have counted on, and what independent nodes predict. Times in ns, shares of the time since the start. */
struct uptime_measure {
    double quorum; /* enough members were up */
    double led;    /* somebody led */
    double served; /* both */
    uint64_t failures;
    int64_t mttf, mttr; /* means of what members did; -1: none failed, or came back */
    int64_t detect;     /* mean from a failure to a detector's suspicion, or an election for who led; -1: none */
    double predicted; /* the chance of a quorum, were each up for the same share and by itself; -1: too many members */
};

const char *checkers_name(size_t i); /* of the registry; NULL past the end */

/* The kinds of event (bit k: of kind k) by which nodes can violate that property: in a run without them it had nothing to judge.
 * 0: no checker has it. */
uint64_t checkers_acts(const char *property);

struct checkers;
struct checkers *checkers_new(const struct check_config *config); /* copies members and rule */
void checkers_free(struct checkers *c);
struct checkers *checkers_clone(const struct checkers *c);
/* The sink to put into the trace. */
struct trace_sink checkers_sink(struct checkers *c);
/* All properties that are judged, with their verdicts as of now; the array belongs to c. */
const struct property *checkers_properties(const struct checkers *c, size_t *count);
bool checkers_violated(const struct checkers *c); /* cheap, as is the next */
size_t checkers_violations(const void *checkers); /* how many properties are violated */
/* Appends what later verdicts depend on. Equal bytes: the same events are judged alike from here on. False: a checker cannot tell. */
bool checkers_save(const struct checkers *c, struct buffer *out);
/* False when nothing that judges here knows the replicated values. */
bool checkers_measure(const struct checkers *c, int64_t now, struct agreement_measure *m);
/* As JSON, when all had the same and when not, of the events that the trace holds; see qrt_trace_agreement. */
void checkers_agreement(const struct check_config *config, const struct trace *t, struct buffer *out);
void checkers_uptime(const struct checkers *c, int64_t now, struct uptime_measure *m);
