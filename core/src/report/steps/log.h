/* Records the steps of a user's simulated nodes, in the words of list.h.
 *
 * A replay records from its start, and another cluster from its `hold`, if it has record="all". Recording calls no
 * __repr__ or metamethod of the user's. The replay of a stuck seed also shows each node's fields, waiting requests and
 * timers.
 *
 * Invariants
 *  1. A log has every call of a handler whose input is an event in [from, until), except the first start of a node.
 *  2. It only reads, so the run has the same trace without it.
 *  3. To read a node's fields takes longer than a step. So it ends after STEP_LOG_MAX steps, or earlier if nodes are
 *     large. */
#pragma once

#include "record/trace/step_hook.h"
#include "record/trace/trace.h"
#include "report/steps/list.h"

#define STEP_LOG_MAX 250
#define STEP_LOG_BYTES_MAX (1u << 20) /* of the fields that it reads */

struct step_log {
    struct step_hook hook; /* first, as its callback gets the log */
    uint64_t from, until;  /* both 0: it has not begun */
    struct step_list list;
    json_t *requests; /* in words, by node and ticket */
};

/* t: all events of the run, up to `from` at least. */
void step_log_begin(struct step_log *log, const struct protocol *p, const struct trace *t, uint64_t from);
struct step_log step_log_copy(const struct step_log *from);
void step_log_free(struct step_log *log);
/* The steps up to that event, with the crashes between them. Each has its "node" and its "event". */
json_t *step_log_steps(const struct step_log *log, const struct trace *t, uint64_t last);
bool step_begins_with(const qrt_event *e);
