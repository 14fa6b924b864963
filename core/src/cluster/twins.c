#include "cluster/twins.h"

#include "cluster/cluster.h"
#include "node/holdings.h"

static void end_twin(const struct cluster *c, uint64_t twin) {
    if (twin) c->config.protocol->user->end_twin(protocol_class(c->config.protocol), twin);
}

uint64_t twin_renew(struct cluster *c, uint16_t node, struct bytes saved, struct buffer *lacks) {
    const struct protocol_user *user = c->config.protocol->user;
    array_reach(&c->twins, node + 1U);
    end_twin(c, c->twins.at[node]);
    return c->twins.at[node] = user->twin(user->class, node, (uint16_t)c->config.options.nodes, saved, lacks);
}

qrt_status twin_fetch(struct cluster *c, uint16_t node, uint64_t *number, struct error *e) {
    scoped_buffer saved = {}, lacks = {};
    struct error refusal = {};
    *number = 0;
    if (cluster_holds(c, node, HOLD_STATE, (struct bytes){}, &saved, &refusal))
        return refusal.status == QRT_EDOWN ? QRT_OK : (*e = refusal).status;
    *number = twin_renew(c, node, bytes_of(saved.data, saved.size), &lacks);
    return *number ? QRT_OK : error_set(e, QRT_ESCRIPT, "n%u cannot be copied here: %s", node, buffer_text(&lacks));
}

void twins_free(struct cluster *c) {
    for (size_t i = 0; i < c->twins.count; i++) end_twin(c, c->twins.at[i]);
    array_free(&c->twins);
}
