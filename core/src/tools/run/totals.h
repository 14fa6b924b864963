/* What one property has judged in many seeds, and the seeds in which it is unknown. Campaigns and grades keep one
 * total for each property. A total does not depend on the order in which seeds and parts are added. */
#pragma once

#include <jansson.h>

#include "check/check.h"

#define TOTAL_WHY_MAX (PROPERTY_TEXT_MAX + 80)

struct total {
    uint64_t judged, seeds; /* seeds: those that gave it something to judge */
    char unit[EVIDENCE_TEXT_MAX];
    bool of_runs;                    /* as in struct evidence */
    bool silent, affirmed;           /* in some seed, the user's function returned only nothing; true */
    bool cut_short;                  /* some seed stopped before it was judged */
    uint64_t unknown, first_unknown; /* how many seeds; the lowest of them */
    char why[PROPERTY_TEXT_MAX];     /* in that seed */
    uint64_t lacking;                /* those of the unknown seeds in which too few operations have succeeded */
    uint64_t lacks, succeeded;       /* as in struct evidence, of all seeds */
};

/* Adds the evidence of one seed. */
void total_count(struct total *t, struct evidence e);
/* Adds the verdict of one seed. */
void total_enter(struct total *t, const struct property *p, uint64_t seed);
/* Whether it was unknown only in seeds that lacked operations which have succeeded in other seeds. */
bool total_has_evidence(const struct total *t);
/* For totals that another process has made. False: this is not such a part. */
json_t *total_part(const struct total *t);
bool total_add(struct total *t, json_t *part);
/* "4120 decisions in 10 seeds"; valid as long as t. */
struct evidence total_evidence(const struct total *t);
/* "in 3 seeds; seed 7: " and the reason. seed: how the first of them is named. */
void total_why(const struct total *t, uint64_t seed, char why[TOTAL_WHY_MAX]);
