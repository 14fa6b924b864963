/* A blob: immutable bytes shared by reference (snapshots, checkpoints), so that a cluster's clone and several
 * slow followers cost no copy. References are atomic: clones may live on several threads. */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"

struct blob {
    uint32_t references;
    uint32_t size;
    uint64_t hash; /* of the bytes, seed 0 */
    uint8_t data[];
};

struct blob *blob_new(struct bytes content); /* copies; one reference, the caller's */
/* An uninitialised blob without a hash, which the holder of its only reference fills. */
struct blob *blob_room(uint32_t size);
/* Turns a buffer into a blob without copying. The content must follow an initial buffer_extend(b, sizeof(struct blob)).
 * Leaves the buffer empty. */
struct blob *blob_take(struct buffer *b);
struct blob *blob_ref(struct blob *b); /* NULL is allowed */
void blob_unref(struct blob **b);      /* NULL inside is allowed; nulls the pointer */

static inline struct bytes blob_bytes(const struct blob *b) {
    return b ? (struct bytes){b->data, b->size} : (struct bytes){0};
}
