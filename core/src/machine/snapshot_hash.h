/* The hash by which nodes compare the snapshots of a user's machine. */
#pragma once

#include <string.h>

#include "base/bytes.h"
#include "base/hash.h"

/* An exact snapshot may hold more than right nodes agree on, such as which objects are identical. Then it ends with a
 * mark and 16 digits, a hash of its values, and only that counts. */
static inline uint64_t snapshot_hash(struct bytes snapshot) {
    static const char mark[] = "\n#values ";
    size_t tail = sizeof mark - 1 + 16;
    if (snapshot.size > tail && !memcmp(snapshot.data + snapshot.size - tail, mark, sizeof mark - 1))
        return hash_bytes(snapshot.data + snapshot.size - tail, tail, 0);
    return hash_bytes(snapshot.data, snapshot.size, 0);
}
