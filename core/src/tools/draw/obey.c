/* See obey.h. */
#include "tools/draw/obey.h"

#include "cluster/verdict/assumption.h"

#define DRIFT_STREAM 71
#define EXTREME_SHARE 0.8 /* of the clocks: a missing margin shows best between the fastest and the slowest */

void obey_model(struct plan *plan, const struct fault_model *m) {
    size_t kept = 0;
    for (size_t i = 0; i < plan->directives.count; i++) {
        struct directive *d = &plan->directives.at[i];
        if (directive_stops_spared(d, m)) continue;
        if (m->states_drift && d->drift_ppm > m->drift_ppm) d->drift_ppm = m->drift_ppm;
        if (m->states_drift && d->drift_ppm < -m->drift_ppm) d->drift_ppm = 0 - m->drift_ppm; /* never -0.0 */
        plan->directives.at[kept++] = *d;
    }
    plan->directives.count = kept;
}

void drift_draw(struct plan *plan, const struct fault_model *m, uint16_t nodes, uint64_t seed) {
    struct random r = random_stream(seed, DRIFT_STREAM, RANDOM_CONFIG);
    int64_t bound = m->states_drift ? (int64_t)m->drift_ppm : 0;
    for (uint16_t node = 1; bound && node <= nodes; node++) {
        struct directive d = {.verb = FAULT_SKEW, .timing = FAULT_AT, .target = FAULT_NODE, .node = node, .effect = -1};
        int64_t size = random_chance(&r, EXTREME_SHARE) ? bound : random_between(&r, 1, bound);
        d.drift_ppm = (double)(random_chance(&r, 0.5) ? size : -size);
        plan_add(plan, &d);
    }
}
