/* Runs a campaign in a test and checks its report. A failed check ends the test with the text of the report. */
#pragma once

#include <jansson.h>
#include <stdlib.h>

#include "support/sanitized.h"

/* Whether random tests run all their seeds: with QUORATE_LONG (make test-long), and never under a sanitizer, which
 * looks for other mistakes and takes ten times as long. */
#define LONG_FORM (!SANITIZED && getenv("QUORATE_LONG") != NULL)
/* A size in the short form, and in the long one. The short form must still reach what the test is about. */
#define SIZED(short_form, long_form) (LONG_FORM ? (long_form) : (short_form))
/* How many of `count` seeds a test runs. */
#define CAMPAIGNS_SEEDS(count) (LONG_FORM ? (count) : (count) / 5)

/* Runs the campaign of that spec (JSON) to its end and returns the report. The caller calls json_decref. */
json_t *campaigns_run(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* No violation, no stuck run and no error. Every condition that such a campaign must meet was met; this is not asked
 * under a sanitizer. */
void campaigns_expect_clean(const json_t *report);
/* How many seeds violated that property. */
json_int_t campaigns_hits(const json_t *report, const char *property);
/* Expects the property to catch the mistake within `limit` seeds. The campaign stops at the first seeds that catch
 * it. */
void campaigns_expect_caught(const char *protocol, const char *bug, const char *property, int limit);
