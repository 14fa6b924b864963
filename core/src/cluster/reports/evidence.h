/* What a verdict rests on, for the reports of checks, campaigns, grades and replays. */
#pragma once

#include <jansson.h>

#include "check/check.h"
#include "fault/plan.h"

/* Adds the fields "judged" and "evidence" to a property. */
void add_evidence(json_t *property, struct evidence e);
/* {property: reason} of the properties that the cluster leaves out of its verdict. c may be NULL. */
struct cluster;
json_t *left_out_value(const struct cluster *c);
/* Adds "raised", the nodes that have died of an exception, also if they were restarted since; and "why_raised", the
 * first line of one such exception. raisers: bit i - 1 is node i. */
void add_raised(json_t *report, const uint64_t raisers[SIM_NODE_WORDS], const char *why);
