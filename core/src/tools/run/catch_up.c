/* See catch_up.h. Times are in the run's unit, its election timeout. */
#include "tools/run/catch_up.h"

enum { MEASURED_UNITS = 5, DOWN_UNITS = 12 };
#define LULL 1.5         /* a load that has grown so much leaves little of a link for twice the measured one */
#define MESSAGES_LEAST 8 /* in a unit, of the largest size: a slower link would keep heartbeats from the member */

bool catch_up_applies(const struct protocol *p) {
    const char *checkers = p->user || !p->judged_by ? "" : p->judged_by;
    return text_lists(checkers, "replicated-log") || text_lists(checkers, "acknowledged-log");
}

/* False: the budget of memory is spent, so time stands still and the run gets no verdict. */
static bool run_for(struct cluster *c, int64_t ns) {
    return c->class->run(c->runtime, cluster_now(c) + ns, NULL, 0) != QRT_ENOMEM;
}

/* A node may fail to start on a full disk. It must run again once the healing has made room. */
static bool had_full_disk(const struct run_spec *spec, uint16_t node) {
    for (size_t i = 0; i < spec->plan.directives.count && !spec->whole_plan; i++)
        if (spec->plan.directives.at[i].verb == FAULT_FILL && spec->plan.directives.at[i].node == node) return true;
    return false;
}

static bool is_member(const struct cluster *c, const struct cluster_seen *s, uint16_t leader, uint16_t node) {
    const struct protocol_status *led = &s->node[leader].status;
    if (s->node[node].elsewhere || node > s->nodes - s->overseers - s->witnesses) return false;
    if (led->voters) return (led->voting | led->learning) >> (node - 1) & 1;
    return !c->config.founders || node <= c->config.founders;
}

/* A member that has not applied `target`, or 0. Without a leader, the members are not known, and the last answer stays. */
static uint16_t laggard(const struct cluster *c, const struct run_spec *spec, const struct cluster_seen *s,
                        uint64_t target, uint16_t before) {
    uint16_t leader = seen_leader(s);
    for (uint16_t i = 1; leader && i <= s->nodes; i++)
        if ((s->node[i].up || had_full_disk(spec, i)) && is_member(c, s, leader, i) &&
            s->node[i].status.applied < target)
            return i;
    return leader ? 0 : before;
}

static uint64_t committed(const struct cluster_seen *s) {
    uint64_t most = 0;
    for (uint16_t i = 1; i <= s->nodes; i++)
        if (s->node[i].up && s->node[i].status.commit > most) most = s->node[i].status.commit;
    return most;
}

static bool group_catches_up(struct cluster *c, const struct run_spec *spec, uint16_t group, char *why, size_t size) {
    struct cluster_seen s;
    int64_t patience = 10 * spec->patience * spec->election_timeout, until = cluster_now(c) + patience;
    c->class->look(c->runtime, group, &s);
    uint64_t target = committed(&s);
    for (uint16_t late = 0; (late = laggard(c, spec, &s, target, late));) {
        if (cluster_now(c) >= until) {
            char shard[24] = "";
            if (group) text_format(shard, sizeof shard, " of shard %u", group);
            text_format(
                why, size,
                "n%u does not catch up: it has applied %llu of %llu entr(ies)%s, %.4g s after all faults were healed",
                late, (unsigned long long)s.node[late].status.applied, (unsigned long long)target, shard,
                (double)patience / 1e9);
            return false;
        }
        if (!run_for(c, spec->election_timeout / 4)) break;
        c->class->look(c->runtime, group, &s);
        if (seen_leader(&s) && committed(&s) < target) target = committed(&s); /* an early answer may be lost */
    }
    return true;
}

bool catch_up_all(struct cluster *c, const struct run_spec *spec, char *why, size_t size) {
    uint16_t groups = (uint16_t)c->config.shards.count;
    for (uint16_t group = groups ? 1 : 0; group <= groups; group++)
        if (!group_catches_up(c, spec, group, why, size)) return false;
    return true;
}

/* Twice the bytes a second that the busiest node sends, divided among its peers. */
static int64_t slow_rate(struct cluster *c, const struct run_spec *spec) {
    uint64_t before[FAULT_NODES_MAX + 1], most = 0;
    for (uint16_t i = 1; i <= spec->nodes; i++) before[i] = cluster_view(c, i).counts.bytes_sent;
    run_for(c, MEASURED_UNITS * spec->election_timeout);
    for (uint16_t i = 1; i <= spec->nodes; i++) {
        uint64_t now = cluster_view(c, i).counts.bytes_sent;
        if (now > before[i] + most) most = now - before[i];
    }
    uint64_t in_unit = 2 * most / MEASURED_UNITS / (spec->nodes - spec->witnesses - 1u),
             least = MESSAGES_LEAST * CATCH_UP_MESSAGE_BYTES;
    return 1 + (int64_t)(in_unit > least ? in_unit : least) * 1000000000 / spec->election_timeout;
}

static void direct(struct cluster *c, struct directive d) {
    d.timing = FAULT_AT;
    d.effect = -1;
    cluster_direct(c, &d, NULL);
}

/* The member has caught up when it has applied what was committed one unit earlier. */
static bool gains(struct cluster *c, const struct run_spec *spec, uint16_t late, int64_t until, uint64_t *lag) {
    struct cluster_seen s;
    c->class->look(c->runtime, 0, &s);
    while (cluster_now(c) < until) {
        uint64_t target = committed(&s);
        if (!run_for(c, spec->election_timeout)) return true;
        c->class->look(c->runtime, 0, &s);
        if (!s.node[late].up || s.node[late].status.applied >= target) return true;
        *lag = committed(&s) - s.node[late].status.applied;
    }
    return false;
}

struct progress_mark {
    int64_t time;
    uint64_t committed;
};

static struct progress_mark mark_now(struct cluster *c) {
    struct cluster_seen s;
    c->class->look(c->runtime, 0, &s);
    return (struct progress_mark){cluster_now(c), committed(&s)};
}

static double entries_a_second(struct progress_mark from, struct progress_mark to) {
    return to.time > from.time ? ((double)to.committed - (double)from.committed) * 1e9 / (double)(to.time - from.time)
                               : 0;
}

/* lull: the clients wrote much less while the load was measured than afterwards, so the links were too slow. */
static bool try_slow_link(struct cluster *c, const struct run_spec *spec, bool *lull, char *why, size_t size) {
    if (!catch_up_all(c, spec, why, size)) return false;
    struct progress_mark begun = mark_now(c);
    int64_t rate = slow_rate(c, spec);
    struct progress_mark measured = mark_now(c);
    uint16_t late = (uint16_t)(c->class->leader(c->runtime) % (spec->nodes - spec->witnesses) + 1);
    direct(c, (struct directive){.verb = FAULT_CRASH, .target = FAULT_NODE, .node = late});
    run_for(c, DOWN_UNITS * spec->election_timeout);
    direct(c, (struct directive){.verb = FAULT_BANDWIDTH, .to = late, .rate = rate});
    direct(c, (struct directive){.verb = FAULT_RESTART, .target = FAULT_NODE, .node = late});
    /* Enough to send it everything that was ever written, also if new leaders often begin again. */
    int64_t patience = 2 * cluster_now(c) * (1 + RUN_GRACE);
    uint64_t lag = 0;
    bool caught_up = gains(c, spec, late, cluster_now(c) + patience, &lag);
    direct(c, (struct directive){.verb = FAULT_HEAL});
    *lull = entries_a_second(measured, mark_now(c)) > LULL * entries_a_second(begun, measured);
    if (!caught_up)
        text_format(
            why, size,
            "n%u does not catch up: it lags by %llu entr(ies) after %.4g s, although its links carry %lld bytes "
            "a second, twice what the load needs",
            late, (unsigned long long)lag, (double)patience / 1e9, (long long)rate);
    return caught_up;
}

/* Right after the faults, clients may still wait for their timeouts. Then the load is measured once more. */
bool catch_up_slowly(struct cluster *c, const struct run_spec *spec, char *why, size_t size) {
    bool lull = false;
    if (spec->nodes < 3 || spec->nodes - spec->witnesses < 2 || spec->nodes > FAULT_NODES_MAX) return true;
    return try_slow_link(c, spec, &lull, why, size) || (lull && try_slow_link(c, spec, &lull, why, size));
}
