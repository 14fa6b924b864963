/* Detects diverged replicas. Once a second, in the answers of join.h, nodes exchange digests of their state at log
 * indices that all of them record. A node that the majority contradicts stops taking part. Its process keeps running,
 * and reports why. If only its user's machine has differed, it may return with other code.
 *
 * It is then on probation, until its replay gives the majority's digest, or a peer's later snapshot has replaced its
 * state. Its own snapshot may have the wrong data, although that is older than the digest.
 *
 * Invariants of probation
 *  1. The node keeps its state to itself: it answers no client, gives no backup, sends no snapshot, and tells no
 *     digest, which could outvote a correct node. In a protocol with snapshots, it does not lead.
 *  2. It follows and votes as usual, because its log is sound, and may be the only copy of an entry that is up.
 *  3. Probation ends only on evidence that a restart would give again.
 *
 * A node with a user's machine sends ["digests-2", [...]] before each answer.
 *
 * A field that exists on only one node is compared only if it holds plain data. */
#pragma once

#include "deploy/live/node.h"
#include "node/audit/digest.h"
#include "node/audit/lineage.h"

struct verify;

bool verify_compares(const struct runtime_config *c); /* the protocol promises identical replicas */
struct verify *verify_new(const struct live *l);      /* NULL, which disables these checks, if it does not */
void verify_free(struct deploy *h);

/* ---- the main thread ---- */

void verify_say(struct live *l, const struct request *question, json_t *answer);
void verify_hear_fields(struct live *l, uint16_t node, const json_t *message);
void verify_hear(struct live *l, uint16_t node, const json_t *answer);
/* Answers a client with current digests. Fails with QRT_ECORRUPT if they differ from those last heard from a peer.
 * wanted: see full_digest.h; may be 0. */
void verify_answer(struct live *l, uint64_t wanted, json_t *answer, struct error *e);
/* Fails with QRT_EDOWN if the majority has contradicted the node's data, so that no client may get it. */
qrt_status verify_may_share(const struct live *l, struct error *e);
void verify_show(const struct live *l, struct node_view *v);

/* Loads the folder's lineage (node/audit/lineage.h) before the host starts. last: the log's last index; the disk may have
 * lost later entries. */
void verify_load(struct live *l, const char *folder, uint64_t last);
/* Saves the lineage once a second, and at once when lineage_news changes, because a copy of the cluster may run on its
 * own only briefly. */
void verify_save(const struct live *l);
/* Keeps a running peer's lineage, in case this node gets a snapshot from it. NULL: forgets it. */
void verify_hear_lineage(const struct live *l, uint16_t peer, const struct lineage *theirs);
void verify_say_lineage(const struct live *l, json_t *o);
void verify_lineage(const struct live *l, struct lineage *out); /* zeroed if replicas are not compared */
void verify_stop(struct live *l, const char *why); /* the node never takes part with this directory again */

/* For a user's machine: see audit.h. */
void verify_audit(struct live *l);   /* at each tick */
void verify_refresh(struct live *l); /* the same with a new digest */
/* Begins a stop: stores the digest, and says whether no command was applied since the node's snapshot. */
bool verify_is_idle(struct live *l);
/* If one was: why the stop must take no snapshot, or NULL. It reads the whole state, and the snapshot reuses that. */
const char *verify_objection(struct live *l);
bool verify_skips(const struct live *l); /* its data is too large to be compared without a request */
bool verify_replay_differed(const struct live *l);
bool verify_may_return(const struct live *l); /* it was contradicted, and the replay of its log decides again */

/* ---- the node's thread ---- */

void verify_begin(struct live_node *n); /* before its host starts */
int64_t verify_tick(struct actor *a);   /* returns when to call it next */
