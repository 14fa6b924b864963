/* The restart of a node: its store is opened, and the store's contents decide how the node starts. */
#pragma once

#include "protocol/protocol.h"
#include "store/store.h"

/* Whether a node can fetch damaged data from its peers. */
bool opening_repairs(const struct protocol *protocol, uint16_t members);
/* Takes the disk, also when it fails. how: qrt_start. Damage is repaired from peers if there are peers and the
 * protocol tolerates a lost disk. Otherwise the result is QRT_ECORRUPT; the error names the record and says why it
 * is not repaired. */
qrt_status opening_store(struct store **out, struct disk *disk, struct store_identity id,
                         const struct protocol *protocol, uint16_t members, uint8_t *how, struct error *e);
/* Finds out beforehand whether opening_store would refuse the disk, and writes nothing. Takes the disk. */
qrt_status opening_check(struct disk *disk, struct store_identity id, const struct protocol *protocol, uint16_t members,
                         struct error *e);
