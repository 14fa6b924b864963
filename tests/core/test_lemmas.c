/* Each lemma holds in a short correct trace, and is broken by one change to it. Campaigns reach every lemma, and report
 * a broken one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "check/lemmas/lemmas.h"
#include "protocol/shared/reads.h"
#include "record/trace/asides.h"
#include "tools/run/run.h"

#define LEASE_NS 1000

struct story { /* of three nodes; each event takes a nanosecond */
    struct lemmas *lemmas;
    struct trace_sink sink;
    int64_t now;
    uint64_t sends;
};

static void happens(struct story *s, qrt_event e) {
    e.time = ++s->now;
    if (s->sink.kinds >> e.kind & 1) s->sink.event(s->sink.context, &e, (uint64_t)s->now);
}
#define DOES(s, who, what, ...) happens(s, (qrt_event){.node = who, .kind = QRT_KIND_##what, __VA_ARGS__})

static bool two_of_three(const void *context, uint16_t group, bool elects, uint64_t nodes) {
    (void)context, (void)group, (void)elects;
    return __builtin_popcountll(nodes & 7) >= 2;
}

static void starts(struct story *s, uint16_t node, uint8_t how, uint8_t role) {
    DOES(s, node, START, .detail = how);
    DOES(s, node, ROLE, .detail = role);
}

static uint64_t sends(struct story *s, uint16_t from, uint16_t to, uint64_t term) {
    DOES(s, from, SEND, .peer = to, .term = term, .link = ++s->sends);
    return s->sends;
}

static void tells(struct story *s, uint16_t from, uint16_t to, uint64_t term) {
    uint64_t id = sends(s, from, to, term);
    DOES(s, to, RECEIVE, .peer = from, .link = id);
}

static void exchange(struct story *s, uint16_t from, uint16_t to, uint64_t term) {
    tells(s, from, to, term);
    tells(s, to, from, term);
}

static void votes(struct story *s, uint16_t node, uint16_t candidate, uint64_t term) {
    DOES(s, node, TERM, .term = term);
    if (node == candidate) DOES(s, node, ROLE, .detail = QRT_ROLE_CANDIDATE, .term = term);
    DOES(s, node, VOTE, .peer = candidate, .term = term);
}

static void appends(struct story *s, uint16_t node, uint64_t term, uint64_t index) {
    DOES(s, node, APPEND, .term = term, .index = index, .value = term * 16 + index);
}

/* Its log has `last` entries of term 1. */
static void leads(struct story *s, uint16_t node, uint64_t term, uint64_t last) {
    DOES(s, node, ROLE, .detail = QRT_ROLE_LEADER, .term = term, .index = last, .value = 16 + last);
}

static void elected(struct story *s, uint16_t node, uint16_t voter, uint64_t term, uint64_t last) {
    votes(s, node, node, term);
    votes(s, voter, node, term);
    leads(s, node, term, last);
}

static void replicates(struct story *s, uint16_t leader, uint16_t node, uint64_t term, uint64_t index) {
    appends(s, leader, term, index);
    appends(s, node, term, index);
    DOES(s, node, ACK, .peer = leader, .term = term, .index = index);
}

static void commits(struct story *s, uint16_t node, uint64_t term, uint64_t index) {
    DOES(s, node, COMMIT, .detail = 1, .term = term, .index = index);
}

/* n1 leads term 1, and has committed one entry together with n2. */
static void settles(struct story *s) {
    elected(s, 1, 2, 1, 0);
    replicates(s, 1, 2, 1, 1);
    commits(s, 1, 1, 1);
}

static void reads(struct story *s, uint16_t node, uint64_t applied, int64_t came) {
    happens(s, (qrt_event){.node = node, .kind = ASIDE_READ, .index = applied, .link = (uint64_t)came});
}

/* ---- logs ---- */

static void vote_is_lost_before_the_candidacy(struct story *s, bool wrong) {
    votes(s, 2, 1, 1);
    starts(s, 2, wrong ? QRT_START_WIPED : QRT_START_RECOVERED, QRT_ROLE_FOLLOWER);
    votes(s, 1, 1, 1);
    leads(s, 1, 1, 0);
}

static void leader_lacks_an_acknowledged_entry(struct story *s, bool wrong) {
    settles(s);
    replicates(s, 1, 2, 1, 2);
    elected(s, 3, 2, 2, wrong ? 1 : 2);
}

static void ack_follows_a_later_vote(struct story *s, bool wrong) {
    settles(s);
    if (wrong) votes(s, 2, 3, 2);
    replicates(s, 1, 2, 1, 2);
}

static void commit_counts_an_earlier_term(struct story *s, bool wrong) {
    elected(s, 1, 2, 1, 0);
    replicates(s, 1, 2, 1, 2);
    DOES(s, 1, ROLE, .detail = QRT_ROLE_FOLLOWER, .term = 1);
    elected(s, 1, 3, 2, 1);
    appends(s, 1, 2, 2);
    if (!wrong) replicates(s, 1, 3, 2, 2);
    commits(s, 1, 2, 2);
}

static void commit_is_of_an_older_entry(struct story *s, bool wrong) {
    settles(s);
    elected(s, 2, 3, 2, 1);
    replicates(s, 2, 3, 2, 2);
    s->now += LEASE_NS;
    commits(s, 2, 2, wrong ? 1 : 2);
}

static void commit_precedes_the_own_sync(struct story *s, bool wrong) {
    elected(s, 1, 2, 1, 0);
    replicates(s, 1, 2, 1, 1);
    DOES(s, 1, PERSIST, .link = 1);
    if (!wrong) DOES(s, 1, STORED, .link = 1);
    commits(s, 1, 1, 1);
}

static void follower_commits_first(struct story *s, bool wrong) {
    settles(s);
    replicates(s, 1, 2, 1, 2);
    DOES(s, 2, COMMIT, .term = 1, .index = wrong ? 2 : 1);
}

static void acknowledged_entry_is_truncated(struct story *s, bool wrong) {
    settles(s);
    replicates(s, 1, 2, 1, 2);
    if (!wrong) DOES(s, 2, TERM, .term = 2);
    DOES(s, 2, TRUNCATE, .index = 2);
}

static void changes_overlap(struct story *s, bool wrong) {
    settles(s);
    replicates(s, 1, 2, 1, 2);
    DOES(s, 1, MEMBERS, .index = 2, .link = 3);
    if (!wrong) commits(s, 1, 1, 2);
    DOES(s, 1, MEMBERS, .index = 3, .link = 7);
}

static void change_skips_the_joint_step(struct story *s, bool wrong) {
    settles(s);
    replicates(s, 1, 2, 1, 2);
    DOES(s, 1, MEMBERS, .index = 2, .link = 3);
    commits(s, 1, 1, 2);
    DOES(s, 1, MEMBERS, .index = 3, .link = 15, .value = wrong ? 0 : 3);
}

static void recovery_ends_with_old_entries(struct story *s, bool wrong) {
    settles(s);
    starts(s, 3, QRT_START_WIPED, QRT_ROLE_RECOVERING);
    replicates(s, 1, 2, 1, 2);
    commits(s, 1, 1, 2);
    appends(s, 3, 1, wrong ? 1 : 2);
    DOES(s, 3, ROLE, .detail = QRT_ROLE_FOLLOWER);
}

/* ---- reads and leases ---- */

static void read_misses_a_commit(struct story *s, bool wrong) {
    settles(s);
    int64_t before = s->now;
    replicates(s, 1, 2, 1, 2);
    commits(s, 1, 1, 2);
    int64_t after = ++s->now;
    exchange(s, 1, 2, 1);
    reads(s, 1, 1, wrong ? after : before);
}

/* The answer is sent after the read came, but its request was sent before. */
static void read_counts_an_old_round(struct story *s, bool wrong) {
    settles(s);
    s->now += LEASE_NS;
    tells(s, 1, 2, 1);
    int64_t came = ++s->now;
    if (!wrong) tells(s, 1, 2, 1);
    tells(s, 2, 1, 1);
    reads(s, 1, 1, came);
}

static void follower_asks_an_unconfirmed_leader(struct story *s, bool wrong) {
    settles(s);
    int64_t came = ++s->now;
    tells(s, 2, 1, 1);
    if (!wrong) exchange(s, 1, 3, 1);
    tells(s, 1, 2, 1);
    reads(s, 2, 1, came);
}

static void lease_has_ended(struct story *s, bool wrong) {
    settles(s);
    s->now += wrong ? LEASE_NS : LEASE_NS / 2;
    reads(s, 1, 1, s->now);
}

static void successor_commits_in_the_lease(struct story *s, bool wrong) {
    settles(s);
    elected(s, 2, 3, 2, 1);
    replicates(s, 2, 3, 2, 2);
    if (!wrong) DOES(s, 1, ROLE, .detail = QRT_ROLE_FOLLOWER, .term = 1);
    commits(s, 2, 2, 2);
}

/* ---- views and chains ---- */

static void grants(struct story *s, uint64_t view) {
    exchange(s, 1, 2, 1);
    DOES(s, 1, STATE, .detail = QRT_VIEW_GRANTED, .term = 1, .link = view);
}

static void view_has_a_stale_member(struct story *s, bool wrong) {
    elected(s, 1, 2, 1, 0);
    replicates(s, 1, 2, 1, 1);
    grants(s, wrong ? 7 : 3);
}

static void commit_skips_a_member_of_the_view(struct story *s, bool wrong) {
    elected(s, 1, 2, 1, 0);
    replicates(s, 1, 2, 1, 1);
    replicates(s, 1, 3, 1, 1);
    grants(s, 7);
    replicates(s, 1, 2, 1, 2);
    if (!wrong) grants(s, 3);
    commits(s, 1, 1, 2);
}

static void tail_commits_past_a_server(struct story *s, bool wrong) {
    appends(s, 1, 1, 1);
    if (!wrong) DOES(s, 2, CRASH, .detail = QRT_DISK_KEPT);
    appends(s, 3, 1, 1);
    DOES(s, 3, COMMIT, .detail = 3, .index = 1);
}

static void server_joins_too_early(struct story *s, bool wrong) {
    starts(s, 3, QRT_START_RECOVERED, QRT_ROLE_RECOVERING);
    for (uint16_t node = 1; node <= (uint16_t)(wrong ? 2 : 3); node++) appends(s, node, 1, 1);
    DOES(s, 2, COMMIT, .detail = 3, .index = 1);
    DOES(s, 3, ROLE, .detail = QRT_ROLE_FOLLOWER);
}

/* ---- Paxos ---- */

static void ballot(struct story *s, uint16_t node, uint8_t what, uint64_t number, uint64_t earlier) {
    DOES(s, node, BALLOT, .detail = what, .peer = 1, .term = number, .index = 1, .link = earlier, .value = 7);
}

static void value_is_not_adopted(struct story *s, bool wrong) {
    ballot(s, 2, QRT_BALLOT_ACCEPTED, 1, 0);
    ballot(s, 1, QRT_BALLOT_PROMISE, 2, 0);
    ballot(s, 2, QRT_BALLOT_PROMISE, 2, 1);
    exchange(s, 1, 2, 2);
    ballot(s, 1, QRT_BALLOT_ACCEPT, 2, wrong ? 0 : 1);
}

static void promise_has_not_arrived(struct story *s, bool wrong) {
    ballot(s, 1, QRT_BALLOT_PROMISE, 2, 0);
    tells(s, 1, 2, 2);
    ballot(s, 2, QRT_BALLOT_PROMISE, 2, 0);
    if (!wrong) tells(s, 2, 1, 2);
    ballot(s, 1, QRT_BALLOT_ACCEPT, 2, 0);
}

static void promise_is_broken(struct story *s, bool wrong) {
    ballot(s, 2, QRT_BALLOT_PROMISE, 2, 0);
    ballot(s, 2, QRT_BALLOT_ACCEPTED, wrong ? 1 : 2, 0);
}

#define CASE(tell, family, lemma) {#tell, tell, LEMMAS_##family, LEMMA_##lemma}
static const struct {
    const char *name;
    void (*tell)(struct story *s, bool wrong);
    enum lemmas_family family;
    enum lemma lemma;
} cases[] = {
    CASE(vote_is_lost_before_the_candidacy, QUORUMS, ELECTION),
    CASE(leader_lacks_an_acknowledged_entry, QUORUMS, ELECTION),
    CASE(ack_follows_a_later_vote, QUORUMS, ACK),
    CASE(commit_counts_an_earlier_term, QUORUMS, COMMIT),
    CASE(commit_is_of_an_older_entry, QUORUMS, COMMIT),
    CASE(commit_precedes_the_own_sync, QUORUMS, COMMIT),
    CASE(follower_commits_first, QUORUMS, LEARN),
    CASE(acknowledged_entry_is_truncated, QUORUMS, TRUNCATE),
    CASE(changes_overlap, QUORUMS, CHANGE),
    CASE(change_skips_the_joint_step, QUORUMS, CHANGE),
    CASE(recovery_ends_with_old_entries, QUORUMS, RECOVERY),
    CASE(read_misses_a_commit, QUORUMS, READ),
    CASE(read_counts_an_old_round, QUORUMS, LEASE),
    CASE(follower_asks_an_unconfirmed_leader, QUORUMS, LEASE),
    CASE(lease_has_ended, QUORUMS, LEASE),
    CASE(successor_commits_in_the_lease, QUORUMS, LEASE),
    CASE(view_has_a_stale_member, VIEWS, CHANGE),
    CASE(commit_skips_a_member_of_the_view, VIEWS, COMMIT),
    CASE(tail_commits_past_a_server, CHAIN, COMMIT),
    CASE(server_joins_too_early, CHAIN, RECOVERY),
    CASE(value_is_not_adopted, BALLOTS, PROPOSE),
    CASE(promise_has_not_arrived, BALLOTS, ELECTION),
    CASE(promise_is_broken, BALLOTS, ACK),
};

static void test_lemmas_break_at_their_step(void **unused) {
    (void)unused;
    for (size_t i = 0; i < 2 * sizeof cases / sizeof *cases; i++) {
        struct story s = {lemmas_new(cases[i / 2].family)};
        bool wrong = i % 2;
        s.sink = lemmas_sink(s.lemmas, (struct trace_sink){0});
        lemmas_configure(s.lemmas, (struct lemmas_config){two_of_three, .lease_ns = LEASE_NS});
        for (uint16_t node = 1; node <= 3; node++) starts(&s, node, QRT_START_FORMAT, QRT_ROLE_FOLLOWER);
        cases[i / 2].tell(&s, wrong);
        const struct lemmas_verdict *v = lemmas_verdict(s.lemmas);
        if (v->broken != wrong || (wrong && (v->lemma != cases[i / 2].lemma || v->time != s.now)))
            fail_msg("%s, wrong %d: %s", cases[i / 2].name, wrong, v->text);
        lemmas_free(s.lemmas);
    }
}

/* ---- campaigns ---- */

static struct runner *finished(struct run_spec *spec) {
    struct runner *r = runner_new(spec, false, &(struct error){0});
    assert_non_null(r);
    runner_step(r, 0);
    return r;
}

#define OF(lemma) (1u << LEMMA_##lemma)
#define OF_LOGS (OF(COMMIT) | OF(LEARN) | OF(READ))
#define OF_ELECTED (OF_LOGS | OF(ELECTION) | OF(ACK) | OF(TRUNCATE) | OF(CHANGE))

static void test_lemmas_are_reached(void **unused) {
    static const struct {
        const char *protocol;
        unsigned lemmas;
    } wanted[] = {{"raft", OF_ELECTED | OF(RECOVERY) | OF(LEASE)},
                  {"multi-paxos", OF_ELECTED | OF(RECOVERY)},
                  {"primary-backup", OF_ELECTED},
                  {"chain-replication", OF_LOGS | OF(RECOVERY)},
                  {"paxos", OF(ELECTION) | OF(PROPOSE) | OF(ACK)}};
    (void)unused;
    for (size_t i = 0; i < sizeof wanted / sizeof *wanted; i++) {
        struct draw_request request = {protocol_find(wanted[i].protocol), .bug = "", .changes = true};
        unsigned missing = wanted[i].lemmas;
        for (uint64_t seed = 1; missing; seed++) {
            struct run_spec spec;
            if (seed > 100) fail_msg("%s has not reached the lemmas %x", wanted[i].protocol, missing);
            spec_draw(&spec, &request, seed);
            struct runner *r = finished(&spec);
            const struct lemmas_verdict *v = lemmas_verdict(r->lemmas);
            assert_false(v->broken);
            for (unsigned k = 0; k < LEMMAS_COUNT; k++) missing &= ~((unsigned)(v->checked[k] > 0) << k);
            runner_free(r);
        }
    }
}

/* Without faults, no client can tell that this leader confirms no read. */
static void hasty_step(void *state, const struct event *e, struct outbox *out) {
    const struct protocol *raft = protocol_find("raft");
    struct protocol_status status;
    raft->status(state, &status);
    if (e->kind == EVENT_READ && status.role == QRT_ROLE_LEADER && !status.changing)
        reads_answer(out, e->as.read.token, status.applied, status.term);
    else
        raft->step(state, e, out);
}

static void test_lemmas_fail_a_seed_without_harm(void **unused) {
    static struct protocol hasty;
    static struct protocol_link link = {&hasty};
    struct run_spec spec;
    struct buffer file = {0};
    (void)unused;
    hasty = *protocol_find("raft");
    hasty.name = "hasty";
    hasty.step = hasty_step;
    protocol_add(&link);
    spec_draw(&spec, &(struct draw_request){&hasty, .bug = "", .plan = &(struct plan){}}, 1);
    spec_replace(&spec, "nodes", "3");
    spec_print(&spec, 0, json_pack("[s]", LEMMAS), &file);
    struct runner *r = finished(&spec);
    assert_int_equal(r->result.verdict, RUN_VIOLATED);
    assert_false(verdicts_violate(&r->result.verdicts, "linearizability"));
    assert_non_null(strstr(verdicts_find(&r->result.verdicts, LEMMAS)->text, "no quorum has confirmed the leader"));
    runner_free(r);

    hasty.step = protocol_find("raft")->step; /* the saved run shows the fix */
    assert_int_equal(spec_parse(&spec, bytes_of(file.data, file.size), &(struct error){0}), QRT_OK);
    r = finished(&spec);
    assert_int_equal(verdicts_find(&r->result.verdicts, LEMMAS)->verdict, VERDICT_OK);
    runner_free(r);
    buffer_free(&file);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_lemmas_break_at_their_step),
        cmocka_unit_test(test_lemmas_are_reached),
        cmocka_unit_test(test_lemmas_fail_a_seed_without_harm),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
