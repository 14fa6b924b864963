/* See judge.h. */
#include "check/histories/judge.h"

#include <stdlib.h>

#include "base/hash.h"
#include "base/interrupt.h"
#include "base/unicode.h"
#include "check/histories/models.h"
#include "check/linear/model.h"
#include "check/transactions/store.h"
#include "check/workloads/trial.h"
#include "record/history/callers.h"
#include "record/history/scans.h"

void judgement_free(struct judgement *j) {
    verdicts_free(&j->verdicts);
    workloads_free(&j->result);
    linear_free(j->linear);
    history_free(&j->observed);
    transactions_free(&j->transactions);
    *j = (struct judgement){0};
}

void judgement_set(struct judgement *j, enum verdict verdict, size_t bad, size_t judged, const char *text) {
    struct workloads_result *r = &j->result;
    free(r->text);
    r->text = mem_string(text);
    r->verdict = verdict;
    r->idle = false;
    r->bad = bad;
    r->judged = judged;
}

void judgement_doubt(struct judgement *j, const struct history *h, const char *initial) {
    const struct workloads_result *r = &j->result;
    if (!j->workload || r->verdict == VERDICT_VIOLATED) return;
    const char *why = workloads_unproven(h, initial);
    if (!why && !r->judged && r->verdict == VERDICT_OK) why = "no answer tells anything, so there is nothing to judge";
    if (!why) return;
    bool idle = r->idle || r->verdict == VERDICT_OK;
    judgement_set(j, VERDICT_UNKNOWN, SIZE_MAX, r->judged, why);
    j->result.idle = idle;
    j->remark = NULL;
}

qrt_status clients_required(const struct history *h, const char *what, struct error *e) {
    for (size_t i = 0; h->names.count && i < h->count; i++)
        if (caller_is_unnamed(h, h->operations[i].process))
            return error_set(e, QRT_EPARSE,
                             "line %u: this operation has no client, and %s checks the order of each client. Say who "
                             "asked in a column named client",
                             h->operations[i].line, what);
    return QRT_OK;
}

static qrt_status workload_check(const struct history *h, const struct model_choice *c, struct judgement *j,
                                 struct error *e) {
    const struct history_model *m = j->model;
    struct workloads_options options = {m->name, c->initial, c->seconds, c->memory, .settles = c->workload};
    for (size_t i = 0; i < h->count; i++) {
        uint8_t function = h->operations[i].function;
        if (m->functions >> function & 1) continue;
        const char *other = model_fitting(h);
        char why[100];
        text_format(why, sizeof why, "it has no %s%s%s", history_function_name(function), other ? "; try " : "",
                    other ? other : "");
        return trial_refuse(&(struct trial){h, &options, .error = e}, i, why);
    }
    qrt_status status = choice_allows(c, h, WORKLOADS_COPIES, NULL, e);
    if (status == QRT_OK && m->traits & BY_CLIENT) status = clients_required(h, m->name, e);
    return status ? status : workloads_check(h, &m->rule, &options, &j->result, e);
}

/* A scan only reads, so a model of single keys can take it for a read that has failed. */
qrt_status by_workload(const struct history *h, const struct model_choice *c, struct judgement *j, struct error *e) {
    size_t scans = 0;
    for (size_t i = 0; i < h->count && j->model->traits & BY_CLIENT; i++) scans += scan_is_recorded(&h->operations[i]);
    if (!scans) return workload_check(h, c, j, e);
    history_clone(&j->observed, h);
    for (struct history_operation *op = j->observed.operations; op < j->observed.operations + h->count; op++)
        if (scan_is_recorded(op)) op->function = HISTORY_GET, op->outcome = HISTORY_FAILED;
    qrt_status status = workload_check(&j->observed, c, j, e);
    size_t at = strlen(j->result.evidence);
    text_fit(j->result.evidence + at, sizeof j->result.evidence - at, "; not checked: %s",
             evidence_words((struct evidence){scans, "scan(s)"}).text);
    return status;
}

/* ---- the row ---- */

/* NULL: the choice names no model. */
static const struct history_model *model_chosen(const struct history *h, const struct model_choice *c) {
    const struct history_model *m = model_named(c->model), *own = c->workload ? model_named(c->workload) : NULL;
    bool kv = !strcmp(c->model, "kv"),
         values = m && m->linear && m->linear != LINEAR_COUNTER && m->linear != LINEAR_LOCK;
    /* kv and cas-register are the defaults of the front ends. All models of values would overlook what the errors of
     * lin-kv say. */
    if (c->workload && values && (kv || m->linear == LINEAR_CAS_REGISTER || (own && own->linear))) return own;
    if (kv && !c->isolation && !c->initial && history_first_spanning(h)) return model_named(STRICT_SERIALIZABILITY);
    if (kv && !c->isolation && !c->initial && first_transaction(h) && (c->of_cluster || store_recognises(h)))
        return model_named(STRICT_SERIALIZABILITY);
    return m && m->traits & UNNAMED && !(m->checker == by_own_model && c->own) ? NULL : m;
}

static qrt_status options_fit(const struct history_model *m, const struct model_choice *c, struct error *e) {
    if (c->isolation && !(m->traits & LEVELS))
        return error_set(e, QRT_EINVAL,
                         "the model %s has no isolation levels: they are for transactions, which list-append and "
                         "rw-register check",
                         m->name);
    if (c->initial && !(m->traits & INITIAL))
        return error_set(e, QRT_EINVAL, "the model %s has no initial value; leave it out", m->name);
    return QRT_OK;
}

static uint64_t choice_hash(const struct model_choice *c) {
    uint64_t hash = hash_bytes(&c->seconds, sizeof c->seconds, c->memory);
    const char *texts[] = {c->model, c->isolation, c->initial};
    for (size_t i = 0; i < 3; i++) hash = hash_bytes(texts[i], texts[i] ? strlen(texts[i]) + 1 : 0, hash);
    return hash;
}

/* A dropped write may explain any read, and a dropped read may have been wrong. */
static void doubt_dropped(const struct history *h, struct judgement *j) {
    char why[200];
    text_format(why, sizeof why,
                "the connection has dropped its first %llu operation(s), and the later ones cannot be checked without "
                "them: connect with history=\"all\"",
                (unsigned long long)h->dropped.count);
    judgement_set(j, VERDICT_UNKNOWN, SIZE_MAX, 0, why);
}

/* False: the model can follow all operations, or refuses them by itself. */
static bool doubt_spanning(const struct history *h, struct judgement *j) {
    const struct history_operation *op = j->model->checker == by_store ? NULL : history_first_spanning(h);
    char why[200];
    if (!op) return false;
    text_format(why, sizeof why, "operation %zu is a %s, which only the model kv can check, and only without `initial`",
                (size_t)(op - h->operations), history_function_name(op->function));
    judgement_set(j, VERDICT_UNKNOWN, SIZE_MAX, 0, why);
    return true;
}

/* sliced: the caller can act on Ctrl-C. */
static qrt_status checker_run(const struct history *h, const struct model_choice *c, struct judgement *j, bool sliced,
                              struct error *e) {
    if (sliced) interrupt_watch();
    qrt_status status = j->model->checker(h, c, j, e);
    if (sliced) interrupt_leave();
    if (status == QRT_MORE && !sliced)
        judgement_set(j, VERDICT_UNKNOWN, SIZE_MAX, 0, "the check was interrupted");
    else if (status < QRT_OK && status != QRT_ENOMEM && c->of_cluster)
        judgement_set(j, VERDICT_UNKNOWN, SIZE_MAX, 0, e->text);
    else
        return status;
    *e = (struct error){0};
    return QRT_OK;
}

/* ---- the properties ---- */

static uint32_t stale_reads_answered(const struct history *h) {
    uint32_t count = 0;
    for (size_t i = 0; i < h->count; i++)
        count += h->operations[i].outcome == HISTORY_OK && model_unjudged(&h->operations[i]) == UNJUDGED_STALE;
    return count;
}

static bool none_succeeded(const struct history *h) {
    for (size_t i = 0; i < h->count; i++)
        if (h->operations[i].outcome == HISTORY_OK) return false;
    return !h->dropped.count;
}

static void property_add(const struct history *h, const struct judgement *j, struct verdicts *all) {
    const struct history_model *m = j->model;
    const struct workloads_result *r = &j->result;
    bool own = m->checker == by_own_model;
    struct property p = {.name = m->linear || own ? "linearizability" : m->name,
                         .says = m->says,
                         .event = UINT64_MAX,
                         .evidence = evidence_of_operations(r->judged),
                         .operation = r->bad,
                         .judge = j->workload || own ? BY_WORKLOAD : BY_HISTORY};
    if (j->unit) p.evidence.unit = j->unit;
    property_set(&p, r->verdict, r->verdict == VERDICT_OK ? "" : r->text);
    if (m->checker == by_store && !h->dropped.count) store_tell(h, &j->transactions, &p);
    if (p.verdict == VERDICT_UNKNOWN && (r->idle || none_succeeded(h))) p.evidence.lacks = SOME_OPERATION;
    if (m->linear || m->checker == by_store) {
        p.evidence.stale = m->traits & ALL_READS ? 0 : stale_reads_answered(h);
        p.evidence.scans = m->linear && !j->scans_checked ? (uint32_t)history_scans(h) : 0;
    }
    if (p.operation < h->count) {
        const struct history_operation *op = &h->operations[p.operation];
        p.time = history_ended(op);
        if (m->traits & FRESH && op->process < QRT_CLIENT) p.node = (uint16_t)(QRT_CLIENT + op->process);
    }
    verdicts_put(all, &p);
}

static void judge_beside(const struct history *h, bool inherited, struct verdicts *all) {
    const struct history_model *m;
    for (size_t i = 0; (m = model_at(i)); i++) {
        if (!(m->traits & BESIDE) || (inherited && m->traits & FRESH)) continue;
        struct judgement beside = {.model = m};
        m->checker(h, NULL, &beside, NULL);
        if (beside.result.judged) property_add(h, &beside, all);
        judgement_free(&beside);
    }
}

qrt_status history_judge(const struct history *h, const struct model_choice *c, struct judgement *j, int64_t slice_ns,
                         struct error *e) {
    if (c && !(j->searching && j->asked == choice_hash(c))) {
        const struct history_model *m = model_chosen(h, c);
        judgement_free(j);
        if (!m) return model_missing(c->model, e);
        if (c->inherited && m->traits & FRESH) return QRT_OK;
        j->model = m;
        j->workload = m->traits & WORKLOAD ? m->name : NULL;
        j->asked = choice_hash(c);
        j->of_cluster = c->of_cluster;
        qrt_status status = options_fit(m, c, e);
        if (status == QRT_OK && h->dropped.count)
            doubt_dropped(h, j);
        else if (status == QRT_OK && !doubt_spanning(h, j))
            status = checker_run(h, c, j, slice_ns > 0, e);
        if (status != QRT_OK) return status;
    }
    if (j->searching && !linear_step(j->linear, slice_ns ? slice_ns : INT64_MAX)) return QRT_MORE;
    if (j->searching) judgement_take_order(h, j);
    property_add(h, j, &j->verdicts);
    if (j->workload)
        workloads_availability(h, &j->result);
    else if (j->of_cluster && !h->dropped.count)
        judge_beside(h, c && c->inherited, &j->verdicts);
    return QRT_OK;
}
