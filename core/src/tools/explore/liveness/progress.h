/* Whether every fair run of a cluster (system.h) decides: no running node waits for a decision for ever
 * (protocol_untimed.waits).
 *
 * docs/reference/searches.md says which runs are fair. No run ends because it has used up a bound: a state beyond one
 * stays open. In a user's protocol, a proposal that was refused or has failed waits too, and is made again (system.h).
 *
 * The same graph (fair.h) serves the other goals. No fair run passes a state again and again in which an `eventually` is
 * false. None waits for ever for the second function of a `leads_to`, or for what the checkers say is owed. No state is
 * a deadlock.
 *
 * One timeout beyond the bound is tried, because it may close a cycle. If its handler does something unsupported,
 * the run counts as cut off there. In a built-in protocol, the number of copies of a message is ignored. */
#pragma once

#include "tools/explore/search/search.h"

#define STALL_LAPS 3 /* how often the steps that repeat are in the path */

struct own;

struct goals {
    bool decided, settles, deadlock, debts; /* which are judged; settles: the user's `eventually` and `leads_to` */
    bool limited;                           /* a state is not expanded if every way to it needs more timeouts */
    uint32_t timeouts;                      /* than these */
    bool strict;                            /* no timer fires beyond them, not even to close a cycle */
    uint32_t repeats;                       /* see repeats.h */
    struct own *own;                        /* judges the user's claims in each state; NULL: nothing is claimed */
};

enum stall_kind { STALL_UNDECIDED = 0, STALL_DEADLOCK, STALL_UNSETTLED, STALL_UNSAFE, STALL_OWING, STALL_UNLIKELY };

struct stall { /* a fair run that never decides, or the run to another violation */
    enum stall_kind kind;
    uint64_t cut;        /* states that were not expanded because of a bound; also without a violation */
    uint64_t cut_unmet;  /* the user's goals that are open in one of those states, as a set of claims */
    bool cut_waits;      /* a node or a proposal waits in one of them, or something is owed */
    bool owes_again;     /* a fair run owes something again and again, although not all the time */
    bool unlikely_waits; /* only runs of probability 0 wait for ever. Then `path` is one, unless another goal fails */
    uint64_t unlikely;   /* likewise, the user's goals that only such runs miss, as a set of claims */
    struct step *path;   /* from the first starts on (nodes_starts); free() it */
    size_t count, unrolled; /* steps up to the end of the first lap, and of all */
    size_t stem;            /* the steps before the cycle. If it equals `count`, the run ends, and nothing is owed */
    uint64_t rounds;        /* by how many the rounds are higher in each repetition */
    uint32_t refused;       /* the proposals that are refused again and again; bit i: the proposal i */
    uint32_t waiting, down; /* the nodes that wait, or are down, for ever; bit i - 1: node i */
};

/* Like search_run, for a system whose nodes have `eventually` set. With SEARCH_VIOLATED, `found` is the run. Otherwise
 * it may have a run of probability 0 (lasso.h). */
void progress_pursue(struct search *s, const struct goals *goals, struct stall *found);
static inline void progress_run(struct search *s, struct stall *found) {
    progress_pursue(s, &(struct goals){.decided = true}, found);
}
