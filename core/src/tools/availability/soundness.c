/* What a study assumes of its design, and how it makes sure.
 *
 *  1. A window covers all that a turn sets off. So it is longer than each fail-over and each timer.
 *  2. Time beyond the window changes nothing. So some failures also last far longer, and must end in the same way.
 *  3. Episodes are independent. So after each part has failed in turn, the cluster must be as good as new. */
#include "tools/availability/study.h"

#include "report/text/words.h"

#define STALLS_IN_UNIT 3
#define LONG_OUTAGE 1000 /* units */
#define LONG_SERVICE 50  /* units; a cluster that serves has far more events */
#define DEGRADED_UNITS 12

static int64_t longer_of(int64_t a, int64_t b) {
    return a > b ? a : b;
}

/* ---- the pace ---- */

/* Nodes that are no replicas hold nothing of the key, so one stands for all. */
void pace_plan(struct study *s) {
    const struct failure_process *p = &s->design.process;
    for (uint8_t k = 0; k < p->count; k++) {
        bool all = !p->kinds[k].first || p->kinds[k].failure == FAILURE_REGION;
        for (unsigned i = 0; i < (all ? p->kinds[k].count : 1U); i++)
            study_add(s, (uint32_t)array_push(&s->alone, (struct alone){{k, (uint8_t)i}}), 0);
    }
}

static bool serves_after(struct probe_run *p, struct part part, int64_t *stall) {
    int64_t begun = probe_now(p);
    probe_turn(p, part);
    bool serves = probe_ask(p, pace_patience(p->pace));
    if (serves) *stall = longer_of(*stall, probe_now(p) - begun);
    probe_rest(p, p->pace.window);
    return serves && probe_ask(p, pace_patience(p->pace));
}

/* All tasks have one seed, so that one of them hits the leader. Until the pace is known, the start shows its order. */
void pace_run(const struct study *s, struct task *t, struct probe_run *p) {
    if (!probe_begin(p, study_seed(s, STAGE_PACE, 0, 0), false)) return;
    t->time = longer_of(probe_now(p) - p->pace.unit, 0);
    p->pace.unit = p->pace.window = longer_of(p->pace.unit, 2 * t->time);
    if (p->longest_timer > p->pace.unit && p->longest_timer < 10 * p->pace.unit) p->pace.window = p->longest_timer;
    t->serves = serves_after(p, s->alone.at[t->subject].part, &t->time);
    t->recovers = serves_after(p, s->alone.at[t->subject].part, &t->time);
    t->keeps = t->recovers && (!s->design.has_keys || probe_has_first_write(p));
}

void pace_take(struct study *s, const struct task *tasks, size_t count) {
    for (const struct task *t = tasks; t < tasks + count; t++) {
        struct alone *a = &s->alone.at[t->subject];
        *a = (struct alone){a->part, t->serves, t->recovers, t->keeps, t->time};
        s->pace.unit = longer_of(s->pace.unit, STALLS_IN_UNIT * t->time);
    }
    s->first_unit = s->pace.window = s->pace.unit;
}

/* ---- checks ---- */

enum check { CHECK_RENEWAL, CHECK_LONG_FAILURE, CHECK_LONG_OUTAGE };

static double failures_a_second(const struct failure_process *p) {
    double rate = 0;
    for (size_t k = 0; k < p->count; k++) rate += p->kinds[k].count / p->kinds[k].rates.mttf;
    return rate;
}

/* Of each kind, the part whose failure has the longest stall; it has usually held the leader. */
void checks_plan(struct study *s) {
    study_add(s, CHECK_RENEWAL, 0);
    study_add(s, CHECK_LONG_OUTAGE, 0);
    for (uint32_t i = 0, worst = 0; i < s->alone.count; i++) {
        const struct alone *a = s->alone.at;
        if (a[i].part.kind != a[worst].part.kind || a[i].stall > a[worst].stall) worst = i;
        if (i + 1 == s->alone.count || a[i + 1].part.kind != a[i].part.kind) study_add(s, CHECK_LONG_FAILURE, worst);
    }
}

static const char *failure_of(const struct study *s, struct part part) {
    return failure_names[s->design.process.kinds[part.kind].failure];
}

static bool survives_each(const struct study *s, uint8_t kind) {
    for (size_t i = 0; i < s->alone.count; i++)
        if (s->alone.at[i].part.kind == kind && !s->alone.at[i].serves) return false;
    return true;
}

/* What one failure does by itself is no damage that adds up: episodes count it. */
static void check_renewal(const struct study *s, struct probe_run *p) {
    for (size_t i = 0; i < (s->design.forgets ? 2 : 1) * s->alone.count && !p->error->status; i++) {
        const struct alone *a = &s->alone.at[i % s->alone.count];
        int64_t stall = 0;
        if (!a->keeps) continue;
        bool serves = serves_after(p, a->part, &stall) || !survives_each(s, a->part.kind);
        serves = serves_after(p, a->part, &stall) && serves;
        if ((serves && (!s->design.has_keys || probe_has_first_write(p))) || p->error->status) continue;
        error_set(
            p->error, QRT_EUNSUPPORTED,
            "%s does not fully recover from a %s: one at a time, and each repaired, they add up and %s. So it has "
            "no steady availability: leave that failure out, or use a design that restores its replicas",
            s->design.protocol, failure_of(s, a->part), serves ? "lose its data" : "stop it");
    }
}

/* Crashes the first replicas until the service stops. Only the last of them returns, so all others are needed. */
static void turn_outage(const struct study *s, struct probe_run *p, bool down) {
    for (unsigned place = 0; place < s->design.replicas && s->serves[0][(1U << place) - 1]; place++) {
        if (down || !s->serves[0][(2U << place) - 1]) probe_crash(p, p->set->nodes[place], down);
        if (down) probe_ask(p, p->pace.unit);
    }
}

static void turn_checked(const struct study *s, const struct task *t, struct probe_run *p, bool fails) {
    if (t->subject == CHECK_LONG_OUTAGE)
        turn_outage(s, p, fails);
    else
        probe_turn(p, s->alone.at[t->number].part);
}

/* Whether the part that was repaired does its share again. */
static bool survives_another(const struct study *s, struct part repaired, struct probe_run *p) {
    uint8_t next = (uint8_t)((repaired.number + 1) % s->design.process.kinds[repaired.kind].count);
    if (!survives_each(s, repaired.kind)) return true;
    probe_rest(p, p->pace.window);
    probe_turn(p, (struct part){repaired.kind, next});
    return probe_ask(p, pace_patience(p->pace));
}

static double longest_repair(const struct study *s) {
    double longest = 0;
    for (size_t f = 0; f < FAILURES; f++)
        if (s->design.rates[f].mttr > longest) longest = s->design.rates[f].mttr;
    return longest;
}

/* Returns two bits: whether it serves at the end of the failure, and is whole after the repair. quiet: units, beyond the window. */
static unsigned course_of(const struct study *s, struct task *t, struct probe_run *p, int64_t quiet) {
    bool expected = t->subject == CHECK_LONG_FAILURE && s->alone.at[t->number].serves;
    if (!probe_begin(p, study_seed(s, STAGE_PACE, 0, 0), false)) return 0;
    turn_checked(s, t, p, true);
    probe_rest(p, p->pace.window);
    for (int64_t i = 0; i < quiet && (double)(i * p->pace.unit) / 1e9 < 10 * longest_repair(s); i++)
        probe_rest(p, p->pace.unit);
    bool serves = probe_ask(p, expected || s->troubled ? pace_patience(p->pace) : 3 * p->pace.unit);
    if (serves && quiet) t->troubled = probe_watch_steadily(p, DEGRADED_UNITS * p->pace.unit, INT64_MAX).stalled;
    turn_checked(s, t, p, false);
    bool recovers = probe_ask(p, pace_patience(p->pace));
    bool whole = recovers && (!expected || survives_another(s, s->alone.at[t->number].part, p));
    return (serves ? 1U : 0U) | (whole ? 2U : 0U);
}

static void check_skipping(const struct study *s, struct task *t, struct probe_run *p) {
    struct probe_run brief = *p;
    unsigned usual = course_of(s, t, &brief, 0);
    int64_t quiet = usual & 1 ? LONG_SERVICE : LONG_OUTAGE;
    probe_end(&brief);
    if (p->error->status || course_of(s, t, p, quiet) == usual || p->error->status) return;
    error_set(p->error, QRT_EUNSUPPORTED,
              "%s behaves differently after a failure of %s than after one of %s. Availability skips such quiet time: "
              "use a sweep with a random plan",
              s->design.protocol, cell_seconds((double)(quiet * p->pace.unit) / 1e9).text,
              cell_seconds((double)p->pace.window / 1e9).text);
}

void checks_run(const struct study *s, struct task *t, struct probe_run *p) {
    double between = 1 / failures_a_second(&s->design.process), window = (double)s->pace.window / 1e9;
    if (t->subject != CHECK_RENEWAL) return check_skipping(s, t, p);
    if (between < 3 * window)
        error_set(p->error, QRT_EUNSUPPORTED,
                  "something fails every %s, and %s takes %s to settle, so there is no quiet time to skip: use a sweep "
                  "with a random plan, and measure availability",
                  cell_seconds(between).text, s->design.protocol, cell_seconds(window).text);
    else if (probe_begin(p, study_seed(s, STAGE_CHECKS, 0, 0), false))
        check_renewal(s, p);
}

void checks_take(struct study *s, const struct task *tasks, size_t count) {
    for (size_t i = 0; i < count; i++) s->troubled |= tasks[i].troubled;
}
