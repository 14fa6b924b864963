/* See tickets.h. */
#include "tools/explore/model/tickets.h"

#include <string.h>

#include "base/check.h"

static uint64_t ticket_of(const struct ticket_table *t, uint8_t slot) {
    return (uint64_t)t->generations[slot] << 32 | (slot + 1u);
}

void ticket_table_init(struct ticket_table *t) {
    *t = (struct ticket_table){0};
    ticket_table_crash(t);
}

uint64_t ticket_table_open(struct ticket_table *t, uint32_t proposal) {
    CHECK(t->open < EXPLORE_PROPOSALS_MAX);
    uint8_t slot = t->slots[t->open++];
    t->proposals[slot] = (uint8_t)proposal;
    t->used = true;
    return ticket_of(t, slot);
}

uint32_t ticket_table_close(struct ticket_table *t, uint64_t ticket, bool reuse) {
    size_t at = 0;
    while (at < t->open && ticket_of(t, t->slots[at]) != ticket) at++;
    if (at == t->open) return TICKETS_NONE;
    uint8_t slot = t->slots[at], proposal = t->proposals[slot];
    memmove(t->slots + at, t->slots + at + 1, --t->open - at);
    t->slots[t->open] = slot;
    t->proposals[slot] = 0;
    if (!reuse) t->generations[slot]++;
    return proposal;
}

void ticket_table_crash(struct ticket_table *t) {
    t->open = 0;
    for (uint8_t slot = 0; slot < EXPLORE_PROPOSALS_MAX; slot++) {
        t->slots[slot] = slot;
        t->proposals[slot] = 0;
        if (t->used) t->generations[slot]++;
    }
}
