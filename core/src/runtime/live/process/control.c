/* Controls the nodes' processes from other threads: orders and the wait for their answers, starts and crashes. */
#include "runtime/live/process/owner.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/check.h"
#include "base/interrupt.h"
#include "base/stopwatch.h"

#define WAKE_NS 1000000            /* resend SIGCONT: a pausing process may stop just after it was woken */
#define HEED_NS 10000000           /* between two looks for a reason to give a wait up */
#define LONG_STEP_NS 100000000     /* no wait is given up sooner, and a step that lasts longer is long */
#define ANSWER_NS QRT_SECOND       /* the least patience, if the option timeout is shorter */
#define START_NS (60 * QRT_SECOND) /* the same for a start, which loads code and data */
#define LINKS_NS (10 * QRT_SECOND) /* for the handshakes of a new cluster */

bool order_send(struct live *l, uint16_t node, struct order *o, bool answered) {
    struct process *p = process_of(l, node);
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
    bool alive = p->alive, queues = p->out.size;
    if (alive && answered) {
        head.number = o->number = ++p->numbers;
        o->done = false;
        o->next = p->pending;
        p->pending = o;
    }
    pthread_mutex_unlock(&p->mutex);
    if (alive) ipc_append(&p->out, &head, bytes_of(data.data, data.size));
    if (alive && !queues && ipc_flush(p->mail.fd, &p->out, false) && p->out.size) keeper_wake(keeper_of(l));
    if (alive && answered) p->share->urged = true;
    pthread_mutex_unlock(&p->writing);
    buffer_free(&data);
    if (!alive) o->status = QRT_EDOWN;
    return alive;
}

/* A thread that creates a cluster holds all signals. */
static bool is_interrupted(void) {
    sigset_t pending;
    return interrupt_seen() || (!sigpending(&pending) && sigismember(&pending, SIGINT));
}

/* With the process's mutex. */
static bool gives_up(struct live *l, const struct process *p, const struct order *o, int64_t waited) {
    const unsigned *closers = l->closers;
    int64_t step = __atomic_load_n(&p->share->journal.open, __ATOMIC_RELAXED);
    int64_t patience = o->waited ? START_NS : ANSWER_NS;
    bool in_long_step = step != NEVER && live_now(l) - step > LONG_STEP_NS;
    if (o->brief && in_long_step) return true;
    if (waited < LONG_STEP_NS) return false;
    if (o->kind != ORDER_HALT && patience < l->config.options.timeout) patience = l->config.options.timeout;
    return waited > patience || (o->brief && p->overdue) || l->director.quit ||
           (closers && __atomic_load_n(closers, __ATOMIC_RELAXED)) || is_interrupted();
}

static void abandon(struct process *p, struct order *o) {
    struct order **at = &p->pending;
    while (*at != o) at = &(*at)->next;
    *at = o->next;
    p->overdue = o->number;
    o->status = QRT_ETIMEOUT;
}

/* The one wait for a node. It ends with QRT_ETIMEOUT at Ctrl-C, when the cluster is closed, and after the option
 * timeout. A process that is not paused gets SIGCONT too, in case another program has stopped it. */
static void order_await(struct live *l, uint16_t node, struct order *o) {
    struct process *p = process_of(l, node);
    int64_t begun = stopwatch_ns();
    bool watches = false;
    pthread_mutex_lock(&p->mutex);
    for (int64_t now = begun; !o->done && !gives_up(l, p, o, now - begun); now = stopwatch_ns()) {
        if (p->paused || now - begun > LONG_STEP_NS) process_signal(p, SIGCONT);
        if (!watches && now - begun >= HEED_NS) watches = true, interrupt_watch();
        int64_t next = now + (p->paused ? WAKE_NS : HEED_NS);
        pthread_cond_timedwait(&p->changed, &p->mutex, &(struct timespec){next / QRT_SECOND, next % QRT_SECOND});
    }
    if (!o->done) abandon(p, o);
    pthread_mutex_unlock(&p->mutex);
    if (watches) interrupt_leave();
}

static void ask(struct live *l, uint16_t node, struct order *o) {
    if (order_send(l, node, o, true)) order_await(l, node, o);
}

static void crash(struct live *l, uint16_t node, struct order *o) {
    struct process *p = process_of(l, node);
    bool kills = o->effect < 0;
    pthread_mutex_lock(&p->mutex);
    bool sends = p->alive && !p->paused;
    pthread_mutex_unlock(&p->mutex);
    if (kills && sends) board_await_taken(l->net.board, node, live_there(l), IN_FLIGHT_NS);
    pthread_mutex_lock(&p->mutex);
    p->fate = o->detail;
    p->guarded = o->guarded;
    p->cause = o->time;
    p->killed |= kills && p->alive;
    if (kills && p->alive) process_signal(p, SIGKILL);
    while (kills && p->alive) pthread_cond_wait(&p->changed, &p->mutex);
    pthread_mutex_unlock(&p->mutex);
    if (!kills) ask(l, node, o);
}

/* Sends the fault engine's new calls. False: the process is down. */
static bool send_clock(struct live *l, uint16_t node, struct order *o, bool answered) {
    struct process *p = process_of(l, node);
    pthread_mutex_lock(&l->fault_mutex);
    if (p->told < l->fault_log.size) buffer_append(&o->data, l->fault_log.data + p->told, l->fault_log.size - p->told);
    p->told = l->fault_log.size;
    pthread_mutex_unlock(&l->fault_mutex);
    return order_send(l, node, o, answered);
}

static void set_clock(struct live *l, uint16_t node, struct order *o) {
    if (send_clock(l, node, o, true))
        order_await(l, node, o);
    else
        live_fault_clock(l, node, &process_of(l, node)->share->clock, live_now(l));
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

/* Tells a new process its clock and the faults, and then to start. */
static void send_start(struct live *l, uint16_t node, struct order *start) {
    send_clock(l, node, &(struct order){.kind = ORDER_CLOCK, .time = start->time}, false);
    start->waited = order_send(l, node, start, true);
}

static void say_ended(struct live *l, uint16_t node, struct error *e) {
    const struct share *s = process_share(l, node);
    if (s->death)
        error_set(e, s->death, "node %u cannot start: %s", node, s->death_text);
    else if (s->plugged_in)
        error_set(e, QRT_EIO, "the process of node %u ended while it started", node);
    else if (l->config.launch)
        error_set(e, QRT_EIO, "the interpreter %s of node %u ended before the node started", l->config.launch->argv[0],
                  node);
    else
        error_set(e, QRT_EIO, "the process of node %u ended at once; does %s have this version?", node,
                  keeper_of(l)->program);
}

static qrt_status await_start(struct live *l, uint16_t node, struct order *o, struct error *e) {
    struct shown *shown = l->nodes[node].shown;
    if (o->waited) order_await(l, node, o);
    if (o->status == QRT_ETIMEOUT) return error_unanswered(e, node);
    if (o->status == QRT_EDOWN)
        say_ended(l, node, e);
    else if (o->status && !e->status)
        error_set(e, o->status, "%s", buffer_text(&o->data));
    buffer_free(&o->data);
    if (!o->status) return QRT_OK;
    robust_lock(&shown->mutex);
    snprintf(shown->view.why_down, sizeof shown->view.why_down, "%s", e->text);
    pthread_mutex_unlock(&shown->mutex);
    return e->status;
}

static void restart(struct live *l, uint16_t node, struct order *o) {
    struct error e = {0};
    struct order start = {.kind = ORDER_START, .time = o->time, .brief = o->brief};
    ask(l, node, o); /* cancels an armed crash */
    if (o->status != QRT_EDOWN || process_of(l, node)->gone) return;
    start.status = want_process(keeper_of(l), node, &e);
    if (!start.status) send_start(l, node, &start);
    o->status = await_start(l, node, &start, &e);
}

static void pause_or_resume(struct live *l, uint16_t node, struct order *o) {
    struct process *p = process_of(l, node);
    ask(l, node, o);
    pthread_mutex_lock(&p->mutex);
    if (o->status != QRT_EDOWN) p->paused = o->kind == ORDER_PAUSE;
    pthread_mutex_unlock(&p->mutex);
}

static void propose(struct live *l, uint16_t node, struct order *o) {
    struct answer a = {.ticket = o->ticket, .status = QRT_ENOTLEADER};
    if (!order_send(l, node, o, false)) live_answer(l, &a); /* it died meanwhile: certainly not proposed */
    order_free(o);
}

void process_order(struct live *l, uint16_t node, struct order *o) {
    switch ((enum order_kind)o->kind) {
    case ORDER_CRASH: crash(l, node, o); break;
    case ORDER_START:
    case ORDER_RESTART: restart(l, node, o); break;
    case ORDER_PAUSE:
    case ORDER_RESUME: pause_or_resume(l, node, o); break;
    case ORDER_CLOCK: set_clock(l, node, o); break;
    case ORDER_CHANGE:
    case ORDER_HOLDS:
    case ORDER_HALT:
    case ORDER_INSPECT: ask(l, node, o); break;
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

/* A handshake would count against a protocol's bound on delays, so the nodes start once their links stand. */
static void await_links(struct live *l) {
    int64_t until = live_now(l) + LINKS_NS;
    for (uint16_t i = 0; i <= live_there(l); i++)
        while (l->net.board->of[i].handshakes < live_there(l) && !l->net.board->of[i].down && live_now(l) < until &&
               !is_interrupted())
            os_sleep(WAKE_NS / 2);
}

qrt_status processes_begin(struct live *l, struct error *e) {
    uint16_t n = live_there(l);
    qrt_status status = QRT_OK;
    for (uint16_t i = 1; i <= n && !status; i++) status = want_process(keeper_of(l), i, e); /* in parallel */
    for (uint16_t i = 1; i <= n && !status; i++) {
        struct order ready = {.kind = ORDER_CLOCK};
        ready.waited = order_send(l, i, &ready, true);
        status = await_start(l, i, &ready, e);
    }
    if (status) return status;
    await_links(l);
    struct order *starts = mem_zero((size_t)n + 1, sizeof *starts);
    for (uint16_t i = 1; i <= n; i++) {
        starts[i].kind = ORDER_START;
        send_start(l, i, &starts[i]);
    }
    for (uint16_t i = 1; i <= n; i++) {
        struct error own = {0};
        starts[i].brief = status;
        if (await_start(l, i, &starts[i], &own) && !status) status = (*e = own).status;
    }
    free(starts);
    return status;
}
