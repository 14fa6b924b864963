/* Which seeds test progress while faults last, and a protocol in C that asks for that test. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "tools/run/run.h"

static unsigned lasting_seeds(struct draw_request request, uint64_t first, uint64_t last) {
    unsigned count = 0;
    for (uint64_t seed = first; seed <= last; seed++) {
        struct run_spec spec;
        spec_draw(&spec, &request, seed);
        count += spec.lasting;
        spec_free(&spec);
    }
    return count;
}

static void test_lasting_unless_ruled_out(void **unused) {
    const struct protocol *raft = protocol_find("raft");
    (void)unused;
    assert_in_range(lasting_seeds((struct draw_request){raft, .bug = ""}, 1, 100), 15, 45);
    assert_int_equal(lasting_seeds((struct draw_request){raft, .bug = ""}, 1, CALM_SEEDS), 0);
    assert_in_range(lasting_seeds((struct draw_request){raft, .bug = "step-down-clears-vote"}, 1, 100), 15, 45);
    assert_int_equal(lasting_seeds((struct draw_request){raft, .bug = "", .outside = true}, 101, 140), 0);
    assert_int_equal(lasting_seeds((struct draw_request){protocol_find("2pc"), .bug = ""}, 101, 140), 0);
}

static uint64_t hash_of_run(struct run_spec *spec) {
    struct runner *r = runner_new(spec, false, &(struct error){0});
    assert_non_null(r);
    runner_step(r, 0);
    uint64_t hash = r->result.hash;
    runner_free(r);
    return hash;
}

/* The file of such a run says all that the run does. */
static void test_lasting_runs_replay(void **unused) {
    static const char *const names[] = {"multi-paxos", "benor", "ring"};
    (void)unused;
    for (uint64_t seed = 101; seed < 220; seed++) {
        struct run_spec drawn, read;
        struct buffer file = {0};
        struct error e = {0};
        spec_draw(&drawn, &(struct draw_request){protocol_find(names[seed % 3]), .bug = ""}, seed);
        spec_print(&drawn, 0, NULL, &file);
        if (spec_parse(&read, bytes_of(file.data, file.size), &e)) fail_msg("seed %d: %s", (int)seed, e.text);
        if (drawn.lasting && hash_of_run(&drawn) != hash_of_run(&read)) fail_msg("seed %d differs", (int)seed);
        spec_free(&drawn);
        spec_free(&read);
        buffer_free(&file);
    }
}

static uint64_t on_create(void *context, uint16_t id, const uint16_t *peers, size_t count) {
    (void)context, (void)peers, (void)count;
    return id;
}

static void on_destroy(void *context, uint64_t node) {
    (void)context, (void)node;
}

static void on_save(void *context, uint64_t node, qrt_reply *reply) {
    (void)context, (void)node, (void)reply;
}

static void on_load(void *context, uint64_t node, const uint8_t *state, size_t size, qrt_reply *reply) {
    (void)context, (void)node, (void)state, (void)size, (void)reply;
}

/* A node answers once a peer has echoed the ticket. n2 and n3 take proposals only while n1 is silent. */
static int silent_beats[4];
#define BEAT_NS 100000000

static void on_start(void *context, uint64_t node, qrt_ctx *x, uint8_t how, const uint8_t *stored, size_t size) {
    (void)context, (void)how, (void)stored, (void)size;
    silent_beats[node] = 0;
    qrt_ctx_timer(x, "beat", BEAT_NS);
}

static void on_timer(void *context, uint64_t node, qrt_ctx *x, const char *name) {
    (void)context;
    silent_beats[node]++;
    if (node == 1) qrt_ctx_send(x, 0, (const uint8_t *)"b", 1);
    qrt_ctx_timer(x, name, BEAT_NS);
}

static void on_propose(void *context, uint64_t node, qrt_ctx *x, uint64_t ticket, const uint8_t *value, size_t size) {
    uint64_t ask[] = {ticket, node};
    (void)context, (void)value, (void)size;
    if (silent_beats[node] > 5) qrt_ctx_send(x, 0, (const uint8_t *)ask, sizeof ask);
}

static void on_message(void *context, uint64_t node, qrt_ctx *x, uint16_t from, const uint8_t *data, size_t size) {
    uint64_t ask[2];
    (void)context;
    if (size != sizeof ask) {
        silent_beats[node] = 0;
        return;
    }
    memcpy(ask, data, sizeof ask);
    if (ask[1] == node)
        qrt_ctx_answer(x, ask[0], QRT_OK, 0, 0, 0, NULL, 0);
    else
        qrt_ctx_send(x, from, data, size);
}

static bool gets_stuck(const char *model) {
    qrt_script s = {"echoes", "",      model,    NULL,       on_create, on_destroy, on_save,
                    on_load,  on_save, on_start, on_message, on_timer,  on_propose};
    qrt_campaign *c = NULL;
    qrt_cluster *run;
    bool stuck = false;
    assert_int_equal(qrt_campaign_new_script(&c, &s, "{\"seeds\": 300, \"nodes\": 3, \"events\": 1}"), QRT_OK);
    while (qrt_campaign_run(c, NULL, NULL) == QRT_MORE) {
        assert_int_equal(qrt_campaign_next(c, &run), QRT_OK);
        while (qrt_cluster_replay_run(run) == QRT_MORE) continue;
        stuck = stuck || strstr(qrt_cluster_seed_report(run), "These faults lasted");
        assert_int_equal(qrt_campaign_enter(c, run), QRT_OK);
        qrt_cluster_free(&run);
    }
    qrt_campaign_free(&c);
    return stuck;
}

static void test_lasting_needs_its_key(void **unused) {
    (void)unused;
    assert_false(gets_stuck("{}"));
    assert_true(gets_stuck("{\"lasting_faults\": true}"));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_lasting_unless_ruled_out),
        cmocka_unit_test(test_lasting_runs_replay),
        cmocka_unit_test(test_lasting_needs_its_key),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
