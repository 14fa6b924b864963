/* A cluster as its user sees it: a runtime, its checkers, proposals that find their leader, clients, workloads, verdicts.
 * This layer is where runtime and check meet; neither includes the other. */
#pragma once

#include <jansson.h>

#include "check/check.h"
#include "check/linear/linear.h"
#include "cluster/assumption.h"
#include "cluster/bounds.h"
#include "cluster/refusals.h"
#include "cluster/tally.h"
#include "cluster/wait_limit.h"
#include "explain/explain.h"
#include "runtime/runtime.h"

/* What was told can be asked for again until so many others have been told, or so many bytes. */
#define TOLD_KEPT 1024
#define TOLD_BYTES (16u << 20)

#define JUDGED_MAX SIM_NODES_MAX /* members of all groups */
_Static_assert(JUDGED_MAX >= SHARDS_MAX * SHARD_REPLICAS_MAX, "the members of all shards have room");

struct proposal {      /* a ticket of the cluster: a proposal on its way to a leader, or an operation of a client */
    uint64_t inner;    /* the runtime's ticket; 0: not yet at any node */
    uint16_t node;     /* wanted node; 0: whoever leads */
    size_t told;       /* how it ended: bytes of it and its answer, and 1; 0: not yet */
    struct blob *data; /* operations have none */
    int64_t made;
    int64_t tried; /* when it was last handed to a node; a node that refuses at once is not asked twice at one time */
    int64_t pause; /* until then it rests: it met a full disk */
};

struct saving {       /* checkpoints that somebody asked for */
    int64_t until;    /* so long nodes are waited for that have not yet heard */
    uint64_t commit;  /* that so much is committed */
    uint64_t skipped; /* checkpoints that full disks had left out before */
};

struct act_found {        /* what a mistake did, without which a property would have held */
    const char *property; /* NULL: nothing is known of any */
    struct explain_point point;
    uint64_t from, until; /* what to leave out for it: acts by number (protocol/acts.h) */
};

struct work_before { /* how long the nodes had been busy when the first load began (work.h) */
    int64_t since;
    struct node_busy *before; /* [1..count]; nodes that came later had done nothing */
    uint16_t count;
};

struct cluster {
    struct runtime_config config;
    void *protocol_options;
    struct machine_class machine; /* a user's own, when config.machine points here */
    char machine_name[64];
    const struct runtime_class *class;
    void *runtime;
    struct checkers *checkers;
    struct broken_assumption drifted; /* clocks that leases do not stand */
    struct bounds *bounds;            /* live, and in replays, of protocols that need a bound on delays; else NULL */
    struct ledger proposals;          /* by ticket */
    uint64_t told[TOLD_KEPT];         /* the latest tickets whose end was told, a ring: they can be asked again */
    uint64_t told_first, told_next;
    size_t told_bytes;          /* of what they proposed and of their answers */
    struct workload workload;   /* of the last load */
    struct history_tally tally; /* of what clients saw, as of the last report on loads */
    bool retries;               /* the option client_retry was given */
    bool loaded, endless;       /* endless: some load ends only when it is stopped */
    bool remote;                /* as of struct cluster_extras */
    bool swept;                 /* it has its sweeper (client/roles/sweeper.c) */
    bool closing;               /* other threads still use it, and are told so */
    struct work_before work;
    struct wait_limit patience;
    struct saving saving;
    struct linear *linear; /* a check under way */
    struct buffer report;  /* JSON of the last complete check */
    enum verdict verdict;
    struct property ordered;      /* linearizability, as the last check found it; name NULL: it did not judge it */
    size_t *order;                /* the longest that fits, where one does not; numbers of operations */
    size_t order_count, unfit;    /* unfit: the operation that no order explains */
    struct explanation unordered; /* of the last check, where the clients' history is not linearizable */
    struct act_found act;         /* of a replay */
    struct property *judged;      /* by the caller */
    size_t judged_count;
    struct buffer text; /* JSON handed out by other calls */
};

/* machine: NULL, or the user's own (copied). */
struct cluster *cluster_new(const char *protocol, const qrt_option *settings, size_t count,
                            const struct machine_class *machine, struct error *e);
/* The same, with a plan from the first instant on, a way to put a further sink before the checkers (NULL: none), and a
 * protocol that is no part of this build: a script's, which outlives the cluster (NULL: the one of that name). */
struct cluster_extras {
    const struct plan *plan;
    struct trace_sink (*wrap)(void *context, struct trace_sink checkers);
    void *context;
    const struct protocol *protocol;
    const struct hosting *hosting; /* nodes that the cluster does not start: see struct runtime_config; NULL: it does */
    const void *place;
    bool remote; /* no node is here: it is a client of theirs */
    const struct launch *launch;
    struct acts *acts; /* simulated: numbers what a mistake does */
};
struct cluster *cluster_new_with(const char *protocol, const qrt_option *settings, size_t count,
                                 const struct machine_class *machine, const struct cluster_extras *extras,
                                 struct error *e);
/* All but its runtime: what a replay needs of it. */
struct cluster *cluster_configured(const char *protocol, const qrt_option *settings, size_t count,
                                   const struct machine_class *machine, const struct cluster_extras *extras,
                                   struct error *e);
qrt_status cluster_check_options(const struct cluster *c,
                                 struct error *e); /* check_options.c: do its options go together? */
qrt_status cluster_check_size(const struct protocol *p, int64_t nodes, bool live, struct error *e);
/* Whether that option of it was changed, and has an effect; why: the reason where it has none. */
enum option_use cluster_uses(const struct cluster *c, const char *option, struct error *why);
void cluster_warning(const struct cluster *c); /* leaves a warning (base/status.h) where one of them has no effect */
void cluster_free(struct cluster *c);
/* Where its events go: its checkers, and before them what watches its bounds, if it is live. */
struct trace_sink cluster_sink(struct cluster *c, bool live);
struct cluster *cluster_fork(struct cluster *c, struct error *e);

qrt_status cluster_run(struct cluster *c, int64_t until, const char *condition, int64_t slice_ns, struct error *e);
qrt_status cluster_leader(struct cluster *c, uint16_t *node, struct error *e);

/* reasons.c */
/* False where every member is as good as any other, and nobody should be told that none leads. */
bool cluster_has_leaders(const struct cluster *c);
/* What stands before the reason of cluster_no_leader, where nobody has asked for a leader. */
const char *cluster_missing(const struct cluster *c);
/* Why nobody leads, in the user's terms: "2 of 5 nodes are up, 3 are needed". True where nobody has to, and enough are
 * there to take requests. */
bool cluster_no_leader(struct cluster *c, char *out, size_t size);
/* Whether every group has a leader. If not, `why` has the reason. */
bool cluster_is_led(struct cluster *c, char *why, size_t size);
/* Whose disks are full, in words; false: nobody's. */
bool cluster_full(struct cluster *c, char *out, size_t size);
/* Where disks are full: the leader and a quorum have room for a write all the same. */
bool cluster_has_room(struct cluster *c);
/* The same as cluster_full of disks that are slow, where so many are that every write waits for one of them. */
bool cluster_slow(struct cluster *c, char *out, size_t size);
/* "; the disk of n1 is full ...", or "" where none is. */
const char *cluster_full_too(struct cluster *c, char *out, size_t size);

/* proposals.c */
qrt_status cluster_propose(struct cluster *c, uint16_t node, struct bytes data, uint64_t *ticket, struct error *e);
/* All or none: `count` values, one behind the other in data; they get the next tickets. */
qrt_status cluster_propose_many(struct cluster *c, uint16_t node, const uint8_t *data, const uint32_t *sizes,
                                size_t count, struct error *e);
/* Asks a node, or any, for an election. */
qrt_status cluster_elect(struct cluster *c, uint16_t node, uint64_t *ticket, struct error *e);
/* transfer.c: the leader hands on to `to`, or, 0, to whoever can first; runs until somebody leads. *leader: 0 at first, between slices
 * who hands on, then who leads. */
qrt_status cluster_transfer(struct cluster *c, uint16_t to, int64_t until, int64_t slice_ns, uint16_t *leader,
                            struct error *e);
/* checkpoint.c: every node that is up saves what it has applied; runs until that is durable. *index: 0 at first, in the end up to where
 * all of them have it. */
qrt_status cluster_checkpoint(struct cluster *c, int64_t until, int64_t slice_ns, uint64_t *index, struct error *e);
/* shards.c: spreads the data as the options want it. */
qrt_status cluster_spread(struct cluster *c, struct error *e);
/* Whether each shard has a leader; why the first without one has none: "shard 2, on n4, n5 and n6: 1 of 3 nodes are up, 2 are needed". */
bool cluster_shards_led(struct cluster *c, char *out, size_t size);
json_t *cluster_shards(struct cluster *c); /* as reports have them */
/* members.c: others take part (enum change, but for CHANGE_LEADER); runs until that is settled. *node: 0 at first; what is added, else
 * the leader. */
qrt_status cluster_change(struct cluster *c, const struct wish *w, int64_t until, int64_t slice_ns, uint16_t *node,
                          struct error *e);
/* People know nodes by their numbers, and runtimes by their places (protocol/places.h), which only by hand may differ. Whose a place
 * is, 0: nobody ever had it; and where a node is, 0: e says that there is none (any more). */
uint16_t cluster_number(struct cluster *c, uint16_t place);
uint16_t cluster_place(struct cluster *c, uint16_t node, struct error *e);
static inline uint16_t cluster_leading(struct cluster *c) { /* the number of who leads; 0: nobody */
    return cluster_number(c, c->class->leader(c->runtime));
}
/* What who is in that place is to the cluster, as its leader has it: "voter", "learner", "" nothing. */
const char *cluster_part(struct cluster *c, uint16_t place);
/* How many members there are, and how many of them it takes to elect. */
uint16_t cluster_members(struct cluster *c, uint16_t *needed);
/* What a line of a plan says, done at once. */
qrt_status cluster_direct(struct cluster *c, const struct directive *d, struct error *e);
/* Refuses a plan of which nothing would come: for members that stay as they are, for messages that nobody can name. */
qrt_status cluster_takes(const struct cluster *c, const struct plan *plan, struct error *e);
static inline int64_t cluster_now(const struct cluster *c) {
    return c->class->now(c->runtime);
}
/* Live: with what its nodes have written since. */
static inline const struct trace *cluster_trace(const struct cluster *c) {
    return c->class->trace(c->runtime);
}
static inline const struct history *cluster_history(const struct cluster *c) {
    return c->class->history(c->runtime);
}
static inline struct node_view cluster_view(const struct cluster *c, uint16_t place) {
    struct node_view v;
    c->class->view(c->runtime, place, &v);
    return v;
}
/* Nodes that were added since. */
static inline void cluster_look(struct cluster *c) {
    if (c->class && c->class->size) c->config.options.nodes = c->class->size(c->runtime);
}
/* QRT_EUNSUPPORTED: its protocol does not suit; format: has a place for its name, then one for "a, b and c", which do. */
qrt_status cluster_lacks(const struct cluster *c, bool (*suits)(const struct protocol *), const char *format,
                         struct error *e);
qrt_status cluster_await(struct cluster *c, uint64_t ticket, int64_t until, int64_t slice_ns, qrt_result *result,
                         struct error *e);
/* The living proposal of that ticket; NULL with an error: there is none, or it is forgotten. */
struct proposal *cluster_proposal(struct cluster *c, uint64_t ticket, struct error *e);
qrt_status cluster_result(struct cluster *c, uint64_t ticket, qrt_result *result, struct error *e);
/* A client that does what it is told, by cluster_submit. */
qrt_status cluster_client(struct cluster *c, uint16_t *client, struct error *e);
qrt_status cluster_submit(struct cluster *c, uint16_t client, uint8_t operation, struct bytes command, uint64_t *ticket,
                          struct error *e);
/* Whether its machine has the operations of the built-in ones (enum command_operation). */
qrt_status cluster_commands(struct cluster *c, uint8_t operation, struct error *e);
/* reads.c: whether its other options go with cache_lease. */
qrt_status cluster_caches(const struct cluster *c, struct error *e);
/* reads.c: what a plan does to clocks, where there are leases. */
void cluster_note_clocks(struct cluster *c, const struct plan *plan);
/* A load's reads can be had so, or why not. */
qrt_status cluster_reads_of(const struct cluster *c, const struct workload *w, struct error *e);
/* The operation (enum client_operation) by which a client reads so, "stale"; NULL: linearizable. */
qrt_status cluster_reading(const struct cluster *c, const char *read, uint8_t *operation, struct error *e);
qrt_status cluster_load(struct cluster *c, const struct workload *w, struct error *e);
void cluster_load_stop(struct cluster *c); /* each client ends what it is at, and begins nothing more */

/* Every property and every client history. QRT_MORE after slice_ns. */
qrt_status cluster_check(struct cluster *c, double seconds, size_t memory, int64_t slice_ns, struct error *e);
void cluster_check_reset(struct cluster *c);
/* A property of the caller's own, judged now, or anew: reports and pictures have it from here on. name: kept, and the same pointer each
 * time; text: what violates it, NULL: nothing does. */
void cluster_judged(struct cluster *c, const char *name, const char *text);
/* The model of its state machine; 0: there is none, or histories need not be linearizable. */
enum linear_model cluster_linear_model(const struct cluster *c);
/* Whether its protocol, with the options it has, promises that client histories are linearizable. */
bool cluster_promises_linearizability(const struct cluster *c);
/* What its checkers are made of; members, which it fills, and c's quorum are borrowed. */
struct check_config cluster_judges(const struct cluster *c, uint16_t members[JUDGED_MAX]);

/* isolation.c: transactions of clients. */
#define STRICT_SERIALIZABILITY "strict-serializability"
#define BANK_TOTAL "bank-total"
/* Before each: refuses it where there can be none. retry_ns: after so long its client resends. */
qrt_status cluster_transacts(struct cluster *c, int64_t retry_ns, struct error *e);
/* Whether clients have used any: then the history is judged as one of transactions. */
bool cluster_transacted(const struct cluster *c);
struct isolated { /* a property of all operations together */
    const char *name, *says;
    enum verdict verdict;
    size_t operation;                 /* violated: the last of those that show it */
    char text[2 * PROPERTY_TEXT_MAX]; /* why it is violated, or not known */
};
size_t cluster_isolated(struct cluster *c, struct isolated out[2]); /* returns how many there are */
/* Whether a shard has any that has not ended; which, in words. */
bool cluster_unfinished(struct cluster *c, char *out, size_t size);

/* balance.c: what a shard holds, by its leader or else the member that has applied most. NULL: none of them answers. To be freed. */
struct shard_held *cluster_shard_held(struct cluster *c, uint16_t group);
/* Refuses a directive that is to move a slot, now, to the shard that has it. */
qrt_status cluster_moves(struct cluster *c, const struct directive *d, struct error *e);
/* by: what the proposed moves even out, "load", "keys" or "bytes". */
const char *report_balance(struct cluster *c, const char *by, struct error *e);

/* touches.c: a run as the page of `quorate play` has it in its address. QRT_EUNSUPPORTED: that page cannot repeat it. */
qrt_status cluster_play_url(const struct runtime_class *class, const struct sim_rerun *r, struct buffer *out,
                            struct error *e);

/* capture.c: begins the capture that the options want. own: it has code that only its user has.
 * shared: others of this cluster may have begun it, or this node when it ran before. */
qrt_status cluster_capture(struct cluster *c, bool own, bool shared, struct error *e);
/* Of the options those that decide what its nodes do: where the run lived is no part of that. */
bool capture_has_option(const char *name);

/* explained.c: what is violated, the first event first; up to `max`, which returns how many. Of the clients' history, what the last
 * check found. */
size_t cluster_explain(struct cluster *c, struct explanation *list, size_t max);
void cluster_explain_one(struct cluster *c, const struct property *p, struct explanation *out);
/* As reports have it: {"event", "against", "act" (each {"number","time","node","says"} or null), "quorums" ("shared", "apart" or
 * null), "shared", "members", "text"}. */
json_t *explanation_value(const struct explanation *x);

/* report.c: JSON into c->text (or c->report) */
void report_check(struct cluster *c, const struct linear_result *linear);
/* The assumption that was broken first, as the field `assumption` of a report, and as a line. False: none was. */
bool report_assumption(struct cluster *c, json_t *root, char *text, size_t size);
const char *report_status(struct cluster *c);
const char *report_inspect(struct cluster *c, uint16_t node, struct error *e);
/* Of a node that is down, or not to be asked. */
void report_no_state(struct cluster *c, uint16_t node, struct error *e);
const char *report_tracebacks(struct cluster *c);

/* holdings.c: a question of node/holdings.h, without its first byte, `kind`; and a log, from `first` (0: its beginning) to `last`
 * (0: its end). */
qrt_status cluster_holds(struct cluster *c, uint16_t node, uint8_t kind, struct bytes asked, struct buffer *answer,
                         struct error *e);
const char *report_log(struct cluster *c, uint16_t node, uint64_t first, uint64_t last, struct error *e);
/* What was proposed so far, by the hashes that events have of it; NULL: it has no ballots. Ballots as JSON, with it. */
json_t *cluster_proposed(struct cluster *c);
struct ballots;
const char *report_ballots(const struct ballots *b, json_t *proposed, struct buffer *out);
const char *report_load(struct cluster *c);
/* diagnosis.c */
const char *report_diagnosis(struct cluster *c, struct error *e);
/* repair.c: what the cluster asks, with repair=ask; and the answer, by the name of the act. */
const char *report_question(struct cluster *c, struct error *e);
qrt_status cluster_advise(struct cluster *c, uint16_t node, const char *act, struct error *e);
