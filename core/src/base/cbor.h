/* Reads and writes CBOR (RFC 8949), and prints it for people, in JSON's notation: ["ping", {"n": 1}]. Python and Lua encode the messages of a
 * user's protocol with sorted keys and 64-bit floats, without tags and indefinite lengths. */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"

enum cbor_major { CBOR_POSITIVE, CBOR_NEGATIVE, CBOR_BYTES, CBOR_TEXT, CBOR_ARRAY, CBOR_MAP, CBOR_SIMPLE = 7 };

struct cbor_item {
    uint8_t major;
    uint64_t argument; /* a number, a size, or a count of items or pairs */
    struct bytes rest; /* what follows the head: the string, or the items */
};

/* Reads the head of one whole item. What has no head is null. */
struct cbor_item cbor_open(struct bytes item);
bool cbor_is_null(struct bytes item);
/* Takes the first item from a sequence. No bytes: the sequence is empty or malformed. */
struct bytes cbor_take(struct bytes *items);
void cbor_put_head(struct buffer *out, enum cbor_major major, uint64_t argument);
void cbor_put_string(struct buffer *out, struct bytes string); /* as text, if it is UTF-8 */
/* Appends a sound item as a message would have it: with sorted keys, and the shortest heads of lists. */
void cbor_put_plain(struct buffer *out, struct bytes item);

/* For a sentence. Appends about 100 characters at most, and "..." where it cuts. Strings are escaped. Data that is not
 * CBOR is printed as one string. */
void cbor_print_brief(struct bytes data, struct buffer *out);
void cbor_print_whole(struct bytes data, struct buffer *out); /* the same with all its items */
/* For the view, which escapes all text itself. The text is cut to fit `size`. A byte string, and data that is not
 * CBOR, is printed as its length. */
void cbor_print(struct bytes data, char *out, size_t size);
/* Finds a message's type, as a part of the data: the first item of a list, the entry "type" or "kind" of a map, or the
 * message itself. False: that is not a text. */
bool cbor_type(struct bytes data, struct bytes *type);
/* As cbor_print_brief, but it cuts each field of a message by itself, and the field with its type comes first. */
void cbor_print_message(struct bytes data, struct buffer *out);
