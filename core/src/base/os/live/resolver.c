/* The host names of system.h. All systems have the same calls for them. */
#ifdef _WIN32
#include <ws2tcpip.h>

#include <iphlpapi.h>
#else
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <sys/socket.h>
#endif
#include <string.h>

#include "base/os/live/system.h"

bool os_is_host_name(const char *host) {
    struct addrinfo *found, numbers = {.ai_flags = AI_NUMERICHOST};
    if (if_nametoindex(host)) return false;
    if (getaddrinfo(host, NULL, &numbers, &found)) return true;
    freeaddrinfo(found);
    return false;
}

static void report_address(const struct sockaddr *a, os_address_fn *each, void *context) {
    char digits[NI_MAXHOST];
    if (a->sa_family != AF_INET && a->sa_family != AF_INET6) return;
    socklen_t length = a->sa_family == AF_INET6 ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in);
    if (!getnameinfo(a, length, digits, sizeof digits, NULL, 0, NI_NUMERICHOST)) each(context, digits);
}

void os_host_addresses(const char *host, const char *port, os_address_fn *each, void *context) {
    struct addrinfo *found, wanted = {.ai_socktype = SOCK_STREAM};
    if (getaddrinfo(host, port, &wanted, &found)) return;
    for (const struct addrinfo *a = found; a; a = a->ai_next) report_address(a->ai_addr, each, context);
    freeaddrinfo(found);
}

void os_interface_addresses(const char *name, os_address_fn *each, void *context) {
#ifdef _WIN32
    (void)name, (void)each, (void)context;
#else
    struct ifaddrs *all;
    if (getifaddrs(&all)) return;
    for (const struct ifaddrs *a = all; a; a = a->ifa_next)
        if (a->ifa_addr && !strcmp(a->ifa_name, name)) report_address(a->ifa_addr, each, context);
    freeifaddrs(all);
#endif
}
