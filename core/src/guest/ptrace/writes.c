/* Writes to pipes and sockets. Such a write waits for its reader, which runs only while the writer is stopped. So we take
 * the data, write what fits to our copy of the descriptor at each look, and answer the call when all is written. */
#include "guest/ptrace/tracer.h"

#ifdef PROGRAM_TRACING
#include <errno.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#define WRITE_MAX (UINT64_C(256) << 20) /* bytes; the kernel gets a larger write */
#define PARTS_MAX 1024
#define PLAIN_FLAGS (MSG_NOSIGNAL | MSG_MORE | MSG_EOR) /* with these, a send transfers what a write does */

static bool take_part(struct thread *t, uint64_t at, uint64_t size) {
    return !size || (size <= WRITE_MAX - t->data.size && thread_read(t, at, buffer_extend(&t->data, size), size));
}

static bool take_parts(struct thread *t, uint64_t at, uint64_t count) {
    struct iovec part;
    for (uint64_t i = 0; i < count; i++)
        if (count > PARTS_MAX || !thread_read(t, at + i * sizeof part, &part, sizeof part) ||
            !take_part(t, (uint64_t)part.iov_base, part.iov_len))
            return false;
    return true;
}

/* False: the call is wrong, must not wait, or has more than data. */
static bool take_data(struct thread *t) {
    struct msghdr m;
    switch (call_of(t)) {
    case SYS_writev: return take_parts(t, argument(t, 1), argument(t, 2));
    case SYS_sendto:
        return !((int)argument(t, 3) & ~PLAIN_FLAGS) && !argument(t, 4) && take_part(t, argument(t, 1), argument(t, 2));
    case SYS_sendmsg:
        return !((int)argument(t, 2) & ~PLAIN_FLAGS) && thread_read(t, argument(t, 1), &m, sizeof m) && !m.msg_name &&
               !m.msg_controllen && take_parts(t, (uint64_t)m.msg_iov, m.msg_iovlen);
    case SYS_write: return take_part(t, argument(t, 1), argument(t, 2));
    default: return false;
    }
}

/* The program shares the flag O_NONBLOCK with us, but no thread of it runs. */
static ssize_t write_at_once(int copy, const void *data, size_t size) {
    int flags = fcntl(copy, F_GETFL);
    fcntl(copy, F_SETFL, flags | O_NONBLOCK);
    ssize_t taken = write(copy, data, size);
    if (taken < 0) taken = -errno;
    fcntl(copy, F_SETFL, flags);
    return taken;
}

bool write_on(struct tracer *p, struct thread *t) {
    const struct file *f = file_of(t->process, t, (int)argument(t, 0));
    ssize_t taken = f ? write_at_once(f->copy, t->data.data + t->written, t->data.size - t->written) : -EBADF;
    p->moved |= taken > 0;
    if (taken > 0) t->written += (size_t)taken;
    if (taken == -EAGAIN || (taken >= 0 && t->written < t->data.size)) return false;
    if (t->written) thread_answer(t, (int64_t)t->written);
    t->wait = WAIT_NONE; /* if nothing was written, the call goes ahead and gets the error, and SIGPIPE */
    return true;
}

void on_write(struct tracer *p, struct thread *t) {
    const struct file *f = file_of(t->process, t, (int)argument(t, 0));
    bool sends = call_of(t) == SYS_sendto || call_of(t) == SYS_sendmsg;
    p->worked |= f && !f->pipe && !f->socket;
    if (!f || f->copy < 0 || fcntl(f->copy, F_GETFL) & O_NONBLOCK) return;
    bool stream = f->socket || (f->pipe && !sends);
    if (!stream && file_is_ready(f, POLLOUT)) return;
    int64_t deadline = time_after(p, file_timeout(f, SO_SNDTIMEO));
    if (!stream || !take_data(t)) return attempt_until(p, t, deadline);
    if (!t->data.size || write_on(p, t)) return;
    wait_for_file(t, f->number, POLLOUT);
    wait_begin(p, t, WAIT_FILES, deadline);
}
#endif
