/* Three nodes are copied, and both clusters live on. Then a member starts on its own directory, on an old backup, and on
 * the copy's. The rule (deploy/divergence.h) sees only lineages and starts; the test knows the whole logs.
 *
 * The rule must refuse no honest directory, and may admit a foreign one only in the cases that
 * docs/guides/operate.md names. Left out: changes of members, a majority of copies, and cloned memory. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/hash.h"
#include "base/random.h"
#include "deploy/divergence.h"
#include "protocol/protocol.h"
#include "support/campaigns.h"
#include "support/slow.h"

#define NODES 3

enum { ENTRIES = 4000, RETRIES = 3 };

struct directory {
    uint64_t number, start, heard[NODES + 1];
    uint64_t term, last_term;    /* its current term, and that of its log's last entry */
    uint64_t applied, snapshot;  /* indices */
    struct lineage file, memory; /* after a restart, `memory` is the shorter one until the log is applied again */
    bool up, moved;
    bool old;        /* its data is of a release that neither named reigns nor adopted lineages */
    bool incomplete; /* its lineage has met one of the accidents that the manual names */
};

struct cluster {
    struct directory nodes[NODES + 1];
    uint16_t leader;
    uint64_t term, last;
    unsigned reigns; /* since the copy */
    bool unnamed;    /* an old node has led since the copy */
    struct {
        uint64_t term, hash, name;
    } log[ENTRIES + 1]; /* committed entries */
};

struct counts {
    unsigned honest, refused, unchecked;
    unsigned foreign, extending, incomplete, unexplained; /* the last three were admitted */
};

static struct random dice;
static uint64_t seed, starts;
static bool accidents; /* in this seed */
static struct counts counts;

static bool one_in(uint64_t n) {
    return !random_below(&dice, n);
}

static uint16_t any_place(void) {
    return (uint16_t)(1 + random_below(&dice, NODES));
}

/* ---- the rule, as a starting node calls it ---- */

static const struct lineage *told(const struct directory *d) {
    return d->up && d->memory.to >= d->file.to ? &d->memory : &d->file;
}

static void provenance_of(const struct directory *d, uint16_t to, struct provenance *p) {
    p->start = d->start;
    p->your_start = d->heard[to];
    p->term = d->up ? d->term : 0;
    p->last_term = d->last_term;
    p->runs = d->up;
    p->moved = d->moved;
    p->lineage = *told(d);
}

/* Bit i of `answering`: node i answers. `answers` keeps the objections from one start to the next. */
static struct admission judge(const struct cluster *c, const struct directory *d, uint16_t place, unsigned answering,
                              struct peer_answer *answers) {
    static struct provenance node, peer;
    static struct join_facts facts;
    static struct quorum_rule majority;
    struct admission a = {0};
    majority = quorum_rule_or_majority(NULL, NODES);
    facts.self = place;
    facts.members = NODES;
    facts.quorum = &majority;
    for (uint16_t i = 1; i <= NODES; i++)
        answers[i] = (struct peer_answer){.node = i, .objection = answers[i].objection};
    for (uint16_t i = 1; i <= NODES; i++) {
        if (i == place || !(answering >> i & 1)) continue;
        provenance_of(d, i, &node);
        provenance_of(&c->nodes[i], place, &peer);
        divergence_hear(&answers[i], &node, &peer, c->nodes[i].number);
        a = divergence_decide(answers, &facts, d->moved);
    }
    return a;
}

static void judge_honest(const struct cluster *c, const struct directory *d, uint16_t place, unsigned answering) {
    if (!(answering & ~(1U << place))) return;
    struct admission a = judge(c, d, place, answering, (struct peer_answer[NODES + 1]){0});
    counts.honest++;
    counts.refused += a.objector != 0;
    counts.unchecked += !a.objector && !a.vouched && d->last_term;
    if (a.objector) printf("seed %llu: n%u is refused\n", (unsigned long long)seed, place);
}

/* ---- the life of a cluster ---- */

static unsigned running(const struct cluster *c) {
    unsigned set = 0;
    for (uint16_t i = 1; i <= NODES; i++) set |= (unsigned)c->nodes[i].up << i;
    return set;
}

static bool has_majority(const struct cluster *c) {
    return 2 * __builtin_popcount(running(c)) > NODES;
}

static void commit(struct cluster *c, uint64_t name, uint64_t content) {
    assert_true(c->last < ENTRIES);
    uint64_t before = c->log[c->last++].hash;
    c->log[c->last].term = c->term;
    c->log[c->last].name = name;
    c->log[c->last].hash = hash_fold(hash_fold(hash_fold(before, c->term), name), content);
}

/* The sender's answer may be older than its snapshot. Then the next answer comes after some more entries. */
static void install(struct cluster *c, struct directory *d) {
    const struct directory *sender = &c->nodes[c->leader];
    d->applied = d->snapshot = sender->snapshot;
    if (d->old) d->memory = (struct lineage){0};
    lineage_install(&d->memory, d->snapshot, c->log[d->snapshot].term, d->old ? 0 : c->leader);
    d->incomplete = d->incomplete || d->old || sender->incomplete;
    if (!d->memory.snapshot.sender) return;
    struct lineage earlier = *told(sender);
    lineage_cut(&earlier, random_below(&dice, earlier.to + 1));
    lineage_adopt(&d->memory, &earlier);
}

static void catch_up(struct cluster *c, struct directory *d) {
    const struct directory *leader = &c->nodes[c->leader];
    if (d->applied < leader->snapshot) install(c, d);
    for (uint64_t i = d->memory.to + 1; i <= c->last; i++) {
        struct entry e = {.index = i, .term = c->log[i].term, .hash = c->log[i].hash};
        e.sequence = d->old ? 0 : c->log[i].name;
        lineage_note(&d->memory, &e);
    }
    if (d->memory.snapshot.sender && !(accidents && one_in(8))) lineage_adopt(&d->memory, told(leader));
    d->incomplete = d->incomplete || (d->memory.snapshot.sender && accidents); /* its sender may never answer */
    d->memory.snapshot.sender = 0;
    d->applied = c->last;
    d->term = d->last_term = c->term;
}

/* The running nodes vote for one that has all committed entries. */
static uint16_t elect(struct cluster *c) {
    uint16_t place = any_place();
    while (!c->nodes[place].up || c->nodes[place].applied < c->last) place = place % NODES + 1;
    c->term += 1 + one_in(4);
    for (uint16_t i = 1; i <= NODES; i++)
        if (c->nodes[i].up) c->nodes[i].term = c->term;
    c->nodes[place].last_term = c->term;
    return place;
}

static void serve(struct cluster *c, unsigned writes) {
    if (!has_majority(c)) return;
    if (!c->leader) {
        c->leader = elect(c);
        c->reigns++;
        c->unnamed = c->unnamed || c->nodes[c->leader].old;
        commit(c, entry_reign_name(c->nodes[c->leader].old ? 0 : random_u64(&dice), c->term), 0);
    }
    if (writes && !one_in(3)) commit(c, 0, 1); /* a session opens: the same bytes in both clusters */
    for (unsigned i = 0; i < writes; i++) commit(c, 0, random_u64(&dice));
    catch_up(c, &c->nodes[c->leader]);
    for (uint16_t i = 1; i <= NODES; i++)
        if (c->nodes[i].up && i != c->leader) catch_up(c, &c->nodes[i]);
}

/* After a kill the file may lack the last entries, but not the last reign, which is saved at once. */
static void stop_node(struct cluster *c, uint16_t place) {
    struct directory *d = &c->nodes[place];
    if (!d->up) return;
    if (told(d) != &d->file) d->file = d->memory;
    d->up = false;
    if (place == c->leader || !has_majority(c)) c->leader = 0;
    if (d->file.count && one_in(3)) {
        uint64_t first = d->file.reigns[d->file.count - 1].first;
        lineage_cut(&d->file, first + random_below(&dice, d->file.to - first + 1));
    }
    if (!accidents || !one_in(12)) return;
    lineage_cut(&d->file, one_in(2) ? 0 : random_below(&dice, d->file.to + 1));
    d->incomplete = true;
}

static void stop_all(struct cluster *c) {
    for (uint16_t i = 1; i <= NODES; i++) stop_node(c, i);
}

/* Bit i of `set`: node i starts, unless it runs. */
static void start(struct cluster *c, unsigned set) {
    unsigned before = running(c), after = before | set;
    for (uint16_t i = 1; i <= NODES; i++)
        if ((after & ~before) >> i & 1) judge_honest(c, &c->nodes[i], i, after);
    for (uint16_t i = 1; i <= NODES; i++) {
        struct directory *d = &c->nodes[i];
        if (!((after & ~before) >> i & 1)) continue;
        for (uint16_t k = 1; k <= NODES; k++)
            if (after >> k & 1 && c->nodes[k].heard[i] > d->start) d->start = c->nodes[k].heard[i];
        d->start = ((d->start >> 16) + 1) << 16 | ++starts;
        d->up = true;
        d->moved = false;
        d->memory = d->file;
        lineage_begin(&d->memory, d->snapshot, c->log[d->snapshot].term);
    }
    for (uint16_t i = 1; i <= NODES; i++)
        for (uint16_t k = 1; k <= NODES; k++)
            if (after >> i & after >> k & 1) c->nodes[i].heard[k] = c->nodes[k].start;
    serve(c, 0);
}

/* The leader fails, and so does its successor, whose first entry reaches no other node. */
static void fail_election(struct cluster *c) {
    c->leader = 0;
    stop_node(c, elect(c));
    serve(c, 0);
}

static void lose_disk(struct cluster *c, uint16_t place) {
    struct directory *d = &c->nodes[place];
    stop_node(c, place);
    serve(c, 0);
    *d = (struct directory){.number = random_u64(&dice), .old = d->old};
    start(c, 1U << place);
}

static void take_snapshots(struct cluster *c) {
    for (uint16_t i = 1; i <= NODES; i++)
        if (c->nodes[i].up && c->nodes[i].memory.to == c->nodes[i].applied) c->nodes[i].snapshot = c->nodes[i].applied;
}

static void live(struct cluster *c, unsigned steps, uint16_t absent) {
    static const unsigned writes[] = {1, 1, 2, 5, 20};
    for (unsigned i = 0; i < steps; i++) {
        uint16_t place = any_place();
        uint64_t roll = random_below(&dice, 100);
        if (place == absent) continue;
        if (roll < 30) {
            serve(c, writes[random_below(&dice, 5)]);
        } else if (roll < 45) {
            take_snapshots(c);
        } else if (!c->nodes[place].up) {
            start(c, 1U << place);
        } else if (roll < 50 && __builtin_popcount(running(c)) == NODES) {
            lose_disk(c, place);
        } else if (roll < 55 && has_majority(c)) {
            fail_election(c);
        } else if (roll < 85 && has_majority(c)) {
            stop_node(c, place);
            serve(c, 0);
        }
    }
}

static void elect_often(struct cluster *c) {
    for (uint64_t i = LINEAGE_REIGNS - 20 + random_below(&dice, 40); i && has_majority(c); i--) {
        c->leader = 0;
        serve(c, 0);
    }
}

/* ---- the truth ---- */

static bool agree(const struct cluster *a, const struct cluster *b, uint64_t index) {
    return index <= a->last && index <= b->last && a->log[index].hash == b->log[index].hash;
}

/* The manual's first case: no majority runs, and no peer that answers has recorded an entry that the copy lacks, or
 * can disown a start that the copy remembers. */
static bool only_extends(const struct cluster *production, const struct cluster *staging, uint16_t place,
                         unsigned answering) {
    const struct directory *copy = &staging->nodes[place];
    for (uint16_t i = 1; i <= NODES; i++) {
        const struct directory *peer = &production->nodes[i];
        bool disowns = copy->heard[i] != peer->start && copy->heard[i] >> 16 >= peer->start >> 16;
        if (!(answering >> i & 1)) continue;
        if (!agree(production, staging, told(peer)->to) || (disowns && (peer->up || copy->moved))) return false;
    }
    return !has_majority(production);
}

/* Its second case: the lineage of the copy is incomplete, or that of each peer that could have told. */
static bool is_incomplete(const struct cluster *production, const struct cluster *staging, uint16_t place,
                          unsigned answering) {
    bool some = false;
    if (staging->nodes[place].incomplete || (staging->unnamed && production->unnamed)) return true;
    if (staging->reigns >= LINEAGE_REIGNS || production->reigns >= LINEAGE_REIGNS) return true;
    for (uint16_t i = 1; i <= NODES; i++) {
        const struct directory *peer = &production->nodes[i];
        if (!(answering >> i & 1) || agree(production, staging, told(peer)->to)) continue;
        if (!peer->incomplete) return false;
        some = true;
    }
    return some;
}

/* A refused copy tries again while the cluster goes on. It stays out for good. */
static void judge_foreign(struct cluster *production, const struct cluster *staging, uint16_t place,
                          unsigned answering) {
    const struct directory *copy = &staging->nodes[place];
    struct peer_answer answers[NODES + 1] = {0};
    struct admission a = judge(production, copy, place, answering, answers);
    bool explained = !a.vouched;
    counts.foreign++;
    if (a.objector) {
        for (int i = 0; i < RETRIES && a.objector && !agree(production, staging, copy->applied); i++) {
            start(production, 0xEU & ~(1U << place));
            live(production, 6, place);
            if (!agree(production, staging, copy->applied))
                a = judge(production, copy, place, running(production), answers);
            a.objector = running(production) ? a.objector : 1;
        }
        explained = explained && a.objector;
    } else if (explained && only_extends(production, staging, place, answering)) {
        counts.extending++;
    } else if (explained && is_incomplete(production, staging, place, answering)) {
        counts.incomplete++;
    } else {
        explained = false;
    }
    counts.unexplained += !explained;
    if (!explained) printf("seed %llu: the copy is admitted, or vouched for\n", (unsigned long long)seed);
}

/* ---- one seed ---- */

static void run_apart(struct cluster *production, struct cluster *staging) {
    static const unsigned steps[] = {0, 0, 3, 10, 30, 60}, sets[] = {0x6, 0xA, 0xC, 0xE, 0xE, 0xE};
    production->reigns = 0;
    production->unnamed = false;
    *staging = *production;
    stop_all(staging);
    start(staging, sets[random_below(&dice, 6)]);
    serve(staging, 1);
    if (one_in(2)) { /* it was stopped for the copy */
        stop_all(production);
        start(production, sets[random_below(&dice, 6)]);
    }
    if (accidents && one_in(20)) elect_often(one_in(2) ? staging : production);
    live(staging, steps[random_below(&dice, 6)], 0);
    live(production, steps[random_below(&dice, 6)], 0);
    stop_all(staging);
}

static void trial(struct cluster *production, struct cluster *staging, struct directory *backup) {
    uint16_t place = any_place();
    unsigned others = 0xEU & ~(1U << place);
    uint64_t old = accidents && one_in(2) ? any_place() : 0;
    production->leader = 0;
    production->term = production->last = starts = 0;
    for (uint16_t i = 1; i <= NODES; i++) production->nodes[i] = (struct directory){.number = i, .old = i <= old};
    start(production, 0xE);
    live(production, (unsigned)random_below(&dice, 30), 0);
    if (one_in(50)) elect_often(production);
    *staging = *production;
    stop_node(staging, place);
    *backup = staging->nodes[place];
    run_apart(production, staging);

    if (one_in(4)) stop_all(production);
    stop_node(production, place);
    if (one_in(3)) start(production, others);
    serve(production, 0);
    unsigned answering = running(production) | (others & (unsigned)random_u64(&dice));
    if (!answering) answering = others;
    production->nodes[place].moved = one_in(10);
    staging->nodes[place].moved = !one_in(4);
    judge_honest(production, &production->nodes[place], place, answering);
    judge_honest(production, backup, place, answering);
    if (!agree(production, staging, staging->nodes[place].applied))
        judge_foreign(production, staging, place, answering);
}

static void run_seeds(uint64_t seeds, bool with_accidents) {
    struct cluster *production = calloc(1, sizeof *production), *staging = calloc(1, sizeof *staging);
    struct directory *backup = calloc(1, sizeof *backup);
    counts = (struct counts){0};
    accidents = with_accidents;
    for (seed = 0; seed < seeds; seed++) {
        dice = random_stream(seed, accidents, RANDOM_WORKLOAD);
        trial(production, staging, backup);
    }
    free(production);
    free(staging);
    free(backup);
    printf(
        "foreign directories: %u, admitted: %u (%u only extend a history, %u by incomplete lineages, %u unexplained)\n",
        counts.foreign, counts.extending + counts.incomplete + counts.unexplained, counts.extending, counts.incomplete,
        counts.unexplained);
    printf("honest starts: %u, refused: %u, unchecked: %u\n", counts.honest, counts.refused, counts.unchecked);
    assert_int_equal(counts.unexplained, 0);
    assert_int_equal(counts.refused, 0);
    assert_true(counts.foreign > seeds / 2);
}

/* Snapshots, kills and lost disks leave lineages whole. So only a copy that extends its peers' histories gets in. */
static void test_copies_with_whole_lineages(void **state) {
    (void)state;
    run_seeds(SIZED(500, 100000), false);
    assert_int_equal(counts.incomplete, 0);
}

/* Files are lost, lineages overflow, and some data is of an earlier release. */
static void test_copies_with_incomplete_lineages(void **state) {
    (void)state;
    run_seeds(SIZED(1500, 100000), true);
    assert_true(counts.incomplete > 0);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_copies_with_whole_lineages),
        slow(cmocka_unit_test(test_copies_with_incomplete_lineages)),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
