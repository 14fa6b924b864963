/* Handlers of a user's protocol that call the real clock or a global random generator. A binding observes such calls,
 * which makes a handler several times slower. So this file samples the steps that it watches, keeps the first call of
 * each kind, and words it. All clusters of one class share the struct, so threads may use it at once.
 *
 * Results name such a call, but Python gets no warning: the call may be harmless, as when a handler measures its own
 * speed. */
#pragma once

#include <jansson.h>

#include "base/bytes.h"
#include "quorate.h"

enum impure_input { IMPURE_START, IMPURE_PROPOSAL, IMPURE_OPINION, IMPURE_MESSAGE, IMPURE_TIMER, IMPURE_INPUTS };

#define IMPURE_CAPTION_MAX 160

struct impure;

struct impure *impure_new(void); /* free() ends it */
/* Counts a step, and returns whether to watch it. data: the message, or the timer's name. */
bool impure_watches(struct impure *p, enum impure_input input, struct bytes data);
void impure_report(struct impure *p, qrt_impurity what, const char *call, const char *place, const char *source,
                   bool lua);

/* These take NULL, for a protocol that is no class. */
bool impure_may_differ(const struct impure *p);                            /* a call may change the run */
void impure_warn(const struct impure *p, json_t *report);                  /* adds to its "warnings" */
void impure_caption(const struct impure *p, char out[IMPURE_CAPTION_MAX]); /* for a picture; "": there was no call */
const char *impure_pop(const struct impure *p);                            /* its cure; NULL: there was no such call */
/* Pass the calls from one process of a campaign to another. */
json_t *impure_part(const struct impure *p);
void impure_add(struct impure *p, const json_t *part);
