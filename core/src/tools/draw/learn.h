/* A campaign learns from its storms (storm.h), as a greybox fuzzer does. It counts how many runs have been in each
 * situation (situations.h). A later seed repeats a run up to a rare situation, and goes on with other faults.
 *
 * 1. Seeds run in generations. What a seed runs depends only on the generations before its own.
 * 2. Within a generation, the order in which seeds are entered changes nothing. So neither does the number of jobs.
 * 3. A learned run is a spec like any other, so its file replays alone.
 * 4. Learning is frozen: it gets no new features, and a campaign without `learn` calls nothing here. */
#pragma once

#include "tools/draw/situations.h"
#include "tools/run/spec.h"

#define GENERATION 32 /* seeds */
#define TURNS_MAX 4

struct lineage { /* a run: that of the seed `origin`, changed by storm_turn for each turn */
    uint64_t origin;
    size_t count;
    struct turn {
        int64_t from;
        uint64_t seed;
    } turns[TURNS_MAX];
};

void lineage_draw(const struct lineage *l, const struct draw_request *request, struct run_spec *spec);
json_t *lineage_value(const struct lineage *l); /* {"origin": seed, "turns": [[ns, seed], ..]} */
bool lineage_read(struct lineage *l, json_t *value);

struct learner;

/* The first generation begins with the seed `first`. The request outlives the learner. */
struct learner *learner_new(const struct draw_request *request, uint64_t first);
void learner_free(struct learner *l);
/* The run of a seed of this generation. */
struct lineage learner_lineage(const struct learner *l, uint64_t seed);
void learner_enter(struct learner *l, uint64_t seed, const struct situations *s);
uint64_t learner_end(const struct learner *l); /* the first seed of the next generation */
void learner_advance(struct learner *l);       /* to the next generation */

/* For parts of a generation that run elsewhere. A part follows the runs that the campaign has chosen, and the campaign
 * adds what the part has reached. False: the value is malformed. */
json_t *learner_chosen(const struct learner *l);
bool learner_follow(struct learner *l, json_t *chosen);
json_t *learner_reached(const struct learner *l);
bool learner_add(struct learner *l, json_t *reached);
