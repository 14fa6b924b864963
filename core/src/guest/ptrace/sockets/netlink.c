/* As much of rtnetlink(7) as lists a node's interfaces and their addresses. We answer each request at once, through the
 * far end of a bridge. Its TCP socket stays unused. */
#include "guest/ptrace/sockets/sockets.h"

#ifdef PROGRAM_TRACING
#include <errno.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <netinet/in.h>
#include <stddef.h>
#include <sys/syscall.h>

#define PORT 1 /* of each netlink socket; the kernel has 0 */

enum { LOOPBACK = 1, ETHERNET = 2 }; /* the indexes of the interfaces */
static const char *const NAMES[] = {[LOOPBACK] = "lo", [ETHERNET] = "eth0"};

/* ---- answers ---- */

static void add_attribute(struct buffer *body, uint16_t type, const void *value, size_t size) {
    buffer_append(body, &(struct rtattr){(uint16_t)RTA_LENGTH(size), type}, sizeof(struct rtattr));
    buffer_append(body, value, size);
    buffer_append(body, &(uint32_t){0}, RTA_ALIGN(size) - size);
}

static void describe_link(struct buffer *body, unsigned index, uint32_t own) {
    bool loops = index == LOOPBACK;
    struct ifinfomsg link = {.ifi_type = loops ? ARPHRD_LOOPBACK : ARPHRD_ETHER,
                             .ifi_index = (int)index,
                             .ifi_flags = IFF_UP | IFF_RUNNING | (loops ? IFF_LOOPBACK : 0)};
    uint8_t hardware[6] = {loops ? 0 : 2}; /* 2: locally administered */
    if (!loops) memcpy(hardware + 2, &(uint32_t){htonl(own)}, sizeof own);
    buffer_append(body, &link, sizeof link);
    add_attribute(body, IFLA_IFNAME, NAMES[index], strlen(NAMES[index]) + 1);
    add_attribute(body, IFLA_ADDRESS, hardware, sizeof hardware);
    add_attribute(body, IFLA_MTU, &(uint32_t){loops ? 65536 : 1500}, sizeof(uint32_t));
}

static void describe_address(struct buffer *body, unsigned index, uint32_t own) {
    bool loops = index == LOOPBACK;
    struct ifaddrmsg head = {AF_INET, 8, IFA_F_PERMANENT, loops ? RT_SCOPE_HOST : RT_SCOPE_UNIVERSE, index};
    uint32_t address = htonl(loops ? TCP_LOOPBACK : own);
    buffer_append(body, &head, sizeof head);
    add_attribute(body, IFA_ADDRESS, &address, sizeof address);
    add_attribute(body, IFA_LOCAL, &address, sizeof address);
    add_attribute(body, IFA_LABEL, NAMES[index], strlen(NAMES[index]) + 1);
}

static void reply(const struct bridge *b, uint32_t sequence, uint16_t type, void *body, size_t size) {
    struct nlmsghdr head = {(uint32_t)(sizeof head + size), type, NLM_F_MULTI, sequence, PORT};
    struct iovec parts[] = {{&head, sizeof head}, {body, size}};
    sendmsg(b->far, &(struct msghdr){.msg_iov = parts, .msg_iovlen = 2}, MSG_DONTWAIT | MSG_NOSIGNAL);
}

static int64_t answer(struct tracer *p, const struct thread *t, const struct bridge *b, uint64_t at, uint64_t size) {
    struct nlmsghdr request;
    uint8_t family;
    if (size <= sizeof request || !thread_read(t, at, &request, sizeof request)) return -EINVAL;
    thread_read(t, at + sizeof request, &family, sizeof family);
    bool links = request.nlmsg_type == RTM_GETLINK, any = links || family == AF_UNSPEC || family == AF_INET;
    if (!(request.nlmsg_flags & NLM_F_DUMP) || (!links && request.nlmsg_type != RTM_GETADDR)) return -EOPNOTSUPP;
    for (unsigned index = LOOPBACK; any && index <= ETHERNET; index++) {
        struct buffer body = {0};
        (links ? describe_link : describe_address)(&body, index, tcp_address(p->sockets->tcp));
        reply(b, request.nlmsg_seq, links ? RTM_NEWLINK : RTM_NEWADDR, body.data, body.size);
        buffer_free(&body);
    }
    reply(b, request.nlmsg_seq, NLMSG_DONE, &(int){0}, sizeof(int));
    return (int64_t)size;
}

/* ---- calls ---- */

static int64_t answer_message(struct tracer *p, const struct thread *t, const struct bridge *b) {
    struct msghdr m;
    struct iovec part;
    thread_read(t, argument(t, 1), &m, sizeof m);
    if (m.msg_iovlen != 1 || !thread_read(t, (uint64_t)m.msg_iov, &part, sizeof part)) return -EOPNOTSUPP;
    return answer(p, t, b, (uint64_t)part.iov_base, part.iov_len);
}

static void give_port(const struct thread *t, uint64_t at, uint64_t size_at, uint32_t port) {
    give_sized(t, at, size_at, &(struct sockaddr_nl){AF_NETLINK, .nl_pid = port}, sizeof(struct sockaddr_nl));
}

static uint64_t sender_size_at(const struct thread *t) {
    return call_of(t) == SYS_recvmsg ? argument(t, 1) + offsetof(struct msghdr, msg_namelen) : argument(t, 5);
}

static int64_t end_receive(struct tracer *p, struct thread *t, int64_t result) {
    (void)p;
    thread_write(t, sender_size_at(t), &(socklen_t){sizeof(struct sockaddr_nl)}, sizeof(socklen_t));
    return result;
}

/* The far end has no name. So the kernel leaves the sender that we write, but sets its size to 0. */
static void before_receive(struct thread *t) {
    uint64_t at = argument(t, 4);
    if (call_of(t) == SYS_recvmsg) thread_read(t, argument(t, 1) + offsetof(struct msghdr, msg_name), &at, sizeof at);
    if (!at) return;
    give_port(t, at, sender_size_at(t), 0);
    ahead_then(t, end_receive);
}

void on_netlink(struct tracer *p, struct thread *t, const struct bridge *b) {
    switch (call_of(t)) {
    case SYS_bind:
    case SYS_connect: return thread_answer(t, 0);
    case SYS_getsockname: give_port(t, argument(t, 1), argument(t, 2), PORT); return thread_answer(t, 0);
    case SYS_write:
    case SYS_sendto: return thread_answer(t, answer(p, t, b, argument(t, 1), argument(t, 2)));
    case SYS_sendmsg: return thread_answer(t, answer_message(p, t, b));
    case SYS_recvfrom:
    case SYS_recvmsg: return before_receive(t);
    case SYS_read:
    case SYS_readv: return;
    default: return thread_answer(t, -EOPNOTSUPP);
    }
}
#endif
