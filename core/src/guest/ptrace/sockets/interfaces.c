/* A node's two interfaces, and the requests of netdevice(7) that ask about them. The kernel would apply such a request to
 * the host's interfaces, even on a Unix socket. So it gets none. */
#include "guest/ptrace/sockets/sockets.h"

#ifdef PROGRAM_TRACING
#include <errno.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <netinet/in.h>
#include <sys/ioctl.h>

struct interface interface_at(const struct tracer *p, int index) {
    if (index == 1)
        return (struct interface){index, "lo",        ARPHRD_LOOPBACK, IFF_UP | IFF_RUNNING | IFF_LOOPBACK,
                                  65536, TCP_LOOPBACK};
    struct interface own = {index, "eth0", ARPHRD_ETHER, IFF_UP | IFF_RUNNING, 1500, tcp_address(p->sockets->tcp)};
    own.hardware[0] = 2; /* locally administered */
    memcpy(own.hardware + 2, &(uint32_t){htonl(own.address)}, sizeof own.address);
    return own;
}

static void put_address(struct ifreq *r, uint32_t address) {
    memcpy(&r->ifr_addr, &(struct sockaddr_in){AF_INET, 0, {htonl(address)}}, sizeof r->ifr_addr);
}

/* Without a buffer, the program asks how large it must be. */
static int list_interfaces(const struct tracer *p, const struct thread *t) {
    struct ifreq all[INTERFACES] = {0};
    struct ifconf list;
    int count = 0;
    if (!thread_read(t, argument(t, 2), &list, sizeof list)) return EFAULT;
    for (; count < INTERFACES && (!list.ifc_req || count < list.ifc_len / (int)sizeof *all); count++) {
        struct interface one = interface_at(p, count + 1);
        strcpy(all[count].ifr_name, one.name);
        put_address(&all[count], one.address);
    }
    list.ifc_len = count * (int)sizeof *all;
    thread_write(t, (uint64_t)list.ifc_req, all, (size_t)list.ifc_len);
    thread_write(t, argument(t, 2), &list, sizeof list);
    return 0;
}

static bool fill_request(struct ifreq *r, uint32_t request, const struct interface *one) {
    switch (request) {
    case SIOCGIFNAME: strcpy(r->ifr_name, one->name); break;
    case SIOCGIFINDEX: r->ifr_ifindex = one->index; break;
    case SIOCGIFFLAGS: r->ifr_flags = (short)one->flags; break;
    case SIOCGIFMTU: r->ifr_mtu = one->mtu; break;
    case SIOCGIFADDR: put_address(r, one->address); break;
    case SIOCGIFNETMASK: put_address(r, UINT32_MAX << (32 - INTERFACE_PREFIX)); break;
    case SIOCGIFBRDADDR: put_address(r, 0); break;
    case SIOCGIFHWADDR:
        r->ifr_hwaddr.sa_family = one->type;
        memcpy(r->ifr_hwaddr.sa_data, one->hardware, sizeof one->hardware);
        break;
    default: return false;
    }
    return true;
}

static int ask_interface(const struct tracer *p, const struct thread *t, uint32_t request) {
    struct ifreq r;
    if (!thread_read(t, argument(t, 2), &r, sizeof r)) return EFAULT;
    for (int index = 1; index <= INTERFACES; index++) {
        struct interface one = interface_at(p, index);
        if (request == SIOCGIFNAME ? r.ifr_ifindex != index : strncmp(r.ifr_name, one.name, IFNAMSIZ)) continue;
        if (!fill_request(&r, request, &one)) return -tracer_refuse(p, "an ioctl on an interface", EOPNOTSUPP);
        thread_write(t, argument(t, 2), &r, sizeof r);
        return 0;
    }
    return ENODEV;
}

void on_interface_request(struct tracer *p, struct thread *t) {
    uint32_t request = (uint32_t)argument(t, 1);
    if (request < SIOCADDRT) return; /* these are about the socket itself */
    thread_answer(t, -(request == SIOCGIFCONF ? list_interfaces(p, t) : ask_interface(p, t, request)));
}
#endif
