/* A list of verdicts, one for each property. A cluster owns one (cluster/verdict/judge.h), and so does a search. Reports,
 * pictures, campaigns, marks and shrinking all read such a list, so they agree about a run. */
#pragma once

#include "base/array.h"
#include "check/check.h"

/* Properties of a whole run. */
#define PROGRESS "progress"
#define NO_EXCEPTION "no-exception"
#define EVENTUALLY_DECIDED "eventually-decided"
#define DETERMINISM "determinism"
#define NO_SHARING "no-sharing"
#define INTERNAL_INVARIANTS "internal-invariants" /* this and the next three: tools/run/promises.h */
#define SAME_LEADER "same-leader"
#define CRASH_SUSPECTED "crash-suspected"
#define TIMELY_TRUSTED "timely-trusted"

struct verdicts {
    ARRAY(struct property); /* by their judges, and then in the order in which they were put */
};

#define VERDICTS_EACH(p, v) for (const struct property *p = (v)->at; p && p < (v)->at + (v)->count; p++)

/* Adds a copy. It replaces the same judge's verdict on that property. If another judge has a property of that name,
 * the verdict that says more stays: violated, then unknown, then ok with evidence. */
void verdicts_put(struct verdicts *v, const struct property *p);
void verdicts_drop(struct verdicts *v, enum judged_by judge);               /* all verdicts of that judge */
struct property *verdicts_find(const struct verdicts *v, const char *name); /* NULL: it is not judged */
bool verdicts_violate(const struct verdicts *v, const char *name);
/* The violation with the earliest time; NULL: nothing is violated. */
const struct property *verdicts_first(const struct verdicts *v);
/* Violated, if a property is; else unknown, if one is. */
enum verdict verdicts_worst(const struct verdicts *v);
void verdicts_copy(struct verdicts *to, const struct verdicts *from); /* `to` holds nothing yet */
void verdicts_free(struct verdicts *v);

/* Sets the verdict and its text, which is cut after a whole character if it is too long. */
void property_set(struct property *p, enum verdict verdict, const char *text);
/* Keeps a name for the life of the process, because verdicts outlive the calls that name them. */
const char *property_kept_name(const char *name);
