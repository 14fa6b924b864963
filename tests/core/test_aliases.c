/* The aliases of a standalone node's clients (deploy/aliases.h), against a list of every request that was made. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/random.h"
#include "deploy/aliases.h"

enum { CONNECTIONS = 3, CLIENTS = 3, REQUESTS = 2000 };

struct made {
    uint8_t route;
    uint16_t client, alias;
    uint64_t own, inside;
};

/* All clients use the same few numbers, in any order. An answer of any age reaches its own request, or is dropped. */
static void test_aliases_never_confuse_requests(void **state) {
    (void)state;
    static struct made made[REQUESTS];
    struct aliases t = {.limit = 4};
    struct random r = random_stream(1, 0, RANDOM_CLIENT);
    for (size_t i = 0; i < REQUESTS; i++) {
        struct made *m = &made[i];
        m->route = (uint8_t)random_below(&r, CONNECTIONS);
        m->client = (uint16_t)random_below(&r, CLIENTS);
        m->own = (uint64_t)random_below(&r, 4) << 62;
        m->own += random_below(&r, 4);
        struct alias *a = aliases_take(&t, bytes_of(&m->route, 1), m->client, (int64_t)i);
        m->alias = a->id;
        m->inside = alias_number_in(a, m->own);
        assert_ptr_equal(aliases_find(&t, m->alias, m->inside), a);
        for (const struct made *old = made; old <= m; old++) {
            const struct alias *to = aliases_find(&t, old->alias, old->inside);
            if (!to) continue;
            assert_int_equal(alias_route(to).data[0], old->route);
            assert_int_equal(to->client, old->client);
            assert_int_equal(alias_number_out(to, old->inside), old->own);
        }
    }
    aliases_free(&t);
}

/* A new client waits until another has its answer, or has long been silent. */
static void test_aliases_in_use_stay(void **state) {
    (void)state;
    struct aliases t = {.limit = 2};
    struct bytes route = bytes_text("a");
    struct alias *first = aliases_take(&t, route, 1, 0), *second = aliases_take(&t, route, 2, 0);
    aliases_set_state(&t, first, ALIAS_PARKED, 0);
    aliases_set_state(&t, second, ALIAS_ASKING, 0);
    assert_null(aliases_take(&t, route, 3, 1));
    aliases_set_state(&t, second, ALIAS_IDLE, 2);
    assert_ptr_equal(aliases_take(&t, route, 3, 3), second);
    aliases_set_state(&t, second, ALIAS_ASKING, 3);
    assert_null(aliases_take(&t, route, 4, ALIAS_SILENT_NS));
    assert_ptr_equal(aliases_take(&t, route, 4, ALIAS_SILENT_NS + 1), first);
    aliases_free(&t);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_aliases_never_confuse_requests),
        cmocka_unit_test(test_aliases_in_use_stay),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
