/* See compaction.h. */
#include "protocol/script/compaction.h"

#define RECORD_WEIGHT 512 /* bytes beside its own: a write takes a sector at least */
#define WEIGHT_MIN (256u << 10)
#define STATES_MAX 4 /* the records may outweigh the state so many times */

void compaction_count(struct compaction *c, size_t record_size) {
    c->weight += RECORD_WEIGHT + record_size;
}

bool compaction_begins(struct compaction *c, uint64_t index, size_t state_size) {
    if (c->index || c->weight < WEIGHT_MIN + (uint64_t)STATES_MAX * state_size) return false;
    c->index = index;
    c->weight = 0;
    return true;
}

void compaction_stored(struct compaction *c, uint64_t index, struct outbox *out) {
    if (!c->index || c->saving || index < c->index) return;
    struct effect *e = outbox_add(out, FX_CHECKPOINT);
    e->index = c->index;
    e->offset = (uint32_t)out->arena.size;
    e->size = (uint32_t)c->state.size;
    buffer_append(&out->arena, c->state.data, c->state.size);
    buffer_free(&c->state);
    c->saving = true;
}

void compaction_end(struct compaction *c) {
    c->index = 0;
    c->saving = false;
}
