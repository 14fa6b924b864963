/* Every order of events of a small cluster (explore/): what is complete, what is found, and what a budget leaves
 * open. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>
#include <cmocka.h>

#include "base/array.h"
#include "base/hash.h"
#include "base/text.h"
#include "support/campaigns.h"
#include "support/slow.h"
#include "tools/explore/explore.h"
#include "tools/explore/report/findings.h"
#include "tools/explore/search/search.h"

static json_t *found(const char *spec) {
    struct buffer report = {0};
    struct error e = {0};
    if (explore(bytes_text(spec), &report, &e)) fail_msg("%s", e.text);
    json_t *root = json_loadb((const char *)report.data, report.size, 0, NULL);
    assert_non_null(root);
    buffer_free(&report);
    return root;
}

static long long number(const json_t *root, const char *name) {
    return json_integer_value(json_object_get(root, name));
}

static const char *text(const json_t *root, const char *name) {
    return json_string_value(json_object_get(root, name));
}

/* Two rivals, any delay, loss and repetition, and a crash: Paxos keeps all that it promises (Lamport 2001). The numbers
 * of states are those of the protocol's code; they change only with it. */
static void test_paxos_holds_in_every_order(void **state) {
    (void)state;
    const char *name;
    json_t *verdict, *one = found("{\"protocol\": \"paxos\", \"proposals\": [\"a\"]}");
    json_t *two = found("{\"protocol\": \"paxos\", \"proposals\": [\"a\", \"b\"], \"crashes\": 1}");
    assert_int_equal(number(one, "distinct"), 18);
    assert_int_equal(number(two, "distinct"), 6719);
    assert_true(json_is_true(json_object_get(two, "complete")));
    assert_int_equal(json_object_size(json_object_get(two, "properties")), 4);
    json_object_foreach(json_object_get(two, "properties"), name, verdict)
        assert_string_equal(json_string_value(verdict), "ok");
    json_decref(one);
    json_decref(two);
}

/* Each published mistake breaks agreement, and the run that shows it has no step too many. */
static void test_published_bugs_are_found_by_the_shortest_run(void **state) {
    (void)state;
    static const struct {
        const char *bug;
        int timeouts;
        size_t steps;
    } bugs[] = {{"accept-without-promise", 1, 14}, {"stale-promise-counted", 1, 12}, {"one-ballot-variable", 0, 10}};
    for (size_t i = 0; i < 3; i++) {
        char spec[160];
        snprintf(spec, sizeof spec,
                 "{\"protocol\": \"paxos\", \"proposals\": [\"a\", \"b\"], \"bug\": \"%s\", \"timeouts\": %d}",
                 bugs[i].bug, bugs[i].timeouts);
        json_t *root = found(spec), *steps = json_object_get(root, "steps");
        assert_string_equal(text(root, "verdict"), "violated");
        assert_string_equal(text(json_object_get(root, "properties"), "agreement"), "violated");
        assert_int_equal(json_array_size(steps), bugs[i].steps);
        assert_true(json_is_true(json_object_get(root, "confirmed")));
        assert_int_equal(number(root, "depth"), bugs[i].steps - 1);
        assert_string_equal(text(json_array_get(steps, 0), "says"), "n1 receives the proposal \"a\"");
        json_decref(root);
    }
}

/* The same for JSON that is written with single quotes. */
static json_t *found_by(const char *most, const char *part) {
    char spec[200];
    text_format(spec, sizeof spec, "{%s%s}", most, part);
    for (char *c = spec; *c; c++) *c = *c == '\'' ? '"' : *c;
    return found(spec);
}

static void holds(const char *spec, const char *more, long long distinct) {
    json_t *root = found_by(spec, more);
    assert_string_equal(text(root, "verdict"), "ok");
    assert_int_equal(number(root, "distinct"), distinct);
    json_decref(root);
}

static void violates(const char *spec, const char *more, const char *property, size_t steps) {
    json_t *root = found_by(spec, more);
    assert_string_equal(text(json_object_get(root, "properties"), property), "violated");
    assert_int_equal(json_array_size(json_object_get(root, "steps")), steps);
    json_decref(root);
}

/* Every form of two-phase commit is atomic, whichever node votes no, crashes or times out. A commit that is sent before
 * it is durable shows only if a crash loses a write. */
static void test_two_phase_commit(void **state) {
    (void)state;
    const char *spec = "'protocol': '2pc', 'proposals': ['a'], 'crashes': 1, 'timeouts': 2, ";
    holds(spec, "'form': 'presumed-nothing'", 1677);
    holds(spec, "'form': 'presumed-abort'", 1114);
    holds(spec, "'form': 'participant-initiated'", 1002);
    holds(spec, "'form': 'presumed-commit'", 2199);
    violates(spec, "'bug': 'refuse-after-yes'", "atomicity", 6);
    violates(spec, "'bug': 'commit-before-decision-durable'", "atomicity", 7);
}

/* Three-phase commit is atomic if silence means a crash, and only then (Skeen 1982). */
static void test_three_phase_commit_needs_its_bound_on_delays(void **state) {
    (void)state;
    const char *spec = "'protocol': '3pc', 'proposals': ['a'], 'timeouts': 3, ";
    holds(spec, "'crashes': 0", 3792);
    holds(spec, "'crashes': 2, 'nodes': 2", 32810);
    violates(spec, "'early_timeouts': true", "atomicity", 8);
}

static void test_raft(void **state) {
    (void)state;
    const char *spec = "'protocol': 'raft', 'timeouts': 2, ";
    holds(spec, "'crashes': 1", 5297);
    holds(spec, "'proposals': ['a']", 6016);
    violates(spec, "'crashes': 1, 'bug': 'vote-before-sync'", "durability", 3);
    violates(spec, "'bug': 'step-down-clears-vote'", "durability", 8);
    violates(spec, "'proposals': ['a'], 'bug': 'late-heartbeat-truncates'", "committed-never-truncated", 9);
}

/* A node that has lost its disk abstains, in Raft until it has caught up. Otherwise it breaks a promise. */
static void test_a_lost_disk(void **state) {
    (void)state;
    const char *spec = "'crashes': 1, 'disk_loss': true, ";
    holds(spec, "'protocol': 'paxos', 'proposals': ['a']", 390);
    holds(spec, "'protocol': 'raft', 'timeouts': 1", 9047);
    violates(spec, "'protocol': 'raft', 'timeouts': 1, 'bug': 'amnesia-votes'", "durability", 4);
}

/* Without duplicates, the two nodes of Paxos exchange five messages, one after the other. */
static void test_duplicates_have_a_bound(void **state) {
    (void)state;
    const char *spec = "'protocol': 'paxos', 'proposals': ['a'], 'nodes': 2, ";
    holds(spec, "'duplicates': 0", 7);
    holds(spec, "'duplicates': 1", 25);
    holds("'protocol': '3pc', 'proposals': ['a'], 'timeouts': 3, ", "'duplicates': 0", 62);
    violates("'protocol': 'paxos', 'proposals': ['a', 'b'], 'duplicates': 0, ", "'bug': 'one-ballot-variable'",
             "agreement", 10);
}

/* A search that runs out of budget does not report ok. */
static void test_a_spent_budget_is_no_verdict(void **state) {
    (void)state;
    json_t *root =
        found("{\"protocol\": \"paxos\", \"proposals\": [\"a\", \"b\"], \"timeouts\": 1, \"memory\": 2000000}");
    assert_string_equal(text(root, "verdict"), "unknown");
    assert_string_equal(text(json_object_get(root, "properties"), "agreement"), "unknown");
    assert_true(json_is_false(json_object_get(root, "complete")));
    assert_true(number(root, "depth") > 3);
    json_decref(root);
}

/* A checker that gives up in any run makes its properties unknown, whichever state is the last. */
static void test_a_run_that_cannot_be_judged_is_no_verdict(void **state) {
    (void)state;
    const qrt_event proposal = {.node = 1, .kind = QRT_KIND_PROPOSE, .value = 7};
    struct judges j;
    struct verdicts v = {0};
    json_t *report = json_object();
    judges_init(&j, &(struct check_config){
                        .members = (uint16_t[]){1}, .member_count = 1, .memory = 1, .judged_by = "consensus"});
    judges_enter(&j, 0, &proposal, 0);
    findings_of_checkers(&v, &j, 0);
    findings_report(&v, report);
    assert_int_equal(verdicts_worst(&v), VERDICT_UNKNOWN);
    assert_string_equal(text(json_object_get(report, "properties"), "agreement"), "unknown");
    assert_non_null(strstr(text(json_object_get(report, "evidence"), "agreement"), "memory"));
    json_decref(report);
    verdicts_free(&v);
    judges_free(&j);
}

/* ---- what the search takes for the same ---- */

enum { WALKS = 400, WALK_STEPS = 30, KEPT = 4096 };

static const uint16_t members[] = {1, 2, 3};

/* Searches with three nodes, and returns the protocol's options, for free(). */
static void *search_with(struct search *s, const struct protocol *p, uint64_t bugs) {
    static const struct bytes proposals[] = {{(const uint8_t *)"a", 1}, {(const uint8_t *)"b", 1}};
    void *options = mem_zero(1, p->options_size);
    struct error e = {0};
    size_t fixed = 0;
    while (p->untimed->fixed && p->untimed->fixed[fixed].name) fixed++;
    assert_int_equal(option_read(&p->options, options, p->untimed->fixed, fixed, &e), QRT_OK);
    s->system.node_count = 3;
    nodes_init(&s->system.nodes, p,
               &(struct protocol_config){.members = members, .member_count = 3, .options = options, .bugs = bugs},
               proposals);
    judges_init(&s->system.judges,
                &(struct check_config){.members = members, .member_count = 3, .judged_by = p->judged_by});
    search_run(s);
    return options;
}

/* Gives n2 one input: a message that some order produces, a proposal, or a timeout. Records what it sends, and its new
 * state. */
static void react(const struct nodes *n, void *state, int64_t now, uint64_t draw, struct buffer *out) {
    struct outbox box = {.node = 2};
    struct message m;
    struct event e = {.kind = EVENT_TIMER, .as.timer.id = 1};
    const struct parcel *p = &n->parcels.at[draw % n->parcels.count];
    if (p->to == 2 && wire_decode_unsealed(bytes_of(n->bytes.data + p->at, p->size), &m))
        e = (struct event){.kind = EVENT_MESSAGE, .as.message = &m};
    else if (draw >> 62 == 0 && !n->protocol->untimed->decides_once)
        e = (struct event){.kind = EVENT_PROPOSE, .as.propose = {1, ENTRY_OPAQUE, .data = bytes_text("b")}};
    buffer_clear(out);
    for (size_t writes = 1; writes; writes--) {
        e.mono = now;
        n->protocol->step(state, &e, &box);
        for (size_t i = 0; i < box.effects.count; i++) {
            const struct effect *fx = &box.effects.at[i];
            writes += fx->kind == FX_PERSIST;
            if (fx->kind == FX_SEND) buffer_append(out, box.arena.data + fx->offset, fx->size);
        }
        outbox_clear(&box);
        e = (struct event){.kind = EVENT_STORED};
    }
    n->protocol->untimed->save(state, out);
    outbox_free(&box);
}

/* Counts how often a walk reached a state with the same encoding as an earlier one. Each time, both must act alike. */
static uint64_t compare_walks(const struct nodes *n) {
    const struct protocol *p = n->protocol;
    const int64_t hour = INT64_C(3600000000000);
    void *kept[KEPT] = {0};
    uint64_t hashes[KEPT], compared = 0;
    struct buffer one = {0}, other = {0}, like = {0};
    struct random r = random_stream(1, 0, RANDOM_BENCH);
    for (int walk = 0; walk < WALKS; walk++) {
        void *at = p->clone(n->places.at[1].live);
        for (int i = 1; i <= WALK_STEPS; i++) {
            react(n, at, i * hour, random_u64(&r), &one);
            buffer_clear(&like);
            p->untimed->save(at, &like);
            uint64_t hash = hash_bytes(like.data, like.size, 0), draw = random_u64(&r);
            void **place = &kept[hash % KEPT];
            if (*place && hashes[hash % KEPT] == hash) {
                void *a = p->clone(*place), *b = p->clone(at);
                react(n, a, 100 * hour, draw, &one);
                react(n, b, 100 * hour, draw, &other);
                assert_int_equal(one.size, other.size);
                assert_memory_equal(one.data, other.data, one.size);
                p->destroy(a);
                p->destroy(b);
                compared++;
            } else if (!*place) {
                *place = p->clone(at);
                hashes[hash % KEPT] = hash;
            }
        }
        p->destroy(at);
    }
    for (size_t i = 0; i < KEPT; i++)
        if (kept[i]) p->destroy(kept[i]);
    buffer_free(&one);
    buffer_free(&other);
    buffer_free(&like);
    return compared;
}

/* Node states with the same encoding react alike to the same input, however different their histories were. All pruning
 * in the search depends on this. */
static void test_states_that_are_written_alike_act_alike(void **state) {
    (void)state;
    const struct protocol *p;
    for (size_t i = 0; (p = protocol_at(i)); i++) {
        if (!p->untimed) continue;
        struct search s = {.system.bounds = {.proposals = 2,
                                             .timeouts = p->untimed->decides_once ? 1 : 2,
                                             .memory = SIZED(1 << 21, 1 << 24)}};
        void *options = search_with(&s, p, 0);
        assert_true(compare_walks(&s.system.nodes) > 1000);
        free(options);
        search_free(&s);
    }
}

/* ---- fewer states, same answer ---- */

/* With each reduction, with both and with none: the same properties are violated, after as many steps. */
static void test_reductions_change_no_answer(void **state) {
    (void)state;
    static const char *const specs[] = {
        "'protocol': 'paxos', 'proposals': ['a'], 'crashes': 1, 'timeouts': 1",
        "'protocol': 'paxos', 'proposals': ['a', 'b'], 'proposers': 1, 'crashes': 1",
        "'protocol': 'paxos', 'proposals': ['a', 'b'], 'bug': 'one-ballot-variable'",
        "'protocol': 'paxos', 'proposals': ['a', 'b'], 'bug': 'stale-promise-counted', 'timeouts': 1",
        "'protocol': '2pc', 'proposals': ['a'], 'crashes': 1, 'timeouts': 1",
        "'protocol': '2pc', 'proposals': ['a'], 'form': 'participant-initiated', 'manager': 3, 'timeouts': 1",
        "'protocol': '2pc', 'proposals': ['a'], 'bug': 'refuse-after-yes'",
        "'protocol': '2pc', 'proposals': ['a'], 'bug': 'commit-before-decision-durable', 'crashes': 1",
        "'protocol': '3pc', 'proposals': ['a'], 'timeouts': 2",
        "'protocol': '3pc', 'proposals': ['a'], 'timeouts': 3, 'early_timeouts': true",
        "'protocol': 'raft', 'proposals': ['a'], 'timeouts': 1, 'crashes': 1",
        "'protocol': 'raft', 'timeouts': 1, 'crashes': 1, 'bug': 'vote-before-sync'",
        "'protocol': 'raft', 'timeouts': 2, 'bug': 'step-down-clears-vote'",
        "'protocol': 'raft', 'proposals': ['a', 'b'], 'timeouts': 1, 'bug': 'late-heartbeat-truncates'",
    };
    static const char *const reductions[] = {", 'symmetry': false", ", 'partial_order': false", ""};
    for (size_t i = 0; i < sizeof specs / sizeof *specs; i++) {
        json_t *plain = found_by(specs[i], ", 'symmetry': false, 'partial_order': false");
        assert_non_null(strstr(text(plain, "text"), "symmetry: off; partial order: off"));
        assert_string_equal(text(plain, "verdict"),
                            strstr(specs[i], "bug") || strstr(specs[i], "early") ? "violated" : "ok");
        for (size_t k = 0; k < 3; k++) {
            json_t *reduced = found_by(specs[i], reductions[k]);
            assert_true(json_equal(json_object_get(reduced, "properties"), json_object_get(plain, "properties")));
            assert_int_equal(json_array_size(json_object_get(reduced, "steps")),
                             json_array_size(json_object_get(plain, "steps")));
            if (k == 2 && json_is_true(json_object_get(plain, "complete")))
                assert_true(number(reduced, "distinct") < number(plain, "distinct"));
            json_decref(reduced);
        }
        json_decref(plain);
    }
}

struct sights { /* of the nodes of each state, whatever their numbers in one search are */
    struct lookup met;
    ARRAY(uint64_t) hashes;
};

static bool has_sight(const struct sights *s, uint64_t hash) {
    for (struct probe p = lookup_probe(&s->met, hash); lookup_next(&p);)
        if (s->hashes.at[p.place] == hash) return true;
    return false;
}

static bool note_sight(void *context, const struct nodes *n, const uint32_t *places) {
    struct sights *s = context;
    uint64_t hash = 0;
    for (size_t i = 0; i < 3; i++)
        hash = hash_bytes(n->bytes.data + n->places.at[places[i]].at, n->places.at[places[i]].size, hash);
    if (has_sight(s, hash)) return false;
    lookup_add(&s->met, hash, s->hashes.count);
    array_push(&s->hashes, hash);
    return false;
}

/* The pools contain every combination of states that the three nodes can reach. */
static void test_pools_miss_no_state_of_the_nodes(void **state) {
    (void)state;
    const struct {
        const char *protocol;
        struct bounds bounds;
    } cases[] = {{"paxos", {.proposals = 2}},
                 {"2pc", {.proposals = 1, .crashes = 1, .timeouts = 2}},
                 {"raft", {.proposals = SIZED(1, 0), .timeouts = SIZED(1, 2)}}};
    for (size_t i = 0; i < 3; i++) {
        struct sights sights[2] = {0};
        for (size_t pooled = 0; pooled < 2; pooled++) {
            struct search s = {.system.bounds = cases[i].bounds, .violates = note_sight, .context = &sights[pooled]};
            s.system.bounds.memory = 1 << 30;
            s.system.bounds.partial_order = pooled;
            void *options = search_with(&s, protocol_find(cases[i].protocol), 0);
            assert_int_equal(s.end, SEARCH_COMPLETE);
            assert_int_equal(s.pooled, pooled);
            search_free(&s);
            free(options);
        }
        assert_true(sights[0].hashes.count > 100);
        for (size_t k = 0; k < sights[0].hashes.count; k++) assert_true(has_sight(&sights[1], sights[0].hashes.at[k]));
        for (size_t k = 0; k < 2; k++) {
            lookup_free(&sights[k].met);
            array_free(&sights[k].hashes);
        }
    }
}

/* Proposers of Paxos are not alike: the higher id wins a tie. In 2pc, two requests to prepare one transaction come from
 * different runs. A protocol that declares otherwise gets the right answer anyway, from a search without that
 * reduction. */
static void test_a_wrong_declaration_changes_no_answer(void **state) {
    (void)state;
    struct protocol p = *protocol_find("paxos");
    struct protocol_untimed wrong = *p.untimed;
    struct search plain = {.system.bounds = {.proposals = 2, .partial_order = true, .memory = 1 << 30}}, alike = plain;
    struct search pooled = {
        .system.bounds = {.proposals = 1, .crashes = 1, .timeouts = 2, .partial_order = true, .memory = 1 << 30}};
    p.untimed = &wrong;
    wrong.symmetric = true;
    wrong.opaque_values = false;
    alike.system.bounds.symmetry = true;
    void *options[3] = {search_with(&plain, &p, 0), search_with(&alike, &p, 0)};
    assert_true(alike.system.symmetry.broken);
    assert_int_equal(alike.end, SEARCH_COMPLETE);
    assert_int_equal(alike.count, plain.count);
    search_free(&plain);
    search_free(&alike);
    p = *protocol_find("2pc");
    wrong = *p.untimed;
    wrong.unpooled = 0;
    p.untimed = &wrong;
    options[2] = search_with(&pooled, &p, 0);
    assert_int_equal(pooled.end, SEARCH_COMPLETE);
    assert_false(pooled.pooled);
    search_free(&pooled);
    for (size_t i = 0; i < 3; i++) free(options[i]);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_paxos_holds_in_every_order),
        slow(cmocka_unit_test(test_published_bugs_are_found_by_the_shortest_run)),
        cmocka_unit_test(test_two_phase_commit),
        cmocka_unit_test(test_three_phase_commit_needs_its_bound_on_delays),
        slow(cmocka_unit_test(test_raft)),
        slow(cmocka_unit_test(test_a_lost_disk)),
        cmocka_unit_test(test_duplicates_have_a_bound),
        slow(cmocka_unit_test(test_states_that_are_written_alike_act_alike)),
        slow(cmocka_unit_test(test_reductions_change_no_answer)),
        slow(cmocka_unit_test(test_pools_miss_no_state_of_the_nodes)),
        slow(cmocka_unit_test(test_a_wrong_declaration_changes_no_answer)),
        cmocka_unit_test(test_a_spent_budget_is_no_verdict),
        cmocka_unit_test(test_a_run_that_cannot_be_judged_is_no_verdict),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
