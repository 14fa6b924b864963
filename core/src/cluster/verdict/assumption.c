#include "cluster/verdict/assumption.h"

#include <string.h>

#include "base/text.h"
#include "fault/verbs.h"
#include "runtime/runtime.h"

static const char *crash_breaks(const struct directive *d, const struct fault_model *m) {
    bool returns = d->hold > 0 || d->length.kind || d->timing == FAULT_DURING;
    if (disk_forgets(d->disk) && !m->crash_wipes) return "no disk is wiped";
    if (disk_forgets(d->disk) && !d->guarded) return "at most a minority has wiped disks and has not yet caught up";
    bool loses = d->disk == QRT_DISK_UNSYNCED_LOST || d->disk == QRT_DISK_LOST;
    if (loses && !m->loses_unsynced) return "a crash loses nothing that was written";
    return returns && !m->crash_recovers ? "a node that crashed stays down" : NULL;
}

static const char *skew_breaks(const struct directive *d, const struct fault_model *m) {
    bool only_drifts = m->states_drift && d->drift_ppm != 0 && !d->offset_ns;
    if (!m->tolerates_skew && !only_drifts) return "clocks agree";
    bool drifts = d->drift_ppm > m->drift_ppm || d->drift_ppm < -m->drift_ppm;
    if (drifts && m->states_drift) return "no clock drifts more than the `drift` of its fault model";
    return drifts && m->drift_ppm > 0 ? "where leases are used, clock rates differ by at most one percent" : NULL;
}

bool directive_stops_spared(const struct directive *d, const struct fault_model *m) {
    return d->target == FAULT_NODE && model_spares(m, d->node) && (verb_of(d->verb)->stops || fault_strains(d->verb));
}

const char *directive_breaks(const struct directive *d, const struct fault_model *m) {
    static const char bounded[] = "messages and steps take no longer than a known bound";
    unsigned assumes = verb_of(d->verb)->assumes;
    bool late_copy =
        assumes & ASSUMES_NO_DUPLICATE && (d->delay.a || d->delay.b || *d->release); /* after later messages */
    if (assumes & ASSUMES_SAFE_CRASH) return crash_breaks(d, m);
    if (assumes & ASSUMES_NO_RESTART && !m->crash_recovers) return "a node that crashed stays down";
    if (assumes & ASSUMES_NO_PAUSE && !m->tolerates_pause) return m->synchrony ? bounded : "no node stops for a while";
    if (assumes & ASSUMES_NO_PARTITION && !m->tolerates_partition) return "every node reaches every other";
    if (assumes & ASSUMES_NO_LOSS && !m->tolerates_loss) return "no message is lost";
    if (assumes & ASSUMES_NO_DUPLICATE && !m->tolerates_duplicates) return "no message comes twice";
    if ((assumes & ASSUMES_NO_REORDER || late_copy) && !m->tolerates_reorder) return "links are first-in first-out";
    if (assumes & ASSUMES_NO_CORRUPTION && !m->tolerates_corruption) return "no message is damaged";
    if (assumes & ASSUMES_NO_LIE && !strcmp(m->liars, "0")) return "no node is Byzantine";
    if (assumes & ASSUMES_SYNCHRONY && m->synchrony) return bounded;
    if (d->verb == FAULT_SLOW && !d->slows_disk && !m->tolerates_pause && !m->late_timers) return "timers fire on time";
    return assumes & ASSUMES_NO_SKEW ? skew_breaks(d, m) : NULL;
}

/* A built-in protocol with "0" only needs all nodes for its progress. */
static bool rules_out_crashes(const struct protocol *p) {
    return p->user && model_rules_out_crashes(p->model);
}

/* among: enum verb_assumes; only verbs that can break one of these count, and crashes that are ruled out. */
static struct broken_assumption first_broken(const struct plan *plan, const struct runtime_config *c, unsigned among) {
    struct broken_assumption first = {0};
    for (size_t i = 0; i < plan->directives.count; i++) {
        const struct directive *d = &plan->directives.at[i];
        bool witness = d->target == FAULT_NODE && runtime_is_witness(c, d->node);
        if (witness && d->verb == FAULT_CRASH && d->disk == QRT_DISK_WIPED) continue;
        const char *assumes = verb_of(d->verb)->assumes & among ? directive_breaks(d, c->protocol->model) : NULL;
        if (verb_of(d->verb)->assumes & ASSUMES_SAFE_CRASH && rules_out_crashes(c->protocol))
            assumes = "no node crashes";
        if (directive_stops_spared(d, c->protocol->model)) assumes = "the nodes in `never_fail` keep running";
        if (!assumes || (first.assumes && first.at <= d->at)) continue;
        first = (struct broken_assumption){assumes, d->verb, d->at};
    }
    return first;
}

struct broken_assumption assumption_broken(const struct plan *plan, const struct runtime_config *c) {
    return first_broken(plan, c, ~0u);
}

struct broken_assumption assumption_broken_links(const struct plan *plan, const struct runtime_config *c) {
    return first_broken(plan, c,
                        ASSUMES_NO_PARTITION | ASSUMES_NO_LOSS | ASSUMES_NO_REORDER | ASSUMES_NO_DUPLICATE |
                            ASSUMES_NO_CORRUPTION | (c->protocol->model->states_drift ? ASSUMES_NO_SKEW : 0));
}

static bool skip_word(const char **at, const char *word) {
    if (!text_begins_caseless(*at, word) || strcspn(*at, " ,") != strlen(word)) return false;
    *at += strlen(word);
    *at += strspn(*at, " ,");
    return true;
}

qrt_status assumption_links(const char *words, struct fault_model *m, struct error *e) {
    const char *at = words ? words : "";
    bool fifo = skip_word(&at, "fifo"), reliable = skip_word(&at, "reliable");
    fifo = fifo || skip_word(&at, "fifo");
    if (!(fifo || reliable || skip_word(&at, "any")) || *at)
        return error_set(e, words ? QRT_EOPTION : QRT_ETYPE,
                         "links is one of the texts \"fifo\", \"reliable\", \"reliable fifo\" and \"any\"%s%.40s%s",
                         words ? ", not '" : "", words ? words : "", words ? "'" : "");
    m->tolerates_reorder = !fifo;
    m->tolerates_loss = m->tolerates_duplicates = m->tolerates_corruption = m->tolerates_partition = !reliable;
    return QRT_OK;
}
