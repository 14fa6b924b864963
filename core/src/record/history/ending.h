/* How an operation ended, as measures, tables and plots count it. All of them ask ending_of.
 *
 * Checkers read the operation's `outcome` instead, which says only whether it was executed: to them, a transaction that
 * was answered with "abort" is a request with an answer. */
#pragma once

#include <jansson.h>

enum ending {
    ENDING_OK = 0,
    ENDING_ABORTED,   /* a transaction was aborted, or met a conflict */
    ENDING_REFUSED,   /* the answer was an error, or each try was turned down */
    ENDING_TIMED_OUT, /* the client gave up, and the operation has no effect: it only reads, or it was never sent */
    ENDING_FAILED,    /* it has no effect, and the history does not say why */
    ENDING_UNKNOWN,   /* it may have taken effect */
    ENDING_PENDING,
    ENDINGS
};
extern const char *const ending_names[ENDINGS];

struct endings {
    size_t of[ENDINGS];
    size_t chosen;   /* proposals that were answered with their own value */
    size_t doubtful; /* refused writes that count as unknown: a duplicate of a try may still have been executed */
};

struct history;
struct history_operation;
enum ending ending_of(const struct history_operation *op);
struct endings endings_of(const struct history *h);
void endings_add(struct endings *n, const struct history_operation *op);

size_t endings_all(const struct endings *n);
size_t endings_failed(const struct endings *n);  /* all that certainly have no effect, for any reason */
size_t endings_unknown(const struct endings *n); /* all that may have one */
/* Sets "operations", a field for each ending, and "doubtful" if there are any. "failed" and "unknown" are these sums. */
void endings_put(json_t *object, const struct endings *n);
