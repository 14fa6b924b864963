/* A twin is a copy of a live node of a user's protocol, in the cluster's own process. It never takes a step. The user's
 * code reads it as it reads a simulated node. */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"
#include "base/status.h"

struct cluster;

/* Replaces the node's twin, and returns the binding's number for it. saved: the node's answer to HOLD_STATE. lacks
 * gets the reason if the twin is incomplete. 0: there is no twin, and `lacks` says why. */
uint64_t twin_renew(struct cluster *c, uint16_t node, struct bytes saved, struct buffer *lacks);
qrt_status twin_fetch(struct cluster *c, uint16_t node, uint64_t *number, struct error *e); /* *number 0: it is down */
void twins_free(struct cluster *c);
