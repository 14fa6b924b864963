/* See apart.h. */
#include "abi/apart.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

struct apart apart_new(void) {
    int ends[2] = {-1, -1};
    if (pipe2(ends, O_CLOEXEC)) ends[0] = ends[1] = -1;
    return (struct apart){ends[0], ends[1], -1};
}

void apart_child(struct apart *a) {
    static const int ends[] = {SIGINT, SIGTERM, SIGHUP};
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    for (size_t i = 0; i < sizeof ends / sizeof *ends; i++) signal(ends[i], SIG_DFL);
    int last = (int)sysconf(_SC_OPEN_MAX);
    for (int fd = STDERR_FILENO + 1; fd < last && fd < 65536; fd++)
        if (fd != a->to) close(fd);
    a->from = -1;
}

void apart_parent(struct apart *a) {
    close(a->to);
    a->to = -1;
}

static bool send_all(int fd, const uint8_t *data, size_t size) {
    while (size) {
        ssize_t n = write(fd, data, size);
        if (n < 0 && errno == EINTR) continue;
        if (n < 0) return false;
        data += n;
        size -= (size_t)n;
    }
    return true;
}

void apart_send(const struct apart *a, const struct buffer *snapshot) {
    uint64_t size = snapshot ? snapshot->size : 0;
    bool sent =
        snapshot && send_all(a->to, (const uint8_t *)&size, sizeof size) && send_all(a->to, snapshot->data, size);
    _exit(!sent);
}

static bool take_all(int fd, uint8_t *data, size_t size) {
    while (size) {
        ssize_t n = read(fd, data, size);
        if (n < 0 && errno == EINTR) continue;
        if (n <= 0) return false;
        data += n;
        size -= (size_t)n;
    }
    return true;
}

qrt_status apart_take(struct apart *a, struct buffer *out, struct error *e) {
    uint64_t size;
    bool taken = take_all(a->from, (uint8_t *)&size, sizeof size) && take_all(a->from, buffer_extend(out, size), size);
    return taken ? QRT_OK : error_set(e, QRT_ESCRIPT, "the process that wrote a snapshot has ended");
}

void apart_end(struct apart *a) {
    if (a->from >= 0) close(a->from);
    if (a->to >= 0) close(a->to);
    if (a->child > 0) waitpid((pid_t)a->child, NULL, 0); /* its pipe is closed, so it ends */
    *a = (struct apart){-1, -1, -1};
}
