#include "cluster/assumption.h"

#include <string.h>

#include "base/text.h"

static const char *crash_breaks(const struct directive *d, const struct fault_model *m) {
    bool returns = d->hold > 0 || d->length.kind || d->timing == FAULT_DURING;
    if (disk_forgets(d->disk) && !m->crash_wipes) return "no disk is lost";
    if (disk_forgets(d->disk) && !d->guarded) return "at most a minority has lost its disks and not yet caught up";
    bool loses = d->disk == QRT_DISK_UNSYNCED_LOST || d->disk == QRT_DISK_LOST;
    if (loses && !m->loses_unsynced) return "a crash loses nothing that was written";
    return returns && !m->crash_recovers ? "a node that crashed stays down" : NULL;
}

static const char *skew_breaks(const struct directive *d, const struct fault_model *m) {
    if (!m->tolerates_skew) return "clocks agree";
    bool drifts = d->drift_ppm > m->drift_ppm || d->drift_ppm < -m->drift_ppm;
    return drifts && m->drift_ppm > 0 ? "where leases are used, clock rates differ by at most one percent" : NULL;
}

/* A copy that is late comes after later messages. */
static const char *duplicate_breaks(const struct directive *d, const struct fault_model *m) {
    if (!m->tolerates_duplicates) return "no message comes twice";
    return !m->tolerates_reorder && (d->delay.a || d->delay.b) ? "links are first-in first-out" : NULL;
}

const char *directive_breaks(const struct directive *d, const struct fault_model *m) {
    static const char bounded[] = "messages and steps take no longer than a known bound";
    switch ((enum fault_verb)d->verb) {
    case FAULT_CRASH: return crash_breaks(d, m);
    case FAULT_RESTART: return m->crash_recovers ? NULL : "a node that crashed stays down";
    case FAULT_LEAK:
    case FAULT_WEAR: return crash_breaks(d, m);
    case FAULT_HOG:
    case FAULT_PAUSE: return m->tolerates_pause ? NULL : m->synchrony ? bounded : "no node stops for a while";
    case FAULT_CUT:
    case FAULT_PARTITION: return m->tolerates_partition ? NULL : "every node reaches every other";
    case FAULT_LOSE:
    case FAULT_LOSS: return m->tolerates_loss ? NULL : "no message is lost";
    case FAULT_POSTPONE:
        if (!m->tolerates_reorder) return "links are first-in first-out";
        return m->synchrony ? bounded : NULL;
    case FAULT_DELAY:
    case FAULT_BANDWIDTH:
    case FAULT_SLOW: return m->synchrony ? bounded : NULL;
    case FAULT_REORDER: return m->tolerates_reorder ? NULL : "links are first-in first-out";
    case FAULT_DUPLICATE: return duplicate_breaks(d, m);
    case FAULT_CORRUPT: return m->tolerates_corruption ? NULL : "no message is damaged";
    case FAULT_SKEW: return skew_breaks(d, m);
    case FAULT_LIE: return strcmp(m->liars, "0") ? NULL : "no node is Byzantine";
    case FAULT_HOLD: return m->synchrony ? bounded : NULL;
    case FAULT_DELIVER:
    case FAULT_EXPIRE:
    case FAULT_PROPOSE:
    case FAULT_RESUME:
    case FAULT_FILL: /* a node with a full disk refuses, or stops when its reserve is used up too */
    case FAULT_FREE:
    case FAULT_TRANSFER:
    case FAULT_ADD:
    case FAULT_PROMOTE:
    case FAULT_REMOVE:
    case FAULT_RELIEVE:
    case FAULT_CHECKPOINT:
    case FAULT_MOVE:
    case FAULT_CANCEL:
    case FAULT_RECONNECT:
    case FAULT_HEAL: return NULL;
    }
    return NULL;
}

static struct broken_assumption first_broken(const struct plan *plan, const struct fault_model *model, uint64_t verbs) {
    struct broken_assumption first = {0};
    for (size_t i = 0; i < plan->count; i++) {
        const struct directive *d = &plan->directives[i];
        const char *assumes = verbs >> d->verb & 1 ? directive_breaks(d, model) : NULL;
        if (!assumes || (first.assumes && first.at <= d->at)) continue;
        first = (struct broken_assumption){assumes, d->verb, d->at};
    }
    return first;
}

struct broken_assumption assumption_broken(const struct plan *plan, const struct fault_model *model) {
    return first_broken(plan, model, UINT64_MAX);
}

struct broken_assumption assumption_broken_links(const struct plan *plan, const struct fault_model *model) {
    return first_broken(plan, model,
                        1u << FAULT_PARTITION | 1u << FAULT_CUT | 1u << FAULT_LOSS | 1u << FAULT_LOSE |
                            1u << FAULT_REORDER | 1u << FAULT_POSTPONE | 1u << FAULT_DUPLICATE | 1u << FAULT_CORRUPT);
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
