/* What bench.c and its parts share: a benchmark case, and the tables of cases. */
#pragma once

#include "base/stopwatch.h"
#include "tools/bench/bench.h"

#define BENCH_ROUNDS 5 /* pairs of baseline and subject; their medians are reported */
#define BENCH_CASES_MAX 128

struct sample {             /* one round */
    double value, baseline; /* in the case's unit */
    double extra;           /* a number printed before the case's `says`; 0: no number */
};

struct bench_case {
    const char *group, *name, *unit;
    uint32_t size; /* pending events, or records per group; live: depends on the case */
    uint16_t nodes;
    uint32_t window;
    bool checked;
    uint32_t commits;
    qrt_status (*run)(const struct bench_case *k, struct sample *s, struct error *e);
    const char *says;
    uint32_t permille; /* live: the latency's quantile */
    uint32_t bytes;    /* live: size of a value, and the result is in MB/s; 0: 128 */
};

/* From checkpoint.c, live.c, data.c, check.c and explore.c. Each table ends with a case that has no name. */
extern const struct bench_case bench_checkpoint_cases[], bench_live_cases[], bench_data_cases[], bench_check_cases[],
    bench_explore_cases[];

static inline double per_second(uint64_t count, int64_t ns) {
    return (double)count * 1e9 / (double)(ns > 0 ? ns : 1);
}
