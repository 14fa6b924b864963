/* What a second run of a user's protocol has shown (tools/replay/second_run.h). It is plain data, which a fork copies. */
#pragma once

#include "report/explain/explain.h"

#define SECOND_RUN_STEPS 4

struct second_run {
    struct told_step {
        uint64_t event;             /* at which a claim is violated */
        struct explain_point input; /* `shows` has what the step changed. Without words: the second run differed */
    } steps[SECOND_RUN_STEPS];
    size_t step_count;
    uint64_t compared; /* events that were the same */
    bool differs;
};

static inline const struct told_step *second_run_at(const struct second_run *s, uint64_t event) {
    for (size_t i = 0; i < s->step_count; i++)
        if (s->steps[i].event == event) return &s->steps[i];
    return NULL;
}

static inline bool violated_by_step(const struct property *p) {
    return p->verdict == VERDICT_VIOLATED && p->judge == BY_CLAIM && p->node;
}

/* The step that has violated the property; NULL: it is not known. */
static inline const struct explain_point *second_run_step(const struct second_run *s, const struct property *p) {
    const struct told_step *step = violated_by_step(p) ? second_run_at(s, p->event) : NULL;
    return step && *step->input.says ? &step->input : NULL;
}
