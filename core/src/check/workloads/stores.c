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
        if (r->verdict == VERDICT_UNKNOWN) buffer_printf(&t->unknown, "%s", r->explanation);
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
