/* The trigger "first-start": a crash point of a server's first start, before the test begins.
 *
 *   all start, and their changes of files are counted --ready--> all start again on empty disks --the chosen change--> fault
 *
 * The first round shows that the definition works, so a failure after the fault is a finding. It also gives the number of
 * changes, so each change has the same chance. A setup is spared, and so is a service with `init`. */
#include <string.h>

#include "base/check.h"
#include "base/unicode.h"
#include "fault/aim.h"
#include "guest/process/points_met.h"
#include "runtime/nemesis.h"
#include "runtime/sim/servers/servers_parts.h"

#define GOLDEN_RATIO \
    UINT64_C(0x9e3779b97f4a7c15) /* its multiples spread evenly, so a few seeds try different changes */

void first_start_begin(struct sim *s) {
    for (size_t i = s->waiting_plan.directives.count; i-- > 0;) {
        struct directive *d = &s->waiting_plan.directives.at[i];
        if (d->moment_count && aim_moment(d->on[0]).bit == STEP_FIRST_START) s->servers->first_start.fault = d;
    }
}

/* Once a service has started, others may rely on it. Points that only another seed would hit count as missed. */
static bool is_in_first_start(const struct sim *s, const struct computer *c) {
    const struct directive *fault = s->servers->first_start.fault;
    const struct server_service *v = computer_service(c);
    bool started = s->servers->started >> (v - servers_description(s)->services) & 1;
    if (v->init || started) return false;
    if (fault) return !fault->by || fault->by == c->id;
    const struct rpc_options *o = runtime_workload(&s->config);
    return o && !s->servers->first_start.struck && nemesis_kills_first_start(o, c->id);
}

enum point_use first_start_see(struct sim *s, struct computer *c, const struct crash_point *point) {
    struct first_start *f = &s->servers->first_start;
    if (point->place != POINT_AFTER || !is_in_first_start(s, c)) return POINT_SPARED;
    if (computer_service(c)->setup && !c->past_setup) {
        c->past_setup = strcmp(point->path, PREPARED) == 0;
        return POINT_SPARED;
    }
    c->first_changes++;
    return c->id == f->node && c->first_changes == f->change ? POINT_HALTS : POINT_OPEN;
}

static void restart_timeouts(struct sim *s) {
    for (size_t i = 0; i < servers_description(s)->service_count; i++) s->servers->starts[i].since = s->now;
}

bool first_start_repeat(struct sim *s) {
    struct first_start *f = &s->servers->first_start;
    uint16_t nodes = (uint16_t)s->config.options.nodes;
    uint64_t changes = 0;
    for (uint16_t node = 1; node <= nodes; node++) changes += servers_computer(s, node)->first_changes;
    if (!f->fault || f->node || !changes || s->counts.faults) return false;
    f->change = 1 + random_scale((uint64_t)s->config.options.seed * GOLDEN_RATIO, changes);
    for (f->node = 1; f->change > servers_computer(s, f->node)->first_changes; f->node++)
        f->change -= servers_computer(s, f->node)->first_changes;
    CHECK(f->node <= nodes);
    s->servers->started = 0;
    memset(s->servers->starts, 0, sizeof s->servers->starts);
    restart_timeouts(s);
    for (uint16_t node = 1; node <= nodes; node++) servers_start_afresh(s, node);
    return true;
}

void first_start_strike(struct sim *s, struct computer *c) {
    struct first_start *f = &s->servers->first_start;
    struct plan *waiting = &s->waiting_plan;
    if (!f->fault || c->id != f->node || c->first_changes < f->change || s->counts.raised) return;
    size_t length = strlen(c->crash_point);
    text_fit(c->crash_point + length, sizeof c->crash_point - length,
             " in its first start, which an 'init' would spare");
    faults_add(s->faults, &(struct plan){.directives.at = f->fault, .directives.count = 1}, s->now);
    waiting->directives.count--;
    memmove(f->fault, f->fault + 1,
            (size_t)(waiting->directives.at + waiting->directives.count - f->fault) * sizeof *f->fault);
    f->fault = NULL;
    f->struck = true;
    restart_timeouts(s);
    faults_see(s->faults, &(struct step_done){.node = c->id, .did = UINT64_C(1) << STEP_FIRST_START}, s->now);
    sim_fault_tick(s);
}
