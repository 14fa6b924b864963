/* See sockets.h. */
#include "guest/ptrace/sockets/sockets.h"

#ifdef PROGRAM_TRACING
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/hash.h"

#define KERNEL_BUFFER 65536 /* the kernel doubles it. The host's default must not decide a run */
#define PLUG_BYTES 36000    /* a Unix socket is writable until a quarter of its buffer is used */
#define AT_ONCE (MSG_DONTWAIT | MSG_NOSIGNAL)

/* ---- making and finding ---- */

struct bridges *bridges_new(struct tcp *tcp, const char *host_name) {
    return mem_copy(&(struct bridges){tcp, mem_string(host_name)}, sizeof(struct bridges));
}

/* The thread makes the pair, and closes the far end once we have a copy. Returns the near end, or -1. */
static int make_pair(struct thread *t, uint64_t type, struct bridge *b) {
    uint64_t at = stack_page(&t->registers), mask = aside_begin(t, NULL);
    int ends[2], before[2];
    thread_read(t, at, before, sizeof before);
    bool made = thread_make_call(t, SYS_socketpair, AF_UNIX, type, 0, at);
    thread_read(t, at, ends, sizeof ends);
    thread_write(t, at, before, sizeof before);
    aside_end(t, mask);
    if (!made) return -1;
    const struct file *far = file_of(t->process, t, ends[1]);
    b->far = far ? fcntl(far->copy, F_DUPFD_CLOEXEC, 3) : -1;
    file_close_in(t, ends[1]);
    const struct file *near = b->far < 0 ? NULL : file_of(t->process, t, ends[0]);
    if (!near) {
        if (b->far >= 0) close(b->far);
        file_close_in(t, ends[0]);
        return -1;
    }
    b->inode = near->inode;
    setsockopt(near->copy, SOL_SOCKET, SO_SNDBUF, &(int){KERNEL_BUFFER}, sizeof(int));
    setsockopt(b->far, SOL_SOCKET, SO_SNDBUF, &(int){KERNEL_BUFFER}, sizeof(int));
    return ends[0];
}

struct bridge *bridge_open(struct tracer *p, struct thread *t, uint64_t type, struct tcp_socket *listener,
                           int *number) {
    struct bridges *all = p->sockets;
    struct bridge b = {0};
    if ((*number = make_pair(t, type, &b)) < 0) return NULL;
    b.socket = listener ? tcp_accept(all->tcp, listener) : tcp_open(all->tcp);
    lookup_add(&all->by_inode, hash_fold(0, b.inode), all->bridges.count);
    return *array_add(&all->bridges) = *array_add(&all->open) = mem_copy(&b, sizeof b);
}

struct bridge *bridge_of(struct tracer *p, const struct thread *t, int *near) {
    const struct file *f = file_of(t->process, t, (int)argument(t, 0));
    if (!f || !f->socket) return NULL;
    *near = f->copy;
    for (struct probe at = lookup_probe(&p->sockets->by_inode, hash_fold(0, f->inode)); lookup_next(&at);)
        if (p->sockets->bridges.at[at.place]->inode == f->inode) return p->sockets->bridges.at[at.place];
    return NULL;
}

/* ---- readiness ---- */

void bridge_plug(struct bridge *b, int near) {
    static const uint8_t zeros[PLUG_BYTES];
    ssize_t sent = b->plug ? 0 : send(near, zeros, sizeof zeros, AT_ONCE);
    if (sent > 0) b->plug = (size_t)sent;
}

static bool unplug(struct bridge *b) {
    uint8_t plug[PLUG_BYTES];
    bool was = b->plug && recv(b->far, plug, b->plug, AT_ONCE) > 0;
    b->plug = 0;
    return was;
}

static bool give_tokens(struct bridge *b, size_t waiting) {
    size_t before = b->tokens;
    while (b->tokens < waiting && send(b->far, "", 1, AT_ONCE) > 0) b->tokens++;
    return b->tokens > before;
}

static size_t udp_tokens(const struct tcp_socket *s) {
    return s->datagrams + (s->error != 0);
}

void bridge_match_tokens(struct bridge *b, int near) {
    while (b->tokens > udp_tokens(b->socket) && recv(near, &(char){0}, 1, AT_ONCE) > 0) b->tokens--;
    give_tokens(b, udp_tokens(b->socket)); /* the pair may have had no room for all */
}

/* ---- bytes ---- */

/* all: beyond the socket's room too. Returns 0, or the errno that has ended it. */
static int take(struct tcp *tcp, struct bridge *b, bool all) {
    uint8_t chunk[KERNEL_BUFFER];
    while (all || tcp_room(b->socket)) {
        ssize_t size = recv(b->far, chunk, sizeof chunk, AT_ONCE);
        if (size < 0) return errno;
        if ((b->took_all = !size)) break;
        tcp_write(tcp, b->socket, bytes_of(chunk, (size_t)size));
    }
    return 0;
}

static bool give(struct tcp *tcp, struct bridge *b) {
    struct tcp_socket *s = b->socket;
    ssize_t sent = s->readable.size ? send(b->far, s->readable.data, s->readable.size, AT_ONCE) : 0;
    if (sent < 0 && errno == EPIPE) sent = (ssize_t)s->readable.size; /* the program has shut down its reading */
    if (sent > 0) tcp_consume(tcp, s, (size_t)sent);
    if (b->gave_all || !s->read_all || s->readable.size) return sent > 0;
    shutdown(b->far, SHUT_WR);
    return b->gave_all = true;
}

/* ---- ends ---- */

/* A Unix socket reports a reset if its peer has closed with data unread, just as TCP does. */
static void hang_up(struct tcp *tcp, struct bridge *b) {
    unplug(b);
    tcp_close(tcp, b->socket, take(tcp, b, true) == ECONNRESET);
    close_for_good(b->far);
    b->far = -1;
}

/* We close with a byte unread, so a poll of the near end shows an error. on_socket_data says which. */
static void fail(struct tracer *p, struct bridge *b) {
    if (b->socket->readable.size && b->socket->error == EPIPE) b->socket->error = ECONNRESET; /* no whole stream */
    for (size_t i = 0; i < p->processes.count; i++)
        for (size_t k = 0; k < p->processes.at[i]->files.count; k++) {
            const struct file *f = &p->processes.at[i]->files.at[k];
            if (f->socket && f->inode == b->inode) send(f->copy, "", 1, AT_ONCE);
        }
    tcp_close(p->sockets->tcp, b->socket, false);
    close_for_good(b->far);
    b->far = -1;
    for (size_t i = 0; i < p->threads.count; i++) {
        struct thread *t = p->threads.at[i];
        if ((t->wait == WAIT_FILES || t->wait == WAIT_ATTEMPT) && bridge_of(p, t, &(int){0}) == b) on_socket_data(p, t);
    }
}

int bridge_take_error(struct bridge *b, int near) {
    int error = b->socket->error;
    b->socket->error = 0;
    if (b->socket->udp) bridge_match_tokens(b, near);
    getsockopt(near, SOL_SOCKET, SO_ERROR, &(int){0}, &(socklen_t){sizeof(int)});
    return error;
}

void bridges_free(struct tracer *p) {
    struct bridges *all = p->sockets;
    if (!all) return;
    for (size_t i = 0; i < all->bridges.count; i++) {
        if (all->bridges.at[i]->far >= 0) hang_up(all->tcp, all->bridges.at[i]);
        tcp_release(all->tcp, all->bridges.at[i]->socket);
        free(all->bridges.at[i]);
    }
    lookup_free(&all->by_inode);
    buffer_free(&all->local_names);
    array_free(&all->bridges);
    array_free(&all->open);
    free(all->host_name);
    free(all);
}

/* ---- moving ---- */

/* True: the program has room to write again. */
static bool from_program(struct tcp *tcp, struct bridge *b, short events) {
    if (events & POLLHUP) {
        hang_up(tcp, b);
    } else if (events & POLLIN) {
        take(tcp, b, false);
        if (b->took_all) tcp_shutdown(tcp, b->socket);
    }
    return events;
}

static bool to_program(struct tracer *p, struct bridge *b) {
    struct tcp *tcp = p->sockets->tcp;
    enum socket_state state = b->socket->state;
    if (state == SOCKET_LISTENING) return give_tokens(b, tcp_acceptable(tcp, b->socket));
    if (b->socket->udp) return give_tokens(b, udp_tokens(b->socket));
    if (state < SOCKET_OPEN) return false;
    bool unplugged = (state == SOCKET_OPEN || b->blocks) && unplug(b), gave = give(tcp, b);
    if (!b->socket->error || b->blocks) return unplugged || gave;
    fail(p, b);
    return true;
}

bool bridges_move(struct tracer *p) {
    struct bridges *all = p->sockets;
    size_t count = all ? all->open.count : 0;
    bool moved = false;
    if (!count) return false;
    array_reserve(&p->polled, count);
    for (size_t i = 0; i < count; i++) {
        const struct bridge *b = all->open.at[i];
        bool takes = b->socket->state == SOCKET_OPEN && !b->plug && !b->took_all && tcp_room(b->socket);
        p->polled.at[i] = (struct pollfd){b->far, takes ? POLLIN : 0, 0};
    }
    while (poll(p->polled.at, count, 0) < 0 && errno == EINTR) continue;
    for (size_t i = 0; i < count; i++) moved |= from_program(all->tcp, all->open.at[i], p->polled.at[i].revents);
    tcp_loop_back(all->tcp);
    tcp_take_news(all->tcp);
    all->open.count = 0;
    for (size_t i = 0; i < count; i++) {
        struct bridge *b = all->open.at[i];
        if (b->far >= 0) moved |= to_program(p, b);
        if (b->far >= 0) all->open.at[all->open.count++] = b;
    }
    return moved;
}
#endif
