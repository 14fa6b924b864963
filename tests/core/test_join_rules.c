/* How nodes started by hand join their cluster (deploy/join_rules.h). First the rules one by one. Then clusters whose
 * folders are reformatted, lost, copied and restored, between starts and kills in any order. A promise is a number that
 * a member has sent to another. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/random.h"
#include "deploy/join_rules.h"
#include "support/slow.h"

/* ---- one rule at a time ------------------------------------------------------------------ */

static struct quorum_rule rule;
static struct join_facts j;

/* Node 1 of n; its folder was formatted with the number 11, the others' with 12, 13, ... */
static void begin(uint16_t members) {
    rule = quorum_rule_or_majority(NULL, members);
    memset(&j, 0, sizeof j);
    j.self = 1;
    j.members = members;
    j.quorum = &rule;
    j.own.number = 11;
}

static void found(struct standing *s, bool begun) {
    for (uint16_t i = 1; i <= j.members; i++) s->founders[i] = 10u + i;
    s->founded = true;
    s->begun = begun;
}

static struct join_answer *hears(uint16_t peer) {
    struct join_answer *a = &j.answers[peer];
    j.state[peer] = JOIN_HEARD;
    a->standing.number = 10u + peer;
    return a;
}

static void expect(bool patient, enum join_step step, enum join_why why, uint16_t who) {
    struct join_verdict v = join_judge(&j, patient);
    char text[256];
    join_text(v, text, sizeof text);
    if (v.step != step || v.why != why || v.who != who)
        fail_msg("step %d, why %d, who %u: %s", (int)v.step, (int)v.why, v.who, text);
}

/* A new cluster must hear from every member once, and then every member must confirm that it knows them all. */
static void test_join_rules_new_cluster_meets_first(void **state) {
    (void)state;
    begin(3);
    expect(true, JOIN_WAITS, JOIN_ASKS, 2);
    expect(false, JOIN_WAITS, JOIN_UNMET, 2);
    hears(2);
    j.state[3] = JOIN_ABSENT;
    expect(true, JOIN_WAITS, JOIN_UNMET, 3);
    hears(3);
    expect(true, JOIN_CONFIRMS, JOIN_FINE, 0);
    join_founders(&j, &j.own);
    assert_true(j.own.founded && j.own.founders[1] == 11 && j.own.founders[3] == 13);
    expect(true, JOIN_WAITS, JOIN_ASKS, 3);
    found(&hears(2)->standing, false);
    expect(true, JOIN_WAITS, JOIN_ASKS, 3);
    found(&hears(3)->standing, false);
    expect(true, JOIN_NEW, JOIN_FINE, 0);
    begin(1);
    expect(true, JOIN_CONFIRMS, JOIN_FINE, 0);
}

/* A founder that was absent when the others began starts when it hears of that. A folder that was formatted later has
 * lost data. */
static void test_join_rules_founders_are_known_by_their_number(void **state) {
    (void)state;
    begin(3);
    found(&hears(2)->standing, true);
    expect(true, JOIN_WAITS, JOIN_ASKS, 3);
    expect(false, JOIN_NEW, JOIN_FINE, 0);
    j.own.number = 99;
    expect(false, JOIN_STALE, JOIN_STRANGER, 2);
    j.answers[2].incarnation = 1 << 16; /* of the folder that was lost */
    expect(false, JOIN_STALE, JOIN_STRANGER, 2);
    join_founders(&j, &j.own);
    assert_true(j.own.founded && j.own.founders[1] == 11);
    /* Members that lived under a version without numbers know of no founders. */
    begin(3);
    hears(2)->standing.begun = true;
    expect(false, JOIN_STALE, JOIN_STRANGER, 2);
}

/* Two nodes have confirmed, and then one is reformatted: others may already have begun with its old folder. */
static void test_join_rules_confirmed_once(void **state) {
    (void)state;
    begin(3);
    found(&j.own, false);
    found(&hears(2)->standing, false);
    hears(3)->standing.number = 77;
    expect(true, JOIN_WAITS, JOIN_REFORMATTED, 3);
    begin(3);
    j.own.number = 77;
    found(&hears(2)->standing, false);
    hears(3);
    expect(true, JOIN_WAITS, JOIN_REFORMATTED, 1);
}

/* A restarted member waits for a quorum, and for every peer that may still answer. It believes peers that know more
 * than its folder. */
static void test_join_rules_restart_asks(void **state) {
    (void)state;
    begin(3);
    found(&j.own, true);
    j.own.incarnation = 5 << 16;
    j.state[2] = j.state[3] = JOIN_ABSENT;
    expect(true, JOIN_WAITS, JOIN_FEW, 2);
    j.state[2] = JOIN_UNHEARD;
    expect(false, JOIN_WAITS, JOIN_FEW, 3);
    hears(2)->incarnation = 5 << 16;
    expect(true, JOIN_SOUND, JOIN_FINE, 0);
    j.state[3] = JOIN_UNHEARD;
    expect(true, JOIN_WAITS, JOIN_ASKS, 3);
    expect(false, JOIN_SOUND, JOIN_FINE, 0);
    j.answers[2].misses = true;
    expect(false, JOIN_STALE, JOIN_LESS, 2);
    hears(3)->incarnation = (5 << 16) + 1;
    expect(false, JOIN_STALE, JOIN_OLDER, 3);
    assert_int_equal(join_incarnation(&j, 7), (6 << 16) + 7);
    begin(1);
    j.own.begun = true;
    expect(true, JOIN_SOUND, JOIN_FINE, 0);
}

/* A node that is an election quorum by itself starts alone. */
static void test_join_rules_asks_as_many_as_elect(void **state) {
    (void)state;
    struct error e;
    begin(3);
    found(&j.own, true);
    j.state[2] = j.state[3] = JOIN_ABSENT;
    assert_int_equal(quorum_rule_parse("weighted:5,1,1", 3, &rule, &e), QRT_OK);
    expect(true, JOIN_SOUND, JOIN_FINE, 0);
    assert_int_equal(quorum_rule_parse("all", 3, &rule, &e), QRT_OK);
    hears(2);
    expect(true, JOIN_WAITS, JOIN_FEW, 3);
}

/* A node that has lost its data needs a peer that has data. */
static void test_join_rules_lost_data(void **state) {
    (void)state;
    begin(3);
    j.own.number = 0;
    j.lost = true;
    hears(2);
    hears(3);
    expect(true, JOIN_WAITS, JOIN_NOBODY, 0);
    found(&j.answers[3].standing, true);
    expect(true, JOIN_STALE, JOIN_LOST, 0);
}

/* An answer with different fixed options does not count, and a new cluster cannot begin with such a node. */
static void test_join_rules_other_terms(void **state) {
    (void)state;
    begin(3);
    hears(2);
    j.state[3] = JOIN_DIFFERS;
    expect(true, JOIN_WAITS, JOIN_DISAGREES, 3);
    found(&j.own, true);
    expect(true, JOIN_SOUND, JOIN_FINE, 0);
    j.state[2] = JOIN_ABSENT;
    expect(true, JOIN_WAITS, JOIN_DISAGREES, 3);
}

/* ---- any order of events ----------------------------------------------------------------- */

enum { MOST = 5 };

struct folder {
    struct standing standing;
    uint64_t promises;              /* how many it has made, as far as it knows */
    uint64_t behind;                /* the incarnation in which it last caught up */
    uint64_t heard_start[MOST + 1]; /* of each member: its latest start, */
    uint64_t heard[MOST + 1];       /* how many promises it was told, */
    uint64_t heard_in[MOST + 1];    /* and in which incarnation */
};

struct node {
    struct folder folder, copy;
    struct join_facts asks;
    bool up, takes_part, lost, copied;
    bool rolled_back; /* an old copy was put back since it took part */
};

struct world {
    struct random random;
    struct node at[MOST + 1];
    struct quorum_rule rule;
    uint16_t members;
    uint64_t numbers, promises[MOST + 1];
    bool cut[MOST + 1][MOST + 1]; /* they do not hear each other; what was heard before stays */
    unsigned began_new, began_sound, began_behind;
};

static uint16_t any(struct world *w) {
    return (uint16_t)(1 + random_below(&w->random, w->members));
}

static void format(struct world *w, uint16_t i) {
    w->at[i].folder = (struct folder){.standing = {.number = ++w->numbers}};
    w->at[i].lost = w->at[i].rolled_back = false;
}

static void start(struct world *w, uint16_t i) {
    struct node *m = &w->at[i];
    if (m->up) return;
    m->up = true;
    m->takes_part = false;
    m->asks = (struct join_facts){.self = i, .members = w->members, .quorum = &w->rule, .lost = m->lost};
}

/* One node asks another, which answers or is absent. */
static void ask(struct world *w, uint16_t i, uint16_t k) {
    struct node *m = &w->at[i], *peer = &w->at[k];
    if (!m->up || i == k || w->cut[i][k]) return;
    m->asks.state[k] = peer->up ? JOIN_HEARD : JOIN_ABSENT;
    if (!peer->up) return;
    const struct folder *f = &peer->folder;
    bool misses = f->heard[i] > m->folder.promises && f->heard_in[i] >= m->folder.behind;
    m->asks.answers[k] = (struct join_answer){f->standing, f->heard_start[i], misses};
}

/* Whether the node has forgotten a promise that this member's folder still knows of. */
static bool forgot(const struct world *w, uint16_t i, uint16_t k) {
    const struct folder *f = &w->at[k].folder;
    return k != i && f->heard[i] > w->at[i].folder.promises && f->heard_in[i] >= w->at[i].folder.behind;
}

static void take_part(struct world *w, uint16_t i, enum join_step step, uint64_t seed) {
    struct node *m = &w->at[i];
    struct standing *own = &m->folder.standing;
    w->began_new += step == JOIN_NEW;
    w->began_sound += step == JOIN_SOUND;
    w->began_behind += step == JOIN_STALE;
    for (uint16_t k = 1; k <= w->members && step != JOIN_STALE; k++)
        if (forgot(w, i, k) && (!m->rolled_back || m->asks.state[k] == JOIN_HEARD))
            fail_msg("seed %llu: n%u takes part and has forgotten what it told n%u", (unsigned long long)seed, i, k);
    m->asks.own = *own;
    join_founders(&m->asks, own);
    own->incarnation = join_incarnation(&m->asks, (uint16_t)random_below(&w->random, 65536));
    own->begun = true;
    if (step == JOIN_STALE) { /* and catches up at once */
        m->folder.promises = w->promises[i];
        m->folder.behind = own->incarnation;
    }
    m->takes_part = true;
    m->lost = m->rolled_back = false;
    for (uint16_t k = 1; k <= w->members; k++)
        if (k != i && w->at[k].up && !w->cut[i][k] && own->incarnation > w->at[k].folder.heard_start[i])
            w->at[k].folder.heard_start[i] = own->incarnation;
}

static void judge(struct world *w, uint16_t i, uint64_t seed) {
    struct node *m = &w->at[i];
    if (!m->up || m->takes_part) return;
    m->asks.own = m->folder.standing;
    struct join_verdict v = join_judge(&m->asks, random_below(&w->random, 8));
    if (v.step == JOIN_CONFIRMS)
        join_founders(&m->asks, &m->folder.standing);
    else if (v.step != JOIN_WAITS)
        take_part(w, i, v.step, seed);
}

static void promise(struct world *w, uint16_t i, uint16_t k) {
    struct node *m = &w->at[i], *peer = &w->at[k];
    if (i == k || w->cut[i][k] || !m->takes_part || !peer->takes_part) return;
    m->folder.promises = ++w->promises[i];
    peer->folder.heard[i] = m->folder.promises;
    peer->folder.heard_in[i] = m->folder.standing.incarnation;
}

static void misfortune(struct world *w, uint16_t i, bool copies) {
    struct node *m = &w->at[i];
    if (m->up) return;
    switch (random_below(&w->random, copies ? 5 : 2)) {
    case 0: format(w, i); break;
    case 1:
        m->folder = (struct folder){0};
        m->lost = true;
        m->rolled_back = false;
        break;
    case 2:
    case 3:
        m->copy = m->folder;
        m->copied = !m->lost;
        break;
    default:
        if (!m->copied) break;
        m->folder = m->copy;
        m->rolled_back = true;
        m->lost = false;
    }
}

static void event(struct world *w, uint64_t seed, unsigned misfortunes, bool copies) {
    uint16_t i = any(w), k = any(w);
    bool heals = w->cut[i][k], changes = random_below(&w->random, heals ? 30 : 100) == 0;
    if (changes) w->cut[i][k] = w->cut[k][i] = !heals;
    uint64_t drawn = random_below(&w->random, 100);
    if (drawn < 12)
        start(w, i);
    else if (drawn < 16)
        w->at[i].up = w->at[i].takes_part = false;
    else if (drawn < 16 + misfortunes)
        misfortune(w, i, copies);
    else if (drawn < 60)
        ask(w, i, k);
    else if (drawn < 80)
        judge(w, i, seed);
    else
        promise(w, i, k);
}

static void run(struct world *w, uint64_t seed, unsigned misfortunes, bool copies) {
    *w = (struct world){.random = random_stream(seed, 0, RANDOM_PROTOCOL)};
    w->members = (uint16_t)(1 + random_below(&w->random, MOST));
    w->rule = quorum_rule_or_majority(NULL, w->members);
    for (uint16_t i = 1; i <= w->members; i++) format(w, i);
    for (int steps = 0; steps < 600; steps++) event(w, seed, misfortunes, copies);
}

/* Every node that can start does so, asks and is asked, until nothing changes any more. */
static unsigned settle(struct world *w, uint64_t seed, uint16_t absent) {
    unsigned takes_part = 0;
    memset(w->cut, 0, sizeof w->cut);
    for (int round = 0; round < 6; round++)
        for (uint16_t i = 1; i <= w->members; i++) {
            if (i == absent) continue;
            start(w, i);
            for (uint16_t k = 1; k <= w->members; k++) ask(w, i, k);
            judge(w, i, seed);
        }
    for (uint16_t i = 1; i <= w->members; i++) takes_part += w->at[i].takes_part;
    return takes_part;
}

/* With only kills and late starts, no node is thought to have lost data, and no node waits for ever, even if all start
 * at the same time and one is gone for good. */
static void test_join_rules_never_waits_for_ever(void **state) {
    (void)state;
    for (uint64_t seed = 1; seed <= 2000; seed++) {
        struct world w;
        run(&w, seed, 0, false);
        assert_int_equal(settle(&w, seed, 0), w.members);
        for (uint16_t i = 1; i <= w.members; i++) w.at[i].up = w.at[i].takes_part = false;
        uint16_t absent = w.members > 2 ? any(&w) : 0;
        assert_int_equal(settle(&w, seed, absent), w.members - (absent != 0));
        assert_int_equal(w.began_behind, 0);
    }
}

/* Folders are lost and reformatted, also several at once. A node that takes part has forgotten nothing that any folder
 * still knows. */
static void test_join_rules_after_lost_folders(void **state) {
    (void)state;
    unsigned new = 0, sound = 0, behind = 0;
    for (uint64_t seed = 1; seed <= 4000; seed++) {
        struct world w;
        run(&w, seed, 3, false);
        new += w.began_new;
        sound += w.began_sound;
        behind += w.began_behind;
    }
    assert_true(new > 2000 && sound > 5000 && behind > 500);
}

/* Old copies are restored as well. A node takes part with an old copy only if no peer that answers knows that it is
 * stale. */
static void test_join_rules_after_old_copies(void **state) {
    (void)state;
    unsigned behind = 0;
    for (uint64_t seed = 1; seed <= 4000; seed++) {
        struct world w;
        run(&w, seed, 6, true);
        behind += w.began_behind;
    }
    assert_true(behind > 500);
}

/* An added node is not a founder: with an empty folder it must catch up, the first time and every later time. After
 * membership changes, a majority of the current voters must answer. */
static void test_join_rules_members_that_came_later(void **state) {
    (void)state;
    begin(4);
    j.added = 1;
    j.self = 4;
    expect(false, JOIN_WAITS, JOIN_FEW, 1);
    for (uint16_t i = 1; i <= 3; i++) hears(i);
    expect(false, JOIN_WAITS, JOIN_NOBODY, 0);
    found(&j.answers[2].standing, true);
    j.answers[2].standing.founders[4] = 0;
    expect(false, JOIN_STALE, JOIN_ADDED, 2);
    j.answers[3].incarnation = 5;
    expect(false, JOIN_STALE, JOIN_STRANGER, 3);
    j.own.begun = true;
    j.own.incarnation = 5;
    expect(false, JOIN_SOUND, JOIN_FINE, 0);
    j.gone[0] = 3; /* n1 and n2 have left */
    j.voters[0] = 12;
    expect(false, JOIN_SOUND, JOIN_FINE, 0);
    j.state[3] = JOIN_ABSENT;
    expect(false, JOIN_WAITS, JOIN_FEW, 3);
}

/* Any sign of a change of members proves that the cluster has begun, so a formatted founder does not found it again. */
static void test_join_rules_a_changed_cluster_is_not_founded_again(void **state) {
    (void)state;
    for (int sign = 0; sign < 4; sign++) {
        begin(sign == 0 ? 3 : sign == 1 ? 2 : 1);
        rule = quorum_rule_or_majority(NULL, 1);
        j.added = sign == 0 ? 2 : 0;
        j.gone[0] = sign == 1 ? 2 : 0;
        j.voters[0] = sign == 2;
        j.changed = sign == 3;
        expect(false, JOIN_WAITS, JOIN_NOBODY, 0);
    }
    begin(3);
    rule = quorum_rule_or_majority(NULL, 1);
    j.added = 2;
    hears(2);
    hears(3);
    expect(false, JOIN_WAITS, JOIN_NOBODY, 0);
    found(&j.answers[3].standing, true);
    j.own.number = 99;
    expect(false, JOIN_STALE, JOIN_STRANGER, 3);
}

/* In a rolling restart a peer may answer a starting node, and end a moment later. The node does not wait for its next
 * answer. */
static void test_join_rules_nobody_waits_for_a_peer_that_has_ended(void **state) {
    (void)state;
    assert_true(join_answer_counts(&(struct join_answer){.doubled = true}, true));
    assert_false(join_answer_counts(&(struct join_answer){.doubled = true}, false));
    /* evidence of lost data still counts */
    assert_true(join_answer_counts(&(struct join_answer){.misses = true}, false));
    static const struct {
        struct join_echo echo;
        enum join_told patient, later;
    } cases[] = {
        {{.members = 3, .known = 2}, JOIN_TAKES_PART, JOIN_TAKES_PART},
        {{.members = 3, .known = 1, .pending = 1}, JOIN_TELLS_ON, JOIN_TAKES_PART},
        {{.members = 3, .known = 1, .ended = 1}, JOIN_TAKES_PART, JOIN_TAKES_PART},
        {{.members = 3, .pending = 1, .ended = 1}, JOIN_TELLS_ON, JOIN_ASKS_AGAIN},
        {{.members = 3, .ended = 2}, JOIN_ASKS_AGAIN, JOIN_ASKS_AGAIN},
        {{.members = 5, .known = 1, .ended = 1}, JOIN_ASKS_AGAIN, JOIN_ASKS_AGAIN},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_int_equal(join_judge_echo(&cases[i].echo, true), cases[i].patient);
        assert_int_equal(join_judge_echo(&cases[i].echo, false), cases[i].later);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_join_rules_new_cluster_meets_first),
        cmocka_unit_test(test_join_rules_founders_are_known_by_their_number),
        cmocka_unit_test(test_join_rules_confirmed_once),
        cmocka_unit_test(test_join_rules_restart_asks),
        cmocka_unit_test(test_join_rules_asks_as_many_as_elect),
        cmocka_unit_test(test_join_rules_lost_data),
        cmocka_unit_test(test_join_rules_other_terms),
        cmocka_unit_test(test_join_rules_members_that_came_later),
        cmocka_unit_test(test_join_rules_a_changed_cluster_is_not_founded_again),
        cmocka_unit_test(test_join_rules_nobody_waits_for_a_peer_that_has_ended),
        slow(cmocka_unit_test(test_join_rules_never_waits_for_ever)),
        slow(cmocka_unit_test(test_join_rules_after_lost_folders)),
        slow(cmocka_unit_test(test_join_rules_after_old_copies)),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
