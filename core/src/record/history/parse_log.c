/* Events as lines: Jepsen's history.txt, its jepsen.log, and what it prints while it runs. A line is an event when it
 * has the event's four fields, after its logger's name or at its beginning. All other lines are ignored.
 *
 *   3<tab>:ok<tab>:cas<tab>[1 2]                                                      history.txt
 *   INFO  jepsen.util - 3<tab>:ok<tab>:cas<tab>[1 2]                                  2014, etcd's (events.h)
 *   INFO [2021-02-08 11:17:57,842] jepsen worker 3 - jepsen.util 3<tab>:ok ...        on the console
 *   2021-02-26 11:42:48,806{GMT}<tab>INFO<tab>[jepsen worker 3] jepsen.util: 3<tab>:ok ...    jepsen.log
 *   2026-07-14 09:00:02,000{GMT}<tab>INFO<tab>[jepsen worker 3] jepsen.print: 3<tab>:ok ...   since Jepsen 0.3.12
 *
 * Tabs may have become spaces. A fifth field is the error, in words. */
#include "base/memory.h"
#include "base/unicode.h"
#include "record/history/events.h"
#include "record/history/text.h"

static bool is_blank(uint8_t c) {
    return c == ' ' || c == '\t';
}

/* Finds a type field with a blank before and after it; NULL if the line has no such field. */
static const uint8_t *type_word_find(const uint8_t *at, const uint8_t *end) {
    static const char *const types[] = {":invoke", ":ok", ":fail", ":info"};
    for (const uint8_t *p = at; p < end && (p = memchr(p, ':', (size_t)(end - p))); p++) {
        for (int i = 0; i < 4; i++) {
            size_t size = strlen(types[i]);
            if (p > at && is_blank(p[-1]) && (size_t)(end - p) > size && memcmp(p, types[i], size) == 0 &&
                is_blank(p[size]))
                return p;
        }
    }
    return NULL;
}

/* The process is the text before the type: one form, or several words before a tab. */
static bool process_take(struct events *s, const uint8_t *at, const uint8_t *type, struct edn_form *process) {
    const uint8_t *end = type;
    while (end > at && is_blank(end[-1])) end--;
    struct edn_reader r = edn_reader_of(s->start.whole, false);
    struct edn_form rest;
    r.at = at;
    r.end = end;
    if (at < end && edn_next(&r, process, NULL) == QRT_OK && edn_next(&r, &rest, NULL) == QRT_OK &&
        rest.kind == EDN_END)
        return true;
    if (at == end || type[-1] != '\t' || !unicode_is_utf8(bytes_of(at, (size_t)(end - at)))) return false;
    buffer_clear(&s->words);
    unicode_quote(&s->words, bytes_of(at, (size_t)(end - at)));
    *process = (struct edn_form){EDN_STRING, bytes_of(s->words.data, s->words.size)};
    return true;
}

/* Where the fields begin: after "jepsen.util" or "jepsen.print" and the " - " or ": " that follows; without a logger's
 * name, at the line's beginning. *etcd: only the level precedes the name, and " - " follows it. */
static const uint8_t *fields_find(struct bytes line, const uint8_t *type, bool *logged, bool *etcd) {
    static const char *const loggers[] = {"jepsen.util", "jepsen.print"};
    static const char level[] = "INFO ";
    const char *logger = loggers[0];
    const uint8_t *at = mem_find(line.data, (size_t)(type - line.data), logger, strlen(logger)), *first = line.data;
    if (!at) at = mem_find(line.data, (size_t)(type - line.data), logger = loggers[1], strlen(loggers[1]));
    *logged = at != NULL;
    *etcd = false;
    if (!at) return line.data;
    if ((size_t)(at - first) >= strlen(level) && memcmp(first, level, strlen(level)) == 0) first += strlen(level);
    while (first > line.data && first < at && is_blank(*first)) first++;
    bool alone = first == at;
    at += strlen(logger);
    if (at < type && *at == ':') at++;
    while (at < type && is_blank(*at)) at++;
    if (type - at <= 2 || at[0] != '-' || !is_blank(at[1])) return at;
    *etcd = alone;
    for (at++; at < type && is_blank(*at);) at++;
    return at;
}

/* logged: the line names its logger; else it is an event only if it has a function. */
static qrt_status fields_take(struct events *s, const uint8_t *type, const uint8_t *end, bool logged, struct event *v,
                              struct error *e) {
    struct edn_reader r = edn_reader_of(s->start.whole, false);
    struct edn_form *const fields[] = {&v->type, &v->function, &v->value, &v->error};
    static const char *const names[] = {"type", "function", "value"};
    r.at = type;
    r.end = end;
    for (int i = 0; i < 3; i++) {
        qrt_status status = edn_next(&r, fields[i], e);
        bool told = i == 2 && !edn_is(&v->type, ":info") && !edn_is(&v->type, ":fail");
        if (status != QRT_OK && i == 2 && !told) { /* such as a Java object; the value does not matter here */
            v->value = (struct edn_form){0};
            r.at = end;
            break;
        }
        if (status != QRT_OK) return status;
        if (fields[i]->kind == EDN_END && i == 1 && !logged) return QRT_OK;
        if (fields[i]->kind == EDN_END) return edn_error(e, &r, end, "the line ends before its %s", names[i]);
    }
    while (r.at < end && is_blank(*r.at)) r.at++;
    if (r.at == end) return events_take(s, &r, v, e);
    if (edn_is(&v->type, ":invoke")) return edn_error(e, &r, r.at, "the line goes on after its value");
    v->error = (struct edn_form){EDN_ATOM, bytes_of(r.at, (size_t)(end - r.at))};
    return events_take(s, &r, v, e);
}

/* Skips a line that is not an event. events_read refuses a text without any event. */
static qrt_status line_take(struct events *s, struct bytes line, struct error *e) {
    const uint8_t *end = line.data + line.size, *type = type_word_find(line.data, end);
    if (!type) return QRT_OK;
    bool logged, etcd;
    struct event v = {.at = line.data};
    const uint8_t *at = fields_find(line, type, &logged, &etcd);
    if (!process_take(s, at, type, &v.process)) return QRT_OK;
    if (!logged && v.process.kind == EDN_STRING && *at != '"') return QRT_OK; /* words of another logger */
    if (etcd) v.source = EVENT_ETCD;
    return fields_take(s, type, end, logged, &v, e);
}

static const uint8_t *line_end(const struct events *s, const uint8_t *at) {
    const uint8_t *end = memchr(at, s->line_break, (size_t)(s->start.end - at));
    return end ? end : s->start.end;
}

static qrt_status log_read_one(struct events *s, const uint8_t *at, struct error *e) {
    const uint8_t *end = line_end(s, at);
    while (end > at && (end[-1] == '\r' || is_blank(end[-1]))) end--;
    return line_take(s, bytes_of(at, (size_t)(end - at)), e);
}

static qrt_status log_read_all(struct events *s, struct error *e) {
    for (const uint8_t *at = s->start.whole.data; at < s->start.end; at = line_end(s, at) + 1) {
        qrt_status status = log_read_one(s, at, e);
        if (status != QRT_OK) return status;
    }
    return QRT_OK;
}

const struct event_syntax syntax_log = {log_read_all, log_read_one};
