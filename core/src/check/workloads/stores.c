/* What the workloads of stores add to the checkers of linearizability and isolation. See workloads.h. */
#include "check/workloads/trial.h"

/* In a history without any success, the failures prove nothing: a store that refuses everything would pass. */
void workloads_observed(const struct history *h, struct history *to) {
    size_t outcomes[4];
    history_outcomes(h, outcomes);
    history_clone(to, h);
    for (size_t i = 0; i < to->count && outcomes[HISTORY_OK]; i++) {
        struct history_operation *op = &to->operations[i];
        bool cas = op->function == HISTORY_CAS, absent = op->status == QRT_ENOTFOUND && (cas || is_reading(op));
        if (op->outcome == HISTORY_FAILED && (absent || (cas && op->status == QRT_ECAS))) op->outcome = HISTORY_OK;
    }
}

static bool is_read_action(const struct edn_form *function) {
    return form_names(function, "r") || form_names(function, "read");
}

/* Whether a read of the transaction has more than the initial value and the transaction's own writes. */
static bool sees_another(struct bytes transaction, const char *initial) {
    struct edn_reader actions = history_actions(transaction);
    struct catalog keys = {0}, own = {0}, values = {0};
    struct edn_form three[3], part;
    bool sees = false;
    while (!sees && history_action_next(&actions, three)) {
        uint32_t key = catalog_number(&keys, three[1].text);
        if (!is_read_action(&three[0])) {
            catalog_pair(&own, key, catalog_number(&values, three[2].text));
            continue;
        }
        if (three[2].kind == EDN_NIL || (initial && bytes_equal(three[2].text, bytes_text(initial)))) continue;
        size_t known = own.ends.count; /* a pair that gets a new number is no write of its own */
        if (three[2].kind != EDN_SEQUENCE) catalog_pair(&own, key, catalog_number(&values, three[2].text));
        for (struct edn_reader r = parts_of(&three[2]); own.ends.count == known && parts_next(&r, &part);)
            catalog_pair(&own, key, catalog_number(&values, part.text));
        sees = own.ends.count > known;
    }
    catalog_free(&keys);
    catalog_free(&own);
    catalog_free(&values);
    return sees;
}

const char *workloads_unproven(const struct history *h, const char *initial) {
    bool writes = false, succeeded = false, refused = false;
    for (const struct history_operation *op = h->operations; op && op < h->operations + h->count; op++) {
        succeeded = succeeded || op->outcome == HISTORY_OK;
        refused = refused || op->status == QRT_ENOTFOUND || op->status == QRT_ECAS;
        if (op->function != HISTORY_TRANSACTION) continue;
        if (op->outcome == HISTORY_OK && sees_another(history_told(op), initial)) return NULL;
        struct edn_reader actions = history_actions(op->value);
        for (struct edn_form three[3]; !writes && history_action_next(&actions, three);)
            writes = !is_read_action(&three[0]);
    }
    if (!succeeded) return refused ? "no operation succeeded, and errors alone show nothing" : NULL;
    return writes ? "no read saw a write of another transaction, so nothing shows that the writes are kept" : NULL;
}
