/* Waits in real time for a condition on what the nodes publish. Answers, elections and idle clients notify the waiter;
 * everything else is polled every millisecond. Meanwhile the journals are merged, so that they stay short and the
 * checkers get their events. Of the calls that wait long for a ticket, only one wakes for that. */

#include "base/os/os.h"
#include "runtime/live/hosting.h"

#define LOOK_NS 1000000                   /* how often a condition without notifications is polled */
#define MERGE_NS 10000000                 /* how often the journals are merged */
#define CONNECTION_MERGE_NS 1000000000    /* the same on an idle connection, which has no checkers */
#define SLEEP_MAX_NS INT64_C(60000000000) /* a timed wait does not count the time that the host is suspended */

/* A node by hand sees only itself. Of the other nodes it knows only which one leads. */
static void see_leader(struct cluster_seen *s, uint16_t leader) {
    if (leader && !s->node[leader].up) s->node[leader] = (struct node_seen){.up = true, .status.role = QRT_ROLE_LEADER};
}

void live_look(void *runtime, uint16_t group, struct cluster_seen *out) {
    struct live *l = runtime;
    const struct shards *shards = &l->config.shards;
    out->groups = shards->count;
    out->replicas = shards->change ? shards->replicas : 0;
    out->announced = (struct shard_nodes){0};
    out->nodes = live_there(l);
    out->overseers = protocol_overseers(l->config.protocol);
    out->witnesses = runtime_witnesses(&l->config);
    out->spread = NULL;
    for (uint16_t i = 1; i <= out->nodes; i++) {
        struct shown *shown = l->nodes[i].shown;
        robust_lock(&shown->mutex);
        const struct node_view *v = &shown->view;
        bool elsewhere = group && !(shards->change ? shown->groups >> (group - 1) & 1 : shards_has(shards, group, i));
        out->node[i] = (struct node_seen){v->up, v->paused, elsewhere, shown->armed, shown->slots[group], v->status};
        if (group) out->node[i].status = v->up && !elsewhere ? shown->shards[group] : (struct protocol_status){0};
        if (shards->change) shards_keep_newer(&out->announced, shown->announced[group]);
        os_unlock(&shown->mutex);
    }
    if (l->hosting->leader) see_leader(out, l->hosting->leader(l));
}

uint16_t live_leader(struct live *l) {
    struct cluster_seen seen;
    live_look(l, shards_first(&l->config.shards), &seen);
    return seen_leader(&seen);
}

static uint64_t events(void *runtime) {
    return live_events(runtime);
}

static bool clients_idle(void *runtime, bool of_loads) {
    struct live_clients *all = &((struct live *)runtime)->clients;
    return atomic_load(of_loads ? &all->loads_busy : &all->busy) == 0;
}

static bool ticket_ended(void *runtime, uint64_t ticket) {
    struct live *l = runtime;
    os_lock(&l->ticket_mutex);
    const struct ticket *t = tickets_at(&l->tickets, ticket);
    bool ended = !t || t->done;
    os_unlock(&l->ticket_mutex);
    return ended;
}

static const struct witness witness = {live_look, events, clients_idle, ticket_ended};

/* How long the waiter may sleep without a notice. An idle one becomes the merger, unless another is. */
static int64_t look_after(struct live *l, struct waiter *w, const struct condition *c) {
    if (!w->ticket) return c->kind == CONDITION_IDLE || c->kind == CONDITION_LOADED ? MERGE_NS : LOOK_NS;
    if (!w->idle) return MERGE_NS;
    os_lock(&l->notice_mutex);
    if (!l->merger) l->merger = w;
    bool merges = l->merger == w;
    os_unlock(&l->notice_mutex);
    if (!merges) return SLEEP_MAX_NS;
    return l->hosting->remote ? CONNECTION_MERGE_NS : MERGE_NS;
}

static void wait_for_notice(struct live *l, struct waiter *w, int64_t until) {
    int64_t deadline = net_deadline(&l->net, until);
    live_recess(l, false);
    os_lock(&l->notice_mutex);
    if (!w->told) os_wait_until(&w->woken, &l->notice_mutex, deadline);
    w->idle |= !w->told;
    w->told = false;
    os_unlock(&l->notice_mutex);
    live_recess(l, true);
}

/* The next idle waiter takes over the merges. */
static void pass_merges_on(struct live *l) {
    struct waiter *w = l->waiters;
    while (w && !(w->ticket && w->idle)) w = w->next;
    l->merger = w;
    if (!w) return;
    w->told = true;
    os_wake_one(&w->woken);
}

static void waiter_enlist(struct live *l, struct waiter *w) {
    os_condition_init(&w->woken);
    os_lock(&l->notice_mutex);
    w->next = l->waiters;
    l->waiters = w;
    os_unlock(&l->notice_mutex);
}

static void waiter_strike(struct live *l, struct waiter *w) {
    struct waiter **at = &l->waiters;
    os_lock(&l->notice_mutex);
    while (*at != w) at = &(*at)->next;
    *at = w->next;
    if (l->merger == w) pass_merges_on(l);
    os_unlock(&l->notice_mutex);
    os_condition_free(&w->woken);
}

void live_bell(void *runtime, uint64_t ticket, int pipe, uint64_t message) {
    struct live *l = runtime;
    os_lock(&l->notice_mutex);
    if (ticket)
        bells_add(&l->bells, ticket, pipe, message);
    else
        bells_remove(&l->bells, pipe);
    os_unlock(&l->notice_mutex);
    if (!ticket || !ticket_ended(l, ticket)) return;
    os_lock(&l->notice_mutex);
    bells_ring(&l->bells, ticket);
    os_unlock(&l->notice_mutex);
}

void live_weigh(void *runtime, struct memory_use *use) {
    struct live *l = runtime;
    uint64_t merged = atomic_load(&l->merged_count), events = l->silent ? 0 : live_events(l);
    use->of[MEMORY_TRACE] = atomic_load(&l->trace_bytes) + (events > merged ? events - merged : 0) * sizeof(qrt_event);
    os_lock(&l->clients.mutex);
    use->of[MEMORY_HISTORY] = history_memory(&l->clients.history);
    os_unlock(&l->clients.mutex);
    for (uint16_t i = 1; i <= live_node_count(l); i++) use->states += atomic_load(&l->nodes[i].state_bytes);
}

/* Whether the budget of memory is spent, or was while no call waited. Loads would go on by themselves, so they stop. */
static bool is_spent(struct live *l, int64_t now) {
    struct memory_budget *b = l->config.budget;
    if (!b || now < l->weighed + WEIGH_NS) return false;
    l->weighed = now;
    if (clients_halted(&l->clients, &b->error)) return true;
    if (!memory_budget_look(b)) return false;
    live_class.stop_clients(l);
    return true;
}

static qrt_status run(struct live *l, struct waiter *w, int64_t until, const struct condition *condition,
                      int64_t slice_ns) {
    bool conditional = condition && condition->kind != CONDITION_NONE;
    int64_t slice_end = slice_ns ? live_now(l) + slice_ns : NEVER;
    for (uint64_t changes = l->changes;;) {
        if (conditional && condition_holds(condition, &witness, l)) return QRT_OK;
        int64_t now = live_now(l), next = now + (conditional ? look_after(l, w, condition) : MERGE_NS);
        if (now >= l->merged + MERGE_NS) live_merge(l, false);
        if (is_spent(l, now)) return QRT_ENOMEM;
        if (now >= until || l->ending) return conditional ? QRT_ETIMEOUT : QRT_OK;
        if (now >= slice_end) return QRT_MORE;
        /* The nodes may now refuse the connection's key. The caller checks that, and the ticket. */
        if (w->ticket && l->hosting->remote && l->changes != changes) return QRT_OK;
        if (next > until) next = until;
        if (next > slice_end) next = slice_end;
        wait_for_notice(l, w, next);
    }
}

qrt_status live_run(void *runtime, int64_t until, const struct condition *condition, int64_t slice_ns) {
    struct live *l = runtime;
    struct waiter w = {.ticket = condition && condition->kind == CONDITION_TICKET ? condition->value : 0};
    waiter_enlist(l, &w);
    qrt_status status = run(l, &w, until, condition, slice_ns);
    waiter_strike(l, &w);
    return status;
}
