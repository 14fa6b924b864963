/* See ports.h. */
#include "runtime/live/net/ports.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include <zmq.h>

#include "base/array.h"
#include "base/os/linux.h"
#include "base/text.h"
#include "runtime/live/net/net.h"

#define BUFFER (256 << 10) /* a connection's kernel buffer; the kernel doubles it */

struct own_port {
    const struct net *owner;
    char endpoint[ENDPOINT_MAX];
};

static struct {
    pthread_mutex_t mutex;
    ARRAY(struct own_port);
} ports = {.mutex = PTHREAD_MUTEX_INITIALIZER};

/* The local address of a stream socket, as libzmq writes it. False: the descriptor is something else. */
static bool local_endpoint(int fd, char out[ENDPOINT_MAX]) {
    union {
        struct sockaddr_storage room;
        struct sockaddr any;
        struct sockaddr_un local;
    } a = {0};
    char host[ENDPOINT_MAX], port[NI_MAXSERV];
    socklen_t size = sizeof a;
    int type;
    if (getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &(socklen_t){sizeof type}) || type != SOCK_STREAM ||
        getsockname(fd, &a.any, &size))
        return false;
    if (a.any.sa_family == AF_UNIX) {
        bool abstract = !a.local.sun_path[0];
        text_format(out, ENDPOINT_MAX, "ipc://%s%s", abstract ? "@" : "", a.local.sun_path + abstract);
        return true;
    }
    if (getnameinfo(&a.any, size, host, sizeof host, port, sizeof port, NI_NUMERICHOST | NI_NUMERICSERV)) return false;
    text_format(out, ENDPOINT_MAX, a.any.sa_family == AF_INET6 ? "tcp://[%s]:%s" : "tcp://%s:%s", host, port);
    return true;
}

/* Whether a listener on `bound` gets the connections to `endpoint`. */
static bool port_covers(const char *bound, const char *endpoint) {
    static const char *const wildcards[][2] = {
        {"tcp://[::]:", "tcp://["}, {"tcp://[::ffff:0.0.0.0]:", "tcp://[::ffff:"}, {"tcp://0.0.0.0:", "tcp://"}};
    for (size_t i = 0; i < sizeof wildcards / sizeof *wildcards; i++)
        if (strstr(bound, wildcards[i][0]) == bound && strstr(endpoint, wildcards[i][1]) == endpoint)
            return !strcmp(strrchr(bound, ':'), strrchr(endpoint, ':'));
    return !strcmp(bound, endpoint);
}

static bool has_own_port(int fd) {
    char endpoint[ENDPOINT_MAX];
    if (!local_endpoint(fd, endpoint)) return false;
    for (size_t i = 0; i < ports.count; i++)
        if (port_covers(ports.at[i].endpoint, endpoint)) return true;
    return false;
}

static void ports_lock(void) {
    pthread_mutex_lock(&ports.mutex);
}

static void ports_unlock(void) {
    pthread_mutex_unlock(&ports.mutex);
}

static void ports_close_in_child(void) {
    int64_t end = ports.count ? number_in("/proc/self/status", "FDSize:", 0) : 0;
    if (end < 0) end = sysconf(_SC_OPEN_MAX);
    for (int fd = 0; fd < end; fd++)
        if (has_own_port(fd)) close(fd);
    ports.count = 0;
    ports_unlock();
}

static void ports_watch_forks(void) {
    pthread_atfork(ports_lock, ports_unlock, ports_close_in_child);
}

static void ports_add(const struct own_port *p) {
    array_push(&ports, *p);
}

void ports_begin(void) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, ports_watch_forks);
    ports_lock();
}

void ports_end(const struct net *owner, int listener) {
    struct own_port p = {.owner = owner};
    if (listener >= 0 && local_endpoint(listener, p.endpoint)) ports_add(&p);
    ports_unlock();
}

bool ports_bind(const struct net *owner, void *socket, const char *endpoint) {
    struct own_port p = {.owner = owner};
    ports_begin();
    bool bound = !zmq_bind(socket, endpoint);
    if (bound && owner->apart && !zmq_getsockopt(socket, ZMQ_LAST_ENDPOINT, p.endpoint, &(size_t){sizeof p.endpoint}))
        ports_add(&p);
    ports_unlock();
    return bound;
}

void ports_forget(const struct net *owner) {
    size_t kept = 0;
    ports_begin();
    for (size_t i = 0; i < ports.count; i++)
        if (ports.at[i].owner != owner) ports.at[kept++] = ports.at[i];
    ports.count = kept;
    ports_unlock();
}

static int reuse(int fd) { /* ignores closed connections that linger on its port */
    return setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
}

int net_listen(uint16_t port, uint16_t *got) {
    struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK), .sin_port = htons(port)};
    socklen_t size = sizeof address;
    int fd = file_high(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    if (fd < 0) return -1;
    setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &(int){BUFFER}, sizeof(int)); /* accepted sockets inherit it */
    if (port) reuse(fd); /* a port that the system chooses must be unused */
    if (!bind(fd, (struct sockaddr *)&address, size) && !reuse(fd) && !listen(fd, NET_BACKLOG) &&
        !getsockname(fd, (struct sockaddr *)&address, &size)) {
        *got = ntohs(address.sin_port);
        return fd;
    }
    close(fd);
    return -1;
}
