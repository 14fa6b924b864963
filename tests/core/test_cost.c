/* The cost of messages at nodes (runtime/sim/work.c): queues as in queueing theory, the network card in each direction,
 * crashes, pauses, forks. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/bytes.h"
#include "runtime/sim/sim.h"
#include "support/scenario.h"
#include "support/slow.h"

#define LOAD "{\"clients\": 20, \"operations\": 0, \"keys\": 6, \"timeout\": 0.5}"
#define US INT64_C(1000)

/* ---- one queue ---- */

/* A ping from node 1 to node 2, which answers nothing. */
static struct buffer ping_of(struct sim *s) {
    uint64_t ticket;
    struct buffer frame = {0};
    sim_class.propose(s, 1, (struct bytes){0}, &ticket);
    for (size_t i = 0; i < s->heap.count && !frame.size; i++) {
        const struct queued_event *at = queued_event_at(s, heap_slot(s->heap.keys[i]));
        if (at->type == QUEUED_FRAME) buffer_append(&frame, queued_event_frame(at), at->size);
    }
    sim_run(s, SECOND, NULL, 0);
    return frame;
}

/* How long, on the mean, pings wait that arrive at random, while the processor takes `time` for each. */
static double mean_wait(double load, int64_t time, int count) {
    char options[96];
    snprintf(options, sizeof options, "nodes=2 delay_kind=constant delay=1ms record=none message_time=%lldns",
             (long long)time);
    struct cluster *c = scenario_new_of("null", options);
    struct sim *s = c->runtime;
    struct buffer ping = ping_of(s);
    struct distribution gap = {.kind = DIST_EXPONENTIAL, .a = (int64_t)((double)time / load)};
    struct random sent = random_stream(1, 0, RANDOM_BENCH), taken = sent;
    int64_t arrival = s->now + MS, next = s->now;
    uint64_t before = s->nodes[2].host.counts.received;
    double waited = 0;
    for (int done = 0; done < count;) {
        if (!s->heap.count || s->heap.keys[0].time > next) {
            s->now = next;
            sim_send(s, 1, 2, ping.data, (uint32_t)ping.size);
            next += distribution_draw(&gap, random_u64(&sent));
            continue;
        }
        sim_step(s);
        if (s->nodes[2].host.counts.received == before) continue;
        before++;
        done++;
        waited += (double)(s->now - arrival - time);
        arrival += distribution_draw(&gap, random_u64(&taken));
    }
    buffer_free(&ping);
    cluster_free(c);
    return waited / count;
}

/* Pollaczek (1930): with random arrivals and a fixed service time 1/mu a message waits rho / (2 mu (1 - rho)). */
static void test_cost_messages_wait_as_in_an_md1_queue(void **unused) {
    (void)unused;
    const struct {
        double load;
        int messages;
    } cases[] = {{0.3, 300000}, {0.6, 300000}, {0.9, 2000000}};
    for (size_t i = 0; i < 3; i++) {
        double rho = cases[i].load, theory = rho / (2 * (1 - rho)) * (double)(20 * US);
        double wait = mean_wait(rho, 20 * US, cases[i].messages);
        print_message("load %.1f: messages wait %.2f us, in theory %.2f us\n", rho, wait / 1e3, theory / 1e3);
        if (wait < 0.97 * theory || wait > 1.03 * theory)
            fail_msg("load %.1f: messages wait %.0f ns, and in theory %.0f ns", rho, wait, theory);
    }
}

/* ---- the card ---- */

/* A network card has a fixed bandwidth in each direction, shared by all links. The two directions are independent. */
static void test_cost_a_card_is_shared_by_all_links_each_way(void **unused) {
    (void)unused;
    struct cluster *c = scenario_new_of("null", "nodes=3 delay_kind=constant delay=1ms card=1000000");
    struct sim *s = c->runtime;
    struct buffer ping = ping_of(s);
    uint64_t ticket;
    int64_t begin = s->now, wire = (int64_t)ping.size * US;
    uint64_t before = s->nodes[2].host.counts.received;
    for (int i = 0; i < 10; i++) sim_class.propose(s, 1, (struct bytes){0}, &ticket);
    sim_run(s, begin + MS + 10 * wire, NULL, 0); /* the tenth is still on the receiver's card */
    assert_int_equal(s->nodes[2].host.counts.received - before, 9);
    sim_run(s, begin + MS + 11 * wire, NULL, 0);
    assert_int_equal(s->nodes[2].host.counts.received - before, 10);
    assert_int_equal(sim_busy(s, 1).sending - sim_busy(s, 2).receiving, 0);
    assert_int_equal(sim_busy(s, 2).sending, 0);
    buffer_free(&ping);
    cluster_free(c);
}

/* ---- faults ---- */

static struct cluster *busy(int seed) {
    char options[96];
    snprintf(options, sizeof options, "nodes=3 seed=%d message_time=200us processor=10MiB card=10MiB", seed);
    struct cluster *c = scenario_new(options);
    scenario_leader(c);
    scenario_load(c, LOAD);
    scenario_run(c, SECOND / 4);
    return c;
}

static size_t waiting(struct cluster *c, uint16_t node) {
    const struct sim_node *n = &((struct sim *)c->runtime)->nodes[node];
    return n->waiting.count - n->waiting_first;
}

/* A crash loses the messages queued at a node. The node restarts with an idle processor. */
static void test_cost_a_crash_loses_what_waits(void **unused) {
    (void)unused;
    for (int seed = 1; seed <= 5; seed++) {
        struct cluster *c = busy(seed);
        uint16_t leader = scenario_leader(c);
        assert_true(waiting(c, leader) > 3);
        scenario_fault(c, "{\"do\": \"crash\", \"node\": %u}", leader);
        scenario_fault(c, "{\"do\": \"restart\", \"node\": %u}", leader);
        assert_int_equal(waiting(c, leader), 0);
        scenario_run(c, SECOND);
        scenario_expect_sound(c, "a busy node crashes");
        cluster_free(c);
    }
}

/* A paused node's processor stands still; what has come meanwhile is served, in order, from then on. */
static void test_cost_a_paused_node_has_everything_still_to_do(void **unused) {
    (void)unused;
    for (int seed = 1; seed <= 5; seed++) {
        struct cluster *c = busy(seed);
        uint16_t leader = scenario_leader(c);
        scenario_fault(c, "{\"do\": \"pause\", \"node\": %u}", leader);
        uint64_t received = scenario_node(c, leader).counts.received;
        scenario_run(c, SECOND / 20);
        size_t left = waiting(c, leader);
        scenario_fault(c, "{\"do\": \"resume\", \"node\": %u}", leader);
        scenario_run(c, 2 * MS);
        uint64_t more = scenario_node(c, leader).counts.received - received;
        assert_true(more > 0 && more <= 10 && left > more); /* 0.2 ms each */
        scenario_run(c, SECOND);
        scenario_expect_sound(c, "a busy node pauses");
        cluster_free(c);
    }
}

/* A message that waits, or is being served, can be lost or late; the others go on. */
static void test_cost_waiting_messages_are_lost_or_late(void **unused) {
    (void)unused;
    struct cluster *c = busy(3);
    struct sim *s = c->runtime;
    uint16_t leader = scenario_leader(c);
    for (int i = 0; i < 20; i++) {
        const struct sim_node *n = &s->nodes[leader];
        uint32_t slot =
            i % 2 && n->waiting.count > n->waiting_first ? n->waiting.at[n->waiting_first] : n->work.serving - 1;
        const char *verb = i % 4 < 2 ? "lose" : "postpone", *delay = i % 4 < 2 ? "" : ", \"delay\": \"3ms\"";
        if (slot == UINT32_MAX) continue;
        scenario_fault(c, "{\"do\": \"%s\", \"message\": %llu%s}", verb,
                       (unsigned long long)wire_id(queued_event_frame(queued_event_at(s, slot))), delay);
        uint64_t received = scenario_node(c, leader).counts.received;
        scenario_run(c, 5 * MS);
        assert_true(scenario_node(c, leader).counts.received > received + 4);
    }
    scenario_expect_sound(c, "messages of a busy node are lost or late");
    cluster_free(c);
}

/* Event by event, or in runs of any length: it is the same run. */
static void test_cost_the_hash_does_not_depend_on_how_it_is_run(void **unused) {
    (void)unused;
    struct cluster *c = busy(9), *other = busy(9);
    int64_t end = scenario_now(c) + SECOND / 2;
    scenario_run(c, SECOND / 2);
    for (int i = 0; scenario_now(other) < end - 2 * MS; i++) {
        if (i % 3)
            scenario_run(other, i % 7 * 77 * US);
        else
            other->class->step(other->runtime, (uint64_t)i % 5);
    }
    scenario_run(other, end - scenario_now(other));
    assert_int_equal(scenario_hash(other), scenario_hash(c));
    assert_int_equal(((struct sim *)other->runtime)->events, ((struct sim *)c->runtime)->events);
    cluster_free(other);
    cluster_free(c);
}

/* Queues are part of the state: forks of busy clusters go on alike. */
static void test_cost_forks_of_busy_clusters_stay_equal(void **unused) {
    (void)unused;
    struct error e;
    struct cluster *c = busy(7), *f = cluster_fork(c, &e);
    assert_int_equal(scenario_fingerprint(f), scenario_fingerprint(c));
    scenario_run(c, SECOND);
    scenario_run(f, SECOND);
    assert_int_equal(scenario_hash(f), scenario_hash(c));
    assert_int_equal(scenario_fingerprint(f), scenario_fingerprint(c));
    cluster_free(f);
    cluster_free(c);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        slow(cmocka_unit_test(test_cost_messages_wait_as_in_an_md1_queue)),
        cmocka_unit_test(test_cost_a_card_is_shared_by_all_links_each_way),
        cmocka_unit_test(test_cost_a_crash_loses_what_waits),
        cmocka_unit_test(test_cost_a_paused_node_has_everything_still_to_do),
        cmocka_unit_test(test_cost_waiting_messages_are_lost_or_late),
        cmocka_unit_test(test_cost_the_hash_does_not_depend_on_how_it_is_run),
        cmocka_unit_test(test_cost_forks_of_busy_clusters_stay_equal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
