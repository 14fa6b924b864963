/* A client asks for its turn with a read, and only then writes its request for the lock. So waiting costs no log entry.
 *
 *   WAITS --it is first, and the lock is free--> CALLED --the lock is granted--> SERVED
 *     ^                                            |
 *     '--- a client without a place was faster ----'
 *
 * Invariants
 *  1. The queue is only the leader's memory. The log alone decides who gets a lock, so safety does not depend on it.
 *  2. A waiter loses its place if it stops asking, or does not use its turn. The other waiters keep asking, so that
 *     needs no timer.
 *  3. A served waiter stays until its time is over, so that a late copy of its request takes no new place. */
#include "node/keys/lock_queue.h"

#include "base/hash.h"

enum waiter_state { WAITER_WAITS, WAITER_CALLED, WAITER_SERVED };

struct lock_waiter {
    uint64_t name; /* its hash */
    uint64_t holder;
    struct asker who;
    int64_t until;
    enum waiter_state state;
};

static uint64_t hash_of_lock(struct bytes name) {
    return hash_bytes(name.data, name.size, 0);
}

static bool is_in_line(const struct lock_waiter *w, uint64_t name, int64_t now) {
    return w->name == name && w->state != WAITER_SERVED && w->until > now;
}

static struct lock_waiter *first_in_line(const struct lock_queue *q, uint64_t name, int64_t now) {
    for (size_t i = 0; i < q->count; i++)
        if (is_in_line(&q->at[i], name, now)) return &q->at[i];
    return NULL;
}

static struct lock_waiter *waiter_of(const struct lock_queue *q, uint16_t client, int64_t now) {
    for (size_t i = 0; i < q->count; i++)
        if (q->at[i].who.client == client && q->at[i].until > now) return &q->at[i];
    return NULL;
}

/* A new place at the end. It removes the client's old place, and all whose time is over. */
static struct lock_waiter *join_line(struct lock_queue *q, uint16_t client, int64_t now) {
    size_t kept = 0;
    for (size_t i = 0; i < q->count; i++)
        if (q->at[i].who.client != client && q->at[i].until > now) q->at[kept++] = q->at[i];
    q->count = kept;
    return array_add(q);
}

static bool is_late_copy(const struct lock_waiter *w, uint64_t number) {
    return number < w->who.number || (number == w->who.number && w->state == WAITER_SERVED);
}

bool lock_queue_ask(struct lock_queue *q, struct asker who, const struct coordination *c, bool held, int64_t now,
                    int64_t until) {
    uint64_t name = hash_of_lock(c->rest);
    struct lock_waiter *w = waiter_of(q, who.client, now);
    const struct lock_waiter *first = first_in_line(q, name, now);
    bool turn = !held && (!first || first == w);
    if (w && is_late_copy(w, who.number)) return turn;
    if (!w || !is_in_line(w, name, now))
        w = join_line(q, who.client, now);
    else if (turn && w->state == WAITER_CALLED && w->until < until)
        until = w->until; /* it may not hear our answers */
    *w = (struct lock_waiter){name, c->index, who, until, turn ? WAITER_CALLED : WAITER_WAITS};
    return turn;
}

bool lock_queue_call(struct lock_queue *q, struct bytes name, int64_t now, struct asker *who) {
    struct lock_waiter *first = first_in_line(q, hash_of_lock(name), now);
    if (!first || first->state == WAITER_CALLED) return false;
    first->state = WAITER_CALLED;
    *who = first->who;
    return true;
}

void lock_queue_granted(struct lock_queue *q, const struct coordination *lock, int64_t now) {
    struct lock_waiter *first = first_in_line(q, hash_of_lock(lock->rest), now);
    if (first && first->state == WAITER_CALLED && first->holder == lock->index) first->state = WAITER_SERVED;
}

uint32_t lock_queue_length(const struct lock_queue *q, struct bytes name, int64_t now) {
    uint64_t hash = hash_of_lock(name);
    uint32_t length = 0;
    for (size_t i = 0; i < q->count; i++) length += is_in_line(&q->at[i], hash, now);
    return length;
}

/* ---- copies ---- */

void lock_queue_free(struct lock_queue *q) {
    array_free(q);
}

struct lock_queue lock_queue_clone(const struct lock_queue *q) {
    struct lock_queue to = {.count = q->count};
    if (q->count) array_copy(&to, q);
    return to;
}

uint64_t lock_queue_fold(uint64_t hash, const struct lock_queue *q) {
    for (size_t i = 0; i < q->count; i++) {
        const struct lock_waiter *w = &q->at[i];
        hash = hash_fold_all(hash, (uint64_t[]){w->name, w->who.client, w->who.number, w->state}, 4);
    }
    return hash;
}
