/* Admission control between a standalone node's clients and its host. It runs on the node's thread.
 *
 * A request reaches the host under an alias (deploy/aliases.h), unless it is
 *  - a copy of a request that the host is working on. The copy is dropped, so resends add no load.
 *  - a copy of a request without a session that the host has answered. It gets that answer again.
 *  - one too many for a table. It is refused with QRT_EFULL, which makes clients pause and retry. */
#pragma once

#include "deploy/live/node.h"

void admission_begin(struct live *l);
/* Rewrites the request's frame for the host, in place. False: the host must not get it. */
bool admission_take(struct live_node *n, const struct connection_to *c, struct arrival *in, uint8_t *frame);
/* Refuses a request without giving it an alias. */
void admission_refuse(struct actor *a, const struct connection_to *c, const struct message *asked, qrt_status status,
                      const char *why);
/* Callbacks of struct hosting. */
void admission_replied(struct actor *a, struct bytes frame);
void admission_reply(struct actor *a, const struct envelope *head, const uint8_t *frame, uint32_t size);
