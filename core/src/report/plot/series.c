/* Throughput and latency over time. As in Jepsen's plots, an operation counts for the throughput when it ends, and its
 * latency stands at the time when it began. Operations that are still under way are left out.
 *
 * The points of latency are thinned on a grid that is about as fine as their dots: each cell keeps its first operation
 * of each outcome. The percentiles are exact. */
#include <stdlib.h>

#include "base/json.h"
#include "base/percentile.h"
#include "base/real.h"
#include "report/look.h"
#include "report/plot/plot.h"

enum { STEPS_MIN = 20, STEPS_MAX = 150, PER_STEP = 25, COLUMNS = PLOT_PIXELS / 2, ROWS = 100 };
enum { PERCENTILE_MIN = 5 }; /* a step with fewer successes has no percentiles */

static const char *const ending_colours[ENDING_PENDING] = {[ENDING_OK] = "hue1",      [ENDING_ABORTED] = "hue4",
                                                           [ENDING_REFUSED] = "hue5", [ENDING_TIMED_OUT] = "hue6",
                                                           [ENDING_FAILED] = "bad",   [ENDING_UNKNOWN] = "lead"};

/* Without times, the parsers use positions as times, or leave the times out. */
bool series_untimed(const struct history *h) {
    bool positions = h->count > 0;
    for (size_t i = 0; i < h->count; i++) {
        const struct history_operation *op = &h->operations[i];
        if (op->return_order == UINT64_MAX) {
            positions = positions && (uint64_t)op->invoke_ns == op->invoke_order;
            continue;
        }
        if (op->return_ns == INT64_MAX) return true;
        positions = positions && (uint64_t)op->return_ns == op->return_order;
    }
    return positions;
}

static int64_t saturated(__int128 time) {
    return time > INT64_MAX ? INT64_MAX : time < INT64_MIN ? INT64_MIN : (int64_t)time;
}

struct span series_span(const struct history_operation *op, bool untimed) {
    int64_t invoked = untimed ? (int64_t)op->invoke_order : op->invoke_ns;
    int64_t end = untimed ? (int64_t)op->return_order : op->return_ns;
    if (op->return_order == UINT64_MAX) end = saturated((__int128)invoked + op->waited_ns);
    return (struct span){saturated((__int128)invoked - op->late_ns), end};
}

static int64_t latency_of(struct span s) {
    return saturated((__int128)s.end - s.start);
}

/* Which of `count` equal parts of the axis has that time; -1: the time is not shown. */
static int part_of(const struct axis *a, int64_t time, int count) {
    double place = axis_place(a, time);
    if (place < a->from || place > a->to) return -1;
    int part = (int)((place - a->from) / (a->to - a->from) * count);
    return part < count ? part : count - 1;
}

struct survey { /* of the operations that begin in the part that is shown */
    size_t count;
    int64_t least, most; /* latencies above 0; most 0: there is no such latency */
};

static struct survey survey_of(const struct history *h, const struct axis *a) {
    struct survey s = {.least = INT64_MAX};
    for (size_t i = 0; i < h->count; i++) {
        struct span span = series_span(&h->operations[i], a->untimed);
        int64_t latency = latency_of(span);
        if (h->operations[i].outcome == HISTORY_PENDING || part_of(a, span.start, 1) < 0) continue;
        s.count++;
        if (latency > 0 && latency < s.least) s.least = latency;
        if (latency > s.most) s.most = latency;
    }
    return s;
}

/* Whether it certainly has no effect, for any reason. */
static bool has_failed(const struct history_operation *op) {
    struct endings one = {0};
    endings_add(&one, op);
    return endings_failed(&one);
}

/* A line of no failures would hide that of no successes, so only a `whole` series has all its zeros. */
static json_t *rates_value(const size_t *counts, int steps, double step, bool whole) {
    json_t *rates = json_array();
    for (int i = 0; i < steps; i++) {
        bool shown = whole || counts[i] || (i && counts[i - 1]) || (i + 1 < steps && counts[i + 1]);
        json_array_append_new(rates, shown ? json_real((double)counts[i] / step) : json_null());
    }
    return rates;
}

static void throughput_add(json_t *plot, const struct history *h, const struct axis *a, int steps) {
    size_t counts[ENDINGS][STEPS_MAX] = {{0}}, totals[ENDINGS] = {0}, failed[STEPS_MAX] = {0};
    double step = (a->to - a->from) / steps;
    json_t *times = json_array(), *series = json_object(), *colours = json_object();
    for (size_t i = 0; i < h->count; i++) {
        const struct history_operation *op = &h->operations[i];
        int part = part_of(a, series_span(op, a->untimed).end, steps);
        if (part < 0) continue;
        counts[ending_of(op)][part]++;
        totals[ending_of(op)]++;
        failed[part] += has_failed(op);
    }
    for (size_t i = 0; i < h->unsent.count; i++) {
        int part = part_of(a, h->unsent.at[i].time_ns, steps);
        if (part < 0) continue;
        counts[ENDING_TIMED_OUT][part]++;
        totals[ENDING_TIMED_OUT]++;
        failed[part]++;
    }
    for (int i = 0; i < steps; i++) json_array_append_new(times, json_real(a->from + (i + 0.5) * step));
    for (int o = ENDING_OK; o < ENDING_PENDING; o++) {
        json_object_set_new(colours, ending_names[o], json_string(look_colour(ending_colours[o])));
        if (!totals[o] && (o != ENDING_OK || !h->count)) continue;
        json_object_set_new(series, ending_names[o], rates_value(counts[o], steps, step, o == ENDING_OK));
    }
    json_object_set_new(plot, "times", times);
    json_object_set_new(plot, "throughput", series);
    json_object_set_new(plot, "colours", colours);
    json_object_set_new(plot, "all_failed", rates_value(failed, steps, step, false));
}

/* The axis is logarithmic, so a latency of 0 is drawn at its lower end. */
static json_t *points_value(const struct history *h, const struct axis *a, double low, double high) {
    bool (*taken)[COLUMNS][ROWS] = mem_zero(ENDINGS, sizeof *taken);
    double base = real_log(low), rows = ROWS / (real_log(high) - base);
    json_t *all = json_object();
    for (size_t i = 0; i < h->count; i++) {
        const struct history_operation *op = &h->operations[i];
        struct span span = series_span(op, a->untimed);
        int column = part_of(a, span.start, COLUMNS);
        if (column < 0 || (op->return_order == UINT64_MAX && !op->waited_ns)) continue;
        double latency = axis_length(a, (double)latency_of(span));
        if (latency < low) latency = low;
        int row = (int)((real_log(latency) - base) * rows);
        bool *cell = &taken[ending_of(op)][column][row < ROWS ? row : ROWS - 1];
        if (*cell) continue;
        *cell = true;
        const char *name = ending_names[ending_of(op)];
        if (!json_object_get(all, name)) json_object_set_new(all, name, json_pack("{s:[], s:[]}", "time", "latency"));
        json_t *points = json_object_get(all, name);
        json_array_append_new(json_object_get(points, "time"), json_real(axis_place(a, span.start)));
        json_array_append_new(json_object_get(points, "latency"), json_real(latency));
    }
    free(taken);
    return all;
}

static json_t *percentile_value(const int64_t *sorted, size_t count, double share, const struct axis *a) {
    int64_t latency = count ? times_percentile(sorted, count, share) : 0;
    return latency > 0 ? json_real(axis_length(a, (double)latency)) : json_null();
}

static int step_of(const struct history_operation *op, const struct axis *a, int steps) {
    return ending_of(op) == ENDING_OK && !op->watches ? part_of(a, series_span(op, a->untimed).start, steps) : -1;
}

/* Of the successes. A counting sort puts their latencies in the order of the steps. */
static json_t *percentiles_value(const struct history *h, const struct axis *a, int steps) {
    size_t next[STEPS_MAX + 2] = {0};
    int64_t *latencies = mem_alloc(h->count * sizeof *latencies);
    json_t *medians = json_array(), *tails = json_array();
    for (size_t i = 0; i < h->count; i++) {
        int step = step_of(&h->operations[i], a, steps);
        if (step >= 0) next[step + 1]++;
    }
    for (int i = 0; i < steps; i++) next[i + 1] += next[i];
    for (size_t i = 0; i < h->count; i++) {
        int step = step_of(&h->operations[i], a, steps);
        if (step >= 0) latencies[next[step]++] = latency_of(series_span(&h->operations[i], a->untimed));
    }
    for (int i = 0; i < steps; i++) {
        size_t first = i ? next[i - 1] : 0, count = next[i] - first;
        if (count < PERCENTILE_MIN) count = 0;
        times_sort(latencies + first, count);
        json_array_append_new(medians, percentile_value(latencies + first, count, 0.5, a));
        json_array_append_new(tails, percentile_value(latencies + first, count, 0.99, a));
    }
    free(latencies);
    return json_pack("{s:o, s:o}", "p50", medians, "p99", tails);
}

/* Powers of ten, with 2 and 5 between them on a short axis. The labels are in the axis' own unit. */
static json_t *scale_value(double low, double high, double factor) {
    json_t *ticks = json_array();
    double ratio = high / low;
    for (int exponent = -7; exponent < 20; exponent++)
        for (int digit = 1; digit <= (ratio < 300 ? 5 : 1); digit += digit == 2 ? 3 : 1) {
            char label[32];
            double tick = digit * real_pow(10, exponent);
            if (tick < low * factor || tick > high * factor || (ratio > 1e10 && exponent % 3)) continue;
            text_format(label, sizeof label, "%.*f", exponent < 0 ? -exponent : 0, tick);
            json_array_append_new(ticks, json_pack("[f, s]", tick, label));
        }
    return json_pack("{s:f, s:f, s:f, s:o}", "factor", factor, "low", low * factor, "high", high * factor, "ticks",
                     ticks);
}

void series_add(json_t *plot, const struct history *h, const struct axis *a) {
    struct survey s = survey_of(h, a);
    size_t wanted = s.count / PER_STEP;
    int steps = wanted < STEPS_MIN ? STEPS_MIN : wanted > STEPS_MAX ? STEPS_MAX : (int)wanted;
    double usual = a->untimed ? 1 : 1e-3;
    double low = (s.most ? axis_length(a, (double)s.least) : usual) / 1.6;
    double high = (s.most ? axis_length(a, (double)s.most) : usual) * 1.6;
    throughput_add(plot, h, a, steps);
    json_object_set_new(plot, "latency", points_value(h, a, low, high));
    json_object_set_new(plot, "percentiles", percentiles_value(h, a, steps));
    json_object_set_new(plot, "scale", scale_value(low, high, a->untimed ? 1 : 1e3));
}

/* ---- the summary of a history ---- */

static json_t *function_value(const struct history *h, const struct axis *a, uint8_t function, int64_t *latencies) {
    struct endings n = {0};
    for (size_t i = 0; i < h->count; i++) {
        const struct history_operation *op = &h->operations[i];
        if (op->function != function) continue;
        if (ending_of(op) == ENDING_OK) latencies[n.of[ENDING_OK]] = latency_of(series_span(op, a->untimed));
        endings_add(&n, op);
    }
    if (!endings_all(&n)) return NULL;
    size_t timed = a->untimed ? 0 : n.of[ENDING_OK];
    times_sort(latencies, timed);
    json_t *row = json_pack(
        "{s:s, s:o, s:o, s:o}", "f", history_function_name(function), "p50", percentile_value(latencies, timed, 0.5, a),
        "p99", percentile_value(latencies, timed, 0.99, a), "max", percentile_value(latencies, timed, 1, a));
    endings_put(row, &n);
    return row;
}

json_t *plot_summary(const struct history *h) {
    struct axis a = {.untimed = series_untimed(h)};
    struct span all = {INT64_MAX, INT64_MIN};
    scoped_array struct intervals faults = {};
    int64_t *numbers = mem_alloc(h->count * sizeof *numbers);
    json_int_t clients = 0;
    json_t *functions = json_array();
    for (size_t i = 0; i < h->count; i++) {
        struct span span = series_span(&h->operations[i], a.untimed);
        if (span.start < all.start) all.start = span.start;
        if (span.end > all.end) all.end = span.end;
        numbers[i] = h->operations[i].process;
    }
    times_sort(numbers, h->count);
    for (size_t i = 0; i < h->count; i++) clients += !i || numbers[i] != numbers[i - 1];
    for (uint8_t function = 1; history_function_name(function); function++) {
        json_t *row = function_value(h, &a, function, numbers);
        if (row) json_array_append_new(functions, row);
    }
    faults_of_nemesis(h, &faults);
    free(numbers);
    return json_pack("{s:I, s:I, s:I, s:o, s:I, s:o}", "operations", (json_int_t)h->count, "dropped",
                     (json_int_t)h->dropped.count, "clients", clients, "seconds",
                     h->count && !a.untimed ? json_real((double)latency_of(all) / 1e9) : json_null(), "faults",
                     (json_int_t)faults.count, "functions", functions);
}
