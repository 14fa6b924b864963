/* Copies a descriptor where pidfd_getfd is missing or refused, as in Docker. The thread that waits sends it to us over a
 * Unix socket, as any process may. It has the same memory and descriptors afterwards, so the run is the same. */
#include "base/os/linux.h"
#include "guest/ptrace/tracer.h"

#ifdef PROGRAM_TRACING
#include <stddef.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

struct parcel { /* in the program's memory */
    struct msghdr message;
    struct sockaddr_un to;
    _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(int))];
    int ends[2];
};

static void send_file(const struct thread *t, int number, const struct sockaddr_un *to, socklen_t to_size) {
    uint64_t at = stack_page(&t->registers), ends = at + offsetof(struct parcel, ends);
    struct parcel parcel = {.to = *to}, before;
    struct cmsghdr head = {.cmsg_len = CMSG_LEN(sizeof number), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
    parcel.message = (struct msghdr){.msg_name = (void *)(at + offsetof(struct parcel, to)),
                                     .msg_namelen = to_size,
                                     .msg_control = (void *)(at + offsetof(struct parcel, control)),
                                     .msg_controllen = sizeof parcel.control};
    memcpy(parcel.control, &head, sizeof head);
    memcpy(parcel.control + CMSG_LEN(0), &number, sizeof number);
    if (!thread_read(t, at, &before, sizeof before)) return;
    thread_write(t, at, &parcel, sizeof parcel);
    if (thread_make_call(t, SYS_socketpair, AF_UNIX, SOCK_DGRAM, 0, ends)) { /* our filter refuses `socket` */
        thread_read(t, ends, parcel.ends, sizeof parcel.ends);
        thread_make_call(t, SYS_sendmsg, (uint64_t)parcel.ends[0], at, MSG_DONTWAIT, 0);
        for (int i = 0; i < 2; i++) thread_make_call(t, SYS_close, (uint64_t)parcel.ends[i], 0, 0, 0);
    }
    thread_write(t, at, &before, sizeof before);
}

/* Takes a descriptor only from that process, because any process can send to the socket. */
static int receive_file(int from, pid_t sender) {
    for (;;) {
        _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(struct ucred)) + CMSG_LEN(sizeof(int))];
        struct msghdr message = {.msg_control = control, .msg_controllen = sizeof control};
        struct ucred who = {0};
        int copy = -1;
        if (recvmsg(from, &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC) < 0) return -1;
        for (struct cmsghdr *c = CMSG_FIRSTHDR(&message); c; c = CMSG_NXTHDR(&message, c)) {
            if (c->cmsg_type == SCM_CREDENTIALS) memcpy(&who, CMSG_DATA(c), sizeof who);
            if (c->cmsg_type == SCM_RIGHTS) memcpy(&copy, CMSG_DATA(c), sizeof copy);
        }
        if (who.pid == sender) return copy;
        if (copy >= 0) close(copy);
    }
}

int file_passed(const struct thread *t, int number) {
    struct sockaddr_un ours = {.sun_family = AF_UNIX};
    socklen_t size = sizeof ours;
    int copy = -1, box = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (box < 0) return -1;
    bool bound = !setsockopt(box, SOL_SOCKET, SO_PASSCRED, &(int){1}, sizeof(int)) &&
                 !bind(box, (struct sockaddr *)&ours, sizeof ours.sun_family) && /* the kernel chooses a name */
                 !getsockname(box, (struct sockaddr *)&ours, &size);
    if (bound) {
        uint64_t mask = aside_begin(t, NULL);
        send_file(t, number, &ours, size);
        aside_end(t, mask);
        copy = receive_file(box, t->process->pid);
    }
    close(box);
    return copy;
}
#endif
