/* Chooses a study's samples, and adds them up. Levels are strata, whose frequencies are exact. A level is sampled if it
 * could matter. Further samples go where they narrow the widest interval most. */
#include <string.h>

#include "base/real.h"
#include "tools/availability/study.h"

#define PRECISION 0.1 /* half of an interval, as a share of its figure */
#define AT_STAKE 0.01 /* a level is left to the table if it cannot change the result by this share */
#define EPISODES_MAX 6000
#define EVENTS_MAX 20000000 /* after either, no further sample only narrows an interval */
#define QUIET_COST 500000   /* of all samples without a failure; eight times that if the cluster may stall */
#define LAVISH_COST 5000    /* of a unit, up to which single failures get more samples */
#define SKEW_SAMPLES 25     /* times the squared skewness, for a mean that is near enough to normal (Cochran) */
#define HARM_LEVELS_MAX 24
#define TWIN_EPISODES 96 /* most of them are drawn, and not played */

/* ---- sums ---- */

struct moments { /* of a stratum's part of a figure */
    double mean, variance, samples;
    double skew; /* squared */
};

static double mean_of_all(const struct stratum *x, enum figure figure) {
    double sum = 0;
    for (size_t i = 0; i < x->done.count; i++) sum += x->done.at[i].figures[figure];
    return x->done.count ? sum / (double)x->done.count : 0;
}

/* Episodes a second. For the level 0, the share of the time that no episode has watched. */
static double scale_of(const struct study *s, const struct stratum *x) {
    const struct failure_process *p = &s->design.process;
    if (level_depth(x->level)) return level_frequency(p, x->level);
    double share = level_share(p, x->level);
    for (const struct stratum *y = x + 1; y <= array_last(&s->strata); y++)
        share -= level_frequency(p, y->level) * mean_of_all(y, FIGURE_AFTER);
    return share;
}

/* Pairs that each get their turn count as if they were drawn, which overstates the variance. */
static struct moments moments_of(const struct study *s, const struct stratum *x, enum figure figure) {
    double mean = mean_of_all(x, figure), squares = 0, cubes = 0, scale = scale_of(s, x);
    size_t samples = x->done.count / x->group;
    for (size_t i = 0; i < samples; i++) {
        double sum = 0;
        for (size_t k = 0; k < x->group; k++) sum += x->done.at[i * x->group + k].figures[figure];
        double off = sum / x->group - mean;
        squares += off * off;
        cubes += off * off * off;
    }
    double n = (double)samples;
    return (struct moments){scale * mean, samples > 1 ? scale * scale * squares / (n - 1) / n : 0, n,
                            squares > 1e-60 ? n * cubes * cubes / (squares * squares * squares) : 0};
}

/* Student's interval, with Welch's degrees of freedom. */
struct estimate study_estimate(const struct study *s, enum figure figure) {
    double value = 0, variance = 0, spread = 0;
    for (size_t f = 0; f < FAILURES; f++)
        if (figure == f || figure == FIGURE_DOWN) value += s->exact[f];
    for (size_t i = 0; i < s->strata.count; i++) {
        struct moments m = moments_of(s, &s->strata.at[i], figure);
        value += m.mean;
        variance += m.variance;
        if (m.variance > 0) spread += m.variance * m.variance / (m.samples - 1);
    }
    double half = spread > 0 ? student_quantile((size_t)(variance * variance / spread + 0.5)) * real_sqrt(variance) : 0;
    if (value < 0) value = 0;
    return (struct estimate){value, value > half ? value - half : 0, value + half};
}

uint64_t study_episodes(const struct study *s) {
    uint64_t count = 0;
    for (size_t i = 1; i < s->strata.count; i++)
        for (size_t k = 0; k < s->strata.at[i].done.count; k++) count += s->strata.at[i].done.at[k].played;
    return count;
}

/* Of the level that costs most: a short episode, and no chance outlier with many turns. */
struct task study_costliest(const struct study *s) {
    const struct stratum *worst = s->strata.at;
    for (const struct stratum *x = s->strata.at; x <= array_last(&s->strata); x++)
        if (moments_of(s, x, FIGURE_SEEN).mean > moments_of(s, worst, FIGURE_SEEN).mean) worst = x;
    const struct task *most = NULL;
    double least = mean_of_all(worst, FIGURE_SEEN) / 2;
    for (const struct task *t = worst->done.at; t <= array_last(&worst->done); t++) {
        if (!t->played || t->figures[FIGURE_SEEN] < least || (most && t->turns > most->turns)) continue;
        if (!most || t->turns < most->turns || t->figures[FIGURE_SEEN] > most->figures[FIGURE_SEEN]) most = t;
    }
    return most ? (struct task){most->subject, most->number} : (struct task){};
}

/* ---- which levels ---- */

static void want_more(struct study *s, size_t stratum, size_t episodes) {
    struct stratum *x = &s->strata.at[stratum];
    size_t wanted = x->wanted + (episodes + x->cases - 1) / x->cases * x->cases;
    for (; x->wanted < wanted; x->wanted++) study_add(s, (uint32_t)stratum, (uint32_t)x->wanted);
}

/* Whether the level has a wiped disk, and a failure that is long enough to add to the risk of that. */
static bool needs_twin(const struct study *s, struct level level) {
    const struct failure_process *p = &s->design.process;
    double longer = 0;
    bool wipes = false;
    for (size_t k = 0; k < p->count; k++) {
        struct rates r = p->kinds[k].rates;
        if (p->kinds[k].failure == FAILURE_DISK)
            wipes |= level.failed[k] && !p->kinds[k].first;
        else if (level.failed[k])
            longer += s->design.replicas * share_failed(r) * r.mttr;
    }
    return wipes && longer > AT_STAKE * s->design.rates[FAILURE_DISK].mttr;
}

static void add_level(struct study *s, struct level level, size_t episodes) {
    for (size_t i = 0; i < s->strata.count; i++)
        if (!memcmp(&s->strata.at[i].level, &level, sizeof level)) return;
    unsigned cases = level_cases(&s->design.process, level);
    struct stratum x = {level, needs_twin(s, level), .cases = cases, .group = level_depth(level) == 1 ? cases : 1};
    want_more(s, array_push(&s->strata, x), episodes);
    x.is_twin = true;
    if (x.has_twin) want_more(s, array_push(&s->strata, x), TWIN_EPISODES);
}

static size_t quiet_samples(const struct study *s) {
    double afforded = (s->troubled ? 8 : 1) * QUIET_COST / (QUIET_UNITS * study_unit_cost(s));
    size_t least = s->troubled ? 6 : 2, most = s->troubled ? 256 : 8;
    return afforded<(double)least ? least : afforded>(double) most ? most : (size_t)afforded;
}

void samples_plan(struct study *s) {
    add_level(s, (struct level){}, quiet_samples(s));
}

static void add_singles(struct study *s) {
    for (size_t k = 0; k < s->design.process.count; k++) {
        struct level level = {};
        size_t count = s->design.process.kinds[k].count;
        level.failed[k] = 1;
        add_level(s, level, count * (study_unit_cost(s) > LAVISH_COST || count > REPLICAS_MAX ? 4 : 8));
    }
}

/* At most, the table is wrong about a level for the whole of a repair. */
static void add_levels_at_stake(struct study *s, const struct level *levels, size_t count) {
    const struct failure_process *p = &s->design.process;
    double down = study_estimate(s, FIGURE_DOWN).value;
    for (const struct level *l = levels; l < levels + count; l++) {
        double repair = 0;
        for (size_t k = 0; k < p->count; k++)
            if (l->failed[k] && p->kinds[k].rates.mttr > repair) repair = p->kinds[k].rates.mttr;
        double stake = level_frequency(p, *l) * repair;
        if (stake >= AT_STAKE * down) add_level(s, *l, stake > 30 * AT_STAKE * down ? 24 : 8);
    }
}

static unsigned wiped_in(const struct study *s, struct level l) {
    unsigned wiped = 0;
    for (size_t k = 0; k < s->design.process.count; k++) {
        const struct kind *kind = &s->design.process.kinds[k];
        bool wipes =
            kind->failure == FAILURE_DISK || (s->design.rates[FAILURE_DISK].mttf <= 0 && kind->failure == FAILURE_NODE);
        if (wipes && !kind->first) wiped += l.failed[k];
    }
    return wiped;
}

/* Harm is too rare to show in the downtime. So each number of wiped replicas is tried, and then the levels near the
 * least harmful one. */
static void add_harmful_levels(struct study *s, const struct level *levels, size_t count) {
    const struct failure_process *p = &s->design.process;
    double harm = 0;
    unsigned least = s->design.replicas, added = 0;
    for (size_t k = 0; k < p->count; k++)
        for (struct level l = {}; l.failed[k]++ < p->kinds[k].count && wiped_in(s, l);) add_level(s, l, 8);
    for (const struct stratum *x = s->strata.at; x <= array_last(&s->strata); x++) {
        double share = mean_of_all(x, FIGURE_LOSSES) + mean_of_all(x, FIGURE_STOPS);
        harm += share * level_frequency(p, x->level) / (double)s->design.sets.count;
        if (share > 0 && wiped_in(s, x->level) < least) least = wiped_in(s, x->level);
    }
    for (const struct level *l = levels; harm > 0 && l < levels + count && added < HARM_LEVELS_MAX; l++) {
        if (wiped_in(s, *l) + 1 < least || level_frequency(p, *l) < AT_STAKE * harm) continue;
        add_level(s, *l, 8);
        added++;
    }
}

/* ---- how many samples ---- */

/* Half of the interval, in units of what is wanted. */
static double roughness(const struct study *s, enum figure figure) {
    struct estimate e = study_estimate(s, figure);
    return e.value > 0 ? (e.high - e.value) / e.value / PRECISION : 0;
}

static double gain_of(const struct study *s, const struct stratum *x, enum figure figure) {
    double events = 1;
    for (size_t i = 0; i < x->done.count; i++) events += (double)x->done.at[i].events;
    return moments_of(s, x, figure).variance / events;
}

/* A few large values among small ones make an interval too narrow. Returns 1 + the first stratum that matters and is like that, or 0. */
static size_t first_skewed(const struct study *s) {
    double matters = PRECISION / 8 * study_estimate(s, FIGURE_DOWN).value;
    for (size_t i = 0; i < s->strata.count; i++) {
        struct moments m = moments_of(s, &s->strata.at[i], FIGURE_DOWN);
        if (m.variance > matters * matters && m.samples < SKEW_SAMPLES * m.skew) return i + 1;
    }
    return 0;
}

static void narrow_widest(struct study *s) {
    enum figure widest = FIGURE_DOWN;
    size_t best = 0, drawn = 0;
    for (enum figure f = FIGURE_LOSSES; f <= FIGURE_LOST_TIME; f++)
        if (roughness(s, f) > roughness(s, widest)) widest = f;
    for (size_t i = 0; i < s->strata.count; i++) {
        drawn += s->strata.at[i].wanted;
        if (gain_of(s, &s->strata.at[i], widest) > gain_of(s, &s->strata.at[best], widest)) best = i;
    }
    double rough = roughness(s, widest),
           spent = (double)s->events * (s->design.own_code ? OWN_CODE_COST : 1) / EVENTS_MAX;
    if ((double)drawn / EPISODES_MAX > spent) spent = (double)drawn / EPISODES_MAX;
    if (spent >= 1 || (rough <= 1 && !first_skewed(s))) return;
    if (rough <= 1) best = first_skewed(s) - 1, rough = 1;
    double done = 0.4 + 0.6 * (spent > 1 / (rough * rough) ? spent : 1 / (rough * rough));
    if (done > s->progress) s->progress = done;
    want_more(s, best, 4 + s->strata.at[best].wanted / 4);
}

void samples_take(struct study *s, const struct task *tasks, size_t count) {
    struct level levels[LEVELS_MAX];
    for (const struct task *t = tasks; t < tasks + count; t++) {
        array_push(&s->strata.at[t->subject].done, *t);
        s->troubled |= t->troubled && s->strata.count == 1;
    }
    if (s->strata.at->wanted < quiet_samples(s)) want_more(s, 0, quiet_samples(s) - s->strata.at->wanted);
    add_singles(s);
    if (s->tasks.count) return;
    size_t listed = levels_list(&s->design.process, levels, LEVELS_MAX);
    add_levels_at_stake(s, levels, listed);
    if (s->design.forgets) add_harmful_levels(s, levels, listed);
    if (!s->tasks.count) narrow_widest(s);
}
