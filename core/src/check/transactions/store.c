/* See store.h. */
#include "check/transactions/store.h"

#include "base/catalog.h"
#include "base/interrupt.h"
#include "base/stopwatch.h"
#include "base/unicode.h"
#include "check/transactions/search.h"
#include "record/history/edn.h"

static bool uses_lists(const struct history_operation *op) {
    if (op->function != HISTORY_TRANSACTION) return false;
    struct edn_reader r = history_actions(history_told(op));
    struct edn_form action[3];
    while (history_action_next(&r, action))
        if (edn_is(&action[0], ":append") || action[2].kind == EDN_SEQUENCE) return true;
    return false;
}

static bool is_text(const struct edn_form *form) {
    return form->kind == EDN_STRING || form->kind == EDN_HEX;
}

bool store_knows_transaction(const struct history_operation *op) {
    struct bytes text = history_told(op);
    struct edn_reader r = history_actions(text);
    struct edn_form action[3], rest;
    if (op->flags & HISTORY_UNINVOKED || !text.size || text.data[0] != '[') return false;
    for (struct edn_reader ahead = r; edn_next(&ahead, &rest, NULL) == QRT_OK && rest.kind != EDN_END;) {
        if (!history_action_next(&r, action) || !is_text(&action[1])) return false;
        bool reads = edn_is(&action[0], ":r"), writes = edn_is(&action[0], ":w") || edn_is(&action[0], ":append");
        if (!reads && !writes && !edn_is(&action[0], ":d")) return false;
        if (!is_text(&action[2]) && (writes || (is_there(&action[2]) && action[2].kind != EDN_SEQUENCE))) return false;
    }
    return op->outcome != HISTORY_OK || op->result.data;
}

bool store_recognises(const struct history *h) {
    bool registers = false;
    for (size_t i = 0; i < h->count; i++) {
        const struct history_operation *op = &h->operations[i];
        bool single = op->function <= HISTORY_CAS && !(op->flags & ~HISTORY_STALE);
        if (op->function == HISTORY_TRANSACTION ? !store_knows_transaction(op) || op->flags & HISTORY_AFTER : !single)
            return false;
        registers = registers || (op->outcome == HISTORY_OK && !uses_lists(op));
    }
    return registers;
}

static void list_keys_find(const struct history *h, struct catalog *keys) {
    struct edn_form action[3];
    for (const struct history_operation *op = h->operations; op && op < h->operations + h->count; op++) {
        if (op->outcome == HISTORY_FAILED || !uses_lists(op)) continue;
        for (struct edn_reader r = history_actions(history_told(op)); history_action_next(&r, action);)
            catalog_number(keys, action[1].text);
    }
}

/* If a key is used as a list and as a register, the note that says so; otherwise NULL. The caller frees it. */
static char *shared_key_note(const struct history *h) {
    struct catalog keys = {0};
    struct buffer text = {0}, note = {0};
    struct edn_form action[3];
    list_keys_find(h, &keys);
    for (size_t i = 0; i < h->count && keys.ends.count && !note.size; i++) {
        const struct history_operation *op = &h->operations[i];
        if (op->outcome == HISTORY_FAILED || op->flags & HISTORY_STALE || uses_lists(op)) continue;
        buffer_clear(&text);
        history_print_transaction(op, &text);
        struct edn_reader r = history_actions(bytes_of(text.data, text.size));
        while (!note.size && history_action_next(&r, action)) {
            bool counts = op->outcome == HISTORY_OK || !edn_is(&action[0], ":r");
            if (!counts || catalog_find(&keys, action[1].text) == NO_TEXT) continue;
            buffer_printf(&note, "the key ");
            unicode_brief(&note, action[1].text, 40, 0);
            buffer_printf(&note, " is used as a list and as a single value, which cannot be checked; use other keys");
        }
    }
    catalog_free(&keys);
    buffer_free(&text);
    return note.size ? buffer_text(&note) : NULL;
}

/* The operations on lists, or the others. Operations keep their numbers. False if none of them has ended ok. */
static bool part_take(const struct history *h, bool lists, struct history *part) {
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

void store_violate(struct transactions_result *out, size_t operation, const char *why) {
    char *reason = mem_string(why);
    struct anomaly_case one = {
        ANOMALY_NO_ORDER, STRICT_SERIALIZABLE, mem_copy(&operation, sizeof operation), mem_copy(&reason, sizeof reason),
        .count = 1,       .reason_count = 1};
    out->verdict = VERDICT_VIOLATED;
    out->cases = mem_copy(&one, sizeof one);
    out->count = 1;
    out->violated = STRICT_SERIALIZABLE;
}

static void search_judge(const struct history *part, struct transactions_result *out) {
    struct searched found = transactions_search(part);
    *out = (struct transactions_result){found.verdict, .judged = found.operations, .keys = found.keys, .exact = true};
    if (found.verdict == VERDICT_UNKNOWN)
        out->note = mem_string(
            "the search for an order ended before it had one: too many operations overlap, or have an unknown "
            "outcome. Write a new value each time, and use only get, put, cas and transactions: that needs no search");
    if (found.verdict == VERDICT_VIOLATED)
        store_violate(out, found.unfit, "no order of the operations explains this one");
}

static void part_judge(const struct history *part, bool lists, bool inherited, struct transactions_result *out) {
    struct transactions_options options = {!lists, STRICT_SERIALIZABLE, !inherited ? "nil" : lists ? "any" : NULL};
    struct history all;
    struct error e = {0};
    qrt_status status = history_as_transactions(part, &all, &e);
    if (status == QRT_OK) status = transactions_check(&all, &options, out, &e);
    history_free(&all);
    if (status == QRT_OK || status == QRT_MORE) return;
    if (!lists && !inherited) /* reads do not show which write they have seen */
        search_judge(part, out);
    else
        *out = (struct transactions_result){VERDICT_UNKNOWN, .note = mem_string(e.text)};
}

/* Keeps the worse verdict, and adds up what was judged. Frees `part`. */
static void result_merge(struct transactions_result *all, struct transactions_result *part) {
    size_t judged = all->judged + part->judged, keys = all->keys + part->keys;
    bool worse = part->verdict != VERDICT_OK && part->verdict != all->verdict;
    if (worse || (all->verdict == VERDICT_OK && all->exact)) {
        transactions_free(all);
        *all = *part;
    } else {
        transactions_free(part);
    }
    all->judged = judged;
    all->keys = keys;
}

qrt_status store_check(const struct history *h, bool inherited, struct transactions_result *out) {
    int64_t start = stopwatch_ns();
    bool answered = false;
    *out = (struct transactions_result){VERDICT_UNKNOWN, .note = shared_key_note(h)};
    if (out->note) return QRT_OK;
    *out = (struct transactions_result){VERDICT_OK, .exact = true};
    for (int lists = 0; lists < 2 && out->verdict != VERDICT_VIOLATED; lists++) {
        struct history part;
        struct transactions_result result = {0};
        if (part_take(h, lists, &part)) {
            answered = true;
            part_judge(&part, lists, inherited, &result);
            result_merge(out, &result);
        }
        history_free(&part);
    }
    if (!answered)
        *out = (struct transactions_result){VERDICT_UNKNOWN,
                                            .note = mem_string("no operation ended ok, so there is nothing to judge")};
    out->seconds = (double)(stopwatch_ns() - start) / 1e9;
    if (!interrupt_seen()) return QRT_OK;
    transactions_free(out);
    return QRT_MORE;
}
