/* What people want of a leader: other members, or another leader. Why it refuses, and how long a change of members waits. */
#pragma once

#include "protocol/shared/configuration.h"

struct waiting_change {
    uint8_t what; /* enum change; 0: none */
    struct member_set who;
    uint64_t round; /* a majority of the new voters must have answered this one, or a later one */
    uint64_t target, progress;
    int64_t since; /* when the log ended at target */
    struct wish asked;
};

struct change_leader { /* as the refusals need it */
    uint16_t node;
    const struct members *members;
    const struct configuration *config;
    const struct quorum_rule *quorum;
    bool fresh;    /* it has committed no entry of its own yet */
    bool yields;   /* it is transferring leadership */
    bool changing; /* that, or a change of members is not over */
};

qrt_status change_refused(const struct change_leader *l, const struct wish *w, struct error *e);
/* Of a wish that was not refused. last: where the leader's log ends. */
struct waiting_change change_begin(const struct members *m, const struct wish *w, uint64_t round, uint64_t last,
                                   int64_t now);
/* What it makes of the configuration in force. */
struct configuration change_result(const struct waiting_change *w, const struct members *m,
                                   const struct configuration *c);
/* Without a majority of the new voters the cluster would stand still. answered: the round of the change. */
bool change_is_backed(const struct configuration *result, const struct member_set *answered);
/* A new voter must have what the log held an election timeout ago at most (Ongaro 2014, 4.2.1). slowest: how far all of them are. */
bool change_has_caught_up(struct waiting_change *w, uint64_t slowest, uint64_t last, int64_t now, int64_t timeout);
/* Asked after each election timeout: only a promotion waits longer, while its nodes make progress. False: it has ended. */
bool change_goes_on(struct waiting_change *w, uint64_t progress);
