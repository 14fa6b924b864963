/* See words.h. */
#include "report/text/words.h"

#include <string.h>

#include "base/text.h"
#include "check/evidence.h"
#include "quorate.h"

const char *verdict_at(const json_t *property) {
    const char *verdict = text_at(property, "verdict");
    if (!has(property, "evidence")) return verdict; /* a result that an earlier release has saved */
    return evidence_verdict(verdict, (uint64_t)whole_at(property, "judged"), has(property, "measured"));
}

struct words seconds_words(double seconds) {
    struct words w;
    double size = seconds < 0 ? -seconds : seconds;
    if (size == 0 || size >= 1)
        text_format(w.text, sizeof w.text, "%.6g s", seconds);
    else if (size >= 1e-3)
        text_format(w.text, sizeof w.text, "%.4g ms", seconds * 1e3);
    else
        text_format(w.text, sizeof w.text, "%.4g us", seconds * 1e6);
    return w;
}

struct words rate_words(double rate) {
    struct words w;
    text_format(w.text, sizeof w.text, rate < 100 ? "%.3g" : "%.0f", rate);
    return w;
}

struct words node_words(long long node) {
    struct words w = {""};
    if (node > QRT_CLIENT)
        text_format(w.text, sizeof w.text, "client %lld", node - QRT_CLIENT);
    else if (node)
        text_format(w.text, sizeof w.text, "n%lld", node);
    return w;
}

struct long_words endings_words(const json_t *counts) {
    static const char *const reasons[] = {"aborted", "refused", "timed out"};
    long long doubtful = whole_at(counts, "doubtful");
    long long failed[] = {whole_at(counts, "aborted"), whole_at(counts, "refused") - doubtful,
                          whole_at(counts, "timed_out")};
    struct long_words p;
    bool any = false;
    size_t at = text_format(p.text, sizeof p.text, "%lld ok", whole_at(counts, "ok"));
    if (json_is_integer(json_object_get(counts, "chosen")))
        at += text_format(p.text + at, sizeof p.text - at, " (%lld chosen, %lld lost to another value)",
                          whole_at(counts, "chosen"), whole_at(counts, "ok") - whole_at(counts, "chosen"));
    at += text_format(p.text + at, sizeof p.text - at, ", %lld failed", whole_at(counts, "failed"));
    for (size_t i = 0; i < sizeof reasons / sizeof *reasons; i++) {
        long long count = failed[i];
        if (count)
            at += text_format(p.text + at, sizeof p.text - at, "%s%lld %s", any ? ", " : " (", count, reasons[i]);
        any = any || count;
    }
    at += text_format(p.text + at, sizeof p.text - at, "%s, %lld unknown", any ? ")" : "", whole_at(counts, "unknown"));
    if (doubtful) at += text_format(p.text + at, sizeof p.text - at, " (%lld refused)", doubtful);
    if (has(counts, "pending"))
        text_format(p.text + at, sizeof p.text - at, ", %lld pending", whole_at(counts, "pending"));
    return p;
}

static double three_digits(double x) {
    char text[32];
    text_format(text, sizeof text, "%.3g", x);
    return text_real(text, NULL);
}

struct words cell_real(double x) {
    struct words w;
    x = three_digits(x);
    text_format(w.text, sizeof w.text, x > -1e15 && x < 1e15 ? "%.15g" : "%.3g", x);
    return w;
}

struct words cell_seconds(double seconds) {
    struct words w;
    double size = three_digits(seconds < 0 ? -seconds : seconds);
    int unit = size == 0 || size >= 1 ? 0 : size >= 1e-3 ? 1 : 2;
    text_format(w.text, sizeof w.text, "%s %s", cell_real(seconds * (double[]){1, 1e3, 1e6}[unit]).text,
                (const char *[]){"s", "ms", "us"}[unit]);
    return w;
}

struct words cell_share(double share) {
    struct words w;
    text_format(w.text, sizeof w.text, "%s", text_percent(share, 3).text);
    return w;
}

const char *figure_unit(const char *name) {
    if (strchr(name, '.')) name = strchr(name, '.') + 1; /* "put.p99" */
    if (*name && text_lists("leaderless first_leader p50 p99 p999 max unavailable stable_p50 stable_max timeout_wait "
                            "failover_time detection_time",
                            name))
        return "s";
    return !strcmp(name, "availability") ? "share" : !strcmp(name, "goodput") ? "ops/s" : "";
}

struct words figure_words(const char *name, const json_t *value) {
    struct words w = {""};
    if (json_is_string(value))
        text_format(w.text, sizeof w.text, "%s", json_string_value(value));
    else if (json_is_number(value) && !strcmp(figure_unit(name), "s"))
        w = cell_seconds(json_number_value(value));
    else if (json_is_number(value) && !strcmp(figure_unit(name), "share"))
        w = cell_share(json_number_value(value));
    else if (json_is_integer(value))
        text_format(w.text, sizeof w.text, "%lld", json_integer_value(value));
    else if (json_is_real(value))
        w = cell_real(json_real_value(value));
    return w;
}

bool any_has(const json_t *rows, const char *name) {
    for (size_t i = 0; i < json_array_size(rows); i++)
        if (has(json_array_get(rows, i), name)) return true;
    return false;
}

struct words period_words(const json_t *row) {
    const json_t *own = json_array_get(json_object_get(row, "period"), 1);
    return figure_words("", own ? own : json_object_get(row, "term"));
}

const char *period_name(const json_t *rows) {
    const json_t *own = json_array_get(json_object_get(json_array_get(rows, 0), "period"), 0);
    return own ? text_of(own) : "term";
}
