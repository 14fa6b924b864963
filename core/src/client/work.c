/* When a client begins the operations of its job. */
#include "base/check.h"
#include "base/real.h"
#include "client/actor.h"
#include "client/preference.h"

bool work_is_left(const struct client *c) {
    return !is_manual(c) && !c->work.stopped && (c->work.job.operations == 0 || c->work.begun < c->work.job.operations);
}

/* Draws the next operation, which was due at that time. */
static void work_draw(struct client *c, struct client_io *io, int64_t due) {
    struct workload_draw draw; /* large, and written before it is read */
    draw.command = (struct command){0};
    uint8_t kind = c->role->next(&c->work, &draw, &c->operation.request);
    if (c->role->extra) extras_send(c, io);
    c->operation.late = io->now - due;
    operation_begin(c, io, kind, &draw.command, io->now + c->work.timeout_ns);
}

void work_begin_operation(struct client *c, struct client_io *io) {
    work_draw(c, io, io->now);
    operation_send(c, io);
}

/* The request has what is left of its timeout. A scene may have prompted the client, which then gives that up. */
static void work_take_request(struct client *c, struct client_io *io, int64_t due) {
    int64_t left = due + c->work.job.workload.timeout_ns - io->now;
    if (c->operation.busy) operation_expire(c, io);
    if (c->operation.busy || c->work.stopped) return;
    c->work.timeout_ns = left > 0 ? left : 1;
    work_draw(c, io, due);
    if (left > 0)
        operation_send(c, io);
    else
        operation_expire(c, io);
}

void client_dispatch(struct client *c, struct client_io *io, struct dispatch order) {
    if (order.what == DISPATCH_START) client_start(c, io);
    if (order.what == DISPATCH_REQUEST) work_take_request(c, io, order.time);
    if (order.what == DISPATCH_STOP) client_stop(c);
}

bool client_is_working(const struct client *c) {
    return c->operation.busy;
}

void client_prefer(struct client *c, enum preference preference) {
    c->work.preference = (uint8_t)preference;
}

void client_prompt(struct client *c, struct client_io *io, uint16_t node) {
    client_aim(c, node);
    if (c->operation.busy) operation_expire(c, io);
    if (c->operation.busy || !work_is_left(c)) return; /* without a pause, it has begun the next one itself */
    c->phase = PHASE_REST;
    work_begin_operation(c, io);
}

/* The client needs a session before it can begin its next operation. */
static bool work_waits(const struct client *c) {
    return c->phase == PHASE_OPENING && !c->operation.busy && work_is_left(c);
}

/* The client has waited for a session as long as an operation may take, and its load has an end. */
bool work_waits_too_long(const struct client *c, const struct client_io *io) {
    bool has_end = c->work.job.operations || c->ends != INT64_MAX;
    return has_end && work_waits(c) && io->now - c->operation.invoked >= c->work.timeout_ns;
}

static bool is_of_load(const struct client *c, const struct client_io *io) {
    return io->history && c->work.job.load;
}

static void work_mark_load(const struct client *c, struct client_io *io, enum load_mark mark) {
    int64_t *at = is_of_load(c, io) ? &io->history->loads.at[c->work.job.load - 1].at[mark] : NULL;
    if (at && *at == INT64_MAX) *at = io->now;
}

void work_note_session(const struct client *c, struct client_io *io) {
    struct history_latest *latest = latest_of(c, io);
    if (!work_waits(c)) return;
    work_mark_load(c, io, LOAD_SERVED);
    if (latest && io->now - c->operation.invoked > latest->session_wait_ns)
        latest->session_wait_ns = io->now - c->operation.invoked;
}

/* A load without an end counts such failures beside the history, and draws nothing for them. */
void work_count_wait(struct client *c, struct client_io *io) {
    if (!work_waits(c) || !is_of_load(c, io) || io->now - c->operation.invoked < c->work.timeout_ns) return;
    array_push(&io->history->unsent, (struct history_unsent){c->operation.invoked = io->now, c->work.job.load});
}

/* The next operation was never sent, and has failed. The wait is its latency in the history. */
void work_expire(struct client *c, struct client_io *io) {
    int64_t since = c->operation.invoked;
    work_draw(c, io, since);
    c->operation.invoked = since;
    operation_expire(c, io);
}

/* A pause ends with the load at the latest. */
static void work_pause(struct client *c, struct client_io *io, int64_t pause) {
    c->phase = PHASE_THINKING;
    outbox_timer(io->out, TIMER_THINK, c->ends != INT64_MAX && pause > c->ends - io->now ? c->ends - io->now : pause);
}

void work_next(struct client *c, struct client_io *io) {
    if (job_is_pooled(&c->work.job)) return;
    if (c->work.job.workload.duration_ns && c->ends == INT64_MAX) c->ends = io->now + c->work.job.workload.duration_ns;
    if (io->now >= c->ends) client_stop(c);
    if (!work_is_left(c)) return;
    /* With shards, only the operation shows which group must open the session. */
    if (!c->seat.session && !c->work.sessionless && !is_sharded(c)) {
        c->phase = PHASE_OPENING;
        exchange_begin(c, io, CLIENT_OPEN);
        c->operation.invoked = io->now;
        work_mark_load(c, io, LOAD_ASKS);
    } else if (c->work.think_ns > 0 && (c->work.begun || !c->work.job.workload.race)) {
        double pause = (double)c->work.think_ns * -real_log(1 - random_unit(&c->timing));
        work_pause(c, io, (int64_t)pause);
    } else {
        work_begin_operation(c, io);
    }
}
