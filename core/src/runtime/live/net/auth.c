/* Authentication of connections to a bound socket.
 *
 * With CURVE, a thread answers ZeroMQ's authentication protocol (ZAP, RFC 27). It starts before the socket is bound,
 * admits the keys of this run, and names the sender of every message by its key (User-Id). An unknown key fails at the
 * handshake, and is counted through the socket's monitor. Measured on libzmq 4.3.4: without a ZAP handler, a CURVE
 * socket accepts any key, even with a domain set.
 *
 * With keys, the monitor must not report protocol errors. In libzmq 4.3.4, reporting an error after the handshake (a
 * replayed message, for example) overwrites its errno, and the error is mistaken for a full queue. The connection is
 * then never read or closed again, even if its peer goes, and its descriptor leaks. So unauthenticated connections are
 * counted when they close (guard_closed).
 *
 * The same thread runs the guard (guard.c): every 20 ms it checks how much memory each connection holds. */
#include "runtime/live/net/auth.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/os/linux.h"
#include "runtime/live/net/guard.h"

#define ZAP_ENDPOINT "inproc://zeromq.zap.01"
#define WATCH_ENDPOINT "inproc://auth-watch"

struct auth {
    pthread_t thread;
    bool running;
    struct net *net;
    uint16_t id; /* of the inbox's actor */
    void *zap, *watch;
    struct guard *guard;
};

/* Looks up a key, and writes its User-Id: a node's number, or 0 for the owner's clients. If `knows` is set, it
 * decides. */
static bool known_key(struct auth *a, zmq_msg_t *credentials, char user[USER_TEXT], int64_t *who) {
    struct net *n = a->net;
    char text[KEY_TEXT];
    bool known = false;
    if (zmq_msg_size(credentials) != 32 || !zmq_z85_encode(text, zmq_msg_data(credentials), 32)) return false;
    *who = guard_key(text);
    if (n->knows) return n->knows(n, text, user);
    for (int i = 0; i <= n->nodes && !known; i++)
        if ((known = !memcmp(text, n->peers.public_keys[i], KEY_TEXT)))
            snprintf(user, USER_TEXT, "%d", (int)(*who = i));
    return known;
}

static void send_part(void *socket, const void *data, size_t size, bool more) {
    zmq_send(socket, data, size, more ? ZMQ_SNDMORE : 0);
}

static void send_words(void *socket, const char *word, bool more) {
    send_part(socket, word, strlen(word), more);
}

/* A request has seven parts: version, id, domain, address, identity, mechanism, credentials. */
static void judge_key(struct auth *a) {
    zmq_msg_t parts[8];
    size_t count = 0;
    do {
        zmq_msg_init(&parts[count]);
        if (zmq_msg_recv(&parts[count++], a->zap, 0) < 0) break;
    } while (count < 8 && zmq_msg_more(&parts[count - 1]));
    bool curve = count == 7 && zmq_msg_size(&parts[5]) == 5 && !memcmp(zmq_msg_data(&parts[5]), "CURVE", 5);
    char user[USER_TEXT] = "";
    int64_t who;
    bool known = curve && known_key(a, &parts[6], user, &who);
    struct bytes address = known ? bytes_of(zmq_msg_data(&parts[3]), zmq_msg_size(&parts[3])) : (struct bytes){0};
    bool crowded = known && user[KEY_TEXT - 1] == '=' && !guard_has_room(a->guard, who); /* '=' marks a client */
    bool due = known && !crowded && guard_admitted(a->guard, who, address, net_now(a->net));
    send_words(a->zap, "1.0", true);
    send_part(a->zap, zmq_msg_data(&parts[count > 1]), zmq_msg_size(&parts[count > 1]), true);
    send_words(a->zap, due ? "200" : crowded ? "500" : known ? "300" : "400", true); /* after 300 a peer tries again */
    send_words(a->zap, due ? "OK" : known ? "too many connections" : "no key of this cluster", true);
    send_words(a->zap, user, true);
    send_words(a->zap, "", false);
    for (size_t i = 0; i < count; i++) zmq_msg_close(&parts[i]);
}

/* An event has two parts: u16 kind and u32 value, then an address. False: this was the last event (auth_stop). */
static bool hear_socket(struct auth *a) {
    uint8_t event[6];
    char address[ENDPOINT_MAX];
    uint16_t kind;
    int32_t value;
    if (zmq_recv(a->watch, event, sizeof event, 0) < (int)sizeof event) return true;
    int size = zmq_recv(a->watch, address, sizeof address - 1, 0);
    address[size < 0 ? 0 : size < (int)sizeof address ? size : (int)sizeof address - 1] = 0;
    memcpy(&kind, event, sizeof kind);
    memcpy(&value, event + sizeof kind, sizeof value);
    if (kind == ZMQ_EVENT_HANDSHAKE_FAILED_AUTH && value != 400)
        atomic_fetch_add(&a->net->refused, 1); /* the guard has named its limit */
    else if (kind & (ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL | ZMQ_EVENT_HANDSHAKE_FAILED_AUTH))
        net_key_refused(a->net);
    if (kind & (ZMQ_EVENT_HANDSHAKE_FAILED_AUTH | ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL)) guard_turned_away(a->guard);
    if (kind == ZMQ_EVENT_HANDSHAKE_SUCCEEDED) a->net->board->of[a->id].handshakes++;
    if (kind == ZMQ_EVENT_ACCEPT_FAILED && value != EAGAIN) atomic_fetch_add(&a->net->unaccepted, 1);
    if (kind == ZMQ_EVENT_ACCEPTED) guard_accepted(a->guard, value, address);
    if (kind == ZMQ_EVENT_ACCEPTED) guard_relieve(a->guard);
    if (kind == ZMQ_EVENT_DISCONNECTED || kind == ZMQ_EVENT_CLOSED) guard_closed(a->guard, value);
    return kind != ZMQ_EVENT_MONITOR_STOPPED;
}

static void *auth_main(void *self) {
    struct auth *a = self;
    int64_t look = net_now(a->net), now;
    zmq_pollitem_t items[] = {{a->watch, 0, ZMQ_POLLIN, 0}, {a->zap, 0, ZMQ_POLLIN, 0}};
    while (zmq_poll(items, a->zap ? 2 : 1, GUARD_LOOK_MS) >= 0 || zmq_errno() == EINTR) {
        if (items[0].revents & ZMQ_POLLIN && !hear_socket(a)) break;
        if (items[1].revents & ZMQ_POLLIN) judge_key(a);
        now = net_now(a->net);
        if (now - look < GUARD_LOOK_MS * INT64_C(1000000)) continue;
        guard_look(a->guard);
        look = now;
    }
    if (a->zap) zmq_close(a->zap);
    zmq_close(a->watch);
    return NULL;
}

static bool no_linger(void *socket) {
    return zmq_setsockopt(socket, ZMQ_LINGER, &(int){0}, sizeof(int)) == 0;
}

static bool open_zap(struct auth *a) {
    if (!a->net->peers.curve) return true;
    a->zap = zmq_socket(a->net->context, ZMQ_REP);
    return a->zap && no_linger(a->zap) && !zmq_bind(a->zap, ZAP_ENDPOINT);
}

qrt_status auth_start(struct net *n, void *socket, struct error *e) {
    struct auth *a = n->auth = mem_zero(1, sizeof *a);
    int events = (n->peers.curve ? 0 : ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL) | ZMQ_EVENT_HANDSHAKE_FAILED_AUTH |
                 ZMQ_EVENT_ACCEPTED | ZMQ_EVENT_ACCEPT_FAILED | ZMQ_EVENT_DISCONNECTED | ZMQ_EVENT_CLOSED |
                 ZMQ_EVENT_MONITOR_STOPPED | ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL; /* the peer left, or took too long */
    if (n->board) events |= ZMQ_EVENT_HANDSHAKE_SUCCEEDED;
    while (n->board && !n->all[a->id]) a->id++; /* a process has one actor */
    a->net = n;
    a->guard = guard_new(n);
    a->watch = zmq_socket(n->context, ZMQ_PAIR);
    if (a->watch && no_linger(a->watch) && open_zap(a) && !zmq_socket_monitor(socket, WATCH_ENDPOINT, events) &&
        !zmq_connect(a->watch, WATCH_ENDPOINT))
        return thread_start(&a->thread, &a->running, auth_main, a, "qrt-auth", e);
    return error_set(e, QRT_EIO, "the keys' handler cannot start: %s", zmq_strerror(zmq_errno()));
}

void auth_took(struct net *n, zmq_msg_t *m, size_t bytes, int64_t who) {
    if (n->auth) guard_took(n->auth->guard, zmq_msg_get(m, ZMQ_SRCFD), bytes, who);
}

void auth_expel(struct net *n, int64_t who) {
    if (n->auth) guard_expel(n->auth->guard, who);
}

void auth_stop(struct net *n, void *socket) {
    struct auth *a = n->auth;
    if (!a) return;
    zmq_socket_monitor(socket, NULL, 0); /* the last event that the thread receives */
    if (a->running) pthread_join(a->thread, NULL);
    if (!a->running && a->zap) zmq_close(a->zap);
    if (!a->running && a->watch) zmq_close(a->watch);
    guard_free(a->guard);
    free(a);
    n->auth = NULL;
}
