/* Reads the fields of a report, and formats single values. A field that is missing or null reads as 0 or "". */
#pragma once

#include <jansson.h>
#include <stdbool.h>

long long whole_at(const json_t *report, const char *name);
double real_at(const json_t *report, const char *name);
const char *text_at(const json_t *report, const char *name);
const char *text_of(const json_t *value);
bool has(const json_t *report, const char *name); /* present, and not null, false, 0 or empty */

/* The keys of an object, sorted, because front ends give fields in any order. The array ends with NULL; the caller
 * frees it. */
const char **names_of(const json_t *object);

/* A property's verdict as it is printed; see evidence_verdict. */
const char *verdict_at(const json_t *property);

struct words {
    char text[48];
};
struct words seconds_words(double seconds); /* in the unit that suits it: "1.743 ms" */
struct words rate_words(double rate);       /* "10681", "0.31" */
struct words node_words(long long node);    /* "n3", "client 2"; "" for 0 */
/* ", 3 pending", or "" if no operation is under way. */
struct words pending_words(const json_t *counts);
/* For tables, with three significant digits: "12300", "0.0123"; "1.74 ms"; "12.3 %". A share below 1 gets as many
 * digits as it needs to stay below 100 %. */
struct words cell_real(double x);
struct words cell_seconds(double seconds);
struct words cell_share(double share);
/* The unit of a figure, by its name: "s", "share", "ops/s"; "" for a count. */
const char *figure_unit(const char *name);
/* A figure in a table, by its name: as above, and counts in full; "" for null. */
struct words figure_words(const char *name, const json_t *value);
