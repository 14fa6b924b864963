/* Benchmarks across the ABI. */

#include "tools/bench/bench.h"
#include "abi/handle.h"

struct qrt_bench {
    struct handle handle;
    struct bench *bench;
};

static void bench_end(struct handle *h) {
    bench_free(((qrt_bench *)h)->bench);
}

QRT_API qrt_status qrt_bench_new(qrt_bench **out, const char *name) {
    struct error e = {0};
    if (!out || !name) return last_error_null("out and name");
    *out = NULL;
    struct bench *b = bench_new(name, &e);
    if (!b) return last_error_set(&e);
    *out = handle_new(sizeof **out, HANDLE_BENCH, bench_end);
    (*out)->bench = b;
    return QRT_OK;
}

QRT_API void qrt_bench_free(qrt_bench **b) {
    if (b && *b && handle_free(&(*b)->handle, HANDLE_BENCH)) *b = NULL;
}

QRT_API qrt_status qrt_bench_run(qrt_bench *b) {
    ENTER(b);
    return handle_leave(&b->handle, bench_run(b->bench, &b->handle.error));
}

QRT_API const char *qrt_bench_report(qrt_bench *b) {
    ENTER_OR_NULL(b);
    return handle_text(&b->handle, bench_report(b->bench));
}
