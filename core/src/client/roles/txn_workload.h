/* The role of a client that draws transactions, after Jepsen's workloads.
 *
 *   bank          A client reads two accounts, and then moves money between them if both still have that balance. Or it reads all
 *                 accounts, and their total must never change.
 *   list-append   A client reads some lists and appends to some. Every element is new, so reads show the order of the appends.
 *
 * A transaction is drawn as a command of node/shard/txn_commands.h, and node/shard/txn_client.h executes it. */
#pragma once

#include "client/workload.h"

#define TXN_WORKLOAD_ACCOUNTS_MAX 1000

/* The key with that number, also for workloads without transactions. There are more lists than `keys`, because clients
 * leave long lists for new ones. */
struct bytes txn_workload_key(const struct workload *w, uint64_t number, char room[48]);
