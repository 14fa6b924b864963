/* The sockets of a computer: see tcp.h. */
#include <errno.h>
#include <stdlib.h>

#include "base/status.h"
#include "guest/tcp/stream.h"

#define EPHEMERAL_FIRST 32768u /* ip_local_port_range */
#define EPHEMERAL_COUNT 28232u
#define BACKLOG_MAX 4096 /* somaxconn */
#define TIME_WAIT_NS (60 * QRT_SECOND)

static const struct socket_options DEFAULTS = {.keep_idle_s = 7200,
                                               .keep_interval_s = 75,
                                               .keep_count = 9,
                                               .low_water = 1,
                                               .send_buffer = TCP_BUFFER,
                                               .receive_buffer = TCP_BUFFER};

/* ---- sockets ---- */

struct tcp *tcp_new(uint32_t address, uint32_t first_peer, uint32_t peers) {
    return mem_copy(&(struct tcp){address, first_peer, peers}, sizeof(struct tcp));
}

void tcp_join(struct tcp *t, struct tcp_network network) {
    t->network = network;
}

const struct tcp_socket *tcp_sockets(const struct tcp *t) {
    return t->sockets;
}

uint32_t tcp_address(const struct tcp *t) {
    return t->address;
}

uint32_t tcp_connections(const struct tcp *t) {
    return t->connections;
}

struct tcp_socket *tcp_open(struct tcp *t) {
    struct tcp_socket **end = &t->sockets;
    while (*end) end = &(*end)->next;
    return *end = mem_copy(&(struct tcp_socket){.options = DEFAULTS, .held = true}, sizeof **end);
}

static void free_socket(struct tcp_socket *s) {
    buffer_free(&s->readable);
    free(s);
}

static void remove_closed(struct tcp *t) {
    for (struct tcp_socket **at = &t->sockets, *s; (s = *at);) {
        if (s->state != SOCKET_CLOSED || s->listener) {
            at = &s->next;
            continue;
        }
        *at = s->next;
        if (!s->held) free_socket(s);
    }
}

void tcp_close(struct tcp *t, struct tcp_socket *s, bool unread) {
    bool resets = unread || s->readable.size || (s->options.linger[0] && !s->options.linger[1]);
    s->orphan = true;
    s->heard_at = t->now;
    buffer_free(&s->readable);
    for (struct tcp_socket *waiting = t->sockets; s->state == SOCKET_LISTENING && waiting; waiting = waiting->next)
        if (waiting->listener == s) stream_reset(t, waiting);
    if (s->state != SOCKET_OPEN)
        stream_end(t, s, s->error);
    else if (resets)
        stream_reset(t, s);
    else
        tcp_shutdown(t, s);
}

void tcp_release(struct tcp *t, struct tcp_socket *s) {
    remove_closed(t);
    s->held = false;
    if (s->state == SOCKET_CLOSED) free_socket(s);
}

void tcp_lose_power(struct tcp *t) {
    for (struct tcp_socket *s = t->sockets; s; s = s->next) stream_end(t, s, 0);
    remove_closed(t);
    buffer_free(&t->outgoing);
    buffer_free(&t->own);
    buffer_free(&t->time_waits);
}

void tcp_free(struct tcp *t) {
    tcp_lose_power(t);
    free(t);
}

/* ---- ports ---- */

struct port_use {
    struct endpoint local;
    bool reuse_address, reuse_port;
    int64_t until; /* of TIME-WAIT */
};

static struct port_use use_of(const struct tcp_socket *s) {
    return (struct port_use){s->local, s->options.reuse_address && s->state != SOCKET_LISTENING, s->options.reuse_port};
}

/* The rule of socket(7). */
static bool conflicts(const struct tcp_socket *s, struct endpoint wanted, struct port_use other) {
    bool apart = wanted.address && other.local.address && wanted.address != other.local.address;
    bool reused = (s->options.reuse_address && other.reuse_address) || (s->options.reuse_port && other.reuse_port);
    return wanted.port == other.local.port && !apart && !reused;
}

/* A port that we choose ourselves is never shared. */
static bool is_taken(const struct tcp *t, const struct tcp_socket *s, struct endpoint wanted, bool may_share) {
    for (const struct tcp_socket *other = t->sockets; other; other = other->next) {
        if (other == s || other->udp != s->udp || other->local.port != wanted.port || other->state == SOCKET_CLOSED)
            continue;
        if (!may_share || conflicts(s, wanted, use_of(other))) return true;
    }
    return false;
}

void port_begin_time_wait(struct tcp *t, const struct tcp_socket *s) {
    const struct port_use *all = (const void *)t->time_waits.data;
    size_t count = t->time_waits.size / sizeof *all;
    struct port_use use = use_of(s);
    use.until = t->now + TIME_WAIT_NS;
    if (count && all[count / 2].until <= t->now) buffer_drop(&t->time_waits, (count / 2 + 1) * sizeof *all);
    buffer_append(&t->time_waits, &use, sizeof use);
}

static bool is_in_time_wait(const struct tcp *t, const struct tcp_socket *s, struct endpoint wanted) {
    const struct port_use *all = (const void *)t->time_waits.data;
    for (size_t i = 0; !s->udp && i < t->time_waits.size / sizeof *all; i++)
        if (all[i].until > t->now && conflicts(s, wanted, all[i])) return true;
    return false;
}

bool tcp_lingers(const struct tcp *t, uint16_t port) {
    for (const struct tcp_socket *s = t->sockets; s; s = s->next)
        if (s->orphan && s->state != SOCKET_CLOSED && s->local.port == port) return true;
    return is_in_time_wait(t, &(struct tcp_socket){0}, (struct endpoint){TCP_ANY_ADDRESS, port});
}

/* Nodes that share their localhost take turns, so that no two choose the same port. All clients have the last turn. */
static uint16_t next_port(struct tcp *t) {
    uint32_t turns = t->network.shared_localhost ? t->peers + 1 : 1, index = t->address - t->first_peer;
    return (uint16_t)(EPHEMERAL_FIRST + t->ports++ % (EPHEMERAL_COUNT / turns) * turns +
                      (index < turns ? index : turns - 1));
}

int tcp_bind(struct tcp *t, struct tcp_socket *s, struct endpoint local) {
    if (!is_own(t, local.address)) return EADDRNOTAVAIL;
    if (s->local.port || s->state != SOCKET_FRESH) return EINVAL;
    bool chooses = !local.port;
    for (unsigned tries = chooses ? EPHEMERAL_COUNT : 1; tries; tries--) {
        if (chooses) local.port = next_port(t);
        if (is_taken(t, s, local, !chooses) || (!chooses && is_in_time_wait(t, s, local))) continue;
        s->local = local;
        if (t->misses.localhost.port == local.port) t->misses.localhost.port = 0; /* it has only waited for itself */
        s->asked = (struct endpoint){local.address, chooses ? 0 : local.port};
        return 0;
    }
    return EADDRINUSE;
}

int tcp_listen(struct tcp *t, struct tcp_socket *s, int backlog) {
    if (s->state > SOCKET_LISTENING) return EINVAL;
    if (!s->local.port && tcp_bind(t, s, s->local)) return EADDRINUSE;
    if (s->state == SOCKET_FRESH && is_taken(t, s, s->local, true)) return EADDRINUSE;
    s->state = SOCKET_LISTENING;
    s->backlog = backlog < 0 || backlog > BACKLOG_MAX ? BACKLOG_MAX : backlog;
    return 0;
}

int miss_outside(struct tcp *t, struct endpoint to) {
    t->misses.outside = to;
    return ENETUNREACH;
}

int tcp_connect(struct tcp *t, struct tcp_socket *s, struct endpoint remote) {
    if (s->state == SOCKET_CONNECTING) return EALREADY;
    if (s->state != SOCKET_FRESH) return s->state == SOCKET_CLOSED ? ECONNABORTED : EISCONN;
    bool inside = remote.address - t->first_peer < t->peers || remote.address == t->network.tester;
    if (!is_own(t, remote.address) && !inside) return miss_outside(t, remote);
    if (!s->local.port && tcp_bind(t, s, s->local)) return EADDRNOTAVAIL;
    s->remote = localhost_route(t, s, remote);
    s->local.address = s->remote.address == TCP_LOOPBACK ? TCP_LOOPBACK : t->address;
    s->connection = (uint64_t)t->address << 32 | ++t->connections;
    if (is_localhost(remote.address) && !is_localhost(s->remote.address)) s->connection |= THROUGH_LOCALHOST;
    stream_begin(t, s, SOCKET_CONNECTING);
    return 0;
}

/* ---- listeners ---- */

/* Except with private_loopback, the addresses of a computer only choose between listeners that have the same port. */
static struct tcp_socket *listener_at(const struct tcp *t, struct endpoint at) {
    struct tcp_socket *found = NULL;
    for (struct tcp_socket *s = t->sockets; s; s = s->next)
        if (s->state == SOCKET_LISTENING && s->local.port == at.port && !localhost_hides(t, s, at) &&
            (!found || s->local.address == at.address))
            found = s;
    return found;
}

static bool is_serving(const struct tcp_socket *s) {
    return s->udp ? s->state == SOCKET_FRESH && s->asked.port : s->state == SOCKET_LISTENING;
}

bool tcp_listens(const struct tcp *t, uint16_t port) {
    for (const struct tcp_socket *s = t->sockets; s; s = s->next)
        if (is_serving(s) && (!port || s->local.port == port)) return true;
    return false;
}

size_t tcp_acceptable(const struct tcp *t, const struct tcp_socket *listener) {
    size_t count = 0;
    for (const struct tcp_socket *s = t->sockets; s; s = s->next)
        count += s->listener == listener && s->state >= SOCKET_OPEN;
    return count;
}

struct tcp_socket *tcp_accept(struct tcp *t, struct tcp_socket *listener) {
    for (struct tcp_socket *s = t->sockets; s; s = s->next) {
        if (s->listener != listener || s->state < SOCKET_OPEN) continue;
        s->listener = NULL;
        s->held = true;
        return s;
    }
    return NULL;
}

static void on_connect(struct tcp *t, struct tcp_socket *listener, const struct segment *in) {
    if (tcp_acceptable(t, listener) > (size_t)listener->backlog) return; /* the peer will try again */
    struct tcp_socket *s = tcp_open(t);
    *s = (struct tcp_socket){.local = in->to,
                             .remote = in->from,
                             .options = listener->options,
                             .listener = listener,
                             .connection = in->connection};
    stream_begin(t, s, SOCKET_ACCEPTING);
}

/* ---- segments ---- */

void tcp_queue(struct tcp *t, const struct segment *s) {
    struct buffer *queue = is_own(t, s->to.address) ? &t->own : &t->outgoing;
    buffer_append(queue, s, sizeof *s);
    buffer_append(queue, s->data.data, s->data.size);
}

void tcp_receive(struct tcp *t, const struct segment *in) {
    if (segment_is_udp(in)) return udp_receive(t, in);
    for (struct tcp_socket *s = t->sockets; s; s = s->next)
        if (s->connection == in->connection && s->remote.address == in->from.address && s->local.port == in->to.port &&
            s->state != SOCKET_CLOSED && !(s->state == SOCKET_CONNECTING && in->type == SEGMENT_CONNECT))
            return stream_receive(t, s, in);
    struct tcp_socket *listener = in->type == SEGMENT_CONNECT ? listener_at(t, in->to) : NULL;
    if (!listener && in->type == SEGMENT_CONNECT) localhost_note_refusal(t, in);
    if (listener)
        on_connect(t, listener, in);
    else if (in->type != SEGMENT_RESET)
        tcp_queue(t, &(struct segment){SEGMENT_RESET, in->to, in->from, in->connection});
}

static void empty(struct buffer *queue, void (*each)(void *context, const struct segment *s), void *context) {
    struct buffer taken = *queue;
    struct segment s;
    *queue = (struct buffer){0};
    for (size_t at = 0; at < taken.size; at += sizeof s + s.data.size) {
        memcpy(&s, taken.data + at, sizeof s);
        s.data.data = taken.data + at + sizeof s;
        each(context, &s);
    }
    buffer_free(&taken);
}

static void receive_own(void *tcp, const struct segment *s) {
    tcp_receive(tcp, s);
}

void tcp_loop_back(struct tcp *t) {
    while (t->own.size) empty(&t->own, receive_own, t);
}

void tcp_transmit(struct tcp *t, void (*send)(void *context, const struct segment *s), void *context) {
    tcp_loop_back(t);
    empty(&t->outgoing, send, context);
}

/* ---- time ---- */

void tcp_advance(struct tcp *t, int64_t now) {
    t->now = now;
    for (struct tcp_socket *s = t->sockets; s; s = s->next)
        if (stream_due(s) <= now) stream_fire(t, s);
    remove_closed(t);
}

int64_t tcp_due(const struct tcp *t) {
    int64_t first = TCP_NEVER;
    for (const struct tcp_socket *s = t->sockets; s; s = s->next) {
        int64_t due = stream_due(s);
        if (due < first) first = due;
    }
    return first < t->now ? t->now : first;
}

struct tcp_misses tcp_take_misses(struct tcp *t) {
    struct tcp_misses misses = t->misses;
    t->misses = (struct tcp_misses){0};
    return misses;
}

bool tcp_take_news(struct tcp *t) {
    bool news = t->news;
    t->news = false;
    return news;
}
