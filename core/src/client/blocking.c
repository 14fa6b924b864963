/* See blocking.h. node/keys/waits.c and node/keys/expiry.c have the other side. */
#include "client/blocking.h"

#include <inttypes.h>

#include "base/hash.h"
#include "client/changes.h"
#include "client/reply.h"

#define PERIOD_RETRIES 5
#define ASK_TOGETHER 128                /* clients; their requests must fit into a socket's queue */
#define LIMIT_MAX_NS (INT64_C(1) << 60) /* a longer time is no limit */
#define LATE_RENEWALS 3                 /* if all are late, the ttl is too short for this cluster */

static void say(struct wire_client_reply *reply, qrt_status status, const char *text) {
    reply->status = (uint32_t)(int32_t)status;
    reply->data = bytes_text(text);
}

static enum blocking_turn say_timeout(const struct blocking *b, struct wire_client_reply *reply) {
    say(reply, QRT_ETIMEOUT,
        b->kind == COORDINATION_WAIT ? "the key has not changed in time; wait again with the same `since`"
        : b->kind == COORDINATION_WAIT_PREFIX
            ? "no key with this prefix has changed in time; wait again with the same `since`"
            : "the lock was not free in time, as it has another holder; try again");
    return BLOCKING_ENDS;
}

/* Kind 0: it is malformed, and the node refuses it. */
static struct coordination asked(const struct buffer *request) {
    struct coordination c;
    return coordination_decode(bytes_of(request->data, request->size), &c) ? c : (struct coordination){0};
}

uint8_t blocking_operation(const struct buffer *request) {
    return asked(request).kind <= COORDINATION_WAIT_FREE ? CLIENT_READ : CLIENT_WRITE;
}

void blocking_begin(struct blocking *b, struct blocking_place p, int64_t retry_ns, struct command *recorded,
                    int64_t *limit_ns) {
    struct coordination c = asked(p.request);
    b->kind = c.kind;
    b->once = !c.wait_ns;
    b->period_ns = PERIOD_RETRIES * retry_ns;
    if (c.ttl_ns > 0 && c.ttl_ns / 2 < b->period_ns) /* it must have found a new leader when the lock expires there */
        b->period_ns = c.ttl_ns / 2 > retry_ns ? c.ttl_ns / 2 : retry_ns;
    b->parked = INT64_MIN;
    b->sent = p.io->now;
    if (c.wait_ns) *limit_ns = c.wait_ns < LIMIT_MAX_NS ? c.wait_ns : INT64_MAX;
    b->queues = c.kind == COORDINATION_LOCK && c.index;
    if (b->queues) c.kind = COORDINATION_QUEUE;
    c.wait_ns = b->queues && b->once ? 0 : 2 * b->period_ns;
    if (coordination_waits(c.kind)) changes_watch(p.io, &c);
    if (blocking_may_end(b)) coordination_encode(&c, p.request);
    if (c.kind == COORDINATION_UNLOCK) holds_forget(p.holds, p.io, c.token);
    if (c.kind == COORDINATION_WAIT)
        *recorded = (struct command){.operation = COMMAND_GET, .key = asked(p.request).rest};
    else if (!coordination_wraps(c.kind) || !command_decode(c.rest, recorded))
        *recorded = (struct command){0};
}

static enum blocking_turn go_on(struct blocking *b, struct blocking_place p, struct coordination *c, uint8_t kind) {
    c->kind = kind;
    coordination_encode(c, p.request);
    b->sent = p.io->now;
    return BLOCKING_SENDS;
}

/* A wait moves on to the answer's index, so that the node's memory of changes need not reach far back. */
static enum blocking_turn on_parked(struct blocking *b, struct blocking_place p, struct coordination *c,
                                    struct wire_client_reply *reply) {
    if (coordination_waits(c->kind) && reply->index > c->index) {
        changes_note_none(p.io, c, reply->index);
        c->index = reply->index;
        coordination_encode(c, p.request);
    }
    b->parked = p.io->now;
    return b->once ? say_timeout(b, reply) : BLOCKING_SLEEPS;
}

/* A fail-over may have taken most of the ttl. Then the lock is renewed before its user gets it. */
static enum blocking_turn on_grant(struct blocking *b, struct blocking_place p, struct coordination *c,
                                   struct wire_client_reply *reply) {
    struct lock_grant grant;
    if (reply->data.size != sizeof grant) return BLOCKING_SLEEPS; /* as if it were lost */
    memcpy(&grant, reply->data.data, sizeof grant);
    if (!b->released)
        holds_grant(p.holds, p.io, c->kind == COORDINATION_LOCK ? QRT_LOCK_GRANTED : QRT_LOCK_RENEWED, &grant, c->index,
                    b->sent);
    c->token = grant.token;
    if (b->kind == COORDINATION_LOCK && p.io->now - b->sent > grant.ttl_ns / 2 && b->renewals++ < LATE_RENEWALS)
        return go_on(b, p, c, COORDINATION_RENEW);
    reply->data = bytes_of(b->token, text_format(b->token, sizeof b->token, "%" PRIu64, grant.token));
    return BLOCKING_ENDS;
}

static enum blocking_turn on_lock_reply(struct blocking *b, struct blocking_place p, struct coordination *c,
                                        struct wire_client_reply *reply) {
    qrt_status status = (qrt_status)(int32_t)reply->status;
    if (status == QRT_ESESSION) return go_on(b, p, c, c->kind); /* a lock that the first try has taken expires */
    if (status == QRT_ECAS) b->parked = p.io->now;
    if (status == QRT_ECAS && b->once) return say_timeout(b, reply);
    if (status == QRT_ECAS) return go_on(b, p, c, b->queues ? COORDINATION_QUEUE : COORDINATION_WAIT_FREE);
    if (status == QRT_EFENCED && b->kind == COORDINATION_LOCK)
        return go_on(b, p, c, b->queues ? COORDINATION_QUEUE : COORDINATION_LOCK);
    if (status != QRT_OK || c->kind == COORDINATION_UNLOCK || c->kind == COORDINATION_LIST) return BLOCKING_ENDS;
    bool turn = c->kind == COORDINATION_QUEUE || c->kind == COORDINATION_WAIT_FREE;
    return turn ? go_on(b, p, c, COORDINATION_LOCK) : on_grant(b, p, c, reply);
}

enum blocking_turn blocking_hear(struct blocking *b, struct blocking_place p, struct wire_client_reply *reply) {
    qrt_status status = (qrt_status)(int32_t)reply->status;
    struct coordination c = asked(p.request);
    if (status == COORDINATION_WOKEN) return BLOCKING_ASKS;
    if (status == COORDINATION_PARKED) return on_parked(b, p, &c, reply);
    if (status == QRT_ETOOLARGE && c.kind == COORDINATION_BOUND)
        say(reply, status, "nothing was written, because a lock has at most 10,000 bound keys: take a second lock");
    if (status == QRT_ETOOLARGE && c.kind == COORDINATION_DELETE_PREFIX)
        say(reply, status,
            "nothing was deleted, because more than 100,000 keys have this prefix: delete longer prefixes");
    bool writes = coordination_wraps(c.kind) || c.kind == COORDINATION_DELETE_PREFIX;
    if (writes && c.token && (status == QRT_OK || status == QRT_ECAS || status == QRT_ENOTFOUND))
        outbox_note(p.io->out, QRT_KIND_LOCK, QRT_LOCK_WROTE, 0, c.token, 0, (uint64_t)b->sent, 0);
    return writes || coordination_waits(c.kind) ? BLOCKING_ENDS : on_lock_reply(b, p, &c, reply);
}

/* The clients of a connection ask in batches. So threads wake once for a batch, and the leader confirms it at once. */
int64_t blocking_pause(const struct blocking *b, const struct client_io *io) {
    if (!io->links) return b->period_ns;
    uint64_t phase = hash_fold(1, io->out->node / ASK_TOGETHER) >> 1;
    return b->period_ns - (int64_t)(((uint64_t)io->now + phase) % (uint64_t)b->period_ns);
}

static bool is_told_to_wait(const struct blocking *b, int64_t now) {
    return b->kind && b->parked >= now - 2 * b->period_ns;
}

bool blocking_overruns(struct blocking *b, const struct buffer *request, int64_t now, int64_t *more_ns) {
    bool may = asked(request).index ? !b->once : is_told_to_wait(b, now);
    if (b->kind != COORDINATION_LOCK || !may) return false;
    b->once = true;
    b->parked = INT64_MIN;
    *more_ns = 2 * b->period_ns;
    return true;
}

bool blocking_undo(const struct buffer *request, struct coordination *undo) {
    struct coordination c = asked(request);
    if (c.kind == COORDINATION_RENEW)
        *undo = (struct coordination){.kind = COORDINATION_UNLOCK, .token = c.token};
    else
        *undo = (struct coordination){.kind = COORDINATION_QUEUE, .index = c.index, .rest = c.rest};
    return undo->token || c.wait_ns;
}

bool blocking_is(const struct blocking *b, const struct buffer *request, uint8_t kind, uint64_t token) {
    return b->kind == kind && asked(request).token == token;
}

bool blocking_gives_up(const struct blocking *b, int64_t now, struct wire_client_reply *reply) {
    if (!is_told_to_wait(b, now)) return false;
    say_timeout(b, reply);
    return true;
}
