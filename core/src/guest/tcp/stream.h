/* What the files of this folder share. */
#pragma once

#include "guest/tcp/tcp.h"

#define THROUGH_LOCALHOST (UINT64_C(1) << 63) /* in a connection's number: both its ends see 127.0.0.1 */

struct tcp {
    uint32_t address, first_peer, peers;
    struct tcp_network network;
    int64_t now;
    struct tcp_socket *sockets;  /* oldest first; tcp_advance removes the closed ones */
    uint32_t connections, ports; /* how many it has chosen */
    struct buffer outgoing, own; /* segments for other computers, and for this one; each before its data */
    struct buffer time_waits;    /* see ports.c; oldest first */
    bool news;
    struct tcp_misses misses;
};

static inline bool is_localhost(uint32_t address) {
    return address == TCP_LOOPBACK || address == TCP_ANY_ADDRESS;
}
static inline bool is_own(const struct tcp *t, uint32_t address) {
    return address == t->address || is_localhost(address);
}
static inline const struct tcp *computer_at(const struct tcp *t, uint32_t address) {
    return t->network.find(t->network.context, address);
}

void tcp_queue(struct tcp *t, const struct segment *s);
void port_begin_time_wait(struct tcp *t, const struct tcp_socket *s);
int miss_outside(struct tcp *t, struct endpoint to); /* returns the errno */
bool localhost_hides(const struct tcp *t, const struct tcp_socket *s, struct endpoint to);
void localhost_note_refusal(struct tcp *t, const struct segment *in); /* no socket has taken it */
void udp_receive(struct tcp *t, const struct segment *in);

struct endpoint localhost_route(struct tcp *t, const struct tcp_socket *s, struct endpoint to); /* where it leads */
/* The sender of a datagram, as localhost if an answer would find it so. */
struct endpoint localhost_sender(const struct tcp *t, struct endpoint from);

void stream_begin(struct tcp *t, struct tcp_socket *s, enum socket_state state); /* sends its part of the handshake */
void stream_receive(struct tcp *t, struct tcp_socket *s, const struct segment *in);
int64_t stream_due(const struct tcp_socket *s);
void stream_fire(struct tcp *t, struct tcp_socket *s);
void stream_reset(struct tcp *t, struct tcp_socket *s);
void stream_end(struct tcp *t, struct tcp_socket *s, int error); /* without a word to the peer */
