/* How a thread sleeps, and what wakes it.
 *
 *   messages --> inbox --------+
 *   sockets_wake --> waker ----+--> zmq_msg_recv, which ends with the first message
 *   timers and alarms ---------> its timeout
 *
 * Sleeping in the inbox's receive takes one system call. Sleeping on the inbox's descriptor takes three: one to sleep,
 * one to find the message, and one to find that no other follows. To wake a sleeper for another reason, a thread sends
 * an empty message through the waker, a socket connected to the inbox.
 *
 * ZeroMQ's timeouts are in milliseconds. So a thread waits on descriptors instead if its deadline is sooner than
 * SOON_MS, or if its inbox has no waker (nodes by hand and their clients, which listen on several sockets). The inbox's
 * descriptor signals only messages that arrived after the inbox was found empty.
 *
 * Under a hypervisor, waking a thread on an idle processor costs the waker 12 microseconds and the sleeper 30 or more.
 * With one proposal outstanding, that was a third of a commit. So a thread spins for SPIN_NS before it sleeps, which
 * costs at most twice as much as sleeping at once (Karlin, Manasse, McGeoch and Owicki, "Competitive randomized
 * algorithms for nonuniform problems", 1990). It spins only if recent inputs came closer together than that, and if no
 * other thread of the cluster has recently run on its processor, because the awaited thread may need that processor.
 * A node that is a process cannot know where the others run, and follows polling.h instead.
 *
 * Invariant: the sleeper sets `asleep` before it last reads `pending`, and the waker sets `pending` before it reads
 * `asleep`. So at least one sees the other's write. */
#include "runtime/live/net/polling.h"
#include "runtime/live/net/socket.h"

enum {
    SOON_MS = 2,
    PATIENCE_BITS = 20, /* a quarter of an hour */
    SPIN_NS = 50000,
    PACE_MAX_NS = 1000000, /* longer times between two sleeps are capped at this */
    LATELY_NS = 1000000,
    FEW = 2,        /* a burst with at most this many messages is small */
    FEW_ENOUGH = 4, /* after this many small bursts in a row, a burst takes only one message */
    FEW_LOOK = 64,  /* but about one burst in this many still checks for more */
};

qrt_status waker_open(struct sockets *s, const char *inbox, struct error *e) {
    int none = 0;
    s->waker = zmq_socket(s->net->context, s->net->apart ? ZMQ_DEALER : ZMQ_PUSH);
    zmq_msg_init(&s->early);
    if (s->waker && !zmq_setsockopt(s->waker, ZMQ_LINGER, &none, sizeof none) && !zmq_connect(s->waker, inbox))
        return QRT_OK;
    return error_set(e, QRT_EIO, "actor %u gets no socket for its orders: %s", s->id, zmq_strerror(zmq_errno()));
}

void waker_close(struct sockets *s) {
    if (!s->waker) return;
    zmq_close(s->waker);
    zmq_msg_close(&s->early);
    s->waker = NULL;
    s->came_early = false;
}

void sockets_wake(struct sockets *s) {
    atomic_store(&s->pending, true);
    if (s->waker && atomic_load(&s->asleep)) { /* if the waker is full, a wake-up is already queued */
        part_send(s->waker, "", 0, 0);
        return;
    }
    if (s->own_wake) os_wakeup_set(&s->wake);
}

bool sockets_woken(struct sockets *s, zmq_msg_t *m) {
    return s->waker && zmq_msg_size(m) == 0 && zmq_msg_get(m, ZMQ_SRCFD) < 0; /* from within this process */
}

bool sockets_next(struct sockets *s, zmq_msg_t *m) {
    if (s->came_early) {
        s->came_early = false;
        return zmq_msg_move(m, &s->early) == 0;
    }
    s->drained = !message_take(m, s->inbox);
    return !s->drained;
}

/* If bursts have been small, takes only one message. Checking for another costs a system call, and a message that is
 * waiting ends the next sleep at once anyway. */
size_t sockets_burst_limit(struct sockets *s) {
    if (!s->came_early || s->few < FEW_ENOUGH) return LIVE_BURST;
    if (s->few < FEW_LOOK) return 1;
    s->few = FEW_ENOUGH - 1;
    return LIVE_BURST;
}

void sockets_burst_was(struct sockets *s, size_t count) {
    if (count) s->few = count <= FEW ? s->few + 1 : 0;
}

/* Sets the receive timeout to the largest power of two not above `ms` (at least SOON_MS), so that the option seldom
 * changes. */
static void set_patience(struct sockets *s, int64_t ms) {
    int patience = 1 << (ms >> PATIENCE_BITS ? PATIENCE_BITS : 63 - __builtin_clzll((unsigned long long)ms));
    if (patience == s->patience) return;
    s->patience = patience;
    zmq_setsockopt(s->inbox, ZMQ_RCVTIMEO, &patience, sizeof patience);
}

void sockets_note_pace(struct sockets *s, int64_t now, int cpu) {
    struct pace *p = &s->pace;
    int64_t period = now - atomic_load_explicit(&p->active, memory_order_relaxed);
    p->mean += ((period < PACE_MAX_NS ? period : PACE_MAX_NS) - p->mean) / 8;
    atomic_store_explicit(&p->active, now, memory_order_relaxed);
    if (cpu == p->cpu) return;
    p->cpu = cpu;
    atomic_store_explicit(&s->net->cpus[s->id], cpu, memory_order_relaxed);
}

/* Whether no other thread has recently run on this processor. A thread's `active` is read only if it was last seen on
 * this processor, because each read slows its next write. */
static bool is_alone(const struct sockets *s, int64_t now) {
    const struct net *n = s->net;
    for (uint16_t i = 0; i <= n->nodes; i++) {
        if (i == s->id || atomic_load_explicit(&n->cpus[i], memory_order_relaxed) != s->pace.cpu) continue;
        if (now - atomic_load_explicit(&n->all[i]->pace.active, memory_order_relaxed) < LATELY_NS) return false;
    }
    return true;
}

bool sockets_may_spin(const struct sockets *s, int64_t now) {
    return !s->net->apart && s->pace.mean <= SPIN_NS && is_alone(s, now);
}

/* Does not block. True: something has arrived, so there is no need to sleep. */
static bool poll_inbox(struct sockets *s) {
    if (atomic_load(&s->pending)) return true;
    s->came_early = message_take(&s->early, s->inbox);
    if (s->came_early) s->drained = false; /* as after a sleep */
    return s->came_early;
}

static bool spin(struct sockets *s, int64_t now) {
    if (!sockets_may_spin(s, now)) return false;
    for (int64_t until = now + SPIN_NS; now < until; now = net_now(s->net))
        if (poll_inbox(s)) return true;
    return false;
}

static void sleep_in_inbox(struct sockets *s, int64_t ms) {
    set_patience(s, ms);
    atomic_store(&s->asleep, true);
    if (!atomic_load(&s->pending)) s->came_early = zmq_msg_recv(&s->early, s->inbox, 0) >= 0;
    atomic_store(&s->asleep, false);
    s->drained = false; /* the descriptor no longer signals messages queued after that one */
}

/* These two return false if they have timed out. */
static bool sleep_by_descriptors(struct sockets *s, bool inputs, int64_t until) {
    if (s->waker && inputs && !s->drained && (s->came_early = sockets_next(s, &s->early))) return true;
    if (atomic_load(&s->pending)) return true;
    int64_t left = until == NEVER || until == 0 ? 0 : until - net_now(s->net);
    if (left < 0) left = 0;
    os_socket inbox = inputs || s->net->answers ? s->signal : OS_NO_SOCKET;
    enum os_polled ready = os_poll(s->wake.reader, inbox, until == NEVER ? -1 : left);
    if (ready == OS_POLL_FIRST && s->own_wake) os_wakeup_clear(&s->wake);
    if (ready == OS_POLL_FIRST && !s->own_wake) atomic_store(&s->pending, true);
    return ready != OS_POLL_TIMEOUT;
}

/* For a client, which receives the nodes' answers on its outgoing sockets. */
static bool sleep_by_all(struct sockets *s, int64_t until) {
    zmq_pollitem_t items[FAULT_NODES_MAX + 1];
    int count = 0;
    items[count++] = (zmq_pollitem_t){NULL, s->wake.reader, ZMQ_POLLIN, 0};
    for (uint16_t i = 1; i <= s->net->nodes; i++)
        if (s->out[i]) items[count++] = (zmq_pollitem_t){s->out[i], OS_NO_SOCKET, ZMQ_POLLIN, 0};
    int64_t left = until ? until - net_now(s->net) : 0;
    int ready = zmq_poll(items, count, left <= 0 ? 0 : os_poll_ms(left));
    if (items[0].revents & ZMQ_POLLIN) os_wakeup_clear(&s->wake);
    return ready != 0;
}

struct sleep {
    struct sockets *sockets;
    bool inputs;
    int64_t now, until;
};

static bool sleep_or_poll(void *sleep, bool block) {
    const struct sleep *z = sleep;
    struct sockets *s = z->sockets;
    int64_t ms = z->until == NEVER ? INT64_MAX : z->until == 0 ? 0 : (z->until - z->now) / 1000000;
    if (s->net->hears) return sleep_by_all(s, block ? z->until : 0);
    if (!s->waker || !z->inputs || ms < SOON_MS) return sleep_by_descriptors(s, z->inputs, block ? z->until : 0);
    if (!block) return poll_inbox(s);
    if (!spin(s, z->now)) sleep_in_inbox(s, ms);
    return true;
}

void sockets_sleep(struct sockets *s, bool inputs, int64_t until) {
    if ((s->came_early && inputs) || atomic_load(&s->pending)) return;
    if (!until && s->own_wake && !s->waker) return; /* the caller looks at its sockets next */
    struct sleep sleep = {s, inputs, net_now(s->net), until};
    if (!s->net->apart) sockets_note_pace(s, sleep.now, os_current_cpu());
    if (s->net->apart && until > sleep.now + POLLING_NS)
        polling_wait(POLLING_NS, sleep_or_poll, &sleep);
    else
        sleep_or_poll(&sleep, true);
}
