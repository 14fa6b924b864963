/* Comparing replicas (deploy/replicas.h): which replica is wrong, and which must never be accused. Also the digest
 * indices that replicas share, however far apart they are (node/audit/digest.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/random.h"
#include "deploy/replicas.h"

static struct digests all[6];

/* Records a node's digest at that index: the hashes of its log and of its state. */
static void is(uint16_t node, uint64_t index, uint64_t log, uint64_t state) {
    *digests_place(&all[node], index) = (struct digest){.index = index, .term = 1, .log = log, .state = state};
}

static void expect(uint16_t members, uint16_t self, enum replicas_step step, uint16_t who, const char *words) {
    struct replicas_verdict v = replicas_judge(all, members, members, self);
    char text[512];
    replicas_text(&v, NULL, text, sizeof text);
    if (v.step != step || v.who != who || !strstr(text, words))
        fail_msg("n%u: %d, n%u, '%s'", self, v.step, v.who, text);
}

static void test_the_majority_is_right(void **state) {
    (void)state;
    memset(all, 0, sizeof all);
    expect(3, 1, REPLICAS_ALIKE, 0, "");
    for (uint16_t i = 1; i <= 3; i++) is(i, 512, 7, 70);
    expect(3, 1, REPLICAS_ALIKE, 0, "");
    is(1, 256, 5, 50);
    is(2, 256, 5, 51);
    expect(3, 1, REPLICAS_SPLIT, 2, "its data up to index 256 differs from n2, and no majority");
    expect(3, 2, REPLICAS_SPLIT, 1, "no majority");
    expect(3, 3, REPLICAS_ALIKE, 0, "");
    is(3, 256, 5, 50);
    expect(3, 1, REPLICAS_PEER, 2, "the data of n2 up to index 256 differs from the majority");
    expect(3, 2, REPLICAS_SELF, 1, "its data up to index 256 differs from n1 and the majority");
    expect(3, 3, REPLICAS_PEER, 2, "");
    is(2, 256, 6, 50);
    expect(3, 2, REPLICAS_SELF, 1, "its log up to index 256");
}

static void test_a_replica_does_not_contradict_itself(void **state) {
    (void)state;
    memset(all, 0, sizeof all);
    is(1, 16, 7, 70);
    all[1].at[DIGEST_LATEST] = (struct digest){.index = 16, .term = 1, .log = 7, .state = 71};
    expect(1, 1, REPLICAS_ALIKE, 0, "");
    expect(3, 1, REPLICAS_ALIKE, 0, "");
}

/* Two replicas that agree are no majority of four or five. Without a majority that agrees, no replica is accused. */
static void test_a_minority_accuses_nobody(void **state) {
    (void)state;
    memset(all, 0, sizeof all);
    is(1, 1024, 1, 1);
    is(2, 1024, 1, 2);
    expect(2, 1, REPLICAS_SPLIT, 2, "");
    is(3, 1024, 1, 2);
    expect(3, 1, REPLICAS_SELF, 2, "");
    expect(4, 1, REPLICAS_SPLIT, 2, "");
    is(4, 1024, 1, 4);
    is(5, 1024, 1, 1);
    for (uint16_t i = 1; i <= 5; i++) expect(5, i, REPLICAS_SPLIT, i == 1 || i == 5 ? 2 : 1, "");
    is(5, 1024, 1, 2);
    expect(5, 4, REPLICAS_SELF, 2, "");
    expect(5, 5, REPLICAS_PEER, 1, "");
}

static bool advises_erasing(uint16_t members, uint16_t self) {
    struct replicas_verdict v = replicas_judge(all, members, members, self);
    char text[512];
    replicas_text(&v, "Bank", text, sizeof text);
    assert_int_equal(v.step, REPLICAS_SPLIT);
    return strstr(text, "--lost-data") != NULL;
}

/* n1 may run wrong code. To erase the others then would destroy the right data. */
static void test_nothing_is_erased_while_a_majority_may_come(void **state) {
    (void)state;
    memset(all, 0, sizeof all);
    for (uint16_t i = 1; i <= 2; i++) is(i, 256, 1, i);
    assert_false(advises_erasing(3, 1));
    assert_true(advises_erasing(2, 1));
    for (uint16_t i = 1; i <= 3; i++) is(i, 512, 2, i);
    assert_true(advises_erasing(3, 1));
    assert_false(advises_erasing(5, 1));
}

/* n1 and n2 agree against n3 at first, and then part. */
static void test_three_logs_convict_nobody(void **state) {
    (void)state;
    memset(all, 0, sizeof all);
    for (uint16_t i = 1; i <= 3; i++) is(i, 256, i == 3, i == 3);
    expect(3, 3, REPLICAS_SELF, 1, "--lost-data");
    for (uint16_t i = 1; i <= 3; i++) is(i, 512, i, i);
    for (uint16_t i = 1; i <= 3; i++) expect(3, i, REPLICAS_SPLIT, i == 3 ? 1 : 3, "`quorate rebuild`");
}

static void apply_to(struct digests *d, uint64_t *applied, uint64_t to) {
    for (uint64_t i = *applied / DIGEST_EVERY + 1; i * DIGEST_EVERY <= to; i++)
        digests_place(d, i * DIGEST_EVERY)->index = i * DIGEST_EVERY;
    if (to > *applied) *applied = to;
}

/* Two replicas up to 300,000 entries apart (half a second on a busy node) nearly always share a recent digest index. */
static void test_places_in_common(void **state) {
    (void)state;
    struct random draw = random_stream(7, 0, RANDOM_DISK);
    struct digests *ahead = &all[1], *behind = &all[2];
    uint64_t at[2] = {0, 0};
    int common = 0, rounds = 200;
    memset(all, 0, sizeof all);
    for (int i = 0; i < rounds; i++) {
        apply_to(behind, &at[0], at[1] + random_below(&draw, 100000));
        apply_to(ahead, &at[1], at[0] + random_below(&draw, 300000));
        bool found = false;
        for (int k = 0; k < DIGESTS; k++) {
            const struct digest *own = &behind->at[k];
            found = found || (own->index + 3000000 > at[0] && digests_find(ahead, own->index));
        }
        common += found;
    }
    if (common < rounds * 9 / 10) fail_msg("%d of %d", common, rounds);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_majority_is_right),
        cmocka_unit_test(test_a_replica_does_not_contradict_itself),
        cmocka_unit_test(test_a_minority_accuses_nobody),
        cmocka_unit_test(test_nothing_is_erased_while_a_majority_may_come),
        cmocka_unit_test(test_three_logs_convict_nobody),
        cmocka_unit_test(test_places_in_common),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
