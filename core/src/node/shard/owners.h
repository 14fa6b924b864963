/* Which shard has each slot when a cluster begins: the option `placement`. */
#pragma once

#include <stdint.h>

#define OWNERS_PLACEMENTS "modulo|ring|jump|maglev|rendezvous"
const char *owners_name(uint8_t placement); /* by its position in that list */

/* The shards of all KEY_SLOTS slots, by that placement; NULL for modulo, which needs no table. Each table is
 * made once and stays for the life of the process, so that nodes, clients and their clones can share it. */
const uint8_t *owners_of(uint8_t placement, uint16_t shards);
