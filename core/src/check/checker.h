/* What a checker fills in: the properties that it judges, the kinds of event that it wants, and one function
 * that sees them in order. check.c lists all checkers; a later protocol adds its own there. A checker says
 * only what the events prove: where something is not known (an entry heard of by its hash alone), it is
 * silent. */
#pragma once

#include "check/check.h"

/* Where one checker's judgements go. */
struct judge {
    struct property *properties; /* the checker's own, in its order */
    const qrt_event *event;      /* being judged */
    uint64_t number;             /* of that event */
    bool violated;               /* any of them */
    bool spent;                  /* the memory budget is: what is not violated is unknown from here on */
};

/* Records the first violation of a property, and which event the bad one contradicts, so that people see both; later ones of the
 * same property are its consequences. */
void judge_violate(struct judge *j, size_t property, struct counterpart against, const char *format, ...)
    __attribute__((cold, format(printf, 4, 5)));
/* What that node did with that index, or in that term; 0: any. */
static inline struct counterpart against(uint64_t kinds, uint16_t node, uint64_t term, uint64_t index) {
    return (struct counterpart){.kinds = kinds, .node = node, .term = term, .index = index};
}

struct property_entry {
    const char *name, *says;
    bool fixed_members; /* judged only where the membership never changes */
};

struct checker {
    const char *name;
    uint64_t kinds; /* bit k set: wants events of kind k */
    const struct property_entry *properties;
    size_t property_count;
    void *(*create)(const struct check_config *config); /* which outlives the state, and its clones */
    void (*destroy)(void *state);
    void *(*clone)(const void *state);
    void (*event)(void *state, struct judge *j, const qrt_event *e);
    /* How far the members agreed, of a checker that knows the replicated values; else NULL. */
    void (*measure)(const void *state, int64_t now, struct agreement_measure *m);
    void (*save)(const void *state, struct buffer *out); /* see checkers_save; may be NULL */
};

/* The state of that checker in this run; NULL: it does not judge it. */
const void *checkers_state(const struct checkers *c, const struct checker *checker);

/* The properties of atomic commit; what else it has seen: atomic.h. */
extern const struct checker atomic_checker;
/* Of every protocol in which a leader of a term replicates a log. */
extern const struct checker replicated_log_checker;

/* Agreement, validity, integrity of decisions, and the quorums behind them. */
extern const struct checker consensus_checker;

/* Of a store that keeps concurrent writes as siblings; what else it has seen: versioned.h. */
extern const struct checker versioned_checker;

/* Of every protocol in which a primary acknowledges a log. */
extern const struct checker primary_checker;
/* What every election promises; and what only those do that may rely on a bound of delays. */
extern const struct checker election_checker;
extern const struct checker leaders_checker;
