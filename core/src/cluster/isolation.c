/* Transactions of clients: where they can run, and whether they were isolated. The check of isolation levels judges
 * all operations together, since linearizability is judged key by key. */
#include "cluster/cluster.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "check/transactions/store.h"
#include "client/roles/txn_workload.h"
#include "node/holdings.h"

#define ISOLATION_SAYS "transactions and single operations take effect one after another, in the order of real time"
#define BANK_SAYS "every read of all accounts of a bank has the same total"

qrt_status cluster_transacts(struct cluster *c, int64_t retry_ns, struct error *e) {
    if (cluster_refuses(c, FEATURE_TRANSACTIONS, e)) return e->status;
    if (c->swept || c->config.shards.count == 1) return QRT_OK;                /* within one shard nothing stays open */
    if (c->class->inherited && c->class->inherited(c->runtime)) return QRT_OK; /* its runtime has started one */
    c->swept = c->class->client(c->runtime, &(struct client_job){.kind = JOB_SWEEP, .retry_ns = retry_ns}) != 0;
    return QRT_OK;
}

bool cluster_transacted(const struct cluster *c) {
    const struct history *h = cluster_history(c);
    for (size_t i = 0; i < h->count && c->config.shards.count; i++)
        if (h->operations[i].function == HISTORY_TRANSACTION) return true;
    return false;
}

bool cluster_unfinished(struct cluster *c, char *out, size_t size) {
    for (uint16_t g = 1; g <= c->config.shards.count; g++) {
        struct shard_held *held = cluster_shard_held(c, g);
        bool open = held && (held->locked || held->begun);
        if (open)
            text_format(out, size, "shard %u still has locked keys (%" PRIu64 ") or open transactions (%" PRIu64 ")", g,
                        held->locked, held->begun);
        free(held);
        if (open) return true;
    }
    return false;
}

/* ---- verdicts ---- */

/* The operation of a finding that was answered last. */
static size_t operation_last(const struct history *h, const struct anomaly_case *finding) {
    size_t last = finding->operations[0];
    for (size_t i = 1; i < finding->count; i++) {
        const struct history_operation *one = &h->operations[finding->operations[i]], *known = &h->operations[last];
        if (one->outcome == HISTORY_OK && (known->outcome != HISTORY_OK || one->return_order > known->return_order))
            last = finding->operations[i];
    }
    return last;
}

static void judge_order(struct cluster *c, struct isolated *p) {
    bool inherited = c->class->inherited && c->class->inherited(c->runtime); /* keys had values from the beginning */
    const struct history *h = cluster_history(c);
    struct transactions_result r;
    struct buffer told = {0};
    *p = (struct isolated){STRICT_SERIALIZABILITY, ISOLATION_SAYS, VERDICT_UNKNOWN, .text = "the check was interrupted",
                           .evidence = evidence_of_operations(0)};
    if (store_check(h, inherited, &r) != QRT_OK) return;
    p->verdict = r.verdict;
    p->evidence = evidence_of_operations(r.judged);
    if (r.verdict == VERDICT_OK && !r.exact) p->evidence.unit = "operation(s), by cycles alone";
    if (r.count) p->operation = operation_last(h, r.cases);
    if (r.count && r.cases->anomaly == ANOMALY_NO_ORDER && r.cases->count == 1) {
        buffer_printf(&told, "%s: ", r.cases->reasons[0]);
        linear_name(h, p->operation, &told);
    } else if (r.verdict != VERDICT_OK) {
        transactions_print(h, &r, &told);
    }
    text_format(p->text, sizeof p->text, "%s", buffer_text(&told));
    char *cut = told.size >= sizeof p->text ? strrchr(p->text, '\n') : NULL; /* after the last whole line */
    if (cut) text_format(cut, sizeof p->text - (size_t)(cut - p->text), " ...");
    transactions_free(&r);
    buffer_free(&told);
}

size_t cluster_isolated(struct cluster *c, struct isolated out[2]) {
    struct audits a = txn_workload_audits(cluster_history(c));
    struct buffer name = {0};
    judge_order(c, &out[0]);
    if (!a.count) return 1;
    out[1] = (struct isolated){BANK_TOTAL, BANK_SAYS, a.wrong == SIZE_MAX ? VERDICT_OK : VERDICT_VIOLATED, a.wrong, ""};
    out[1].evidence = (struct evidence){a.count, "read(s) of all accounts"};
    if (a.wrong == SIZE_MAX) return 2;
    linear_name(cluster_history(c), a.wrong, &name);
    text_format(out[1].text, sizeof out[1].text, "the accounts add up to %" PRId64 ", not %" PRId64 ": %s", a.found,
                a.expected, buffer_text(&name));
    buffer_free(&name);
    return 2;
}
