/* Probes for progress while the clients keep running. */
#include "client/own_commands.h"
#include "tools/run/liveness/parts.h"

/* A proposal; for a protocol that executes operations, a read. */
void liveness_probe(struct runner *r) {
    static const uint8_t read[] = {COMMAND_READ};
    struct cluster *c = r->cluster;
    struct error e;
    qrt_status s = QRT_OK;
    if (workload_is_own(&r->spec.workload)) {
        scoped_buffer command = {};
        own_command_probe(&r->spec.workload, r->probes++, &command);
        s = cluster_propose(c, 0, bytes_of(command.data, command.size), &r->probe, &e);
    } else if (!protocol_operations(c->config.protocol)) {
        s = cluster_propose(c, r->asked, bytes_text("progress"), &r->probe, &e);
    } else {
        if (!r->reader) s = cluster_client(c, &r->reader, &e);
        if (!s) s = cluster_submit(c, r->reader, CLIENT_READ, bytes_of(read, sizeof read), &r->probe, &e);
    }
    if (s) r->probe = 0;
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
        if (v.up && !v.paused && !node_list_has(protocol_byzantine(r->own), r->asked)) return liveness_probe(r);
    }
}

/* A user's node that takes one proposal at a time may refuse every probe, because the clients keep it busy. And a
 * backup may ignore probes. The protocol makes progress anyway if a client has had a proposal accepted meanwhile. */
static bool clients_were_served(struct runner *r) {
    if (!(probe_was_refused(r) || (r->own && !r->reader && r->graces)) || workload_is_own(&r->spec.workload))
        return false;
    const struct history *h = cluster_history(r->cluster);
    int64_t healed = r->probe_deadline - runner_patience(r);
    for (size_t i = h ? h->count : 0; i && h->operations[i - 1].invoke_ns > healed; i--)
        if (h->operations[i - 1].outcome == HISTORY_OK && h->operations[i - 1].status == QRT_OK) return true;
    return false;
}

/* Whether a node had no room for the probe. Some such refusals make the cluster pause, and propose again. */
static bool probe_found_no_room(struct runner *r, qrt_status awaited, const qrt_result *result) {
    const struct proposal *p = r->probe ? cluster_proposal(r->cluster, r->probe, &(struct error){0}) : NULL;
    return (awaited == QRT_OK && result->status == QRT_EFULL) || (p && p->route.pause);
}

/* Whether the probe waits in the log of a leader that works off the entries before it, and has done so for long. */
static bool probe_moves_up(struct runner *r, const qrt_result *result) {
    struct cluster *c = r->cluster;
    const struct proposal *p = r->probe ? cluster_proposal(c, r->probe, &(struct error){0}) : NULL;
    uint16_t leader = c->class->leader(c->runtime);
    if (!p || !leader || r->own || c->config.shards.count) return false;
    uint64_t commit = cluster_view(c, leader).status.commit;
    if (commit > r->commit) r->committed_at = runner_now(r);
    r->commit = commit;
    int64_t unit = r->spec.election_timeout;
    return result->status == QRT_EUNKNOWN && result->node == leader && runner_now(r) - r->committed_at < unit &&
           runner_now(r) - p->made > r->spec.patience * unit / 2;
}

/* Clients can ask for more than a small window carries. They stop, and the probe gets its time once more. */
static void make_room(struct runner *r) {
    r->cluster->class->stop_clients(r->cluster->runtime);
    r->probe_deadline += r->spec.workload.timeout_ns + runner_patience(r);
    r->room = ROOM_MADE;
}

/* A slow recovery is no failure, so the probe gets its time again. False: it has had enough, or more would not help. */
static bool grants_grace(struct runner *r) {
    if (r->graces == RUN_GRACE || r->passive || runner_violated(r)) return false;
    r->graces += runner_now(r) >= r->calm;
    /* A node may have forgotten the last probe, as a leader does that steps down and is elected again. */
    if (r->coverage.kinds & KIND(ROLE)) r->asked = 0; /* the first role may have come since */
    liveness_probe(r);
    r->probe_deadline += runner_patience(r);
    return true;
}

bool under_load_step(struct runner *r) {
    qrt_result result;
    struct error e;
    bool sharded = r->cluster->config.shards.count;
    int64_t begun = runner_now(r), step = begun + r->spec.election_timeout / 4;
    if (liveness_bring_back(r)) r->probe_deadline = begun + runner_patience(r);
    if (step > r->probe_deadline) step = r->probe_deadline;
    qrt_status s = sharded ? await_shards(r, step, &result) : cluster_await(r->cluster, r->probe, step, 0, &result, &e);
    if (s == QRT_OK && result.status == QRT_EUNSUPPORTED) r->passive = true;
    if (!r->room && !r->own && probe_found_no_room(r, s, &result)) r->room = ROOM_LACKED;
    if (s == QRT_OK && (result.status == QRT_OK || (r->reader && result.status == QRT_ENOTFOUND))) {
        r->answered = true;
        return true;
    }
    if (runner_now(r) == begun) r->cluster->class->run(r->cluster->runtime, step, NULL, 0); /* it failed on the spot */
    bool queued = s == QRT_OK && probe_moves_up(r, &result);
    if (runner_now(r) >= r->probe_deadline && (queued || r->room == ROOM_LACKED)) make_room(r);
    if (runner_now(r) >= r->probe_deadline) {
        r->answered = clients_were_served(r);
        bool stuck = !r->answered && !only_learners_lag(r);
        if (stuck && grants_grace(r)) return false;
        if (stuck) stuck_unanswered(r);
        return true;
    }
    if (asks_in_vain(r)) {
        ask_next_node(r);
    } else if (s == QRT_OK && result.status != QRT_ENOLEADER && !probe_is_pending(r, &result)) { /* propose again */
        liveness_probe(r);
    }
    return false;
}
