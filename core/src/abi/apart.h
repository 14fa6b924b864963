/* A snapshot written by a child process. fork() gives the child a copy of the state, and the node keeps running. The
 * snapshot arrives through a pipe: u64 size, bytes. */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"
#include "base/status.h"

struct apart {
    int from, to;  /* the pipe; -1: closed */
    int64_t child; /* its process id; 0: this process; -1: no process */
};

#ifdef QRT_HAVE_PROCESSES
struct apart apart_new(void);
/* In the child: closes the sockets and files inherited from the node. */
void apart_child(struct apart *a);
void apart_parent(struct apart *a); /* in the node's process: keeps only the reading end */
/* In the child: sends the snapshot and exits. NULL: there is nothing to send. */
_Noreturn void apart_send(const struct apart *a, const struct buffer *snapshot);
/* Waits for the whole snapshot and appends it to out. */
qrt_status apart_take(struct apart *a, struct buffer *out, struct error *e);
void apart_end(struct apart *a); /* also if the snapshot was never read */
#else                            /* only live nodes write snapshots in the background */
#define apart_new() ((struct apart){-1, -1, -1})
#define apart_child(a) ((void)0)
#define apart_parent(a) ((void)0)
#define apart_send(a, snapshot) ((void)0)
#define apart_take(a, out, e) error_no_live(e)
#define apart_end(a) ((void)0)
#endif
