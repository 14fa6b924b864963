/* The tickets that a node gives its proposals. They are the same numbers as in a simulated cluster (node/service.c),
 * because a user's protocol sees them:
 *
 *   ticket   generation of the slot << 32 | slot + 1
 *
 * A proposal takes the slot that was freed last, or else the lowest unused slot. A slot's generation rises with each
 * answer and each crash. The struct has no padding, so its bytes can be compared. */
#pragma once

#include "tools/explore/model/nodes.h"

#define TICKETS_NONE UINT32_MAX

struct ticket_table {
    uint8_t slots[EXPLORE_PROPOSALS_MAX];       /* first the open ones; then the free ones, in the order of their use */
    uint8_t generations[EXPLORE_PROPOSALS_MAX]; /* by slot */
    uint8_t proposals[EXPLORE_PROPOSALS_MAX];   /* by slot; 0 if it is free */
    uint8_t open;                               /* proposals without an answer */
    bool used;                                  /* a cluster creates the table for a node's first proposal */
};

void ticket_table_init(struct ticket_table *t);
/* Returns the ticket. */
uint64_t ticket_table_open(struct ticket_table *t, uint32_t proposal);
/* Returns the ticket's proposal; TICKETS_NONE: the ticket is not open. reuse: the generation does not rise. */
uint32_t ticket_table_close(struct ticket_table *t, uint64_t ticket, bool reuse);
void ticket_table_crash(struct ticket_table *t);
