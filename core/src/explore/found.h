/* The result of a search, or of one of its passes. */
#pragma once

#include "check/verdicts.h"
#include "explore/progress.h"
#include "explore/wanted.h"

struct pass {
    struct verdicts verdicts;
    json_t *report; /* as qrt_explore returns it */
    bool finished;  /* it has tried all that its bounds allow, and has found nothing against a property */
};

/* stall: what a search of progress has found. Its path is freed. */
struct pass found_in_pass(const struct wanted *w, struct search *s, const struct stall *stall, double seconds);
void pass_free(struct pass *f);
