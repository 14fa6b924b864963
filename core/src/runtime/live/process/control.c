/* Controls the nodes' processes from other threads: orders, each of which waits for its answer, and starts and
 * crashes. */
#include "runtime/live/process/owner.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/check.h"
#include "base/stopwatch.h"

#define WAKE_NS 1000000               /* resend SIGCONT: a pausing process may stop just after it was woken */
#define UNSTOP_NS INT64_C(1000000000) /* resend SIGCONT while awaiting a reply, in case another program stopped it */

/* Sends the order with its data, and registers it for its answer. False: the process is down. */
static bool order_send(struct process *p, struct order *o, bool answered) {
    struct ipc_message head = {.kind = o->kind,
                               .detail = o->detail,
                               .guarded = o->guarded,
                               .effect = o->effect,
                               .time = o->time,
                               .ticket = o->ticket};
    struct buffer data = o->data; /* the answer's data replaces it */
    o->data = (struct buffer){0};
    pthread_mutex_lock(&p->writing);
    pthread_mutex_lock(&p->mutex);
    bool alive = p->alive;
    pid_t pid = p->pid;
    if (alive && answered) {
        head.number = o->number = ++p->numbers;
        o->done = false;
        o->next = p->pending;
        p->pending = o;
    }
    pthread_mutex_unlock(&p->mutex);
    if (alive) ipc_send(p->mail.fd, &head, bytes_of(data.data, data.size), pid);
    pthread_mutex_unlock(&p->writing);
    buffer_free(&data);
    if (!alive) o->status = QRT_EDOWN;
    return alive;
}

static void order_await(struct process *p, struct order *o) {
    pthread_mutex_lock(&p->mutex);
    while (!o->done) {
        if (p->paused) process_signal(p, SIGCONT);
        int64_t next = stopwatch_ns() + (p->paused ? WAKE_NS : UNSTOP_NS);
        struct timespec at = {next / 1000000000, next % 1000000000};
        if (pthread_cond_timedwait(&p->changed, &p->mutex, &at) && !o->done && p->alive) process_signal(p, SIGCONT);
    }
    pthread_mutex_unlock(&p->mutex);
}

static void ask(struct process *p, struct order *o) {
    if (order_send(p, o, true)) order_await(p, o);
}

static void kill_process(struct process *p, const struct order *o) {
    pthread_mutex_lock(&p->mutex);
    if (p->alive) {
        p->fate = o->detail;
        p->guarded = o->guarded;
        p->cause = o->time;
        p->killed = true;
        process_signal(p, SIGKILL);
    }
    while (p->alive) pthread_cond_wait(&p->changed, &p->mutex);
    pthread_mutex_unlock(&p->mutex);
}

static void crash(struct process *p, struct order *o) {
    if (o->effect < 0) {
        kill_process(p, o);
        return;
    }
    pthread_mutex_lock(&p->mutex);
    p->fate = o->detail;
    p->guarded = o->guarded;
    p->cause = o->time;
    pthread_mutex_unlock(&p->mutex);
    ask(p, o);
}

/* Sends the fault engine's new calls. */
static void set_clock(struct live *l, uint16_t node, struct order *o) {
    struct process *p = process_of(l, node);
    pthread_mutex_lock(&l->fault_mutex);
    if (p->told < l->fault_log.size) buffer_append(&o->data, l->fault_log.data + p->told, l->fault_log.size - p->told);
    p->told = l->fault_log.size;
    pthread_mutex_unlock(&l->fault_mutex);
    bool alive = order_send(p, o, true);
    if (alive)
        order_await(p, o);
    else
        live_fault_clock(l, node, &p->share->clock, live_now(l));
    buffer_free(&o->data);
}

static qrt_status want_process(struct keeper *k, uint16_t node, struct error *e) {
    pthread_mutex_lock(&k->asking);
    pthread_mutex_lock(&k->mutex);
    k->problem = (struct error){0};
    k->wanted = node;
    keeper_wake(k);
    while (k->wanted) pthread_cond_wait(&k->answered, &k->mutex);
    *e = k->problem;
    pthread_mutex_unlock(&k->mutex);
    pthread_mutex_unlock(&k->asking);
    return e->status;
}

/* Sends a newly started process its clock and the faults. It then waits for ORDER_START. */
static qrt_status introduce(struct live *l, uint16_t node, int64_t time, struct error *e) {
    struct order clock = {.kind = ORDER_CLOCK, .time = time};
    const struct share *s = process_share(l, node);
    set_clock(l, node, &clock);
    if (!clock.status) return QRT_OK;
    if (s->death) return error_set(e, s->death, "node %u cannot start: %s", node, s->death_text);
    if (l->config.launch)
        return error_set(e, QRT_EIO, "the interpreter %s of node %u ended before the node started",
                         l->config.launch->argv[0], node);
    return error_set(e, QRT_EIO, "the process of node %u ended at once; does %s have this version?", node,
                     keeper_of(l)->program);
}

static qrt_status process_new(struct live *l, uint16_t node, int64_t time, struct error *e) {
    qrt_status status = want_process(keeper_of(l), node, e);
    return status ? status : introduce(l, node, time, e);
}

static qrt_status start_result(struct live *l, uint16_t node, struct order *o, struct error *e) {
    struct shown *shown = l->nodes[node].shown;
    qrt_status status = o->status;
    const struct share *s = process_share(l, node);
    if (status == QRT_EDOWN && s->death)
        error_set(e, s->death, "node %u cannot start: %s", node, s->death_text);
    else if (status == QRT_EDOWN)
        error_set(e, QRT_EIO, "the process of node %u ended while it started", node);
    else if (status)
        error_set(e, status, "%s", buffer_text(&o->data));
    buffer_free(&o->data);
    if (!status) return QRT_OK;
    robust_lock(&shown->mutex);
    snprintf(shown->view.why_down, sizeof shown->view.why_down, "%s", e->text);
    pthread_mutex_unlock(&shown->mutex);
    return e->status;
}

static void restart(struct live *l, uint16_t node, struct order *o) {
    struct process *p = process_of(l, node);
    struct error e = {0};
    struct order start = {.kind = ORDER_START, .time = o->time};
    ask(p, o); /* cancels an armed crash */
    if (o->status != QRT_EDOWN || p->gone) return;
    o->status = process_new(l, node, o->time, &e);
    if (o->status) {
        start.status = o->status;
        buffer_append(&start.data, e.text, strlen(e.text));
    } else {
        ask(p, &start);
    }
    start_result(l, node, &start, &e);
}

static void pause_or_resume(struct process *p, struct order *o) {
    ask(p, o);
    pthread_mutex_lock(&p->mutex);
    if (!o->status) p->paused = o->kind == ORDER_PAUSE;
    pthread_mutex_unlock(&p->mutex);
}

static void propose(struct live *l, uint16_t node, struct order *o) {
    struct answer a = {.ticket = o->ticket, .status = QRT_ENOTLEADER};
    if (!order_send(process_of(l, node), o, false)) live_answer(l, &a); /* it died meanwhile: certainly not proposed */
    order_free(o);
}

void process_order(struct live *l, uint16_t node, struct order *o) {
    struct process *p = process_of(l, node);
    switch ((enum order_kind)o->kind) {
    case ORDER_CRASH: crash(p, o); break;
    case ORDER_START:
    case ORDER_RESTART: restart(l, node, o); break;
    case ORDER_PAUSE:
    case ORDER_RESUME: pause_or_resume(p, o); break;
    case ORDER_CLOCK: set_clock(l, node, o); break;
    case ORDER_CHANGE:
    case ORDER_HOLDS:
    case ORDER_INSPECT: ask(p, o); break;
    case ORDER_PROPOSE:
    case ORDER_LOAD: propose(l, node, o); break;
    case ORDER_QUIT:
    case ORDER_CLIENT:
    case ORDER_SUBMIT:
    case ORDER_STOP:
    case ORDER_WITHDRAW:
    case ORDER_CALL: CHECK(false && "an order for a node's process");
    }
}

qrt_status processes_begin(struct live *l, struct error *e) {
    uint16_t n = live_there(l);
    struct order *starts = mem_zero((size_t)n + 1, sizeof *starts);
    qrt_status status = QRT_OK;
    for (uint16_t i = 1; i <= n && !status; i++) status = want_process(keeper_of(l), i, e); /* in parallel */
    for (uint16_t i = 1; i <= n && !status; i++) status = introduce(l, i, 0, e);
    for (uint16_t i = 1; i <= n && !status; i++) {
        starts[i].kind = ORDER_START;
        starts[i].waited = order_send(process_of(l, i), &starts[i], true);
    }
    for (uint16_t i = 1; i <= n; i++) {
        struct error own = {0};
        if (starts[i].waited) order_await(process_of(l, i), &starts[i]);
        if (starts[i].kind && start_result(l, i, &starts[i], &own) && !status) {
            *e = own;
            status = own.status;
        }
    }
    free(starts);
    return status;
}
