/* Reruns of a simulation. A run is a function of its configuration and the calls made on it (sim.h, invariant 2). With
 * both recorded, it can be repeated at any time to see what its events do not hold. Recording costs one entry per call,
 * and nothing per event.
 *
 * A run whose calls take more than CALLS_MAX bytes cannot be repeated. */
#include "runtime/sim/call_log.h"

#include <stdlib.h>

#include "base/check.h"

#define CALLS_MAX (64u << 20)

/* ---- recording ---- */

/* A clone shares the arrays of its original, which goes on appending to them. So shared arrays never move. */
struct call_sharing {
    uint32_t references; /* atomic: clones may live on several threads */
    size_t plan_count;   /* of the log that appends */
};

static struct call_sharing *sharing_new(size_t plan_count) {
    return mem_copy(&(struct call_sharing){1, plan_count}, sizeof(struct call_sharing));
}

static void release_arrays(struct call_log *c) {
    if (__atomic_sub_fetch(&c->sharing->references, 1, __ATOMIC_ACQ_REL)) return;
    for (size_t i = 0; i < c->sharing->plan_count; i++) plan_free(&c->plans.at[i]);
    array_free(&c->plans);
    array_free(c);
    buffer_free(&c->data);
    free(c->sharing);
}

static void copy_arrays(struct call_log *c) {
    struct call_log shared = *c;
    array_copy(c, &shared);
    c->data = buffer_copy(&shared.data);
    array_copy(&c->plans, &shared.plans);
    for (size_t i = 0; i < c->plans.count; i++) plan_clone(&c->plans.at[i], &shared.plans.at[i]);
    c->sharing = sharing_new(c->plans.count);
    c->borrowed = false;
    release_arrays(&shared);
}

/* For one more call, with `size` bytes and a plan. */
static void make_room(struct call_log *c, size_t size) {
    bool full =
        c->count == c->capacity || c->plans.count == c->plans.capacity || c->data.size + size >= c->data.capacity;
    if (c->borrowed || (full && __atomic_load_n(&c->sharing->references, __ATOMIC_ACQUIRE) > 1)) copy_arrays(c);
    array_reserve(c, c->count + 1);
    array_reserve(&c->plans, c->plans.count + 1);
    c->data.data = mem_grow(c->data.data, &c->data.capacity, c->data.size + size + 1, 1);
}

static void add_plan(struct call_log *c, const struct plan *plan) {
    struct plan *to = &c->plans.at[c->plans.count++];
    *to = (struct plan){0};
    if (plan) plan_clone(to, plan);
    c->sharing->plan_count = c->plans.count;
}

struct call_log *call_log_new(const struct runtime_config *config) {
    bool may_share = config->protocol->user && config->protocol->user->serves == RPC_CLASS; /* second_run_is_same */
    if (config->options.record != RECORD_ALL && !may_share) return NULL;
    struct call_log *c = mem_zero(1, sizeof *c);
    c->sharing = sharing_new(0);
    make_room(c, 0);
    add_plan(c, config->plan);
    return c;
}

void call_log_free(struct call_log *c) {
    if (c) release_arrays(c);
    free(c);
}

struct call_log *call_log_clone(const struct call_log *from) {
    if (!from) return NULL;
    struct call_log *c = mem_copy(from, sizeof *from);
    c->borrowed = true;
    __atomic_add_fetch(&c->sharing->references, 1, __ATOMIC_RELAXED);
    return c;
}

struct call call_log_present(const struct sim *s) {
    const struct call *last = s->calls->count ? &s->calls->at[s->calls->count - 1] : NULL;
    bool amid = s->heap.count && s->heap.keys[0].time <= s->now, follows = last && last->now == s->now;
    return (struct call){.events = s->events,
                         .now = s->now,
                         .amid = amid ? s->events - (follows ? last->events : s->earlier) : CALL_BETWEEN};
}

static struct call *note(struct sim *s, enum call_kind kind, uint16_t who, struct bytes data) {
    static struct call discarded;
    struct call_log *c = s->calls;
    if (c->data.size + data.size + c->count * sizeof *c->at > CALLS_MAX) c->lost = true;
    if (c->lost) return &discarded;
    make_room(c, data.size);
    struct call *at = &c->at[c->count];
    *at = call_log_present(s);
    at->size = data.size;
    at->who = who;
    at->kind = (uint8_t)kind;
    c->count++;
    if (data.size) buffer_append(&c->data, data.data, data.size);
    return at;
}

void call_log_propose(struct sim *s, uint16_t node, struct bytes data) {
    if (s->calls) note(s, CALL_PROPOSE, node, data);
}

void call_log_client(struct sim *s, const struct client_job *job) {
    struct bytes data = job ? bytes_of((const uint8_t *)job, sizeof *job) : (struct bytes){0};
    if (s->calls) note(s, CALL_CLIENT, 0, data);
}

void call_log_submit(struct sim *s, uint16_t client, uint8_t operation, struct bytes command) {
    if (s->calls) note(s, CALL_SUBMIT, client, command)->operation = operation;
}

void call_log_close(struct sim *s, uint16_t client) {
    if (s->calls) note(s, CALL_CLOSE, client, (struct bytes){0});
}

void call_log_extend(struct sim *s, uint16_t client, int64_t until) {
    if (s->calls) note(s, CALL_EXTEND, client, (struct bytes){0})->number = (uint64_t)until;
}

void call_log_clients(struct sim *s, const struct client_call *call) {
    if (s->calls) note(s, CALL_CLIENTS, 0, bytes_of(call, sizeof *call));
}

void call_log_stop_clients(struct sim *s) {
    if (s->calls) note(s, CALL_STOP_CLIENTS, 0, (struct bytes){0});
}

void call_log_advise(struct sim *s, uint16_t node, uint8_t act) {
    if (s->calls) note(s, CALL_ADVISE, node, (struct bytes){0})->operation = act;
}

void call_log_fault(struct sim *s, const struct plan *plan) {
    if (!s->calls) return;
    note(s, CALL_FAULT, 0, (struct bytes){0})->number = s->calls->plans.count;
    if (!s->calls->lost) add_plan(s->calls, plan);
}

void call_log_by_hand(struct sim *s) {
    if (s->calls && !s->calls->lost) s->calls->at[s->calls->count - 1].by_hand = true;
}

/* ---- a saved run ---- */

struct sim_rerun *sim_rerun_new(const struct sim *s) {
    if (!s->calls || s->calls->lost) return NULL;
    struct sim_rerun *r = mem_zero(1, sizeof *r);
    r->config = s->config;
    network_ref(r->config.network);
    r->machine = *s->config.machine;
    r->config.machine = &r->machine;
    r->protocol_options = mem_copy(s->config.protocol_options, s->config.protocol->options_size);
    r->config.protocol_options = r->protocol_options;
    r->config.options.record = RECORD_NONE;
    if (s->config.founders) { /* nodes added later are added again by the rerun */
        r->config.options.nodes = s->config.founders;
        r->config.options.spares = s->room - s->config.founders;
    }
    r->config.left = 0;
    *r->config.options.capture = 0;
    r->config.launch = NULL;
    r->config.budget = NULL;
    r->config.watch_step = NULL;
    r->config.step_hook = NULL;
    r->config.raised = NULL;
    r->calls = call_log_clone(s->calls);
    r->config.plan = &r->calls->plans.at[0];
    r->events = s->events;
    r->now = s->now;
    if (s->heard && protocol_is_program(s->config.protocol)) r->frames = buffer_copy(&s->heard->frames);
    return r;
}

void sim_rerun_free(struct sim_rerun *r) {
    if (!r) return;
    call_log_free(r->calls);
    buffer_free(&r->frames);
    network_unref(r->config.network);
    free(r->protocol_options);
    free(r);
}

const struct runtime_config *sim_rerun_setup(const struct sim_rerun *r) {
    return &r->config;
}

void sim_rerun_calls(const struct sim_rerun *r, call_fn *each, void *context) {
    const struct call_log *c = r->calls;
    const uint8_t *data = c->data.data;
    for (size_t i = 0; i < c->count; i++) {
        const struct call *call = &c->at[i];
        const struct plan *plan = call->kind == CALL_FAULT ? &c->plans.at[call->number] : NULL;
        if (!each(context, call, bytes_of(data, call->size), plan)) return;
        if (call->size) data += call->size;
    }
}

/* ---- the rerun ---- */

static void on_event(void *rerun, const qrt_event *e, uint64_t number) {
    struct sim_rerun *r = rerun;
    bool announces = e->kind == QRT_KIND_FAULT && e->detail == FAULT_PROPOSE; /* the node's step comes later */
    if (e->node && e->node <= r->config.options.nodes + r->config.options.spares && !r->first[e->node] && !announces)
        r->first[e->node] = number + 1;
    if (!r->parted) r->parted = !r->onlooker->event(r->onlooker->context, e, number);
}

static bool listens(const struct sim_rerun *r, const struct sim *s) {
    return s->trace.count >= r->onlooker->from && !r->parted;
}

static void told_send(void *runtime, struct host *h, uint16_t to, const uint8_t *frame, uint32_t size) {
    struct sim *s = runtime;
    struct sim_rerun *r = s->rerun;
    if (listens(r, s))
        r->onlooker->frame(r->onlooker->context, bytes_of(frame, size));
    else if (r->onlooker->early_frame)
        r->onlooker->early_frame(r->onlooker->context, bytes_of(frame, size));
    sim_port_send(runtime, h, to, frame, size);
}

static void told_first(void *rerun, struct bytes frame, uint16_t from, uint16_t to, int64_t arrives) {
    const struct sim_rerun *r = rerun;
    (void)from, (void)to, (void)arrives;
    r->onlooker->frame(r->onlooker->context, frame);
}

/* Shows the onlooker the state of each node that has stepped. The first time, shows all nodes, and the messages that
 * were sent before it listened. */
static void look(struct sim_rerun *r, struct sim *s) {
    if (!listens(r, s)) return;
    if (!r->begun && r->onlooker->from && r->onlooker->frame) sim_under_way(s, told_first, r);
    for (uint16_t i = 1; i <= s->config.options.nodes; i++) {
        const struct host *h = &s->nodes[i].host;
        uint64_t first = r->first[i];
        r->first[i] = 0;
        if (!first && r->begun) continue;
        if (!first || first <= r->onlooker->from) first = r->onlooker->from + 1;
        const struct instance *in = h->up ? &h->instances[0] : NULL;
        if (r->onlooker->host)
            r->onlooker->host(r->onlooker->context, h);
        else
            r->onlooker->state(r->onlooker->context, first - 1, i, in ? in->protocol : NULL, in ? in->state : NULL);
    }
    r->begun = true;
}

void sim_rerun_look(struct sim *s) {
    if (s->rerun->begun) look(s->rerun, s);
}

void sim_rerun_call(struct sim *s, uint16_t client, struct bytes request, const struct answer *answer) {
    const struct onlooker *o = s->rerun ? s->rerun->onlooker : NULL;
    if (o && o->call) o->call(o->context, client, s->now, request, answer);
}

void sim_rerun_arrival(const struct sim *s, const struct queued_event *next) {
    const struct sim_rerun *r = s->rerun;
    if (r && listens(r, s) && next->type == QUEUED_FRAME && next->from > QRT_CLIENT)
        r->onlooker->frame(r->onlooker->context, bytes_of(queued_event_frame(next), next->size));
}

/* Whether the rerun has yet to reach a call. The call's position is an event count or, once the rerun has diverged, a
 * time. */
static bool is_before(const struct sim_rerun *r, const struct sim *s, uint64_t events, int64_t now) {
    const struct acts *a = r->onlooker->acts;
    if (a && a->count > a->without) return s->heap.count && s->heap.keys[0].time <= now;
    return s->events < events;
}

static void run_to(struct sim_rerun *r, struct sim *s, uint64_t events, int64_t now) {
    while (is_before(r, s, events, now) && s->trace.count < r->onlooker->to && !r->parted) {
        if (s->heap.count) sim_rerun_arrival(s, queued_event_at(s, heap_slot(s->heap.keys[0])));
        if (!sim_step(s)) return;
        look(r, s);
    }
}

void call_log_repeat(struct sim *s, const struct call_log *c, const struct call *call, const uint8_t *data) {
    const struct runtime_class *class = &sim_class;
    struct bytes bytes = bytes_of(data, call->size);
    struct client_job job;
    struct client_call called;
    uint64_t ticket;
    s->now = call->now;
    switch ((enum call_kind)call->kind) {
    case CALL_PROPOSE: class->propose(s, call->who, bytes, &ticket); break;
    case CALL_SUBMIT: class->submit(s, call->who, call->operation, bytes, &ticket); break;
    case CALL_CLOSE: class->close_client(s, call->who); break;
    case CALL_EXTEND: class->extend(s, call->who, 0, (int64_t)call->number); break;
    case CALL_STOP_CLIENTS: class->stop_clients(s); break;
    case CALL_FAULT: class->fault(s, &c->plans.at[call->number], NULL); break;
    case CALL_ADVISE: class->advise(s, call->who, call->operation, &(struct error){0}); break;
    case CALL_CLIENTS:
        memcpy(&called, data, sizeof called);
        class->call_clients(s, &called);
        break;
    case CALL_CLIENT:
        if (call->size) memcpy(&job, data, sizeof job);
        class->client(s, call->size ? &job : NULL);
        break;
    }
}

static bool show_frames(const struct sim_rerun *r, const struct onlooker *onlooker) {
    struct reader frames = reader_of(bytes_of(r->frames.data, r->frames.size));
    while (onlooker->frame && reader_left(&frames)) onlooker->frame(onlooker->context, read_bytes(&frames));
    return r->frames.size;
}

bool sim_rerun_run(struct sim_rerun *r, const struct onlooker *onlooker) {
    struct error e;
    if (protocol_is_program(r->config.protocol)) return show_frames(r, onlooker);
    r->onlooker = onlooker;
    r->begun = r->parted = false;
    r->config.acts = onlooker->acts;
    r->config.step_hook = onlooker->step_hook;
    r->first = mem_zero((size_t)(r->config.options.nodes + r->config.options.spares) + 1, sizeof *r->first);
    struct sim *s = sim_new(&r->config, (struct trace_sink){UINT64_MAX, on_event, r}, &e);
    CHECK(s); /* it succeeded the first time */
    s->rerun = r;
    r->port = sim_port;
    r->port.send = told_send;
    for (uint16_t i = 1; i <= r->config.options.nodes; i++) s->nodes[i].host.port = &r->port;
    if (onlooker->frame) sim_under_way(s, told_first, r); /* what the nodes sent when they started */
    look(r, s);
    const uint8_t *data = r->calls->data.data;
    for (size_t i = 0; i < r->calls->count && s->trace.count < onlooker->to && !r->parted; i++) {
        const struct call *call = &r->calls->at[i];
        run_to(r, s, call->events, call->now);
        if (s->trace.count >= onlooker->to) break; /* the rerun has stopped before the call's time */
        call_log_repeat(s, r->calls, call, data);
        if (call->size) data += call->size;
        look(r, s);
    }
    run_to(r, s, r->events, r->now);
    sim_free(s);
    free(r->first);
    return !r->parted;
}
