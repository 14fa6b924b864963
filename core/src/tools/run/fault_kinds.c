/* See fault_kinds.h. */
#include "tools/run/fault_kinds.h"

#include "protocol/shared/models.h"
#include "tools/run/run.h"

#define FEW_MESSAGES 100    /* link faults hit a share of the messages, so they may miss so few by chance */
#define FEW_TO_CORRUPT 1000 /* that share is smaller for corruption */

static uint32_t kind_if(enum effective kind, bool so) {
    return (uint32_t)so << kind;
}

uint32_t fault_kinds_permitted(const struct protocol *p) {
    const struct fault_model *m = p->model;
    bool crashes = !p->user || !model_rules_out_crashes(m);
    return kind_if(EFFECTIVE_CRASH, crashes) | kind_if(EFFECTIVE_RESTART, crashes && m->crash_recovers) |
           kind_if(EFFECTIVE_PAUSE, m->tolerates_pause) | kind_if(EFFECTIVE_PARTITION, m->tolerates_partition) |
           kind_if(EFFECTIVE_LOSS, m->tolerates_loss) | kind_if(EFFECTIVE_DELAY, !m->synchrony) |
           kind_if(EFFECTIVE_REORDER, m->tolerates_reorder) | kind_if(EFFECTIVE_DUPLICATE, m->tolerates_duplicates) |
           kind_if(EFFECTIVE_CORRUPT, m->tolerates_corruption) |
           kind_if(EFFECTIVE_SKEW, m->tolerates_skew || (m->states_drift && m->drift_ppm > 0));
}

static bool nodes_talk(struct runner *r) {
    for (uint16_t node = 1; node <= (uint16_t)r->cluster->config.options.nodes; node++) {
        struct host_counts counts = cluster_view(r->cluster, node).counts;
        if (counts.bytes_sent > counts.bytes_aside) return true;
    }
    return false;
}

static bool generates_crashes(const struct runner *r) {
    const struct runtime_config *c = &r->cluster->config;
    const struct fault_model *m = c->protocol->model;
    const char *option = spec_get(&r->spec, m->crashes); /* a synchronous protocol's bound is an option */
    if (c->options.disk == DISK_MEMORY || protocol_is_program(c->protocol)) return false;
    return c->protocol->user ? model_crashing(m, (uint16_t)c->options.nodes) > 0 : !option || strcmp(option, "0") != 0;
}

static uint32_t occasions_of(struct runner *r, uint64_t messages) {
    const struct runtime_config *c = &r->cluster->config;
    const struct rpc_options *workload = runtime_workload(c);
    if ((workload && *workload->nemesis) || protocol_server(c->protocol) || c->options.nodes < 2) return 0;
    bool may_fail = c->protocol->model->never_fail.count < c->options.nodes, crashes = may_fail && generates_crashes(r);
    bool talk = nodes_talk(r), busy = talk && messages >= FEW_MESSAGES;
    return kind_if(EFFECTIVE_CRASH, crashes) | kind_if(EFFECTIVE_RESTART, crashes) |
           kind_if(EFFECTIVE_PAUSE, may_fail) | kind_if(EFFECTIVE_PARTITION, talk) | kind_if(EFFECTIVE_LOSS, busy) |
           kind_if(EFFECTIVE_DELAY, busy) | kind_if(EFFECTIVE_REORDER, busy) | kind_if(EFFECTIVE_DUPLICATE, busy) |
           kind_if(EFFECTIVE_CORRUPT, talk && messages >= FEW_TO_CORRUPT) | kind_if(EFFECTIVE_SKEW, true);
}

void fault_kinds_look(struct runner *r) {
    struct runtime_counts counts;
    if (r->result.fault_kinds.known) return;
    r->cluster->class->counts(r->cluster->runtime, &counts);
    r->result.fault_kinds = (struct run_faults){true, counts.effective, occasions_of(r, counts.delivered)};
}
