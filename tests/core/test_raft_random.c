/* Raft under random schedules: messages lost, doubled and in any order, partitions, crashes between any two
 * effects, unsynced writes lost, disks wiped from a minority; then everything heals and the cluster must go
 * on. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "support/campaigns.h"
#include "support/raft_net.h"
#include "support/slow.h"

/* The fewest voters in any node's configuration. A change in progress may remove two more. */
static int count_voters(struct net *n) {
    int least = n->count;
    if (!n->spares) return least;
    for (uint16_t i = 1; i <= n->count; i++) {
        if (!n->nodes[i].up) continue;
        const struct configuration *c = &net_raft(n, i)->config;
        int voters = (int)set_count(&c->voters), before = (int)set_count(&c->before);
        if (voters < least) least = voters;
        if (before && before < least) least = before;
    }
    return least - 2;
}

/* How many members are down, or wiped and not yet caught up. The fault model allows a minority of the latter.
 * */
static int count_wiped(const struct net *n) {
    int wiped = 0;
    for (uint16_t i = 1; i <= n->count; i++) wiped += n->nodes[i].wiped;
    return wiped;
}

static void act_on_message(struct net *n, uint64_t what) {
    if (!n->frames.count) return;
    size_t i = (size_t)random_below(&n->random, n->frames.count);
    if (what < 94)
        net_deliver(n, what < 60 ? 0 : i);
    else if (what < 97)
        net_drop(n, i);
    else if (n->frames.count < 500)
        net_duplicate(n, i);
}

/* Two groups, drawn node by node, that cannot hear each other. */
static void partition(struct net *n) {
    uint64_t side = random_u64(&n->random);
    for (uint16_t i = 1; i <= n->count; i++)
        for (uint16_t k = 1; k <= n->count; k++) n->cut[i][k] = (side >> i % 64 & 1) != (side >> k % 64 & 1);
}

static void act_on_node(struct net *n, uint64_t what) {
    uint16_t node = (uint16_t)(1 + random_below(&n->random, n->count)), leader = net_leader(n);
    if (leader && random_below(&n->random, 2)) node = leader; /* faults hurt most at the leader */
    if (what < 25) {
        bool may_wipe = 2 * (count_wiped(n) + 1 + (n->nodes[node].wiped ? -1 : 0)) < count_voters(n);
        uint64_t fate = random_below(&n->random, 8);
        net_crash(n, node, fate == 0 && may_wipe ? NET_WIPED : fate < 5 ? NET_UNSYNCED_LOST : NET_KEPT);
    } else if (what < 70) {
        if (n->nodes[node].existed) net_start(n, node);
    } else if (what < 75) {
        net_cut(n, node, true);
    } else if (what < 85) {
        partition(n);
    } else if (what < 88) {
        n->cut[node][1 + random_below(&n->random, n->count)] = true;
    } else {
        net_heal(n);
    }
}

/* Adds a node with a new id, usually in a free place. */
static void follow(struct net *n, uint16_t leader) {
    uint16_t node = (uint16_t)(n->count + 1 + random_below(&n->random, n->places));
    for (uint16_t i = 0; n->nodes[leader].up && i < n->places; i++, node++)
        if (set_has(&net_raft(n, leader)->config.gone, members_place(&net_raft(n, leader)->members, node))) break;
    if (node <= NET_NODES) net_change(n, leader, CHANGE_ADD, node);
}

/* What an operator does meanwhile. */
static void change(struct net *n) {
    uint16_t node = (uint16_t)(1 + random_below(&n->random, n->count)), leader = net_leader(n) ? net_leader(n) : node;
    if (n->places && random_below(&n->random, 2)) {
        follow(n, leader);
        return;
    }
    uint8_t what = (uint8_t)(1 + random_below(&n->random, n->spares ? 4 : 1));
    struct wish several = {what, 2, {node, (uint16_t)(1 + random_below(&n->random, n->count))}};
    if (what != CHANGE_LEADER && several.nodes[0] != several.nodes[1] && random_below(&n->random, 3) == 0)
        net_change_all(n, leader, &several);
    else
        net_change(n, leader, what, what != CHANGE_LEADER || random_below(&n->random, 2) ? node : 0);
}

/* Its election timeout is over, whatever the others' are. */
static void stand(struct net *n, uint16_t node) {
    if (n->nodes[node].up && !raft_leads(net_raft(n, node))) net_time_out(n, node);
}

static void act(struct net *n) {
    if (!n->bugs && random_below(&n->random, n->places ? 20 : 100) == 0) change(n);
    uint64_t what = random_below(&n->random, 1000);
    uint16_t node = (uint16_t)(1 + random_below(&n->random, n->count));
    if (random_below(&n->random, 400) == 0) n->crash_after = (long)random_below(&n->random, 6);
    if (what < 730)
        act_on_message(n, random_below(&n->random, 100));
    else if (what < 790)
        net_fire_next(n);
    else if (what < 800)
        stand(n, node);
    else if (what < 900)
        net_flush(n, node);
    else if (what < 960)
        net_propose(n, random_below(&n->random, 3) && net_leader(n) ? net_leader(n) : node, "value");
    else if (what < 980)
        net_read(n, net_leader(n) ? net_leader(n) : node);
    else
        act_on_node(n, random_below(&n->random, 100));
}

enum kind { STAYS, GROWS, SUCCEEDS };

static struct net *draw(uint64_t seed, uint64_t bugs, enum kind changes) {
    static const char *const small[] = {"snapshot_threshold", "12", "snapshot_keep",    "3",   "chunk_size", "100",
                                        "max_in_flight",      "3",  "max_append_bytes", "100", NULL};
    static const char *const plain[] = {NULL};
    static const char *const bare[] = {"pre_vote", "false", "check_quorum", "false", "max_append_bytes", "1", NULL};
    struct random r = random_stream(seed, 1, RANDOM_CONFIG);
    struct net_setup setup = {.seed = seed, .bugs = bugs, .delayed = random_below(&r, 4) != 0};
    setup.count = (uint16_t)(3 + random_below(&r, 3));
    uint64_t kind = random_below(&r, 4);
    setup.options = kind == 0 ? plain : kind == 1 ? bare : small;
    if (changes) setup.spares = (uint16_t)(1 + random_below(&r, 4));
    setup.succession = changes == SUCCEEDS;
    setup.count = (uint16_t)(setup.count + setup.spares);
    return net_new(&setup);
}

static void heal(struct net *n) {
    n->crash_after = -1;
    net_heal(n);
    for (uint16_t i = 1; i <= n->count; i++)
        if (n->nodes[i].existed) net_start(n, i);
}

struct totals {
    int restores, caught_up, truncated, leaders, reads, snapshots, followed;
};

static int count_followed(struct net *n) {
    int followed = 0;
    for (uint16_t i = 0; n->places && i < n->places; i++)
        followed += net_raft(n, net_leader(n))->config.nodes[i] > n->places;
    return followed;
}

static void run_seed(uint64_t seed, int actions, enum kind changes, struct totals *t) {
    struct net *n = draw(seed, 0, changes);
    if (changes == SUCCEEDS) actions *= 2;
    for (int i = 0; i < actions && !n->broken[0]; i++) act(n);
    heal(n);
    bool elected = net_run(n, 3000, net_has_leader);
    if (elected) net_propose(n, net_leader(n), "last");
    bool agreed = elected && net_run(n, 3000, net_agreed);
    if (n->broken[0] || !agreed) {
        for (uint16_t i = 1; i <= n->count; i++) {
            struct protocol_status s;
            if (!n->nodes[i].up) continue;
            raft_status(net_raft(n, i), &s);
            print_error("n%u: role %u, term %llu, log up to %llu, committed %llu\n", i, s.role,
                        (unsigned long long)s.term, (unsigned long long)s.last, (unsigned long long)s.commit);
        }
        fail_msg("seed %llu: %s", (unsigned long long)seed,
                 n->broken[0] ? n->broken
                 : elected    ? "no agreement"
                              : "no leader");
    }
    t->restores += n->restores;
    t->caught_up += n->caught_up;
    t->truncated += n->truncated;
    t->leaders += n->leaders;
    t->reads += n->reads_served;
    t->snapshots += n->snapshots;
    t->followed += count_followed(n);
    net_free(n);
}

/* Figure 3.2: election safety, state machine safety and linearizable reads hold under every schedule of the fault
 * model, and progress follows when the faults end. Each hard case must really have occurred. */
static void keep_the_promises(enum kind changes, uint64_t seeds) {
    const char *only = getenv("QUORATE_SEED"), *more = getenv("QUORATE_SEEDS");
    struct totals t = {0};
    if (only) {
        run_seed(strtoull(only, NULL, 10), 1500, changes, &t);
        return;
    }
    if (more) seeds = strtoull(more, NULL, 10);
    for (uint64_t seed = 1; seed <= seeds; seed++) run_seed(seed, 1500, changes, &t);
    print_message("leaders %d, truncations %d, snapshots %d, restores %d, caught up %d, reads %d, successors %d\n",
                  t.leaders, t.truncated, t.snapshots, t.restores, t.caught_up, t.reads, t.followed);
    assert_true(t.followed > 0 || changes != SUCCEEDS);
    assert_true(t.restores > 0 && t.caught_up > 0 && t.truncated > 0 && t.reads > 0 && t.snapshots > 0);
}

static void test_raft_random_schedules_keep_the_promises(void **state) {
    (void)state;
    keep_the_promises(STAYS, CAMPAIGNS_SEEDS(1500));
}

/* The same while nodes are added, promoted and removed, one or two at a time. */
static void test_raft_random_changes_keep_the_promises(void **state) {
    (void)state;
    keep_the_promises(GROWS, CAMPAIGNS_SEEDS(1500));
}

/* The same while removed nodes get successors, and keep running themselves. */
static void test_raft_random_successions_keep_the_promises(void **state) {
    (void)state;
    keep_the_promises(SUCCEEDS, CAMPAIGNS_SEEDS(500));
}

/* The same seeds that are clean without a mistake show it when it is switched on. */
static void test_raft_random_schedules_show_mistakes(void **state) {
    (void)state;
    for (int bug = RAFT_VOTE_BEFORE_SYNC; bug <= RAFT_AMNESIA_VOTES; bug++) {
        uint64_t seed = 0;
        bool caught = false;
        while (!caught && seed < 1000) {
            struct net *n = draw(++seed, UINT64_C(1) << bug, STAYS);
            for (int i = 0; i < 3000 && !n->broken[0]; i++) act(n);
            caught = n->broken[0] != 0;
            if (caught)
                print_message("%s: seed %llu: %s\n", protocol_find("raft")->campaign->bugs[bug].name,
                              (unsigned long long)seed, n->broken);
            net_free(n);
        }
        if (!caught) fail_msg("%s: not seen within 1000 seeds", protocol_find("raft")->campaign->bugs[bug].name);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_raft_random_schedules_keep_the_promises),
        cmocka_unit_test(test_raft_random_changes_keep_the_promises),
        cmocka_unit_test(test_raft_random_successions_keep_the_promises),
        slow(cmocka_unit_test(test_raft_random_schedules_show_mistakes)),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
