/* The replicated state that a shard has beside its state machine: its slots, the locks of transactions, and the
 * sessions of clients. A node uses it only through this interface.
 *
 * An instance of a cluster without shards has no such state. The functions that say so accept NULL for that case. */
#pragma once

#include "machine/machine.h"
#include "node/shard/layout.h"
#include "protocol/acts.h"
#include "protocol/protocol.h"

struct shard_state;

struct shard_state_config {
    uint16_t group;
    const struct machine_class *machine;
    void *machine_state; /* borrowed: it outlives the shard state */
    uint64_t bugs;       /* protocol/shard_bugs.h */
    struct acts *acts;
};

struct shard_held {  /* what a replica holds, for reports */
    uint64_t locked; /* keys that transactions have locked */
    uint64_t begun;  /* transactions that this shard coordinates */
    struct slot_held {
        struct shard_slot where;
        uint64_t served;      /* 1 or 0 */
        uint64_t keys, bytes; /* bytes of keys and values */
    } slots[KEY_SLOTS];
};

/* The state before any slot has moved. NULL: the cluster has no shards. */
struct shard_state *shard_state_new(const struct shards *layout, const struct shard_state_config *config);
/* machine_state: the clone's own machine. The clone shares all data until either side changes. Accepts NULL. */
struct shard_state *shard_state_clone(const struct shard_state *s, void *machine_state);
void shard_state_free(struct shard_state *s); /* accepts NULL */
/* Folds the state into `hash`. Accepts NULL. */
uint64_t shard_state_fingerprint(const struct shard_state *s, uint64_t hash);

/* Appends the state to a snapshot. Accepts NULL. */
void shard_state_save(const struct shard_state *s, struct buffer *out);
/* Reads the state from the start of a snapshot, and leaves the rest in *snapshot. False: malformed. Accepts NULL. */
bool shard_state_restore(struct shard_state *s, struct bytes *snapshot);

/* A client opens a session. limit: how many sessions there may be from now on; 0: as before. Returns the lowest number
 * that a new command may have. */
uint64_t shard_state_open(struct shard_state *s, uint64_t limit);
/* Executes a client's command at most once, or names the group that serves its slot. */
qrt_status shard_state_apply(struct shard_state *s, const struct entry *entry, struct buffer *reply);
/* Answers a read of a key that is elsewhere or locked, and the reads that moves and transactions need. A stale read
 * ignores locks. False: the state machine must answer. */
bool shard_state_query(struct shard_state *s, struct bytes command, bool stale, struct buffer *reply,
                       qrt_status *status);
/* The first entry of a new leader is applied. Accepts NULL. */
void shard_state_new_leader(struct shard_state *s);

uint16_t shard_state_served(const struct shard_state *s);            /* the number of its slots; accepts NULL */
bool shard_state_serves(const struct shard_state *s, uint16_t slot); /* reads and writes; accepts NULL */
struct bytes shard_state_table(const struct shard_state *s);         /* a struct shard_slot for each slot */
void shard_state_describe(const struct shard_state *s, struct shard_held *zeroed);
