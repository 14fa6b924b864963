/* See addresses.h. The blob is a list of u16 node, u32 size, text. */
#include "node/addresses.h"

#include <string.h>

#include "protocol/places.h"

bool addresses_next(struct reader *in, uint16_t *node, struct bytes *text) {
    if (!reader_left(in)) return false;
    *node = read_u16(in);
    *text = read_bytes(in);
    in->failed = in->failed || !*node || text->size > ADDRESSES_TEXT_MAX;
    return !in->failed;
}

static void add(struct buffer *out, uint16_t node, struct bytes text) {
    size_t size = 2 + 4 + (size_t)text.size;
    struct writer w = writer_of(buffer_extend(out, size), size);
    write_u16(&w, node);
    write_bytes(&w, text);
}

struct blob *addresses_with(const struct blob *addresses, uint16_t node, struct bytes text, uint16_t places) {
    struct buffer out = {0};
    struct reader in = reader_of(addresses ? blob_bytes(addresses) : (struct bytes){0});
    uint16_t other;
    struct bytes theirs;
    buffer_extend(&out, sizeof(struct blob));
    while (addresses_next(&in, &other, &theirs)) {
        bool both = other != ADDRESSES_MACHINE && node != ADDRESSES_MACHINE;
        if (both ? node_place(other, places) != node_place(node, places) : other != node) add(&out, other, theirs);
    }
    add(&out, node, text);
    return blob_take(&out);
}

struct blob *addresses_marked(const struct blob *addresses, const uint64_t *numbers, size_t count) {
    struct buffer out = {0};
    struct reader in = reader_of(addresses ? blob_bytes(addresses) : (struct bytes){0});
    uint16_t node;
    struct bytes text;
    buffer_extend(&out, sizeof(struct blob));
    while (addresses_next(&in, &node, &text))
        if (node != ADDRESSES_MARK) add(&out, node, text);
    for (size_t i = 0; i < count; i++) add(&out, ADDRESSES_MARK, bytes_of(&numbers[i], sizeof *numbers));
    return blob_take(&out);
}

size_t addresses_mark(const struct blob *addresses, uint64_t *numbers, size_t capacity) {
    struct reader in = reader_of(addresses ? blob_bytes(addresses) : (struct bytes){0});
    uint16_t node;
    struct bytes text;
    size_t count = 0;
    while (addresses_next(&in, &node, &text)) {
        if (node != ADDRESSES_MARK) continue;
        if (count == capacity || text.size != sizeof *numbers) return 0;
        memcpy(&numbers[count++], text.data, sizeof *numbers);
    }
    return count;
}

struct machine_version addresses_version(struct bytes text) {
    size_t mark = strlen(ADDRESSES_EXACT);
    struct machine_version v = {.exact =
                                    text.size > mark && !memcmp(text.data + text.size - mark, ADDRESSES_EXACT, mark)};
    text_format(v.name, sizeof v.name, "%.*s", (int)(text.size - (v.exact ? mark : 0)), (const char *)text.data);
    return v;
}

struct machine_version addresses_machine(const struct blob *addresses) {
    struct reader in = reader_of(addresses ? blob_bytes(addresses) : (struct bytes){0});
    uint16_t node;
    struct bytes text;
    while (addresses_next(&in, &node, &text))
        if (node == ADDRESSES_MACHINE) return addresses_version(text);
    return (struct machine_version){0};
}

bool addresses_read(struct reader *in, struct blob **addresses) {
    struct bytes whole = {in->at, (uint32_t)reader_left(in)}, text;
    uint16_t node;
    while (addresses_next(in, &node, &text)) continue;
    if (in->failed) return false;
    blob_unref(addresses);
    *addresses = whole.size ? blob_new(whole) : NULL;
    return true;
}
