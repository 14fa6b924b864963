/* Samples the load of a node's machine. A metric that cannot be read is left out. */
#include "runtime/vitals.h"
#include "runtime/live/hosting.h"

#define WINDOW_NS 500000000 /* processor use is averaged over this, so that a burst is not an overload */

static int64_t memory_share(void) {
    uint64_t held, left;
    if (!os_memory_use(&held, &left)) return SAMPLE_NONE;
    return (int64_t)((double)held / (double)(held + left) * SAMPLE_WHOLE);
}

/* Within the window, the last sample is reused. */
static void look(struct machine *m, int64_t now) {
    if (m->looked && now - m->looked < WINDOW_NS) return;
    int64_t wanted = os_cpu_wanted_ns(), since = now - m->looked;
    bool known = m->looked && wanted >= m->wanted && m->wanted >= 0;
    int64_t share = known ? (int64_t)((double)(wanted - m->wanted) / (double)since * SAMPLE_WHOLE) : SAMPLE_NONE;
    m->processor = share < SAMPLE_WHOLE ? share : SAMPLE_WHOLE;
    m->memory = memory_share();
    m->wanted = wanted;
    m->looked = now;
}

void node_sample(void *runtime, struct host *h, struct vitals *v) {
    struct live *l = runtime;
    struct live_node *n = live_node_of(h);
    int64_t sync = atomic_load_explicit(&n->shown->sync, memory_order_relaxed);
    look(&n->machine, h->time);
    v->of[METRIC_PROCESSOR] = n->machine.processor;
    v->of[METRIC_MEMORY] = n->machine.memory;
    v->of[METRIC_QUEUE] = (int64_t)service_waiting(&h->instances[0], INT64_MAX) * SAMPLE_WHOLE;
    if (h->store && sync) v->of[METRIC_DISK] = sync / 1000;
    os_lock(&l->fault_mutex);
    vitals_strain(v, l->faults, n->actor.id, h->time);
    os_unlock(&l->fault_mutex);
}

void node_wear(struct live_node *n) {
    struct live *l = n->actor.live;
    os_lock(&l->fault_mutex);
    int64_t longer = vitals_wear(l->faults, n->actor.id, n->actor.time);
    os_unlock(&l->fault_mutex);
    if (longer > 0) os_sleep(longer);
}
