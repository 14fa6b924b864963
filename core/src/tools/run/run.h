/* One run of a campaign: a configuration, a workload, a plan; then healing, a demand for progress, and the verdict.
 *
 *   FAULTS --plan over, enough events--> HEAL --> PROGRESS --> DRAIN --> CHECK --> DONE
 *      |                                                        +--to be explained--> CULPRIT --> DONE
 *      +--a property is violated--> AFTERMATH --> CHECK
 *
 * The aftermath lasts to the end of the plan, and 1,000 events at least, so that all consequences of a violation
 * appear: a wrong commit may violate another property only when a partition ends and the next leader is elected.
 *
 * A run is a function of its spec (spec.h). */
#pragma once

#include "cluster/verdict/specified.h"
#include "tools/run/coverage.h"
#include "tools/run/promises.h"
#include "tools/run/result.h"
#include "tools/run/spec.h"

#define RUN_AFTERMATH_EVENTS 1000

enum run_phase {
    RUN_FAULTS = 1,
    RUN_AFTERMATH = 2,
    RUN_PROGRESS = 3,
    RUN_DRAIN = 4,
    RUN_CHECK = 5,
    RUN_DONE = 6,
    RUN_CULPRIT = 7
};

enum run_question { RUN_ASKS_PROPERTIES = 1, RUN_ASKS_TWICE = 2, RUN_ASKS_SHARING = 4 };

enum run_room { ROOM_ENOUGH = 0, ROOM_LACKED, ROOM_MADE }; /* for the probe, in the window of the node that takes it */

struct runner {
    struct run_spec spec;       /* owned */
    const struct protocol *own; /* a script's; NULL: the one that the spec names */
    struct cluster *cluster;
    struct coverage coverage;
    struct lemmas *lemmas; /* owned; NULL: they are not checked */
    struct pace *pace;     /* owned; may be NULL */
    enum run_phase phase;
    int64_t began;    /* stopwatch_ns */
    uint64_t give_up; /* the run ends if nothing is violated after that many events; 0: no limit */
    int64_t end, deadline;
    bool silent;          /* no more events come, as when the clients have made all their operations */
    int64_t heals;        /* the faults last at least until then */
    int64_t last_arrival; /* of the messages that they have held up */
    int64_t calm;         /* graces count from then on: after those messages, and after a long `settle` */
    uint64_t aftermath_end, probe;
    int64_t probe_began, probe_deadline;
    int64_t graces;    /* how often that deadline has moved: see RUN_GRACE */
    int64_t debts_due; /* until when the nodes may still do what they owe; 0: that wait has not begun */
    int64_t drains;    /* the times of DRAIN count from then on */
    int64_t drained;   /* those of CHECK, such as `settle`; 0: it has not begun */
    uint64_t probes;   /* so far */
    uint16_t reader;   /* the client that probes with a read; 0: not created yet */
    uint16_t asked;    /* the node that gets the next probe; 0: the cluster chooses */
    enum run_room room;
    struct liveness *liveness;          /* owned; NULL: it probes under load, or not yet */
    struct lasting *lasting;            /* owned; NULL: the run has no test while faults last */
    bool taken_down[SIM_NODES_MAX + 1]; /* by id: the liveness test has stopped it, and may bring it back */
    uint64_t commit;                    /* the leader's, while the probe waits */
    int64_t committed_at;               /* when that has last grown */
    struct promises promises;
    struct run_result result;
    bool answered;                 /* progress was made */
    bool spent;                    /* it ended at its budget of memory */
    bool passive;                  /* its protocol takes no proposals */
    bool undecided;                /* a node still waited at run_spec.decided_by */
    char stuck[PROPERTY_TEXT_MAX]; /* why it has made no progress; "": it has */
    uint8_t asks;                  /* a set of enum run_question: what the caller judges after the run */
    bool explains;                 /* at its end it looks for the act of its bug that caused the violation */
    struct culprit *culprit;       /* that search */
};

/* Takes the spec's contents. keep: record the trace (for a replay that will be looked at). */
struct runner *runner_new(struct run_spec *spec, bool keep, struct error *e);
/* The same for a script's protocol (NULL: the one that the spec names), and with a bug whose acts are numbered (NULL:
 * they are not); both outlive the run. */
struct runner *runner_new_with(struct run_spec *spec, const struct protocol *own, bool keep, struct acts *acts,
                               struct error *e);
/* True when the run is done. Otherwise it returns after about slice_ns of wall time (0: runs to the end). A run that
 * reaches its budget of memory is done, and is not judged: its verdict is unknown, and runner_spent has the error. */
bool runner_step(struct runner *r, int64_t slice_ns);
qrt_status runner_spent(const struct runner *r, struct error *e);
/* run_spec.settle of a protocol's runs; 0: it has no `eventually`, and no longer time of its own. p may be NULL. */
int64_t run_settle(const struct protocol *p);
int64_t plan_last_time(const struct plan *given); /* that it names */
bool runner_violated(struct runner *r);           /* so far */
void runner_free(struct runner *r);
