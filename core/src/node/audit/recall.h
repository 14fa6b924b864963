/* Reads the term and the log from a node's store before the node starts, to compare them with what its peers
 * remember of it. */
#pragma once

#include "machine/machine.h"
#include "node/shard/layout.h"
#include "protocol/protocol.h"
#include "store/store.h"

struct recall {                 /* zeroed: nothing */
    uint64_t term, first, last; /* of the log */
    uint64_t last_term;         /* of the last entry */
    bool behind;                /* the node was catching up */
    /* A record that would end the catching up, and reset the log's membership. Empty: the protocol has no such
     * record, or it is not needed. */
    struct buffer pardon;
    uint16_t voters, voter[QUORUM_NODES_MAX]; /* the voters, if members have changed */
    uint64_t members;                         /* likewise the voters and learners; bit i - 1: node i */
    uint64_t *hashes;                         /* [i - first]: the prefix hash up to entry i */
};

/* config: the one that the instance will be created with. If it names a shard, only that shard is read. The store
 * must not be recovered yet. */
qrt_status recall_read(struct recall *r, struct store *s, const struct protocol *protocol,
                       const struct protocol_config *config, struct error *e);
void recall_free(struct recall *r);
/* The table of slots that a shard has after its whole log. s NULL: the log is empty. */
qrt_status recall_slots(struct store *s, const struct protocol *protocol, const struct protocol_config *config,
                        const struct shards *layout, const struct machine_class *machine,
                        struct shard_slot table[KEY_SLOTS], struct error *e);
/* Hands out the group's checkpoint and records, and then the records of its pardon. s NULL: the log is empty. */
qrt_status recall_copy(struct store *s, const struct protocol *protocol, const struct protocol_config *config,
                       const struct pardon *how, const struct store_visitor *to, struct error *e);
/* What is not known about a store. */
enum recall_doubt {
    RECALL_PROTOCOL = 1,
    RECALL_KIND = 2,    /* whether its machine is built in, or the user's own */
    RECALL_MACHINE = 4, /* the name of its machine */
};
/* Fails if the data shows that it is not of that protocol, or not of that machine with that limit of sessions. */
qrt_status recall_suits(struct store *s, const struct protocol *protocol, const struct protocol_config *config,
                        const struct machine_class *machine, uint32_t sessions, unsigned doubts, struct error *e);
/* Whether the store still has the term and the entry that a peer's proof records. */
bool recall_holds(const struct recall *r, const struct proof *p);
