/* A grade: points for each property of a user's protocol, from a campaign whose seeds the caller runs.
 *
 * A property earns its points if no seed violates it, and at least one seed could have. A seed could have if:
 *
 *   a checker's property   the property has judged an event, and a node has decided, led or changed its log
 *   progress               progress was demanded, which happens unless a property was violated before
 *   any other property     a request was answered; if the protocol takes no requests, a message was sent
 *
 * A function of `must_reach` earns its points if some seed reaches it.
 *
 * So code that does nothing earns nothing. Other seeds count neither as held nor as judged. The spec may ask for more
 * evidence. Nodes that share variables forfeit all points, unless no-sharing has points of its own.
 *
 * An exam fixes the rows, and so the total. In it, progress earns a share by seeds, a seed in which a node died of an
 * exception is no evidence for a property of the whole run, and only answers count as work if progress has points.
 * Checkers have evidence only if the nodes exchange messages; agreement and atomicity only in instances that two nodes
 * decide. If one of these two has points, a seed without such an instance has done no work.
 *
 * The first seed that exceeds its time limit ends the grade with no points, because other submissions are waiting. So
 * does the seed at which all failed calls together, such as endless loops, have taken that time.
 *
 * A seed that stops early counts for a property of the run's end, such as broadcast-validity, only if that already
 * holds or the nodes have nothing left to do. If no seed has done work, the scenarios earn nothing. Neither does
 * progress then, if a checker's events were discounted because the nodes acted alone; nodes that answer and never
 * decide keep it. Handlers may sleep or block for ten times their limit of CPU time. */
#pragma once

#include <jansson.h>

#include "tools/run/run.h"

struct grade;
extern const struct option_table grade_table;

/* JSON: see qrt_campaign_new in quorate.h. events: the least number of events in each seed. */
struct grade *grade_new(json_t *given, const struct protocol *own, const struct rpc_options *served, uint64_t events,
                        struct error *e);
void grade_free(struct grade *g);

/* A place is the position of a seed in the grade, from 0. Returns the seed at that place. */
uint64_t grade_seed(const struct grade *g, uint64_t place);
bool grade_repeats(uint64_t place);        /* whether it runs twice */
uint8_t grade_asks(uint64_t place);        /* enum run_question */
int64_t grade_time(const struct grade *g); /* ns that the caller's code may take in one run */

void grade_enter(struct grade *g, uint64_t place, const struct runner *r);
/* Compares two runs of a seed. The first has been entered. */
void grade_compare(struct grade *g, uint64_t place, const struct run_result *first, const struct run_result *second,
                   const char *why /* if they differ; NULL: the usual text */);
/* Whether the nodes have worked in this seed, but in none of those that ran twice. */
bool grade_lacks_repeat(struct grade *g, const struct run_result *s);
/* Reads from the report of the whole campaign what the seeds have reached of `must_reach`. */
void grade_reached(struct grade *g, const json_t *report);
bool grade_ended(const struct grade *g); /* no more seeds are to run */

/* The results so far, for grade_add on a grade of the same protocol that includes those places. */
json_t *grade_part(const struct grade *g);
bool grade_add(struct grade *g, json_t *part);

/* left_out: {property: reason} of those that the checkers do not judge; it is borrowed. */
json_t *grade_value(const struct grade *g, uint64_t seeds, uint64_t events, double seconds, json_t *left_out);
bool grade_is_exam(const struct grade *g); /* g may be NULL */
