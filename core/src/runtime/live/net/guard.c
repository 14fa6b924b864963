/* The guard limits the memory that one peer can make a node hold.
 *
 * libzmq bounds the size of a frame and the number of complete messages in a queue. Neither bounds a multipart message
 * whose last frame never comes: it is buffered until it is complete (measured on 4.3.4: 600 MiB resident from one such
 * peer). Unknown keys fail at the handshake, so the guard is for faulty peers with a valid key, and for unauthenticated
 * connections ("strangers") that stay silent.
 *
 *   bytes held for a connection = bytes received on it - bytes that the node has taken from it, message by message
 *
 * This is summed over the connections of each key, and over all unidentified connections: a connection's key becomes
 * known with the first message that the node takes. If a sum exceeds its limit, the connection that holds most is shut
 * down, and libzmq drops its buffers. A key's connections and handshakes are limited too. A taken message is counted
 * with more overhead than it has on the wire, and both counters restart whenever nothing is held, so neither that
 * surplus nor a long life builds up credit. The node never takes ZeroMQ's own commands. Nodes send no commands after
 * the handshake. A peer that does send heartbeats reaches its limit after hours; its connection is then reset, but not
 * counted as an offender.
 *
 * For a node by hand, answers that libzmq has not sent because the client does not read also count as held.
 *
 * For tcp, the kernel reports the bytes received (TCP_INFO). A Unix socket has no such counter, but its peek offset
 * (SO_PEEK_OFF) decreases with each byte that is read. Nothing peeks here, so the offset counts the bytes that libzmq
 * has read since auth.c learned of the connection.
 *
 * Invariants
 *  1. A connection is identified by its inode. A descriptor that was reused is never shut down: the guard duplicates
 *     it, checks the duplicate's inode, and shuts down the duplicate.
 *  2. A descriptor's `taken` only grows and has one writer, the node's thread. All else belongs to auth.c's thread. */
#include "runtime/live/net/guard.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/tcp.h>
#include <netdb.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/array.h"
#include "base/hash.h"
#include "base/os/linux.h"

#define OVERHEAD 64     /* per message; on the wire, with CURVE, it is 42 */
#define QUIET_RATE 4096 /* bytes a second; slower growth is only ZeroMQ's commands */
#define CURVE_BYTES 500 /* more than half a handshake, less than a whole one */
#define PLAIN_BYTES 80
#define HANDSHAKE_NS INT64_C(3000000000) /* more than a handshake may take (socket.c) */
#define UNNAMED 0
#define ROOM_PER_EXTRA 24 /* unnamed connections may exceed `room` by one part in this many */
#define KEPT_LEAST 64     /* descriptors for peers, files, and connections that libzmq accepts before the guard acts */
#define PLACES 8          /* addresses of a key */
#define COUNT_MAX INT32_MAX /* a local connection's peek offset counts down from here */

struct connection {
    bool used, local;
    bool shaken; /* enough bytes for a handshake have arrived */
    size_t key;  /* an index into `keys`; UNNAMED until its first message is taken */
    uint64_t inode, order;
    uint64_t held;            /* at the last check */
    uint64_t before;          /* local: bytes read before the count was last set to COUNT_MAX */
    uint64_t received, taken; /* the counters when nothing was last held */
    int64_t since;            /* when that was */
    int64_t seen;             /* when it was first checked */
};

/* admitted: connections admitted with this key. named: those that have sent a message, and so are known to be this
 * key's. */
struct key_count {
    int64_t who;
    bool client; /* of a standalone node; many processes may share such a key */
    uint64_t admitted, named;
    int64_t next; /* when the next handshake is due; a limited burst may come earlier (guard_admitted) */
    /* Hashes of the addresses from which the key was admitted. Beyond PLACES addresses, every address matches. */
    uint64_t places[PLACES];
    size_t place_count;
    /* At the last check: */
    size_t open;
    uint64_t held;
};

struct guard {
    struct net *net;
    uint64_t handshake_bytes, orders;
    uint64_t unclaimed;   /* handshakes granted to connections that have not sent a message yet */
    uint64_t turned_away; /* connections that were refused and counted, but not yet closed */
    size_t room, named;   /* descriptors that connections may take; those of known keys at the last check */
    int slot, blank;      /* of a standalone node, or -1: see `shut` */
    int top;              /* descriptors below it are or were watched */
    struct connection connections[GUARD_DESCRIPTORS]; /* by descriptor */
    struct {
        atomic_uint_fast64_t taken;
        atomic_int_fast64_t who;
    } from[GUARD_DESCRIPTORS];
    ARRAY(struct key_count) keys; /* keys[0] is for all UNNAMED connections */
    pthread_mutex_t mutex;        /* guards `expelled` */
    ARRAY(int64_t) expelled;
};

/* May reallocate g->keys. Do not write `g->keys[key_of(...)]`: C leaves open whether the pointer is read before the
 * call. */
static size_t key_of(struct guard *g, int64_t who) {
    for (size_t i = 0; i < g->keys.count; i++)
        if (g->keys.at[i].who == who) return i;
    return array_push(&g->keys, (struct key_count){.who = who, .client = who == GUARD_KEYLESS});
}

struct guard *guard_new(struct net *n) {
    struct guard *g = mem_zero(1, sizeof *g);
    g->net = n;
    g->handshake_bytes = n->peers.curve ? CURVE_BYTES : PLAIN_BYTES;
    struct rlimit files;
    bool few = !getrlimit(RLIMIT_NOFILE, &files) && files.rlim_cur < GUARD_DESCRIPTORS;
    size_t all = few ? (size_t)files.rlim_cur : GUARD_DESCRIPTORS;
    size_t kept = all / 4 > KEPT_LEAST ? all / 4 : all / 2 > KEPT_LEAST ? KEPT_LEAST : all / 2;
    g->room = all - kept;
    g->blank = n->answers ? file_high(eventfd(0, EFD_CLOEXEC)) : -1;
    g->slot = g->blank < 0 ? -1 : fcntl(g->blank, F_DUPFD_CLOEXEC, g->blank);
    key_of(g, -1);
    pthread_mutex_init(&g->mutex, NULL);
    return g;
}

void guard_free(struct guard *g) {
    pthread_mutex_destroy(&g->mutex);
    if (g->slot >= 0) close(g->slot);
    if (g->blank >= 0) close(g->blank);
    array_free(&g->keys);
    array_free(&g->expelled);
    free(g);
}

/* ---- the node's thread ---- */

void guard_took(struct guard *g, int fd, size_t bytes, int64_t who) {
    if (fd < 0 || fd >= GUARD_DESCRIPTORS) return;
    uint64_t before = atomic_load_explicit(&g->from[fd].taken, memory_order_relaxed);
    atomic_store_explicit(&g->from[fd].taken, before + bytes + OVERHEAD, memory_order_relaxed);
    if (atomic_load_explicit(&g->from[fd].who, memory_order_relaxed) != who)
        atomic_store_explicit(&g->from[fd].who, who, memory_order_relaxed);
}

/* ---- connections ---- */

static bool bytes_read(struct connection *w, int fd, uint64_t *received) {
    int left = -1, full = COUNT_MAX;
    socklen_t size = sizeof left;
    if (getsockopt(fd, SOL_SOCKET, SO_PEEK_OFF, &left, &size) || left < 0) return false;
    *received = w->before + (uint64_t)(COUNT_MAX - left);
    if (left > COUNT_MAX / 2) return true;
    w->before = *received; /* misses bytes read meanwhile, once per gigabyte */
    return !setsockopt(fd, SOL_SOCKET, SO_PEEK_OFF, &full, sizeof full);
}

static bool bytes_received(struct connection *w, int fd, uint64_t *received) {
    if (w->local) return bytes_read(w, fd, received);
    struct tcp_info info = {0};
    socklen_t size = sizeof info;
    bool known = !getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size) &&
                 size >= offsetof(struct tcp_info, tcpi_bytes_received) + sizeof info.tcpi_bytes_received;
    *received = known ? info.tcpi_bytes_received : 0;
    return known;
}

static uint64_t inode_of(int fd) {
    struct stat about;
    return fstat(fd, &about) ? 0 : (uint64_t)about.st_ino;
}

/* False: the descriptor was reused for something else, which is left alone. The duplicate goes into `slot`, so that this
 * works when no descriptor is free. */
static bool shut(const struct guard *g, int fd, uint64_t inode) {
    int own = g->slot < 0 ? fcntl(fd, F_DUPFD_CLOEXEC, 0) : dup3(fd, g->slot, O_CLOEXEC);
    if (own < 0) return false;
    bool same = inode && inode_of(own) == inode;
    if (same) shutdown(own, SHUT_RDWR);
    if (g->slot < 0)
        close(own);
    else
        dup3(g->blank, g->slot, O_CLOEXEC);
    return same;
}

static bool same_port(in_port_t number, const char *address) {
    const char *port = strrchr(address, ':');
    return port && ntohs(number) == strtoul(port + 1, NULL, 10);
}

/* A name in the abstract namespace begins with a zero byte, which an address writes as "@". */
static bool same_path(const struct sockaddr_un *own, const char *address) {
    if (strncmp(address, "ipc://", 6)) return false;
    const char *path = address + 6;
    if (own->sun_path[0]) return !strncmp(own->sun_path, path, sizeof own->sun_path);
    return path[0] == '@' && !strncmp(own->sun_path + 1, path + 1, sizeof own->sun_path - 1);
}

/* Whether the descriptor's local address is the one that the monitor reported. The descriptor may have been reused
 * since. */
static bool comes_to(int fd, const char *address, bool *local) {
    struct sockaddr_storage own = {0};
    socklen_t size = sizeof own;
    if (getsockname(fd, (struct sockaddr *)&own, &size)) return false;
    *local = own.ss_family == AF_UNIX;
    if (*local) return same_path((struct sockaddr_un *)&own, address);
    if (own.ss_family == AF_INET6) return same_port(((struct sockaddr_in6 *)&own)->sin6_port, address);
    return own.ss_family == AF_INET && same_port(((struct sockaddr_in *)&own)->sin_port, address);
}

void guard_accepted(struct guard *g, int fd, const char *address) {
    struct connection w = {.used = true};
    int full = COUNT_MAX;
    if (fd < 0) return;
    if (!comes_to(fd, address, &w.local)) {
        if (g->net->peers.curve && fd < GUARD_DESCRIPTORS)
            g->connections[fd] = w; /* already closed: keep it for guard_closed */
        return;
    }
    if (w.local && setsockopt(fd, SOL_SOCKET, SO_PEEK_OFF, &full, sizeof full)) return;
    if (!bytes_received(&w, fd, &w.received)) return;
    if (!w.local) w.received = 0; /* tcp also counts earlier bytes */
    w.inode = inode_of(fd);
    if (fd >= GUARD_DESCRIPTORS) {
        if (shut(g, fd, w.inode)) net_limit_met(g->net, LIMIT_DESCRIPTORS);
        return;
    }
    w.order = g->orders++;
    w.taken = atomic_load(&g->from[fd].taken);
    g->connections[fd] = w;
    atomic_store(&g->from[fd].who, -1);
    if (fd >= g->top) g->top = fd + 1;
}

/* ---- the connections' keys ---- */

static bool comes_from(const struct key_count *k, uint64_t place) {
    for (size_t i = 0; i < k->place_count && i < PLACES; i++)
        if (k->places[i] == place) return true;
    return k->place_count > PLACES;
}

/* Marks the connections whose handshake bytes have arrived since the last check. One of them is about to be admitted,
 * and may close before the next check. */
static void see_shaken(struct guard *g) {
    for (int fd = 0; fd < g->top; fd++) {
        uint64_t received;
        struct connection *w = &g->connections[fd];
        if (w->used && w->seen && !w->shaken && w->key == UNNAMED && bytes_received(w, fd, &received))
            w->shaken = received >= g->handshake_bytes;
    }
}

static size_t connections_most(const struct guard *g, size_t key) {
    return g->keys.at[key].client ? table_limit(g->net->tables, GUARD_CLIENTS) : GUARD_CONNECTIONS;
}

/* All clients of a standalone node connect at once when it has restarted. */
static size_t strangers_most(const struct guard *g) {
    size_t left = g->net->answers && g->room > g->named ? g->room - g->named : 0;
    return left < GUARD_STRANGERS ? GUARD_STRANGERS : left < GUARD_CLIENTS ? left : GUARD_CLIENTS;
}

bool guard_has_room(struct guard *g, int64_t who) {
    size_t key = key_of(g, who);
    g->keys.at[key].client = true;
    if (g->named < g->room && g->keys.at[key].open < connections_most(g, key)) return true;
    net_limit_met(g->net, g->named < g->room ? LIMIT_CONNECTIONS : LIMIT_DESCRIPTORS);
    return false;
}

bool guard_admitted(struct guard *g, int64_t who, struct bytes address, int64_t now) {
    size_t key = key_of(g, who);
    struct key_count *k = &g->keys.at[key];
    uint64_t place = hash_bytes(address.data, address.size, 0);
    if (k->next > now + GUARD_AHEAD * GUARD_HANDSHAKE_NS) {
        net_limit_met(g->net, LIMIT_HANDSHAKE_RATE);
        return false;
    }
    k->next = (k->next > now ? k->next : now) + GUARD_HANDSHAKE_NS;
    k->admitted++;
    g->unclaimed++;
    see_shaken(g);
    if (comes_from(k, place)) return true;
    if (k->place_count < PLACES) k->places[k->place_count] = place;
    k->place_count++;
    return true;
}

/* The hash of a peer's address in the form that libzmq gives to auth.c: without the port, and for a Unix socket with
 * the peer's uid, gid and pid. */
static uint64_t place_of(int fd) {
    struct sockaddr_storage peer = {0};
    struct ucred other;
    socklen_t size = sizeof peer, other_size = sizeof other;
    char host[NI_MAXHOST] = "", text[NI_MAXHOST + 48];
    if (getpeername(fd, (struct sockaddr *)&peer, &size) ||
        getnameinfo((struct sockaddr *)&peer, size, host, sizeof host, NULL, 0, NI_NUMERICHOST))
        return 0;
    snprintf(text, sizeof text, "%s", host);
    if (peer.ss_family == AF_UNIX && !getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &other, &other_size))
        snprintf(text, sizeof text, "%s:%u:%u:%d", host, other.uid, other.gid, other.pid);
    return hash_bytes(text, strlen(text), 0);
}

static void name(struct guard *g, int fd) {
    struct connection *w = &g->connections[fd];
    int64_t who = atomic_load_explicit(&g->from[fd].who, memory_order_relaxed);
    if (!w->used || w->key != UNNAMED || who < 0) return;
    w->key = key_of(g, who);
    g->keys.at[w->key].named++;
    if (g->unclaimed) g->unclaimed--;
}

void guard_turned_away(struct guard *g) {
    g->turned_away++;
}

/* With keys, a connection counts as refused if it was never admitted and its peer did not close it. For silent
 * connections the guard does not know which ones were admitted, only how many. */
void guard_closed(struct guard *g, int fd) {
    if (fd < 0 || fd >= GUARD_DESCRIPTORS) return;
    struct connection *w = &g->connections[fd];
    name(g, fd);
    bool stranger = g->net->peers.curve && w->used && w->key == UNNAMED;
    w->used = false;
    if (!stranger) return;
    if (g->turned_away)
        g->turned_away--;
    else if ((w->shaken || !w->seen) && g->unclaimed)
        g->unclaimed--;
    else
        net_key_refused(g->net);
}

/* ---- periodic checks ---- */

static void measure(struct guard *g, int fd, uint64_t received, int64_t now) {
    struct connection *w = &g->connections[fd];
    uint64_t taken = atomic_load_explicit(&g->from[fd].taken, memory_order_relaxed);
    uint64_t got = received - w->received, went = taken - w->taken;
    w->held = (got > went ? got - went : 0) + (g->net->owed ? atomic_load(&g->net->owed[fd]) : 0);
    if (!w->since) w->since = now;
    if (got > went) return;
    w->received = received;
    w->taken = taken;
    w->since = now;
}

static void shut_offender(struct guard *g, int fd, enum net_limit limit, int64_t now) {
    struct connection *w = &g->connections[fd];
    bool quiet = w->held && (double)(now - w->since) * 1e-9 * QUIET_RATE > (double)w->held;
    if (shut(g, fd, w->inode) && !quiet) {
        atomic_fetch_add(&g->net->shut, 1);
        net_limit_met(g->net, limit);
    }
    w->used = false;
    if (w->key == UNNAMED && g->unclaimed) g->unclaimed--;
    g->named -= w->key != UNNAMED;
    g->keys.at[w->key].open--;
    g->keys.at[w->key].held -= w->held;
}

/* The key's connection that holds most, or the first to go by age. A node's old connections are dead, but those
 * of clients are in use. -1: the key has no connection. */
static int worst(const struct guard *g, size_t key, bool by_age) {
    int found = -1;
    for (int fd = 0; fd < g->top; fd++) {
        const struct connection *w = &g->connections[fd], *other = found < 0 ? NULL : &g->connections[found];
        if (!w->used || w->key != key) continue;
        if (!other || (by_age ? (w->order > other->order) == g->keys.at[key].client : w->held > other->held))
            found = fd;
    }
    return found;
}

/* The newest connection of any client of a standalone node, or -1. */
static int newest_client(const struct guard *g) {
    int found = -1;
    for (int fd = 0; fd < g->top; fd++) {
        const struct connection *w = &g->connections[fd];
        if (w->used && g->keys.at[w->key].client && (found < 0 || w->order > g->connections[found].order)) found = fd;
    }
    return found;
}

/* Without keys, only its first message tells a client from a peer. So a full node still admits a few connections, and
 * then closes those of clients. */
static void limit_descriptors(struct guard *g, int64_t now) {
    for (int fd; g->named > g->room && (fd = newest_client(g)) >= 0;) shut_offender(g, fd, LIMIT_DESCRIPTORS, now);
    size_t most = g->room + g->room / ROOM_PER_EXTRA;
    for (int fd; g->named + g->keys.at[UNNAMED].open > most && (fd = worst(g, UNNAMED, true)) >= 0;)
        shut_offender(g, fd, LIMIT_DESCRIPTORS, now);
}

/* On one host, senders keep to the board's limit, and a reset would lose their messages. A key may have the connections
 * of two processes, and a connection has no key until the node has taken a message from it. */
static uint64_t bytes_most(const struct guard *g, size_t key) {
    if (g->net->board) return (key == UNNAMED ? g->net->nodes + 1U : 2U) * (uint64_t)BOARD_LINK_BYTES;
    return g->keys.at[key].who ? LIVE_LINK_BYTES : LIVE_OWNER_BYTES;
}

/* Limits the memory and the number of each key's connections. */
static void limit_keys(struct guard *g, int64_t now) {
    for (size_t i = 0; i < g->keys.count; i++) g->keys.at[i].open = g->keys.at[i].held = 0;
    g->named = 0;
    for (int fd = 0; fd < g->top; fd++) {
        const struct connection *w = &g->connections[fd];
        if (!w->used) continue;
        g->named += w->key != UNNAMED;
        g->keys.at[w->key].open++;
        g->keys.at[w->key].held += w->held;
    }
    for (size_t i = 0; i < g->keys.count; i++) {
        const struct key_count *k = &g->keys.at[i];
        size_t most = i == UNNAMED ? strangers_most(g) + g->net->nodes : connections_most(g, i);
        for (int fd; k->held > bytes_most(g, i) && (fd = worst(g, i, false)) >= 0;)
            shut_offender(g, fd, LIMIT_BYTES, now);
        for (int fd; k->open > most && (fd = worst(g, i, true)) >= 0;)
            shut_offender(g, fd, i == UNNAMED ? LIMIT_HANDSHAKES : LIMIT_CONNECTIONS, now);
    }
    if (g->net->answers) limit_descriptors(g, now);
}

void guard_relieve(struct guard *g) {
    if (!g->net->answers || (size_t)g->top <= g->room) return;
    for (int fd = 0; fd < g->top; fd++) name(g, fd);
    limit_keys(g, net_now(g->net));
}

/* Closes the key's connections. If the key was admitted more often than its connections have spoken, silent connections
 * from its addresses may be its own, so they are closed too. Those of other keys reconnect. */
static void expel_key(struct guard *g, int64_t gone) {
    size_t key = key_of(g, gone);
    struct key_count *k = &g->keys.at[key];
    bool silent = k->admitted > k->named;
    for (int fd = 0; fd < g->top; fd++) {
        int64_t who = atomic_load(&g->from[fd].who);
        if (!g->connections[fd].used || (who >= 0 && who != gone)) continue;
        if (who == gone || (silent && comes_from(k, place_of(fd)))) shut(g, fd, g->connections[fd].inode);
    }
    k->admitted = k->named = k->place_count = 0;
}

static void expel(struct guard *g) {
    pthread_mutex_lock(&g->mutex);
    for (size_t i = 0; i < g->expelled.count; i++) expel_key(g, g->expelled.at[i]);
    g->expelled.count = 0;
    pthread_mutex_unlock(&g->mutex);
}

/* Closes the oldest connections that have not finished their handshake, until few enough are left. */
static void thin_out(struct guard *g, const int *fds, size_t count) {
    for (size_t left = count; left > strangers_most(g); left--) {
        int oldest = -1;
        for (size_t i = 0; i < count; i++)
            if (g->connections[fds[i]].used &&
                (oldest < 0 || g->connections[fds[i]].order < g->connections[oldest].order))
                oldest = fds[i];
        if (oldest < 0) return;
        if (shut(g, oldest, g->connections[oldest].inode)) {
            atomic_fetch_add(&g->net->refused, 1);
            net_limit_met(g->net, LIMIT_HANDSHAKES);
        }
        g->connections[oldest].used = false;
    }
}

void guard_look(struct guard *g) {
    int strangers[GUARD_DESCRIPTORS], top = 0;
    size_t count = 0;
    int64_t now = net_now(g->net);
    for (int fd = 0; fd < g->top; fd++) name(g, fd);
    expel(g);
    for (int fd = 0; fd < g->top; fd++) {
        uint64_t received;
        struct connection *w = &g->connections[fd];
        if (w->used && !bytes_received(w, fd, &received)) w->used = false;
        if (!w->used) continue;
        if (!w->seen) w->seen = now;
        top = fd + 1;
        measure(g, fd, received, now);
        w->shaken = received >= g->handshake_bytes;
        /* Libzmq itself ends a handshake that takes longer than that. */
        if (received < g->handshake_bytes && now < w->seen + HANDSHAKE_NS) strangers[count++] = fd;
    }
    g->top = top;
    thin_out(g, strangers, count);
    limit_keys(g, now);
}

void guard_expel(struct guard *g, int64_t who) {
    bool known = false;
    pthread_mutex_lock(&g->mutex);
    for (size_t i = 0; i < g->expelled.count && !known; i++) known = g->expelled.at[i] == who;
    if (!known) {
        array_push(&g->expelled, who);
    }
    pthread_mutex_unlock(&g->mutex);
}

int64_t guard_key(const char *public_key) {
    return (int64_t)(hash_bytes(public_key, strlen(public_key), 0) >> 2 | UINT64_C(1) << 62);
}
