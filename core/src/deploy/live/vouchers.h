/* Stops a founder that was formatted again, and has founded a second cluster with a file that names no added member.
 *
 * Such a founder refuses the added members' keys, and a stranger must not be able to stop it. So each founder gives each
 * added member a voucher: the number with which it has founded the cluster, sealed with its own secret key, and a key
 * that admits its holder for nothing but showing a voucher. The member keeps it in its folder, and shows it while the
 * founder listens but does not answer as one of its cluster. A removed member has only vouchers for the right number.
 *
 * Seal and key also depend on the cluster's name, so a rebuilt or restored cluster ignores the old members. */
#pragma once

#include "deploy/live/node.h"

void vouchers_new(struct live *l, const char *folder); /* before the node listens */
void vouchers_free(struct deploy *h);
/* Adds a voucher for that number to an answer, if this node is a founder and the asking place has an added member. */
void vouchers_give(const struct live *l, uint16_t place, uint64_t number, json_t *answer);
void vouchers_hear(struct live *l, uint16_t place, const json_t *answer); /* of a peer in this node's cluster */
void vouchers_tick(struct live *l);
/* The number in a voucher that a member shows; 0: this node has not sealed it. */
uint64_t vouchers_number(const struct live *l, const json_t *asked);
