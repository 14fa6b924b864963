/* Which sets of failed replicas serve, and the downtime that follows from that alone. Sets grow by one replica in each
 * round. A set is not tried if one of its subsets does not serve. */
#include <string.h>

#include "cluster/figures/outages.h"
#include "tools/availability/study.h"

#define TRIAL_UNITS 4
#define STEADY_PAUSES 6   /* in a unit, at least */
#define REQUEST_EVENTS 60 /* a steady watch costs no more than the idle cluster does, if a request has so many */

void table_plan(struct study *s) {
    memset(s->serves, 0, sizeof s->serves);
    s->pace.slow = s->design.deadline ? s->design.deadline : OUTAGE_LEAST_NS;
    for (uint32_t request = 0; request < s->design.request_count; request++) study_add(s, request, 0);
}

static int64_t latency_of(struct probe_run *p) {
    int64_t least = INT64_MAX;
    for (int i = 0; i < 3; i++) {
        int64_t asked = probe_now(p);
        if (probe_ask(p, p->pace.unit) && probe_now(p) - asked < least) least = probe_now(p) - asked;
    }
    return least < INT64_MAX ? least : 0;
}

/* The cluster gets over each crash before the next. It may serve for a moment after the last. */
void table_run(const struct study *s, struct task *t, struct probe_run *p) {
    int64_t patience = s->troubled ? pace_patience(s->pace) : TRIAL_UNITS * s->pace.unit;
    p->request = s->design.requests[t->subject];
    if (!probe_begin(p, study_seed(s, STAGE_TABLE, t->subject, t->number), false)) return;
    for (unsigned place = 0; t->number >> place; place++) {
        if (!(t->number >> place & 1)) continue;
        probe_crash(p, p->set->nodes[place], true);
        if (t->number >> place > 1) probe_ask(p, patience);
    }
    uint64_t before = cluster_trace(p->cluster)->count;
    probe_rest(p, s->pace.window);
    t->figures[0] = (double)(cluster_trace(p->cluster)->count - before) / (double)s->pace.window;
    t->serves = probe_ask(p, patience);
    if (t->serves) t->time = latency_of(p);
}

static bool subsets_serve(const bool *serves, unsigned set) {
    for (unsigned left = set; left; left &= left - 1)
        if (!serves[set & ~(left & -left)]) return false;
    return true;
}

/* The probability that the set does not serve, if each replica that is not `gone` is down with that probability. */
static double unserved(const struct study *s, size_t request, unsigned gone, double down) {
    unsigned others = ((1u << s->design.replicas) - 1) & ~gone;
    double sum = 0;
    for (unsigned set = others;; set = (set - 1) & others) {
        double chance = !s->serves[request][set | gone];
        for (unsigned left = others; left && chance > 0; left &= left - 1)
            chance *= set & left & -left ? down : 1 - down;
        sum += chance;
        if (!set) return sum;
    }
}

/* The same if at least one region with a replica has failed. */
static double unserved_by_regions(const struct study *s, const struct replica_set *set, size_t request, double down,
                                  double *none_failed) {
    unsigned of_region[NETWORK_REGIONS_MAX + 1] = {}, count = 0;
    double failed = share_failed(s->design.rates[FAILURE_REGION]), sum = 0;
    for (unsigned place = 0; place < s->design.replicas; place++)
        of_region[s->design.region_of[set->nodes[place]]] |= 1u << place;
    for (size_t region = 1; failed > 0 && region <= NETWORK_REGIONS_MAX; region++)
        if (of_region[region]) of_region[count++] = of_region[region];
    for (unsigned out = 0; out < 1u << count; out++) {
        double chance = 1;
        unsigned gone = 0;
        for (unsigned i = 0; i < count; i++) {
            chance *= out >> i & 1 ? failed : 1 - failed;
            if (out >> i & 1) gone |= of_region[i];
        }
        if (out)
            sum += chance * unserved(s, request, gone, down);
        else
            *none_failed = chance;
    }
    return sum;
}

/* A kind of failure is blamed for the time in which it has hit a replica, and no later kind has. */
static void add_exact(struct study *s, const struct replica_set *set, size_t request) {
    double share = set->share * s->design.requests[request].share, up[FAILURE_REGION + 1] = {1}, none_later = 1,
           below = 0;
    for (size_t f = 0; f < FAILURE_REGION; f++) up[f + 1] = up[f] * (1 - share_failed(s->design.rates[f]));
    s->exact[FAILURE_REGION] += share * unserved_by_regions(s, set, request, 1 - up[FAILURE_REGION], &none_later);
    for (size_t f = 0; f < FAILURE_REGION; f++) {
        double up_to = none_later * unserved(s, request, 0, 1 - up[f + 1]);
        for (unsigned i = 0; i < s->design.replicas; i++) up_to *= up[FAILURE_REGION] / up[f + 1];
        if (s->design.rates[f].mttf > 0) s->exact[f] += share * (up_to - below);
        below = up_to;
    }
}

/* An answer may take as long as in the slowest set that serves: a quorum in another region is no outage. */
void table_take(struct study *s, const struct task *tasks, size_t count) {
    for (const struct task *t = tasks; t < tasks + count; t++) {
        s->serves[t->subject][t->number] = t->serves;
        if (!t->number) s->idle_events = t->figures[0];
        if (!s->design.deadline && OUTAGE_SLOWER * t->time > s->pace.slow) s->pace.slow = OUTAGE_SLOWER * t->time;
    }
    for (const struct task *t = tasks; t < tasks + count; t++)
        for (unsigned place = 0; place < s->design.replicas; place++)
            if (1u << place > t->number && subsets_serve(s->serves[t->subject], t->number | 1u << place))
                study_add(s, t->subject, t->number | 1u << place);
    if (s->tasks.count) return;
    if (s->pace.unit < 2 * s->pace.slow) s->pace.unit = 2 * s->pace.slow;
    if (s->pace.window < s->pace.unit) s->pace.window = s->pace.unit;
    s->pace.pause = s->pace.unit / STEADY_PAUSES;
    if (s->idle_events * (double)s->pace.pause > REQUEST_EVENTS)
        s->pace.pause = (int64_t)(REQUEST_EVENTS / s->idle_events);
    memset(s->exact, 0, sizeof s->exact);
    for (size_t i = 0; i < s->design.sets.count * s->design.request_count; i++)
        add_exact(s, &s->design.sets.at[i / s->design.request_count], i % s->design.request_count);
}
