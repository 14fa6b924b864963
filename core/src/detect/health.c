#include "detect/health.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/hash.h"
#include "base/json.h"
#include "base/text.h"

const char *const metric_names[METRICS] = {"processor", "memory", "queue", "disk"};

#define WORD_MAX 64

/* A number, or a time where the metric is one. */
static bool read_number(const char *text, enum metric m, double *out) {
    struct error e;
    char *end;
    int64_t ns;
    if (m == METRIC_DISK) {
        if (option_parse_duration(text, &ns, &e)) return false;
        *out = (double)ns / 1e9;
    } else {
        *out = text_real(text, &end);
        if (end == text || *end) return false;
    }
    return *out >= 0 && *out <= 1e12;
}

/* "beta", "alpha*load" or "beta+alpha*load". */
static bool read_limit(char *text, enum metric m, struct limit *l) {
    char *star = strstr(text, "*load"), *plus = strchr(text, '+');
    double most = m == METRIC_PROCESSOR || m == METRIC_MEMORY ? 1 : 1e12; /* a share cannot exceed 1 */
    if (!star) return read_number(text, m, &l->beta) && l->beta > 0 && l->beta <= most;
    if (star[5]) return false;
    *star = 0;
    if (plus) *plus = 0;
    return read_number(plus ? plus + 1 : text, m, &l->alpha) && (!plus || read_number(text, m, &l->beta)) &&
           l->alpha + l->beta > 0;
}

static qrt_status read_word(struct health_config *c, const char *word, struct error *e) {
    char text[WORD_MAX];
    char *value;
    snprintf(text, sizeof text, "%s", word);
    value = strchr(text, '=');
    if (value) *value++ = 0;
    for (int m = 0; m < METRICS; m++) {
        if (strcmp(text, metric_names[m])) continue;
        if (value && read_limit(value, (enum metric)m, &c->limits[m])) return QRT_OK;
        return error_set(
            e, QRT_EINVAL, "detector_limits: '%s' is not a limit; write %s=%s, or with the load %s=%s+0.001*load", word,
            metric_names[m], m == METRIC_DISK ? "100ms" : "0.9", metric_names[m], m == METRIC_DISK ? "100ms" : "0.9");
    }
    return error_set(e, QRT_ENOTFOUND, "detector_limits: there is no metric '%s'%s", text,
                     option_hint(text, metric_names, METRICS, "; there are processor, memory, queue, disk"));
}

qrt_status health_limits(struct health_config *c, const char *text, struct error *e) {
    char word[WORD_MAX];
    size_t words = 0;
    while (*(text += strspn(text, " ,"))) {
        size_t size = strcspn(text, " ,");
        if (size >= sizeof word) return error_set(e, QRT_EINVAL, "detector_limits: '%.60s...' is no limit", text);
        memcpy(word, text, size);
        word[size] = 0;
        text += size;
        words++;
        if (read_word(c, word, e)) return e->status;
    }
    return words ? QRT_OK
                 : error_set(e, QRT_EINVAL, "detector_limits names no metric: write processor=0.9, for example");
}

/* The default mixture: a healthy node, and one each that lacks processor time, lacks memory, or has a slow disk. The
 * queue length has no influence. */
static const char standard[] =
    "{\"weights\": [0.97, 0.01, 0.01, 0.01],"
    " \"means\": [[0.2, 0.25, 2, 0.002], [0.95, 0.25, 2, 0.002], [0.2, 0.95, 2, 0.002], [0.2, 0.25, 2, 0.25]],"
    " \"covariances\": [[0.04, 0.04, 2500, 0.0004], [0.0025, 0.04, 2500, 0.0004],"
    " [0.04, 0.0025, 2500, 0.0004], [0.04, 0.04, 2500, 0.01]],"
    " \"failed\": [false, true, true, true]}";

static void warn_of_shares(const struct mixture *m) {
    for (uint32_t i = 0; i < m->components * m->dimensions; i++) {
        uint32_t metric = i % m->dimensions;
        if (metric <= METRIC_MEMORY && mixture_failed(m, i / m->dimensions) && mixture_means(m)[i] > 1)
            warning_set("the mixture suspects a node whose %s is %.3g, which no node reaches: this metric is a share "
                        "from 0 to 1. Fit the mixture to shares, not to per cent",
                        metric_names[metric], mixture_means(m)[i]);
    }
}

/* What a detector has added to the JSON of its mixture. */
static qrt_status read_decision(struct health_config *c, struct error *e) {
    json_t *root = text_to_json(c->mixture, strlen(c->mixture), 0, NULL);
    const json_t *score = json_object_get(root, "least_score"), *threshold = json_object_get(root, "threshold");
    c->by_score = json_is_number(score);
    c->least_score = json_number_value(score);
    if (threshold) c->probability = json_number_value(threshold);
    json_decref(root);
    if (c->probability > 0 && c->probability <= 1) return QRT_OK;
    return error_set(e, QRT_ERANGE, "a failure probability must be above 0 and at most 1, not %g", c->probability);
}

qrt_status health_mixture(struct health_config *c, const char *json, struct error *e) {
    struct mixture *m;
    snprintf(c->mixture, sizeof c->mixture, "%s", *json ? json : standard);
    qrt_status status = mixture_parse(bytes_text(c->mixture), &m, e);
    if (status) return status;
    if (m->dimensions > METRICS)
        status = error_set(e, QRT_EINVAL,
                           "the mixture has %u dimension(s), and a heartbeat 4 metrics: processor, memory, queue, disk",
                           m->dimensions);
    else if (read_decision(c, e))
        status = e->status;
    else if (!c->by_score && !mixture_can_suspect(m))
        status = error_set(e, QRT_EINVAL, MIXTURE_BLIND);
    if (!status) warn_of_shares(m);
    c->dimensions = m->dimensions;
    mixture_free(&m);
    return status;
}

static struct detector *mixture_new_over(const struct health_config *c, const uint32_t *kept, uint32_t count) {
    struct detector_options options = {0};
    struct detector *d = NULL;
    struct mixture *whole, *part = NULL;
    struct error e;
    if (c->by_score && count < c->dimensions) return NULL;
    if (!count || mixture_parse(bytes_text(c->mixture), &whole, &e)) return NULL;
    option_defaults(&detector_tables[DETECTOR_MIXTURE], &options);
    options.threshold = c->probability;
    options.below = c->by_score;
    options.offset = c->least_score;
    if (!mixture_marginal(whole, kept, count, &part, &e)) detector_new(DETECTOR_MIXTURE, &options, part, &d, &e);
    mixture_free(&part);
    mixture_free(&whole);
    return d;
}

/* Judges by those of the mixture's metrics that are known. */
static void observe_mixture(struct health *h, const struct health_config *c, int64_t time, const struct vitals *s) {
    double sample[METRICS];
    uint32_t kept[METRICS], count = 0;
    unsigned known = 0;
    struct error e;
    for (uint32_t m = 0; m < c->dimensions; m++) {
        if (s->of[m] < 0) continue;
        known |= 1u << m;
        kept[count] = m;
        sample[count++] = (double)s->of[m] / SAMPLE_WHOLE;
    }
    if (known != h->known) {
        detector_free(&h->parts[0]);
        h->parts[0] = mixture_new_over(c, kept, count);
        h->known = known;
    }
    if (h->parts[0]) detector_observe_vector(h->parts[0], time, sample, count, &e);
}

static struct detector *limit_new(const struct limit *l, const struct health_config *c) {
    struct detector_options options = {0};
    struct detector *d;
    struct error e;
    option_defaults(&detector_tables[DETECTOR_THRESHOLD], &options);
    options.alpha = l->alpha;
    options.offset = l->beta;
    options.hysteresis = c->hysteresis * l->beta;
    CHECK(detector_new(DETECTOR_THRESHOLD, &options, NULL, &d, &e) == QRT_OK);
    return d;
}

void health_observe(struct health *h, const struct health_config *c, int64_t time, const struct vitals *s,
                    double load) {
    struct error e;
    if (*c->mixture) {
        observe_mixture(h, c, time, s);
        return;
    }
    for (int m = 0; m < METRICS; m++) {
        const struct limit *l = &c->limits[m];
        if (s->of[m] < 0) detector_free(&h->parts[m]);
        if (s->of[m] < 0 || (l->alpha <= 0 && l->beta <= 0)) continue;
        if (!h->parts[m]) h->parts[m] = limit_new(l, c);
        detector_set_parameter(h->parts[m], load, &e);
        detector_observe(h->parts[m], time, (double)s->of[m] / SAMPLE_WHOLE, &e);
    }
}

bool health_suspected(const struct health *h) {
    for (int m = 0; m < METRICS; m++)
        if (h->parts[m] && h->parts[m]->raised) return true;
    return false;
}

double health_suspicion(const struct health *h) {
    double most = 0;
    for (int m = 0; m < METRICS; m++)
        if (h->parts[m] && h->parts[m]->level > most) most = h->parts[m]->level;
    return most;
}

void health_free(struct health *h) {
    h->known = 0;
    for (int m = 0; m < METRICS; m++) detector_free(&h->parts[m]);
}

void health_clone(struct health *to, const struct health *from) {
    to->known = from->known;
    for (int m = 0; m < METRICS; m++) to->parts[m] = from->parts[m] ? detector_clone(from->parts[m]) : NULL;
}

uint64_t health_fingerprint(const struct health *h, int64_t now) {
    uint64_t f = 0;
    for (int m = 0; m < METRICS; m++) f = hash_fold(f, h->parts[m] ? detector_fingerprint(h->parts[m], now) : 0);
    return f;
}
