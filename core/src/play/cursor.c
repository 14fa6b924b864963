/* See cursor.h. */
#include "play/cursor.h"

#include "base/check.h"
#include "cluster/verdict/breach.h"
#include "play/faces.h"
#include "play/touch.h"
#include "runtime/sim/call_log.h"

qrt_status cursor_copy(struct cursor *to, const struct cursor *from, const struct origin *o, struct error *e) {
    CHECK(!from->listener.hear);
    *to = *from;
    to->ticket = 0;
    to->cluster = origin_fork(o, from->cluster, e);
    return to->cluster ? QRT_OK : e->status;
}

void cursor_free(struct cursor *c) {
    cluster_free(c->cluster);
    c->cluster = NULL;
}

static void pass_frames(const struct cursor *c) {
    struct sim *s = c->cluster->runtime;
    if (!c->listener.hear) return;
    sim_overhear(s, s->trace.count, c->listener.hear, c->listener.context);
    s->heard->ending = c->listener.ending;
    s->heard->listener = c->listener.context;
}

void cursor_listen(struct cursor *c, struct cursor_listener listener) {
    sim_overhear_end(c->cluster->runtime);
    c->listener = listener;
    pass_frames(c);
}

/* ---- the past ---- */

static const struct call_log *log_of(const struct origin *o) {
    CHECK(o->present); /* only the user's cluster has a past */
    return ((const struct sim *)o->present->runtime)->calls;
}

/* The next call, or else the present. */
static struct call next_position(const struct cursor *c, const struct origin *o) {
    return c->calls < log_of(o)->count ? log_of(o)->at[c->calls] : call_log_present(o->present->runtime);
}

static void note_job(struct cluster *c, const struct client_job *job) {
    c->swept |= job->kind == JOB_SWEEP;
    if (job->kind != JOB_LOAD) return;
    c->workload = job->workload;
    c->loaded = true;
    c->endless |= !job->workload.operations && !job->workload.duration_ns;
}

/* Also restores what later calls need of the cluster's side: its clients, its loads, and the broken assumptions. */
static void repeat_call(struct cluster *c, const struct call_log *log, const struct call *call, const uint8_t *data) {
    struct error ignored = {0};
    struct client_job job = {JOB_MANUAL};
    if (call->kind == CALL_CLIENT && call->size) memcpy(&job, data, sizeof job);
    if (call->kind == CALL_CLIENT && job_is_manual(&job))
        cluster_client_with(c, call->size ? &job : NULL, &(uint16_t){0}, &ignored);
    else if (call->kind == CALL_CLOSE)
        cluster_client_close(c, call->who, &ignored);
    else if (call->kind == CALL_STOP_CLIENTS)
        cluster_load_stop(c);
    else if (call->by_hand)
        c->class->fault_by_hand(c->runtime, &log->plans.at[call->number], &ignored);
    else
        call_log_repeat(c->runtime, log, call, data);
    note_job(c, &job);
    if (call->kind == CALL_FAULT) cluster_note_assumptions(c, &log->plans.at[call->number]);
}

static qrt_status refuse_past(struct error *e) {
    return error_set(e, QRT_EFAILED,
                     "the run took another course when it was repeated, so its past cannot be shown: let handlers use "
                     "only their node's fields, clock and random numbers");
}

static qrt_status enter_present(struct cursor *c, const struct origin *o, struct error *e) {
    if (trace_hash(cluster_trace(c->cluster)) != trace_hash(cluster_trace(o->present))) return refuse_past(e);
    struct cluster *fork = origin_fork(o, o->present, e);
    if (!fork) return e->status;
    pass_frames(c);
    cluster_free(c->cluster);
    c->cluster = fork;
    c->in_past = false;
    pass_frames(c);
    return QRT_OK;
}

static qrt_status repeat_until(struct cursor *c, const struct origin *o, int64_t t, struct error *e) {
    for (struct call call; c->in_past && (call = next_position(c, o)).now <= t;) {
        const struct call_log *log = log_of(o);
        if (approach(c->cluster, &call, e)) return e->status;
        if (cluster_now(c->cluster) != call.now) return refuse_past(e);
        if (c->calls == log->count) return enter_present(c, o, e);
        repeat_call(c->cluster, log, &call, call.size ? log->data.data + c->bytes : (const uint8_t *)"");
        c->calls++;
        c->bytes += call.size;
    }
    return QRT_OK;
}

/* ---- moving ---- */

qrt_status cursor_go(struct cursor *c, const struct origin *o, json_t *touches, int64_t t, struct error *e) {
    CHECK(t >= c->t);
    for (json_t *x; (x = json_array_get(touches, c->touches)) && whole_at(x, "t") <= t; c->touches++) {
        struct call position = touch_position(x);
        struct error why = {0};
        if (repeat_until(c, o, position.now, e) || approach(c->cluster, &position, e)) return e->status;
        c->in_past = false;
        if ((o->present ? touch_steer : touch_apply)(c->cluster, x, &c->ticket, &why)) play_put(x, "refused", why.text);
    }
    if (repeat_until(c, o, t, e) || approach(c->cluster, &(struct call){.now = t, .amid = CALL_BETWEEN}, e))
        return e->status;
    /* A call of this instant may have given a waiting proposal a node. Any later run would send it at this time. */
    if (c->cluster->routing.routed && cluster_now(c->cluster) == t &&
        routing_run(c->cluster, t, &(struct condition){0}, 0))
        return cluster_spent(c->cluster, e);
    c->t = t;
    CHECK(cluster_now(c->cluster) >= t);
    pass_frames(c);
    return QRT_OK;
}

qrt_status cursor_next(struct cursor *c, const struct origin *o, json_t *touches, int64_t until, struct error *e) {
    const json_t *touch = json_array_get(touches, c->touches);
    struct condition event = {CONDITION_EVENTS, 0, cluster_trace(c->cluster)->count + 1};
    if (c->t < 0) until = 0; /* the nodes have started */
    if (touch && whole_at(touch, "t") < until) until = whole_at(touch, "t");
    if (c->in_past && next_position(c, o).now < until) until = next_position(c, o).now;
    qrt_status s = cluster_now(c->cluster) < until ? routing_run(c->cluster, until - 1, &event, 0) : QRT_ETIMEOUT;
    if (s == QRT_ENOMEM) return cluster_spent(c->cluster, e);
    /* A run until this instant would not yet send a proposal whose pause has ended, so that belongs to the next one. */
    int64_t now = cluster_now(c->cluster);
    if (!s) until = now == c->cluster->routing.pause_ended ? now + 1 : now;
    return cursor_go(c, o, touches, until, e);
}
