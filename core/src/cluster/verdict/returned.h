/* What the answer of a user's function means, in every language. A binding only reports it, as a qrt_returned.
 *
 * Rules
 *  1. True and an empty text hold. False, another text and a failed assertion do not.
 *  2. A number, a container or another object is refused: a count of offenders and a leader's id are the same number.
 *     Only in `sometimes` it counts by its truth. It violates a campaign's property, which may return what is wrong.
 *  3. A generator, an uncalled method, or a pair that begins with false, is refused too; in these two it is a mistake in
 *     the function. So is an error, except in `eventually` and the second function of `leads_to`, which need not make
 *     sense in every state; and in its first function while a node is missing.
 *  4. Nothing holds, unless the function can also return true. Then it is false, and in an invariant it is a mistake.
 *     The binding says what the compiled function can return. A computed value may be a complaint, so an invariant's
 *     nothing holds until that function has returned true. A goal's does not, because no later state may show the bug.
 *  5. A constraint only counts by its truth, also if it is a text.
 *  6. A string or nothing that can be read in two ways is shown in the report's warnings. */
#pragma once

#include <jansson.h>

#include "check/evidence.h"
#include "protocol/specification.h"

#define RETURNED_NOTHING "it returns nothing, not true"
#define RETURNED_BOTH "returns nothing in some cases, and true in others; let it return true or false on every path"
#define RETURNED_BY_IDENTITY                                                                                        \
    "it tells a node from its copy, and `before` is a copy. An object without __eq__, or a Lua table, equals only " \
    "itself; compare the contents"

struct cluster;

/* Calls a claim, and adds to what was heard of it. Appends the reason, unless the claim is true. c: the run whose clocks
 * the claim may read; NULL in a search. */
enum claim_answer returned_claim(const struct specification *s, size_t claim, const uint64_t *nodes, size_t count,
                                 const struct cluster *c, struct claims_heard *h, struct buffer *why);
/* Sets the error of rules 2 and 3. The caller of returned_claim must then give no verdict. shown: the binding's text. */
bool returned_refuses(const struct claim *c, qrt_returned what, const char *shown, struct error *e);
double returned_clock(uint16_t node, bool wall); /* see qrt_judged_clock */
/* The same for what a campaign's property and a constraint have returned. why: the binding's text; then the reason. */
enum claim_answer returned_property(const char *name, qrt_returned what, struct buffer *why);
enum claim_answer returned_constraint(qrt_returned what, struct buffer *why);

/* Whether the claim has held only by returning nothing. */
bool returned_silent(const struct claims_heard *h, size_t claim);

/* A tally counts runs or searches: for each claim, those in which it was reached, and so on. */
enum { TALLY_REACHED, TALLY_CLEAR, TALLY_ROWS };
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
