/* Replays of captures across the ABI. */
#include <stdlib.h>

#include "abi/cluster.h"
#include "cluster/figures/leaders.h"
#include "cluster/reports/check.h"
#include "cluster/reports/plot_violation.h"
#include "report/plot/plot.h"
#include "tools/capture/replay.h"
#include "tools/capture/second_run.h"

struct qrt_replay {
    struct handle handle;
    struct capture_replay *replay;
    char *folder, *bug; /* bug NULL: as it was captured */
    bool begun;
    struct buffer plot;
};

static void replay_end(struct handle *h) {
    qrt_replay *r = (qrt_replay *)h;
    capture_replay_free(r->replay);
    free(r->folder);
    free(r->bug);
    buffer_free(&r->plot);
}

QRT_API qrt_status qrt_replay_new(qrt_replay **out, const char *folder, const char *bug) {
    struct error e = {0};
    if (!out || !folder) return last_error_null("out and folder");
    *out = NULL;
    struct capture_replay *r = capture_replay_new(folder, bug, &e);
    if (!r) return last_error_set(&e);
    *out = handle_new(sizeof **out, HANDLE_REPLAY, replay_end);
    (*out)->replay = r;
    (*out)->folder = mem_string(folder);
    (*out)->bug = bug ? mem_string(bug) : NULL;
    return QRT_OK;
}

QRT_API void qrt_replay_free(qrt_replay **r) {
    if (r && *r && handle_free(&(*r)->handle, HANDLE_REPLAY)) *r = NULL;
}

QRT_API qrt_status qrt_replay_run(qrt_replay *r) {
    ENTER(r);
    r->begun = true;
    return handle_leave(&r->handle, capture_replay_run(r->replay, r->handle.slice_ns) ? QRT_OK : QRT_MORE);
}

QRT_API qrt_status qrt_replay_record(qrt_replay *r, uint64_t events) {
    qrt_status s = handle_enter(r ? &r->handle : NULL, HANDLE_REPLAY);
    if (s) return s;
    if (r->begun)
        s = error_set(&r->handle.error, QRT_EINVAL, "the replay has begun: say before it how much to record");
    else
        r->replay->replay->kept.keep = events;
    return handle_leave(&r->handle, s);
}

QRT_API qrt_status qrt_replay_trace(qrt_replay *r, qrt_trace **out) {
    ENTER(r);
    if (!out) return handle_leave(&r->handle, error_set(&r->handle.error, QRT_EINVAL, "out must not be NULL"));
    const struct replay *p = r->replay->replay;
    capture_replay_judge(r->replay);
    *out = trace_snapshot(&p->kept, r->replay->cluster, p->first.node && p->events ? p->events - 1 : UINT64_MAX,
                          capture_replay_outcome(r->replay));
    trace_of_capture(*out, r->folder, r->bug);
    return handle_leave(&r->handle, QRT_OK);
}

QRT_API qrt_status qrt_replay_verdict(qrt_replay *r, qrt_verdict *verdict) {
    if (!verdict) return handle_null(r, "verdict");
    *verdict = QRT_VERDICT_UNKNOWN;
    ENTER(r);
    r->begun = true;
    while (!capture_replay_run(r->replay, 0)) continue;
    capture_replay_report(r->replay);
    *verdict = r->replay->verdict;
    return handle_leave(&r->handle, QRT_OK);
}

static bool is_done(qrt_replay *r) {
    if (!r->replay->done)
        error_set(&r->handle.error, QRT_EINVAL, "the replay is still running; call qrt_replay_run until it is done");
    return r->replay->done;
}

QRT_API const char *qrt_replay_report(qrt_replay *r) {
    ENTER_OR_NULL(r);
    return handle_text(&r->handle, is_done(r) ? capture_replay_report(r->replay) : NULL);
}

QRT_API const char *qrt_replay_plot(qrt_replay *r) {
    ENTER_OR_NULL(r);
    char title[128];
    if (!is_done(r)) return handle_text(&r->handle, NULL);
    cluster_title(r->replay->cluster, title, sizeof title);
    struct plot_source source = {title, capture_replay_history(r->replay), &r->replay->replay->kept,
                                 .missing =
                                     "of the faults, only crashes are shown: a capture has no record of the others"};
    struct cluster *k = r->replay->cluster;
    struct plot_violation violation;
    scoped_array struct intervals leaders = leads_shown(k, source.trace);
    source.leaders = &leaders;
    source.cast = (struct plot_cast){k->config.protocol, k->protocol_options, (uint16_t)k->config.options.nodes};
    if (cluster_violation(k, source.trace, &violation)) source.cast.violation = &violation;
    return handle_text(&r->handle, abi_plot(&source, 0, 0, &r->plot, &r->handle.error));
}

QRT_API qrt_status qrt_cluster_repeats(qrt_cluster *c, bool *same) {
    if (!same) return handle_null(c, "same");
    ENTER(c);
    *same = !own_script_is_timed(c->own.script) && second_run_is_same(c->cluster);
    return handle_leave(&c->handle, QRT_OK);
}

QRT_API qrt_status qrt_cluster_second_run(qrt_cluster *c) {
    ENTER(c);
    bool checked = c->checked.done && c->checked.events == cluster_trace(c->cluster)->count;
    if (checked && !own_script_is_timed(c->own.script) && second_run_learn(c->cluster))
        cluster_write_report(c->cluster);
    return handle_leave(&c->handle, QRT_OK);
}
