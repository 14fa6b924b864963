/* When a client begins the operations of its job.
 *
 * A workload's rate is a schedule: each operation has its start time. An operation that finds the client busy begins
 * late, and the delay is part of its latency. Otherwise the operations that an outage has delayed would seem not to
 * have waited (Tene's coordinated omission). */
#include "base/check.h"
#include "base/real.h"
#include "client/actor.h"
#include "client/preference.h"

bool work_is_left(const struct client *c) {
    return !is_manual(c) && !c->work.stopped && (c->work.job.operations == 0 || c->work.begun < c->work.job.operations);
}

/* The operation that begins now takes the next time of the schedule. */
static void work_take_time(struct client *c, const struct client_io *io) {
    if (!c->work.period_ns) return;
    c->operation.late = io->now > c->due ? io->now - c->due : 0;
    c->due += c->work.period_ns;
}

void work_begin_operation(struct client *c, struct client_io *io) {
    struct workload_draw draw; /* large, and written before it is read */
    draw.command = (struct command){0};
    uint8_t kind = c->role->next(&c->work, &draw, &c->operation.request);
    if (c->role->extra) extras_send(c, io);
    work_take_time(c, io);
    operation_begin(c, io, kind, &draw.command, io->now + c->work.timeout_ns);
    operation_send(c, io);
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

/* False: it is not a load's client that waits for a session. */
bool work_note_wait(const struct client *c, struct client_io *io) {
    if (!io->history || !work_waits(c) || c->work.job.kind != JOB_LOAD) return false;
    io->history->waiting_ns = io->now;
    return true;
}

/* An endless load counts the same failures beside the history. They cause no event, so saved runs still replay. */
void work_count_wait(struct client *c, struct client_io *io) {
    struct history *h = io->history;
    if (!work_note_wait(c, io) || io->now - c->operation.invoked < c->work.timeout_ns) return;
    array_push(&h->unsent, c->operation.invoked = io->now);
}

/* The next operation was never sent, and has failed. */
void work_expire(struct client *c, struct client_io *io) {
    struct workload_draw draw = {0};
    int64_t since = c->operation.invoked;
    work_note_wait(c, io);
    uint8_t kind = c->role->next(&c->work, &draw, &c->operation.request);
    work_take_time(c, io);
    int64_t late = c->operation.late;
    if (late < io->now - since) c->operation.late = io->now - since; /* the wait is its latency in the history */
    operation_begin(c, io, kind, &draw.command, io->now + c->work.timeout_ns);
    c->operation.late = late;
    c->operation.invoked = since;
    operation_expire(c, io);
}

/* A pause ends with the load at the latest. */
static void work_pause(struct client *c, struct client_io *io, int64_t pause) {
    c->phase = PHASE_THINKING;
    outbox_timer(io->out, TIMER_THINK, c->ends != INT64_MAX && pause > c->ends - io->now ? c->ends - io->now : pause);
}

void work_next(struct client *c, struct client_io *io) {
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
        work_begin_operation(c, io);
    }
}
