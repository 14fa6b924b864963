/* What a peer says of a starting node's data (deploy/divergence.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#include "deploy/divergence.h"
#include "protocol/protocol.h"

#define START(count, random) ((uint64_t)(count) << 16 | (random))

static struct provenance node, peer;

static void apply(struct provenance *p, uint64_t term) {
    lineage_note(&p->lineage, &(struct entry){.index = p->lineage.to + 1, .term = term, .hash = term, .sequence = 1});
}

/* Both ran together. Then the node started again and applied an entry of term 2, unknown to the peer. */
static int set_up(void **state) {
    (void)state;
    peer = (struct provenance){.start = START(1, 7), .your_start = START(1, 8), .runs = true};
    node = (struct provenance){.start = START(2, 9), .your_start = peer.start};
    apply(&peer, 1);
    apply(&node, 1);
    apply(&node, 2);
    return 0;
}

static void test_divergence_of_a_peer_that_only_lags(void **state) {
    (void)state;
    assert_int_equal(divergence_testimony(&node, &peer), TESTIMONY_NONE);
    peer.start = START(2, 5);
    peer.term = 1;
    assert_int_equal(divergence_testimony(&node, &peer), TESTIMONY_LACKS_TERM);
    apply(&peer, 2);
    assert_int_equal(divergence_testimony(&node, &peer), TESTIMONY_VOUCHES);
}

static void test_divergence_by_a_start_that_never_happened(void **state) {
    (void)state;
    node.your_start = START(2, 3);
    assert_int_equal(divergence_testimony(&node, &peer), TESTIMONY_CONTRADICTS);
    peer.start = START(2, 4);
    assert_int_equal(divergence_testimony(&node, &peer), TESTIMONY_CONTRADICTS);
    peer.runs = false; /* its own directory may be an old copy */
    assert_int_equal(divergence_testimony(&node, &peer), TESTIMONY_NONE);
    node.moved = true;
    assert_int_equal(divergence_testimony(&node, &peer), TESTIMONY_CONTRADICTS);
    peer.moved = true;
    assert_int_equal(divergence_testimony(&node, &peer), TESTIMONY_NONE);
}

static void test_divergence_of_logs_outweighs_a_known_start(void **state) {
    (void)state;
    peer.your_start = node.start;
    assert_int_equal(divergence_testimony(&node, &peer), TESTIMONY_VOUCHES);
    apply(&peer, 1);
    assert_int_equal(divergence_testimony(&node, &peer), TESTIMONY_CONTRADICTS);
}

static void test_divergence_of_entries_that_the_lineage_lacks(void **state) {
    (void)state;
    lineage_cut(&node.lineage, 1);
    node.last_term = 2;
    peer.term = 1;
    assert_int_equal(divergence_testimony(&node, &peer), TESTIMONY_LACKS_TERM);
    peer.term = 2;
    assert_int_equal(divergence_testimony(&node, &peer), TESTIMONY_NONE); /* vouching would end a stored doubt */
    node.your_start = START(2, 3);
    assert_int_equal(divergence_testimony(&node, &peer), TESTIMONY_CONTRADICTS);
    node.last_term = 1; /* the copy has started, but has written nothing */
    assert_int_equal(divergence_testimony(&node, &peer), TESTIMONY_VOUCHES);
    node.lineage = (struct lineage){0};
    assert_int_equal(divergence_testimony(&node, &peer), TESTIMONY_CONTRADICTS);
    peer.your_start = node.start;
    assert_int_equal(divergence_testimony(&node, &peer), TESTIMONY_VOUCHES);
}

static void test_divergence_needs_a_named_reign_to_vouch(void **state) {
    (void)state;
    apply(&peer, 2);
    node.lineage.named[1] = false;
    assert_int_equal(divergence_testimony(&node, &peer), TESTIMONY_VOUCHES);
    peer.lineage.named[1] = false;
    assert_int_equal(divergence_testimony(&node, &peer), TESTIMONY_NONE);
}

/* The peer's lineage covers the node's last entry, but not the beginning of that reign. */
static void test_divergence_vouches_for_nothing_uncompared(void **state) {
    (void)state;
    apply(&node, 2);
    lineage_begin(&peer.lineage, 2, 2);
    apply(&peer, 2);
    assert_int_equal(divergence_testimony(&node, &peer), TESTIMONY_NONE);
}

/* n1 of three decides. */
static uint16_t objector(struct peer_answer *peers, bool moved, uint64_t gone) {
    static struct join_facts facts = {.self = 1, .members = 3};
    static struct quorum_rule majority;
    majority = quorum_rule_or_majority(NULL, 3);
    facts.quorum = &majority;
    facts.gone[0] = gone;
    return divergence_decide(peers, &facts, moved).objector;
}

/* n2 objects, restarts and objects again, and then gets a new directory or is removed. */
static void test_divergence_ends_a_firm_objection_only_by_vouching(void **state) {
    (void)state;
    for (unsigned i = 0; i < 16; i++) {
        bool runs = i & 1, moved = i & 2, removed = i & 4;
        struct peer_answer peers[4] = {
            [2] = {.node = 2, .testimony = TESTIMONY_CONTRADICTS, .entry = 5, .directory = 7, .runs = runs}};
        assert_int_equal(objector(peers, moved, 0), 2);
        peers[2].runs = false;
        assert_int_equal(objector(peers, moved, 0), 2);
        peers[2].testimony = TESTIMONY_NONE;
        assert_int_equal(objector(peers, moved, 0), 2);
        peers[2].directory += !removed;
        assert_int_equal(objector(peers, moved, removed ? 2 : 0), runs || moved ? 2 : 0);
        peers[i & 8 ? 2 : 3].testimony = TESTIMONY_VOUCHES;
        assert_int_equal(objector(peers, moved, 0), 0);
    }
}

/* n2 objects with another entry 2. Then it answers with a directory of the same number, which ends at entry 1. */
static void test_divergence_ends_a_weak_objection_with_the_conflict(void **state) {
    (void)state;
    const struct lineage own = peer.lineage;
    for (unsigned i = 0; i < 4; i++) {
        bool runs = i & 1, forgets = i & 2;
        struct peer_answer peers[4] = {[2] = {.node = 2}};
        peer.lineage = own;
        peer.runs = runs;
        apply(&peer, 3);
        divergence_hear(&peers[2], &node, &peer, 7);
        assert_int_equal(objector(peers, false, 0), 2);
        peer.lineage = forgets ? (struct lineage){0} : own;
        divergence_hear(&peers[2], &node, &peer, 7);
        assert_int_equal(objector(peers, false, 0), runs || forgets ? 2 : 0);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_divergence_of_a_peer_that_only_lags, set_up),
        cmocka_unit_test_setup(test_divergence_by_a_start_that_never_happened, set_up),
        cmocka_unit_test_setup(test_divergence_of_logs_outweighs_a_known_start, set_up),
        cmocka_unit_test_setup(test_divergence_of_entries_that_the_lineage_lacks, set_up),
        cmocka_unit_test_setup(test_divergence_needs_a_named_reign_to_vouch, set_up),
        cmocka_unit_test_setup(test_divergence_vouches_for_nothing_uncompared, set_up),
        cmocka_unit_test(test_divergence_ends_a_firm_objection_only_by_vouching),
        cmocka_unit_test_setup(test_divergence_ends_a_weak_objection_with_the_conflict, set_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
