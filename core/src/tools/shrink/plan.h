/* Shrinking a plan whose run fails to a small one whose run still fails. The caller runs the candidates:
 *
 *     struct shrink *s = shrink_new(&plan);
 *     while (shrink_next(s, &candidate)) shrink_report(s, run_fails(&candidate));
 *
 * The last candidate that failed is the smallest; if no candidate failed, the original plan is. Directives keep their
 * ids, so that what is left makes the same random choices as before. */
#pragma once

#include "fault/plan.h"

/* After plan_absolute, a FAULT_AFTER step remains only after a trigger, and its `at` counts from the step before it. */
static inline bool follows_trigger(const struct directive *d) {
    return d->timing == FAULT_AFTER;
}

/* Copies some steps of a plan that is absolute. It is offered all of them, in their order. The steps that follow a
 * trigger keep their distance from it, and are left out with it. */
struct sieve {
    struct plan *to;
    int64_t gap;   /* of the steps that were left out since the last one that stays */
    bool orphaned; /* their trigger was left out */
};
void sieve_offer(struct sieve *s, const struct directive *d, bool stays);

struct shrink;

struct shrink *shrink_new(const struct plan *plan); /* a plan that is known to fail; copied */
/* For slow runs, before the first shrink_next: it only removes directives; it simplifies them in leaps (stride.h). */
void shrink_only_remove(struct shrink *s);
void shrink_leap(struct shrink *s);
void shrink_free(struct shrink *s);
/* The next plan to try replaces what *candidate holds (zero it before the first call; the caller frees it
 * after the last). false: the best is final. Every true is answered by one shrink_report. */
bool shrink_next(struct shrink *s, struct plan *candidate);
void shrink_report(struct shrink *s, bool still_fails);
uint32_t shrink_tries(const struct shrink *s);
