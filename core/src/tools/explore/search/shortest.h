/* A reduced search does not count its eager steps, and may have dropped a message too early. So its counterexample is
 * real, but a shorter one may exist. A second search within that length, without eager steps, finds a shortest one.
 * On FIFO links, losses do not count (system.overtakes). */
#pragma once

#include "tools/explore/search/search.h"

/* After a violation. If a limit ends the second search, or `searches` is false, the first counterexample stays, as
 * search.longer. False: the caller's functions no longer find it violated. */
bool shortest_seek(struct search *s, bool searches);
