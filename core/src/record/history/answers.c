/* See answers.h. */
#include "record/history/answers.h"

#include "record/history/cells.h"
#include "record/history/text.h"

qrt_status answers_compare(struct events *s, const struct edn_reader *r, const struct event *v,
                           const struct edn_form *answer, uint8_t function, bool assumed, struct error *e) {
    if (returns_value(&(struct history_operation){.function = function})) return QRT_OK;
    int column = answer == &v->value;
    const uint8_t **silent = &s->answers.silent[column][function];
    int64_t number;
    bool counts = (assumed || function_is_conditional(function)) && cell_number(answer, 0, &number) && number > 0;
    if (counts || cell_is_success(answer)) s->answers.agreed[column] |= 1u << function;
    bool empty = assumed ? !has_text(answer) : answer->kind == EDN_NIL;
    if (empty && !has_text(&v->found) && !*silent) *silent = v->at;
    if (!*silent || !(s->answers.agreed[column] >> function & 1)) return QRT_OK;
    return edn_error(e, r, *silent,
                     "this %s has no result, but others have, so it may have failed: give it a result, or say fail or "
                     "unknown in a column named outcome",
                     history_function_name(function));
}

const struct edn_form *answers_find(const struct event *v, const struct history_operation *op) {
    struct bytes value = cell_name(&v->value);
    bool argument = !value.size || bytes_equal(value, op->value) || bytes_equal(v->value.text, op->value);
    return is_there(&v->result) || (has_text(&v->value) && argument) ? &v->result : &v->value;
}

const struct edn_form *answers_note(struct events *s, const struct event *v, struct history_operation *op) {
    bool found = cell_truth(&v->found);
    const struct edn_form *answer = found ? &v->found : answers_find(v, op);
    enum truth truth = cell_truth(answer);
    bool puts = op->function == HISTORY_PUT || op->function == HISTORY_WRITE;
    if (puts && truth == TRUTH_FALSE && !bytes_equal(cell_name(answer), op->value))
        s->answers.doubtful = true; /* a code for success, or the default of a field */
    if (op->function != HISTORY_DELETE || cell_truth(&v->blind) == TRUTH_TRUE || !has_text(answer)) return NULL;
    if (found && truth == TRUTH_TRUE) op->flags &= (uint16_t)~HISTORY_BLIND;
    if (truth == TRUTH_FALSE) op->flags |= HISTORY_BLIND;
    if (!(op->flags & HISTORY_BLIND) || (!truth && cell_is_success(answer))) return NULL;
    s->answers.denied |= truth == TRUTH_FALSE;
    s->answers.doubtful |= !truth; /* an old value, or a status code */
    return answer;
}

void answers_settle(struct events *s) {
    if (!s->answers.denied || s->answers.doubtful) return;
    for (size_t i = s->first; i < s->history->count; i++) {
        struct history_operation *op = &s->history->operations[i];
        if (!(op->flags & HISTORY_BLIND) || !op->result.size) continue;
        if (cell_truth(&(struct edn_form){EDN_ATOM, op->result}) == TRUTH_FALSE) op->status = QRT_ENOTFOUND;
        op->result = (struct bytes){0};
        op->flags &= (uint16_t)~(HISTORY_BLIND | HISTORY_RESULT);
    }
}

size_t answers_unjudged(const struct history *h) {
    size_t count = 0;
    for (size_t i = 0; i < h->count; i++) {
        const struct history_operation *op = &h->operations[i];
        if (op->function != HISTORY_DELETE) continue;
        count += op->outcome == HISTORY_OK ? op->flags & HISTORY_BLIND && op->result.size : op->line != 0;
    }
    return count;
}
