/* Explanations of runs that mistakes broke. The two events that an explanation shows must contradict each other, as
 * proved from the events themselves and not from the checker's notes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "protocol/protocol.h"
#include "quorate.h"
#include "support/campaigns.h"
#include "support/slow.h"
#include "tools/run/culprit.h"

#define SEEDS 200

static struct runner *run_of(const char *protocol, const char *bug, uint64_t seed, bool keep) {
    struct draw_request request = {protocol_find(protocol), 0, bug, NULL, 10000};
    struct run_spec spec;
    struct error e = {0};
    spec_draw(&spec, &request, seed);
    struct runner *r = runner_new(&spec, keep, &e);
    if (!r) fail_msg("%s", e.text);
    runner_step(r, 0);
    return r;
}

/* The short form begins where a long search is known to end. */
static uint64_t first_seed(const char *protocol, const char *bug) {
    static const struct {
        const char *protocol, *bug;
        uint64_t seed;
    } late[] = {{"raft", "vote-before-sync", 106},
                {"raft", "commit-older-term", 61},
                {"primary-backup", "stale-primary-serves", 60}};
    for (size_t i = 0; i < sizeof late / sizeof *late; i++)
        if (!strcmp(late[i].protocol, protocol) && !strcmp(late[i].bug, bug)) return SIZED(late[i].seed, 1);
    return 1;
}

/* Runs the first seed that violates that property, with its trace. The caller frees it. */
static struct runner *violating_run(const char *protocol, const char *bug, const char *property, uint64_t *seed) {
    for (*seed = first_seed(protocol, bug); *seed <= SEEDS; ++*seed) {
        struct runner *r = run_of(protocol, bug, *seed, false);
        bool found = verdicts_violate(&r->result.verdicts, property);
        runner_free(r);
        if (found) return run_of(protocol, bug, *seed, true);
    }
    return NULL;
}

static const struct explanation *explain(struct runner *r, const char *property, struct explanation *found) {
    struct error e = {0};
    assert_int_equal(cluster_check(r->cluster, 10, 0, 0, &e), QRT_OK);
    const struct property *p = verdicts_find(cluster_verdicts(r->cluster), property);
    if (!p || p->verdict != VERDICT_VIOLATED) fail_msg("%s is not violated", property);
    cluster_explain(r->cluster, cluster_trace(r->cluster), p, found);
    return found;
}

struct expected {
    const char *protocol, *bug;
    uint8_t against, event; /* kinds */
    enum explain_quorums quorums;
};

/* What each mistake is known for, and how its two events look. */
static const struct expected mistakes[] = {
    {"raft", "vote-before-sync", QRT_KIND_ROLE, QRT_KIND_ROLE, EXPLAIN_SHARED},
    {"raft", "step-down-clears-vote", QRT_KIND_ROLE, QRT_KIND_ROLE, EXPLAIN_SHARED},
    {"raft", "even-quorum", QRT_KIND_COMMIT, QRT_KIND_COMMIT, EXPLAIN_APART},
    {"raft", "follower-commit-uncapped", QRT_KIND_COMMIT, QRT_KIND_COMMIT, EXPLAIN_NO_QUORUMS},
    {"raft", "late-heartbeat-truncates", QRT_KIND_COMMIT, QRT_KIND_TRUNCATE, EXPLAIN_NO_QUORUMS},
    {"raft", "commit-older-term", QRT_KIND_COMMIT, QRT_KIND_ROLE, EXPLAIN_SHARED},
    {"raft", "read-before-confirm", QRT_KIND_RETURN, QRT_KIND_RETURN, EXPLAIN_NO_QUORUMS},
    {"raft", "amnesia-votes", QRT_KIND_ACK, QRT_KIND_VOTE, EXPLAIN_NO_QUORUMS},
    {"paxos", "accept-without-promise", QRT_KIND_DECIDE, QRT_KIND_DECIDE, EXPLAIN_SHARED},
    {"paxos", "stale-promise-counted", QRT_KIND_DECIDE, QRT_KIND_DECIDE, EXPLAIN_SHARED},
    {"paxos", "one-ballot-variable", QRT_KIND_DECIDE, QRT_KIND_DECIDE, EXPLAIN_SHARED},
    {"primary-backup", "acknowledge-before-backup", QRT_KIND_COMMIT, QRT_KIND_COMMIT, EXPLAIN_APART},
    {"primary-backup", "stale-primary-serves", QRT_KIND_RETURN, QRT_KIND_RETURN, EXPLAIN_NO_QUORUMS},
    {"primary-backup", "unclean-switch-over", QRT_KIND_COMMIT, QRT_KIND_COMMIT, EXPLAIN_SHARED},
    {"primary-backup", "shrink-without-grant", QRT_KIND_COMMIT, QRT_KIND_COMMIT, EXPLAIN_SHARED},
    {"primary-backup", "promise-before-sync", QRT_KIND_ROLE, QRT_KIND_ROLE, EXPLAIN_SHARED},
    {"2pc", "commit-before-decision-durable", QRT_KIND_DECIDE, QRT_KIND_DECIDE, EXPLAIN_NO_QUORUMS},
    {"2pc", "refuse-after-yes", QRT_KIND_DECIDE, QRT_KIND_DECIDE, EXPLAIN_NO_QUORUMS},
    {"timestamp", "promise-before-sync", QRT_KIND_ROLE, QRT_KIND_DECIDE, EXPLAIN_SHARED},
    {"timestamp", "first-reply-decides", QRT_KIND_ROLE, QRT_KIND_DECIDE, EXPLAIN_APART},
    {"bully", "leads-before-heard", QRT_KIND_ROLE, QRT_KIND_ROLE, EXPLAIN_NO_QUORUMS},
    {"ring", "leads-before-heard", QRT_KIND_ROLE, QRT_KIND_ROLE, EXPLAIN_NO_QUORUMS},
};

static const char *known_for(const char *protocol, const char *bug) {
    for (const struct bug *b = protocol_find(protocol)->campaign->bugs; b->name; b++)
        if (!strcmp(b->name, bug)) return b->property;
    fail_msg("%s has no mistake %s", protocol, bug);
    return NULL;
}

static uint16_t led_by(const qrt_event *e) {
    return e->kind == QRT_KIND_DECIDE ? (uint16_t)e->value : e->node;
}

/* The entry that a node had at that index when the event came; 0: none. */
static uint64_t entry_at(const struct trace *t, uint64_t number, uint16_t node, uint64_t index) {
    for (uint64_t i = number; i-- > 0;) {
        const qrt_event *e = trace_at(t, i);
        if (e->node != node) continue;
        if (e->kind == QRT_KIND_TRUNCATE && e->index <= index) return 0;
        if (e->kind == QRT_KIND_START && e->index < index) return 0;
        if (e->kind == QRT_KIND_APPEND && e->index == index) return e->value;
        if (e->kind == QRT_KIND_APPEND && e->index < index) return 0;
    }
    return 0;
}

/* The first of them was over when the other began, on the same key, and shows another value. */
static void prove_history(const struct runner *r, const qrt_event *a, const qrt_event *b) {
    const struct history *h = r->cluster->class->history(r->cluster->runtime);
    const struct history_operation *one = &h->operations[a->link], *other = &h->operations[b->link];
    assert_true(one->return_order < other->invoke_order);
    assert_true(bytes_equal(one->key, other->key));
    struct bytes shown = one->result.data ? one->result : one->value;
    assert_false(bytes_equal(shown, other->result.data ? other->result : other->value));
}

/* Proves from the events and the logs that these two events contradict each other. */
static void prove(const struct runner *r, const struct explanation *x) {
    const struct trace *t = r->cluster->class->trace(r->cluster->runtime);
    const qrt_event *a = trace_at(t, x->against.number), *b = trace_at(t, x->event.number);
    if (b->kind == QRT_KIND_RETURN) {
        prove_history(r, a, b);
    } else if (a->kind == QRT_KIND_COMMIT) { /* an index on which both nodes speak, and differ */
        uint64_t last = b->kind == QRT_KIND_ROLE || b->index > a->index ? a->index : b->index, differ = 0;
        for (uint64_t i = last; i > 0 && !differ; i--)
            if (entry_at(t, x->against.number, a->node, i) != entry_at(t, x->event.number + 1, b->node, i)) differ = i;
        assert_true(differ > 0);
    } else if (a->kind == QRT_KIND_ACK) {
        assert_int_equal(a->node, b->node);
        assert_true(entry_at(t, x->event.number, a->node, a->index) == 0);
    } else if (a->index >> 48) { /* a transaction */
        assert_true(a->index == b->index && a->detail != b->detail);
    } else if (!strcmp(x->property, "agreement")) {
        assert_true(a->index == b->index && a->value != b->value);
    } else {
        assert_true(led_by(a) != led_by(b));
        if (strcmp(x->property, "one-leader-at-a-time") != 0) assert_true(a->term == b->term);
    }
}

static size_t lines_of(const struct explanation *x, struct buffer *text) {
    size_t lines = 0;
    buffer_clear(text);
    explain_print(x, text);
    for (size_t i = 0; i < text->size; i++) lines += text->data[i] == '\n';
    return lines;
}

static void test_every_mistake_has_its_pair(void **state) {
    (void)state;
    struct buffer text = {0};
    for (size_t i = 0; i < sizeof mistakes / sizeof *mistakes; i += SANITIZED ? 3 : 1) {
        const struct expected *m = &mistakes[i];
        const char *property = known_for(m->protocol, m->bug);
        uint64_t seed;
        struct explanation found;
        struct runner *r = violating_run(m->protocol, m->bug, property, &seed);
        if (!r) fail_msg("%s: no seed of %d violates %s", m->bug, SEEDS, property);
        const struct explanation *x = explain(r, property, &found);
        const struct trace *t = r->cluster->class->trace(r->cluster->runtime);
        assert_true(lines_of(x, &text) <= 10);
        print_message("    %s %s, seed %d\n%s\n", m->protocol, m->bug, (int)seed, buffer_text(&text));
        assert_true(x->against.number < x->event.number && x->event.number < t->count);
        assert_int_equal(trace_at(t, x->against.number)->kind, m->against);
        assert_int_equal(trace_at(t, x->event.number)->kind, m->event);
        assert_int_equal(x->quorums, m->quorums);
        prove(r, x);
        runner_free(r);
    }
    buffer_free(&text);
}

/* The decisive event comes before the violation, at a node that was involved, and the run differs without it. */
static void test_the_act_that_mattered_is_found(void **state) {
    (void)state;
    static const size_t some[] = {0, 1, 3, 4, 8, 12, 16, 17, 20};
    for (size_t i = 0; i < sizeof some / sizeof *some; i += SANITIZED ? 3 : 1) {
        const struct expected *m = &mistakes[some[i]];
        const char *property = known_for(m->protocol, m->bug);
        uint64_t seed;
        struct runner *r = violating_run(m->protocol, m->bug, property, &seed);
        assert_non_null(r);
        struct culprit *c = culprit_new(&r->spec, verdicts_find(&r->result.verdicts, property));
        assert_true(culprit_step(c, 0));
        const struct explain_point *act = &culprit_found(c)->point;
        assert_true(act->number < run_events_until(r, property));
        assert_true(act->node > 0 && act->node <= r->result.nodes && *act->says);
        print_message("    %s %s, seed %d: %s\n", m->protocol, m->bug, (int)seed, act->says);
        culprit_free(c);
        runner_free(r);
    }
}

static void test_a_sound_run_has_nothing_to_explain(void **state) {
    (void)state;
    struct error e = {0};
    struct runner *r = run_of("raft", "", 1, true);
    assert_int_equal(cluster_check(r->cluster, 10, 0, 0, &e), QRT_OK);
    assert_null(verdicts_first(cluster_verdicts(r->cluster)));
    assert_null(r->cluster->judged.unordered.property);
    runner_free(r);
}

/* An event that the trace no longer keeps is not made up. */
static void test_a_forgotten_event_is_none(void **state) {
    (void)state;
    struct trace t;
    struct explanation x;
    struct property p = {"election-safety", "at most one leader", VERDICT_VIOLATED, .event = 200, .text = "two"};
    trace_init(&t, 64);
    p.against = (struct counterpart){.kinds = UINT64_C(1) << QRT_KIND_ROLE, .node = 1, .term = 1};
    for (int i = 0; i <= 200; i++)
        trace_emit(&t, &(qrt_event){.node = i ? 2 : 1, .kind = QRT_KIND_ROLE, .detail = QRT_ROLE_LEADER, .term = 1});
    explain_violation(&t, &p, &x);
    assert_true(x.event.number == 200 && x.against.number == EXPLAIN_NONE);
    trace_free(&t);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        slow(cmocka_unit_test(test_every_mistake_has_its_pair)),
        slow(cmocka_unit_test(test_the_act_that_mattered_is_found)),
        cmocka_unit_test(test_a_sound_run_has_nothing_to_explain),
        cmocka_unit_test(test_a_forgotten_event_is_none),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
