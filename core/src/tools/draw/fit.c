/* See fit.h. */
#include "tools/draw/fit.h"

#include "base/text.h"
#include "cluster/verdict/assumption.h"
#include "fault/aim.h"
#include "runtime/targets.h"
#include "tools/draw/aim.h"

#define STREAM 73

/* ---- the fault model ---- */

/* Without a guard, only the nodes that the seed has chosen crash, at their own triggers. One that stays down crashes
 * once. */
static bool fit_crash(struct directive *d, const struct run_spec *spec, const struct protocol *p, struct random *r) {
    uint16_t first = (uint16_t)random_below(r, spec->nodes), node = 0;
    if (aim_all_may_crash(p) || d->guarded) return true;
    for (uint16_t i = 0; i < spec->nodes && !node; i++) {
        uint16_t next = (uint16_t)((first + i) % spec->nodes + 1);
        if (targets_may_crash(p, spec->nodes, spec->seed, next)) node = next;
    }
    d->target = FAULT_NODE;
    d->node = node;
    d->by = d->peer ? 0 : node;
    d->peer = false;
    if (p->model->crash_recovers) return node;
    d->at = random_between(r, d->at, d->at + (d->until - d->at) / 2);
    d->hold = d->count = 0;
    d->probability = 0;
    d->moment_count = 1;
    return node;
}

uint16_t fit_nodes(const struct protocol *p, uint16_t nodes) {
    for (uint16_t node = 1; node <= nodes; node++)
        if (targets_may_fail(p, node)) return nodes;
    return nodes < SIM_NODES_MAX ? (uint16_t)(nodes + 1) : nodes;
}

/* A paused node is cut off too, and loses no message. */
static void partition_to_pause(struct directive *d) {
    d->verb = FAULT_PAUSE;
    d->target = d->moment_count ? 0 : FAULT_MINORITY;
    d->shape = 0;
    d->node = 0;
}

/* All links, or those to one node, are slow for as long as the fault would last. They keep all messages, and their
 * order. */
static void to_slow_links(struct directive *d, const struct run_spec *spec, struct random *r) {
    *d = (struct directive){.verb = FAULT_DELAY, .timing = FAULT_DURING, .at = d->at, .until = d->until, .effect = -1};
    if (random_chance(r, 0.4)) d->to = (uint16_t)random_between(r, 1, spec->nodes);
    d->delay = (struct distribution){DIST_UNIFORM, 0, spec->election_timeout * random_between(r, 1, 4)};
}

static void fit_messages(struct directive *d, const struct run_spec *spec, const struct fault_model *m,
                         struct random *r) {
    *d->release = 0;
    if (d->verb == FAULT_DUPLICATE && m->tolerates_duplicates) {
        d->delay = (struct distribution){.kind = DIST_UNIFORM}; /* the copy directly follows its original */
    } else if (d->verb == FAULT_LOSE && m->tolerates_reorder) {
        d->verb = FAULT_POSTPONE;
        d->delay = (struct distribution){DIST_UNIFORM, 0, 3 * spec->election_timeout};
    } else if (d->verb != FAULT_DUPLICATE || (!m->tolerates_reorder && random_chance(r, 0.5))) {
        to_slow_links(d, spec, r);
    }
}

bool fit_to_model(struct directive *d, const struct run_spec *spec, const struct protocol *p) {
    struct random r = random_stream(random_keyed(spec->seed, spec->plan.directives.count, 0), STREAM, RANDOM_CONFIG);
    if (d->verb == FAULT_CRASH) return fit_crash(d, spec, p, &r);
    if (!directive_breaks(d, p->model) || d->verb == FAULT_PAUSE) return true;
    if (d->verb == FAULT_PARTITION)
        partition_to_pause(d);
    else
        fit_messages(d, spec, p->model, &r);
    return true;
}

void fit_crashes_singly(struct plan *plan, const struct protocol *p) {
    for (struct directive *d = plan->directives.at;
         d && d < plan->directives.at + plan->directives.count && !aim_all_may_crash(p); d++) {
        if (d->verb != FAULT_CRASH) continue;
        if (d->target == FAULT_ALL || d->target == FAULT_MAJORITY || d->target == FAULT_MINORITY)
            d->target = FAULT_RANDOM;
        d->timing = FAULT_AT;
        d->until = d->period = 0;
    }
}

void fit_rare_kinds(struct run_spec *spec, const struct fault_model *m, int64_t end) {
    struct random r = random_stream(spec->seed, STREAM + 1, RANDOM_CONFIG);
    struct directive d = {.timing = FAULT_DURING, .at = random_between(&r, 0, end / 4), .until = end, .effect = -1};
    if (spec->seed <= CALM_SEEDS) return;
    if (spec->seed % 8 == 1) {
        d.verb = FAULT_CORRUPT;
        d.probability = 0.03;
    } else if (spec->seed % 8 == 7) {
        d.verb = FAULT_SKEW;
        d.target = FAULT_NODE;
        d.node = (uint16_t)random_between(&r, 1, spec->nodes);
        d.offset_ns = random_between(&r, 1, 6) * spec->election_timeout;
        if (random_chance(&r, 0.5)) d.offset_ns = -d.offset_ns;
    }
    if (d.verb && !directive_breaks(&d, m)) plan_add(&spec->plan, &d);
}

/* ---- what the protocol does ---- */

static bool happens(const char *trigger, uint64_t did) {
    struct aim_moment m = aim_moment(trigger);
    if (m.bit == STEP_FIRST_DECISION) return did & (KIND(DECIDE) | KIND(COMMIT)) || did >> STEP_REPLY & 1;
    return !aim_moment_is_plain(&m) || did >> m.bit & 1;
}

static void fit_trigger(char trigger[FAULT_MOMENT_MAX], uint64_t did, struct random *r) {
    static const char *const others[] = {"broadcast", "role", "persist", "reply", "note", "timer", "receive"};
    uint64_t count = 0;
    if (happens(trigger, did)) return;
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        if (happens(others[i], did) && !random_below(r, ++count))
            text_format(trigger, FAULT_MOMENT_MAX, "%s", others[i]);
}

/* All cuts of the leader go to one node. Its link to itself becomes that to the next node. */
static void fit_leader_cut(struct directive *d, const struct run_spec *spec) {
    uint16_t node = (uint16_t)(spec->seed % spec->nodes + 1);
    uint16_t *led = d->from == ID_OF_LEADER ? &d->from : &d->to, *other = led == &d->from ? &d->to : &d->from;
    if (*led != ID_OF_LEADER) return;
    *led = node;
    if (*other == node) *other = (uint16_t)(node % spec->nodes + 1);
}

void fit_to_steps(struct run_spec *spec, uint64_t did) {
    struct random r = random_stream(spec->seed, STREAM, RANDOM_CONFIG);
    bool leads = did >> STEP_LEADER & 1, stands = did >> STEP_CANDIDATE & 1;
    for (struct directive *d = spec->plan.directives.at;
         did && d && d < spec->plan.directives.at + spec->plan.directives.count; d++) {
        if (d->target == FAULT_LEADER && !leads) d->target = FAULT_RANDOM;
        if (d->verb == FAULT_CUT && !leads && spec->lasting) fit_leader_cut(d, spec);
        if ((d->shape == FAULT_SOLO && !leads) || (d->shape == FAULT_RUNNER && !stands)) d->shape = FAULT_ONE;
        for (size_t i = 0; i < d->moment_count && !directive_is_trap(d); i++) fit_trigger(d->on[i], did, &r);
    }
}
