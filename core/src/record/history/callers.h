/* The clients of a history while it is read or written: numbers for their names, and what each has under way. */
#pragma once

#include "base/array.h"
#include "base/lookup.h"
#include "record/history/history.h"

struct caller {
    uint32_t process;
    size_t open;    /* number of its open operation, or SIZE_MAX */
    size_t last;    /* number of its last answered operation, or SIZE_MAX */
    int64_t latest; /* events.latest_begin at the time of its invocation; see order.c */
};

struct callers {
    ARRAY(struct caller);        /* in order of appearance */
    struct lookup places, names; /* of the items, and of the history's names */
};

struct caller *callers_at(struct callers *c, uint32_t process); /* made when new; valid until the next call */
/* The number of the client of that name, from HISTORY_NAMED on, made when new; 0 when there are too many. */
uint32_t callers_named(struct callers *c, struct history *h, struct bytes name);
/* The same for a node: see HISTORY_NODE. */
uint32_t callers_node(struct callers *c, struct history *h, struct bytes name);
/* A whole operation that names no client gets one of its own: this word and a number. */
#define CALLER_UNNAMED "unnamed-"
bool caller_is_unnamed(const struct history *h, uint32_t process);
void callers_free(struct callers *c);
