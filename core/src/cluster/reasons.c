/* Why a cluster makes no progress, in the user's terms: it has no leader, or disks are full or slow. */
#include "cluster/cluster.h"

#include <stdio.h>
#include <string.h>

bool cluster_has_leaders(const struct cluster *c) {
    return !c->config.protocol->leaderless || c->config.protocol->elects;
}

const char *cluster_missing(const struct cluster *c) {
    return cluster_has_leaders(c) ? "no leader: " : "";
}

/* The largest set of up, voting nodes that all reach each other through no partition, by greedy growth from each. */
static uint16_t largest_group(struct cluster *c, const bool *usable, uint16_t n) {
    uint16_t largest = 0, all = 0;
    for (uint16_t i = 1; i <= n; i++) all = (uint16_t)(all + usable[i]);
    for (uint16_t centre = 1; centre <= n && largest < all; centre++) {
        if (!usable[centre]) continue;
        uint16_t reached = 1;
        for (uint16_t i = 1; i <= n; i++) {
            if (i == centre || !usable[i]) continue;
            if (!c->class->cut(c->runtime, centre, i) && !c->class->cut(c->runtime, i, centre)) reached++;
        }
        if (reached > largest) largest = reached;
    }
    return largest;
}

static bool holds_quorum_to_elect(const struct cluster *c, const bool *usable, uint16_t n) {
    uint64_t set[QUORUM_WORDS] = {0};
    if (n > QUORUM_NODES_MAX) return true; /* a majority, which the caller has counted */
    for (uint16_t i = 0; i < n; i++) set[i / 64] |= (uint64_t)usable[i + 1] << i % 64;
    return quorum_rule_met(&c->config.quorum, QUORUM_READ, set);
}

struct presence { /* the state of the nodes, to explain a missing leader */
    uint16_t up, paused, recovering;
    bool usable[SIM_NODES_MAX + 1];
    uint64_t term;
    uint16_t followed; /* by hand: the leader that the answering nodes follow, if it does not answer itself; else 0 */
    /* "; n2: its disk failed": of the first node that is down or damaged; "": not known */
    char why[ERROR_TEXT_MAX / 2];
};

static void presence_take(struct cluster *c, struct presence *s) {
    struct node_view v;
    *s = (struct presence){0};
    for (uint16_t i = 1; i <= c->config.options.nodes; i++) {
        v = cluster_view(c, i);
        if (!v.up && *v.why_down && !*s->why && (!c->remote || *cluster_part(c, i)))
            snprintf(s->why, sizeof s->why, "; n%u: %.200s", v.node, v.why_down);
        if (!v.up) continue;
        s->up++;
        if (v.paused) s->paused++;
        bool votes = v.status.role != QRT_ROLE_RECOVERING;
        if (!votes) s->recovering++;
        if (*v.damage && !*s->why) snprintf(s->why, sizeof s->why, "; n%u is damaged: %.180s", v.node, v.damage);
        s->usable[i] = votes && !v.paused;
        if (v.status.term >= s->term) s->followed = v.status.leader;
        if (v.status.term > s->term) s->term = v.status.term;
    }
    struct error ignored;
    uint16_t place = c->remote && s->followed ? cluster_place(c, s->followed, &ignored) : 0;
    if (!place) s->followed = 0;
    if (!place) return;
    v = cluster_view(c, place);
    if (v.up) s->followed = 0;
}

bool cluster_is_led(struct cluster *c, char *why, size_t size) {
    if (c->config.shards.count) return cluster_shards_led(c, why, size);
    if (c->class->leader(c->runtime)) return true;
    cluster_no_leader(c, why, size);
    return false;
}

bool cluster_no_leader(struct cluster *c, char *out, size_t size) {
    const char *there = c->remote ? "answer" : "are up";
    char together[40] = "reach each other";
    uint16_t needed, n = cluster_members(c, &needed), overseers = protocol_overseers(c->config.protocol);
    struct presence s;
    if (c->config.shards.count) return cluster_shards_led(c, out, size);
    presence_take(c, &s);
    uint16_t group = largest_group(c, s.usable, (uint16_t)c->config.options.nodes);
    if (group < s.up) snprintf(together, sizeof together, "%u of them reach each other", group);
    if (c->config.protocol->versioned) { /* no number of nodes is enough for all keys, or needed for one */
        snprintf(out, size, "%u of %u nodes %s and %s; each key needs a quorum of its own%s", s.up, n, there, together,
                 s.why);
        return group > 0;
    }
    if (s.up < needed)
        snprintf(out, size, "%u of %u nodes %s, %u are needed%s", s.up, n, there, needed, s.why);
    else if (s.up - s.paused < needed)
        snprintf(out, size, "%u of %u nodes %s but %u of them %s paused, %u are needed", s.up, n, there, s.paused,
                 s.paused == 1 ? "is" : "are", needed);
    else if (s.up - s.paused - s.recovering < needed)
        snprintf(out, size, "%u of %u nodes %s but %u of them lost %s data and may not vote yet, %u are needed%s%s",
                 s.up, n, there, s.recovering, s.recovering == 1 ? "its" : "their", needed, s.why,
                 c->remote && s.up == n
                     ? "; if they do not vote soon, `quorate rebuild` makes a new cluster with the data that is left"
                     : "");
    else if (group < needed)
        snprintf(out, size,
                 "%u of %u nodes %s, but no node reaches more than %u of them through the partition, %u are needed",
                 s.up, n, there, group, needed);
    else if (!overseers && c->config.quorum.kind != QUORUM_MAJORITY && !holds_quorum_to_elect(c, s.usable, n))
        snprintf(out, size, "the %u of %u nodes that %s hold no quorum of quorum=%s", s.up, n, there,
                 c->config.options.quorum);
    else if (s.followed)
        snprintf(out, size, "%u of %u nodes %s and follow n%u, which this client does not reach%s", s.up, n, there,
                 s.followed, s.why);
    else if (c->config.protocol->elects)
        snprintf(out, size, "%u of %u nodes %s and %s; one leads once it is asked to elect", s.up, n, there, together);
    else if (c->config.protocol->leaderless)
        snprintf(out, size, "%u of %u nodes %s and %s", s.up, n, there, together);
    else
        snprintf(out, size, "%u of %u nodes %s and %s; an election is under way in term %llu", s.up, n, there, together,
                 (unsigned long long)s.term);
    return c->config.protocol->leaderless && group >= needed && holds_quorum_to_elect(c, s.usable, n);
}

bool cluster_full(struct cluster *c, char *out, size_t size) {
    uint16_t count = 0;
    size_t length = 0;
    bool injected = true;
    char alone[ERROR_TEXT_MAX / 2] = "";
    for (uint16_t i = 1; i <= c->config.options.nodes && length < size; i++) {
        struct node_view v = cluster_view(c, i);
        if (!v.up || !view_full_text(&v, alone, sizeof alone)) continue;
        length += (size_t)snprintf(out + length, size - length, count++ ? ", n%u" : "the disks of n%u", v.node);
        injected = injected && v.filled && *v.injected;
    }
    if (count == 1) snprintf(out, size, "%s", alone);
    if (count > 1 && length < size)
        snprintf(out + length, size - length, " are full%s; they still vote",
                 injected ? " by an injected fault" : ": make room there");
    return count != 0;
}

bool cluster_has_room(struct cluster *c) {
    uint64_t roomy[SIM_NODE_WORDS] = {0};
    uint16_t needed, count = 0, leader = c->class->leader(c->runtime);
    cluster_members(c, &needed);
    for (uint16_t i = 1; i <= c->config.options.nodes; i++) {
        struct node_view v = cluster_view(c, i);
        if (i == leader && v.full) return false;
        if (!v.up || v.full || strcmp(cluster_part(c, i), "voter") != 0) continue;
        roomy[(i - 1) / 64] |= UINT64_C(1) << (i - 1) % 64;
        count++;
    }
    if (c->config.quorum.kind == QUORUM_MAJORITY) return count >= needed;
    return quorum_rule_met(&c->config.quorum, QUORUM_WRITE, roomy);
}

bool cluster_slow(struct cluster *c, char *out, size_t size) {
    uint64_t up[SIM_NODE_WORDS] = {0}, quick[SIM_NODE_WORDS] = {0};
    size_t length = 0;
    for (uint16_t i = 1; i <= c->config.options.nodes && length < size; i++) {
        struct node_view v = cluster_view(c, i);
        uint64_t bit = UINT64_C(1) << (i - 1) % 64;
        if (v.up) up[(i - 1) / 64] |= bit;
        if (v.up && v.sync < VIEW_SLOW_NS) quick[(i - 1) / 64] |= bit;
        if (!v.up || v.sync < VIEW_SLOW_NS) continue;
        length += text_format(out + length, size - length, "%sn%u (a sync takes %.2f s)",
                              length ? ", " : "slow disks delay every write: ", v.node, (double)v.sync / 1e9);
    }
    const struct quorum_rule *rule = &c->config.quorum;
    return length && quorum_rule_met(rule, QUORUM_WRITE, up) && !quorum_rule_met(rule, QUORUM_WRITE, quick);
}

const char *cluster_full_too(struct cluster *c, char *out, size_t size) {
    memcpy(out, "; ", 3);
    return cluster_full(c, out + 2, size - 2) ? out : "";
}
