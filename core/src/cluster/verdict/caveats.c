/* See caveats.h. */
#include "cluster/verdict/caveats.h"

#include "base/json.h"
#include "check/atomic.h"
#include "check/primary.h"
#include "client/rpc/clients.h"
#include "cluster/advice/bind.h"
#include "cluster/guest/program.h"
#include "cluster/guest/program_disks.h"
#include "cluster/guest/rpc.h"
#include "cluster/reports/directives.h"
#include "cluster/verdict/breach.h"
#include "fault/idle.h"
#include "fault/verbs.h"
#include "guest/server/run_log.h"
#include "guest/server/server.h"
#include "runtime/nemesis.h"

static void add_idle_faults(struct cluster *c, struct outcome *o) {
    json_t *rows = directives_value(c), *idle = idle_value(rows);
    outcome_idle(o, idle);
    json_decref(idle);
    json_decref(rows);
}

/* Whether no fault has hit a node or a link, and no row of `directives` can say so. */
static bool lacks_faults(const struct cluster *c) {
    struct runtime_counts n;
    c->class->counts(c->runtime, &n);
    if (n.crashes || n.pauses) return false;
    struct fault_log log = c->class->fault_log(c->runtime);
    bool lacks = !log.outcomes.count;
    for (size_t i = 0; lacks && i < log.records.count; i++) {
        const struct fault_record *r = &log.records.at[i];
        lacks = !fault_verb_undo(r->verb) || (r->eio && !r->messages);
    }
    fault_log_free(&log);
    return lacks;
}

/* Whether no call has failed with EIO, and no row of `directives` can say so. */
static bool lacks_io_errors(const struct cluster *c) {
    struct fault_log log = c->class->fault_log(c->runtime);
    bool lacks = true;
    for (size_t i = 0; lacks && i < log.records.count; i++) {
        const struct fault_record *r = &log.records.at[i];
        lacks = !r->eio || (!r->messages && !r->outcome);
    }
    fault_log_free(&log);
    return lacks;
}

static void add_idle_nemesis(const struct cluster *c, struct outcome *o) {
    const struct rpc_options *w = cluster_workload(c);
    if (!w || c->replaces_nemesis || !nemesis_has_faults(w)) return;
    if (c->config.options.nodes == 1 && nemesis_splits_nodes(w))
        outcome_caveat(o, CAVEAT_FAULT_NEVER_HAPPENED, "the nemesis made no partition\n  there is only one node");
    else if (lacks_faults(c))
        outcome_caveat(o, CAVEAT_FAULT_NEVER_HAPPENED,
                       "the nemesis injected no fault\n  the run ended too early, or no node had the named role");
    else if (nemesis_fails_calls(w) && lacks_io_errors(c))
        outcome_caveat(o, CAVEAT_FAULT_NEVER_HAPPENED,
                       "the nemesis eio made no call fail\n  it met no write or sync of a file");
}

static bool nodes_have_talked(const struct cluster *c) {
    if (!protocol_server(c->config.protocol)) return c->config.options.nodes > 1; /* a program may need no messages */
    for (uint16_t node = 1; node <= c->config.options.nodes; node++)
        if (cluster_view(c, node).counts.bytes_sent > cluster_view(c, node).counts.bytes_aside) return true;
    return false;
}

/* The name of a fault that was in force, but only on the links between nodes; or NULL. */
static const char *fault_between_nodes(const struct cluster *c) {
    struct fault_log log = c->class->fault_log(c->runtime);
    const char *name = protocol_server(c->config.protocol) && cluster_workload(c)->latency ? "latency" : NULL;
    for (size_t i = 0; i < log.records.count; i++) {
        const struct fault_record *r = &log.records.at[i];
        bool splits = (r->verb == FAULT_PARTITION || r->verb == FAULT_CUT) && r->nodes > 1 && !r->clients.count;
        if ((splits || verb_scope(r->verb) == SCOPE_LINK) && !r->single && r->from < QRT_CLIENT && r->to < QRT_CLIENT)
            name = fault_verb_name(r->verb);
    }
    fault_log_free(&log);
    return name;
}

static void add_unreached_links(const struct cluster *c, struct outcome *o) {
    const struct server *server = protocol_server(c->config.protocol);
    if (!cluster_workload(c) || !protocol_is_program(c->config.protocol) || server_has_services(server)) return;
    const char *fault = nodes_have_talked(c) ? NULL : fault_between_nodes(c);
    if (!fault) return;
    outcome_caveat(
        o, CAVEAT_FAULT_NEVER_HAPPENED, "'%s' reached no link\n  it hits only the links between nodes, and %s", fault,
        !server ? "there is only one node: use more nodes"
                : "no node sent anything to another. To hit the link of the test or the first client, name \"c1\" in a "
                  "plan's fault, "
                  "such as a loss with \"from\": \"c1\", \"both\": true; or define the server under [services.NAME]");
}

static void add_unreached_files(const struct cluster *c, struct outcome *o) {
    const struct program_options *options = c->protocol_options;
    if (!protocol_is_program(c->config.protocol) || options->rpc.files != FILES_SHARED) return;
    struct fault_log log = c->class->fault_log(c->runtime);
    const char *fault = NULL;
    for (size_t i = 0; i < log.records.count; i++) {
        const struct fault_record *r = &log.records.at[i];
        if (r->verb == FAULT_FILL || r->verb == FAULT_WEAR || r->slows_disk) fault = fault_verb_name(r->verb);
    }
    fault_log_free(&log);
    if (fault)
        outcome_caveat(o, CAVEAT_FAULT_NEVER_HAPPENED,
                       "'%s' reached no file\n  the nodes share your directory: use files=private, in virtual time",
                       fault);
}

/* A test may ignore the error of a refused call. */
static void add_test_calls(const struct cluster *c, struct outcome *o) {
    struct rpc_summary s = {0};
    if (cluster_workload(c) && protocol_server(c->config.protocol)) c->class->workload(c->runtime, &s);
    if (s.own && *s.own->refused)
        outcome_caveat(o, CAVEAT_FAULT_IMPOSSIBLE, "a fault of the test was refused\n  %s", s.own->refused);
    if (s.own && s.own->cut)
        outcome_caveat(o, CAVEAT_PARTLY_CHECKED,
                       "the test's faults ended early\n  the time limit healed all faults while the test was running: "
                       "raise time_limit");
}

static void add_process_endings(const struct cluster *c, struct outcome *o) {
    struct runtime_counts n;
    if (!protocol_server(c->config.protocol)) return;
    c->class->counts(c->runtime, &n);
    if (n.log->unclean_stop) outcome_caveat(o, CAVEAT_UNCLEAN_STOP, "%s", n.log->unclean_stop);
    if (n.log->all_skipped)
        outcome_caveat(o, CAVEAT_NOTHING_CHECKED,
                       "all tests were skipped\n  the command '%s' reported no test as passed: see test.log",
                       n.log->all_skipped);
    if (n.log->none_passed)
        outcome_caveat(o, CAVEAT_NOTHING_CHECKED,
                       "no test passed\n  the command '%s' skipped its tests, or found none: see test.log",
                       n.log->none_passed);
}

static void add_missed_skew(const struct cluster *c, struct outcome *o) {
    struct runtime_counts n;
    c->class->counts(c->runtime, &n);
    if (n.unskewed) outcome_caveat(o, CAVEAT_NOT_MODELLED, "a skew began too late\n  " SKEW_MISSED, n.unskewed);
}

static void add_lost_writes(const struct cluster *c, struct outcome *o) {
    struct primary_losses lost = primary_losses_of(c->checkers);
    if (lost.entries)
        outcome_caveat(o, CAVEAT_WRITES_LOST,
                       "%llu answered entr(ies) (were) lost in %llu switch-over(s), as this mode allows", lost.entries,
                       lost.switch_overs);
}

static void add_blocked(const struct cluster *c, struct outcome *o) {
    struct atomic_blocked b = atomic_blocked_of(c->checkers);
    if (b.count)
        outcome_caveat(o, CAVEAT_BLOCKED, "a transaction is blocked\n  %s voted yes, and cannot learn the decision",
                       b.names);
}

static void add_unsent(struct cluster *c, struct outcome *o) {
    if (!routing_lags(c)) return;
    outcome_caveat(o, CAVEAT_PARTLY_CHECKED,
                   "a proposal has reached no node\n  a live cluster sends it to a new leader only during a call: wait "
                   "with run() or result()");
}

static void add_liveness(const struct cluster *c, struct outcome *o) {
    if (*c->liveness.text) outcome_caveat(o, (enum caveat_kind)c->liveness.kind, "%s", c->liveness.text);
}

void caveat_of_breach(const struct cluster *c, struct breach b, struct outcome *o) {
    char text[ERROR_TEXT_MAX];
    if (!b.assumes) return;
    breach_say(c, &b, text, sizeof text);
    outcome_caveat(o, CAVEAT_ASSUMPTION_BROKEN, "an assumption was broken\n  %s", text);
}

struct outcome cluster_outcome(struct cluster *c) {
    struct outcome o = {0};
    if (*c->unreproduced)
        outcome_caveat(&o, CAVEAT_NOT_REPRODUCED, "the replay did not reproduce the saved run\n  %s", c->unreproduced);
    if (c->other_settings)
        outcome_caveat(&o, CAVEAT_OTHER_SETTINGS,
                       "the replay used other settings than the saved run\n  to test a fix, give them their saved "
                       "values in your code");
    if (*c->shared) outcome_shared(&o, c->shared);
    if (c->second.differs)
        outcome_caveat(
            &o, CAVEAT_NOT_REPEATABLE,
            "a second run of this seed differs\n  its handlers call the real clock or a global random generator");
    add_idle_faults(c, &o);
    add_idle_nemesis(c, &o);
    add_unreached_links(c, &o);
    add_unreached_files(c, &o);
    add_test_calls(c, &o);
    add_process_endings(c, &o);
    add_lost_writes(c, &o);
    add_blocked(c, &o);
    add_unsent(c, &o);
    add_liveness(c, &o);
    if (protocol_declares_state(c->config.protocol)) o.derived_for = c->config.protocol->judged_by;
    o.asked = protocol_asked(c->config.protocol);
    outcome_properties(&o, &c->judged.verdicts);
    caveat_of_breach(c, cluster_breach(c), &o);
    program_disks_caveats(c, &o);
    add_missed_skew(c, &o);
    return o;
}

struct outcome cluster_caveats_so_far(struct cluster *c) {
    struct outcome o = {0};
    add_lost_writes(c, &o);
    caveat_of_breach(c, cluster_breach(c), &o);
    return o;
}

json_t *cluster_seed_caveats(const struct cluster *c) {
    struct outcome o = {0};
    add_idle_nemesis(c, &o);
    add_unreached_links(c, &o);
    add_unreached_files(c, &o);
    add_test_calls(c, &o);
    add_process_endings(c, &o);
    add_liveness(c, &o);
    caveat_of_breach(c, cluster_planned_breach(c), &o);
    program_disks_caveats(c, &o);
    add_missed_skew(c, &o);
    return o.caveats;
}
