/* A client as an actor: Jepsen's process (Kingsbury 2013) with a replicated session (Ongaro 2014, 6.3). This file
 * has requests, retries and the history. The client's role (roles/role.h) decides what it asks.
 *
 *                  .------------- opens a session: exchange of CLIENT_OPEN, resent as long as there is work
 *                  v
 *   REST --> OPENING --> WORKING (one operation: exchange of its request) --> THINKING --> WORKING ...
 *     ^         ^                         |
 *     |         '---- unknown outcome ----'---- known outcome, nothing left --> REST
 *
 * An exchange is one request and its resends, all under one number. After retry_ns of silence the client asks the
 * next node. If a refusal names a leader, it asks that leader at once. If a refusal names no leader, it pauses and
 * asks another node. If a node names itself, its queue is full: the client pauses and asks it again.
 *
 * Invariants
 *  1. At most one operation is under way, and at most one exchange.
 *  2. A write is sent with the same session and sequence every time, so that it is applied at most once. With shards
 *     that holds for all groups together (node/shard/sessions.h): there, opening only tells the lowest sequence.
 *  3. A write that was ever sent and was not answered ends unknown: it may take effect at any later time, also after
 *     a refusal, because the network may have duplicated it. The client then gives up its session. It continues in
 *     the history as a new process, because a process with an open operation cannot begin another.
 *  4. A read has no effect, so a read without an answer has failed.
 *  5. Answers count only from a known node, with the number of the exchange under way.
 *  6. A workload ends even if no node answers. Each operation has a timeout. So has the opening of a session before
 *     it; if that expires, the operation has failed.
 *  7. Only the copies of an operation's own request decide whether it may have been executed. Their effects carry
 *     the exchange's number. Openings, renewals and other side requests carry none.
 *  8. On standalone nodes, a user's proposal is sent again only if its last copy was refused, or never left. After such
 *     a refusal a request gets a new number, so that a duplicate of the refusal says nothing about the next copy.
 *
 * A workload's rate is a schedule: each operation has its start time. An operation that finds the client busy begins
 * late, and the delay is part of its latency. Otherwise the operations that an outage has delayed would seem not to
 * have waited (Tene's coordinated omission).
 *
 * Other opaque proposals have no session, so a resend after silence may commit them twice (section 6.3).
 * Opaque proposals, scans and bytes that are not a command are not in the history, because no model judges them. */
#include "client/client.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/hash.h"
#include "base/real.h"
#include "client/blocking.h"
#include "client/cache.h"
#include "client/reading.h"
#include "client/reply.h"
#include "client/roles/role.h"
#include "client/scan.h"
#include "node/shard/move_commands.h"
#include "node/shard/routes.h"
#include "node/shard/txn_client.h"

enum client_timer { TIMER_RESEND = 1, TIMER_DEADLINE = 2, TIMER_THINK = 3, TIMER_HOLDS = HOLDS_TIMER };

enum client_phase { PHASE_REST = 1, PHASE_OPENING = 2, PHASE_WORKING = 3, PHASE_THINKING = 4 };

#define EXTRA (UINT64_C(1) << 63) /* in the numbers of a role's extra requests */
#define PROCESS_STEP 100000u      /* client 7 continues as process 100007, 200007, ...; no client has such a number */
#define GENERATIONS 40000u        /* then its numbers begin again, below HISTORY_NAMED */
#define IN_FLIGHT_MAX (1u << 20)  /* bytes on a connection; then requests of more than SMALL_REQUEST bytes wait */
#define SMALL_REQUEST 256
#define LARGE_REQUEST 16384 /* it gets the time that a link of 1 MB/s needs */
#define SLOW_BYTE_NS 1000
#define PATIENT_RETRIES 20 /* the longest wait for a node that answers other requests, in retry_ns */

struct exchange {
    uint64_t number; /* the request counter */
    uint16_t target;
    uint8_t operation;  /* enum client_operation; 0: none under way */
    bool pausing;       /* TIMER_RESEND ends a pause, not a silence */
    bool restarts;      /* TIMER_RESEND begins the operation again: its slot is between two groups */
    uint32_t redirects; /* refusals followed since the last pause: two stale hints must not spin */
    bool in_flight;     /* the last copy has left, and has no answer */
    int64_t sent;
    uint64_t breaks; /* of the target's link at that time */
};

struct copies {       /* of one request of an operation; invariant 7 */
    uint32_t sent;    /* they have left, or may have */
    uint32_t refused; /* only for the history */
    uint32_t spent;   /* of those sent, these were certainly not executed; invariant 8 */
    bool doubled;     /* an injected fault has duplicated one */
};

struct operation {
    bool busy;
    uint8_t kind;     /* enum client_operation */
    uint8_t function; /* enum command_operation; 0: no command */
    bool recorded;
    uint64_t number; /* in the history */
    int64_t invoked, deadline;
    int64_t late; /* how long after its scheduled time it began */
    struct buffer request;
    struct copies copies;
    struct blocking blocking;
};

struct client {
    uint16_t id, node_count, asked;
    uint16_t *nodes; /* with shards: those of the current group */
    struct routes routes;
    struct seat seat;           /* of the current group */
    uint64_t session, sequence; /* of its last write */
    int64_t epoch_us;           /* see client_config */
    uint64_t left;              /* nodes that have left; see client_grow */
    bool once, apart, elects;   /* see client_config */

    const struct role *role;
    struct role_state work;
    int64_t due;  /* with a schedule: when the next operation is to begin; INT64_MIN: not yet known */
    int64_t ends; /* of a load with a duration; INT64_MAX: it has no duration, or has not begun */
    struct random timing;

    uint8_t phase;       /* enum client_phase */
    uint16_t cursor;     /* round robin: position in nodes */
    uint32_t generation; /* unknown outcomes and closed predecessors so far */
    struct exchange exchange;
    struct operation operation;
    uint64_t abandoned; /* the last exchange that may still be granted a lock, although its operation has ended */

    struct buffer answer;
    struct buffer pages; /* of the scan under way: the results of its earlier reads */
    struct client_result result;
    uint64_t ok, failed, unknown;  /* outcomes so far */
    struct txn_client *txn_client; /* NULL: the operation under way involves no transaction */
    struct tries tries;
    struct cache *cache;
    struct answered answered;
    bool retired;
    uint64_t seen_hash, answer_hash; /* of `seen` and `answer` when it retired */
};

static bool is_manual(const struct client *c) {
    return !c->role->next;
}

/* Its requests are not commands of a state machine. */
static bool is_opaque(const struct client *c) {
    return c->role->command_of;
}

static bool is_sharded(const struct client *c) {
    return c->routes.group;
}

static bool needs_sessions(const struct client *c) {
    return !is_sharded(c) || !c->work.sessionless;
}

/* With shards, a write's sequence is at least the time, in microseconds. */
static uint64_t sequence_least(const struct client *c, const struct client_io *io) {
    return is_sharded(c) ? (uint64_t)(c->epoch_us + io->now / 1000) : 0;
}

/* A connection may outlive its cluster's data, and the new log may give the number of its session to another client.
 * Both count from the nanosecond of their opening, so no write is taken for a repetition of the other's. The session
 * has then expired for the client with the lower sequences. */
static uint64_t sequence_first(const struct client *c, const struct client_io *io) {
    return c->epoch_us ? (uint64_t)(c->epoch_us * 1000 + io->now) : 0;
}

/* ---- exchanges ---- */

static bool node_is_known(const struct client *c, uint16_t node) {
    if (is_sharded(c)) return node && node <= c->routes.there;
    for (uint16_t i = 0; i < c->node_count; i++)
        if (c->nodes[i] == node) return true;
    return false;
}

/* For such reads the client keeps to one node, and goes to the next after silence. */
static bool any_node_answers(uint8_t operation) {
    return operation == CLIENT_STALE || operation == CLIENT_FOLLOWER;
}

/* The node that is believed to accept such operations. */
static uint16_t *target_of(struct client *c, uint8_t operation) {
    return c->apart && operation == CLIENT_READ ? &c->seat.reader : &c->seat.leader;
}

/* The request under way is a step of a transaction, and not the operation's own request. */
static bool runs_txn_client(const struct client *c) {
    return c->txn_client && c->txn_client->request.size;
}

static bool has_left(const struct client *c, uint16_t at) {
    return c->left && at < 64 && c->left >> at & 1;
}

static uint16_t node_now(struct client *c) {
    uint16_t outsider = routes_outsider(&c->routes, &c->seat, c->asked, &c->timing);
    return outsider ? outsider : c->nodes[c->cursor];
}

static uint16_t node_next(struct client *c) {
    uint16_t tries = c->asked;
    do {
        c->cursor = (uint16_t)((c->cursor + 1) % c->asked);
    } while (--tries && has_left(c, c->cursor));
    return node_now(c);
}

static struct bytes request_of(const struct client *c) {
    return bytes_of(c->operation.request.data, c->operation.request.size);
}

static struct bytes request_under_way(const struct client *c) {
    return runs_txn_client(c) ? bytes_of(c->txn_client->request.data, c->txn_client->request.size) : request_of(c);
}

static uint16_t slot_wanted(const struct client *c) {
    struct command command;
    struct bytes request = request_under_way(c);
    return command_decode(request, &command) ? slot_of_key(command.key) : txn_command_slot(request);
}

static void group_meet(struct client *c) {
    c->asked = routes_members(&c->routes, c->routes.group, c->nodes);
    c->cursor %= c->asked;
}

/* Turns to the group that the operation is for. */
static void group_enter(struct client *c) {
    uint16_t slot = slot_wanted(c);
    routes_enter(&c->routes, slot < KEY_SLOTS ? routes_find(&c->routes, slot) : c->work.group, &c->seat);
    group_meet(c);
}

/* NULL, unless this is a user's client of standalone nodes. */
static struct client_link *link_to(const struct client *c, const struct client_io *io, uint16_t node) {
    for (uint16_t i = 0; io->links && is_manual(c) && i < c->node_count; i++)
        if (c->nodes[i] == node) return &io->links[i];
    return NULL;
}

static bool proposes_once(const struct client *c, const struct client_io *io) {
    return io->links && is_manual(c) && c->exchange.operation == CLIENT_RAW && !c->elects;
}

/* The copies that may have been executed. */
static uint32_t copies_open(const struct client *c) {
    return c->operation.copies.sent - c->operation.copies.spent;
}

static void exchange_send(struct client *c, struct client_io *io) {
    struct exchange *x = &c->exchange;
    struct message m = {.kind = WIRE_CLIENT_REQUEST};
    struct wire_client_request *r = &m.as.client_request;
    r->number = x->number;
    r->operation = x->operation;
    if (x->operation != CLIENT_OPEN) r->data = request_under_way(c);
    if (x->operation == CLIENT_WRITE) {
        r->session = c->session;
        r->sequence = needs_sessions(c) ? c->sequence : 0;
    } else if (reading_how(x->operation)) {
        r->operation = CLIENT_READ;
        r->sequence = reading_how(x->operation);
    }
    if (is_opaque(c)) r->operation = CLIENT_RAW;
    const struct client_link *link = link_to(c, io, x->target);
    bool wasted = link && !link->serves && proposes_once(c, io);
    x->pausing = link && !wasted && io->in_flight > IN_FLIGHT_MAX && r->data.size > SMALL_REQUEST;
    x->in_flight = link && !wasted && !x->pausing;
    if (link && !x->in_flight)
        return outbox_timer(io->out, TIMER_RESEND, random_between(&c->timing, 1, c->work.retry_ns / 4 + 1));
    x->sent = io->now;
    x->breaks = link ? link->breaks : 0;
    c->seat.unheard = (uint16_t)(c->seat.unheard + (c->seat.unheard < UINT16_MAX));
    if (is_sharded(c) && (c->seat.silent || c->seat.unheard > c->asked)) /* others may know that the slot has moved */
        routes_ask(&c->routes, &c->timing, c->routes.group, slot_wanted(c), x->number, io->out);
    io->out->group = c->routes.group;
    outbox_send(io->out, x->target, &m, 0, 0, 0);
    if (x->operation != CLIENT_OPEN) { /* invariant 7 */
        io->out->effects[io->out->count - 1].a = x->number;
        c->operation.copies.sent++;
    }
    bool again = c->work.resends && !(c->once && x->operation == CLIENT_WRITE);
    if (again || x->operation == CLIENT_OPEN) outbox_timer(io->out, TIMER_RESEND, c->work.retry_ns);
}

static void exchange_begin(struct client *c, struct client_io *io, uint8_t operation) {
    uint16_t known = any_node_answers(operation) ? 0 : *target_of(c, operation);
    uint16_t target = known ? known : node_now(c);
    c->exchange = (struct exchange){.number = c->exchange.number + 1, .target = target, .operation = operation};
    exchange_send(c, io);
}

static void exchange_end(struct client *c, struct client_io *io) {
    c->exchange.operation = 0;
    outbox_timer(io->out, TIMER_RESEND, INT64_MAX);
}

/* Pauses for a random time between an eighth and a quarter of retry_ns, so that refused clients do not retry
 * together. The first pauses for a lock are shorter, because most transactions end sooner. */
static void exchange_pause(struct client *c, struct client_io *io) {
    int64_t least =
        c->work.retry_ns / (c->txn_client && !c->operation.copies.sent ? 128 >> c->txn_client->waits : 8) + 1;
    c->exchange.pausing = true;
    c->exchange.redirects = 0;
    outbox_timer(io->out, TIMER_RESEND, random_between(&c->timing, least, 2 * least));
}

/* The node that was asked no longer leads, or cannot be heard. */
static void exchange_silent(struct client *c, struct client_io *io) {
    if (!any_node_answers(c->exchange.operation)) *target_of(c, c->exchange.operation) = 0;
    c->seat.silent++;
    if (c->role->silent) c->role->silent(&c->work);
    c->exchange.target = node_next(c);
    if (io->history && c->exchange.operation != CLIENT_OPEN) io->history->resent++;
}

/* Whether the last copy may still be answered, and another one would do harm. A node that answers other requests is only
 * busy. */
static bool exchange_is_patient(const struct client *c, const struct client_io *io) {
    const struct exchange *x = &c->exchange;
    const struct client_link *link = x->operation && x->in_flight ? link_to(c, io, x->target) : NULL;
    if (!link) return false;
    bool unbroken = link->breaks == x->breaks, recent = (io->now - x->sent) / PATIENT_RETRIES < c->work.retry_ns;
    if (proposes_once(c, io)) return unbroken || recent; /* the break may be older than the copy */
    int64_t transfer_ns = (int64_t)(io->in_flight + client_in_flight(c)) * SLOW_BYTE_NS;
    int64_t silent_ns = io->now - (link->answered > x->sent ? link->answered : x->sent);
    bool uploads = client_in_flight(c) > LARGE_REQUEST && silent_ns < transfer_ns;
    return unbroken && recent && (uploads || io->now - link->answered < c->work.retry_ns);
}

/* The asked node did not execute it. */
static void exchange_refused(struct client *c, struct client_io *io, const struct message *m) {
    const struct wire_client_reply *r = &m->as.client_reply;
    struct exchange *x = &c->exchange;
    if (m->from != x->target || x->pausing) return; /* a late answer to an earlier copy */
    qrt_status status = (qrt_status)(int32_t)r->status;
    if (routes_meet(&c->routes, c->routes.group, r->data)) group_meet(c);
    bool hint = node_is_known(c, r->leader) && r->leader != m->from;
    c->result.last_leader = hint ? r->leader : 0;
    if (!any_node_answers(x->operation)) *target_of(c, x->operation) = c->result.last_leader;
    if (hint && x->redirects++ < c->node_count) {
        x->target = r->leader;
        exchange_send(c, io);
        return;
    }
    if (status != QRT_EFULL || r->leader != m->from) x->target = hint ? r->leader : node_next(c);
    exchange_pause(c, io);
}

static void extras_send(struct client *c, struct client_io *io) {
    struct buffer request = {0};
    c->work.now = io->now;
    for (struct role_extra x; c->role->extra(&c->work, &x, &request); buffer_clear(&request)) {
        struct message m = {.kind = WIRE_CLIENT_REQUEST};
        m.as.client_request.number = EXTRA | x.number;
        m.as.client_request.operation = x.operation;
        m.as.client_request.session = c->session;
        m.as.client_request.data = bytes_of(request.data, request.size);
        io->out->group = x.group;
        outbox_send(io->out, x.node, &m, 0, 0, 0);
    }
    buffer_free(&request);
}

static void extras_hear(struct client *c, struct client_io *io, const struct wire_client_reply *r) {
    if (r->status != QRT_OK) return;
    c->work.now = io->now;
    c->role->heard(&c->work, r->number & ~EXTRA, r->data);
    extras_send(c, io);
}

/* ---- renewals of locks ---- */

static uint16_t node_other_than(struct client *c, uint16_t node) {
    uint16_t next = node_next(c);
    return next == node ? node_next(c) : next;
}

static void renewals_send(struct client *c, struct client_io *io) {
    if (!c->seat.leader || holds_unanswered(&c->work.holds, io->now))
        c->seat.leader = node_other_than(c, c->seat.leader);
    holds_renew(&c->work.holds, io, c->seat.leader, c->work.retry_ns);
}

static void renewals_hear(struct client *c, struct client_io *io, const struct message *m) {
    const struct wire_client_reply *r = &m->as.client_reply;
    if (!reply_refuses(r))
        c->seat.leader = m->from;
    else if (m->from == c->seat.leader)
        c->seat.leader = node_is_known(c, r->leader) ? r->leader : node_other_than(c, m->from);
    holds_hear(&c->work.holds, io, r, c->work.retry_ns);
}

/* ---- locks that the user no longer wants ---- */

/* If these requests are lost, the place and the lock expire. */
static void lock_abandon(struct client *c, struct client_io *io) {
    struct coordination undo;
    if (c->exchange.operation == CLIENT_WRITE) c->abandoned = c->exchange.number;
    if (!blocking_undo(&c->operation.request, &undo)) return;
    holds_forget(&c->work.holds, io, undo.token);
    holds_send(io, c->exchange.target, c->exchange.number, &undo);
}

static void lock_give_back(struct client *c, struct client_io *io, const struct message *m) {
    const struct wire_client_reply *r = &m->as.client_reply;
    struct lock_grant grant;
    if (r->status != QRT_OK || r->data.size != sizeof grant) return;
    memcpy(&grant, r->data.data, sizeof grant);
    holds_send(io, m->from, c->abandoned, &(struct coordination){.kind = COORDINATION_UNLOCK, .token = grant.token});
}

/* ---- history ---- */

static uint32_t process_of(const struct client *c) {
    return (uint32_t)(c->id - QRT_CLIENT) + c->generation % GENERATIONS * PROCESS_STEP;
}

static void history_note(const struct client *c, struct client_io *io, uint8_t kind, uint8_t detail) {
    struct transaction_id id = c->txn_client ? c->txn_client->id : (struct transaction_id){0};
    outbox_note(io->out, kind, detail, 0, id.attempt, id.number, c->operation.number, 0);
}

static void history_begin(struct client *c, struct client_io *io, const struct command *command) {
    struct operation *op = &c->operation;
    op->function = command->operation;
    op->recorded = io->history && command->operation && command->operation != COMMAND_SCAN &&
                   (op->kind != CLIENT_RAW || op->function == COMMAND_PROPOSE || is_opaque(c));
    if (!op->recorded) return;
    uint8_t forms = command->operation == HISTORY_TRANSACTION ? HISTORY_VALUE | HISTORY_RESULT : 0;
    struct history_operation h = {
        .process = process_of(c),
        .function = command->operation,
        .flags = op->kind == CLIENT_STALE ? HISTORY_STALE : forms,
        .invoke_ns = io->now,
        .return_ns = INT64_MAX,
        .late_ns = op->late,
        .return_order = UINT64_MAX,
        .key = command->key,
        .value = command->value,
        .expected = command->has_expected ? command->expected : (struct bytes){0},
    };
    op->number = history_invoke(io->history, &h);
    history_note(c, io, QRT_KIND_INVOKE, 0);
}

/* The history says why an operation did not succeed: see record/history/ending.h. */
static qrt_status history_status(const struct operation *op, qrt_status status, bool answered) {
    if (status != QRT_EFAILED && status != QRT_EUNKNOWN) return status;
    if (answered || (op->copies.sent && op->copies.refused >= op->copies.sent)) return QRT_EDENIED;
    return status == QRT_EFAILED ? QRT_ETIMEOUT : status;
}

static void history_end(struct client *c, struct client_io *io, enum history_outcome outcome, qrt_status status,
                        struct bytes data) {
    struct operation *op = &c->operation;
    if (!op->recorded) return;
    struct bytes result = outcome == HISTORY_OK ? reply_told(op->function, status, data) : (struct bytes){0};
    if (txn_client_transacts(c->txn_client)) result = txn_client_tell(c->txn_client, request_of(c));
    if (txn_client_transacts(c->txn_client) && outcome == HISTORY_OK)
        io->history->restarted += c->txn_client->id.attempt > 1;
    if (is_opaque(c) && result.data) result = c->role->result_of(data, &status);
    if (status == QRT_ESCRIPT && op->function == COMMAND_READ) result = data; /* the exception */
    history_return(io->history, op->number, outcome, status, result, io->now);
    uint8_t detail = outcome == HISTORY_OK ? 0 : outcome == HISTORY_FAILED ? 1 : 2;
    history_note(c, io, QRT_KIND_RETURN, detail);
}

/* ---- operations ---- */

static void operation_count(struct client *c, enum history_outcome outcome) {
    c->ok += outcome == HISTORY_OK;
    c->failed += outcome == HISTORY_FAILED;
    c->unknown += outcome == HISTORY_UNKNOWN;
}

static void work_next(struct client *c, struct client_io *io);

/* The pages of a scan may be large: they become the answer, and are not copied. */
static void answer_keep(struct client *c, struct bytes data) {
    if (c->pages.size && data.data == c->pages.data) {
        buffer_free(&c->answer);
        c->answer = c->pages;
        c->pages = (struct buffer){0};
        return;
    }
    buffer_clear(&c->answer);
    buffer_append(&c->answer, data.data, data.size);
    buffer_free(&c->pages);
}

static void operation_end(struct client *c, struct client_io *io, enum history_outcome outcome, qrt_status status,
                          const struct wire_client_reply *reply) {
    struct bytes data = reply ? reply->data : (struct bytes){0};
    if (txn_client_transacts(c->txn_client)) data = txn_client_answer(c->txn_client, request_of(c));
    if (txn_client_transacts(c->txn_client) && status == QRT_ECONFLICT) c->tries.refused = c->txn_client->id;
    if (c->operation.blocking.queues && outcome != HISTORY_OK) lock_abandon(c, io);
    exchange_end(c, io);
    outbox_timer(io->out, TIMER_DEADLINE, INT64_MAX);
    history_end(c, io, outcome, history_status(&c->operation, status, reply), data);
    operation_count(c, outcome);
    struct role_result ended = {request_of(c),   outcome,        status,
                                reply != NULL,   data,           reply ? reply->index : 0,
                                c->routes.group, c->seat.leader, io->now - c->operation.invoked};
    c->work.now = io->now;
    if (c->role->ended) c->role->ended(&c->work, &ended);
    answer_keep(c, data);
    c->result.done = true;
    c->result.outcome = outcome;
    c->result.status = status;
    c->result.data = bytes_of(c->answer.data, c->answer.size);
    c->result.term = reply ? reply->term : 0;
    c->result.index = ended.index;
    c->result.latency_ns = ended.latency_ns;
    c->result.unsent = !reply && !c->operation.copies.sent;
    c->operation.busy = false;
    txn_client_free(c->txn_client);
    c->txn_client = NULL;
    c->phase = PHASE_REST;
    if (outcome == HISTORY_UNKNOWN && (c->operation.kind == CLIENT_WRITE || is_opaque(c))) { /* invariant 3 */
        c->seat.session = 0;
        c->generation++;
    }
    work_next(c, io);
}

static void operation_expire(struct client *c, struct client_io *io) {
    struct wire_client_reply known = {0};
    bool open = c->operation.copies.sent && (c->operation.kind == CLIENT_WRITE || c->operation.kind == CLIENT_RAW);
    int64_t more_ns;
    if (open && blocking_overruns(&c->operation.blocking, &c->operation.request, io->now, &more_ns))
        outbox_timer(io->out, TIMER_DEADLINE, more_ns);
    else if (blocking_gives_up(&c->operation.blocking, io->now, &known))
        operation_end(c, io, HISTORY_FAILED, QRT_ETIMEOUT, &known);
    else if (txn_client_transacts(c->txn_client) &&
             c->txn_client->result <= QRT_OK) /* decided; other clients free the remaining locks */
        operation_end(c, io, c->txn_client->result ? HISTORY_FAILED : HISTORY_OK, c->txn_client->result, &known);
    else if (open && txn_client_decides(c->txn_client))
        operation_end(c, io, HISTORY_UNKNOWN, QRT_EUNKNOWN, NULL);
    else
        operation_end(c, io, HISTORY_FAILED, QRT_EFAILED, NULL);
}

/* A cached read looks into the cache first, which takes a moment. False: it has found nothing. */
static bool operation_looks_up(struct client *c, struct client_io *io) {
    struct wire_client_reply kept;
    c->exchange.restarts = !c->exchange.restarts;
    if (c->exchange.restarts)
        outbox_timer(io->out, TIMER_RESEND, CACHE_LOOKUP_NS);
    else if (cache_find(c->cache, &c->operation.request, io->now, &kept))
        operation_end(c, io, HISTORY_OK, (qrt_status)(int32_t)kept.status, &kept);
    else
        return false;
    return true;
}

/* Sends the next request, after opening a session if it needs one. A write that was already sent goes to its slot's
 * new group unchanged. */
static void operation_send(struct client *c, struct client_io *io) {
    if (c->operation.kind == CLIENT_CACHED && operation_looks_up(c, io)) return;
    if (c->txn_client && !c->operation.copies.sent) txn_client_next(c->txn_client, &c->routes, request_of(c));
    if (is_sharded(c)) group_enter(c);
    uint8_t kind = runs_txn_client(c) ? CLIENT_WRITE : c->operation.kind;
    if (kind == CLIENT_WRITE && !c->seat.session && !c->operation.copies.sent && needs_sessions(c)) {
        c->phase = PHASE_OPENING;
        exchange_begin(c, io, CLIENT_OPEN);
        return;
    }
    c->phase = PHASE_WORKING;
    if (kind == CLIENT_WRITE && !c->operation.copies.sent && ++c->sequence < sequence_least(c, io))
        c->sequence = sequence_least(c, io);
    exchange_begin(c, io, kind);
}

static struct blocking_place blocking_place_of(struct client *c, struct client_io *io) {
    return (struct blocking_place){io, &c->operation.request, &c->work.holds};
}

/* The request is in c->operation.request. */
static void operation_begin(struct client *c, struct client_io *io, uint8_t kind, const struct command *command,
                            int64_t deadline) {
    struct operation *op = &c->operation;
    struct command whole = {.operation = HISTORY_TRANSACTION};
    if (is_sharded(c) && transaction_is_whole(request_of(c))) {
        c->txn_client = txn_client_new(c->work.job.workload.transactions == WORKLOAD_LISTS ? TXN_CLIENT_LISTS
                                                                                           : TXN_CLIENT_TRANSACTION);
        txn_client_name(c->txn_client, &c->tries, c->session, request_of(c));
        whole.value = txn_client_tell(c->txn_client, request_of(c));
        command = &whole;
    }
    int64_t limit = deadline - io->now;
    op->blocking = (struct blocking){.after = io->history ? io->history->committed : 0};
    if (kind == CLIENT_COORDINATE) {
        blocking_begin(&op->blocking, blocking_place_of(c, io), c->work.retry_ns, &whole, &limit);
        kind = blocking_operation(&op->request);
        command = &whole;
    }
    op->busy = true;
    op->copies = (struct copies){0};
    op->kind = kind;
    op->invoked = io->now;
    op->deadline = blocking_may_end(&op->blocking) ? INT64_MAX : deadline; /* its own limit is never extended */
    c->work.begun++;
    c->result = (struct client_result){.last_leader = c->result.last_leader};
    cache_on_command(c->cache, command);
    history_begin(c, io, command);
    outbox_timer(io->out, TIMER_DEADLINE, limit);
}

/* ---- the operations of a job ---- */

static bool work_is_left(const struct client *c) {
    return !is_manual(c) && !c->work.stopped && (c->work.job.operations == 0 || c->work.begun < c->work.job.operations);
}

/* The operation that begins now takes the next time of the schedule. */
static void work_take_time(struct client *c, const struct client_io *io) {
    if (!c->work.period_ns) return;
    c->operation.late = io->now > c->due ? io->now - c->due : 0;
    c->due += c->work.period_ns;
}

static void work_begin(struct client *c, struct client_io *io) {
    struct workload_draw draw; /* large, and written before it is read */
    draw.command = (struct command){0};
    uint8_t kind = c->role->next(&c->work, &draw, &c->operation.request);
    if (c->role->extra) extras_send(c, io);
    work_take_time(c, io);
    operation_begin(c, io, kind, &draw.command, io->now + c->work.timeout_ns);
    operation_send(c, io);
}

/* The client needs a session before it can begin its next operation. */
static bool work_waits(const struct client *c) {
    return c->phase == PHASE_OPENING && !c->operation.busy && work_is_left(c);
}

/* The client has waited for a session as long as an operation may take, and its load has an end. */
static bool work_waits_too_long(const struct client *c, const struct client_io *io) {
    bool has_end = c->work.job.operations || c->ends != INT64_MAX;
    return has_end && work_waits(c) && io->now - c->operation.invoked >= c->work.timeout_ns;
}

/* False: it is not a load's client that waits for a session. */
static bool work_note_wait(const struct client *c, struct client_io *io) {
    if (!io->history || !work_waits(c) || c->work.job.kind != JOB_LOAD) return false;
    io->history->waiting_ns = io->now;
    return true;
}

/* An endless load counts the same failures beside the history. They cause no event, so saved runs still replay. */
static void work_count_wait(struct client *c, struct client_io *io) {
    struct history *h = io->history;
    if (!work_note_wait(c, io) || io->now - c->operation.invoked < c->work.timeout_ns) return;
    h->unsent = mem_grow(h->unsent, &h->unsent_capacity, h->unsent_count + 1, sizeof *h->unsent);
    h->unsent[h->unsent_count++] = c->operation.invoked = io->now;
}

/* The next operation was never sent, and has failed. */
static void work_expire(struct client *c, struct client_io *io) {
    struct workload_draw draw = {0};
    int64_t since = c->operation.invoked;
    work_note_wait(c, io);
    uint8_t kind = c->role->next(&c->work, &draw, &c->operation.request);
    work_take_time(c, io);
    operation_begin(c, io, kind, &draw.command, io->now + c->work.timeout_ns);
    c->operation.invoked = since;
    operation_expire(c, io);
}

/* A pause ends with the load at the latest. */
static void work_pause(struct client *c, struct client_io *io, int64_t pause) {
    c->phase = PHASE_THINKING;
    outbox_timer(io->out, TIMER_THINK, c->ends != INT64_MAX && pause > c->ends - io->now ? c->ends - io->now : pause);
}

static void work_next(struct client *c, struct client_io *io) {
    if (c->work.job.workload.duration_ns && c->ends == INT64_MAX) c->ends = io->now + c->work.job.workload.duration_ns;
    if (io->now >= c->ends) client_stop(c);
    if (!work_is_left(c)) return;
    if (c->work.period_ns && c->due == INT64_MIN) /* clients start at different times */
        c->due = io->now + random_between(&c->timing, 0, c->work.period_ns);
    /* With shards, only the operation shows which group must open the session. */
    if (!c->seat.session && !c->work.sessionless && !is_sharded(c)) {
        c->phase = PHASE_OPENING;
        exchange_begin(c, io, CLIENT_OPEN);
        c->operation.invoked = io->now;
    } else if (c->work.think_ns > 0 && (c->work.begun || !c->work.job.workload.race)) {
        double pause = (double)c->work.think_ns * -real_log(1 - random_unit(&c->timing));
        work_pause(c, io, (int64_t)pause);
    } else if (c->work.period_ns && c->due > io->now) {
        work_pause(c, io, c->due - io->now);
    } else {
        work_begin(c, io);
    }
}

/* ---- answers ---- */

static bool reply_is_sound(const struct client *c, const struct wire_client_reply *r) {
    int32_t status = (int32_t)r->status;
    struct shard_slot where;
    struct transaction_holder holder;
    if (status > 0 || status < -127) return false;
    if (reply_refuses(r)) return true;
    uint64_t session = 0;
    if (c->exchange.operation == CLIENT_OPEN) {
        if (status == QRT_EUNSUPPORTED || status == QRT_EDENIED) return true;
        if (status != QRT_OK || r->data.size != sizeof session) return false;
        memcpy(&session, r->data.data, sizeof session);
        return session != 0;
    }
    if (slot_moved(status, r->data, &where) || transaction_holds(status, r->data, &holder)) return is_sharded(c);
    if (status == QRT_EUNSUPPORTED) return r->data.size == 0 || c->operation.blocking.kind;
    if (status == QRT_EDENIED) return true;
    return !c->role->checks_answers || runs_txn_client(c) || status == QRT_ESESSION ||
           reply_fits(c->operation.function, (qrt_status)status, r->data);
}

static void on_open_reply(struct client *c, struct client_io *io, const struct wire_client_reply *r) {
    qrt_status status = (qrt_status)(int32_t)r->status;
    if (status == QRT_EUNSUPPORTED || status == QRT_EDENIED) {
        client_stop(c);
        exchange_end(c, io);
        if (c->operation.busy) operation_end(c, io, HISTORY_FAILED, status, r);
        return;
    }
    work_note_wait(c, io);
    memcpy(&c->seat.session, r->data.data, sizeof c->seat.session);
    if (!is_sharded(c)) {
        c->session = c->seat.session;
        c->sequence = sequence_first(c, io);
    } else if (c->seat.session > sequence_least(c, io)) { /* the real time was set back since an earlier run */
        c->epoch_us += (int64_t)(c->seat.session - sequence_least(c, io));
    }
    exchange_end(c, io);
    c->phase = PHASE_REST;
    if (c->operation.busy)
        operation_send(c, io);
    else
        work_next(c, io);
}

/* ---- scans that take more than one answer ---- */

/* A node cuts an answer before the pair that would not fit. If it may have done so, the client asks for the rest
 * with another read. */
static bool scan_goes_on(struct client *c, struct client_io *io, struct bytes data) {
    if (c->pages.size + data.size > CLIENT_SCAN_MAX || !scan_next(&c->operation.request, data)) return false;
    buffer_append(&c->pages, data.data, data.size);
    client_extend(c, io, io->now + c->work.timeout_ns);
    exchange_begin(c, io, c->operation.kind);
    return true;
}

/* The group does not have the slot. It may have executed the request before; the slot's group knows. */
static void operation_moves(struct client *c, struct client_io *io, struct shard_slot where) {
    exchange_end(c, io);
    if (routes_learn(&c->routes, slot_wanted(c), where)) {
        operation_send(c, io);
        return;
    }
    exchange_pause(c, io);
    c->exchange.restarts = true;
}

/* Whether the answer concerns a transaction, so that another request follows. Otherwise *status is the operation's. */
static bool txn_client_goes_on(struct client *c, struct client_io *io, qrt_status *status, struct bytes data) {
    struct transaction_holder holder;
    if (!c->txn_client && is_sharded(c) && transaction_holds(*status, data, &holder))
        c->txn_client = txn_client_new(c->work.job.kind == JOB_SWEEP ? TXN_CLIENT_SWEEP : TXN_CLIENT_OTHER);
    if (!c->txn_client) return false;
    enum txn_client_turn turn = txn_client_told(c->txn_client, &c->routes, status, data);
    if (turn == TXN_CLIENT_OVER) return false;
    c->operation.copies = (struct copies){0};
    exchange_end(c, io);
    if (turn == TXN_CLIENT_WAITS) exchange_pause(c, io);
    c->exchange.restarts = turn == TXN_CLIENT_WAITS;
    if (turn == TXN_CLIENT_SENDS) operation_send(c, io);
    return true;
}

/* The request is settled, and the operation goes on with a new one. */
static void operation_send_next(struct client *c, struct client_io *io) {
    c->operation.copies = (struct copies){0};
    exchange_end(c, io);
    operation_send(c, io);
}

/* The nodes have forgotten the session. If they say so of a write's only copy, it was never executed. A workload's
 * client draws a new operation instead. */
static bool may_repeat(const struct client *c) {
    const struct operation *op = &c->operation;
    return is_manual(c) && !c->txn_client && op->kind == CLIENT_WRITE && copies_open(c) == 1 && !op->copies.doubled;
}

/* Whether an operation that blocks needs another request. Otherwise *r is its answer. */
static bool blocking_goes_on(struct client *c, struct client_io *io, struct wire_client_reply *r) {
    struct operation *op = &c->operation;
    enum blocking_turn turn = blocking_hear(&op->blocking, blocking_place_of(c, io), r);
    c->exchange.target = c->seat.leader;
    c->exchange.pausing = turn == BLOCKING_SLEEPS;
    c->exchange.redirects = 0;
    if (turn == BLOCKING_SLEEPS) outbox_timer(io->out, TIMER_RESEND, blocking_pause(&op->blocking, io));
    if (turn == BLOCKING_ASKS) exchange_send(c, io);
    if (turn == BLOCKING_SENDS) {
        if ((int32_t)r->status == QRT_ESESSION) c->seat.session = 0;
        op->kind = blocking_operation(&op->request);
        operation_send_next(c, io);
    }
    return turn != BLOCKING_ENDS;
}

static void on_refusal_of_request(struct client *c, struct client_io *io, const struct message *m) {
    struct exchange *x = &c->exchange;
    int32_t status = (int32_t)m->as.client_reply.status;
    bool definite = status != QRT_EUNKNOWN && status != QRT_ETIMEOUT;
    bool writes = x->operation == CLIENT_WRITE || x->operation == CLIENT_RAW;
    c->operation.copies.refused += definite && x->operation != CLIENT_OPEN;
    if (definite && writes && copies_open(c) == 1 && link_to(c, io, m->from)) { /* invariant 8 */
        c->operation.copies.spent++;
        x->number++;
    }
    if (proposes_once(c, io) && copies_open(c))
        operation_expire(c, io);
    else
        exchange_refused(c, io, m);
}

static void on_operation_reply(struct client *c, struct client_io *io, const struct wire_client_reply *r) {
    qrt_status status = (qrt_status)(int32_t)r->status;
    struct shard_slot where;
    if (slot_moved(status, r->data, &where) && slot_wanted(c) < KEY_SLOTS) {
        operation_moves(c, io, where);
        return;
    }
    bool repeats = status == QRT_ESESSION && may_repeat(c);
    if (repeats || (status == QRT_ESESSION && is_sharded(c))) c->seat.session = 0;
    if (repeats) return operation_send_next(c, io);
    if (txn_client_goes_on(c, io, &status, r->data)) return;
    struct wire_client_reply whole = *r;
    if (is_manual(c) && c->operation.function == COMMAND_SCAN && status == QRT_OK) {
        if (scan_goes_on(c, io, r->data)) return;
        whole.status = (uint32_t)scan_whole(&c->pages, &whole.data);
        r = &whole;
        status = (qrt_status)(int32_t)r->status;
    }
    if (c->operation.kind == CLIENT_CACHED) cache_keep(c->cache, &c->operation.request, c->operation.invoked, r);
    blocking_note(&c->operation.blocking, io, request_of(c), r);
    bool command = c->operation.kind == CLIENT_WRITE;
    bool known = status == QRT_OK || status == QRT_ECAS || status == QRT_ENOTFOUND;
    c->result.expired = command && status == QRT_ESESSION;
    if (c->result.expired)
        operation_end(c, io, HISTORY_UNKNOWN, QRT_EUNKNOWN, NULL);
    else
        operation_end(c, io, known ? HISTORY_OK : HISTORY_FAILED, status, r);
}

/* ---- the interface ---- */

static void role_end(struct client *c) {
    if (c->work.own) c->role->free(c->work.own);
    c->work.own = NULL;
    holds_free(&c->work.holds);
}

static void role_begin(struct client *c, const struct client_config *config) {
    struct role_state *s = &c->work;
    c->role = role_for(config->job, config->versioned);
    *s = (struct role_state){
        .client = (uint16_t)(c->id - QRT_CLIENT),
        .shards = c->routes.shards,
        .timeout_ns = config->timeout_ns,
        .retry_ns = config->retry_ns,
        .resends = true,
        .group = shards_first(&c->routes.shards),
        .written = s->written,
        .draws = s->draws,
    };
    if (config->job) s->job = *config->job;
    if (c->role->begin) c->role->begin(s);
    if (s->retry_ns < 1) s->retry_ns = 1;
    c->due = INT64_MIN;
    c->ends = INT64_MAX;
    c->operation.late = 0;
}

struct client *client_new(const struct client_config *config) {
    CHECK(config->node_count > 0 && config->id > QRT_CLIENT);
    struct client *c = mem_zero(1, sizeof *c);
    c->id = config->id;
    c->node_count = config->node_count;
    c->asked = config->asked ? config->asked : config->node_count;
    c->nodes = mem_copy(config->nodes, config->node_count * sizeof *config->nodes);
    c->left = config->left;
    c->epoch_us = config->epoch_us;
    c->apart = config->apart;
    c->cache = cache_new(&config->cache);
    c->once = config->once;
    c->elects = config->elects;
    routes_init(&c->routes, &config->shards, c->asked);
    if (is_sharded(c)) {
        c->session = session_of(config->first, c->id);
        group_meet(c);
    }
    role_begin(c, config);
    /* Transactions are judged by values that are new, also to the data that an earlier run has left. */
    if (is_sharded(c) && config->job && config->job->kind == JOB_LOAD) c->work.written = config->first >> 16;
    c->work.draws = random_stream(config->seed, config->id, RANDOM_WORKLOAD);
    c->timing = random_stream(config->seed, config->id, RANDOM_CLIENT);
    c->cursor = (uint16_t)random_below(&c->timing, c->asked);
    c->phase = PHASE_REST;
    c->exchange.number = config->first;
    return c;
}

void client_grow(struct client *c, uint16_t asked, uint64_t left) {
    c->routes.there = asked;
    if (!is_sharded(c)) c->asked = asked < c->node_count ? asked : c->node_count;
    c->left = left;
}

void client_meet(struct client *c, const uint16_t *nodes) {
    memcpy(c->nodes, nodes, c->node_count * sizeof *nodes);
    if (has_left(c, c->cursor)) node_next(c);
}

void client_aim(struct client *c, uint16_t node) {
    c->seat.leader = c->seat.reader = node;
}

void client_free(struct client *c) {
    if (!c) return;
    cache_free(c->cache);
    free(c->nodes);
    routes_free(&c->routes);
    role_end(c);
    txn_client_free(c->txn_client);
    tree_free(&c->work.seen);
    buffer_free(&c->operation.request);
    buffer_free(&c->answer);
    buffer_free(&c->pages);
    free(c);
}

static uint64_t answer_hash(const struct client *c) {
    return hash_bytes(c->answer.data, c->answer.size, c->answer.size);
}

void client_retire(struct client *c) {
    CHECK(client_idle(c));
    if (c->retired || c->operation.busy) return; /* it may work in the background */
    c->seen_hash = tree_fingerprint(&c->work.seen);
    c->answer_hash = answer_hash(c);
    c->retired = true;
    holds_free(&c->work.holds);
    cache_clear(c->cache);
    tree_free(&c->work.seen);
    buffer_free(&c->operation.request);
    buffer_free(&c->answer);
    c->result.data = (struct bytes){0};
}

void client_renew(struct client *c, const struct client_config *config) {
    CHECK(client_idle(c));
    if (is_manual(c)) c->generation++; /* its successor is another process of the history */
    c->operation.busy = false;         /* work in the background ends here */
    c->exchange.operation = 0;
    c->phase = PHASE_REST;
    client_retire(c);
    c->retired = false;
    c->seat.session = 0;
    routes_forget_sessions(&c->routes);
    c->result = (struct client_result){0};
    role_end(c);
    role_begin(c, config);
}

struct client *client_clone(const struct client *c) {
    struct client *to = mem_copy(c, sizeof *c);
    to->nodes = mem_copy(c->nodes, c->node_count * sizeof *c->nodes);
    routes_clone(&to->routes, &c->routes);
    if (c->work.own) to->work.own = c->role->clone(c->work.own);
    to->txn_client = txn_client_clone(c->txn_client);
    to->cache = cache_clone(c->cache);
    to->work.holds = holds_clone(&c->work.holds);
    tree_clone(&to->work.seen, &c->work.seen);
    to->operation.request = buffer_copy(&c->operation.request);
    to->answer = buffer_copy(&c->answer);
    to->pages = buffer_copy(&c->pages);
    to->result.data = bytes_of(to->answer.data, c->result.data.size);
    return to;
}

/* The fingerprint has no times: the runtime knows when timers are due. */
uint64_t client_fingerprint(const struct client *c) {
    const struct exchange *x = &c->exchange;
    const struct operation *op = &c->operation;
    const uint64_t fields[] = {
        c->id,
        c->work.stopped,
        c->work.begun,
        c->work.written,
        c->phase,
        c->seat.leader,
        c->cursor,
        c->seat.session,
        c->sequence,
        c->generation,
        c->ok,
        c->failed,
        c->unknown,
        x->number,
        x->target,
        x->operation,
        x->pausing,
        x->redirects,
        op->busy,
        op->copies.sent != 0,
        op->kind,
        op->recorded,
        c->result.done,
        (uint64_t)c->result.outcome,
        (uint64_t)(int64_t)c->result.status,
        c->result.term,
        c->result.index,
        c->result.last_leader,
    };
    uint64_t hash = c->retired ? c->seen_hash : tree_fingerprint(&c->work.seen);
    if (c->apart) hash = hash_fold(hash, c->seat.reader);
    if (c->abandoned) hash = hash_fold(hash, c->abandoned);
    if (c->left) hash = hash_fold(hash, c->left);
    hash = holds_fold(routes_fingerprint(&c->routes, hash), &c->work.holds);
    if (c->work.own) hash = hash_fold(hash, c->role->fingerprint(c->work.own));
    if (c->txn_client) hash = hash_fold(hash, txn_client_fingerprint(c->txn_client));
    hash = routes_seats_fingerprint(&c->routes, hash);
    if (c->tries.count) hash = hash_bytes(&c->tries.refused, sizeof c->tries.refused, hash_fold(hash, c->tries.count));
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) hash = hash_fold(hash, fields[i]);
    hash = hash_fold_all(hash_fold_all(hash, c->work.draws.s, 4), c->timing.s, 4);
    if (op->busy) hash = hash_fold(hash, hash_bytes(op->request.data, op->request.size, op->request.size));
    if (c->pages.size) hash = hash_fold(hash, hash_bytes(c->pages.data, c->pages.size, 0));
    return hash_fold(cache_fold(hash, c->cache), c->retired ? c->answer_hash : answer_hash(c));
}

void client_start(struct client *c, struct client_io *io) {
    if (c->phase == PHASE_REST && !c->operation.busy) work_next(c, io);
}

void client_message(struct client *c, struct client_io *io, const struct message *m) {
    const struct wire_client_reply *r = &m->as.client_reply;
    if (m->kind == WIRE_LEASE_CALL_BACK) {
        cache_on_call_back(c->cache, m, io->out);
        return;
    }
    if (m->kind != WIRE_CLIENT_REPLY || !node_is_known(c, m->from)) {
        outbox_note(io->out, QRT_KIND_REJECT, QRT_DROP_FOREIGN, m->from, 0, 0, 0, 0);
        return;
    }
    if (c->role->heard && r->number & EXTRA) {
        extras_hear(c, io, r);
        return;
    }
    if (r->number & HOLDS_NUMBER && c->work.holds.count) {
        renewals_hear(c, io, m);
        return;
    }
    if (c->abandoned && r->number == c->abandoned) return lock_give_back(c, io, m);
    if (is_sharded(c) && m->group != c->routes.group) { /* late, or an answer to routes_ask */
        bool current = c->exchange.operation && r->number == c->exchange.number;
        if (current && routes_hear(&c->routes, slot_wanted(c), m)) operation_send(c, io);
        return;
    }
    if (io->history && c->exchange.operation != CLIENT_OPEN) io->history->answers += reply_is_new(&c->answered, m);
    if (!c->exchange.operation || r->number != c->exchange.number) return; /* late */
    if (!reply_is_sound(c, r)) {
        outbox_note(io->out, QRT_KIND_REJECT, QRT_DROP_CORRUPT, m->from, 0, 0, 0, 0);
        return;
    }
    c->seat.silent = 0;
    if (m->from == c->exchange.target) c->exchange.in_flight = false;
    if ((c->exchange.operation != CLIENT_STALE || r->data.size == sizeof(struct shard_nodes)) && reply_refuses(r))
        return on_refusal_of_request(c, io, m);
    struct client_link *link = link_to(c, io, m->from);
    if (link && c->exchange.operation != CLIENT_STALE) link->answered = io->now;
    c->seat.unheard = 0;
    if (!any_node_answers(c->exchange.operation)) {
        uint16_t known = c->apart && node_is_known(c, r->leader) ? r->leader : m->from;
        *target_of(c, c->exchange.operation) = c->result.last_leader = known;
    }
    struct wire_client_reply answer = *r;
    if (c->exchange.operation == CLIENT_OPEN)
        on_open_reply(c, io, r);
    else if (!c->operation.blocking.kind || !blocking_goes_on(c, io, &answer))
        on_operation_reply(c, io, &answer);
}

void client_timer(struct client *c, struct client_io *io, uint32_t id) {
    if (io->now >= c->ends) client_stop(c);
    switch ((enum client_timer)id) {
    case TIMER_RESEND:
        if (work_waits_too_long(c, io)) {
            work_expire(c, io);
            break;
        }
        if (exchange_is_patient(c, io)) return outbox_timer(io->out, TIMER_RESEND, c->work.retry_ns);
        if (proposes_once(c, io) && copies_open(c)) return operation_expire(c, io);
        work_count_wait(c, io);
        if (c->exchange.operation && !c->exchange.pausing && !c->exchange.restarts) exchange_silent(c, io);
        if (c->exchange.restarts)
            operation_send(c, io);
        else if (c->exchange.operation)
            exchange_send(c, io);
        break;
    case TIMER_DEADLINE:
        if (c->operation.busy) operation_expire(c, io);
        break;
    case TIMER_HOLDS:
        if (c->work.holds.count) renewals_send(c, io);
        break;
    case TIMER_THINK:
        if (c->phase != PHASE_THINKING) break;
        c->phase = PHASE_REST;
        if (work_is_left(c)) work_begin(c, io);
        break;
    }
}

qrt_status client_submit(struct client *c, struct client_io *io, uint8_t operation, struct bytes command,
                         int64_t deadline_ns) {
    struct command decoded;
    if (!is_manual(c) || operation < CLIENT_WRITE || (operation > CLIENT_CACHED && operation < CLIENT_CONFIRM) ||
        operation > CLIENT_COORDINATE)
        return QRT_EINVAL;
    if (c->operation.busy) return QRT_EBUSY;
    if (command.size > COMMAND_SIZE_MAX) return QRT_ETOOLARGE;
    if (deadline_ns <= io->now) return QRT_ETIMEOUT;
    buffer_clear(&c->operation.request);
    buffer_append(&c->operation.request, command.data, command.size);
    if (!command_decode(request_of(c), &decoded)) decoded = (struct command){0};
    if (is_opaque(c)) decoded = c->role->command_of(command);
    operation_begin(c, io, operation, &decoded, deadline_ns);
    operation_send(c, io);
    return QRT_OK;
}

void client_extend(struct client *c, struct client_io *io, int64_t deadline_ns) {
    if (!c->operation.busy || deadline_ns <= c->operation.deadline) return;
    c->operation.deadline = deadline_ns;
    outbox_timer(io->out, TIMER_DEADLINE, deadline_ns == INT64_MAX ? INT64_MAX : deadline_ns - io->now);
}

static bool is_copy(const struct client *c, const struct effect *send) {
    return c->exchange.operation && send->a == c->exchange.number;
}

void client_unsent(struct client *c, const struct effect *send) {
    if (is_copy(c, send) || c->exchange.operation == CLIENT_OPEN) c->exchange.in_flight = false;
    if (is_copy(c, send)) c->operation.copies.sent--;
}

void client_doubled(struct client *c, const struct effect *send) {
    if (is_copy(c, send)) c->operation.copies.doubled = true;
}

void client_withdraw(struct client *c, struct client_io *io) {
    if (c->operation.busy && !c->operation.copies.sent) operation_expire(c, io);
}

static bool is_busy_with(const struct client *c, uint8_t kind, uint64_t token) {
    return c->operation.busy && blocking_is(&c->operation.blocking, &c->operation.request, kind, token);
}

bool client_is_called(const struct client *c, uint64_t ticket, const struct client_call *call) {
    if (call->verb == CLIENT_FORGETS && is_busy_with(c, COORDINATION_RENEW, call->number)) return true;
    if (call->verb == CLIENT_LOOKS && is_busy_with(c, COORDINATION_UNLOCK, call->number)) return true;
    if (call->verb != CLIENT_CANCELS && call->verb != CLIENT_DENIES)
        return holds_until(&c->work.holds, call->number) != INT64_MIN;
    return ticket == call->number && c->operation.busy && blocking_may_end(&c->operation.blocking);
}

void client_call(struct client *c, struct client_io *io, struct client_call *call) {
    int64_t until = holds_until(&c->work.holds, call->number);
    switch ((enum client_verb)call->verb) {
    case CLIENT_CANCELS: operation_end(c, io, HISTORY_FAILED, QRT_EFAILED, NULL); break;
    case CLIENT_DENIES: operation_end(c, io, HISTORY_FAILED, QRT_EDENIED, &(struct wire_client_reply){0}); break;
    case CLIENT_LOOKS:
        call->until = until > call->until ? until : call->until;
        call->releasing |= is_busy_with(c, COORDINATION_UNLOCK, call->number);
        break;
    case CLIENT_KEEPS:
    case CLIENT_LETS_EXPIRE: holds_keep(&c->work.holds, io, call->number, call->verb == CLIENT_KEEPS); break;
    case CLIENT_FORGETS:
        holds_forget(&c->work.holds, io, call->number);
        c->operation.blocking.released |= is_busy_with(c, COORDINATION_RENEW, call->number);
        break;
    }
}

size_t client_in_flight(const struct client *c) {
    return c->exchange.in_flight && c->exchange.operation > CLIENT_OPEN ? c->operation.request.size : 0;
}

const struct client_result *client_result(const struct client *c) {
    return &c->result;
}

void client_stop(struct client *c) {
    if (c->role->unstoppable) return;
    c->work.stopped = true;
    if (c->operation.busy) return;
    c->exchange.operation = 0;
    c->phase = PHASE_REST;
}

bool client_idle(const struct client *c) {
    return c->work.background || (!c->operation.busy && !c->exchange.operation && !work_is_left(c));
}
