/* A campaign's state, and the functions that its files share. */
#pragma once

#include "base/array.h"
#include "base/pool.h"
#include "tools/campaign/arguments.h"
#include "tools/campaign/campaign.h"
#include "tools/campaign/fault_tally.h"
#include "tools/run/tasks.h"
#include "tools/run/totals.h"

#define ROW_BITS 64 /* properties that qrt_campaign_row.violated has a bit for */

struct failure {
    uint64_t seed;
    json_t *value; /* as the report lists it, without its run and its file */
    char *run_file;
    bool stuck, saved;
    bool was_there; /* its file is from an earlier campaign, so this one must not remove it */
};

struct counted { /* one property, over all seeds */
    const char *name;
    uint64_t hits; /* seeds that violate it */
    struct total total;
};

struct campaign {
    struct campaign_arguments asked; /* the lock guards its save and reach */
    bool apart;                      /* the caller runs the seeds */
    const struct protocol *own;      /* a script's */
    const struct runner *given;      /* the run that the caller has; only compared */
    bool again;                      /* the next run is the second one of its seed */
    struct run_result first_run;     /* of that seed */
    uint64_t seeds, first;
    uint64_t extra;         /* the seed of one more row, after the given seeds: like_steps_extra */
    qrt_campaign_row *rows; /* for all seeds; pages are committed as seeds finish */
    uint64_t row_count;
    int64_t started, ended; /* stopwatch_ns */
    _Atomic bool closing;   /* the workers abandon their seeds */

    struct thread_pool pool; /* its lock guards everything below */
    uint64_t entered;        /* seeds */
    bool cut_short;          /* by `seconds` or `fail_fast`: no further seed begins */
    bool stopped;            /* by the caller, before its end */
    uint64_t turn;           /* with `fail_fast`, seeds are entered in order: the next one */
    os_condition turned;
    ARRAY(struct failure) failures;
    size_t saved_count;
    uint64_t sometimes[COVERAGE_COUNT]; /* seeds, by condition of coverage */
    struct claims_tally claims;
    uint64_t unjudged;  /* see run_result */
    uint64_t differed;  /* seeds whose second run was different, if that is only a warning */
    json_t *directives; /* their sum: fault/idle.h */
    json_t *limits;     /* of the first seed that has met any and is not ok */
    uint64_t limits_seed;
    json_t *points;  /* the tally of crash points; may be NULL */
    json_t *caveats; /* by kind: that of the first seed that has one, with its "seed" and the number of "seeds" */
    json_t *groups, *causes; /* of causes.h; their list, once the campaign has ended */
    json_t *running;         /* of programs, by seed: {"seed", "now", "slow"} */
    struct fault_tally faults;
    ARRAY(struct counted) properties;
    char error[ERROR_TEXT_MAX]; /* why a seed could not be set up */
    struct error refused;       /* the same, if the given options or a lack of memory are the cause */
    struct buffer report;

    struct tasks tasks;
    uint64_t handed;  /* rows that tasks have */
    uint64_t doubted; /* 1 + the row that the caller repeats; 0: none */
    bool failure_repeated;
    json_t *early; /* parts that wait for earlier ones, by their first rows */
};

static inline uint64_t slot_bit(size_t slot) {
    return slot < ROW_BITS ? UINT64_C(1) << slot : 0;
}

uint64_t campaign_seed_of(const struct campaign *c, uint64_t i);
/* Takes the value. repeats: the run has a hash that its replay must give. */
void campaign_note_failure(struct campaign *c, const qrt_campaign_row *row, json_t *value, bool repeats);
size_t campaign_slot_of(struct campaign *c, const char *name);
/* Counts seeds that were entered, and decides which may begin now. Called with the lock held. */
void campaign_go_on(struct campaign *c, uint64_t entered);
void campaign_enter_limits(struct campaign *c, uint64_t seed, const json_t *limits);
void campaign_enter_caveat(struct campaign *c, uint64_t seed, long long seeds, const json_t *caveat);
bool campaign_is_over(const struct campaign *c);
