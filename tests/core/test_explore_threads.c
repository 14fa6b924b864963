/* The walk of a search (tools/explore/search/search.h): its threads, its table of states, its frontier, and its budget of memory. */
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <jansson.h>
#include <cmocka.h>

#include "support/slow.h"
#include "tools/bench/models.h"
#include "tools/explore/explore.h"
#include "tools/explore/search/frontier.h"

static json_t *found(const char *fields, unsigned jobs) {
    struct buffer spec = {0}, report = {0};
    struct error e = {0};
    buffer_printf(&spec, "{%s, 'jobs': %u}", fields, jobs);
    for (size_t i = 0; i < spec.size; i++) spec.data[i] = spec.data[i] == '\'' ? '"' : spec.data[i];
    assert_int_equal(explore(bytes_of(spec.data, spec.size), &report, &e), QRT_OK);
    json_t *root = json_loads(buffer_text(&report), 0, NULL);
    json_object_del(root, "seconds");
    buffer_free(&spec);
    buffer_free(&report);
    return root;
}

static void is_alike_on_any_threads(const char *fields, const char *verdict) {
    json_t *one = found(fields, 1);
    assert_string_equal(json_string_value(json_object_get(one, "verdict")), verdict);
    assert_in_range(json_integer_value(json_object_get(one, "distinct")), 20 * BLOCK_STATES, 1000000);
    for (unsigned jobs = 2; jobs <= 5; jobs += 3) {
        json_t *several = found(fields, jobs);
        assert_true(json_equal(one, several));
        json_decref(several);
    }
    json_decref(one);
}

/* The counts, the depth, the shortest run, and where a budget of memory ends the search. */
static void test_the_result_is_the_same_for_any_number_of_threads(void **state) {
    (void)state;
    is_alike_on_any_threads("'protocol': 'raft', 'timeouts': 2, 'symmetry': false", "ok");
    is_alike_on_any_threads("'protocol': '2pc', 'proposals': ['a'], 'crashes': 2, 'timeouts': 3", "ok");
    is_alike_on_any_threads("'protocol': '3pc', 'proposals': ['a'], 'timeouts': 3", "ok");
    is_alike_on_any_threads(
        "'protocol': 'paxos', 'proposals': ['a', 'b'], 'bug': 'one-ballot-variable', 'partial_order': false",
        "violated");
    is_alike_on_any_threads(
        "'protocol': 'paxos', 'proposals': ['a', 'b'], 'timeouts': 1, 'partial_order': false, 'memory': 3000000",
        "unknown");
}

static pthread_t caller;
static const struct protocol *watched;
static size_t steps_elsewhere;

static void step_watched(void *state, const struct event *e, struct outbox *out) {
    if (!pthread_equal(pthread_self(), caller)) __atomic_add_fetch(&steps_elsewhere, 1, __ATOMIC_RELAXED);
    watched->step(state, e, out);
}

/* A user's Python class or Lua table may run nowhere else. */
static void test_a_protocol_runs_on_the_calling_thread(void **state) {
    (void)state;
    struct search s;
    model_commit_init(&s, 5);
    struct protocol p = *(watched = s.system.nodes.protocol);
    p.step = step_watched;
    caller = pthread_self();
    s.system.nodes.protocol = &p;
    s.system.bounds.jobs = 4;
    search_run(&s);
    assert_int_equal(s.count, 8832);
    assert_int_equal(steps_elsewhere, 0);
    search_free(&s);
}

/* Also just after its index has grown. */
static void test_the_table_takes_at_most_31_bytes_a_state(void **state) {
    (void)state;
    struct seen t = {0};
    for (uint32_t i = 0; i < 100000; i++) {
        struct fingerprint print = fingerprint_of(&i, sizeof i);
        assert_true(seen_find(&t, print) == SEEN_NONE && seen_add(&t, print, i / 2) == i);
        uint64_t bytes = (i / SEEN_PAGE + 1) * sizeof(struct seen_page) + (t.mask + 1) * sizeof *t.index;
        assert_true(bytes == seen_memory(t.count) && bytes <= 31 * t.count + 2 * sizeof(struct seen_page));
    }
    for (uint32_t i = 0; i < t.count; i++)
        assert_true(seen_find(&t, fingerprint_of(&i, sizeof i)) == i && seen_before(&t, i) == i / 2);
    seen_free(&t);
}

static void test_all_bits_of_a_fingerprint_count(void **state) {
    (void)state;
    struct seen t = {0};
    seen_add(&t, (struct fingerprint){0, 0}, 0);
    for (unsigned bit = 0; bit < 64; bit++) {
        assert_int_equal(seen_find(&t, (struct fingerprint){UINT64_C(1) << bit, 0}), SEEN_NONE);
        assert_int_equal(seen_find(&t, (struct fingerprint){0, UINT64_C(1) << bit}), SEEN_NONE);
    }
    assert_true(seen_collision(1) == 0 && seen_collision(2) == 0x1p-128);
    seen_free(&t);
}

static void test_the_frontier_returns_any_words(void **state) {
    (void)state;
    static const uint32_t words[] = {0, 63, 127, 128, UINT32_MAX, 0, UINT32_C(1) << 31, 1, INT32_MAX};
    struct frontier f = {0};
    struct words got = {0};
    for (size_t i = 0; i < 100; i++) frontier_put(&f, words, 1 + i % 9);
    frontier_close(&f);
    size_t states = 0;
    for (; f.first; frontier_drop(&f)) {
        for (const uint8_t *at = f.first->bytes; at < f.first->bytes + f.first->size; states++) {
            at = frontier_read(at, &got);
            assert_int_equal(got.count, 1 + states % 9);
            assert_memory_equal(got.at, words, got.count * sizeof *words);
        }
    }
    assert_int_equal(states, 100);
    assert_int_equal(f.memory, 0);
    frontier_free(&f);
    free(got.at);
}

/* The second budget would allow more states, but not the larger index that these need. */
static void test_a_search_ends_before_its_table_outgrows_the_budget(void **state) {
    (void)state;
    struct register_model model = register_model(3, 3, register_serve_paxos);
    for (uint64_t budget = 1200000; budget <= 1800000; budget += 600000) {
        struct search s = {.space = &model.space, .system.bounds.memory = budget};
        search_run(&s);
        assert_int_equal(s.end, SEARCH_MEMORY);
        assert_in_range(s.memory, budget * 3 / 4, budget);
        search_free(&s);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        slow(cmocka_unit_test(test_the_result_is_the_same_for_any_number_of_threads)),
        cmocka_unit_test(test_a_protocol_runs_on_the_calling_thread),
        cmocka_unit_test(test_the_table_takes_at_most_31_bytes_a_state),
        cmocka_unit_test(test_all_bits_of_a_fingerprint_count),
        cmocka_unit_test(test_the_frontier_returns_any_words),
        cmocka_unit_test(test_a_search_ends_before_its_table_outgrows_the_budget),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
