/* The state of the connections to nodes on other hosts, from the sockets' monitors. Recreates sockets when
 * necessary. */
#pragma once

#include "runtime/live/net/socket.h"

#define REACH_NS INT64_C(2000000000)
#define REACH_LOOK_NS INT64_C(500000000)
#define SLOW_AFTER 5 /* handshakes in a row that failed */
#define SLOW_MS 1000 /* between two tries after that; libzmq adds a random time up to the same */

enum reach_state {
    REACH_NONE = 0,    /* nothing is known yet */
    REACH_ABSENT = 1,  /* nothing accepts the connection */
    REACH_OPEN = 2,    /* both sides have shown their keys */
    REACH_REFUSED = 3, /* the peer does not know our key */
    REACH_STRANGE = 4, /* something answers, but cannot prove the peer's key */
    REACH_OTHER = 5,   /* the peer is in another cluster (reach_other) */
    REACH_CROWDED = 6, /* the peer has no room for another connection */
};

/* Only the sockets' thread may call these, except reach_state and reach_why, which any thread may call. */
struct reach *reach_new(void);
void reach_free(struct reach *r); /* after its sockets were closed */
/* Where to connect: the peer's endpoint, or an address of its name (name.h). NULL: no address is known yet. */
const char *reach_place(struct sockets *s, uint16_t peer);
/* Monitors the socket to `peer`. Call it before connecting. If that fails, only the reasons are missing. */
void reach_watch(struct sockets *s, uint16_t peer);
void reach_leave(struct sockets *s, uint16_t peer); /* before the socket is closed */
/* The reconnect interval for a new socket to the peer, in ms; 0: the default. */
int reach_patience(const struct sockets *s, uint16_t peer);
/* After a failed send: finds the reason, and recreates the socket if sends have failed for REACH_NS. */
void reach_failed(struct sockets *s, uint16_t peer);
void reach_look(struct sockets *s, uint16_t peer);
/* Recreates the socket if it should reconnect more slowly, at the normal pace again, or to another address of a
 * name. */
void reach_pace(struct sockets *s, uint16_t peer);
/* Checks all peers every REACH_LOOK_NS, so that events do not pile up without sends. Returns when to call it next. */
int64_t reach_tick(struct sockets *s);
void reach_other(struct sockets *s, uint16_t peer, bool other);     /* other: it reports a different cluster */
void reach_invalid(struct sockets *s, uint16_t peer, bool invalid); /* invalid: libzmq refuses its address or key */
enum reach_state reach_state(const struct sockets *s, uint16_t peer);
uint32_t reach_breaks(const struct sockets *s, uint16_t peer); /* how often the connection was lost */
/* "it does not answer: ..." */
void reach_why(const struct sockets *s, uint16_t peer, char *out, size_t size);
