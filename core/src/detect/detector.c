/* Each kind's arithmetic: what an observation does to the estimate and the deadline. */
#include "detect/detector.h"

#include "base/check.h"
#include "base/text.h"
#include "detect/phi.h"

/* A deadline this far ahead of a time, saturating. */
static int64_t time_after(int64_t time, double ahead) {
    if (!(ahead < 9e18)) return DETECTOR_NEVER;
    int64_t delta = (int64_t)ahead, sum;
    if ((double)delta < ahead) delta++; /* up to the next nanosecond */
    return __builtin_add_overflow(time, delta, &sum) ? DETECTOR_NEVER : sum;
}

#define RARER_MAX 700       /* the logarithm of a ratio of densities, which must stay finite */
#define WARNING_ARRIVALS 10 /* fewer arrivals are not conclusive */
#define WARNING_IGNORED 3   /* more intervals ignored than learnt */
#define ADVICE_SHARE 0.75   /* of the option interval: arrivals that are closer together do not fit it */

static bool kind_sampled(enum detector_kind kind) {
    return kind == DETECTOR_THRESHOLD || kind == DETECTOR_MIXTURE;
}

static double fixed_timeout(const struct detector *d) {
    if (d->options.timeout_ns) return (double)d->options.timeout_ns;
    return (double)d->options.interval_ns * (double)d->options.nodes;
}

static void observe_timeout(struct detector *d, int64_t time) {
    d->last = time;
    d->deadline = time_after(time, fixed_timeout(d));
}

static void interval_learn(struct detector *d, int64_t interval) {
    window_add(&d->window, d->samples, interval < WINDOW_SAMPLE_MAX ? interval : WINDOW_SAMPLE_MAX);
}

static void interval_offer(struct detector *d, int64_t interval, bool learnt) {
    if (learnt) interval_learn(d, interval);
    d->ignored += learnt ? -1 : 1;
}

/* Akka's: the first arrival puts the expected interval, give or take a quarter, into the window; an interval
 * that ended a suspicion is not learnt, because one long pause would widen the estimate for a whole window. */
static void observe_phi(struct detector *d, int64_t time) {
    if (__builtin_expect(!d->started, 0)) {
        interval_learn(d, d->options.first_ns - d->options.first_ns / 4);
        interval_learn(d, d->options.first_ns + d->options.first_ns / 4);
    } else {
        interval_offer(d, time - d->last, time < d->deadline || d->options.learn_late);
    }
    double deviation = real_sqrt(window_variance(&d->window)), least = (double)d->options.deviation_min_ns;
    d->mean = window_mean(&d->window) + (double)d->options.pause_ns;
    d->deviation = deviation > least ? deviation : least;
    d->last = time;
    d->deadline = time_after(time, d->mean + d->score_at_threshold * d->deviation);
    if (d->deadline < time) d->deadline = time;
}

/* Cassandra's: the first arrival counts as two intervals; longer intervals than the maximum are not learnt. */
static void observe_phi_exponential(struct detector *d, int64_t time) {
    if (d->started)
        interval_offer(d, time - d->last, time - d->last <= d->options.interval_max_ns);
    else
        interval_learn(d, 2 * d->options.interval_ns);
    d->mean = window_mean(&d->window);
    d->last = time;
    /* Suspicion begins above the threshold, not at it. */
    int64_t at = time_after(time, d->options.threshold * 2.30258509299404568402 * d->mean);
    d->deadline = at == DETECTOR_NEVER ? at : at + 1;
}

static int64_t floor_ratio(int64_t a, int64_t b) { /* b > 0 */
    return a / b - (a % b < 0);
}

/* Infers the number of an unnumbered heartbeat from its arrival time, so that lost heartbeats and suspended hosts are
 * tolerated. It is the heartbeat that is due nearest to that time. nfd-s knows the sender's clock, by which heartbeat i
 * left at origin + i interval. An arrival up to an eighth of an interval before that is put down to a sender's clock
 * that is slightly ahead. */
int64_t detector_number_at(const struct detector *d, int64_t time) {
    int64_t interval = d->options.interval_ns, late;
    if (d->kind == DETECTOR_NFD_S) {
        int64_t number = floor_ratio(time - d->options.origin_ns + interval / 8, interval);
        return number > 0 ? number : 0;
    }
    if (!d->started) return 0;
    int64_t expected = d->kind == DETECTOR_NFD_E ? d->deadline - d->options.shift_ns : d->expected;
    if (d->deadline == DETECTOR_NEVER || __builtin_sub_overflow(time, expected, &late)) return d->sequence + 1;
    int64_t skipped = floor_ratio(late + interval / 2, interval);
    return d->sequence + 1 + (skipped > -1 ? skipped : -1); /* -1: the one before was late, and taken for this one */
}

/* The sequence number of an arrival. Fails if the value is not a valid number. */
static qrt_status number_of(const struct detector *d, int64_t time, double value, int64_t *number, struct error *e) {
    if (value != value) {
        *number = detector_number_at(d, time);
        return QRT_OK;
    }
    if (!(value >= 0) || value > 1e12 || value != (double)(int64_t)value)
        return error_set(e, QRT_ERANGE, "a heartbeat's number is a whole number from 0 to 1e12, not %g", value);
    *number = (int64_t)value;
    return QRT_OK;
}

/* base + interval * number, or DETECTOR_NEVER beyond all time. */
static int64_t scheduled(const struct detector *d, int64_t base, int64_t number) {
    int64_t ahead, sum;
    if (__builtin_mul_overflow(d->options.interval_ns, number, &ahead)) return DETECTOR_NEVER;
    return __builtin_add_overflow(base, ahead, &sum) ? DETECTOR_NEVER : sum;
}

/* Chen, Toueg and Aguilera (2002), figure 6: heartbeat i is sent at origin + i interval, and from the
 * freshness point origin + i interval + shift on, only heartbeats from i on count. */
static void observe_nfd_s(struct detector *d, int64_t number) {
    int64_t freshness = scheduled(d, d->options.origin_ns, number + 1);
    d->deadline = time_after(freshness, (double)d->options.shift_ns);
}

/* Detects a shift of the sender's schedule. A sender whose host was suspended continues with the next number, so all
 * later heartbeats are equally late, and a window of 1000 would need 1000 of them to adapt. So a new schedule begins
 * when two heartbeats in a row are equally late (or early), by more than the margin and the earlier spread explain.
 * Heartbeats that the network held up do not qualify: they arrive together, each one interval less late than the
 * previous one. */
static bool schedule_moved(const struct detector *d, int64_t offset) {
    struct window before = d->window;
    if (before.count < 2) return false;
    int64_t last = d->samples[(before.next ? before.next : before.capacity) - 1], apart = offset - last;
    int64_t interval = d->options.interval_ns;
    if ((apart < 0 ? -apart : apart) > interval / 2) return false;
    before.count--;
    before.sum -= last;
    before.squares -= (unsigned __int128)((__int128)last * last);
    double mean = window_mean(&before), nearer = (double)last - mean, other = (double)offset - mean;
    if (nearer < 0) nearer = -nearer, other = -other;
    if (other < nearer) nearer = other;
    double margin = (double)d->options.shift_ns + (double)interval / 8;
    return nearer > margin && nearer > margin + 4 * real_sqrt(window_variance(&before));
}

/* Their section 5.2: the mean of the last arrivals, each less its number of intervals, estimates when number
 * 0 would have come. */
static int64_t arrival_expected(struct detector *d, int64_t time, int64_t number) {
    int64_t offset = time - d->base - scheduled(d, 0, number);
    if (schedule_moved(d, offset)) {
        d->base += offset;
        d->window = (struct window){.capacity = d->window.capacity};
        offset = 0;
    }
    window_add(&d->window, d->samples, offset);
    double mean = window_mean(&d->window);
    int64_t late = (int64_t)(mean < 0 ? mean - 0.5 : mean + 0.5), next = scheduled(d, d->base, number + 1), sum;
    return next == DETECTOR_NEVER || __builtin_add_overflow(next, late, &sum) ? DETECTOR_NEVER : sum;
}

static void observe_nfd_e(struct detector *d, int64_t time, int64_t number) {
    d->deadline = time_after(arrival_expected(d, time, number), (double)d->options.shift_ns);
}

/* Bertier, Marin and Sens (2002): Chen's estimate, and Jacobson's margin over its errors. */
static void observe_bertier(struct detector *d, int64_t time, int64_t number) {
    if (d->started && d->expected != DETECTOR_NEVER) {
        double skipped = (double)d->options.interval_ns * (double)(number - d->sequence - 1);
        double error = (double)(time - d->expected) - skipped - d->delay;
        d->delay += d->options.gamma * error;
        d->variation += d->options.gamma * ((error < 0 ? -error : error) - d->variation);
    }
    double margin = d->options.beta * d->delay + d->options.phi * d->variation;
    d->expected = arrival_expected(d, time, number);
    d->deadline = time_after(d->expected, margin > 0 ? margin : 0);
}

static qrt_status observe_numbered(struct detector *d, int64_t time, double value, struct error *e) {
    int64_t number = 0;
    qrt_status status = number_of(d, time, value, &number, e);
    if (status) return status;
    if (scheduled(d, time, number + 1) == DETECTOR_NEVER)
        return error_set(e, QRT_ERANGE, "heartbeat %lld at this interval is beyond the range of times",
                         (long long)number);
    if (!d->started) d->base = time - scheduled(d, 0, number);
    bool fresh = !d->started || number > d->sequence;
    if (fresh && d->kind == DETECTOR_NFD_S) observe_nfd_s(d, number);
    if (fresh && d->kind == DETECTOR_NFD_E) observe_nfd_e(d, time, number);
    if (fresh && d->kind == DETECTOR_BERTIER) observe_bertier(d, time, number);
    if (fresh) d->sequence = number;
    d->last = time;
    return QRT_OK;
}

/* Raised at the limit; lowered only when the sample is `hysteresis` on the other side of it. */
static qrt_status observe_threshold(struct detector *d, double value, struct error *e) {
    if (value - value != 0)
        return error_set(e, QRT_EINVAL, "a threshold's sample must be a finite number, not %g", value);
    double limit = d->options.alpha * d->options.parameter + d->options.offset;
    double over = d->options.below ? limit - value : value - limit;
    d->raised = over >= 0 || (d->raised && over > -d->options.hysteresis);
    d->level = limit > 0 && !d->options.below ? value / limit : 1 + over;
    if (d->options.below && value > 0 && limit > 0) d->level = limit / value;
    return QRT_OK;
}

static qrt_status observe_answer(struct detector *d, int64_t time) {
    d->last = time;
    d->deadline = DETECTOR_NEVER;
    return QRT_OK;
}

/* Dispatches by kind. The caller has checked that time does not run backwards. */
static inline qrt_status observe_dispatch(struct detector *d, int64_t time, double value, struct error *e) {
    switch (d->kind) {
    case DETECTOR_TIMEOUT: observe_timeout(d, time); return QRT_OK;
    case DETECTOR_POLLING: return observe_answer(d, time);
    case DETECTOR_PHI: observe_phi(d, time); return QRT_OK;
    case DETECTOR_PHI_EXPONENTIAL: observe_phi_exponential(d, time); return QRT_OK;
    case DETECTOR_NFD_S:
    case DETECTOR_NFD_E:
    case DETECTOR_BERTIER: return observe_numbered(d, time, value, e);
    case DETECTOR_THRESHOLD: {
        qrt_status status = observe_threshold(d, value, e);
        if (!status) d->last = time;
        return status;
    }
    case DETECTOR_MIXTURE: break;
    }
    return error_set(e, QRT_EINVAL, "a mixture detector observes vectors, not single arrivals");
}

static qrt_status refuse_time(const struct detector *d, int64_t time, struct error *e) {
    if (d->started && time < d->last)
        return error_set(e, QRT_EINVAL, "time runs backwards: %.9f s comes after %.9f s", (double)time * 1e-9,
                         (double)d->last * 1e-9);
    return error_set(
        e, QRT_ERANGE,
        "a time of %g s is outside the range of a detector; if it has another unit, give the unit: unit=\"ms\"",
        (double)time * 1e-9);
}

static inline bool time_sound(const struct detector *d, int64_t time) {
    return time >= (d->started ? d->last : DETECTOR_TIME_MIN) && time <= DETECTOR_TIME_MAX;
}

static inline qrt_status observe_one(struct detector *d, int64_t time, double value, struct error *e) {
    if (__builtin_expect(!time_sound(d, time), 0)) return refuse_time(d, time, e);
    qrt_status status = observe_dispatch(d, time, value, e);
    if (!status) d->started = true;
    return status;
}

qrt_status detector_observe(struct detector *d, int64_t time, double value, struct error *e) {
    return observe_one(d, time, value, e);
}

qrt_status detector_observe_vector(struct detector *d, int64_t time, const double *sample, size_t size,
                                   struct error *e) {
    if (d->kind != DETECTOR_MIXTURE)
        return error_set(e, QRT_EINVAL, "a %s detector observes single values, not vectors", detector_names[d->kind]);
    if (size != d->mixture->dimensions)
        return error_set(e, QRT_EINVAL, "the sample has %zu dimensions and the mixture %u", size,
                         d->mixture->dimensions);
    if (!time_sound(d, time)) return refuse_time(d, time, e);
    double found;
    qrt_status status = (d->options.below ? mixture_score : mixture_failure)(d->mixture, sample, 1, &found, e);
    if (status) return status;
    double rarer = d->options.offset - found;
    d->level = d->options.below ? real_exp(rarer < RARER_MAX ? rarer : RARER_MAX) : found;
    d->raised = d->options.below ? rarer > 0 : found >= d->options.threshold;
    d->last = time;
    d->started = true;
    return QRT_OK;
}

qrt_status detector_ping(struct detector *d, int64_t time, struct error *e) {
    if (d->kind != DETECTOR_POLLING)
        return error_set(e, QRT_EINVAL, "only a polling detector sends pings; this one is %s", detector_names[d->kind]);
    if (!time_sound(d, time)) return refuse_time(d, time, e);
    d->started = true;
    if (d->deadline != DETECTOR_NEVER) return QRT_OK; /* an older ping is still unanswered: its timer runs */
    d->last = time;
    d->deadline = time_after(time, fixed_timeout(d));
    return QRT_OK;
}

qrt_status detector_set_parameter(struct detector *d, double parameter, struct error *e) {
    if (d->kind != DETECTOR_THRESHOLD || parameter - parameter != 0)
        return error_set(e, QRT_EINVAL, "only a threshold detector has a parameter, and it is a finite number");
    d->options.parameter = parameter;
    return QRT_OK;
}

double detector_suspicion(const struct detector *d, int64_t now) {
    if (!d->started) return 0;
    if (kind_sampled(d->kind)) return d->level;
    double elapsed = now > d->last ? (double)((uint64_t)now - (uint64_t)d->last) : 0;
    if (d->kind == DETECTOR_PHI) return phi_normal(elapsed, d->mean, d->deviation);
    if (d->kind == DETECTOR_PHI_EXPONENTIAL) return phi_exponential(elapsed, d->mean);
    if (d->deadline == DETECTOR_NEVER) return 0;
    if (d->deadline <= d->last) return 1 + elapsed; /* already past due when it came */
    return elapsed / (double)((uint64_t)d->deadline - (uint64_t)d->last);
}

bool detector_poll(struct detector *d, int64_t now) {
    if (d->kind != DETECTOR_PHI_EXPONENTIAL) return detector_suspected(d, now);
    bool paused = now > d->polled && (uint64_t)now - (uint64_t)d->polled > (uint64_t)d->options.local_pause_ns;
    d->polled = now;
    if (paused) d->excused = time_after(now, (double)d->options.local_pause_ns);
    return now >= d->excused && detector_suspected(d, now);
}

static void warn_of_ignored(const struct detector *d) {
    warning_set("the detector has ignored most intervals as too long, and still expects a heartbeat every %.3g s. If "
                "the times are not seconds, give their unit (unit=\"ms\"); otherwise raise %s",
                window_mean(&d->window) / 1e9,
                d->kind == DETECTOR_PHI ? "first_interval" : "interval and max_interval");
}

qrt_status detector_observe_warning(struct detector *d, int64_t time, double value, struct error *e) {
    bool warned = d->ignored >= WARNING_IGNORED;
    qrt_status status = detector_observe(d, time, value, e);
    if (!warned && d->ignored >= WARNING_IGNORED) warn_of_ignored(d);
    return status;
}

void detector_warning(const struct detector *d, uint64_t arrivals, uint64_t late, int64_t span) {
    if (d->ignored >= WARNING_IGNORED) warn_of_ignored(d);
    if (arrivals < WARNING_ARRIVALS || late < arrivals / 2 || d->kind == DETECTOR_POLLING || kind_sampled(d->kind))
        return;
    warning_set("%llu of %llu arrivals came when the peer was already suspected: they are %.3g s apart. If these times "
                "are not seconds, give their unit (unit=\"ms\"); otherwise give the detector the expected interval",
                (unsigned long long)late, (unsigned long long)arrivals, (double)span / (double)(arrivals - 1) / 1e9);
}

void detector_advice(const struct detector *d, uint64_t arrivals, uint64_t late, int64_t span, char *text,
                     size_t size) {
    if (arrivals < WARNING_ARRIVALS || late >= arrivals / 2 || d->ignored >= WARNING_IGNORED) return; /* it warns */
    double apart = (double)span / (double)(arrivals - 1), interval = (double)d->options.interval_ns;
    bool periodic = detector_numbered(d->kind) || (d->kind == DETECTOR_TIMEOUT && !d->options.timeout_ns);
    if (periodic && apart < interval * ADVICE_SHARE)
        text_format(text, size,
                    "the detector expects a heartbeat every %.3g s, but they are %.3g s apart, so it detects a crash "
                    "late: set its option interval",
                    interval / 1e9, apart / 1e9);
    if (d->kind == DETECTOR_PHI && !d->options.learn_late && late >= WARNING_ARRIVALS && late >= arrivals / 100)
        text_format(text, size,
                    "the detector does not learn from an interval that ends a suspicion, so its mistakes repeat: if "
                    "heartbeats are often lost or late, set its option learn_late");
}

/* Normal phi, a chunk at a time: what each arrival finds is set down first, the suspicions are computed
 * after. */
static qrt_status observe_phi_many(struct detector *d, const int64_t *times, size_t count, double *suspicions,
                                   uint8_t *suspected, size_t *done, size_t *late, struct error *e) {
    double elapsed[PHI_CHUNK], means[PHI_CHUNK], deviations[PHI_CHUNK];
    bool blank = !d->started && count; /* the first arrival finds no opinion */
    qrt_status status = QRT_OK;
    size_t first = 0;
    while (!status && first < count) {
        size_t wanted = count - first < PHI_CHUNK ? count - first : PHI_CHUNK, taken = 0;
        for (; taken < wanted; taken++) {
            int64_t time = times[first + taken];
            if (__builtin_expect(!time_sound(d, time), 0)) {
                status = refuse_time(d, time, e);
                break;
            }
            elapsed[taken] = (double)(time - d->last);
            means[taken] = d->mean;
            deviations[taken] = d->started ? d->deviation : 1;
            bool is_late = time >= d->deadline;
            *late += is_late;
            if (suspected) suspected[first + taken] = is_late;
            observe_phi(d, time);
            d->started = true;
        }
        phi_normal_many(elapsed, means, deviations, taken, suspicions + first);
        if (blank && first == 0 && taken) suspicions[0] = 0;
        first += taken;
    }
    *done = first;
    return status;
}

qrt_status detector_observe_many(struct detector *d, const int64_t *times, const double *values, size_t count,
                                 double *suspicions, uint8_t *suspected, size_t *done, struct error *e) {
    bool after = kind_sampled(d->kind);
    double none = detector_numbered(d->kind) ? __builtin_nan("") : 0;
    qrt_status status = QRT_OK;
    size_t i = 0, late = 0;
    if (d->kind == DETECTOR_PHI && suspicions) {
        status = observe_phi_many(d, times, count, suspicions, suspected, &i, &late, e);
        count = 0;
    }
    for (; i < count; i++) {
        late += times[i] >= d->deadline;
        if (suspicions && !after) suspicions[i] = detector_suspicion(d, times[i]);
        if (suspected && !after) suspected[i] = detector_suspected(d, times[i]);
        if ((status = observe_one(d, times[i], values ? values[i] : none, e))) break;
        if (suspicions && after) suspicions[i] = d->level;
        if (suspected && after) suspected[i] = d->raised;
    }
    *done = i;
    if (i) detector_warning(d, i, late, times[i - 1] - times[0]);
    return status;
}

void detector_evaluate_many(const struct detector *d, const int64_t *times, size_t count, double *suspicions,
                            uint8_t *suspected) {
    for (size_t i = 0; i < count; i++) {
        if (suspicions) suspicions[i] = detector_suspicion(d, times[i]);
        if (suspected) suspected[i] = detector_suspected(d, times[i]);
    }
}
