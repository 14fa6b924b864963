/* See repeats.h. */
#include "tools/explore/liveness/repeats.h"

#include <stdlib.h>
#include <string.h>

void repeats_keep(struct repeats *r, uint32_t number, uint32_t parent, const struct words *state) {
    array_reach(r, (size_t)number + 1);
    r->at[number] = r->states.count;
    words_put(&r->states, parent);
    words_put(&r->states, (uint32_t)state->count);
    for (size_t i = 0; i < state->count; i++) words_put(&r->states, state->at[i]);
}

static uint32_t copies_in(const struct system *s, const struct words *state, uint32_t parcel) {
    uint32_t copies = 0;
    for (size_t i = system_header(s); i < state->count; i++) copies += parcel_in(state->at[i]) == parcel;
    return copies;
}

static uint32_t neighbours_in(const struct system *s, const struct words *state, uint32_t parcel) {
    uint32_t most = 0, row = 0;
    for (size_t i = system_header(s); i < state->count; i++) {
        row = parcel_in(state->at[i]) == parcel ? row + 1 : 0;
        if (row > most) most = row;
    }
    return most;
}

static bool piles_up(const struct system *s, const struct words *before, const struct words *after, uint32_t parcel) {
    if (memcmp(before->at, after->at, system_header(s) * sizeof *before->at)) return false;
    for (size_t i = system_header(s); i < before->count; i++)
        if (copies_in(s, before, parcel_in(before->at[i])) > copies_in(s, after, parcel_in(before->at[i])))
            return false;
    return copies_in(s, before, parcel) < copies_in(s, after, parcel);
}

static bool is_endless(const struct repeats *r, const struct system *s, uint32_t number, const struct words *to,
                       uint32_t parcel) {
    for (;;) {
        uint32_t *kept = r->states.at + r->at[number];
        if (piles_up(s, &(struct words){.at = kept + 2, .count = kept[1]}, to, parcel)) return true;
        if (kept[0] == number) return false;
        number = kept[0];
    }
}

uint32_t repeats_count(struct repeats *r, struct system *s, uint32_t number, const struct reaction *step,
                       const struct words *to) {
    uint32_t most = 0;
    for (uint32_t i = 0; i < step->sent_count; i++) {
        uint32_t parcel = parcel_in(s->nodes.sent.at[step->sent + i]), copies = neighbours_in(s, to, parcel);
        struct parcel *p = &s->nodes.parcels.at[parcel];
        if (copies > 1 && !p->endless && is_endless(r, s, number, to, parcel)) p->endless = r->grown = true;
        if (p->endless && copies > most) most = copies;
    }
    return most;
}

uint64_t repeats_memory(const struct repeats *r) {
    return array_bytes(&r->states) + array_bytes(r);
}

void repeats_free(struct repeats *r) {
    array_free(&r->states);
    array_free(r);
}
