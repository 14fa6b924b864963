/* Node ids and their places. Ids are never reused, so in a cluster that replaces nodes the ids grow far beyond the
 * number of nodes. Per-node data is therefore indexed by place. With 64 places, node 65 takes place 1 once node 1 is
 * removed, and node 129 takes it next. An id up to the number of places is its own place. */
#pragma once

#include <stdint.h>

#define NODE_LAST 32767 /* the highest node id; client ids begin after it */

static inline uint16_t node_place(uint16_t node, uint16_t places) {
    if (__builtin_expect(node <= places, 1)) return node;
    return (uint16_t)((node - 1) % places + 1);
}
