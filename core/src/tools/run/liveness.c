/* See liveness.h. */
#include "tools/run/liveness.h"

#include <stdlib.h>
#include <string.h>

#include "base/unicode.h"
#include "check/outcome.h"
#include "client/own_commands.h"
#include "protocol/shared/models.h"
#include "tools/run/run.h"

#define DRAIN_PATIENCES 100
#define QUIET_PARTS 5 /* a backlog that has not shrunk for one such part of the patience has drained */
#define NODES_NAMED 8
#define NEVER (-1)

struct probed_node {
    bool runs;      /* and is not Byzantine */
    bool responded; /* it has served or refused a probe since it got the last one */
    int64_t asked;  /* when it got that one, or NEVER */
};

struct liveness {
    enum { STOPPING, DRAINING, PROBING } stage;
    int64_t stopped;  /* when the last request of the load had arrived */
    int64_t reloaded; /* when the load began again, or NEVER */
    int64_t moved;    /* when the backlog last shrank, or a probe was served */
    int64_t served;   /* the latency of the last probe that was served, or NEVER */
    size_t backlog;
    uint64_t *open; /* the tickets of the probes without an answer */
    size_t open_count, open_capacity;
    uint16_t turn;              /* the last node that was asked in its turn */
    struct probed_node nodes[]; /* by id */
};

static int64_t patience_of(const struct runner *r) {
    return r->spec.patience * spec_recovery_unit(&r->spec);
}

static int64_t now_of(struct runner *r) {
    return cluster_now(r->cluster);
}

/* ---- healing, and taking nodes down ---- */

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
    int64_t until = now_of(r) + patience_of(r);
    return !r->spec.witnesses || !r->cluster->class->run(r->cluster->runtime, until, &replicated, 0);
}

static void heal(struct runner *r) {
    if (goes_on(&r->spec.plan, now_of(r))) do_now(r, FAULT_CANCEL, 0);
    do_now(r, FAULT_HEAL, 0);
    for (uint16_t i = 1; i <= r->result.nodes; i++) {
        struct node_view v = cluster_view(r->cluster, i);
        if (v.filled) do_now(r, FAULT_FREE, i); /* only a user's plan fills disks */
        if (strains(&r->spec.plan)) do_now(r, FAULT_RELIEVE, i);
        if (r->spec.whole_plan && slows(&r->spec.plan)) do_now(r, FAULT_SLOW, i);
        do_now(r, FAULT_RESUME, i);
        if (r->cluster->config.protocol->model->crash_recovers) do_now(r, FAULT_RESTART, i);
    }
}

/* How many nodes must keep running. */
static uint16_t core_size(const struct runner *r) {
    const struct runtime_config *c = &r->cluster->config;
    const struct fault_model *model = c->protocol->model;
    struct quorum_report quorum = quorum_rule_report(&c->quorum);
    uint16_t n = r->result.nodes;
    bool forgets = c->options.disk == DISK_MEMORY && model->crash_recovers;
    bool can_stop = model->tolerates_pause || (r->liveness && !forgets);
    if (!strcmp(model->crashes, "0") || !can_stop) return n;
    if (c->founders) return n;                               /* the voters may have changed */
    if (c->shards.count || c->protocol->versioned) return n; /* each shard or key needs a quorum of its own */
    if (!c->protocol->user) return quorum.read > quorum.write ? quorum.read : quorum.write;
    int left = n - model_down(model->crashes, n);
    return (uint16_t)(r->liveness && !left ? 1 : left);
}

/* Stops all nodes except the core. The core is a quorum that the seed chooses, if possible from nodes that are up and
 * have their data, so the nodes that are down already count as stopped. Progress must not need any other node. */
static void take_down(struct runner *r) {
    uint16_t n = r->result.nodes, core = 0, wanted = backups_rejoin(r) ? core_size(r) : n;
    struct random random = random_stream(r->spec.seed, 1, RANDOM_PLAN);
    uint16_t order[SIM_NODES_MAX];
    struct cluster_seen seen;
    if (r->liveness) r->cluster->class->look(r->cluster->runtime, 0, &seen);
    for (uint16_t i = 1; i <= n; i++) {
        bool spared = model_spares(r->cluster->config.protocol->model, i);
        order[i - 1] = spared ? 0 : i;
        core += spared && !node_list_has(protocol_byzantine(r->cluster->config.protocol), i);
    }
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
            bool doomed = r->liveness && seen.node[order[i]].armed; /* it crashes in its next step */
            bool votes = v.up && !doomed && v.status.role != QRT_ROLE_RECOVERING;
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

/* ---- what a stuck run says ---- */

typedef bool node_test(struct runner *r, uint16_t node);

/* Appends the nodes that pass the test, as in "n1 and n2", after `before`. Returns their number. */
static unsigned say_nodes(struct runner *r, const char *before, node_test *test, struct buffer *out) {
    uint16_t ids[SIM_NODES_MAX], count = 0;
    char names[NODES_NAMED * sizeof " and n1000"];
    for (uint16_t i = 1; i <= r->result.nodes; i++)
        if (test(r, i)) ids[count++] = i;
    nodes_text(ids, count > NODES_NAMED ? 1 : count, names, sizeof names);
    if (count) buffer_printf(out, "%s%s", before, names);
    if (count > NODES_NAMED) buffer_printf(out, " and %d other nodes", count - 1);
    return count;
}

static bool is_down(struct runner *r, uint16_t node) {
    struct node_view v = cluster_view(r->cluster, node);
    return !v.up || v.paused;
}

static bool holds_requests(struct runner *r, uint16_t node) {
    return !is_down(r, node) && r->cluster->class->unanswered(r->cluster->runtime, node, INT64_MAX);
}

/* Ends the text with the nodes that were down, and those at which requests waited. Frees it. */
static void end_stuck(struct runner *r, struct buffer *text) {
    unsigned down = say_nodes(r, "; ", is_down, text);
    if (down) buffer_printf(text, " %s down", down > 1 ? "were" : "was");
    say_nodes(r, "; requests were waiting at ", holds_requests, text);
    if (down && r->liveness && core_size(r) < r->result.nodes)
        buffer_printf(text, ". The test takes down as many nodes as `crashes` in the fault model allows, except those "
                            "in `never_fail`");
    text_fit(r->stuck, sizeof r->stuck, "%s", buffer_text(text));
    buffer_free(text);
}

static void say_wait(struct runner *r, struct buffer *out) {
    unsigned running = 0;
    for (uint16_t i = 1; i <= r->result.nodes; i++) running += !is_down(r, i);
    buffer_printf(out, " within %.4g s, although all faults were healed and %u of %u node(s) ran",
                  (double)(r->probe_deadline - r->probe_began) / 1e9, running, r->result.nodes);
}

/* The run has healed the network and has stopped some nodes itself, so neither is the cause. */
static void say_stuck(struct runner *r) {
    struct cluster *c = r->cluster;
    struct buffer text = {0};
    bool by_majority = !r->own || model_down(r->own->model->crashes, r->result.nodes) <= (r->result.nodes - 1) / 2;
    const char *what = c->config.shards.count ? "a shard's leader committed nothing"
                       : r->reader            ? "no node answered a read"
                                              : "no node answered a proposal";
    bool hindered = by_majority && cluster_hindered(c, r->stuck, sizeof r->stuck);
    buffer_printf(&text, "%s", hindered ? r->stuck : what);
    if (!hindered) say_wait(r, &text);
    if (!hindered && r->own && !r->liveness)
        buffer_printf(&text, "; if the nodes answer, but too late, give a `workload` with fewer clients");
    end_stuck(r, &text);
}

/* ---- probing under load ---- */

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
        if (v.up && !v.paused && !node_list_has(protocol_byzantine(r->own), r->asked)) return probe(r);
    }
}

/* A user's node that takes one proposal at a time may refuse every probe, because the clients keep it busy. And a
 * backup may ignore probes. The protocol makes progress anyway if a client has had a proposal accepted meanwhile. */
static bool clients_were_served(struct runner *r) {
    if (!(probe_was_refused(r) || (r->own && !r->reader && r->graces)) || workload_is_own(&r->spec.workload))
        return false;
    const struct history *h = cluster_history(r->cluster);
    int64_t healed = r->probe_deadline - patience_of(r);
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
    r->probe_deadline += r->spec.workload.timeout_ns + patience_of(r);
    r->room = ROOM_MADE;
}

/* A slow recovery is no failure, so the probe gets its time again. False: it has had enough, or more would not help. */
static bool grants_grace(struct runner *r) {
    if (r->graces == r->spec.grace || r->passive || runner_violated(r)) return false;
    r->graces += now_of(r) >= r->calm;
    /* A node may have forgotten the last probe, as a leader does that steps down and is elected again. */
    if (r->coverage.kinds & KIND(ROLE)) r->asked = 0; /* the first role may have come since */
    probe(r);
    r->probe_deadline += patience_of(r);
    return true;
}

static bool step_under_load(struct runner *r) {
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

/* ---- draining ---- */

static void run_to(struct runner *r, int64_t until, const struct condition *condition) {
    r->cluster->class->run(r->cluster->runtime, until, condition, 0);
}

static void watch_backlog(struct runner *r) {
    struct liveness *l = r->liveness;
    size_t backlog = 0;
    for (uint16_t i = 1; i <= r->result.nodes; i++)
        backlog += r->cluster->class->unanswered(r->cluster->runtime, i, l->stopped);
    if (backlog < l->backlog) l->moved = now_of(r);
    l->backlog = backlog;
}

/* Each client ends its operation, and the messages arrive that the faults have held up. */
static void await_clients(struct runner *r) {
    struct liveness *l = r->liveness;
    int64_t step = now_of(r) + patience_of(r), timeout = time_add(r->probe_began, r->spec.workload.timeout_ns);
    if (now_of(r) < r->last_arrival) return run_to(r, step < r->last_arrival ? step : r->last_arrival, NULL);
    run_to(r, step, &(struct condition){CONDITION_IDLE, 0, 0});
    if (now_of(r) >= step && step < timeout) return;
    l->stopped = l->moved = now_of(r);
    l->stage = DRAINING;
}

/* Ignored requests never drain, so a quiet time is enough. Nodes that have just restarted get that time to rejoin. */
static void drain(struct runner *r) {
    struct liveness *l = r->liveness;
    int64_t quiet = (l->backlog ? l->moved : r->probe_began) + patience_of(r) / QUIET_PARTS;
    if (now_of(r) < quiet) return run_to(r, quiet, NULL);
    take_down(r);
    for (uint16_t i = 1; i <= r->result.nodes; i++) {
        bool honest = !node_list_has(protocol_byzantine(r->own), i);
        l->nodes[i] = (struct probed_node){.runs = honest && !is_down(r, i), .asked = NEVER};
    }
    r->probe_began = l->moved = now_of(r);
    l->stage = PROBING;
}

static bool drains_too_long(struct runner *r) {
    const struct liveness *l = r->liveness;
    struct told_caveat *caveat = &r->cluster->liveness;
    if (!l->backlog || l->moved - l->stopped < DRAIN_PATIENCES * patience_of(r) || l->moved < r->calm) return false;
    caveat->kind = CAVEAT_NOT_DRAINED;
    text_format(caveat->text, sizeof caveat->text,
                "liveness was not tested in some runs\n  in seed %llu the nodes were still answering queued requests "
                "%.4g s after the load had stopped, and %zu remained; drop repeated requests, or give a `workload` "
                "with fewer clients",
                (unsigned long long)r->spec.seed, (double)(now_of(r) - l->stopped) / 1e9, l->backlog);
    return true;
}

/* ---- probing after the drain ---- */

static bool is_lock(const struct runner *r) {
    return text_lists(r->own->judged_by, "mutual-exclusion");
}

/* Whether the node still has to serve or refuse a probe. A register's client chooses its nodes by itself. */
static bool owes_response(struct runner *r, uint16_t node) {
    const struct probed_node *n = &r->liveness->nodes[node];
    if (r->reader || !n->runs || n->responded) return false;
    return is_lock(r) ? !is_down(r, node) : holds_requests(r, node);
}

/* A silent node is asked again, because it may have forwarded the last probe to a node that is down. */
static bool is_due(struct runner *r, uint16_t node) {
    const struct probed_node *n = &r->liveness->nodes[node];
    if (r->answered ? !owes_response(r, node) : !n->runs) return false;
    return n->responded || n->asked == NEVER || now_of(r) >= n->asked + patience_of(r);
}

/* The leader gets every other probe, and the nodes get the rest in turn. 0: no node is due. */
static uint16_t next_node(struct runner *r) {
    struct liveness *l = r->liveness;
    uint16_t leader = r->cluster->class->leader(r->cluster->runtime);
    if (leader && leader != r->asked && is_due(r, leader)) return leader;
    for (uint16_t i = 0; i < r->result.nodes; i++) {
        l->turn = (uint16_t)(l->turn % r->result.nodes + 1);
        if (is_due(r, l->turn)) return l->turn;
    }
    return 0;
}

/* A lock may drop a value that it has served, so a node that stays silent gets a new one. */
static void propose_at(struct runner *r, uint16_t node) {
    struct probed_node *n = &r->liveness->nodes[node];
    char value[32] = "progress";
    if (is_lock(r) && r->answered && n->asked != NEVER)
        text_format(value, sizeof value, "progress-%llu", (unsigned long long)++r->probes);
    *n = (struct probed_node){.runs = true, .asked = now_of(r)};
    if (cluster_propose(r->cluster, node, bytes_text(value), &r->probe, &(struct error){0})) r->probe = 0;
}

static void send_probe(struct runner *r) {
    struct liveness *l = r->liveness;
    if (!protocol_operations(r->own)) {
        r->probe = 0;
        r->asked = next_node(r);
        if (r->asked) propose_at(r, r->asked);
    } else if (l->open_count) {
        return;
    } else {
        probe(r);
    }
    l->open = mem_grow(l->open, &l->open_capacity, l->open_count + 1, sizeof *l->open);
    if (r->probe) l->open[l->open_count++] = r->probe;
}

/* Until the first answer the cluster may have been recovering, so each silent node is now asked again. */
static void note_served(struct runner *r) {
    r->liveness->moved = now_of(r);
    if (r->answered) return;
    r->answered = true;
    r->cluster->class->stop_clients(r->cluster->runtime);
    for (uint16_t i = 1; i <= r->result.nodes; i++) r->liveness->nodes[i].asked = NEVER;
}

static void collect_answers(struct runner *r) {
    struct liveness *l = r->liveness;
    for (size_t i = l->open_count; i-- > 0;) {
        qrt_result result;
        if (cluster_result(r->cluster, l->open[i], &result, &(struct error){0})) continue;
        l->open[i] = l->open[--l->open_count];
        if (!r->reader) l->nodes[result.node].responded = true;
        if (result.status == QRT_EUNSUPPORTED) r->passive = true;
        if (result.status != QRT_OK && !(r->reader && result.status == QRT_ENOTFOUND)) continue;
        l->served = result.latency_ns;
        note_served(r);
    }
}

/* A protocol may serve only clients with sessions, or only full batches. So if no probe is served in half of the time,
 * the load begins again, and an answer to a client counts too. */
static void try_clients(struct runner *r) {
    struct liveness *l = r->liveness;
    const struct workload *w = &r->spec.workload;
    if (l->reloaded == NEVER) {
        bool endless = w->clients && !w->operations && !w->duration_ns;
        bool late = r->probe_deadline - now_of(r) < r->spec.grace * patience_of(r) / 2;
        if (endless && late && !cluster_load(r->cluster, w, &(struct error){0})) l->reloaded = now_of(r);
        return;
    }
    const struct history *h = cluster_history(r->cluster);
    for (size_t i = h->count; i-- > 0 && h->operations[i].invoke_ns >= l->reloaded;) {
        bool counts = r->reader ? command_is_read(h->operations[i].function) : h->operations[i].status == QRT_OK;
        if (counts && h->operations[i].outcome == HISTORY_OK) return note_served(r);
    }
}

/* If only clients were served, the silence may be due to the probes. */
static bool silence_is_stuck(const struct runner *r) {
    return is_lock(r) && r->liveness->served != NEVER;
}

/* A wait that cannot end in "stuck" is short, because every seed of some correct protocols has it. */
static int64_t deadline_of(struct runner *r) {
    const struct liveness *l = r->liveness;
    if (r->answered && !silence_is_stuck(r)) return l->moved + patience_of(r) + 2 * l->served;
    return time_add(l->moved > r->calm ? l->moved : r->calm, (1 + r->spec.grace) * patience_of(r));
}

static void say_silent(struct runner *r) {
    struct told_caveat *caveat = &r->cluster->liveness;
    struct buffer text = {0};
    say_nodes(r, "", owes_response, &text);
    buffer_printf(&text, " neither served nor refused a proposal");
    say_wait(r, &text);
    if (silence_is_stuck(r)) return end_stuck(r, &text);
    caveat->kind = CAVEAT_REQUEST_IGNORED;
    text_fit(caveat->text, sizeof caveat->text,
             "a running node ignored a request\n  in seed %llu, %s; if a node is not meant to serve requests, let it "
             "call `refuse`",
             (unsigned long long)r->spec.seed, buffer_text(&text));
    buffer_free(&text);
}

static bool all_responded(struct runner *r) {
    for (uint16_t i = 1; i <= r->result.nodes; i++)
        if (owes_response(r, i)) return false;
    return true;
}

/* Until a probe is served, each gets a share of the patience to itself: rival proposals may preempt each other. */
static bool step_probes(struct runner *r) {
    int64_t begun = now_of(r), share = patience_of(r) / (r->result.nodes + 1), pause = share / 8 + 1;
    send_probe(r);
    if (r->probe)
        cluster_await(r->cluster, r->probe, begun + (r->answered ? pause : share), 0, &(qrt_result){0},
                      &(struct error){0});
    collect_answers(r);
    if (r->passive) { /* its other properties are still checked with nodes down */
        run_to(r, begun + RUN_PATIENCE * r->spec.election_timeout, NULL);
        return true;
    }
    if (r->answered && all_responded(r)) return true;
    if (!r->probe || !r->answered) run_to(r, now_of(r) + pause, NULL);
    r->probe_deadline = deadline_of(r);
    if (begun < r->probe_deadline) {
        if (!r->answered) try_clients(r);
        return false;
    }
    (r->answered ? say_silent : say_stuck)(r);
    return true;
}

/* ---- the test ---- */

bool runner_counts_from_healing(const struct runner *r) {
    return !r->spec.whole_plan && !r->spec.grace;
}

int64_t runner_after_arrivals(const struct runner *r, int64_t time) {
    return time > r->last_arrival ? time : r->last_arrival;
}

void liveness_begin(struct runner *r) {
    struct runtime_counts counts;
    cluster_look(r->cluster);
    r->result.nodes = (uint16_t)r->cluster->config.options.nodes;
    heal(r);
    if (r->own && runtime_has(&r->cluster->config, BEHAVIOUR_FAIR_PROBE)) {
        r->liveness = mem_zero(1, sizeof *r->liveness + (r->result.nodes + 1u) * sizeof *r->liveness->nodes);
        r->liveness->reloaded = r->liveness->served = NEVER;
        r->cluster->class->stop_clients(r->cluster->runtime);
    } else {
        take_down(r);
    }
    r->cluster->class->counts(r->cluster->runtime, &counts);
    r->last_arrival = runner_counts_from_healing(r) ? 0 : counts.last_arrival;
    r->calm = time_add(runner_after_arrivals(r, now_of(r)), r->spec.settle > SETTLE_DEFAULT_NS ? r->spec.settle : 0);
    r->phase = RUN_PROGRESS;
    r->result.probed = true;
    r->probe_began = now_of(r);
    r->probe_deadline = now_of(r) + patience_of(r);
    if (!r->liveness) probe(r);
}

bool liveness_step(struct runner *r) {
    if (!r->liveness) return step_under_load(r);
    watch_backlog(r);
    if (drains_too_long(r)) return true;
    switch (r->liveness->stage) {
    case STOPPING: await_clients(r); break;
    case DRAINING: drain(r); break;
    case PROBING: return step_probes(r);
    }
    return false;
}

void liveness_free(struct liveness *l) {
    if (l) free(l->open);
    free(l);
}

void liveness_end(struct runner *r) {
    uint8_t back = stopping_verb(r) == FAULT_CRASH ? FAULT_RESTART : FAULT_RESUME;
    bool stay_down = back == FAULT_RESTART && r->own && !r->own->model->crash_recovers;
    for (uint16_t i = 1; !stay_down && i <= r->result.nodes; i++) do_now(r, back, i);
}
