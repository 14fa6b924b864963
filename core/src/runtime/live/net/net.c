#include "runtime/live/net/net.h"

#include <stdlib.h>
#include <string.h>
#include <zmq.h>

void net_init(struct net *n, const struct cluster_options *o, int64_t epoch) {
    n->nodes = (uint16_t)(o->nodes + o->spares);
    n->there = (uint16_t)o->nodes;
    n->cluster_id = cluster_options_id(o);
    n->apart = o->transport != TRANSPORT_INPROC;
    n->epoch = epoch;
}

/* A ROUTER gives anonymous peers routing ids that count up from rand(), and also accepts such an id from a peer. If the
 * count reaches an id in use, the process aborts. Without a seed, or with one from the clock, rand() is
 * predictable. */
static void reseed(void) {
    unsigned seed;
    if (os_random(&seed, sizeof seed)) srand(seed);
}

static void *pass(void *held) {
    os_lock(held);
    os_unlock(held);
    return NULL;
}

/* libzmq creates its threads with the first socket, and aborts if the system refuses. So test first that threads can be
 * created. */
static qrt_status threads_exist(int wanted, struct error *e) {
    os_thread made[2];
    os_mutex held = OS_MUTEX_INIT;
    int count = 0;
    os_lock(&held); /* keeps them all alive at once */
    while (count < wanted && os_thread_start(&made[count], pass, &held, "qrt-trial")) count++;
    int number = count < wanted ? errno : 0;
    os_unlock(&held);
    while (count) os_thread_join(made[--count]);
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

qrt_status net_keys(struct peers *p, uint16_t nodes, char (*secrets)[KEY_TEXT], struct error *e) {
    for (uint16_t i = 0; i <= nodes; i++)
        if (zmq_curve_keypair(p->public_keys[i], secrets[i]))
            return error_set(e, QRT_EUNSUPPORTED,
                             "this libzmq cannot create CURVE keys (%s): install one that can, or use curve=false",
                             zmq_strerror(zmq_errno()));
    return QRT_OK;
}
