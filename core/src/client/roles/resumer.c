/* The role of the cluster's own clients that end the moves which an earlier cluster on the same data has left.
 *
 * Each has a share of the slots. It asks one group after another which of these are moving, and carries each such move
 * to its end. If a group is silent, the moves that can do without it are cancelled, and the others wait for the next
 * round. So a lost group does not hold up the moves between other groups.
 *
 * Their ids start at c32759. A move whose first step was in no log is forgotten. */
#include "client/roles/mover.h"
#include "protocol/message.h"

#define ASK_RETRIES 10

struct resumer {
    struct mover mover;
    uint16_t group, slot;                 /* how far this round has come */
    uint64_t unasked, silent;             /* groups: bit i - 1 is group i. silent: in this round */
    struct slot_set left[SHARDS_MAX + 1]; /* by group: the moves that are still to end */
};

static bool is_done(const struct resumer *u, uint16_t groups) {
    for (uint16_t g = 1; g <= groups; g++)
        if (slot_set_any(&u->left[g])) return false;
    return !u->unasked;
}

static void next_group(struct resumer *u, uint16_t groups) {
    u->group = (uint16_t)(u->group % groups + 1);
    u->slot = 0;
    if (u->group == 1) u->silent = 0;
}

/* Goes on until there is something to send, or nothing is left. */
static void go_on(struct role_state *s, struct resumer *u) {
    struct mover *m = &u->mover;
    while (m->step || !(u->unasked & shards_bit(u->group))) {
        if (m->step && !(u->silent & shards_bit(mover_group(m)))) return;
        if (m->step) {
            if (mover_skip(m)) continue;
            slot_set_add(&u->left[u->group], m->slot);
            m->step = 0;
        } else if (u->slot == KEY_SLOTS) {
            if ((s->stopped = is_done(u, s->shards.count))) return;
            next_group(u, s->shards.count);
        } else if (slot_set_take(&u->left[u->group], u->slot++)) {
            mover_start(m, u->slot - 1, u->group, 0);
        }
    }
}

static void begin(struct role_state *s) {
    mover_begin(s, sizeof(struct resumer));
    struct resumer *u = s->own;
    u->group = 1;
    u->unasked = UINT64_MAX >> (SHARDS_MAX - s->shards.count);
    s->background = true;
}

static uint8_t next(struct role_state *s, struct workload_draw *draw, struct buffer *request) {
    const struct resumer *u = s->own;
    if (u->mover.step) return mover_next(s, draw, request);
    buffer_clear(request);
    move_command_write(&(struct move_command){.kind = SLOT_MOVING}, request);
    s->group = u->group;
    s->timeout_ns = ASK_RETRIES * u->mover.retry_ns;
    s->retry_ns = u->mover.retry_ns;
    return CLIENT_READ;
}

static void listed(struct role_state *s, struct resumer *u, const struct role_result *r) {
    struct slot_set moving;
    if (!r->answered || r->status || r->data.size != sizeof moving) {
        next_group(u, s->shards.count);
        return;
    }
    memcpy(&moving, r->data.data, sizeof moving);
    for (uint16_t slot = s->job.slot; slot < KEY_SLOTS; slot += RESUMERS)
        if (slot_set_has(&moving, slot)) slot_set_add(&u->left[u->group], slot);
    u->unasked &= ~shards_bit(u->group);
}

static void ended(struct role_state *s, const struct role_result *r) {
    struct resumer *u = s->own;
    bool tells = u->mover.step == SLOT_TELL; /* its timeout is short, and proves little */
    if (!u->mover.step)
        listed(s, u, r);
    else if (!mover_advance(s, r) && !tells)
        u->silent |= shards_bit(r->group);
    go_on(s, u);
}

static void *clone(const void *own) {
    return mover_clone(own, sizeof(struct resumer));
}

const struct role role_resumer = {
    .begin = begin,
    .next = next,
    .ended = ended,
    .silent = mover_silent,
    .extra = mover_extra,
    .heard = mover_heard,
    .clone = clone,
    .fingerprint = mover_fingerprint,
    .free = mover_free,
    .unstoppable = true,
};
