/* See findings.h. */
#include "tools/explore/report/findings.h"

#include "base/text.h"
#include "cluster/reports/values.h"

#define STILL_OWED                                                                                                    \
    "something is still owed where a bound cuts a run off; raise the bound. If a timer counts for ever, no bound is " \
    "enough: let it stop counting"

void findings_put(struct verdicts *v, struct property p, const char *violated, const char *unknown) {
    if (violated)
        property_set(&p, VERDICT_VIOLATED, violated);
    else if (unknown)
        property_set(&p, VERDICT_UNKNOWN, unknown);
    if (violated && !p.evidence.judged) p.evidence.judged = 1;
    verdicts_put(v, &p);
}

void findings_of_checkers(struct verdicts *v, const struct judges *j, uint32_t account) {
    struct checkers *c = judges_checkers(j, account);
    char unit[EVIDENCE_TEXT_MAX];
    size_t count;
    const struct property *all = checkers_properties(c, &count);
    for (size_t i = 0; i < count; i++) {
        struct property p = {all[i].name, .evidence.judged = judges_evidence(j, i), .at_end = all[i].at_end};
        text_format(unit, sizeof unit, "different %s", all[i].evidence.unit);
        p.evidence.unit = p.at_end ? "resting state(s)" : property_kept_name(unit);
        if (p.at_end && p.evidence.judged) p.evidence.judged = j->rests;
        findings_put(v, p, all[i].verdict == VERDICT_VIOLATED ? all[i].text : NULL,
                     *j->unknown[i] ? j->unknown[i] : NULL);
    }
    checkers_free(c);
}

void findings_of_debts(struct verdicts *v, const struct judges *j, uint32_t account, uint64_t states, bool cut) {
    struct verdicts all = {0};
    findings_of_checkers(&all, j, account);
    for (size_t i = 0; i < all.count; i++) {
        struct property p = all.at[i];
        if (!p.at_end) continue;
        p.evidence =
            (struct evidence){judges_evidence(j, i) || p.evidence.judged ? states : 0, "state(s) of fair runs"};
        bool open = cut && p.verdict == VERDICT_OK;
        findings_put(v, p, NULL, open ? STILL_OWED : NULL);
    }
    verdicts_free(&all);
}

void findings_incomplete(struct verdicts *v) {
    for (size_t i = 0; i < v->count; i++)
        if (v->at[i].verdict == VERDICT_OK) v->at[i].verdict = VERDICT_UNKNOWN;
}

void findings_doubt(struct verdicts *v, const char *why) {
    for (size_t i = 0; i < v->count; i++)
        if (v->at[i].verdict == VERDICT_OK) property_set(&v->at[i], VERDICT_UNKNOWN, why);
}

void findings_report(const struct verdicts *v, json_t *report) {
    json_t *verdicts = json_object(), *evidence = json_object(), *judged = json_object();
    VERDICTS_EACH(p, v) {
        struct evidence_words words = evidence_words(p->evidence);
        bool has_reason = p->verdict == VERDICT_UNKNOWN && *p->text;
        put_text(verdicts, p->name, verdict_name(p->verdict));
        put_text(evidence, p->name, has_reason ? p->text : p->evidence.judged ? words.text : "nothing to judge");
        put_int(judged, p->name, p->evidence.judged);
    }
    json_object_set_new(report, "properties", verdicts);
    json_object_set_new(report, "evidence", evidence);
    json_object_set_new(report, "judged", judged);
}
