#include "machine/coordination.h"

#include <inttypes.h>

#include "base/text.h"

#define HEAD_SIZE 33u

bool coordination_decode(struct bytes data, struct coordination *c) {
    if (!coordination_begins(data) || data.size < HEAD_SIZE) return false;
    struct reader r = reader_of(data);
    c->kind = read_u8(&r);
    c->index = read_u64(&r);
    c->token = read_u64(&r);
    c->ttl_ns = (int64_t)read_u64(&r);
    c->wait_ns = (int64_t)read_u64(&r);
    c->rest = bytes_of(r.at, reader_left(&r));
    return c->wait_ns >= 0 && (coordination_wraps(c->kind) || c->rest.size <= COMMAND_KEY_MAX);
}

void coordination_encode(const struct coordination *c, struct buffer *out) {
    struct buffer fresh = {0};
    struct writer w = writer_of(buffer_extend(&fresh, HEAD_SIZE), HEAD_SIZE);
    write_u8(&w, c->kind);
    write_u64(&w, c->index);
    write_u64(&w, c->token);
    write_u64(&w, (uint64_t)c->ttl_ns);
    write_u64(&w, (uint64_t)c->wait_ns);
    buffer_append(&fresh, c->rest.data, c->rest.size);
    buffer_free(out);
    *out = fresh;
}

struct bytes coordination_unfenced(struct bytes data) {
    struct coordination c;
    return coordination_decode(data, &c) && coordination_wraps(c.kind) ? c.rest : data;
}

size_t lock_owner(uint16_t client, uint64_t connection, char out[LOCK_OWNER_MAX]) {
    if (!connection) return text_format(out, LOCK_OWNER_MAX, "c%u", client);
    return text_format(out, LOCK_OWNER_MAX, "c%u@%016" PRIx64, client, connection);
}

size_t lock_holder_owner(uint64_t holder, char out[LOCK_OWNER_MAX]) {
    return lock_owner((uint16_t)(holder % QRT_CLIENT), holder >> 16 << 16, out);
}
