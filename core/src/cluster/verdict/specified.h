/* A user's specification (protocol/specification.h) in a run. A simulation judges it after each step and each fault.
 * A live cluster judges only the moment of each check, on twins of its nodes; claims that need more are unknown.
 *
 * Invariants
 *  1. The first state that breaks an invariant violates it. The other claims are still judged.
 *  2. An `eventually` is violated if it is false later than `settle` after the last fault or request. A fault of links,
 *     or a pause, lasts until it is undone and the messages that it has held up are due. A new fault or request takes
 *     the violation back, as it was not after the last one.
 *  3. While it is false and still has time, it is unknown.
 *  4. A `leads_to` waits from a state in which its first function is true, until its second one is. It is violated if a
 *     wait lasts for longer than `settle` without a fault; requests give it no more time. A new fault takes that back too.
 *  5. While it waits, it is unknown. But a run that never rests always has some wait. So a wait is not in doubt while it
 *     is no longer than one that has ended, and that began later than `settle` after the last fault or request.
 *  6. While no honest node runs, only the second function of a `leads_to` that waits is called, and no time is up.
 *  7. A step is a call of a handler that changes a node which runs before and after it. A new order of a dict is a
 *     change for the claims that hold if nothing changes.
 *  8. A claim of steps is unknown if a node cannot be copied, or if the claim tells a node from its copy.
 *  9. A claim of states that has read a clock is timed: its answer may change without a step. So it is also judged after
 *     the inputs and faults that call no handler, before a user's fault, whenever the verdicts are asked for, and
 *     while only time passes (show_quiet_time in sim.c). It misses a deadline only if it is seen to be false after it. */
#pragma once

#include <jansson.h>

#include "check/verdicts.h"
#include "protocol/specification.h"

struct cluster;
struct specified;

/* Before the runtime is created or cloned. from: the cluster that is forked, or NULL. Does nothing without claims, and
 * all other functions allow that. */
void specified_attach(struct cluster *c, const struct cluster *from);
void specified_begin(struct cluster *c); /* after that */
void specified_free(struct specified *s);
void specified_set_settle(struct cluster *c, int64_t settle);

void specified_judge_live(struct cluster *c);  /* holds the nodes of a live cluster, and judges that moment */
void specified_judge_timed(struct cluster *c); /* now: see 9 */
/* Puts the verdicts as of now into a list. A `sometimes` has one only if its function is wrong. */
void specified_put(struct cluster *c, struct verdicts *v);
/* Until when the run must go on to see that every `eventually` stays true and every wait ends; 0: it need not. */
int64_t specified_until(const struct cluster *c);
/* No later fault or request takes back the deadlines that have been missed so far. */
void specified_keep_missed(struct cluster *c);
/* Ends the judging of `eventually` and `leads_to`: the run was cut short, and there is nothing to judge. */
void specified_end(struct cluster *c);
/* The same if the run repeats for ever what it has done since that time. So each `eventually` must hold now, and no wait
 * may have lasted since then. */
void specified_recur(struct cluster *c, int64_t since);
/* The goals that specified_recur has violated at that time become unknown. */
void specified_excuse_recurrence(struct cluster *c, int64_t time, const char *why);
/* The first violated claim so far, or NULL. It calls no code of the user. */
const struct property *specified_violated(const struct cluster *c);
size_t specified_violations(const struct cluster *c); /* that no later event can take back */
struct claims_heard specified_heard(const struct cluster *c);

/* Adds what a check reports besides the verdicts. */
void specified_report(const struct cluster *c, json_t *report);
