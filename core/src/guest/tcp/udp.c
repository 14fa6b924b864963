/* UDP, after udp(7): see tcp.h. `readable` holds the datagrams that wait, each as a segment before its data. */
#include <errno.h>

#include "guest/tcp/stream.h"

/* ---- sending ---- */

int udp_connect(struct tcp *t, struct tcp_socket *s, struct endpoint remote) {
    if (!s->local.port && tcp_bind(t, s, s->local)) return EAGAIN;
    s->remote = (struct endpoint){remote.address ? remote.address : TCP_LOOPBACK, remote.port};
    if (!s->asked.address) s->local.address = s->remote.address == TCP_LOOPBACK ? TCP_LOOPBACK : t->address;
    return 0;
}

void udp_disconnect(struct tcp_socket *s) {
    s->local = s->asked;
    s->remote = (struct endpoint){0};
}

static uint32_t source_for(const struct tcp *t, const struct tcp_socket *s, uint32_t receiver) {
    if (!is_own(t, receiver)) return t->address;
    return s->local.address ? s->local.address : receiver;
}

int udp_send(struct tcp *t, struct tcp_socket *s, const struct endpoint *named, struct bytes data) {
    if (!s->local.port && tcp_bind(t, s, s->local)) return EAGAIN;
    if (named ? !named->port : !s->remote.address) return named ? EINVAL : EDESTADDRREQ;
    struct endpoint to = localhost_route(t, s, named ? *named : s->remote);
    if (!is_own(t, to.address) && !computer_at(t, to.address)) return miss_outside(t, to);
    tcp_queue(t, &(struct segment){SEGMENT_DATAGRAM, {source_for(t, s, to.address), s->local.port}, to, .data = data});
    return 0;
}

/* ---- receiving ---- */

static bool is_connected_to(const struct tcp *t, const struct tcp_socket *s, struct endpoint peer) {
    if (!s->remote.address || s->remote.port != peer.port) return false;
    if (s->remote.address == TCP_LOOPBACK && t->network.shared_localhost) return true;
    return s->remote.address == peer.address || (is_own(t, s->remote.address) && is_own(t, peer.address));
}

/* Of sockets that share the port, a connected one comes first, then one with that very address, then the newest. */
static struct tcp_socket *receiver_of(const struct tcp *t, const struct segment *in) {
    struct tcp_socket *found = NULL;
    int best = 0;
    for (struct tcp_socket *s = t->sockets; s; s = s->next) {
        if (!s->udp || s->state == SOCKET_CLOSED || !s->local.port || s->local.port != in->to.port) continue;
        if (localhost_hides(t, s, in->to)) continue;
        if (is_connected_to(t, s, in->from)) return s;
        int fit = s->local.address == in->to.address ? 2 : !s->local.address;
        if (s->remote.address || fit < best) continue;
        found = s;
        best = fit;
    }
    return found;
}

static void keep_datagram(struct tcp *t, struct tcp_socket *s, struct segment in) {
    if (s->readable.size + sizeof in + in.data.size > TCP_BUFFER) return;
    in.from = s->remote.address ? s->remote : localhost_sender(t, in.from);
    buffer_append(&s->readable, &in, sizeof in);
    buffer_append(&s->readable, in.data.data, in.data.size);
    s->datagrams++;
    t->news = true;
}

void udp_receive(struct tcp *t, const struct segment *in) {
    struct tcp_socket *s = receiver_of(t, in);
    if (!s && in->type == SEGMENT_DATAGRAM) localhost_note_refusal(t, in);
    if (in->type == SEGMENT_DATAGRAM)
        return s ? keep_datagram(t, s, *in) : tcp_queue(t, &(struct segment){SEGMENT_REFUSAL, in->to, in->from});
    if (!s || !s->remote.address) return;
    s->error = ECONNREFUSED;
    t->news = true;
}

struct segment udp_next(const struct tcp_socket *s) {
    struct segment next = {0};
    if (!s->datagrams) return next;
    memcpy(&next, s->readable.data, sizeof next);
    next.data.data = s->readable.data + sizeof next;
    return next;
}

void udp_consume(struct tcp_socket *s) {
    buffer_drop(&s->readable, sizeof(struct segment) + udp_next(s).data.size);
    s->datagrams--;
}
