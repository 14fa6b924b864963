/* See blocking.h. node/waits.c has the other side. */
#include "client/blocking.h"

#include "base/hash.h"

#define PERIOD_RETRIES 5
#define LIMIT_MAX_NS (INT64_C(1) << 60) /* a longer time is no limit */

static void say(struct wire_client_reply *reply, qrt_status status, const char *text) {
    reply->status = (uint32_t)(int32_t)status;
    reply->data = bytes_text(text);
}

static void say_timeout(struct wire_client_reply *reply) {
    say(reply, QRT_ETIMEOUT, "the key has not changed in time; wait again with the same `since`");
}

static void note_key(struct client_io *io, uint8_t what, struct bytes key, uint64_t after, uint64_t index) {
    outbox_note(io->out, QRT_KIND_WAIT, what, 0, 0, index, after, hash_bytes(key.data, key.size, 0));
}

uint8_t blocking_begin(struct blocking *b, struct client_io *io, struct buffer *request, int64_t retry_ns,
                       struct command *recorded, int64_t *limit_ns) {
    struct coordination c;
    *recorded = (struct command){0};
    if (!coordination_decode(bytes_of(request->data, request->size), &c)) return CLIENT_READ; /* the node refuses it */
    b->kind = c.kind;
    b->once = !c.wait_ns;
    b->period_ns = PERIOD_RETRIES * retry_ns;
    b->parked = INT64_MIN;
    if (c.wait_ns) *limit_ns = c.wait_ns < LIMIT_MAX_NS ? c.wait_ns : INT64_MAX;
    c.wait_ns = 2 * b->period_ns;
    coordination_encode(&c, request);
    coordination_decode(bytes_of(request->data, request->size), &c);
    *recorded = (struct command){.operation = COMMAND_GET, .key = c.rest};
    if (io->history) io->history->waited = true;
    return CLIENT_READ;
}

/* The request moves on to the answer's index, so that the node's memory of changes need not reach far back. */
static enum blocking_turn on_parked(struct blocking *b, struct client_io *io, struct buffer *request,
                                    struct coordination *c, struct wire_client_reply *reply) {
    if (reply->index > c->index) {
        note_key(io, QRT_WAIT_UNCHANGED, c->rest, c->index, reply->index);
        c->index = reply->index;
        coordination_encode(c, request);
    }
    b->parked = io->now;
    if (b->once) say_timeout(reply);
    return b->once ? BLOCKING_ENDS : BLOCKING_SLEEPS;
}

enum blocking_turn blocking_hear(struct blocking *b, struct client_io *io, struct buffer *request,
                                 struct wire_client_reply *reply) {
    qrt_status status = (qrt_status)(int32_t)reply->status;
    struct coordination c;
    coordination_decode(bytes_of(request->data, request->size), &c);
    if (status == COORDINATION_WOKEN) return BLOCKING_ASKS;
    if (status == COORDINATION_PARKED) return on_parked(b, io, request, &c, reply);
    if (status == QRT_EINVAL)
        say(reply, QRT_EUNSUPPORTED, "the leader runs an earlier release, which does not know this call: upgrade it");
    return BLOCKING_ENDS;
}

bool blocking_gives_up(const struct blocking *b, int64_t now, struct wire_client_reply *reply) {
    if (!b->kind || b->parked < now - 2 * b->period_ns) return false;
    say_timeout(reply);
    return true;
}

/* The answer to a write that was resent has the index of its last copy, so the write lies in a range of entries. */
void blocking_note(const struct blocking *b, struct client_io *io, struct bytes request,
                   const struct wire_client_reply *reply) {
    struct history *h = io->history;
    struct command c;
    if (!h) return;
    if (reply->index > h->committed) h->committed = reply->index;
    if (h->waited && reply->status == QRT_OK && command_decode(request, &c) && !command_is_read(c.operation))
        note_key(io, QRT_WAIT_WRITTEN, c.key, b->after, reply->index);
}
