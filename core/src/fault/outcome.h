/* What became of each directive of the user's. The code that has an effect notes it here, and so does the code that finds
 * nothing to act on. Reports read only this record (cluster/reports/directives.h). No hash or fingerprint depends on it.
 *
 * Drawn directives have no record: many are drawn in the hope that some hit.
 *
 * If several faults cut a link, its dropped messages count for the one that began last. A live cluster counts a
 * crash with `effect` as having happened while it still waits for its step. */
#pragma once

#include "base/array.h"
#include "fault/plan.h"

/* Why a directive had no effect. */
enum fault_miss {
    MISS_NONE = 0,
    MISS_NO_NODE,
    MISS_NO_LEADER,
    MISS_NO_LINK,
    MISS_NO_MESSAGE,
    MISS_NO_TIMER,
    MISS_NO_CALL,   /* that could get an I/O error */
    MISS_UNCHANGED, /* its node was down already, or the like */
    MISS_ARMED,     /* a crash still waits for its step */
    MISS_REFUSED,
    MISS_OVERDUE,
    MISS_IN_SCENE,
    /* These are known before the run: cluster/advice/bind.h. */
    MISS_NO_DISK,
    MISS_NO_SUCH_MESSAGE,
    MISS_NO_SUCH_MOMENT,
    MISS_NO_SUCH_ROLE,
    MISS_NO_SUCH_CLIENT,
    MISS_NO_CLIENT_LINKS,
};

struct fault_outcome {
    uint64_t firings;
    uint64_t effects;  /* the nodes or single messages that it hit; of a fault of links, how often it came into force */
    int64_t cancelled; /* when; INT64_MAX: it was not */
    uint8_t miss;      /* enum fault_miss: the latest */
    /* What names the directive. `at` is its first time in the run; INT64_MAX: it waits for the one before it. */
    uint32_t id, passes;
    uint8_t verb, target, shape, cannot;
    bool harms, repeats, by_chance, both_ways;
    uint16_t node, from, to, by;
    struct role_words words;
    int64_t at;
    uint64_t message;
    char on[FAULT_MOMENT_MAX], name[FAULT_MOMENT_MAX];
};

struct fault_outcomes {
    ARRAY(struct fault_outcome);
    size_t cancelled; /* the first so many */
};

/* Whether it does more than to end other faults, as a restart or a loss of 0 does. */
bool directive_harms(const struct directive *d);
/* Whether it begins a fault. The end of a fault does not, and neither does a step such as a proposal. */
bool directive_injects(const struct directive *d);
/* Begins the record, and returns the value for d->outcome. Only the first
 * FAULT_DIRECTIVES_MAX directives of a run get a record. */
uint32_t outcomes_add(struct fault_outcomes *o, const struct directive *d);
/* Counts an effect (MISS_NONE), or notes why there was no effect. The end of a fault has another verb, and is ignored. */
void outcomes_note(struct fault_outcomes *o, const struct directive *d, enum fault_miss miss);
void outcomes_cancel(struct fault_outcomes *o, int64_t now);
/* Writes what a fault of links or messages did, such as "dropped 41 messages". False: the verb hits no messages. */
bool say_messages_hit(uint8_t verb, uint64_t count, char *out, size_t size);
