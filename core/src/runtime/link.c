#include "runtime/link.h"

#include <stdlib.h>

uint8_t link_judge(struct link *l, struct faults *f, struct passage *p, int64_t *time) {
    struct fault_fate *fate = &p->fate;
    faults_message(f, p->from, p->to, l->sequence, p->size, fate);
    if (fate->drop) return fate->drop;
    *time += fate->extra_ns;
    if (fate->wire_ns) {
        int64_t leaves = p->leaves > p->now ? p->leaves : p->now;
        l->free = (l->free > leaves ? l->free : leaves) + fate->wire_ns;
        *time += l->free - leaves;
    }
    if (p->to < QRT_CLIENT) *time += faults_slowness(f, p->to, p->now);
    if (fate->reorder) return 0;
    if (*time < l->last) *time = l->last;
    l->last = *time;
    return 0;
}

static void tell_lie(const struct passage *p, uint8_t *copy) {
    if (!wire_lie(copy, p->size, p->fate.lie, p->cluster_id)) return;
    p->counts->lied++;
    qrt_event e = {p->now, p->from, 0, QRT_KIND_LIE, p->frame[9], p->to, 0, 0, wire_id(p->frame), 0};
    trace_emit(p->trace, &e);
}

void link_carry(const struct passage *p, int64_t time, link_put *put, void *context) {
    const struct fault_fate *fate = &p->fate;
    uint8_t *copy = fate->lie || fate->corrupt ? mem_copy(p->frame, p->size) : NULL;
    p->counts->reordered += fate->reorder;
    p->counts->duplicated += fate->duplicate;
    p->counts->corrupted += fate->corrupt;
    if (fate->lie) tell_lie(p, copy); /* sealed again, so the receiver accepts it */
    if (fate->corrupt) copy[fate->corrupt_bit / 8] ^= (uint8_t)(1u << fate->corrupt_bit % 8);
    put(context, p, copy, !fate->corrupt, time);
    if (fate->corrupt) copy[fate->corrupt_bit / 8] ^= (uint8_t)(1u << fate->corrupt_bit % 8);
    if (fate->duplicate) put(context, p, copy, true, time + fate->duplicate_ns);
    free(copy);
}
