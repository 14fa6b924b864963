/* A run's events as the page gets them. They have the fields of qrt_cluster_tell, with "t" in ns, and:
 *
 *   "caption"            in the words of the protocol's paper
 *   "shard", "quiet"     quiet: it is about a disk or a timer
 *   "gist", "routine"    of a send: equal for messages that say the same; routine: it is a heartbeat
 *   "wire"               of a send: the name of its kind of frame, such as "commit_decision"
 *   "hash", "network"    of the last event of an instant; the network only if it has changed
 *   "replicas", "raised" of a node's last event in an instant or before a crash, if its face has changed; without
 *                        unchanged "cells" */
#pragma once

#include "base/catalog.h"
#include "play/cursor.h"

struct narrator {
    uint64_t told;         /* the number of the first event that is not written yet */
    json_t *noted;         /* the events since, with what only their instant knows */
    json_t *faces;         /* by node: the last one */
    json_t *network;       /* likewise */
    json_t *last_faces;    /* of nodes that have crashed, by the number of their last event before that */
    json_t *captions;      /* of messages, by id: {"text", "routine"} */
    struct rerun *frames;  /* their contents */
    struct catalog *types; /* of the session's custom messages, so that each keeps its colour */
    const struct protocol *protocol;
    const struct cursor *cursor;
};

/* Follows the cursor from here on. It must end before the cursor is copied. */
void narrator_begin(struct narrator *n, struct cursor *c, struct catalog *types);
void narrator_note(struct narrator *n, const struct cursor *c); /* after each instant */
/* Appends the events to the members of a JSON list. */
void narrator_end(struct narrator *n, struct cursor *c, struct buffer *out);

/* What a click can make happen next: {"now","held","more" (how many messages are left out),
 *   "messages": [{"message","node","to","says","all"}], "timers": [{"node","by","value","says","due"}]} */
json_t *play_pending(struct cluster *c);
