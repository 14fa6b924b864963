/* The names of Unix sockets. A path belongs to the node's disk, and an abstract name gets a prefix that no other node has. */
#include "guest/ptrace/sockets/sockets.h"

#ifdef PROGRAM_TRACING
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stddef.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/hash.h"
#include "guest/ptrace/disk.h"

#define PATH_AT offsetof(struct sockaddr_un, sun_path)

struct local_name {
    struct sockaddr_un given, real; /* the program's; the kernel's */
    uint32_t size;                  /* of the first */
};

/* Returns 0, or minus an errno. */
static int translate(struct tracer *p, struct thread *t, struct local_name *n) {
    char path[sizeof n->given.sun_path + 1] = "", real[DISK_PATH_MAX];
    size_t size = n->size - PATH_AT;
    n->real = (struct sockaddr_un){AF_UNIX};
    memcpy(path, n->given.sun_path, size);
    if (!*path) {
        text_format(n->real.sun_path + 1, sizeof n->real.sun_path - 1, "quorate-%d-%p-%" PRIx64, getpid(),
                    (void *)p->sockets, hash_bytes(path, size, 0));
        return 0;
    }
    int result = disk_socket_path(p, t, path, call_of(t) == SYS_bind, real);
    if (result) return result;
    if (strlen(real) >= sizeof n->real.sun_path)
        return tracer_refuse(p, "a Unix socket under a long TMPDIR", ENAMETOOLONG);
    strcpy(n->real.sun_path, real);
    n->size = (uint32_t)(PATH_AT + strlen(path) + (strlen(path) < sizeof n->given.sun_path));
    return 0;
}

static int read_name(struct tracer *p, struct thread *t, uint64_t at, uint64_t size, struct local_name *n) {
    *n = (struct local_name){.size = (uint32_t)size};
    bool chooses = n->size == PATH_AT && call_of(t) == SYS_bind; /* "autobind" */
    if ((n->size <= PATH_AT && !chooses) || n->size > sizeof n->given) return -EINVAL;
    if (!thread_read(t, at, &n->given, n->size)) return -EFAULT;
    if (chooses)
        n->size +=
            1 + (uint32_t)text_format(n->given.sun_path + 1, 6, "%05zx", p->sockets->local_names.size / sizeof *n);
    return n->given.sun_family == AF_UNIX ? translate(p, t, n) : -EINVAL;
}

/* The thread makes this call, because the listener learns who has connected. */
static int64_t connect_to(struct tracer *p, struct thread *t, const struct sockaddr_un *real) {
    struct sockaddr_un before;
    uint64_t at = stack_page(&t->registers);
    if (call_lend(&(struct file_call){p, t, p->disk}, real->sun_path)) return -EIO;
    if (!thread_read(t, at, &before, sizeof before)) return -EFAULT;
    thread_write(t, at, real, sizeof *real);
    int64_t result = aside_call(t, SYS_connect, argument(t, 0), at, sizeof *real);
    thread_write(t, at, &before, sizeof before);
    return result;
}

/* We make the other calls on our copy of the socket. None of them blocks. */
static int64_t call_with(struct tracer *p, struct thread *t, int copy, const struct local_name *n) {
    const struct sockaddr *to = (const struct sockaddr *)&n->real;
    uint8_t datagram[65536];
    size_t size = argument(t, 2);
    if (call_of(t) == SYS_bind) return bind(copy, to, sizeof n->real) ? -errno : 0;
    if (call_of(t) == SYS_connect) return connect_to(p, t, &n->real);
    if (size > sizeof datagram) return tracer_refuse(p, "a Unix datagram above 64 KiB", EMSGSIZE);
    if (size && !thread_read(t, argument(t, 1), datagram, size)) return -EFAULT;
    return sendto(copy, datagram, size, MSG_NOSIGNAL, to, sizeof n->real) < 0 ? -errno : (int64_t)size;
}

bool names_a_receiver(const struct thread *t) {
    size_t count = call_of(t) == SYS_sendmmsg ? (uint32_t)argument(t, 2) : 1;
    struct msghdr m;
    for (size_t i = 0; i < count && thread_read(t, argument(t, 1) + i * sizeof(struct mmsghdr), &m, sizeof m); i++)
        if (m.msg_name && m.msg_namelen) return true;
    return false;
}

static int address_argument(const struct thread *t) {
    return call_of(t) == SYS_sendto ? 4 : 1;
}

/* A full backlog, or a full queue of datagrams, blocks the call. */
static int64_t attempt_with_address(struct tracer *p, struct thread *t) {
    struct local_name n;
    const struct file *f = file_of(t->process, t, (int)argument(t, 0));
    if (!f || !f->socket) return f ? -ENOTSOCK : -EBADF;
    int copy = f->copy, flags = fcntl(copy, F_GETFL), place = address_argument(t);
    int64_t result = read_name(p, t, argument(t, place), argument(t, place + 1), &n);
    fcntl(copy, F_SETFL, flags | O_NONBLOCK);
    if (!result) result = call_with(p, t, copy, &n);
    fcntl(copy, F_SETFL, flags);
    if (!result && call_of(t) == SYS_bind) buffer_append(&p->sockets->local_names, &n, sizeof n);
    p->moved |= result >= 0;
    return result == -EAGAIN && !(flags & O_NONBLOCK) && !socket_call_has(t, MSG_DONTWAIT) ? -EINTR : result;
}

void on_local_address(struct tracer *p, struct thread *t) {
    if (call_of(t) == SYS_sendmsg || call_of(t) == SYS_sendmmsg) {
        if (names_a_receiver(t)) thread_answer(t, tracer_refuse(p, "sendmsg to a Unix address", EOPNOTSUPP));
        return;
    }
    if (!argument(t, address_argument(t))) return;
    const struct file *f = file_of(t->process, t, (int)argument(t, 0));
    t->attempt = attempt_with_address;
    attempt_until(p, t, f ? time_after(p, file_timeout(f, SO_SNDTIMEO)) : NEVER);
}

void on_local_name(struct tracer *p, struct thread *t) {
    const struct file *f = file_of(t->process, t, (int)argument(t, 0));
    const struct local_name *names = (const struct local_name *)p->sockets->local_names.data;
    struct sockaddr_un real = {0};
    if (!f || !f->socket || syscall(call_of(t), f->copy, &real, &(socklen_t){sizeof real})) return;
    for (size_t i = 0; i < p->sockets->local_names.size / sizeof *names; i++) {
        if (memcmp(&names[i].real, &real, sizeof real)) continue;
        give_sized(t, argument(t, 1), argument(t, 2), &names[i].given, names[i].size);
        return thread_answer(t, 0);
    }
}
#endif
