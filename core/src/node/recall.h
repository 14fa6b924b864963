/* Reads the term and the log from a node's store before the node starts, to compare them with what its peers
 * remember of it. */
#pragma once

#include "machine/machine.h"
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
    uint64_t *hashes;                         /* [i - first]: the prefix hash up to entry i */
};

/* config: the one that the instance will be created with. The store must not be recovered yet. */
qrt_status recall_read(struct recall *r, struct store *s, const struct protocol *protocol,
                       const struct protocol_config *config, struct error *e);
void recall_free(struct recall *r);
/* Whether that machine, with that limit of sessions, can use the store: it must load the snapshot, and accept at
 * least one command if the log has any. */
qrt_status recall_suits(struct store *s, const struct protocol *protocol, const struct protocol_config *config,
                        const struct machine_class *machine, uint32_t sessions, struct error *e);
/* Whether the store still has the term and the entry that a peer's proof records. */
bool recall_holds(const struct recall *r, const struct proof *p);
