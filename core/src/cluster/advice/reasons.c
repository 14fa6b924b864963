/* Why a cluster makes no progress, in the user's terms: nodes are missing, their messages do not arrive, or disks
 * are full or slow. */
#include "cluster/cluster.h"

#include <stdio.h>
#include <string.h>

#include "cluster/advice/reach.h"
#include "cluster/verdict/own_machine.h"
#include "cluster/versioned.h"
#include "protocol/crashes.h"

bool cluster_has_leaders(const struct cluster *c) {
    return !c->config.protocol->leaderless || c->config.protocol->elects;
}

/* Its nodes are followers in name only: they have no quorum, and never elect. */
static bool never_elects(const struct protocol *p) {
    return !p->leaderless && !face_of(p)->leader && !protocol_votes(p);
}

const char *cluster_missing(const struct cluster *c) {
    return cluster_has_leaders(c) && !never_elects(c->config.protocol) ? "no leader: " : "";
}

uint16_t cluster_winner(struct cluster *c) {
    struct cluster_seen seen;
    if (!c->config.protocol->elects || c->config.protocol->user || c->remote) return 0;
    c->class->look(c->runtime, 0, &seen);
    return seen_winner(&seen);
}

/* ---- the voters of one group ---- */

struct presence {
    uint16_t members, needed; /* needed: for an election */
    bool acceptors;           /* the members are only the acceptors */
    uint16_t up, paused, recovering;
    uint16_t dataless;                     /* one of the recovering nodes */
    bool electing;                         /* a running node asks for votes */
    uint16_t usable[SIM_NODES_MAX], count; /* the places that are up, run and vote */
    uint16_t leader;
    uint64_t term;
    uint16_t followed; /* by hand: the leader that the answering nodes follow, if it does not answer itself; else 0 */
    uint64_t voters[SIM_NODE_WORDS]; /* of the usable nodes, as the group's quorum rule numbers them */
    char
        why[ERROR_TEXT_MAX / 2]; /* "; n2: its disk failed": of the first node that is down or damaged; "": not known */
};

static void presence_add(struct cluster *c, struct presence *s, uint16_t place, uint16_t voter, bool votes) {
    struct node_view v = cluster_view(c, place);
    if (!v.up && *v.why_down && !*s->why && (!c->remote || *cluster_part(c, place)))
        snprintf(s->why, sizeof s->why, "; n%u: %.200s", v.node, v.why_down);
    if (!v.up) return;
    s->up++;
    if (v.paused) s->paused++;
    if (!v.paused && !votes) s->recovering++, s->dataless = v.node;
    if (*v.damage && !*s->why) snprintf(s->why, sizeof s->why, "; n%u is damaged: %.180s", v.node, v.damage);
    if (v.paused || !votes) return;
    s->usable[s->count++] = place;
    s->voters[voter / 64] |= UINT64_C(1) << voter % 64;
}

/* Whether a single node can go on. What a user's code needs is not known. */
static bool needs_no_quorum(const struct protocol *p) {
    return p->watches || (p->values && !p->members && !p->user && !face_of(p)->needs_majority);
}

/* How many nodes a message may call needed; 0: no quorum is known. Whether a cluster is ready does not depend on this:
 * for that, an unknown quorum counts as a majority. */
static uint16_t needed_as_declared(const struct cluster *c, const struct presence *s) {
    const struct protocol *p = c->config.protocol;
    if (p->watches || never_elects(p)) return 0;
    if (!p->user || c->config.quorum.kind != QUORUM_MAJORITY) return s->needed;
    int left = p->model->states_crashes ? s->members - model_down(p->model->crashes, s->members) : 0;
    return left < 2 ? 0 : left < s->needed ? (uint16_t)left : s->needed;
}

/* group 0: a cluster without shards. */
static void presence_take(struct cluster *c, uint16_t group, struct presence *s) {
    struct cluster_seen seen;
    uint16_t voters[SIM_NODES_MAX], count = 0;
    *s = (struct presence){0};
    cluster_look(c);
    c->class->look(c->runtime, group, &seen);
    s->leader = face_of(c->config.protocol)->instances ? 0 : seen_leader(&seen); /* a proposer does not lead */
    if (!c->remote && (group || c->config.founders)) {
        s->members = count = cluster_voters(c, group, &seen, voters);
        bool changes = c->config.shards.change || c->config.founders;
        s->needed = changes ? count / 2 + 1 : quorum_rule_report(&c->config.quorum).read;
    } else {
        s->members = cluster_members(c, &s->needed);
        if (needs_no_quorum(c->config.protocol)) s->needed = 1;
        for (; count < c->config.options.nodes; count++) voters[count] = count + 1;
    }
    for (uint16_t i = 0; i < count; i++) {
        if (voters[i] > seen.nodes) continue;
        const struct node_seen *n = &seen.node[voters[i]];
        presence_add(c, s, voters[i], i, !n->elsewhere && n->status.role != QRT_ROLE_RECOVERING);
        s->electing |= n->up && (n->status.role == QRT_ROLE_CANDIDATE || n->status.role == QRT_ROLE_PRE_CANDIDATE);
        if (!n->up || n->status.term < s->term) continue;
        s->followed = n->status.leader;
        s->term = n->status.term;
    }
    uint16_t place = c->remote && s->followed ? cluster_place(c, s->followed, &(struct error){0}) : 0;
    if (!place || cluster_view(c, place).up) s->followed = 0;
}

/* How many nodes are not acceptors. They are the first nodes. */
static uint16_t nonvoting(const struct cluster *c) {
    const struct protocol_members *m = c->config.protocol->members;
    return m && m->voters ? (uint16_t)(c->config.options.nodes - c->config.quorum.nodes) : 0;
}

static bool holds_quorum_to_elect(const struct cluster *c, const struct presence *s) {
    if (c->config.quorum.kind == QUORUM_MAJORITY || protocol_overseers(c->config.protocol)) return true; /* counted */
    return quorum_rule_met(&c->config.quorum, QUORUM_READ, s->voters);
}

/* "2 of 5 nodes are up" */
static size_t say_up(const struct cluster *c, const struct presence *s, char *out, size_t size) {
    return text_format(out, size,
                       s->acceptors ? "%u of %u acceptor(s) (are) up"
                       : c->remote  ? "%u of %u node(s) answer"
                                    : "%u of %u node(s) (are) up",
                       s->up, s->members);
}

static bool all_run_connected(struct cluster *c) {
    uint16_t nodes[SIM_NODES_MAX], count = 0, from, to;
    while (count < c->config.options.nodes) {
        nodes[count] = count + 1;
        struct node_view v = cluster_view(c, nodes[count++]);
        if (!v.up || v.paused) return false;
    }
    return !reach_gap(c, nodes, count, &from, &to);
}

/* What an operator can do if all voters are up, and too many of them have lost data. NULL: nothing is known. */
static const char *remedy_after_loss(struct cluster *c, const struct presence *s) {
    if (s->up < s->members || !s->recovering) return NULL;
    if (c->remote) return "`quorate rebuild` makes a new cluster with the data that is left";
    const struct protocol_deployment *d = c->config.protocol->deployment;
    if (all_run_connected(c) && c->config.options.disk == DISK_FOLDER && d && d->pardon)
        return "close the cluster: `quorate rebuild DATA --to NEW` makes a new one with the data that is left";
    if (all_run_connected(c)) return "only a new cluster can go on";
    if (!c->config.founders && !c->config.shards.change) return NULL;
    return "start and connect all nodes that were ever members, or make a new cluster";
}

static size_t say_remedy(struct cluster *c, const struct presence *s, char *out, size_t size) {
    const char *remedy = remedy_after_loss(c, s);
    if (!remedy) return 0;
    if (face_of(c->config.protocol)->instances) return text_format(out, size, "; %s", remedy); /* they never vote */
    return text_format(out, size, "; if %s not vote soon, %s", s->recovering == 1 ? "it does" : "they do", remedy);
}

/* False: enough nodes are up, run and vote. */
static bool say_too_few(struct cluster *c, const struct presence *s, char *out, size_t size) {
    size_t at = say_up(c, s, out, size);
    if (s->up < s->needed)
        text_format(out + at, size - at, ", %u (are) needed%s", s->needed, s->why);
    else if (s->up - s->paused < s->needed)
        text_format(out + at, size - at, " but %u of them (are) paused, %u (are) needed", s->paused, s->needed);
    else if (s->count < s->needed) {
        at += text_format(out + at, size - at, " but %u of them lost %s data and may not vote %s, %u (are) needed",
                          s->recovering, s->recovering == 1 ? "its" : "their",
                          face_of(c->config.protocol)->instances ? "again" : "yet", s->needed);
        at += say_remedy(c, s, out + at, size - at);
        text_format(out + at, size - at, "%s", s->why);
    }
    return s->count < s->needed;
}

/* ", but n2 lost its data and may not vote yet, and ": what precedes a count of the usable nodes that are reached. */
static size_t say_unusable(const struct cluster *c, const struct presence *s, char *out, size_t size) {
    size_t at = text_format(out, size, ", but ");
    if (s->paused) at += text_format(out + at, size - at, "%u of them (are) paused, and ", s->paused);
    if (!s->recovering) return at;
    at += s->recovering == 1 ? text_format(out + at, size - at, "n%u lost its", s->dataless)
                             : text_format(out + at, size - at, "%u of them lost their", s->recovering);
    return at + text_format(out + at, size - at, " data and may not vote %s, and ",
                            face_of(c->config.protocol)->instances ? "again" : "yet");
}

static const char *usable_words(const struct presence *s) {
    return s->count < s->up ? "the others" : "them";
}

/* Enough nodes are usable by their number, but not by the quorum rule. */
static size_t say_no_quorum(struct cluster *c, const struct presence *s, char *out, size_t size) {
    size_t at = say_up(c, s, out, size);
    at += say_unusable(c, s, out + at, size - at);
    at += text_format(out + at, size - at, "%s hold no quorum of quorum=%s", s->count < s->up ? "the others" : "they",
                      c->config.options.quorum);
    return at + say_remedy(c, s, out + at, size - at);
}

/* Says what keeps the usable nodes, or their leader if that is not 0, from a quorum. */
static enum obstacle say_apart(struct cluster *c, const struct presence *s, uint16_t leader, char *out, size_t size) {
    char why[ERROR_TEXT_MAX / 4];
    struct reach r = {leader ? &leader : s->usable, leader ? 1 : s->count, s->usable, s->count, s->needed};
    enum obstacle found = reach_obstacle(c, &r, why, sizeof why);
    size_t at = say_up(c, s, out, size);
    if (found == OBSTACLE_PARTITION || found == OBSTACLE_ALL_LOST) {
        at += say_unusable(c, s, out + at, size - at);
        text_format(out + at, size - at, "%s %u of %s %s%s, %u are needed",
                    !leader            ? "no node reaches more than"
                    : s->count < s->up ? "the leader reaches only"
                                       : "it reaches only",
                    reach_most(c, &r), usable_words(s),
                    found == OBSTACLE_PARTITION ? "through the partition" : "because ",
                    found == OBSTACLE_PARTITION ? "" : why, s->needed);
    } else if (found) {
        text_format(out + at, size - at, ", but %s", why);
    }
    return found;
}

/* "5 of 5 nodes are up and 3 of them reach each other". A client of nodes by hand cannot tell that. */
static size_t say_together(struct cluster *c, const struct presence *s, char *out, size_t size) {
    uint16_t most = reach_most(c, &(struct reach){s->usable, s->count, s->usable, s->count, 0});
    size_t at = say_up(c, s, out, size);
    if (s->paused) at += text_format(out + at, size - at, " (%u paused)", s->paused);
    if (s->recovering) at += text_format(out + at, size - at, " (%u without data)", s->recovering);
    if (c->remote || s->count < 2) return at;
    if (most == 1) return at + text_format(out + at, size - at, ", but no node reaches another");
    if (most < s->up) return at + text_format(out + at, size - at, " and %u of them reach each other", most);
    uint16_t from, to;
    if (reach_gap(c, s->usable, s->count, &from, &to))
        return at + text_format(out + at, size - at, ", but n%u does not reach n%u", from, to);
    return at + text_format(out + at, size - at, " and reach each other");
}

/* say_together, and what hinders messages between any two nodes. */
static size_t say_links(struct cluster *c, const struct presence *s, char *out, size_t size) {
    char why[ERROR_TEXT_MAX / 4];
    size_t at = say_together(c, s, out, size);
    struct reach r = {s->usable, s->count, s->usable, s->count, 2};
    if (s->count > 1 && reach_obstacle(c, &r, why, sizeof why) > OBSTACLE_PARTITION)
        at += text_format(out + at, size - at, "; %s", why);
    return at;
}

/* No number of nodes is enough for all keys, or needed for one. True if any node takes requests. */
static bool say_store(struct cluster *c, const struct presence *s, char *out, size_t size) {
    size_t at = say_links(c, s, out, size);
    text_format(out + at, size - at, "; each key needs a quorum of its own%s", s->why);
    return s->count;
}

/* For a protocol with backups, appends why one survivor is not enough, and the way out for two nodes. Returns false. */
static bool add_witness_advice(const struct cluster *c, const struct presence *s, char *out, size_t size) {
    const struct protocol_members *m = c->config.protocol->members;
    size_t at = strlen(out);
    if (!m || !m->witnesses) return false;
    if (s->members == 2)
        text_format(out + at, size - at, "; two nodes cannot tell a failure from a partition: add %s",
                    cluster_promises_linearizability(c) ? "witnesses=1" : "a third node, with nodes=3");
    else if (s->up && s->up < s->needed && c->config.quorum.kind == QUORUM_MAJORITY)
        text_format(out + at, size - at,
                    "; a backup cannot tell a crash from a partition, so a primary needs a majority");
    return false;
}

/* False unless a witness knows a view of which no member can take part. */
static bool say_stale(struct cluster *c, const struct presence *s, char *out, size_t size) {
    uint16_t first_witness = (uint16_t)(s->members - runtime_witnesses(&c->config) + 1), nodes[SHARD_NODES_MAX];
    for (uint16_t i = 0; runtime_witnesses(&c->config) && i < s->count; i++) {
        uint64_t in_sync = cluster_view(c, s->usable[i]).status.in_sync;
        if (s->usable[i] < first_witness || !in_sync || in_sync & s->voters[0]) continue;
        size_t at = say_up(c, s, out, size);
        uint16_t count = shards_list(in_sync, nodes), kept = 0;
        for (uint16_t k = 0; k < count; k++) {
            struct node_view v = cluster_view(c, nodes[k]);
            if (!v.up || v.status.role != QRT_ROLE_RECOVERING) nodes[kept++] = nodes[k];
        }
        at += text_format(out + at, size - at, ", but the backup is stale and cannot take over: %s",
                          kept ? "bring back " : "the latest writes were lost with the data of ");
        at += nodes_text(nodes, kept ? kept : count, out + at, size - at);
        if (!kept) return text_format(out + at, size - at, "; start a new cluster");
        return text_format(out + at, size - at, ", where the latest writes are");
    }
    return false;
}

bool cluster_one_copy(struct cluster *c) {
    uint16_t leader = runtime_witnesses(&c->config) ? c->class->leader(c->runtime) : 0;
    return leader && __builtin_popcountll(cluster_view(c, leader).status.in_sync) == 1;
}

/* False unless only some nodes are acceptors, and the other nodes cannot get a quorum of them. */
static bool say_acceptors(struct cluster *c, const struct presence *all, char *out, size_t size) {
    uint16_t others = nonvoting(c), askers = 0;
    if (!others) return false;
    struct presence s = {.members = c->config.quorum.nodes, .needed = all->needed, .acceptors = true};
    for (uint16_t i = 0, node = others + 1; i < s.members; i++, node++)
        presence_add(c, &s, node, i, cluster_view(c, node).status.role != QRT_ROLE_RECOVERING);
    if (say_too_few(c, &s, out, size)) return true;
    if (!holds_quorum_to_elect(c, &s)) return say_no_quorum(c, &s, out, size);
    size_t at = say_up(c, &s, out, size);
    while (askers < all->count && all->usable[askers] <= others) askers++;
    uint16_t most = reach_most(c, &(struct reach){all->usable, askers, s.usable, s.count, s.needed});
    at += say_unusable(c, &s, out + at, size - at);
    text_format(out + at, size - at, "no proposer reaches more than %u of %s, %u (are) needed", most, usable_words(&s),
                s.needed);
    return askers && most < s.needed;
}

/* Replaces a text about a quorum that the protocol has not declared. */
static void say_as_declared(struct cluster *c, const struct presence *s, char *out, size_t size) {
    struct presence declared = *s;
    declared.needed = needed_as_declared(c, s);
    if (declared.needed == s->needed) return;
    if (declared.needed && (say_too_few(c, &declared, out, size) || say_apart(c, &declared, s->leader, out, size)))
        return;
    size_t at = c->config.protocol->watches ? say_up(c, s, out, size) : say_links(c, s, out, size);
    text_format(out + at, size - at, "%s", s->why);
}

/* Such a node may have the newest log, and then votes for no other node. */
static void add_contradicted(struct cluster *c, char *out, size_t size) {
    for (uint16_t i = 1; i <= c->config.options.nodes; i++) {
        struct node_view v = cluster_view(c, i);
        if (!view_condition(&v, NODE_CONTRADICTED)) continue;
        size_t at = strlen(out);
        text_format(out + at, size - at,
                    "; n%u does not lead, because the majority has contradicted its data, and other nodes may lack its "
                    "entries: start "
                    "the nodes that are down",
                    v.node);
        return;
    }
}

static bool say_voters(struct cluster *c, const struct presence *s, char *out, size_t size) {
    const struct protocol *p = c->config.protocol;
    if (p->versioned) return say_store(c, s, out, size);
    if (say_acceptors(c, s, out, size)) return false;
    if (say_too_few(c, s, out, size)) return add_witness_advice(c, s, out, size);
    if (say_stale(c, s, out, size)) return false;
    enum obstacle found = say_apart(c, s, 0, out, size);
    if (found == OBSTACLE_PARTITION || found == OBSTACLE_ALL_LOST) return add_witness_advice(c, s, out, size);
    if (!nonvoting(c) && !holds_quorum_to_elect(c, s)) {
        if (s->count < s->up)
            say_no_quorum(c, s, out, size);
        else
            text_format(out, size, "the %u of %u nodes that %s hold no quorum of quorum=%s", s->up, s->members,
                        c->remote ? "answer" : "are up", c->config.options.quorum);
        return false;
    }
    if (found) return p->leaderless;
    size_t at = s->followed ? say_up(c, s, out, size) : say_together(c, s, out, size);
    if (s->followed)
        text_format(out + at, size - at, " and follow n%u, which this client does not reach%s", s->followed, s->why);
    else if (cluster_winner(c))
        text_format(out + at, size - at, "; n%u was elected, but does not lead yet", cluster_winner(c));
    else if (p->elects)
        text_format(out + at, size - at, s->electing ? "; an election is under way" : "; elect() starts an election");
    else if (protocol_overseers(p))
        text_format(out + at, size - at, "; they wait for n%u to name a %s", s->members, face_of(p)->leader);
    else if (!p->leaderless && !s->electing)
        text_format(out + at, size - at, "; all wait for a timeout, which starts the next election");
    else if (!p->leaderless)
        text_format(out + at, size - at, "; an election is under way in %s %s", face_term_name(p),
                    face_term(p, s->term).text);
    if (c->remote && p->log && p->log->saves) add_contradicted(c, out, size);
    return p->leaderless;
}

/* As cluster_no_leader, for one group. */
static bool say_unled(struct cluster *c, const struct presence *s, char *out, size_t size) {
    bool ready = say_voters(c, s, out, size);
    say_as_declared(c, s, out, size);
    return ready;
}

/* "1 of 3 nodes are up, 2 are needed". False: nothing is known that keeps the leader from a quorum. */
static bool say_leader_lacks(struct cluster *c, struct presence *s, char *out, size_t size) {
    if (c->remote || !protocol_votes(c->config.protocol)) return false;
    if (c->config.quorum.kind != QUORUM_MAJORITY) s->needed = quorum_rule_report(&c->config.quorum).write;
    if (!say_too_few(c, s, out, size) && !say_apart(c, s, s->leader, out, size)) return false;
    add_witness_advice(c, s, out, size);
    say_as_declared(c, s, out, size);
    return true;
}

static bool say_stranded(struct cluster *c, struct presence *s, char *out, size_t size) {
    size_t at = text_format(out, size, "n%u leads; ", s->leader);
    return say_leader_lacks(c, s, out + at, size - at);
}

/* ---- the cluster ---- */

/* "shard 2, on n4, n5 and n6: " */
static size_t say_shard(struct cluster *c, uint16_t group, char *out, size_t size) {
    struct cluster_seen seen;
    uint16_t nodes[SIM_NODES_MAX];
    c->class->look(c->runtime, group, &seen);
    size_t at = text_format(out, size, "shard %u, on ", group);
    at += nodes_text(nodes, cluster_voters(c, group, &seen, nodes), out + at, size - at);
    return at + text_format(out + at, size - at, ": ");
}

size_t nodes_text(const uint16_t *nodes, uint16_t count, char *out, size_t size) {
    size_t at = text_format(out, size, "%s", "");
    for (uint16_t i = 0; i < count; i++)
        at += text_format(out + at, size - at, "%sn%u", !i ? "" : i + 1 < count ? ", " : " and ", nodes[i]);
    return at;
}

/* Explains each shard without a leader, or with `stranded` each shard whose leader has no quorum, as far as there is
 * room. False: there is no such shard. */
static bool say_shards(struct cluster *c, bool stranded, char *out, size_t size) {
    static const char more[] = "; %u more shards fail too";
    unsigned left_out = 0;
    size_t at = 0;
    for (uint16_t g = 1; g <= c->config.shards.count; g++) {
        char one[ERROR_TEXT_MAX];
        struct presence s;
        presence_take(c, g, &s);
        if (stranded != (s.leader != 0)) continue;
        size_t begun = say_shard(c, g, one, sizeof one);
        if (stranded && !say_stranded(c, &s, one + begun, sizeof one - begun)) continue;
        if (!stranded) say_unled(c, &s, one + begun, sizeof one - begun);
        if (at && at + 2 + strlen(one) + sizeof more > size)
            left_out++;
        else
            at += text_format(out + at, size - at, "%s%s", at ? "; " : "", one);
    }
    if (left_out) text_format(out + at, size - at, left_out > 1 ? more : "; %u more shard fails too", left_out);
    return at;
}

bool cluster_no_leader(struct cluster *c, char *out, size_t size) {
    struct presence s;
    if (c->config.shards.count) {
        if (say_shards(c, false, out, size)) return false;
        text_format(out, size, "every shard has a leader");
        return true;
    }
    presence_take(c, 0, &s);
    return say_unled(c, &s, out, size);
}

bool cluster_is_led(struct cluster *c, char *why, size_t size) {
    if (c->config.shards.count) return cluster_no_leader(c, why, size);
    if (c->class->leader(c->runtime)) return true;
    cluster_no_leader(c, why, size);
    return false;
}

bool cluster_lacks_quorum(struct cluster *c, char *out, size_t size) {
    struct presence s;
    presence_take(c, 0, &s);
    return s.leader ? say_leader_lacks(c, &s, out, size) : !say_unled(c, &s, out, size);
}

bool cluster_hindered(struct cluster *c, char *out, size_t size) {
    struct presence s;
    if (c->config.shards.count) {
        size_t at = text_format(out, size, "no leader: ");
        return say_shards(c, false, out + at, size - at) || say_shards(c, true, out, size);
    }
    presence_take(c, 0, &s);
    if (s.leader) return say_stranded(c, &s, out, size);
    size_t at = text_format(out, size, "%s", cluster_missing(c));
    if (!say_unled(c, &s, out + at, size - at)) return true;
    return !c->config.protocol->versioned && say_apart(c, &s, 0, out, size);
}

/* The client needs the leader, or any node if there is no single leader. */
static bool say_client_apart(struct cluster *c, uint16_t client, char *out, size_t size) {
    uint16_t nodes[SIM_NODES_MAX], count = 0, leader = c->config.shards.count ? 0 : c->class->leader(c->runtime);
    for (uint16_t i = 1; i <= c->config.options.nodes; i++)
        if (!leader || i == leader) nodes[count++] = i;
    size_t at = text_format(out, size, "between the client and the %s, ", leader ? "leader" : "nodes");
    return reach_obstacle(c, &(struct reach){&client, 1, nodes, count, 1}, out + at, size - at);
}

const char *cluster_cause(struct cluster *c, uint16_t client, struct bytes request, char *out, size_t size) {
    size_t at = text_format(out, size, "; ");
    bool found = c->config.protocol->store ? versioned_hindered(c, request, out + at, size - at)
                                           : cluster_hindered(c, out + at, size - at);
    found = found || (client > QRT_CLIENT && say_client_apart(c, client, out + at, size - at));
    return found || cluster_unserved(c, NULL, out + at, size - at) ? out : "";
}

static void add_caught_by(uint8_t verb, const struct fault_log *log, int64_t since, struct error *e) {
    const struct fault_record *last = NULL;
    char did[64];
    size_t count = 0, at = strlen(e->text);
    for (size_t i = 0; i < log->records.count; i++) {
        if (log->records.at[i].verb != verb || !log->records.at[i].single || log->records.at[i].since < since) continue;
        last = &log->records.at[i];
        count++;
    }
    if (!last || !say_messages_hit(verb, count, did, sizeof did)) return;
    text_format(e->text + at, sizeof e->text - at, "; '%s' %s (the last%s%s at %.4g s)", fault_verb_name(verb), did,
                *last->kind ? ": " : "", last->kind, (double)last->since / 1e9);
}

static void add_hold(const struct fault_log *log, struct error *e) {
    size_t at = strlen(e->text);
    for (size_t i = 0; i < log->records.count; i++)
        if (log->records.at[i].verb == FAULT_HOLD && log->records.at[i].until == INT64_MAX)
            text_format(e->text + at, sizeof e->text - at,
                        "; a hold keeps all messages and timers waiting: deliver them, or end it with heal()");
}

void cluster_add_caught(struct cluster *c, int64_t since, struct error *e) {
    if (!e || c->config.options.runtime == RUNTIME_LIVE || c->remote) return;
    struct fault_log log = c->class->fault_log(c->runtime);
    add_hold(&log, e);
    add_caught_by(FAULT_LOSE, &log, since, e);
    add_caught_by(FAULT_POSTPONE, &log, since, e);
    fault_log_free(&log);
}

bool cluster_machine_raised(struct cluster *c, char *out, size_t size) {
    struct runtime_counts n;
    c->class->counts(c->runtime, &n);
    if (c->config.machine != &c->machine) return false;
    if (!n.raised) return own_query_raised(c, out, size);
    bool guessed = c->loaded && c->workload.commands == 1 && !strcmp(c->workload.texts, "{value}");
    text_format(out, size, "%.*s%s", (int)strcspn(n.why_raised, "\n"), n.why_raised,
                guessed ? "; the clients sent values such as c1-1: give the workload commands=" : "");
    return true;
}

/* ---- disks ---- */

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
        snprintf(out + length, size - length, " are full%s; they still vote, but a new leader may answer no read",
                 injected ? " by an injected fault" : ": make room there");
    return count != 0;
}

/* Whether those voters of a group that are up, and pass the test, hold a write quorum. */
static bool write_quorum_of(struct cluster *c, uint16_t group, bool (*test)(const struct node_view *v)) {
    struct cluster_seen seen;
    uint16_t nodes[SIM_NODES_MAX], count = 0, passed = 0, needed;
    uint64_t set[SIM_NODE_WORDS] = {0};
    c->class->look(c->runtime, group, &seen);
    cluster_members(c, &needed);
    if (!c->remote && (group || c->config.founders)) {
        count = cluster_voters(c, group, &seen, nodes);
        needed = count / 2 + 1;
    } else {
        for (uint16_t node = nonvoting(c) + 1; node <= c->config.options.nodes; node++) nodes[count++] = node;
    }
    for (uint16_t i = 0; i < count; i++) {
        if (nodes[i] > seen.nodes || (c->remote && strcmp(cluster_part(c, nodes[i]), "voter") != 0)) continue;
        struct node_view v = cluster_view(c, nodes[i]);
        if (!v.up || !test(&v)) continue;
        set[i / 64] |= UINT64_C(1) << i % 64;
        passed++;
    }
    if (c->config.quorum.kind == QUORUM_MAJORITY) return passed >= needed;
    return quorum_rule_met(&c->config.quorum, QUORUM_WRITE, set);
}

static bool is_up(const struct node_view *v) {
    return v->up;
}

static bool has_room(const struct node_view *v) {
    return !v->full;
}

static bool is_quick(const struct node_view *v) {
    return v->sync < VIEW_SLOW_NS;
}

bool cluster_has_room(struct cluster *c) {
    struct cluster_seen seen;
    for (uint16_t g = shards_first(&c->config.shards); g <= c->config.shards.count; g++) {
        c->class->look(c->runtime, g, &seen);
        uint16_t leader = seen_leader(&seen);
        if ((leader && cluster_view(c, leader).full) || !write_quorum_of(c, g, has_room)) return false;
    }
    return true;
}

static bool any_is_slow(struct cluster *c) {
    for (uint16_t i = 1; i <= c->config.options.nodes; i++) {
        struct node_view v = cluster_view(c, i);
        if (v.up && !is_quick(&v)) return true;
    }
    return false;
}

bool cluster_slow(struct cluster *c, char *out, size_t size) {
    const char *begins =
        c->config.shards.count ? "slow disks delay every write of a shard: " : "slow disks delay every write: ";
    size_t length = 0;
    if (!any_is_slow(c)) return false;
    bool delayed = false; /* decided first: live views change, and the text must name each disk that was counted */
    for (uint16_t g = shards_first(&c->config.shards); !delayed && g <= c->config.shards.count; g++)
        delayed = write_quorum_of(c, g, is_up) && !write_quorum_of(c, g, is_quick);
    for (uint16_t i = 1; delayed && i <= c->config.options.nodes && length < size; i++) {
        struct node_view v = cluster_view(c, i);
        if (!v.up || is_quick(&v)) continue;
        length += text_format(out + length, size - length, "%sn%u (a sync takes %.2f s)", length ? ", " : begins,
                              v.node, (double)v.sync / 1e9);
    }
    return length > 0;
}

const char *cluster_full_too(struct cluster *c, char *out, size_t size) {
    memcpy(out, "; ", 3);
    return cluster_full(c, out + 2, size - 2) ? out : "";
}
