/* Transactions of clients: where they can run, and whether they were isolated. The check of isolation levels judges
 * all operations together, since linearizability is judged key by key. */
#include "cluster/cluster.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "check/transactions/search.h"
#include "check/transactions/transactions.h"
#include "client/roles/txn_workload.h"
#include "cluster/json/evidence.h"
#include "history/edn.h"
#include "node/holdings.h"

#define ISOLATION_SAYS "transactions and single operations take effect one after another, in the order of real time"
#define BANK_SAYS "every read of all accounts of a bank has the same total"

qrt_status cluster_transacts(struct cluster *c, int64_t retry_ns, struct error *e) {
    const char *machine = c->config.machine->name;
    if (!c->config.shards.count)
        return error_set(e, QRT_EUNSUPPORTED,
                         "transactions of clients need a cluster with shards: use shards=1 or more");
    if (strcmp(machine, "kv")) return error_set(e, QRT_EUNSUPPORTED, "machine=%s has no transactions: use kv", machine);
    if (c->swept || c->config.shards.count == 1) return QRT_OK; /* within one shard nothing stays open */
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

static bool uses_lists(const struct history_operation *op) {
    struct edn_reader r = history_actions(op->outcome == HISTORY_OK ? op->result : op->value);
    struct edn_form action[3];
    while (op->function == HISTORY_TRANSACTION && history_action_next(&r, action))
        if (edn_is(&action[0], ":append") || action[2].kind == EDN_SEQUENCE) return true;
    return false;
}

/* The operations on lists, or the others. They share no key, so each part is judged by itself. Operations keep their
 * numbers. False: none of the part has ended ok. */
static bool take_part(const struct history *h, bool lists, struct history *part) {
    bool answered = false;
    history_clone(part, h);
    for (size_t i = 0; i < part->count; i++) {
        struct history_operation *op = &part->operations[i];
        if (uses_lists(op) == lists) {
            answered = answered || op->outcome == HISTORY_OK;
            continue;
        }
        op->function = HISTORY_TRANSACTION;
        op->outcome = HISTORY_FAILED;
        op->value = op->result = bytes_text("[]");
    }
    return answered;
}

/* False: reads do not show which write they have seen, and p says why. */
static bool judge_by_dependencies(const struct history *h, bool lists, struct isolated *p) {
    struct transactions_options options = {.registers = !lists, .isolation = STRICT_SERIALIZABLE};
    struct transactions_result r = {0};
    struct history all;
    struct error e = {0};
    struct buffer told = {0};
    qrt_status status = history_as_transactions(h, &all, &e);
    if (!status) status = transactions_check(&all, &options, &r, &e);
    if (!status && r.verdict != VERDICT_OK) transactions_print(&all, &r, &told);
    p->verdict = status ? VERDICT_UNKNOWN : r.verdict;
    text_format(p->text, sizeof p->text, "%s",
                status == QRT_MORE ? "the check was interrupted"
                : status           ? e.text
                                   : buffer_text(&told));
    char *cut = told.size >= sizeof p->text ? strrchr(p->text, '\n') : NULL; /* after the last whole line */
    if (cut) text_format(cut, sizeof p->text - (size_t)(cut - p->text), " ...");
    for (size_t i = 0; r.count && i < r.cases[0].count; i++) {
        size_t one = r.cases[0].operations[i];
        bool later = h->operations[p->operation].outcome != HISTORY_OK ||
                     h->operations[one].return_order > h->operations[p->operation].return_order;
        if (!i || (h->operations[one].outcome == HISTORY_OK && later)) p->operation = one;
    }
    transactions_free(&r);
    buffer_free(&told);
    history_free(&all);
    return status == QRT_OK || status == QRT_MORE;
}

static void judge_by_search(const struct history *h, struct isolated *p) {
    struct buffer name = {0};
    p->verdict = transactions_search(h, &p->operation);
    if (p->verdict == VERDICT_OK) *p->text = 0;
    if (p->verdict == VERDICT_UNKNOWN)
        text_format(
            p->text, sizeof p->text,
            "the search for an order ended before it had one: too many operations overlap, or have an unknown "
            "outcome. Write a new value each time, and use only get, put, cas and transactions: that needs no search");
    if (p->verdict != VERDICT_VIOLATED) return;
    linear_name(h, p->operation, &name);
    text_format(p->text, sizeof p->text, "no order of the operations explains this one: %s", buffer_text(&name));
    buffer_free(&name);
}

static void judge_order(struct cluster *c, struct isolated *p) {
    bool inherited = c->class->inherited && c->class->inherited(c->runtime); /* keys had values from the beginning */
    *p = (struct isolated){STRICT_SERIALIZABILITY, ISOLATION_SAYS, VERDICT_UNKNOWN,
                           .text = "no operation ended ok, so there is nothing to judge"};
    for (int lists = 0; lists < 2; lists++) {
        struct history part;
        bool answered = take_part(cluster_history(c), lists, &part);
        if (answered && !judge_by_dependencies(&part, lists, p) && !lists && !inherited) judge_by_search(&part, p);
        history_free(&part);
        if (answered && p->verdict != VERDICT_OK) return;
    }
}

size_t cluster_isolated(struct cluster *c, struct isolated out[2]) {
    struct audits a = txn_workload_audits(cluster_history(c));
    struct buffer name = {0};
    judge_order(c, &out[0]);
    out[0].evidence = history_evidence(cluster_history(c), out[0].verdict);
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
