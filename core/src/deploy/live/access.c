/* Access control for a node started by hand, and the routes back to its clients.
 *
 * A sender is identified by its key (User-Id), never by a field of the message. A node's message must name that node as
 * its sender. A client's message gets a node-local id, its alias, before the host sees it; the answer gets the client's
 * own id back. An alias is an index into a hash table of recently seen connections and client ids. When a bucket is
 * full, its least recently used entry is replaced. An answer to the evicted client is then lost, and that client
 * retries.
 *
 * Roles: reads need "read", and all other client requests need "write". control.c has the roles for control requests. A
 * refusal is an answer with the reason as its data. In a cluster without keys, every connection may do everything.
 *
 * A sender's clock may be ahead of this host's. Its timestamp advances the trace's time (live.h) only by a small
 * amount, so that a peer with a wrong clock cannot delay this node's timers. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <zmq.h>

#include "base/hash.h"
#include "components/machine/coordination.h"
#include "deploy/live/join.h"
#include "deploy/live/locks.h"
#include "protocol/message.h"
#include "runtime/live/net/auth.h"
#include "runtime/live/net/guard.h"

#define BUCKETS 512
#define PLACES 8 /* in a bucket */
#define ROUTE_MAX 255
#define AHEAD_NS INT64_C(20000000)

struct route {
    uint8_t size, id[ROUTE_MAX];
    int fd;          /* the connection that it last used */
    uint16_t client; /* its own id */
    uint64_t used;   /* 0: free */
};

struct routes {
    uint64_t clock;
    struct route routes[BUCKETS * PLACES];
};

struct parked {
    struct parked *next;
    struct arrival arrival;
    uint8_t frame[];
};

struct caller {    /* the sender of the current message */
    uint16_t node; /* 0: a client */
    int64_t key;   /* guard_key; -1: no key */
    uint8_t role;
    char name[DEPLOY_NAME_MAX];
    struct bytes route;
    int fd;
};

struct routes *routes_new(void) {
    return mem_zero(1, sizeof(struct routes));
}

/* ---- identifying the sender ---- */

static bool same_key(const char *a, const char *b) {
    return *b && !memcmp(a, b, DEPLOY_KEY_TEXT);
}

bool deploy_knows(struct net *n, const char *public_key, char user[USER_TEXT]) {
    const struct live *l = live_of(n);
    bool known = false;
    pthread_mutex_lock(&deploy_of(l)->mutex);
    const struct deploy_config *c = deploy_of(l)->config;
    for (uint16_t i = 1; i <= c->last && !known; i++)
        if ((known = same_key(public_key, c->nodes[i].public_key))) snprintf(user, USER_TEXT, "%s%u", public_key, i);
    for (size_t i = 0; i < c->client_count && !known; i++)
        if ((known = same_key(public_key, c->clients[i].public_key)))
            snprintf(user, USER_TEXT, "%s=%s", public_key, c->clients[i].name);
    pthread_mutex_unlock(&deploy_of(l)->mutex);
    return known;
}

/* 0: no client has that name and key. */
static uint8_t role_of(struct deploy *h, const char *name, const char *key) {
    uint8_t role = 0;
    pthread_mutex_lock(&h->mutex);
    for (size_t i = 0; i < h->config->client_count && !role; i++) {
        const struct deploy_client *c = &h->config->clients[i];
        if (!strcmp(c->name, name) && same_key(key, c->public_key)) role = c->role;
    }
    pthread_mutex_unlock(&h->mutex);
    return role;
}

static bool is_node(struct deploy *h, uint16_t node, const char *key) {
    pthread_mutex_lock(&h->mutex);
    const struct deploy_config *c = h->config;
    bool known = node >= 1 && node <= c->last && same_key(key, c->nodes[node].public_key);
    pthread_mutex_unlock(&h->mutex);
    return known;
}

/* Identifies the sender by the name and key that were authenticated. The key may have been removed since. */
static bool recognize(struct actor *a, const char *user, struct caller *c) {
    const size_t size = DEPLOY_KEY_TEXT - 1;
    struct live *l = a->live;
    char key[DEPLOY_KEY_TEXT] = "";
    memcpy(key, user, size);
    c->key = guard_key(key);
    if (user[size] == '=') {
        snprintf(c->name, sizeof c->name, "%.63s", user + size + 1);
        c->role = role_of(deploy_of(l), c->name, key);
        return c->role != 0;
    }
    c->node = (uint16_t)strtoul(user + size, NULL, 10);
    return c->node != a->id && is_node(deploy_of(l), c->node, key);
}

/* False: the sender is unknown, or no longer known. */
static bool identify(struct actor *a, zmq_msg_t *m, const struct envelope *head, struct caller *c) {
    struct live *l = a->live;
    if (!l->net.peers.curve) {
        c->node = head->from < QRT_CLIENT ? head->from : 0;
        c->role = DEPLOY_ADMIN;
        snprintf(c->name, sizeof c->name, "without a key");
        return c->node <= live_node_count(l) && c->node != a->id;
    }
    const char *user = zmq_msg_gets(m, "User-Id");
    if (!user || strlen(user) < DEPLOY_KEY_TEXT) return false;
    bool known = recognize(a, user, c);
    if (!known) auth_expel(&l->net, c->key);
    return known;
}

/* ---- aliases ---- */

static uint16_t alias_of(struct routes *r, const struct caller *c, uint16_t client) {
    uint64_t hash = hash_bytes(c->route.data, c->route.size, client);
    size_t first = hash % BUCKETS * PLACES, place = first;
    for (size_t i = first; i < first + PLACES; i++) {
        const struct route *at = &r->routes[i];
        if (at->used && at->client == client && bytes_equal(bytes_of(at->id, at->size), c->route)) {
            place = i;
            break;
        }
        if (at->used < r->routes[place].used) place = i;
    }
    struct route *to = &r->routes[place];
    to->used = ++r->clock;
    to->client = client;
    to->fd = c->fd;
    to->size = (uint8_t)c->route.size;
    memcpy(to->id, c->route.data, c->route.size);
    return (uint16_t)(QRT_CLIENT + 1 + place);
}

/* ---- answers to clients ---- */

/* An answer that libzmq has not yet sent or dropped. Its bytes are counted per connection, so that a client that never
 * reads its answers cannot exhaust the memory. */
struct leaving {
    atomic_uint_fast64_t *owed;
    size_t size;
    uint8_t data[];
};

/* Runs on any of libzmq's threads. */
static void answer_left(void *data, void *leaving) {
    struct leaving *w = leaving;
    (void)data;
    atomic_fetch_sub(w->owed, w->size);
    free(w);
}

/* Builds the message and returns the address of its body. NULL: out of memory, or the connection's backlog is full. */
static uint8_t *pack(struct live *l, int fd, zmq_msg_t *m, const struct envelope *head, struct bytes body) {
    atomic_uint_fast64_t *owed = &l->net.owed[fd > 0 && fd < GUARD_DESCRIPTORS ? fd : 0];
    if (atomic_load(owed) > LIVE_LINK_BYTES) return NULL;
    struct leaving *w = mem_alloc(sizeof *w + sizeof *head + body.size);
    w->owed = owed;
    w->size = sizeof *head + body.size;
    memcpy(w->data, head, sizeof *head);
    if (body.size) memcpy(w->data + sizeof *head, body.data, body.size);
    atomic_fetch_add(owed, w->size);
    if (!zmq_msg_init_data(m, w->data, w->size, answer_left, w)) return w->data + sizeof *head;
    answer_left(w->data, w);
    return NULL;
}

/* Takes the message. False: the client is gone, or does not read. */
static bool route_message(struct actor *a, struct bytes route, zmq_msg_t *m) {
    if (part_send(a->sockets.inbox, route.data, route.size, ZMQ_SNDMORE) && message_send(m, a->sockets.inbox))
        return true;
    zmq_msg_close(m);
    return false;
}

static bool route_send(struct actor *a, struct bytes route, int fd, const struct envelope *head, struct bytes body) {
    zmq_msg_t m;
    return pack(a->live, fd, &m, head, body) && route_message(a, route, &m);
}

static bool frame_send(struct actor *a, const struct route *r, struct envelope head, const uint8_t *frame,
                       uint32_t size) {
    zmq_msg_t m;
    head.to = r->client;
    uint8_t *own = pack(a->live, r->fd, &m, &head, bytes_of(frame, size));
    if (!own) return false;
    memcpy(own + WIRE_TO, &r->client, sizeof r->client);
    wire_seal(own, size, wire_id(frame), a->live->net.cluster_id);
    return route_message(a, bytes_of(r->id, r->size), &m);
}

void deploy_reply(struct actor *a, const struct envelope *head, const uint8_t *frame, uint32_t size) {
    size_t place = (size_t)(head->to - QRT_CLIENT - 1);
    struct route *r = place < BUCKETS * PLACES ? &deploy_of(a->live)->routes->routes[place] : NULL;
    if (r && r->used && frame_send(a, r, *head, frame, size)) return;
    actor_drop(a, head->from, head->to, QRT_DROP_DOWN, wire_id(frame));
}

void deploy_answer(struct actor *a, struct order *o) {
    struct envelope head = {a->id, 0, DEPLOY_CONTROL, a->time};
    size_t at = sizeof(int) + 1, size = o->data.size > at ? o->data.data[at - 1] : 0;
    int fd;
    if (o->data.size < at + size) return;
    memcpy(&fd, o->data.data, sizeof fd);
    struct bytes route = bytes_of(o->data.data + at, size);
    struct bytes text = bytes_of(o->data.data + at + size, o->data.size - at - size);
    if (!route_send(a, route, fd, &head, text)) a->counts.dropped++;
}

/* ---- incoming messages ---- */

static void refuse(struct actor *a, const struct caller *c, const struct message *asked) {
    struct message m = {.kind = WIRE_CLIENT_REPLY, .from = live_number(a->live, a->id), .to = asked->from};
    struct envelope head = {a->id, asked->from, 0, live_now(a->live)};
    struct buffer frame = {0};
    char why[ERROR_TEXT_MAX];
    snprintf(why, sizeof why, "%s has the role %s; this request needs write", c->name, deploy_role_name(c->role));
    m.as.client_reply.number = asked->as.client_request.number;
    m.as.client_reply.status = (uint32_t)(int32_t)QRT_EDENIED;
    m.as.client_reply.data = bytes_text(why);
    if (wire_append(&m, &frame)) {
        wire_seal(frame.data, frame.size, 0, a->live->net.cluster_id);
        route_send(a, c->route, c->fd, &head, bytes_of(frame.data, frame.size));
    }
    buffer_free(&frame);
}

/* A place in the queue of a lock holds other clients up, so it counts as a write. */
static bool reads(const struct actor *a, const struct wire_client_request *r) {
    if (a->live->config.machine->locks && coordination_is(r->data, COORDINATION_QUEUE)) return false;
    return r->operation == CLIENT_READ || r->operation == CLIENT_STALE || r->operation == CLIENT_CONFIRM;
}

/* Checks a client's frame and rewrites its sender to the alias, in place. False: the frame is invalid or not
 * permitted. */
static bool admit_client(struct actor *a, const struct caller *c, struct arrival *in, uint8_t *frame) {
    struct message m;
    uint64_t id = in->frame.size >= WIRE_HEADER ? wire_id(frame) : 0;
    if (!wire_decode(in->frame, a->live->net.cluster_id, &m) || m.kind != WIRE_CLIENT_REQUEST || m.from != in->from ||
        m.to != live_number(a->live, a->id) || m.from <= QRT_CLIENT)
        return false;
    if (c->role < DEPLOY_WRITE && !reads(a, &m.as.client_request)) {
        refuse(a, c, &m);
        return false;
    }
    in->from = alias_of(deploy_of(a->live)->routes, c, m.from);
    memcpy(frame + WIRE_FROM, &in->from, sizeof in->from);
    wire_seal(frame, in->frame.size, id, a->live->net.cluster_id);
    return true;
}

static bool admit_node(const struct actor *a, const struct caller *c, const struct arrival *in) {
    uint16_t inside;
    if (in->from != c->node || in->to != a->id || in->frame.size < WIRE_HEADER) return false;
    if (!join_trusts(deploy_of(a->live), c->node, c->route)) return false;
    memcpy(&inside, in->frame.data + WIRE_FROM, sizeof inside);
    return inside == live_number(a->live, in->from) || !wire_is_sealed(in->frame, a->live->net.cluster_id);
}

static bool take_request(struct live *l, const struct caller *c, struct bytes text) {
    struct request *r = mem_zero(1, sizeof *r);
    r->node = c->node;
    r->role = c->role;
    memcpy(r->name, c->name, sizeof r->name);
    memcpy(r->route, c->route.data, c->route.size);
    r->route_size = c->route.size;
    r->fd = c->fd;
    if (text.size <= DEPLOY_CONTROL_MAX) buffer_append(&r->text, text.data, text.size);
    return deploy_queue(deploy_of(l), r);
}

/* Whether leases or locks are in use. If so, the clock is never advanced to a sender's time, which would end a lease early. It
 * is also read for each message, not once per burst: the machine may have been suspended, and the lease expired. */
static bool leases(const struct live *l) {
    const struct runtime_config *c = &l->config;
    const struct protocol_reads *reads = c->protocol->reads;
    const struct host *h = &l->nodes[deploy_of(l)->self].host;
    return (h->up && h->instances->expiry) || (reads && reads->lease && reads->lease(c->protocol_options) > 0);
}

/* Takes the next message for the host; false if there is no such message. Its bytes stay valid until the next call. */
static bool next_arrival(struct actor *a, zmq_msg_t *route, zmq_msg_t *m, struct arrival *in, size_t *seen) {
    while (*seen < LIVE_BURST) {
        struct envelope head = {0};
        struct caller c = {.key = -1};
        int parts = 1;
        if (!message_take(route, a->sockets.inbox)) return false;
        size_t bytes = 0;
        for (zmq_msg_t *last = route; zmq_msg_more(last); parts++, last = m) {
            if (!message_take(m, a->sockets.inbox)) return false;
            bytes += zmq_msg_size(m);
        }
        ++*seen;
        size_t size = parts == 2 ? zmq_msg_size(m) : 0;
        uint8_t *data = zmq_msg_data(m);
        c.route = bytes_of(zmq_msg_data(route), zmq_msg_size(route));
        c.fd = zmq_msg_get(parts > 1 ? m : route, ZMQ_SRCFD);
        bool sound = size >= sizeof head && c.route.size <= ROUTE_MAX;
        if (sound) memcpy(&head, data, sizeof head);
        sound = sound && identify(a, m, &head, &c);
        auth_took(&a->live->net, parts > 1 ? m : route, bytes, c.key);
        if (sound) {
            *in = (struct arrival){head.from, head.to, head.sent, bytes_of(data + sizeof head, size - sizeof head)};
            if (head.sent > live_now(a->live) + AHEAD_NS || head.sent < 0 || !c.node) in->sent = 0;
            if (leases(a->live)) in->sent = a->time;
            if (head.kind == DEPLOY_CONTROL && take_request(a->live, &c, in->frame)) continue;
            sound = head.kind == 0 && (c.node ? admit_node(a, &c, in) : admit_client(a, &c, in, data + sizeof head));
        }
        if (sound) return true;
        actor_reject(a, c.node);
    }
    return false;
}

/* ---- while paused ---- */

static void park(struct live_node *n, const struct arrival *in) {
    struct deploy *h = deploy_of(n->actor.live);
    if (h->parked_count == DEPLOY_WAITING_MAX || h->parked_bytes + in->frame.size > LIVE_DELAYED_BYTES) {
        n->actor.time = journal_open(&n->actor.journal, n->actor.live, in->sent);
        actor_drop(&n->actor, in->from, in->to, QRT_DROP_FULL, wire_id(in->frame.data));
        journal_close(&n->actor.journal);
        return;
    }
    struct parked *p = mem_alloc(sizeof *p + in->frame.size);
    memcpy(p->frame, in->frame.data, in->frame.size);
    p->next = NULL;
    p->arrival = *in;
    p->arrival.frame = bytes_of(p->frame, in->frame.size);
    *(h->parked_last ? &h->parked_last->next : &h->parked) = p;
    h->parked_last = p;
    h->parked_count++;
    h->parked_bytes += in->frame.size;
}

static struct parked *unpark(struct deploy *h) {
    struct parked *p = h->parked;
    if (!p) return NULL;
    h->parked = p->next;
    if (!h->parked) h->parked_last = NULL;
    h->parked_count--;
    h->parked_bytes -= p->arrival.frame.size;
    return p;
}

void deploy_unpark(struct deploy *h) {
    for (struct parked *p; (p = unpark(h));) free(p);
}

bool deploy_park(struct live_node *n) {
    struct arrival in;
    zmq_msg_t route, m;
    size_t seen = 0;
    if (!n->actor.sockets.inbox) return false;
    zmq_msg_init(&route);
    zmq_msg_init(&m);
    while (next_arrival(&n->actor, &route, &m, &in, &seen)) park(n, &in);
    zmq_msg_close(&route);
    zmq_msg_close(&m);
    return seen > 0;
}

size_t deploy_arrivals(struct actor *a, void (*each)(void *self, const struct arrival *arrival), void *self) {
    struct arrival in;
    zmq_msg_t route, m;
    size_t seen = 0;
    if (!a->sockets.inbox) return 0;
    for (struct parked *p; (p = unpark(deploy_of(a->live))); seen++) {
        if (lock_gate_admits(&a->live->nodes[a->id], &p->arrival)) each(self, &p->arrival);
        free(p);
    }
    zmq_msg_init(&route);
    zmq_msg_init(&m);
    while (next_arrival(a, &route, &m, &in, &seen))
        if (lock_gate_admits(&a->live->nodes[a->id], &in)) each(self, &in);
    zmq_msg_close(&route);
    zmq_msg_close(&m);
    return seen;
}
