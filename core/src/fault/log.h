/* The engine's log of the conditions that it has applied, for plots. The trace says only that a directive fired; the
 * log also has its targets, its strength and its end. No verdict, hash or fingerprint depends on the log. */
#pragma once

#include <stdlib.h>

#include "base/array.h"
#include "fault/outcome.h"
#include "fault/plan.h"

#define FAULT_LOG_MAX 65536 /* records; later firings are not logged */
#define FAULT_ENDING_MAX 84

struct scene_tally { /* messages of a scene */
    uint32_t lost, copied;
    uint32_t late;     /* they were held, and then released */
    uint32_t overtook; /* an earlier message of their link */
    uint32_t overdue;  /* they arrived before a timer that was due */
};

struct fault_record {     /* one condition; most fields are those of its directive */
    int64_t since, until; /* until INT64_MAX: the engine has not removed it */
    size_t sides;         /* of a partition or a scene: the place in fault_log.sides of its group_of[0..nodes] */
    uint32_t surplus;     /* a crash with `nth`: the matching messages that the node still sent after the n-th */
    struct distribution delay;
    double probability;
    int64_t rate;
    int64_t grace;                             /* above 0: the record is that of a graceful stop */
    char signal[12], ending[FAULT_ENDING_MAX]; /* of that stop, in words. Without a stop, `ending` is a crash point */
    int64_t offset_ns;
    double drift_ppm;
    uint64_t messages; /* that it has hit; of eio or a full disk, a program's calls */
    int exit_code;     /* of a crash with eio: the node has exited after such an error */
    uint32_t outcome;
    uint16_t by;    /* of an aimed fault: the node that had the moment, which is then in `kind` */
    uint16_t nodes; /* of the cluster at that time */
    uint16_t node, from, to;
    uint8_t verb, shape, eio;
    bool one_way, both, slows_disk, harms;                  /* harms: see directive_harms */
    bool single;                                            /* it hit one message */
    char kind[FAULT_MOMENT_MAX], release[FAULT_MOMENT_MAX]; /* of a message that a trap has caught */
    struct client_groups clients;
    struct scene_tally scene;
};

struct fault_reach { /* from this time on, no message of the node reaches those others: bit i - 1 is node i */
    int64_t since;
    uint64_t misses[FAULT_NODES_MAX / 64];
    uint16_t node;
};

struct fault_log { /* in the order of the firings */
    ARRAY(struct fault_record) records;
    ARRAY(uint8_t) sides;
    ARRAY(struct fault_reach) reaches; /* only of clusters of up to FAULT_NODES_MAX nodes */
    struct fault_outcomes outcomes;
};

static inline struct fault_log fault_log_copy(const struct fault_log *from) {
    struct fault_log copy = *from;
    array_copy(&copy.records, &from->records);
    array_copy(&copy.sides, &from->sides);
    array_copy(&copy.reaches, &from->reaches);
    array_copy(&copy.outcomes, &from->outcomes);
    return copy;
}

static inline void fault_log_free(struct fault_log *log) {
    array_free(&log->records);
    array_free(&log->sides);
    array_free(&log->reaches);
    array_free(&log->outcomes);
}
