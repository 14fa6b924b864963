/* See plot_violation.h. */
#include "cluster/reports/plot_violation.h"

#include <string.h>

#include "base/unicode.h"
#include "cluster/verdict/specified.h"

#define SEARCH_SECONDS 1 /* for an order of the few operations of such a run */

/* What was owed at an earlier check may have been paid since. */
static const struct property *first_violated(const struct property *first, const struct property *all, size_t count,
                                             bool ended) {
    for (size_t i = 0; i < count; i++) {
        const struct property *p = &all[i];
        bool lasts = !p->at_end || ended || p->judge == BY_HISTORY || p->judge == BY_WORKLOAD;
        if (p->verdict == VERDICT_VIOLATED && lasts && (!first || p->event < first->event)) first = p;
    }
    return first;
}

/* Checks the clients' history on a list of verdicts of its own. */
static void explain_order(struct cluster *c, const struct trace *t, struct explanation *x) {
    struct judged kept = c->judged;
    struct error e = {0};
    bool inherited = c->class->inherited && c->class->inherited(c->runtime);
    c->judged = (struct judged){0};
    cluster_judge_history(c, t, cluster_history(c), inherited, (struct check_budget){SEARCH_SECONDS}, 0, &e);
    *x = c->judged.unordered;
    judged_free(&c->judged);
    c->judged = kept;
}

static void add_violating(struct plot_violation *out, const struct explanation *x, const struct explain_point *p) {
    scoped_buffer says = {};
    if (!p->node || !*p->says) return;
    terms_print(p->says, &p->says_terms, x->term, x->leader, &says);
    out->events[out->count].time = p->time;
    out->events[out->count].node = p->node;
    text_fit(out->events[out->count].says, sizeof out->events->says, "%s", buffer_text(&says));
    unicode_clean(out->events[out->count++].says, sizeof out->events->says);
}

bool cluster_violation(struct cluster *c, const struct trace *t, struct plot_violation *out) {
    struct explanation x = {0};
    size_t count = 0;
    const struct property *all = c->checkers ? checkers_properties(c->checkers, &count) : NULL;
    bool ended = !c->runtime || (c->checkers && checkers_ended(c->checkers, cluster_now(c)));
    const struct property *p = first_violated(specified_violated(c), all, count, ended);
    p = first_violated(p, c->judged.verdicts.at, c->judged.verdicts.count, ended);
    if (p)
        cluster_explain(c, t, p, &x);
    else if (c->runtime && cluster_history(c)->count)
        explain_order(c, t, &x);
    if (!x.property) return false;
    *out = (struct plot_violation){0};
    scoped_buffer why = {};
    terms_print(x.sentence, &x.sentence_terms, x.term, x.leader, &why);
    text_fit(out->says, sizeof out->says, "%s is violated: %.*s", x.property, (int)strcspn(buffer_text(&why), "\n"),
             buffer_text(&why));
    unicode_clean(out->says, sizeof out->says);
    add_violating(out, &x, x.against.time <= x.event.time ? &x.against : &x.event);
    add_violating(out, &x, x.against.time <= x.event.time ? &x.event : &x.against);
    return true;
}

#undef SEARCH_SECONDS
