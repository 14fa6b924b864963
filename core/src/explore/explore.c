/* See explore.h. */
#include "explore/explore.h"

#include "base/interrupt.h"
#include "base/stopwatch.h"
#include "explore/found.h"

#define TELL_EVERY_NS (20 * QRT_MILLISECOND)

struct watch {
    const struct explore_caller *caller;
    int64_t due; /* by the stopwatch: when it is told next */
};

static bool goes_on(void *context, uint64_t distinct, uint32_t depth) {
    struct watch *w = context;
    if (!w->caller->progress || stopwatch_ns() < w->due) return true;
    bool more = w->caller->progress(w->caller->context, distinct, depth);
    w->due = stopwatch_ns() + TELL_EVERY_NS;
    return more;
}

static void run(const struct wanted *w, const struct explore_caller *caller, struct buffer *report) {
    struct watch watch = {.caller = caller};
    struct search s = {.system = {.bounds = w->bounds, .node_count = (uint16_t)w->nodes}};
    s.goes_on = goes_on;
    s.context = &watch;
    struct protocol_config config = {.members = w->members,
                                     .member_count = s.system.node_count,
                                     .options = w->options,
                                     .bugs = w->bugs,
                                     .untimed = true};
    struct check_config checks = {.members = w->members,
                                  .member_count = s.system.node_count,
                                  .fixed_members = true,
                                  .judged_by = protocol_judged_by(w->protocol, w->options)};
    int64_t since = stopwatch_ns();
    nodes_init(&s.system.nodes, w->protocol, &config, w->proposals);
    judges_init(&s.system.judges, &checks);
    s.system.nodes.eventually = w->eventually;
    s.system.nodes.fixed_coins = w->fixed_coins;
    struct stall stall = {0};
    interrupt_watch();
    if (w->eventually)
        progress_run(&s, &stall);
    else
        search_run(&s);
    interrupt_leave();
    found_print(w, &s, &stall, (double)(stopwatch_ns() - since) / 1e9, report);
    search_free(&s);
}

qrt_status explore(struct bytes spec_json, struct buffer *report, struct error *e) {
    return explore_for(&(struct explore_caller){0}, spec_json, report, e);
}

qrt_status explore_for(const struct explore_caller *caller, struct bytes spec_json, struct buffer *report,
                       struct error *e) {
    struct wanted w = {.e = e, .protocol = caller->own};
    qrt_status status = wanted_read(&w, spec_json);
    if (!status) run(&w, caller, report);
    wanted_free(&w);
    return status;
}
