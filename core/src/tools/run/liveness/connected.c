/* What a protocol promises while faults last, and the quorum that the test connects for it.
 *
 * All of this is decided from the running cluster, and not from what was drawn. So a run that shrinking or a user has
 * changed is tested only as far as the promise still covers it. */
#include "base/check.h"
#include "check/atomic.h"
#include "fault/faults.h"
#include "option/option_json.h"
#include "protocol/shared/models.h"
#include "tools/run/liveness/parts.h"

/* ---- the promise ---- */

static const void *option_in(const struct runtime_config *c, const char *name) {
    const struct option_spec *s = option_find(&c->protocol->options, name);
    return s ? (const char *)c->protocol_options + s->offset : NULL;
}

struct lasting_promise lasting_promised(const struct runtime_config *c, const struct workload *w) {
    const struct protocol *p = c->protocol;
    struct lasting_promise promise = {0};
    if (!workload_is_endless(w) || runtime_workload(c) || c->options.nodes > LASTING_NODES_MAX) return promise;
    if (c->shards.count && (c->quorum.kind != QUORUM_MAJORITY || runtime_witnesses(c))) return promise;
    if (p->model->lasting_faults) promise.links = p->model->tolerates_partition ? LASTING_CUTS : LASTING_WHOLE;
    if (p->user || !p->campaign) return promise;
    promise = p->campaign->lasting;
    for (const struct option_spec *s = p->options.specs; promise.cuts_need && s->name; s++)
        if (text_lists(promise.cuts_need, s->name) && !*(const bool *)option_in(c, s->name))
            promise.links = LASTING_SPLITS;
    return promise;
}

int lasting_down(const struct runtime_config *c, const struct lasting_promise *promise) {
    const char *rule = promise->down ? promise->down : c->protocol->model->crashes;
    const int64_t *option = c->protocol->user ? NULL : option_in(c, rule);
    int nodes = (int)c->options.nodes, down = option ? (int)*option : model_down(rule, nodes);
    return down < nodes ? down : nodes - 1;
}

/* ---- quorums ---- */

static uint64_t all_nodes(const struct runner *r) {
    return (UINT64_C(1) << r->result.nodes) - 1;
}

uint64_t connected_running(struct runner *r) {
    uint64_t nodes = 0;
    for (uint16_t i = 1; i <= r->result.nodes; i++) nodes |= runner_is_down(r, i) ? 0 : lasting_bit(i);
    return nodes;
}

/* The nodes that cannot vote, even if they run. */
static uint64_t unfit_nodes(struct runner *r) {
    const struct protocol *p = r->cluster->config.protocol;
    uint64_t nodes = 0;
    for (uint16_t i = 1; i <= r->result.nodes; i++) {
        struct node_view v = cluster_view(r->cluster, i);
        bool unfit = v.up ? v.status.role == QRT_ROLE_RECOVERING : !p->model->crash_recovers;
        if (unfit || node_list_has(protocol_byzantine(p), i)) nodes |= lasting_bit(i);
    }
    return nodes;
}

/* The voters are the last nodes. The others may be the only ones that take proposals. */
static bool holds_fixed_quorum(struct runner *r, uint64_t nodes) {
    const struct quorum_rule *rule = &r->cluster->config.quorum;
    uint64_t voters[QUORUM_WORDS] = {nodes >> (r->result.nodes - rule->nodes)};
    bool proposes = false;
    for (uint16_t i = 1; i <= r->result.nodes && !proposes; i++) {
        if (!(nodes & lasting_bit(i))) continue;
        struct node_view v = cluster_view(r->cluster, i);
        proposes = !v.up || v.status.role != QRT_ROLE_NONE;
    }
    return proposes && quorum_rule_met(rule, QUORUM_READ, voters) && quorum_rule_met(rule, QUORUM_WRITE, voters);
}

static bool holds_reported_quorums(struct runner *r, uint64_t nodes) {
    bool absent[SIM_NODES_MAX + 1] = {false};
    for (uint16_t i = 1; i <= r->result.nodes; i++) absent[i] = !(nodes & lasting_bit(i));
    return !voters_lack_quorum_without(r, absent);
}

static bool holds_quorum(struct runner *r, uint64_t nodes) {
    const struct runtime_config *c = &r->cluster->config;
    const struct lasting *l = r->lasting;
    if (l->needed & ~nodes || (size_of_set(nodes) < 2 && liveness_needs_two(r))) return false;
    if (c->shards.count) return shards_hold_quorums(r, nodes);
    if (c->founders && c->quorum.kind != QUORUM_MAJORITY) return l->voters && !(l->voters & ~nodes);
    if (c->founders) return is_majority(nodes, l->voters) && is_majority(nodes, l->next_voters);
    if (protocol_votes(c->protocol)) return holds_fixed_quorum(r, nodes);
    if (r->own && !holds_reported_quorums(r, nodes)) return false;
    return size_of_set(nodes) >= r->result.nodes - lasting_down(c, &l->promise);
}

static uint64_t voters_in(const struct runner *r, const struct protocol_status *s) {
    return s->voters ? s->voting : (UINT64_C(1) << r->cluster->config.founders) - 1;
}

static bool link_is_cut(struct runner *r, uint16_t from, uint16_t to) {
    return r->cluster->class->link(r->cluster->runtime, from, to).cut;
}

/* The number of cut links between the node and these nodes, each direction counted. */
static int cuts_between(struct runner *r, uint16_t node, uint64_t nodes) {
    int cuts = 0;
    for (uint16_t i = 1; i <= r->result.nodes; i++)
        if (nodes & lasting_bit(i) && i != node) cuts += link_is_cut(r, node, i) + link_is_cut(r, i, node);
    return cuts;
}

static bool has_cuts(struct runner *r, uint64_t nodes) {
    for (uint16_t i = 1; i <= r->result.nodes; i++)
        if (nodes & lasting_bit(i) && cuts_between(r, i, nodes)) return true;
    return false;
}

static size_t faults_from(const struct plan *p, int64_t time) {
    size_t count = 0;
    for (const struct directive *d = p->directives.at; d && d < p->directives.at + p->directives.count; d++)
        count += d->at >= time && d->verb != FAULT_PROPOSE;
    return count;
}

/* Whether a change takes effect may stay open until the quorum is connected, so that needs a majority of both. */
static uint64_t voters_after(const struct runner *r, const struct protocol_status *led) {
    const struct plan *p = &r->spec.plan;
    uint64_t voters = voters_in(r, led);
    for (const struct directive *d = p->directives.at; d && d < p->directives.at + p->directives.count; d++)
        for (uint16_t i = 1; d->at >= r->lasting->begins && i <= r->result.nodes; i++) {
            if (!d->group_of[i]) continue;
            if (d->verb == FAULT_PROMOTE) voters |= led->learning & lasting_bit(i);
            if (d->verb == FAULT_REMOVE && voters != lasting_bit(i)) voters &= ~lasting_bit(i);
        }
    return voters;
}

/* A participant that is in doubt may have restarted since it voted, however long ago. */
static void note_restarts(struct runner *r) {
    struct runtime_counts counts;
    struct atomic_counts votes;
    r->cluster->class->counts(r->cluster->runtime, &counts);
    atomic_counts_of(r->cluster->checkers, &votes);
    r->lasting->restarts = votes.undecided ? 0 : counts.restarts;
}

/* With witnesses, one node may become the only one that is in sync, and a second fault may hit it. So only after a
 * single fault will any quorum do. */
void connected_look_before(struct runner *r) {
    const struct runtime_config *c = &r->cluster->config;
    struct lasting *l = r->lasting;
    struct cluster_seen seen;
    r->cluster->class->look(r->cluster->runtime, 0, &seen);
    uint16_t leader = seen_settled(&seen), stores = (uint16_t)(r->result.nodes - runtime_witnesses(c));
    const struct protocol_status *led = &seen.node[leader].status;
    note_restarts(r);
    if (leader && c->founders)
        l->voters = voters_in(r, led), l->next_voters = voters_after(r, led), l->last = led->last;
    shards_look_before(r);
    l->needed = all_nodes(r) & ~(all_nodes(r) >> protocol_overseers(c->protocol));
    for (uint16_t i = 1; i <= r->result.nodes; i++) /* such a node often has a job that no other node can do */
        if (model_spares(c->protocol->model, i) && !node_list_has(protocol_byzantine(c->protocol), i))
            l->needed |= lasting_bit(i);
    if (stores == r->result.nodes) return;
    bool sound = leader && size_of_set(led->in_sync) == stores && !has_cuts(r, all_nodes(r)) &&
                 (connected_running(r) & ~unfit_nodes(r)) == all_nodes(r);
    if (!sound || faults_from(&r->spec.plan, l->begins) > 1) l->needed |= (UINT64_C(1) << stores) - 1;
}

/* The candidate that the faults have hit least, and that is best connected to the chosen nodes. */
static uint16_t least_hit(struct runner *r, uint64_t candidates, uint64_t chosen, struct random *random) {
    uint16_t best = 0, n = r->result.nodes;
    int least = INT32_MAX, ties = 0;
    for (uint16_t i = 1; i <= n; i++) {
        if (!(candidates & lasting_bit(i))) continue;
        int hits = 2 * n * (cuts_between(r, i, chosen) + runner_is_down(r, i)) + cuts_between(r, i, all_nodes(r));
        if (hits < least) least = hits, ties = 0;
        if (hits == least && !random_below(random, (uint64_t)++ties)) best = i;
    }
    return best;
}

/* A quorum that needs each of its nodes. 0: the candidates hold none. */
static uint64_t choose_quorum(struct runner *r, uint64_t candidates, struct random *random) {
    uint16_t order[LASTING_NODES_MAX], count = 0;
    uint64_t chosen = 0;
    if (!holds_quorum(r, candidates)) return 0;
    while (!holds_quorum(r, chosen)) {
        order[count] = least_hit(r, candidates & ~chosen, chosen, random);
        CHECK(order[count]); /* the candidates hold a quorum, so one is left */
        chosen |= lasting_bit(order[count++]);
    }
    while (count--)
        if (holds_quorum(r, chosen & ~lasting_bit(order[count]))) chosen &= ~lasting_bit(order[count]);
    return chosen;
}

/* Generated faults cut no client off, so the clients reach these nodes. */
static void connect_nodes(struct runner *r, uint64_t nodes) {
    for (uint16_t from = 1; from <= r->result.nodes; from++)
        for (uint16_t to = from + 1; to <= r->result.nodes; to++) {
            struct directive d = {.verb = FAULT_RECONNECT, .timing = FAULT_AT, .from = from, .to = to, .effect = -1};
            if (nodes & lasting_bit(from) && cuts_between(r, from, nodes & lasting_bit(to)))
                cluster_direct(r->cluster, &d, NULL);
        }
}

/* Shards change their voters by themselves: shards.c. */
static bool changes_voters(const struct runner *r) {
    return r->cluster->config.founders && !r->cluster->config.shards.count;
}

void connected_choose(struct runner *r) {
    struct random random = random_stream(r->spec.seed, 2, RANDOM_PLAN);
    uint64_t quorum = 0, unfit = unfit_nodes(r);
    do { /* only its start shows whether a node must recover */
        quorum = choose_quorum(r, all_nodes(r) & ~unfit, &random);
        for (uint16_t i = 1; i <= r->result.nodes; i++)
            if (quorum & lasting_bit(i)) liveness_heal_node(r, i);
        unfit |= unfit_nodes(r);
    } while (quorum & unfit);
    connect_nodes(r, quorum);
    uint64_t running = connected_running(r);
    if (changes_voters(r)) running &= r->lasting->voters | r->lasting->next_voters;
    r->lasting->connected = quorum && !has_cuts(r, running) ? running : quorum;
}

/* ---- whether the promise applies ---- */

/* Whether the nodes that a connected node hears or reaches are all connected with each other. */
static bool is_split_cleanly(struct runner *r) {
    uint64_t running = connected_running(r), side = r->lasting->connected & running;
    for (uint16_t i = 1; i <= r->result.nodes; i++)
        if (running & lasting_bit(i) && cuts_between(r, i, side) < 2 * size_of_set(side)) side |= lasting_bit(i);
    for (uint16_t i = 1; i <= r->result.nodes; i++)
        if (running & ~side & lasting_bit(i) && cuts_between(r, i, side) < 2 * size_of_set(side)) return false;
    return !has_cuts(r, side);
}

/* The promise is about links that work or are cut. */
static bool has_poor_links(struct runner *r) {
    for (uint16_t from = 1; from <= r->result.nodes; from++)
        for (uint16_t to = 1; to <= r->result.nodes; to++) {
            struct link_state s = r->cluster->class->link(r->cluster->runtime, from, to);
            if (s.loss > 0 || s.delay_ns) return true;
        }
    return false;
}

static bool voters_have_changed(struct runner *r) {
    const struct lasting *l = r->lasting;
    for (uint16_t i = 1; changes_voters(r) && i <= r->result.nodes; i++) {
        struct node_view v = cluster_view(r->cluster, i);
        uint64_t voters = voters_in(r, &v.status);
        if (v.up && v.status.last > l->last && voters != l->voters && voters != l->next_voters) return true;
    }
    return false;
}

bool connected_owe_progress(struct runner *r) {
    const struct lasting *l = r->lasting;
    struct runtime_counts counts;
    r->cluster->class->counts(r->cluster->runtime, &counts);
    if (!l->connected || r->result.broken.assumes || has_poor_links(r) || voters_have_changed(r)) return false;
    if (l->promise.no_restarts && counts.restarts != l->restarts) return false;
    if (l->promise.links == LASTING_SPLITS && !is_split_cleanly(r)) return false;
    return !has_cuts(r, l->connected) && holds_quorum(r, l->connected & connected_running(r) & ~unfit_nodes(r));
}
