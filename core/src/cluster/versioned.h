/* A cluster of a versioned store (protocol.versioned): what its clients may ask, and what its verdict adds. */
#pragma once

#include <jansson.h>

#include "cluster/cluster.h"

/* A get, put or delete, whose `expected` is its context. */
qrt_status versioned_submit(struct cluster *c, uint16_t client, const struct command *command, uint64_t *ticket,
                            struct error *e);
/* Why nobody may ask that protocol for linearizability, and what to do instead. */
qrt_status versioned_refuse_order(const char *protocol, const char *advice, struct error *e);
/* Why the store takes no such read: it has one way to read, which has no name. */
qrt_status versioned_refuse_read(const struct cluster *c, struct error *e);
/* The standard mix of operations loses those that the store does not have; any other mix with them is refused. */
qrt_status versioned_load(const struct cluster *c, struct workload *w, struct error *e);
/* Adds convergence and the counts of writes to the report of a check. */
void versioned_report(const struct cluster *c, json_t *report);
