/* An attribute of a user's node, as it was last read. Its value is CBOR. A list or a map is kept item by item, so a
 * change costs only its own size. A map keeps its order. A list whose head has 9 bytes is a tuple. */
#pragma once

#include "base/bytes.h"
#include "base/json.h"
#include "base/memory.h"

struct attribute { /* zero-initialise */
    json_t *parts; /* the bytes of each item in an array or an object, or else of the whole value; NULL: not set */
    bool is_tuple;
    size_t size; /* of these bytes, and of the keys */
};

/* What has changed. It depends only on the two values, and not on the form of the reply. Zero-initialise. */
struct edit {
    bool changed;
    bool whole;             /* the value is of another kind, or has no items. All its items count as new */
    uint64_t kept, dropped; /* of a list: the items that stay at its beginning, and the others that it had */
    json_t *without, *with; /* of a map: pairs that are removed, and those that are set afterwards; or NULL */
    json_t *replaced;       /* the keys of `with` that it had without being removed */
};

void attribute_free(struct attribute *a);
struct attribute attribute_copy(const struct attribute *from);
void attribute_put(const struct attribute *a, struct buffer *out);

/* Takes a value or a change, as qrt_reply_wanted describes them. tables: see struct declaration. This and the next
 * two calls return false if the change does not fit the attribute. */
bool attribute_read(struct attribute *a, struct bytes reply, bool tables, struct edit *e);
bool attribute_set_items(struct attribute *a, uint64_t kept, struct bytes list, struct edit *e);
bool attribute_set_pairs(struct attribute *a, struct bytes map, bool removes, struct edit *e);
void attribute_set(struct attribute *a, struct bytes value, struct edit *e);

struct edit edit_of_whole(const struct attribute *a);
void edit_free(struct edit *e);

static inline struct bytes part_bytes(const json_t *part) {
    return bytes_of(json_string_value(part), json_string_length(part));
}

/* Appends the items of an array from that position on as a list, or the pairs of an object as a map. */
void parts_put(json_t *parts, size_t from, struct buffer *out);
