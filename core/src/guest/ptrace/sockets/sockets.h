/* The sockets of a server. What the program takes for a TCP socket is one end of a pair of Unix sockets. So the kernel
 * does its reads, writes, polls, dups and forks. We hold the far end, and move bytes between it and the simulated TCP.
 *
 *   program --- near end | far end --- struct bridge --- struct tcp_socket (guest/tcp/)
 *
 *   bridge.c       moves the bytes, and makes the near end as ready as the TCP socket is
 *   connections.c  the calls that make sockets and connections, or that report their addresses and errors
 *   options.c      setsockopt and getsockopt
 *   datagrams.c    the calls on a UDP socket
 *   interfaces.c   the node's interfaces, and ioctl's questions about them
 *   netlink.c      their list
 *   tables.c       /proc/net
 *   local.c        Unix sockets, whose names belong to the node
 *
 * Invariant: the kernel makes only Unix sockets for the program, and gets no address that the program has chosen.
 *
 * Smaller differences from Linux, with TCP:
 *  - There is no RACK, so Linux retransmits sooner if fewer than three segments follow a lost one.
 *  - A blocking sendfile sends at most 64 KiB. MSG_PEEK ignores MSG_WAITALL. A read with MSG_TRUNC copies the data.
 *  - MSG_FASTOPEN, SO_ZEROCOPY, connect with AF_UNSPEC, listen after shutdown, and sendmsg with an address (EISCONN) fail.
 *  - A process needs two free descriptors to create one socket.
 *  - Data that arrives after SHUT_RD is dropped. After a send, edge-triggered epoll may report an extra EPOLLOUT.
 *  - A process has about 170 unread segments at a time. MSG_PEEK sees no later ones, and a reset loses those.
 *  - With SO_LINGER of 0 s and one direction closed, a shutdown of the other direction resets the connection.
 *  - After a failed connect that did not block, only the process that calls connect again can use the socket.
 *  - SO_PEERCRED gives the caller's own user.
 * With UDP:
 *  - connect takes any address. SO_RCVBUF and MSG_MORE change nothing. recvmmsg waits only for its first datagram.
 *  - There is no error queue, so poll reports a refused datagram as POLLIN, not POLLERR.
 *  - sendfile, splice, preadv2 and pwritev2 do not work.
 * With Unix sockets:
 *  - sendmsg takes no address. accept gives a bound peer's path on the real host, which differs between runs. */
#pragma once

#include "guest/ptrace/tracer.h"

#ifdef PROGRAM_TRACING
#include "base/array.h"
#include "base/lookup.h"
#include "guest/tcp/tcp.h"

struct bridge {
    uint64_t inode; /* of the near end */
    int far;        /* -1: closed; the program may still have the near end */
    struct tcp_socket *socket;
    size_t plug;   /* bytes of ours that keep the near end from being writable */
    size_t tokens; /* bytes of ours that make it readable: one for each connection, datagram or refusal that waits */
    bool netlink;  /* the program takes it for a netlink socket */
    bool blocks;   /* a blocking connect is under way; if it fails, the socket can be used again */
    bool untold;   /* no call of connect has reported its outcome yet */
    bool took_all, gave_all; /* the end of the program's stream, and of its peer's, was passed on */
};

struct bridges {
    struct tcp *tcp;
    char *host_name;
    ARRAY(struct bridge *) bridges, open; /* all; those with a far end */
    struct lookup by_inode;
    struct buffer local_names; /* that were bound: see local.c */
    uint64_t refused;          /* bit i: the log says that the family i is missing */
};

/* bridge.c */
struct bridges *bridges_new(struct tcp *tcp, const char *host_name);
void bridges_free(struct tracer *p); /* after the processes have ended */
bool bridges_move(struct tracer *p); /* true: a descriptor may have become ready */
/* Gives the thread a descriptor for the listener's next connection, or without a listener for a new socket. type: as for
 * socketpair. NULL: it has too many descriptors. */
struct bridge *bridge_open(struct tracer *p, struct thread *t, uint64_t type, struct tcp_socket *listener, int *number);
/* The bridge of the call's first argument, with our copy of its near end; or NULL. */
struct bridge *bridge_of(struct tracer *p, const struct thread *t, int *near);
void bridge_plug(struct bridge *b, int near);
void bridge_match_tokens(struct bridge *b, int near); /* after a UDP socket has given something away */
int bridge_take_error(struct bridge *b, int near);

/* connections.c */
void on_socket(struct tracer *p, struct thread *t);
void on_bind(struct tracer *p, struct thread *t);
void on_listen(struct tracer *p, struct thread *t);
void on_connect(struct tracer *p, struct thread *t);
void on_socket_accept(struct tracer *p, struct thread *t);
void on_shutdown(struct tracer *p, struct thread *t);
void on_socket_name(struct tracer *p, struct thread *t);
void on_socket_data(struct tracer *p, struct thread *t); /* also for a thread that waits in such a call */
void on_uname(struct tracer *p, struct thread *t);
/* Writes a value as far as the program has room, which it has given at `size_at`. Returns how much that is. */
uint32_t give_sized(const struct thread *t, uint64_t at, uint64_t size_at, const void *value, uint32_t size);
void address_give(const struct thread *t, uint64_t at, uint64_t size_at, struct endpoint e); /* at 0: it wants none */
int address_read(const struct thread *t, uint64_t at, uint64_t size, struct endpoint *e);    /* 0 or an errno */
bool socket_call_has(const struct thread *t, unsigned flag);                                 /* such as MSG_PEEK */
/* The call waits as on any socket, and then goes ahead as a look at a token. The ending does its work. */
void socket_await_token(struct thread *t, ending_fn *ending);

/* datagrams.c */
void on_udp(struct tracer *p, struct thread *t, struct bridge *b, int near);
void on_unread_size(struct tracer *p, struct thread *t); /* FIONREAD */

/* options.c */
void on_set_option(struct tracer *p, struct thread *t);
void on_get_option(struct tracer *p, struct thread *t);

/* interfaces.c */
#define INTERFACES 2              /* their indexes count from 1 */
#define INTERFACE_PREFIX 8        /* bits of the netmask */
#define INTERFACE_REQUESTS 0x8900 /* of ioctl, with any last byte */
struct interface {
    int index;
    const char *name;
    uint16_t type, flags;
    int mtu;
    uint32_t address;
    uint8_t hardware[6];
};
struct interface interface_at(const struct tracer *p, int index);
void on_interface_request(struct tracer *p, struct thread *t);

/* tables.c */
void tables_print(struct tracer *p, const char *name, struct buffer *out); /* most files are empty */

/* netlink.c */
void on_netlink(struct tracer *p, struct thread *t, const struct bridge *b);

/* local.c */
void on_local_address(struct tracer *p, struct thread *t); /* bind, connect, sendto, sendmsg, sendmmsg */
bool names_a_receiver(const struct thread *t);             /* its sendmsg or sendmmsg has an address */
void on_local_name(struct tracer *p, struct thread *t);    /* getsockname, getpeername */
#endif
