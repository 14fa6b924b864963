/* The limit on client sessions affects answers, so all nodes must change it at the same log entry. The leader proposes
 * that entry once every member's cluster file has the new limit. The files can be updated one by one; nothing changes
 * until the last one is. */
#pragma once

#include "deploy/live/node.h"

/* The main thread. */
void sessions_say(const struct live *l, json_t *o); /* adds the file's limit to the message to peers */
void sessions_hear(struct live *l, uint16_t node, const json_t *o);
void sessions_tick(struct live *l); /* once a second, while the node takes part */
