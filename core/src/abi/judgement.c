/* See judgement.h. */
#include "abi/judgement.h"

#include "base/json.h"
#include "check/outcome.h"
#include "cluster/cluster.h"
#include "cluster/reports/values.h"
#include "cluster/reports/workloads.h"
#include "report/view/anomaly.h"

/* Sets a text, and frees its buffer. */
static void put_buffer(json_t *object, const char *name, struct buffer *text) {
    json_object_set_new(object, name, text_value(bytes_of(buffer_text(text), text->size)));
    buffer_free(text);
}

/* The number of an operation, and where it ends in its file. SIZE_MAX: all are null. */
static void put_place(json_t *object, const char *name, const struct history *h, size_t number) {
    const struct history_operation *op = number < h->count ? &h->operations[number] : NULL;
    json_object_set_new(object, name, op ? json_integer((json_int_t)number) : json_null());
    json_object_set_new(object, "event", op && op->line ? json_integer(op->event) : json_null());
    json_object_set_new(object, "line", op && op->line ? json_integer(op->line) : json_null());
}

/* With its node, or as a transaction with its value. */
static json_t *operation_value(const struct history *h, size_t number, bool transaction) {
    const struct history_operation *op = &h->operations[number];
    struct buffer text = {0};
    json_t *value = json_object();
    put_place(value, "number", h, number);
    history_print_client(h, op->process, &text);
    put_buffer(value, "client", &text);
    if (transaction)
        history_print_transaction(op, &text);
    else if (op->node)
        history_print_node(h, op->node, &text);
    put_buffer(value, transaction ? "value" : "node", &text);
    if (!transaction && !op->node) json_object_set_new(value, "node", json_null());
    return value;
}

static json_t *words_list(char *const *texts, size_t count) {
    json_t *list = json_array();
    for (size_t i = 0; i < count; i++) json_array_append_new(list, words_value(texts[i]));
    return list;
}

static json_t *case_value(const struct history *h, const struct anomaly_case *a) {
    json_t *transactions = json_array();
    for (size_t i = 0; i < a->count; i++)
        json_array_append_new(transactions, operation_value(h, a->operations[i], true));
    return json_pack("{s:s, s:s, s:b, s:o, s:o}", "name", anomaly_name(a->anomaly), "violates",
                     isolation_name(a->violates), "cycle", a->cycle, "transactions", transactions, "reasons",
                     words_list(a->reasons, a->reason_count));
}

static json_t *anomaly_value(const struct history *h, const struct workloads_anomaly *a) {
    json_t *operations = json_array();
    for (size_t i = 0; i < 2; i++)
        if (a->operations[i] != SIZE_MAX)
            json_array_append_new(operations, operation_value(h, a->operations[i], false));
    return json_pack("{s:s, s:I, s:o, s:o, s:o}", "name", a->name, "count", (json_int_t)a->count, "elements",
                     words_list(a->elements, a->element_count), "text", words_value(a->text), "operations", operations);
}

/* The columns that were not read. The checkers of workloads do read the node, and know what Jepsen adds to polls. */
static void put_unread(json_t *root, struct bytes all, bool of_workload) {
    struct buffer text = {0};
    for (uint32_t start = 0, end = 0; start < all.size; start = end + 2) {
        for (end = start; end < all.size && all.data[end] != ',';) end++;
        struct bytes name = bytes_of(all.data + start, end - start);
        char word[24];
        text_format(word, sizeof word, "%.*s", (int)name.size, (const char *)name.data);
        if (text_lists("node seek-to-beginning? poll-ms", word + (*word == ':'))) continue;
        buffer_printf(&text, "%s%.*s", text.size ? ", " : "", (int)name.size, (const char *)name.data);
    }
    put_buffer(root, "unread", &text);
    if (!of_workload && all.size) json_object_set_new(root, "unread", text_value(all));
}

/* For the checkers that find anomalies: those of transactions and of workloads. */
static void put_anomalies(json_t *root, const struct history *h, const struct judgement *j) {
    const struct workloads_result *r = &j->result;
    const struct transactions_result *t = &j->transactions;
    json_t *anomalies = json_array(), *explained = json_null();
    for (size_t i = 0; i < t->count; i++) json_array_append_new(anomalies, case_value(h, &t->cases[i]));
    for (size_t i = 0; i < r->anomaly_count; i++) json_array_append_new(anomalies, anomaly_value(h, &r->anomalies[i]));
    if (r->bad < h->count)
        explained = json_pack("{s:{s:I, s:o, s:i, s:o}, s:n, s:n, s:O}", "event", "number", (json_int_t)r->bad, "time",
                              seconds_value(h->operations[r->bad].return_ns), "node", 0, "says",
                              words_value(t->count ? t->cases->reasons[0] : r->anomalies->text), "against", "act",
                              "text", json_object_get(root, "explanation"));
    json_object_set_new(root, "anomalies", anomalies);
    json_object_set_new(root, "explained", explained);
}

static void put_isolation(json_t *root, const struct history *h, const struct judgement *j) {
    const struct transactions_result *t = &j->transactions;
    struct buffer picture = {0};
    put_text(root, "isolation", j->level);
    json_object_set_new(root, "violates", t->violated ? json_string(isolation_name(t->violated)) : json_null());
    put_anomalies(root, h, j);
    if (t->count) anomaly_svg(h, t->cases, &picture);
    put_buffer(root, "picture", &picture);
}

static void put_measures(json_t *root, const struct judgement *j) {
    struct buffer text = {0};
    workloads_print_measures(&j->result, &text);
    if (text.size) text.size--; /* the last line break */
    put_text(root, "model", j->workload);
    json_object_set_new(root, "measures", workloads_measures_value(&j->result));
    put_buffer(root, "measured", &text);
}

static void put_outcome(json_t *root, const struct judgement *j) {
    struct outcome o = {0};
    struct property p = {"the history", .evidence = {j->result.judged}, .judge = BY_HISTORY};
    property_set(&p, j->result.verdict, j->result.text);
    outcome_properties(&o, &(struct verdicts){.at = &p, .count = 1});
    outcome_put(&o, root);
}

json_t *judgement_value(const struct history *h, const struct judgement *j) {
    static const struct linear_result unsearched;
    const struct workloads_result *r = &j->result;
    const struct linear_result *l = j->linear ? linear_result(j->linear) : &unsearched;
    bool of_workload = !j->linear && !*j->level;
    struct bytes key =
        of_workload && r->bad < h->count && h->operations[r->bad].key.size ? h->operations[r->bad].key : l->key;
    struct buffer text = {0};
    struct explanation x;
    json_t *root = json_object(), *order = json_array();
    put_outcome(root, j);
    put_real(root, "seconds", r->seconds);
    put_int(root, "operations", h->count);
    put_int(root, "prefix", l->prefix_count);
    put_place(root, "bad", h, r->bad);
    buffer_printf(&text, "%s%s%s", r->text, *r->text && j->remark ? "\n" : "", j->remark ? j->remark : "");
    put_buffer(root, "explanation", &text);
    json_object_set_new(root, "key", key.data ? text_value(key) : json_null());
    put_int(root, "partitions", l->partitions);
    put_int(root, "states", l->states);
    for (size_t i = 0; i < l->prefix_count; i++) json_array_append_new(order, json_integer((json_int_t)l->prefix[i]));
    json_object_set_new(root, "order", order);
    put_unread(root, h->unread, of_workload);
    if (*j->level) put_isolation(root, h, j);
    if (of_workload) put_anomalies(root, h, j);
    put_int(root, "judged", r->judged);
    put_text(root, "evidence", r->evidence);
    explain_history(j->workload || j->observed.count ? &j->observed : h, l, &x);
    if (x.property) json_object_set_new(root, "explained", explanation_value(&x));
    if (*j->level || j->inexact) put_bool(root, "exact", !j->inexact || r->verdict != VERDICT_UNKNOWN);
    if (j->workload) put_measures(root, j);
    return root;
}
