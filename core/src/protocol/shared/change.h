/* Operator requests to a leader: membership changes and leadership transfers. Decides when the leader refuses them, and
 * how long a membership change waits. */
#pragma once

#include "protocol/shared/configuration.h"

struct waiting_change {
    uint8_t what; /* enum change; 0: none */
    struct member_set who;
    uint64_t round; /* a majority of the new voters must have answered this round or a later one */
    uint64_t target, progress;
    int64_t since; /* when the log ended at target */
    struct wish asked;
};

struct change_leader { /* the leader's state, as change_refused needs it */
    uint16_t node;
    const struct members *members;
    const struct configuration *config;
    const struct quorum_rule *quorum;
    bool fresh;    /* it has committed no entry of its own yet */
    bool yields;   /* it is transferring leadership */
    bool changing; /* a leadership transfer or a membership change is in progress */
};

qrt_status change_refused(const struct change_leader *l, const struct wish *w, struct error *e);
/* Begins a change that was not refused. last: the leader's last log index. */
struct waiting_change change_begin(const struct members *m, const struct wish *w, uint64_t round, uint64_t last,
                                   int64_t now);
/* The configuration that results from applying the change to c. */
struct configuration change_result(const struct waiting_change *w, const struct members *m,
                                   const struct configuration *c);
/* Whether a majority of the new voters is reachable; otherwise the cluster would stall. answered: the members that
 * answered the change's round. */
bool change_is_backed(const struct configuration *result, const struct member_set *answered);
/* A new voter may lag behind the leader by at most one election timeout (Ongaro 2014, 4.2.1). slowest: the index that
 * all new voters have reached. */
bool change_has_caught_up(struct waiting_change *w, uint64_t slowest, uint64_t last, int64_t now, int64_t timeout);
/* Called after each election timeout. Only a promotion keeps waiting, as long as its nodes make progress. Returns false
 * if the change was abandoned. */
bool change_goes_on(struct waiting_change *w, uint64_t progress);
