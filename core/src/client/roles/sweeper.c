#include "client/roles/sweeper.h"

#include "protocol/message.h"
#include "shard/txn_commands.h"

void sweeper_workload(struct workload *w, uint16_t groups, int64_t retry_ns) {
    workload_standard(w, "kv");
    w->sweeps = true;
    w->clients = 1;
    w->retry_ns = retry_ns;
    w->timeout_ns = SWEEPER_ROUND * retry_ns;
    w->think_ns = SWEEPER_ROUND * retry_ns / groups + 1;
}

uint8_t sweeper_next(const struct tree *seen, uint16_t group, struct buffer *request) {
    struct txn_command o = {.kind = TRANSACTION_OVERDUE};
    struct bytes index;
    if (tree_get(seen, bytes_of(&group, sizeof group), &index)) memcpy(&o.number, index.data, sizeof o.number);
    txn_command_write(&o, request);
    return CLIENT_READ;
}

void sweeper_see(struct tree *seen, uint16_t group, uint64_t index) {
    tree_put(seen, bytes_of(&group, sizeof group), bytes_of(&index, sizeof index));
}
