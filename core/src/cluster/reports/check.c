/* See check.h. */
#include "cluster/reports/check.h"

#include <stdio.h>

#include "base/text.h"
#include "check/unjudged.h"
#include "cluster/advice/timeout_advice.h"
#include "cluster/figures/availability.h"
#include "cluster/guest/program.h"
#include "cluster/guest/rpc.h"
#include "cluster/reports/directives.h"
#include "cluster/reports/evidence.h"
#include "cluster/reports/values.h"
#include "cluster/transaction.h"
#include "cluster/verdict/breach.h"
#include "cluster/verdict/caveats.h"
#include "cluster/verdict/outage.h"
#include "cluster/verdict/own_machine.h"
#include "cluster/verdict/specified.h"
#include "cluster/verdict/steps.h"
#include "cluster/versioned.h"
#include "guest/process/limits_met.h"
#include "guest/server/run_log.h"
#include "guest/server/server.h"
#include "user/impure.h"

#define CHECK_SECONDS 60
#define BYZANTINE_NAMED 10 /* in a note; more are counted */

/* Whether the run gave a built-in protocol's property nothing to check. That is no news, so it is not printed. For a
 * user's protocol or property it is: a call may be missing. */
static bool is_unused(const struct cluster *c, const struct property *p) {
    return p->judge == BY_CHECKER && !c->config.protocol->user && p->verdict == VERDICT_OK && !p->evidence.judged &&
           !p->evidence.cut_short && !*p->text;
}

static json_t *property_value(struct cluster *c, const struct trace *t, const struct property *p) {
    bool bad = p->verdict == VERDICT_VIOLATED;
    struct explanation x;
    json_t *value = json_pack("{s:s, s:s, s:s, s:o, s:n, s:n, s:i}", "name", p->name, "says", p->says, "verdict",
                              verdict_name(p->verdict), "text", words_value(p->text), "event", "time", "node", p->node);
    add_evidence(value, p->evidence);
    if (p->measured) put_bool(value, "measured", true);
    if (is_unused(c, p)) put_bool(value, "unused", true);
    if (!bad) return value;
    if (p->event != EXPLAIN_NONE) put_int(value, "event", p->event);
    put_seconds(value, "time", p->time);
    cluster_explain(c, t, p, &x);
    json_object_set_new(value, "explained", explanation_value(&x));
    cluster_steps_report(c, p, value);
    return value;
}

json_t *properties_value(struct cluster *c, const struct trace *t) {
    json_t *list = json_array();
    VERDICTS_EACH(p, &c->judged.verdicts) json_array_append_new(list, property_value(c, t, p));
    return list;
}

json_t *outcomes_value(const struct history *h) {
    struct endings n = endings_of(h);
    json_t *value = json_object();
    endings_put(value, &n);
    if (h->dropped.count) put_int(value, "dropped", h->dropped.count);
    return value;
}

static json_t *history_value(const struct history *h, const struct order_found *order) {
    json_t *value = outcomes_value(h);
    if (!order->searched) return value;
    put_int(value, "prefix", order->count);
    put_int(value, "states", order->states);
    put_real(value, "seconds", order->seconds);
    return value;
}

static void add_measures(struct cluster *c, json_t *root) {
    if (!c->checkers) return;
    struct agreement_measure m;
    if (!checkers_measure(c->checkers, cluster_now(c), &m)) return;
    json_object_set_new(root, "consistency",
                        json_pack("{s:s, s:f, s:o}", "of", m.of, "share", m.consistent_share, "first_inconsistent",
                                  m.first_inconsistent < 0 ? json_null() : seconds_value(m.first_inconsistent)));
    json_object_set_new(root, "consensus",
                        json_pack("{s:o}", "at", m.consensus_at < 0 ? json_null() : seconds_value(m.consensus_at)));
}

json_t *counts_value(const struct runtime_counts *n) {
    json_t *o = json_object();
#define PUT(field) put_int(o, #field, n->field)
    PUT(delivered), PUT(dropped), PUT(duplicated), PUT(corrupted), PUT(lied), PUT(reordered), PUT(crashes);
    PUT(restarts), PUT(pauses), PUT(wipes), PUT(raised);
    put_int(o, "faults", n->injected);
    PUT(late), PUT(left_out);
#undef PUT
    return o;
}

bool report_assumption(struct cluster *c, json_t *root, char *text, size_t size) {
    struct breach b = cluster_breach(c);
    if (!b.assumes) return false;
    size_t used = text_format(text, size, "assumption broken: ");
    breach_say(c, &b, text + used, size - used);
    json_object_set_new(root, "assumption",
                        json_pack("{s:s, s:s, s:o, s:o}", "assumes", b.assumes, "broken_by", b.how, "time",
                                  seconds_value(b.at), "text", words_value(text)));
    return true;
}

/* Notes that a live cluster could not keep up with its plan. */
static bool say_late(const struct runtime_counts *n, char *text, size_t size) {
    char node[32] = "";
    if (!n->late && !n->left_out) return false;
    if (n->late_node) snprintf(node, sizeof node, " of n%u", n->late_node);
    size_t at = text_format(text, size, "the plan was ahead of its processes: %llu fault(s) came late",
                            (unsigned long long)n->late);
    if (n->late)
        at += text_format(text + at, size - at, ", the %s%s by %.3g s", fault_verb_name(n->late_verb), node,
                          (double)n->late_most / 1e9);
    if (n->left_out)
        text_format(text + at, size - at, "; %llu crashes and pauses, overdue by a second, were left out",
                    (unsigned long long)n->left_out);
    return true;
}

/* Notes a plan that was made for another run: ids of messages depend on the seed and on all earlier calls. */
static bool say_missed(const struct runtime_counts *n, char *text, size_t size) {
    if (!n->missed) return false;
    text_format(text, size,
                "the plan has messages that were not under way (%llu, the first #%llx): nothing happened to them",
                (unsigned long long)n->missed, (unsigned long long)n->missed_message);
    return true;
}

/* Notes that a live trace has lost its beginning. */
static bool say_forgotten(const struct cluster *c, const struct trace *t, char *text, size_t size) {
    uint64_t first = trace_first(t);
    if (c->config.options.runtime != RUNTIME_LIVE || c->config.options.record != RECORD_LAST || !first) return false;
    text_format(text, size, "the trace keeps the last %llu of %llu event(s); record=all keeps every one",
                (unsigned long long)(t->count - first), (unsigned long long)t->count);
    return true;
}

static bool say_dropped(const struct history *h, char *text, size_t size) {
    if (!h->dropped.count) return false;
    text_format(text, size,
                "the history keeps the last %zu operation(s), and has dropped %llu; history=\"all\" keeps every one",
                h->count, (unsigned long long)h->dropped.count);
    return true;
}

static bool say_byzantine(const struct cluster *c, char *text, size_t size) {
    struct node_list byzantine = protocol_byzantine(c->config.protocol);
    size_t at = text_format(text, size, "the verdicts are about the honest nodes; Byzantine:");
    for (uint16_t i = 0; i < byzantine.count && i < BYZANTINE_NAMED; i++)
        at += text_format(text + at, size - at, "%s n%u", i ? "," : "", byzantine.ids[i]);
    if (byzantine.count > BYZANTINE_NAMED)
        text_format(text + at, size - at, " and %u more", byzantine.count - BYZANTINE_NAMED);
    return byzantine.count;
}

static const char NOTHING_JUDGED[] =
    "nothing was checked: no checker was on (check=false), or the protocol has none, and no client's history says more";

static void add_notes(struct cluster *c, const struct runtime_counts *counts, json_t *root) {
    const struct trace *t = cluster_trace(c);
    json_t *notes = json_array();
    char note[ERROR_TEXT_MAX];
    json_object_set_new(root, "availability", availability_value(c, note, sizeof note));
    if (!c->judged.verdicts.count) json_array_append_new(notes, json_string(NOTHING_JUDGED));
    if (report_assumption(c, root, note, sizeof note)) json_array_append_new(notes, json_string(note));
    if (outage_note(c, note, sizeof note)) json_array_append_new(notes, json_string(note));
    if (timeout_advice_note(c, t, note, sizeof note)) json_array_append_new(notes, json_string(note));
    if (say_byzantine(c, note, sizeof note)) json_array_append_new(notes, json_string(note));
    if (say_late(counts, note, sizeof note)) json_array_append_new(notes, json_string(note));
    if (say_missed(counts, note, sizeof note)) json_array_append_new(notes, json_string(note));
    if (say_forgotten(c, t, note, sizeof note)) json_array_append_new(notes, json_string(note));
    if (c->remote && say_dropped(cluster_history(c), note, sizeof note))
        json_array_append_new(notes, json_string(note));
    if (c->judged.workload && rpc_say_thin(c, note, sizeof note)) json_array_append_new(notes, json_string(note));
    if (c->steps && *c->steps->note) json_array_append_new(notes, json_string(c->steps->note));
    if (c->judged.note) json_array_append_new(notes, json_string(c->judged.note));
    if (counts->log && counts->log->warning) json_array_append_new(notes, words_value(counts->log->warning));
    const struct server *server = protocol_server(c->config.protocol);
    if (server && server->remark) json_array_append_new(notes, json_string(server->remark));
    if (c->differs) json_array_append_new(notes, json_pack("s+", "warning: ", c->differs));
    if (program_in_real_time(c))
        json_array_append_new(notes, json_string("the programs ran in real time, so this run cannot be repeated"));
    json_object_set_new(root, "notes", notes);
}

/* For pytest's fixture, which lets pending work end. */
static void add_patience(struct cluster *c, json_t *root) {
    const struct specification *s = protocol_specification(c->config.protocol);
    bool given = s && s->settle_given;
    if (checkers_owed(c->checkers)) put_seconds(root, "patience", cluster_patience(c, given ? s->settle : 0, !given));
}

void cluster_write_report(struct cluster *c) {
    const struct trace *t = cluster_trace(c);
    struct runtime_counts counts; /* taken once: a live cluster goes on */
    char title[128];
    json_t *root = json_object();
    c->class->counts(c->runtime, &counts);
    cluster_verdicts(c); /* the trace of a live cluster may have grown */
    struct outcome outcome = cluster_outcome(c);
    outcome_put(&outcome, root);
    cluster_title(c, title, sizeof title);
    json_object_set_new(root, "title", words_value(title));
    json_object_set_new(root, "hash", hash_value(trace_hash(t)));
    put_int(root, "events", t->count);
    put_seconds(root, "time", cluster_now(c));
    json_object_set_new(root, "properties", properties_value(c, t));
    json_object_set_new(root, "history", history_value(cluster_history(c), &c->judged.order));
    json_object_set_new(root, "counts", counts_value(&counts));
    add_measures(c, root);
    versioned_report(c, root);
    if (c->judged.workload) json_object_set(root, "workload", c->judged.workload);
    impure_warn(protocol_impure(c->config.protocol), root);
    specified_report(c, root);
    add_patience(c, root);
    unjudged_warn(checkers_unjudged(c->checkers, 0), root);
    add_notes(c, &counts, root);
    if (counts.limits && (cluster_verdict(c) != VERDICT_OK || counts.raised))
        json_object_set_new(root, "limits", limits_lines(counts.limits));
    directives_report(directives_value(c), root, "notes");
    if (c->judged.workload && protocol_is_program(c->config.protocol))
        counts = (struct runtime_counts){0}; /* a property says it */
    add_raised(root, counts.raisers, counts.why_raised);
    json_object_set_new(root, "not_judged", left_out_value(c));
    json_t *transactions = report_transactions(c);
    if (transactions) json_object_set_new(root, "transactions", transactions);
    dump_value(root, &c->report, 15);
}

qrt_status cluster_check(struct cluster *c, double seconds, size_t memory, int64_t slice_ns, struct error *e) {
    struct check_budget budget = {seconds > 0 ? seconds : CHECK_SECONDS, memory, .refuses = true};
    qrt_status s = cluster_judge(c, budget, slice_ns, e);
    if (!s) cluster_write_report(c);
    return s;
}
