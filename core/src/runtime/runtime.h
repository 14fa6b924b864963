/* What every runtime is given and what it offers: the cluster layer above drives sim and live through one table. */
#pragma once

#include "base/blob.h"
#include "base/ledger.h"
#include "capture/write.h"
#include "client/client.h"
#include "fault/plan.h"
#include "node/host.h"
#include "runtime/condition.h"
#include "runtime/network.h"
#include "runtime/options.h"

struct complaint;
struct hosting;

#define CLIENTS_MAX (UINT16_MAX - QRT_CLIENT) /* that a cluster has at a time: so many ids there are */

/* How a node's process is started that is an interpreter: where protocol or machine is a script. */
struct launch {
    char **argv; /* program and arguments, ended by NULL; NULL: there is no way */
    struct bytes cargo;
};

struct runtime_config {
    struct cluster_options options;
    const struct protocol *protocol;
    const void *protocol_options; /* owned by the cluster above; outlives the runtime */
    const struct machine_class *machine;
    uint64_t bugs;
    struct acts *acts; /* simulated: numbers what they do (protocol/acts.h); else NULL */
    struct detectors_config watch;
    struct quorum_rule quorum; /* of the members of one group */
    struct shards shards;
    struct network *network; /* simulated; NULL: none. The cluster above has a reference to it */
    uint16_t founders;       /* how many it begins with, where options.spares may join them; 0: there are no spares */
    uint64_t left;           /* of these, who was replaced since, bit i - 1: node i: clients ask them no more */
    const struct plan *plan; /* may be NULL */
    const struct hosting
        *hosting;      /* live: where its nodes are, when no option says it (runtime/live/hosting.h); else NULL */
    const void *place; /* what the site wants to know of them; copied */
    /* NULL: protocol and machine are built-in ones, or may be called anywhere; outlives the runtime. */
    const struct launch *launch;
};

/* How a proposal or operation that came through the API stands. Tickets count from 1. */
struct ticket {
    bool done, unsent, expired; /* the latter two as of struct answer */
    bool lent;                  /* live: its client is nobody's own */
    qrt_status status;
    uint16_t node, leader;
    uint64_t term, index;
    int64_t proposed, answered; /* ns */
    struct blob *data;          /* of the answer; NULL: it has none */
};

struct tickets { /* zeroed: none */
    struct ledger all;
    uint64_t open_from; /* all up to it are done or forgotten */
};

uint64_t tickets_add(struct tickets *t, uint16_t node, int64_t now);
struct ticket *tickets_at(const struct tickets *t, uint64_t ticket); /* NULL: none of that number */
void tickets_answer(struct tickets *t, const struct answer *a, int64_t now);
/* A node died: what it had not answered may or may not come true. */
void tickets_orphan(struct tickets *t, uint16_t node, int64_t now);
void tickets_forget(struct tickets *t, uint64_t ticket); /* nobody asks for it any more */
void tickets_clone(struct tickets *to, const struct tickets *from);
void tickets_free(struct tickets *t);

struct runtime_counts {
    uint64_t delivered, dropped, duplicated, corrupted, lied, reordered, crashes, restarts, pauses, wipes, raised;
    uint64_t faults;
    char why_raised[256]; /* the first time */
    /* Live: directives that were carried out more than 0.1 s after their time, and crashes and pauses that were left out. */
    uint64_t late, left_out;
    int64_t late_most; /* ns, of which verb and node (0: more than one) */
    uint8_t late_verb;
    uint16_t late_node;
    uint64_t missed, missed_message; /* directives whose message was not under way; of the first, its id */
};

#define INJECTED_MAX 512

/* How long, ns, a simulated node's processor and its network card, each way, have worked on messages. */
struct node_busy {
    int64_t processor, sending, receiving;
};

struct node_view { /* one node, as people see it */
    uint16_t node;
    bool up, paused;
    const void *state;             /* simulated: of its protocol, until its next step; NULL: it is down */
    int32_t pid;                   /* live: of the node's own process; 0: it has none, or is down */
    uint64_t captured, uncaptured; /* bytes written; inputs that were not, because the capture had stopped */
    /* Live: connections that had no right to be there, that sent more than the node could take, that the system refused. */
    uint64_t refused, shut, unaccepted;
    /* Live: its first timer to ring later than the protocol's bound, ns late, and when; 0: none. */
    int64_t late, late_at;
    bool denied;  /* of a node by hand: it refuses the key of the client that asks */
    uint8_t part; /* the same, where members have come and gone: enum deploy_part; 0: it votes */
    /* Of its own process, in bytes: resident, and the most beside its data; 0: not known. */
    uint64_t memory, memory_budget;
    uint16_t metrics_port; /* live: where its metrics are served; 0: nowhere */
    uint64_t restarts;     /* live: how often it was started again */
    int64_t sync; /* live: what its disk takes for a sync, ns, as a mean of the latest; 0: it had none lately */
    struct protocol_status status;
    struct host_counts counts;
    /* Its disk is full: it takes on nothing new, and can still write so many bytes of its log; filled: by a fault. Checkpoints
     * that it left out for want of room. */
    bool full, filled;
    uint64_t reserve, skipped;
    uint64_t suspects[SIM_NODE_WORDS];         /* bit i - 1: its failure detector suspects node i */
    struct node_busy busy;                     /* zeros where messages cost nothing */
    struct vitals sample;                      /* what its last heartbeat said of its machine */
    int64_t clock;                             /* its wall clock, ns before the time of the run */
    struct hearing heard[FAULT_NODES_MAX + 1]; /* by its failure detector; without one nothing is written here */
    /* Last, as a node that is well has nothing here and publishes its view after every burst. */
    char why_uncaptured[CAPTURE_WHY_MAX], why_down[ERROR_TEXT_MAX];
    char damage[STORE_DAMAGE_MAX]; /* what its disk lost, while it takes that from its peers */
    char unserved[128];            /* live: why its metrics are served nowhere, though they are wanted */
    char differs[256];             /* by hand: another replica is not what this one is */
    char injected[INJECTED_MAX];   /* by hand: the faults that people have injected, since when, and what ends each */
    char machine[64];              /* by hand: its state machine; "": it has not said */
};

#define VIEW_SLOW_NS INT64_C(100000000) /* a sync that takes so long holds up elections too */

/* "the disk of n2 is full ...: make room there"; false where it is not. */
bool view_full_text(const struct node_view *v, char *out, size_t size);
/* "messages of n2 are of another version (theirs 3, ours 4): upgrade one of them"; false where all speak this one. */
bool view_version_text(const struct node_view *v, char *out, size_t size);
/* All that is wrong with one that is up: these, "damaged: wal-...; records of index 812 to 1000 are taken from the peers"; false where there is none. */
bool view_warning_text(const struct node_view *v, char *out, size_t size);
/* Fills in what a host shows by itself. death: why it is down. */
void view_host(const struct host *h, const char *death, struct node_view *v);
void view_report(const struct node_view *v, struct node_report *out); /* what a diagnosis wants to know of it */

/* Who is told a run again, from event `from` up to `to`. */
struct onlooker {
    void *context;
    uint64_t from, to;
    /* Of its mistake; where some are left out, it is another run from there on. NULL: it is as it was. */
    struct acts *acts;
    /* Every event from the beginning on; false: it is not the run's, and the telling ends. */
    bool (*event)(void *context, const qrt_event *e, uint64_t number);
    /* A frame that leaves a node, or that comes from a client; its id is its send's link. */
    void (*frame)(void *context, struct bytes frame);
    /* How a node stands behind the step that has that event; at the beginning, how all stand. NULL: it is down. */
    void (*state)(void *context, uint64_t number, uint16_t node, const struct protocol *p, const void *state);
};
struct sim_rerun; /* what a run was: enough to run it again, whatever becomes of it */

/* A frame, and one that is under way. arrives: ns; -1: it waits until its receiver goes on. */
typedef void frame_fn(void *context, struct bytes frame);
typedef void passing_fn(void *context, struct bytes frame, uint16_t from, uint16_t to, int64_t arrives);

/* The one table through which the cluster layer drives simulator and live alike. */
/* What people did to a run. */
#define CALL_BETWEEN UINT64_MAX /* nothing was left to happen at that time */
enum call_kind { CALL_PROPOSE, CALL_CLIENT, CALL_SUBMIT, CALL_STOP_CLIENTS, CALL_FAULT, CALL_ADVISE };
struct call {
    uint64_t events; /* of the simulation, before it */
    int64_t now;
    uint64_t amid; /* events of the same instant before it, and after the call before it; CALL_BETWEEN: all of them */
    uint64_t number;
    uint32_t size; /* of its data, which stand one behind the other */
    uint16_t who;
    uint8_t kind, operation;
};
/* plan: of CALL_FAULT. False: that is enough. */
typedef bool call_fn(void *context, const struct call *call, struct bytes data, const struct plan *plan);

struct runtime_class {
    const char *name;
    /* The sink sees every event from the first on. */
    void *(*create)(const struct runtime_config *config, struct trace_sink sink, struct error *e);
    void (*destroy)(void *runtime);
    /* config: the clone's own, with pointers that outlive it. NULL where it cannot. */
    void *(*clone)(const void *runtime, const struct runtime_config *config, struct trace_sink sink);
    int64_t (*now)(void *runtime);
    /* Until `until`, or the condition; QRT_MORE after slice_ns of wall time (0: never); QRT_ETIMEOUT with a condition. */
    qrt_status (*run)(void *runtime, int64_t until, const struct condition *condition, int64_t slice_ns);
    uint64_t (*step)(void *runtime, uint64_t count); /* events carried out; NULL where time is real */
    uint16_t (*leader)(void *runtime);               /* of the first group */
    /* What its nodes show of one group. */
    void (*look)(void *runtime, uint16_t group, struct cluster_seen *out);
    uint16_t (*size)(void *runtime); /* how many nodes there are by now; NULL: as many as ever */
    void (*view)(void *runtime, uint16_t node, struct node_view *view);
    bool (*cut)(void *runtime, uint16_t from, uint16_t to);                          /* by a standing partition */
    bool (*inspect)(void *runtime, uint16_t node, inspect_fn *field, void *context); /* false: the node is down */
    /* What a node holds: node/holdings.h. */
    qrt_status (*holds)(void *runtime, uint16_t node, struct bytes question, struct buffer *answer);
    qrt_status (*propose)(void *runtime, uint16_t node, struct bytes data, uint64_t *ticket);
    /* A copy, and the answer's bytes (valid until the next call on the runtime). False: no such ticket. */
    bool (*ticket)(void *runtime, uint64_t ticket, struct ticket *out, struct bytes *data);
    void (*forget)(void *runtime, uint64_t ticket); /* nobody asks for it any more */
    /* w NULL: manual. 0: all ids are taken by clients that are manual, or not yet done. */
    uint16_t (*client)(void *runtime, const struct client_job *job);
    /* How many more there may be now, counted up to `wanted` at least. */
    size_t (*client_room)(void *runtime, size_t wanted);
    /* client 0: live, one that is nobody's own and waits for nothing. */
    qrt_status (*submit)(void *runtime, uint16_t client, uint8_t operation, struct bytes command, uint64_t *ticket);
    /* Nobody waits for a client's operation any more: if nothing of it was sent it fails now, else it goes on. NULL where
     * sending is certain. */
    void (*withdraw)(void *runtime, uint64_t ticket);
    void (*stop_clients)(void *runtime);
    /* From now on threads share it: run() and questions to nodes call recess(handle, false) before they wait, and with true
     * behind it. And ends these waits, as if their time were up. NULL: only one thread can use it. */
    void (*share)(void *runtime, void (*recess)(void *handle, bool back), void *handle);
    void (*hurry)(void *runtime);
    /* Times of the directives count from now; a directive at 0 takes effect at once. */
    qrt_status (*fault)(void *runtime, const struct plan *plan, struct error *e);
    /* What a cluster that repairs itself asks, and the answer: see runtime/repair.h. */
    void (*question)(void *runtime, struct complaint *out);
    qrt_status (*advise)(void *runtime, uint16_t node, uint8_t act, struct error *e);
    const struct trace *(*trace)(void *runtime);
    const struct history *(*history)(void *runtime);
    void (*counts)(void *runtime, struct runtime_counts *counts);
    uint64_t (*fingerprint)(void *runtime);
    /* It began with an earlier cluster's data, so that its history has no known beginning. NULL: never. */
    bool (*inherited)(void *runtime);
    /* What the nodes' own code raised, in full, oldest first. NULL: whoever called it has that. */
    void (*tracebacks)(void *runtime, void (*each)(void *context, const char *text), void *context);
    /* Gives what nodes and clients have said since event `from`, in order, and keeps what they say from now on. False: it had not kept
     * that from there on. NULL where time is real, as the next. */
    bool (*overhear)(void *runtime, uint64_t from, frame_fn *each, void *context);
    void (*under_way)(void *runtime, passing_fn *each, void *context);
    /* Of a run that can be told again, all that this takes; its protocol and machine must outlive it. NULL: it cannot, or its
     * events are not all recorded. */
    struct sim_rerun *(*retelling)(const void *runtime);
    bool (*retell)(struct sim_rerun *r,
                   const struct onlooker *onlooker); /* false: it went another way, and ended there */
    void (*forget_rerun)(struct sim_rerun *r);
    /* With what it began, and what was done to it. */
    const struct runtime_config *(*setup)(const struct sim_rerun *r);
    void (*calls)(const struct sim_rerun *r, call_fn *each, void *context);
};

/* NULL when this build lacks it (live without libzmq). */
const struct runtime_class *runtime_find(enum runtime_kind kind);
extern const struct runtime_class sim_class;
#ifdef QRT_HAVE_LIVE
extern const struct runtime_class live_class;
#endif
