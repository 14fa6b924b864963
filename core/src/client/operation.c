/* A client's operation: its beginning, its next request, and its outcome. */
#include "client/actor.h"
#include "client/cache.h"

static void operation_count(struct client *c, enum history_outcome outcome) {
    c->ok += outcome == HISTORY_OK;
    c->failed += outcome == HISTORY_FAILED;
    c->unknown += outcome == HISTORY_UNKNOWN;
}

/* The pages of a scan may be large: they become the answer, and are not copied. */
static void answer_keep(struct client *c, struct bytes data) {
    struct buffer *pages = &c->scan.pages;
    if (pages->size && data.data == pages->data) {
        buffer_free(&c->answer);
        c->answer = *pages;
        *pages = (struct buffer){0};
    } else {
        buffer_clear(&c->answer);
        buffer_append(&c->answer, data.data, data.size);
    }
    if (c->operation.function == COMMAND_SCAN) client_scan_free(&c->scan);
}

/* No renewal can make that lock certain again. */
static void release_doubt(struct client *c) {
    struct coordination asked;
    if (is_manual(c) && coordination_decode(request_of(c), &asked))
        tree_put(&c->releases, bytes_of(&asked.token, sizeof asked.token), (struct bytes){0});
}

void operation_end(struct client *c, struct client_io *io, enum history_outcome outcome, qrt_status status,
                   const struct wire_client_reply *reply) {
    if (outcome == HISTORY_FAILED && c->operation.blocking.doubtful && status != QRT_EFENCED) { /* invariant 3 */
        c->result.expired = true;
        return operation_end(c, io, HISTORY_UNKNOWN, QRT_EUNKNOWN, NULL);
    }
    struct bytes data = reply ? reply->data : (struct bytes){0};
    if (txn_client_transacts(c->txn_client)) data = txn_client_answer(c->txn_client, request_of(c), data);
    if (txn_client_transacts(c->txn_client) && status == QRT_ECONFLICT) c->tries.refused = c->txn_client->id;
    if (c->operation.blocking.queues && outcome != HISTORY_OK) lock_abandon(c, io);
    if (outcome == HISTORY_UNKNOWN && c->operation.blocking.kind == COORDINATION_UNLOCK) release_doubt(c);
    exchange_end(c, io);
    outbox_timer(io->out, TIMER_DEADLINE, INT64_MAX);
    recording_end(c, io, outcome, recording_status(&c->operation, status, reply), data);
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
    c->result.unsent = !reply && !c->operation.copies.sent && !c->operation.blocking.doubtful;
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

void operation_expire(struct client *c, struct client_io *io) {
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
void operation_send(struct client *c, struct client_io *io) {
    if (c->operation.kind == CLIENT_CACHED && operation_looks_up(c, io)) return;
    if (c->txn_client && is_sharded(c) && !c->operation.copies.sent)
        txn_client_next(c->txn_client, &c->routes, request_of(c));
    if (is_sharded(c)) {
        group_enter(c);
        recording_group(c, io);
    }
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

struct blocking_place blocking_place_of(struct client *c, struct client_io *io) {
    return (struct blocking_place){io, &c->operation.request, &c->work.holds};
}

/* The request is in c->operation.request. */
void operation_begin(struct client *c, struct client_io *io, uint8_t kind, const struct command *command,
                     int64_t deadline) {
    struct operation *op = &c->operation;
    struct command whole = {.operation = HISTORY_TRANSACTION};
    bool may_transact = is_sharded(c) || kind == CLIENT_COORDINATE || c->work.job.workload.transactions;
    if (may_transact && transaction_is_whole(request_of(c))) {
        c->txn_client = txn_client_new(c->work.job.workload.transactions == WORKLOAD_LISTS ? TXN_CLIENT_LISTS
                                                                                           : TXN_CLIENT_TRANSACTION);
        txn_client_name(c->txn_client, &c->tries, is_sharded(c) ? c->session : c->id, request_of(c));
        if (!is_sharded(c)) kind = txn_client_alone(c->txn_client, request_of(c)) ? CLIENT_WRITE : CLIENT_READ;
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
    recording_begin(c, io, command);
    outbox_timer(io->out, TIMER_DEADLINE, limit);
}
