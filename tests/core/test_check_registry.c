/* Every property of the registry can be violated, and says when it cannot judge. Each row is a short trace whose last
 * event settles the verdict. A new property fails this test until it has a row. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/version_events.h"
#include "check/check.h"

struct row {
    const char *checker, *property;
    qrt_event events[10]; /* the first of kind 0 ends them */
    const char *text;     /* a part of what the property then says */
};

#define EVENT(what, by, ...) {.kind = QRT_KIND_##what, .node = by, __VA_ARGS__}
#define LEAD(by, t) EVENT(ROLE, by, .detail = QRT_ROLE_LEADER, .term = t)
#define APPEND(by, t, i, hash) EVENT(APPEND, by, .term = t, .index = i, .value = hash)
#define COMMIT(by, t, i, hash, how) EVENT(COMMIT, by, .term = t, .index = i, .value = hash, .detail = how)
#define APPLY(by, i, hash) EVENT(APPLY, by, .index = i, .value = hash)
#define START(by, t, i, hash) EVENT(START, by, .detail = QRT_START_RECOVERED, .term = t, .index = i, .value = hash)
#define DECIDE(by, i, hash) EVENT(DECIDE, by, .index = i, .value = hash)
#define ACCEPTED(by, i, hash) EVENT(BALLOT, by, .detail = QRT_BALLOT_ACCEPTED, .index = i, .value = hash)
#define BEGIN(count) EVENT(STATE, 1, .detail = QRT_TRANSACTION_BEGUN, .index = 1, .term = count)
#define VOTE(by, what) EVENT(VOTE, by, .detail = what, .index = 1)
#define END(by, outcome) EVENT(DECIDE, by, .detail = outcome, .index = 1)
#define VERSION(what, by, counter, id) \
    EVENT(VERSION, by, .detail = VERSION_##what, .index = 7, .link = 1, .term = counter, .value = id)
#define WRITE(counter, id) VERSION(WRITTEN, 1, counter, id), VERSION(HELD, 1, 0, id), VERSION(ACKNOWLEDGED, 1, 0, id)
#define CAST(by, hash) EVENT(BROADCAST, by, .value = hash)
#define GOT(by, hash) EVENT(DELIVER, by, .value = hash)
#define ENTER(by) EVENT(CRITICAL, by, .detail = QRT_CRITICAL_ENTER)
#define HAS(by, hash, seen) EVENT(REPLICA, by, .value = hash, .link = seen)
#define KEY(what, after, last) EVENT(WAIT, QRT_CLIENT + 1, .detail = QRT_WAIT_##what, .link = after, .index = last)
#define MISSED "no-missed-change"
#define LOCK(what, at, token, until) \
    EVENT(LOCK, QRT_CLIENT + 1, .detail = QRT_LOCK_##what, .time = at, .term = token, .link = until)
#define LOCKS "lock-exclusion"
#define RELIABLE "reliable-broadcast"
#define LOG "replicated-log"
#define PRIMARY "acknowledged-log"
#define ATOMIC "atomic-commit"

static const struct row violations[] = {
    {LOG, "election-safety", {LEAD(1, 1), LEAD(2, 1)}, "both led term 1"},
    {LOG, "leader-append-only", {LEAD(1, 1), APPEND(1, 1, 1, 10), EVENT(TRUNCATE, 1, .index = 1)}, "removed"},
    {LOG, "log-matching", {APPEND(1, 1, 1, 10), APPEND(2, 1, 1, 11)}, "differs"},
    {LOG, "leader-completeness", {APPEND(1, 1, 1, 10), COMMIT(1, 1, 1, 10, 0), LEAD(2, 2)}, "without the entry"},
    {LOG, "state-machine-safety", {APPLY(1, 1, 10), APPLY(2, 1, 11)}, "applied index 1"},
    {LOG,
     "committed-never-truncated",
     {APPEND(1, 1, 1, 10), COMMIT(1, 1, 1, 10, 0), EVENT(TRUNCATE, 1, .index = 1)},
     "truncated"},
    {LOG, "durability", {EVENT(VOTE, 1, .term = 1, .peer = 2), EVENT(VOTE, 1, .term = 1, .peer = 3)}, "in term 1"},
    {LOG, "durability", {EVENT(VOTE, 1, .peer = 2), EVENT(VOTE, 1, .peer = 3)}, "in term 0"},
    {LOG, "commit-in-log", {APPEND(1, 1, 1, 10), COMMIT(1, 1, 2, 20, 0)}, "its log ends"},
    {LOG, "commit-in-log", {COMMIT(1, 1, 1, 10, 0), APPEND(2, 1, 1, 10)}, "before any node had appended"},
    {LOG, "commit-quorum", {APPEND(1, 1, 1, 10), COMMIT(1, 1, 1, 10, 1)}, "only 1 of 3"},
    {LOG, "monotonic", {EVENT(TERM, 1, .term = 2), EVENT(TERM, 1, .term = 1)}, "went back"},
    {ATOMIC, "atomicity", {END(1, 1), END(2, 2)}, "which n1 had committed"},
    {ATOMIC, "atomicity", {END(3, 0), END(1, 1), END(2, 2)}, "which n1 had committed"}, /* it was unknown */
    {ATOMIC, "decision-stable", {END(1, 1), END(1, 2)}, "which it had committed"},
    {ATOMIC, "commit-validity", {BEGIN(2), VOTE(1, QRT_VOTE_YES), END(1, 1)}, "only 1 of 2"},
    {ATOMIC, "commit-validity", {END(1, 1), VOTE(2, QRT_VOTE_NO)}, "n2 votes no"},
    {ATOMIC, "non-triviality", {BEGIN(1), VOTE(1, QRT_VOTE_YES), END(2, 2)}, "n2 aborted"},
    {ATOMIC, "non-triviality", {BEGIN(1), END(2, 2), VOTE(1, QRT_VOTE_YES)}, "n2 aborted"},
    {"consensus", "agreement", {DECIDE(1, 20260101, 10), DECIDE(2, 20260101, 11)}, "instance 20260101"},
    {"consensus", "validity", {DECIDE(1, UINT64_MAX, 10)}, "not proposed"},
    {"consensus", "integrity", {DECIDE(1, 0, 10), DECIDE(1, 0, 10)}, "twice"},
    {"consensus", "ballot-quorum", {ACCEPTED(1, 0, 10), DECIDE(1, 0, 10)}, "no quorum"},
    {"consensus", "ballot-quorum", {DECIDE(1, 1, 10), ACCEPTED(1, 1, 10)}, "before any acceptor"},
    {PRIMARY, "one-primary-an-epoch", {LEAD(1, 1), LEAD(2, 1)}, "epoch 1"},
    {PRIMARY,
     "no-acknowledged-write-lost",
     {APPEND(1, 1, 1, 10), COMMIT(1, 1, 1, 10, 1), APPEND(2, 2, 1, 11), COMMIT(2, 2, 1, 11, 1)},
     "is without it"},
    {PRIMARY, "backups-prefix", {APPLY(2, 1, 10)}, "no primary acknowledged"},
    {PRIMARY,
     "backups-prefix",
     {START(1, 1, 1, 10), COMMIT(1, 1, 1, 10, 1), APPLY(2, 1, 11)},
     "no primary acknowledged"},
    {PRIMARY,
     "lost-window",
     {APPEND(1, 1, 1, 10), COMMIT(1, 1, 1, 10, 2), APPEND(2, 2, 1, 11), COMMIT(2, 2, 1, 11, 2)},
     "1 answered entry was lost"},
    {"election", "one-leader-an-epoch", {LEAD(1, 1), LEAD(2, 1)}, "epoch 1"},
    {"leaders", "one-leader-at-a-time", {LEAD(1, UINT64_MAX), LEAD(2, 1)}, "n1 still leads"},
    {"versioned", "no-lost-write", {WRITE(1, 1), VERSION(DROPPED, 1, 0, 1)}, "no node has it"},
    {"versioned", "unique-dots", {WRITE(1, 1), VERSION(WRITTEN, 1, 1, 2)}, "the number 1"},
    {"versioned", "no-resurrection", {WRITE(1, 1), VERSION(COLLECTED, 1, 2, 0), VERSION(HELD, 2, 0, 1)}, "deleted"},
    {"versioned", "monotonic-reads", {WRITE(1, 1), VERSION(READ, 2, 0, 0), VERSION(CARRIED, 2, 1, 0)}, "has seen it"},
    {RELIABLE, "no-creation", {CAST(1, 7), GOT(2, 8)}, "no node has broadcast"},
    {RELIABLE, "no-duplication", {CAST(1, 7), GOT(2, 7), GOT(2, 7)}, "n2 delivers message 1 of n1 a second time"},
    {RELIABLE, "broadcast-validity", {CAST(1, 7)}, "n1 has not delivered its own message 1"},
    {RELIABLE, "broadcast-agreement", {CAST(1, 7), EVENT(CRASH, 1, .detail = 0), GOT(2, 7)}, "but n3 has not"},
    {"fifo-order", "fifo-order", {CAST(1, 7), CAST(1, 8), GOT(2, 8)}, "has not delivered message 1 of n1"},
    {"causal-order", "causal-order", {CAST(1, 7), GOT(2, 7), CAST(2, 8), GOT(3, 8)}, "which n2 had delivered"},
    {"total-order", "total-order", {GOT(1, 7), GOT(2, 8), GOT(1, 8), GOT(2, 7)}, "opposite order"},
    {"mutual-exclusion", "mutual-exclusion", {ENTER(1), EVENT(PAUSE, 1, .detail = 0), ENTER(2)}, "while n1 is in it"},
    {MISSED, MISSED, {KEY(UNCHANGED, 3, 9), KEY(WRITTEN, 2, 5), KEY(WRITTEN, 8, 10), KEY(WRITTEN, 3, 9)}, "at index 9"},
    {MISSED, MISSED, {KEY(WRITTEN, 3, 8), KEY(UNCHANGED, 6, 9), KEY(UNCHANGED, 2, 5), KEY(UNCHANGED, 5, 6)}, "up to 9"},
    {LOCKS,
     LOCKS,
     {LOCK(GRANTED, 1, 1, 5), LOCK(GRANTED, 5, 2, 9), LOCK(RENEWED, 6, 2, 11), LOCK(GRANTED, 10, 3, 15)},
     "while c1 holds"},
    {LOCKS,
     LOCKS,
     {LOCK(GRANTED, 1, 1, 9), LOCK(RELEASED, 2, 1, 0), LOCK(GRANTED, 3, 2, 9), LOCK(RENEWED, 4, 1, 10)},
     "although c1"},
    {LOCKS, LOCKS, {LOCK(GRANTED, 5, 2, 9), LOCK(GRANTED, 6, 1, 4), LOCK(GRANTED, 10, 2, 15)}, "given out before"},
    {LOCKS,
     "lock-fencing",
     {LOCK(GRANTED, 1, 1, 5), LOCK(GRANTED, 6, 2, 9), LOCK(WROTE, 7, 1, 4), LOCK(WROTE, 8, 1, 7)},
     "a higher token"},
    {"convergence", "strong-convergence", {HAS(1, 7, 5), HAS(1, 8, 6), HAS(2, 8, 5)}, "the same updates as n1"},
    {"convergence",
     "convergence",
     {HAS(1, 7, 0), HAS(2, 7, 0), HAS(3, 7, 0), HAS(3, 8, 0)},
     "n1 and n3 have different"},
};

/* A START with an entry that no event has appended gives a node a log whose history is not known. */
#define COMMITTED(how) APPEND(1, 1, 1, 10), EVENT(ACK, 2, .index = 1), COMMIT(1, 1, 1, 10, how)
static const struct row unknowns[] = {
    {LOG, "leader-completeness", {COMMITTED(1), START(3, 1, 2, 21), LEAD(3, 2)}, "the log of n3"},
    {LOG,
     "committed-never-truncated",
     {COMMITTED(1), START(3, 1, 2, 21), EVENT(TRUNCATE, 3, .index = 1)},
     "n3 truncated"},
    {LOG,
     "durability",
     {APPEND(1, 1, 1, 10), EVENT(ACK, 1, .term = 1, .index = 1), START(1, 1, 2, 21)},
     "n1 restarted"},
    {LOG, "durability", {EVENT(VOTE, 1, .term = 2, .peer = 2), EVENT(VOTE, 1, .term = 1, .peer = 3)}, "after term 2"},
    {LOG, "log-matching", {APPEND(1, 1, UINT64_MAX, 10)}, "memory"},
    {ATOMIC, "atomicity", {END(1, 0)}, "outcome=1"},
    {ATOMIC " consensus", "atomicity", {END(1, 0), END(1, 3)}, "the outcome 3"},
    {ATOMIC, "atomicity", {END(9, 1)}, "not a member"},
    {ATOMIC, "commit-validity", {VOTE(1, 0)}, "the detail 0"},
    {ATOMIC " " LOG, "commit-validity", {VOTE(1, 0), VOTE(1, 4)}, "the detail 4"},
    {ATOMIC, "commit-validity", {VOTE(1, QRT_VOTE_YES), END(1, 1)}, "participants are not known"},
    {ATOMIC, "commit-validity", {END(1, 1), VOTE(1, QRT_VOTE_YES)}, "participants are not known"},
    {ATOMIC, "non-triviality", {VOTE(1, QRT_VOTE_YES), END(1, 2)}, "participants are not known"},
    {PRIMARY, "no-acknowledged-write-lost", {COMMITTED(1), START(3, 1, 2, 21), COMMIT(3, 2, 2, 21, 1)}, "at index 1"},
    {PRIMARY, "backups-prefix", {START(1, 1, 2, 20), COMMIT(1, 1, 2, 20, 1), APPLY(2, 1, 10)}, "n2 applied index 1"},
    {"versioned", "no-lost-write", {VERSION(WRITTEN, 129, 1, 1)}, "n129"},
    {RELIABLE, "no-duplication", {CAST(1, 7), CAST(2, 7)}, "make each message different"},
    {"fifo-order", "fifo-order", {GOT(1, 7)}, "was not noted"},
    {"total-order", "total-order", {GOT(4, 7)}, "not a member"},
    {LOCKS, "lock-fencing", {LOCK(WROTE, 7, 1, 4)}, "the token 1"},
    {"convergence", "strong-convergence", {HAS(4, 7, 1)}, "not a member"},
};

static struct checkers *checkers_of(const char *judged_by) {
    static const uint16_t members[] = {1, 2, 3};
    return checkers_new(&(struct check_config){members, 3, .fixed_members = true, .judged_by = judged_by});
}

/* The row's property after all its events, or after all except the last. */
static struct property judge(const struct row *row, bool last) {
    struct checkers *c = checkers_of(row->checker);
    struct trace_sink sink = checkers_sink(c);
    struct property found = {0};
    size_t count;
    for (const qrt_event *e = row->events; e[!last].kind; e++)
        sink.event(sink.context, e, (uint64_t)(e - row->events) + 1);
    checkers_end(c, DEBTS_DUE, 0);
    for (const struct property *p = checkers_properties(c, &count); count--; p++)
        if (!strcmp(p->name, row->property)) found = *p;
    checkers_free(c);
    assert_non_null(found.name);
    return found;
}

static void expect(const struct row *row, struct property p, enum verdict verdict) {
    if (p.verdict != verdict || !strstr(p.text, row->text))
        fail_msg("%s: expected '%s', but the verdict is %d: %s", p.name, row->text, p.verdict, p.text);
}

static void test_every_property_has_a_violation(void **unused) {
    (void)unused;
    struct buffer names = {0};
    for (size_t i = 0; checkers_name(i); i++) buffer_printf(&names, "%s%s", i ? " " : "", checkers_name(i));
    struct checkers *all = checkers_of(buffer_text(&names));
    size_t count;
    for (const struct property *p = checkers_properties(all, &count); count--; p++) {
        bool listed = false;
        for (size_t i = 0; i < sizeof violations / sizeof *violations; i++)
            listed |= !strcmp(violations[i].property, p->name);
        if (!listed) fail_msg("add a trace that violates %s", p->name);
        assert_non_null(p->evidence.unit);
        assert_int_equal(p->evidence.judged, 0);
    }
    checkers_free(all);
    buffer_free(&names);
}

/* A property that only measures reports the same loss, and stays ok. */
static void test_the_last_event_violates_the_property(void **unused) {
    (void)unused;
    for (const struct row *row = violations; row < violations + sizeof violations / sizeof *violations; row++) {
        struct property p = judge(row, true);
        assert_int_not_equal(judge(row, false).verdict, VERDICT_VIOLATED);
        expect(row, p, p.measured ? VERDICT_OK : VERDICT_VIOLATED);
        assert_true(p.evidence.judged > 0);
    }
}

static void test_an_event_that_cannot_be_judged_is_unknown(void **unused) {
    (void)unused;
    for (const struct row *row = unknowns; row < unknowns + sizeof unknowns / sizeof *unknowns; row++) {
        assert_int_equal(judge(row, false).verdict, VERDICT_OK);
        expect(row, judge(row, true), VERDICT_UNKNOWN);
    }
}

/* Later events can supply what was missing: a hash that covers earlier entries, or the votes of all members. */
static void test_later_events_can_settle_a_property(void **unused) {
    (void)unused;
    static const struct row rows[] = {
        {PRIMARY, "backups-prefix", {START(1, 1, 2, 20), COMMIT(1, 1, 2, 20, 1), APPLY(2, 1, 10), APPLY(2, 2, 20)}, ""},
        {ATOMIC,
         "commit-validity",
         {VOTE(1, QRT_VOTE_YES), VOTE(2, QRT_VOTE_YES), VOTE(3, QRT_VOTE_YES), END(1, 1)},
         ""},
    };
    for (size_t i = 0; i < 2; i++) expect(&rows[i], judge(&rows[i], true), VERDICT_OK);
}

static void test_evidence_in_words(void **unused) {
    (void)unused;
    assert_string_equal(evidence_words((struct evidence){412, "decision(s)", 1, "instance(s)"}).text,
                        "412 decisions in 1 instance");
    assert_string_equal(evidence_words((struct evidence){1, "vote(s) or restart(s)"}).text, "1 vote or restart");
    assert_string_equal(evidence_words((struct evidence){0, "decision(s)", 0, "instance(s)"}).text, "no decisions");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_property_has_a_violation),
        cmocka_unit_test(test_the_last_event_violates_the_property),
        cmocka_unit_test(test_an_event_that_cannot_be_judged_is_unknown),
        cmocka_unit_test(test_later_events_can_settle_a_property),
        cmocka_unit_test(test_evidence_in_words),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
