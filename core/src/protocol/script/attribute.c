/* See attribute.h. */
#include "protocol/script/attribute.h"

#include "base/cbor.h"

#define UNDEFINED 0xf7
#define TUPLE_HEAD 0x9b /* 8 bytes of its count follow */

static json_t *part_new(struct bytes value) {
    return json_stringn_nocheck((const char *)value.data, value.size);
}

static json_t *pair_get(const json_t *map, struct bytes key) {
    return json_object_getn(map, (const char *)key.data, key.size);
}

static void pair_set(json_t **map, struct bytes key, json_t *part) {
    if (!*map) *map = json_object();
    json_object_setn_nocheck(*map, (const char *)key.data, key.size, part);
}

void attribute_free(struct attribute *a) {
    json_decref(a->parts);
    *a = (struct attribute){};
}

void edit_free(struct edit *e) {
    json_decref(e->without);
    json_decref(e->with);
    json_decref(e->replaced);
}

/* The parts never change, so copies share them. json_copy would end a key at its first zero byte. */
struct attribute attribute_copy(const struct attribute *from) {
    struct attribute a = *from;
    const char *key;
    size_t size;
    json_t *part;
    a.parts = json_is_array(a.parts)    ? json_copy(a.parts)
              : json_is_object(a.parts) ? json_object()
                                        : json_incref(a.parts);
    json_object_keylen_foreach(from->parts, key, size, part) pair_set(&a.parts, bytes_of(key, size), part);
    return a;
}

/* ---- writing ---- */

static void put_bytes_of(const json_t *part, struct buffer *out) {
    buffer_append(out, json_string_value(part), json_string_length(part));
}

static void put_parts(json_t *parts, size_t from, struct buffer *out) {
    const char *key;
    size_t size;
    json_t *part;
    for (size_t i = from; i < json_array_size(parts); i++) put_bytes_of(json_array_get(parts, i), out);
    json_object_keylen_foreach(parts, key, size, part) {
        buffer_append(out, key, size);
        put_bytes_of(part, out);
    }
}

void parts_put(json_t *parts, size_t from, struct buffer *out) {
    if (json_is_array(parts))
        cbor_put_head(out, CBOR_ARRAY, json_array_size(parts) - from);
    else
        cbor_put_head(out, CBOR_MAP, json_object_size(parts));
    put_parts(parts, from, out);
}

void attribute_put(const struct attribute *a, struct buffer *out) {
    if (json_is_string(a->parts)) return put_bytes_of(a->parts, out);
    if (!a->is_tuple) return parts_put(a->parts, 0, out);
    uint8_t *head = buffer_extend(out, 9);
    *head++ = TUPLE_HEAD;
    for (int shift = 56; shift >= 0; shift -= 8) *head++ = (uint8_t)((uint64_t)json_array_size(a->parts) >> shift);
    put_parts(a->parts, 0, out);
}

/* ---- changing ---- */

bool attribute_set_items(struct attribute *a, uint64_t kept, struct bytes list, struct edit *e) {
    struct bytes rest = cbor_open(list).rest;
    size_t count = json_array_size(a->parts);
    if (!json_is_array(a->parts) || cbor_open(list).major != CBOR_ARRAY || kept > count) return false;
    struct bytes item = cbor_take(&rest);
    for (; kept < count && bytes_equal(item, part_bytes(json_array_get(a->parts, kept))); kept++)
        item = cbor_take(&rest);
    e->changed = kept < count || item.size;
    e->kept = kept;
    e->dropped = count - kept;
    while (count-- > kept) {
        a->size -= json_string_length(json_array_get(a->parts, count));
        json_array_remove(a->parts, count);
    }
    for (; item.size; item = cbor_take(&rest)) {
        a->size += item.size;
        json_array_append_new(a->parts, part_new(item));
    }
    return true;
}

static void remove_pair(struct attribute *a, struct bytes key, struct edit *e) {
    json_t *old = pair_get(a->parts, key);
    if (!old) return;
    e->changed = true;
    pair_set(&e->without, key, old);
    a->size -= key.size + json_string_length(old);
    json_object_deln(a->parts, (const char *)key.data, key.size);
}

static void set_pair(struct attribute *a, struct bytes key, struct bytes value, struct edit *e) {
    json_t *old = pair_get(a->parts, key);
    if (old && bytes_equal(part_bytes(old), value)) return;
    json_auto_t *part = part_new(value);
    e->changed = true;
    if (old) pair_set(&e->replaced, key, json_true());
    a->size = a->size + value.size + key.size - (old ? key.size + json_string_length(old) : 0);
    pair_set(&a->parts, key, part);
    pair_set(&e->with, key, part);
}

bool attribute_set_pairs(struct attribute *a, struct bytes map, bool removes, struct edit *e) {
    if (!json_is_object(a->parts) || cbor_open(map).major != CBOR_MAP) return false;
    for (struct bytes rest = cbor_open(map).rest; rest.size;) {
        struct bytes key = cbor_take(&rest), value = cbor_take(&rest);
        if (removes)
            remove_pair(a, key, e);
        else
            set_pair(a, key, value, e);
    }
    return true;
}

void attribute_set(struct attribute *a, struct bytes value, struct edit *e) {
    uint8_t major = cbor_open(value).major;
    attribute_free(a);
    a->parts = major == CBOR_ARRAY ? json_array() : major == CBOR_MAP ? json_object() : part_new(value);
    a->is_tuple = *value.data == TUPLE_HEAD;
    if (!attribute_set_items(a, 0, value, e) && !attribute_set_pairs(a, value, false, e)) a->size = value.size;
    e->changed = e->whole = true;
}

struct edit edit_of_whole(const struct attribute *a) {
    return (struct edit){
        .changed = true, .whole = true, .with = json_is_object(a->parts) ? json_incref(a->parts) : nullptr};
}

/* Removes the keys that these pairs lack. If the order counts, so it does with a key that has moved towards the end. */
static void keep_only(struct attribute *a, struct bytes pairs, bool ordered, struct edit *e) {
    json_auto_t *given = nullptr;
    while (!ordered && pairs.size) {
        pair_set(&given, cbor_take(&pairs), json_true());
        cbor_take(&pairs);
    }
    struct bytes next = cbor_take(&pairs);
    const char *key;
    size_t size;
    void *after;
    json_t *part;
    json_object_keylen_foreach_safe(a->parts, after, key, size, part) {
        if (bytes_equal(next, bytes_of(key, size))) {
            cbor_take(&pairs);
            next = cbor_take(&pairs);
        } else if (!pair_get(given, bytes_of(key, size))) {
            remove_pair(a, bytes_of(key, size), e);
        }
    }
}

static bool read_change(struct attribute *a, struct bytes fields, struct edit *e) {
    struct bytes first = cbor_take(&fields), second = cbor_take(&fields);
    if (cbor_open(first).major == CBOR_POSITIVE) return attribute_set_items(a, cbor_open(first).argument, second, e);
    if (cbor_open(first).major != CBOR_ARRAY) return false;
    for (struct bytes keys = cbor_open(first).rest; keys.size;) remove_pair(a, cbor_take(&keys), e);
    if (cbor_open(second).major != CBOR_ARRAY) return attribute_set_pairs(a, second, false, e);
    scoped_buffer key = {}; /* Lua writes pairs with the keys 1 to n as a list */
    uint64_t number = 0;
    for (struct bytes items = cbor_open(second).rest; items.size && json_is_object(a->parts); buffer_clear(&key)) {
        cbor_put_head(&key, CBOR_POSITIVE, ++number);
        set_pair(a, bytes_of(key.data, key.size), cbor_take(&items), e);
    }
    return json_is_object(a->parts);
}

bool attribute_read(struct attribute *a, struct bytes reply, bool tables, struct edit *e) {
    if (*reply.data == UNDEFINED) return a->parts;
    struct cbor_item item = cbor_open(reply);
    bool is_list = item.major == CBOR_ARRAY;
    if (is_list && item.argument && *item.rest.data == UNDEFINED)
        return read_change(a, bytes_of(item.rest.data + 1, item.rest.size - 1), e);
    if (json_is_object(a->parts) && (item.major == CBOR_MAP || (tables && is_list && !item.argument))) {
        keep_only(a, item.rest, !tables, e);
        attribute_set_pairs(a, reply, false, e);
    } else if (json_is_array(a->parts) && is_list && a->is_tuple == (*reply.data == TUPLE_HEAD)) {
        attribute_set_items(a, 0, reply, e);
    } else if (!bytes_equal(part_bytes(a->parts), reply)) {
        attribute_set(a, reply, e);
    }
    return true;
}
