/* See liveness.h. */
#include "tools/run/liveness.h"

#include <string.h>

#include "client/own_commands.h"
#include "protocol/shared/models.h"
#include "tools/run/run.h"

static int64_t now_of(struct runner *r) {
    return cluster_now(r->cluster);
}

static void do_now(struct runner *r, uint8_t verb, uint16_t node) {
    struct directive d = {.verb = verb, .timing = FAULT_AT, .target = FAULT_NODE, .node = node, .effect = -1};
    if (verb == FAULT_SLOW) d.delay.kind = DIST_CONSTANT; /* zero, which ends it */
    cluster_direct(r->cluster, &d, NULL);
}

static bool strains(const struct plan *p) {
    for (size_t i = 0; i < p->count; i++)
        if (fault_strains(p->directives[i].verb)) return true;
    return false;
}

static bool slows(const struct plan *p) {
    for (size_t i = 0; i < p->count; i++)
        if (p->directives[i].verb == FAULT_SLOW) return true;
    return false;
}

/* Whether a directive may still repeat, or wait for its moment. Those of a drawn plan have ended before the healing. */
static bool goes_on(const struct plan *p, int64_t now) {
    for (size_t i = 0; i < p->count; i++)
        if ((p->directives[i].timing == FAULT_EVERY || p->directives[i].moment_count) && p->directives[i].until > now)
            return true;
    return false;
}

/* The fault that stops a node within the fault model. */
static uint8_t stopping_verb(const struct runner *r) {
    return r->cluster->config.protocol->model->tolerates_pause ? FAULT_PAUSE : FAULT_CRASH;
}

/* Whether the nodes outside `others` hold the protocol's quorums, and have a node that takes proposals. With weights,
 * grids, or nodes that only accept, their number does not tell. */
static bool core_suffices(struct runner *r, const uint16_t *others, uint16_t n) {
    const struct runtime_config *config = &r->cluster->config;
    uint64_t voters[QUORUM_WORDS] = {0};
    bool proposes = false;
    if (!protocol_votes(config->protocol) || n > QUORUM_NODES_MAX) return true;
    if (config->quorum.nodes != n) return false; /* only some nodes vote: all run */
    for (uint16_t node = 1; node <= n; node++) {
        uint16_t at = 0;
        while (at < n && others[at] != node) at++;
        if (at < n) continue;
        voters[(node - 1) / 64] |= UINT64_C(1) << (node - 1) % 64;
        proposes = proposes || cluster_view(r->cluster, node).status.role != QRT_ROLE_NONE;
    }
    return proposes && quorum_rule_met(&config->quorum, QUORUM_READ, voters) &&
           quorum_rule_met(&config->quorum, QUORUM_WRITE, voters);
}

/* With witnesses, a quorum is enough only while all nodes are in sync. False: they do not get there under this load. */
static bool backups_rejoin(struct runner *r) {
    struct condition replicated = {CONDITION_REPLICATED, 0, 0};
    int64_t until = now_of(r) + r->spec.patience * r->spec.election_timeout;
    return !r->spec.witnesses || !r->cluster->class->run(r->cluster->runtime, until, &replicated, 0);
}

/* Heals all faults, and stops all nodes except the core. The core is a quorum that the seed chooses, if possible from
 * nodes that restart with their data and so may vote. Progress must not need any other node. */
static void heal_core(struct runner *r) {
    cluster_look(r->cluster);
    r->result.nodes = (uint16_t)r->cluster->config.options.nodes;
    const struct fault_model *model = r->cluster->config.protocol->model;
    bool all = !strcmp(model->crashes, "0") || !model->tolerates_pause; /* needs all nodes, or no pauses */
    struct quorum_report quorum = quorum_rule_report(&r->cluster->config.quorum);
    uint16_t n = r->result.nodes, core = 0, wanted = quorum.read > quorum.write ? quorum.read : quorum.write;
    if (r->cluster->config.protocol->user) wanted = (uint16_t)(n - model_down(model->crashes, n));
    if (all || r->cluster->config.founders) wanted = n;     /* the voters may have changed */
    if (r->cluster->config.shards.count) wanted = n;        /* each shard needs a quorum of its own */
    if (r->cluster->config.protocol->versioned) wanted = n; /* and so does each key */
    struct random random = random_stream(r->spec.seed, 1, RANDOM_PLAN);
    uint16_t order[SIM_NODES_MAX];
    if (goes_on(&r->spec.plan, now_of(r))) do_now(r, FAULT_CANCEL, 0);
    do_now(r, FAULT_HEAL, 0);
    for (uint16_t i = 1; i <= n; i++) {
        struct node_view v = cluster_view(r->cluster, i);
        if (v.filled) do_now(r, FAULT_FREE, i); /* only a user's plan fills disks */
        if (strains(&r->spec.plan)) do_now(r, FAULT_RELIEVE, i);
        if (r->spec.whole_plan && slows(&r->spec.plan)) do_now(r, FAULT_SLOW, i);
        do_now(r, FAULT_RESUME, i);
        if (model->crash_recovers) do_now(r, FAULT_RESTART, i);
        order[i - 1] = i;
    }
    if (!backups_rejoin(r)) wanted = n;
    for (uint16_t i = 0; i < n; i++) {
        uint64_t j = i + random_below(&random, (uint64_t)(n - i));
        uint16_t node = order[j];
        order[j] = order[i];
        order[i] = node;
    }
    for (int pass = 0; pass < 2; pass++) /* first nodes that have their data, then others if needed */
        for (uint16_t i = 0; i < n; i++) {
            if (!order[i]) continue;
            struct node_view v = cluster_view(r->cluster, order[i]);
            bool votes = v.up && v.status.role != QRT_ROLE_RECOVERING;
            if (node_list_has(protocol_byzantine(r->cluster->config.protocol), order[i])) {
                order[i] = 0; /* it keeps running, but does not count */
            } else if (core < wanted && (votes || pass)) {
                core++;
                order[i] = 0;
            }
        }
    for (uint16_t i = 0; i < n; i++)
        if (order[i] && !core_suffices(r, order, n)) order[i] = 0;
    for (uint16_t i = 0; i < n; i++)
        if (order[i]) do_now(r, stopping_verb(r), order[i]);
}

/* A proposal; for a protocol that executes operations, a read. */
static void probe(struct runner *r) {
    static const uint8_t read[] = {COMMAND_READ};
    struct cluster *c = r->cluster;
    struct error e;
    qrt_status s = QRT_OK;
    if (workload_is_own(&r->spec.workload)) {
        struct buffer command = {0};
        own_command_probe(&r->spec.workload, r->probes++, &command);
        s = cluster_propose(c, 0, bytes_of(command.data, command.size), &r->probe, &e);
        buffer_free(&command);
    } else if (!protocol_operations(c->config.protocol)) {
        s = cluster_propose(c, r->asked, bytes_text("progress"), &r->probe, &e);
    } else {
        if (!r->reader) s = cluster_client(c, &r->reader, &e);
        if (!s) s = cluster_submit(c, r->reader, CLIENT_READ, bytes_of(read, sizeof read), &r->probe, &e);
    }
    if (s) r->probe = 0;
}

bool runner_counts_from_healing(const struct runner *r) {
    return !r->spec.whole_plan && !r->spec.grace;
}

int64_t runner_after_arrivals(const struct runner *r, int64_t time) {
    return time > r->last_arrival ? time : r->last_arrival;
}

void liveness_begin(struct runner *r) {
    struct runtime_counts counts;
    heal_core(r);
    r->cluster->class->counts(r->cluster->runtime, &counts);
    r->last_arrival = runner_counts_from_healing(r) ? 0 : counts.last_arrival;
    r->calm = time_add(runner_after_arrivals(r, now_of(r)), r->spec.settle > SETTLE_DEFAULT_NS ? r->spec.settle : 0);
    r->phase = RUN_PROGRESS;
    r->result.probed = true;
    r->probe_began = now_of(r);
    r->probe_deadline = now_of(r) + r->spec.patience * r->spec.election_timeout;
    probe(r);
}

/* With slow disks the probe may take several checks. It is lost if its node has stepped down or is paused. */
static bool probe_is_pending(struct runner *r, const qrt_result *result) {
    qrt_result ended;
    struct error e;
    if (cluster_result(r->cluster, r->probe, &ended, &e) != QRT_MORE) return false;
    if (r->reader) return true; /* a client asks other nodes by itself */
    if (!r->cluster->config.protocol->leaderless) return r->cluster->class->leader(r->cluster->runtime) == result->node;
    struct node_view v = cluster_view(r->cluster, result->node);
    return v.up && !v.paused;
}

/* A proposal reaches only one log. With shards, each must instead have a leader that has committed an entry of its
 * own. */
static qrt_status await_shards(struct runner *r, int64_t until, qrt_result *result) {
    struct condition settled = {CONDITION_SETTLED, 0, 0};
    *result = (qrt_result){.status = QRT_OK};
    return r->cluster->class->run(r->cluster->runtime, until, &settled, 0);
}

/* A load that takes nearly all that a leader can send makes a learner lag for long. await_replicas judges such
 * shards. */
static bool only_learners_lag(struct runner *r) {
    struct cluster_seen seen;
    for (uint16_t g = 1; g <= r->cluster->config.shards.count; g++) {
        r->cluster->class->look(r->cluster->runtime, g, &seen);
        uint16_t leader = seen_leader(&seen);
        if (!seen_settled(&seen) && !(leader && seen.node[leader].status.learning)) return false;
    }
    return r->cluster->config.shards.change;
}

/* The run has healed the network and has stopped some nodes itself, so neither is the cause. */
static void say_stuck(struct runner *r) {
    struct cluster *c = r->cluster;
    unsigned running = 0;
    bool by_majority = !r->own || model_down(r->own->model->crashes, r->result.nodes) <= (r->result.nodes - 1) / 2;
    if (by_majority && cluster_hindered(c, r->stuck, sizeof r->stuck)) return;
    for (uint16_t i = 1; i <= r->result.nodes; i++) {
        struct node_view v = cluster_view(c, i);
        running += v.up && !v.paused;
    }
    const char *what = c->config.shards.count ? "a shard's leader committed nothing"
                       : r->reader            ? "no node answered a read"
                                              : "no node answered a proposal";
    const char *advice = r->own ? "; if the nodes answer, but too late, give a `workload` with fewer clients" : "";
    text_format(r->stuck, sizeof r->stuck,
                "%s within %.4g s, although all faults were healed and %u of %u node(s) ran%s", what,
                (double)(r->probe_deadline - r->probe_began) / 1e9, running, r->result.nodes, advice);
}

/* Whether a node of a user's protocol has refused the last proposal that probes. */
static bool probe_was_refused(struct runner *r) {
    qrt_result result;
    struct error e;
    if (!r->own || r->reader || !r->probe) return false;
    if (cluster_result(r->cluster, r->probe, &result, &e) == QRT_OK) return result.status == QRT_ENOTLEADER;
    const struct proposal *p = cluster_proposal(r->cluster, r->probe, &e);
    return p && !p->inner; /* it was refused, and waits to be made again */
}

/* The cluster cannot find the leader of a user's protocol that notes no roles, and would ask the same node for ever. */
static bool asks_in_vain(struct runner *r) {
    return !(r->coverage.kinds & KIND(ROLE)) && probe_was_refused(r);
}

static void ask_next_node(struct runner *r) {
    for (uint16_t i = 0; i < r->result.nodes; i++) {
        r->asked = (uint16_t)(r->asked % r->result.nodes + 1);
        struct node_view v = cluster_view(r->cluster, r->asked);
        if (v.up && !v.paused && !node_list_has(protocol_byzantine(r->own), r->asked)) return probe(r);
    }
}

/* A user's node that takes one proposal at a time may refuse every probe, because the clients keep it busy. And a
 * backup may ignore probes. The protocol makes progress anyway if a client has had a proposal accepted meanwhile. */
static bool clients_were_served(struct runner *r) {
    if (!(probe_was_refused(r) || (r->own && !r->reader && r->graces)) || workload_is_own(&r->spec.workload))
        return false;
    const struct history *h = cluster_history(r->cluster);
    int64_t healed = r->probe_deadline - r->spec.patience * r->spec.election_timeout;
    for (size_t i = h ? h->count : 0; i && h->operations[i - 1].invoke_ns > healed; i--)
        if (h->operations[i - 1].outcome == HISTORY_OK && h->operations[i - 1].status == QRT_OK) return true;
    return false;
}

/* Whether a node had no room for the probe. Some such refusals make the cluster pause, and propose again. */
static bool probe_found_no_room(struct runner *r, qrt_status awaited, const qrt_result *result) {
    const struct proposal *p = r->probe ? cluster_proposal(r->cluster, r->probe, &(struct error){0}) : NULL;
    return (awaited == QRT_OK && result->status == QRT_EFULL) || (p && p->pause);
}

/* Whether the probe waits in the log of a leader that works off the entries before it, and has done so for long. */
static bool probe_moves_up(struct runner *r, const qrt_result *result) {
    struct cluster *c = r->cluster;
    const struct proposal *p = r->probe ? cluster_proposal(c, r->probe, &(struct error){0}) : NULL;
    uint16_t leader = c->class->leader(c->runtime);
    if (!p || !leader || r->own || c->config.shards.count) return false;
    uint64_t commit = cluster_view(c, leader).status.commit;
    if (commit > r->commit) r->committed_at = now_of(r);
    r->commit = commit;
    int64_t unit = r->spec.election_timeout;
    return result->status == QRT_EUNKNOWN && result->node == leader && now_of(r) - r->committed_at < unit &&
           now_of(r) - p->made > r->spec.patience * unit / 2;
}

/* Clients can ask for more than a small window carries. They stop, and the probe gets its time once more. */
static void make_room(struct runner *r) {
    r->cluster->class->stop_clients(r->cluster->runtime);
    r->probe_deadline += r->spec.workload.timeout_ns + r->spec.patience * r->spec.election_timeout;
    r->room = ROOM_MADE;
}

/* A slow recovery is no failure, so the probe gets its time again. False: it has had enough, or more would not help. */
static bool grants_grace(struct runner *r) {
    if (r->graces == r->spec.grace || r->passive || runner_violated(r)) return false;
    r->graces += now_of(r) >= r->calm;
    /* A node may have forgotten the last probe, as a leader does that steps down and is elected again. */
    if (r->coverage.kinds & KIND(ROLE)) r->asked = 0; /* the first role may have come since */
    probe(r);
    r->probe_deadline += r->spec.patience * r->spec.election_timeout;
    return true;
}

bool liveness_step(struct runner *r) {
    qrt_result result;
    struct error e;
    bool sharded = r->cluster->config.shards.count;
    int64_t begun = now_of(r), step = begun + r->spec.election_timeout / 4;
    if (step > r->probe_deadline) step = r->probe_deadline;
    qrt_status s = sharded ? await_shards(r, step, &result) : cluster_await(r->cluster, r->probe, step, 0, &result, &e);
    if (s == QRT_OK && result.status == QRT_EUNSUPPORTED) r->passive = true;
    if (!r->room && !r->own && probe_found_no_room(r, s, &result)) r->room = ROOM_LACKED;
    if (s == QRT_OK && (result.status == QRT_OK || (r->reader && result.status == QRT_ENOTFOUND))) {
        r->answered = true;
        return true;
    }
    if (now_of(r) == begun) r->cluster->class->run(r->cluster->runtime, step, NULL, 0); /* it failed on the spot */
    bool queued = s == QRT_OK && probe_moves_up(r, &result);
    if (now_of(r) >= r->probe_deadline && (queued || r->room == ROOM_LACKED)) make_room(r);
    if (now_of(r) >= r->probe_deadline) {
        r->answered = clients_were_served(r);
        bool stuck = !r->answered && !only_learners_lag(r);
        if (stuck && grants_grace(r)) return false;
        if (stuck) say_stuck(r);
        return true;
    }
    if (asks_in_vain(r)) {
        ask_next_node(r);
    } else if (s == QRT_OK && result.status != QRT_ENOLEADER && !probe_is_pending(r, &result)) { /* propose again */
        probe(r);
    }
    return false;
}

void liveness_end(struct runner *r) {
    uint8_t back = stopping_verb(r) == FAULT_CRASH ? FAULT_RESTART : FAULT_RESUME;
    bool stay_down = back == FAULT_RESTART && r->own && !r->own->model->crash_recovers;
    for (uint16_t i = 1; !stay_down && i <= r->result.nodes; i++) do_now(r, back, i);
}
