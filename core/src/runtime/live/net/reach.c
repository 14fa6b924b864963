/* Finds out why a node on another host cannot be reached. ZeroMQ reconnects silently; only a socket's monitor gives the
 * reason.
 *
 *   state    the monitor's event
 *   absent   connecting failed, or an open connection was lost; also: the name has no address (name.c)
 *   open     the handshake succeeded
 *   refused  the handshake failed with the peer's "400": our key is not in its cluster file (auth.c)
 *   crowded  the handshake failed with the peer's "500": it has too many connections
 *   strange  the handshake failed otherwise, or ended: the other side lacks the peer's secret key, or is not a node
 *
 * If a peer answers but cannot prove its key, libzmq retries every 10 ms, forever. After SLOW_AFTER such handshakes in
 * a row, the socket is recreated with a reconnect interval of SLOW_MS. It is recreated with the normal interval once a
 * handshake succeeds. A node that is still starting refuses the connection, which is not a handshake and slows nothing
 * down.
 *
 * A client reconnects after CLIENT_MS, so that a restarted node hears its peers before the handshakes of all its clients.
 * Only a client that has started before its node tries as often as a peer.
 *
 * libzmq treats a refused handshake as final, so a peer that learns our key later would never be reached. Therefore a
 * socket whose sends have failed for REACH_NS is recreated.
 *
 * A monitor is stopped before its socket is closed (auth.c says why). Its queue is unbounded, because libzmq's thread
 * would block on a full one. So its events are drained twice a second, even without sends. */
#include "runtime/live/net/reach.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "runtime/live/net/guard.h"
#include "runtime/live/net/name.h"

#define CLIENT_MS 200                 /* libzmq adds a random time up to the same */
#define NAME_LOOK_NS INT64_C(5000000) /* between two checks during a lookup, or while addresses are untried */
#define SOCKET_DESCRIPTORS 8 /* a socket, its connection and its monitor need four; other threads may take some */

struct reach {
    int64_t since[FAULT_NODES_MAX + 1], last[FAULT_NODES_MAX + 1]; /* first and last failed send; [i]: to node i */
    void *watch[FAULT_NODES_MAX + 1];
    atomic_uchar state[FAULT_NODES_MAX + 1];
    int64_t look;                             /* the next check of all peers */
    uint8_t failures[FAULT_NODES_MAX + 1];    /* failed handshakes in a row, up to SLOW_AFTER */
    bool slow[FAULT_NODES_MAX + 1];           /* its socket is made with SLOW_MS */
    bool opened[FAULT_NODES_MAX + 1];         /* a handshake has ever succeeded */
    bool early[FAULT_NODES_MAX + 1];          /* this client has started before that node */
    bool postponed[FAULT_NODES_MAX + 1];      /* its socket is recreated once descriptors are free */
    struct name *names[FAULT_NODES_MAX + 1];  /* NULL: its endpoint has an address */
    bool missed[FAULT_NODES_MAX + 1];         /* since the last check, no node answered at the address */
    atomic_bool unnamed[FAULT_NODES_MAX + 1]; /* its name does not resolve */
    atomic_bool invalid[FAULT_NODES_MAX + 1]; /* libzmq refuses its address or key */
    uint32_t breaks[FAULT_NODES_MAX + 1];
    uint32_t watches; /* monitors created so far; makes their names unique in the context */
};

struct reach *reach_new(void) {
    return mem_zero(1, sizeof(struct reach));
}

void reach_free(struct reach *r) {
    for (size_t i = 0; r && i <= FAULT_NODES_MAX; i++) name_free(r->names[i]);
    free(r);
}

/* ---- monitors ---- */

int reach_patience(const struct sockets *s, uint16_t peer) {
    if (!s->reach) return 0;
    return s->reach->slow[peer] ? SLOW_MS : s->net->hears && !s->reach->early[peer] ? CLIENT_MS : 0;
}

const char *reach_place(struct sockets *s, uint16_t peer) {
    struct reach *r = s->reach;
    const char *endpoint = s->net->peers.endpoints[peer];
    if (!r->names[peer]) r->names[peer] = name_new(endpoint);
    return r->names[peer] ? name_address(r->names[peer]) : endpoint;
}

void reach_watch(struct sockets *s, uint16_t peer) {
    struct reach *r = s->reach;
    char name[64];
    int none = 0, events = ZMQ_EVENT_CLOSED | ZMQ_EVENT_CONNECT_RETRIED | ZMQ_EVENT_DISCONNECTED |
                           ZMQ_EVENT_HANDSHAKE_SUCCEEDED | ZMQ_EVENT_HANDSHAKE_FAILED_AUTH |
                           ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL | ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL;
    if (!r) return;
    snprintf(name, sizeof name, "inproc://reach-%u-%u", s->id, r->watches++);
    void *w = r->watch[peer] = zmq_socket(s->net->context, ZMQ_PAIR);
    if (w && !zmq_setsockopt(w, ZMQ_LINGER, &none, sizeof none) && !zmq_setsockopt(w, ZMQ_RCVHWM, &none, sizeof none) &&
        !zmq_socket_monitor(s->out[peer], name, events) && !zmq_connect(w, name))
        return;
    zmq_socket_monitor(s->out[peer], NULL, 0);
    if (w) zmq_close(w);
    r->watch[peer] = NULL;
}

void reach_leave(struct sockets *s, uint16_t peer) {
    struct reach *r = s->reach;
    if (!r || !r->watch[peer]) return;
    reach_look(s, peer);
    zmq_socket_monitor(s->out[peer], NULL, 0);
    zmq_close(r->watch[peer]);
    r->watch[peer] = NULL;
    r->breaks[peer]++;
}

static uint8_t state_after(uint8_t before, uint16_t event, uint32_t value) {
    switch (event) {
    case ZMQ_EVENT_HANDSHAKE_SUCCEEDED: return REACH_OPEN;
    case ZMQ_EVENT_HANDSHAKE_FAILED_AUTH: return value == 500 ? REACH_CROWDED : REACH_REFUSED;
    case ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL:
    case ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL: return REACH_STRANGE;
    case ZMQ_EVENT_CLOSED: return REACH_ABSENT;
    case ZMQ_EVENT_CONNECT_RETRIED: return before == REACH_NONE ? REACH_ABSENT : before;
    default: return before == REACH_OPEN || before == REACH_OTHER ? REACH_ABSENT : before; /* disconnected */
    }
}

static void count_failures(struct reach *r, uint16_t peer, uint16_t event) {
    bool failed = event == ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL || event == ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL;
    if (failed && r->failures[peer] < SLOW_AFTER) r->failures[peer]++;
    if (event == ZMQ_EVENT_HANDSHAKE_SUCCEEDED || event == ZMQ_EVENT_HANDSHAKE_FAILED_AUTH) r->failures[peer] = 0;
    if (failed || event == ZMQ_EVENT_CLOSED) r->missed[peer] = true;
}

static void set_state(struct sockets *s, uint16_t peer, uint8_t state) {
    uint8_t before = atomic_exchange(&s->reach->state[peer], state);
    if (before != state && s->net->stands) s->net->stands(s->net, peer, state);
}

/* Whether the peer's name has untried addresses, or a lookup is pending. */
static bool has_untried(const struct reach *r, uint16_t peer) {
    return r->names[peer] && !name_tried(r->names[peer]);
}

void reach_look(struct sockets *s, uint16_t peer) {
    struct reach *r = s->reach;
    uint8_t data[6], before = atomic_load(&r->state[peer]), now = before;
    char address[ENDPOINT_MAX];
    uint16_t event;
    uint32_t value;
    while (r->watch[peer] && zmq_recv(r->watch[peer], data, sizeof data, ZMQ_DONTWAIT) == (int)sizeof data) {
        zmq_recv(r->watch[peer], address, sizeof address, ZMQ_DONTWAIT);
        memcpy(&event, data, sizeof event);
        memcpy(&value, data + sizeof event, sizeof value);
        r->opened[peer] |= event == ZMQ_EVENT_HANDSHAKE_SUCCEEDED;
        r->breaks[peer] += event == ZMQ_EVENT_DISCONNECTED;
        now = state_after(now, event, value);
        count_failures(r, peer, event);
    }
    if (before == REACH_NONE && now == REACH_ABSENT && has_untried(r, peer)) return;
    set_state(s, peer, now);
}

/* Without free descriptors the old socket stays, because a peer without a socket counts as removed. */
static void recreate_socket(struct sockets *s, uint16_t peer) {
    struct error e = {0};
    uint64_t need = (uint64_t)SOCKET_DESCRIPTORS * os_wakeup_descriptors;
    s->reach->postponed[peer] = descriptors_left(need) < need;
    if (s->reach->postponed[peer]) return;
    sockets_disconnect(s, peer);
    sockets_connect_to(s, peer, &e);
}

/* Advances to the next address of the peer's name if necessary. True: the address has changed. */
static bool turns(struct sockets *s, uint16_t peer) {
    struct reach *r = s->reach;
    struct name *n = r->names[peer];
    bool missed = r->missed[peer];
    r->missed[peer] = false;
    if (!n) return false;
    bool other = name_turn(n, missed && reach_state(s, peer) != REACH_OPEN, net_now(s->net));
    atomic_store(&r->unnamed[peer], name_unknown(n));
    if (name_unknown(n)) set_state(s, peer, REACH_ABSENT);
    if (other) r->failures[peer] = 0;
    return other;
}

/* Recreates the socket, because libzmq cannot change the interval of a socket that is connecting. */
void reach_pace(struct sockets *s, uint16_t peer) {
    struct reach *r = s->reach;
    bool other = turns(s, peer) || (r->postponed[peer] && s->out[peer]), slow = r->failures[peer] == SLOW_AFTER;
    if (s->net->hears && !r->early[peer] && !r->opened[peer] && reach_state(s, peer) == REACH_ABSENT)
        other = r->early[peer] = true;
    if (!other && (slow == r->slow[peer] || (!slow && r->failures[peer]))) return;
    r->slow[peer] = slow;
    recreate_socket(s, peer);
}

int64_t reach_tick(struct sockets *s) {
    struct reach *r = s->reach;
    int64_t now = net_now(s->net);
    bool waits = false;
    if (now < r->look) return r->look;
    for (uint16_t i = 1; i <= s->net->nodes; i++) {
        reach_look(s, i);
        reach_pace(s, i);
        waits = waits || (has_untried(r, i) && reach_state(s, i) != REACH_OPEN);
    }
    return r->look = now + (waits ? NAME_LOOK_NS : REACH_LOOK_NS);
}

/* ---- acting on the state ---- */

void reach_failed(struct sockets *s, uint16_t peer) {
    struct reach *r = s->reach;
    int64_t now = net_now(s->net);
    reach_look(s, peer);
    if (now - r->last[peer] > REACH_NS / 2) r->since[peer] = now;
    r->last[peer] = now;
    if (now - r->since[peer] < REACH_NS) return;
    r->since[peer] = now;
    bool only_full = s->net->hears && reach_state(s, peer) == REACH_OPEN; /* a client would lose its answers */
    if (!r->slow[peer] && !only_full) recreate_socket(s, peer);
}

void reach_other(struct sockets *s, uint16_t peer, bool other) {
    atomic_store(&s->reach->state[peer], other ? REACH_OTHER : REACH_OPEN);
}

void reach_invalid(struct sockets *s, uint16_t peer, bool invalid) {
    atomic_store(&s->reach->invalid[peer], invalid);
    if (invalid) set_state(s, peer, REACH_ABSENT);
}

enum reach_state reach_state(const struct sockets *s, uint16_t peer) {
    return s->reach ? (enum reach_state)atomic_load(&s->reach->state[peer]) : REACH_NONE;
}

uint32_t reach_breaks(const struct sockets *s, uint16_t peer) {
    return s->reach->breaks[peer];
}

void reach_why(const struct sockets *s, uint16_t peer, char *out, size_t size) {
    const char *at = s->net->peers.endpoints[peer];
    switch (reach_state(s, peer)) {
    case REACH_REFUSED:
        snprintf(out, size, "it refuses this key: its cluster file has no key, or a different one, for this client");
        break;
    case REACH_CROWDED:
        snprintf(out, size,
                 "it accepts no more connections: the limits are %d for each key, and 3/4 of its `ulimit -n`; "
                 "close some, or add keys",
                 GUARD_CLIENTS);
        break;
    case REACH_STRANGE:
        snprintf(out, size,
                 "it does not answer: the process at %s does not show the node's key (is this cluster file up to "
                 "date?), or is stopped",
                 at);
        break;
    case REACH_OTHER: snprintf(out, size, "it does not answer: the node at %s belongs to another cluster", at); break;
    case REACH_OPEN: snprintf(out, size, "it does not answer, though it is connected"); break;
    case REACH_ABSENT:
        snprintf(out, size, "it does not answer: %s %s",
                 atomic_load(&s->reach->invalid[peer])   ? "libzmq refuses its key or its address,"
                 : atomic_load(&s->reach->unnamed[peer]) ? "no address is known for the name in"
                                                         : "no process listens at",
                 at);
        break;
    case REACH_NONE: snprintf(out, size, "it does not answer"); break;
    }
}
