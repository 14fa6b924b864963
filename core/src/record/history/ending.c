/* See ending.h. */
#include "record/history/ending.h"

#include "base/json.h"
#include "record/history/history.h"

const char *const ending_names[ENDINGS] = {"ok", "aborted", "refused", "timed_out", "failed", "unknown", "pending"};

/* A commit protocol answers a proposal with its decision; a consensus protocol may repeat the value. */
static bool is_abort(const struct history_operation *op) {
    return op->function == HISTORY_PROPOSE && bytes_equal(op->result, bytes_text("abort")) &&
           !bytes_equal(op->result, op->value);
}

enum ending ending_of(const struct history_operation *op) {
    if (op->outcome == HISTORY_PENDING) return ENDING_PENDING;
    if (op->outcome == HISTORY_UNKNOWN) return op->status == QRT_EDENIED ? ENDING_REFUSED : ENDING_UNKNOWN;
    if (op->status == QRT_ECONFLICT || is_abort(op)) return ENDING_ABORTED;
    if (op->outcome == HISTORY_OK) return history_refused(op) ? ENDING_REFUSED : ENDING_OK;
    if (op->status == QRT_ETIMEOUT) return ENDING_TIMED_OUT;
    bool has_reason = op->error || (op->status != QRT_EFAILED && op->status != QRT_OK);
    return has_reason ? ENDING_REFUSED : ENDING_FAILED;
}

void endings_add(struct endings *n, const struct history_operation *op) {
    enum ending ending = ending_of(op);
    n->of[ending]++;
    n->chosen += op->function == HISTORY_PROPOSE && ending == ENDING_OK && bytes_equal(op->result, op->value);
    n->doubtful += ending == ENDING_REFUSED && op->outcome == HISTORY_UNKNOWN;
}

struct endings endings_of(const struct history *h) {
    struct endings n = {0};
    for (size_t i = 0; i < h->count; i++) endings_add(&n, &h->operations[i]);
    return n;
}

size_t endings_all(const struct endings *n) {
    return n->of[ENDING_OK] + endings_failed(n) + endings_unknown(n) + n->of[ENDING_PENDING];
}

size_t endings_failed(const struct endings *n) {
    return n->of[ENDING_ABORTED] + n->of[ENDING_REFUSED] + n->of[ENDING_TIMED_OUT] + n->of[ENDING_FAILED] - n->doubtful;
}

size_t endings_unknown(const struct endings *n) {
    return n->of[ENDING_UNKNOWN] + n->doubtful;
}

void endings_put(json_t *object, const struct endings *n) {
    put_int(object, "operations", endings_all(n));
    for (int i = 0; i < ENDINGS; i++) put_int(object, ending_names[i], n->of[i]);
    put_int(object, "failed", endings_failed(n));
    put_int(object, "unknown", endings_unknown(n));
    if (n->doubtful) put_int(object, "doubtful", n->doubtful);
}
