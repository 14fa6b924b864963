/* See invariants.h. */
#include "runtime/sim/invariants.h"

#include "base/check.h"
#include "runtime/sim/sim.h"

const struct broken_invariant *sim_invariants(void *sim) {
    struct sim *s = sim;
    if (!s->config.protocol->invariants || s->config.bugs) return &s->broken;
    s->checks_invariants = true;
    for (uint16_t i = 1; i <= s->room; i++) s->nodes[i].watched = true;
    return &s->broken;
}

void sim_check_invariants(struct sim *s, const struct sim_node *n) {
    const struct host *h = &n->host;
    struct error e;
    if (s->counts.lied || s->broken.node || !h->up) return;
    for (const struct instance *in = h->instances; in < h->instances + h->instance_count; in++) {
        if (in->protocol->invariants(in->state, &e)) continue;
        s->broken = (struct broken_invariant){h->config.node, s->now, s->trace.count ? s->trace.count - 1 : 0};
        text_format(s->broken.text, sizeof s->broken.text, "%s", e.text);
        if (!s->aborts_if_broken) return;
        char fact[ERROR_TEXT_MAX];
        text_format(fact, sizeof fact, "%s, seed %llu, n%u, event %llu: %s", in->protocol->name,
                    (unsigned long long)s->config.options.seed, h->config.node, (unsigned long long)s->trace.count,
                    e.text);
        check_failed(fact, __FILE__, __LINE__);
    }
}
