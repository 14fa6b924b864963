/* See promises.h. */
#include "tools/run/promises.h"

#include <stdlib.h>
#include <string.h>

#include "cluster/verdict/breach.h"
#include "tools/run/lemmas.h"
#include "tools/run/run.h"

#define PROMISES_STREAM 170
#define ELECTION_ROUNDS 4
#define DETECTION_SHARE 0.25 /* of the runs in which the detector only serves another protocol */
#define QUIET_BOUNDS 16      /* delay bounds that pass before leaders are compared, so that messages have arrived */
#define RESTART_INTERVALS 100
#define COSTLY_EVERY 3      /* seeds */
#define GOLDEN 0.6180339887 /* samples that are this share of an interval apart meet all its phases */

static const char *const PROMISE_NAMES[PROMISES] = {SAME_LEADER, CRASH_SUSPECTED, TIMELY_TRUSTED};

static uint16_t node_count(const struct runner *r) {
    return (uint16_t)r->cluster->config.options.nodes;
}

static bool node_runs(struct runner *r, uint16_t node) {
    struct node_view v = cluster_view(r->cluster, node);
    return v.up && !v.paused;
}

/* False: the run has reached its budget of memory. */
static bool pass_time(struct runner *r, int64_t ns) {
    return r->cluster->class->run(r->cluster->runtime, time_add(cluster_now(r->cluster), ns), NULL, 0) != QRT_ENOMEM;
}

static void strike(struct runner *r, uint8_t verb, uint16_t node) {
    struct directive d = {.verb = verb, .timing = FAULT_AT, .target = FAULT_NODE, .node = node, .effect = -1};
    cluster_direct(r->cluster, &d, NULL);
}

static int64_t usual_deadline(const struct runner *r) {
    return time_add(cluster_now(r->cluster), (1 + RUN_GRACE) * r->spec.patience * spec_recovery_unit(&r->spec));
}

/* The caller has written the text. */
static void note_broken(struct runner *r, enum promise which) {
    r->promises.broken = true;
    r->promises.which = which;
    r->promises.time = cluster_now(r->cluster);
}

/* ---- leaders ---- */

static bool promises_same_leader(const struct protocol *p) {
    return p->elects && p->model->bound;
}

static bool leaders_differ(struct runner *r, int64_t since) {
    uint16_t first = 0, named = 0;
    for (uint16_t node = 1; node <= node_count(r); node++) {
        uint16_t leader = node_runs(r, node) ? cluster_view(r->cluster, node).status.leader : 0;
        if (!leader || leader == named || !node_runs(r, leader)) continue;
        if (named) {
            text_format(r->promises.text, sizeof r->promises.text,
                        "n%u names n%u as its leader, and n%u names n%u, after %.4g s without faults and requests",
                        first, named, node, leader, (double)(cluster_now(r->cluster) - since) / 1e9);
            return true;
        }
        first = node;
        named = leader;
    }
    return false;
}

static void await_same_leader(struct runner *r) {
    struct cluster *c = r->cluster;
    if (r->promises.broken || !promises_same_leader(c->config.protocol)) return;
    int64_t since = cluster_now(c), deadline = usual_deadline(r);
    int64_t quiet = QUIET_BOUNDS * c->config.protocol->model->bound(c->protocol_options);
    do {
        if (!pass_time(r, quiet)) return;
    } while (leaders_differ(r, since) && cluster_now(c) < deadline);
    if (cluster_breach(c).assumes) return;
    r->promises.judged[PROMISE_LEADER]++;
    if (leaders_differ(r, since)) note_broken(r, PROMISE_LEADER);
}

/* A node that has lost its disk takes no part. */
static bool may_lead(struct runner *r, uint16_t node) {
    return node_runs(r, node) && cluster_view(r->cluster, node).status.role != QRT_ROLE_RECOVERING;
}

/* An election without faults must choose the highest id. */
static void await_highest_leader(struct runner *r) {
    struct cluster *c = r->cluster;
    uint16_t highest = node_count(r), lowest = 1;
    while (highest && !may_lead(r, highest)) highest--;
    while (lowest < highest && !may_lead(r, lowest)) lowest++;
    if (r->promises.broken || !highest) return;
    int64_t deadline = usual_deadline(r), bound = c->config.protocol->model->bound(c->protocol_options);
    cluster_propose(c, lowest, bytes_text("progress"), &(uint64_t){0}, &(struct error){0});
    while (cluster_view(c, lowest).status.leader != highest && cluster_now(c) < deadline)
        if (!pass_time(r, bound)) return;
    if (cluster_view(c, lowest).status.leader == highest || cluster_breach(c).assumes) return;
    text_format(r->promises.text, sizeof r->promises.text,
                "n%u asked for an election without faults, and never learned that n%u, the highest id, leads", lowest,
                highest);
    note_broken(r, PROMISE_LEADER);
}

/* Under load, the next request repairs a disagreement at once. So here a node misses a few single elections, and
 * returns at some step of the last one. Nodes act when a timeout ends, so the steps are counted from such a time. */
static void disturb_election(struct runner *r, struct random *random) {
    struct cluster *c = r->cluster;
    uint16_t n = node_count(r), leader = c->class->leader(c->runtime), victim = (uint16_t)random_between(random, 1, n);
    int64_t timeout = 2 * c->config.protocol->model->bound(c->protocol_options);
    if (random_chance(random, 0.7) && leader) victim = leader;
    strike(r, FAULT_CRASH, victim);
    for (int64_t left = random_between(random, 1, 3); left > 0; left--) {
        uint16_t asked = (uint16_t)((victim + random_below(random, n - 1u)) % n + 1);
        cluster_propose(c, asked, bytes_text("progress"), &(uint64_t){0}, &(struct error){0});
        pass_time(r, timeout * (left > 1 ? 4 : random_between(random, 0, 2)));
    }
    struct condition steps = {CONDITION_EVENTS, 0, cluster_trace(c)->count + random_below(random, 2u * n)};
    c->class->run(c->runtime, cluster_now(c) + timeout, &steps, 0);
    strike(r, FAULT_RESTART, victim);
}

/* ---- failure detectors ---- */

/* A detector may have learned from the faults, and needs a whole window of heartbeats to forget them. */
static int64_t detector_deadline(const struct runner *r) {
    const struct detectors_config *w = &r->cluster->config.watch;
    const struct detector_options *o = &w->options;
    double intervals = 2 * (double)(o->window + node_count(r)) * (double)w->interval_ns;
    double silence = 2 * (double)(o->timeout_ns + o->local_pause_ns) + 3 * o->threshold * (double)o->interval_max_ns;
    return time_add(usual_deadline(r), (int64_t)(intervals + silence));
}

/* The detectors of a restarted node, and those that monitor it, begin again. They need no such window, unless heartbeats
 * are so frequent that they overtake each other. */
static int64_t restart_deadline(const struct runner *r) {
    const struct detectors_config *w = &r->cluster->config.watch;
    if (w->interval_ns < r->spec.election_timeout / 20) return detector_deadline(r);
    return time_add(cluster_now(r->cluster), RESTART_INTERVALS * w->interval_ns);
}

/* With such options, no heartbeat is timely. */
static bool is_impatient(const struct detectors_config *w) {
    return (w->kind == DETECTOR_PHI || w->kind == DETECTOR_PHI_EXPONENTIAL) && w->options.threshold < 1;
}

static bool view_suspects(const struct node_view *v, uint16_t peer) {
    return v->suspects[(peer - 1) / 64] >> (peer - 1) % 64 & 1;
}

/* Marks the pairs of running nodes in which the first trusts the second now. A detector that monitors machines may
 * suspect a timely node for its metrics. Returns the first pair that was never marked, as an index; -1: there is no
 * such pair. */
static int mark_trust(struct runner *r, bool *trusted) {
    uint16_t n = node_count(r);
    int open = -1;
    for (uint16_t node = 1; node <= n; node++) {
        struct node_view v = cluster_view(r->cluster, node);
        for (uint16_t peer = 1; peer <= n && v.up && !v.paused; peer++) {
            int pair = (node - 1) * n + peer - 1;
            trusted[pair] = trusted[pair] || !view_suspects(&v, peer) || v.heard[peer].failing || !node_runs(r, peer);
            if (!trusted[pair] && open < 0) open = pair;
        }
    }
    return open;
}

/* Adaptive detectors err at some rate even on good links. So each node must trust each peer only at one of the times
 * at which the test looks. A new node trusts all peers at first, so the test begins after some heartbeats.
 * restarted: only the pairs with that node count; 0: all do. */
static void await_trust(struct runner *r, uint16_t restarted) {
    struct cluster *c = r->cluster;
    uint16_t n = node_count(r);
    if (r->promises.broken || is_impatient(&c->config.watch) || !pass_time(r, 2 * c->config.watch.interval_ns)) return;
    int64_t since = cluster_now(c), deadline = restarted ? restart_deadline(r) : detector_deadline(r);
    bool *trusted = mem_zero((size_t)n * n, sizeof *trusted), goes_on = true;
    for (int i = 0; restarted && i < n * n; i++) trusted[i] = i / n + 1 != restarted && i % n + 1 != restarted;
    int open;
    while ((open = mark_trust(r, trusted)) >= 0 && cluster_now(c) < deadline && goes_on)
        goes_on = pass_time(r, (int64_t)(GOLDEN * (double)c->config.watch.interval_ns));
    free(trusted);
    r->promises.judged[PROMISE_TRUSTED]++;
    if (open < 0 || !goes_on) return;
    text_format(r->promises.text, sizeof r->promises.text,
                "n%d has suspected n%d for %.4g s, although both ran and all faults were healed", open / n + 1,
                open % n + 1, (double)(cluster_now(c) - since) / 1e9);
    note_broken(r, PROMISE_TRUSTED);
}

/* 0: all running nodes suspect it. */
static uint16_t node_that_trusts(struct runner *r, uint16_t crashed) {
    for (uint16_t node = 1; node <= node_count(r); node++) {
        struct node_view v = cluster_view(r->cluster, node);
        if (v.up && !v.paused && !view_suspects(&v, crashed)) return node;
    }
    return 0;
}

static void await_suspicion(struct runner *r, uint16_t crashed) {
    struct cluster *c = r->cluster;
    int64_t since = cluster_now(c), deadline = detector_deadline(r);
    uint16_t node;
    while ((node = node_that_trusts(r, crashed)) && cluster_now(c) < deadline)
        if (!pass_time(r, c->config.watch.interval_ns)) return;
    r->promises.judged[PROMISE_SUSPECTED]++;
    if (!node) return;
    text_format(r->promises.text, sizeof r->promises.text, "n%u still trusts n%u, which crashed %.4g s ago", node,
                crashed, (double)(cluster_now(c) - since) / 1e9);
    note_broken(r, PROMISE_SUSPECTED);
}

/* ---- the test ---- */

/* Whether one more crash is within the fault model, and the node stays down until the test restarts it. */
static bool allows_crash(const struct runner *r) {
    const struct runtime_config *c = &r->cluster->config;
    const char *crashes = spec_get(&r->spec, c->protocol->model->crashes);
    bool forgets = c->options.disk == DISK_MEMORY && !c->protocol->watches;
    return node_count(r) > 1 + protocol_overseers(c->protocol) && !forgets && !(crashes && !strcmp(crashes, "0")) &&
           !c->options.repair;
}

static void test_detectors(struct runner *r, struct random *random) {
    const struct protocol *p = r->cluster->config.protocol;
    await_trust(r, 0);
    if (r->promises.broken || !allows_crash(r) || !(p->watches || random_chance(random, DETECTION_SHARE))) return;
    uint16_t victim = (uint16_t)random_between(random, 1, node_count(r) - protocol_overseers(p));
    strike(r, FAULT_CRASH, victim);
    await_suspicion(r, victim);
    if (r->promises.broken) return;
    struct directive loss = {.verb = FAULT_LOSS, .timing = FAULT_AT, .from = victim, .probability = 1, .effect = -1};
    loss.hold = random_between(random, 1, 2 * r->cluster->config.watch.interval_ns);
    if (random_chance(random, 0.5) && p->model->tolerates_loss) cluster_direct(r->cluster, &loss, NULL);
    strike(r, FAULT_RESTART, victim);
    await_trust(r, victim);
    await_same_leader(r);
}

/* An injected bug breaks the invariants on purpose. */
static bool checks_invariants(const struct runner *r) {
    const struct runtime_config *c = &r->cluster->config;
    return !c->protocol->user && !c->bugs && r->cluster->class->invariants;
}

/* A given plan rules out the faults of the test, unless the protocol has no other properties. */
static bool tests_promises(const struct runner *r) {
    const struct protocol *p = r->cluster->config.protocol;
    return !p->user && (!r->spec.whole_plan || p->watches);
}

/* The invariants of atomic commit visit every open transaction, which makes a run a fifth slower. */
void promises_begin(struct runner *r) {
    const struct runtime_config *c = &r->cluster->config;
    bool costly = c->protocol->judged_by && text_lists(c->protocol->judged_by, "atomic-commit");
    if (checks_invariants(r) && (!costly || r->spec.seed % COSTLY_EVERY == 1))
        r->cluster->class->invariants(r->cluster->runtime);
}

void promises_test(struct runner *r) {
    const struct runtime_config *c = &r->cluster->config;
    struct random random = random_stream(r->spec.seed, PROMISES_STREAM, RANDOM_PLAN);
    if (!tests_promises(r) || *r->stuck || r->result.broken.assumes || runner_violated(r)) return;
    int64_t held = r->last_arrival - cluster_now(r->cluster);
    bool detects = c->watch.on && !c->founders; /* a detector ignores nodes that are no members */
    detects &= !c->protocol->versioned;         /* its run must end while the copies are equal, not amid a collection */
    if (held > 0 && detects) pass_time(r, held);
    await_same_leader(r);
    bool disturbs = promises_same_leader(c->protocol) && allows_crash(r);
    for (int round = 0; disturbs && round < ELECTION_ROUNDS && !r->promises.broken; round++) {
        disturb_election(r, &random);
        await_same_leader(r);
    }
    if (promises_same_leader(c->protocol)) await_highest_leader(r);
    if (detects) test_detectors(r, &random);
}

/* ---- the verdicts ---- */

static bool was_violated(const struct runner *r, const char *name) {
    for (size_t i = 0; i < json_array_size(r->spec.violated); i++)
        if (!strcmp(json_string_value(json_array_get(r->spec.violated, i)), name)) return true;
    return false;
}

static void tell_invariants(struct runner *r) {
    if (!checks_invariants(r)) return;
    const struct broken_invariant *b = r->cluster->class->invariants(r->cluster->runtime);
    if (!b->node && !was_violated(r, INTERNAL_INVARIANTS)) return;
    struct property p = property_of_run(r->cluster, BY_RUN, INTERNAL_INVARIANTS, b->node ? b->text : NULL);
    if (b->node) {
        p.node = b->node;
        p.time = b->time;
        p.event = b->event;
        p.at_end = false;
    }
    cluster_tell(r->cluster, &p);
}

static void tell_lemmas(struct runner *r) {
    struct property p;
    if (run_lemmas_verdict(r, &p) && (p.verdict == VERDICT_VIOLATED || was_violated(r, LEMMAS)))
        cluster_tell(r->cluster, &p);
}

/* A report lists the protocol's own promises. The others are listed only if they are broken, or were in the saved
 * run. */
void promises_tell(struct runner *r) {
    const struct protocol *protocol = r->cluster->config.protocol;
    const struct promises *s = &r->promises;
    tell_invariants(r);
    tell_lemmas(r);
    for (enum promise i = 0; i < PROMISES && tests_promises(r); i++) {
        bool broken = s->broken && s->which == i;
        bool own = i == PROMISE_LEADER ? promises_same_leader(protocol) : protocol->watches;
        if (!own && !broken && !was_violated(r, PROMISE_NAMES[i])) continue;
        struct property p = property_of_run(r->cluster, BY_RUN, PROMISE_NAMES[i], broken ? s->text : NULL);
        if (broken) p.time = s->time;
        p.evidence = evidence_of_runs(s->judged[i] > 0);
        cluster_tell(r->cluster, &p);
    }
}
