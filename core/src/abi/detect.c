/* Failure detectors, mixtures and meters across the ABI. */
#include <string.h>

#include "abi/handle.h"
#include "detect/configure.h"
#include "detect/meter.h"
#include "detect/phi.h"
#include "detect/trial.h"

struct qrt_detector {
    struct handle handle;
    struct detector *detector;
    struct buffer saved;
};

struct qrt_mixture {
    struct handle handle;
    struct mixture *mixture;
    struct buffer text;
};

struct qrt_meter {
    struct handle handle;
    struct meter meter;
};

static void detector_end(struct handle *h) {
    qrt_detector *d = (qrt_detector *)h;
    detector_free(&d->detector);
    buffer_free(&d->saved);
}

static qrt_detector *detector_wrap(struct detector *inner) {
    qrt_detector *d = handle_new(sizeof *d, HANDLE_DETECTOR, detector_end);
    d->detector = inner;
    return d;
}

QRT_API qrt_status qrt_times_to_ns(const double *times, size_t count, const char *unit, int64_t *ns) {
    struct error e;
    if (!unit || (count && (!times || !ns))) return last_error_null("times, unit and ns");
    return option_times(times, count, unit, ns, &e) ? last_error_set(&e) : QRT_OK;
}

QRT_API qrt_status qrt_duration_to_ns(const char *text, int64_t *ns) {
    struct error e = {0};
    if (!text || !ns) return last_error_null("text and ns");
    return option_parse_duration(text, ns, &e) ? last_error_set(&e) : QRT_OK;
}

QRT_API qrt_status qrt_seconds_to_ns(const double *seconds, size_t count, int64_t *ns) {
    return qrt_times_to_ns(seconds, count, "s", ns);
}

QRT_API const char *qrt_detector_kind(uint32_t i) {
    return i < DETECTOR_KINDS ? detector_names[i] : NULL;
}

QRT_API const char *qrt_detector_options(const char *kind) {
    static _Thread_local struct buffer text;
    enum detector_kind found;
    struct error e = {0};
    if (detector_kind_of(kind ? kind : "", &found, &e)) return last_error_set(&e), NULL;
    buffer_clear(&text);
    option_json(&detector_tables[found], 1, &text);
    return buffer_text(&text);
}

QRT_API qrt_status qrt_detector_new(qrt_detector **out, const char *kind, const qrt_option *options, size_t count) {
    enum detector_kind found;
    struct detector_options set;
    struct detector *inner;
    struct error e = {0};
    if (!out || !kind || (count && !options)) return last_error_null("out, kind and options");
    *out = NULL;
    if (detector_kind_of(kind, &found, &e)) return last_error_set(&e);
    memset(&set, 0, sizeof set);
    if (option_read(&detector_tables[found], &set, options, count, &e)) return last_error_set(&e);
    if (detector_new(found, &set, NULL, &inner, &e)) return last_error_set(&e);
    option_warning(&detector_tables[found], (void *[]){&set}, 1);
    *out = detector_wrap(inner);
    return QRT_OK;
}

QRT_API qrt_status qrt_detector_of_mixture(qrt_detector **out, qrt_mixture *m, double threshold) {
    struct detector_options options;
    struct detector *inner;
    if (!out) return last_error_null("out");
    *out = NULL;
    if (!(threshold > 0 && threshold <= 1))
        return last_error_format(QRT_ERANGE, "a failure probability must be above 0 and at most 1, not %g", threshold);
    ENTER(m);
    memset(&options, 0, sizeof options);
    options.threshold = threshold;
    qrt_status status = detector_new(DETECTOR_MIXTURE, &options, m->mixture, &inner, &m->handle.error);
    if (!status) *out = detector_wrap(inner);
    if (!status && !mixture_can_suspect(m->mixture))
        warning_set(MIXTURE_BLIND ": label one first, or give healthy samples and a rate of false_alarms");
    return handle_leave(&m->handle, status);
}

QRT_API qrt_status qrt_detector_of_healthy(qrt_detector **out, qrt_mixture *m, const double *samples, size_t count,
                                           double false_alarms) {
    struct detector_options options = {.below = true};
    struct detector *inner;
    if (!out || (count && !samples)) return handle_null(m, "out and samples");
    *out = NULL;
    ENTER(m);
    struct error *e = &m->handle.error;
    qrt_status status = mixture_least_score(m->mixture, samples, count, false_alarms, &options.offset, e);
    if (!status) status = detector_new(DETECTOR_MIXTURE, &options, m->mixture, &inner, e);
    if (!status) *out = detector_wrap(inner);
    return handle_leave(&m->handle, status);
}

QRT_API const char *qrt_detector_text(qrt_detector *d) {
    if (handle_enter(d ? &d->handle : NULL, HANDLE_DETECTOR)) return NULL;
    buffer_clear(&d->saved);
    detector_print(d->detector, &d->saved);
    return handle_text(&d->handle, buffer_text(&d->saved));
}

QRT_API void qrt_detector_free(qrt_detector **d) {
    if (d && *d && handle_free(&(*d)->handle, HANDLE_DETECTOR)) *d = NULL;
}

QRT_API qrt_status qrt_detector_clone(qrt_detector *d, qrt_detector **out) {
    if (!out) return handle_null(d, "out");
    *out = NULL;
    ENTER(d);
    *out = detector_wrap(detector_clone(d->detector));
    return handle_leave(&d->handle, QRT_OK);
}

QRT_API qrt_status qrt_detector_observe(qrt_detector *d, int64_t time_ns, double value) {
    ENTER(d);
    return handle_leave(&d->handle, detector_observe_warning(d->detector, time_ns, value, &d->handle.error));
}

QRT_API qrt_status qrt_detector_observe_vector(qrt_detector *d, int64_t time_ns, const double *sample, size_t size) {
    if (!sample) return handle_null(d, "sample");
    ENTER(d);
    return handle_leave(&d->handle, detector_observe_vector(d->detector, time_ns, sample, size, &d->handle.error));
}

QRT_API qrt_status qrt_detector_observe_many(qrt_detector *d, const int64_t *times_ns, const double *values,
                                             size_t count, double *suspicions, uint8_t *suspected, size_t *done) {
    size_t taken = 0;
    if (count && !times_ns) return handle_null(d, "times_ns");
    ENTER(d);
    qrt_status status =
        detector_observe_many(d->detector, times_ns, values, count, suspicions, suspected, &taken, &d->handle.error);
    if (done) *done = taken;
    return handle_leave(&d->handle, status);
}

QRT_API qrt_status qrt_detector_ping(qrt_detector *d, int64_t time_ns) {
    ENTER(d);
    return handle_leave(&d->handle, detector_ping(d->detector, time_ns, &d->handle.error));
}

QRT_API qrt_status qrt_detector_set_parameter(qrt_detector *d, double parameter) {
    ENTER(d);
    return handle_leave(&d->handle, detector_set_parameter(d->detector, parameter, &d->handle.error));
}

QRT_API qrt_status qrt_detector_evaluate(qrt_detector *d, int64_t now_ns, double *suspicion, bool *suspected) {
    ENTER(d);
    if (suspicion) *suspicion = detector_suspicion(d->detector, now_ns);
    if (suspected) *suspected = detector_suspected(d->detector, now_ns);
    return handle_leave(&d->handle, QRT_OK);
}

QRT_API qrt_status qrt_detector_evaluate_many(qrt_detector *d, const int64_t *times_ns, size_t count,
                                              double *suspicions, uint8_t *suspected) {
    if (count && !times_ns) return handle_null(d, "times_ns");
    ENTER(d);
    detector_evaluate_many(d->detector, times_ns, count, suspicions, suspected);
    return handle_leave(&d->handle, QRT_OK);
}

QRT_API qrt_status qrt_detector_poll(qrt_detector *d, int64_t now_ns, bool *suspected) {
    if (!suspected) return handle_null(d, "suspected");
    ENTER(d);
    *suspected = detector_poll(d->detector, now_ns);
    return handle_leave(&d->handle, QRT_OK);
}

QRT_API qrt_status qrt_detector_deadline(qrt_detector *d, int64_t *deadline_ns) {
    if (!deadline_ns) return handle_null(d, "deadline_ns");
    ENTER(d);
    *deadline_ns = d->detector->deadline;
    return handle_leave(&d->handle, QRT_OK);
}

QRT_API qrt_status qrt_detector_window(qrt_detector *d, size_t *count, double *mean_ns, double *variance_ns2) {
    if (!count || !mean_ns || !variance_ns2) return handle_null(d, "count, mean_ns and variance_ns2");
    ENTER(d);
    qrt_status status = QRT_OK;
    enum detector_kind kind = d->detector->kind;
    const struct window *w = &d->detector->window;
    if (kind != DETECTOR_PHI && kind != DETECTOR_PHI_EXPONENTIAL)
        status = error_set(&d->handle.error, QRT_EINVAL,
                           "only phi detectors have a window of intervals; this one is %s", detector_names[kind]);
    else if (!w->count)
        status = error_set(&d->handle.error, QRT_EINVAL, "the window is empty: nothing was observed yet");
    if (!status) {
        *count = w->count;
        *mean_ns = window_mean(w);
        *variance_ns2 = window_variance(w);
    }
    return handle_leave(&d->handle, status);
}

QRT_API qrt_status qrt_detector_fingerprint(qrt_detector *d, int64_t now_ns, uint64_t *fingerprint) {
    if (!fingerprint) return handle_null(d, "fingerprint");
    ENTER(d);
    *fingerprint = detector_fingerprint(d->detector, now_ns);
    return handle_leave(&d->handle, QRT_OK);
}

QRT_API qrt_status qrt_detector_save(qrt_detector *d, const uint8_t **data, size_t *size) {
    if (!data || !size) return handle_null(d, "data and size");
    ENTER(d);
    buffer_clear(&d->saved);
    qrt_status status = detector_save(d->detector, &d->saved, &d->handle.error);
    *data = d->saved.data;
    *size = d->saved.size;
    return handle_leave(&d->handle, status);
}

QRT_API qrt_status qrt_detector_load(qrt_detector **out, const uint8_t *data, size_t size) {
    struct detector *inner;
    struct error e = {0};
    if (!out || (size && !data)) return last_error_null("out and data");
    *out = NULL;
    if (detector_load(bytes_of(data, size < UINT32_MAX ? size : 0), &inner, &e)) return last_error_set(&e);
    *out = detector_wrap(inner);
    return QRT_OK;
}

QRT_API double qrt_phi_normal(double elapsed, double mean, double deviation) {
    return phi_normal(elapsed, mean, deviation);
}

QRT_API double qrt_phi_exponential(double elapsed, double mean) {
    return phi_exponential(elapsed, mean);
}

static void mixture_end(struct handle *h) {
    mixture_free(&((qrt_mixture *)h)->mixture);
    buffer_free(&((qrt_mixture *)h)->text);
}

static qrt_mixture *mixture_wrap(struct mixture *inner) {
    qrt_mixture *m = handle_new(sizeof *m, HANDLE_MIXTURE, mixture_end);
    m->mixture = inner;
    return m;
}

QRT_API qrt_status qrt_mixture_new(qrt_mixture **out, uint32_t components, uint32_t dimensions, bool diagonal) {
    struct mixture *inner;
    struct error e = {0};
    if (!out) return last_error_null("out");
    *out = NULL;
    if (mixture_new(components, dimensions, diagonal, &inner, &e)) return last_error_set(&e);
    *out = mixture_wrap(inner);
    return QRT_OK;
}

QRT_API qrt_status qrt_mixture_read(qrt_mixture **out, const char *json) {
    struct mixture *inner;
    struct error e = {0};
    if (!out || !json) return last_error_null("out and json");
    *out = NULL;
    if (mixture_parse(bytes_text(json), &inner, &e)) return last_error_set(&e);
    *out = mixture_wrap(inner);
    return QRT_OK;
}

QRT_API const char *qrt_mixture_text(qrt_mixture *m) {
    ENTER_OR_NULL(m);
    if (!m->mixture->fitted) {
        handle_leave(&m->handle, error_set(&m->handle.error, QRT_EINVAL, "the mixture is not fitted yet"));
        return NULL;
    }
    buffer_clear(&m->text);
    mixture_print(m->mixture, &m->text);
    return handle_text(&m->handle, buffer_text(&m->text));
}

QRT_API void qrt_mixture_free(qrt_mixture **m) {
    if (m && *m && handle_free(&(*m)->handle, HANDLE_MIXTURE)) *m = NULL;
}

QRT_API qrt_status qrt_mixture_set(qrt_mixture *m, const double *weights, const double *means,
                                   const double *covariances) {
    if (!weights || !means || !covariances) return handle_null(m, "weights, means and covariances");
    ENTER(m);
    return handle_leave(&m->handle, mixture_set(m->mixture, weights, means, covariances, &m->handle.error));
}

QRT_API qrt_status qrt_mixture_fit(qrt_mixture *m, const double *samples, size_t count, double regularisation,
                                   double tolerance, uint32_t iterations_max, uint64_t seed) {
    struct mixture_fit fit = {regularisation, tolerance, iterations_max, seed};
    if (count && !samples) return handle_null(m, "samples");
    ENTER(m);
    return handle_leave(&m->handle, mixture_train(m->mixture, samples, count, &fit, &m->handle.error));
}

QRT_API qrt_status qrt_mixture_info_get(qrt_mixture *m, qrt_mixture_info *info) {
    if (!info) return handle_null(m, "info");
    ENTER(m);
    const struct mixture *x = m->mixture;
    *info = (qrt_mixture_info){.components = x->components,
                               .dimensions = x->dimensions,
                               .iterations = x->iterations,
                               .diagonal = x->diagonal,
                               .fitted = x->fitted,
                               .converged = x->converged,
                               .log_likelihood = x->log_likelihood,
                               .weights = mixture_weights(x),
                               .means = mixture_means(x),
                               .covariances = mixture_covariances(x)};
    return handle_leave(&m->handle, QRT_OK);
}

QRT_API qrt_status qrt_mixture_score(qrt_mixture *m, const double *samples, size_t count, double *scores) {
    if (count && (!samples || !scores)) return handle_null(m, "samples and scores");
    ENTER(m);
    return handle_leave(&m->handle, mixture_score(m->mixture, samples, count, scores, &m->handle.error));
}

QRT_API qrt_status qrt_mixture_bic(qrt_mixture *m, const double *samples, size_t count, double *bic) {
    if ((count && !samples) || !bic) return handle_null(m, "samples and bic");
    ENTER(m);
    return handle_leave(&m->handle, mixture_bic(m->mixture, samples, count, bic, &m->handle.error));
}

QRT_API qrt_status qrt_mixture_label(qrt_mixture *m, uint32_t component, bool failed) {
    ENTER(m);
    return handle_leave(&m->handle, mixture_label(m->mixture, component, failed, &m->handle.error));
}

QRT_API qrt_status qrt_mixture_label_by(qrt_mixture *m, const double *samples, const uint8_t *failed, size_t count) {
    if (count && (!samples || !failed)) return handle_null(m, "samples and failed");
    ENTER(m);
    return handle_leave(&m->handle, mixture_label_by(m->mixture, samples, failed, count, &m->handle.error));
}

QRT_API qrt_status qrt_mixture_failed(qrt_mixture *m, uint8_t *failed) {
    if (!failed) return handle_null(m, "failed");
    ENTER(m);
    for (uint32_t k = 0; k < m->mixture->components; k++) failed[k] = mixture_failed(m->mixture, k);
    return handle_leave(&m->handle, QRT_OK);
}

QRT_API qrt_status qrt_mixture_failure(qrt_mixture *m, const double *samples, size_t count, double *probabilities) {
    if (count && (!samples || !probabilities)) return handle_null(m, "samples and probabilities");
    ENTER(m);
    qrt_status status = mixture_failure(m->mixture, samples, count, probabilities, &m->handle.error);
    if (!status && !mixture_can_suspect(m->mixture)) warning_set(MIXTURE_BLIND ": label one first");
    return handle_leave(&m->handle, status);
}

static void meter_end(struct handle *h) {
    (void)h; /* it owns nothing */
}

QRT_API qrt_status qrt_meter_new(qrt_meter **out, int64_t begin_ns, int64_t crash_ns) {
    if (!out) return last_error_null("out");
    *out = NULL;
    if (begin_ns < DETECTOR_TIME_MIN || begin_ns > DETECTOR_TIME_MAX)
        return last_error_format(QRT_ERANGE,
                                 "a time of %g s is outside the range that can be measured; if it has another unit, "
                                 "give the unit: unit=\"ms\"",
                                 (double)begin_ns * 1e-9);
    if (crash_ns < begin_ns)
        return last_error_format(QRT_ERANGE, "the crash, at %.9g s, comes before the first time, %.9g s",
                                 (double)crash_ns * 1e-9, (double)begin_ns * 1e-9);
    *out = handle_new(sizeof **out, HANDLE_METER, meter_end);
    meter_begin(&(*out)->meter, begin_ns, crash_ns);
    return QRT_OK;
}

QRT_API void qrt_meter_free(qrt_meter **m) {
    if (m && *m && handle_free(&(*m)->handle, HANDLE_METER)) *m = NULL;
}

QRT_API qrt_status qrt_meter_opinion(qrt_meter *m, int64_t time_ns, bool suspected) {
    ENTER(m);
    return handle_leave(&m->handle, meter_opinion(&m->meter, time_ns, suspected, &m->handle.error));
}

/* Also enters the detector. If that is refused, the meter gets the error. */
static qrt_status meter_borrow(qrt_meter *m, qrt_detector *d) {
    qrt_status status = handle_enter(d ? &d->handle : NULL, HANDLE_DETECTOR);
    if (status) error_set(&m->handle.error, status, "the detector: %s", qrt_last_error(d));
    return status;
}

QRT_API qrt_status qrt_meter_run(qrt_meter *m, qrt_detector *d, const int64_t *times_ns, const double *values,
                                 size_t count) {
    if (count && !times_ns) return handle_null(m, "times_ns");
    ENTER(m);
    qrt_status status = meter_borrow(m, d);
    if (status) return handle_leave(&m->handle, status);
    status = meter_run(&m->meter, d->detector, times_ns, values, count, &m->handle.error);
    handle_leave(&d->handle, status);
    return handle_leave(&m->handle, status);
}

QRT_API qrt_status qrt_meter_finish(qrt_meter *m, qrt_detector *d, int64_t end_ns) {
    ENTER(m);
    qrt_status status = meter_borrow(m, d);
    if (status) return handle_leave(&m->handle, status);
    status = meter_finish(&m->meter, d->detector, end_ns, &m->handle.error);
    handle_leave(&d->handle, status);
    return handle_leave(&m->handle, status);
}

static void quality_give(const struct meter_quality *q, qrt_quality *out) {
    *out = (qrt_quality){q->detection, q->recurrence, q->duration, q->accuracy, q->rate, q->mistakes, q->detected};
}

QRT_API qrt_status qrt_meter_read(qrt_meter *m, int64_t end_ns, qrt_quality *out) {
    if (!out) return handle_null(m, "out");
    ENTER(m);
    struct meter_quality q = meter_read(&m->meter, end_ns < DETECTOR_TIME_MAX ? end_ns : DETECTOR_TIME_MAX);
    quality_give(&q, out);
    if (*m->meter.advice) warning_set("%s", m->meter.advice);
    return handle_leave(&m->handle, QRT_OK);
}

QRT_API qrt_status qrt_detector_measure(qrt_detector *d, const int64_t *times_ns, const double *numbers,
                                        const double *samples, size_t count, int64_t begin_ns, int64_t end_ns,
                                        int64_t crash_ns, const int64_t *crashes_ns, size_t crash_count,
                                        qrt_measurement *out) {
    if (!out || (count && !times_ns) || (crash_count && !crashes_ns))
        return handle_null(d, "times_ns, crashes_ns and out");
    ENTER(d);
    struct detector_trial trial = {times_ns, numbers,  samples,    count,      begin_ns,
                                   end_ns,   crash_ns, crashes_ns, crash_count};
    struct detector_trial_result r;
    qrt_status status = detector_measure(&d->detector, trial, &r, &d->handle.error);
    if (status) return handle_leave(&d->handle, status);
    buffer_clear(&d->saved);
    buffer_printf(&d->saved, "%s", r.advice);
    const struct meter_quality *q = &r.quality;
    *out = (qrt_measurement){q->detection, r.slowest,   q->recurrence,
                             q->duration,  q->accuracy, q->rate,
                             q->mistakes,  q->detected, *r.advice ? buffer_text(&d->saved) : NULL};
    return handle_leave(&d->handle, QRT_OK);
}

QRT_API qrt_status qrt_nfd_quality(double interval, double shift, double loss, double delay_mean, qrt_quality *out) {
    struct meter_quality q;
    struct error e = {0};
    if (!out) return last_error_null("out");
    if (nfd_quality(interval, shift, loss, delay_mean, &q, &e)) return last_error_set(&e);
    quality_give(&q, out);
    return QRT_OK;
}

QRT_API qrt_status qrt_network_measure(const int64_t *times_ns, const double *numbers, size_t count, qrt_network *out) {
    struct nfd_network n;
    struct error e = {0};
    if (!out) return last_error_null("out");
    if (count && !times_ns) return last_error_null("times_ns");
    if (nfd_network_measure(times_ns, numbers, count, &n, &e)) return last_error_set(&e);
    *out = (qrt_network){n.interval, n.loss, n.delay_mean, n.delay_variance};
    return QRT_OK;
}

QRT_API qrt_status qrt_nfd_configure(const qrt_network *n, double detection, double recurrence, double duration,
                                     qrt_heartbeats *out) {
    struct nfd_heartbeats chosen;
    struct error e = {0};
    if (!n) return last_error_null("n");
    if (!out) return last_error_null("out");
    struct nfd_network network = {n->interval, n->loss, n->delay_mean, n->delay_variance};
    if (nfd_configure(&network, &(struct nfd_wanted){detection, recurrence, duration}, &chosen, &e))
        return last_error_set(&e);
    *out = (qrt_heartbeats){chosen.interval, chosen.shift, chosen.margin};
    return QRT_OK;
}
