/* IPC messages between a node's process and its owner: a fixed header, then data, over a stream socket. A node blocks
 * until there is room (the owner's keeper always reads), and the owner never does. Readers take what has arrived. */
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "runtime/live/process/share.h"

#define READ_AT_ONCE 65536

void ipc_append(struct buffer *out, struct ipc_message *head, struct bytes data) {
    head->size = data.size;
    buffer_append(out, head, sizeof *head);
    if (data.size) buffer_append(out, data.data, data.size);
}

bool ipc_flush(int fd, struct buffer *out, bool waits) {
    size_t at = 0;
    while (at < out->size) {
        ssize_t n = send(fd, out->data + at, out->size - at, MSG_NOSIGNAL | (waits ? 0 : MSG_DONTWAIT));
        if (n < 0 && errno == EAGAIN && !waits) break;
        if (n < 0 && errno != EINTR && errno != EAGAIN) return buffer_clear(out), false;
        if (n > 0) at += (size_t)n;
    }
    if (at) memmove(out->data, out->data + at, out->size -= at);
    return true;
}

static bool whole(const struct mailbox *m, struct ipc_message *head) {
    size_t left = m->in.size - m->at;
    if (left < sizeof *head) return false;
    memcpy(head, m->in.data + m->at, sizeof *head);
    return head->size <= IPC_MAX && left - sizeof *head >= head->size;
}

static void read_more(struct mailbox *m) {
    if (m->at) memmove(m->in.data, m->in.data + m->at, m->in.size - m->at);
    m->in.size -= m->at;
    m->at = 0;
    uint8_t *to = buffer_extend(&m->in, READ_AT_ONCE);
    ssize_t n = recv(m->fd, to, READ_AT_ONCE, MSG_DONTWAIT);
    m->in.size -= READ_AT_ONCE - (size_t)(n > 0 ? n : 0);
    if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR)) m->closed = true;
}

bool ipc_next(struct mailbox *m, struct ipc_message *head, struct bytes *data) {
    if (!whole(m, head)) {
        if (m->closed) return false;
        read_more(m);
        if (!whole(m, head)) {
            if (m->in.size >= sizeof *head && head->size > IPC_MAX) m->closed = true;
            return false;
        }
    }
    *data = bytes_of(m->in.data + m->at + sizeof *head, head->size);
    m->at += sizeof *head + head->size;
    return true;
}

void mailbox_free(struct mailbox *m) {
    if (m->fd >= 0) close(m->fd);
    buffer_free(&m->in);
    *m = (struct mailbox){.fd = -1};
}
