/* A survey of the logs that several stores have of one group: which is best, and whether it has all acknowledged writes.
 *
 * Every acknowledged write is in the logs of a write quorum, which intersects every election quorum. So if the logs that
 * may vote form an election quorum, the one that would win their election has all acknowledged writes. Otherwise those
 * after its end may be lost. The log of a node that was catching up can be the best too, because it is a prefix of its
 * leader's log. (Two damaged disks of three leave one node that may vote, and its log may be the shortest.) */
#pragma once

#include "node/audit/recall.h"
#include "protocol/quorum_rules.h"

enum log_trust {
    LOG_REFUSED,      /* its peers take it for the log of another cluster */
    LOG_CONTRADICTED, /* by a majority, so it may hold anything */
    LOG_PARTIAL,      /* its store has lost data */
    LOG_INTACT
};

struct surveyed_log {
    const struct recall *log;
    uint16_t node;
    enum log_trust trust;
};

struct logs_survey {
    ARRAY(struct surveyed_log); /* the caller adds them, and frees the array */
};

static inline bool log_is_usable(const struct recall *log) {
    return !log->behind || log->pardon.size;
}

static inline bool log_may_vote(const struct surveyed_log *s) {
    return s->trust == LOG_INTACT && !s->log->behind;
}

const struct surveyed_log *logs_best(const struct logs_survey *s); /* the first of the best; there must be a log */

struct electorate { /* the first members of the group */
    const struct quorum_rule *rule;
    const uint16_t *members; /* NULL: 1 to count */
    unsigned count;
};

/* Whether the logs that may vote elect a leader: among the best log's voters, if members have changed. */
bool logs_elect(const struct logs_survey *s, struct electorate first);
/* Whether all logs may vote, and a write quorum has the best one. Then any election finds all writes. */
bool logs_are_settled(const struct logs_survey *s, struct electorate first);
/* Whether the first members whose logs may vote are a quorum of that phase. */
bool logs_meet(const struct logs_survey *s, struct electorate first, enum quorum_phase phase);
