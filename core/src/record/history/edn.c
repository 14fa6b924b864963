/* EDN forms as slices of their text. See edn.h. */
#include "record/history/edn.h"

#include <string.h>

#include "base/text.h"
#include "record/history/text.h"

enum { DEPTH_MAX = 64 }; /* of nested collections; histories need three */

struct edn_reader edn_reader_of(struct bytes text, bool json) {
    return (struct edn_reader){.whole = text, .at = text.data, .end = text.data + text.size, .json = json};
}

qrt_status edn_error(struct error *e, const struct edn_reader *r, const uint8_t *at, const char *format, ...) {
    char words[ERROR_TEXT_MAX];
    va_list args;
    va_start(args, format);
    text_print(words, sizeof words, format, args);
    va_end(args);
    return history_error(e, r->whole, at, "%s", words);
}

enum { SPACE = 1, BRACKET = 2, COLON = 4 };
static const uint8_t classes[256] = {
    [' '] = SPACE,   [','] = SPACE,   ['\n'] = SPACE,  ['\t'] = SPACE,  ['\r'] = SPACE,
    ['\f'] = SPACE,  [':'] = COLON,   ['"'] = BRACKET, [';'] = BRACKET, ['('] = BRACKET,
    [')'] = BRACKET, ['['] = BRACKET, [']'] = BRACKET, ['{'] = BRACKET, ['}'] = BRACKET,
};

static bool is_space(const struct edn_reader *r, uint8_t c) {
    return classes[c] & (r->json ? SPACE | COLON : SPACE);
}

static bool is_delimiter(const struct edn_reader *r, uint8_t c) {
    return classes[c] & (r->json ? SPACE | BRACKET | COLON : SPACE | BRACKET);
}

static qrt_status form_read(struct edn_reader *r, struct edn_form *form, int depth, struct error *e);

static qrt_status too_deep(const struct edn_reader *r, struct error *e) {
    return edn_error(e, r, r->at, "forms are nested more than %d deep", DEPTH_MAX);
}

/* Past white space, comments and discarded forms (#_ form). */
static qrt_status space_skip(struct edn_reader *r, int depth, struct error *e) {
    for (;;) {
        while (r->at < r->end && is_space(r, *r->at)) r->at++;
        if (r->at == r->end) return QRT_OK;
        if (*r->at == ';') {
            while (r->at < r->end && *r->at != '\n') r->at++;
        } else if (r->end - r->at >= 2 && r->at[0] == '#' && r->at[1] == '_') {
            const uint8_t *start = r->at;
            if (depth >= DEPTH_MAX) return too_deep(r, e);
            struct edn_form discarded;
            r->at += 2;
            qrt_status status = form_read(r, &discarded, depth + 1, e);
            if (status != QRT_OK) return status;
            if (discarded.kind == EDN_END) return edn_error(e, r, start, "nothing follows #_");
        } else {
            return QRT_OK;
        }
    }
}

static qrt_status string_read(struct edn_reader *r, struct error *e) {
    const uint8_t *start = r->at++;
    for (; r->at < r->end; r->at++) {
        if (*r->at == '\\')
            r->at++;
        else if (*r->at == '"') {
            r->at++;
            return QRT_OK;
        }
    }
    r->at = r->end;
    return edn_error(e, r, start, "the string that begins here is not closed");
}

static void atom_read(struct edn_reader *r) {
    if (r->end - r->at >= 2 && *r->at == '\\') r->at += 2; /* a character, which may be a delimiter: \( */
    while (r->at < r->end && !is_delimiter(r, *r->at)) r->at++;
}

static uint8_t closing_of(uint8_t opening) {
    return opening == '(' ? ')' : opening == '[' ? ']' : '}';
}

static qrt_status not_closed(const struct edn_reader *r, const uint8_t *start, struct error *e) {
    return edn_error(e, r, start, "the '%c' that begins here is not closed", *start);
}

static qrt_status collection_read(struct edn_reader *r, bool map, int depth, struct error *e) {
    const uint8_t *start = r->at++;
    if (depth >= DEPTH_MAX) return too_deep(r, e);
    for (size_t count = 0;; count++) {
        qrt_status status = space_skip(r, depth, e);
        if (status != QRT_OK) return status;
        if (r->at == r->end) return not_closed(r, start, e);
        if (*r->at == closing_of(*start)) {
            if (map && count % 2)
                return edn_error(e, r, r->at, "the last key of the %s has no value", r->json ? "object" : "map");
            r->at++;
            return QRT_OK;
        }
        struct edn_form inner;
        status = form_read(r, &inner, depth + 1, e);
        if (status != QRT_OK) return status;
    }
}

/* #{a set}, #tag form, ##Inf; and what Clojure prints beside EDN: #"a pattern", #'a/name. Only our own tag has a
 * meaning. */
static qrt_status dispatch_read(struct edn_reader *r, struct edn_form *form, int depth, struct error *e) {
    const uint8_t *start = r->at++, next = r->at < r->end ? *r->at : 0;
    form->kind = next == '{' ? EDN_SET : EDN_TAGGED;
    if (next == '{') return collection_read(r, false, depth, e);
    if (next == '"') return string_read(r, e);
    atom_read(r);
    if (next == '#' || next == '\'') {
        form->kind = EDN_ATOM;
        return QRT_OK;
    }
    struct bytes tag = bytes_of(start, (size_t)(r->at - start));
    if (tag.size < 2) return edn_error(e, r, start, "there is no tag after '#'");
    if (depth >= DEPTH_MAX) return too_deep(r, e);
    struct edn_form inner;
    qrt_status status = form_read(r, &inner, depth + 1, e);
    if (status != QRT_OK) return status;
    if (inner.kind == EDN_END) return edn_error(e, r, start, "nothing follows the tag");
    if (!bytes_equal(tag, bytes_text("#quorate/hex"))) return QRT_OK;
    if (inner.kind != EDN_STRING) return edn_error(e, r, start, "#quorate/hex needs a string");
    *form = (struct edn_form){EDN_HEX, inner.text};
    return QRT_OK;
}

static qrt_status form_dispatch(struct edn_reader *r, struct edn_form *form, int depth, struct error *e) {
    switch (*r->at) {
    case '"': form->kind = EDN_STRING; return string_read(r, e);
    case '[':
    case '(': form->kind = EDN_SEQUENCE; return collection_read(r, false, depth, e);
    case '{': form->kind = EDN_MAP; return collection_read(r, true, depth, e);
    case '#': return dispatch_read(r, form, depth, e);
    case ')':
    case ']':
    case '}': return edn_error(e, r, r->at, "'%c' has no opening bracket", *r->at);
    default:
        form->kind = EDN_ATOM;
        atom_read(r);
        return QRT_OK;
    }
}

/* Whether the reader has come to the end of what it reads. */
static bool is_end(const struct edn_reader *r) {
    return r->at == r->end || (r->opened && *r->at == closing_of(*r->opened));
}

/* null; or what Python writes for a value that is missing. */
static bool is_missing(const struct edn_form *form) {
    uint8_t first = *form->text.data;
    return first == 'n' ? edn_is(form, "null") : first == 'N' && (edn_is(form, "NaN") || edn_is(form, "None"));
}

static qrt_status form_read(struct edn_reader *r, struct edn_form *form, int depth, struct error *e) {
    *form = (struct edn_form){0};
    qrt_status status = space_skip(r, depth, e);
    if (status != QRT_OK) return status;
    if (r->at == r->end || (depth == 0 && is_end(r))) return QRT_OK;
    const uint8_t *start = r->at;
    status = form_dispatch(r, form, depth, e);
    if (status != QRT_OK) return status;
    if (form->kind == EDN_HEX) return QRT_OK;
    form->text = bytes_of(start, (size_t)(r->at - start));
    if (form->kind == EDN_ATOM && (r->json ? is_missing(form) : edn_is(form, "nil"))) form->kind = EDN_NIL;
    return QRT_OK;
}

qrt_status edn_next(struct edn_reader *r, struct edn_form *form, struct error *e) {
    qrt_status status = form_read(r, form, 0, e);
    bool open = status == QRT_OK && form->kind == EDN_END && r->opened && r->at == r->end;
    return open ? not_closed(r, r->opened, e) : status;
}

struct edn_reader edn_inside(const struct edn_reader *r, const struct edn_form *form) {
    const uint8_t *start = form->text.data;
    struct edn_reader inside = *r;
    inside.at = start + 1 + (form->kind == EDN_SET);
    inside.end = start + form->text.size - 1;
    inside.opened = NULL;
    return inside;
}

qrt_status edn_enter(struct edn_reader *r, struct edn_reader *inside, enum edn_kind *kind, struct error *e) {
    *kind = EDN_END;
    qrt_status status = space_skip(r, 0, e);
    while (status == QRT_OK && !is_end(r) && *r->at == '#') {
        atom_read(r);
        status = space_skip(r, 0, e);
    }
    if (status != QRT_OK || is_end(r) || !strchr("[({", *r->at) || !*r->at) return status;
    *kind = *r->at == '{' ? EDN_MAP : EDN_SEQUENCE;
    *inside = *r;
    inside->opened = inside->at++;
    return QRT_OK;
}

void edn_leave(struct edn_reader *r, const struct edn_reader *inside) {
    r->at = inside->at + 1;
}

/* edn_next has validated the form, so this cannot fail. */
struct edn_form edn_untag(const struct edn_reader *r, const struct edn_form *form, struct bytes *tag) {
    const uint8_t *start = form->text.data;
    struct edn_reader rest = *r;
    struct edn_form inner;
    rest.at = start;
    rest.end = start + form->text.size;
    rest.opened = NULL;
    atom_read(&rest);
    *tag = bytes_of(start, (size_t)(rest.at - start));
    return form_read(&rest, &inner, 0, NULL) == QRT_OK ? inner : (struct edn_form){0};
}

bool edn_is(const struct edn_form *form, const char *atom) {
    return bytes_equal(form->text, bytes_text(atom));
}
