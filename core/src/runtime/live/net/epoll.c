/* How ZeroMQ's I/O thread waits on Linux; see polling.h. */
#include <sys/epoll.h>

#include "runtime/live/net/polling.h"

#define IO_POLLING_NS 50000 /* if cores are few, longer polling only delays the other threads */

struct epoll_call {
    int fd, count, ms, result;
    struct epoll_event *events;
};

static bool call_epoll(void *call, bool block) {
    struct epoll_call *c = call;
    c->result = epoll_wait(c->fd, c->events, c->count, block ? c->ms : 0);
    return c->result != 0;
}

int quorate_epoll_wait(int fd, struct epoll_event *events, int count, int ms) {
    struct epoll_call call = {.fd = fd, .count = count, .ms = ms, .events = events};
    polling_wait(IO_POLLING_NS, call_epoll, &call);
    return call.result;
}
