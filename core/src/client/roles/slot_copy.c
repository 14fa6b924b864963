/* See slot_copy.h. */
#include "client/roles/slot_copy.h"

#include "protocol/message.h"

#define CHUNK_FIRST 32768u
#define CHUNK_MIN 4096u

static enum copy_side side_of(const struct lane *l) {
    return l->step == SLOT_TAKE ? COPY_TARGET : COPY_SOURCE;
}

static void shrink(struct lane *l) {
    if (l->size > CHUNK_MIN) l->size /= 2;
}

void slot_copy_begin(struct slot_copy *c) {
    c->begun = true;
    c->lanes[0] = (struct lane){.step = SLOT_EXPORT, .size = CHUNK_FIRST};
}

bool slot_copy_awaits(const struct slot_copy *c, enum copy_side *side) {
    const struct lane *oldest = NULL;
    for (const struct lane *l = c->lanes; l < c->lanes + SLOT_LANES; l++)
        if (l->step && (!oldest || l->number - 1 < oldest->number - 1))
            oldest = l; /* an unsent request is the newest */
    if (oldest) *side = side_of(oldest);
    return oldest;
}

void slot_copy_passed(struct slot_copy *c, const struct role_state *s, enum copy_side side, uint16_t leader) {
    c->leaders[side] = leader;
    for (struct lane *l = c->lanes; l < c->lanes + SLOT_LANES; l++) {
        if (!l->step || side_of(l) != side || !l->number || l->after == s->begun) continue;
        l->number = 0;
        shrink(l);
    }
}

bool slot_copy_extra(struct slot_copy *c, struct role_state *s, struct role_extra *x, struct buffer *request) {
    for (struct lane *l = c->lanes; l < c->lanes + SLOT_LANES; l++) {
        if (!l->step || l->number) continue;
        struct move_command o = {.kind = l->step, .slot = c->slot, .version = c->version};
        bool takes = l->step == SLOT_TAKE;
        o.group = takes ? c->groups[COPY_SOURCE] : c->divided ? (uint16_t)(l - c->lanes + 1) : 0;
        o.counter = takes ? c->counter : l->size;
        o.data = takes ? bytes_of(l->items.data, l->items.size) : bytes_of(l->last.data, l->last.size);
        move_command_write(&o, request);
        if (!takes) l->since = s->now;
        l->number = ++s->written;
        l->after = s->begun;
        *x = (struct role_extra){l->number, c->groups[side_of(l)], c->leaders[side_of(l)],
                                 takes ? CLIENT_WRITE : CLIENT_READ};
        return true;
    }
    return false;
}

/* False: the answer is malformed. */
static bool exported(struct slot_copy *c, struct lane *l, struct bytes data) {
    struct reader r = reader_of(data);
    uint64_t counter = read_u64(&r);
    uint8_t more = read_u8(&r), part = 0;
    struct bytes items = bytes_of(r.at, reader_left(&r)), key = {0};
    while (!r.failed && reader_left(&r)) {
        part = read_u8(&r);
        key = read_bytes(&r);
        read_bytes(&r);
    }
    if (r.failed || !items.size) return false;
    c->counter = counter;
    l->step = SLOT_TAKE;
    l->more = more;
    buffer_clear(&l->items);
    buffer_append(&l->items, items.data, items.size);
    buffer_clear(&l->last);
    buffer_append(&l->last, &part, sizeof part);
    buffer_append(&l->last, key.data, key.size);
    if (c->divided || !more) return true;
    c->divided = true;
    for (struct lane *other = c->lanes + 1; other < c->lanes + SLOT_LANES; other++)
        *other = (struct lane){.step = SLOT_EXPORT, .size = l->size, .last = buffer_copy(&l->last)};
    return true;
}

static void taken(const struct slot_copy *c, struct lane *l, int64_t now) {
    if (now - l->since < c->quick_ns && l->size < SLOT_CHUNK_MAX) l->size *= 2;
    if (now - l->since > 2 * c->quick_ns) shrink(l);
    l->step = l->more ? SLOT_EXPORT : 0;
}

uint8_t slot_copy_heard(struct slot_copy *c, const struct role_state *s, uint64_t number, struct bytes data) {
    for (struct lane *l = c->lanes; l < c->lanes + SLOT_LANES; l++) {
        uint8_t step = l->step;
        if (!step || l->number != number) continue;
        if (step == SLOT_EXPORT && !exported(c, l, data)) return 0;
        if (step == SLOT_TAKE) taken(c, l, s->now);
        l->number = 0;
        return step;
    }
    return 0;
}

void slot_copy_clone(struct slot_copy *to, const struct slot_copy *from) {
    *to = *from;
    for (struct lane *l = to->lanes; l < to->lanes + SLOT_LANES; l++) {
        l->last = buffer_copy(&l->last);
        l->items = buffer_copy(&l->items);
    }
}

uint64_t slot_copy_fingerprint(const struct slot_copy *c) {
    uint64_t hash = c->begun;
    for (const struct lane *l = c->lanes; l < c->lanes + SLOT_LANES; l++)
        hash = hash_bytes(l->last.data, l->last.size, hash_fold(hash_fold(hash, l->number), l->size + l->step));
    return hash;
}

void slot_copy_free(struct slot_copy *c) {
    for (struct lane *l = c->lanes; l < c->lanes + SLOT_LANES; l++) {
        buffer_free(&l->last);
        buffer_free(&l->items);
    }
    *c = (struct slot_copy){0};
}
