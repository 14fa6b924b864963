/* The cluster handle, for the files of the ABI. */
#pragma once

#include "abi/handle.h"
#include "check/outcome.h"
#include "cluster/cluster.h"
#include "tools/shrink/shrink.h"
#include "tools/sweep/sweep.h"

struct plot_source;
struct view_run;
struct own_machine; /* a user's state machine: machine.c */
struct own_script;  /* a user's protocol: script.c */

/* The user's code of a handle. Forks, runs and traces share it, and the last of them frees it: own_code.c */
struct own_code {
    struct own_script *script;   /* NULL: a built-in protocol */
    struct own_machine *machine; /* NULL: a built-in one */
    int *references;             /* NULL: it has neither */
    struct raised_log *raised;   /* NULL: no user drives its clusters */
};
struct own_code own_code_of(struct own_script *s, struct own_machine *m); /* takes both; each may be NULL */
/* Each of script and machine may be NULL. On an error the result is empty, and e says why. */
struct own_code own_code_new(const qrt_script *script, const qrt_machine *machine, struct error *e);
struct own_code own_code_share(struct own_code own);
void own_code_release(struct own_code own);

struct qrt_cluster {
    struct handle handle;
    struct cluster *cluster;
    struct own_code own;
    struct buffer result;      /* the answer returned last */
    struct runner *runner;     /* a replay; owns the cluster until the handle is freed */
    bool accepted;             /* that replay has gone on with another hash */
    struct shrinker *shrinker; /* of that replay; NULL: shrinking has not begun */
    struct {                   /* the last check */
        bool done;
        uint64_t events; /* how many it checked */
        double seconds;  /* its budget */
        size_t memory;
    } checked;
    struct sweep_run row;      /* of a sweep; lasts_ns 0: not a sweep's row */
    struct play_session *play; /* of qrt_cluster_play; NULL: there was no request yet */
};

/* The program of a node that runs the user's code: own_code.c */
struct own_launch {
    struct launch launch;
    struct buffer cargo;
};
void own_launch_copy(struct own_launch *l, const char *const *argv, const uint8_t *cargo, size_t size);
void own_launch_free(struct own_launch *l);
/* launch: NULL, or how to start a node's process. With a launch, the machine is called only on its caller's thread.
 * Returns NULL on error; e says what is missing. */
struct own_machine *own_machine_new(const qrt_machine *m, const qrt_launch *launch, struct error *e);
void own_machine_by_hand(struct own_machine *m, const qrt_upgrade *upgrade); /* NULL is allowed */
const struct launch *own_machine_launch(const struct own_machine *m);        /* NULL: it may be called on any thread */
void own_machine_free(struct own_machine *m);
const struct machine_class *own_machine_class(const struct own_machine *m);
struct own_script *own_script_new(const qrt_script *user, struct error *e);
const struct protocol *own_script_protocol(const struct own_script *s); /* NULL if s is NULL */
/* Adds invariants by their names, which a search's watcher judges. The watcher outlives the script. */
qrt_status own_script_watch(struct own_script *s, const json_t *names, const qrt_watcher *w, struct error *e);
/* specification.c. text NULL: nothing is claimed. The caller sets `judge`. */
qrt_status specification_read(struct specification *s, const char *text, struct error *e);
qrt_status specification_add(struct specification *s, uint8_t kind, const json_t *names, struct error *e);
void own_script_free(struct own_script *s);
bool own_script_is_timed(const struct own_script *s); /* its calls count towards a time limit */
/* Before a run: sets the time that the script's code may take in it, in ns; 0: no limit. After the run: why the limit
 * was exceeded; NULL if it was not. */
void own_script_time(struct own_script *s, int64_t time_ns);
/* Before a run, with its seed in a campaign or its number in shrinking: decides what qrt_reply_compares says in it.
 * NULL: always true. */
void own_script_compare(struct own_script *s, const uint64_t *seed);
struct reached;
/* Where it records its calls, its timers, and that a node has read its clock; NULL: nowhere. */
void own_script_reach(struct own_script *s, struct reached *r, json_t *timers, bool *clock_read);
const char *own_script_late(const struct own_script *s);
/* Whether saving or loading a state has failed since the last call; then e says why. False if s is NULL. */
bool own_script_failed(struct own_script *s, struct error *e);
/* The error of a claim whose answer allows no verdict, or else that status. It stays. s may be NULL. */
qrt_status own_script_refused(const struct own_script *s, qrt_status otherwise, struct error *e);
/* Where callbacks put their answers: machine.c. */
struct qrt_reply {
    struct buffer *out;
    const void *before;  /* the code that the thread ran before: see handle_running */
    struct apart *apart; /* apart.h; NULL: the answer must be complete when the callback returns */
    int64_t until;       /* of stopwatch_work_ns: see qrt_reply_time_left; 0: no limit */
    uint32_t purpose;    /* for qrt_reply_purpose */
    bool raised, told;   /* told: by qrt_reply_returned */
    bool compares;       /* for qrt_reply_compares */
    const char *wanted;  /* for qrt_reply_wanted */
    qrt_returned returned;
    struct state_query *query; /* for qrt_reply_known; NULL: the whole state is needed */
    char text[ERROR_TEXT_MAX];
};
/* What a callback `judge` has answered; its text is in r->out, which was empty. specification.c */
qrt_returned reply_returned(const struct qrt_reply *r);
qrt_status abi_validate(const qrt_command *m, struct error *e); /* its pointers, its operation and its sizes */
/* Takes the cluster and the caller's share of the code. */
qrt_cluster *abi_cluster_wrap(struct cluster *c, struct own_code own);
/* The end of a constructor that has failed with that error. Frees the log, which may be NULL. raised.c */
qrt_status abi_cannot_start(struct raised_log *log, const struct error *e);
/* As abi_cluster_wrap, for a run that the caller drives to its end. */
qrt_cluster *abi_cluster_of_run(struct runner *r, struct own_code own);
/* Lets a fork take the place of the handle's cluster, as a rollback does. */
void abi_cluster_replace(qrt_cluster *c, struct cluster *fork);
/* As qrt_cluster_replay_run, for a caller that has already entered the handle. slice_ns 0: run to the end. */
qrt_status abi_run_step(qrt_cluster *c, int64_t slice_ns);
/* What the view needs to describe the cluster's events in words. */
struct view_run cluster_words(const struct cluster *c);
/* The interactive page: play.c. Fails if this build lacks it, or if the page cannot show that many nodes. */
qrt_status play_page(uint16_t nodes, struct bytes *page, struct error *e);
/* A snapshot of that cluster's trace. bad: the event that a diagram shows by default; UINT64_MAX: a violation, or else
 * an event that the diagram chooses. */
qrt_trace *trace_snapshot(const struct trace *from, const struct cluster *c, uint64_t bad, struct outcome outcome);
/* Sets the capture from which the run can be replayed, for details that events do not hold. */
void trace_of_capture(qrt_trace *t, const char *folder, const char *bug);
/* plot.c: the JSON of a plot, in `out`; NULL on error. */
const char *abi_plot(const struct plot_source *source, int64_t from, int64_t to, struct buffer *out, struct error *e);

extern const struct option_table specification_table, fault_model_table; /* the fields of their JSON */
