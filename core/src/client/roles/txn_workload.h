/* Workloads of transactions, as Jepsen has them.
 *
 *   bank          A client reads two accounts, and then moves money between them if both still have that balance. Or it reads all
 *                 accounts, and their total must never change.
 *   list-append   A client reads some lists and appends to some. Every element is new, so reads show the order of the appends.
 *
 * A transaction is drawn as an order of shard/txn_commands.h, which shard/txn_client.h carries out. */
#pragma once

#include "client/workload.h"
#include "history/history.h"

#define TXN_WORKLOAD_ACCOUNTS_MAX 1000

struct txn_workload { /* what a client lends for a draw */
    const struct workload *workload;
    struct random *random;
    uint16_t client;
    uint64_t begun;    /* its operations so far */
    uint64_t *written; /* its values so far */
    struct tree *seen; /* the accounts that its next transfer is between, with their values */
};

/* Returns the kind of the request: enum client_operation. */
uint8_t txn_workload_draw(const struct txn_workload *t, struct buffer *request);
/* The transaction was committed, and has read that. */
void txn_workload_see(const struct workload *w, struct tree *seen, struct bytes request, struct bytes answer);
/* The key of that number, also of workloads without transactions. There are more lists than `keys`: full ones are left. */
struct bytes txn_workload_key(const struct workload *w, uint64_t number, char room[48]);

struct audits {
    size_t count; /* committed reads of all accounts of a bank */
    size_t wrong; /* the first operation that has read another total; SIZE_MAX: none has */
    int64_t found, expected;
};
struct audits txn_workload_audits(const struct history *h);
