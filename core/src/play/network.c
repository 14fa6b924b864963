/* Which nodes reach each other, and whether they can make progress. See faces.h. */
#include "check/atomic.h"
#include "cluster/verdict/caveats.h"
#include "play/faces.h"
#include "runtime/sim/sim.h"

static bool is_running(const struct sim *s, uint16_t node) {
    return s->nodes[node].host.up && !s->nodes[node].life.paused;
}

static bool is_cut(const struct cluster *c, uint16_t a, uint16_t b) {
    const struct sim *s = c->class == &sim_class ? c->runtime : NULL;
    if (s) return a != b && (faults_cut(s->faults, a, b) || faults_cut(s->faults, b, a));
    return c->class->link(c->runtime, a, b).cut || c->class->link(c->runtime, b, a).cut;
}

static bool votes_at_first(const struct cluster *c, uint16_t group, uint16_t node) {
    const struct protocol_members *m = c->config.protocol->members;
    if (group) return shards_has(&c->config.shards, group, node);
    return m && m->voters ? node > c->config.options.nodes - c->config.quorum.nodes : node <= c->config.quorum.nodes;
}

/* Whether a replica reaches a quorum of the voters that it knows. A leader needs no quorum to be elected. */
static bool reaches_quorum(const struct cluster *c, uint16_t node, const struct instance *in) {
    const struct sim *s = c->runtime;
    struct protocol_status status = {0};
    uint64_t reached[QUORUM_WORDS] = {0};
    uint16_t voters = 0;
    in->protocol->status(in->state, &status);
    for (uint16_t id = 1; id <= s->config.options.nodes; id++) {
        if (!(status.voters ? status.voting >> (id - 1) & 1 : votes_at_first(c, in->group, id))) continue;
        if (is_running(s, id) && !is_cut(c, node, id)) reached[0] |= UINT64_C(1) << voters;
        voters++;
    }
    if (!voters) return false;
    struct quorum_rule rule =
        quorum_rule_or_majority(voters == c->config.quorum.nodes ? &c->config.quorum : NULL, voters);
    return quorum_rule_met(&rule, QUORUM_WRITE, reached) &&
           (status.role == QRT_ROLE_LEADER || quorum_rule_met(&rule, QUORUM_READ, reached));
}

static bool has_quorum(const struct cluster *c, uint16_t group) {
    const struct sim *s = c->runtime;
    for (uint16_t node = 1; node <= s->config.options.nodes; node++) {
        const struct host *h = &s->nodes[node].host;
        for (uint16_t i = 0; is_running(s, node) && i < h->instance_count; i++)
            if (h->instances[i].group == group && reaches_quorum(c, node, &h->instances[i])) return true;
    }
    return false;
}

/* With witnesses, a primary can go on without a quorum. */
static bool needs_quorum(const struct cluster *c) {
    const struct protocol *p = c->config.protocol;
    const struct protocol_members *m = p->members;
    if (p->user) return false;
    if (m && m->vote) return !m->witnesses || !m->witnesses(c->protocol_options);
    return p->pictures && p->pictures->face && p->pictures->face->needs_majority;
}

/* Without a detector, nothing starts an election but a request or a restart. Returns the leader that is down, or 0. */
static uint16_t unnoticed_leader(const struct cluster *c) {
    const struct sim *s = c->runtime;
    uint16_t leader = 0;
    if (c->config.protocol->user || !c->config.protocol->elects || strcmp(c->config.options.detector, "none") != 0)
        return 0;
    for (uint16_t node = 1; node <= s->config.options.nodes; node++) {
        struct protocol_status status = {0};
        if (s->nodes[node].host.up) c->config.protocol->status(s->nodes[node].host.instances->state, &status);
        if (status.role == QRT_ROLE_LEADER || status.role == QRT_ROLE_CANDIDATE) return 0;
        if (status.leader && !s->nodes[status.leader].host.up) leader = status.leader;
    }
    return leader;
}

static void put_standstill(const struct cluster *c, json_t *network) {
    const char *quorum = c->config.quorum.kind == QUORUM_MAJORITY ? "majority" : "quorum";
    for (uint16_t group = c->config.shards.count > 0; needs_quorum(c) && group <= c->config.shards.count; group++) {
        if (has_quorum(c, group)) continue;
        json_object_set_new(network, "stuck", play_text(group ? "no %s in shard %u" : "no %s", quorum, group));
        put_text(network, "why", "too few nodes reach each other");
        return;
    }
    struct atomic_blocked blocked = atomic_blocked_of(c->checkers);
    uint16_t leader = unnoticed_leader(c);
    if (blocked.count) {
        put_text(network, "stuck", "blocked");
        json_object_set_new(network, "why", play_text("%s voted yes, and cannot learn the decision", blocked.names));
    } else if (leader) {
        json_object_set_new(network, "stuck", play_text("n%u is down", leader));
        put_text(network, "why", "the nodes have no failure detector, so you must start the next election");
    }
}

json_t *play_network(struct cluster *c) {
    json_t *cuts = json_array(), *network = json_pack("{s:o}", "cuts", cuts);
    for (uint16_t b = 2; b <= c->config.options.nodes; b++)
        for (uint16_t a = 1; a < b; a++)
            if (is_cut(c, a, b)) json_array_append_new(cuts, play_text("%u %u", a, b));
    if (c->class != &sim_class) return network;
    put_bool(network, "held", ((const struct sim *)c->runtime)->held);
    put_standstill(c, network);
    if (c->config.protocol->user) return network; /* its page has the outcome of a whole check */
    struct outcome outcome = cluster_caveats_so_far(c);
    if (outcome.caveats) json_object_set_new(network, "outcome", outcome_end(&outcome));
    return network;
}
