/* Which of the formats a text has. See history_parse. */
#include "base/memory.h"
#include "base/unicode.h"
#include "record/history/events.h"
#include "record/history/initials.h"
#include "record/history/lines.h"
#include "record/history/table.h"
#include "record/history/text.h"

/* Skips white space, commas and comments. */
static const uint8_t *after_space(const uint8_t *p, const uint8_t *end) {
    for (; p < end; p++) {
        if (*p == ';')
            while (p + 1 < end && p[1] != '\n') p++;
        else if (!*p || !strchr(" \t\r\n\f,", *p))
            break;
    }
    return p;
}

/* Whether a text that begins with a bracket is JSON. There a string comes first, before any keyword, and after it a
 * comma, or a colon that does not begin a keyword. */
static bool is_json(const uint8_t *p, const uint8_t *end) {
    while (p < end && *p != '"' && *p != ':' && *p != '}' && *p != ';' && *p != '#') p++;
    if (p < end && *p == '}') return true; /* {} */
    if (p == end || *p != '"') return false;
    for (p++; p < end && *p != '"'; p++) p += *p == '\\';
    for (p++; p < end && strchr(" \t\r\n", *p) && *p;) p++;
    if (end - p < 2 || *p != ':') return p < end && (*p == ',' || *p == ']');
    static const char *const words[] = {"true", "false", "null"};
    for (int i = 0; i < 3; i++)
        if ((size_t)(end - p) > strlen(words[i]) && memcmp(p + 1, words[i], strlen(words[i])) == 0) return true;
    return !((p[1] | 0x20) >= 'a' && (p[1] | 0x20) <= 'z');
}

/* Goes to the list in an object that holds one: {"history": [...]}. If there is no such list, *found is false and the
 * reader stays at the object's beginning. */
static qrt_status list_find(struct edn_reader *r, bool *found, struct error *e) {
    static const char *const names[] = {"\"history\"", "\"events\"", "\"operations\""};
    struct edn_reader inside;
    struct edn_form name, value;
    enum edn_kind kind;
    qrt_status status = edn_enter(r, &inside, &kind, e);
    *found = false;
    while (status == QRT_OK && kind == EDN_MAP) {
        status = edn_next(&inside, &name, e);
        if (status != QRT_OK || name.kind == EDN_END) break;
        struct edn_reader list = inside, first;
        bool named = edn_is(&name, names[0]) || edn_is(&name, names[1]) || edn_is(&name, names[2]);
        if (named && edn_enter(&list, &first, &kind, NULL) == QRT_OK && kind == EDN_SEQUENCE) {
            *found = true;
            *r = list;
            break;
        }
        kind = EDN_MAP;
        status = edn_next(&inside, &value, e);
    }
    return status;
}

enum element { ELEMENT_NONE, ELEMENT_EVENT, ELEMENT_OPERATION, ELEMENT_WHOLE, ELEMENT_OTHER };

/* Classifies a map by its keys: whole operations have a start, our own also an order, and events have a type. */
static enum element map_look(struct edn_reader *inside) {
    struct edn_form name, value, type = {0};
    bool start = false, end = false, outcome = false, function = false;
    while (edn_next(inside, &name, NULL) == QRT_OK && name.kind != EDN_END) {
        if (edn_next(inside, &value, NULL) != QRT_OK) break;
        if (edn_is(&name, "\"invoke_order\"")) return ELEMENT_OPERATION;
        struct bytes text = name.text;
        if (text.size > 1) text = bytes_of(text.data + 1, text.size - 1 - (name.kind == EDN_STRING));
        enum role role = column_find(text).role;
        if (role == ROLE_TYPE) type = value;
        function = function || role == ROLE_FUNCTION || (role == ROLE_VALUE && value.kind == EDN_MAP);
        start = start || role == ROLE_START;
        end = end || role == ROLE_END;
        outcome = outcome || edn_is(&name, "\"outcome\"");
    }
    if (start && (type.kind ? !function && event_function(&type) : function && (end || outcome))) return ELEMENT_WHOLE;
    if (type.kind) return ELEMENT_EVENT;
    return outcome ? ELEMENT_OPERATION : start && function ? ELEMENT_WHOLE : ELEMENT_OTHER;
}

/* What the first element is, at the reader or in the list that begins there. */
static enum element element_look(struct edn_reader r) {
    struct edn_reader inside, first;
    struct edn_form value;
    enum edn_kind kind;
    if (edn_enter(&r, &inside, &kind, NULL) != QRT_OK || kind == EDN_END) return ELEMENT_OTHER;
    if (kind == EDN_SEQUENCE) {
        if (edn_enter(&inside, &first, &kind, NULL) != QRT_OK) return ELEMENT_OTHER;
        bool empty = kind == EDN_END && edn_next(&inside, &value, NULL) == QRT_OK && value.kind == EDN_END;
        if (kind == EDN_SEQUENCE) return ELEMENT_EVENT;
        if (kind == EDN_END) return empty ? ELEMENT_NONE : ELEMENT_OTHER;
        inside = first;
    }
    return map_look(&inside);
}

static qrt_status json_parse(struct history *h, struct bytes text, struct columns *columns, struct error *e) {
    struct edn_reader r = edn_reader_of(text, true);
    bool listed;
    h->json = true;
    qrt_status status = list_find(&r, &listed, e);
    if (status != QRT_OK) return status;
    enum element element = element_look(r);
    bool foreign = element == ELEMENT_EVENT || element == ELEMENT_WHOLE;
    if (element == ELEMENT_OPERATION || (listed && !foreign)) return history_parse_ours(h, &r, e);
    return events_read(h, &r, &syntax_edn, element == ELEMENT_WHOLE, columns, e);
}

/* Whether a square or round bracket begins a list of events or a tuple, and not a log line: [2026-03-02 09:00:01]
 * ... */
static bool is_event(struct edn_reader r) {
    struct edn_reader inside, first;
    struct edn_form process, type;
    enum edn_kind kind;
    if (edn_enter(&r, &inside, &kind, NULL) != QRT_OK || kind == EDN_END) return false;
    if (edn_enter(&inside, &first, &kind, NULL) == QRT_OK && kind != EDN_END) return true;
    return edn_next(&inside, &process, NULL) == QRT_OK && edn_next(&inside, &type, NULL) == QRT_OK &&
           (edn_is(&type, ":invoke") || edn_is(&type, ":info") || edn_is(&type, ":ok") || edn_is(&type, ":fail"));
}

/* Whether the text is an empty list and no more: a history without operations, as history_print_edn writes it. */
static bool is_empty(struct edn_reader r) {
    struct edn_reader inside;
    enum edn_kind kind;
    struct edn_form form;
    if (edn_enter(&r, &inside, &kind, NULL) != QRT_OK || kind != EDN_SEQUENCE) return false;
    if (edn_next(&inside, &form, NULL) != QRT_OK || form.kind != EDN_END) return false;
    edn_leave(&r, &inside);
    return edn_next(&r, &form, NULL) == QRT_OK && form.kind == EDN_END;
}

static qrt_status text_parse(struct history *h, struct bytes text, struct columns *columns, struct error *e) {
    struct edn_reader r = edn_reader_of(text, false);
    r.at = after_space(r.at, r.end);
    if (r.at == r.end) return history_error(e, text, text.data, "there is no history in this text");
    if (is_empty(r)) return QRT_OK;
    if ((*r.at == '{' || *r.at == '[') && is_json(r.at, r.end)) return json_parse(h, text, columns, e);
    bool edn = *r.at == '{' || *r.at == '#' || is_event(r);
    if (!edn) return events_read(h, &r, &syntax_log, false, columns, e);
    return events_read(h, &r, &syntax_edn, element_look(r) == ELEMENT_WHOLE, columns, e);
}

/* Refuses an event as Python's print() writes it. */
static qrt_status python_refuse(struct bytes text, struct error *e) {
    uint32_t i = 0;
    while (i < text.size && text.data[i] && strchr(" \t\r\n[(", text.data[i])) i++;
    if (i + 1 >= text.size || text.data[i] != '{' || text.data[i + 1] != '\'') return QRT_OK;
    return history_error(e, text, text.data + i,
                         "this is how Python prints a dict, with single quotes: write json.dumps(event) instead");
}

/* Refuses binary files that may hold a history, with advice. */
static qrt_status packed_refuse(struct bytes file, struct error *e) {
    static const struct {
        const char *begins, *advice;
    } kinds[] = {
        {"\x1f\x8b", "with gzip: unpack it first, as in gunzip -c FILE | quorate check -"},
        {"\x28\xb5\x2f\xfd", "with zstd: unpack it first, as in zstd -dc FILE | quorate check -"},
        {"\xfd\x37zXZ", "with xz: unpack it first, as in xz -dc FILE | quorate check -"},
        {"BZh", "with bzip2: unpack it first, as in bunzip2 -c FILE | quorate check -"},
        {"PK\3\4", "with zip: unpack it first, as in unzip -p FILE | quorate check -"},
        {"JEPSEN", "in Jepsen's own binary form: take history.edn, in the same directory"},
        {"PAR1", "as Parquet: save it as CSV or JSON, as in pandas.read_parquet(FILE).to_csv(\"history.csv\")"},
        {"SQLite format 3",
         "in a database: save the table as CSV, as in sqlite3 -header -csv FILE 'select * from ...'"},
    };
    static const char *const sheets[] = {"xl/", "opendocument.spreadsheet", "Index/Document.iwa"};
    bool zip = file.size > 4 && !memcmp(file.data, "PK\3\4", 4);
    bool sheet = file.size > 8 && !memcmp(file.data, "\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1", 8); /* Excel until 2003 */
    for (size_t i = 0; zip && i < sizeof sheets / sizeof *sheets; i++)
        sheet = sheet || mem_find(file.data, file.size, sheets[i], strlen(sheets[i]));
    if (sheet)
        return error_set(e, QRT_EPARSE,
                         "this is a workbook of Excel or another spreadsheet: save the sheet as CSV there");
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        if (file.size >= strlen(kinds[i].begins) && !memcmp(file.data, kinds[i].begins, strlen(kinds[i].begins)))
            return error_set(e, QRT_EPARSE, "the history is packed %s", kinds[i].advice);
    return QRT_OK;
}

/* After an error h is as it was. */
static qrt_status form_parse(struct history *h, struct bytes text, bool table, struct columns *columns,
                             struct error *e) {
    size_t count = h->count, names = h->names.count, nemesis = h->nemesis.count;
    uint64_t order = h->order;
    struct bytes unread = h->unread;
    bool json = h->json, spanning = h->spanning;
    struct knowledge known = knowledge_clone(&h->known);
    qrt_status status = table ? json_parse(h, text, columns, e) : text_parse(h, text, columns, e);
    knowledge_free(status == QRT_OK ? &known : &h->known);
    if (status == QRT_OK) return QRT_OK;
    h->known = known;
    h->spanning = spanning;
    h->count = count;
    h->names.count = names;
    h->nemesis.count = nemesis;
    h->order = order;
    h->unread = unread;
    h->json = json;
    return status;
}

static uint64_t dropped_read(struct bytes text) {
    uint64_t count = 0;
    size_t at = strlen(DROPPED_EDN);
    if (text.size <= at || memcmp(text.data, DROPPED_EDN, at)) return 0;
    for (; at < text.size && text_is_digit((char)text.data[at]) && count < INT64_MAX / 16; at++)
        count = count * 10 + (text.data[at] & 15u);
    return count;
}

/* json: of a table that writes NIL. */
static bool begins_with_nil(struct bytes json) {
    struct history trial;
    history_init(&trial);
    bool begins = !form_parse(&trial, json, true, NULL, &(struct error){0}) && initials_found_unwritten(&trial);
    history_free(&trial);
    return begins;
}

qrt_status history_parse_columns(struct history *h, struct bytes text, struct columns *unread, struct error *e) {
    scoped_buffer room = {}, json = {}, lines = {};
    struct table_initials initials = {0};
    size_t first = h->count;
    bool table = false;
    qrt_status status = packed_refuse(text, e);
    if (status == QRT_OK) status = unicode_decode(text, OS_UTF_8, &room, &text, e);
    if (status == QRT_OK) status = python_refuse(text, e);
    struct bytes source = text;
    if (status == QRT_OK) status = table_decode(&text, &json, &initials, &table, e);
    if (status == QRT_OK && initials.written && begins_with_nil(text)) {
        initials.as_nil = true;
        text = source;
        status = table_decode(&text, &json, &initials, &table, e);
    }
    if (status == QRT_OK) {
        status = form_parse(h, text, table, unread, e);
        if (status != QRT_OK && table && e) table_error_move(source, text, e);
        if (status != QRT_OK && !table && lines_pick(&text, &lines)) {
            if (e) error_clear(e);
            status = form_parse(h, text, false, unread, e);
        }
    }
    if (status == QRT_OK && table) initials_mark(h, first, &initials.lines);
    if (status == QRT_OK) h->dropped.count += dropped_read(source);
    buffer_free(&initials.lines);
    return status;
}

qrt_status history_parse(struct history *h, struct bytes text, struct error *e) {
    return history_parse_columns(h, text, NULL, e);
}
