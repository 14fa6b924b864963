/* The table of models, and what every check does before and after its checker. See workloads.h. */
#include "check/workloads/workloads.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/percentile.h"
#include "base/stopwatch.h"
#include "check/evidence.h"
#include "check/linear/linear.h"
#include "check/workloads/trial.h"

const char *const workloads_quantiles[WORKLOADS_QUANTILES] = {"0", "0.5", "0.95", "0.99", "1"};
static const size_t percents[WORKLOADS_QUANTILES] = {0, 50, 95, 99, 100};

enum { ELEMENTS_SHOWN = 10 };
enum trait {
    BY_KEY = 1,  /* each key is judged by itself */
    INITIAL = 2, /* it takes that option */
    LEVELS = 4,  /* it takes an isolation level */
};

#define F(function) (1u << HISTORY_##function)
#define READS (F(READ) | F(GET))
#define REGISTERS (READS | F(WRITE) | F(PUT))
#define SET_SAYS "an element that was acknowledged or read stays in the set, and the set has no other elements"
#define SET_IDLE "no element is in the last read"
#define SUM_SAYS "each final read is the sum of the acknowledged adds and of some adds with an unknown outcome"
#define SUM_IDLE "no final read (:final? true) was answered after an add"
#define TXN_SAYS "the transactions have their isolation level"
#define TXN_IDLE "no transaction read or wrote anything"

static const struct model {
    const char *name;
    qrt_status (*judge)(struct trial *t);
    uint32_t functions;
    unsigned traits;
    const char *unit, *things; /* of its evidence */
    const char *says, *idle;   /* its rule; why there was nothing to judge */
} models[] = {
    {"echo", echo_judge, F(ECHO), 0, "answer(s)", NULL, "each answer repeats its request", "no echo was answered"},
    {"unique-ids", ids_judge, F(GENERATE), BY_KEY, "id(s)", NULL, "no id is returned twice",
     "fewer than two ids were returned"},
    {"broadcast", set_full_judge, F(BROADCAST) | READS, BY_KEY, "read(s)", "element(s)",
     "a message that was acknowledged or read reaches every node, and no other message does", SET_IDLE},
    {"g-set", set_full_judge, F(ADD) | READS, BY_KEY, "read(s)", "element(s)", SET_SAYS, SET_IDLE},
    {"set-full", set_full_judge, F(ADD) | READS, BY_KEY, "read(s)", "element(s)", SET_SAYS, SET_IDLE},
    {"set", set_judge, F(ADD) | READS, BY_KEY, "read(s)", "element(s)",
     "the last read has all acknowledged elements, and only elements that were added", SET_IDLE},
    {"g-counter", counter_final_judge, F(ADD) | READS, BY_KEY | INITIAL, "read(s)", "add(s)", SUM_SAYS, SUM_IDLE},
    {"pn-counter", counter_final_judge, F(ADD) | READS, BY_KEY | INITIAL, "read(s)", "add(s)", SUM_SAYS, SUM_IDLE},
    {"counter-bounds", counter_bounds_judge, F(ADD) | READS, BY_KEY | INITIAL, "read(s)", "add(s)",
     "each read counts the adds that were acknowledged before it, and no add that began after it",
     "no read was answered"},
    {"bank", bank_judge, F(TRANSFER) | READS, BY_KEY | INITIAL, "read(s)", "account(s)",
     "every read has the same accounts and the same total, and no negative balance", "no read returned an account"},
    {"kafka", logs_judge, F(SEND) | F(POLL) | F(ASSIGN) | F(CRASH), 0, "send(s) and poll(s)", "offset(s)",
     "an offset has one message, no acknowledged message is lost, polls neither skip nor go back, and committed "
     "offsets lie in the log",
     "no poll returned a message"},
    {"lin-kv", lin_kv_judge, REGISTERS | F(CAS), INITIAL, NULL, NULL, LINEARIZABILITY_SAYS, "no operation ended ok"},
    {"txn-list-append", list_append_judge, F(TRANSACTION), INITIAL | LEVELS, NULL, NULL, TXN_SAYS, TXN_IDLE},
    {"txn-rw-register", rw_register_judge, F(TRANSACTION), INITIAL | LEVELS, NULL, NULL, TXN_SAYS, TXN_IDLE},
    {"sequential", sequential_judge, REGISTERS | F(CAS) | F(DELETE), INITIAL, "operation(s)", "key(s)",
     "one order of all operations keeps the order of each client, and explains every answer", "no read was answered"},
    {"causal", causal_judge, REGISTERS, INITIAL, "operation(s)", "key(s)",
     "a read returns a write that comes causally before it, and that no such write has replaced",
     "no read was answered"},
};
enum { MODELS = sizeof models / sizeof *models };
#undef F

const char *workloads_name(size_t i) {
    return i < MODELS ? models[i].name : NULL;
}

static const struct model *model_find(const char *name) {
    for (size_t i = 0; i < MODELS && name; i++)
        if (!strcmp(models[i].name, name)) return &models[i];
    return NULL;
}

bool workloads_has(const char *model) {
    return model_find(model);
}

const char *workloads_fitting(const struct history *h) {
    uint32_t functions = 0;
    bool sums = false; /* a read has returned a number, and so no set */
    for (const struct history_operation *op = h->operations; op < h->operations + h->count; op++) {
        functions |= 1u << op->function;
        sums = sums || (is_reading(op) && form_of(op->result, op->flags & HISTORY_RESULT).kind == EDN_ATOM);
    }
    for (size_t i = 0; i < MODELS; i++)
        if (!(functions & ~models[i].functions) &&
            !(sums && functions >> HISTORY_ADD & 1 && models[i].judge != counter_final_judge))
            return models[i].name;
    return NULL;
}

static qrt_status fit_judge(struct trial *t, const struct model *m) {
    if (t->options->isolation && !(m->traits & LEVELS))
        return error_set(t->error, QRT_EINVAL, "the model %s has no isolation levels: they are for transactions",
                         m->name);
    if (t->options->initial && !(m->traits & INITIAL))
        return error_set(t->error, QRT_EINVAL, "the model %s has no initial value; leave it out", m->name);
    for (size_t i = 0; i < t->history->count; i++) {
        uint8_t function = trial_operation(t, i)->function;
        if (m->functions >> function & 1) continue;
        const char *other = workloads_fitting(t->history);
        char why[100];
        text_format(why, sizeof why, "it has no %s%s%s", history_function_name(function), other ? "; try " : "",
                    other ? other : "");
        return trial_refuse(t, i, why);
    }
    return QRT_OK;
}

/* Gives the checker the operations of one key after another. Returns the number of keys in *key_count. */
static qrt_status keys_judge(struct trial *t, const struct model *m, size_t *key_count) {
    const struct history *h = t->history;
    struct catalog keys = {0};
    uint32_t *key_of = mem_zero(h->count, sizeof *key_of);
    for (size_t i = 0; i < h->count && m->traits & BY_KEY; i++)
        key_of[i] = catalog_number(&keys, trial_text(t, h->operations[i].key, h->operations[i].flags & HISTORY_KEY));
    *key_count = keys.count ? keys.count : 1;
    size_t *ends = mem_zero(*key_count + 1, sizeof *ends), *numbers = mem_alloc(h->count * sizeof *numbers);
    for (size_t i = 0; i < h->count; i++) ends[key_of[i] + 1]++;
    for (size_t k = 1; k < *key_count; k++) ends[k] += ends[k - 1];
    for (size_t i = 0; i < h->count; i++) numbers[ends[key_of[i]]++] = i;
    qrt_status status = QRT_OK;
    for (size_t k = 0, start = 0; k < *key_count && status == QRT_OK; start = ends[k++]) {
        t->numbers = numbers + start;
        t->count = ends[k] - start;
        status = m->judge(t);
    }
    catalog_free(&keys);
    free(key_of);
    free(ends);
    free(numbers);
    return status;
}

static void evidence_tell(const struct trial *t, const struct model *m, size_t keys) {
    struct buffer text = {0};
    buffer_printf(&text, "%s", evidence_words((struct evidence){t->result->judged, m->unit}).text);
    if (t->finals) buffer_printf(&text, " (%zu final)", t->finals);
    if (m->things) buffer_printf(&text, " of %s", evidence_words((struct evidence){t->things, m->things}).text);
    if (keys > 1) buffer_printf(&text, " on %zu keys", keys);
    if (t->unanswered)
        buffer_printf(&text, "; not judged: %s",
                      evidence_words((struct evidence){t->unanswered, "final read(s) without an answer"}).text);
    text_format(t->result->evidence, sizeof t->result->evidence, "%s", buffer_text(&text));
    buffer_free(&text);
}

static void anomaly_print(const struct workloads_anomaly *a, bool named, struct buffer *out) {
    if (out->size) buffer_printf(out, "\n");
    buffer_printf(out, "%s%s%s", named ? a->name : "", named ? ": " : "", a->text);
    if (a->count == 1) return;
    buffer_printf(out, "; %zu more", a->count - 1);
    for (size_t i = 1; i < a->element_count && i <= ELEMENTS_SHOWN; i++)
        buffer_printf(out, "%s%s", i > 1 ? ", " : ": ", a->elements[i]);
    if (a->element_count > ELEMENTS_SHOWN + 1) buffer_printf(out, ", ...");
}

static void verdict_tell(struct trial *t, const struct model *m) {
    struct workloads_result *r = t->result;
    struct buffer text = {0};
    r->verdict = r->anomaly_count ? VERDICT_VIOLATED : t->unknown.size || !t->decided ? VERDICT_UNKNOWN : VERDICT_OK;
    if (r->anomaly_count) r->bad = r->anomalies[0].operations[0];
    for (size_t i = 0; i < r->anomaly_count; i++) anomaly_print(&r->anomalies[i], m->unit, &text);
    if (r->verdict == VERDICT_OK) buffer_printf(&text, "%s", buffer_text(&t->remark));
    if (r->verdict == VERDICT_UNKNOWN && t->unknown.size) buffer_printf(&text, "%s", buffer_text(&t->unknown));
    if (r->verdict == VERDICT_UNKNOWN && !text.size) buffer_printf(&text, "%s, so there is nothing to judge", m->idle);
    r->text = buffer_text(&text);
}

/* The ranks are Jepsen's, so that the figures can be compared. */
static void latencies_tell(struct trial *t) {
    size_t count = t->latency_count;
    t->result->has_latencies = count > 0;
    if (count) times_sort(t->latencies, count);
    for (size_t i = 0; i < WORKLOADS_QUANTILES && count; i++) {
        size_t rank = (size_t)((uint64_t)count * percents[i] / 100);
        t->result->stable_ms[i] = t->latencies[rank < count ? rank : count - 1];
    }
}

void workloads_availability(const struct history *h, struct workloads_result *out) {
    out->invoked = out->ok = 0;
    for (size_t i = 0; i < h->count; i++) {
        out->invoked += h->operations[i].function != HISTORY_CRASH; /* that asks no node */
        out->ok += h->operations[i].function != HISTORY_CRASH && h->operations[i].outcome == HISTORY_OK;
    }
}

qrt_status workloads_check(const struct history *h, const struct workloads_options *options,
                           struct workloads_result *out, struct error *e) {
    const struct model *m = model_find(options->model);
    if (!m) return error_set(e, QRT_ENOTFOUND, "there is no model '%.40s'", options->model ? options->model : "");
    int64_t start = stopwatch_ns();
    size_t keys = 0;
    struct trial t = {.history = h, .options = options, .result = out, .error = e, .by_key = m->traits & BY_KEY};
    *out = (struct workloads_result){.says = m->says, .bad = NO_OPERATION};
    qrt_status status = fit_judge(&t, m);
    if (status == QRT_OK) status = keys_judge(&t, m, &keys);
    if (status == QRT_OK) {
        if (m->unit) evidence_tell(&t, m, keys);
        verdict_tell(&t, m);
        latencies_tell(&t);
        workloads_availability(h, out);
        out->seconds = (double)(stopwatch_ns() - start) / 1e9;
    } else {
        workloads_free(out);
    }
    buffer_free(&t.unknown);
    buffer_free(&t.remark);
    buffer_free(&t.scratch);
    free(t.latencies);
    return status;
}

void workloads_free(struct workloads_result *r) {
    for (size_t i = 0; i < r->anomaly_count; i++) {
        for (size_t k = 0; k < r->anomalies[i].element_count; k++) free(r->anomalies[i].elements[k]);
        free(r->anomalies[i].text);
    }
    free(r->text);
    *r = (struct workloads_result){0};
}

void workloads_print_measures(const struct workloads_result *r, struct buffer *out) {
    for (size_t i = 0; i < r->count_count; i++)
        buffer_printf(out, "%s %" PRIu64 "%s", r->counts[i].name, r->counts[i].value,
                      i + 1 < r->count_count ? ", " : "\n");
    const int64_t *ms = r->stable_ms;
    if (r->has_latencies)
        buffer_printf(out,
                      "stable latencies: least %" PRId64 " ms, median %" PRId64 " ms, p95 %" PRId64 " ms, p99 %" PRId64
                      " ms, greatest %" PRId64 " ms\n",
                      ms[0], ms[1], ms[2], ms[3], ms[4]);
    if (r->invoked) buffer_printf(out, "availability: %zu of %zu operations ended ok\n", r->ok, r->invoked);
}
