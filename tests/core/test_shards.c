/* Keys sharded over groups of nodes: the layout, and several logs in one host. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "node/host.h"
#include "node/shard/routes.h"
#include "runtime/sim/sim.h"
#include "support/scenario.h"
#include "support/store_model.h"

/* In every valid layout each group has its replicas, each node has some data, and no node has much more than
 * another. */
static void test_members_are_spread(void **state) {
    (void)state;
    for (uint16_t nodes = 1; nodes <= 12; nodes++)
        for (uint16_t replicas = 1; replicas <= nodes && replicas <= SHARD_REPLICAS_MAX; replicas++)
            for (uint16_t count = (uint16_t)((nodes + replicas - 1) / replicas); count <= SHARDS_MAX; count++) {
                struct shards s = {count, replicas, nodes};
                uint16_t members[SHARD_REPLICAS_MAX], groups[SHARDS_MAX], least = SHARDS_MAX, most = 0;
                for (uint16_t g = 1; g <= count; g++) {
                    assert_int_equal(shards_members(&s, g, members), replicas);
                    for (uint16_t i = 0; i < replicas; i++) {
                        assert_in_range(members[i], i ? members[i - 1] + 1 : 1, nodes);
                        assert_true(shards_has(&s, g, members[i]));
                    }
                }
                for (uint16_t node = 1; node <= nodes; node++) {
                    uint16_t has = shards_of_node(&s, node, groups);
                    if (has < least) least = has;
                    if (has > most) most = has;
                }
                assert_in_range(least, 1, most);
                assert_in_range(most - least, 0, 2);
            }
}

static void test_keys_are_spread(void **state) {
    (void)state;
    struct shards s = {8, 3, 9};
    int keys[9] = {0};
    char key[64] = "";
    for (int i = 0; i < 80000; i++) {
        int size = snprintf(key, sizeof key, "k%d", i);
        uint16_t group = shards_of_slot(&s, slot_of_key(bytes_of(key, (size_t)size)));
        assert_in_range(group, 1, 8);
        keys[group]++;
    }
    for (int g = 1; g <= 8; g++) assert_in_range(keys[g], 9000, 11000);
}

static void keep_frame(void *kept, struct host *h, uint16_t to, const uint8_t *frame, uint32_t size) {
    (void)h, (void)to;
    buffer_clear(kept);
    buffer_append(kept, frame, size);
}

static void ignore_timer(void *kept, struct host *h, uint16_t group, uint32_t id, int64_t delay_ns) {
    (void)kept, (void)h, (void)group, (void)id, (void)delay_ns;
}

static void deliver(struct host *h, uint16_t from, uint16_t group, struct message m) {
    struct outbox out = {.node = from, .group = group};
    outbox_send(&out, h->config.node, &m, 0, 0, 0);
    wire_seal(out.arena.data, out.effects.at->size, 1, h->config.cluster_id);
    host_receive(h, bytes_of(out.arena.data, out.effects.at->size));
    outbox_free(&out);
}

static void announce(struct host *h, uint16_t leader, uint16_t group, uint64_t commit, uint64_t nodes) {
    deliver(h, leader, group, (struct message){.kind = WIRE_SHARD_MEMBERS, .as.shard_members = {1, commit, nodes}});
}

/* Returns the node that this host names for shard 2, and updates the routes with its answer. */
static uint16_t ask(struct host *h, struct routes *routes) {
    struct message m = {.kind = WIRE_CLIENT_REQUEST, .as.client_request = {.number = 7, .operation = CLIENT_OPEN}};
    const struct buffer *sent = h->runtime;
    deliver(h, QRT_CLIENT + 1, 2, m);
    assert_true(wire_decode(bytes_of(sent->data, sent->size), h->config.cluster_id, &m));
    assert_true(m.group == 2 && m.as.client_reply.number == 7 && (int32_t)m.as.client_reply.status == QRT_ENOTLEADER);
    routes_meet(routes, 2, m.as.client_reply.data);
    return m.as.client_reply.leader;
}

/* A node redirects requests for a shard that it lacks by the newest announcement, and hosts the shards that list it as
 * a member. */
static void test_any_node_names_the_right_one(void **state) {
    (void)state;
    static const uint16_t all[] = {1, 2, 3, 4, 5, 6};
    static const struct host_port port = {.send = keep_frame, .timer = ignore_timer};
    for (int change = 0; change < 2; change++) {
        const struct protocol *raft = protocol_find("raft");
        void *options = mem_zero(1, raft->options_size);
        struct host_config config = {.node = 1,
                                     .members = all,
                                     .member_count = 6,
                                     .protocol = raft,
                                     .protocol_options = options,
                                     .machine = machine_find("kv"),
                                     .sessions_limit = 4,
                                     .inline_store = true,
                                     .shards = {2, 3, 6, change}};
        struct routes routes = {.shards = config.shards, .there = 6};
        struct buffer sent = {0};
        struct trace trace;
        struct host h;
        uint16_t nodes[SHARD_NODES_MAX];
        option_defaults(&raft->options, options);
        trace_init(&trace, 0);
        host_init(&h, &config, NULL, &port, &sent, &trace);
        assert_int_equal(host_start(&h, QRT_START_FORMAT, NULL), QRT_OK);
        assert_int_equal(ask(&h, &routes), 4);
        announce(&h, 6, 2, 20, 0x26);
        announce(&h, 5, 2, 10, 0x31); /* late */
        assert_int_equal(ask(&h, &routes), change ? 6 : 4);
        assert_int_equal(routes_members(&routes, 2, nodes), 3);
        assert_int_equal(nodes[0], change ? 2 : 4);
        assert_null(host_instance(&h, 2));
        announce(&h, 2, 1, 30, 0x0e);
        announce(&h, 6, 2, 30, 0x27);
        announce(&h, 6, 3, 30, 0x27); /* there is no such shard */
        assert_true(h.instance_count == 1 && h.instances->group == (change ? 2 : 1));
        host_free(&h);
        trace_free(&trace);
        routes_free(&routes);
        buffer_free(&sent);
        free(options);
    }
}

struct recovered {
    uint64_t records, newest; /* of group 1; newest: its checkpoint */
};

static void see_checkpoint(void *context, const struct store_checkpoint *c) {
    if (c->group == 1) ((struct recovered *)context)->newest = c->index;
}

static void see_record(void *context, const struct store_record *r) {
    ((struct recovered *)context)->records += r->group == 1;
}

static struct recovered reopen(struct store **s) {
    struct recovered r = {0};
    *s = model_open(store_release(s), false);
    assert_int_equal(store_recover(*s, &(struct store_visitor){see_checkpoint, see_record, &r}, NULL), QRT_OK);
    return r;
}

static void write_group(struct store *s, uint16_t group, uint64_t last, bool saves) {
    qrt_status status = QRT_OK;
    for (uint64_t i = 1; i <= last && !status; i++) {
        model_append(s, group, i);
        status = store_flush(s, NULL);
        if (saves && i % 40 == 0) model_save(s, group, i, true, &status);
    }
    assert_int_equal(status, QRT_OK);
}

/* Nothing of a deleted group is recovered, even if its files are left. The group can be created again, and its log
 * files are recycled like the others. */
static void test_a_deleted_group_stays_deleted(void **state) {
    (void)state;
    struct store *s = model_open(model_disk(1), true);
    write_group(s, 2, 1, false); /* keeps every log file */
    write_group(s, 1, 150, true);
    struct model_file last = model_last_file(store_disk(s), "checkpoint-0001");
    struct disk *d = store_disk(s);
    struct buffer kept = {0};
    assert_int_equal(d->class->read(d, last.name, &kept, NULL), QRT_OK);
    assert_int_equal(store_delete(s, 1, NULL), QRT_OK);
    assert_int_equal(model_last_file(d, "checkpoint-0001").count, 1);
    assert_int_equal(d->class->create(d, last.name, 0, NULL), QRT_OK); /* as after a crash in the middle */
    assert_int_equal(d->class->write(d, last.name, 0, bytes_of(kept.data, kept.size), NULL), QRT_OK);
    struct recovered r = reopen(&s);
    assert_true(r.records == 0 && r.newest == 0);
    write_group(s, 1, 130, true);
    r = reopen(&s);
    assert_true(r.records == 130 && r.newest == 120);
    assert_int_equal(store_delete(s, 1, NULL), QRT_OK);
    assert_true(model_last_file(store_disk(s), "wal-").count > 2);
    assert_int_equal(store_delete(s, 2, NULL), QRT_OK);
    assert_int_equal(model_last_file(store_disk(s), "wal-").count, 1);
    assert_int_equal(reopen(&s).records, 0);
    buffer_free(&kept);
    store_free(&s);
}

/* The idle shards have saved all that they applied, so they have no new checkpoint to take. */
static void test_a_saved_idle_shard_keeps_no_log_files(void **state) {
    (void)state;
    for (int multi = 0; multi < 2; multi++) {
        struct cluster *c =
            scenario_new_of(multi ? "multi-paxos" : "raft", "nodes=3 shards=3 seed=3 snapshot_interval=50ms");
        const struct host *h = &((struct sim *)c->runtime)->nodes[1].host;
        scenario_run(c, SECOND);
        scenario_load(c, "{\"clients\": 1, \"operations\": 4000, \"keys\": 1, \"think\": 0}");
        scenario_run(c, 30 * SECOND);
        assert_true(h->counts.flushes > 1500); /* a file holds at most 128 */
        assert_in_range(model_last_file(store_disk(h->store), "wal-").count, 1, 7);
        scenario_fault(c, "{\"do\": \"crash\", \"node\": 1}");
        scenario_fault(c, "{\"do\": \"restart\", \"node\": 1}");
        assert_int_equal(scenario_events(c, 1, QRT_KIND_ROLE, QRT_ROLE_RECOVERING), 0);
        scenario_run(c, SECOND);
        scenario_expect_sound(c, "idle shards");
        cluster_free(c);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_members_are_spread),
        cmocka_unit_test(test_keys_are_spread),
        cmocka_unit_test(test_any_node_names_the_right_one),
        cmocka_unit_test(test_a_deleted_group_stays_deleted),
        cmocka_unit_test(test_a_saved_idle_shard_keeps_no_log_files),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
