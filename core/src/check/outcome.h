/* The outcome of a run: its verdict, and the caveats that limit what the verdict shows. This file alone decides what
 * passes. Each kind of run adds its facts. Texts, pages, exit codes and bindings read the field "outcome" of its report:
 *
 *   verdict            "ok", "violated", "unknown", "stuck" or "differs"
 *   caveats            [{"kind", "text"}]; the first line of a text is a clause of the headline
 *   headline           "ok", "ok, but 1 of 2 faults never happened"
 *   ok, exit_code      these overlook most caveats
 *   strict_exit_code   0 only for ok without a caveat
 *   failure            the message of a failed assertion; "" if strict_exit_code is 0 */
#pragma once

#include <jansson.h>

#include "check/verdicts.h"

enum outcome_of { OF_CHECK, OF_CAMPAIGN, OF_SEARCH, OF_HISTORY, OF_CAPTURE, OF_TEST, OF_SCRIPT, OF_PYTEST, OF_COUNT };

/* Each kind of caveat, its stable name, and its effect (outcome.c) on each kind of run, in the order of outcome_of.
 * Released programs depend on these effects, so a new kind has PASS in every column. */
/* clang-format off */
#define CAVEAT_KINDS(X) \
    /*                                              check campaign search history capture test script pytest */ \
    X(PROPERTY_UNKNOWN,     "property-unknown",     FAIL, FAIL,    FAIL,  FAIL,   FAIL,   FAIL, FAIL,  PASS) \
    X(HISTORY_UNKNOWN,      "history-unknown",      FAIL, DOUBT,   FAIL,  FAIL,   FAIL,   FAIL, FAIL,  PASS) \
    X(INCOMPLETE,           "incomplete",           FAIL, FAIL,    FAIL,  FAIL,   FAIL,   FAIL, FAIL,  PASS) \
    X(NO_PROPERTY,          "no-property",          FAIL, PASS,    PASS,  PASS,   PASS,   FAIL, PASS,  PASS) \
    X(FAULT_IMPOSSIBLE,     "fault-impossible",     PASS, EXIT,    PASS,  PASS,   PASS,   FAIL, PASS,  PASS) \
    X(NEVER_REACHED,        "never-reached",        PASS, FAIL,    PASS,  PASS,   PASS,   PASS, PASS,  FAIL) \
    X(NEVER_EXERCISED,      "never-exercised",      PASS, EXIT,    PASS,  PASS,   PASS,   PASS, PASS,  PASS) \
    X(NOT_CONFIRMED,        "not-confirmed",        PASS, PASS,    ERROR, PASS,   PASS,   PASS, PASS,  PASS) \
    X(NOT_REPRODUCED,       "not-reproduced",       ERROR, PASS,   PASS,  PASS,   PASS,   PASS, PASS,  PASS) \
    X(FAULT_NEVER_HAPPENED, "fault-never-happened", PASS, PASS,    PASS,  PASS,   PASS,   PASS, PASS,  PASS) \
    X(NOTHING_CHECKED,      "nothing-checked",      PASS, PASS,    PASS,  PASS,   PASS,   PASS, PASS,  PASS) \
    X(PARTLY_CHECKED,       "partly-checked",       PASS, PASS,    PASS,  PASS,   PASS,   PASS, PASS,  PASS) \
    X(ASSUMPTION_BROKEN,    "assumption-broken",    PASS, PASS,    PASS,  PASS,   PASS,   PASS, PASS,  PASS) \
    X(NOT_MODELLED,         "not-modelled",         PASS, PASS,    PASS,  PASS,   PASS,   PASS, PASS,  PASS) \
    X(OTHER_SETTINGS,       "other-settings",       PASS, PASS,    PASS,  PASS,   PASS,   PASS, PASS,  PASS) \
    X(NOT_DRAINED,          "not-drained",          PASS, PASS,    PASS,  PASS,   PASS,   PASS, PASS,  PASS) \
    X(REQUEST_IGNORED,      "request-ignored",      PASS, PASS,    PASS,  PASS,   PASS,   PASS, PASS,  PASS) \
    X(NODE_DIED,            "node-died",            PASS, PASS,    PASS,  PASS,   PASS,   PASS, PASS,  FAIL) \
    X(WRITES_LOST,          "writes-lost",          PASS, PASS,    PASS,  PASS,   PASS,   PASS, PASS,  PASS) \
    X(TIMER_NOT_OUTLASTED,  "timer-not-outlasted",  PASS, PASS,    PASS,  PASS,   PASS,   PASS, PASS,  PASS) \
    X(FAULT_KIND_MISSING,   "fault-kind-missing",   PASS, PASS,    PASS,  PASS,   PASS,   PASS, PASS,  PASS) \
    X(UNCLEAN_STOP,         "unclean-stop",         PASS, PASS,    PASS,  PASS,   PASS,   PASS, PASS,  PASS) \
    X(NOT_REPEATABLE,       "not-repeatable",       PASS, PASS,    PASS,  PASS,   PASS,   PASS, PASS,  PASS) \
    X(BLOCKED,              "blocked",              PASS, PASS,    PASS,  PASS,   PASS,   PASS, PASS,  PASS)
/* clang-format on */

#define X(id, ...) CAVEAT_##id,
enum caveat_kind { CAVEAT_KINDS(X) CAVEAT_KIND_COUNT };
#undef X

/* Set `of` and leave the rest zero. End it with outcome_end, outcome_end_verdict or outcome_put. */
struct outcome {
    enum outcome_of of;
    qrt_verdict found; /* the worst that outcome_found was told */
    json_t *caveats;
};

void outcome_found(struct outcome *o, qrt_verdict verdict);
void outcome_caveat(struct outcome *o, enum caveat_kind kind, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Adds the violations, the unknown properties, and whether anything was checked. */
void outcome_properties(struct outcome *o, const struct verdicts *v);
void outcome_idle(struct outcome *o, const json_t *idle);         /* of fault/idle.h, or NULL */
void outcome_missed(struct outcome *o, const json_t *names);      /* of must_reach, or NULL */
void outcome_add_caveat(struct outcome *o, const json_t *caveat); /* one of another outcome */
void outcome_add_report(struct outcome *o, const json_t *report); /* the outcome of a part of the run */

qrt_verdict outcome_verdict(const struct outcome *o);
qrt_verdict outcome_end_verdict(struct outcome *o);
json_t *outcome_end(struct outcome *o);
void outcome_put(struct outcome *o, json_t *report); /* sets "outcome" and "verdict" */

/* The outcome of {"of": a kind of run such as "test", "parts": [reports]}. */
json_t *outcome_join(const json_t *request);
/* A new reference to a report's outcome. For a report of a release before 0.7, it is made from the other fields. */
json_t *outcome_at(const json_t *report, enum outcome_of of);
bool caveat_is(const json_t *caveat, enum caveat_kind kind);
const char *outcome_colour(const json_t *outcome); /* "ok" (green), "violated" (red) or "unknown" (yellow) */
