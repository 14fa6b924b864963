/* The guard of a listening socket, and its limits. */
#pragma once

#include "base/bytes.h"
#include "runtime/live/net/net.h"

#define GUARD_LOOK_MS 20                     /* between two checks of all connections */
#define GUARD_STRANGERS 64                   /* connections that have not finished their handshake */
#define GUARD_CONNECTIONS 64                 /* of one key, at once */
#define GUARD_CLIENTS 512                    /* the same for a client's key on a standalone node */
#define GUARD_KEYLESS INT64_MAX              /* stands for the key of all clients, if there are no keys */
#define GUARD_DESCRIPTORS 4096               /* a connection with a higher descriptor is closed */
#define GUARD_HANDSHAKE_NS INT64_C(20000000) /* between two handshakes of one key, in the long run */
#define GUARD_AHEAD 200                      /* the burst of handshakes that may come sooner */
#define LIVE_LINK_BYTES (8u << 20)           /* received from one node, and not yet taken */
#define LIVE_HELD_COST 3                     /* bytes of memory per such byte, for small messages */
#define LIVE_OWNER_BYTES (32u << 20)         /* the same for the owner, that is, all clients together */

struct guard *guard_new(struct net *n);
void guard_free(struct guard *g);

/* Called by auth.c's thread: the events of the socket's monitor, and the periodic check of all connections. */
void guard_accepted(struct guard *g, int fd, const char *address);
void guard_closed(struct guard *g, int fd);
void guard_turned_away(struct guard *g); /* a connection that is about to close is already counted */
void guard_look(struct guard *g);
/* After guard_accepted: a burst could use up the descriptors before the next check. */
void guard_relieve(struct guard *g);
/* Also called by auth.c's thread, before granting a handshake. address: the peer's, as libzmq gives it. False: the key
 * has made too many handshakes lately. */
bool guard_admitted(struct guard *g, int64_t who, struct bytes address, int64_t now);
/* Before that, for a client of a standalone node. False: its key or the node has no room for another connection. */
bool guard_has_room(struct guard *g, int64_t who);
/* Closes this key's connections at the next check. Any thread may call it. */
void guard_expel(struct guard *g, int64_t who);
/* Called by the node's thread: it has taken a message of this size from a connection. who: the sender's key; -1:
 * unknown. */
void guard_took(struct guard *g, int fd, size_t bytes, int64_t who);
/* With nodes by hand, `who` is derived from the public key. It is higher than all node numbers. */
int64_t guard_key(const char *public_key);
