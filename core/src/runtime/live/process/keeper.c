/* The keeper: the thread that starts the nodes' processes, receives their IPC messages, and reaps them. */
#include "runtime/live/process/owner.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/file.h"
#include "base/os/linux.h"
#include "base/stopwatch.h"
#include "runtime/live/log.h"

#define TRACEBACKS_MAX 100
#define TURN_AWAY_MS 5000

extern char **environ;

static int open_life(pid_t pid) {
#ifdef SYS_pidfd_open
    return (int)syscall(SYS_pidfd_open, pid, 0);
#else
    (void)pid;
    return -1;
#endif
}

/* Signals through the pidfd. If the owner ignores SIGCHLD, the kernel reaps its children and may reuse their pids at
 * once. */
void process_signal(const struct process *p, int number) {
#ifdef SYS_pidfd_send_signal
    if (p->life >= 0 && (!syscall(SYS_pidfd_send_signal, p->life, number, NULL, 0) || errno == ESRCH)) return;
#endif
    if (p->pid > 0) kill(p->pid, number);
}

/* ---- starting ---- */

#define GIVEN 6 /* descriptors passed to a process, from 3 on; -1: not passed */
#define GIVEN_CARGO 4

/* log: the file for its standard error; "": the same as the owner's. */
static int start_program(const struct keeper *k, pid_t *pid, char *const argv[], const int give[GIVEN],
                         const char *log) {
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    sigset_t signals;
    posix_spawn_file_actions_init(&files);
    posix_spawnattr_init(&attributes);
    posix_spawn_file_actions_addopen(&files, 0, "/dev/null", O_RDONLY, 0);
    if (give[GIVEN_CARGO] < 0) posix_spawn_file_actions_addopen(&files, 1, "/dev/null", O_WRONLY, 0);
    if (*log) posix_spawn_file_actions_addopen(&files, 2, log, O_WRONLY | O_CREAT | O_APPEND, 0640);
    if (*log && give[GIVEN_CARGO] >= 0) posix_spawn_file_actions_adddup2(&files, 2, 1);
    for (int i = 0; i < GIVEN; i++)
        if (give[i] >= 0) posix_spawn_file_actions_adddup2(&files, give[i], 3 + i);
    sigemptyset(&signals);
    posix_spawnattr_setsigmask(&attributes, &signals);
    sigfillset(&signals);
    posix_spawnattr_setsigdefault(&attributes, &signals);
    posix_spawnattr_setpgroup(&attributes, 0); /* Ctrl-C reaches only the owner */
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETPGROUP);
    int number = posix_spawn(pid, k->program, &files, &attributes, argv, environ);
    posix_spawn_file_actions_destroy(&files);
    posix_spawnattr_destroy(&attributes);
    return number;
}

static void start_janitor(struct keeper *k, struct error *e) {
    int ends[2];
    char owner[16];
    if (!*k->live->folder) return;
    if (pipe2(ends, O_CLOEXEC)) {
        error_set(e, QRT_EIO, "no pipe for the janitor: %s", strerror(errno));
        return;
    }
    ends[0] = file_high(ends[0]);
    k->sweep = file_high(ends[1]);
    snprintf(owner, sizeof owner, "%d", (int)getpid());
    char *argv[] = {NODE_PROGRAM, "janitor", k->live->folder, owner, NULL};
    int number = start_program(k, &k->janitor, argv, (int[GIVEN]){ends[0], -1, -1, -1, -1, -1}, "");
    close(ends[0]);
    if (!number) return;
    k->janitor = 0;
    error_set(e, QRT_EIO, "%s cannot be started: %s", k->program, strerror(number));
}

/* NODE_PROGRAM with its arguments, followed by an interpreter's command if there is one. */
static char **node_command(const struct keeper *k, char *number) {
    const struct launch *launch = k->live->config.launch;
    size_t more = 0;
    while (launch && launch->argv[more]) more++;
    char **argv = mem_zero(4 + more, sizeof *argv);
    argv[0] = NODE_PROGRAM;
    argv[1] = launch ? "script" : "node";
    argv[2] = number;
    for (size_t i = 0; i < more; i++) argv[3 + i] = launch->argv[i];
    return argv;
}

static void start_process(struct keeper *k, uint16_t node, struct error *e) {
    struct process *p = &k->processes[node];
    struct share *s = p->share;
    int ends[2];
    char number[8], log[OPTION_TEXT_MAX + 16];
    struct log_place place;
    pid_t pid;
    if (log_parse(k->live->config.options.log, &place, e) || log_file(&place, node, log, sizeof log, e)) return;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends)) {
        error_set(e, QRT_EIO, "node %u gets no socket: %s", node, strerror(errno));
        return;
    }
    ends[0] = file_high(ends[0]);
    ends[1] = file_high(ends[1]);
    s->incarnation++;
    s->begun = s->plugged_in = false;
    s->in_step = false;
    s->effects = 0;
    s->death = QRT_OK;
    s->death_text[0] = s->traceback[0] = 0;
    s->raised.key = 0;
    snprintf(number, sizeof number, "%u", node);
    char **argv = node_command(k, number);
    int failure =
        start_program(k, &pid, argv, (int[GIVEN]){ends[1], p->memory, p->listener, k->sweep, k->cargo, k->board}, log);
    free(argv);
    close(ends[1]);
    if (failure) {
        close(ends[0]);
        error_set(e, QRT_EIO, "%s cannot be started: %s", k->program, strerror(failure));
        return;
    }
    pthread_mutex_lock(&p->writing);
    pthread_mutex_lock(&p->mutex);
    p->mail = (struct mailbox){.fd = ends[0]};
    p->pid = pid;
    p->life = open_life(pid);
    p->paused = p->killed = p->guarded = false;
    p->fate = QRT_DISK_KEPT;
    p->cause = 0;
    p->told = p->overdue = 0;
    p->alive = p->begun = true;
    pthread_mutex_unlock(&p->mutex);
    pthread_mutex_unlock(&p->writing);
}

/* ---- ending ---- */

static void settle(struct process *p, struct order *o, qrt_status status, struct bytes data) {
    o->status = status;
    buffer_clear(&o->data);
    if (data.size) buffer_append(&o->data, data.data, data.size);
    o->done = true;
    pthread_cond_broadcast(&p->changed);
}

static void write_crash(struct live *l, uint16_t node, uint8_t fate) {
    struct process *p = process_of(l, node);
    const struct share *s = p->share;
    struct journal *j = &l->nodes[node].actor.journal;
    journal_drain(j);
    int64_t time = journal_open(j, l, p->cause);
    qrt_event e = {time, node, 0, QRT_KIND_CRASH, fate, 0, 0, s->in_step ? s->effects : 0, s->in_step, 0};
    struct trace_sink sink = journal_sink(j);
    l->net.board->crashed = l->net.board->of[node].crashed = time;
    sink.event(sink.context, &e, 0);
    if (*l->config.options.capture) capture_bury(l->config.options.capture, node, &e);
    journal_close(j);
    if (disk_forgets(fate)) live_disk_crash(l, node, fate);
    pthread_mutex_lock(&l->ticket_mutex);
    tickets_orphan(&l->tickets, node, time);
    pthread_mutex_unlock(&l->ticket_mutex);
    log_see(l, &e);
}

static void keep_traceback(struct keeper *k, const struct share *s) {
    size_t size = strnlen(s->traceback, sizeof s->traceback - 1);
    pthread_mutex_lock(&k->traceback_mutex);
    if (size && k->traceback_count < TRACEBACKS_MAX) {
        buffer_append(&k->tracebacks, s->traceback, size);
        buffer_append(&k->tracebacks, "", 1);
        k->traceback_count++;
    }
    pthread_mutex_unlock(&k->traceback_mutex);
}

void keeper_tracebacks(struct live *l, void (*each)(void *context, const char *text), void *context) {
    struct keeper *k = keeper_of(l);
    pthread_mutex_lock(&k->traceback_mutex);
    for (size_t at = 0; at < k->tracebacks.size; at += strlen((char *)k->tracebacks.data + at) + 1)
        each(context, (char *)k->tracebacks.data + at);
    pthread_mutex_unlock(&k->traceback_mutex);
}

/* end: from waitid. Its si_pid is 0 if another part of the program has reaped the process, or SIGCHLD is ignored. */
static void say_why(const struct process *p, const siginfo_t *end, char *out, size_t size) {
    if (p->gone)
        snprintf(out, size, "%s", LIFE_GONE);
    else if (p->share->death)
        snprintf(out, size, "%s", p->share->death_text);
    else if (p->killed || p->share->in_step)
        out[0] = 0;
    else if (!end->si_pid)
        snprintf(out, size,
                 "its process has ended; the reason is unknown, because this program ignores SIGCHLD, or waits for "
                 "every child");
    else if (end->si_code != CLD_EXITED)
        snprintf(out, size, "its process was ended from outside, by signal %d (%s)", end->si_status,
                 strsignal(end->si_status));
    else
        snprintf(out, size, "its process ended by itself, with code %d", end->si_status);
}

static void show_down(struct live *l, uint16_t node, bool crashed, uint8_t fate, const siginfo_t *end) {
    struct process *p = process_of(l, node);
    struct shown *shown = l->nodes[node].shown;
    robust_lock(&shown->mutex);
    struct node_view *v = &shown->view;
    v->up = v->paused = false;
    v->pid = 0;
    v->damage[0] = 0;
    v->status = (struct protocol_status){0};
    if (crashed || !v->why_down[0]) say_why(p, end, v->why_down, sizeof v->why_down);
    if (v->why_down[0] && !p->share->death) log_line(l->log, LOG_WARN, node, "is down: %s", v->why_down);
    shown->counts.crashes += crashed;
    shown->counts.raised += crashed && p->share->death;
    if (crashed && p->share->death == QRT_ESCRIPT) {
        shown->counts.raisers[(node - 1) / 64] |= UINT64_C(1) << (node - 1) % 64;
        if (!*shown->counts.why_raised) memcpy(shown->counts.why_raised, p->share->death_text, ERROR_TEXT_MAX);
    }
    shown->counts.wipes += crashed && fate == QRT_DISK_WIPED;
    shown->lagging = shown->lagging || disk_forgets(fate);
    pthread_mutex_unlock(&shown->mutex);
}

/* Reaps a dead process, and releases the threads that wait for it or write to it. */
static void let_go(struct process *p) {
    pthread_mutex_lock(&p->writing);
    pthread_mutex_lock(&p->mutex);
    waitpid(p->pid, NULL, 0); /* it is dead, so this does not block */
    if (p->life >= 0) close(p->life);
    p->alive = false;
    p->pid = 0;
    p->life = -1;
    for (struct order *o = p->pending; o; o = o->next) settle(p, o, QRT_EDOWN, (struct bytes){0});
    p->pending = NULL;
    pthread_cond_broadcast(&p->changed);
    pthread_mutex_unlock(&p->mutex);
    mailbox_free(&p->mail);
    buffer_free(&p->out);
    pthread_mutex_unlock(&p->writing);
}

/* See actor_settle. */
static void wake_to_settle(struct live *l) {
    for (uint16_t i = 1; i <= live_there(l); i++) order_send(l, i, &(struct order){.kind = ORDER_CLOCK}, false);
    pthread_mutex_lock(&keeper_of(l)->mutex);
    if (keeper_of(l)->has_clients) actor_wake(&l->clients.actor);
    pthread_mutex_unlock(&keeper_of(l)->mutex);
}

static void reap(struct keeper *k, uint16_t node) {
    struct live *l = k->live;
    struct process *p = &k->processes[node];
    siginfo_t end = {0};
    if (waitid(P_PID, (id_t)p->pid, &end, WEXITED | WNOWAIT)) end = (siginfo_t){0};
    shutdown(p->mail.fd, SHUT_RDWR);
    pthread_mutex_lock(&p->mutex);
    bool crashed = atomic_load(&p->share->begun), planned = p->killed || p->share->in_step;
    uint8_t fate = planned && !p->share->death ? p->fate : QRT_DISK_KEPT;
    bool guarded = p->guarded;
    pthread_mutex_unlock(&p->mutex);
    if (guarded && disk_forgets(fate) && !live_may_forget(l, node)) fate = QRT_DISK_UNSYNCED_LOST;
    p->gone = fate == QRT_DISK_GONE;
    l->net.board->of[node].down = true;
    keep_traceback(k, p->share);
    if (crashed) write_crash(l, node, fate);
    if (p->share->death == QRT_ESCRIPT)
        raised_add(l->config.raised, p->share->raised, p->share->death_text, live_number(l, node), live_now(l));
    show_down(l, node, crashed, fate, &end);
    let_go(p);
    wake_to_settle(l);
    live_notify(l);
}

/* ---- IPC messages ---- */

static void on_done(struct process *p, const struct ipc_message *head, struct bytes data) {
    pthread_mutex_lock(&p->mutex);
    if (head->number >= p->overdue) p->overdue = 0;
    for (struct order **at = &p->pending; *at; at = &(*at)->next) {
        struct order *o = *at;
        if (o->number != head->number) continue;
        *at = o->next;
        settle(p, o, (qrt_status)head->status, data);
        break;
    }
    pthread_mutex_unlock(&p->mutex);
}

static void on_answer(struct live *l, const struct ipc_message *head, struct bytes data) {
    struct answer a = {head->ticket, (qrt_status)head->status, head->leader, head->term, head->index, data};
    live_answer(l, &a);
}

/* dead: the process was seen dead before its last IPC messages are read. */
static void hear(struct keeper *k, uint16_t node, bool dead) {
    struct process *p = &k->processes[node];
    struct ipc_message head;
    struct bytes data;
    do {
        while (ipc_next(&p->mail, &head, &data)) {
            if (head.kind == IPC_DONE) on_done(p, &head, data);
            if (head.kind == IPC_ANSWER) on_answer(k->live, &head, data);
            if (head.kind == IPC_NOTICE) live_notify(k->live);
            if (head.kind == IPC_CROWDED) journal_drain(&k->live->nodes[node].actor.journal);
        }
    } while (!p->mail.closed && poll(&(struct pollfd){p->mail.fd, POLLIN, 0}, 1, 0) > 0);
    if (!p->mail.closed && !dead) return;
    process_signal(p, SIGKILL); /* it closed its socket, or sent an invalid message */
    reap(k, node);
}

static void start_wanted(struct keeper *k) {
    pthread_mutex_lock(&k->mutex);
    if (k->wanted) {
        start_process(k, k->wanted, &k->problem);
        k->wanted = 0;
        pthread_cond_broadcast(&k->answered);
    }
    pthread_mutex_unlock(&k->mutex);
}

static void end_all(struct keeper *k) {
    for (uint16_t i = 1; i <= live_node_count(k->live); i++)
        if (k->processes[i].alive) process_signal(&k->processes[i], SIGKILL);
    for (uint16_t i = 1; i <= live_node_count(k->live); i++) {
        struct process *p = &k->processes[i];
        if (p->alive) waitpid(p->pid, NULL, 0);
        if (p->life >= 0) close(p->life);
        if (p->alive && *k->live->config.options.capture) capture_bury(k->live->config.options.capture, i, NULL);
        p->alive = false;
        mailbox_free(&p->mail);
    }
    if (*k->live->folder) place_remove(k->live->folder);
    if (!k->janitor) return;
    kill(k->janitor, SIGKILL);
    waitpid(k->janitor, NULL, 0);
}

/* Accepts and closes connections to nodes that are down. Otherwise the kernel's backlog fills up after a few hundred,
 * and the peers back off: after a restart they would miss the node for as long as it was down. Returns the ms until the
 * next call; -1: no node is down. */
static int turn_away(struct keeper *k) {
    bool due = stopwatch_ns() >= k->turned_away + TURN_AWAY_MS * INT64_C(1000000), down = false;
    for (uint16_t i = 1; i <= live_there(k->live); i++) {
        if (k->processes[i].alive || !k->processes[i].begun) continue;
        down = true;
        for (int fd; due && (fd = accept4(k->processes[i].listener, NULL, NULL, SOCK_CLOEXEC)) >= 0;) close(fd);
    }
    if (due) k->turned_away = stopwatch_ns();
    return down ? TURN_AWAY_MS : -1;
}

/* Sends the orders that found the socket full. Returns what to poll for. */
static short send_rest(struct process *p) {
    pthread_mutex_lock(&p->writing);
    ipc_flush(p->mail.fd, &p->out, false);
    short events = p->out.size ? POLLIN | POLLOUT : POLLIN;
    pthread_mutex_unlock(&p->writing);
    return events;
}

void *keeper_main(void *keeper) {
    struct keeper *k = keeper;
    uint16_t n = live_node_count(k->live), who[FAULT_NODES_MAX + 1];
    struct pollfd waits[2 * FAULT_NODES_MAX + 1]; /* the wake descriptor, then two for each process */
    uint64_t wakes;
    pthread_mutex_lock(&k->mutex);
    start_janitor(k, &k->problem);
    k->wanted = 0;
    pthread_cond_broadcast(&k->answered);
    pthread_mutex_unlock(&k->mutex);
    while (!atomic_load(&k->quit)) {
        nfds_t count = 0;
        waits[0] = (struct pollfd){k->wake, POLLIN, 0};
        for (uint16_t i = 1; i <= n; i++)
            if (k->processes[i].alive) {
                who[count++] = i;
                waits[2 * count - 1] = (struct pollfd){k->processes[i].mail.fd, send_rest(&k->processes[i]), 0};
                waits[2 * count] = (struct pollfd){k->processes[i].life, POLLIN, 0};
            }
        if (poll(waits, 2 * count + 1, turn_away(k)) < 0) continue;
        for (nfds_t i = 0; i < count; i++)
            if (waits[2 * i + 1].revents || waits[2 * i + 2].revents) hear(k, who[i], waits[2 * i + 2].revents);
        if (waits[0].revents && read(k->wake, &wakes, sizeof wakes) > 0) start_wanted(k);
    }
    end_all(k);
    return NULL;
}

void keeper_wake(struct keeper *k) {
    uint64_t one = 1;
    ssize_t n = write(k->wake, &one, sizeof one);
    (void)n;
}
