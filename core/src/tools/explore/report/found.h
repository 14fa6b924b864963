/* The result of a search, or of one of its passes. */
#pragma once

#include "check/verdicts.h"
#include "tools/explore/liveness/progress.h"
#include "tools/explore/report/headline.h"
#include "tools/explore/search/grow.h"
#include "tools/explore/wanted.h"

struct pass {
    struct verdicts verdicts;
    struct extent extent;
    json_t *report;           /* as qrt_explore returns it */
    size_t headline, details; /* where these begin in its text */
    bool owes;                /* see rest_leaves_debts */
    bool asymmetric;          /* an inherited symmetry does not hold, so the search must begin again */
    bool doubtful;            /* if it was refused, its reductions may be the cause */
    bool impossible;          /* its run or its refusal may need a step that nodes.queues rules out */
    bool finished;            /* it has tried all that its bounds allow, and has found nothing against a property */
};

/* stall: what a search of progress has found. Its path is freed. */
struct pass found_in_pass(const struct wanted *w, struct search *s, const struct stall *stall,
                          const struct growth *growth, double seconds);
/* Notes in the report's "layout" how many line breaks a part of its text has. The part is the text from `from` on. */
void found_measure(json_t *report, const char *part, const struct buffer *text, size_t from);
void pass_free(struct pass *f);
