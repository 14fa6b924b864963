/* See sweep_caveats.h. */
#include "tools/sweep/sweep_caveats.h"

#include <string.h>

#include "base/text.h"
#include "user/impure.h"

static bool shows(const struct column *columns, size_t count, enum measure first, enum measure last) {
    for (size_t i = 0; i < count; i++)
        if (columns[i].measure >= first && columns[i].measure <= last) return true;
    return false;
}

static void find_raised(struct cluster *c, struct caveat *found) {
    struct runtime_counts counts;
    c->class->counts(c->runtime, &counts);
    if (!counts.raised) return;
    found->weight = 1;
    text_format(found->text, sizeof found->text, "an error in your code crashed a node: %.*s",
                (int)strcspn(counts.why_raised, "\n"), counts.why_raised);
}

static void find_failures(double ok, struct caveat *found) {
    if (ok < 0 || 1 - ok < NOTABLE) return;
    found->weight = 1 - ok;
    text_format(found->text, sizeof found->text, "up to %s of operations did not succeed, and latencies omit them",
                text_percent(found->weight, 3).text);
}

static void find_backlog(struct cluster *c, struct caveat *found) {
    found->weight = measure_backlog(cluster_history(c));
    text_format(found->text, sizeof found->text,
                "up to %s of requests were still waiting for a client, and are not counted",
                text_percent(found->weight, 3).text);
}

static void find_cut_short(struct cluster *c, struct caveat *found) {
    int64_t lasted = cluster_now(c) - load_window(cluster_history(c), cluster_now(c)).from;
    if (c->workload.duration_ns <= lasted) return;
    found->weight = (double)c->workload.duration_ns / 1e9;
    text_format(found->text, sizeof found->text,
                "the run ends after %.4g s, but the workload's duration is %.4g s: give more time",
                (double)lasted / 1e9, found->weight);
}

static void find_absent(const struct history *h, uint8_t function, struct caveat *found) {
    bool occurs[HISTORY_LAST + 1] = {0};
    for (size_t i = 0; i < h->count && !occurs[function]; i++) occurs[h->operations[i].function] = true;
    if (!h->count || occurs[function]) return;
    found->weight = (double)h->count;
    size_t at = text_format(found->text, sizeof found->text, "a run had no operation '%s', only",
                            history_function_name(function));
    for (uint8_t f = 1, named = 0; f <= HISTORY_LAST; f++)
        if (occurs[f])
            at += text_format(found->text + at, sizeof found->text - at, "%s %s", named++ ? "," : "",
                              history_function_name(f));
}

static void find_undecided(struct cluster *c, struct caveat *found) {
    VERDICTS_EACH(p, &c->judged.verdicts) {
        if (p->verdict != VERDICT_UNKNOWN || p->judge != BY_HISTORY) continue;
        found->weight = 1;
        text_format(found->text, sizeof found->text, "%s could not be checked: %.150s", p->name, p->text);
    }
}

static void find_impure(const struct cluster *c, struct caveat *found) {
    _Static_assert(sizeof found->text >= IMPURE_CAPTION_MAX, "the caption fits");
    impure_caption(protocol_impure(c->config.protocol), found->text);
    found->weight = *found->text != 0;
}

void caveats_find(struct cluster *c, double served, const struct column *columns, size_t count,
                  struct caveat found[CAVEATS]) {
    memset(found, 0, CAVEATS * sizeof *found);
    find_raised(c, &found[CAVEAT_RAISED]);
    find_impure(c, &found[CAVEAT_IMPURE]);
    find_undecided(c, &found[CAVEAT_UNDECIDED]);
    find_cut_short(c, &found[CAVEAT_CUT_SHORT]);
    for (size_t i = 0; i < count; i++)
        if (columns[i].function) find_absent(cluster_history(c), columns[i].function, &found[CAVEAT_ABSENT]);
    if (shows(columns, count, MEASURE_P50, MEASURE_MAX)) find_failures(served, &found[CAVEAT_FAILURES]);
    bool counts = shows(columns, count, MEASURE_OF_CLIENTS, MEASURE_PENDING) ||
                  shows(columns, count, MEASURE_P50, MEASURE_MAX) ||
                  shows(columns, count, MEASURE_GOODPUT, MEASURE_GOODPUT);
    if (c->loaded && counts) find_backlog(c, &found[CAVEAT_BACKLOG]);
}

void caveat_keep_worst(struct caveat *worst, const struct caveat *found, uint64_t row) {
    if (found->weight < worst->weight || (found->weight == worst->weight && row >= worst->row)) return;
    *worst = *found;
    worst->row = row;
}
