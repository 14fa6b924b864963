/* Commands that a user's state machine cannot execute: it raised an error, or took too long.
 *
 * Every replica executes the same command and gets the same error, after every restart. So the log must decide what
 * happens to the command. Until then the machine is halted, while its node keeps running the protocol:
 *
 *   index   41 42 43 44 45 46
 *           ok ok  X .. .. S(43)   X raises: the state after 42 is rebuilt from the latest snapshot and the log;
 *                  |       |       effects that need the machine wait in order
 *                  +<------+       S, an ENTRY_SKIP, is committed: 43 gets the text of S as its answer; 44 runs
 *
 * Invariants
 *  1. A command is skipped if a later committed entry says so, and for no other reason. All committed entries are
 *     scanned for skips before any of them is executed: after a restart, the command is not tried again.
 *  2. A replica that has executed a command, and learns later that it is skipped, rebuilds its state without it.
 *  3. A snapshot of an index after the command has it skipped. One that is being saved when the skip arrives is replaced;
 *     one that is durable by then ends the node. Both leave the disk if the log can take their place.
 *  4. Followers answer no linearizable reads: the decision to skip asks only the leaders what they have answered.
 *  5. Each snapshot has a mark that lists the skips which it has obeyed, so 3 also holds for a node that loads it. The
 *     mark has the snapshot's index, an index after which the list is complete, and the skipped commands. A node that
 *     cannot tell whether its snapshot has a skipped command goes on, and says so.
 *
 * The runtime proposes the skip (deploy/live/skips.h). In an instance without a struct skipping, such an error ends
 * the node. */
#pragma once

#include "base/array.h"
#include "node/host.h"

struct skip {
    uint64_t command, entry; /* indices; entry is 0 if only a snapshot's mark has told of the skip */
    bool obeyed;             /* it was not executed here */
};

struct skipping {
    uint64_t halted;   /* the command that failed here; 0: none */
    char why[480];     /* the error's text */
    uint64_t answered; /* the last entry for which this node answered a client */
    ARRAY(struct effect) waiting;
    struct buffer meta;         /* of the waiting checkpoint: there is at most one */
    ARRAY(struct skip) skips;   /* the skips that the log has had since `begun` */
    struct blob *base;          /* the latest snapshot; NULL: no snapshot yet */
    uint64_t base_index, begun; /* begun: of the entries after it, this node knows which its state has skipped */
    uint64_t doubted;           /* a skipped command that the state may have; 0: none */
    bool remaking;              /* the state is being rebuilt: a command that fails now ends the node */
    bool migrated;              /* a checkpoint is due, because later versions cannot repeat a migration */
    /* Of a node that its peers have contradicted: their digest, until its replay has given that too, or a peer's later
     * snapshot is durable. Meanwhile it answers no client; see also protocol_config.contradicted. */
    const struct digest *owed;
    bool refuted; /* the replay has given another digest: the machine executes nothing more, and the node will stop */
};

static inline bool skipping_owes_digest(const struct host *h) {
    return h->instances->skipping && h->instances->skipping->owed;
}

void skipping_clear(struct skipping *s);
void skipping_free(struct skipping **s);
/* A snapshot of that index is durable, or (began) has just become the machine's state. */
void skipping_based(struct instance *in, struct blob *snapshot, uint64_t index, bool began);
/* in->addresses for a snapshot of the state, which is that of this index. The caller owns the reference. */
struct blob *skipping_mark(const struct instance *in, uint64_t index);
/* Reads which commands the committed entries skip. */
void skipping_read(struct instance *in, uint64_t from, uint64_t to);
/* Writes the reply for a skipped command. False: the command is not skipped. */
bool skipping_skips(struct instance *in, uint64_t command, struct buffer *reply);
/* True: the machine is halted, and the effect was queued. If the effect commits the skip, the machine resumes. */
bool skipping_defers(struct host *h, struct instance *in, const struct effect *e, struct bytes data);
/* Halts the machine at a command that failed. The command and the entries up to `to` wait. */
void skipping_halt(struct host *h, struct instance *in, uint64_t command, uint64_t to);
/* An ENTRY_SKIP is applied. False: the node ends. */
bool skipping_decided(struct host *h, struct instance *in, const struct entry *entry);
