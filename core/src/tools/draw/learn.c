/* See learn.h. */
#include "tools/draw/learn.h"

#include <jansson.h>

#include "tools/draw/obey.h"
#include "tools/draw/storm.h"

#define LEARNED_SHARE 0.25 /* of the storms */

struct known {          /* one situation */
    uint64_t runs;      /* that were in it, and that were chosen to go on from it */
    uint64_t seed;      /* the latest of those that were in it */
    int64_t time;       /* when */
    struct lineage run; /* of that seed */
};

struct learner {
    const struct draw_request *request;
    uint64_t first;                    /* seed of this generation */
    struct lineage chosen[GENERATION]; /* without turns: the seed runs its own draw */
    struct known known[SITUATIONS];
};

/* ---- lineages ---- */

void lineage_draw(const struct lineage *l, const struct draw_request *request, struct run_spec *spec) {
    spec_draw(spec, request, l->origin);
    for (size_t i = 0; i < l->count; i++) storm_turn(spec, request, l->turns[i].from, l->turns[i].seed);
    if (l->count) spec_fit_crashes(spec, request->protocol); /* the turns have drawn more */
    if (l->count) obey_model(&spec->plan, request->protocol->model);
}

json_t *lineage_value(const struct lineage *l) {
    json_t *turns = json_array();
    for (const struct turn *t = l->turns; t < l->turns + l->count; t++)
        json_array_append_new(turns, json_pack("[I, I]", (json_int_t)t->from, (json_int_t)t->seed));
    return json_pack("{s:I, s:o}", "origin", (json_int_t)l->origin, "turns", turns);
}

bool lineage_read(struct lineage *l, json_t *value) {
    json_int_t origin, from, seed;
    json_t *turns;
    if (json_unpack(value, "{s:I, s:o}", "origin", &origin, "turns", &turns)) return false;
    *l = (struct lineage){(uint64_t)origin, json_array_size(turns)};
    if (!l->count || l->count > TURNS_MAX) return false;
    for (size_t i = 0; i < l->count; i++) {
        if (json_unpack(json_array_get(turns, i), "[I, I]", &from, &seed) || from < 0 || from > FAULT_TIME_MAX_NS)
            return false;
        l->turns[i] = (struct turn){from, (uint64_t)seed};
    }
    return true;
}

/* ---- counting and choosing ---- */

struct learner *learner_new(const struct draw_request *request, uint64_t first) {
    struct learner *l = mem_zero(1, sizeof *l);
    l->request = request;
    l->first = first;
    return l;
}

void learner_free(struct learner *l) {
    free(l);
}

struct lineage learner_lineage(const struct learner *l, uint64_t seed) {
    bool learned = seed - l->first < GENERATION && l->chosen[seed - l->first].count;
    return learned ? l->chosen[seed - l->first] : (struct lineage){seed};
}

static void count(struct learner *l, size_t situation, uint64_t runs, uint64_t seed, int64_t time) {
    struct known *k = &l->known[situation];
    if (seed >= k->seed) *k = (struct known){k->runs, seed, time, learner_lineage(l, seed)};
    k->runs += runs;
}

/* What a run has only repeated does not count again. */
void learner_enter(struct learner *l, uint64_t seed, const struct situations *s) {
    struct lineage run = learner_lineage(l, seed);
    int64_t repeated = run.count ? run.turns[run.count - 1].from : 0;
    for (size_t i = 0; i < SITUATIONS; i++)
        if (s->first[i] > repeated) count(l, i, 1, seed, s->first[i]);
}

uint64_t learner_end(const struct learner *l) {
    return l->first + GENERATION;
}

/* Draws a situation. One that twice as many runs were in has a quarter of the chance. NULL: no situation is known. */
static struct known *draw_rare(struct learner *l, struct random *r) {
    struct known *drawn = NULL;
    double total = 0;
    for (struct known *k = l->known; k < l->known + SITUATIONS; k++) {
        if (!k->runs || k->run.count == TURNS_MAX) continue;
        double weight = 1 / ((double)k->runs * (double)k->runs);
        total += weight;
        if (random_chance(r, weight / total)) drawn = k;
    }
    return drawn;
}

void learner_advance(struct learner *l) {
    l->first += GENERATION;
    for (uint64_t i = 0, seed = l->first; i < GENERATION; i++, seed++) {
        struct random r = random_stream(seed, 53, RANDOM_CONFIG);
        struct known *k = storm_chosen(l->request, seed) && random_chance(&r, LEARNED_SHARE) ? draw_rare(l, &r) : NULL;
        struct lineage *run = &l->chosen[i];
        run->count = 0;
        if (!k) continue;
        *run = k->run;
        run->turns[run->count++] = (struct turn){k->time, seed};
        k->runs++;
    }
}

/* ---- parts that run elsewhere ---- */

json_t *learner_chosen(const struct learner *l) {
    json_t *list = json_array();
    for (size_t i = 0; i < GENERATION; i++)
        if (l->chosen[i].count) json_array_append_new(list, lineage_value(&l->chosen[i]));
    return list;
}

bool learner_follow(struct learner *l, json_t *chosen) {
    struct lineage run;
    for (size_t i = 0; i < json_array_size(chosen); i++) {
        if (!lineage_read(&run, json_array_get(chosen, i))) return false;
        uint64_t place = run.turns[run.count - 1].seed - l->first;
        if (place < GENERATION) l->chosen[place] = run;
    }
    return true;
}

json_t *learner_reached(const struct learner *l) {
    json_t *list = json_array();
    for (int i = 0; i < SITUATIONS; i++) {
        const struct known *k = &l->known[i];
        if (k->runs)
            json_array_append_new(
                list, json_pack("[i, I, I, I]", i, (json_int_t)k->runs, (json_int_t)k->seed, (json_int_t)k->time));
    }
    return list;
}

bool learner_add(struct learner *l, json_t *reached) {
    json_int_t situation, runs, seed, time;
    for (size_t i = 0; i < json_array_size(reached); i++) {
        if (json_unpack(json_array_get(reached, i), "[I, I, I, I]", &situation, &runs, &seed, &time)) return false;
        if ((uint64_t)situation >= SITUATIONS || time < 0 || time > FAULT_TIME_MAX_NS) return false;
        count(l, (size_t)situation, (uint64_t)runs, (uint64_t)seed, time);
    }
    return true;
}
