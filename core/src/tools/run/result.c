/* See result.h. */
#include "tools/run/result.h"

#include <string.h>

#include "base/json.h"
#include "base/unicode.h"
#include "check/replicated_log.h"
#include "check/unjudged.h"
#include "check/versioned.h"
#include "cluster/guest/program.h"
#include "cluster/guest/rpc.h"
#include "cluster/guest/server_logs.h"
#include "cluster/reports/directives.h"
#include "cluster/verdict/caveats.h"
#include "cluster/verdict/own_machine.h"
#include "guest/process/limits_met.h"
#include "guest/process/points_met.h"
#include "protocol/shard_bugs.h"
#include "tools/run/divergence.h"
#include "tools/run/liveness.h"
#include "tools/run/run.h"
#include "tools/run/together.h"

#define CHECK_SECONDS 5
#define CHECK_MEMORY ((size_t)128 << 20)

/* ---- the result ---- */

void result_free(struct run_result *r) {
    verdicts_free(&r->verdicts);
    json_decref(r->directives);
    json_decref(r->limits);
    json_decref(r->points);
    json_decref(r->caveats);
    json_decref(r->incidents);
    r->directives = r->limits = r->points = r->incidents = r->caveats = NULL;
}

void result_copy(struct run_result *to, const struct run_result *from) {
    result_free(to);
    *to = *from;
    json_incref(to->directives);
    json_incref(to->limits);
    json_incref(to->points);
    json_incref(to->caveats);
    json_incref(to->incidents);
    verdicts_copy(&to->verdicts, &from->verdicts);
}

static void sum_up(struct run_result *r) {
    bool stuck = true;
    VERDICTS_EACH(p, &r->verdicts) {
        if (p->verdict == VERDICT_VIOLATED && (p->judge > BY_RUN || strcmp(p->name, PROGRESS))) stuck = false;
    }
    enum verdict worst = verdicts_worst(&r->verdicts);
    r->verdict = worst == VERDICT_VIOLATED && stuck ? RUN_STUCK : (enum run_verdict)worst;
}

void result_put(struct run_result *r, const struct property *p) {
    verdicts_put(&r->verdicts, p);
    sum_up(r);
}

json_t *result_violated(const struct run_result *r) {
    json_t *names = json_array();
    VERDICTS_EACH(p, &r->verdicts) {
        if (p->verdict == VERDICT_VIOLATED) json_array_append_new(names, words_value(p->name));
    }
    return names;
}

/* A lack of progress says least, even if it came first. */
static const struct property *leading_violation(const struct run_result *r) {
    const struct property *first = NULL;
    VERDICTS_EACH(p, &r->verdicts) {
        if (p->verdict != VERDICT_VIOLATED || strcmp(p->name, PROGRESS) == 0) continue;
        if (!first || p->time < first->time) first = p;
    }
    return first ? first : verdicts_first(&r->verdicts);
}

json_t *result_texts(const struct run_result *r) {
    json_t *texts = json_object();
    VERDICTS_EACH(p, &r->verdicts) {
        if (p->verdict == VERDICT_VIOLATED) put_text(texts, p->name, *p->text ? p->text : "it does not hold");
    }
    return texts;
}

const char *result_text(const struct run_result *r) {
    const struct property *first = leading_violation(r);
    return first ? first->text : "";
}

int64_t result_time(const struct run_result *r) {
    const struct property *first = leading_violation(r);
    return first ? first->time : 0;
}

/* ---- what a run tells its cluster ---- */

static void tell(struct runner *r, const char *name, const char *violation, struct evidence evidence) {
    struct property p = property_of_run(r->cluster, BY_RUN, name, violation);
    p.evidence = evidence;
    cluster_tell(r->cluster, &p);
}

static void tell_convergence(struct runner *r) {
    char text[PROPERTY_TEXT_MAX];
    struct versioned_counts n;
    if (!r->result.probed || !versioned_counts_of(r->cluster->checkers, &n) || !n.differing) return;
    text_format(text, sizeof text, "the replicas of %llu key(s) still differ, long after all failures were healed",
                (unsigned long long)n.differing);
    tell(r, CONVERGENCE, text, (struct evidence){n.keys, CONVERGENCE_UNIT});
}

/* A user's protocol that takes no proposals owes no answer. */
static void tell_progress(struct runner *r) {
    struct property p = property_of_run(r->cluster, BY_RUN, PROGRESS, *r->stuck && !r->passive ? r->stuck : NULL);
    bool undrained = r->cluster->liveness.kind == CAVEAT_NOT_DRAINED;
    p.time = r->probe_deadline;
    if (lasting_is_stuck(r)) p.says = "a connected quorum makes progress while the faults of the other nodes last";
    if (r->passive)
        p.evidence = (struct evidence){0, "run(s) with proposals", .of_runs = true};
    else
        p.evidence = r->result.probed || lasting_is_stuck(r) ? evidence_of_runs(!undrained) : EVIDENCE_CUT_SHORT;
    cluster_tell(r->cluster, &p);
}

static void tell_raised(struct runner *r, struct runtime_counts *n) {
    if (n->untested) return;                         /* the workload's verdict says so */
    n->why_raised[strcspn(n->why_raised, "\n")] = 0; /* where a traceback begins */
    bool raised = cluster_machine_raised(r->cluster, n->why_raised, sizeof n->why_raised) || n->raised;
    size_t at = strlen(n->why_raised);
    if (r->spec.machine && only_restored_raised(r->cluster->checkers))
        text_format(n->why_raised + at, sizeof n->why_raised - at,
                    "; only machines that were restored from a snapshot have raised an exception");
    if (!protocol_is_program(r->cluster->config.protocol)) /* its text names the node, as the program does */
        memcpy(r->result.raisers, n->raisers, sizeof n->raisers);
    text_format(r->result.why_raised, sizeof r->result.why_raised, "%s", n->why_raised);
    struct property p = property_of_run(r->cluster, BY_RUN, NO_EXCEPTION, raised ? n->why_raised : NULL);
    p.origin = n->raised ? n->origin : origin_take(); /* the error of a query ends no node */
    cluster_tell(r->cluster, &p);
}

/* Replicas of the user's machine may diverge although they give the same answers to all commands. */
static void tell_states(struct runner *r, const struct verdicts *v) {
    char text[PROPERTY_TEXT_MAX];
    uint64_t pairs = 0;
    if (!verdicts_find(v, "state-machine-safety")) return; /* its nodes apply different logs */
    bool differ = !verdicts_first(v) && own_states_differ(r->cluster, &pairs, text, sizeof text);
    tell(r, SAME_STATE, differ ? text : NULL, (struct evidence){pairs, "pair(s) of nodes"});
}

bool property_is_missing(const struct property *p) {
    return p->judge == BY_CALLER && p->verdict == VERDICT_UNKNOWN; /* the caller's own verdicts are never unknown */
}

/* A saved violation must not replay as ok only because nothing judges it. The caller may still do that. */
static void tell_saved(struct runner *r, const char *name) {
    bool twice = !strcmp(name, DETERMINISM), differs = r->spec.hash && r->spec.hash != r->result.hash;
    struct property p = property_of_run(r->cluster, BY_CALLER, name, "this replay differs from the saved run");
    if (!twice || !differs) {
        property_set(&p, VERDICT_UNKNOWN,
                     twice ? "two runs of this seed have differed, which one replay cannot show; replay it again"
                           : "the saved run violated it, but its function is missing here; pass it to the replay");
        p.evidence.judged = 0;
    }
    cluster_tell(r->cluster, &p);
}

/* Notes whether a user's protocol did any work, and which kinds of events it had. */
static void look_at_work(struct runner *r) {
    const struct history *h = cluster_history(r->cluster);
    const struct trace *t = cluster_trace(r->cluster);
    bool answered = r->answered, sent = false;
    for (size_t i = 0; i < h->count && !answered; i++) {
        answered = h->operations[i].outcome == HISTORY_OK;
        if (h->operations[i].status == QRT_EUNSUPPORTED) r->passive = true;
    }
    for (uint64_t i = trace_first(t); r->passive && !sent && i < t->count; i++) sent = together_sends(trace_at(t, i));
    r->result.worked = answered || (r->passive && sent);
    r->result.kinds = r->coverage.kinds;
}

static void cover_reads(struct runner *r) {
    const struct history *h = cluster_history(r->cluster);
    for (size_t i = 0; i < h->count; i++)
        if (command_is_read(h->operations[i].function) && h->operations[i].outcome == HISTORY_OK)
            coverage_see(&r->coverage, COVERAGE_READ_SERVED);
}

void runner_end(struct runner *r) {
    struct cluster *c = r->cluster;
    struct run_result *s = &r->result;
    const struct verdicts *v = &c->judged.verdicts;
    struct runtime_counts counts;
    size_t i;
    json_t *name;
    replay_excuse_stall(r);
    if (!s->probed) specified_end(c);
    cluster_judge(c, (struct check_budget){CHECK_SECONDS, CHECK_MEMORY}, 0, &(struct error){0});
    if (!cluster_transacted(c, cluster_history(c)) && cluster_promises_linearizability(c)) cover_reads(r);
    if (c->config.protocol->user || r->spec.machine) look_at_work(r);
    c->class->counts(c->runtime, &counts);
    s->faults = counts.faults;
    fault_kinds_look(r);
    if (counts.limits) s->limits = limits_lines(counts.limits);
    s->points = points_tally(counts.points);
    if (r->spec.whole_plan || protocol_server(c->config.protocol)) s->directives = directives_value(c);
    if (protocol_server(c->config.protocol)) s->incidents = server_incidents_value(c);
    s->caveats = cluster_seed_caveats(c);
    s->events = cluster_trace(c)->count;
    s->hash = trace_hash(cluster_trace(c));
    s->sometimes = r->coverage.seen;
    s->heard = specified_heard(c);
    s->unjudged = checkers_unjudged(c->checkers, 0);
    memcpy(s->received, r->coverage.received, sizeof s->received);

    tell_convergence(r);
    if (!cluster_workload(c) && !c->config.protocol->watches) tell_progress(r); /* a workload demands it by itself */
    promises_tell(r);
    if (r->own || r->spec.machine) tell_raised(r, &counts);
    if (r->spec.machine) tell_states(r, v);
    json_array_foreach(r->spec.violated, i, name) {
        if (!verdicts_find(v, text_of(name))) tell_saved(r, property_kept_name(text_of(name)));
    }
    origin_take(); /* it is not that of a property which the caller adds */
    verdicts_copy(&s->verdicts, v);
    sum_up(s);
}

/* ---- what the caller judges ---- */

static void amend(struct runner *r, enum judged_by judge, const char *name, const char *violation, bool silent) {
    struct property p = property_of_run(r->cluster, judge, name, violation);
    p.origin = origin_take();
    p.evidence.silent = silent && !violation;
    p.evidence.affirmed = !silent && !violation;
    cluster_tell(r->cluster, &p);
    result_put(&r->result, &p);
    if (replay_fails_again(r)) *r->cluster->unreproduced = 0;
}

qrt_status runner_judge(struct runner *r, const char *property, const char *text, bool silent, struct error *e) {
    if (r->phase != RUN_DONE) return error_set(e, QRT_EINVAL, "a run is checked when it is over");
    if (runner_spent(r, e)) return QRT_ENOMEM;
    if (!*property || strlen(property) >= PROPERTY_NAME_MAX)
        return error_set(e, QRT_ERANGE, "a property's name has 1 to %d bytes", PROPERTY_NAME_MAX - 1);
    char other[PROPERTY_TEXT_MAX];
    if (text && r->cluster->differs) { /* after that warning, the caller tells what the other run has violated */
        text_fit(other, sizeof other, "in the other run of this seed: %s", text);
        text = other;
    }
    if (text && !strcmp(property, DETERMINISM) && protocol_is_program(r->cluster->config.protocol)) {
        text = program_differs(r->cluster->config.protocol);
        if (r->result.determinism != DETERMINISM_REQUIRE) return r->cluster->differs = text, QRT_OK;
    }
    amend(r, BY_CALLER, property_kept_name(property), text && !*text ? "it does not hold" : text, silent);
    return QRT_OK;
}

void runner_late(struct runner *r, const char *why) {
    char text[PROPERTY_TEXT_MAX];
    text_format(text, sizeof text, "time limit: %s", why);
    r->result.late = true;
    r->asks = 0;
    if (r->phase == RUN_DONE && !r->spent) amend(r, BY_RUN, NO_EXCEPTION, text, false);
}

/* ---- violations ---- */

static const char *advertised(const struct run_spec *spec) {
    const struct protocol *p = protocol_find(spec->protocol);
    const char *name = spec_get(spec, "bug");
    for (const struct bug *b = p && name ? protocol_bugs(p) : NULL; b && b->name; b++)
        if (!strcmp(b->name, name)) return b->property;
    return name && shard_bug_find(name) ? shard_bug_find(name)->property : NULL;
}

const struct property *run_harm(const struct runner *r) {
    const struct verdicts *v = &r->result.verdicts;
    const char *known = advertised(&r->spec);
    return known && verdicts_violate(v, known) ? verdicts_find(v, known) : verdicts_first(v);
}

uint64_t run_events_until(const struct runner *r, const char *property) {
    const struct trace *t = cluster_trace(r->cluster);
    const struct property *p = verdicts_find(&r->result.verdicts, property);
    int64_t time = p && (p->verdict == VERDICT_VIOLATED || p->hung) ? p->time : 0;
    uint64_t low = trace_first(t), high = t->count;
    while (low < high) {
        uint64_t middle = low + (high - low) / 2;
        if (trace_at(t, middle)->time <= time)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}
