/* How a thread sleeps, and what wakes it.
 *
 *   messages --> inbox --------+
 *   sockets_wake --> waker ----+--> zmq_msg_recv, which ends with the first message
 *   what is due by itself -----> its timeout
 *
 * To sleep in the inbox itself takes a system call where the inbox's descriptor takes three: one to sleep, and one each to
 * find that a message is there and that no other is. Who wants a sleeper for something else sends him a message by the
 * waker, a socket whose other end is the inbox: what arrives there is empty.
 *
 * ZeroMQ's timeouts are milliseconds. What is due sooner than SOON_MS, and threads whose inbox has no waker (nodes by hand and
 * their clients, which listen to more than one socket) wait for descriptors. The inbox's tells only of what has come since
 * the inbox was found empty.
 *
 * To wake a thread whose processor has nothing else to do costs the waker 12 microseconds where there is a hypervisor, and the
 * sleeper 30 and more; with one proposal outstanding that was a third of a commit. So a thread looks on for SPIN_NS before it
 * sleeps, which is no more than twice what sleeping at once would cost (Karlin, Manasse, McGeoch and Owicki, "Competitive
 * randomized algorithms for nonuniform problems", 1990). It does so only where the last inputs came closer together than that,
 * and where no other thread of the cluster has lately been on its processor: one that is being waited for may need it.
 *
 * Invariant: `asleep` is set before the sleeper looks at `pending` a last time, and `pending` before its waker looks at
 * `asleep`, so one of them sees the other. */
#include <poll.h>
#include <sched.h>
#include <unistd.h>

#include "runtime/live/net/socket.h"

enum {
    SOON_MS = 2,
    PATIENCE_BITS = 20, /* a quarter of an hour */
    SPIN_NS = 50000,
    PACE_MAX_NS = 1000000, /* a longer time between two sleeps counts as that */
    LATELY_NS = 1000000,
    FEW = 2,        /* messages in a burst, */
    FEW_ENOUGH = 4, /* so many times in a row: then none is looked for behind the first, */
    FEW_LOOK = 64,  /* but for one burst in so many */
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
    uint64_t one = 1;
    atomic_store(&s->pending, true);
    if (s->waker && atomic_load(&s->asleep)) { /* full: it has been woken before */
        part_send(s->waker, "", 0, 0);
        return;
    }
    if (!s->own_wake) return;
    ssize_t n = write(s->wake, &one, sizeof one); /* it fails only when it is readable already */
    (void)n;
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

/* Where few messages come at a time, none is looked for behind the first: the look is a system call, and one that is there
 * nevertheless ends the next sleep before it begins. */
size_t sockets_burst_limit(struct sockets *s) {
    if (!s->came_early || s->few < FEW_ENOUGH) return LIVE_BURST;
    if (s->few < FEW_LOOK) return 1;
    s->few = FEW_ENOUGH - 1;
    return LIVE_BURST;
}

void sockets_burst_was(struct sockets *s, size_t count) {
    if (count) s->few = count <= FEW ? s->few + 1 : 0;
}

/* The largest power of two that is not over `ms`, which is at least SOON_MS: so the option changes seldom. */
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

/* Has no other thread lately been where this one is? Theirs are looked at only where they may have been: each look slows their
 * next write. */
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

/* True: something has come, and there is no need to sleep. */
static bool spin(struct sockets *s, int64_t now) {
    if (!sockets_may_spin(s, now)) return false;
    for (int64_t until = now + SPIN_NS; now < until; now = net_now(s->net)) {
        if (atomic_load(&s->pending)) return true;
        s->came_early = message_take(&s->early, s->inbox);
        if (!s->came_early) continue;
        s->drained = false; /* as behind a sleep */
        return true;
    }
    return false;
}

static void sleep_in_inbox(struct sockets *s, int64_t ms) {
    set_patience(s, ms);
    atomic_store(&s->asleep, true);
    if (!atomic_load(&s->pending)) s->came_early = zmq_msg_recv(&s->early, s->inbox, 0) >= 0;
    atomic_store(&s->asleep, false);
    s->drained = false; /* what may be behind that message no descriptor tells any more */
}

static void sleep_by_descriptors(struct sockets *s, bool inputs, int64_t until) {
    struct pollfd items[] = {{s->wake, POLLIN, 0}, {s->signal, POLLIN, 0}};
    uint64_t wakes;
    if (s->waker && inputs && !s->drained && (s->came_early = sockets_next(s, &s->early))) return;
    if (atomic_load(&s->pending)) return;
    int64_t left = until == NEVER || until == 0 ? 0 : until - net_now(s->net);
    struct timespec wait = {left > 0 ? left / 1000000000 : 0, left > 0 ? left % 1000000000 : 0};
    ppoll(items, inputs || s->net->answers ? 2 : 1, until == NEVER ? NULL : &wait, NULL);
    if (!items[0].revents) return;
    if (!s->own_wake) {
        atomic_store(&s->pending, true);
        return;
    }
    ssize_t n = read(s->wake, &wakes, sizeof wakes);
    (void)n;
}

/* Of a client, whose nodes answer by the sockets that he asks by. */
static void sleep_by_all(struct sockets *s, int64_t until) {
    zmq_pollitem_t items[FAULT_NODES_MAX + 1] = {{NULL, s->wake, ZMQ_POLLIN, 0}};
    uint64_t wakes;
    for (uint16_t i = 1; i <= s->net->nodes; i++) items[i] = (zmq_pollitem_t){s->out[i], -1, ZMQ_POLLIN, 0};
    int64_t left = until - net_now(s->net);
    zmq_poll(items, s->net->nodes + 1, left <= 0 ? 0 : (long)(left / 1000000 + 1));
    if (!(items[0].revents & ZMQ_POLLIN)) return;
    ssize_t n = read(s->wake, &wakes, sizeof wakes);
    (void)n;
}

void sockets_sleep(struct sockets *s, bool inputs, int64_t until) {
    if ((s->came_early && inputs) || atomic_load(&s->pending)) return;
    int64_t now = net_now(s->net), ms = until == NEVER ? INT64_MAX : until == 0 ? 0 : (until - now) / 1000000;
    if (!s->net->apart) sockets_note_pace(s, now, sched_getcpu());
    if (s->net->hears)
        sleep_by_all(s, until);
    else if (!s->waker || !inputs || ms < SOON_MS)
        sleep_by_descriptors(s, inputs, until);
    else if (!spin(s, now))
        sleep_in_inbox(s, ms);
}
