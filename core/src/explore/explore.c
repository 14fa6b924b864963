/* See explore.h. */
#include "explore/explore.h"

#include "base/interrupt.h"
#include "base/stopwatch.h"
#include "explore/found.h"

static void run(const struct wanted *w, struct buffer *report) {
    struct search s = {.system = {.bounds = w->bounds, .node_count = (uint16_t)w->nodes}};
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
    interrupt_watch();
    search_run(&s);
    interrupt_leave();
    found_print(w, &s, (double)(stopwatch_ns() - since) / 1e9, report);
    search_free(&s);
}

qrt_status explore(struct bytes spec_json, struct buffer *report, struct error *e) {
    struct wanted w = {.e = e};
    qrt_status status = wanted_read(&w, spec_json);
    if (!status) run(&w, report);
    wanted_free(&w);
    return status;
}
