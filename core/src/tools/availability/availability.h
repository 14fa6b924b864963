/* Downtime and loss at real failure rates, for each combination of a sweep's options. study.h has the method. */
#pragma once

#include "cluster/cluster.h"

struct availability;
extern const struct option_table availability_table;

/* JSON as of qrt_availability_new. own, machine: as of sweep_new. */
struct availability *availability_new(struct bytes spec_json, const struct protocol *own,
                                      const struct machine_class *machine, struct error *e);
void availability_free(struct availability *a);
/* QRT_MORE after about slice_ns. done and total count hundredths of rows; they may be NULL. */
qrt_status availability_run(struct availability *a, int64_t slice_ns, uint64_t *done, uint64_t *total, struct error *e);
const char *availability_report(struct availability *a);
/* Repeats the costliest episode of a finished row. The caller frees the cluster. */
struct cluster *availability_episode(const struct availability *a, uint64_t row, struct error *e);
