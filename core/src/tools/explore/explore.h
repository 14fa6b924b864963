/* Searches every order in which messages, timeouts, crashes and proposals may meet, with the real code of a
 * protocol. */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"
#include "base/status.h"
#include "protocol/specification.h"

struct protocol;

struct explore_caller {         /* arguments that JSON cannot carry; each may be NULL */
    const struct protocol *own; /* a user's protocol; it replaces the one that the spec names */
    void *context;
    bool (*progress)(void *context, uint64_t distinct, uint32_t depth);
    /* Asks the constraint, which has that number. nodes: the binding's handles, by id - 1. A failure ends the search,
     * unless `may_fail`. */
    enum claim_answer (*judge)(void *context, uint32_t number, const uint64_t *nodes, size_t count, bool may_fail);
};

/* JSON in, JSON out: see qrt_explore in quorate.h. */
qrt_status explore(struct bytes spec_json, struct buffer *report, struct error *e);
qrt_status explore_for(const struct explore_caller *caller, struct bytes spec_json, struct buffer *report,
                       struct error *e);
