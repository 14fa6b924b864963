/* Failures at random: from mean times to failure and to repair to directives whose times the run's seed draws.
 *
 * A distribution is chosen by its mean, since that is what availability depends on: mttf / (mttf + mttr), whatever the
 * shape (the renewal theorem). Times between failures of clusters' nodes are modelled well by a Weibull distribution
 * whose rate falls (a shape below 1), and times to repair by a lognormal one (Schroeder and Gibson 2006). */
#include <jansson.h>
#include <string.h>

#include "base/option.h"
#include "base/real.h"
#include "base/text.h"
#include "fault/plan.h"
#include "fault/time.h"

#define MEAN_MIN_NS 1000000 /* shorter than what a node needs to notice anything */
#define WEIBULL_SHAPE 0.7
#define LOGNORMAL_DEVIATION 1.0
#define ROUNDS 10 /* failure and repair cycles, after which plan_end_random ends them */

enum parts { PARTS_NODES = 0, PARTS_LINKS = 1, PARTS_DISKS = 2 };
static const char *const parts_words[] = {"nodes", "links", "disks"};
static const char *const field_words[] = {"of", "nodes", "mttf", "mttr", "distribution", "repair", "start", "until"};
static const char *const shape_words[] = {"exponential", "fixed", "weibull", "lognormal"};
static const uint8_t shape_kinds[] = {DIST_EXPONENTIAL, DIST_CONSTANT, DIST_WEIBULL, DIST_LOGNORMAL};
#define COUNT(a) (sizeof(a) / sizeof *(a))

/* gamma(1 + x) for x >= 0, by Lanczos's approximation with g = 7 and nine terms. */
static double gamma_1(double x) {
    static const double terms[] = {676.5203681218851,     -1259.1392167224028,  771.32342877765313,
                                   -176.61502916214059,   12.507343278686905,   -0.13857109526572012,
                                   9.9843695780195716e-6, 1.5056327351493116e-7};
    double sum = 0.99999999999980993, t = x + 7.5;
    for (int i = 0; i < 8; i++) sum += terms[i] / (x + i + 1);
    return 2.5066282746310002 * real_exp((x + 0.5) * real_log(t) - t) * sum;
}

static qrt_status read_word(const char *word, const char *what, const char *const *words, size_t count, size_t *out,
                            struct error *e) {
    char list[80] = "";
    for (*out = 0; word && *out < count; ++*out)
        if (!strcmp(word, words[*out])) return QRT_OK;
    for (size_t i = 0, used = 0; i < count; i++)
        used += text_format(list + used, sizeof list - used, "%s%s", i ? ", " : "", words[i]);
    return error_set(e, QRT_ENOTFOUND, "%s must be one of %s%s%.40s%s", what, list, word ? ", not '" : "",
                     word ? word : "", word ? "'" : "");
}

static qrt_status read_mean(json_t *root, const char *name, const char *says, int64_t *ns, struct error *e) {
    const json_t *value = json_object_get(root, name);
    if (!value || !fault_time(value, ns))
        return error_set(e, value ? QRT_ETYPE : QRT_EINVAL,
                         "%s, the mean time %s, must be seconds or text with a unit%s", name, says,
                         value ? "" : ", and is missing");
    if (*ns >= MEAN_MIN_NS && *ns <= FAULT_TIME_MAX_NS) return QRT_OK;
    const char *why = *ns == 0  ? "with a time of 0 there is no availability to measure"
                      : *ns < 0 ? "a time must not be negative"
                                : "a run cannot simulate such a time";
    return error_set(e, QRT_ERANGE, "%s, the mean time %s, is between 1 ms and ten years (315360000 s), not %.6g s: %s",
                     name, says, (double)*ns / 1e9, why);
}

/* The distribution of that mean: a word, or {"weibull": shape}; exponential by default. */
static qrt_status read_shape(const json_t *value, const char *name, int64_t mean, struct distribution *d,
                             struct error *e) {
    const char *word = value ? json_string_value(value) : "exponential";
    size_t index;
    double shape = -1; /* no shape was given */
    if (json_object_size(value) == 1) {
        word = json_object_iter_key(json_object_iter((json_t *)(uintptr_t)value));
        const json_t *given = json_object_get(value, word);
        shape = json_is_number(given) && json_number_value(given) > 0 ? json_number_value(given) : 0;
    }
    qrt_status s = read_word(word, name, shape_words, COUNT(shape_words), &index, e);
    if (s) return s;
    *d = (struct distribution){.kind = shape_kinds[index], .a = mean};
    if (d->kind == DIST_EXPONENTIAL || d->kind == DIST_CONSTANT)
        return shape < 0 ? QRT_OK : error_set(e, QRT_EINVAL, "%s has no shape", shape_words[index]);
    bool weibull = d->kind == DIST_WEIBULL;
    d->shape = shape >= 0 ? shape : weibull ? WEIBULL_SHAPE : LOGNORMAL_DEVIATION;
    double low = weibull ? 0.3 : 0.1, high = weibull ? 10 : 3;
    if (!(d->shape >= low && d->shape <= high))
        return error_set(e, QRT_ERANGE, "the %s of a %s distribution is a number between %.1f and %.0f",
                         weibull ? "shape" : "deviation", shape_words[index], low, high);
    double factor = weibull ? gamma_1(1 / d->shape) : real_exp(d->shape * d->shape / 2);
    d->a = (int64_t)((double)mean / factor + 0.5);
    return QRT_OK;
}

/* How many there are, and of what. */
static qrt_status read_parts(json_t *root, size_t *parts, json_int_t *nodes, struct error *e) {
    const json_t *of = json_object_get(root, "of"), *count = json_object_get(root, "nodes");
    *parts = PARTS_NODES;
    *nodes = count ? json_integer_value(count) : 5;
    if (of && read_word(json_string_value(of), "'of', what fails,", parts_words, COUNT(parts_words), parts, e))
        return e->status;
    if (*nodes < 1 || *nodes > SIM_NODES_MAX)
        return error_set(e, QRT_ERANGE, "random failures need nodes: 'nodes' is a whole number from 1 to %d",
                         SIM_NODES_MAX);
    if (*parts == PARTS_LINKS && *nodes < 2) return error_set(e, QRT_ERANGE, "one node has no links that could fail");
    if (*parts == PARTS_LINKS && *nodes * (*nodes - 1) / 2 > FAULT_DIRECTIVES_MAX)
        return error_set(e, QRT_ERANGE, "%d nodes have more links than the %d directives of a plan: use the fault loss",
                         (int)*nodes, FAULT_DIRECTIVES_MAX);
    return QRT_OK;
}

static qrt_status read_span(json_t *root, struct directive *d, struct error *e) {
    const json_t *start = json_object_get(root, "start"), *until = json_object_get(root, "until");
    d->until = INT64_MAX;
    if ((start && !fault_time(start, &d->at)) || (until && !fault_time(until, &d->until)))
        return error_set(e, QRT_ETYPE, "'start' and 'until' are seconds, or text with a unit");
    if (d->at < 0 || d->at > FAULT_TIME_MAX_NS || (until && (d->until <= d->at || d->until > FAULT_TIME_MAX_NS)))
        return error_set(e, QRT_ERANGE,
                         "'start' and 'until' are between 0 and ten years, and 'start' is the earlier one");
    return QRT_OK;
}

static qrt_status read_all(json_t *root, struct directive *d, size_t *parts, json_int_t *nodes, struct error *e) {
    const char *name;
    const json_t *value, *shape = json_object_get(root, "distribution"), *repair = json_object_get(root, "repair");
    int64_t mttf = 0, mttr = 0;
    size_t known;
    qrt_status s = json_is_object(root) ? QRT_OK : error_set(e, QRT_ETYPE, "random failures must be an object");
    json_object_foreach(root, name, value) {
        for (known = 0; known < COUNT(field_words) && strcmp(name, field_words[known]) != 0;) known++;
        if (!s && known == COUNT(field_words))
            s = error_set(e, QRT_EOPTION, "random failures have no field '%.40s'", name);
    }
    if (!s) s = read_parts(root, parts, nodes, e);
    if (!s) s = read_mean(root, "mttf", "to a failure", &mttf, e);
    if (!s) s = read_mean(root, "mttr", "to repair", &mttr, e);
    if (!s) s = read_shape(shape, "the distribution", mttf, &d->gap, e);
    if (!s) s = read_shape(repair ? repair : shape, "the distribution of repairs", mttr, &d->length, e);
    return s ? s : read_span(root, d, e);
}

qrt_status plan_random(struct plan *p, struct bytes json, struct error *e) {
    struct directive d = {.timing = FAULT_EVERY, .effect = -1};
    json_error_t je;
    size_t parts = 0;
    json_int_t nodes = 0;
    *p = (struct plan){0};
    json_t *root = text_to_json(json.data, json.size, JSON_REJECT_DUPLICATES, &je);
    qrt_status s = root ? read_all(root, &d, &parts, &nodes, e) : error_set(e, QRT_EPARSE, "%s", je.text);
    json_decref(root);
    if (s) return s;
    if (parts == PARTS_LINKS) {
        d.verb = FAULT_LOSS;
        d.both = true;
        d.probability = 1;
        for (d.from = 1; d.from < nodes; d.from++)
            for (d.to = (uint16_t)(d.from + 1); d.to <= nodes; d.to++) plan_add(p, &d);
        return QRT_OK;
    }
    d.verb = FAULT_CRASH;
    d.target = FAULT_NODE;
    d.guarded = parts == PARTS_DISKS;
    d.disk = d.guarded ? QRT_DISK_WIPED : QRT_DISK_UNSYNCED_LOST;
    for (d.node = 1; d.node <= nodes; d.node++) plan_add(p, &d);
    return QRT_OK;
}

void plan_end_random(struct plan *p) {
    for (size_t i = 0; i < p->count; i++) {
        struct directive *d = &p->directives[i];
        if (!d->gap.kind || d->until != INT64_MAX) continue;
        d->until = d->at + ROUNDS * (d->gap.a + d->length.a + d->hold);
        if (d->until > FAULT_TIME_MAX_NS) d->until = FAULT_TIME_MAX_NS;
    }
}
