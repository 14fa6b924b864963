/* What ports.c and stream.c share. */
#pragma once

#include "guest/tcp/tcp.h"

struct tcp {
    uint32_t address, first_peer, peers;
    int64_t now;
    struct tcp_socket *sockets;  /* oldest first; tcp_advance removes the closed ones */
    uint32_t connections, ports; /* how many it has chosen */
    struct buffer outgoing, own; /* segments for other computers, and for this one; each before its data */
    bool news;
};

void tcp_queue(struct tcp *t, const struct segment *s);

void stream_begin(struct tcp *t, struct tcp_socket *s, enum socket_state state); /* sends its part of the handshake */
void stream_receive(struct tcp *t, struct tcp_socket *s, const struct segment *in);
int64_t stream_due(const struct tcp_socket *s);
void stream_fire(struct tcp *t, struct tcp_socket *s);
void stream_reset(struct tcp *t, struct tcp_socket *s);
void stream_end(struct tcp *t, struct tcp_socket *s, int error); /* without a word to the peer */
