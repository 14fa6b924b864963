/* Which clusters are forks of each other, and what a rollback keeps of the state that it leaves. */
#pragma once

#include "base/memory.h"
#include "base/status.h"

struct cluster;

struct ancestry {          /* no trace depends on them */
    uint64_t root;         /* `self` of the cluster from which it descends, or its own */
    uint64_t self;         /* unique in the process; a rollback keeps it */
    uint64_t inherited;    /* the last ticket that it had when it was forked */
    struct buffer skipped; /* the ranges of tickets that rollbacks have undone */
};

void ancestry_begin(struct cluster *c, const struct cluster *parent); /* parent NULL: it is no fork */
/* Refuses a rollback to a cluster that has neither the same root nor equal options. */
qrt_status ancestry_check(const struct cluster *c, const struct cluster *to, struct error *e);
/* Lets a new fork take the place of `old`. No ticket or client of `old` may come to mean another one. */
void ancestry_succeed(struct cluster *c, const struct cluster *old);
bool ancestry_has_undone(const struct cluster *c, uint64_t ticket); /* whether a rollback has removed that request */
