/* The simulated TCP, between two computers. tests/python/servers compares its sockets with the kernel's. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/random.h"
#include "base/status.h"
#include "guest/tcp/tcp.h"

#define FIRST 0x7f010001u
#define PORT 80
#define MILLISECOND (QRT_SECOND / 1000)
#define FLYING_MAX 4096

static struct {
    struct tcp *tcp[2];
    struct tcp_socket *listener, *ends[2];
    int64_t now;
    struct random random;
    double loss, copies;
    int64_t spread;
    struct {
        int64_t time;
        struct segment segment;
    } flying[FLYING_MAX];
    size_t count;
} net;

static void carry(void *nothing, const struct segment *s) {
    (void)nothing;
    if (random_chance(&net.random, net.loss)) return;
    do {
        assert_true(net.count < FLYING_MAX);
        net.flying[net.count].time = net.now + MILLISECOND + random_between(&net.random, 0, net.spread);
        net.flying[net.count].segment = *s;
        net.flying[net.count++].segment.data.data = mem_copy(s->data.data, s->data.size);
    } while (random_chance(&net.random, net.copies));
}

static void run(int64_t span) {
    for (int64_t end = net.now + span; net.now < end;) {
        int64_t next = end;
        for (int i = 0; i < 2; i++) {
            tcp_transmit(net.tcp[i], carry, NULL);
            if (tcp_due(net.tcp[i]) < next) next = tcp_due(net.tcp[i]);
        }
        for (size_t i = 0; i < net.count; i++)
            if (net.flying[i].time < next) next = net.flying[i].time;
        net.now = next;
        for (int i = 0; i < 2; i++) tcp_advance(net.tcp[i], next);
        for (size_t i = net.count; i-- > 0;) {
            const struct segment *s = &net.flying[i].segment;
            if (net.flying[i].time > next) continue;
            tcp_receive(net.tcp[s->to.address - FIRST], s);
            free((void *)s->data.data);
            net.flying[i] = net.flying[--net.count];
        }
    }
}

static int connect_both(void **state) {
    (void)state;
    memset(&net, 0, sizeof net);
    net.random = random_stream(1, 0, RANDOM_LINK);
    for (uint32_t i = 0; i < 2; i++) net.tcp[i] = tcp_new(FIRST + i, FIRST, 2);
    net.listener = tcp_open(net.tcp[1]);
    assert_int_equal(tcp_bind(net.tcp[1], net.listener, (struct endpoint){0, PORT}), 0);
    assert_int_equal(tcp_listen(net.tcp[1], net.listener, 1), 0);
    net.ends[0] = tcp_open(net.tcp[0]);
    assert_int_equal(tcp_connect(net.tcp[0], net.ends[0], (struct endpoint){FIRST + 1, PORT}), 0);
    run(10 * MILLISECOND);
    assert_non_null(net.ends[1] = tcp_accept(net.tcp[1], net.listener));
    return 0;
}

static int free_both(void **state) {
    (void)state;
    tcp_release(net.tcp[1], net.listener);
    for (int i = 0; i < 2; i++) {
        tcp_release(net.tcp[i], net.ends[i]);
        tcp_free(net.tcp[i]);
    }
    while (net.count) free((void *)net.flying[--net.count].segment.data.data);
    return 0;
}

static uint8_t stream[3 * TCP_BUFFER];

static size_t up_to(size_t most) {
    size_t drawn = (size_t)random_below(&net.random, random_chance(&net.random, 0.5) ? 100 : 100000);
    return drawn < most ? drawn : most;
}

static void write_and_read(int i, size_t *written, size_t *read) {
    struct tcp_socket *s = net.ends[i];
    size_t size = tcp_room(s) ? up_to(sizeof stream - *written) : 0;
    tcp_write(net.tcp[i], s, bytes_of(stream + *written, size));
    if ((*written += size) == sizeof stream) tcp_shutdown(net.tcp[i], s);
    assert_true(s->readable.size <= TCP_BUFFER);
    if (s->read_all) assert_int_equal(*read + s->readable.size, sizeof stream);
    size = random_chance(&net.random, i ? 0.1 : 1) ? up_to(s->readable.size) : 0; /* one reader is slow */
    assert_true(!size || !memcmp(s->readable.data, stream + *read, size));
    tcp_consume(net.tcp[i], s, size);
    *read += size;
}

/* Both streams arrive whole and in order, and then end, whatever the network loses, repeats and reorders. */
static void test_streams_survive_a_bad_network(void **state) {
    for (size_t i = 0; i < sizeof stream; i++) stream[i] = (uint8_t)random_mix(i);
    for (uint64_t seed = 0; seed < 60; seed++) {
        size_t written[2] = {0}, read[2] = {0};
        connect_both(state);
        net.random = random_stream(seed, 0, RANDOM_LINK);
        net.loss = 0.1 * (double)(seed % 3);
        net.copies = 0.3 * (double)(seed % 2);
        net.spread = (int64_t)(seed % 5) * 100 * MILLISECOND;
        while (read[0] + read[1] < 2 * sizeof stream) {
            assert_true(net.now < 3600 * QRT_SECOND);
            for (int i = 0; i < 2; i++) write_and_read(i, &written[i], &read[i]);
            run(random_between(&net.random, 1, 100 * MILLISECOND));
        }
        run(900 * QRT_SECOND);
        for (int i = 0; i < 2; i++) assert_true(net.ends[i]->read_all && net.ends[i]->state == SOCKET_CLOSED);
        free_both(state);
    }
}

/* RFC 5681, 3.2: the third later segment repairs a loss, and the second does not. RFC 6582: the next gap follows. */
static void test_fast_retransmit(void **state) {
    (void)state;
    for (int i = 0; i < 5; i++) {
        assert_int_equal(net.ends[1]->readable.size, 0);
        net.loss = i == 0 || i == 2;
        tcp_write(net.tcp[0], net.ends[0], bytes_of(stream, 16 << 10));
        run(10 * MILLISECOND);
    }
    assert_int_equal(net.ends[1]->readable.size, 5 * (16 << 10));
}

static void expect_timeout(const struct tcp_socket *s, int64_t seconds) {
    net.loss = 1;
    run(seconds * QRT_SECOND - 20 * MILLISECOND);
    assert_int_equal(s->error, 0);
    run(40 * MILLISECOND);
    assert_int_equal(s->error, ETIMEDOUT);
}

/* The times of tcp(7) and of Linux's ip-sysctl: 127 s for a handshake, 924 s for data, and two hours and nine probes. */
static void test_gives_up_when_linux_does(void **state) {
    (void)state;
    struct tcp_socket *late = tcp_open(net.tcp[0]);
    net.ends[1]->options.keep_alive = 1;
    tcp_connect(net.tcp[0], late, (struct endpoint){FIRST + 1, PORT});
    expect_timeout(late, 127);
    tcp_release(net.tcp[0], late);
    tcp_write(net.tcp[0], net.ends[0], bytes_text("x"));
    expect_timeout(net.ends[0], 924);
    run(2000 * QRT_SECOND - net.now);
    expect_timeout(net.ends[1], 7200 + 9 * 75 - 2000);
}

static void test_user_timeout(void **state) {
    (void)state;
    net.ends[0]->options.user_timeout_ms = 5000;
    tcp_write(net.tcp[0], net.ends[0], bytes_text("x"));
    expect_timeout(net.ends[0], 5);
}

/* RFC 9293, 3.8.6.1: a connection stays open as long as its receiver answers the probes of its window. */
static void test_a_reader_may_pause_for_ever(void **state) {
    (void)state;
    tcp_write(net.tcp[0], net.ends[0], bytes_of(stream, 2 * TCP_BUFFER));
    run(86400 * QRT_SECOND);
    assert_int_equal(tcp_room(net.ends[0]), 0);
    tcp_consume(net.tcp[1], net.ends[1], TCP_BUFFER);
    run(100 * MILLISECOND);
    assert_int_equal(net.ends[1]->readable.size, TCP_BUFFER);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_streams_survive_a_bad_network),
        cmocka_unit_test_setup_teardown(test_fast_retransmit, connect_both, free_both),
        cmocka_unit_test_setup_teardown(test_gives_up_when_linux_does, connect_both, free_both),
        cmocka_unit_test_setup_teardown(test_user_timeout, connect_both, free_both),
        cmocka_unit_test_setup_teardown(test_a_reader_may_pause_for_ever, connect_both, free_both),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
