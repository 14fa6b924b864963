/* See tasks.h. */
#include "tools/run/tasks.h"

#include <inttypes.h>

#define TASK_SECONDS 1.0
#define TASK_SECONDS_LEAST 0.2 /* a script's task costs some 30 ms more than its runs */
#define TASK_GROWTH 16         /* a task has at most so many runs for each whose time is known */
#define REPEAT_GAP_LEAST 100   /* runs */

static uint64_t fewer_runs(uint64_t runs, double other) {
    return other < (double)runs ? (uint64_t)other : runs;
}

uint64_t tasks_open(struct tasks *t, uint64_t left, uint64_t most) {
    double rate = (double)t->runs / (t->seconds + 1e-9), share = (double)left / (double)(++t->open + 1);
    if (share < rate * TASK_SECONDS_LEAST) share = rate * TASK_SECONDS_LEAST;
    uint64_t runs = fewer_runs(fewer_runs(t->runs * TASK_GROWTH, rate * TASK_SECONDS), share);
    if (most > left) most = left;
    return runs < 1 ? 1 : runs > most ? most : runs;
}

void tasks_close(struct tasks *t, uint64_t runs, double seconds) {
    t->open -= t->open > 0;
    t->runs += runs;
    t->seconds += seconds;
}

bool tasks_repeat(struct tasks *t, uint64_t done) {
    if (done <= t->repeat_at) return false;
    t->repeat_at = done + REPEAT_GAP_LEAST + done / 8;
    return true;
}

json_t *tasks_value(json_t *task, uint64_t done, bool over) {
    return json_pack("{s:o?, s:I, s:b}", "task", task, "done", (json_int_t)done, "over", over);
}

qrt_status tasks_differ(uint64_t seed, struct error *e) {
    return error_set(e, QRT_ESCRIPT,
                     "seed %" PRIu64 " runs differently in a worker than in this process, so there is no result. "
                     "Your code reads a value that the worker lacks, or depends on the order of a set or of `pairs`. "
                     "Put such a value into your class, or run in one process",
                     seed);
}
