/* The nodes' processes, seen from their owner: the keeper thread (keeper.c), orders from other threads (control.c), and
 * start and stop (owner.c).
 *
 *   handle, director --IPC----> node process     (orders; see order_await)
 *   keeper's thread  <--IPC---- node process     (results of orders, answers to tickets, notices for run())
 *          |         <--pidfd-- it died: the crash enters the trace, and its tickets are orphaned
 *          '--starts every process: they die with this thread, and so with the owner, whatever kills it
 *
 * They die by a signal from the kernel, which also ends stopped processes; closing a socket would not.
 *
 * A crash is SIGKILL, or the node's own exit at an armed effect. A paused node has stopped itself (SIGSTOP) between two
 * inputs. An order wakes it; it carries the order out and stops again. A restart is a new process on the old folder.
 *
 * A death is detected through the process's pidfd, not only by the end of its IPC socket: a child forked by the node or
 * by the owner's program may keep the other end of that socket open indefinitely.
 *
 * Invariants
 *  1. The keeper never waits for a living node, nor for a thread that does, so a node's IPC messages are always read.
 *  2. A process's `mutex` guards alive, pid and pending. It is not held during IPC, or in any wait but on `changed`.
 *  3. While a process is alive, its journal has no other writer. The crash is written after it is dead.
 *  4. A process is reaped, and `pid` cleared, under both its mutexes, so no signal goes to a reused pid. */
#pragma once

#include "runtime/live/process/share.h"

struct process {
    pthread_mutex_t mutex;
    pthread_cond_t changed;
    pthread_mutex_t writing; /* guards `out`; taken before mutex */
    struct buffer out;       /* orders that its socket has not taken yet */
    bool alive;
    pid_t pid;
    struct order *pending; /* sent, and not yet answered */
    uint64_t numbers;
    uint64_t overdue;    /* the last order whose wait was given up, until it is answered; else 0 */
    bool paused, killed; /* killed: by a plan or script */
    uint8_t fate;        /* of the disk, at the next crash */
    bool guarded;
    int64_t cause; /* time of the fault that kills it */
    size_t told;   /* bytes of the fault log sent so far; guarded by the director's mutex */
    /* Used only by the keeper. */
    struct mailbox mail;
    struct share *share;
    int memory, listener;
    bool begun; /* it ran before */
    bool gone;  /* a fault has destroyed its host: it never restarts */
    int life;   /* its pidfd; -1: unsupported (Linux before 5.3), or it is down */
};

struct keeper {
    struct live *live;
    pthread_t thread;
    bool running;
    atomic_bool quit;
    int wake;
    int64_t turned_away; /* when connections to nodes that are down were last closed */
    char program[OPTION_TEXT_MAX];
    struct process *processes; /* [1..n] */
    pid_t janitor;
    int sweep; /* the end of the janitor's pipe that the owner and the nodes hold open */
    int board; /* the memory of net.board */
    int cargo; /* a script's cargo, as an unnamed file; -1: the nodes are not interpreters */
    pthread_mutex_t traceback_mutex;
    struct buffer tracebacks; /* of scripts, each ending in a zero byte */
    size_t traceback_count;
    /* Requests to start a process, one at a time. */
    pthread_mutex_t asking, mutex;
    pthread_cond_t answered;
    uint16_t wanted;
    bool has_clients; /* their thread may be woken */
    struct error problem;
};

static inline struct keeper *keeper_of(const struct live *l) {
    return l->own;
}

static inline struct process *process_of(struct live *l, uint16_t node) {
    return &keeper_of(l)->processes[node];
}

/* keeper.c */
void *keeper_main(void *keeper);
void keeper_wake(struct keeper *k);
void keeper_tracebacks(struct live *l, void (*each)(void *context, const char *text), void *context);
void process_signal(const struct process *p, int number); /* with its mutex, or from the keeper's thread */

/* control.c */
void process_order(struct live *l, uint16_t node, struct order *o);
bool order_send(struct live *l, uint16_t node, struct order *o, bool answered); /* never waits. False: it is down */
qrt_status processes_begin(struct live *l, struct error *e);
