/* Formats single values of a report. */
#pragma once

#include "base/json.h"

/* A property's verdict as it is printed; see evidence_verdict. */
const char *verdict_at(const json_t *property);

struct words {
    char text[48];
};
struct words seconds_words(double seconds); /* in the unit that suits it: "1.743 ms" */
struct words rate_words(double rate);       /* "10681", "0.31" */
struct words node_words(long long node);    /* "n3", "client 2"; "" for 0 */
struct long_words {
    char text[256];
};
/* "3 ok, 2 failed (2 aborted), 0 unknown", from the fields of endings_put (record/history/ending.h). */
struct long_words endings_words(const json_t *counts);
/* For tables, with three significant digits: "12300", "0.0123"; "1.74 ms"; "12.3 %". A share below 1 gets as many
 * digits as it needs to stay below 100 %. */
struct words cell_real(double x);
struct words cell_seconds(double seconds);
struct words cell_share(double share);
/* The unit of a figure, by its name: "s", "share", "ops/s"; "" for a count. */
const char *figure_unit(const char *name);
/* A figure in a table, by its name: as above, and counts in full; "" for null. */
struct words figure_words(const char *name, const json_t *value);
bool any_has(const json_t *rows, const char *name);
/* A row's term and the name of its column, from "period" if the protocol has its own word for a term. */
struct words period_words(const json_t *row);
const char *period_name(const json_t *rows);
