/* Replicas that differ are noticed: nodes tell each other, once a second and with the answers of join.h, what they were at the places of
 * their logs that all note. Whom the majority contradicts stops; his process goes on, and says why. */
#pragma once

#include "deploy/live/node.h"

struct verify;

/* NULL where the protocol does not promise that replicas are alike: nothing of this is done then. */
struct verify *verify_new(const struct live *l);
void verify_free(struct deploy *h);

/* ---- the main thread ---- */

void verify_say(const struct live *l, json_t *answer);
void verify_hear(struct live *l, uint16_t node, const json_t *answer);
void verify_show(const struct live *l, struct node_view *v);

/* What its folder has applied (node/lineage.h), before its host starts. last: of its log, which a disk may have lost a part of. */
void verify_load(const struct live *l, const char *folder, uint64_t last);
/* Once a second; and at once when there are news, as a copy of the cluster may run on its own for a moment only. */
void verify_save(const struct live *l);
void verify_say_lineage(const struct live *l, json_t *o);
uint64_t verify_parts(const struct live *l,
                      const json_t *o); /* the entry from which on the speaker's is another's; 0: none */

/* ---- the node's thread ---- */

void verify_begin(struct live_node *n); /* before its host starts */
int64_t verify_tick(struct actor *a);   /* when it wants to be called again */
