#include "report/explain/explain.h"

#include "base/version_events.h"
#include "report/explain/between.h"
#include "report/explain/broadcasts.h"
#include "report/explain/quorums.h"

/* Kinds whose index covers all entries up to it. The index of other kinds names one entry. */
#define REACHING (KIND(COMMIT) | KIND(RESTORE) | KIND(ACK) | KIND(CHECKPOINT))
/* Kinds whose index is the number of an instance or a transaction. */
#define NUMBERED (KIND(DECIDE) | KIND(BALLOT) | KIND(VOTE) | KIND(STATE))

static bool fits(const struct counterpart *c, const qrt_event *bad, const qrt_event *e) {
    uint64_t kind = UINT64_C(1) << e->kind;
    bool numbered = kind & NUMBERED && UINT64_C(1) << bad->kind & (KIND(DECIDE) | KIND(BALLOT));
    /* A deletion is a write too. */
    uint8_t detail = e->kind == QRT_KIND_VERSION && e->detail == VERSION_DELETED ? VERSION_WRITTEN : e->detail;
    if (!(c->kinds & kind) || e->group != bad->group) return false;
    if (e->kind == QRT_KIND_ROLE && e->detail != QRT_ROLE_LEADER) return false;
    if ((c->node && e->node != c->node) || (c->peer && e->peer != c->peer)) return false;
    if ((c->term && e->term != c->term) || (c->detail && detail != c->detail)) return false;
    if ((c->value && e->value != c->value) || (c->link && e->link != c->link)) return false;
    if (c->other && (!e->value || e->value == bad->value)) return false;
    if (numbered && e->index != bad->index) return false;
    return REACHING & kind ? e->index >= c->index : !c->index || e->index == c->index;
}

/* Finds the matching event whose index exceeds the wanted index least; among equals, the last before the bad event. */
static const qrt_event *search(const struct trace *t, const struct property *p, uint64_t *number) {
    const qrt_event *bad = trace_at(t, p->event), *best = NULL;
    *number = EXPLAIN_NONE;
    for (uint64_t i = p->event; bad && p->against.kinds && i-- > trace_first(t);) {
        const qrt_event *e = trace_at(t, i);
        if (!fits(&p->against, bad, e) || (best && e->index >= best->index)) continue;
        best = e;
        *number = i;
        if (!p->against.index || e->index == p->against.index) break;
    }
    return best;
}

void explain_point_fill(struct explain_point *p, uint64_t number, const qrt_event *e) {
    *p = (struct explain_point){number, e->time, e->node};
    p->says_terms = explain_event(e, p->says, sizeof p->says);
}

void explain_violation(const struct trace *t, const struct property *p, struct explanation *out) {
    const qrt_event *bad = trace_at(t, p->event);
    *out = (struct explanation){.property = p->name,
                                .rule = p->says,
                                .sentence_terms = p->terms,
                                .event = {.number = p->event, .time = p->time, .node = p->node},
                                .against.number = EXPLAIN_NONE,
                                .act.number = EXPLAIN_NONE};
    text_format(out->sentence, sizeof out->sentence, "%s", p->text);
    if (!bad) return;
    uint64_t number;
    const qrt_event *against = search(t, p, &number);
    explain_point_fill(&out->event, p->event, bad);
    if (against) {
        explain_point_fill(&out->against, number, against);
        explain_quorums(t, bad, against, out);
        explain_between(t, p->against.index, out);
    }
    explain_broadcasts(t, out);
}
