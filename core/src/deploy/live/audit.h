/* Tells the operator what a user's machine may lose, in the log and in the status. None of this stops a node.
 *
 * A node stores its latest digest in the file `digest`, once a second and when it stops. After a restart, the replay of
 * the log must give that digest again. If the machine has its own restore(), the file also has loose hashes of its
 * fields, which a snapshot and the replay after it must give again.
 *
 * Invariants
 *  1. The stored digest stays until a replay has given it, or a snapshot has replaced its entry.
 *  2. Until then, and while the node differs from a peer, a stop takes no snapshot. So the old code can still replay
 *     the log.
 *
 * Only the main thread uses a struct audit, except in audit_log_replay.
 *
 * A missing or damaged `digest` skips the check. */
#pragma once

#include "deploy/live/node.h"

enum replay { REPLAY_SETTLED, REPLAY_AWAITED, REPLAY_DIFFERS };

struct audit {
    struct live *live;
    const char *folder;
    struct digest stored;
    struct digest loose, loose_at_start; /* stored too */
    bool of_majority;                    /* the stored digest is that of the peers which have contradicted this node */
    enum replay replay;
    uint16_t differs_from;                         /* the place of the peer of NODE_OTHER_VALUES */
    char notices[NODE_CONDITIONS][ERROR_TEXT_MAX]; /* the details of those that it has found; "": not found */
};

void audit_begin(struct audit *a, struct live *l, const char *folder); /* folder: kept */
void audit_store(struct audit *a, const struct digest *d, bool of_majority);
/* The node's thread logs a changed replay at once, because clients already get its data. copy: from audit_begin. */
void audit_log_replay(struct audit *copy, const struct own_digests *own);
/* own: the node's digests as they were when it had applied that index. saved: the index of its snapshot. */
void audit_look(struct audit *a, const struct own_digests *own, uint64_t applied, uint64_t saved);
void audit_compare(struct audit *a, const struct own_digests *own, const struct digests *peers, uint16_t last);
void audit_show(const struct audit *a, struct node_view *v);
/* Why a snapshot could lose what a replay of the log would keep; NULL: it cannot. room: for the words. */
const char *audit_objection(const struct audit *a, uint64_t saved, char room[ERROR_TEXT_MAX]);
