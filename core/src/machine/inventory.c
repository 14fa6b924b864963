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

static void list_add(char *list, size_t size, const char *separator, const char *name) {
    char before[2 * FIELD_LIST_MAX];
    text_format(before, sizeof before, "%s", list);
    text_fit(list, size, "%s%s%s", before, *before ? separator : "", name);
}

static void name_add(char list[FIELD_LIST_MAX], const char *name) {
    list_add(list, FIELD_LIST_MAX, ", ", name);
}

static void add_hash(struct inventory *i, struct field_hash field, const char *name) {
    if (i->hashes.count < FIELDS_MAX) {
        text_fit(i->names[i->hashes.count], FIELD_NAME_MAX, "%s", name);
        i->hashes.at[i->hashes.count++] = field;
    } else if (field.kind == FIELD_PLAIN) {
        i->hashes.complete = false;
    } else if (field.kind == FIELD_WRITTEN) {
        name_add(i->uncompared, name);
    }
}

static void add_line(struct inventory *i, const uint8_t *line, size_t size) {
    char name[sizeof i->omitted];
    struct field_hash field = {.name = (uint32_t)hash_bytes(line + NAME_AT, size - NAME_AT, 0),
                               .value = number_at(line + 1),
                               .kind = (char)line[0]};
    bool loaded = field.kind == FIELD_LOADED;
    text_format(name, sizeof name, loaded ? "the variable %.*s has data until migrate() moves it" : "%.*s",
                (int)(size - NAME_AT), (const char *)line + NAME_AT);
    unicode_clean(name, sizeof name);
    i->never_saved |= field.kind == FIELD_OMITTED;
    if (field.kind == FIELD_OMITTED || loaded)
        list_add(i->omitted, sizeof i->omitted, "; ", name);
    else if (field.kind == FIELD_RENAMED)
        name_add(i->renamed, name);
    else
        add_hash(i, field, name);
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

qrt_status inventory_whole(const struct inventory *i, struct error *e) {
    if (!*i->omitted) return QRT_OK;
    return error_set(e, QRT_ESCRIPT, "%s; a snapshot cannot keep that: " INVENTORY_REMEDY, i->omitted);
}

static const struct field_hash *find(const struct field_hashes *all, uint32_t name) {
    for (int i = 0; i < all->count; i++)
        if (all->at[i].name == name) return &all->at[i];
    return NULL;
}

static const char *name_of(const struct inventory *names, const struct field_hash *field) {
    const struct field_hash *named = names ? find(&names->hashes, field->name) : NULL;
    return named ? names->names[named - names->hashes.at] : "a field";
}

bool inventory_differences(const struct inventory *names, const struct field_hashes *a, const struct field_hashes *b,
                           char list[FIELD_LIST_MAX]) {
    *list = 0;
    for (int i = 0; i < a->count; i++) {
        const struct field_hash *one = &a->at[i], *other = find(b, one->name);
        if (!other || other->value == one->value) continue;
        if (one->kind == FIELD_INITIAL && other->kind == FIELD_INITIAL) continue;
        if (one->kind != FIELD_TRANSIENT && other->kind != FIELD_TRANSIENT) name_add(list, name_of(names, one));
    }
    return *list != 0;
}

static bool has_plain_fields_of(const struct field_hashes *a, const struct field_hashes *b) {
    for (int i = 0; i < b->count; i++) {
        const struct field_hash *found = find(a, b->at[i].name);
        if (b->at[i].kind != FIELD_PLAIN || (found && found->kind == FIELD_TRANSIENT)) continue;
        if (!found || found->value != b->at[i].value) return false;
    }
    return b->complete;
}

bool fields_plainly_equal(const struct field_hashes *a, const struct field_hashes *b) {
    return has_plain_fields_of(a, b) && has_plain_fields_of(b, a);
}
