/* Workloads in which an answer is judged without any order: echo and unique-ids. */
#include <stdlib.h>

#include "check/workloads/trial.h"

/* Maelstrom records the whole body of the reply, and other tools only what it has under "echo". */
static bool echoes(struct trial *t, const struct history_operation *op) {
    bool same_kind =
        !op->value.data == !op->result.data && !(op->flags & HISTORY_VALUE) == !(op->flags & HISTORY_RESULT);
    if (same_kind && bytes_equal(op->value, op->result)) return true;
    struct edn_form body = form_of(op->result, op->flags & HISTORY_RESULT), name, value;
    struct bytes asked = trial_text(t, op->value, op->flags & HISTORY_VALUE);
    bool typed = false, same = false;
    for (struct edn_reader r = parts_of(&body);
         body.kind == EDN_MAP && parts_next(&r, &name) && parts_next(&r, &value);) {
        if (form_names(&name, "type")) typed = true;
        if (form_names(&name, "echo")) same = bytes_equal(value.text, asked);
    }
    return typed && same;
}

qrt_status echo_judge(struct trial *t) {
    uint64_t wrong = 0;
    for (size_t i = 0; i < t->count; i++) {
        size_t number = t->numbers[i];
        const struct history_operation *op = trial_operation(t, number);
        if (op->outcome != HISTORY_OK) continue;
        t->decided = true;
        t->result->judged++;
        if (echoes(t, op)) continue;
        wrong++;
        if (trial_finds(t, "wrong-echo", trial_text(t, op->value, op->flags & HISTORY_VALUE)))
            trial_tell(t, number, NO_OPERATION, "%s returned %s", operation_phrase(t, number).text,
                       answer_phrase(t, number).text);
    }
    trial_count(t, "error-count", wrong);
    return QRT_OK;
}

qrt_status ids_judge(struct trial *t) {
    struct catalog ids = {0};
    size_t *first = mem_alloc(t->count * sizeof *first); /* by id; NO_OPERATION once it is reported */
    uint64_t acknowledged = 0, duplicated = 0;
    for (size_t i = 0; i < t->count; i++) {
        size_t number = t->numbers[i], known = ids.ends.count;
        const struct history_operation *op = trial_operation(t, number);
        if (op->outcome != HISTORY_OK) continue;
        acknowledged++;
        struct bytes text = op->result.data ? trial_text(t, op->result, op->flags & HISTORY_RESULT)
                                            : trial_text(t, op->value, op->flags & HISTORY_VALUE); /* from a table */
        uint32_t id = catalog_number(&ids, text);
        if (id == known) first[id] = number;
        if (id == known || first[id] == NO_OPERATION) continue;
        duplicated++;
        if (trial_finds(t, "duplicate-id", text))
            trial_tell(t, number, first[id], "the id %s was returned by %s, and again by %s", text_phrase(text).text,
                       operation_phrase(t, first[id]).text, operation_phrase(t, number).text);
        first[id] = NO_OPERATION;
    }
    t->decided = t->decided || acknowledged > 1;
    t->result->judged += acknowledged;
    trial_count(t, "attempted-count", t->count);
    trial_count(t, "acknowledged-count", acknowledged);
    trial_count(t, "duplicated-count", duplicated);
    catalog_free(&ids);
    free(first);
    return QRT_OK;
}
