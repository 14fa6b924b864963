/* See inventory.h. */
#include "machine/inventory.h"

#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "base/unicode.h"

#define MARK "#fields "
enum { DIGITS = 8, MARK_SIZE = sizeof MARK - 1, NAME_AT = 1 + DIGITS };

static uint32_t number_at(const uint8_t *digits) {
    char text[DIGITS + 1] = "";
    memcpy(text, digits, DIGITS);
    return (uint32_t)strtoull(text, NULL, 16);
}

static void names_add(char *list, size_t size, const char *name) {
    char before[FIELD_LINE_MAX];
    text_format(before, sizeof before, "%s", list);
    text_fit(list, size, "%s%s%s", before, *before ? ", " : "", name);
}

static void list_add(char list[FIELD_LIST_MAX], const char *name) {
    names_add(list, FIELD_LIST_MAX, name);
}

static bool is_plain(const struct field_hash *field) {
    return field->kind == FIELD_PLAIN || field->kind == FIELD_MEMO;
}

static bool is_compared(const struct field_hash *field) {
    return field->kind != FIELD_MEMO && field->kind != FIELD_CUSTOM && field->kind != FIELD_LOOSE;
}

static void add_hash(struct inventory *i, struct field_hash field, const char name[FIELD_NAME_MAX]) {
    bool lasts = field.kind == FIELD_LASTING || field.kind == FIELD_LASTING_INITIAL;
    struct field_hashes *all = lasts ? &i->lasting : &i->hashes;
    if (all->count < FIELDS_MAX) {
        memcpy((lasts ? i->lasting_names : i->names)[all->count], name, FIELD_NAME_MAX);
        all->at[all->count++] = field;
    } else if (is_plain(&field)) {
        i->hashes.complete = false;
    } else if (!lasts && field.kind != FIELD_INITIAL && is_compared(&field)) {
        list_add(i->uncompared, name);
    }
}

static void add_line(struct inventory *i, const uint8_t *line, size_t size) {
    char name[FIELD_NAME_MAX] = "";
    struct field_hash field = {.name = (uint32_t)hash_bytes(line + NAME_AT, size - NAME_AT, 0),
                               .value = number_at(line + 1),
                               .kind = (char)line[0]};
    text_format(name, sizeof name, "%.*s", (int)(size - NAME_AT), (const char *)line + NAME_AT);
    unicode_clean(name, sizeof name);
    switch (field.kind) {
    case FIELD_OMITTED: list_add(i->omitted, name); break;
    case FIELD_UNSURE: list_add(i->unsure, name); break;
    case FIELD_RESET: list_add(i->reset, name); break;
    case FIELD_STALE: list_add(i->stale, name); break;
    case FIELD_LOADED: names_add(i->loaded, sizeof i->loaded, name); break;
    case FIELD_OPENED: names_add(i->flags, sizeof i->flags, name); break;
    default: add_hash(i, field, name); break;
    }
}

void inventory_take(struct buffer *reply, struct inventory *out) {
    *out = (struct inventory){0};
    if (reply->size < MARK_SIZE + DIGITS) return;
    size_t before_mark = reply->size - MARK_SIZE - DIGITS;
    const uint8_t *mark = reply->data + before_mark, *end;
    size_t size = number_at(mark + MARK_SIZE);
    if (memcmp(mark, MARK, MARK_SIZE) || size > before_mark) return;
    out->hashes.complete = true;
    for (const uint8_t *line = mark - size; (end = memchr(line, '\n', (size_t)(mark - line))); line = end + 1)
        if (end - line > NAME_AT) add_line(out, line, (size_t)(end - line));
    reply->size = before_mark - size;
}

static const struct field_hash *find(const struct field_hashes *all, uint32_t name) {
    for (int i = 0; i < all->count; i++)
        if (all->at[i].name == name) return &all->at[i];
    return NULL;
}

static const char *name_of(const struct inventory *names, const struct field_hash *field) {
    if (!names) return "a field";
    bool lasts = field->kind == FIELD_LASTING;
    const struct field_hashes *all = lasts ? &names->lasting : &names->hashes;
    const struct field_hash *named = find(all, field->name);
    return named ? (lasts ? names->lasting_names : names->names)[named - all->at] : "a field";
}

bool inventory_differences(const struct inventory *names, const struct field_hashes *a, const struct field_hashes *b,
                           char list[FIELD_LIST_MAX]) {
    *list = 0;
    for (int i = 0; i < a->count; i++) {
        const struct field_hash *one = &a->at[i], *other = find(b, one->name);
        if (!other || other->value == one->value) continue;
        if (one->kind == FIELD_INITIAL && other->kind == FIELD_INITIAL) continue;
        if (is_compared(one) && is_compared(other)) list_add(list, name_of(names, one));
    }
    return *list != 0;
}

bool inventory_differences_of(enum field_kind kind, const struct inventory *names, const struct field_hashes *a,
                              const struct field_hashes *b, char list[FIELD_LIST_MAX]) {
    *list = 0;
    for (int i = 0; i < a->count; i++) {
        const struct field_hash *one = &a->at[i], *other = find(b, one->name);
        bool differs = other ? other->value != one->value : kind == FIELD_MEMO;
        if (one->kind == (char)kind && differs) list_add(list, name_of(names, one));
    }
    return *list != 0;
}

bool fields_are_loose(const struct field_hashes *a, const struct field_hashes *b) {
    for (int i = 0; i < a->count; i++) {
        const struct field_hash *other = a->at[i].kind == FIELD_LOOSE ? find(b, a->at[i].name) : NULL;
        if (other && other->value == a->at[i].value) return true;
    }
    return false;
}

static bool has_plain_fields_of(const struct field_hashes *a, const struct field_hashes *b) {
    for (int i = 0; i < b->count; i++) {
        const struct field_hash *found = find(a, b->at[i].name);
        if (is_plain(&b->at[i]) && (!found || found->value != b->at[i].value)) return false;
    }
    return b->complete;
}

bool fields_plainly_equal(const struct field_hashes *a, const struct field_hashes *b) {
    return has_plain_fields_of(a, b) && has_plain_fields_of(b, a);
}
