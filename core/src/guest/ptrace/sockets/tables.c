/* The files of /proc/net, from which ss, lsof and netstat list a node's sockets. They find the process of a socket by its
 * inode, so that is the one of the near end. The format is in proc_net(5).
 *
 * The owner is always Quorate's user, and the queues leave out bytes that only wait for the process to read them. tcp6,
 * udp6 and unix have only a header, and the other files are empty. ss warns that it cannot use netlink. */
#include "guest/ptrace/sockets/sockets.h"

#ifdef PROGRAM_TRACING
#include <inttypes.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

#define COLUMNS "st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode"
#define ROW_WIDTH 149 /* so the host's inodes do not change the size of a file */

static unsigned kernel_state(const struct tcp_socket *s) {
    if (s->udp) return s->remote.address ? TCP_ESTABLISHED : TCP_CLOSE;
    if (s->state == SOCKET_LISTENING) return TCP_LISTEN;
    if (s->state != SOCKET_OPEN) return s->state == SOCKET_CONNECTING ? TCP_SYN_SENT : TCP_SYN_RECV;
    if (s->read_all) return s->wrote_all ? TCP_LAST_ACK : TCP_CLOSE_WAIT;
    if (!s->wrote_all) return TCP_ESTABLISHED;
    return s->acknowledged > s->written ? TCP_FIN_WAIT2 : TCP_FIN_WAIT1;
}

/* 0: no process has the socket. */
static uint64_t near_inode(const struct bridges *all, const struct tcp_socket *s) {
    for (size_t i = 0; i < all->open.count; i++)
        if (all->open.at[i]->socket == s) return all->open.at[i]->inode;
    return 0;
}

static void print_socket(const struct bridges *all, const struct tcp_socket *s, unsigned number, struct buffer *out) {
    struct endpoint local = tcp_shown(s, s->local), remote = tcp_shown(s, s->remote);
    char row[ROW_WIDTH + 1];
    text_format(row, sizeof row,
                "%4u: %08X:%04X %08X:%04X %02X %08zX:%08zX 00:00000000 00000000 %5u        0 %" PRIu64
                " 1 0000000000000000 %s",
                number, htonl(local.address), local.port, htonl(remote.address), remote.port, kernel_state(s),
                s->unacknowledged.size, s->state == SOCKET_LISTENING ? tcp_acceptable(all->tcp, s) : s->readable.size,
                geteuid(), near_inode(all, s), s->udp ? "0" : "100 0 0 10 0");
    buffer_printf(out, "%-*s\n", ROW_WIDTH, row);
}

static void print_sockets(struct tracer *p, bool udp, struct buffer *out) {
    unsigned count = 0;
    bridges_move(p); /* the program may have closed some */
    buffer_printf(out, "  sl  local_address rem_address   " COLUMNS "%s\n", udp ? " ref pointer drops" : "");
    for (const struct tcp_socket *s = tcp_sockets(p->sockets->tcp); s; s = s->next)
        if (s->udp == udp && s->state != SOCKET_CLOSED && (udp ? s->local.port : s->state != SOCKET_FRESH))
            print_socket(p->sockets, s, count++, out);
}

/* Unix sockets are left out: lsof would find each near end among them. */
void tables_print(struct tracer *p, const char *name, struct buffer *out) {
    if (text_lists("tcp udp", name)) print_sockets(p, !strcmp(name, "udp"), out);
    if (text_lists("tcp6 udp6", name))
        buffer_printf(out, "  sl  %-38s%-38s" COLUMNS "\n", "local_address", "remote_address");
    if (!strcmp(name, "unix")) buffer_printf(out, "Num       RefCount Protocol Flags    Type St Inode Path\n");
}
#endif
