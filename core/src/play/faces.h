/* What the page shows of protocols (protocol/face.h), nodes and links, as JSON. */
#pragma once

#include "base/json.h"
#include "cluster/cluster.h"

/* Strings that are safe to display: short, and without control characters. NULL is "". */
json_t *play_shown(const char *text, size_t most);
json_t *play_text(const char *format, ...) __attribute__((format(printf, 1, 2)));
void play_put(json_t *object, const char *name, const char *text);

static inline bool play_has_clients(const struct protocol *p) { /* which read and write */
    return p->versioned || protocol_operations(p) || (p->log && !p->values);
}

/* {"name","takes" ("propose"|"elect"|"transact"),"own" (it is a user's),"clients","keyed" (only clients can write),
 *  "unchecked" (it has no checker),"table","story","row","leader","candidate","term","names": {own: paper},
 *  "bugs": [{"name","mistake","property"}]} */
json_t *play_protocol(const struct protocol *p);
/* The replicas of a simulated node: one, or one for each of its shards. A node that is down has none.
 *   [{"shard","role","facts","next","apart","leads","timeout","due" (ns; -1: none),"term","commit" (-1: it has no log),
 *     "checkpoint" (its index; 0: none),
 *     "forgets" (final cells may vanish),"cells": [{"order","column","text","details","term","look"}],
 *     "own" (of a custom or live node): [[name, the beginning of its value, the hash of that value]]}] */
json_t *play_face(const struct cluster *c, uint16_t node);
/* All fields of each replica: [[[name, value]]] */
json_t *play_fields(struct cluster *c, uint16_t node);
/* Sets "raised" if the user's code has raised an error in that node, and the node is down. */
void play_put_raised(const struct cluster *c, uint16_t node, json_t *object);
/* network.c: {"cuts": ["1 2"],"held"}; if nothing can progress, also "stuck" and "why"; if the run has a caveat
 * for good, an "outcome" with it (check/outcome.h). */
json_t *play_network(struct cluster *c);
/* The present, for a page that lacks the events before it:
 *   {"t","count" (of events),"hash","network","nodes": [{"up","paused","life","raised","replicas"}]} */
json_t *play_snapshot(struct cluster *c);
