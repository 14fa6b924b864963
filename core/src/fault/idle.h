/* The faults that never happened, in one run or in many: the one wording of verdicts, campaigns, sweeps and grades.
 *
 * A sum is a JSON object with an entry for each directive. It does not depend on the order in which runs are added.
 *
 * A resumed sweep reports only its new runs. */
#pragma once

#include <jansson.h>
#include <stdint.h>

/* Adds a run. rows: of cluster/reports/directives.h, or NULL. Of the runs in which a directive was idle, that with the
 * lowest number gives the reason. where: the name of the run. */
void idle_add_run(json_t *sum, const json_t *rows, uint64_t number, const char *where);
void idle_add_sum(json_t *sum, const json_t *other);
json_t *idle_rows(const json_t *sum); /* rows as those of one run: a directive has happened if it did so in any run */
/* {"says": "1 of 2 faults never happened", "lines": [each with its reason], "impossible": one of them cannot act}.
 * NULL: all faults have happened. */
json_t *idle_value(const json_t *rows);
/* Lines for measurements. They also name directives that only some runs have missed, and repairs that came too late. */
json_t *idle_notes(const json_t *sum);
