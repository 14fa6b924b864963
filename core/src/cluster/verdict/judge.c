/* See judge.h. */
#include "cluster/verdict/judge.h"

#include <stdlib.h>
#include <string.h>

#include "base/unicode.h"
#include "check/histories/judge.h"
#include "check/lemmas/lemmas.h"
#include "check/outcome.h"
#include "check/versioned.h"
#include "cluster/guest/rpc.h"
#include "cluster/verdict/anomalies.h"
#include "cluster/verdict/breach.h"
#include "cluster/verdict/own_machine.h"
#include "cluster/verdict/specified.h"
#include "protocol/shard_bugs.h"

#define SYNC_ROUNDS 3             /* of the slowest timer, in which replicas may converge */
#define SYNC_MOST (10 * DEBTS_NS) /* a slower timer counts as this slow */

void judged_clone(struct judged *to, const struct judged *from) {
    *to = *from;
    verdicts_copy(&to->verdicts, &from->verdicts);
    to->under_way = NULL;
    to->workload = NULL;
    if (from->order.prefix) to->order.prefix = mem_copy(from->order.prefix, from->order.count * sizeof(size_t));
}

static void end_judging(struct judged *j) {
    if (!j->under_way) return;
    judgement_free(j->under_way);
    free(j->under_way);
    j->under_way = NULL;
}

void judged_free(struct judged *j) {
    end_judging(j);
    verdicts_free(&j->verdicts);
    free(j->order.prefix);
    json_decref(j->workload);
}

void cluster_judge_reset(struct cluster *c) {
    end_judging(&c->judged);
}

/* ---- events ---- */

/* Our own loss of a message, which the protocol need not tolerate, may have caused a later violation. */
static void doubt_after_loss(const struct cluster *c, struct verdicts *v) {
    struct breach loss = cluster_own_loss(c);
    for (struct property *p = v->at; loss.assumes && p && p < v->at + v->count; p++) {
        char text[PROPERTY_TEXT_MAX];
        if (p->verdict != VERDICT_VIOLATED || (p->time < loss.at && !p->at_end) || p->judge == BY_RUN) continue;
        text_fit(text, sizeof text, "%s, and then: %s", loss.how, p->text);
        property_set(p, VERDICT_UNKNOWN, text);
    }
}

const struct verdicts *cluster_verdicts(struct cluster *c) {
    struct verdicts *v = &c->judged.verdicts;
    struct versioned_counts n;
    size_t count = 0;
    const struct property *all = c->checkers ? checkers_properties(c->checkers, &count) : NULL;
    verdicts_drop(v, BY_CHECKER);
    verdicts_drop(v, BY_CLAIM);
    for (size_t i = 0; i < count; i++) verdicts_put(v, &all[i]);
    /* Replicas that differ now may agree later. Only the end of a campaign's run makes that a violation. */
    if (versioned_counts_of(c->checkers, &n) && !n.differing)
        verdicts_put(v, &(struct property){CONVERGENCE, CONVERGENCE_SAYS, .evidence = {n.keys, CONVERGENCE_UNIT}});
    specified_put(c, v);
    doubt_after_loss(c, v);
    return v;
}

/* ---- the clients ---- */

enum linear_model cluster_linear_model(const struct cluster *c) {
    bool judged = c->config.machine != &c->machine && cluster_promises_linearizability(c);
    return judged ? linear_model_find(c->config.machine->name) : 0;
}

static void forget_history(struct judged *j) {
    verdicts_drop(&j->verdicts, BY_HISTORY);
    verdicts_drop(&j->verdicts, BY_WORKLOAD);
    free(j->order.prefix);
    j->order = (struct order_found){0};
    j->unordered.property = j->audit.property = NULL;
}

/* Puts the verdicts, each violation with the event at which its operation returned. */
static void put_history(struct judged *j, const struct trace *t, const struct history *h,
                        const struct verdicts *found) {
    VERDICTS_EACH(given, found) {
        struct property p = *given;
        struct explanation x;
        p.at_end = true;
        if (p.verdict == VERDICT_VIOLATED && p.operation < h->count) {
            explain_operation(t, h, p.operation, p.name, p.says, p.text, &x);
            if (!strcmp(p.name, BANK_TOTAL)) {
                explain_audit(t, h, p.operation, &x);
                j->audit = x;
            }
            if (!j->unordered.property) j->unordered = x;
            p.event = x.event.number;
            p.node = x.event.node;
            if (x.event.time < p.time) p.time = x.event.time;
        }
        verdicts_put(&j->verdicts, &p);
    }
}

static void keep_order(struct judged *j, const struct trace *t, const struct history *h,
                       const struct linear_result *r) {
    j->order = (struct order_found){true, NULL, r->prefix_count, r->bad, r->states, r->seconds};
    explain_history(h, r, &j->unordered);
    if (!j->unordered.property) return;
    explain_returns(t, &j->unordered);
    j->order.prefix = mem_copy(r->prefix, r->prefix_count * sizeof *r->prefix);
}

qrt_status cluster_judge_history(struct cluster *c, const struct trace *t, const struct history *h, bool inherited,
                                 struct check_budget budget, int64_t slice_ns, struct error *e) {
    struct judged *j = &c->judged;
    enum linear_model model = cluster_transacted(c, h) ? LINEAR_KV : cluster_linear_model(c);
    if (!model) return QRT_OK;
    struct model_choice choice = {.model = linear_model_name(model),
                                  .seconds = budget.seconds,
                                  .memory = budget.memory,
                                  .allows = budget.refuses ? memory_process_allows : NULL,
                                  .of_cluster = true,
                                  .inherited = inherited};
    if (!j->under_way) j->under_way = mem_zero(1, sizeof *j->under_way);
    qrt_status s = history_judge(h, &choice, j->under_way, slice_ns, e);
    if (s == QRT_MORE) return s;
    if (!s) forget_history(j);
    if (!s && j->under_way->linear) keep_order(j, t, h, linear_result(j->under_way->linear));
    if (!s && h->count) put_history(j, t, h, &j->under_way->verdicts);
    if (!s) explain_cycle(t, h, &j->under_way->transactions, &j->unordered);
    end_judging(j);
    return s;
}

static void judge_workload(struct cluster *c, double seconds) {
    struct judged *j = &c->judged;
    struct verdicts found = {0};
    forget_history(j);
    json_decref(j->workload);
    j->workload = rpc_judge(c, seconds, &found, &j->note);
    put_history(j, cluster_trace(c), cluster_history(c), &found);
    verdicts_free(&found);
}

/* ---- all ---- */

/* A campaign's run has this property also if it holds, and the workload of a program has its own. */
static void judge_exceptions(struct cluster *c) {
    struct runtime_counts n;
    bool died = false;
    if (c->judged.workload && protocol_is_program(c->config.protocol)) return;
    if (verdicts_violate(&c->judged.verdicts, NO_EXCEPTION)) return;
    c->class->counts(c->runtime, &n);
    n.why_raised[strcspn(n.why_raised, "\n")] = 0;                         /* where a traceback begins */
    for (size_t i = 0; i < SIM_NODE_WORDS; i++) died |= n.raisers[i] != 0; /* a node may also stop for its disk */
    if (died)
        cluster_machine_raised(c, n.why_raised, sizeof n.why_raised);
    else if (!own_query_raised(c, n.why_raised, sizeof n.why_raised))
        return;
    struct property p = property_of_run(c, BY_RUN, NO_EXCEPTION, n.why_raised);
    p.origin = n.origin;
    const struct trace *t = cluster_trace(c);
    for (uint64_t i = trace_first(t); died && !p.node && i < t->count; i++) {
        const qrt_event *e = trace_at(t, i);
        if (e->kind == QRT_KIND_RAISE) p.event = i, p.time = e->time, p.node = e->node;
    }
    cluster_tell(c, &p);
}

qrt_status cluster_judge(struct cluster *c, struct check_budget budget, int64_t slice_ns, struct error *e) {
    const struct trace *t = cluster_trace(c); /* live: merges what its nodes have written, which feeds the checkers */
    bool inherited = c->class->inherited && c->class->inherited(c->runtime);
    if (checkers_owed(c->checkers) && !checkers_ended(c->checkers, cluster_now(c)))
        checkers_end(c->checkers, cluster_rests(c) ? DEBTS_DUE : DEBTS_OPEN, cluster_now(c));
    if (cluster_workload(c)) judge_workload(c, budget.seconds);
    qrt_status s = cluster_judge_history(c, t, cluster_history(c), inherited, budget, slice_ns, e);
    if (!s) judge_exceptions(c);
    if (!s) specified_judge_live(c);
    if (!s) cluster_verdicts(c);
    return s;
}

enum verdict cluster_verdict(const struct cluster *c) {
    return verdicts_worst(&c->judged.verdicts);
}

enum verdict cluster_end_verdict(const struct cluster *c) {
    struct outcome o = {0};
    if (cluster_verdict(c) == VERDICT_VIOLATED) return VERDICT_VIOLATED;
    outcome_properties(&o, &c->judged.verdicts);
    return outcome_end_verdict(&o) == QRT_VERDICT_OK ? VERDICT_OK : VERDICT_UNKNOWN;
}

static void keep_latest(void *latest, uint16_t node, uint32_t timer, const char *name, int64_t due) {
    (void)node, (void)timer, (void)name;
    if (due > *(int64_t *)latest) *(int64_t *)latest = due;
}

int64_t cluster_patience(struct cluster *c, int64_t settle, bool by_timers) {
    int64_t latest = cluster_now(c);
    if (by_timers && c->class->timers) c->class->timers(c->runtime, keep_latest, &latest);
    int64_t slowest = latest - cluster_now(c) < SYNC_MOST ? latest - cluster_now(c) : SYNC_MOST;
    return time_add(settle > DEBTS_NS ? settle : DEBTS_NS, SYNC_ROUNDS * (slowest > 0 ? slowest : 0));
}

/* ---- whole runs ---- */

static const char *rule_of(const char *name) {
    static const char *const rules[][2] = {
        {PROGRESS, "after all faults are healed, the cluster answers and finishes its work"},
        {CONVERGENCE, CONVERGENCE_SAYS},
        {NO_EXCEPTION, "no handler raises"},
        {SAME_STATE, "nodes that have applied the same entries have the same state"},
        {DEADLOCK, "something can happen while a request is open"},
        {EVENTUALLY_DECIDED, "no running node waits for a decision for ever"},
        {DETERMINISM, "two runs of one seed have the same events"},
        {NO_SHARING, "nodes share no variables"},
        {INTERNAL_INVARIANTS, "the state of each node is consistent after every step"},
        {LEMMAS, "each election, commit, read, lease and truncation has what the protocol's proof relies on"},
        {SAME_LEADER, "nodes that name a running leader come to name the same one"},
        {CRASH_SUSPECTED, "every running node eventually suspects a crashed node"},
        {TIMELY_TRUSTED, "a node with timely heartbeats does not stay suspected"},
    };
    for (size_t i = 0; i < sizeof rules / sizeof *rules; i++)
        if (!strcmp(name, rules[i][0])) return rules[i][1];
    return "a property of your own";
}

struct property property_of_run(struct cluster *c, enum judged_by judge, const char *name, const char *text) {
    const struct trace *t = cluster_trace(c);
    struct property p = {.name = name,
                         .says = rule_of(name),
                         .event = t->count ? t->count - 1 : EXPLAIN_NONE,
                         .time = cluster_now(c),
                         .evidence = evidence_of_runs(1),
                         .judge = (uint8_t)judge,
                         .at_end = true};
    if (text) property_set(&p, VERDICT_VIOLATED, text);
    return p;
}

void cluster_tell(struct cluster *c, const struct property *p) {
    verdicts_put(&c->judged.verdicts, p);
}

/* NULL: no bug is switched on. */
static const char *mistake_of(const struct cluster *c) {
    for (const struct bug *b = protocol_bugs(c->config.protocol); b && b->name; b++)
        if (!strcmp(b->name, c->config.options.bug)) return b->mistake;
    const struct bug *b = shard_bug_find(c->config.options.bug);
    return b ? b->mistake : NULL;
}

void cluster_explain(struct cluster *c, const struct trace *t, const struct property *p, struct explanation *out) {
    const struct explanation *kept = !strcmp(p->name, BANK_TOTAL) ? &c->judged.audit : &c->judged.unordered;
    bool of_history = p->judge == BY_HISTORY || p->judge == BY_WORKLOAD;
    if (of_history && kept->property && !strcmp(kept->property, p->name))
        *out = *kept;
    else
        explain_violation(t, p, out);
    json_t *values = cluster_proposed(c);
    explain_values(t, values, c->config.protocol->user ? c->config.protocol->user->noted : NULL, out);
    json_decref(values);
    impure_caption(protocol_impure(c->config.protocol), out->warning);
    if (c->act.property && !strcmp(c->act.property, p->name)) out->act = c->act.point;
    if (of_history || out->event.node > QRT_CLIENT) out->mistake = mistake_of(c);
    if (p->judge == BY_CHECKER && !c->config.protocol->user) {
        out->term = face_term_name(c->config.protocol);
        out->leader = face_of(c->config.protocol)->leader;
    }
    /* These are about the whole run, not about its last event. */
    if (p->judge >= BY_RUN && !p->node) out->event = (struct explain_point){.number = EXPLAIN_NONE};
}
