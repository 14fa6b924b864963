/* Histories and their check across the ABI. */
#include <stdlib.h>
#include <string.h>

#include "abi/cluster.h"
#include "abi/judgement.h"
#include "check/histories/unread.h"
#include "client/rpc/requests.h"
#include "cluster/guest/rpc.h"
#include "cluster/reports/values.h"
#include "cluster/versioned.h"
#include "report/plot/plot.h"

#define PRINT_COPIES 3 /* a buffer that has doubled, for lines that are longer than their operations */

struct qrt_history {
    struct handle handle;
    struct history history;
    struct columns unread;                   /* of a file */
    struct model_choice choice;              /* of the last check, */
    struct buffer model, isolation, initial; /* and its texts */
    struct judgement judgement;              /* while it is under way */
    qrt_verdict verdict;                     /* of the last complete check */
    char *unordered;                         /* why it need not be linearizable, if it is of a versioned store */
    struct buffer text, report;
    /* The named workload that made the history, and its isolation levels; "": no workload made it. */
    char own[RPC_LIST_MAX], levels[2 * RPC_LIST_MAX];
};

/* A text begins with one of these if it names its workload. The name follows, and after a space the levels. */
static const char OWN_EDN[] = "; workload: ", OWN_JSON[] = "{\"workload\": \"";

static void own_take(qrt_history *h, const struct rpc_options *o) {
    const struct named_workload *w = workload_row(o ? o->workload : RPC_NONE);
    if (w->model) text_format(h->own, sizeof h->own, "%s", w->model);
    if (w->transacts) text_format(h->levels, sizeof h->levels, "%s", o->consistency_models);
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
    if (!history_model_is_workload(name)) return;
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
    judgement_free(&h->judgement);
    columns_free(&h->unread);
    history_free(&h->history);
    buffer_free(&h->model);
    buffer_free(&h->isolation);
    buffer_free(&h->initial);
    buffer_free(&h->text);
    buffer_free(&h->report);
    free(h->unordered);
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
    const struct protocol *p = c->cluster->config.protocol;
    if (p->versioned)
        (*out)->unordered = mem_format("%s " VERSIONED_NOT_LINEARIZABLE "; use the check of the cluster", p->name);
    return handle_leave(&c->handle, QRT_OK);
}

QRT_API qrt_status qrt_cluster_keep_history(qrt_cluster *c) {
    ENTER(c);
    if (c->cluster->class->keep_history) c->cluster->class->keep_history(c->cluster->runtime);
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
    if (history_parse_columns(&h->history, bytes_of(text, size), &h->unread, &e)) {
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

QRT_API const char *qrt_history_print(qrt_history *h, const char *format) {
    ENTER_OR_NULL(h);
    const char *text = NULL;
    double bytes = PRINT_COPIES * (double)history_memory(&h->history);
    if (memory_process_allows(bytes, "the text of this history", NULL, &h->handle.error))
        return handle_text(&h->handle, NULL);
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
    if (!h->history.nemesis.count)
        source.missing = "this history has no record of faults: a cluster and a saved run know theirs";
    return handle_text(&h->handle, abi_plot(&source, from_ns, to_ns, &h->text, &h->handle.error));
}

/* choice NULL: goes on with the search that is under way. */
static qrt_status judge(qrt_history *h, const struct model_choice *choice, int64_t slice_ns) {
    buffer_clear(&h->report);
    qrt_status status = history_judge(&h->history, choice, &h->judgement, slice_ns, &h->handle.error);
    if (status == QRT_OK) status = unread_judge(&h->history, &h->unread, &h->choice, &h->judgement, &h->handle.error);
    if (status == QRT_OK) {
        h->verdict = (qrt_verdict)h->judgement.result.verdict;
        dump_value(judgement_value(&h->history, &h->judgement), &h->report, 15);
    }
    if (status != QRT_MORE) judgement_free(&h->judgement);
    return status;
}

static const char *choice_text(struct buffer *room, const char *text) {
    if (!text) return NULL;
    buffer_clear(room);
    buffer_printf(room, "%s", text);
    return buffer_text(room);
}

QRT_API qrt_status qrt_history_judge(qrt_history *h, const char *model, const char *isolation, const char *initial,
                                     double seconds, size_t memory) {
    ENTER(h);
    h->choice = (struct model_choice){.model = choice_text(&h->model, model ? model : ""),
                                      .isolation = choice_text(&h->isolation, isolation),
                                      .initial = choice_text(&h->initial, initial),
                                      .seconds = seconds,
                                      .memory = memory,
                                      .allows = memory_process_allows,
                                      .workload = *h->own ? h->own : NULL,
                                      .levels = h->levels,
                                      .unordered = h->unordered};
    return handle_leave(&h->handle, judge(h, &h->choice, h->handle.slice_ns));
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
    qrt_status status = h->judgement.searching ? judge(h, NULL, 0) : QRT_OK;
    if (status == QRT_OK && was_checked(h)) *verdict = h->verdict;
    return handle_leave(&h->handle, h->handle.error.status);
}

QRT_API const char *qrt_history_report(qrt_history *h) {
    ENTER_OR_NULL(h);
    bool there = was_checked(h);
    return handle_text(&h->handle, there ? (const char *)h->report.data : NULL);
}
