/* Sweeps across the ABI. */
#include "tools/sweep/sweep.h"

#include "abi/cluster.h"

struct qrt_sweep {
    struct handle handle;
    struct sweep *sweep;
    struct own_code own;
};

static void sweep_handle_end(struct handle *h) {
    qrt_sweep *s = (qrt_sweep *)h;
    sweep_free(s->sweep);
    own_code_release(s->own);
}

static qrt_status make(qrt_sweep **out, const qrt_script *script, const qrt_machine *machine, const char *spec_json) {
    struct error e = {0};
    if (!out || !spec_json) return last_error_null("out and spec_json");
    *out = NULL;
    struct own_code own = own_code_new(script, machine, &e);
    struct sweep *s = e.status ? NULL
                               : sweep_new(bytes_text(spec_json), own_script_protocol(own.script),
                                           own_machine_class(own.machine), &e);
    if (!s) {
        own_code_release(own);
        return last_error_set(&e);
    }
    *out = handle_new(sizeof **out, HANDLE_SWEEP, sweep_handle_end);
    (*out)->sweep = s;
    (*out)->own = own;
    return QRT_OK;
}

QRT_API qrt_status qrt_sweep_new(qrt_sweep **out, const char *spec_json) {
    return make(out, NULL, NULL, spec_json);
}

QRT_API qrt_status qrt_sweep_new_script(qrt_sweep **out, const qrt_script *script, const char *spec_json) {
    return make(out, script, NULL, spec_json);
}

QRT_API qrt_status qrt_sweep_new_machine(qrt_sweep **out, const qrt_machine *machine, const char *spec_json) {
    return make(out, NULL, machine, spec_json);
}

QRT_API qrt_status qrt_sweep_load(qrt_sweep **out, const char *path, const char *axes_json) {
    struct error e = {0};
    if (!out || !path) return last_error_null("out and path");
    *out = NULL;
    struct sweep *s = sweep_load(path, axes_json, &e);
    if (!s) return last_error_set(&e);
    *out = handle_new(sizeof **out, HANDLE_SWEEP, sweep_handle_end);
    (*out)->sweep = s;
    return QRT_OK;
}

QRT_API qrt_status qrt_sweep_next(qrt_sweep *s, qrt_cluster **out) {
    if (!out) return handle_null(s, "out");
    *out = NULL;
    ENTER(s);
    struct error e = {0};
    struct sweep_run row;
    struct cluster *c = sweep_next(s->sweep, &row, &e);
    if (e.status) s->handle.error = e;
    if (c) {
        *out = abi_cluster_wrap(c, own_code_share(s->own));
        (*out)->row = row;
    }
    return handle_leave(&s->handle, e.status);
}

QRT_API qrt_status qrt_sweep_enter(qrt_sweep *s, qrt_cluster *run, const double *values, size_t count) {
    if (!values && count) return handle_null(s, "values");
    ENTER(s);
    qrt_status status = handle_enter(run ? &run->handle : NULL, HANDLE_CLUSTER);
    if (status) return handle_leave(&s->handle, status);
    status = sweep_enter(s->sweep, run->cluster, &run->row, values, count, &s->handle.error);
    handle_leave(&run->handle, QRT_OK);
    return handle_leave(&s->handle, status);
}

QRT_API void qrt_sweep_free(qrt_sweep **s) {
    if (s && *s && handle_free(&(*s)->handle, HANDLE_SWEEP)) *s = NULL;
}

QRT_API qrt_status qrt_sweep_run(qrt_sweep *s, uint64_t *done, uint64_t *total) {
    ENTER(s);
    return handle_leave(&s->handle, sweep_run(s->sweep, s->handle.slice_ns, done, total, &s->handle.error));
}

QRT_API qrt_status qrt_sweep_put(qrt_sweep *s, uint64_t row, uint64_t hash, const double *values) {
    if (!values) return handle_null(s, "values");
    ENTER(s);
    return handle_leave(&s->handle, sweep_put(s->sweep, row, hash, values, &s->handle.error));
}

QRT_API qrt_status qrt_sweep_put_verdict(qrt_sweep *s, uint64_t row, const char *verdict) {
    if (!verdict) return handle_null(s, "verdict");
    ENTER(s);
    return handle_leave(&s->handle, sweep_put_verdict(s->sweep, row, verdict, &s->handle.error));
}

QRT_API qrt_status qrt_sweep_stop(qrt_sweep *s) {
    ENTER(s);
    sweep_stop(s->sweep);
    return handle_leave(&s->handle, QRT_OK);
}

static qrt_status refuse_running(qrt_sweep *s) {
    return error_set(&s->handle.error, QRT_EINVAL,
                     "the sweep is still running; call qrt_sweep_run until it is done, or stop it");
}

static bool enter_still(qrt_sweep *s) {
    if (handle_enter(s ? &s->handle : NULL, HANDLE_SWEEP)) return false;
    if (!sweep_runs(s->sweep)) return true;
    handle_leave(&s->handle, refuse_running(s));
    return false;
}

QRT_API const double *qrt_sweep_values(qrt_sweep *s, size_t *rows, size_t *columns, const uint64_t **hashes) {
    if (!rows || !columns || !hashes) {
        handle_null(s, "rows, columns and hashes");
        return NULL;
    }
    if (!enter_still(s)) return NULL;
    const double *values = sweep_values(s->sweep, rows, columns);
    *hashes = sweep_hashes(s->sweep);
    handle_leave(&s->handle, QRT_OK);
    return values;
}

QRT_API const char *qrt_sweep_verdict(qrt_sweep *s, uint64_t row) {
    if (!enter_still(s)) return NULL;
    return handle_text(&s->handle, sweep_verdict(s->sweep, row));
}

QRT_API qrt_status qrt_sweep_difference(qrt_sweep *s, const char *axis, const char *value, const char *baseline,
                                        qrt_sweep **out) {
    if (!out || !axis) return handle_null(s, "axis and out");
    *out = NULL;
    ENTER(s);
    if (sweep_runs(s->sweep)) return handle_leave(&s->handle, refuse_running(s));
    struct sweep *d = sweep_difference(s->sweep, axis, value, baseline, &s->handle.error);
    if (!d) return handle_leave(&s->handle, s->handle.error.status);
    *out = handle_new(sizeof **out, HANDLE_SWEEP, sweep_handle_end);
    (*out)->sweep = d;
    return handle_leave(&s->handle, QRT_OK);
}

static const char *say(qrt_sweep *s, const char *(*what)(struct sweep *)) {
    if (!enter_still(s)) return NULL;
    return handle_text(&s->handle, what(s->sweep));
}

QRT_API const char *qrt_sweep_parameter(qrt_sweep *s, const char *axis) {
    if (!axis) return handle_null(s, "axis"), NULL;
    if (!enter_still(s)) return NULL;
    const char *value = sweep_parameter(s->sweep, axis, &s->handle.error);
    handle_leave(&s->handle, value ? QRT_OK : s->handle.error.status);
    return value;
}

QRT_API const char *qrt_sweep_report(qrt_sweep *s) {
    return say(s, sweep_report);
}

QRT_API const char *qrt_sweep_csv(qrt_sweep *s) {
    return say(s, sweep_csv);
}

QRT_API const char *qrt_sweep_task(qrt_sweep *s, bool again) {
    return enter_still(s) ? handle_text(&s->handle, sweep_task(s->sweep, again)) : nullptr;
}

QRT_API const char *qrt_sweep_part(qrt_sweep *s) {
    return say(s, sweep_part);
}

QRT_API qrt_status qrt_sweep_add(qrt_sweep *s, const char *part) {
    if (!part) return handle_null(s, "part");
    ENTER(s);
    if (sweep_runs(s->sweep)) return handle_leave(&s->handle, refuse_running(s));
    return handle_leave(&s->handle, sweep_add(s->sweep, bytes_text(part), &s->handle.error));
}
