/* A sweep: options times seeds, each pair one simulated run, measured; on all cores.
 *
 *   point 0: election_timeout=50ms, delay=1ms  -->  row 0: seed 1   row 1: seed 2   ...
 *   point 1: election_timeout=50ms, delay=5ms  -->  row n: seed 1   ...
 *
 * The points share their seeds, so that they differ by their options alone. A row is a function of its point and seed:
 * what qrt_cluster_new, _plan, _load and _run give for them. So rows from other processes or from an earlier call can
 * be merged into the table. */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"
#include "base/status.h"
#include "cluster/figures/measure.h"

#define SWEEP_COLUMNS_MAX 64

struct sweep;
extern const struct option_table sweep_table;

struct sweep_run { /* a row that the caller runs */
    int64_t lasts_ns, warmup_ns;
    bool measured; /* at its end */
    const char *verdict;
    size_t count;
    struct column columns[SWEEP_COLUMNS_MAX];
    double values[SWEEP_COLUMNS_MAX], served;
};

/* JSON as of qrt_sweep_new in quorate.h. own: a script's protocol, which outlives it; NULL: the one that the spec
 * names. machine: the user's own, likewise. */
struct machine_class;
struct sweep *sweep_new(struct bytes spec_json, const struct protocol *own, const struct machine_class *machine,
                        struct error *e);
/* The rows of a file that any release has saved, as of qrt_sweep_load. Such a sweep runs nothing. */
struct sweep *sweep_load(const char *path, const char *axes_json, struct error *e);
/* As of qrt_sweep_difference. It does not depend on s. */
struct sweep *sweep_difference(const struct sweep *s, const char *axis, const char *value, const char *baseline,
                               struct error *e);
/* If a sweep has columns of the caller's own, the caller runs the rows. Returns the new cluster of the next missing
 * row; the caller frees it. NULL: no row is missing, or the cluster cannot be set up (see `e`). */
struct cluster *sweep_next(struct sweep *s, struct sweep_run *run, struct error *e);
/* The value that an axis has in the row that sweep_next gives next; "": no row is missing. NULL: there is no such
 * axis. */
const char *sweep_parameter(struct sweep *s, const char *axis, struct error *e);
/* Runs the cluster to the end of the row's time, and measures it. Returns QRT_MORE after about slice_ns. */
qrt_status sweep_run_row(struct sweep_run *run, struct cluster *c, int64_t slice_ns, struct error *e);
/* Records the row of that finished cluster. values: those of the caller's own columns. */
qrt_status sweep_enter(struct sweep *s, struct cluster *c, const struct sweep_run *run, const double *values,
                       size_t count, struct error *e);
void sweep_free(struct sweep *s);
/* Runs what is missing; QRT_MORE until all of it is there. done and total may be NULL. */
qrt_status sweep_run(struct sweep *s, int64_t wait_ns, uint64_t *done, uint64_t *total, struct error *e);
void sweep_stop(struct sweep *s);
bool sweep_runs(const struct sweep *s); /* while true, its rows must not be read */
qrt_status sweep_put(struct sweep *s, uint64_t row, uint64_t hash, const double *values, struct error *e);
qrt_status sweep_put_verdict(struct sweep *s, uint64_t row, const char *verdict, struct error *e); /* before its row */
/* As of qrt_sweep_task, qrt_sweep_part and qrt_sweep_add. */
const char *sweep_task(struct sweep *s, bool again);
const char *sweep_part(struct sweep *s);
qrt_status sweep_add(struct sweep *s, struct bytes part, struct error *e);
const char *sweep_verdict(const struct sweep *s, uint64_t row); /* as of qrt_sweep_verdict */
/* Row by row; a hash of 0: it has not run. */
const double *sweep_values(const struct sweep *s, size_t *rows, size_t *columns);
const uint64_t *sweep_hashes(const struct sweep *s);
const char *sweep_report(struct sweep *s);
const char *sweep_csv(struct sweep *s);
