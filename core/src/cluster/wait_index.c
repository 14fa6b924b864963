/* See wait_index.h. */
#include "cluster/wait_index.h"

/* False: no node has answered yet. */
static bool learn_life(struct cluster *c) {
    for (uint16_t i = 1; c->remote && !c->knows_life && i <= c->config.options.nodes; i++) {
        struct node_view v = cluster_view(c, i);
        c->knows_life = v.up;
        if (v.up) c->life = v.life;
    }
    return !c->remote || c->knows_life;
}

uint64_t wait_index_to_log(struct cluster *c, uint64_t since) {
    return learn_life(c) && since > c->life ? since - c->life : 0;
}

uint64_t wait_index_to_user(struct cluster *c, uint64_t log_index) {
    learn_life(c);
    return log_index ? log_index + c->life : 0;
}
