/* The outcome of a run: its verdict, and the caveats that limit what the verdict shows. This file alone decides what
 * passes. Each kind of run adds its facts. Texts, pages, exit codes and bindings read the field "outcome" of its report:
 *
 *   verdict            "ok", "violated", "unknown", "stuck" or "differs"
 *   caveats            [{"kind", "text"}]; the first line of a text is a clause of the headline
 *   headline           "ok", "ok, but 1 of 2 faults never happened"
 *   ok, exit_code      ok and 0 only for the verdict ok
 *   strict_exit_code   0 only for ok without a caveat
 *   failure            the message of a failed assertion; "" if strict_exit_code is 0 */
#pragma once

#include <jansson.h>

#include "check/verdicts.h"

/* Each kind of caveat, its stable name, and its effect (outcome.c), which is the same in every tool. A kind may have
 * PASS only if it describes a true "ok". */
/* clang-format off */
#define CAVEAT_KINDS(X) \
    X(PROPERTY_UNKNOWN,     "property-unknown",     UNKNOWN) \
    X(HISTORY_UNKNOWN,      "history-unknown",      UNKNOWN) \
    X(INCOMPLETE,           "incomplete",           UNKNOWN) \
    X(NO_PROPERTY,          "no-property",          UNKNOWN) \
    X(NOTHING_CHECKED,      "nothing-checked",      UNKNOWN) \
    X(SHARED_VARIABLE,      "shared-variable",      UNKNOWN) \
    X(FAULT_IMPOSSIBLE,     "fault-impossible",     UNKNOWN) \
    X(NEVER_REACHED,        "never-reached",        UNKNOWN) \
    X(NOT_CONFIRMED,        "not-confirmed",        ERROR) \
    X(NOT_REPRODUCED,       "not-reproduced",       ERROR) \
    X(NEVER_EXERCISED,      "never-exercised",      PASS) \
    X(FAULT_NEVER_HAPPENED, "fault-never-happened", PASS) \
    X(PARTLY_CHECKED,       "partly-checked",       PASS) \
    X(ASSUMPTION_BROKEN,    "assumption-broken",    PASS) \
    X(NOT_MODELLED,         "not-modelled",         PASS) \
    X(OTHER_SETTINGS,       "other-settings",       PASS) \
    X(NOT_DRAINED,          "not-drained",          PASS) \
    X(REQUEST_IGNORED,      "request-ignored",      PASS) \
    X(WRITES_LOST,          "writes-lost",          PASS) \
    X(TIMER_NOT_OUTLASTED,  "timer-not-outlasted",  PASS) \
    X(FAULT_KIND_MISSING,   "fault-kind-missing",   PASS) \
    X(UNCLEAN_STOP,         "unclean-stop",         PASS) \
    X(NOT_REPEATABLE,       "not-repeatable",       PASS) \
    X(BLOCKED,              "blocked",              PASS)
/* clang-format on */

#define X(id, ...) CAVEAT_##id,
enum caveat_kind { CAVEAT_KINDS(X) CAVEAT_KIND_COUNT };
#undef X

/* It begins as zero. End it with outcome_end, outcome_end_verdict or outcome_put. */
struct outcome {
    qrt_verdict found; /* the worst that outcome_found was told */
    json_t *caveats;
    const char *derived_for; /* the checkers of a class with `durable`, for advice; else NULL */
    const char *asked;       /* NULL, or a line for each word of a user's `judged_by`: the word, then its checkers */
};

void outcome_found(struct outcome *o, qrt_verdict verdict);
void outcome_caveat(struct outcome *o, enum caveat_kind kind, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Adds the violations, the unknown properties, and whether anything was checked. */
void outcome_properties(struct outcome *o, const struct verdicts *v);
void outcome_idle(struct outcome *o, const json_t *idle);         /* of fault/idle.h, or NULL */
void outcome_missed(struct outcome *o, const json_t *names);      /* of must_reach, or NULL */
void outcome_shared(struct outcome *o, const char *variable);     /* its name and place */
void outcome_add_caveat(struct outcome *o, const json_t *caveat); /* one of another outcome */
void outcome_add_report(struct outcome *o, const json_t *report); /* the outcome of a part of the run */

qrt_verdict outcome_verdict(const struct outcome *o);
qrt_verdict outcome_end_verdict(struct outcome *o);
json_t *outcome_end(struct outcome *o);
void outcome_put(struct outcome *o, json_t *report); /* sets "outcome" and "verdict" */

/* The outcome of {"parts": [reports]}. */
json_t *outcome_join(const json_t *request);
/* A new reference to a report's outcome. For a report of a release before 0.7, it is made from the other fields. */
json_t *outcome_at(const json_t *report);
bool caveat_is(const json_t *caveat, enum caveat_kind kind);
const char *outcome_colour(const json_t *outcome); /* "ok" (green), "violated" (red) or "unknown" (yellow) */
