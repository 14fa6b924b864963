/* The director's thread carries out a fault plan on schedule. It gives orders to the nodes' threads and waits for each
 * to complete, unless that node is in a long step. */
#include "runtime/director.h"

#include <limits.h>

#include "base/check.h"
#include "fault/verbs.h"
#include "runtime/live/hosting.h"

static uint8_t order_kind_of(uint8_t verb) {
    if (verb == FAULT_CHECKPOINT) return ORDER_CHANGE;
    if (verb == FAULT_CRASH) return ORDER_CRASH;
    if (verb == FAULT_RESTART) return ORDER_RESTART;
    CHECK(verb == FAULT_PAUSE ||
          verb == FAULT_RESUME); /* the engine itself applies the verbs for links, clocks and disks */
    return verb == FAULT_PAUSE ? ORDER_PAUSE : ORDER_RESUME;
}

struct moment { /* the fault's event, which must precede the nodes' events */
    struct live *live;
    int64_t time;
};

static enum node_state state_of(struct shown *shown) {
    robust_lock(&shown->mutex);
    enum node_state state = !shown->view.up ? NODE_DOWN : shown->view.paused ? NODE_PAUSED : NODE_RUNS;
    os_unlock(&shown->mutex);
    return state;
}

static bool would_change(enum node_state state, uint8_t verb) {
    if (verb == FAULT_RESTART) return state == NODE_DOWN;
    if (verb == FAULT_RESUME) return state == NODE_PAUSED;
    return verb == FAULT_PAUSE ? state == NODE_RUNS : state != NODE_DOWN;
}

static void release_node(struct live *l, uint16_t node) {
    l->hosting->order(l, node, &(struct order){.kind = ORDER_HALT, .brief = true});
}

void director_release(struct live *l) {
    for (uint16_t i = 1; i <= live_there(l); i++) release_node(l, i);
}

static void hit(void *moment, const struct fault_action *a, uint16_t node) {
    struct moment *m = moment;
    struct order o = {.kind = order_kind_of(a->directive.verb),
                      .detail = a->directive.disk,
                      .guarded = a->directive.guarded,
                      .effect = a->directive.effect,
                      .time = m->time,
                      .brief = !m->live->director.refusal};
    enum node_state was = state_of(m->live->nodes[node].shown);
    bool changes = live_fault_hit(m->live, a, node, was, m->time) || would_change(was, a->directive.verb);
    if (o.kind == ORDER_CHANGE) {
        o.detail = 0;
        buffer_append(&o.data, &(struct wish){.what = CHANGE_CHECKPOINT}, sizeof(struct wish));
    }
    if (m->live->config.awaits_plan) release_node(m->live, node); /* what it has sent comes before this fault */
    m->live->hosting->order(m->live, node, &o);
    if (o.status == QRT_ETIMEOUT && !o.brief) error_unanswered(m->live->director.refusal, node);
    bool refused = o.kind == ORDER_CHANGE && o.status && o.status != QRT_ETIMEOUT;
    live_fault_note(m->live, &a->directive, refused ? MISS_REFUSED : changes ? MISS_NONE : MISS_UNCHANGED);
    buffer_free(&o.data);
}

struct asked {
    const struct moment *moment;
    uint16_t leader;
};

static qrt_status ask(void *asked, const struct wish *w, struct error *e) {
    const struct asked *a = asked;
    struct order o = {.kind = ORDER_CHANGE, .time = a->moment->time};
    buffer_append(&o.data, w, sizeof *w);
    a->moment->live->hosting->order(a->moment->live, a->leader, &o);
    if (o.status == QRT_ETIMEOUT)
        error_unanswered(e, a->leader);
    else if (o.status)
        error_set(e, o.status, "%s", buffer_text(&o.data));
    buffer_free(&o.data);
    return o.status;
}

/* An added node that cannot start is still a member, and counts as down. */
static void say_unstarted(struct live *l, uint16_t node, struct error *e) {
    struct shown *shown = l->nodes[node].shown;
    robust_lock(&shown->mutex);
    if (!shown->view.up)
        error_set(e, QRT_EDOWN, "n%u was added but could not start: %s; restart it when the reason is fixed", node,
                  shown->view.why_down);
    os_unlock(&shown->mutex);
}

static void add(struct asked *a, struct error *e) {
    struct live *l = a->moment->live;
    struct places places = {l->config.founders, live_there(l), live_node_count(l), l->config.shards.count != 0};
    uint16_t node = director_add(&places, ask, a, e);
    if (!node) return;
    live_fault_grow(l, node);
    struct order start = {.kind = ORDER_START, .time = a->moment->time};
    struct order more = {.kind = ORDER_CALL, .call = clients_hear_more};
    l->hosting->order(l, node, &start);
    say_unstarted(l, node, e);
    order_wait(&l->clients.actor, &more);
}

static void change(void *moment, const struct directive *d, uint16_t leader, const struct wish *w) {
    struct asked a = {moment, leader};
    struct live *l = a.moment->live;
    struct error e = {0};
    if (w->what == CHANGE_ADD)
        add(&a, &e);
    else
        ask(&a, w, &e);
    if (e.status && l->director.refusal) *l->director.refusal = e;
    live_fault_note(l, d, e.status ? MISS_REFUSED : MISS_NONE);
}

static void client(void *moment, const struct directive *d, const struct client_job *job) {
    struct moment *m = moment;
    struct order o = {.kind = ORDER_CLIENT, .job = job};
    order_wait(&m->live->clients.actor, &o);
    live_fault_note(m->live, d, MISS_NONE);
}

static const struct director_means means = {hit, change, NULL, client};

int64_t director_tell(struct live *l, const qrt_event *e) {
    struct journal *j = &l->director.journal;
    qrt_event now = *e;
    now.time = journal_open(j, l, 0);
    struct trace_sink sink = journal_sink(j);
    sink.event(sink.context, &now, 0);
    journal_close(j);
    return now.time;
}

static int64_t record(struct live *l, const struct fault_action *a) {
    qrt_event e = director_event(a, 0);
    atomic_store(&l->clients.faulted, true);
    l->director.counts.faults++;
    l->director.counts.injected += directive_injects(&a->directive);
    return director_tell(l, &e);
}

static void refresh(struct live *l, int64_t time) {
    os_lock(&l->fault_mutex);
    atomic_store_explicit(&l->calm, faults_calm(l->faults), memory_order_release);
    bool eased = l->director.easings != faults_easings(l->faults);
    l->director.easings = faults_easings(l->faults);
    os_unlock(&l->fault_mutex);
    for (uint16_t i = 1; i <= live_there(l); i++)
        l->hosting->order(l, i, &(struct order){.kind = ORDER_CLOCK, .time = time, .brief = true});
    if (eased && l->clients.actor.running)
        order_wait(&l->clients.actor, &(struct order){.kind = ORDER_CALL, .call = actor_hasten});
}

void director_do(struct live *l, const struct directive *d, int64_t time) {
    struct live_targets targets;
    struct moment m = {l, time};
    live_look_for_targets(l, &targets);
    director_act(&(struct fault_action){.directive = *d}, &targets.view, &means, &m);
    refresh(l, time);
}

/* Actions later than LATE_NS are reported. Crashes and pauses later than LEFT_OUT_NS are skipped, as they would only
 * pile up. */
#define LATE_NS INT64_C(100000000)
#define LEFT_OUT_NS INT64_C(1000000000)

static void note_late(struct live *l, const struct fault_action *a, int64_t late) {
    struct runtime_counts *c = &l->director.counts;
    if (late < LATE_NS) return;
    c->late++;
    if (late <= c->late_most) return;
    c->late_most = late;
    c->late_verb = a->directive.verb;
    c->late_node = a->directive.target == FAULT_NODE ? a->directive.node : 0;
}

/* A plan that crashes and restarts faster than processes can start would lag further and further. Actions that undo a
 * fault are never skipped. */
static bool left_out(struct live *l, const struct fault_action *a, int64_t due) {
    if (!verb_of(a->directive.verb)->stops || live_now(l) - due < LEFT_OUT_NS) return false;
    l->director.counts.left_out++;
    live_fault_note(l, &a->directive, MISS_OVERDUE);
    return true;
}

static int64_t carry_out(struct live *l, const struct fault_action *a) {
    struct live_targets targets;
    struct moment m = {l, record(l, a)};
    if (a->applied) return m.time;
    live_look_for_targets(l, &targets);
    enum fault_miss miss = director_act(a, &targets.view, &means, &m);
    if (miss) live_fault_note(l, &a->directive, miss);
    return m.time;
}

static bool tick(struct live *l, int64_t until, int most) {
    struct fault_action a;
    int64_t time = -1, due;
    int done = 0;
    bool stale = false; /* the nodes' clocks and disks may lag behind the engine */
    for (; done < most && !atomic_load(&l->director.quit) && live_fault_take(l, until, &a, &due); done++) {
        if (left_out(l, &a, due)) continue;
        if (stale && !a.applied) refresh(l, time);
        stale = a.applied;
        time = carry_out(l, &a);
        note_late(l, &a, live_now(l) - due);
    }
    if (time >= 0) refresh(l, time);
    return done == most;
}

void director_tick(struct live *l) {
    tick(l, live_now(l), INT_MAX);
}

void director_enter(struct live *l) {
    atomic_fetch_add(&l->director.wanted, 1);
    os_lock(&l->director.mutex);
    atomic_fetch_sub(&l->director.wanted, 1);
}

/* Called with the mutex held: yields it to waiting threads. */
static void yield_mutex(struct director *d) {
    while (atomic_load(&d->wanted)) {
        os_unlock(&d->mutex);
        os_sleep(20000);
        os_lock(&d->mutex);
    }
}

#define AT_ONCE 4 /* actions between two updates of the nodes' link faults */

static void *director_main(void *live) {
    struct live *l = live;
    struct director *d = &l->director;
    os_lock(&d->mutex);
    while (!atomic_load(&d->quit)) {
        bool more = tick(l, live_now(l), AT_ONCE);
        if (d->repairer) director_repair(l);
        yield_mutex(d);
        if (more || atomic_load(&d->quit)) continue;
        os_lock(&l->fault_mutex);
        int64_t next = faults_next(l->faults);
        os_unlock(&l->fault_mutex);
        if (d->repairer && d->repairs_at < next) next = d->repairs_at;
        if (next > live_now(l) + INT64_C(3600000000000)) { /* until something is added */
            os_wait(&d->changed, &d->mutex);
            continue;
        }
        os_wait_until(&d->changed, &d->mutex, net_deadline(&l->net, next));
    }
    os_unlock(&d->mutex);
    return NULL;
}

qrt_status director_start(struct live *l, struct error *e) {
    struct director *d = &l->director;
    return thread_start(&d->thread, &d->running, director_main, l, "qrt-director", e);
}
