/* The table of sessions that are requested and not yet used (node/new_sessions.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "machine/session.h"
#include "node/new_sessions.h"

#define SECOND INT64_C(1000000000)

struct bench {
    struct host host;
    struct instance in;
    uint64_t term, number;
};

static void report_term(const void *state, struct protocol_status *s) {
    *s = (struct protocol_status){.role = QRT_ROLE_LEADER, .term = *(const uint64_t *)state};
}

/* Both sessions are taken, so one may be new. */
static void begin(struct bench *b) {
    static const struct fault_model model = {.tolerates_loss = true};
    static const struct protocol leader = {.status = report_term, .model = &model};
    *b = (struct bench){.in = {.protocol = &leader, .state = &b->term, .sessions = sessions_new(2)}};
    sessions_open(b->in.sessions, 1);
    sessions_open(b->in.sessions, 2);
}

static void end(struct bench *b) {
    sessions_free(b->in.sessions);
    new_sessions_free(&b->in.new_sessions);
}

static enum new_session_verdict ask(struct bench *b, uint16_t client, uint64_t number) {
    return new_sessions_ask(&b->host, &b->in, (struct asker){client, number}, &(uint64_t){0});
}

static void answer(struct bench *b, uint64_t number, qrt_status status) {
    new_sessions_opened(b->in.new_sessions, b->host.mono);
    new_sessions_answered(b->in.new_sessions, (struct asker){1, number},
                          &(struct answer){.status = status, .data = bytes_of(&number, sizeof number)});
}

/* Client 1 gets a session, and then this much time passes. */
static void open_and_wait(struct bench *b, int64_t ns) {
    assert_int_equal(ask(b, 1, ++b->number), NEW_SESSION_PROPOSE);
    answer(b, b->number, QRT_OK);
    b->host.mono += ns;
}

static bool is_new_after(struct bench *b, int64_t ns) {
    open_and_wait(b, ns);
    return ask(b, 1, b->number) == NEW_SESSION_OPEN;
}

static void write_after(struct bench *b, int64_t ns, int times) {
    for (int i = 0; i < times; i++) {
        open_and_wait(b, ns);
        new_sessions_used(b->in.new_sessions, 1, b->number, b->host.mono);
    }
}

/* A copy is proposed again only if the first proposal was refused, or may be lost. */
static void test_new_sessions_open_once(void **unused) {
    struct bench b;
    (void)unused;
    begin(&b);
    assert_int_equal(ask(&b, 1, 7), NEW_SESSION_PROPOSE);
    assert_int_equal(ask(&b, 1, 7), NEW_SESSION_WAITS);
    assert_int_equal(ask(&b, 2, 7), NEW_SESSION_POSTPONE);
    answer(&b, 7, QRT_EFULL);
    assert_int_equal(ask(&b, 1, 7), NEW_SESSION_PROPOSE);
    b.term++;
    assert_int_equal(ask(&b, 1, 7), NEW_SESSION_PROPOSE);
    answer(&b, 7, QRT_OK);
    assert_int_equal(ask(&b, 1, 7), NEW_SESSION_OPEN);
    assert_int_equal(ask(&b, 2, 7), NEW_SESSION_POSTPONE);
    new_sessions_used(b.in.new_sessions, 1, 7, 0);
    assert_int_equal(ask(&b, 2, 7), NEW_SESSION_PROPOSE);
    end(&b);
}

/* A session stays new for longer while clients are slow, and never for more than half a minute. */
static void test_new_sessions_wait_for_slow_clients(void **unused) {
    struct bench b;
    (void)unused;
    begin(&b);
    assert_true(is_new_after(&b, SECOND));
    assert_false(is_new_after(&b, 2 * SECOND));
    write_after(&b, 3600 * SECOND, 1); /* one stalled client changes little */
    assert_false(is_new_after(&b, 4 * SECOND));
    write_after(&b, 14 * SECOND, 1);
    write_after(&b, 3 * SECOND, 20);
    assert_true(is_new_after(&b, 5 * SECOND));
    write_after(&b, 12 * SECOND, 99);
    assert_false(is_new_after(&b, 31 * SECOND));
    write_after(&b, 0, 30);
    assert_false(is_new_after(&b, 2 * SECOND));
    end(&b);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_new_sessions_open_once),
        cmocka_unit_test(test_new_sessions_wait_for_slow_clients),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
