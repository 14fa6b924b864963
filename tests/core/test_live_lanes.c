/* A check of many keys gives the same result on any number of threads. By its name, the thread sanitizer runs it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/random.h"
#include "check/linear/linear.h"

enum { KEYS = 20, ROUNDS = 400 };

/* A put and a get overlap in each round. `lies` gets return a value that no client has written. */
static void history_make(struct history *h, uint64_t seed, uint64_t lies) {
    struct random random = random_stream(seed, 0, RANDOM_BENCH);
    char held[KEYS][16] = {{0}}, key[16], value[16];
    history_init(h);
    for (unsigned round = 0; round < ROUNDS; round++) {
        unsigned k = (unsigned)random_below(&random, KEYS);
        snprintf(key, sizeof key, "k%u", k);
        snprintf(value, sizeof value, "v%u", k % 2 ? round : round % 3); /* zones need unique values */
        struct history_operation put = {1, HISTORY_PUT, .key = bytes_text(key), .value = bytes_text(value)};
        struct history_operation get = {2, HISTORY_GET, .key = bytes_text(key)};
        size_t written = history_invoke(h, &put), read = history_invoke(h, &get);
        bool lie = random_below(&random, ROUNDS - round) < lies;
        const char *seen = random_chance(&random, 0.5) ? value : held[k];
        history_return(h, read, HISTORY_OK, QRT_OK, bytes_text(lie ? "never" : seen), 0);
        history_return(h, written, HISTORY_OK, QRT_OK, (struct bytes){0}, 0);
        memcpy(held[k], value, sizeof value);
        lies -= lie;
    }
}

static struct linear *begin(const struct history *h, uint32_t lanes, double seconds) {
    return linear_new(h, &(struct linear_options){LINEAR_KV, bytes_text(""), .seconds = seconds, .lanes = lanes});
}

static const struct linear_result *finish(struct linear *l, int64_t slice_ns) {
    while (!linear_step(l, slice_ns)) {}
    return linear_result(l);
}

static void test_lanes_change_no_result(void **state) {
    (void)state;
    for (uint64_t seed = 0; seed < 24; seed++) {
        struct history h;
        history_make(&h, seed, seed % 3);
        struct linear *without = begin(&h, 0, 0);
        const struct linear_result *a = finish(without, INT64_MAX);
        assert_int_equal(a->verdict, seed % 3 ? VERDICT_VIOLATED : VERDICT_OK);
        for (uint32_t lanes = 1; lanes <= 25; lanes *= 5) {
            struct linear *with = begin(&h, lanes, 0);
            const struct linear_result *b = finish(with, seed % 2 ? INT64_MAX : 0);
            assert_true(a->verdict == b->verdict && a->bad == b->bad && bytes_equal(a->key, b->key));
            assert_string_equal(a->explanation, b->explanation);
            assert_string_equal(a->evidence, b->evidence);
            assert_int_equal(a->states, b->states);
            assert_int_equal(a->prefix_count, b->prefix_count);
            assert_memory_equal(a->prefix, b->prefix, a->prefix_count * sizeof *a->prefix);
            linear_free(with);
        }
        linear_free(without);
        history_free(&h);
    }
}

static void test_lanes_end_early(void **state) {
    (void)state;
    struct history h;
    history_make(&h, 1, 0);
    struct linear *dropped = begin(&h, 3, 0), *late = begin(&h, 3, 1e-12);
    assert_false(linear_step(dropped, 0));
    assert_int_equal(finish(late, 0)->verdict, VERDICT_UNKNOWN);
    linear_free(dropped);
    linear_free(late);
    history_free(&h);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_lanes_change_no_result),
        cmocka_unit_test(test_lanes_end_early),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
