/* See addresses.h. A book is a list of u16 node, u32 size, text. */
#include "node/addresses.h"

#include "protocol/places.h"

bool book_next(struct reader *in, uint16_t *node, struct bytes *text) {
    if (!reader_left(in)) return false;
    *node = read_u16(in);
    *text = read_bytes(in);
    in->failed = in->failed || !*node || text->size > BOOK_TEXT_MAX;
    return !in->failed;
}

static void add(struct buffer *out, uint16_t node, struct bytes text) {
    size_t size = 2 + 4 + (size_t)text.size;
    struct writer w = writer_of(buffer_extend(out, size), size);
    write_u16(&w, node);
    write_bytes(&w, text);
}

struct blob *book_with(const struct blob *book, uint16_t node, struct bytes text, uint16_t places) {
    struct buffer out = {0};
    struct reader in = reader_of(book ? blob_bytes(book) : (struct bytes){0});
    uint16_t other;
    struct bytes theirs;
    buffer_extend(&out, sizeof(struct blob));
    while (book_next(&in, &other, &theirs)) {
        bool both = other != BOOK_MACHINE && node != BOOK_MACHINE;
        if (both ? node_place(other, places) != node_place(node, places) : other != node) add(&out, other, theirs);
    }
    add(&out, node, text);
    return blob_take(&out);
}

bool book_machine(const struct blob *book, char name[MACHINE_NAME_MAX]) {
    struct reader in = reader_of(book ? blob_bytes(book) : (struct bytes){0});
    uint16_t node;
    struct bytes text;
    while (book_next(&in, &node, &text))
        if (node == BOOK_MACHINE)
            return text_format(name, MACHINE_NAME_MAX, "%.*s", (int)text.size, (const char *)text.data) > 0;
    return false;
}

bool book_read(struct reader *in, struct blob **book) {
    struct bytes whole = {in->at, (uint32_t)reader_left(in)}, text;
    uint16_t node;
    while (book_next(in, &node, &text)) continue;
    if (in->failed) return false;
    blob_unref(book);
    *book = whole.size ? blob_new(whole) : NULL;
    return true;
}
