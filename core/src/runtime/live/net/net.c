#include "runtime/live/net/net.h"

#include <arpa/inet.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <unistd.h>
#include <zmq.h>

#include "base/file.h"
#include "base/os/linux.h"

#define BUFFER (256 << 10) /* a connection's kernel buffer; the kernel doubles it */

void net_init(struct net *n, const struct cluster_options *o, int64_t epoch) {
    n->nodes = (uint16_t)(o->nodes + o->spares);
    n->there = (uint16_t)o->nodes;
    n->cluster_id = cluster_options_id(o);
    n->apart = o->transport != TRANSPORT_INPROC;
    n->epoch = epoch;
}

/* A ROUTER gives anonymous peers routing ids that count up from rand(), and also accepts such an id from a peer. If the
 * count reaches an id in use, the process aborts. The context has seeded rand() from the clock, which is predictable,
 * so it is reseeded. */
static void reseed(void) {
    unsigned seed;
    if (getrandom(&seed, sizeof seed, 0) == (ssize_t)sizeof seed) srand(seed);
}

static void *pass(void *held) {
    pthread_mutex_lock(held);
    pthread_mutex_unlock(held);
    return NULL;
}

/* libzmq creates its threads with the first socket, and aborts if the system refuses. So test first that threads can be
 * created. */
static qrt_status threads_exist(int wanted, struct error *e) {
    pthread_t made[2];
    pthread_mutex_t held = PTHREAD_MUTEX_INITIALIZER;
    int count = 0, number = 0;
    pthread_mutex_lock(&held); /* keeps them all alive at once */
    while (count < wanted && !(number = pthread_create(&made[count], NULL, pass, &held))) count++;
    pthread_mutex_unlock(&held);
    while (count) pthread_join(made[--count], NULL);
    if (!number) return QRT_OK;
    return error_set(e, QRT_EIO, "the system has no thread for ZeroMQ: %s; see ulimit -u", strerror(number));
}

qrt_status net_open(struct net *n, int sockets, struct error *e) {
    if (threads_exist(n->apart ? 2 : 1, e)) return e->status;
    n->context = zmq_ctx_new();
    if (n->apart) reseed();
    if (n->context && !zmq_ctx_set(n->context, ZMQ_IO_THREADS, n->apart) &&
        (sockets < 1000 || !zmq_ctx_set(n->context, ZMQ_MAX_SOCKETS, sockets)))
        return QRT_OK;
    return error_set(e, QRT_EIO, "ZeroMQ cannot create a context: %s", zmq_strerror(zmq_errno()));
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

qrt_status net_keys(struct peers *p, uint16_t nodes, char (*secrets)[KEY_TEXT], struct error *e) {
    for (uint16_t i = 0; i <= nodes; i++)
        if (zmq_curve_keypair(p->public_keys[i], secrets[i]))
            return error_set(e, QRT_EUNSUPPORTED,
                             "this libzmq cannot create CURVE keys (%s): install one that can, or use curve=false",
                             zmq_strerror(zmq_errno()));
    return QRT_OK;
}
