/* The interface of a checker: the properties that it judges, the kinds of event that it wants, and one function that
 * sees them in order. check.c lists all checkers; a new protocol adds its own there.
 *
 * For each event that a property is about, a checker does one of three things. It counts the event as evidence
 * (judge_count); it counts it and reports a violation, if the events prove one (judge_violate); or, if a fact is
 * missing, it makes the property unknown (judge_unknown). It never passes over such an event in silence. */
#pragma once

#include "check/check.h"

/* Where one checker's judgements go. */
struct judge {
    struct property *properties; /* the checker's own, in its order */
    const qrt_event *event;      /* being judged */
    uint64_t number;             /* of that event */
    bool violated;               /* at least one property is violated */
    bool spent; /* the memory budget is spent: properties that are not violated are unknown from here on */
};

/* Records the first violation of a property, and the earlier event that it contradicts, so that a report shows both.
 * Later violations of the same property are ignored as its consequences. */
void judge_violate(struct judge *j, size_t property, struct counterpart against, const char *format, ...)
    __attribute__((cold, format(printf, 4, 5)));
/* Makes a property unknown: the event cannot be judged, for that reason. The first reason stays, and a later violation
 * still counts. */
void judge_unknown(struct judge *j, size_t property, const char *format, ...)
    __attribute__((cold, format(printf, 3, 4)));
/* Takes judge_unknown back: later events have shown that all events of the property were correct. */
void judge_known(struct judge *j, size_t property);
/* Counts one thing that a property has judged, in the unit of its entry. */
static inline void judge_count(struct judge *j, size_t property) {
    j->properties[property].evidence.judged++;
}
/* Counts one more of the instances, transactions, ... in which it has judged. */
static inline void judge_among(struct judge *j, size_t property) {
    j->properties[property].evidence.among++;
}
/* A pattern for an event of that node, term and index; 0 matches any. */
static inline struct counterpart against(uint64_t kinds, uint16_t node, uint64_t term, uint64_t index) {
    return (struct counterpart){.kinds = kinds, .node = node, .term = term, .index = index};
}

struct property_entry {
    const char *name, *says;
    const char *unit, *among_unit; /* of its evidence */
    bool fixed_members;            /* judged only where the membership never changes */
    bool lemma;                    /* it restates one rule of a protocol, which a safe variant may replace */
    bool measured;
    bool at_end; /* judged by checker.owes */
};

struct debt {
    uint64_t event; /* the number of the event that it follows from, and its node */
    uint16_t node;
    char text[PROPERTY_TEXT_MAX - 80];
};

struct checker {
    const char *name;
    uint64_t kinds; /* bit k set: wants events of kind k */
    const struct property_entry *properties;
    size_t property_count;
    void *(*create)(const struct check_config *config); /* which outlives the state, and its clones */
    void (*destroy)(void *state);
    uint64_t (*memory)(const void *state); /* the bytes that grow with the run; NULL: they are few */
    void *(*clone)(const void *state);
    void (*event)(void *state, struct judge *j, const qrt_event *e);
    /* Measures how far the members agreed. NULL in a checker that does not know the replicated values. */
    void (*measure)(const void *state, int64_t now, struct agreement_measure *m);
    void (*save)(const void *state, struct buffer *out); /* see checkers_save; may be NULL */
    /* For a property that is about the end: whether it would be violated if the run ended now. */
    bool (*owes)(const void *state, size_t property, struct debt *d);
    /* It judges where check_config.coordinates is set. There, reports have a property only if it has had evidence. */
    bool on_use;
};

/* Whether that checker judges runs of this configuration. */
bool checker_active(const struct check_config *config, const struct checker *checker);
/* The state of that checker in this run; NULL: the checker is not active. */
const void *checkers_state(const struct checkers *c, const struct checker *checker);

/* The properties of atomic commit; atomic.h has its statistics. */
extern const struct checker atomic_checker;
/* For every protocol in which the leader of a term replicates a log. */
extern const struct checker replicated_log_checker;

/* Agreement, validity and integrity of decisions, and the quorums that they rest on. */
extern const struct checker consensus_checker;

/* For a store that keeps concurrent writes as siblings; versioned.h has its statistics. */
extern const struct checker versioned_checker;

/* For every protocol in which a primary acknowledges a log. */
extern const struct checker primary_checker;
/* One leader an epoch holds for every election; one leader at a time only for those that assume bounded delays. */
extern const struct checker election_checker;
extern const struct checker leaders_checker;

/* For protocols of the user's that note their broadcasts, their critical sections, or the values of their replicas. */
extern const struct checker reliable_checker, fifo_checker, causal_checker, total_checker;
extern const struct checker exclusion_checker;
extern const struct checker convergence_checker;
bool replicas_differ(const struct checkers *checkers); /* two nodes have noted different values; NULL is allowed */
/* Makes that checker's debts violations at the time `now`, whatever happens later. advice: ends their texts. */
void checkers_demand(struct checkers *c, const struct checker *checker, int64_t now, const char *advice);

/* For what the clients of a store note when they coordinate. */
extern const struct checker waits_checker, locks_checker;
