/* Diverged copies of a cluster are told from replicas of one cluster (node/audit/lineage.h), on many seeds. Also tests which
 * of several processes is the member (deploy/holder.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/hash.h"
#include "base/random.h"
#include "deploy/holder.h"
#include "deploy/lineage_file.h"
#include "protocol/protocol.h"

enum { ENTRIES = 3000 };

struct history {
    struct entry at[ENTRIES + 1];
    uint64_t last;
};

/* A leader writes some entries, in the current term or in a later one. */
static void lead(struct history *h, struct random *r, uint64_t term, uint64_t entries) {
    for (uint64_t i = 0; i < entries && h->last < ENTRIES; i++) {
        uint64_t index = ++h->last, content = i ? random_u64(r) : 0; /* the first says only that it leads */
        h->at[index] = (struct entry){.index = index, .term = term};
        h->at[index].hash = hash_fold(hash_fold(h->at[index - 1].hash, term), content);
    }
}

static void go_on(struct history *h, struct random *r, int reigns) {
    uint64_t term = h->last ? h->at[h->last].term : 0;
    for (int i = 0; i < reigns; i++) lead(h, r, term += 1 + random_below(r, 2), 2 + random_below(r, 100));
}

/* A replica applies that many entries. On the way it restarts from checkpoints and installs snapshots of others. */
static void apply(struct lineage *l, const struct history *h, struct random *r, uint64_t to) {
    for (uint64_t i = l->to + 1; i <= to; i++) {
        lineage_note(l, &h->at[i]);
        uint64_t back = random_below(r, 400) ? 0 : random_below(r, 50), on = random_below(r, 900) ? 0 : 60;
        if (back && back < i) lineage_begin(l, i - back, h->at[i - back].term);
        if (on && i + on < to) lineage_begin(l, i + on, h->at[i + on].term);
        i = l->to;
    }
}

static void test_lineage_accuses_no_replica(void **state) {
    (void)state;
    struct history *h = malloc(sizeof *h);
    struct lineage a, b;
    for (uint64_t seed = 0; seed < 2000; seed++) {
        struct random r = random_stream(seed, 1, RANDOM_WORKLOAD);
        memset(h, 0, sizeof *h);
        memset(&a, 0, sizeof a);
        memset(&b, 0, sizeof b);
        go_on(h, &r, 1 + (int)random_below(&r, 30));
        apply(&a, h, &r, 1 + random_below(&r, (uint32_t)h->last));
        apply(&b, h, &r, 1 + random_below(&r, (uint32_t)h->last));
        if (lineage_parts(&a, &b))
            fail_msg("seed %llu: entry %llu", (unsigned long long)seed, (unsigned long long)lineage_parts(&a, &b));
    }
    free(h);
}

/* The copies diverge either way: one goes on with its leader, or both elect a leader at the same entry, in the same
 * term. */
static void test_lineage_knows_copies_that_ran_apart(void **state) {
    (void)state;
    struct history *one = malloc(sizeof *one), *other = malloc(sizeof *other);
    struct lineage a, b;
    for (uint64_t seed = 0; seed < 2000; seed++) {
        struct random r = random_stream(seed, 2, RANDOM_WORKLOAD);
        memset(one, 0, sizeof *one);
        memset(&a, 0, sizeof a);
        go_on(one, &r, 1 + (int)random_below(&r, 10));
        uint64_t copied = one->last, term = one->at[copied].term;
        for (uint64_t i = 1; i <= copied; i++) lineage_note(&a, &one->at[i]);
        b = a;
        *other = *one;
        lead(one, &r, term + random_below(&r, 2), 5 + random_below(&r, 500));
        lead(other, &r, term + 1, 5 + random_below(&r, 500));
        go_on(other, &r, (int)random_below(&r, 10));
        for (uint64_t i = copied + 1; i <= one->last; i++) lineage_note(&a, &one->at[i]);
        for (uint64_t i = copied + 1; i <= other->last; i++) lineage_note(&b, &other->at[i]);
        uint64_t at = lineage_parts(&a, &b);
        if (at <= copied || at > copied + 4)
            fail_msg("seed %llu: entry %llu", (unsigned long long)seed, (unsigned long long)at);
        assert_int_equal(at, lineage_parts(&b, &a));
    }
    free(one);
    free(other);
}

static void test_lineage_stays_in_its_file(void **state) {
    (void)state;
    char folder[] = "/tmp/lineage-XXXXXX", path[64];
    struct history *h = calloc(1, sizeof *h);
    struct random r = random_stream(3, 3, RANDOM_WORKLOAD);
    struct lineage l = {0}, read;
    assert_non_null(mkdtemp(folder));
    lineage_file_load(folder, &read);
    assert_int_equal(read.to, 0);
    go_on(h, &r, 5);
    for (uint64_t i = 1; i <= h->last; i++) lineage_note(&l, &h->at[i]);
    assert_true(lineage_file_save(folder, &l));
    lineage_file_load(folder, &read);
    assert_memory_equal(&l, &read, sizeof l);
    json_t *o = json_object();
    assert_false(lineage_from_json(o, &read));
    lineage_to_json(&l, o);
    assert_true(lineage_from_json(o, &read));
    assert_memory_equal(&l, &read, sizeof l);
    json_decref(o);
    snprintf(path, sizeof path, "%s/lineage", folder);
    FILE *f = fopen(path, "r+b");
    fseek(f, 40, SEEK_SET);
    fputc(77, f);
    fclose(f);
    lineage_file_load(folder, &read);
    assert_int_equal(read.to, 0);
    remove(path);
    rmdir(folder);
    free(h);
}

/* The sender's answer may be older or newer than its snapshot, and may come after the receiver has gone on. */
static void test_lineage_is_adopted_with_a_snapshot(void **state) {
    (void)state;
    struct history *h = malloc(sizeof *h);
    struct lineage whole, sender, l;
    for (uint64_t seed = 0; seed < 200; seed++) {
        struct random r = random_stream(seed, 4, RANDOM_WORKLOAD);
        memset(h, 0, sizeof *h);
        whole = l = (struct lineage){0};
        go_on(h, &r, 1 + (int)random_below(&r, 8));
        for (uint64_t i = 1; i <= h->last; i++) lineage_note(&whole, &h->at[i]);
        uint64_t index = 1 + random_below(&r, h->last), heard = 1 + random_below(&r, h->last);
        lineage_install(&l, index, h->at[index].term, 2);
        for (uint64_t i = index + 1; i <= h->last; i++) lineage_note(&l, &h->at[i]);
        sender = whole;
        lineage_cut(&sender, heard);
        lineage_adopt(&l, &sender);
        assert_int_equal(l.from, h->at[heard].term < h->at[index].term ? index : 0);
        if (l.snapshot.sender) lineage_adopt(&l, &whole);
        assert_true(!l.from && l.to == whole.to && l.count == whole.count && !l.snapshot.sender);
        assert_int_equal(lineage_parts(&l, &whole), 0);
    }
    free(h);
}

/* Either file may be older than the other, and `named` may end anywhere. No reign gets a name that it does not have. */
static void test_lineage_keeps_its_names_apart(void **state) {
    (void)state;
    char folder[] = "/tmp/lineage-XXXXXX", path[64];
    struct lineage l = {0}, other = {0}, read;
    assert_non_null(mkdtemp(folder));
    for (uint64_t i = 1; i <= 3; i++) {
        lineage_note(&l, &(struct entry){.index = i, .term = i, .hash = i, .sequence = i != 2});
        lineage_note(&other, &(struct entry){.index = i, .term = i, .hash = 10 + i});
    }
    assert_true(lineage_file_save(folder, &l) && lineage_file_save(folder, &other));
    lineage_file_load(folder, &read);
    assert_memory_equal(&read, &other, sizeof read);
    assert_true(lineage_file_save(folder, &l));
    snprintf(path, sizeof path, "%s/named", folder);
    for (off_t size = 24; size >= 0; size--) {
        assert_int_equal(truncate(path, size), 0);
        lineage_file_load(folder, &read);
        assert_true(read.to == 3 && read.named[0] == (size >= 16) && !read.named[1] && read.named[2] == (size == 24));
    }
    json_t *message = lineage_names_to_json(&l);
    lineage_names_from_json(message, &read);
    assert_memory_equal(&read, &l, sizeof read);
    json_decref(message);
    remove(path);
    snprintf(path, sizeof path, "%s/lineage", folder);
    remove(path);
    assert_int_equal(rmdir(folder), 0);
}

static void test_lineage_from_a_peer_must_be_sound(void **state) {
    (void)state;
    struct lineage read,
        l = {.to = 5, .term = 2, .count = 2, .reigns = {{.first = 3, .term = 1}, {.first = 2, .term = 2}}};
    json_t *o = json_object();
    lineage_to_json(&l, o);
    assert_false(lineage_from_json(o, &read));
    json_decref(o);
}

/* ---- which process ---- */

#define S INT64_C(1000000000)

static void test_holder_is_who_is_there(void **state) {
    (void)state;
    struct holder h = {.there = 5, .answered = S};
    assert_true(holder_hear(&h, 5, false, S));
    assert_false(holder_hear(&h, 9, false, S)); /* a copy that calls from somewhere else, */
    assert_false(holder_hear(&h, 9, true, S));  /* or says so */
    assert_true(holder_is_up(&h, 2 * S));
    h.there = 0; /* it was started again, */
    h.answered = 2 * S;
    assert_false(holder_is_up(&h, 2 * S));
    assert_false(holder_hear(&h, 9, false, 2 * S)); /* and the copy is still not there */
    h.there = 8;
    assert_true(holder_hear(&h, 8, false, 2 * S));
    assert_false(holder_hear(&h, 5, false, 2 * S));
}

static void test_holder_that_moved_goes_before_its_old_host(void **state) {
    (void)state;
    struct holder h = {.start = 5, .there = 5, .answered = S};
    assert_false(holder_hear(&h, 8, true, 2 * S));
    assert_true(holder_hear(&h, 8, true, 5 * S)); /* the old host is down */
    h.there = 0;
    h.answered = 6 * S;
    assert_true(holder_is_up(&h, 6 * S)); /* and comes back */
    h.there = 9;
    assert_false(holder_hear(&h, 9, false, 6 * S));
    assert_true(holder_hear(&h, 8, true, 7 * S));
    assert_true(holder_hear(&h, 9, false, 10 * S)); /* the new one has gone */
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_lineage_accuses_no_replica),
        cmocka_unit_test(test_lineage_knows_copies_that_ran_apart),
        cmocka_unit_test(test_lineage_stays_in_its_file),
        cmocka_unit_test(test_lineage_is_adopted_with_a_snapshot),
        cmocka_unit_test(test_lineage_keeps_its_names_apart),
        cmocka_unit_test(test_lineage_from_a_peer_must_be_sound),
        cmocka_unit_test(test_holder_is_who_is_there),
        cmocka_unit_test(test_holder_that_moved_goes_before_its_old_host),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
