/* Whole operations, with the start and the end on one line, as porcupine and most test programs of one's own write
 * them:
 *
 *   {"client": 1, "op": "put", "key": "x", "value": 1, "start": 0.1, "end": 0.2, "result": "ok"}
 *
 * Each becomes the two events that Jepsen would write, and the times alone are their order (order.c). What a read
 * returned is under result or value. A column whose name could mean an answer or an outcome means outcomes when it has
 * nothing else. Otherwise it has values, and a failure in it is refused. An operation without an end, or with an unknown outcome, may take effect at any time.
 *
 * A value of "" or 0 in the Input of a read is ignored, because Go writes these for unused fields. */
#include "base/hash.h"
#include "base/memory.h"
#include "record/history/answers.h"
#include "record/history/cells.h"
#include "record/history/events.h"
#include "record/history/text.h"

/* Porcupine's Input and Output are objects of the user's own: their fields count as the operation's, the output's value
 * as what it returned. */
static qrt_status object_open(struct events *s, const struct edn_reader *r, struct edn_form object, bool answer,
                              struct event *v, struct error *e) {
    struct edn_reader inside = edn_inside(r, &object);
    for (;;) {
        struct edn_form key, value;
        qrt_status status = edn_next(&inside, &key, e);
        if (status == QRT_OK && key.kind == EDN_END) return QRT_OK;
        if (status == QRT_OK) status = edn_next(&inside, &value, e);
        if (status != QRT_OK) return status;
        struct bytes name = key.text;
        if (name.size > 1) name = bytes_of(name.data + 1, name.size - 1 - (key.kind == EDN_STRING));
        enum role role = column_find(name).role;
        if (answer && role == ROLE_VALUE) role = ROLE_RESULT;
        if (role != ROLE_NONE && !is_there(&v->forms[role])) {
            v->forms[role] = value;
        } else if (is_there(&value) && v->unread < UNREAD_MAX) {
            s->unread[v->unread].name = name;
            s->unread[v->unread++].value = value.text;
        }
    }
}

static bool is_reading(const struct event *v) {
    uint8_t function = event_function(&v->function);
    return function == HISTORY_GET || function == HISTORY_READ;
}

/* Reads the next field of a map. Its hash covers its name, and whether it holds another map. */
static bool field_next(struct edn_reader *map, struct edn_form *name, uint64_t *hash) {
    struct edn_form value;
    if (edn_next(map, name, NULL) || name->kind == EDN_END || edn_next(map, &value, NULL)) return false;
    *hash = hash_bytes(name->text.data, name->text.size, value.kind == EDN_MAP);
    return true;
}

/* Notes the fields of a written map, or of those in the list of a cas. */
static void fields_note(struct events *s, const struct edn_reader *r, const struct edn_form *value) {
    if (value->kind != EDN_MAP && value->kind != EDN_SEQUENCE) return;
    struct edn_reader inside = edn_inside(r, value);
    struct edn_form form;
    if (value->kind == EDN_MAP) {
        for (uint64_t hash; field_next(&inside, &form, &hash);) catalog_add(&s->fields, &hash, sizeof hash);
        return;
    }
    while (!edn_next(&inside, &form, NULL) && form.kind != EDN_END)
        if (form.kind == EDN_MAP) fields_note(s, r, &form);
}

/* Whether a result is a stored map, and no Output around one: it has a field that was written and no other field holds a value. */
static bool result_is_document(const struct events *s, const struct edn_reader *r, const struct event *v) {
    if (!s->fields.ends.count) return false;
    if (!is_reading(v)) return bytes_equal(v->result.text, v->value.text);
    struct edn_reader inside = edn_inside(r, &v->result);
    struct edn_form name;
    bool written = false;
    for (uint64_t hash; field_next(&inside, &name, &hash);) {
        enum role role = column_find(cell_name(&name)).role;
        if (catalog_find(&s->fields, bytes_of(&hash, sizeof hash)) != NO_TEXT)
            written = true;
        else if (role == ROLE_VALUE || role == ROLE_RESULT)
            return false;
    }
    return written;
}

static qrt_status objects_open(struct events *s, const struct edn_reader *r, struct event *v, struct error *e) {
    struct edn_form input = v->value, output = v->result;
    qrt_status status = QRT_OK;
    if (input.kind == EDN_MAP && !is_there(&v->function)) {
        v->value = (struct edn_form){0};
        status = object_open(s, r, input, false, v, e);
    }
    if (!is_there(&v->function)) v->function = v->type;
    bool is_zero =
        !has_text(&v->value) || bytes_equal(v->value.text, bytes_text("0")); /* Go writes unused fields too */
    if (input.kind == EDN_MAP && is_reading(v) && is_zero && output.kind != EDN_END && !event_word(&output))
        v->value = (struct edn_form){0};
    if (s->gathers && !is_reading(v) && event_function(&v->function)) fields_note(s, r, &v->value);
    if (status != QRT_OK || output.kind != EDN_MAP || result_is_document(s, r, v)) return status;
    v->result = (struct edn_form){0};
    return object_open(s, r, output, true, v, e);
}

/* Collects what the column `result` holds. A word that one operation writes and another returns is a value. */
static void result_note(struct events *s, const struct edn_reader *r, const struct event *v) {
    bool told = is_there(&v->result), answered = is_there(&v->end) && !is_reading(v);
    if (!is_reading(v)) event_note_written(s, r, v);
    if (is_reading(v) && !is_there(&v->value)) s->returned |= event_word(&v->result);
    if (told ? !event_word(&v->result) : answered) s->outcomes = false; /* a write that ended well has one, too */
    if (s->written & s->returned) s->outcomes = false;
}

/* The word for how it ended, as an event's type: ":ok". */
static qrt_status type_find(struct events *s, const struct edn_reader *r, const struct event *v, uint8_t function,
                            struct edn_form *type, struct error *e) {
    static const char *const words[] = {":info", ":ok", ":fail", ":info"};
    const struct edn_form *says = &v->outcome;
    if (!is_there(says) && s->outcomes) says = &v->result;
    enum history_outcome outcome = event_ending(says);
    if (is_there(says) && outcome == HISTORY_PENDING)
        return edn_error(e, r, says->text.data,
                         "how did this operation end? Say ok, fail (it never happened) or unknown");
    if (!is_there(says)) outcome = event_has_error(v) || !is_there(&v->end) ? HISTORY_UNKNOWN : HISTORY_OK;
    if (is_there(&v->end) && event_is_declined(v, function)) outcome = HISTORY_FAILED;
    if (outcome == HISTORY_OK && !is_there(&v->end))
        return edn_error(e, r, v->at, "this operation ended well, but has no end");
    bool answered = is_there(says) || has_text(&v->result) || (is_reading(v) && has_text(&v->value));
    if (outcome == HISTORY_OK && !answered && s->confirmed >> function & 1)
        return edn_error(e, r, v->at,
                         "this %s has no outcome, but others have: say ok, fail (it never happened) or unknown",
                         history_function_name(function));
    *type = (struct edn_form){EDN_ATOM, bytes_text(words[outcome])};
    if (event_outcome(says) == HISTORY_FAILED) *type = *says; /* it may say why */
    if (outcome != HISTORY_OK) return QRT_OK;
    qrt_status status = event_result_check(s, r, v, function, e);
    return status == QRT_OK ? answers_compare(s, r, v, &v->result, function, !is_there(&v->outcome), e) : status;
}

/* An operation without a client gets a client of its own. */
static void client_name(struct events *s, const struct event_place *at, struct event *v) {
    if (is_there(&v->process)) return;
    s->columns.unnamed = true;
    buffer_clear(&s->words);
    buffer_printf(&s->words, "\"" CALLER_UNNAMED "%u\"", at->row + 1);
    v->process = (struct edn_form){EDN_STRING, bytes_of(s->words.data, s->words.size)};
}

/* Gathers the places of the operation's start and end, for sorting. */
static qrt_status places_take(struct events *s, const struct edn_reader *r, struct event *v, struct error *e) {
    struct event half = *v;
    result_note(s, r, v);
    if (event_ending(&v->outcome) == HISTORY_OK) s->confirmed |= 1u << event_function(&v->function);
    half.type = (struct edn_form){EDN_ATOM, bytes_text(":invoke")};
    half.process = half.type; /* any client */
    half.time = v->start;
    if (!is_there(&v->start)) return edn_error(e, r, v->at, "this operation has no start");
    qrt_status status = events_take(s, r, &half, e);
    int64_t since = s->places.at[s->places.count - 1].time;
    s->places.at[s->places.count - 1].since = since;
    half.type = (struct edn_form){EDN_ATOM, bytes_text(":ok")};
    half.time = v->end;
    if (status == QRT_OK && is_there(&v->end)) {
        status = events_take(s, r, &half, e);
        struct event_place *end = &s->places.at[s->places.count - 1];
        end->since = since;
        if (end->timed && end->time < since)
            return edn_error(e, r, v->end.text.data, "this operation ends before it starts");
    }
    s->rows++;
    return status;
}

qrt_status whole_take(struct events *s, const struct edn_reader *r, struct event *v, struct error *e) {
    qrt_status status = objects_open(s, r, v, e);
    if (status == QRT_OK && s->gathers && events_take_nemesis(s, v)) {
        s->rows++;
        return QRT_OK;
    }
    if (status != QRT_OK || s->gathers) return status == QRT_OK ? places_take(s, r, v, e) : status;
    if (!is_there(&v->key) && (event_is_transaction(r, &v->value) || event_is_transaction(r, &v->result)))
        v->function = (struct edn_form){EDN_ATOM, bytes_text(":txn")};
    uint8_t function = event_function(&v->function);
    bool read = is_reading(v), begins = s->place->begins;
    struct edn_form type = {EDN_ATOM, bytes_text(":invoke")}, nothing = {0};
    if (!begins && function) status = type_find(s, r, v, function, &type, e);
    if (status != QRT_OK) return status;
    client_name(s, s->place, v);
    v->type = type;
    v->time = begins ? v->start : v->end;
    v->assumed = !is_there(&v->outcome) && !(s->outcomes && is_there(&v->result));
    v->outcome = nothing;
    if (begins == read && function != HISTORY_TRANSACTION) /* a transaction's is both */
        v->value = nothing;                                /* a read's is its answer, another's its argument */
    if (begins || (s->outcomes && function != HISTORY_DELETE) || function == HISTORY_CAS) v->result = nothing;
    return events_take(s, r, v, e);
}
