/* A cluster's availability, as shares of time and of operations, and the availability that its nodes' failures
 * predict. */
#include <jansson.h>
#include <string.h>

#include "cluster/figures/availability.h"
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
    double time = !votes ? m.led : cluster_has_leaders(c) ? m.served : m.quorum;
    if (!votes && !cluster_has_leaders(c)) time = -1;
    double fail_over = votes ? m.quorum - time : -1, predicted = votes ? m.predicted : -1;
    size_t at = 0;
    if (m.failures && (votes || time > 0)) { /* nodes that never had a leader may need none */
        char what[60];
        const char *quorum = strcmp(c->config.options.quorum, "majority") ? "quorum" : "majority";
        text_format(what, sizeof what, "%sa %s%s was up ", c->config.shards.count ? "in every shard " : "",
                    votes                   ? quorum
                    : protocol_overseers(p) ? "whole chain"
                                            : "leader",
                    votes && cluster_has_leaders(c) ? " with a leader" : "");
        at = add(text, size, 0, what, 100 * time, " % of the time");
        if (fail_over > 0) at = add(text, size, at, "; elections took ", 100 * fail_over, " %");
        at = add(text, size, at, "; ", 100 * operations, " % of operations succeeded");
        double shown = m.failures < PREDICTS_FROM ? -1 : 100 * predicted;
        at = add(text, size, at, "\npredicted availability, if nodes failed independently: ", shown,
                 " %, from their uptime in this run");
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
