/* See totals.h. */
#include "tools/run/totals.h"

#include <inttypes.h>

#include "base/json.h"
#include "base/text.h"

static void add_judged(struct total *t, struct evidence e, uint64_t seeds) {
    t->judged += e.judged;
    t->seeds += seeds;
    t->silent |= e.silent;
    t->affirmed |= e.affirmed;
    if (!e.unit || !*e.unit || *t->unit) return;
    text_format(t->unit, sizeof t->unit, "%s", e.unit);
    t->of_runs = e.of_runs;
}

static void add_unknown(struct total *t, uint64_t seeds, uint64_t first, const char *why) {
    if (!t->unknown || first < t->first_unknown) {
        t->first_unknown = first;
        text_format(t->why, sizeof t->why, "%s", why);
    }
    t->unknown += seeds;
}

void total_count(struct total *t, struct evidence e) {
    if (e.cut_short)
        t->cut_short = true;
    else
        add_judged(t, e, e.judged > 0);
}

void total_enter(struct total *t, const struct property *p, uint64_t seed) {
    total_count(t, p->evidence);
    t->succeeded |= p->evidence.succeeded | (p->verdict == VERDICT_OK ? SOME_OPERATION : 0);
    if (p->verdict != VERDICT_UNKNOWN) return;
    add_unknown(t, 1, seed, p->text);
    t->lacking += p->evidence.lacks != 0;
    t->lacks |= p->evidence.lacks;
}

bool total_has_evidence(const struct total *t) {
    return t->lacking == t->unknown && !(t->lacks & ~t->succeeded);
}

json_t *total_part(const struct total *t) {
    return json_pack("[I, I, s, I, I, o, b, b, b, b, I, I, I]", (json_int_t)t->judged, (json_int_t)t->seeds, t->unit,
                     (json_int_t)t->unknown, (json_int_t)t->first_unknown, words_value(t->why), t->cut_short,
                     t->of_runs, t->silent, t->affirmed, (json_int_t)t->lacking, (json_int_t)t->lacks,
                     (json_int_t)t->succeeded);
}

bool total_add(struct total *t, json_t *part) {
    json_int_t judged, seeds, unknown, first, lacking, lacks, succeeded;
    const char *unit, *why;
    int cut_short, of_runs, silent, affirmed;
    if (json_unpack(part, "[I, I, s, I, I, s, b, b, b, b, I, I, I]", &judged, &seeds, &unit, &unknown, &first, &why,
                    &cut_short, &of_runs, &silent, &affirmed, &lacking, &lacks, &succeeded))
        return false;
    t->lacking += (uint64_t)lacking;
    t->lacks |= (uint64_t)lacks;
    t->succeeded |= (uint64_t)succeeded;
    t->cut_short = t->cut_short || cut_short;
    add_judged(t, (struct evidence){(uint64_t)judged, unit, .of_runs = of_runs, .silent = silent, .affirmed = affirmed},
               (uint64_t)seeds);
    if (unknown) add_unknown(t, (uint64_t)unknown, (uint64_t)first, why);
    return true;
}

struct evidence total_evidence(const struct total *t) {
    if (t->cut_short && !t->judged) return EVIDENCE_CUT_SHORT;
    if (!*t->unit) return evidence_of_runs(t->judged);
    return (struct evidence){
        t->judged, t->unit, t->seeds, t->of_runs ? NULL : "seed(s)", t->of_runs, t->silent && !t->affirmed};
}

void total_why(const struct total *t, uint64_t seed, char why[TOTAL_WHY_MAX]) {
    text_format(why, TOTAL_WHY_MAX, "in %s; seed %" PRIu64 ": %s",
                evidence_words((struct evidence){t->unknown, "seed(s)"}).text, seed, t->why);
}
