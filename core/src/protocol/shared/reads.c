#include "protocol/shared/reads.h"

#include <string.h>

#include "base/hash.h"

void reads_add(struct reads *r, uint64_t token, uint64_t round, uint64_t index) {
    array_push(r, (struct waiting_read){token, round, index});
}

void reads_answer(struct outbox *out, uint64_t token, uint64_t applied, uint64_t term) {
    struct effect *e = outbox_add(out, FX_READ_READY);
    e->a = token;
    e->index = applied;
    e->term = term;
}

void reads_serve(struct reads *r, struct outbox *out, uint64_t confirmed, uint64_t applied, uint64_t term) {
    size_t served = 0;
    for (; served < r->count; served++) {
        const struct waiting_read *read = &r->at[served];
        if (read->round > confirmed || read->index > applied) break;
        reads_answer(out, read->token, applied, term);
    }
    if (!served) return;
    r->count -= served;
    memmove(r->at, r->at + served, r->count * sizeof *r->at);
}

void reads_fail(struct reads *r, struct outbox *out, uint16_t leader) {
    for (size_t i = 0; i < r->count; i++) outbox_reply(out, r->at[i].token, QRT_ENOTLEADER, leader);
    r->count = 0;
}

void reads_clone(struct reads *to, const struct reads *from) {
    *to = *from;
    array_copy(to, from);
}

uint64_t reads_fold(uint64_t hash, const struct reads *r) {
    for (size_t i = 0; i < r->count; i++)
        hash = hash_fold(hash_fold(hash_fold(hash, r->at[i].token), r->at[i].round), r->at[i].index);
    return hash;
}
