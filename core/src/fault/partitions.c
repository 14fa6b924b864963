/* Which links the partitions and cuts of the fault engine close. */
#include "fault/engine.h"

/* Shuffles the nodes of side 1, and returns their number. Fisher and Yates, from keyed bits. */
static uint16_t shuffled_nodes(const struct faults *f, const struct condition *c, uint16_t *ids) {
    uint16_t count = 0;
    for (uint16_t node = 1; node <= f->nodes; node++)
        if (directive_of(f, c)->group_of[node] == 1) ids[count++] = node;
    for (uint16_t i = 0; i + 1 < count; i++) {
        uint16_t j = (uint16_t)(i + random_scale(draw_bits(c->random, DRAW_SHUFFLE, i), (uint64_t)(count - i)));
        uint16_t swapped = ids[i];
        ids[i] = ids[j];
        ids[j] = swapped;
    }
    return count;
}

static uint32_t *cutter(const struct faults *f, uint16_t from, uint16_t to) {
    return &f->cut_by[(size_t)(from - 1) * f->nodes + to - 1];
}

static void cut_one(struct faults *f, struct condition *c, uint16_t from, uint16_t to) {
    uint64_t bit = UINT64_C(1) << (to - 1) % 64, *cuts = &f->of[from].cuts[(to - 1) / 64];
    uint64_t *opened = &f->of[from].opened[(to - 1) / 64];
    if (c->verb == FAULT_RECONNECT) *opened |= bit;
    if (*opened & bit) return;
    if (!f->cut_by) f->cut_by = mem_zero((size_t)f->nodes * f->nodes, sizeof *f->cut_by);
    if (!(*cuts & bit)) *cutter(f, from, to) = (uint32_t)c->record;
    *cuts |= bit;
    c->cuts = true;
}

/* The nodes are placed on a shuffled ring, and each keeps its links to the nearest k on either side, the fewest that
 * make a majority with itself; of three, where that would be all, one link is cut. One way, each hears exactly a
 * majority: the window of m = n/2 + 1 nodes around it (Jepsen's majorities ring). */
static void cut_ring(struct faults *f, struct condition *c, bool one_way) {
    uint16_t ids[SIM_NODES_MAX], n = shuffled_nodes(f, c, ids);
    unsigned m = n / 2u + 1, before = one_way ? (m - 1) / 2 : m / 2, after = m / 2;
    if (n == 3 && !one_way) return cut_one(f, c, ids[0], ids[1]), cut_one(f, c, ids[1], ids[0]);
    for (unsigned at = 0; at < n; at++)
        for (unsigned step = after + 1; step + before < n; step++) cut_one(f, c, ids[(at + step) % n], ids[at]);
}

static bool is_between(const struct directive *d, uint16_t from, uint16_t to) {
    return (!d->from || d->from == from) && (!d->to || d->to == to);
}

/* Whether a cut or a reconnection names the link. */
static bool names_link(const struct directive *d, uint16_t from, uint16_t to) {
    return is_between(d, from, to) || (!d->one_way && is_between(d, to, from));
}

/* A node without a group is cut off from all others, and a bridge keeps all its links. */
static bool separates(const struct directive *d, const struct condition *c, uint16_t from, uint16_t to) {
    if (d->verb != FAULT_PARTITION) return names_link(d, from, to);
    if (d->shape == FAULT_BRIDGE && (from == c->node || to == c->node)) return false;
    return (d->group_of[from] != d->group_of[to] || !d->group_of[from]) && (!d->one_way || d->group_of[from] == 1);
}

/* Whether it cuts one node off from the clients too: see faults_spare_clients. */
static bool isolates_from_clients(const struct faults *f, const struct directive *d) {
    return f->first_spared > QRT_CLIENT && isolates(d);
}

void cut_links(struct faults *f, struct condition *c) {
    const struct directive *d = directive_of(f, c);
    c->cuts = false;
    f->cuts_clients |= directive_cuts_clients(d) || isolates_from_clients(f, d);
    if (d->shape == FAULT_RING) return cut_ring(f, c, d->one_way);
    for (uint16_t from = 1; from <= f->nodes; from++)
        for (uint16_t to = 1; to <= f->nodes; to++)
            if (from != to && separates(d, c, from, to)) cut_one(f, c, from, to);
}

/* Whether another directive isolates the node in the same way. */
static bool is_isolated(const struct faults *f, const struct directive *d, uint16_t node) {
    bool named = false;
    for (size_t i = 0; i < f->standing.count; i++) {
        const struct directive *other = directive_of(f, &f->standing.at[i]);
        named |= f->standing.at[i].node == node && isolates(other) && other->one_way == d->one_way;
    }
    for (uint16_t to = 1; named && to <= f->nodes; to++) named = to == node || faults_cut(f, node, to);
    return named;
}

/* The members are side 1 of a ring. Other nodes, and those that are added later, are on side 2 of every shape. A random
 * isolation prefers a node that is not isolated yet. */
bool partition_resolve(struct faults *f, struct condition *c) {
    struct directive *d = &f->items.at[c->item].d;
    uint16_t ids[SIM_NODES_MAX] = {};
    memset(d->group_of + 1, 2, SIM_NODES_MAX);
    for (uint16_t node = 1; node <= f->nodes; node++)
        d->group_of[node] = members_have(f->roles.members.removed, node) ? 2 : 1;
    if (d->shape == FAULT_RING) return true;
    uint16_t count = shuffled_nodes(f, c, ids), first = 0;
    while (d->shape == FAULT_ONE && !d->node && first < count && is_isolated(f, d, ids[first])) first++;
    c->node = d->node ? d->node : ids[first < count ? first : 0];
    if (names_node(d)) c->node = d->shape == FAULT_SOLO ? f->roles.nodes[0] : f->roles.candidate;
    if (d->shape == FAULT_HALVES) c->node = 0;
    unsigned half =
        isolates(d) ? 0 : (count - (c->node ? 1u : 0u) + (unsigned)(draw_bits(c->random, DRAW_BIT, 0) & 1)) / 2;
    for (unsigned i = 0, placed = 0; i < count; i++) d->group_of[ids[i]] = ids[i] != c->node && placed++ < half ? 1 : 2;
    if (c->node) d->group_of[c->node] = 1;
    return c->node || !names_node(d);
}

/* Whether the condition cuts the link between a client and a node, and no later one has reconnected it. Clients have no
 * table, because they come and go. */
static bool cuts_client(const struct faults *f, const struct condition *c, uint16_t from, uint16_t to) {
    const struct directive *d = directive_of(f, c);
    uint16_t client = from > to ? from : to, node = from > to ? to : from;
    uint8_t group = client_group(&d->clients, client), senders = from == client ? group : d->group_of[node];
    bool cuts =
        (c->verb == FAULT_CUT && names_link(d, from, to) && directive_cuts_clients(d)) ||
        (client < f->first_spared && isolates_from_clients(f, d) && node == c->node && (!d->one_way || from == node)) ||
        (group && group != d->group_of[node] && (!d->one_way || senders == 1));
    while (cuts && ++c < f->standing.at + f->standing.count)
        cuts = c->verb != FAULT_RECONNECT || !names_link(directive_of(f, c), from, to);
    return cuts;
}

bool cuts_a_client(const struct faults *f, const struct condition *c) {
    const struct directive *d = directive_of(f, c);
    uint16_t named = d->from > QRT_CLIENT ? d->from : d->to > QRT_CLIENT ? d->to : QRT_CLIENT + 1;
    for (uint16_t i = 0; i <= d->clients.count; i++) {
        uint16_t client = i < d->clients.count ? d->clients.ids[i] : named;
        for (uint16_t node = 1; node <= f->nodes; node++)
            if (cuts_client(f, c, client, node) || cuts_client(f, c, node, client)) return true;
    }
    return false;
}

/* The latest condition that cuts that link; NULL: it is open. */
static const struct condition *client_cutter(const struct faults *f, uint16_t from, uint16_t to) {
    for (size_t i = f->cuts_clients && (from <= f->nodes || to <= f->nodes) ? f->standing.count : 0; i-- > 0;)
        if (cuts_client(f, &f->standing.at[i], from, to)) return &f->standing.at[i];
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
