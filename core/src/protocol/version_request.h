/* Client requests to a versioned store (protocol.versioned). A request travels as an opaque proposal, without a
 * session:
 *
 *   u8 VERSION_REQUEST_MARK | u8 operation | key | value | context as text        each string: u32 size, bytes
 *
 * The answer to every operation is a list of such strings: the key's context, and then its values.
 *
 * In C, the context is the `expected` of qrt_client_submit. As text it lists actors and their counters, such as
 * "n1.b522362082be:3". An actor costs 16 bytes in every copy of the key, and about 20 in that text. A plain proposal
 * writes the key "proposal". */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"

#define VERSION_REQUEST_MARK 0xf5 /* no command and no UTF-8 text begins with this byte */
#define VERSION_KEY_MAX 1024u
#define VERSION_VALUE_MAX (32u * 1024u)
#define VERSION_CONTEXT_MAX (64u * 1024u)
#define VERSION_KEY_FULL "the key would have more than 256 siblings, or 128 KiB" /* why a write is refused */

/* crosses the wire; the numbers are those of qrt_operation */
enum version_operation { VERSION_GET = 1, VERSION_PUT = 2, VERSION_DELETE = 3 };

struct version_request {
    uint8_t operation;
    struct bytes key, value, context;
};

static inline void version_request_write(const struct version_request *r, struct buffer *out) {
    size_t size = 14 + (size_t)r->key.size + r->value.size + r->context.size;
    struct writer w = writer_of(buffer_extend(out, size), size);
    write_u8(&w, VERSION_REQUEST_MARK);
    write_u8(&w, r->operation);
    write_bytes(&w, r->key);
    write_bytes(&w, r->value);
    write_bytes(&w, r->context);
}

/* Returns false if the bytes are not a valid request. */
static inline bool version_request_read(struct bytes data, struct version_request *r) {
    struct reader in = reader_of(data);
    bool marked = read_u8(&in) == VERSION_REQUEST_MARK;
    r->operation = read_u8(&in);
    r->key = read_bytes(&in);
    r->value = read_bytes(&in);
    r->context = read_bytes(&in);
    return marked && !in.failed && !reader_left(&in) && r->operation >= VERSION_GET && r->operation <= VERSION_DELETE &&
           r->key.size <= VERSION_KEY_MAX && r->context.size <= VERSION_CONTEXT_MAX;
}
