/* What grades of several hand-ins have in common: one total, and the words for what is not tested or not finished. */
#pragma once

#include <jansson.h>

#include "tools/run/run.h"

/* Sets "points" and "of" of a grade to the sums of its rows. */
void marks_add_up(json_t *grade);
/* Takes {"grades": [..]}, and gives each grade the rows of all. A row that a grade lacked earns nothing. */
qrt_status marks_level(struct bytes text, struct buffer *out, struct error *e);
/* The faults that campaigns draw by default, and that the protocol's fault model excludes, as texts. own may be NULL. */
json_t *marks_excluded(const struct protocol *own);
/* Why a hand-in was stopped; see "stopped" of qrt_campaign_new_script. */
void marks_why_stopped(const json_t *stopped, char *out, size_t size);
