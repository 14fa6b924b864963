/* The checkers of consensus and of atomic commit against brute-force oracles, on seeded random traces. Each oracle is
 * the definition of its property, written as loops over all events. It keeps no state, and shares no code with the
 * checkers. QUORATE_ORACLE_CASES sets the number of traces. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/random.h"
#include "check/check.h"
#include "support/oracle.h"

enum { NODES = 3, EVENTS_MAX = 64, PROPERTIES = 4, COMMIT = 1, ABORT = 2 };

struct run {
    qrt_event events[EVENTS_MAX];
    size_t count;
    uint64_t random;
};

#define EACH(e, from, to) for (const qrt_event *e = (from); e < (to); e++)

static uint64_t below(struct run *r, uint64_t count) {
    return random_mix(r->random++) % count;
}

static uint16_t any_node(struct run *r) {
    return (uint16_t)(1 + below(r, NODES));
}

static void add(struct run *r, uint8_t kind, uint16_t node, uint8_t detail, uint64_t index, uint64_t term,
                uint64_t value) {
    assert_true(r->count < EVENTS_MAX);
    r->events[r->count++] =
        (qrt_event){.kind = kind, .node = node, .detail = detail, .index = index, .term = term, .value = value};
}

/* Two different numbers of instances or transactions; some are at the limits of a table. */
static void draw_numbers(struct run *r, uint64_t numbers[2]) {
    static const uint64_t all[] = {0, 1, 2, (1 << 24) - 1, 1 << 24, 20260101, UINT64_C(1) << 32, UINT64_MAX};
    size_t count = sizeof all / sizeof *all, first = below(r, count);
    numbers[0] = all[first];
    numbers[1] = all[(first + 1 + below(r, count - 1)) % count];
}

/* Changes a correct run in up to three places. Events before `fixed` stay. */
static void mutate(struct run *r, size_t fixed, void (*change)(struct run *r, qrt_event *e)) {
    for (uint64_t left = below(r, 4); left && r->count > fixed; left--) {
        qrt_event *a = &r->events[fixed + below(r, r->count - fixed)], was = *a;
        qrt_event *b = &r->events[fixed + below(r, r->count - fixed)];
        switch (below(r, 4)) {
        case 0: memmove(a, a + 1, (size_t)(r->events + --r->count - a) * sizeof *a); break;
        case 1: *a = *b, *b = was; break;
        case 2: add(r, a->kind, a->node, a->detail, a->index, a->term, a->value); break;
        default: change(r, a); break;
        }
    }
}

/* ---- consensus (Lynch 1996, section 6.1; Lamport 2001, section 2) ---- */

static bool is_decision(const qrt_event *e) {
    return e->kind == QRT_KIND_DECIDE;
}

/* Two decisions of an instance differ. */
static bool disagree(const qrt_event *begin, const qrt_event *end) {
    EACH(a, begin, end) {
        EACH(b, begin, a) {
            if (is_decision(a) && is_decision(b) && a->index == b->index && a->value != b->value) return true;
        }
    }
    return false;
}

/* A decided value had not been proposed. */
static bool invent(const qrt_event *begin, const qrt_event *end) {
    EACH(d, begin, end) {
        bool proposed = false;
        EACH(p, begin, d) proposed |= p->kind == QRT_KIND_PROPOSE && p->value == d->value;
        if (is_decision(d) && !proposed) return true;
    }
    return false;
}

/* A node decides an instance again: differently, or without a restart in between. */
static bool decide_twice(const qrt_event *begin, const qrt_event *end) {
    EACH(second, begin, end) EACH(first, begin, second) {
        if (!is_decision(first) || !is_decision(second) || first->node != second->node) continue;
        bool restarted = false;
        EACH(e, first, second) restarted |= e->kind == QRT_KIND_START && e->node == first->node;
        if (first->index == second->index && (first->value != second->value || !restarted)) return true;
    }
    return false;
}

static bool same_ballot(const qrt_event *ballot, const qrt_event *e) {
    return ballot->kind == QRT_KIND_BALLOT && ballot->index == e->index && ballot->term == e->term;
}

/* A ballot has two values; or the run has ballots, and no majority had accepted a decided value in its ballot. */
static bool lack_quorum(const qrt_event *begin, const qrt_event *end) {
    bool ballots = false;
    EACH(a, begin, end) {
        ballots |= a->kind == QRT_KIND_BALLOT;
        EACH(b, begin, a) if (a->kind == QRT_KIND_BALLOT && same_ballot(b, a) && a->value != b->value) return true;
    }
    EACH(d, begin, end) {
        unsigned acceptors = 0;
        EACH(e, begin, d) {
            if (same_ballot(e, d) && e->detail == QRT_BALLOT_ACCEPTED && e->value == d->value)
                acceptors |= 1u << e->node;
        }
        if (ballots && is_decision(d) && 2 * __builtin_popcount(acceptors) <= NODES) return true;
    }
    return false;
}

static void change_consensus(struct run *r, qrt_event *e) {
    switch (below(r, 4)) {
    case 0: e->node = any_node(r); break;
    case 1: e->term = below(r, 2); break;
    default: e->value = below(r, 3); break;
    }
}

static void draw_consensus(struct run *r) {
    uint64_t instances[2];
    bool ballots = below(r, 4);
    draw_numbers(r, instances);
    for (uint64_t value = 0; value < 2; value++) add(r, QRT_KIND_PROPOSE, any_node(r), 0, 0, 0, value);
    for (uint64_t i = below(r, 2); i < 2; i++) {
        uint64_t value = below(r, 2), ballot = below(r, 2), absent = below(r, NODES + 1);
        if (ballots) add(r, QRT_KIND_BALLOT, any_node(r), QRT_BALLOT_ACCEPT, instances[i], ballot, value);
        for (uint16_t node = 1; ballots && node <= NODES; node++)
            if (node != absent) add(r, QRT_KIND_BALLOT, node, QRT_BALLOT_ACCEPTED, instances[i], ballot, value);
        for (uint16_t node = 1; node <= NODES; node++)
            for (uint64_t lives = below(r, 3); lives; lives--) {
                add(r, QRT_KIND_DECIDE, node, 0, instances[i], ballot, value);
                /* Not "recovered": moved to the front, that would say that the trace continues an earlier one. */
                if (lives > 1) add(r, QRT_KIND_START, node, QRT_START_DAMAGED, instances[i], 0, 0);
            }
    }
    mutate(r, 0, change_consensus);
}

/* ---- atomic commit (Bernstein, Hadzilacos and Goodman 1987, section 7.3) ----
 *
 * The participants of a transaction are the nodes from 1 to the number that its beginning gives. */

static bool is_beginning(const qrt_event *e) {
    return e->kind == QRT_KIND_STATE && e->detail == QRT_TRANSACTION_BEGUN;
}

static bool decides(const qrt_event *e, const qrt_event *transaction, uint8_t outcome) {
    return is_decision(e) && e->index == transaction->index && e->detail == outcome;
}

/* Every participant has agreed before `end`, and no node has voted no. */
static bool all_agreed(const qrt_event *beginning, const qrt_event *end) {
    unsigned agreed = 0;
    EACH(e, beginning, end) {
        if (e->kind != QRT_KIND_VOTE || e->index != beginning->index) continue;
        if (e->detail == QRT_VOTE_NO) return false;
        agreed |= 1u << (e->node - 1);
    }
    return agreed == (1u << beginning->term) - 1;
}

/* AC1: a transaction is committed and aborted. */
static bool split(const qrt_event *begin, const qrt_event *end) {
    EACH(a, begin, end) {
        EACH(b, begin, end) {
            if (decides(a, b, COMMIT) && decides(b, a, ABORT)) return true;
        }
    }
    return false;
}

/* AC2: one node does both. */
static bool reverse(const qrt_event *begin, const qrt_event *end) {
    EACH(a, begin, end) {
        EACH(b, begin, end) {
            if (decides(a, b, COMMIT) && decides(b, a, ABORT) && a->node == b->node) return true;
        }
    }
    return false;
}

/* AC3: a commit before all have agreed. */
static bool commit_early(const qrt_event *begin, const qrt_event *end) {
    EACH(t, begin, end) {
        EACH(d, t, end) {
            if (is_beginning(t) && decides(d, t, COMMIT) && !all_agreed(t, d)) return true;
        }
    }
    return false;
}

/* AC4: at some moment all have agreed and nothing has failed since the beginning, but the transaction is aborted. */
static bool abort_needlessly(const qrt_event *begin, const qrt_event *end) {
    EACH(t, begin, end) EACH(now, t, end) {
        bool aborted = false, failed = false;
        EACH(e, t, now + 1) {
            aborted |= decides(e, t, ABORT);
            failed |= e->kind == QRT_KIND_CRASH || e->kind == QRT_KIND_DROP || e->kind == QRT_KIND_TIMER;
        }
        if (is_beginning(t) && aborted && !failed && all_agreed(t, now + 1)) return true;
    }
    return false;
}

static void change_commit(struct run *r, qrt_event *e) {
    if (is_decision(e)) e->detail = e->detail == COMMIT ? ABORT : COMMIT;
    if (e->kind == QRT_KIND_VOTE) e->detail = (uint8_t)(QRT_VOTE_YES + below(r, 3));
}

static void draw_commit(struct run *r) {
    static const uint8_t failures[] = {QRT_KIND_CRASH, QRT_KIND_DROP, QRT_KIND_TIMER};
    uint64_t ids[2], sizes[2], count = 1 + below(r, 2);
    draw_numbers(r, ids);
    for (uint64_t i = 0; i < count; i++) {
        sizes[i] = any_node(r);
        add(r, QRT_KIND_STATE, any_node(r), QRT_TRANSACTION_BEGUN, ids[i], sizes[i], 0);
    }
    for (uint64_t i = 0; i < count; i++) {
        bool fails = !below(r, 4), refused = false;
        for (uint16_t node = 1; node <= sizes[i]; node++) {
            uint8_t vote = !below(r, 6) ? QRT_VOTE_NO : below(r, 4) ? QRT_VOTE_YES : QRT_VOTE_READ_ONLY;
            refused |= vote == QRT_VOTE_NO;
            add(r, QRT_KIND_VOTE, node, vote, ids[i], 0, 0);
        }
        if (fails) add(r, failures[below(r, 3)], any_node(r), 0, 0, 0, 0);
        uint8_t outcome = refused || (fails && below(r, 2)) ? ABORT : COMMIT;
        for (uint64_t left = 1 + below(r, 4); left; left--) add(r, QRT_KIND_DECIDE, any_node(r), outcome, ids[i], 0, 0);
    }
    mutate(r, count, change_commit);
}

/* ---- the comparison ---- */

struct oracle {
    const char *property;
    bool (*violated)(const qrt_event *begin, const qrt_event *end);
};

static void print_run(const struct run *r) {
    EACH(e, r->events, r->events + r->count) {
        printf("kind %u node %u detail %u index %llu term %llu value %llu\n", e->kind, e->node, e->detail,
               (unsigned long long)e->index, (unsigned long long)e->term, (unsigned long long)e->value);
    }
}

/* The first property of both checkers counts decisions, and their instances or transactions. */
static void expect_evidence(const struct run *r, struct evidence evidence) {
    uint64_t decisions = 0, numbers = 0;
    EACH(d, r->events, r->events + r->count) {
        bool first = is_decision(d);
        EACH(e, r->events, d) first &= !(is_decision(e) && e->index == d->index);
        decisions += is_decision(d);
        numbers += first;
    }
    assert_int_equal(evidence.judged, decisions);
    assert_int_equal(evidence.among, numbers);
}

static void compare(const char *checker, void (*draw)(struct run *r), const struct oracle oracles[PROPERTIES]) {
    static const uint16_t members[NODES] = {1, 2, 3};
    uint64_t cases = oracle_cases(1000), violated = 0, each[PROPERTIES] = {0};
    for (uint64_t seed = 1; seed <= cases; seed++) {
        struct run r = {.random = seed << 20};
        struct checkers *c =
            checkers_new(&(struct check_config){members, NODES, .fixed_members = true, .judged_by = checker});
        struct trace_sink sink = checkers_sink(c);
        size_t count;
        draw(&r);
        for (size_t i = 0; i < r.count; i++) sink.event(sink.context, &r.events[i], i);
        const struct property *p = checkers_properties(c, &count);
        assert_int_equal(count, PROPERTIES);
        for (size_t i = 0; i < PROPERTIES; i++) {
            bool wrong = oracles[i].violated(r.events, r.events + r.count);
            assert_string_equal(p[i].name, oracles[i].property);
            each[i] += wrong;
            if (p[i].verdict == (wrong ? VERDICT_VIOLATED : VERDICT_OK)) continue;
            print_run(&r);
            fail_msg("seed %llu: by its definition %s is %s; the checker says '%s'", (unsigned long long)seed,
                     p[i].name, wrong ? "violated" : "ok", p[i].text);
        }
        expect_evidence(&r, p->evidence);
        violated += checkers_violated(c);
        checkers_free(c);
    }
    oracle_tally(checker, violated, cases);
    for (size_t i = 0; i < PROPERTIES; i++) assert_true(each[i] >= cases / 50);
}

static void test_consensus_agrees_with_its_definition(void **unused) {
    (void)unused;
    static const struct oracle oracles[] = {
        {"agreement", disagree}, {"validity", invent}, {"integrity", decide_twice}, {"ballot-quorum", lack_quorum}};
    compare("consensus", draw_consensus, oracles);
}

static void test_atomic_commit_agrees_with_its_definition(void **unused) {
    (void)unused;
    static const struct oracle oracles[] = {{"atomicity", split},
                                            {"decision-stable", reverse},
                                            {"commit-validity", commit_early},
                                            {"non-triviality", abort_needlessly}};
    compare("atomic-commit", draw_commit, oracles);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_consensus_agrees_with_its_definition),
        cmocka_unit_test(test_atomic_commit_agrees_with_its_definition),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
