/* Histories as JSON of our own: operations, each whole, with both of its ends. They read back to exactly the same
 * history.
 *
 *   {"history": [
 *   {"process": 1, "f": "cas", "key": "k", "expected": "a", "value": "b", "outcome": "ok",
 *    "status": "cas-mismatch", "result": "c", "invoke_order": 7, "invoke_ns": 12000, "return_order": 9,
 *    "return_ns": 15000}
 *   ], "order": 10}
 *
 * Text is a string; bytes that are not UTF-8 are {"hex": "ff00"}; what is nil is left out (null reads as nil, too). An
 * open operation has no return_order and return_ns. Status is "ok" and the outcome "pending" where left out. Operations
 * are in order of invocation; "order" is the next free position, and "dropped" counts earlier operations that a
 * connection has not kept. The list alone, and operations one after another, are
 * read as well.
 *
 * What came out of another tool's file has more: a process with a name, and "says", words with spaces between them: the
 * fields whose text is not a string but another EDN form, "blind", "after", "stale", "uninvoked" and "final" (enum
 * history_flag). After "order", the list "nemesis" has that file's entries of the nemesis: f, value, invoke_ns and, for
 * a whole operation, return_ns. "late_ns" and "waited_ns" of an operation are left out where they are 0, and so is "node", the name of the node that was asked.
 * "error_text" is the error with which the node answered.
 *
 * A run with history.spanning adds "log_index" to operations, and the list "lock_ends" (struct known_lock): value is the
 * token, invoke_ns the end of the holder's time, invoke_order the start of a release, and return_order the position at
 * which a client knew of the end. */
#include "base/memory.h"
#include "record/history/callers.h"
#include "record/history/edn.h"
#include "record/history/text.h"

enum field {
    PROCESS,
    FUNCTION,
    OUTCOME,
    STATUS,
    INVOKE_ORDER,
    RETURN_ORDER,
    INVOKE_NS,
    RETURN_NS,
    KEY,
    VALUE,
    EXPECTED,
    RESULT,
    SAYS,
    LATE_NS,
    WAITED_NS,
    NODE,
    ERROR_TEXT,
    LOG_INDEX,
    FIELDS
};
static const char *const field_names[FIELDS] = {
    "process", "f",        "outcome", "status", "invoke_order", "return_order", "invoke_ns", "return_ns",  "key",
    "value",   "expected", "result",  "says",   "late_ns",      "waited_ns",    "node",      "error_text", "log_index"};

struct parse {
    struct history *history;
    struct callers callers;
    struct buffer scratch;
    uint64_t base;             /* position that this text's position 0 gets */
    size_t first;              /* operation of this text */
    struct edn_reader *reader; /* inside of the operation that is read */
    struct edn_form fields[FIELDS];
};

static qrt_status field_error(const struct parse *p, enum field field, const char *wants, struct error *e) {
    const struct edn_form *form = &p->fields[field];
    return edn_error(e, p->reader, form->kind ? form->text.data : p->reader->opened, "operation %zu: \"%s\" %s",
                     p->history->count - p->first, field_names[field], wants);
}

static qrt_status text_read(struct parse *p, enum field field, struct bytes *kept, struct error *e) {
    const struct edn_form *form = &p->fields[field];
    struct edn_form digits = *form;
    struct bytes text;
    buffer_clear(&p->scratch);
    if (form->kind == EDN_MAP) {
        struct edn_reader inside = edn_inside(p->reader, form);
        struct edn_form name, rest;
        qrt_status status = edn_next(&inside, &name, e);
        if (status == QRT_OK) status = edn_next(&inside, &digits, e);
        if (status == QRT_OK) status = edn_next(&inside, &rest, e);
        if (status != QRT_OK) return status;
        bool hex = edn_is(&name, "\"hex\"") && digits.kind == EDN_STRING && rest.kind == EDN_END;
        digits.kind = hex ? EDN_HEX : EDN_ATOM;
    }
    if (is_there(form) && digits.kind != EDN_STRING && digits.kind != EDN_HEX)
        return field_error(p, field, "must be a string, {\"hex\": \"00ff\"} or null", e);
    qrt_status status = edn_decode(p->reader, &digits, &p->scratch, &text, e);
    if (status == QRT_OK) *kept = history_copy(p->history, text);
    return status;
}

/* absent < 0: the field is required. */
static qrt_status number_read(struct parse *p, enum field field, int64_t absent, int64_t *number, struct error *e) {
    *number = absent;
    if (!is_there(&p->fields[field]) && absent >= 0) return QRT_OK;
    return edn_number(&p->fields[field], 0, number) ? QRT_OK : field_error(p, field, "must be a whole number", e);
}

static qrt_status order_read(struct parse *p, struct history_operation *to, struct error *e) {
    int64_t invoked, returned;
    qrt_status status = number_read(p, INVOKE_ORDER, -1, &invoked, e);
    if (status == QRT_OK) status = number_read(p, RETURN_ORDER, INT64_MAX, &returned, e);
    if (status != QRT_OK) return status;
    const struct history *h = p->history;
    if (invoked < 0 || invoked > INT64_MAX / 4) return field_error(p, INVOKE_ORDER, "is out of range", e);
    to->invoke_order = p->base + (uint64_t)invoked;
    if (h->count > p->first && to->invoke_order <= h->operations[h->count - 1].invoke_order)
        return field_error(p, INVOKE_ORDER, "must be greater than that of the operation before", e);
    to->return_order = UINT64_MAX;
    if (returned == INT64_MAX) return QRT_OK;
    if (returned < invoked + !(to->flags & HISTORY_UNINVOKED) || returned > INT64_MAX / 4)
        return field_error(p, RETURN_ORDER, "must be greater than invoke_order", e);
    to->return_order = p->base + (uint64_t)returned;
    return QRT_OK;
}

/* The characters of a string that has no escapes; empty for anything else. */
static struct bytes word_of(const struct edn_form *form) {
    return form->kind == EDN_STRING ? bytes_of(form->text.data + 1, form->text.size - 2) : bytes_text("");
}

static qrt_status names_read(struct parse *p, struct history_operation *to, struct error *e) {
    const struct edn_form *outcome = &p->fields[OUTCOME], *status = &p->fields[STATUS];
    to->function = history_function_find(word_of(&p->fields[FUNCTION]));
    if (!to->function) return field_error(p, FUNCTION, "must be the name of an operation, such as \"get\"", e);
    while (outcome->kind && to->outcome < OUTCOMES &&
           !bytes_equal(word_of(outcome), bytes_text(outcome_words[to->outcome])))
        to->outcome++;
    if (to->outcome == OUTCOMES)
        return field_error(p, OUTCOME, "must be \"ok\", \"failed\", \"unknown\" or \"pending\"", e);
    qrt_status code = QRT_OK;
    int64_t number = 0;
    bool known = !status->kind || status_find(word_of(status), &code);
    if (!known && (!edn_number(status, 0, &number) || number != (int32_t)number))
        return field_error(p, STATUS, "must be the name of a status, such as \"ok\"", e);
    to->status = known ? code : (int32_t)number;
    return QRT_OK;
}

static qrt_status process_read(struct parse *p, struct history_operation *to, struct error *e) {
    const struct edn_form *form = &p->fields[PROCESS];
    int64_t number;
    struct bytes name;
    bool numbered = edn_number(form, 0, &number);
    if (!form->kind) return field_error(p, PROCESS, "is missing", e);
    if (numbered && number >= 0 && number < HISTORY_NAMED) {
        to->process = (uint32_t)number;
        return QRT_OK;
    }
    if (form->kind != EDN_STRING && (!numbered || number < 0))
        return field_error(p, PROCESS, "must be a number from 0, or a name", e);
    buffer_clear(&p->scratch);
    qrt_status status = edn_decode(p->reader, form, &p->scratch, &name, e);
    if (status == QRT_OK) to->process = callers_named(&p->callers, p->history, name);
    return status != QRT_OK || to->process
               ? status
               : field_error(p, PROCESS, "exceeds the number of names that a history can have", e);
}

static qrt_status node_read(struct parse *p, struct history_operation *to, struct error *e) {
    struct bytes name;
    if (p->fields[NODE].kind != EDN_STRING) return QRT_OK;
    buffer_clear(&p->scratch);
    qrt_status status = edn_decode(p->reader, &p->fields[NODE], &p->scratch, &name, e);
    if (status == QRT_OK && name.size && unicode_is_utf8(name)) to->node = callers_node(&p->callers, p->history, name);
    return status;
}

static void says_read(const struct parse *p, struct history_operation *to) {
    struct bytes text = word_of(&p->fields[SAYS]);
    for (int i = 0; i < FLAGS; i++)
        if (mem_find(text.data, text.size, flag_words[i], strlen(flag_words[i]))) to->flags |= (uint16_t)(1 << i);
}

static qrt_status operation_take(struct parse *p, struct error *e) {
    struct history_operation to = {0};
    says_read(p, &to);
    qrt_status status = process_read(p, &to, e);
    if (status == QRT_OK) status = names_read(p, &to, e);
    if (status == QRT_OK) status = node_read(p, &to, e);
    if (status == QRT_OK) status = order_read(p, &to, e);
    if (status == QRT_OK) status = number_read(p, INVOKE_NS, 0, &to.invoke_ns, e);
    if (status == QRT_OK) status = number_read(p, RETURN_NS, INT64_MAX, &to.return_ns, e);
    if (status == QRT_OK) status = number_read(p, LATE_NS, 0, &to.late_ns, e);
    if (status == QRT_OK) status = number_read(p, WAITED_NS, 0, &to.waited_ns, e);
    if (status == QRT_OK) status = text_read(p, KEY, &to.key, e);
    if (status == QRT_OK) status = text_read(p, VALUE, &to.value, e);
    if (status == QRT_OK) status = text_read(p, EXPECTED, &to.expected, e);
    if (status == QRT_OK) status = text_read(p, RESULT, &to.result, e);
    int64_t index = 0;
    if (status == QRT_OK) status = number_read(p, LOG_INDEX, 0, &index, e);
    to.log_index = index > 0 ? (uint64_t)index : 0;
    if (to.log_index) p->history->spanning = true;
    struct bytes error = {0};
    if (status == QRT_OK) status = text_read(p, ERROR_TEXT, &error, e);
    if (status != QRT_OK) return status;
    if (error.data) history_keep_error(p->history, &to, error);
    bool returned = to.outcome == HISTORY_OK || to.outcome == HISTORY_FAILED;
    if (returned != (to.return_order != UINT64_MAX))
        return field_error(p, RETURN_ORDER,
                           "must be given if the outcome is \"ok\" or \"failed\", and left out otherwise\"", e);
    if (to.return_order != UINT64_MAX && to.return_order >= p->history->order) p->history->order = to.return_order + 1;
    if (to.invoke_order >= p->history->order) p->history->order = to.invoke_order + 1;
    history_append(p->history, &to);
    return QRT_OK;
}

static qrt_status nemesis_line_take(struct parse *p, struct error *e) {
    struct nemesis_entry entry = {0};
    qrt_status status = number_read(p, INVOKE_NS, 0, &entry.time_ns, e);
    if (status == QRT_OK) status = number_read(p, RETURN_NS, INT64_MAX, &entry.end_ns, e);
    if (status == QRT_OK) status = text_read(p, FUNCTION, &entry.function, e);
    if (status == QRT_OK) status = text_read(p, VALUE, &entry.value, e);
    if (status == QRT_OK && entry.function.size) history_add_nemesis(p->history, entry);
    return status;
}

static qrt_status lock_position_read(struct parse *p, enum field field, uint64_t *position, struct error *e) {
    int64_t number;
    qrt_status status = number_read(p, field, INT64_MAX, &number, e);
    if (status != QRT_OK || number == INT64_MAX) return status;
    if (number < 0 || number > INT64_MAX / 4) return field_error(p, field, "is out of range", e);
    *position = p->base + (uint64_t)number;
    return QRT_OK;
}

static qrt_status lock_end_take(struct parse *p, struct error *e) {
    int64_t token, until;
    qrt_status status = number_read(p, VALUE, -1, &token, e);
    if (status == QRT_OK) status = number_read(p, INVOKE_NS, 0, &until, e);
    if (status != QRT_OK) return status;
    if (token < 1) return field_error(p, VALUE, "must be the token of a lock", e);
    struct known_lock *lock = known_lock_hold(&p->history->known, (uint64_t)token, (uint64_t)token, until, 0);
    p->history->spanning = true;
    status = lock_position_read(p, INVOKE_ORDER, &lock->released, e);
    return status == QRT_OK ? lock_position_read(p, RETURN_ORDER, &lock->ended, e) : status;
}

/* The fields of the object that the reader is inside of. */
static qrt_status fields_read(struct parse *p, struct error *e) {
    memset(p->fields, 0, sizeof p->fields);
    for (;;) {
        struct edn_form name, value;
        qrt_status status = edn_next(p->reader, &name, e);
        if (status != QRT_OK || name.kind == EDN_END) return status;
        status = edn_next(p->reader, &value, e);
        if (status != QRT_OK) return status;
        int field = 0;
        while (field < FIELDS && !bytes_equal(word_of(&name), bytes_text(field_names[field]))) field++;
        if (field == FIELDS) continue;
        if (p->fields[field].kind != EDN_END)
            return edn_error(e, p->reader, name.text.data, "\"%s\" appears twice", field_names[field]);
        p->fields[field] = value;
    }
}

/* Operations, or entries of the nemesis, until the reader's end. */
static qrt_status objects_read(struct parse *p, struct edn_reader *r, qrt_status take(struct parse *, struct error *),
                               struct error *e) {
    for (;;) {
        struct edn_reader inside;
        struct edn_form other;
        enum edn_kind kind;
        qrt_status status = edn_enter(r, &inside, &kind, e);
        if (status == QRT_OK && kind != EDN_MAP) status = edn_next(r, &other, e);
        if (status != QRT_OK || (kind != EDN_MAP && other.kind == EDN_END)) return status;
        if (kind != EDN_MAP)
            return edn_error(e, r, other.text.data, "operation %zu: \"process\" is missing: an operation is an object",
                             p->history->count - p->first);
        p->reader = &inside;
        status = fields_read(p, e);
        if (status == QRT_OK) status = take(p, e);
        if (status != QRT_OK) return status;
        edn_leave(r, &inside);
    }
}

/* Reads the object's fields after its list of operations. */
static qrt_status rest_read(struct parse *p, struct edn_reader *r, struct error *e) {
    for (;;) {
        struct edn_form name, value;
        int64_t next;
        qrt_status status = edn_next(r, &name, e);
        if (status != QRT_OK || name.kind == EDN_END) return status;
        if (!r->opened) return edn_error(e, r, name.text.data, "something follows the end of the history");
        status = edn_next(r, &value, e);
        if (status != QRT_OK) return status;
        bool locks = edn_is(&name, "\"lock_ends\"");
        if ((locks || edn_is(&name, "\"nemesis\"")) && value.kind == EDN_SEQUENCE) {
            struct edn_reader entries = edn_inside(r, &value);
            if ((status = objects_read(p, &entries, locks ? lock_end_take : nemesis_line_take, e))) return status;
        }
        if (edn_is(&name, "\"dropped\"") && edn_number(&value, 0, &next) && next > 0)
            p->history->dropped.count += (uint64_t)next;
        bool order = edn_is(&name, "\"order\"") && edn_number(&value, 0, &next) && next > 0 && next <= INT64_MAX / 4;
        if (order && p->base + (uint64_t)next > p->history->order) p->history->order = p->base + (uint64_t)next;
    }
}

qrt_status history_parse_ours(struct history *h, struct edn_reader *r, struct error *e) {
    struct parse p = {.history = h, .base = h->order, .first = h->count};
    struct edn_reader inside;
    enum edn_kind kind;
    qrt_status status = edn_enter(r, &inside, &kind, e);
    if (status == QRT_OK && kind == EDN_SEQUENCE) {
        status = objects_read(&p, &inside, operation_take, e);
        edn_leave(r, &inside);
        if (status == QRT_OK) status = rest_read(&p, r, e);
    } else if (status == QRT_OK) {
        status = objects_read(&p, r, operation_take, e);
    }
    callers_free(&p.callers);
    buffer_free(&p.scratch);
    return status;
}
