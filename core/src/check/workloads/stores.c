/* The workloads of stores, which other checkers judge: lin-kv by check/linear/, transactions by check/transactions/. */
#include "check/linear/linear.h"
#include "check/transactions/transactions.h"
#include "check/workloads/trial.h"

#include "base/interrupt.h"

#define SLICE_NS 20000000

/* In a history without any success, the failures prove nothing: a store that refuses everything would pass. */
void workloads_observed(const struct history *h, struct history *to) {
    size_t outcomes[4];
    history_outcomes(h, outcomes);
    history_clone(to, h);
    for (size_t i = 0; i < to->count && outcomes[HISTORY_OK]; i++) {
        struct history_operation *op = &to->operations[i];
        bool cas = op->function == HISTORY_CAS, absent = op->status == QRT_ENOTFOUND && (cas || is_reading(op));
        if (op->outcome == HISTORY_FAILED && (absent || (cas && op->status == QRT_ECAS))) op->outcome = HISTORY_OK;
        if (op->outcome == HISTORY_OK && op->status == QRT_OK && is_reading(op) && !op->result.data)
            op->status = QRT_ENOTFOUND;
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
        size_t known = own.count; /* a pair that gets a new number is no write of its own */
        if (three[2].kind != EDN_SEQUENCE) catalog_pair(&own, key, catalog_number(&values, three[2].text));
        for (struct edn_reader r = parts_of(&three[2]); own.count == known && parts_next(&r, &part);)
            catalog_pair(&own, key, catalog_number(&values, part.text));
        sees = own.count > known;
    }
    catalog_free(&keys);
    catalog_free(&own);
    catalog_free(&values);
    return sees;
}

const char *workloads_unproven(const struct history *h, const char *initial) {
    bool writes = false, succeeded = false, refused = false;
    for (const struct history_operation *op = h->operations; op < h->operations + h->count; op++) {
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

qrt_status lin_kv_judge(struct trial *t) {
    const struct workloads_options *o = t->options;
    struct linear_options options = {
        .model = LINEAR_CAS_REGISTER, .seconds = o->seconds, .memory = o->memory, .wants_answers = true};
    struct history observed;
    options.any = o->initial && !strcmp(o->initial, "any");
    if (o->initial && !options.any) options.initial = bytes_text(o->initial);
    workloads_observed(t->history, &observed);
    struct linear *l = linear_new(&observed, &options);
    bool done = false;
    while (!done && !interrupt_seen()) done = linear_step(l, SLICE_NS);
    const struct linear_result *r = done ? linear_result(l) : NULL;
    if (r) {
        t->decided = r->judged > 0;
        t->result->judged = r->judged;
        text_format(t->result->evidence, sizeof t->result->evidence, "%s", r->evidence);
        const char *why = workloads_unproven(t->history, o->initial);
        if (why || r->verdict == VERDICT_UNKNOWN) buffer_printf(&t->unknown, "%s", why ? why : r->explanation);
        if (r->verdict == VERDICT_VIOLATED && trial_finds(t, "not-linearizable", r->key))
            trial_tell(t, r->bad, NO_OPERATION, "%s", r->explanation);
    }
    linear_free(l);
    history_free(&observed);
    return done ? QRT_OK : QRT_MORE;
}

static qrt_status transactions_judge(struct trial *t, bool registers) {
    const struct workloads_options *o = t->options;
    struct transactions_options options = {registers, STRICT_SERIALIZABLE, o->initial ? o->initial : "nil"};
    struct transactions_result r;
    struct buffer text = {0};
    const char *remark;
    qrt_status status = o->isolation ? isolation_find(o->isolation, &options.isolation, &remark, t->error) : QRT_OK;
    if (status == QRT_OK) status = transactions_check(t->history, &options, &r, t->error);
    if (status != QRT_OK) return status;
    t->decided = r.judged > 0;
    t->result->judged = r.judged;
    transactions_print_evidence(t->history, &r, &text);
    text_format(t->result->evidence, sizeof t->result->evidence, "%s", buffer_text(&text));
    buffer_clear(&text);
    transactions_print(t->history, &r, &text);
    const char *why = r.verdict == VERDICT_OK ? workloads_unproven(t->history, o->initial) : NULL;
    if (why) buffer_printf(&t->unknown, "%s", why);
    if (r.count && trial_finds(t, anomaly_name(r.cases->anomaly), (struct bytes){0}))
        trial_tell(t, r.cases->operations[0], r.cases->count > 1 ? r.cases->operations[1] : NO_OPERATION, "%s",
                   buffer_text(&text));
    else
        buffer_printf(r.verdict == VERDICT_UNKNOWN ? &t->unknown : &t->remark, "%s", buffer_text(&text));
    buffer_free(&text);
    transactions_free(&r);
    return QRT_OK;
}

qrt_status list_append_judge(struct trial *t) {
    return transactions_judge(t, false);
}

qrt_status rw_register_judge(struct trial *t) {
    return transactions_judge(t, true);
}
