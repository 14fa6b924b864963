/* What the answer of a user's function means, in every language. A binding only reports it, as a qrt_returned.
 *
 * Rules
 *  1. True and an empty text hold. False, another text and a failed assertion do not.
 *  2. A number or a container counts by its truth. But it violates an invariant, a property of steps or a campaign's
 *     property, which may return what they have found wrong.
 *  3. A generator, an uncalled method, or a pair that begins with false, is a mistake in the function. So is an error,
 *     except in `eventually` and the second function of `leads_to`, which need not make sense in every state; and in
 *     its first function while a node is missing.
 *  4. Nothing means what the function's source says. Without a source it counts as true, until the function returns a
 *     truth value. The evidence then says so, `sometimes` warns, and `eventually` and `leads_to` are unknown. But
 *     it never begins a wait: for the first function of `leads_to` it counts as false. The source can be misread, so the
 *     evidence also mentions a claim that has held only by its source.
 *  5. A constraint only counts by its truth, also if it is a text.
 *  6. An answer that can be read in two ways is shown in the report's warnings: a count of offenders and a leader's id
 *     are the same number. */
#pragma once

#include <jansson.h>

#include "check/evidence.h"
#include "protocol/specification.h"

#define RETURNED_NOTHING "it returns nothing, not true"
#define RETURNED_BY_IDENTITY                                                                                        \
    "it tells a node from its copy, and `before` is a copy. An object without __eq__, or a Lua table, equals only " \
    "itself; compare the contents"

struct cluster;

/* Calls a claim, and adds to what was heard of it. Appends the reason, unless the claim is true. c: the run whose clocks
 * the claim may read; NULL in a search. */
enum claim_answer returned_claim(const struct specification *s, size_t claim, const uint64_t *nodes, size_t count,
                                 const struct cluster *c, struct claims_heard *h, struct buffer *why);
double returned_clock(uint16_t node, bool wall); /* see qrt_judged_clock */
/* The same for what a campaign's property and a constraint have returned. why: the binding's text; then the reason. */
enum claim_answer returned_property(const char *name, qrt_returned what, struct buffer *why);
enum claim_answer returned_constraint(qrt_returned what, struct buffer *why);

/* The claims for which nothing has counted as true, although they return truth values too. */
uint64_t returned_wavering(const struct specification *s, const struct claims_heard *h);
uint64_t returned_only_nothing(const struct claims_heard *h);
enum evidence_silence returned_silence(const struct specification *s, const struct claims_heard *h, size_t claim);
/* The goals for which nothing may have counted as true by mistake. */
uint64_t returned_unsure(const struct specification *s, const struct claims_heard *h);
const char *returned_why_unsure(const struct claim *c);

/* A tally counts runs or searches: for each claim, those in which it was reached, and so on. */
enum { TALLY_REACHED, TALLY_ASSUMED, TALLY_VALUED, TALLY_WAVERED, TALLY_CLEAR, TALLY_ROWS };
struct claims_tally {
    uint64_t rows[CLAIMS_MAX][TALLY_ROWS];
    struct odd_answer odd[CLAIMS_MAX];
};
void returned_tally(const struct specification *s, const struct claims_heard *h, struct claims_tally *tally);
/* For the parts of a campaign. The sum does not depend on their order. */
json_t *returned_tally_part(const struct claims_tally *tally);
void returned_tally_add(struct claims_tally *tally, const json_t *part);
/* Adds the table "sometimes" to a report, and lines to its "warnings"; also the list "missed", if something in must_reach
 * was not reached. where: "in this run"; NULL: the test has ended early, so nothing is said about what it has not seen.
 * s may be NULL here and in returned_tally. */
void returned_report(const struct specification *s, const struct claims_tally *tally, const char *where,
                     json_t *report);
