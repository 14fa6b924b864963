/* The verdicts of a search (check/verdicts.h), with their evidence: how much each property had to judge. The same event
 * occurs in very many runs, so a search counts different events. */
#pragma once

#include <jansson.h>

#include "check/verdicts.h"
#include "tools/explore/model/judge.h"

/* violated: why; NULL: it is not. unknown: why it could not be judged in some run; NULL: it always could. */
void findings_put(struct verdicts *v, struct property p, const char *violated, const char *unknown);
/* Puts the checkers' properties. account: that of the state with the violation, if there is one. */
void findings_of_checkers(struct verdicts *v, const struct judges *j, uint32_t account);
/* The same for the properties about the end, after a search of that many states of fair runs. cut: something is owed
 * where a bound has cut a run off. */
void findings_of_debts(struct verdicts *v, const struct judges *j, uint32_t account, uint64_t states, bool cut);
/* A search that has not tried every order has shown no property to hold. These become unknown, without a text. */
void findings_incomplete(struct verdicts *v);
/* Makes each verdict that is ok unknown, for that reason. */
void findings_doubt(struct verdicts *v, const char *why);
/* Sets the fields "properties", "evidence" and "judged" of a report. */
void findings_report(const struct verdicts *v, json_t *report);
