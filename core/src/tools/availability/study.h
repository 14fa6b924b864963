/* The study of one design. It goes through stages, each a list of independent tasks that run one cluster each.
 *
 *   pace      each part fails alone: how long a fail-over takes, and which timers there are         soundness.c
 *   table     which sets of failed replicas serve; exact probabilities turn it into downtime        table.c
 *   checks    whether repairs renew the cluster, and whether skipped time changes nothing           soundness.c
 *   samples   time without a failure, and episodes; what the client sees corrects the table         episodes.c
 *
 * So a wrong table costs precision, and gives no bias. estimate.c chooses the samples. A task's result depends only on the
 * seed and on its number, and results are taken in their order. If a task meets a timer or a stall that the window does not
 * cover, the study begins again with a longer window. */
#pragma once

#include "base/statistics.h"
#include "tools/availability/probe.h"

#define YEAR_SECONDS (365 * 86400.0)
#define QUIET_UNITS 32 /* of one sample without a failure */

/* The first FAILURES figures are the time without service that each kind of failure is blamed for. */
enum figure {
    FIGURE_FAIL_OVER = FAILURES,
    FIGURE_NO_FAILURE,
    FIGURE_DOWN, /* the sum of those above */
    FIGURE_LOSSES,
    FIGURE_STOPS,
    FIGURE_LOST_TIME,
    FIGURE_SEEN,  /* all time without service, also that of the table */
    FIGURE_AFTER, /* the time that was watched after the last repair */
    FIGURES
};

enum stage { STAGE_PACE, STAGE_TABLE, STAGE_CHECKS, STAGE_SAMPLES, STAGE_DONE };

struct task {
    uint32_t subject, number; /* what they mean depends on the stage */
    /* Results. */
    double figures[FIGURES];
    bool played, serves, recovers, keeps, troubled;
    int64_t time; /* pace: the longest stall. table: the latency. samples: how long it has watched */
    int64_t longest_timer, longest_stall;
    uint64_t events, turns;
    struct error *error; /* owned; NULL: it has not failed */
};

struct stratum { /* the episodes of one level; for the level 0, times without a failure */
    struct level level;
    /* A wiped disk may stay empty for as long as another failure lasts. The rare episodes in which one more disk fails
     * meanwhile can then cause most losses and stops. So a twin of the level may count those. */
    bool has_twin, is_twin;
    unsigned cases, group; /* group: so many episodes in a row make one independent sample */
    ARRAY(struct task) done;
    size_t wanted;
};

struct alone { /* what the cluster does if only that part fails */
    struct part part;
    bool serves, recovers, keeps;
    int64_t stall;
};

#define LEVELS_MAX 512

struct study {
    struct design design;
    enum stage stage;
    struct pace pace;
    int64_t first_unit;
    bool troubled; /* it stalls although nothing has just failed */
    ARRAY(struct task) tasks;
    size_t ran;         /* of these */
    uint64_t events;    /* of all clusters */
    double idle_events; /* of one, each ns */
    ARRAY(struct alone) alone;
    bool serves[REQUESTS_KINDS][1 << REPLICAS_MAX]; /* by the places of the failed replicas */
    double exact[FAILURES];                         /* shares of the time, by the table */
    ARRAY(struct stratum) strata;
    double progress; /* 0 to 1 */
};

#define OWN_CODE_COST 30 /* an event of the user's code takes about as long as so many built-in ones */

/* The cost of watching for one unit, in built-in events. */
static inline double study_unit_cost(const struct study *s) {
    return (s->idle_events * (double)s->pace.unit + 300) * (s->design.own_code ? OWN_CODE_COST : 1);
}

/* study.c */
void study_begin(struct study *s);                          /* its design is read */
void study_run(struct study *s, struct task *t);            /* on any thread */
qrt_status study_advance(struct study *s, struct error *e); /* when all tasks have run */
void study_free(struct study *s);
void study_add(struct study *s, uint32_t subject, uint32_t number);
uint64_t study_seed(const struct study *s, enum stage stage, uint64_t subject, uint64_t number);

/* Each stage plans its tasks, runs one with a probe that has not begun, and takes their results. If it then has planned
 * no further task, it is over. */
void pace_plan(struct study *s);
void pace_run(const struct study *s, struct task *t, struct probe_run *p);
void pace_take(struct study *s, const struct task *tasks, size_t count);
void table_plan(struct study *s);
void table_run(const struct study *s, struct task *t, struct probe_run *p);
void table_take(struct study *s, const struct task *tasks, size_t count);
void checks_plan(struct study *s);
void checks_run(const struct study *s, struct task *t, struct probe_run *p);
void checks_take(struct study *s, const struct task *tasks, size_t count);
void samples_plan(struct study *s);
void samples_run(const struct study *s, struct task *t, struct probe_run *p);
void samples_take(struct study *s, const struct task *tasks, size_t count);

/* episodes.c. story: the turns of the episode, in words. */
void sample_play(const struct study *s, struct task *t, struct probe_run *p, bool shown);
void sample_tell(const struct study *s, const struct task *t, struct buffer *story);

/* estimate.c: a share of the time, or events a second. */
struct estimate study_estimate(const struct study *s, enum figure figure);
struct task study_costliest(const struct study *s);
uint64_t study_episodes(const struct study *s);
