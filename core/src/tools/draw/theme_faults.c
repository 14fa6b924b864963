/* The faults of themes (themes.h). Half of them hit one node, the victim, so that they meet.
 *
 * 1. They know no protocol, and stay within its fault model. Every lost disk is guarded.
 * 2. They have ended, and all nodes run again, at the end of the plan.
 * 3. Times are drawn from a few octaves, because a race may need a thousandth of a timeout or several timeouts. */

#include "cluster/verdict/assumption.h"
#include "fault/traps.h"
#include "tools/draw/themes.h"

#define THEME_FAULT_STREAM 141
#define THEME_UNITS 30

struct troubling {
    struct run_spec *spec;
    const struct draw_request *request;
    const struct themes *themes;
    struct random random;
    int64_t unit, end;
    uint16_t nodes, victim; /* nodes: those that may fail, without spares */
    uint16_t mortal;        /* if an option bounds the crashes: only so many nodes from the victim on fail; else 0 */
};

#define ONE_OF(t, list) (list)[random_below(&(t)->random, sizeof(list) / sizeof *(list))]

static bool odds(struct troubling *t, double p) {
    return random_chance(&t->random, p);
}

/* Between so many hundredths of the unit. Each octave is about equally likely. */
static int64_t span(struct troubling *t, int64_t low, int64_t high) {
    uint64_t octaves = 1;
    while (low << octaves < high) octaves++;
    low <<= random_below(&t->random, octaves);
    int64_t ns = random_between(&t->random, t->unit * low / 100, t->unit * (2 * low < high ? 2 * low : high) / 100);
    return ns > 100000 ? ns - ns % 10000 : ns;
}

static uint16_t any_node(struct troubling *t) {
    if (t->mortal) return (uint16_t)((t->victim - 1u + random_below(&t->random, t->mortal)) % t->nodes + 1);
    return (uint16_t)random_between(&t->random, 1, t->nodes + t->spec->spares);
}

static uint16_t likely_victim(struct troubling *t) {
    return odds(t, 0.5) ? t->victim : any_node(t);
}

static struct directive fault_at(uint8_t verb, int64_t at, int64_t hold) {
    return (struct directive){.verb = verb, .timing = FAULT_AT, .at = at, .hold = hold, .effect = -1};
}

static struct directive fault_of(uint8_t verb, uint16_t node, int64_t at, int64_t hold) {
    struct directive d = fault_at(verb, at, hold);
    d.target = FAULT_NODE;
    d.node = node;
    return d;
}

static void inflict(struct troubling *t, struct directive d) {
    bool of_witness = d.verb == FAULT_CRASH && d.node <= t->nodes && d.node + t->spec->witnesses > t->nodes;
    if (d.at >= t->end || (!of_witness && directive_breaks(&d, t->request->protocol->model))) return;
    if (d.at + d.hold > t->end) d.hold = t->end - d.at;
    if (d.moment_count && d.until + d.hold > t->end) d.until = t->end - d.hold;
    if (!d.moment_count || d.until > d.at) plan_add(&t->spec->plan, &d);
}

static bool may_trigger(const struct troubling *t) {
    return t->request->aim != AIM_NEVER && !t->request->outside && !t->request->damage;
}

/* The fault waits for a step of its node, or without a node for that of any. */
static void await_step(struct troubling *t, struct directive *d, const char *moment, int64_t wait) {
    if (!may_trigger(t)) {
        if (!d->node) d->node = any_node(t), d->target = d->verb == FAULT_PARTITION ? 0 : FAULT_NODE;
        return;
    }
    text_format(d->on[d->moment_count++], FAULT_MOMENT_MAX, "%s", moment);
    d->by = d->node;
    d->until = d->at + wait;
}

/* ---- crashes ---- */

static struct directive crash_for(struct troubling *t, uint16_t node, int64_t at, int64_t hold) {
    static const uint8_t fates[] = {QRT_DISK_KEPT, QRT_DISK_UNSYNCED_LOST, QRT_DISK_LOST};
    struct directive d = fault_of(FAULT_CRASH, node, at, hold);
    if (!node) d.target = 0;
    if (t->request->protocol->model->loses_unsynced) d.disk = ONE_OF(t, fates);
    return d;
}

static struct directive disk_lost(struct troubling *t, uint16_t node, int64_t at) {
    struct directive d = crash_for(t, node, at, span(t, 1, 100));
    d.disk = t->themes->damages && !t->request->never_damages && odds(t, 0.5) ? QRT_DISK_DAMAGED : QRT_DISK_WIPED;
    d.guarded = true;
    return d;
}

/* A node fails, and others fail while the cluster reacts. They return in any order. */
static void add_burst(struct troubling *t, int64_t at) {
    static const char *const steps[] = {"role",    "persist",   "stored", "send",
                                        "receive", "broadcast", "rare",   "rare-order"};
    bool cuts = t->request->protocol->model->tolerates_partition;
    for (int64_t i = 0, count = random_between(&t->random, 2, 4); i < count; i++) {
        uint16_t node = any_node(t);
        struct directive d = crash_for(t, node, at, span(t, 2, 400));
        if (cuts && odds(t, 0.4)) {
            d = fault_at(FAULT_PARTITION, at, span(t, 50, 400));
            d.shape = FAULT_ONE;
            d.node = node;
        }
        if (i && odds(t, 0.4))
            await_step(t, &d, ONE_OF(t, steps), 2 * t->unit);
        else if (d.verb == FAULT_CRASH && !t->mortal && odds(t, 0.4))
            d.target = FAULT_LEADER, d.node = 0;
        inflict(t, d);
        at += span(t, 1, 200);
    }
}

static void add_bursts(struct troubling *t) {
    for (int64_t at = span(t, 100, 400); at < t->end; at += span(t, 200, 700)) add_burst(t, at);
}

/* Terms pass quickly: each leader is cut off or deaf until another one leads. */
static void add_turnover(struct troubling *t) {
    static const uint8_t shapes[] = {FAULT_SOLO, FAULT_SOLO, FAULT_SOLO, FAULT_HALVES, FAULT_BRIDGE};
    uint8_t shape = t->request->protocol->leaderless ? FAULT_HALVES : ONE_OF(t, shapes);
    for (int64_t at = span(t, 200, 400); at < t->end;) {
        struct directive d = fault_at(FAULT_PARTITION, at, span(t, 150, 400));
        d.shape = shape;
        d.one_way = odds(t, 0.15);
        inflict(t, d);
        at += d.hold + span(t, 10, 200);
    }
}

/* ---- disks ---- */

/* For a moment, the messages to a node take a detour of about `late`, so that it lags. Meanwhile nodes save checkpoints,
 * so that it needs a snapshot. */
static void add_hiccup(struct troubling *t, uint16_t node, int64_t at, int64_t late) {
    const struct protocol_log *log = t->request->protocol->log;
    struct directive detour = fault_at(FAULT_REORDER, at, span(t, 5, 60));
    struct directive save = fault_at(FAULT_CHECKPOINT, at + random_between(&t->random, 0, detour.hold), 0);
    detour.to = node;
    detour.probability = 1;
    detour.delay = (struct distribution){DIST_CONSTANT, detour.hold + random_between(&t->random, 0, late)};
    save.target = FAULT_ALL;
    inflict(t, detour);
    if (log && log->saves) inflict(t, save);
}

/* Syncs take so long that checkpoints, snapshots and messages overtake each other. */
static void add_slow_disks(struct troubling *t) {
    bool hiccups = odds(t, 0.7);
    for (int64_t at = span(t, 50, 400); at < t->end;) {
        uint16_t node = likely_victim(t);
        struct directive slow = fault_of(FAULT_SLOW, node, at, span(t, 200, 800));
        slow.slows_disk = true;
        slow.delay = (struct distribution){DIST_CONSTANT, span(t, 3, 200)};
        inflict(t, slow);
        for (int64_t then = at; hiccups && then < at + slow.hold; then += span(t, 100, 300))
            add_hiccup(t, node, then, slow.delay.a);
        if (odds(t, 0.4)) {
            int64_t then = at + random_between(&t->random, 0, slow.hold);
            struct directive crash = crash_for(t, node, then, span(t, 5, 200));
            if (odds(t, 0.5)) crash.target = FAULT_LEADER, crash.node = 0;
            inflict(t, crash);
        }
        at += slow.hold + span(t, 5, 200);
    }
}

/* A node has room in its last log file, so a full disk matters most to checkpoints and restarts. */
static void add_full_disks(struct troubling *t) {
    const struct protocol *p = t->request->protocol;
    for (int64_t at = span(t, 50, 800); at < t->end - 9 * t->unit; at += span(t, 200, 1200)) {
        uint16_t node = likely_victim(t);
        int64_t hold = span(t, 100, 800), then = at + random_between(&t->random, 1, hold);
        inflict(t, fault_of(FAULT_FILL, node, at, hold));
        if (p->log && p->log->saves) inflict(t, fault_of(FAULT_CHECKPOINT, node, at + hold / 4, 0));
        if (odds(t, 0.4)) continue;
        bool lost = p->model->crash_wipes && protocol_votes(p) && !spec_get(t->spec, "shards") && odds(t, 0.5);
        inflict(t, lost ? disk_lost(t, node, then) : crash_for(t, node, then, span(t, 1, 100)));
        inflict(t, fault_of(FAULT_RESTART, node, at + hold + t->unit, 0));
    }
}

/* A minority is cut off, does what it can, loses its disks, and returns. */
static void add_forgetful_minority(struct troubling *t, int64_t at) {
    struct directive split = fault_at(FAULT_PARTITION, at, span(t, 150, 400));
    uint16_t all = (uint16_t)(t->nodes + t->spec->spares), first = likely_victim(t);
    split.group_count = 2;
    for (uint16_t i = 0; i < all; i++) split.group_of[(first - 1 + i) % all + 1] = i < (t->nodes - 1) / 2 ? 1 : 2;
    if (t->nodes < 3) return;
    inflict(t, split);
    for (uint16_t node = 1; node <= all; node++)
        if (split.group_of[node] == 1) inflict(t, disk_lost(t, node, at + split.hold - FAULT_PERIOD_MIN_NS));
}

/* A disk is lost right after its node has promised something, or at any time. */
static void add_lost_disks(struct troubling *t) {
    static const char *const promises[] = {"vote",   "candidate",  "leader",  "ack",
                                           "commit", "checkpoint", "restore", "rare"};
    bool apart = odds(t, 0.3);
    for (int64_t at = span(t, 200, 400); at < t->end; at += apart ? span(t, 500, 1000) : span(t, 100, 600)) {
        bool aimed = odds(t, 0.5);
        struct directive d = disk_lost(t, aimed ? 0 : likely_victim(t), at);
        if (aimed) await_step(t, &d, ONE_OF(t, promises), 3 * t->unit);
        if (apart)
            add_forgetful_minority(t, at);
        else
            inflict(t, d);
    }
}

static void add_lost_witnesses(struct troubling *t) {
    for (int64_t at = span(t, 200, 1600); at < t->end; at += span(t, 200, 1600)) {
        uint16_t witness = (uint16_t)(t->nodes - random_below(&t->random, t->spec->witnesses));
        struct directive d = crash_for(t, witness, at, span(t, 1, 50));
        d.disk = QRT_DISK_WIPED;
        inflict(t, d);
    }
}

/* ---- messages ---- */

/* A few messages, or copies of them, arrive several terms late: at any time, or when their receiver has moved on. */
static void add_late_messages(struct troubling *t) {
    static const char *const releases[] = {RELEASE_AGAIN, RELEASE_AGAIN, "leader", "candidate",
                                           "role",        "term",        "start"};
    for (int64_t count = random_between(&t->random, 1, 3); count; count--) {
        bool copies = odds(t, 0.6), trap = may_trigger(t) && odds(t, 0.7);
        struct directive d = fault_at(copies ? FAULT_DUPLICATE : trap ? FAULT_POSTPONE : FAULT_REORDER, 0, 0);
        d.probability = (double)random_between(&t->random, 1, copies ? 15 : 5) / 100;
        d.delay = (struct distribution){DIST_UNIFORM, 0, span(t, 300, 1200)};
        if (trap) {
            text_format(d.on[d.moment_count++], FAULT_MOMENT_MAX, "send:~%d", (int)random_between(&t->random, 1, 999));
            d.until = t->end;
            d.count = 400;
            d.probability *= 4;
            if (!copies && odds(t, 0.4)) d.probability = 0.8; /* so some news hardly spreads */
            if (odds(t, 0.5)) text_format(d.release, FAULT_MOMENT_MAX, "%s", ONE_OF(t, releases));
            if (*d.release && odds(t, 0.6)) d.delay.b = span(t, 1, 100);
        } else {
            d.hold = t->end;
        }
        inflict(t, d);
    }
}

/* Most messages and syncs are quick, and a few take a hundred times as long. So any of them may be overtaken. */
static void add_heavy_tails(struct troubling *t) {
    struct directive late = fault_at(FAULT_REORDER, 0, t->end);
    late.probability = 1;
    late.delay = (struct distribution){DIST_PARETO, span(t, 1, 8) / 4, .shape = 1};
    inflict(t, late);
    for (uint16_t node = 1; node <= t->nodes; node++)
        for (int64_t at = span(t, 10, 400); at < t->end; at += span(t, 50, 800)) {
            struct directive slow = fault_of(FAULT_SLOW, node, at, span(t, 5, 100));
            slow.slows_disk = true;
            slow.delay = (struct distribution){DIST_CONSTANT, span(t, 2, 200)};
            inflict(t, slow);
            at += slow.hold;
        }
}

/* A client's request is repeated as it arrives, and its copy comes after other requests. The first answer may be
 * lost. */
static void add_copied_requests(struct troubling *t) {
    struct directive loss = fault_at(FAULT_LOSS, 0, t->end);
    loss.probability = (double)random_between(&t->random, 5, 20) / 100;
    inflict(t, loss);
    for (int64_t at = span(t, 200, 400); may_trigger(t) && at < t->end - t->unit; at += span(t, 50, 100)) {
        struct directive hold = fault_at(FAULT_HOLD, at, 0), copy = fault_at(FAULT_DELIVER, at + span(t, 5, 25), 0);
        hold.draw = copy.draw = -1;
        inflict(t, hold);
        text_format(copy.name, sizeof copy.name, "client request");
        copy.copy = true;
        inflict(t, copy);
        hold.at = copy.at;
        hold.end = true;
        inflict(t, hold);
    }
}

/* Links, or the steps of a node, are for a while nearly too slow for the timeouts. */
static void add_slowness(struct troubling *t) {
    for (int64_t at = span(t, 50, 400); at < t->end;) {
        struct directive d = fault_at(FAULT_DELAY, at, span(t, 200, 800));
        d.delay = (struct distribution){DIST_UNIFORM, 0, span(t, 12, 100)};
        uint16_t node = likely_victim(t);
        uint64_t style = random_below(&t->random, 4);
        if (style == 1) d.from = node;
        if (style == 2) d.to = node;
        if (style == 3) {
            d = fault_of(FAULT_SLOW, node, at, d.hold);
            d.delay = (struct distribution){DIST_CONSTANT, span(t, 1, 16) / 2};
        }
        inflict(t, d);
        at += d.hold + span(t, 50, 400);
    }
}

/* Each clock is as fast or as slow as leases allow. */
static void add_drifting_clocks(struct troubling *t) {
    for (uint16_t node = 1; node <= t->nodes; node++) {
        struct directive d = fault_of(FAULT_SKEW, node, t->unit, t->end);
        d.drift_ppm = t->request->protocol->model->drift_ppm * (odds(t, 0.5) ? 1 : -1);
        inflict(t, d);
    }
}

/* ---- members ---- */

static void add_change(struct troubling *t, uint8_t verb, uint16_t node, uint16_t other, int64_t at) {
    struct directive d = fault_at(verb, at, 0);
    d.group_count = 1;
    d.group_of[node] = d.group_of[other] = 1;
    inflict(t, d);
}

/* Around each change, a node is cut off so that it misses the change, or nodes fail before the change is complete. A
 * node that loses its disk may then meet the one that has missed the change, and not the newcomer. */
static void disturb_change(struct troubling *t, uint16_t newcomer, int64_t at) {
    struct directive cut = fault_at(FAULT_PARTITION, at - span(t, 1, 20), 0);
    uint16_t node = any_node(t);
    struct directive lost = disk_lost(t, node, at + span(t, 1, 200));
    bool loses = has_theme(t->themes, THEME_LOST_DISKS) || odds(t, 0.4), shifts = loses && odds(t, 0.5);
    cut.hold = shifts ? lost.at - cut.at : span(t, 100, 800);
    cut.shape = FAULT_ONE;
    cut.node = likely_victim(t);
    if (shifts || odds(t, 0.5)) inflict(t, cut);
    if (odds(t, 0.3)) add_burst(t, at + span(t, 1, 16) / 4);
    if (odds(t, 0.5)) lost.target = FAULT_LEADER, lost.node = 0;
    if (loses) inflict(t, lost);
    cut.at = lost.at + FAULT_PERIOD_MIN_NS;
    cut.hold = span(t, 200, 600);
    cut.node = newcomer;
    if (shifts) inflict(t, cut);
}

/* All spares become learners, and stay so. */
static void add_learners(struct troubling *t) {
    for (int64_t at = 2 * t->unit; at < t->end; at += t->unit) inflict(t, fault_at(FAULT_ADD, at, 0));
}

/* Requests are repeated, because there may be no leader. */
static void add_member_changes(struct troubling *t) {
    uint16_t added = 0, spares = t->spec->spares;
    if (odds(t, 0.3)) return add_learners(t);
    for (int64_t at = span(t, 200, 400); at < t->end; at += span(t, 100, 500)) {
        uint16_t newest = (uint16_t)(t->nodes + (added < spares ? ++added : random_between(&t->random, 1, spares)));
        uint16_t other = odds(t, 0.3) ? any_node(t) : 0, leaving = any_node(t);
        int64_t then = at + span(t, 20, 100);
        bool grows = odds(t, 0.7);
        inflict(t, fault_at(FAULT_ADD, at, 0));
        if (grows) add_change(t, FAULT_PROMOTE, newest, other ? other : newest, then);
        if (grows) add_change(t, FAULT_PROMOTE, newest, newest, then + t->unit);
        if (!grows) add_change(t, FAULT_REMOVE, leaving, other ? other : leaving, then);
        if (odds(t, 0.2)) inflict(t, fault_of(FAULT_TRANSFER, any_node(t), then + FAULT_PERIOD_MIN_NS, 0));
        disturb_change(t, newest, then);
    }
}

/* ---- the plan ---- */

/* Removes the usual crashes, pauses and faults of links, which would drown those of the themes. */
static void remove_usual_faults(struct plan *p) {
    size_t kept = 0;
    for (size_t i = 0; i < p->directives.count; i++)
        if (p->directives.at[i].verb > FAULT_CORRUPT) p->directives.at[kept++] = p->directives.at[i];
    p->directives.count = kept;
}

void themes_draw_faults(struct run_spec *spec, const struct draw_request *request, const struct themes *themes) {
    const struct protocol *p = request->protocol;
    const char *spares = spec_get(spec, "spares");
    struct troubling t = {spec, request, themes, random_stream(spec->seed, THEME_FAULT_STREAM, RANDOM_CONFIG)};
    const char *most = p->model->synchrony ? spec_get(spec, p->model->crashes) : NULL;
    t.end = spec->drawn_length;
    t.unit = t.end / THEME_UNITS;
    t.nodes = (uint16_t)(spec->nodes - protocol_overseers(p));
    t.victim = (uint16_t)random_between(&t.random, 1, t.nodes);
    bool changes = has_theme(themes, THEME_CHANGES) && spares && atoi(spares) > 0;
    if (changes) spec->spares = (uint16_t)atoi(spares);
    bool asked_for = request->outside || request->damage || request->changes || request->aim == AIM_ALWAYS;
    bool alone = !asked_for && !spec_get(spec, "cache_lease") && odds(&t, 0.7);
    bool bursts = has_theme(themes, THEME_BURSTS) || (alone && (p->model->synchrony || odds(&t, 0.2)));
    if (most) t.mortal = (uint16_t)atoi(most);
    if (most && (!alone || !t.mortal || t.mortal >= t.nodes)) return; /* the usual plan has used up the crashes */
    if (alone) remove_usual_faults(&spec->plan);
    if (bursts) add_bursts(&t);
    if (alone && !bursts && odds(&t, 0.75)) add_turnover(&t);
    if (has_theme(themes, THEME_SLOW_DISKS)) add_slow_disks(&t);
    if (has_theme(themes, THEME_FULL_DISKS)) add_full_disks(&t);
    if (has_theme(themes, THEME_LOST_DISKS)) add_lost_disks(&t);
    if (has_theme(themes, THEME_LATE_MESSAGES)) add_late_messages(&t);
    if (has_theme(themes, THEME_HEAVY_TAILS)) add_heavy_tails(&t);
    if (has_theme(themes, THEME_COPIED_REQUESTS)) add_copied_requests(&t);
    if (has_theme(themes, THEME_SLOWNESS) && !p->model->synchrony) add_slowness(&t);
    if (has_theme(themes, THEME_READS) && spec_get(spec, "lease")) add_drifting_clocks(&t);
    if (changes) add_member_changes(&t);
    if (spec->witnesses && odds(&t, 0.3)) add_lost_witnesses(&t);
    struct directive heal = fault_at(FAULT_HEAL, t.end, 0), restart = fault_at(FAULT_RESTART, t.end, 0);
    restart.target = FAULT_ALL;
    plan_add(&spec->plan, &heal);
    plan_add(&spec->plan, &restart);
    if (!request->outside) spec_fit_crashes(spec, p);
}
