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

#include "campaign/coverage.h"
#include "campaign/spec.h"
#include "cluster/assumption.h"
#include "cluster/cluster.h"
#include "cluster/specified.h"

#define RUN_AFTERMATH_EVENTS 1000
#define RUN_DECIDED "eventually-decided"

enum run_phase {
    RUN_FAULTS = 1,
    RUN_AFTERMATH = 2,
    RUN_PROGRESS = 3,
    RUN_DRAIN = 4,
    RUN_CHECK = 5,
    RUN_DONE = 6,
    RUN_CULPRIT = 7
};
enum run_verdict {
    RUN_OK = QRT_VERDICT_OK,
    RUN_VIOLATED = QRT_VERDICT_VIOLATED,
    RUN_UNKNOWN = QRT_VERDICT_UNKNOWN,
    RUN_STUCK = QRT_VERDICT_STUCK
};

#define RUN_PROPERTIES_MAX 48 /* those of all checkers together, of histories, of a run, and some of the user's */

struct run_result {
    enum run_verdict verdict;
    uint64_t hash, events, faults;
    uint16_t nodes, clients;
    uint64_t violated, unknown;                 /* bit i: properties[i] */
    const char *properties[RUN_PROPERTIES_MAX]; /* names, all that were judged */
    size_t property_count;
    int64_t times[RUN_PROPERTIES_MAX]; /* virtual time of each violation */
    struct evidence evidence[RUN_PROPERTIES_MAX];
    const char *first;            /* the property that was violated first */
    int64_t violated_at;          /* when */
    char text[PROPERTY_TEXT_MAX]; /* of the first */
    char why_unknown[RUN_PROPERTIES_MAX][PROPERTY_TEXT_MAX];
    uint64_t raisers[SIM_NODE_WORDS]; /* as in struct runtime_counts */
    char why_raised[PROPERTY_TEXT_MAX];
    uint64_t sometimes;              /* bit per coverage condition */
    uint64_t unjudged;               /* the kinds of notes that no checker has judged */
    uint64_t reached;                /* the user's `sometimes`, as a set of claims */
    struct broken_assumption broken; /* what its plan does beyond the protocol's fault model */
    bool probed;                     /* progress was demanded */
    bool worked;                     /* a request was answered; if the protocol takes no requests, a message was sent */
    bool real_time;                  /* its programs ran by the wall clock, so it cannot be repeated */
    bool late;                       /* the caller's code took more time than it had */
    uint64_t received[4];            /* bit per kind of the messages that arrived */
    uint64_t kinds;                  /* bit per kind of the events that were judged */
};

enum run_question { RUN_ASKS_PROPERTIES = 1, RUN_ASKS_TWICE = 2, RUN_ASKS_SHARING = 4 };

struct runner {
    struct run_spec spec;       /* owned */
    const struct protocol *own; /* a script's; NULL: the one that the spec names */
    struct cluster *cluster;
    struct coverage coverage;
    enum run_phase phase;
    int64_t began;    /* stopwatch_ns */
    uint64_t give_up; /* the run ends if nothing is violated after that many events; 0: no limit */
    int64_t end, deadline;
    uint64_t aftermath_end, probe;
    int64_t probe_deadline;
    int64_t debts_due;  /* until when the nodes may still do what they owe; 0: that wait has not begun */
    int64_t settle_end; /* it waits for `eventually` no longer than this; 0: it has not begun to */
    uint64_t probes;    /* so far */
    uint16_t reader;    /* the client that probes with a read; 0: not created yet */
    uint16_t asked;     /* the node that gets the next probe; 0: the cluster chooses */
    struct run_result result;
    bool answered;                 /* progress was made */
    bool spent;                    /* it ended at its budget of memory */
    bool passive;                  /* its protocol takes no proposals */
    char waits[PROPERTY_TEXT_MAX]; /* why the run is stuck */
    uint8_t asks;                  /* a set of enum run_question: what the caller judges after the run */
    bool explains;                 /* at its end it looks for the act of its bug that caused the violation */
    struct culprit *culprit;       /* that search */
    struct rpc_verdicts *served;   /* of its named workload, once it is judged; else NULL */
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
/* Adds the caller's verdict on a property to a finished run. text: what violates it; NULL: it holds. It replaces an
 * earlier verdict on that property. */
qrt_status runner_judge(struct runner *r, const char *property, const char *text, struct error *e);
/* Records that the caller's code exceeded its time limit, and was not called for the rest of the run. */
void runner_late(struct runner *r, const char *why);
/* What violates property i of its result. */
const char *runner_text(const struct runner *r, size_t i);
/* Whether a property is judged at the end of a run only, so that the run must not be cut short. */
bool run_judged_late(const struct protocol *own, const char *property);
/* run_spec.settle of a protocol's runs; 0: it has no `eventually`. p may be NULL. */
int64_t run_settle(const struct protocol *p);
bool run_violates(const struct run_result *result, const char *property);
/* The main property of a failing run: the one that its bug is known to violate, if violated; else the first
 * violated. */
const char *run_harm(const struct runner *r);
/* The number of events up to the time of that violation. If the trace was not kept, the number of all events. */
uint64_t run_events_until(const struct runner *r, const char *property);
void runner_free(struct runner *r);
