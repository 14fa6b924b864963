/* Which links the partitions and cuts of the fault engine close. */
#include "fault/engine.h"

/* Fisher and Yates, from keyed bits. */
static uint16_t shuffled_nodes(uint16_t *ids, uint16_t nodes, uint64_t random) {
    CHECK(nodes >= 1);
    for (uint16_t i = 0; i < nodes; i++) ids[i] = (uint16_t)(i + 1);
    for (uint16_t i = 0; i + 1 < nodes; i++) {
        uint16_t j = (uint16_t)(i + random_scale(draw_bits(random, DRAW_SHUFFLE, i), (uint64_t)(nodes - i)));
        uint16_t swapped = ids[i];
        ids[i] = ids[j];
        ids[j] = swapped;
    }
    return nodes;
}

static uint32_t *cutter(const struct faults *f, uint16_t from, uint16_t to) {
    return &f->cut_by[(size_t)(from - 1) * f->nodes + to - 1];
}

static void cut_one(struct faults *f, uint16_t from, uint16_t to) {
    if (!f->cut_by) f->cut_by = mem_zero((size_t)f->nodes * f->nodes, sizeof *f->cut_by);
    *cutter(f, from, to) = (uint32_t)f->cutting->record;
    f->cutting->cuts = true;
    f->of[from].cuts[(to - 1) / 64] |= (uint64_t)1 << ((to - 1) % 64);
}

/* Cuts the links between different groups, and isolates nodes without a group. The bridge (0: no bridge) keeps all its
 * links. */
static void cut_groups(struct faults *f, const uint8_t *group_of, bool one_way, uint16_t bridge) {
    for (uint16_t from = 1; from <= f->nodes; from++)
        for (uint16_t to = 1; to <= f->nodes; to++) {
            bool apart = group_of[from] != group_of[to] || group_of[from] == 0;
            if (from == to || !apart || from == bridge || to == bridge) continue;
            if (one_way && group_of[from] != 1) continue;
            cut_one(f, from, to);
        }
}

/* The nodes are placed on a shuffled ring, and each keeps its links to the nearest k on either side, the fewest that
 * make a majority with itself; of three, where that would be all, one link is cut. One way, each hears exactly a
 * majority: the window of m = n/2 + 1 nodes around it (Jepsen's majorities ring). */
static void cut_ring(struct faults *f, uint64_t random, bool one_way) {
    uint16_t ids[SIM_NODES_MAX], n = shuffled_nodes(ids, f->nodes, random);
    unsigned m = n / 2u + 1, before = one_way ? (m - 1) / 2 : m / 2, after = m / 2;
    if (n == 3 && !one_way) {
        cut_one(f, ids[0], ids[1]);
        cut_one(f, ids[1], ids[0]);
        return;
    }
    for (unsigned at = 0; at < n; at++)
        for (unsigned step = after + 1; step + before < n; step++) cut_one(f, ids[(at + step) % n], ids[at]);
}

static bool is_between(const struct directive *d, uint16_t from, uint16_t to) {
    return (!d->from || d->from == from) && (!d->to || d->to == to);
}

/* One link, or all of a node: cut, or open again, whatever had cut them before. */
void cut_link(struct faults *f, const struct directive *d) {
    for (uint16_t from = 1; from <= f->nodes; from++)
        for (uint16_t to = 1; to <= f->nodes; to++) {
            if (from == to || !(is_between(d, from, to) || (!d->one_way && is_between(d, to, from)))) continue;
            if (d->verb == FAULT_CUT)
                cut_one(f, from, to);
            else
                f->of[from].cuts[(to - 1) / 64] &= ~((uint64_t)1 << ((to - 1) % 64));
        }
}

static uint16_t lone_node(const struct directive *d, uint64_t random, uint16_t leader, uint16_t nodes) {
    uint16_t ids[SIM_NODES_MAX];
    if (names_node(d)) return leader;
    if (d->node) return d->node;
    shuffled_nodes(ids, nodes, random);
    return ids[0];
}

static bool reaches_none(const struct faults *f, uint16_t node) {
    for (uint16_t to = 1; to <= f->nodes; to++)
        if (to != node && !faults_cut(f, node, to)) return false;
    return true;
}

uint64_t draw_unisolated(const struct faults *f, const struct directive *d, uint64_t random) {
    bool isolated[SIM_NODES_MAX + 1] = {0};
    uint16_t count = 0;
    for (size_t i = 0; i < f->standing.count; i++) {
        const struct condition *c = &f->standing.at[i];
        const struct directive *other = &f->items.at[c->item].d;
        if ((other->shape != FAULT_ONE && !names_node(other)) || other->id == d->id) continue;
        uint16_t node = lone_node(other, c->random, c->leader, f->nodes);
        if (other->one_way != d->one_way || !reaches_none(f, node) || isolated[node]) continue;
        isolated[node] = true;
        count++;
    }
    for (uint64_t i = 0; count < f->nodes && isolated[lone_node(d, random, 0, f->nodes)]; i++)
        random = random_keyed(random, i, 0);
    return random;
}

uint16_t fault_sides(const struct directive *d, uint64_t random, uint16_t leader, uint16_t nodes, uint8_t *group_of) {
    uint16_t ids[SIM_NODES_MAX], n = shuffled_nodes(ids, nodes, random);
    uint16_t alone = lone_node(d, random, leader, nodes);
    uint16_t bridge = d->shape == FAULT_BRIDGE ? alone : 0, rest = (uint16_t)(bridge ? n - 1 : n);
    uint16_t half = (uint16_t)((rest + (draw_bits(random, DRAW_BIT, 0) & 1)) / 2);
    for (uint16_t i = 0, placed = 0; i < n; i++) {
        if (d->shape == FAULT_HALVES || (bridge && ids[i] != bridge))
            group_of[ids[i]] = placed++ < half ? 1 : 2;
        else
            group_of[ids[i]] = ids[i] == alone ? 1 : 2;
    }
    return bridge;
}

static void cut_shape(struct faults *f, const struct directive *d, uint64_t random, uint16_t leader) {
    uint8_t group_of[SIM_NODES_MAX + 1] = {0};
    if (names_node(d) && !leader) return;
    cut_groups(f, group_of, d->one_way, fault_sides(d, random, leader, f->nodes, group_of));
}

/* Whether it cuts one node off from the clients too: see faults_spare_clients. */
static bool isolates_from_clients(const struct faults *f, const struct directive *d, const struct condition *c) {
    return f->first_spared > QRT_CLIENT && d->verb == FAULT_PARTITION &&
           (d->shape == FAULT_ONE || (names_node(d) && c->leader));
}

static bool is_isolated(const struct faults *f, const struct directive *d, const struct condition *c, uint16_t node) {
    uint8_t group_of[SIM_NODES_MAX + 1] = {0};
    fault_sides(d, c->random, c->leader, f->nodes, group_of);
    return group_of[node] == 1;
}

void cut_partition(struct faults *f, const struct directive *d, const struct condition *c) {
    if (isolates_from_clients(f, d, c)) f->cuts_clients = f->cutting->cuts = true;
    if (d->shape == FAULT_GROUPS)
        cut_groups(f, d->group_of, d->one_way, 0);
    else if (d->shape == FAULT_RING)
        cut_ring(f, c->random, d->one_way);
    else
        cut_shape(f, d, c->random, c->leader);
}

/* The latest condition that cuts the link between a client and a node; NULL: the link is open. Clients have no table,
 * because they come and go. */
static const struct condition *client_cutter(const struct faults *f, uint16_t from, uint16_t to) {
    uint16_t client = from > to ? from : to, node = from > to ? to : from;
    for (size_t i = f->cuts_clients && node <= f->nodes ? f->standing.count : 0; i-- > 0;) {
        const struct directive *d = &f->items.at[f->standing.at[i].item].d;
        bool covers = is_between(d, from, to) || (!d->one_way && is_between(d, to, from));
        uint8_t group = client_group(&d->clients, client), senders = from == client ? group : d->group_of[node];
        if (d->verb == FAULT_RECONNECT && covers) break;
        if (d->verb == FAULT_CUT && covers && directive_cuts_clients(d)) return &f->standing.at[i];
        if (client < f->first_spared && isolates_from_clients(f, d, &f->standing.at[i]) &&
            (!d->one_way || from == node) && is_isolated(f, d, &f->standing.at[i], node))
            return &f->standing.at[i];
        if (group && group != d->group_of[node] && (!d->one_way || senders == 1)) return &f->standing.at[i];
    }
    return NULL;
}

bool faults_cut(const struct faults *f, uint16_t from, uint16_t to) {
    if (from > QRT_CLIENT || to > QRT_CLIENT) return client_cutter(f, from, to) != NULL;
    if (from < 1 || from > f->nodes || to < 1 || to > f->nodes) return false;
    return f->of[from].cuts[(to - 1) / 64] >> ((to - 1) % 64) & 1;
}

bool faults_drop(struct faults *f, uint16_t from, uint16_t to) {
    if (!faults_cut(f, from, to)) return false;
    bool of_client = from > QRT_CLIENT || to > QRT_CLIENT;
    fault_log_message(f, of_client ? client_cutter(f, from, to)->record : *cutter(f, from, to));
    return true;
}
