/* Transactions of an atomic commit protocol: begin one, wait for it, report it. Its votes, its decisions and the
 * time that nodes were blocked come from the checker. */
#pragma once

#include <jansson.h>

#include "cluster/cluster.h"

/* Proposes it at `coordinator` (0: the first participant). Nodes in any order. QRT_ENOTFOUND, QRT_EDOWN: of a node
 * that does not exist or is not up; QRT_EUNSUPPORTED: the protocol has no transactions. */
qrt_status cluster_transact(struct cluster *c, uint16_t coordinator, const qrt_participant *participants, size_t count,
                            uint64_t *ticket, struct error *e);
/* As cluster_await; an unknown outcome is waited for further, until every participant that is up has decided. */
qrt_status cluster_transaction_await(struct cluster *c, uint64_t ticket, int64_t until, int64_t slice_ns,
                                     struct error *e);
/* JSON into c->text; NULL: no such transaction. */
const char *report_transaction(struct cluster *c, uint64_t ticket, struct error *e);
/* For the report of a check; NULL if the cluster has no such transactions. */
json_t *report_transactions(struct cluster *c);
/* Fills the rows with what the events say of one transaction: the one that has blocked a node for longest, or else the
 * latest. Without events, the rows stay as the nodes gave them. */
void cluster_transaction_rows(struct cluster *c, struct face_node *nodes, size_t count);
