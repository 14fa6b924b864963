/* The fields of a shard's state, for the files that implement state.h: slots.c, locks.c and sessions.c. */
#pragma once

#include "base/blob.h"
#include "machine/tree.h"
#include "node/shard/state.h"
#include "protocol/shard_bugs.h"

struct key_locks {
    /* key -> u64 index of the entry, the holder's id, u8 enum transaction_step_kind, the value to be written */
    struct tree locked;
    /* id of a transaction that this shard coordinates -> u64 index of the entry, and the decision */
    struct tree begun;
};

struct session_expiry { /* see sessions.h */
    uint64_t floor;
    uint64_t limit; /* of sessions; 0: no entry has set it, and no session expires */
};

struct shard_state {
    struct shard_state_config config;
    struct blob *slots; /* a struct shard_slot for each slot; copied on write */
    uint16_t served;    /* the number of slots that are here */
    struct key_locks locks;
    struct tree sessions; /* client -> its last command and answer */
    struct session_expiry expiry;
};

/* The keys and values of the state machine. *counter: NULL if the machine has no counter. */
static inline struct tree *shard_pairs(const struct shard_state *s, uint64_t **counter) {
    return s->config.machine->pairs(s->config.machine_state, counter);
}

/* Whether a known bug is switched on, and acts now. */
static inline bool shard_errs(const struct shard_state *s, enum shard_bug bug) {
    return errs(s->config.bugs, bug, s->config.acts);
}
