/* See invariants.h. */
#include "tools/explore/model/invariants.h"

#include <string.h>

#include "base/hash.h"
#include "base/unicode.h"
#include "cluster/verdict/returned.h"
#include "tools/explore/model/constraint.h"
#include "tools/explore/report/findings.h"

#define SHOWN_MAX 100000u /* combinations of orders; the earliest states get them */
#define SAMPLES 2u        /* combinations for each later one */

struct question {
    uint64_t nodes[2 * EXPLORE_NODES_MAX];
    size_t count;
    uint64_t orders; /* its digits choose an order of each state that is still to be added; 0: the first ones */
};

static void add_nodes(struct input_logs *l, const struct combination *states, struct question *q) {
    for (size_t i = 0; i < l->member_count; i++, q->count++) {
        if (!states->of[i]) continue;
        uint32_t orders = l->states.at[states->of[i] - 1].log_count;
        q->nodes[q->count] = input_logs_node(l, states->of[i] - 1, q->orders ? (uint32_t)(q->orders % orders) : 0);
        if (q->orders) q->orders /= orders;
    }
}

static void violate(struct invariants *v, size_t claim, const char *before, const struct buffer *why) {
    claim += v->of->claims[claim].kind == CLAIM_WHEN;
    v->violated |= claim_bit(claim);
    buffer_clear(&v->why[claim]);
    buffer_printf(&v->why[claim], "%s", before);
    unicode_show_lines(&v->why[claim], bytes_of(why->data, why->size));
}

/* Returns those of the claims that are not true. fatal: those that are violated if they are false. If a function is
 * wrong, that violates its claim; but with `lenient` it only counts as the answer that leaves a goal open. */
static uint64_t ask(struct invariants *v, const struct question *q, uint64_t claims, uint64_t fatal, bool lenient) {
    uint64_t unmet = 0;
    scoped_buffer why = {};
    for (; claims && !v->logs->refused.status; claims &= claims - 1) {
        size_t i = (size_t)__builtin_ctzll(claims);
        uint8_t kind = v->of->claims[i].kind;
        buffer_clear(&why);
        enum claim_answer answer = returned_claim(v->of, i, q->nodes, q->count, NULL, &v->heard, &why);
        if (v->heard.timed & claim_bit(i))
            error_set(&v->logs->refused, QRT_EUNSUPPORTED,
                      "%s cannot be explored: the property %s reads a node's clock, and model checking has no clocks; "
                      "test that property with a campaign",
                      v->logs->protocol->name, v->of->claims[i].name);
        v->evidence[i] += !lenient && (kind != CLAIM_WHEN || answer == CLAIM_TRUE);
        if (answer == CLAIM_FALSE || (answer == CLAIM_FAILED && kind != CLAIM_WHEN)) unmet |= claim_bit(i);
        if (answer == CLAIM_FAILED && !lenient) violate(v, i, "", &why);
        if (answer == CLAIM_FALSE && fatal & claim_bit(i))
            violate(v, i, kind == CLAIM_THEN ? CLAIM_STARVES ": " : "", &why);
    }
    return unmet;
}

/* ---- states ---- */

static uint64_t goals_of(const struct invariants *v) {
    return v->wanted ? v->wanted & ~claims_of_safety(v->of) : 0;
}

static bool has_nodes(const struct combination *states) {
    return memcmp(states, &(struct combination){0}, sizeof *states) != 0;
}

static struct judged_state *entry_of(struct invariants *v, const struct combination *states) {
    uint64_t hash = hash_bytes(states, sizeof *states, 0);
    for (struct probe p = lookup_probe(&v->judged_by, hash); lookup_next(&p);)
        if (!memcmp(&v->judged.at[p.place].states, states, sizeof *states)) return &v->judged.at[p.place];
    lookup_add(&v->judged_by, hash, v->judged.count);
    array_push(&v->judged, (struct judged_state){*states});
    return array_last(&v->judged);
}

enum claim_answer invariants_admit(struct invariants *v, const struct combination *states, bool may_fail) {
    struct judged_state *s = has_nodes(states) ? entry_of(v, states) : NULL;
    struct question q = {0};
    if (!s) return CLAIM_TRUE;
    if (s->constrained && (may_fail || s->admitted != CLAIM_FAILED)) return (enum claim_answer)s->admitted;
    add_nodes(v->logs, states, &q);
    s->others_shown = 0;
    s->constrained = true;
    s->admitted = (uint8_t)(v->logs->refused.status ? CLAIM_TRUE : constraint_ask(v->constraint, q.nodes, may_fail));
    return (enum claim_answer)s->admitted;
}

bool invariants_violated(struct invariants *v, const struct combination *states) {
    struct judged_state *s = v->of && v->of->count && has_nodes(states) ? entry_of(v, states) : NULL;
    struct question q = {0};
    v->violated = 0;
    if (!s || s->judged) return false;
    uint64_t unreached = v->of->of[CLAIM_SOMETIMES] & ~v->heard.reached;
    s->asked = (v->wanted & ~v->of->of[CLAIM_STEP]) | unreached;
    if (s->asked) add_nodes(v->logs, states, &q);
    s->unmet = ask(v, &q, s->asked, v->of->of[CLAIM_INVARIANT], false);
    s->others_shown = 0;
    s->judged = !v->violated;
    s->counts = v->violated || unreached & v->heard.reached;
    return v->violated;
}

uint64_t invariants_peek(struct invariants *v, const struct combination *states) {
    struct judged_state *s = goals_of(v) ? entry_of(v, states) : NULL;
    struct question q = {0};
    if (s && !s->asked) {
        add_nodes(v->logs, states, &q);
        s->asked = goals_of(v) & (has_nodes(states) ? UINT64_MAX : v->of->of[CLAIM_THEN]);
        s->unmet = ask(v, &q, s->asked, 0, true) | (has_nodes(states) ? 0 : v->of->of[CLAIM_WHEN]);
    }
    return s ? s->unmet & goals_of(v) : 0;
}

void invariants_recur(struct invariants *v, const struct combination *states, uint64_t claims) {
    struct question q = {0};
    add_nodes(v->logs, states, &q);
    ask(v, &q, claims, claims, true);
}

/* ---- steps ---- */

static uint64_t steps_of(const struct invariants *v) {
    return v->of ? v->of->of[CLAIM_STEP] & ~v->by_identity : 0;
}

/* The state that the step leads to, + 1; 0: no node that is shown before and after it has changed. */
static uint32_t change_of(const struct invariants *v, const struct combination *before,
                          const struct combination *after) {
    for (size_t i = 0; i < v->logs->member_count; i++)
        if (before->of[i] && after->of[i] && before->of[i] != after->of[i]) return after->of[i];
    return 0;
}

static bool changes_a_value(const struct input_logs *l, const struct judged_step *step) {
    return input_logs_differ(l, step->before.of[l->states.at[step->after - 1].node - 1] - 1, step->after - 1);
}

/* Takes back the violations that the step is not to blame for: see 7 and 8 in cluster/verdict/specified.h. */
static void excuse_step(struct invariants *v, const struct judged_step *step, const struct combination *after) {
    struct input_logs *l = v->logs;
    struct question q = {0};
    size_t at = l->states.at[step->after - 1].node - 1u;
    add_nodes(l, after, &q);
    add_nodes(l, after, &q);
    uint64_t need_change = ask(v, &q, v->violated, 0, true);
    void *twin = input_logs_twin(l, step->after - 1);
    q.nodes[at] = script_own(twin);
    v->by_identity |= ask(v, &q, v->violated & ~need_change, 0, true);
    l->protocol->destroy(twin);
    v->violated &= ~v->by_identity;
    if (!changes_a_value(l, step)) v->violated &= ~need_change;
}

bool invariants_step_violated(struct invariants *v, const struct combination *before, const struct combination *after) {
    struct judged_step step = {*before, change_of(v, before, after)};
    struct question q = {0};
    uint64_t hash = hash_bytes(&step, sizeof step, 0);
    v->violated = 0;
    if (!step.after) return false;
    for (struct probe p = lookup_probe(&v->steps_by, hash); lookup_next(&p);)
        if (!memcmp(&v->steps.at[p.place], &step, sizeof step)) return false;
    add_nodes(v->logs, before, &q);
    add_nodes(v->logs, after, &q);
    const struct claims_heard heard = v->heard;
    ask(v, &q, steps_of(v), steps_of(v), false);
    if (v->violated && !v->logs->refused.status) excuse_step(v, &step, after);
    if (!changes_a_value(v->logs, &step)) v->heard = heard;
    if (!v->violated) lookup_add(&v->steps_by, hash, v->steps.count);
    array_push(&v->steps, step);
    return v->by_step = v->violated;
}

/* ---- other orders of dicts ---- */

static uint64_t orders_of(const struct input_logs *l, const struct combination *states) {
    uint64_t orders = 1;
    for (size_t i = 0; i < l->member_count; i++)
        if (states->of[i]) orders *= l->states.at[states->of[i] - 1].log_count;
    return orders;
}

static bool state_differs(struct invariants *v, const struct judged_state *s, uint64_t orders) {
    struct question q = {.orders = orders};
    add_nodes(v->logs, &s->states, &q);
    if (v->logs->refused.status) return false;
    if (s->constrained && constraint_ask(v->constraint, q.nodes, true) != s->admitted) return true;
    return ask(v, &q, s->asked, 0, true) != s->unmet;
}

/* The nodes that the step leaves alone have the same orders after it. */
static bool step_differs(struct invariants *v, size_t i, uint64_t orders) {
    const struct judged_step *step = &v->steps.at[i];
    struct question q = {.orders = orders};
    size_t count = v->logs->member_count;
    add_nodes(v->logs, &step->before, &q);
    memcpy(q.nodes + count, q.nodes, count * sizeof *q.nodes);
    q.nodes[count + v->logs->states.at[step->after - 1].node - 1] =
        input_logs_node(v->logs, step->after - 1, (uint32_t)q.orders);
    q.count += count;
    return ask(v, &q, steps_of(v), 0, true) != (v->by_step && i + 1 == v->steps.count ? v->violated : 0);
}

bool invariants_need_order(struct invariants *v, bool (*goes_on)(void *context), void *context) {
    uint64_t left = SHOWN_MAX;
    bool differs = v->logs->reordered && steps_of(v);
    for (size_t i = 0; i < v->judged.count + v->steps.count && !differs; i++) {
        const struct judged_step *step = i < v->judged.count ? NULL : &v->steps.at[i - v->judged.count];
        uint64_t others = step ? orders_of(v->logs, &step->before) * v->logs->states.at[step->after - 1].log_count - 1
                               : orders_of(v->logs, &v->judged.at[i].states) - 1;
        if (!step && v->judged.at[i].others_shown == others) continue;
        bool counts = step ? v->by_step && i + 1 == v->judged.count + v->steps.count : v->judged.at[i].counts;
        bool all = others <= left || others <= SAMPLES || counts;
        v->sampled = v->sampled || !all;
        left -= others <= left ? others : 0;
        for (uint64_t k = 0; k < (all ? others : SAMPLES) && !differs; k++) {
            uint64_t orders = 1 + (all ? k : hash_fold(i, k) % others);
            if (!goes_on(context)) return false;
            differs = step ? step_differs(v, i - v->judged.count, orders) : state_differs(v, &v->judged.at[i], orders);
        }
        if (!step) v->judged.at[i].others_shown = others;
    }
    return differs;
}

/* ---- results ---- */

static struct evidence evidence_of(const struct invariants *v, size_t i) {
    uint8_t kind = v->of->claims[i].kind;
    uint64_t count = v->evidence[i - (kind == CLAIM_THEN)];
    bool silent = returned_silent(&v->heard, i);
    return (struct evidence){count, kind == CLAIM_STEP ? "different step(s)" : "different state(s)", .silent = silent};
}

static const char *why_unknown(const struct invariants *v, size_t i, uint64_t cut) {
    if (v->by_identity & claim_bit(i)) return RETURNED_BY_IDENTITY;
    if (!(cut & claim_bit(i))) return NULL;
    return v->of->claims[i].kind == CLAIM_THEN ? "it still waits where a bound cuts a run off; raise the bound"
                                               : "it is false where a bound cuts a run off; raise the bound";
}

void invariants_verdicts(const struct invariants *v, uint64_t listed, uint64_t cut, struct verdicts *out) {
    for (uint64_t left = listed | v->violated | v->by_identity; left; left &= left - 1) {
        size_t i = (size_t)__builtin_ctzll(left);
        scoped_buffer why = buffer_copy(&v->why[i]);
        struct property p = {v->of->claims[i].name, .judge = BY_CLAIM, .evidence = evidence_of(v, i)};
        findings_put(out, p, v->violated & claim_bit(i) ? buffer_text(&why) : NULL, why_unknown(v, i, cut));
    }
}

uint64_t invariants_memory(const struct invariants *v) {
    return array_bytes(&v->judged) + array_bytes(&v->steps) +
           (v->judged_by.size + v->steps_by.size) * sizeof *v->judged_by.slots;
}

void invariants_free(struct invariants *v) {
    for (size_t i = 0; i < CLAIMS_MAX; i++) buffer_free(&v->why[i]);
    array_free(&v->judged);
    array_free(&v->steps);
    lookup_free(&v->judged_by);
    lookup_free(&v->steps_by);
}
