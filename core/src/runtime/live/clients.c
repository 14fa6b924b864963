/* All clients of a live cluster, on one thread. They are the simulator's client actors, run in real time and driven by
 * orders from the handle. They use the trace's clock, so that a history's intervals agree with the trace. */

#include "record/capture/history.h"
#include "runtime/live/hosting.h"
#include "runtime/live/log.h"

#define CLIENT_TIMERS 5 /* alarms per client; DISPATCHER_TIMER, and those of client/actor.h */
#define CONNECTION_HISTORY_BYTES (8u << 20)

static uint16_t id_at(const struct live_clients *all, size_t place) {
    return (uint16_t)(QRT_CLIENT + 1 + (place + CLIENTS_MAX - all->own) % CLIENTS_MAX);
}

/* NULL: there is no such client. */
static struct live_client *client_of(const struct live_clients *all, uint16_t id) {
    size_t place = ((size_t)(id - QRT_CLIENT - 1) + all->own) % CLIENTS_MAX;
    return id > QRT_CLIENT && place < all->clients.count ? &all->clients.at[place] : NULL;
}

static struct client_place place_of(struct actor *a, uint16_t id) {
    return (struct client_place){&a->trace, a->live->net.cluster_id, a->time, id};
}

static void send_request(struct actor *a, const struct client_place *p, struct live_client *c, struct effect *e) {
    uint8_t *frame = effect_bytes(e, c->out.arena.data);
    uint64_t departed = a->departed, duplicated = a->counts.duplicated;
    clients_seal(p, e, frame, ++c->sends);
    if (e->blob)
        actor_send_large(a, p->id, e->peer, e->blob);
    else
        actor_send(a, p->id, e->peer, frame, e->size);
    blob_unref(&e->blob);
    if (a->live->hosting->remote && a->departed == departed) client_unsent(c->client, e);
    if (a->counts.duplicated != duplicated) client_doubled(c->client, e);
}

static struct alarm *alarm_of(struct live_clients *all, const struct live_client *c, uint64_t timer) {
    size_t first = (size_t)(c - all->clients.at) * CLIENT_TIMERS;
    return &all->actor.alarms.at[first + (size_t)(timer % CLIENT_TIMERS)];
}

static void dispatch_at(struct live_clients *all, const struct dispatcher *d, int64_t time) {
    alarm_set(&all->actor.ringing, alarm_of(all, client_of(all, d->clients.at[0]), DISPATCHER_TIMER), time);
}

static void leave_load(struct live_clients *all, uint32_t load) {
    os_lock(&all->mutex);
    const struct dispatcher *d = dispatchers_leave(&all->dispatchers, load, &all->history, all->actor.time);
    os_unlock(&all->mutex);
    if (d) dispatch_at(all, d, all->actor.time);
}

static void end_request(struct live_clients *all, struct live_client *c) {
    struct dispatcher *d = dispatcher_of(&all->dispatchers, c->load);
    c->serves = false;
    if (dispatcher_release(d, c->out.node)) dispatch_at(all, d, all->actor.time);
}

/* Frees the memory of a client that is done, because there may be thousands. */
static void client_done(struct live_client *c) {
    struct outbox fresh = {.node = c->out.node, .large = c->out.large};
    client_retire(c->client);
    outbox_free(&c->out);
    c->out = fresh;
}

static void carry_out(struct live_clients *all, struct live_client *c) {
    struct actor *a = &all->actor;
    struct client_place p = place_of(a, id_at(all, (size_t)(c - all->clients.at)));
    struct answer answer;
    for (size_t i = 0; i < c->out.effects.count; i++) {
        struct effect *e = &c->out.effects.at[i];
        if (e->kind == FX_SEND) send_request(a, &p, c, e);
        if (e->kind == FX_TIMER) alarm_set(&a->ringing, alarm_of(all, c, e->a), clients_due(&p, e));
        if (e->kind == FX_NOTE) clients_note(&p, e);
    }
    outbox_clear(&c->out);
    all->in_flight -= c->in_flight;
    all->in_flight += c->in_flight = client_in_flight(c->client);
    if (clients_answer(c->client, &c->ticket, &answer)) live_answer(a->live, &answer);
    if (c->serves && !client_is_working(c->client)) end_request(all, c);
    bool idle = client_idle(c->client);
    if (idle == c->idle) return;
    c->idle = idle;
    if (idle && (!c->manual || c->closed)) client_done(c);
    if (c->load && idle) leave_load(all, c->load);
    if (c->load) atomic_fetch_add(&all->loads_busy, idle ? (size_t)-1 : 1);
    if (!idle)
        atomic_fetch_add(&all->busy, 1);
    else if (atomic_fetch_sub(&all->busy, 1) == 1)
        live_notify(a->live);
}

static struct client_io input_begin(struct live_clients *all, struct live_client *c, int64_t after) {
    all->actor.time = journal_open(&all->actor.journal, all->actor.live, after);
    os_lock(&all->mutex);
    return (struct client_io){c ? &c->out : NULL, &all->history, all->actor.time, all->links,
                              c ? all->in_flight - c->in_flight : 0};
}

static void look_at_capture(struct live_clients *all) {
    const char *why = all->capture && !all->uncaptured ? capture_why(all->capture) : NULL;
    if (why) log_line(all->actor.live->log, LOG_WARN, 0, "the capture of the clients' history stops: %s", why);
    all->uncaptured |= why != NULL;
}

static void input_end(struct live_clients *all, struct live_client *c) {
    look_at_capture(all);
    if (all->history_limit && history_memory(&all->history) > all->history_limit)
        history_trim(&all->history, all->history_limit / 2);
    all->counts = all->actor.counts;
    os_unlock(&all->mutex);
    if (c) carry_out(all, c);
    journal_close(&all->actor.journal);
}

/* Nodes do not report their duplicates in time. So this is the end of the last fault that duplicates messages. */
static int64_t doubled_before(struct live *l) {
    os_lock(&l->fault_mutex);
    const struct fault_log *log = faults_log(l->faults);
    int64_t time = log->records.count < FAULT_LOG_MAX ? 0 : INT64_MAX;
    for (size_t i = 0; i < log->records.count; i++)
        if (log->records.at[i].verb == FAULT_DUPLICATE && log->records.at[i].until > time)
            time = log->records.at[i].until;
    os_unlock(&l->fault_mutex);
    return time;
}

static bool refuses_as_too_large(const struct live *l, struct bytes frame) {
    struct message m;
    return l->config.protocol->versioned && wire_decode(frame, l->net.cluster_id, &m) && m.kind == WIRE_CLIENT_REPLY &&
           (int32_t)m.as.client_reply.status == QRT_ETOOLARGE;
}

static void on_arrival(void *self, const struct arrival *arrival) {
    struct live_clients *all = self;
    struct actor *a = &all->actor;
    struct message m;
    struct live_client *c = client_of(all, arrival->to);
    int64_t doubled = refuses_as_too_large(a->live, arrival->frame) ? doubled_before(a->live) : 0;
    struct client_io io = input_begin(all, c, arrival->sent);
    if (c && doubled) client_doubled_before(c->client, doubled);
    struct client_place p = place_of(a, arrival->to);
    a->counts.delivered++;
    if (clients_receive(&p, c ? c->client : NULL, arrival->frame, &m)) client_message(c->client, &io, &m);
    input_end(all, c);
}

static void add_client(struct live_clients *all, struct order *o);

static bool is_ready_for_load(struct live_clients *all) {
    return atomic_load(&all->faulted) ||
           condition_holds(&(struct condition){CONDITION_SETTLED}, &(struct witness){live_look}, all->actor.live);
}

/* Gives out a burst of requests at most, so that a thread that lags still reads answers and orders. */
static void dispatch(struct live_clients *all, uint32_t load, int64_t after) {
    size_t requests = 0;
    for (struct dispatcher *d; (d = dispatcher_of(&all->dispatchers, load));) {
        if (requests == LIVE_BURST) return dispatch_at(all, d, all->actor.time);
        bool ready = dispatcher_waits(d) && d->job.begins_by && is_ready_for_load(all);
        int64_t now = input_begin(all, NULL, after).now;
        struct dispatch next = dispatcher_next(d, &all->history, now, ready);
        input_end(all, NULL);
        if (next.what == DISPATCH_SLEEP) return dispatch_at(all, d, next.time);
        if (next.what == DISPATCH_ADD) {
            struct client_job job = d->job;
            struct order add = {.job = &job};
            add_client(all, &add);
            if (!add.client) d->most = 0;
            continue;
        }
        struct live_client *c = client_of(all, next.client);
        struct client_io io = input_begin(all, c, 0);
        requests += next.what == DISPATCH_REQUEST;
        c->serves |= next.what == DISPATCH_REQUEST;
        client_dispatch(c->client, &io, next);
        input_end(all, c);
    }
}

/* Most timers send a request again. While answers are waiting, fewer timers ring than answers were read. Otherwise a
 * slow thread with many clients would never catch up with the answers to its own resends. */
static bool ring_timers(struct live_clients *all, size_t arrived) {
    size_t rung = 0, most = arrived < LIVE_BURST ? LIVE_BURST : LIVE_BURST / 4;
    int64_t now = live_now(all->actor.live), due;
    for (struct alarm *a; rung < most && (a = alarms_take(&all->actor.alarms, &all->actor.ringing, now, &due));
         rung++) {
        struct live_client *c = &all->clients.at[a->group];
        if (a->id == DISPATCHER_TIMER) {
            dispatch(all, c->load, 0);
            continue;
        }
        struct client_io io = input_begin(all, c, 0);
        client_timer(c->client, &io, a->id);
        input_end(all, c);
    }
    return rung > 0;
}

/* ---- orders ---- */

static enum client_use use_of(const void *clients, size_t i) {
    const struct live_client *c = &((const struct live_clients *)clients)->clients.at[i];
    return !c->idle ? CLIENT_IN_USE : c->closed ? CLIENT_CLOSED : c->manual ? CLIENT_IN_USE : CLIENT_FINISHED;
}

void clients_count_room(struct actor *a, struct order *o) {
    const struct live_clients *all = &a->live->clients;
    o->number = CLIENTS_MAX - all->clients.count;
    for (size_t i = 0; o->number < o->operations && i < all->clients.count; i++)
        o->number += use_of(all, i) != CLIENT_IN_USE;
}

static void add_client(struct live_clients *all, struct order *o) {
    struct live *l = all->actor.live;
    size_t place = clients_place(&all->places, all->clients.count, job_is_manual(o->job), use_of, all);
    if (place == CLIENTS_MAX) return;
    o->client = id_at(all, place);
    struct client_config config = clients_config(&l->config, l->members, live_there(l), o->client, o->job);
    config.first = all->first;
    config.epoch_us = all->epoch_us;
    if (place == all->clients.count) {
        array_reserve(&all->clients, all->clients.count + 1);
        for (uint32_t i = 0; i < CLIENT_TIMERS; i++)
            alarms_add(&all->actor.alarms, (uint16_t)place, i, (uint32_t)all->actor.alarms.count);
        all->clients.at[all->clients.count++] =
            (struct live_client){.out = {.node = o->client, .large = live_port.large}, .idle = true};
        all->clients.at[place].client = client_new(&config);
    } else {
        client_renew(all->clients.at[place].client, &config);
    }
    struct live_client *c = &all->clients.at[place];
    if (l->hosting->remote) client_meet(c->client, l->members); /* do not start at a removed node */
    c->manual = !job_ends(o->job);
    c->load = o->job ? o->job->load : 0;
    c->closed = false;
    struct client_io io = input_begin(all, c, o->time);
    bool complete = c->load && dispatchers_join(&all->dispatchers, o->job, o->client, config.seed, &all->history);
    if (!c->load) client_start(c->client, &io);
    input_end(all, c);
    if (complete) dispatch(all, c->load, o->time);
}

void clients_close(struct actor *a, struct order *o) {
    struct live_clients *all = &a->live->clients;
    struct live_client *c = client_of(all, o->client);
    struct client_call cancel = {CLIENT_CANCELS, c->ticket};
    if (client_is_called(c->client, c->ticket, &cancel)) {
        struct client_io io = input_begin(all, c, o->time);
        client_call(c->client, &io, &cancel);
        input_end(all, c);
    }
    c->closed = true;
    all->places.closed++;
    if (c->idle) client_done(c);
}

void clients_extend(struct actor *a, struct order *o) {
    struct live_clients *all = &a->live->clients;
    struct live_client *c = client_of(all, o->client);
    if (!c || c->ticket != o->ticket) return;
    struct client_io io = input_begin(all, c, o->time);
    client_extend(c->client, &io, o->offset);
    input_end(all, c);
}

void clients_hear_more(struct actor *a, struct order *o) {
    struct live_clients *all = &a->live->clients;
    struct error e = {0};
    if (sockets_connect(&a->sockets, &e)) log_line(a->live->log, LOG_WARN, 0, "%s", e.text);
    a->live->config.left |= o->operations;
    for (size_t i = 0; i < all->clients.count; i++)
        client_grow(all->clients.at[i].client, live_there(a->live), a->live->config.left);
}

static void submit(struct live_clients *all, struct order *o) {
    struct live *l = all->actor.live;
    struct live_client *c = client_of(all, o->client);
    struct client_io io = input_begin(all, c, o->time);
    int64_t deadline = io.now + l->config.options.timeout;
    struct answer refusal = {.ticket = o->ticket};
    refusal.status = client_submit(c->client, &io, o->detail, bytes_of(o->data.data, o->data.size), deadline);
    c->ticket = refusal.status ? 0 : o->ticket;
    input_end(all, c);
    if (refusal.status) live_answer(l, &refusal);
}

static void withdraw(struct live_clients *all, const struct order *o) {
    struct live_client *c = client_of(all, o->client);
    if (!c || c->ticket != o->ticket) return;
    struct client_io io = input_begin(all, c, o->time);
    client_withdraw(c->client, &io);
    input_end(all, c);
}

void clients_call(struct actor *a, struct order *o) {
    struct live_clients *all = &a->live->clients;
    struct client_call *call = (void *)o->data.data;
    for (size_t i = 0; i < all->clients.count; i++) {
        struct live_client *c = &all->clients.at[i];
        if (!client_is_called(c->client, c->ticket, call)) continue;
        struct client_io io = input_begin(all, c, o->time);
        client_call(c->client, &io, call);
        input_end(all, c);
    }
}

static void stop(struct live_clients *all, const struct order *o) {
    dispatchers_stop(&all->dispatchers);
    for (size_t i = 0; i < all->clients.count; i++) {
        struct live_client *c = &all->clients.at[i];
        if (c->manual) continue;
        input_begin(all, c, o->time);
        client_stop(c->client);
        input_end(all, c);
    }
}

static void take_orders(struct live_clients *all) {
    for (struct order *o; (o = order_take(&all->actor));) {
        if (o->kind == ORDER_QUIT) all->actor.quit = true;
        if (o->kind == ORDER_CLIENT) add_client(all, o);
        if (o->kind == ORDER_SUBMIT) submit(all, o);
        if (o->kind == ORDER_WITHDRAW) withdraw(all, o);
        if (o->kind == ORDER_STOP) stop(all, o);
        if (o->kind == ORDER_CALL) o->call(&all->actor, o);
        order_end(&all->actor, o);
    }
}

static bool has_load(const struct live_clients *all) {
    for (size_t i = 0; i < all->clients.count; i++)
        if (!all->clients.at[i].manual && !all->clients.at[i].idle) return true;
    return false;
}

static void heed_budget(struct live_clients *all) {
    if (all->actor.time < all->weighed + WEIGH_NS) return;
    all->weighed = all->actor.time;
    if (!has_load(all) || !memory_budget_look(&all->budget)) return;
    stop(all, &(struct order){0});
    os_lock(&all->mutex);
    all->halted = all->budget.error;
    os_unlock(&all->mutex);
}

bool clients_halted(struct live_clients *all, struct error *why) {
    os_lock(&all->mutex);
    bool halted = all->halted.status != QRT_OK;
    if (halted) *why = all->halted;
    all->halted.status = QRT_OK;
    os_unlock(&all->mutex);
    return halted;
}

static void *clients_main(void *clients) {
    struct live_clients *all = clients;
    struct actor *a = &all->actor;
    const struct hosting *hosting = a->live->hosting;
    for (;;) {
        take_orders(all);
        if (a->quit) break;
        actor_depart(a);
        size_t arrived = hosting->arrivals(a, on_arrival, all);
        bool busy = ring_timers(all, arrived) || arrived;
        heed_budget(all);
        int64_t until = hosting->tick ? hosting->tick(a) : NEVER;
        if (!busy) actor_sleep(a, true, until);
    }
    return NULL;
}

void clients_init(struct live_clients *c) {
    os_mutex_init(&c->mutex);
    history_init(&c->history);
}

/* Starts the clients that end the moves and transactions of an earlier cluster. They do not take the first ids, which
 * name the user's clients in plans and as owners of locks. */
static void add_own(struct actor *a, struct order *o) {
    struct live_clients *all = &a->live->clients;
    all->own = CLIENTS_OWN_MAX;
    for (uint16_t i = 0; i < CLIENTS_OWN_MAX; i++) {
        struct client_job job = {i < RESUMERS ? JOB_RESUME : JOB_SWEEP, .slot = i,
                                 .retry_ns = a->live->config.options.client_retry};
        add_client(all, &(struct order){.job = &job, .time = o->time});
    }
}

qrt_status clients_start(struct live_clients *all, struct error *e) {
    const struct cluster_options *o = &all->actor.live->config.options;
    /* Shards and a versioned store recognise a resent request by its client and number, also in a later run. */
    bool remembers = o->shards || all->actor.live->config.protocol->versioned;
    while (remembers && !os_random(&all->first, 6)) {}
    if (o->shards || all->actor.live->hosting->remote) /* sessions of different runs may meet */
        all->epoch_us = os_wall_ns() / 1000;
    if (all->actor.live->hosting->remote) { /* a connection may run for ever */
        uint64_t share = (uint64_t)o->memory / 4;
        all->history_limit = share && share < CONNECTION_HISTORY_BYTES ? share : CONNECTION_HISTORY_BYTES;
    }
    if (*o->capture) all->capture = capture_history_open(o->capture, o->capture_size, &all->history);
    memory_budget_init(&all->budget, o, 0, live_weigh, all->actor.live);
    qrt_status status = thread_start(&all->actor.thread, &all->actor.running, clients_main, all, "qrt-clients", e);
    if (!status && o->shards > 1 && live_inherited(all->actor.live))
        order_wait(&all->actor, &(struct order){.kind = ORDER_CALL, .call = add_own});
    return status;
}

void clients_free(struct live_clients *all) {
    if (!all->actor.live) return;
    for (size_t i = 0; i < all->clients.count; i++) {
        client_free(all->clients.at[i].client);
        outbox_free(&all->clients.at[i].out);
    }
    array_free(&all->clients);
    dispatchers_free(&all->dispatchers);
    memory_budget_end(&all->budget);
    capture_history_close(&all->capture, &all->history);
    history_free(&all->history);
    os_mutex_free(&all->mutex);
    actor_free(&all->actor);
}
