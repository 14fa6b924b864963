/* Nodes that were written for one laptop call each other as localhost:9001 to 9003. With `shared_localhost`, a loopback
 * port on which a computer does not listen, and exactly one node does, leads to that node. See tcp.h. */
#include "guest/tcp/stream.h"

static bool serves_port(const struct tcp_socket *s, uint16_t port, bool udp) {
    return s->local.port == port && s->udp == udp && s->state == (udp ? SOCKET_FRESH : SOCKET_LISTENING);
}

static bool has_port(const struct tcp *t, uint16_t port, bool udp) {
    for (const struct tcp_socket *s = t ? t->sockets : NULL; s; s = s->next)
        if (serves_port(s, port, udp)) return true;
    return false;
}

/* The address of that one node, or 0. */
static uint32_t only_owner(const struct tcp *t, uint16_t port, bool udp) {
    uint32_t owner = 0;
    if (!port || has_port(t, port, udp)) return 0;
    for (uint32_t peer = t->first_peer; peer < t->first_peer + t->peers; peer++) {
        if (!has_port(computer_at(t, peer), port, udp)) continue;
        if (owner) return 0;
        owner = peer;
    }
    return owner;
}

struct endpoint localhost_route(struct tcp *t, const struct tcp_socket *s, struct endpoint to) {
    if (!is_localhost(to.address)) return to;
    uint32_t owner = only_owner(t, to.port, s->udp);
    if (owner && !t->network.shared_localhost) t->misses.localhost = to;
    return (struct endpoint){owner && t->network.shared_localhost ? owner : TCP_LOOPBACK, to.port};
}

struct endpoint localhost_sender(const struct tcp *t, struct endpoint from) {
    if (t->network.shared_localhost && only_owner(t, from.port, true) == from.address) from.address = TCP_LOOPBACK;
    return from;
}

bool localhost_hides(const struct tcp *t, const struct tcp_socket *s, struct endpoint to) {
    return t->network.private_loopback && s->local.address == TCP_LOOPBACK && !is_localhost(to.address);
}

void localhost_note_refusal(struct tcp *t, const struct segment *in) {
    for (const struct tcp_socket *s = t->sockets; s; s = s->next)
        if (serves_port(s, in->to.port, segment_is_udp(in)) && localhost_hides(t, s, in->to))
            t->misses.loopback = s->local;
}

struct endpoint tcp_shown(const struct tcp_socket *s, struct endpoint end) {
    return (struct endpoint){s->connection & THROUGH_LOCALHOST ? TCP_LOOPBACK : end.address, end.port};
}
