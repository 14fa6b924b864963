/* Events as EDN or JSON: maps, records and tuples, one after another or in one vector or list.
 *
 *   {:process 3, :type :invoke, :f :cas, :key "k", :value [1 2]}
 *   #jepsen.history.Op{:index 6, :time 1200, :type :ok, :process 3, :f :cas, :value [1 2]}
 *   [3 :ok :cas [1 2]]
 *   {"process": 3, "type": "invoke", "f": "cas", "key": "k", "value": [1, 2]} */
#include "record/history/events.h"
#include "record/history/text.h"

static struct column_name *column_name(const struct edn_form *key, struct column_name *column) {
    struct bytes name = key->text;
    if (key->kind == EDN_STRING) name = bytes_of(name.data + 1, name.size - 2);
    if (key->kind == EDN_ATOM && name.data[0] == ':') name = bytes_of(name.data + 1, name.size - 1);
    *column = column_find(key->kind == EDN_STRING || key->kind == EDN_ATOM ? name : (struct bytes){0});
    column->text = key->text;
    return column;
}

/* The column of the map's key at that place. Most maps of a text have the same ones in the same order, though some may
 * be left out. */
static const struct column_name *column_of(struct events *s, const struct edn_form *key, int place,
                                           struct column_name *found) {
    int free = place;
    for (int i = place; i < UNREAD_MAX; i++) {
        struct column_name *head = &s->heads[i];
        if (bytes_equal(head->text, key->text)) return head;
        if (head->text.data) continue;
        free = i;
        break;
    }
    return column_name(key, free < UNREAD_MAX ? &s->heads[free] : found);
}

static void unread_add(struct events *s, struct event *v, struct bytes key, const struct edn_form *value) {
    if (!has_text(value) || v->unread == UNREAD_MAX) return;
    bool quoted = key.size > 1 && key.data[0] == '"';
    s->unread[v->unread].name = quoted ? bytes_of(key.data + 1, key.size - 2) : key;
    s->unread[v->unread++].value = value->text;
}

static bool outcomes_disagree(const struct edn_form *a, const struct edn_form *b) {
    enum history_outcome x = event_ending(a), y = event_ending(b);
    return x && y && (x == HISTORY_OK) != (y == HISTORY_OK);
}

/* If a role has two columns, the one with the lower rank wins, unless it is empty. */
static qrt_status field_take(struct events *s, struct event *v, const struct edn_reader *r,
                             const struct column_name *column, const struct edn_form *key, const struct edn_form *value,
                             const struct column_name *of[ROLES], struct error *e) {
    if (column->role == ROLE_NONE) {
        unread_add(s, v, key->text, value);
        return QRT_OK;
    }
    struct edn_form *field = &v->forms[column->role];
    bool first = field->kind == EDN_END;
    if (first) {
        *field = *value;
        of[column->role] = column;
        return QRT_OK;
    }
    const struct column_name *before = of[column->role];
    if (before->rank == column->rank && !bytes_equal(before->text, key->text))
        return edn_error(e, r, key->text.data, "the columns %.*s and %.*s have the same meaning: leave one out",
                         (int)before->text.size, (const char *)before->text.data, (int)key->text.size,
                         (const char *)key->text.data);
    if (before->rank == column->rank)
        return edn_error(e, r, key->text.data, "the key %.*s appears twice", (int)key->text.size,
                         (const char *)key->text.data);
    if (column->role == ROLE_OUTCOME && outcomes_disagree(field, value))
        return edn_error(e, r, value->text.data,
                         "two columns disagree on how this operation ended: keep one, named outcome");
    bool better = !has_text(field) || (has_text(value) && column->rank < before->rank);
    unread_add(s, v, better ? before->text : key->text, better ? field : value);
    if (!better) return QRT_OK;
    *field = *value;
    of[column->role] = column;
    return QRT_OK;
}

/* A map is ours if its first four fields are in the order of history_print_edn, which no other tool uses. */
static qrt_status map_take(struct events *s, struct edn_reader *r, struct event *v, struct error *e) {
    struct column_name found, spare[ROLES + 1];
    const struct column_name *of[ROLES];
    for (int count = 0, ordered = 0;; count++) {
        struct edn_form key, value;
        qrt_status status = edn_next(r, &key, e);
        if (status != QRT_OK) return status;
        if (key.kind == EDN_END) {
            if (ordered >= 4) v->source = EVENT_OURS;
            return s->whole ? whole_take(s, r, v, e) : events_take(s, r, v, e);
        }
        status = edn_next(r, &value, e);
        if (status != QRT_OK) return status;
        if (value.kind == EDN_END)
            return edn_error(e, r, r->at, "the last key of the %s has no value", r->json ? "object" : "map");
        const struct column_name *column = column_of(s, &key, count, &found);
        if (column == &found) {
            spare[found.role] = found;
            column = &spare[found.role];
        }
        status = field_take(s, v, r, column, &key, &value, of, e);
        if (status != QRT_OK) return status;
        ordered += (int)column->role == count && column->rank == 0 && ordered == count && !r->json;
    }
}

static qrt_status tuple_take(struct events *s, struct edn_reader *r, struct event *v, struct error *e) {
    struct edn_form *const fields[] = {&v->process, &v->type, &v->function, &v->value};
    struct edn_form rest;
    qrt_status status = QRT_OK;
    for (int i = 0; i < 4 && status == QRT_OK; i++) status = edn_next(r, fields[i], e);
    if (status == QRT_OK) status = edn_next(r, &rest, e);
    if (status != QRT_OK) return status;
    if (v->function.kind == EDN_END || rest.kind != EDN_END)
        return edn_error(e, r, v->at, "an event in brackets is [process type f value]");
    return events_take(s, r, v, e);
}

/* The next event, and whether there was one. */
static qrt_status event_take(struct events *s, struct edn_reader *r, bool *more, struct error *e) {
    struct edn_reader inside;
    struct edn_form other;
    enum edn_kind kind;
    qrt_status status = edn_enter(r, &inside, &kind, e);
    if (status != QRT_OK) return status;
    if (kind == EDN_END) {
        status = edn_next(r, &other, e);
        *more = false;
        return status != QRT_OK || other.kind == EDN_END
                   ? status
                   : edn_error(e, r, other.text.data, "an event is %s",
                               r->json ? "an object, such as {\"process\": 0, \"type\": \"invoke\", \"f\": \"read\"}"
                                       : "a map, such as {:process 0, :type :invoke, :f :read}");
    }
    struct event v = {.at = inside.opened};
    status = kind == EDN_MAP ? map_take(s, &inside, &v, e) : tuple_take(s, &inside, &v, e);
    edn_leave(r, &inside);
    return status;
}

/* Whether what is inside of the text's first bracket are events, and not the fields of one. */
static bool holds_events(struct edn_reader inside) {
    struct edn_reader first;
    enum edn_kind kind;
    struct edn_form form;
    if (edn_enter(&inside, &first, &kind, NULL) != QRT_OK) return false;
    return kind != EDN_END || (edn_next(&inside, &form, NULL) == QRT_OK && form.kind == EDN_END);
}

static qrt_status edn_read_all(struct events *s, struct error *e) {
    struct edn_reader outside = s->start, inside, *r = &outside;
    enum edn_kind kind;
    struct edn_form rest;
    qrt_status status = edn_enter(r, &inside, &kind, e);
    if (status != QRT_OK) return status;
    bool listed = kind == EDN_SEQUENCE && holds_events(inside);
    if (listed) r = &inside;
    for (bool more = true; more && status == QRT_OK;) status = event_take(s, r, &more, e);
    if (status != QRT_OK || !listed || outside.opened) return status;
    edn_leave(&outside, &inside);
    status = edn_next(&outside, &rest, e);
    if (status != QRT_OK || rest.kind == EDN_END) return status;
    return edn_error(e, &outside, rest.text.data, "something follows the end of the history");
}

static qrt_status edn_read_one(struct events *s, const uint8_t *at, struct error *e) {
    struct edn_reader r = s->start;
    bool more;
    r.at = at;
    return event_take(s, &r, &more, e);
}

const struct event_syntax syntax_edn = {edn_read_all, edn_read_one};
