/* A load that a node generates itself. The proposer is in the leader's process, so that the protocol is measured and
 * not the path from the owner to the leader. That is why this is in the node's loop, and not in bench/, which uses it.
 *
 * Closed loop (interval 0): `window` proposals are kept outstanding. Open loop: one proposal is due each interval,
 * regardless of earlier ones, with at most `window` outstanding. Its latency counts from when it was due, so that a
 * stall affects every proposal that should have been made meanwhile (Tene, "coordinated omission"). */
#pragma once

#include "base/memory.h"
#include "base/status.h"
#include "runtime/runtime.h"

#define LOAD_COUNT_MAX (1u << 20)
#define LOAD_SIZE_MAX (1u << 16)
#define LOAD_TICKET (UINT64_C(1) << 63) /* marks a load's proposals, which are answered within the node */

struct load_spec {
    uint32_t window, count, size;
    uint32_t zero;
    int64_t interval; /* ns */
};

struct load_report {
    uint64_t committed;
    int64_t ns;                  /* from the first proposal to the last answer */
    int64_t p50, p99, p999, max; /* latency of a proposal, ns */
};

/* Starts a load on a node that is up. When all is committed, the ticket is answered with a struct load_report.
 * Otherwise it gets the status of the first proposal that failed. */
qrt_status live_load(void *runtime, uint16_t node, const struct load_spec *spec, uint64_t *ticket);

/* Summarizes `count` latencies. Sorts `times`. */
void load_summary(struct load_report *r, int64_t *times, uint32_t count, int64_t ns);

/* ---- in the node ---- */

struct live_node;
struct order;
struct load;

void load_begin(struct live_node *n, const struct order *o);
bool load_propose(struct live_node *n);      /* proposes what is due; false: nothing was due */
int64_t load_due(const struct live_node *n); /* the next due time; INT64_MAX: after an answer, or never */
void load_answered(struct live_node *n, const struct answer *a); /* within an input */
void load_stop(struct live_node *n);                             /* its node died */
void load_free(struct live_node *n);
