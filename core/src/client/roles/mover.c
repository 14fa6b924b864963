/* The role of a client that moves one slot to another group, step by step (shard/move_commands.h). */
#include <stdlib.h>

#include "client/roles/role.h"
#include "protocol/message.h"
#include "shard/move_commands.h"

#define TIMEOUT_NS INT64_C(1000000000)
#define RETRY_NS INT64_C(200000000)
#define SLOWED_MAX 4

struct mover {
    uint16_t slot, to;
    uint16_t from;         /* the group that is believed to have the slot */
    uint16_t groups, told; /* the number of groups; those up to `told` know of the move */
    uint8_t step;          /* enum move_command_kind */
    uint8_t slowed;        /* how often the client's times are doubled now */
    struct shard_slot now; /* the slot as it was given away */
    uint64_t counter;
    struct buffer items; /* exported, and not yet taken */
    struct buffer last;  /* part and key of the last item */
};

static void begin(struct role_state *s) {
    struct mover *m = s->own = mem_zero(1, sizeof *m);
    m->slot = s->job.slot;
    m->to = s->job.shard;
    m->from = shards_of_slot(&s->shards, m->slot);
    m->groups = s->shards.count;
    s->timeout_ns = TIMEOUT_NS;
    s->retry_ns = RETRY_NS;
}

static uint8_t next(struct role_state *s, struct workload_draw *draw, struct buffer *request) {
    struct mover *m = s->own;
    struct move_command o = {.kind = m->step, .slot = m->slot, .group = m->from, .version = m->now.version};
    (void)draw;
    if (!m->step) o.kind = m->step = SLOT_GIVE;
    if (m->step == SLOT_GIVE) o.group = m->to;
    if (m->step == SLOT_TELL) o.group = m->now.group;
    if (m->step == SLOT_EXPORT) o.data = bytes_of(m->last.data, m->last.size);
    if (m->step == SLOT_TAKE) o.data = bytes_of(m->items.data, m->items.size);
    if (m->step == SLOT_OWN) o.counter = m->counter;
    buffer_clear(request);
    move_command_write(&o, request);
    bool arrives = m->step == SLOT_TAKE || m->step == SLOT_OWN;
    s->group = arrives ? m->now.group : m->step == SLOT_TELL ? (uint16_t)(m->told + 1) : m->from;
    return m->step == SLOT_EXPORT ? CLIENT_READ : CLIENT_WRITE;
}

/* True: the target already has the slot. */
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
    if (status) { /* another mover has moved the slot on */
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

/* Chooses the next group to tell of the move. A group that does not answer is skipped: it then names an older owner,
 * which names the new one. */
static void tell_next(struct mover *m) {
    do m->told++;
    while (m->told + 1 == m->from || m->told + 1 == m->now.group);
    if (m->told < m->groups) return;
    m->from = m->now.group; /* where the slot is; from there it may have to go on */
    m->step = SLOT_GIVE;
}

/* True: the slot has arrived. Another move may have taken it on since. */
static bool advance(struct mover *m, bool answered, qrt_status status, struct bytes data) {
    if (!answered && m->step != SLOT_TELL) return false; /* repeat the step */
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
    /* The slot has been at its target. Another look would bring it back after a later move, and two movers would
     * never end. */
    return m->step == SLOT_GIVE && m->now.group == m->to;
}

/* Backs off. Otherwise the resends of many movers would keep a group overloaded for ever. */
static void pace(struct role_state *s, struct mover *m, const struct role_result *r) {
    bool silent = (r->status == QRT_EUNKNOWN || r->status == QRT_EFAILED) && m->step != SLOT_TELL;
    if (silent && m->slowed < SLOWED_MAX) {
        m->slowed++;
        s->retry_ns *= 2;
        s->timeout_ns *= 2;
    } else if (m->slowed && r->latency_ns < s->retry_ns / 4) {
        m->slowed--;
        s->retry_ns /= 2;
        s->timeout_ns /= 2;
    }
}

static void ended(struct role_state *s, const struct role_result *r) {
    pace(s, s->own, r);
    if (advance(s->own, r->answered, r->status, r->data)) s->stopped = true;
}

static void *mover_clone(const void *own) {
    const struct mover *m = own;
    struct mover *to = mem_copy(m, sizeof *m);
    to->items = buffer_copy(&m->items);
    to->last = buffer_copy(&m->last);
    return to;
}

static uint64_t mover_fingerprint(const void *own) {
    const struct mover *m = own;
    return (uint64_t)m->step << 32 | (uint64_t)m->slot << 16 | m->to;
}

static void mover_free(void *own) {
    struct mover *m = own;
    buffer_free(&m->items);
    buffer_free(&m->last);
    free(m);
}

const struct role role_mover = {
    .begin = begin,
    .next = next,
    .ended = ended,
    .clone = mover_clone,
    .fingerprint = mover_fingerprint,
    .free = mover_free,
    .unstoppable = true, /* no group serves a slot whose move has stopped halfway */
};
