/* Delta debugging (Zeller and Hildebrandt 2002, ddmin by complements) over the directives of a plan, then
 * over what each directive says: shorter, sooner over, a plainer disk, a rounder number. Then single
 * directives once more, since a plainer one may have made another needless. The phases, and what ends
 * each:
 *
 *   EMPTY     no directives: the failure may not need any      one try
 *   REDUCE    without a chunk of them, finer and finer         no single directive can go
 *   SIMPLIFY  one rule on one directive                        no rule applies and still fails
 *   AGAIN     REDUCE by single directives, when SIMPLIFY found something
 *   DONE
 *
 * Every accepted step removes a directive or applies a rule, and every rule ends (a length halves down to a floor,
 * other fields change once), so shrinking terminates. */
#include "tools/shrink/plan.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "fault/stride.h"

#define LENGTH_FLOOR_NS 1000000 /* shorter faults than this are no plainer */
#define ROUND_NS 100000000      /* a rounder time is a multiple of this */

enum phase { PHASE_EMPTY = 1, PHASE_REDUCE = 2, PHASE_SIMPLIFY = 3, PHASE_AGAIN = 4, PHASE_DONE = 5 };

struct shrink {
    struct plan best;
    enum phase phase;
    bool waiting;              /* for a report */
    bool progress, simplified; /* in this pass over the chunks; in this SIMPLIFY */
    size_t granularity, chunk; /* REDUCE, AGAIN */
    size_t directive, rule;    /* SIMPLIFY */
    struct stride stride;
    bool only_removes, leaps;
    struct plan tried;
    uint32_t tries;
};

void sieve_offer(struct sieve *s, const struct directive *d, bool stays) {
    if (!follows_trigger(d)) *s = (struct sieve){s->to};
    s->gap = time_add(s->gap, d->at);
    s->orphaned |= !stays && (d->moment_count || !follows_trigger(d));
    if (!stays || s->orphaned) return;
    plan_add(s->to, d);
    array_last(&s->to->directives)->at = s->gap;
    s->gap = 0;
}

/* Rules: each makes a directive plainer, or says that it cannot. */

static bool rule_once(struct directive *d) {
    if (d->timing != FAULT_EVERY || d->gap.kind) return false; /* only the seed determines when a random firing began */
    d->timing = FAULT_AT;
    d->until = d->period = 0;
    return true;
}

static bool rule_fewer(struct directive *d) {
    int64_t period = d->gap.kind ? d->gap.a : d->period;
    if (d->timing != FAULT_EVERY || d->until == INT64_MAX || d->until < d->at + 2 * period) return false;
    d->until = d->at + (d->until - d->at) / 2;
    return true;
}

static bool rule_no_last_moment(struct directive *d) {
    if (d->moment_count < 2) return false;
    d->moment_count--;
    return true;
}

static bool without_first_moments(struct directive *d, uint8_t count) {
    if (d->moment_count <= count) return false;
    d->moment_count -= count;
    memmove(d->on[0], d->on[count], d->moment_count * sizeof *d->on);
    return true;
}

static bool rule_no_first_moment(struct directive *d) {
    return without_first_moments(d, 1);
}

/* Campaigns draw chains in rounds of three. */
static bool rule_no_first_round(struct directive *d) {
    return without_first_moments(d, 3);
}

static bool rule_half_nth(struct directive *d) {
    if (!d->passes) return false;
    d->passes /= 2;
    d->nth_given = d->passes;
    return true;
}

static bool rule_half_count(struct directive *d) {
    if (d->count < 2) return false;
    d->count /= 2;
    return true;
}

/* For an aimed directive that repeats: the first quarter of its wait goes. */
static bool rule_wait_later(struct directive *d) {
    if (follows_trigger(d) || d->count < 2 || d->until == INT64_MAX || d->until - d->at < ROUND_NS) return false;
    d->at += (d->until - d->at) / 4;
    return true;
}

static bool rule_no_effect(struct directive *d) {
    if (d->verb != FAULT_CRASH || d->effect < 0) return false;
    d->effect = -1;
    return true;
}

static bool rule_disk_kept(struct directive *d) {
    if (d->disk == QRT_DISK_KEPT) return false;
    if (disk_forgets(d->disk)) d->guarded = false;
    d->disk = QRT_DISK_KEPT;
    return true;
}

static bool rule_disk_unsynced(struct directive *d) {
    if (!disk_forgets(d->disk)) return false;
    d->disk = QRT_DISK_UNSYNCED_LOST;
    d->guarded = false;
    return true;
}

static bool rule_both_ways(struct directive *d) {
    if (!d->one_way) return false;
    d->one_way = false;
    return true;
}

static bool rule_shorter(struct directive *d) {
    if (d->timing == FAULT_DURING && d->until - d->at > 2 * LENGTH_FLOOR_NS) {
        d->until = d->at + (d->until - d->at) / 2;
        return true;
    }
    if (d->hold <= 2 * LENGTH_FLOOR_NS) return false;
    d->hold /= 2;
    return true;
}

static bool rule_certain(struct directive *d) {
    if (!(d->probability > 0) || d->probability >= 1) return false;
    d->probability = 1;
    return true;
}

/* 0.137 becomes 0.1. */
static bool rule_round_probability(struct directive *d) {
    double tenths = (double)(int)(d->probability * 10 + 0.5) / 10;
    if (!(tenths > 0) || tenths == d->probability || d->probability >= 1) return false;
    d->probability = tenths;
    return true;
}

static bool rule_constant_delay(struct directive *d) {
    if (d->verb != FAULT_DELAY || d->delay.kind == DIST_CONSTANT) return false;
    int64_t a = d->delay.kind == DIST_UNIFORM ? d->delay.a + (d->delay.b - d->delay.a) / 2 : d->delay.a;
    d->delay = (struct distribution){.kind = DIST_CONSTANT, .a = a};
    return true;
}

static bool rule_no_drift(struct directive *d) {
    if (d->drift_ppm == 0 || d->offset_ns == 0) return false;
    d->drift_ppm = 0;
    return true;
}

static bool rule_round_time(struct directive *d) {
    int64_t at = (d->at + ROUND_NS / 2) / ROUND_NS * ROUND_NS, moved = at - d->at;
    if (!moved) return false;
    d->at = at;
    if (directive_has_until(d) && !follows_trigger(d)) d->until += moved;
    return true;
}

static bool rule_half_steps(struct directive *d) {
    if (d->scene.steps < 2) return false;
    d->scene.steps /= 2;
    return true;
}

static bool rule_one_step_less(struct directive *d) {
    if (d->scene.steps < 2) return false;
    d->scene.steps--;
    return true;
}

static bool rule_half_upsets(struct directive *d) {
    if (!d->scene.upsets) return false;
    d->scene.upsets /= 2;
    return true;
}

static bool (*const rules[])(struct directive *d) = {
    rule_once,          rule_fewer,      rule_no_effect,      rule_disk_kept,         rule_disk_unsynced,
    rule_both_ways,     rule_shorter,    rule_certain,        rule_round_probability, rule_constant_delay,
    rule_no_drift,      rule_round_time, rule_no_last_moment, rule_no_first_round,    rule_no_first_moment,
    rule_wait_later,    rule_half_count, rule_half_nth,       rule_half_upsets,       rule_half_steps,
    rule_one_step_less,
};
#define RULE_COUNT (sizeof rules / sizeof rules[0])

/* Candidates. */

static void try_without_chunk(struct shrink *s) {
    size_t from = s->chunk * s->best.directives.count / s->granularity,
           to = (s->chunk + 1) * s->best.directives.count / s->granularity;
    struct sieve sieve = {&s->tried};
    for (size_t i = 0; i < s->best.directives.count; i++)
        sieve_offer(&sieve, &s->best.directives.at[i], i < from || i >= to);
}

/* The next rule that changes something; false when all are through. */
static bool try_simpler(struct shrink *s) {
    for (; s->directive < s->best.directives.count; s->directive++, s->rule = 0)
        for (; s->rule < RULE_COUNT; s->rule++) {
            struct directive d = s->best.directives.at[s->directive];
            s->stride.taken = 0;
            while (s->stride.taken < stride_most(&s->stride, s->leaps) && rules[s->rule](&d)) s->stride.taken++;
            if (!s->stride.taken) continue;
            plan_clone(&s->tried, &s->best);
            s->tried.directives.at[s->directive] = d;
            return true;
        }
    return false;
}

static void begin_reduce(struct shrink *s, enum phase phase) {
    s->phase = phase;
    s->chunk = 0;
    s->progress = false;
    s->granularity = s->best.directives.count < 2 ? 0 : phase == PHASE_AGAIN ? s->best.directives.count : 2;
}

/* A pass over the chunks is through: finer, once more, or the next phase. */
static void end_pass(struct shrink *s) {
    s->chunk = 0;
    if (s->best.directives.count > 1 && s->granularity < s->best.directives.count) {
        s->granularity = s->granularity * 2 < s->best.directives.count ? s->granularity * 2 : s->best.directives.count;
    } else if (!s->progress || s->best.directives.count < 2) {
        s->phase = s->phase == PHASE_REDUCE && !s->only_removes ? PHASE_SIMPLIFY : PHASE_DONE;
        s->directive = s->rule = 0;
        s->simplified = false;
    }
    s->progress = false;
}

static bool phase_next(struct shrink *s) {
    switch (s->phase) {
    case PHASE_EMPTY: return true;
    case PHASE_REDUCE:
    case PHASE_AGAIN:
        if (s->chunk >= s->granularity) {
            end_pass(s);
            return false;
        }
        try_without_chunk(s);
        return true;
    case PHASE_SIMPLIFY:
        if (try_simpler(s)) return true;
        if (s->simplified && s->best.directives.count > 1)
            begin_reduce(s, PHASE_AGAIN);
        else
            s->phase = PHASE_DONE;
        return false;
    case PHASE_DONE: break;
    }
    return false;
}

bool shrink_next(struct shrink *s, struct plan *candidate) {
    CHECK(!s->waiting);
    while (s->phase != PHASE_DONE && !s->waiting) s->waiting = phase_next(s);
    if (!s->waiting) return false;
    s->tries++;
    plan_free(candidate);
    plan_clone(candidate, &s->tried);
    return true;
}

static void report_reduce(struct shrink *s, bool still_fails) {
    if (!still_fails) {
        s->chunk++;
        return;
    }
    s->progress = true;
    if (s->granularity > 1) s->granularity--; /* the chunks keep their size, and this one's place is the next one's */
    if (s->granularity > s->best.directives.count) s->granularity = s->best.directives.count;
    if (s->best.directives.count < 2) s->chunk = s->granularity = 0; /* the empty plan was tried first of all */
}

static void report_rule(struct shrink *s, bool still_fails) {
    s->simplified |= still_fails;
    if (!stride_report(&s->stride, still_fails)) s->rule++;
}

void shrink_report(struct shrink *s, bool still_fails) {
    CHECK(s->waiting);
    s->waiting = false;
    if (still_fails) {
        plan_free(&s->best);
        s->best = s->tried;
        s->tried = (struct plan){0};
    } else {
        plan_free(&s->tried);
    }
    if (s->phase == PHASE_EMPTY && still_fails)
        s->phase = PHASE_DONE;
    else if (s->phase == PHASE_EMPTY)
        begin_reduce(s, PHASE_REDUCE);
    else if (s->phase == PHASE_SIMPLIFY)
        report_rule(s, still_fails);
    else
        report_reduce(s, still_fails);
}

uint32_t shrink_tries(const struct shrink *s) {
    return s->tries;
}

struct shrink *shrink_new(const struct plan *plan) {
    struct shrink *s = mem_zero(1, sizeof *s);
    plan_clone(&s->best, plan);
    plan_absolute(&s->best);
    s->phase = plan->directives.count ? PHASE_EMPTY : PHASE_DONE;
    return s;
}

void shrink_only_remove(struct shrink *s) {
    s->only_removes = true;
}

void shrink_leap(struct shrink *s) {
    s->leaps = true;
}

void shrink_free(struct shrink *s) {
    if (!s) return;
    plan_free(&s->best);
    plan_free(&s->tried);
    free(s);
}
