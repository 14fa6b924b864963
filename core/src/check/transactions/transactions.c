/* See transactions.h. */
#include "check/transactions/transactions.h"

#include <stdlib.h>

#include "base/interrupt.h"
#include "base/stopwatch.h"
#include "check/transactions/found.h"

static const struct {
    const char *name;
    enum isolation level;
} anomalies[] = {
#define ANOMALY(kind, text, level) [ANOMALY_##kind] = {text, level},
    ANOMALIES(ANOMALY)
#undef ANOMALY
};

const char *anomaly_name(enum anomaly anomaly) {
    return anomalies[anomaly].name;
}

enum isolation anomaly_level(enum anomaly anomaly) {
    return anomalies[anomaly].level;
}

/* ---- what a history cannot show ---- */

/* The strongest level up to the wanted one that the history has the facts for. If it is weaker, `why` says why. */
static enum isolation level_possible(const struct transactions *t, enum isolation wanted, struct buffer *why) {
    enum isolation level = wanted;
    for (uint32_t i = 0; i < t->count && isolation_order(level) == BY_REAL_TIME; i++) {
        if (!(operation_of(t, i)->flags & HISTORY_UNINVOKED) || !t->items[i].committed) continue;
        level = isolation_with(level, BY_SESSION);
        transaction_place(t, i, why);
        buffer_printf(why,
                      ": this transaction has no invocation, so real time cannot be checked. Record invocations, "
                      "or ask for %s\n",
                      isolation_name(level));
    }
    uint32_t overlap = isolation_order(level) == BY_SESSION ? sessions_overlap(t) : NONE;
    if (overlap == NONE) return level;
    level = isolation_with(level, UNORDERED);
    transaction_place(t, overlap, why);
    buffer_printf(why,
                  ": this transaction began before its client's last one had ended, so sessions cannot be checked. "
                  "Give each session a client of its own, or ask for %s\n",
                  isolation_name(level));
    return level;
}

/* ---- the steps of a check ---- */

static void graph_make(struct transactions *t, enum isolation level, struct graph *g, struct found *f) {
    enum isolation_order order = isolation_order(level);
    *g = (struct graph){.transactions = (uint32_t)t->count};
    (t->registers ? registers_judge : lists_judge)(t, g, f);
    if (t->registers && isolation_base(level) >= SNAPSHOT_ISOLATION) orders_infer(t, g, order);
    if (order == BY_SESSION) graph_add_sessions(g, t);
    if (order == BY_REAL_TIME) graph_add_time(g, t);
    graph_finish(g);
}

static bool is_violated(const struct found *f, enum isolation level) {
    for (enum anomaly i = 0; i < ANOMALY_NO_ORDER; i++)
        if (f->counts[i] && isolation_implies(level, anomaly_level(i))) return true;
    return false;
}

/* Whether a history without anomalies and cycles always has the level. Below snapshot isolation any order of the
 * transactions that the graph allows is an order of versions. The same holds for a serial order of lists, where only
 * appends that no transaction read are free. */
static bool cycles_decide(const struct transactions *t, enum isolation level) {
    enum isolation base = isolation_base(level);
    return base < SNAPSHOT_ISOLATION || (base == SERIALIZABLE && !t->registers);
}

/* Searches for an order where cycles leave the level open. After a violation it tries the weaker levels too, to name
 * the weakest. Unknown: the verdict rests on cycles alone. */
static enum verdict orders_search(const struct transactions *t, const struct graph *g, enum isolation level,
                                  struct found *f) {
    static const enum isolation weaker[] = {SNAPSHOT_ISOLATION, SERIALIZABLE, SESSION_SNAPSHOT_ISOLATION};
    enum verdict verdict = VERDICT_VIOLATED;
    if (!is_violated(f, level)) verdict = cycles_decide(t, level) ? VERDICT_OK : groups_search(t, g, level, f);
    for (size_t i = 0; i < sizeof weaker / sizeof *weaker && verdict == VERDICT_VIOLATED; i++) {
        enum isolation one = weaker[i];
        bool in_graph = isolation_order(one) == UNORDERED || isolation_order(one) == isolation_order(level);
        if (one == level || !in_graph || !isolation_implies(level, one)) continue;
        if (is_violated(f, one)) break;
        if (!cycles_decide(t, one) && groups_search(t, g, one, f) == VERDICT_VIOLATED) break;
    }
    return verdict;
}

static void evidence_count(const struct transactions *t, struct transactions_result *out) {
    bool *used = mem_zero(t->keys.count, sizeof *used);
    for (uint32_t i = 0; i < t->count; i++) {
        if (!t->items[i].committed) continue;
        out->judged += actions_end(t, i) > t->items[i].first;
        for (uint32_t k = t->items[i].first; k < actions_end(t, i); k++) used[t->actions.at[k].key] = true;
    }
    for (size_t i = 0; i < t->keys.count; i++) out->keys += used[i];
    free(used);
}

/* Gives the verdict of a history in which nothing is violated. unjudged: why its level was lowered, if it was. */
static void unviolated_tell(const struct transactions *t, const struct found *f, struct buffer *unjudged,
                            struct transactions_result *out, struct buffer *note) {
    bool answered = false;
    for (size_t i = 0; i < t->count; i++) answered = answered || t->items[i].outcome == HISTORY_OK;
    out->verdict = answered && !unjudged->size && !f->unfinished ? VERDICT_OK : VERDICT_UNKNOWN;
    if (!answered)
        buffer_printf(note, "no transaction ended ok, so there is nothing to judge\n");
    else if (unjudged->size)
        buffer_printf(note, "%s", buffer_text(unjudged));
    else if (f->unfinished)
        buffer_printf(note, "the search for cycles reached its limit of work; check a shorter part of the history\n");
    else if (!out->exact)
        buffer_printf(note,
                      "no cycle was found, but the search for an order reached its limit of work; check a history "
                      "with fewer clients or operations\n");
}

static void judge(struct transactions *t, const struct transactions_options *options, struct found *f,
                  struct transactions_result *out) {
    struct buffer unjudged = {0}, note = {0};
    struct graph g;
    enum isolation level = level_possible(t, options->isolation, &unjudged);
    graph_make(t, level, &g, f);
    cycles_find(&g, level, f);
    out->exact = interrupt_seen() || f->unfinished || orders_search(t, &g, level, f) != VERDICT_UNKNOWN;
    graph_free(&g);
    evidence_count(t, out);
    found_tell(t, f, level, out);
    out->verdict = VERDICT_VIOLATED;
    if (!out->count) unviolated_tell(t, f, &unjudged, out, &note);
    if (!options->initial) initial_tell(t, &note);
    if (note.size) note.size--; /* the last line break */
    out->note = note.data ? buffer_text(&note) : NULL;
    buffer_free(&unjudged);
}

qrt_status transactions_check(const struct history *h, const struct transactions_options *options,
                              struct transactions_result *out, struct error *e) {
    int64_t start = stopwatch_ns();
    struct transactions t;
    struct found found = {0};
    *out = (struct transactions_result){0};
    qrt_status status = transactions_read(&t, h, options->registers, e);
    if (status == QRT_OK) status = initial_judge(&t, options->initial, &found, e);
    if (status == QRT_OK) judge(&t, options, &found, out);
    if (status == QRT_OK && interrupt_seen()) {
        transactions_free(out);
        status = QRT_MORE;
    }
    out->seconds = (double)(stopwatch_ns() - start) / 1e9;
    found_free(&found);
    transactions_end(&t);
    return status;
}

void transactions_free(struct transactions_result *r) {
    for (size_t i = 0; i < r->count; i++) {
        for (size_t k = 0; k < r->cases[i].reason_count; k++) free(r->cases[i].reasons[k]);
        free(r->cases[i].reasons);
        free(r->cases[i].operations);
    }
    free(r->cases);
    free(r->note);
    *r = (struct transactions_result){0};
}
