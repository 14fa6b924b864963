/* Histories as EDN for Jepsen's tools: the operations' two ends, in order of position. What it writes is
 * read by parse_edn.c; events.h says what each key means.
 *
 * In Jepsen, a process is an integer, has one operation in flight, and invokes nothing after an :info. So a client gets a
 * new number where its own would break these rules. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/hex.h"
#include "base/order.h"
#include "base/unicode.h"
#include "record/history/callers.h"
#include "record/history/text.h"

struct print {
    const struct history *history;
    struct buffer *out;
    size_t *returns; /* numbers of the operations that returned, in order of their return */
    size_t return_count;
    /* open: an operation whose :info line is not written yet. last: the client's last operation, of any outcome */
    struct callers callers;
    uint64_t *processes, unused; /* of each operation; the next new number */
    bool *ended;                 /* by operation: its end is written */
};

static void value_print(struct buffer *out, struct bytes value, bool form) {
    if (!value.data) {
        buffer_append(out, "nil", 3);
    } else if (form) {
        buffer_append(out, value.data, value.size);
    } else if (unicode_is_utf8(value)) {
        unicode_quote(out, value);
    } else {
        buffer_printf(out, "#quorate/hex \"");
        text_print_hex(out, value);
        buffer_append(out, "\"", 1);
    }
}

static void field_print(struct buffer *out, const char *name, struct bytes value, bool form) {
    if (!value.data) return;
    buffer_printf(out, ", :%s ", name);
    value_print(out, value, form);
}

static void argument_print(struct buffer *out, const struct history_operation *op) {
    bool cas = op->function == HISTORY_CAS;
    buffer_printf(out, ", :value %s", cas ? "[" : "");
    if (cas) {
        value_print(out, op->expected, op->flags & HISTORY_EXPECTED);
        buffer_append(out, " ", 1);
    }
    value_print(out, is_read(op) ? (struct bytes){0} : op->value, op->flags & HISTORY_VALUE);
    if (cas) buffer_append(out, "]", 1);
}

static void event_begin(struct print *p, const struct history_operation *op, const char *type, int64_t time) {
    const char *name = history_function_name(op->function);
    CHECK(name);
    buffer_printf(p->out, "{:process %" PRIu64, p->processes[op - p->history->operations]);
    buffer_printf(p->out, ", :type :%s, :f :%s", type, name);
    if (time != INT64_MAX) buffer_printf(p->out, ", :time %" PRId64, time);
    field_print(p->out, "key", op->key, op->flags & HISTORY_KEY);
}

static void event_end(struct print *p, const struct history_operation *op) {
    if (op->flags & HISTORY_STALE) buffer_printf(p->out, ", :stale true");
    if (op->flags & HISTORY_FINAL) buffer_printf(p->out, ", :final? true");
    if (op->node) {
        buffer_printf(p->out, ", :node ");
        history_quote_node(p->history, op->node, p->out);
    }
    buffer_append(p->out, "}\n", 2);
}

/* An error with a text is a pair, as in Maelstrom. */
static void error_print(struct buffer *out, const struct history_operation *op) {
    bool failed = op->outcome == HISTORY_FAILED;
    const char *name = failed && op->status == QRT_ECAS                     ? "precondition-failed"
                       : failed && op->status == QRT_ENOTFOUND && op->error ? "key-does-not-exist"
                                                                            : status_name((qrt_status)op->status);
    buffer_printf(out, op->error ? ", :error [:%s " : ", :error :%s", name);
    if (!op->error) return;
    value_print(out, bytes_text(op->error), false);
    buffer_append(out, "]", 1);
}

static void return_print(struct print *p, const struct history_operation *op) {
    bool ok = op->outcome == HISTORY_OK, mismatch = ok && op->status == QRT_ECAS;
    if (p->ended[op - p->history->operations]) return;
    p->ended[op - p->history->operations] = true;
    event_begin(p, op, mismatch || op->outcome == HISTORY_FAILED ? "fail" : ok ? "ok" : "info", op->return_ns);
    if ((ok && returns_value(op)) ||
        (op->function == HISTORY_TRANSACTION && history_told(op).data == op->result.data)) {
        buffer_printf(p->out, ", :value ");
        value_print(p->out, op->result, op->flags & HISTORY_RESULT);
    } else {
        argument_print(p->out, op);
    }
    if (!ok || op->status != QRT_OK) error_print(p->out, op);
    if (ok && !returns_value(op))
        field_print(p->out, mismatch ? "found" : "result", op->result, op->flags & HISTORY_RESULT);
    if (op->flags & HISTORY_BLIND) buffer_printf(p->out, ", :blind true");
    event_end(p, op);
}

/* With equal times, the client's previous operation ends after this one begins. Its end can be written first if that
 * puts it before no other invocation. */
static uint64_t process_choose(struct print *p, size_t number, size_t last) {
    const struct history_operation *op = &p->history->operations[number];
    if (last == SIZE_MAX) return op->process < HISTORY_NAMED ? op->process : p->unused++;
    const struct history_operation *before = &p->history->operations[last];
    bool answered = before->outcome == HISTORY_OK || before->outcome == HISTORY_FAILED;
    bool alone = number + 1 == p->history->count || op[1].invoke_order > before->return_order;
    if (answered && alone && history_follows(before, op)) return_print(p, before);
    return answered && p->ended[last] ? p->processes[last] : p->unused++;
}

/* A client that goes on after an unknown outcome gave up waiting before it did: its :info comes first. */
static void invoke_print(struct print *p, size_t number) {
    const struct history_operation *op = &p->history->operations[number];
    struct caller *caller = callers_at(&p->callers, op->process);
    size_t *open = &caller->open;
    if (*open != SIZE_MAX) return_print(p, &p->history->operations[*open]);
    *open = SIZE_MAX;
    p->processes[number] = process_choose(p, number, caller->last);
    caller->last = number;
    if (op->flags & HISTORY_UNINVOKED) {
        if (op->outcome == HISTORY_UNKNOWN) return_print(p, op);
        return;
    }
    if (op->outcome == HISTORY_UNKNOWN) *open = number;
    event_begin(p, op, "invoke", op->invoke_ns);
    argument_print(p->out, op);
    event_end(p, op);
}

static int return_order(const void *a, const void *b, void *context) {
    const struct history_operation *operations = context;
    size_t x = *(const size_t *)a, y = *(const size_t *)b;
    uint64_t p = operations[x].return_order, q = operations[y].return_order;
    return p == q ? (x > y) - (x < y) : (p > q) - (p < q);
}

static int process_order(const void *a, const void *b) {
    uint32_t x = ((const struct caller *)a)->process, y = ((const struct caller *)b)->process;
    return (x > y) - (x < y);
}

void history_print_edn(const struct history *h, struct buffer *out) {
    struct print p = {.history = h, .out = out, .returns = mem_alloc(h->count * sizeof(size_t))};
    p.processes = mem_alloc(h->count * sizeof *p.processes);
    p.ended = mem_zero(h->count, sizeof *p.ended);
    for (size_t i = 0; i < h->count; i++) {
        uint32_t process = h->operations[i].process;
        if (process < HISTORY_NAMED && process >= p.unused) p.unused = process + 1u;
        if (h->operations[i].return_order != UINT64_MAX) p.returns[p.return_count++] = i;
    }
    sort_stable_with(p.returns, p.return_count, sizeof *p.returns, return_order, h->operations);
    if (h->dropped.count) buffer_printf(out, DROPPED_EDN "%llu\n", (unsigned long long)h->dropped.count);
    if (h->count == 0) buffer_append(out, "[]\n", 3);
    for (size_t i = 0, j = 0; i < h->count || j < p.return_count;) {
        const struct history_operation *returned = j < p.return_count ? &h->operations[p.returns[j]] : NULL;
        if (i < h->count && (!returned || h->operations[i].invoke_order <= returned->return_order)) {
            invoke_print(&p, i++);
        } else {
            return_print(&p, returned);
            j++;
        }
    }
    sort_stable(p.callers.at, p.callers.count, sizeof *p.callers.at, process_order);
    for (size_t i = 0; i < p.callers.count; i++)
        if (p.callers.at[i].open != SIZE_MAX) return_print(&p, &h->operations[p.callers.at[i].open]);
    callers_free(&p.callers);
    free(p.returns);
    free(p.processes);
    free(p.ended);
}
