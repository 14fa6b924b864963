/* The search for an order of transactions whose values repeat (check/transactions/search.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/random.h"
#include "check/transactions/search.h"

enum { KEYS = 3, OPERATIONS = 6, ACTIONS = 2 };

static size_t begin(struct history *h, uint8_t function, const char *key, const char *value) {
    struct history_operation op = {.function = function, .key = bytes_text(key), .value = bytes_text(value)};
    return history_invoke(h, &op);
}

static void whole(struct history *h, uint8_t function, const char *key, const char *value, qrt_status status,
                  const char *result) {
    history_return(h, begin(h, function, key, value), HISTORY_OK, status,
                   result ? bytes_text(result) : (struct bytes){0}, 0);
}

static void transaction(struct history *h, const char *actions) {
    whole(h, HISTORY_TRANSACTION, "", actions, QRT_OK, actions);
}

/* Half of a transfer is seen, although each of its values was there before. */
static void test_search_finds_half_a_transfer(void **state) {
    (void)state;
    struct history h = {0};
    transaction(&h, "[[:w \"a\" \"1\"] [:w \"b\" \"0\"]]");
    transaction(&h, "[[:w \"a\" \"0\"] [:w \"b\" \"1\"]]");
    begin(&h, HISTORY_TRANSACTION, "", "[[:r \"a\" \"0\"] [:w \"a\" \"1\"] [:w \"b\" \"0\"]]");
    transaction(&h, "[[:r \"a\" \"1\"] [:r \"b\" \"0\"]]");
    assert_int_equal(transactions_search(&h).verdict, VERDICT_OK);
    transaction(&h, "[[:r \"a\" \"1\"] [:r \"b\" \"1\"]]");
    assert_int_equal(transactions_search(&h).verdict, VERDICT_VIOLATED);
    assert_int_equal(transactions_search(&h).unfit, 4);
    history_free(&h);
}

static void test_search_knows_appends_and_deletions(void **state) {
    (void)state;
    struct history h = {0};
    whole(&h, HISTORY_DELETE, "a", "", QRT_ENOTFOUND, NULL);
    whole(&h, HISTORY_APPEND, "a", "x", QRT_OK, "1");
    whole(&h, HISTORY_APPEND, "a", "\"", QRT_OK, "2");
    transaction(&h, "[[:r \"a\" \"x\\\"\"] [:d \"a\" nil] [:w \"b\" \"\"]]");
    whole(&h, HISTORY_GET, "a", "", QRT_ENOTFOUND, NULL);
    whole(&h, HISTORY_GET, "b", "", QRT_OK, "");
    assert_int_equal(transactions_search(&h).verdict, VERDICT_OK);
    whole(&h, HISTORY_DELETE, "a", "", QRT_OK, NULL);
    assert_int_equal(transactions_search(&h).verdict, VERDICT_VIOLATED);
    history_free(&h);
}

struct drawn {
    int key[ACTIONS], value[ACTIONS]; /* value 0: nil */
    bool writes[ACTIONS];
};

/* Tries every order, with nothing remembered. */
static bool has_order(const struct history *h, const struct drawn *all, unsigned taken, const int *values) {
    uint64_t end = UINT64_MAX;
    for (size_t i = 0; i < h->count; i++)
        if (!(taken >> i & 1) && h->operations[i].return_order < end) end = h->operations[i].return_order;
    if (end == UINT64_MAX) return true;
    for (size_t i = 0; i < h->count; i++) {
        int next[KEYS];
        bool fits = !(taken >> i & 1) && h->operations[i].invoke_order < end;
        memcpy(next, values, sizeof next);
        for (int k = 0; k < ACTIONS && fits; k++) {
            bool asked = !all[i].value[k] && h->operations[i].outcome != HISTORY_OK; /* a read without its answer */
            if (all[i].writes[k]) next[all[i].key[k]] = all[i].value[k];
            fits = asked || next[all[i].key[k]] == all[i].value[k];
        }
        if (fits && has_order(h, all, taken | 1u << i, next)) return true;
    }
    return false;
}

static void draw(struct random *r, struct drawn *d, struct history *h) {
    struct buffer text = {0};
    for (int k = 0; k < ACTIONS; k++) {
        d->key[k] = (int)random_below(r, KEYS);
        d->value[k] = (int)random_below(r, 3);
        d->writes[k] = random_chance(r, 0.7);
        history_print_action(&text,
                             !d->writes[k] ? "r"
                             : d->value[k] ? "w"
                                           : "d",
                             bytes_of(&"abc"[d->key[k]], 1),
                             d->value[k] ? bytes_of(&"012"[d->value[k]], 1) : (struct bytes){0});
    }
    buffer_append(&text, "]", 1);
    begin(h, HISTORY_TRANSACTION, "", buffer_text(&text));
    buffer_free(&text);
}

static void test_search_agrees_with_trying_every_order(void **state) {
    (void)state;
    int holds = 0;
    for (uint64_t seed = 1; seed <= 5000; seed++) {
        struct random r = random_stream(seed, 0, RANDOM_WORKLOAD);
        struct drawn all[OPERATIONS];
        struct history h = {0};
        for (int step = 0; step < 5 * OPERATIONS; step++) {
            size_t i = (size_t)random_below(&r, h.count + 1);
            if (i == h.count && i < OPERATIONS)
                draw(&r, &all[i], &h);
            else if (i < h.count && h.operations[i].outcome == HISTORY_PENDING && random_chance(&r, 0.4))
                history_return(&h, i, HISTORY_OK, QRT_OK, h.operations[i].value, 0);
        }
        bool expected = has_order(&h, all, 0, (int[KEYS]){0});
        if (transactions_search(&h).verdict != (expected ? VERDICT_OK : VERDICT_VIOLATED))
            fail_msg("seed %llu", (unsigned long long)seed);
        holds += expected;
        history_free(&h);
    }
    assert_in_range(holds, 1000, 4000);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_search_finds_half_a_transfer),
        cmocka_unit_test(test_search_knows_appends_and_deletions),
        cmocka_unit_test(test_search_agrees_with_trying_every_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
