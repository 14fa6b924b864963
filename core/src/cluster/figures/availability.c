/* A cluster's availability, as shares of time and of operations, and the availability that its nodes' failures
 * predict. */
#include <jansson.h>
#include <string.h>

#include "base/text.h"
#include "cluster/figures/availability.h"
#include "cluster/figures/leaders.h"
#include "cluster/reports/values.h"

#define PREDICTS_FROM 5 /* failures; fewer give no rate that is worth printing */

/* To the millisecond. */
static double seconds_of(int64_t ns) {
    return ns < 0 ? -1 : (double)(ns / 1000000) / 1e3;
}

static json_t *share_value(double share) {
    return share < 0 ? json_null() : json_real(share);
}

static json_t *mean_value(int64_t ns) {
    return ns < 0 ? json_null() : seconds_value(ns);
}

/* Appends a figure, unless it is negative, which means not known. */
static size_t add(char *text, size_t size, size_t at, const char *before, double value, const char *after) {
    return value < 0 ? at : at + text_format(text + at, size - at, "%s%.4g%s", before, value, after);
}

static size_t add_share(char *text, size_t size, size_t at, const char *before, double share, const char *after) {
    return share < 0 ? at
                     : at + text_format(text + at, size - at, "%s%s%s", before, text_percent(share, 4).text, after);
}

/* The share of the run with a leader in every group. A very long run is known only up to its last landmark. */
static double share_led(struct cluster *c) {
    size_t count;
    qrt_event *landmarks = trace_landmarks(cluster_trace(c), &count);
    scoped_array struct leads leads = leads_of(c, landmarks, count);
    int64_t end = count == LANDMARKS_MAX ? landmarks[count - 1].time : cluster_now(c);
    free(landmarks);
    return end > 0 ? 1 - (double)leadership_of(c, &leads, end).without / (double)end : 0;
}

json_t *availability_value(struct cluster *c, char *text, size_t size) {
    const struct protocol *p = c->config.protocol;
    struct uptime_measure m;
    *text = 0;
    if (!c->checkers || c->config.founders || c->config.shards.change || c->remote) return json_null();
    checkers_uptime(c->checkers, cluster_now(c), &m);
    tally_look(&c->tally, cluster_history(c));
    double operations = served_share(&c->tally.all);
    /* Without a quorum rule, available means that there is a leader, or a chain without a gap. */
    bool votes = protocol_votes(p);
    double time = votes ? m.quorum : -1;
    if (cluster_has_leaders(c)) time = protocol_overseers(p) ? m.chained : share_led(c);
    double fail_over = !votes ? -1 : m.quorum > time ? m.quorum - time : 0;
    bool by_order = runtime_witnesses(&c->config) || (m.outlasts_elections && cluster_has_leaders(c));
    double predicted = votes && !by_order ? m.predicted : -1;
    size_t at = 0;
    if (m.failures && (votes || time > 0)) { /* nodes that never had a leader may need none */
        char what[60];
        const char *quorum = strcmp(c->config.options.quorum, "majority") ? "quorum" : "majority";
        text_format(what, sizeof what, "%sa %s%s was up ", c->config.shards.count ? "in every shard " : "",
                    votes                   ? quorum
                    : protocol_overseers(p) ? "whole chain"
                                            : "leader",
                    votes && cluster_has_leaders(c) ? " with a leader" : "");
        at = add_share(text, size, 0, what, time, " of the time");
        if (fail_over > 0) at = add_share(text, size, at, "; elections took ", fail_over, "");
        at = add_share(text, size, at, "; ", operations, " of operations succeeded");
        text_format(what, sizeof what, "\nif nodes failed independently, a %s would be up ", quorum);
        at = add_share(text, size, at, what, m.failures < PREDICTS_FROM ? -1 : predicted,
                       " of the time, by their uptime in this run");
    }
    if (at || m.detect >= 0) {
        if (at && m.detect >= 0) at += text_format(text + at, size - at, "\n");
        at = add(text, size, at, "mean time to detect a failure: ", seconds_of(m.detect), " s");
        add(text, size, at, m.detect < 0 ? "\nmean time to repair: " : "; to repair it: ", seconds_of(m.mttr), " s");
    }
    return json_pack("{s:o, s:o, s:o, s:o, s:I, s:o, s:o, s:o, s:o}", "time", share_value(time), "operations",
                     share_value(operations), "fail_over", share_value(fail_over), "predicted", share_value(predicted),
                     "failures", (json_int_t)m.failures, "mttf", mean_value(m.mttf), "mttr", mean_value(m.mttr),
                     "detect", mean_value(m.detect), "text", words_value(text));
}
