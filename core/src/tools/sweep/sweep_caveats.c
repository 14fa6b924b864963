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
    text_format(found->text, sizeof found->text, "up to %.0f %% of operations did not succeed, and latencies omit them",
                100 * found->weight);
}

static void find_backlog(struct cluster *c, struct caveat *found) {
    found->weight = measure_backlog(c);
    text_format(found->text, sizeof found->text,
                "up to %.0f %% of operations were due but never began, and are not counted", 100 * found->weight);
}

static void find_cut_short(struct cluster *c, struct caveat *found) {
    if (c->workload.duration_ns <= cluster_now(c)) return;
    found->weight = (double)c->workload.duration_ns / 1e9;
    text_format(found->text, sizeof found->text,
                "the run ends at %.4g s, but the workload's duration is %.4g s: give more time",
                (double)cluster_now(c) / 1e9, found->weight);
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

static void find_waits(const struct history *h, struct caveat *found) {
    found->weight = h->waited;
    text_format(found->text, sizeof found->text,
                "a wait for a key counts as a slow get, or as a failed one: measure put.p99 or put.availability");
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
    for (size_t i = 0; i < count; i++) {
        if (columns[i].function) find_absent(cluster_history(c), columns[i].function, &found[CAVEAT_ABSENT]);
        bool has_gets = !columns[i].function || columns[i].function == HISTORY_GET;
        if (has_gets && shows(&columns[i], 1, MEASURE_AVAILABILITY, MEASURE_UNAVAILABLE))
            find_waits(cluster_history(c), &found[CAVEAT_WAITS]);
    }
    if (shows(columns, count, MEASURE_P50, MEASURE_MAX)) find_failures(served, &found[CAVEAT_FAILURES]);
    bool counts = shows(columns, count, MEASURE_OF_CLIENTS, MEASURE_PENDING) ||
                  shows(columns, count, MEASURE_P50, MEASURE_MAX) ||
                  shows(columns, count, MEASURE_GOODPUT, MEASURE_GOODPUT);
    if (c->loaded && counts) find_backlog(c, &found[CAVEAT_BACKLOG]);
}
