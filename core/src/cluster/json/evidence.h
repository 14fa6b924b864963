/* What a verdict rests on, for the reports of checks, campaigns, grades and replays. */
#pragma once

#include <jansson.h>

#include "check/check.h"
#include "history/history.h"

/* Adds the fields "judged" and "evidence" to a property. */
void add_evidence(json_t *property, struct evidence e);
/* {property: reason} of the properties that these checkers leave out of the verdict. c may be NULL. */
json_t *left_out_value(const struct checkers *c);
/* The evidence for a verdict on the order of a history: its answered operations, except scans and stale reads. */
struct evidence history_evidence(const struct history *h, enum verdict verdict);
