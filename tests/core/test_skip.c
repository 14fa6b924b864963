/* Commands that a machine cannot execute (node/audit/skip.h), on a single node whose log decides, with snapshots, restarts
 * and changed code. The machine's state is always the sum of the committed commands that the log does not skip. */
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/random.h"
#include "node/audit/skip.h"
#include "protocol/list.h"
#include "store/disk.h"
#include "support/folder.h"

#define ODD 13
#define LOG_MAX 1024

static bool mended; /* then the odd command is one like any other */

/* ---- a machine that adds up, and is at fault ---- */

static void *sum_create(void *context) {
    (void)context;
    return mem_zero(1, sizeof(int64_t));
}
static void *sum_clone(const void *state) {
    return mem_copy(state, sizeof(int64_t));
}
static uint64_t sum_fingerprint(const void *state) {
    return (uint64_t)*(const int64_t *)state;
}
static qrt_status sum_apply(void *state, uint64_t index, struct bytes command, struct buffer *reply, struct error *e) {
    (void)index;
    *(int64_t *)state += command.data[0]; /* before it looks */
    if (command.data[0] == ODD && !mended) return error_set(e, QRT_ESCRIPT, "odd");
    buffer_append(reply, "ok", 2);
    return QRT_OK;
}
static qrt_status sum_query(const void *state, struct bytes command, struct buffer *reply, struct error *e) {
    (void)command, (void)e;
    buffer_append(reply, state, sizeof(int64_t));
    return QRT_OK;
}
static qrt_status sum_snapshot(const void *state, struct buffer *out, struct error *e) {
    return sum_query(state, (struct bytes){0}, out, e);
}
static qrt_status sum_restore(void *state, struct bytes snapshot, struct error *e) {
    (void)e;
    assert_int_equal(snapshot.size, sizeof(int64_t));
    memcpy(state, snapshot.data, sizeof(int64_t));
    return QRT_OK;
}
static const struct machine_class sum = {.name = "sum",
                                         .create = sum_create,
                                         .destroy = free,
                                         .clone = sum_clone,
                                         .fingerprint = sum_fingerprint,
                                         .apply = sum_apply,
                                         .query = sum_query,
                                         .snapshot = sum_snapshot,
                                         .restore = sum_restore};

/* ---- a node alone ---- */

struct bench {
    struct host host;
    struct trace trace;
    void *options;
    int64_t due[64]; /* of its timers, by id */
    bool flush_wanted, may_end;
    uint64_t answers, skipped;
    qrt_status status;        /* of the last answer */
    char why[160];            /* of the last skip, or of the node's end */
    uint8_t numbers[LOG_MAX]; /* the log's, by index */
    bool skips[LOG_MAX];
};

static void port_timer(void *runtime, struct host *h, uint16_t group, uint32_t id, int64_t delay) {
    (void)group;
    assert_true(id < 64);
    ((struct bench *)runtime)->due[id] = delay == INT64_MAX ? INT64_MAX : h->mono + delay;
}
static void port_persist(void *runtime, struct host *h) {
    (void)h;
    ((struct bench *)runtime)->flush_wanted = true;
}
static void port_answer(void *runtime, struct host *h, const struct answer *a) {
    struct bench *b = runtime;
    (void)h;
    b->answers++;
    b->skipped += a->status == QRT_ESCRIPT;
    b->status = a->status;
    if (a->status == QRT_ESCRIPT)
        snprintf(b->why, sizeof b->why, "%.*s", (int)a->data.size, (const char *)a->data.data);
}
static void port_died(void *runtime, struct host *h, qrt_status why, const char *text) {
    struct bench *b = runtime;
    (void)h;
    if (why && !b->may_end) fail_msg("the node ended: %s", text);
    if (why) snprintf(b->why, sizeof b->why, "%s", text);
}
static const struct host_port port = {
    .timer = port_timer, .persist = port_persist, .answer = port_answer, .died = port_died};

static void settle(struct bench *b) {
    struct error e = {0};
    while (b->flush_wanted) {
        b->flush_wanted = false;
        if (host_flush_begin(&b->host, &e)) assert_int_equal(host_flush_end(&b->host, &e), QRT_OK);
    }
}

static void lead(struct bench *b) {
    struct protocol_status st = {0};
    while (st.role != QRT_ROLE_LEADER) {
        uint32_t next = 0;
        for (uint32_t i = 1; i < 64; i++)
            if (b->due[i] < b->due[next]) next = i;
        b->host.mono = b->host.wall = b->host.time = b->due[next];
        b->due[next] = INT64_MAX;
        host_timer(&b->host, 0, next);
        settle(b);
        b->host.instances->protocol->status(b->host.instances->state, &st);
    }
}

static void start(struct bench *b, uint8_t how) {
    struct error e = {0};
    for (int i = 0; i < 64; i++) b->due[i] = INT64_MAX;
    assert_int_equal(host_start(&b->host, how, &e), QRT_OK);
    settle(b);
    lead(b);
}

static void begin_on(struct bench *b, struct disk *disk) {
    static const uint16_t members[] = {1};
    static const qrt_option options[] = {{"snapshot_threshold", "7"}, {"snapshot_keep", "1000000"}};
    struct error e = {0};
    struct store *store = NULL;
    bool wiped;
    *b = (struct bench){0};
    mended = false;
    const struct protocol *raft = protocol_find("raft");
    b->options = mem_zero(1, raft->options_size);
    assert_int_equal(option_read(&raft->options, b->options, options, 2, &e), QRT_OK);
    struct host_config config = {.node = 1,
                                 .cluster_id = 1,
                                 .seed = 1,
                                 .members = members,
                                 .member_count = 1,
                                 .protocol = raft,
                                 .protocol_options = b->options,
                                 .machine = &sum,
                                 .sessions_limit = 8};
    trace_init(&b->trace, 0);
    assert_int_equal(store_open(&store, disk, (struct store_identity){1, 1}, true, &wiped, &e), QRT_OK);
    host_init(&b->host, &config, store, &port, b, &b->trace);
    b->host.instances->skipping = mem_zero(1, sizeof(struct skipping));
    start(b, QRT_START_FORMAT);
}

static void begin(struct bench *b) {
    begin_on(b, disk_sim_new(&(struct disk_sim_options){1, 1, 1}, 1, 1));
}

static void end(struct bench *b) {
    host_free(&b->host);
    trace_free(&b->trace);
    free(b->options);
}

static void restart(struct bench *b) {
    struct error e = {0};
    bool wiped;
    host_stop(&b->host);
    struct disk *disk = store_release(&b->host.store);
    disk->class->crash(disk, QRT_DISK_KEPT);
    assert_int_equal(store_open(&b->host.store, disk, (struct store_identity){1, 1}, false, &wiped, &e), QRT_OK);
    start(b, QRT_START_RECOVERED);
}

static void propose(struct bench *b, uint8_t number) {
    host_propose(&b->host, 0, bytes_of(&number, 1), 1);
    settle(b);
}

static void decide(struct bench *b, uint64_t command) {
    host_skip(&b->host, command, bytes_text("skipped: odd"));
    settle(b);
}

/* The checkpoint is pending until the next flush. */
static void begin_checkpoint(struct bench *b) {
    struct error e = {0};
    assert_int_equal(host_change(&b->host, &(struct wish){.what = CHANGE_CHECKPOINT}, &e), QRT_OK);
    assert_true(b->host.instances->checkpoint_pending);
}

static void save(struct bench *b) {
    begin_checkpoint(b);
    settle(b);
}

static uint64_t halted(const struct bench *b) {
    return b->host.instances->skipping->halted;
}

/* The machine's state matches the log. After a restart only the part after the latest snapshot is left of the log. */
static void check(struct bench *b) {
    const struct instance *in = b->host.instances;
    struct protocol_status st;
    struct entry e;
    int64_t expected = 0, holds;
    in->protocol->status(in->state, &st);
    assert_true(st.last < LOG_MAX);
    for (uint64_t i = 1; i <= st.last; i++) {
        if (!in->protocol->log->entry(in->state, i, &e)) continue;
        if (e.kind == ENTRY_OPAQUE) b->numbers[i] = e.data.data[0];
        if (e.kind == ENTRY_SKIP) b->skips[e.sequence] = true;
    }
    for (uint64_t i = 1; i <= in->applied; i++) expected += b->skips[i] ? 0 : b->numbers[i];
    memcpy(&holds, in->machine_state, sizeof holds);
    assert_int_equal(holds, expected);
    if (halted(b)) assert_int_equal(halted(b), in->applied + 1);
}

static void test_a_command_is_skipped(void **state) {
    struct bench b;
    (void)state;
    begin(&b);
    propose(&b, 5);
    assert_int_equal(b.answers, 1);
    propose(&b, ODD);
    propose(&b, 6);
    assert_int_equal(b.answers, 1); /* no client is answered before the log has decided */
    assert_true(halted(&b) > 0);
    check(&b);
    decide(&b, halted(&b));
    assert_int_equal(b.answers, 3);
    assert_int_equal(b.skipped, 1);
    assert_string_equal(b.why, "skipped: odd");
    assert_int_equal(halted(&b), 0);
    check(&b);
    mended = true;
    restart(&b);
    check(&b);
    propose(&b, ODD);
    assert_int_equal(b.status, QRT_OK);
    check(&b);
    end(&b);
}

/* The node has executed a command that is then skipped, because a majority could not execute it. The node undoes it. */
static void test_what_was_executed_is_undone(void **state) {
    struct bench b;
    (void)state;
    begin(&b);
    propose(&b, 5);
    uint64_t command = b.host.instances->applied;
    propose(&b, 6);
    decide(&b, command);
    check(&b);
    decide(&b, command); /* a duplicate has no effect */
    propose(&b, 7);
    check(&b);
    end(&b);
}

/* The skip arrives while a snapshot with the command is being saved. A later rebuild and a restart use that snapshot. */
static void test_a_pending_checkpoint_loses_the_skipped_command(void **state) {
    (void)state;
    for (int on_thread = 0; on_thread < 2; on_thread++) {
        struct bench b;
        struct error e = {0};
        if (on_thread)
            begin_on(&b, disk_held_new(disk_posix_new(folder, &e), 1));
        else
            begin(&b);
        propose(&b, 5);
        uint64_t command = b.host.instances->applied;
        propose(&b, 6);
        begin_checkpoint(&b);
        decide(&b, command);
        assert_int_equal(b.host.saving, on_thread);
        if (on_thread) assert_int_equal(host_saved(&b.host, &e), QRT_OK);
        check(&b);
        propose(&b, ODD);
        check(&b);
        restart(&b);
        check(&b);
        end(&b);
    }
}

/* A durable snapshot has the command, so the node cannot undo it. It must notice that after a rebuild too. */
static void test_a_saved_command_that_is_skipped_ends_the_node(void **state) {
    (void)state;
    for (int rebuilds = 0; rebuilds < 2; rebuilds++) {
        struct bench b;
        begin(&b);
        propose(&b, 5);
        uint64_t command = b.host.instances->applied;
        begin_checkpoint(&b);
        settle(&b);
        if (rebuilds) propose(&b, ODD);
        b.may_end = true;
        decide(&b, command);
        if (rebuilds) decide(&b, halted(&b));
        assert_true(b.host.dying);
        assert_non_null(strstr(b.why, "this node has executed the command"));
        end(&b);
    }
}

/* The node has removed that snapshot, so a restart executes the log without the command. */
static void test_a_restart_passes_over_a_snapshot_with_a_skipped_command(void **state) {
    (void)state;
    for (int earlier = 0; earlier < 2; earlier++) {
        struct bench b;
        begin(&b);
        for (int i = 0; i < 700 * earlier; i++) propose(&b, 1), check(&b);
        propose(&b, 5);
        uint64_t command = b.host.instances->applied;
        check(&b);
        if (b.host.instances->skipping->base_index < command) begin_checkpoint(&b);
        settle(&b);
        b.may_end = true;
        decide(&b, command);
        assert_true(b.host.dying);
        b.may_end = false;
        restart(&b);
        check(&b);
        end(&b);
    }
}

/* The log no longer leads from a snapshot without the command, so the node must keep its files. */
static void test_two_snapshots_with_a_skipped_command_stay(void **state) {
    struct bench b;
    (void)state;
    begin(&b);
    propose(&b, 5);
    uint64_t command = b.host.instances->applied;
    for (int i = 0; i < 20; i++) propose(&b, 1);
    b.may_end = true;
    decide(&b, command);
    assert_non_null(strstr(b.why, "--lost-data"));
    end(&b);
}

/* The snapshot without the command finds no room, or the node crashes before it is written. */
static void test_a_snapshot_with_a_skipped_command_goes_without_a_replacement(void **state) {
    (void)state;
    for (int on_thread = 0; on_thread < 2; on_thread++) {
        struct bench b;
        struct error e = {0};
        if (on_thread)
            begin_on(&b, disk_held_new(disk_posix_new(folder, &e), 1));
        else
            begin(&b);
        propose(&b, 5);
        uint64_t command = b.host.instances->applied;
        check(&b);
        begin_checkpoint(&b);
        while (b.host.saving && !host_saving_ended(&b.host)) sched_yield();
        store_fill(b.host.store, true);
        decide(&b, command);
        if (b.host.saving) assert_int_equal(host_saved(&b.host, &e), QRT_OK);
        assert_int_equal(store_skipped(b.host.store), 1);
        store_fill(b.host.store, false);
        restart(&b);
        check(&b);
        end(&b);
    }
}

/* A later command fails when the skip is committed but not yet applied, so that rebuild obeys the skip first. */
static void test_a_halt_replaces_a_pending_checkpoint_too(void **state) {
    struct bench b;
    struct error e = {0};
    (void)state;
    begin(&b);
    propose(&b, 5);
    uint64_t command = b.host.instances->applied;
    propose(&b, ODD);
    check(&b);
    assert_int_equal(host_change(&b.host, &(struct wish){.what = CHANGE_CHECKPOINT}, &e), QRT_OK); /* it waits */
    propose(&b, ODD);
    decide(&b, command);
    decide(&b, halted(&b));
    decide(&b, halted(&b));
    check(&b);
    restart(&b);
    check(&b);
    end(&b);
}

/* The node saves the command, and restarts before the skip arrives. A later snapshot may stem from that one. */
static void test_a_loaded_snapshot_with_a_skipped_command_ends_the_node(void **state) {
    (void)state;
    for (int snapshots = 1; snapshots <= 2; snapshots++) {
        struct bench b;
        begin(&b);
        propose(&b, 5);
        uint64_t command = b.host.instances->applied;
        check(&b);
        for (int i = 0; i < snapshots; i++) save(&b), restart(&b);
        b.may_end = true;
        decide(&b, command);
        assert_true(b.host.dying);
        assert_non_null(strstr(b.why, snapshots == 1 ? "start it again" : "--lost-data"));
        assert_int_equal(b.host.spoiled, snapshots != 1);
        b.may_end = false;
        if (snapshots == 1) restart(&b), check(&b);
        end(&b);
    }
}

/* The snapshot lies between a command and its skip, and has obeyed it. The log has the skip once more after each restart. */
static void test_a_loaded_snapshot_that_has_obeyed_a_skip_is_trusted(void **state) {
    struct bench b;
    struct error e = {0};
    (void)state;
    begin(&b);
    propose(&b, 5);
    uint64_t command = b.host.instances->applied;
    check(&b);
    assert_int_equal(host_change(&b.host, &(struct wish){.what = CHANGE_CHECKPOINT}, &e), QRT_OK);
    decide(&b, command);
    assert_int_equal(b.host.instances->skipping->base_index, command);
    for (int i = 0; i < 3; i++) {
        restart(&b);
        decide(&b, command);
        assert_int_equal(b.host.instances->skipping->doubted, 0);
        check(&b);
        save(&b);
    }
    end(&b);
}

/* Without a struct skipping, the node saves as 0.10.0 does: no mark, or that of the snapshot which it has loaded. */
static void test_a_snapshot_without_its_own_mark_is_doubted(void **state) {
    (void)state;
    for (int stale = 0; stale < 2; stale++) {
        struct bench b;
        begin(&b);
        if (stale) save(&b), restart(&b);
        skipping_free(&b.host.instances->skipping);
        propose(&b, 5);
        uint64_t command = b.host.instances->applied;
        save(&b);
        b.host.instances->skipping = mem_zero(1, sizeof(struct skipping));
        restart(&b);
        save(&b); /* its own mark claims no more than it knows */
        restart(&b);
        decide(&b, command);
        assert_int_equal(b.host.instances->skipping->doubted, command);
        end(&b);
    }
}

/* A mark lists only the latest skips. An earlier one that comes again does not end the node. */
static void test_a_skip_that_the_mark_has_dropped_is_doubted(void **state) {
    struct bench b;
    (void)state;
    begin(&b);
    uint64_t first = b.host.instances->applied + 1, last = 0;
    for (int i = 0; i < 300; i++) propose(&b, ODD), decide(&b, last = halted(&b));
    propose(&b, 1);
    if (b.host.instances->skipping->base_index < last) save(&b);
    restart(&b);
    decide(&b, last);
    assert_int_equal(b.host.instances->skipping->doubted, 0);
    decide(&b, first);
    assert_int_equal(b.host.instances->skipping->doubted, first);
    end(&b);
}

static void test_random(void **state) {
    (void)state;
    for (uint64_t seed = 1; seed <= 40; seed++) {
        struct random r = random_stream(seed, 1, RANDOM_WORKLOAD);
        struct bench b;
        begin(&b);
        for (int step = 0; step < 150; step++) {
            uint64_t draw = random_below(&r, 100);
            const struct instance *in = b.host.instances;
            if (draw < 60)
                propose(&b, (uint8_t)(1 + random_below(&r, 12)));
            else if (draw < 70)
                propose(&b, ODD);
            else if (draw < 85 && halted(&b))
                decide(&b, halted(&b));
            else if (draw < 90 && !halted(&b) && in->applied > in->skipping->base_index)
                decide(&b, in->skipping->base_index + 1 + random_below(&r, in->applied - in->skipping->base_index));
            else if (draw >= 92)
                mended = random_below(&r, 2), restart(&b);
            check(&b);
        }
        end(&b);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_command_is_skipped),
        cmocka_unit_test(test_what_was_executed_is_undone),
        cmocka_unit_test_setup_teardown(test_a_pending_checkpoint_loses_the_skipped_command, folder_make,
                                        folder_remove),
        cmocka_unit_test(test_a_saved_command_that_is_skipped_ends_the_node),
        cmocka_unit_test(test_a_restart_passes_over_a_snapshot_with_a_skipped_command),
        cmocka_unit_test(test_two_snapshots_with_a_skipped_command_stay),
        cmocka_unit_test_setup_teardown(test_a_snapshot_with_a_skipped_command_goes_without_a_replacement, folder_make,
                                        folder_remove),
        cmocka_unit_test(test_a_halt_replaces_a_pending_checkpoint_too),
        cmocka_unit_test(test_a_loaded_snapshot_with_a_skipped_command_ends_the_node),
        cmocka_unit_test(test_a_loaded_snapshot_that_has_obeyed_a_skip_is_trusted),
        cmocka_unit_test(test_a_snapshot_without_its_own_mark_is_doubted),
        cmocka_unit_test(test_a_skip_that_the_mark_has_dropped_is_doubted),
        cmocka_unit_test(test_random),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
