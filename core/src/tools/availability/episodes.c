/* Runs one sample of a study: an episode, or a time without a failure. An episode's figures are seconds beyond those of
 * the table. Those of a time without a failure are shares of it. */
#include "tools/availability/study.h"

#include "base/hash.h"
#include "base/real.h"
#include "report/text/words.h"

#define STEADY_LEAST 3    /* units */
#define STEADY_COST 20000 /* of a longer steady watch */
#define UNSERVED_UNITS 1  /* of patience, where the table expects no answer */
#define TURNS_TOLD 8
#define SINGLE_DRAWS 128

struct sample {
    const struct stratum *stratum;
    const struct replica_set *set;
    size_t request;
    uint64_t seed; /* of its cluster */
    struct episode episode;
};

/* An episode that reaches a rarer level counts there, and here as 0. A few samples may all lack such a one, and then agree
 * on too much. So each sample of a single failure plays one that stays, weighed by the share of many draws that do. */
static struct episode draw_episode(const struct study *s, const struct stratum *x, unsigned number, struct random *r) {
    unsigned draws = level_depth(x->level) == 1 && !x->is_twin ? SINGLE_DRAWS : 1, staying = 0;
    struct episode played = {};
    for (unsigned i = 0; i < draws; i++) {
        struct episode drawn = episode_draw(&s->design.process, x->level, number % x->cases, x->is_twin, r);
        if (x->is_twin && !drawn.wipes_more) drawn.weight = 0;
        staying += drawn.weight > 0;
        array_free(played.weight > 0 ? &drawn : &played);
        if (played.weight <= 0) played = drawn;
    }
    played.weight *= (double)staying / draws;
    return played;
}

/* The episodes of a group share their cluster, so that exactly one of them hits the leader. */
static struct sample sample_of(const struct study *s, const struct task *t) {
    const struct design *d = &s->design;
    struct sample x = {&s->strata.at[t->subject], d->sets.at};
    uint64_t level = hash_bytes(&x.stratum->level, sizeof x.stratum->level, x.stratum->is_twin);
    x.seed = study_seed(s, STAGE_SAMPLES, level, t->number / x.stratum->group);
    struct random r = random_stream(x.seed, 0, RANDOM_CONFIG);
    for (double at = random_unit(&r); x.set < array_last(&d->sets) && (at -= x.set->share) >= 0;) x.set++;
    for (double at = random_unit(&r); x.request + 1 < d->request_count && (at -= d->requests[x.request].share) >= 0;)
        x.request++;
    r = random_stream(x.seed, t->number, RANDOM_PLAN);
    if (level_depth(x.stratum->level)) x.episode = draw_episode(s, x.stratum, t->number, &r);
    return x;
}

static double seconds_in(int64_t ns) {
    return (double)ns / 1e9;
}

static void play_quiet(const struct study *s, struct task *t, struct probe_run *p) {
    struct sighting w = probe_watch_steadily(p, QUIET_UNITS * s->pace.unit, INT64_MAX);
    t->time = w.time;
    t->troubled = w.stalled;
    t->figures[FIGURE_SEEN] = t->figures[FIGURE_NO_FAILURE] = (double)w.stalled / (double)w.time;
    if (w.open && !p->error->status)
        error_set(p->error, QRT_EFAILED, "%s stops answering for more than %s, although nothing has failed",
                  s->design.protocol, cell_seconds(seconds_in(pace_patience(s->pace))).text);
}

struct standing {
    bool serves; /* by the table */
    enum failure blamed;
};

static struct standing standing_of(const struct study *s, const struct sample *x, const struct probe_run *p) {
    const struct design *d = &s->design;
    unsigned failed = 0;
    enum failure blamed = d->process.kinds[x->episode.at->part.kind].failure;
    for (uint8_t k = 0; k < d->process.count; k++)
        for (unsigned i = 0; i < d->process.kinds[k].count; i++)
            for (unsigned place = 0; p->failed[k][i] && place < d->replicas; place++) {
                if (!part_hits(d, x->set, (struct part){k, (uint8_t)i}, x->set->nodes[place])) continue;
                failed |= 1u << place;
                blamed = d->process.kinds[k].failure;
            }
    return (struct standing){s->serves[x->request][failed], blamed};
}

/* Nothing depends on how long the skipped time is. So an exponential time counts with its mean, which has no noise. */
static double seconds_after(const struct turn *turn, int64_t watched) {
    double rest = turn->lasts - seconds_in(watched);
    return rest <= 1e-9 ? 0 : turn->mean > 0 ? turn->mean : rest;
}

/* A level's episodes must meet some bursts of loss, or they would all agree and give too narrow an interval. */
static int64_t steady_time(const struct study *s) {
    int64_t wanted = s->design.between_bursts ? s->design.between_bursts / 2 : QUIET_UNITS / 4 * s->pace.unit;
    int64_t most = (int64_t)(STEADY_COST / study_unit_cost(s) * (double)s->pace.unit),
            least = STEADY_LEAST * s->pace.unit;
    if (wanted > most) wanted = most;
    return wanted > least ? wanted : least;
}

/* Watches the time after a turn, and skips its rest. A cluster that stalls now and then goes on at that rate. */
static void watch_turn(const struct study *s, const struct turn *turn, struct standing now, struct probe_run *p,
                       double *figures) {
    int64_t length = real_to_ns(turn->lasts), unit = s->pace.unit;
    struct sighting w =
        probe_watch(p, length, now.serves || s->troubled ? pace_patience(s->pace) : UNSERVED_UNITS * unit);
    struct sighting steady = {};
    if (!w.open && w.time < length && (s->troubled || w.late))
        steady = probe_watch_steadily(p, steady_time(s), length - w.time);
    int64_t watched = w.time + steady.time, open = w.open + steady.open;
    double skipped = seconds_after(turn, watched), stalled = seconds_in(w.stalled);
    double trouble =
        steady.time ? seconds_in(steady.stalled) * (1 + (open ? 0 : skipped / seconds_in(steady.time))) : 0;
    double stopped = open ? seconds_in(open) + skipped : 0;
    bool lasts = open && (skipped > 0 || open > s->pace.window);
    figures[FIGURE_SEEN] += stalled + trouble + stopped;
    if (now.serves) {
        figures[FIGURE_FAIL_OVER] += stalled;
        figures[now.blamed] += trouble;
        figures[lasts ? now.blamed : (int)FIGURE_FAIL_OVER] += stopped;
    } else {
        figures[now.blamed] += stalled + trouble + stopped - seconds_in(watched) - skipped;
    }
    if (open || skipped <= 0 || !s->design.may_lose || !s->design.has_keys) return;
    probe_skip(p, skipped);
    probe_approach(p);
}

/* A stop or a loss counts for the whole cluster, whichever set of replicas has it. */
static void watch_end(const struct study *s, const struct sample *x, struct probe_run *p, double *figures) {
    struct sighting w = probe_watch(p, INT64_MAX, pace_patience(s->pace));
    figures[FIGURE_FAIL_OVER] += seconds_in(w.stalled);
    figures[FIGURE_SEEN] += seconds_in(w.stalled);
    figures[FIGURE_AFTER] = seconds_in(w.time);
    if (w.open)
        figures[FIGURE_STOPS] = 1 / x->set->share;
    else if (s->design.has_keys && !probe_has_first_write(p))
        figures[FIGURE_LOSSES] = 1 / x->set->share;
    else if (s->design.has_keys)
        figures[FIGURE_LOST_TIME] = probe_lost_time(p) / p->request.share;
}

static void play_episode(const struct study *s, const struct sample *x, struct task *t, struct probe_run *p) {
    if (s->design.may_lose && s->design.has_keys) probe_approach(p);
    for (const struct turn *turn = x->episode.at; turn < array_last(&x->episode); turn++) {
        probe_turn(p, turn->part);
        watch_turn(s, turn, standing_of(s, x, p), p, t->figures);
    }
    probe_turn(p, array_last(&x->episode)->part);
    watch_end(s, x, p, t->figures);
    t->turns = x->episode.count;
    for (size_t f = 0; f < FIGURES; f++) {
        bool is_twins = x->stratum->has_twin && x->episode.wipes_more && (f == FIGURE_LOSSES || f == FIGURE_STOPS);
        t->figures[f] *= is_twins == x->stratum->is_twin ? x->episode.weight : 0;
    }
}

void sample_play(const struct study *s, struct task *t, struct probe_run *p, bool shown) {
    struct sample x = sample_of(s, t);
    p->set = x.set;
    p->request = s->design.requests[x.request];
    t->played = (!x.episode.count || x.episode.weight > 0) && probe_begin(p, x.seed, shown);
    if (t->played && x.episode.count) play_episode(s, &x, t, p);
    if (t->played && !x.episode.count) play_quiet(s, t, p);
    for (size_t f = 0; f < FIGURE_DOWN; f++) t->figures[FIGURE_DOWN] += t->figures[f];
    array_free(&x.episode);
}

void samples_run(const struct study *s, struct task *t, struct probe_run *p) {
    sample_play(s, t, p, false);
}

void sample_tell(const struct study *s, const struct task *t, struct buffer *story) {
    static const char *const verbs[FAILURES][2] = {{"restarts", "crashes"},
                                                   {"is reconnected", "is cut off"},
                                                   {"restarts empty", "loses its disk"},
                                                   {"returns", "fails"}};
    struct sample x = sample_of(s, t);
    if (!x.episode.count) buffer_printf(story, "nothing fails");
    for (size_t i = 0; i < x.episode.count && i < TURNS_TOLD; i++) {
        const struct turn *turn = &x.episode.at[i];
        const struct kind *k = &s->design.process.kinds[turn->part.kind];
        unsigned place = k->first + turn->part.number;
        buffer_printf(story, "%s%s %s", i ? ", " : "",
                      k->failure == FAILURE_REGION ? s->design.region_names[place]
                                                   : node_words(x.set->nodes[place]).text,
                      verbs[k->failure][turn->fails]);
    }
    if (x.episode.count > TURNS_TOLD) buffer_printf(story, ", ...");
    array_free(&x.episode);
}
