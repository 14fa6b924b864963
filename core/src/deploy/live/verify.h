/* Detects diverged replicas. Once a second, in the answers of join.h, nodes exchange digests of their state at log
 * indices that all of them record. A node that the majority contradicts stops taking part. Its process keeps running,
 * and reports why. */
#pragma once

#include "deploy/live/node.h"
#include "node/digest.h"
#include "node/lineage.h"

struct verify;

/* Returns NULL, which disables these checks, if the protocol does not promise identical replicas. */
struct verify *verify_new(const struct live *l);
void verify_free(struct deploy *h);
void verify_read(const json_t *answer, struct digests *out); /* zeroed if the answer has none of this version */

/* ---- the main thread ---- */

void verify_say(const struct live *l, json_t *answer);
void verify_hear(struct live *l, uint16_t node, const json_t *answer);
/* Answers a client with current digests. Fails with QRT_ECORRUPT if they differ from those last heard from a peer. */
void verify_answer(struct live *l, json_t *answer, struct error *e);
void verify_show(const struct live *l, struct node_view *v);

/* Loads the folder's lineage (node/lineage.h) before the host starts. last: the log's last index; the disk may have
 * lost later entries. */
void verify_load(const struct live *l, const char *folder, uint64_t last);
/* Saves the lineage once a second, and at once when lineage_news changes, because a copy of the cluster may run on its
 * own only briefly. */
void verify_save(const struct live *l);
void verify_say_lineage(const struct live *l, json_t *o);
void verify_lineage(const struct live *l, struct lineage *out); /* zeroed if replicas are not compared */
void verify_stop(struct live *l, const char *why); /* the node never takes part with this directory again */

/* ---- the node's thread ---- */

void verify_begin(struct live_node *n); /* before its host starts */
int64_t verify_tick(struct actor *a);   /* returns when to call it next */
