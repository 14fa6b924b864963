#include "protocol/message.h"

#include "base/hash.h"
#include "protocol/codec.h"

static uint8_t *place_at_end(void *buffer, size_t size) {
    return buffer_extend(buffer, size);
}

size_t wire_append(const struct message *m, struct buffer *out) {
    return codec_place(m, place_at_end, out);
}

void wire_seal(uint8_t *frame, size_t size, uint64_t id, uint64_t cluster_id) {
    memcpy(frame + 16, &id, sizeof id);
    uint64_t checksum = hash_bytes(frame + 8, size - 8, cluster_id);
    memcpy(frame, &checksum, sizeof checksum);
}

bool wire_decode_unsealed(struct bytes frame, struct message *m) {
    return codec_decode(frame, m);
}

bool wire_is_sealed(struct bytes frame, uint64_t cluster_id) {
    if (frame.size < WIRE_HEADER || frame.size > WIRE_FRAME_MAX) return false;
    return hash_bytes(frame.data + 8, frame.size - 8, cluster_id) == wire_checksum(frame.data);
}

bool wire_decode(struct bytes frame, uint64_t cluster_id, struct message *m) {
    return wire_is_sealed(frame, cluster_id) && wire_decode_unsealed(frame, m);
}

const char *wire_kind_name(uint8_t kind) {
    switch ((enum wire_kind)kind) {
#define M(number, name, NAME, label, fields) \
    case WIRE_##NAME: return #name;
        WIRE_MESSAGES(M)
#undef M
    }
    return "unknown";
}

const char *wire_kind_label(uint8_t kind) {
    switch ((enum wire_kind)kind) {
#define M(number, name, NAME, label, fields) \
    case WIRE_##NAME: return label;
        WIRE_MESSAGES(M)
#undef M
    }
    return "unknown";
}
