/* Explains a violation. The checker describes the earlier event that the bad event contradicts (struct counterpart).
 * This folder searches the trace backwards for that event, and for the quorums of both events. The result is data and
 * words that can be used without the trace. */
#pragma once

#include <jansson.h>

#include "check/check.h"
#include "check/linear/linear.h"
#include "user/impure.h"
#include "user/noted.h"

#define EXPLAIN_NONE UINT64_MAX
#define EXPLAIN_SAYS_MAX 256
#define EXPLAIN_VALUE_MAX 160
#define EXPLAIN_BETWEEN_MAX 4

struct explain_point {
    uint64_t number; /* the event's number in the trace, or the operation's in a history; EXPLAIN_NONE: absent */
    int64_t time;
    uint16_t node;                /* above QRT_CLIENT: a client */
    char says[EXPLAIN_SAYS_MAX];  /* "n2 votes for n3 in term 4" */
    char shows[EXPLAIN_SAYS_MAX]; /* what the printed list adds to that: "; it has no entry 7" */
    struct terms says_terms, shows_terms;
};

enum explain_quorums {
    EXPLAIN_NO_QUORUMS = 0, /* the violation is not about two quorums */
    EXPLAIN_SHARED = 1,     /* `shared` is the first node that is in both */
    EXPLAIN_APART = 2,      /* no node is in both */
};

struct explanation {
    const char *property; /* "election-safety"; NULL: nothing is violated */
    const char *rule;     /* what it promises */
    bool of_history;      /* numbers are those of operations: there is no trace */
    char sentence[PROPERTY_TEXT_MAX];
    char finding[4 * PROPERTY_TEXT_MAX]; /* the same in full, if it has several lines; else "" */
    const char *mistake;                 /* what the injected bug does, if the events cannot show it; else NULL */
    char warning[IMPURE_CAPTION_MAX];    /* about the user's code, or "" */
    const char *term, *leader;           /* the protocol's own words for these; NULL: it has no others */
    struct explain_point event;          /* the bad one */
    struct explain_point against;        /* the earlier one that it contradicts */
    struct explain_point act;            /* where the injected bug took effect, if that is known */
    enum explain_quorums quorums;
    uint16_t shared;
    uint64_t joins[2];              /* the events by which that node joined each quorum, or EXPLAIN_NONE */
    char members[EXPLAIN_SAYS_MAX]; /* the members of both quorums, and the nodes in both */
    struct explain_point between[EXPLAIN_BETWEEN_MAX]; /* further events, which between.c chooses */
    size_t between_count;
    struct terms sentence_terms, members_terms;
};

void explain_point_fill(struct explain_point *p, uint64_t number, const qrt_event *e);
/* p is a property that was violated in the run of that trace. */
void explain_violation(const struct trace *t, const struct property *p, struct explanation *out);
/* Shows the values of its decisions and ballots. values: those of cluster_proposed, or NULL. noted may be NULL. */
void explain_values(const struct trace *t, const json_t *values, struct noted *noted, struct explanation *x);
/* The return that no order explains, and the operation that had shown something else before. */
void explain_history(const struct history *h, const struct linear_result *r, struct explanation *out);
/* Points an explanation of a history at the return events of its operations in a trace. */
void explain_returns(const struct trace *t, struct explanation *x);
/* Explains a violated property of the whole history, which shows when `operation` returns. sentence: how it is
 * violated. */
void explain_operation(const struct trace *t, const struct history *h, size_t operation, const char *property,
                       const char *rule, const char *sentence, struct explanation *out);
/* Prints the violation, then its events in the order of time, in at most nine more lines. Each line has its newline. */
void explain_print(const struct explanation *x, struct buffer *out);
void explain_why(const struct explanation *x, struct buffer *out); /* only the reason of its first line */
/* "n2 votes for n3 in term 4". Returns the marked words of that sentence. */
struct terms explain_event(const qrt_event *e, char *out, size_t size);
/* Puts the value that a user's node has decided or noted into these words of that event, if the value is known. */
void explain_noted(const qrt_event *e, struct noted *noted, char *says, size_t size);
