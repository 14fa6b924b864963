/* The options of every socket between processes. Each of them answers a problem that was measured. */
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <zmq.h>
#include <cmocka.h>

#include "cluster/cluster.h"
#include "runtime/live/log.h"
#include "runtime/live/net/auth.h"
#include "runtime/live/net/guard.h"
#include "runtime/live/process/share.h"
#include "support/live_inbox.h"
#include "support/patience.h"

#define ZAP_ENFORCE_DOMAIN 93

static int number_of(void *socket, int option) {
    int value = -7;
    size_t size = sizeof value;
    assert_int_equal(zmq_getsockopt(socket, option, &value, &size), 0);
    return value;
}

static void assert_common(void *socket, bool curve) {
    int64_t largest;
    size_t size = sizeof largest;
    assert_int_equal(zmq_getsockopt(socket, ZMQ_MAXMSGSIZE, &largest, &size), 0);
    assert_int_equal(largest, WIRE_FRAME_MAX + sizeof(struct envelope) + (curve ? 33 : 0)); /* CURVE adds 33 bytes */
    assert_int_equal(number_of(socket, ZMQ_LINGER), 0);
    assert_in_range(number_of(socket, ZMQ_HANDSHAKE_IVL), 1000, 2000);
}

static void assert_inbox(void *socket, bool curve) {
    char domain[64];
    size_t size = sizeof domain;
    assert_common(socket, curve);
    assert_int_equal(number_of(socket, ZMQ_TYPE), ZMQ_ROUTER);
    assert_int_equal(number_of(socket, ZMQ_RCVHWM), curve ? 0 : LIVE_HIGH_WATER); /* runtime/live/net/socket.c: why */
    assert_int_equal(number_of(socket, ZMQ_MECHANISM), curve ? ZMQ_CURVE : ZMQ_NULL);
    if (!curve) return;
    assert_int_equal(number_of(socket, ZMQ_CURVE_SERVER), 1);
    assert_int_equal(number_of(socket, ZAP_ENFORCE_DOMAIN), 1);
    assert_int_equal(zmq_getsockopt(socket, ZMQ_ZAP_DOMAIN, domain, &size), 0);
    assert_string_equal(domain, "0000000000abcdef"); /* the cluster's id */
}

static void assert_outbox(void *socket, bool curve) {
    assert_common(socket, curve);
    assert_int_equal(number_of(socket, ZMQ_TYPE), ZMQ_DEALER);
    assert_int_equal(number_of(socket, ZMQ_SNDHWM), LIVE_HIGH_WATER);
    assert_int_equal(number_of(socket, ZMQ_IMMEDIATE), 1);
    assert_int_equal(number_of(socket, ZMQ_HEARTBEAT_IVL),
                     0); /* libzmq's own heartbeats abort processes: runtime/live/net/socket.c */
    assert_int_equal(number_of(socket, ZMQ_TCP_KEEPALIVE), 1);
    assert_in_range(number_of(socket, ZMQ_TCP_KEEPALIVE_IDLE), 1, 10);
    assert_true(number_of(socket, ZMQ_RECONNECT_IVL) > 0);
    assert_in_range(number_of(socket, ZMQ_RECONNECT_IVL_MAX), 50, 1000);
    assert_int_equal(number_of(socket, ZMQ_MECHANISM), curve ? ZMQ_CURVE : ZMQ_NULL);
}

/* Frames, queues, handshakes and reconnections are bounded; nothing lingers; the domain is the cluster's. */
static void test_live_socket_options(void **state) {
    (void)state;
    for (int i = 0; i < 4; i++) {
        struct inbox f;
        inbox_begin(&f, i % 2 ? TRANSPORT_TCP : TRANSPORT_IPC, i < 2);
        assert_inbox(f.actor.sockets.inbox, i < 2);
        for (int k = 1; k <= INBOX_NODES; k++) assert_outbox(f.actor.sockets.out[k], i < 2);
        inbox_end(&f);
    }
}

/* Whether a process with this user id receives a greeting. */
static bool greeted(const char *path, uid_t user) {
    struct sockaddr_un at = {.sun_family = AF_UNIX};
    int status = 0;
    pid_t child = fork();
    assert_true(child >= 0);
    if (!child) {
        char greeting[10];
        int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
        snprintf(at.sun_path, sizeof at.sun_path, "%s", path);
        if (setuid(user) || connect(fd, (struct sockaddr *)&at, sizeof at)) _exit(2);
        _exit(recv(fd, greeting, sizeof greeting, MSG_WAITALL) == sizeof greeting);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status) && WEXITSTATUS(status) < 2);
    return WEXITSTATUS(status);
}

/* A Unix socket in a folder that is open to all users. Without keys, other users are refused before they receive a
 * byte. With keys, the keys decide. */
static void test_live_socket_knows_its_user(void **state) {
    (void)state;
    for (int curve = 0; curve < 2; curve++) {
        struct inbox f;
        inbox_begin(&f, TRANSPORT_IPC, curve);
        const char *path = f.live.net.peers.endpoints[0] + strlen("ipc://");
        assert_int_equal(chmod(f.live.folder, 0755) | chmod(path, 0777), 0);
        assert_true(greeted(path, geteuid()));
        if (!geteuid()) assert_int_equal(greeted(path, 65534), curve); /* only root can change its user id */
        inbox_end(&f);
    }
}

/* Each part of the budget follows from an option; the protocol's own bound is one of them. */
static void test_live_budget(void **state) {
    (void)state;
    struct inbox f = {0};
    f.protocol.options = inbox_options;
    f.live.config.protocol = &f.protocol;
    f.live.config.protocol_options = &f.options;
    f.live.net.nodes = 3;
    uint64_t three = live_budget(&f.live);
    f.live.net.nodes = 5;
    assert_int_equal(live_budget(&f.live) - three, 2 * (LIVE_HELD_COST * LIVE_LINK_BYTES + LIVE_HIGH_WATER * 65536));
    f.live.net.nodes = 3;
    f.options.pending = 42;
    assert_int_equal(live_budget(&f.live) - three, 42);
}

/* A process that may not open enough descriptors is told so before anything is started. */
static void test_live_descriptors_are_counted_first(void **state) {
    (void)state;
    struct rlimit before, few;
    qrt_option settings[] = {{"runtime", "live"}, {"nodes", "5"}, {"transport", "tcp"}};
    struct error e = {0};
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    few = before;
    few.rlim_cur = 64;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &few), 0);
    struct cluster *c = cluster_new("raft", settings, 3, NULL, &e);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
    assert_null(c);
    assert_int_equal(e.status, QRT_ERANGE);
    assert_non_null(strstr(e.text, "may open 64: raise the limit (ulimit -n)"));
}

/* ---- sleeping (runtime/live/net/sleep.c) ---- */

enum { ORDERS = 300, PACED = 40, CROWD = 30 };

static void pause_us(unsigned us) {
    nanosleep(&(struct timespec){0, (long)us * 1000}, NULL);
}

static void *give_orders(void *actor) {
    for (unsigned i = 0; i < ORDERS; i++) {
        struct order *o = calloc(1, sizeof *o);
        o->kind = ORDER_STOP;
        order_give(actor, o);
        pause_us(i % 7 * 50);
    }
    return NULL;
}

/* An actor that sleeps without a deadline gets each order. The wake-up counts neither as a message nor as a stranger's
 * input. */
static void test_orders_wake_a_sleeper(void **state) {
    (void)state;
    struct inbox f;
    pthread_t giver;
    unsigned taken = 0;
    inbox_begin(&f, TRANSPORT_TCP, false);
    assert_int_equal(pthread_create(&giver, NULL, give_orders, &f.actor), 0);
    alarm(600); /* a lost wake-up would hang for ever */
    while (taken < ORDERS) {
        for (struct order *o; (o = order_take(&f.actor)); taken++) order_end(&f.actor, o);
        actor_receive(&f.actor, NULL, NULL);
        if (taken < ORDERS) actor_sleep(&f.actor, true, NEVER);
    }
    alarm(0);
    pthread_join(giver, NULL);
    assert_int_equal(f.actor.trace.count, 0);
    inbox_end(&f);
}

struct damaged { /* a frame that is not sealed: as damaged on the way */
    struct envelope head;
    uint8_t frame[WIRE_HEADER];
};

static void *send_paced(void *endpoint) {
    struct damaged message = {.head = {1, QRT_CLIENT + 1, 0, 0}};
    void *context = zmq_ctx_new(), *s = zmq_socket(context, ZMQ_DEALER);
    if (!zmq_connect(s, endpoint)) {
        for (unsigned i = 0; i < PACED + CROWD; i++) {
            zmq_send(s, &message, sizeof message, 0);
            if (i < PACED) pause_us(1500);
        }
    }
    zmq_close(s);
    zmq_ctx_term(context);
    return NULL;
}

static void count_arrival(void *count, const struct arrival *arrival) {
    assert_int_equal(arrival->from, 1);
    ++*(unsigned *)count;
}

/* While messages come one at a time, the actor does not poll for a second one. It must still get all of a later burst,
 * also if its alarm is so near that it sleeps on descriptors. */
static void test_a_sleeper_misses_no_message(void **state) {
    (void)state;
    for (int near = 0; near < 2; near++) {
        struct inbox f;
        pthread_t sender;
        unsigned arrived = 0;
        inbox_begin(&f, TRANSPORT_TCP, false);
        assert_int_equal(pthread_create(&sender, NULL, send_paced, f.live.net.peers.endpoints[0]), 0);
        alarm(600);
        while (arrived < PACED + CROWD) {
            actor_receive(&f.actor, count_arrival, &arrived);
            if (arrived < PACED + CROWD) actor_sleep(&f.actor, true, near ? live_now(&f.live) + 1000000 : NEVER);
        }
        alarm(0);
        pthread_join(sender, NULL);
        assert_int_equal(arrived, PACED + CROWD);
        inbox_end(&f);
    }
}

static bool has_message(struct inbox *f) {
    return number_of(f->actor.sockets.inbox, ZMQ_EVENTS) & ZMQ_POLLIN;
}

/* After a message has ended a sleep in the inbox, the descriptor does not signal the next ones, so the actor must poll
 * for them. */
static void test_a_crowd_is_not_left_behind(void **state) {
    (void)state;
    struct inbox f;
    struct damaged message = {.head = {1, QRT_CLIENT + 1, 0, 0}};
    unsigned arrived = 0;
    inbox_begin(&f, TRANSPORT_TCP, false);
    void *s = zmq_socket(f.live.net.context, ZMQ_DEALER);
    assert_int_equal(zmq_connect(s, f.live.net.peers.endpoints[0]), 0);
    alarm(600);
    for (unsigned sent = 0; sent < 20; sent++) {
        zmq_send(s, &message, sizeof message, 0);
        for (; arrived <= sent; actor_receive(&f.actor, count_arrival, &arrived)) actor_sleep(&f.actor, true, NEVER);
    }
    for (unsigned i = 0; i < 3; i++) zmq_send(s, &message, sizeof message, 0);
    while (!f.actor.sockets.came_early) actor_sleep(&f.actor, true, NEVER); /* a sleep may end without a message */
    assert_int_equal(actor_receive(&f.actor, count_arrival, &arrived), 1);  /* they come singly, as far as it knows */
    WAIT_UNTIL(has_message(&f));                                            /* the second: the first has two parts */
    actor_sleep(&f.actor, true, live_now(&f.live) + 1000000);               /* by descriptors */
    assert_true(f.actor.sockets.came_early);
    while (arrived < 23) actor_receive(&f.actor, count_arrival, &arrived);
    alarm(0);
    zmq_close(s);
    inbox_end(&f);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_orders_wake_a_sleeper),
        cmocka_unit_test(test_a_sleeper_misses_no_message),
        cmocka_unit_test(test_a_crowd_is_not_left_behind),
        cmocka_unit_test(test_live_socket_options),
        cmocka_unit_test(test_live_socket_knows_its_user),
        cmocka_unit_test(test_live_budget),
        cmocka_unit_test(test_live_descriptors_are_counted_first),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
