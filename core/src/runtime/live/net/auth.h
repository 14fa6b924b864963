/* Admits only the keys of this run to an inbox, checked at every handshake. guard.h limits how much they may send.
 *
 * A connection that has sent nothing has no known key yet. So the removal of a key also closes the silent connections
 * from the same address or process, and their clients reconnect. */
#pragma once

#include <zmq.h>

#include "runtime/live/net/net.h"

/* Starts authentication for a socket that is about to be bound. Counts the connections that are refused or send too
 * much. */
qrt_status auth_start(struct net *n, void *socket, struct error *e);
/* Call this on the socket's own thread before closing it, if the process continues. auth_start may then be called
 * again. */
void auth_stop(struct net *n, void *socket);
/* Called by the receiving thread: it has taken this message, with `bytes` in all its parts. who: the sender's key; -1:
 * unknown. */
void auth_took(struct net *n, zmq_msg_t *m, size_t bytes, int64_t who);
/* Closes the connections of a revoked key. who: a peer's number, or guard_key if `knows` is set. Any thread may call
 * it. A refused peer does not reconnect by itself, because libzmq treats "400" as final. */
void auth_expel(struct net *n, int64_t who);
