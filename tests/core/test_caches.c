/* Caches under leases, where sanitizers watch. tests/python/cluster/test_caches.py has the rules one by one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "client/cache.h"
#include "support/campaigns.h"
#include "support/slow.h"

#define LEASE 1000

static const struct command get = {.operation = COMMAND_GET, .key = {(const uint8_t *)"k", 1}};

/* Delivers the answer to that request (term 0: without a lease). Returns whether the cache has it at time `now`. */
static bool keeps(struct cache *c, uint64_t number, uint64_t term, int64_t now) {
    struct buffer request = {0};
    struct wire_client_reply reply = {.number = number, .term = term, .data = bytes_text("value")}, kept;
    command_encode(&get, &request);
    cache_clear(c);
    cache_keep(c, &request, 0, &reply);
    bool found = cache_find(c, &request, now, &kept);
    if (found) assert_true(bytes_equal(kept.data, reply.data));
    buffer_free(&request);
    return found;
}

/* An answer is cached only with a lease, and expires with it. An answer that arrives after its callback is not cached;
 * the answer to a later request is. */
static void test_caches_keep_only_what_is_leased(void **state) {
    (void)state;
    struct cache *c = cache_new(&(struct cache_config){.lease_ns = LEASE});
    struct message call = {.kind = WIRE_LEASE_CALL_BACK, .from = 1, .as.lease_call_back = {4, get.key}};
    struct outbox out = {0};
    assert_false(keeps(c, 1, 0, 0));
    assert_true(keeps(c, 2, 1, LEASE - 1));
    assert_false(keeps(c, 3, 1, LEASE));
    cache_on_call_back(c, &call, &out);
    assert_int_equal(out.effects.at[0].kind, FX_SEND);
    assert_false(keeps(c, 4, 1, 0));
    assert_true(keeps(c, 5, 1, 0));
    cache_on_call_back(NULL, &call, &out); /* a client without a cache rejects it */
    assert_int_equal(out.effects.at[1].kind, FX_NOTE);
    outbox_free(&out);
    cache_free(c);
}

/* With members that come and go, and leaders that hand over. */
static void test_caches_stay_linearizable_among_changes(void **state) {
    static const char *const protocols[] = {"raft", "multi-paxos"};
    (void)state;
    for (size_t i = 0; i < sizeof protocols / sizeof *protocols; i++) {
        json_t *report = campaigns_run("{\"protocol\": \"%s\", \"seeds\": %d, \"changes\": true, "
                                       "\"options\": {\"cache_lease\": [\"30ms\", \"400ms\"]}}",
                                       protocols[i], SANITIZED ? 8 : 40); /* fewer do not meet every condition */
        campaigns_expect_clean(report);
        json_decref(report);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_caches_keep_only_what_is_leased),
        slow(cmocka_unit_test(test_caches_stay_linearizable_among_changes)),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
