/* The options of a TCP or UDP socket. Those of the level SOL_SOCKET that are not named here, such as timeouts, stay with the
 * kernel's socket. Other options tune what we do not simulate: they are accepted, and read as 0. */
#include "guest/ptrace/sockets/sockets.h"

#ifdef PROGRAM_TRACING
#include <errno.h>
#include <limits.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stddef.h>

#define ETHERNET_SEGMENT 1448
#define ORIGINAL_DESTINATION 80 /* netfilter's SO_ORIGINAL_DST */

struct kept_option {
    int level, name;
    size_t offset, size;
    int least, most; /* most 1: any number but 0 means 1 */
};

#define AT(field) offsetof(struct socket_options, field), sizeof((struct socket_options *)0)->field
static const struct kept_option KEPT[] = {
    {SOL_SOCKET, SO_REUSEADDR, AT(reuse_address), 0, 1},
    {SOL_SOCKET, SO_REUSEPORT, AT(reuse_port), 0, 1},
    {SOL_SOCKET, SO_KEEPALIVE, AT(keep_alive), 0, 1},
    {SOL_SOCKET, SO_LINGER, AT(linger), 0, 1},
    {SOL_SOCKET, SO_SNDBUF, AT(send_buffer), INT_MIN, INT_MAX},
    {SOL_SOCKET, SO_RCVBUF, AT(receive_buffer), INT_MIN, INT_MAX},
    {SOL_SOCKET, SO_RCVLOWAT, AT(low_water), INT_MIN, INT_MAX},
    {IPPROTO_TCP, TCP_NODELAY, AT(no_delay), 0, 1},
    {IPPROTO_TCP, TCP_KEEPIDLE, AT(keep_idle_s), 1, 32767},
    {IPPROTO_TCP, TCP_KEEPINTVL, AT(keep_interval_s), 1, 32767},
    {IPPROTO_TCP, TCP_KEEPCNT, AT(keep_count), 1, 127},
    {IPPROTO_TCP, TCP_USER_TIMEOUT, AT(user_timeout_ms), 0, INT_MAX},
};
#undef AT

static bool is_named(const struct thread *t, int level, int name) {
    return (int)argument(t, 1) == level && (int)argument(t, 2) == name;
}

static const struct kept_option *kept_option(const struct thread *t) {
    for (size_t i = 0; i < sizeof KEPT / sizeof *KEPT; i++)
        if (is_named(t, KEPT[i].level, KEPT[i].name)) return &KEPT[i];
    return NULL;
}

static bool is_tuning(const struct thread *t) {
    int level = (int)argument(t, 1);
    return (level == IPPROTO_TCP || level == IPPROTO_IP) && !is_named(t, IPPROTO_TCP, TCP_ULP); /* TLS in the kernel */
}

static bool is_only_for_tcp(const struct thread *t, const struct bridge *b) {
    return b->socket->udp && (int)argument(t, 1) == IPPROTO_TCP;
}

static int keep(const struct thread *t, const struct kept_option *o, struct socket_options *options) {
    int value[2];
    if ((uint32_t)argument(t, 4) < o->size) return EINVAL;
    if (!thread_read(t, argument(t, 3), value, o->size)) return EFAULT;
    if (o->most == 1) *value = *value != 0;
    if (*value < o->least || *value > o->most) return EINVAL;
    memcpy((char *)options + o->offset, value, o->size);
    return 0;
}

void on_set_option(struct tracer *p, struct thread *t) {
    struct bridge *b = bridge_of(p, t, &(int){0});
    const struct kept_option *o = kept_option(t);
    if (b && is_only_for_tcp(t, b)) return thread_answer(t, -ENOPROTOOPT);
    if (b && is_named(t, IPPROTO_TCP, TCP_ULP)) tracer_meet(p, LIMIT_REFUSED, "TCP_ULP");
    if (b && is_named(t, SOL_SOCKET, SO_ZEROCOPY)) tracer_meet(p, LIMIT_REFUSED, "SO_ZEROCOPY");
    if (b && o)
        thread_answer(t, -keep(t, o, &b->socket->options));
    else if (b && (int)argument(t, 1) != SOL_SOCKET)
        thread_answer(t, is_tuning(t) ? 0 : -ENOPROTOOPT);
}

static void give_option(struct thread *t, const void *value, size_t size) {
    uint32_t given = give_sized(t, argument(t, 3), argument(t, 4), value, (uint32_t)size);
    thread_write(t, argument(t, 4), &given, sizeof given);
    thread_answer(t, 0);
}

static void give_number(struct thread *t, int value) {
    give_option(t, &value, sizeof value);
}

static void give_info(struct thread *t, const struct tcp_socket *s) {
    static const uint8_t states[] = {TCP_CLOSE, TCP_LISTEN, TCP_SYN_SENT, TCP_SYN_RECV, TCP_ESTABLISHED, TCP_CLOSE};
    struct tcp_info info = {s->state == SOCKET_OPEN && s->read_all ? TCP_CLOSE_WAIT : states[s->state]};
    info.tcpi_snd_mss = info.tcpi_rcv_mss = ETHERNET_SEGMENT;
    give_option(t, &info, sizeof info);
}

void on_get_option(struct tracer *p, struct thread *t) {
    int near;
    struct bridge *b = bridge_of(p, t, &near);
    const struct kept_option *o = kept_option(t);
    if (!b) return;
    if (is_only_for_tcp(t, b)) return thread_answer(t, -EOPNOTSUPP);
    if (o) return give_option(t, (const char *)&b->socket->options + o->offset, o->size);
    if (is_named(t, SOL_SOCKET, SO_ERROR)) return give_number(t, bridge_take_error(b, near));
    if (is_named(t, SOL_SOCKET, SO_DOMAIN)) return give_number(t, AF_INET);
    if (is_named(t, SOL_SOCKET, SO_PROTOCOL)) return give_number(t, b->socket->udp ? IPPROTO_UDP : IPPROTO_TCP);
    if (is_named(t, SOL_SOCKET, SO_TYPE) && b->socket->udp) return give_number(t, SOCK_DGRAM);
    if (is_named(t, SOL_SOCKET, SO_ACCEPTCONN)) return give_number(t, b->socket->state == SOCKET_LISTENING);
    if (is_named(t, IPPROTO_TCP, TCP_MAXSEG)) return give_number(t, ETHERNET_SEGMENT);
    if (is_named(t, IPPROTO_TCP, TCP_INFO)) return give_info(t, b->socket);
    if (is_named(t, IPPROTO_IP, IP_OPTIONS)) return give_option(t, "", 0);
    if (is_named(t, IPPROTO_IP, ORIGINAL_DESTINATION)) return thread_answer(t, -ENOENT);
    if (is_tuning(t)) give_number(t, 0);
}
#endif
