/* A violation explained. The checker names the event that it contradicts (struct counterpart); it is searched for here, back from
 * the bad one, and so are the quorums behind both. What comes out is data, in words that need no trace. */
#pragma once

#include "check/check.h"
#include "check/linear/linear.h"

#define EXPLAIN_NONE UINT64_MAX
#define EXPLAIN_SAYS_MAX 256

struct explain_point {
    uint64_t number; /* of the event in the trace; of a history alone: of the operation. EXPLAIN_NONE: there is none */
    int64_t time;
    uint16_t node;               /* above QRT_CLIENT: a client */
    char says[EXPLAIN_SAYS_MAX]; /* "n2 votes for n3 in term 4" */
};

enum explain_quorums {
    EXPLAIN_NO_QUORUMS = 0, /* it is not about two of them */
    EXPLAIN_SHARED = 1,     /* `shared` is in both, the first who is */
    EXPLAIN_APART = 2,      /* nobody is */
};

struct explanation {
    const char *property; /* "election-safety"; NULL: nothing is violated */
    const char *rule;     /* what it promises */
    bool of_history;      /* numbers are those of operations: there is no trace */
    char sentence[2 * PROPERTY_TEXT_MAX];
    struct explain_point event;   /* the bad one */
    struct explain_point against; /* the earlier one that it contradicts */
    struct explain_point act;     /* at which the mistake that is switched on mattered, where that is known */
    enum explain_quorums quorums;
    uint16_t shared;
    char members[EXPLAIN_SAYS_MAX]; /* of both quorums, and who is in both */
};

/* p: violated, in the run of that trace. */
void explain_violation(const struct trace *t, const struct property *p, struct explanation *out);
/* The return that no order explains, and the operation that had shown something else before. */
void explain_history(const struct history *h, const struct linear_result *r, struct explanation *out);
/* The same where a trace has these operations: their returns take the operations' place. */
void explain_returns(const struct trace *t, struct explanation *x);
/* A property of all operations together is violated, as that one shows when it returns; sentence: how. */
void explain_operation(const struct trace *t, const struct history *h, size_t operation, const char *property,
                       const char *rule, const char *sentence, struct explanation *out);
/* At most ten lines, each ended. */
void explain_print(const struct explanation *x, struct buffer *out);
/* "n2 votes for n3 in term 4". */
void explain_event(const qrt_event *e, char *out, size_t size);
