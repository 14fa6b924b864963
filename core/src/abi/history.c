/* Histories and their check across the ABI. */
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "abi/cluster.h"
#include "base/interrupt.h"
#include "check/transactions/store.h"
#include "cluster/json/values.h"
#include "cluster/json/workloads.h"
#include "cluster/rpc.h"
#include "cluster/versioned.h"
#include "plot/plot.h"
#include "view/anomaly.h"

#define PRINT_COPIES 3 /* a buffer that has doubled, for lines that are longer than their operations */

struct qrt_history {
    struct handle handle;
    struct history history;
    struct linear *linear;
    struct history observed; /* what `linear` judges, if the model is lin-kv; else it has no operations */
    const char *workload;    /* the model of the check under way, if another checker judges that workload */
    qrt_verdict verdict;     /* of the last complete check */
    const char *versioned;   /* the protocol's name, if the history is of a versioned store */
    char *initial;
    struct buffer text, report;
    /* The named workload that made the history, and its isolation levels; "": no workload made it. */
    char own[RPC_LIST_MAX], levels[2 * RPC_LIST_MAX];
};

/* A text begins with one of these if it names its workload. The name follows, and after a space the levels. */
static const char OWN_EDN[] = "; workload: ", OWN_JSON[] = "{\"workload\": \"";

static void own_take(qrt_history *h, const struct rpc_options *o) {
    if (!o || o->workload == RPC_MODEL) return;
    text_format(h->own, sizeof h->own, "%s", rpc_workload_name(o->workload));
    if (o->workload == RPC_LIST_APPEND || o->workload == RPC_RW_REGISTER)
        text_format(h->levels, sizeof h->levels, "%s", o->consistency_models);
}

static void own_read(qrt_history *h, const char *text, size_t size) {
    char line[sizeof OWN_JSON + sizeof h->own + sizeof h->levels] = "";
    if (size) memcpy(line, text, size < sizeof line ? size : sizeof line - 1);
    const char *mark = *line == ';' ? OWN_EDN : OWN_JSON;
    if (strncmp(line, mark, strlen(mark))) return;
    char *name = line + strlen(mark);
    name[strcspn(name, "\"\r\n")] = 0;
    char *levels = name + strcspn(name, " ");
    if (*levels) *levels++ = 0;
    if (!workloads_has(name)) return;
    text_format(h->own, sizeof h->own, "%s", name);
    text_format(h->levels, sizeof h->levels, "%s", levels);
}

static void own_print(qrt_history *h, bool json) {
    if (*h->own)
        buffer_printf(&h->text, "%s%s%s%s%s", json ? OWN_JSON : OWN_EDN, h->own, *h->levels ? " " : "", h->levels,
                      json ? "\"," : "\n");
    size_t start = h->text.size;
    (json ? history_print_json : history_print_edn)(&h->history, &h->text);
    if (json && start) h->text.data[start] = ' '; /* the object has begun already */
}

static void history_end(struct handle *handle) {
    qrt_history *h = (qrt_history *)handle;
    linear_free(h->linear);
    history_free(&h->history);
    history_free(&h->observed);
    buffer_free(&h->text);
    buffer_free(&h->report);
    free(h->initial);
}

QRT_API qrt_status qrt_cluster_history(qrt_cluster *c, qrt_history **out) {
    ENTER(c);
    if (!out) return handle_leave(&c->handle, error_set(&c->handle.error, QRT_EINVAL, "out must not be NULL"));
    static const uint8_t copies[MEMORY_PARTS] = {[MEMORY_HISTORY] = 1};
    if (memory_budget_allows(&c->cluster->budget, copies, "a copy of the history", &c->handle.error))
        return handle_leave(&c->handle, QRT_ENOMEM);
    *out = handle_new(sizeof **out, HANDLE_HISTORY, history_end);
    history_clone(&(*out)->history, cluster_history(c->cluster));
    own_take(*out, cluster_workload(c->cluster));
    if (c->cluster->config.protocol->versioned) (*out)->versioned = c->cluster->config.protocol->name;
    return handle_leave(&c->handle, QRT_OK);
}

QRT_API qrt_status qrt_history_parse(qrt_history **out, const char *text, size_t size) {
    struct error e = {0};
    if (!out || (size && !text)) return last_error_null("out and text");
    *out = NULL;
    if (size > UINT32_MAX)
        return last_error_format(QRT_ETOOLARGE, "a history holds at most 4 GiB, not %zu bytes", size);
    qrt_history *h = handle_new(sizeof *h, HANDLE_HISTORY, history_end);
    history_init(&h->history);
    if (history_parse(&h->history, bytes_of(text, size), &e)) {
        history_free(&h->history);
        free(h);
        return last_error_set(&e);
    }
    own_read(h, text, size);
    *out = h;
    return QRT_OK;
}

QRT_API void qrt_history_free(qrt_history **h) {
    if (h && *h && handle_free(&(*h)->handle, HANDLE_HISTORY)) *h = NULL;
}

QRT_API size_t qrt_history_count(const qrt_history *h) {
    return h && handle_open(&h->handle, HANDLE_HISTORY) ? h->history.count : 0;
}

/* copies: what the call needs, in sizes of the history. */
static qrt_status heed_memory(qrt_history *h, double copies, const char *what, uint64_t *room) {
    return memory_process_allows(copies * (double)history_memory(&h->history), what, room, &h->handle.error);
}

QRT_API const char *qrt_history_print(qrt_history *h, const char *format) {
    ENTER_OR_NULL(h);
    const char *text = NULL;
    if (heed_memory(h, PRINT_COPIES, "the text of this history", NULL)) return handle_text(&h->handle, NULL);
    buffer_clear(&h->text);
    if (format && (!strcmp(format, "edn") || !strcmp(format, "json")))
        own_print(h, *format == 'j'), text = buffer_text(&h->text);
    else
        error_set(&h->handle.error, QRT_EINVAL, "histories are printed as 'edn' or 'json', not '%s'",
                  format ? format : "");
    return handle_text(&h->handle, text);
}

QRT_API const char *qrt_history_summary(qrt_history *h) {
    ENTER_OR_NULL(h);
    return handle_text(&h->handle, dump_value(plot_summary(&h->history), &h->text, 15));
}

QRT_API const char *qrt_history_plot(qrt_history *h, int64_t from_ns, int64_t to_ns) {
    ENTER_OR_NULL(h);
    struct plot_source source = {.title = "", .history = &h->history};
    if (!h->history.nemesis_count)
        source.missing = "this history has no record of faults: a cluster and a saved run know theirs";
    return handle_text(&h->handle, abi_plot(&source, from_ns, to_ns, &h->text, &h->handle.error));
}

static json_t *number_value(bool there, uint64_t number) {
    return there ? json_integer((json_int_t)number) : json_null();
}

static void evidence_add(json_t *root, size_t judged, const char *evidence) {
    json_object_set_new(root, "judged", json_integer((json_int_t)judged));
    json_object_set_new(root, "evidence", json_string(evidence));
}

static const struct history *judged_history(const qrt_history *h) {
    return h->observed.count ? &h->observed : &h->history;
}

static void measures_add(json_t *root, const char *model, const struct workloads_result *r) {
    struct buffer text = {0};
    workloads_print_measures(r, &text);
    if (text.size) text.size--; /* the last line break */
    json_object_set_new(root, "model", json_string(model));
    json_object_set_new(root, "measures", workloads_measures_value(r));
    json_object_set_new(root, "measured", json_string(buffer_text(&text)));
    buffer_free(&text);
}

/* Ends the report of linearizability or isolation. A workload adds its availability, and is never ok without
 * evidence. */
static void report_end(qrt_history *h, json_t *root, size_t judged) {
    struct workloads_result r = {0};
    if (h->workload) {
        workloads_availability(&h->history, &r);
        measures_add(root, h->workload, &r);
    }
    const char *why = h->workload ? workloads_unproven(&h->history, h->initial) : NULL;
    if (h->workload && !judged && !why && h->verdict == QRT_VERDICT_OK)
        why = "no answer tells anything, so there is nothing to judge";
    if (why && h->verdict != QRT_VERDICT_VIOLATED) {
        h->verdict = QRT_VERDICT_UNKNOWN;
        json_object_set_new(root, "verdict", json_string(verdict_name(h->verdict)));
        json_object_set_new(root, "explanation", json_string(why));
    }
    dump_value(root, &h->report, 15);
}

static void write_report(qrt_history *h, const struct linear_result *r) {
    bool violated = r->verdict == VERDICT_VIOLATED && r->bad != SIZE_MAX;
    struct history_operation bad = violated ? h->history.operations[r->bad] : (struct history_operation){0};
    json_t *order = json_array();
    for (size_t i = 0; i < r->prefix_count; i++) json_array_append_new(order, json_integer((json_int_t)r->prefix[i]));
    json_t *root =
        json_pack("{s:s, s:f, s:I, s:I, s:o, s:o, s:o, s:s, s:o, s:I, s:I, s:o, s:o}", "verdict",
                  verdict_name(r->verdict), "seconds", r->seconds, "operations", (json_int_t)h->history.count, "prefix",
                  (json_int_t)r->prefix_count, "bad", number_value(violated, r->bad), "event",
                  number_value(bad.line > 0, bad.event), "line", number_value(bad.line > 0, bad.line), "explanation",
                  r->explanation, "key", r->key.data ? text_value(r->key) : json_null(), "partitions",
                  (json_int_t)r->partitions, "states", (json_int_t)r->states, "order", order, "unread",
                  text_value(h->history.unread.data ? h->history.unread : bytes_text("")));
    evidence_add(root, r->judged, r->evidence);
    struct explanation x;
    explain_history(judged_history(h), r, &x);
    if (x.property) json_object_set_new(root, "explained", explanation_value(&x));
    report_end(h, root, r->judged);
}

static json_t *transaction_value(const struct history *h, size_t number) {
    const struct history_operation *op = &h->operations[number];
    struct buffer client = {0}, told = {0};
    history_print_transaction(op, &told);
    history_print_client(h, op->process, &client);
    json_t *value =
        json_pack("{s:I, s:o, s:o, s:o, s:o}", "number", (json_int_t)number, "event",
                  number_value(op->line > 0, op->event), "line", number_value(op->line > 0, op->line), "client",
                  words_value(buffer_text(&client)), "value", text_value(bytes_of(buffer_text(&told), told.size)));
    buffer_free(&told);
    buffer_free(&client);
    return value;
}

static json_t *case_value(const struct history *h, const struct anomaly_case *f) {
    json_t *transactions = json_array(), *reasons = json_array();
    for (size_t i = 0; i < f->count; i++) json_array_append_new(transactions, transaction_value(h, f->operations[i]));
    for (size_t i = 0; i < f->reason_count; i++) json_array_append_new(reasons, words_value(f->reasons[i]));
    return json_pack("{s:s, s:s, s:b, s:o, s:o}", "name", anomaly_name(f->anomaly), "violates",
                     isolation_name(f->violates), "cycle", f->cycle, "transactions", transactions, "reasons", reasons);
}

/* level: as the user called it. remark: about that name, or NULL. */
static void write_isolation(qrt_history *h, const char *level, const char *remark,
                            const struct transactions_result *r) {
    struct buffer text = {0}, picture = {0};
    json_t *anomalies = json_array(), *explained = json_null();
    if (r->count) anomaly_svg(&h->history, r->cases, &picture);
    transactions_print(&h->history, r, &text);
    if (remark) buffer_printf(&text, "%s%s", text.size ? "\n" : "", remark);
    for (size_t i = 0; i < r->count; i++) json_array_append_new(anomalies, case_value(&h->history, &r->cases[i]));
    size_t bad = r->count ? r->cases->operations[0] : SIZE_MAX;
    const struct history_operation *op = r->count ? &h->history.operations[bad] : NULL;
    if (op)
        explained = json_pack("{s:{s:I, s:o, s:i, s:s}, s:n, s:n, s:o}", "event", "number", (json_int_t)bad, "time",
                              seconds_value(op->return_ns), "node", 0, "says", r->cases->reasons[0], "against", "act",
                              "text", words_value(buffer_text(&text)));
    json_t *root = json_pack(
        "{s:s, s:f, s:I, s:i, s:o, s:o, s:o, s:o, s:n, s:i, s:i, s:[], s:o, s:s, s:s?, s:o, s:o, s:o}", "verdict",
        verdict_name(r->verdict), "seconds", r->seconds, "operations", (json_int_t)h->history.count, "prefix", 0, "bad",
        number_value(op, bad), "event", number_value(op && op->line, op ? op->event : 0), "line",
        number_value(op && op->line, op ? op->line : 0), "explanation", words_value(buffer_text(&text)), "key",
        "partitions", 0, "states", 0, "order", "unread",
        text_value(h->history.unread.data ? h->history.unread : bytes_text("")), "isolation", level, "violates",
        r->violated ? isolation_name(r->violated) : NULL, "anomalies", anomalies, "explained", explained, "picture",
        words_value(buffer_text(&picture)));
    buffer_clear(&text);
    transactions_print_evidence(&h->history, r, &text);
    evidence_add(root, r->judged, buffer_text(&text));
    json_object_set_new(root, "exact", json_boolean(r->exact || r->verdict != VERDICT_OK));
    buffer_free(&text);
    buffer_free(&picture);
    report_end(h, root, r->judged);
}

/* The columns that were not read. The models of workloads do read the node, and know what Jepsen adds to polls. */
static json_t *unread_value(struct bytes all) {
    struct buffer text = {0};
    for (uint32_t start = 0, end = 0; start < all.size; start = end + 2) {
        for (end = start; end < all.size && all.data[end] != ',';) end++;
        struct bytes name = bytes_of(all.data + start, end - start);
        char word[24];
        text_format(word, sizeof word, "%.*s", (int)name.size, (const char *)name.data);
        if (text_lists("node seek-to-beginning? poll-ms", word + (*word == ':'))) continue;
        buffer_printf(&text, "%s%.*s", text.size ? ", " : "", (int)name.size, (const char *)name.data);
    }
    json_t *value = words_value(buffer_text(&text));
    buffer_free(&text);
    return value;
}

static void write_workload(qrt_history *h, const char *model, const struct workloads_result *r) {
    const struct history_operation *op = r->bad == SIZE_MAX ? NULL : &h->history.operations[r->bad];
    json_t *explained = json_null();
    if (op)
        explained = json_pack("{s:{s:I, s:o, s:i, s:o}, s:n, s:n, s:o}", "event", "number", (json_int_t)r->bad, "time",
                              seconds_value(op->return_ns), "node", 0, "says", words_value(r->anomalies->text),
                              "against", "act", "text", words_value(r->text));
    json_t *root =
        json_pack("{s:s, s:f, s:I, s:i, s:o, s:o, s:o, s:o, s:o, s:i, s:i, s:[], s:o, s:o, s:o}", "verdict",
                  verdict_name(r->verdict), "seconds", r->seconds, "operations", (json_int_t)h->history.count, "prefix",
                  0, "bad", number_value(op, r->bad), "event", number_value(op && op->line, op ? op->event : 0), "line",
                  number_value(op && op->line, op ? op->line : 0), "explanation", words_value(r->text), "key",
                  op && op->key.size ? text_value(op->key) : json_null(), "partitions", 0, "states", 0, "order",
                  "unread", unread_value(h->history.unread), "anomalies", workloads_anomalies_value(&h->history, r),
                  "explained", explained);
    evidence_add(root, r->judged, r->evidence);
    measures_add(root, model, r);
    dump_value(root, &h->report, 15);
}

static qrt_status check_workload(qrt_history *h, const struct workloads_options *options) {
    struct workloads_result result;
    qrt_status status = heed_memory(h, WORKLOADS_COPIES, "this check", NULL);
    if (status != QRT_OK) return status;
    buffer_clear(&h->report);
    interrupt_watch();
    status = workloads_check(&h->history, options, &result, &h->handle.error);
    interrupt_leave();
    if (status != QRT_OK) return status;
    h->verdict = (qrt_verdict)result.verdict;
    write_workload(h, options->model, &result);
    workloads_free(&result);
    return QRT_OK;
}

/* The first transaction of the history, or NULL. */
static const struct history_operation *transaction_find(const struct history *h) {
    for (size_t i = 0; i < h->count; i++)
        if (h->operations[i].function == HISTORY_TRANSACTION) return &h->operations[i];
    return NULL;
}

static bool has_single_operations(const struct history *h) {
    for (size_t i = 0; i < h->count; i++)
        if (h->operations[i].function != HISTORY_TRANSACTION) return true;
    return false;
}

/* A single get, put or cas counts as a transaction of its own. */
static qrt_status judge_transactions(qrt_history *h, const struct transactions_options *options,
                                     struct transactions_result *result) {
    struct history all = {0};
    struct error *e = &h->handle.error;
    bool mixed = options->registers && transaction_find(&h->history) && has_single_operations(&h->history);
    qrt_status status = mixed ? history_as_transactions(&h->history, &all, e) : QRT_OK;
    if (status == QRT_OK) status = transactions_check(mixed ? &all : &h->history, options, result, e);
    history_free(&all);
    if (status != QRT_EPARSE || !store_recognises(&h->history)) return status;
    struct error first = *e;
    return error_set(e, QRT_EPARSE, "%.380s. The model kv can judge this history", first.text);
}

/* A model of transactions, or kv for a store's history that has some: the whole check at once. */
static qrt_status check_transactions(qrt_history *h, const char *model, const char *isolation, const char *initial) {
    struct transactions_options options = {!strcmp(model, "rw-register"), STRICT_SERIALIZABLE, initial};
    struct transactions_result result;
    const char *remark = NULL;
    qrt_status status = isolation ? isolation_find(isolation, &options.isolation, &remark, &h->handle.error) : QRT_OK;
    if (status == QRT_OK) status = heed_memory(h, TRANSACTIONS_COPIES, "this check", NULL);
    if (status != QRT_OK) return status;
    free(h->initial);
    h->initial = initial ? mem_string(initial) : NULL;
    if (!initial && h->workload) options.initial = "nil";
    if (initial && !strcmp(initial, "'any'")) options.initial = "\"any\"";
    buffer_clear(&h->report);
    interrupt_watch();
    status = strcmp(model, "kv") ? judge_transactions(h, &options, &result) : store_check(&h->history, false, &result);
    interrupt_leave();
    if (status != QRT_OK) return status;
    h->verdict = (qrt_verdict)result.verdict;
    write_isolation(h, isolation ? isolation + (*isolation == ':') : isolation_name(options.isolation), remark,
                    &result);
    transactions_free(&result);
    return QRT_OK;
}

/* Judges each level of the history's own workload, and keeps the report of the worst verdict. */
static qrt_status check_levels(qrt_history *h, const char *model, const char *initial) {
    char level[RPC_LIST_MAX], unknown[RPC_LIST_MAX] = "";
    const char *levels = h->levels;
    if (!rpc_word(&levels, level)) return check_transactions(h, model, NULL, initial);
    do {
        qrt_status status = check_transactions(h, model, level, initial);
        if (status != QRT_OK || h->verdict == QRT_VERDICT_VIOLATED) return status;
        if (h->verdict == QRT_VERDICT_UNKNOWN) strcpy(unknown, level);
    } while (rpc_word(&levels, level));
    return *unknown && h->verdict == QRT_VERDICT_OK ? check_transactions(h, model, unknown, initial) : QRT_OK;
}

/* The models of single operations do not judge transactions. */
static qrt_status transactions_refuse(qrt_history *h, const char *model) {
    const struct history_operation *op = transaction_find(&h->history);
    if (!op) return QRT_OK;
    return error_set(&h->handle.error, QRT_EPARSE,
                     "%s %u has a transaction, which the model %s does not know: lists with appends are judged by the "
                     "model list-append, registers by rw-register",
                     op->line ? "line" : "operation", op->line ? op->line : (unsigned)(op - h->history.operations),
                     model);
}

/* Nor do they judge the requests of other workloads. */
static qrt_status workloads_refuse(qrt_history *h, const char *model) {
    const struct history_operation *op = h->history.operations;
    size_t i = 0;
    while (i < h->history.count && op[i].function <= HISTORY_TRANSACTION) i++;
    if (i == h->history.count) return QRT_OK;
    const char *other = workloads_fitting(&h->history);
    return error_set(&h->handle.error, QRT_EPARSE, "%s %u: the function %s is not known to the model %s%s%s",
                     op[i].line ? "line" : "operation", op[i].line ? op[i].line : (unsigned)i,
                     history_function_name(op[i].function), h->workload ? h->workload : model,
                     other ? "; use the model " : "", other ? other : "");
}

static qrt_status model_missing(qrt_history *h, const char *model) {
    struct buffer names = {0};
    for (size_t i = 0; workloads_name(i); i++) buffer_printf(&names, "%s%s", i ? ", " : "", workloads_name(i));
    error_set(&h->handle.error, QRT_ENOTFOUND,
              "there is no model '%.40s'; there are cas-register, append-kv, kv, counter, lock, and for transactions "
              "list-append and rw-register; also %s",
              model, buffer_text(&names));
    buffer_free(&names);
    return QRT_ENOTFOUND;
}

/* Unquoted, any means any value. In quotes, it means the text "any". */
static qrt_status initial_take(qrt_history *h, const char *initial, struct linear_options *options) {
    bool quoted = initial && (!strcmp(initial, "\"any\"") || !strcmp(initial, "'any'"));
    options->any = initial && !strcmp(initial, "any");
    if (options->any && (options->model == LINEAR_COUNTER || options->model == LINEAR_LOCK))
        return error_set(&h->handle.error, QRT_EINVAL,
                         "a %s cannot begin with any value: `any` is for registers and keys",
                         linear_model_name(options->model));
    if (initial && options->model == LINEAR_COUNTER && !linear_is_count(bytes_text(initial)))
        return error_set(&h->handle.error, QRT_EINVAL, "a counter begins with a whole number of 64 bits, not '%s'",
                         initial);
    free(h->initial);
    h->initial = initial ? mem_string(quoted ? "any" : initial) : NULL;
    if (initial && !options->any) options->initial = bytes_text(h->initial);
    return QRT_OK;
}

static qrt_status go_on(qrt_history *h, int64_t slice_ns) {
    if (!linear_step(h->linear, slice_ns)) return QRT_MORE;
    const struct linear_result *r = linear_result(h->linear);
    h->verdict = (qrt_verdict)r->verdict;
    write_report(h, r);
    linear_free(h->linear);
    h->linear = NULL;
    history_free(&h->observed);
    return QRT_OK;
}

static qrt_status check_begin(qrt_history *h, const char *model, const char *initial, double seconds, size_t memory) {
    struct linear_options options = {
        .model = linear_model_find(model), .seconds = seconds, .memory = memory, .wants_answers = true};
    if (h->versioned)
        return error_set(&h->handle.error, QRT_EUNSUPPORTED,
                         "%s " VERSIONED_NOT_LINEARIZABLE "; use the check of the cluster", h->versioned);
    if (!options.model) return model_missing(h, model);
    qrt_status status = transactions_refuse(h, h->workload ? h->workload : model);
    if (status == QRT_OK) status = workloads_refuse(h, model);
    if (status == QRT_OK) status = initial_take(h, initial, &options);
    if (status == QRT_OK) status = heed_memory(h, LINEAR_COPIES, "this check", &options.room);
    if (status == QRT_OK && h->workload) workloads_observed(&h->history, &h->observed);
    if (status == QRT_OK) h->linear = linear_new(judged_history(h), &options);
    return status;
}

/* Three workloads are models of linearizability or isolation, and get their fuller reports. Returns that model. */
static const char *workload_take(qrt_history *h, const char *model) {
    static const char *const others[][2] = {
        {"lin-kv", "cas-register"}, {"txn-list-append", "list-append"}, {"txn-rw-register", "rw-register"}};
    h->workload = NULL;
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        if (strcmp(model, others[i][0])) continue;
        h->workload = others[i][0];
        return others[i][1];
    }
    return model;
}

QRT_API qrt_status qrt_history_judge(qrt_history *h, const char *model, const char *isolation, const char *initial,
                                     double seconds, size_t memory) {
    ENTER(h);
    qrt_status status = QRT_OK;
    if (!model) model = "";
    if (!h->linear) {
        /* These two are the defaults. They would overlook what the errors of lin-kv say. */
        if (*h->own && (!strcmp(model, "kv") || !strcmp(model, "cas-register"))) model = h->own;
        model = workload_take(h, model);
        struct workloads_options options = {model, isolation, initial, seconds, memory};
        if (workloads_has(model)) return handle_leave(&h->handle, check_workload(h, &options));
        bool store = !strcmp(model, "kv") && !isolation && !initial && transaction_find(&h->history) &&
                     store_recognises(&h->history);
        bool transacts = !strcmp(model, "rw-register") || !strcmp(model, "list-append");
        if (transacts && !isolation && h->workload && !strcmp(h->workload, h->own))
            return handle_leave(&h->handle, check_levels(h, model, initial));
        if (store || transacts) return handle_leave(&h->handle, check_transactions(h, model, isolation, initial));
        status = isolation
                     ? error_set(&h->handle.error, QRT_EINVAL,
                                 "the model %s has no isolation levels: they are for transactions, which list-append "
                                 "and rw-register judge",
                                 h->workload ? h->workload : model)
                     : check_begin(h, model, initial, seconds, memory);
    }
    return handle_leave(&h->handle, status == QRT_OK ? go_on(h, h->handle.slice_ns) : status);
}

QRT_API qrt_status qrt_history_check(qrt_history *h, const char *model, const char *initial, double seconds,
                                     size_t memory) {
    return qrt_history_judge(h, model, NULL, initial, seconds, memory);
}

static bool was_checked(qrt_history *h) {
    bool there = h->report.size > 0;
    if (!there) error_set(&h->handle.error, QRT_EINVAL, "nothing was checked yet; call qrt_history_check first");
    return there;
}

QRT_API qrt_status qrt_history_verdict(qrt_history *h, qrt_verdict *verdict) {
    if (!verdict) return handle_null(h, "verdict");
    *verdict = QRT_VERDICT_UNKNOWN;
    ENTER(h);
    if (h->linear) go_on(h, INT64_MAX);
    if (was_checked(h)) *verdict = h->verdict;
    return handle_leave(&h->handle, h->handle.error.status);
}

QRT_API const char *qrt_history_report(qrt_history *h) {
    ENTER_OR_NULL(h);
    bool there = was_checked(h);
    return handle_text(&h->handle, there ? (const char *)h->report.data : NULL);
}
