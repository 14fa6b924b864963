/* See passes.h. */
#include "tools/explore/report/passes.h"

#include "base/json.h"
#include "base/text.h"
#include "cluster/verdict/returned.h"
#include "tools/explore/report/findings.h"

static void take(json_t *first, json_t *later, const char *names) {
    const char *name;
    json_t *value;
    json_object_foreach(later, name, value) if (text_lists(names, name)) json_object_set(first, name, value);
}

/* The figures are sums, except that the passes have the same states within the constraint. */
static void join(struct pass *first, const struct pass *later) {
    json_t *root = first->report;
    VERDICTS_EACH(p, &later->verdicts) verdicts_put(&first->verdicts, p);
    extent_add(&first->extent, &later->extent);
    put_int(root, "states", whole_at(root, "states") + whole_at(later->report, "states"));
    put_int(root, "distinct", whole_at(root, "distinct") + whole_at(later->report, "distinct"));
    if (whole_at(later->report, "within") > whole_at(root, "within")) take(root, later->report, "within");
    json_array_extend(json_object_get(root, "never"), json_object_get(later->report, "never"));
    take(root, later->report, "warnings seconds");
}

/* Only a complete search shows that no run reaches a state. */
static void judge_required(const struct specification *s, const struct claims_heard *h, struct pass *all) {
    bool complete = extent_is_complete(&all->extent);
    for (uint64_t left = s->required; left; left &= left - 1) {
        size_t i = (size_t)__builtin_ctzll(left);
        bool reached = h->reached & claim_bit(i);
        struct property p = {s->claims[i].name, .evidence = {reached, "state(s)"}, .judge = BY_CLAIM};
        if (verdicts_find(&all->verdicts, p.name)) continue; /* its function is wrong */
        if (reached || !complete)                            /* else the outcome has a caveat for it */
            findings_put(&all->verdicts, p, NULL, reached ? NULL : "no run that was tried reaches it");
    }
}

static void report_heard(const struct specification *s, const struct claims_heard *h, bool violated, json_t *root) {
    struct claims_tally tally = {0};
    returned_tally(s, h, &tally);
    returned_report(s, &tally, violated ? NULL : "in this search", root);
}

/* The pass with a violation, or else the one with a run of probability 0, or else the first. */
static struct pass *pass_to_show(struct pass passes[PASSES]) {
    for (struct pass *p = passes + PASSES - 1; p > passes; p--)
        if (p->extent.end == SEARCH_VIOLATED) return p;
    for (struct pass *p = passes + PASSES - 1; p > passes; p--)
        if (p->extent.unlikely) return p;
    return passes;
}

/* A run comes with the text of its own pass alone. Otherwise the passes follow each other, and the first
 * headline speaks for all. */
static void write_text(struct pass passes[PASSES], struct buffer *text) {
    struct pass *first = passes, *shown = pass_to_show(passes);
    const char *own = text_at(shown->report, "text");
    buffer_append(text, own, shown->headline);
    headline_report(&first->extent, &first->verdicts, first->report, text);
    found_measure(shown->report, "answer", text, shown->headline);
    buffer_printf(text, "%s", own + shown->details);
    if (shown > first) return take(first->report, shown->report, "steps repeats_after violations confirmed layout");
    for (size_t i = 1; i < PASSES; i++)
        if (passes[i].report)
            buffer_printf(text, "\n\n%s: %s", i == PASS_DEBTS ? "in the end" : "progress",
                          text_at(passes[i].report, "text"));
}

void passes_join(const struct specification *s, const struct claims_heard *h, struct pass passes[PASSES]) {
    json_t *root = passes->report, *warning;
    scoped_buffer text = {};
    size_t i;
    for (i = 1; i < PASSES; i++)
        if (passes[i].report) join(passes, &passes[i]);
    if (s) report_heard(s, h, verdicts_first(&passes->verdicts), root);
    if (s) judge_required(s, h, passes);
    findings_report(&passes->verdicts, root);
    write_text(passes, &text);
    json_array_foreach(json_object_get(root, "warnings"), i, warning) buffer_printf(&text, "\n%s", text_of(warning));
    put_text(root, "text", buffer_text(&text));
}
