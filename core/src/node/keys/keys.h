/* Entries that change several keys of the key-value store, and what follows from the change of any key. See keys.c.
 * The functions that take an instance need waits_served. */
#pragma once

#include "machine/lock_table.h"
#include "node/host.h"

/* The level that a store needs for this write. Below it, the machine refuses the bytes. */
enum kv_level keys_level(struct bytes command);
static inline bool keys_is_plain(struct bytes command) { /* a quick test for the commands of command.h */
    return __builtin_expect(command.size && command.data[0] <= COMMAND_PROPOSE, 1);
}

/* Executes a command of the level KV_MANY_KEYS into in->reply. */
qrt_status keys_execute(struct host *h, struct instance *in, const struct entry *entry);
/* Answers a confirmed read into *status and in->reply. False: it is no transaction. */
bool keys_answer(struct host *h, struct instance *in, struct bytes request, qrt_status *status);
/* The machine has executed that entry without an error. */
void keys_applied(struct host *h, struct instance *in, const struct entry *entry);
/* Deletes the keys of a lock that the entry of that index ends. */
void keys_lock_ends(struct host *h, struct instance *in, uint64_t token, bool expired, uint64_t index);
