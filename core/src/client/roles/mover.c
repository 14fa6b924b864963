#include "client/roles/mover.h"

#include <stdlib.h>

#include "client/client.h"

#define SLOWED_MAX 4

struct mover *mover_new(const struct shards *s, uint16_t slot, uint16_t to) {
    struct mover *m = mem_zero(1, sizeof *m);
    m->slot = slot;
    m->to = to;
    m->from = shards_of_slot(s, slot);
    m->groups = s->count;
    return m;
}

void mover_next(struct mover *m, struct buffer *request) {
    struct move_command o = {.kind = m->step, .slot = m->slot, .group = m->from, .version = m->now.version};
    if (!m->step) o.kind = m->step = SLOT_GIVE;
    if (m->step == SLOT_GIVE) o.group = m->to;
    if (m->step == SLOT_TELL) o.group = m->now.group;
    if (m->step == SLOT_EXPORT) o.data = bytes_of(m->last.data, m->last.size);
    if (m->step == SLOT_TAKE) o.data = bytes_of(m->items.data, m->items.size);
    if (m->step == SLOT_OWN) o.counter = m->counter;
    move_command_write(&o, request);
    bool arrives = m->step == SLOT_TAKE || m->step == SLOT_OWN;
    m->group = arrives ? m->now.group : m->step == SLOT_TELL ? (uint16_t)(m->told + 1) : m->from;
}

/* True: it is there. */
static bool given(struct mover *m, qrt_status status, struct bytes data) {
    struct shard_slot now;
    if (slot_moved(status, data, &now)) { /* that group had given it away before */
        m->from = now.group;
        return false;
    }
    if (status || data.size != sizeof now) return false;
    memcpy(&now, data.data, sizeof now);
    if (now.state == SLOT_HERE) return true;
    m->now = now;
    m->step = SLOT_EXPORT;
    buffer_clear(&m->last);
    return false;
}

static void exported(struct mover *m, qrt_status status, struct bytes data) {
    struct reader r = reader_of(data);
    if (status) { /* somebody else has moved it on */
        m->step = SLOT_GIVE;
        return;
    }
    m->counter = read_u64(&r);
    buffer_clear(&m->items);
    buffer_append(&m->items, r.at, reader_left(&r));
    m->step = reader_left(&r) ? SLOT_TAKE : SLOT_OWN;
    while (reader_left(&r)) {
        uint8_t part = read_u8(&r);
        struct bytes key = read_bytes(&r);
        read_bytes(&r);
        buffer_clear(&m->last);
        buffer_append(&m->last, &part, sizeof part);
        buffer_append(&m->last, key.data, key.size);
    }
}

/* Behind a move: the next group that should know. One that does not answer learns of it when it is asked for the slot. */
static void tell_next(struct mover *m) {
    do m->told++;
    while (m->told + 1 == m->from || m->told + 1 == m->now.group);
    if (m->told < m->groups) return;
    m->from = m->now.group; /* where the slot is; from there it may have to go on */
    m->step = SLOT_GIVE;
}

bool mover_told(struct mover *m, bool answered, qrt_status status, struct bytes data) {
    if (!answered && m->step != SLOT_TELL) return false; /* the same again */
    switch ((enum move_command_kind)m->step) {
    case SLOT_GIVE: return given(m, status, data);
    case SLOT_EXPORT: exported(m, status, data); break;
    case SLOT_TAKE: m->step = SLOT_EXPORT; break;
    case SLOT_OWN: m->step = SLOT_DROP; break;
    case SLOT_DROP:
        m->step = SLOT_TELL;
        m->told = UINT16_MAX;
        tell_next(m);
        break;
    case SLOT_TELL: tell_next(m); break;
    case SLOT_FIND: break;
    }
    /* It was there once. To look again would bring it back after a later move, and two movers would never end. */
    return m->step == SLOT_GIVE && m->now.group == m->to;
}

/* Many movers would otherwise keep a group overloaded with their resends for ever. */
void mover_pace(struct mover *m, const struct client_result *r, int64_t *retry_ns, int64_t *timeout_ns) {
    bool silent = (r->status == QRT_EUNKNOWN || r->status == QRT_EFAILED) && m->step != SLOT_TELL;
    if (silent && m->slowed < SLOWED_MAX) {
        m->slowed++;
        *retry_ns *= 2;
        *timeout_ns *= 2;
    } else if (m->slowed && r->latency_ns < *retry_ns / 4) {
        m->slowed--;
        *retry_ns /= 2;
        *timeout_ns /= 2;
    }
}

void mover_free(struct mover *m) {
    if (!m) return;
    buffer_free(&m->items);
    buffer_free(&m->last);
    free(m);
}

struct mover *mover_clone(const struct mover *m) {
    if (!m) return NULL;
    struct mover *to = mem_copy(m, sizeof *m);
    to->items = buffer_copy(&m->items);
    to->last = buffer_copy(&m->last);
    return to;
}
