/* See voter_sets.h. */
#include "runtime/sim/voter_sets.h"

#include "runtime/sim/sim.h"

static uint64_t voter_bit(uint16_t node) {
    return node && node <= 64 ? UINT64_C(1) << (node - 1) : 0;
}

static uint64_t lagging_nodes(struct sim *s) {
    uint64_t nodes = 0;
    for (uint16_t i = 1; i <= (uint16_t)s->config.options.nodes; i++)
        if (life_lags(&s->nodes[i].life)) nodes |= voter_bit(i);
    return nodes;
}

static bool is_majority_of(uint64_t nodes, uint64_t voters) {
    return 2 * __builtin_popcountll(nodes & voters) > __builtin_popcountll(voters);
}

/* A settled leader's voters are the only ones in force, if a majority of them has seen no later term. */
static void forget_old_sets(struct sim *s, uint64_t lagging) {
    uint64_t founders = voter_bit(s->config.founders) * 2 - 1, loyal = 0;
    struct cluster_seen seen;
    uint64_t allowed = s->voter_sets.allowed &= lagging;
    if (!s->voter_sets.count) s->voter_sets = (struct voter_sets){{founders}, .count = 1};
    sim_look(s, 0, &seen);
    uint16_t leader = seen_settled(&seen);
    if (!leader) return;
    const struct protocol_status *led = &seen.node[leader].status;
    uint64_t voters = led->voters ? led->voting : founders;
    for (uint16_t i = 1; i <= seen.nodes; i++)
        if (seen.node[i].up && seen.node[i].status.term == led->term) loyal |= voter_bit(i);
    if (is_majority_of(loyal & ~lagging, voters)) s->voter_sets = (struct voter_sets){{voters}, allowed, .count = 1};
}

static bool all_sets_survive(const struct voter_sets *sets, uint64_t lagging) {
    for (uint8_t i = 0; i < sets->count; i++)
        if (!is_majority_of(~lagging, sets->all[i])) return false;
    return !sets->overflowed;
}

static void add_voter_set(struct voter_sets *sets, uint64_t voters) {
    for (uint8_t i = 0; i < sets->count; i++)
        if (sets->all[i] == voters) return;
    if (sets->count == VOTER_SETS_MAX)
        sets->overflowed = true;
    else
        sets->all[sets->count++] = voters;
}

bool has_exact_guard(const struct sim *s) {
    const struct runtime_config *c = &s->config;
    return c->founders && !c->shards.count && s->room <= 64 && protocol_changes(c->protocol);
}

bool voter_sets_let_forget(struct sim *s, uint16_t node) {
    uint64_t lagging = lagging_nodes(s);
    forget_old_sets(s, lagging);
    if (!all_sets_survive(&s->voter_sets, lagging | voter_bit(node))) return false;
    s->voter_sets.allowed |= voter_bit(node);
    return true;
}

bool voter_sets_let_change(struct sim *s, const struct wish *w) {
    if (w->what != CHANGE_PROMOTE && w->what != CHANGE_REMOVE) return true;
    uint64_t lagging = lagging_nodes(s), named = 0;
    forget_old_sets(s, lagging);
    struct voter_sets sets = s->voter_sets;
    for (uint8_t i = 0; i < w->count; i++) named |= voter_bit(w->nodes[i]);
    for (uint8_t i = 0; i < s->voter_sets.count; i++)
        add_voter_set(&sets, w->what == CHANGE_PROMOTE ? sets.all[i] | named : sets.all[i] & ~named);
    if (sets.allowed && !all_sets_survive(&sets, lagging)) return false;
    s->voter_sets = sets;
    return true;
}
