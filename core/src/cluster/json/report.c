/* What users read, as JSON: the verdicts of a check, the table of nodes, one node's fields, a workload's figures. */
#include "base/names.h"
#include "base/text.h"
#include "check/linear/committed.h"
#include "check/unjudged.h"
#include "cluster/json/availability.h"
#include "cluster/json/evidence.h"
#include "cluster/json/values.h"
#include "cluster/json/work.h"
#include "cluster/own_machine.h"
#include "cluster/program.h"
#include "cluster/rpc.h"
#include "cluster/specified.h"
#include "cluster/timeout_advice.h"
#include "cluster/transaction.h"
#include "cluster/versioned.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BYZANTINE_NAMED 10 /* in a note; more are counted */

/* ---- check ---- */

static json_t *property_value(const char *name, const char *says, enum verdict v, const char *text, json_t *event,
                              json_t *time, uint16_t node, struct evidence evidence) {
    json_t *value = json_pack("{s:s, s:s, s:s, s:o, s:o, s:o, s:i}", "name", name, "says", says, "verdict",
                              verdict_name(v), "text", words_value(text), "event", event, "time", time, "node", node);
    add_evidence(value, evidence);
    return value;
}

static void add_properties(struct cluster *c, json_t *list, const struct property *p, size_t count) {
    for (size_t i = 0; i < count; i++) {
        bool bad = p[i].verdict == VERDICT_VIOLATED;
        json_t *value = property_value(p[i].name, p[i].says, p[i].verdict, p[i].text,
                                       bad ? json_integer((json_int_t)p[i].event) : json_null(),
                                       bad ? seconds_value(p[i].time) : json_null(), p[i].node, p[i].evidence);
        if (p[i].measured) json_object_set_new(value, "measured", json_true());
        if (bad) {
            struct explanation x;
            cluster_explain_one(c, &p[i], &x);
            json_object_set_new(value, "explained", explanation_value(&x));
        }
        json_array_append_new(list, value);
        worsen(&c->verdict, p[i].verdict);
    }
}

static int weight_of(const json_t *property) {
    const char *verdict = json_string_value(json_object_get(property, "verdict"));
    if (strcmp(verdict, "ok")) return strcmp(verdict, "violated") ? 2 : 3;
    return json_integer_value(json_object_get(property, "judged")) > 0;
}

/* A user's claim may have the name of a checker's property. Of the two, the one that says more stays. */
static void drop_namesakes(json_t *list) {
    for (size_t i = json_array_size(list); i-- > 0;)
        for (size_t k = 0; k < i; k++) {
            json_t *later = json_array_get(list, i), *earlier = json_array_get(list, k);
            if (!json_equal(json_object_get(later, "name"), json_object_get(earlier, "name"))) continue;
            if (weight_of(later) > weight_of(earlier)) json_array_set(list, k, later);
            json_array_remove(list, i);
            break;
        }
}

static json_t *history_value(const struct history *h, const struct linear_result *r) {
    size_t outcomes[4];
    history_outcomes(h, outcomes);
    json_t *v =
        json_pack("{s:I, s:I, s:I, s:I}", "operations", (json_int_t)h->count, "ok", (json_int_t)outcomes[HISTORY_OK],
                  "failed", (json_int_t)outcomes[HISTORY_FAILED], "unknown", (json_int_t)outcomes[HISTORY_UNKNOWN]);
    json_object_set_new(v, "pending", json_integer((json_int_t)outcomes[HISTORY_PENDING]));
    if (r) {
        json_object_set_new(v, "prefix", json_integer((json_int_t)r->prefix_count));
        json_object_set_new(v, "states", json_integer((json_int_t)r->states));
        json_object_set_new(v, "seconds", json_real(r->seconds));
    }
    return v;
}

static void add_linearizability(struct cluster *c, json_t *list, const struct history *h,
                                const struct linear_result *r) {
    struct explanation *x = &c->unordered;
    explain_history(h, r, x);
    if (x->property) explain_returns(cluster_trace(c), x);
    if (x->property && c->act.property && !strcmp(c->act.property, x->property)) x->act = c->act.point;
    bool kept = x->property && x->event.number != EXPLAIN_NONE;
    c->ordered = (struct property){.name = "linearizability",
                                   .says = LINEARIZABILITY_SAYS,
                                   .verdict = r->verdict,
                                   .event = kept ? x->event.number : EXPLAIN_NONE,
                                   .evidence = evidence_of_operations(r->judged)};
    free(c->order);
    c->order = mem_copy(r->prefix, r->prefix_count * sizeof *r->prefix);
    c->order_count = r->prefix_count;
    c->unfit = r->bad;
    text_format(c->ordered.text, sizeof c->ordered.text, "%s", r->explanation);
    json_t *value =
        property_value("linearizability", LINEARIZABILITY_SAYS, r->verdict, r->explanation,
                       kept ? json_integer((json_int_t)x->event.number) : json_null(),
                       x->property ? seconds_value(x->event.time) : json_null(), x->event.node, c->ordered.evidence);
    if (x->property) json_object_set_new(value, "explained", explanation_value(x));
    json_array_append_new(list, value);
    worsen(&c->verdict, r->verdict);
}

/* Only if a client has made a stale read. */
static void add_committed(struct cluster *c, json_t *list, const struct history *h) {
    struct committed r;
    committed_judge(h, &r);
    if (!r.reads) return;
    bool violated = r.bad < h->count;
    enum verdict verdict = violated ? VERDICT_VIOLATED : VERDICT_OK;
    json_t *time = violated ? seconds_value(h->operations[r.bad].return_ns) : json_null();
    uint16_t client = violated ? (uint16_t)(QRT_CLIENT + h->operations[r.bad].process) : 0;
    json_array_append_new(list, property_value(READ_COMMITTED, READ_COMMITTED_SAYS, verdict, r.text, json_null(), time,
                                               client, (struct evidence){r.reads, READ_COMMITTED_UNIT}));
    worsen(&c->verdict, verdict);
}

/* Pictures show the first of them that is violated. */
static void add_of_history(struct cluster *c, json_t *list, const struct isolated *all, size_t count) {
    const struct history *h = cluster_history(c);
    struct explanation *x = &c->unordered;
    for (size_t i = 0; i < count; i++) {
        const struct isolated *p = &all[i];
        bool bad = p->verdict == VERDICT_VIOLATED, shown = bad && !x->property && p->operation < h->count;
        if (shown) explain_operation(cluster_trace(c), h, p->operation, p->name, p->says, p->text, x);
        if (shown && c->act.property && !strcmp(c->act.property, p->name)) x->act = c->act.point;
        if (shown || !i) {
            c->ordered = (struct property){p->name, p->says, p->verdict,
                                           .event = shown ? x->event.number : EXPLAIN_NONE, .evidence = p->evidence};
            text_format(c->ordered.text, sizeof c->ordered.text, "%s", p->text);
        }
        json_t *event =
            shown && x->event.number != EXPLAIN_NONE ? json_integer((json_int_t)x->event.number) : json_null();
        json_array_append_new(list, property_value(p->name, p->says, p->verdict, p->text, event,
                                                   shown ? seconds_value(x->event.time) : json_null(), 0, p->evidence));
        worsen(&c->verdict, p->verdict);
    }
    c->unfit = SIZE_MAX;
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

static json_t *counts_value(const struct runtime_counts *n) {
    return json_pack("{s:I,s:I,s:I,s:I,s:I,s:I,s:I,s:I,s:I,s:I,s:I,s:I,s:I,s:I}", "delivered", (json_int_t)n->delivered,
                     "dropped", (json_int_t)n->dropped, "duplicated", (json_int_t)n->duplicated, "corrupted",
                     (json_int_t)n->corrupted, "lied", (json_int_t)n->lied, "reordered", (json_int_t)n->reordered,
                     "crashes", (json_int_t)n->crashes, "restarts", (json_int_t)n->restarts, "pauses",
                     (json_int_t)n->pauses, "wipes", (json_int_t)n->wipes, "raised", (json_int_t)n->raised, "faults",
                     (json_int_t)n->faults, "late", (json_int_t)n->late, "left_out", (json_int_t)n->left_out);
}

static void add_lateness(struct cluster *c) {
    for (uint16_t i = 1; i <= c->config.options.nodes; i++) {
        struct node_view v = cluster_view(c, i);
        bounds_late(c->bounds, i, v.late, v.late_at);
    }
}

bool report_assumption(struct cluster *c, json_t *root, char *text, size_t size) {
    struct breach planned = {.at = c->broken.at, .assumes = c->broken.assumes};
    if (!c->bounds && !planned.assumes) return false;
    text_format(planned.how, sizeof planned.how, "a fault of the plan: %s", fault_verb_name(c->broken.verb));
    if (c->bounds && c->runtime) add_lateness(c); /* a replay has no runtime */
    const struct breach *b = c->bounds ? bounds_first(c->bounds) : &planned;
    if (b->at < 0) return false;
    text_format(text, size, "assumption broken: %s at %.4g s; %s assumes that %s", b->how, (double)b->at / 1e9,
                c->config.protocol->name, b->assumes);
    json_object_set_new(root, "assumption",
                        json_pack("{s:s, s:s, s:o, s:o}", "assumes", b->assumes, "broken_by", b->how, "time",
                                  seconds_value(b->at), "text", words_value(text)));
    return true;
}

/* Notes that a live cluster could not keep up with its plan. */
static bool say_late(const struct runtime_counts *n, char *text, size_t size) {
    char node[32] = "";
    if (!n->late && !n->left_out) return false;
    if (n->late_node) snprintf(node, sizeof node, " of n%u", n->late_node);
    size_t at = text_format(text, size, "the plan was ahead of its processes: %llu faults came late",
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

static bool say_idle(const struct runtime_counts *n, char *text, size_t size) {
    if (!n->idle) return false;
    text_format(text, size,
                "directives that found no node, such as a leader, and did nothing: %llu, first the %s at %.4g s",
                (unsigned long long)n->idle, fault_verb_name(n->idle_verb), (double)n->idle_ns / 1e9);
    return true;
}

/* Notes that a live trace has lost its beginning. */
static bool say_forgotten(const struct cluster *c, const struct trace *t, char *text, size_t size) {
    uint64_t first = trace_first(t);
    if (c->config.options.runtime != RUNTIME_LIVE || c->config.options.record != RECORD_LAST || !first) return false;
    text_format(text, size, "the trace keeps the last %llu of %llu events; record=all keeps every one",
                (unsigned long long)(t->count - first), (unsigned long long)t->count);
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
    "nothing was judged: no checker was on (check=false), or the protocol has none, and no client's history says more";

void report_check(struct cluster *c, const struct linear_result *linear) {
    const struct trace *t = cluster_trace(c);
    const struct history *h = cluster_history(c);
    json_t *list = json_array();
    char note[ERROR_TEXT_MAX];
    struct runtime_counts counts; /* taken once: a live cluster goes on */
    c->class->counts(c->runtime, &counts);
    c->verdict = VERDICT_OK;
    c->unordered.property = NULL;
    c->ordered.name = NULL;
    size_t count = 0;
    const struct property *p = c->checkers ? checkers_properties(c->checkers, &count) : NULL;
    add_properties(c, list, p, count);
    if (linear && h->count) add_linearizability(c, list, h, linear);
    bool transacted = !linear && cluster_transacted(c);
    bool inherited = c->class->inherited && c->class->inherited(c->runtime); /* then values may have no writer */
    struct isolated isolation[2];
    struct rpc_verdicts served = {.figures = NULL};
    if (transacted) add_of_history(c, list, isolation, cluster_isolated(c, isolation));
    if (cluster_workload(c)) rpc_judge(c, c->check_seconds, &served);
    if (served.count) add_of_history(c, list, served.all, served.count);
    if (linear || (transacted && !inherited)) add_committed(c, list, h);
    specified_look(c);
    add_properties(c, list, c->judged, c->judged_count);
    drop_namesakes(list);
    bool judged = json_array_size(list) > 0;
    if (!judged) c->verdict = VERDICT_UNKNOWN;
    json_t *root =
        json_pack("{s:s, s:o, s:I, s:o, s:o, s:o, s:o}", "verdict", verdict_name(c->verdict), "hash",
                  hash_value(trace_hash(t)), "events", (json_int_t)t->count, "time", seconds_value(cluster_now(c)),
                  "properties", list, "history", history_value(h, linear), "counts", counts_value(&counts));
    add_measures(c, root);
    versioned_report(c, root);
    if (served.figures) json_object_set_new(root, "workload", served.figures);
    specified_report(c, root);
    unjudged_warn(checkers_unjudged(c->checkers, 0), root);
    json_t *notes = json_array();
    json_object_set_new(root, "availability", availability_value(c, note, sizeof note));
    if (!judged) json_array_append_new(notes, json_string(NOTHING_JUDGED));
    if (report_assumption(c, root, note, sizeof note)) json_array_append_new(notes, json_string(note));
    if (timeout_advice_note(c, t, note, sizeof note)) json_array_append_new(notes, json_string(note));
    if (say_byzantine(c, note, sizeof note)) json_array_append_new(notes, json_string(note));
    if (say_late(&counts, note, sizeof note)) json_array_append_new(notes, json_string(note));
    if (say_missed(&counts, note, sizeof note)) json_array_append_new(notes, json_string(note));
    if (say_idle(&counts, note, sizeof note)) json_array_append_new(notes, json_string(note));
    if (say_forgotten(c, t, note, sizeof note)) json_array_append_new(notes, json_string(note));
    if (own_query_raised(c, note, sizeof note)) json_array_append_new(notes, text_value(bytes_text(note)));
    if (served.note) json_array_append_new(notes, json_string(served.note));
    json_object_set_new(root, "notes", notes);
    if (program_in_real_time(c))
        json_array_append_new(notes, json_string("the programs ran in real time, so this run cannot be repeated"));
    if (served.count && protocol_is_program(c->config.protocol))
        counts = (struct runtime_counts){0}; /* a property says it */
    add_raised(root, counts.raisers, counts.why_raised);
    json_object_set_new(root, "not_judged", left_out_value(c));
    json_t *transactions = report_transactions(c);
    if (transactions) json_object_set_new(root, "transactions", transactions);
    dump_value(root, &c->report, 15);
}

/* ---- status ---- */

/* Whether the node takes requests, or knows the leader. */
static bool is_ready(const struct cluster *c, const struct node_view *v, const struct shard_roles *shards) {
    if (shards) return v->up && !v->paused && !shards->recovers && !shards->lacks_leader;
    bool votes = v->up && !v->paused && v->status.role != QRT_ROLE_RECOVERING;
    return votes && (v->status.leader || c->config.protocol->leaderless);
}

/* A protocol without leaders has no followers either. */
static const char *role_word(const struct cluster *c, const struct node_view *v, const struct shard_roles *shards) {
    if (!v->up) return "down";
    if (shards && shards->leads) return trace_role_name(QRT_ROLE_LEADER);
    if (shards && shards->recovers) return trace_role_name(QRT_ROLE_RECOVERING);
    if (node_list_has(protocol_byzantine(c->config.protocol), v->node)) return "byzantine";
    bool witness = v->node + runtime_witnesses(&c->config) > c->config.options.nodes && runtime_witnesses(&c->config);
    if (witness && v->status.role == QRT_ROLE_FOLLOWER) return "witness";
    if (!cluster_has_leaders(c) && v->status.role == QRT_ROLE_FOLLOWER) return "up";
    return trace_role_name(v->status.role);
}

/* The name that a user's simulated node has given its role. */
static void add_own_role(const struct cluster *c, const struct node_view *v, json_t *node) {
    const struct protocol_user *user = c->config.protocol->user;
    char name[NAME_TEXT_MAX];
    if (!v->state || !user || !user->node || !user->node(v->state).role || node_list_has(user->byzantine, v->node))
        return;
    name_text(user->node(v->state).role, name);
    json_object_set_new(node, "role", words_value(name));
}

/* Null: not known. */
static json_t *sample_value(const struct vitals *s) {
    json_t *o = json_object();
    for (int m = 0; m < METRICS; m++)
        json_object_set_new(o, metric_names[m],
                            s->of[m] < 0 ? json_null() : json_real((double)s->of[m] / SAMPLE_WHOLE));
    return o;
}

/* shards: NULL if the cluster has no shards. */
static json_t *node_value(struct cluster *c, uint16_t place, const struct shard_roles *shards) {
    uint16_t node = cluster_number(c, place);
    struct node_view v = cluster_view(c, place);
    const struct protocol_status *s = &v.status;
    json_t *o = json_pack("{s:i, s:b, s:b, s:s, s:I, s:i, s:I, s:I, s:I, s:I}", "node", node, "up", v.up, "paused",
                          v.paused, "role", role_word(c, &v, shards), "term", (json_int_t)s->term, "leader", s->leader,
                          "first", (json_int_t)s->first, "last", (json_int_t)s->last, "commit", (json_int_t)s->commit,
                          "applied", (json_int_t)s->applied);
    add_own_role(c, &v, o);
    json_t *counts = json_pack("{s:I, s:I, s:I, s:I, s:I}", "sent", (json_int_t)v.counts.sent, "received",
                               (json_int_t)v.counts.received, "rejected", (json_int_t)v.counts.rejected, "persisted",
                               (json_int_t)v.counts.persisted, "bytes_sent", (json_int_t)v.counts.bytes_sent);
    json_object_update(o, counts);
    json_decref(counts);
    json_t *suspects = json_array();
    for (uint16_t i = 1; i <= c->config.options.nodes; i++)
        if (v.suspects[(i - 1) / 64] >> (i - 1) % 64 & 1)
            json_array_append_new(suspects, json_integer(cluster_number(c, i)));
    json_object_set_new(o, "suspects", suspects);
    if (c->config.watch.health.on) json_object_set_new(o, "sample", sample_value(&v.sample));
    json_object_set_new(o, "ready", json_boolean(is_ready(c, &v, shards)));
    add_busy(c, place, o);
    if (c->config.options.transport) {
        json_object_set_new(o, "pid", json_integer(v.pid));
        json_t *own =
            json_pack("{s:I, s:I, s:I, s:I, s:I, s:I}", "restarts", (json_int_t)v.restarts, "refused",
                      (json_int_t)v.refused, "shut", (json_int_t)v.shut, "unaccepted", (json_int_t)v.unaccepted,
                      "memory", (json_int_t)v.memory, "memory_budget", (json_int_t)v.memory_budget);
        json_object_update(o, own);
        json_decref(own);
    }
    if (*c->config.options.capture || v.captured || v.uncaptured)
        json_object_set_new(o, "capture",
                            json_pack("{s:I, s:I, s:o}", "bytes", (json_int_t)v.captured, "lost",
                                      (json_int_t)v.uncaptured, "why", words_value(v.why_uncaptured)));
    if (v.metrics_port) json_object_set_new(o, "metrics_port", json_integer(v.metrics_port));
    char warning[ERROR_TEXT_MAX] = "";
    view_warning_text(&v, warning, sizeof warning);
    json_t *disk = json_pack("{s:b, s:I, s:I, s:I}", "full", v.full, "reserve", (json_int_t)v.reserve, "refused",
                             (json_int_t)v.counts.disk_refused, "skipped", (json_int_t)v.skipped);
    json_object_set_new(o, "disk", disk);
    json_object_set_new(o, "other_version", json_integer((json_int_t)v.counts.other_version));
    json_object_set_new(o, "warning", words_value(warning));
    json_object_set_new(o, "why_down", words_value(v.why_down));
    if (c->remote) json_object_set_new(o, "injected", words_value(v.injected));
    if (c->remote && !*cluster_part(c, place)) json_object_set_new(o, "removed", json_true());
    if (c->config.founders || c->remote) json_object_set_new(o, "part", json_string(cluster_part(c, place)));
    return o;
}

static bool any_injected(struct cluster *c) {
    struct node_view v = {0};
    for (uint16_t i = 1; i <= c->config.options.nodes && !*v.injected; i++) v = cluster_view(c, i);
    return *v.injected;
}

static void add_words(char *headline, size_t size, const char *words) {
    size_t length = strlen(headline);
    snprintf(headline + length, size - length, "; %s", words);
}

/* In the order of their numbers. */
static json_t *nodes_value(struct cluster *c) {
    uint16_t places[SIM_NODES_MAX], numbers[SIM_NODES_MAX], count = 0;
    for (uint16_t i = 1; i <= c->config.options.nodes; i++) {
        uint16_t node = cluster_number(c, i), at = count;
        if (!node) continue;
        for (; at && numbers[at - 1] > node; at--) {
            numbers[at] = numbers[at - 1];
            places[at] = places[at - 1];
        }
        numbers[at] = node;
        places[at] = i;
        count++;
    }
    struct shard_roles roles[FAULT_NODES_MAX + 1];
    json_t *nodes = json_array();
    cluster_shard_roles(c, roles);
    for (uint16_t i = 0; i < count; i++)
        json_array_append_new(nodes, node_value(c, places[i], c->config.shards.count ? &roles[places[i]] : NULL));
    return nodes;
}

const char *report_status(struct cluster *c) {
    char why[ERROR_TEXT_MAX] = "", headline[2 * ERROR_TEXT_MAX], disks[ERROR_TEXT_MAX / 2];
    uint16_t leader = cluster_number(c, c->class->leader(c->runtime));
    bool sharded = c->config.shards.count, ready = (leader && !sharded) || cluster_no_leader(c, why, sizeof why);
    char slots[ERROR_TEXT_MAX / 2];
    json_t *unserved = sharded ? json_array() : NULL;
    bool moving = cluster_unserved(c, unserved, slots, sizeof slots);
    if (moving && ready) snprintf(why, sizeof why, "%s", slots);
    if (leader && !sharded)
        snprintf(headline, sizeof headline, "n%u leads", leader);
    else
        snprintf(headline, sizeof headline, "%s%s", cluster_has_leaders(c) && !(sharded && ready) ? "no leader: " : "",
                 why);
    if (moving && !ready) add_words(headline, sizeof headline, slots);
    if (leader && cluster_one_copy(c))
        add_words(headline, sizeof headline, "it is alone in the view, so writes have one copy");
    bool full = cluster_full(c, disks, sizeof disks);
    if (full) add_words(headline, sizeof headline, disks);
    if (c->remote && any_injected(c)) add_words(headline, sizeof headline, "faults are injected");
    if (cluster_slow(c, disks, sizeof disks)) add_words(headline, sizeof headline, disks);
    struct runtime_counts counts;
    c->class->counts(c->runtime, &counts);
    json_t *nodes = nodes_value(c), *options = json_object();
    struct cluster_options given = runtime_options_given(&c->config);
    add_options(options, &cluster_option_table, &given, NULL);
    add_options(options, &c->config.protocol->options, c->protocol_options, NULL);
    json_t *root = json_pack(
        "{s:s, s:s, s:o, s:o, s:i, s:b, s:b, s:o, s:o, s:o, s:o, s:o}", "protocol", c->config.protocol->name, "runtime",
        c->class->name, "machine", words_value(c->config.machine->name), "now", seconds_value(cluster_now(c)), "leader",
        leader, "ready", ready, "writable", ready && (!full || cluster_has_room(c)), "reason", words_value(why),
        "headline", words_value(headline), "nodes", nodes, "counts", counts_value(&counts), "options", options);
    if (c->config.protocol->versioned) json_object_set_new(root, "versioned", json_true());
    if (sharded) json_object_set_new(root, "shards", cluster_shards(c));
    if (sharded) json_object_set_new(root, "unserved", unserved);
    add_busiest(c, root);
    return dump_value(root, &c->text, 15);
}

static void inspect_field(void *context, const char *name, const char *value) {
    json_object_set_new(context, name, words_value(value));
}

void report_no_state(struct cluster *c, uint16_t node, struct error *e) {
    struct node_view v = {0};
    uint16_t place = cluster_place(c, node, e);
    if (place) v = cluster_view(c, place);
    if (c->remote && *v.why_down)
        error_set(e, v.denied ? QRT_EDENIED : QRT_EDOWN, "n%u: %s", node, v.why_down);
    else
        error_set(e, QRT_EDOWN, "n%u is down: a crashed node has no state to show; restart it first", node);
}

const char *report_inspect(struct cluster *c, uint16_t node, struct error *e) {
    uint16_t place = cluster_place(c, node, e);
    if (!place || cluster_refuses(c, FEATURE_NODE_STATE, e)) return NULL;
    json_t *root = json_object();
    if (!c->class->inspect(c->runtime, place, inspect_field, root)) {
        json_decref(root);
        report_no_state(c, node, e);
        return NULL;
    }
    return dump_value(root, &c->text, 15);
}

/* The fields of the status prevail. */
static void typed_field(void *context, const char *name, const char *text) {
    json_error_t ignored;
    if (json_object_get(context, name)) return;
    json_t *value = text_to_json(text, strlen(text), JSON_DECODE_ANY, &ignored);
    bool typed = json_is_integer(value) || json_is_boolean(value);
    json_object_set_new(context, name, typed ? json_incref(value) : words_value(text));
    json_decref(value);
}

const char *report_node(struct cluster *c, uint16_t node, struct error *e) {
    struct shard_roles roles[FAULT_NODES_MAX + 1];
    struct error ignored;
    uint16_t place = cluster_place(c, node, e);
    if (!place) return NULL;
    cluster_shard_roles(c, roles);
    json_t *root = node_value(c, place, c->config.shards.count ? &roles[place] : NULL);
    if (!cluster_refuses(c, FEATURE_NODE_STATE, &ignored)) c->class->inspect(c->runtime, place, typed_field, root);
    return dump_value(root, &c->text, 15);
}

static void add_text(void *context, const char *text) {
    json_array_append_new(context, words_value(text));
}

const char *report_tracebacks(struct cluster *c) {
    json_t *root = json_array();
    if (c->class->tracebacks) c->class->tracebacks(c->runtime, add_text, root);
    return dump_value(root, &c->text, 15);
}

/* ---- load ---- */

static json_t *latency_value(const struct ranked *latencies) {
    const struct {
        const char *name;
        double share;
    } points[] = {{"p50", .5}, {"p99", .99}, {"p999", .999}, {"max", 1}};
    json_t *o = json_object();
    for (size_t i = 0; i < 4; i++) {
        json_t *value = latencies->count ? seconds_value(ranked_percentile(latencies, points[i].share)) : json_null();
        json_object_set_new(o, points[i].name, value);
    }
    return o;
}

static uint16_t rpc_client_count(const struct cluster *c) {
    struct rpc_numbers n = {0};
    if (cluster_workload(c)) rpc_numbers(cluster_workload(c), (uint16_t)c->config.options.nodes, &n, NULL);
    return n.clients;
}

const char *report_load(struct cluster *c) {
    struct history_tally *t = &c->tally;
    const struct history *h = cluster_history(c);
    size_t unsent = h->unsent_count;
    tally_look(t, h);
    json_t *each = json_object();
    for (uint8_t f = 1; f <= COMMAND_PROPOSE; f++)
        if (t->functions[f] && command_name(f))
            json_object_set_new(each, command_name(f), json_integer((json_int_t)t->functions[f]));
    for (uint8_t f = HISTORY_TRANSACTION + 1; f <= HISTORY_CALL; f++)
        if (t->functions[f])
            json_object_set_new(each, history_function_name(f), json_integer((json_int_t)t->functions[f]));
    size_t transactions = t->functions[HISTORY_TRANSACTION];
    if (transactions) json_object_set_new(each, "transaction", json_integer((json_int_t)transactions));
    json_t *root = json_pack("{s:I, s:I, s:I, s:I, s:I, s:o, s:o}", "clients",
                             (json_int_t)(c->loaded ? c->workload.clients : rpc_client_count(c)), "operations",
                             (json_int_t)(t->seen + unsent), "ok", (json_int_t)t->outcomes[HISTORY_OK], "failed",
                             (json_int_t)(t->outcomes[HISTORY_FAILED] + unsent), "unknown",
                             (json_int_t)t->outcomes[HISTORY_UNKNOWN], "latency", latency_value(&t->latencies),
                             "by_operation", each);
    json_object_set_new(root, "pending", json_integer((json_int_t)t->outcomes[HISTORY_PENDING]));
    if (transactions)
        json_object_set_new(root, "transactions",
                            json_pack("{s:I, s:I, s:I, s:I}", "begun", (json_int_t)transactions, "committed",
                                      (json_int_t)t->committed, "first_try",
                                      (json_int_t)(t->committed - cluster_history(c)->restarted), "conflicts",
                                      (json_int_t)t->conflicts));
    add_rates(c, root);
    add_busiest(c, root);
    char text[ERROR_TEXT_MAX];
    json_object_set_new(root, "availability", availability_value(c, text, sizeof text));
    return dump_value(root, &c->text, 15);
}
