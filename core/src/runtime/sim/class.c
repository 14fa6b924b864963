/* The simulator's implementation of struct runtime_class. */
#include "fault/verbs.h"
#include "node/holdings.h"
#include "runtime/sim/by_hand.h"
#include "runtime/sim/call_log.h"
#include "runtime/sim/client.h"
#include "runtime/sim/servers/servers.h"

static void *create(const struct runtime_config *config, struct trace_sink sink, struct error *e) {
    return sim_new(config, sink, e);
}

static void destroy(void *runtime) {
    sim_free(runtime);
}

static void *clone(const void *runtime, const struct runtime_config *config, struct trace_sink sink) {
    struct sim *s = sim_clone(runtime, config);
    s->trace.sink = sink;
    return s;
}

static int64_t now(void *runtime) {
    return ((struct sim *)runtime)->now;
}

static qrt_status run(void *runtime, int64_t until, const struct condition *condition, int64_t slice_ns) {
    return sim_run(runtime, until, condition, slice_ns);
}

static uint64_t step(void *runtime, uint64_t count) {
    uint64_t done = 0;
    struct sim *s = runtime;
    const uint64_t *taken = memory_budget_counter();
    s->until = INT64_MAX;
    while (done < count && !memory_budget_spent(s->config.budget, taken) && sim_step(s)) done++;
    return done;
}

static uint16_t leader(void *runtime) {
    return sim_leader(runtime);
}

static uint16_t size(void *runtime) {
    return (uint16_t)((struct sim *)runtime)->config.options.nodes;
}

static void view(void *runtime, uint16_t node, struct node_view *v) {
    const struct sim *s = runtime;
    const struct host *h = &s->nodes[node].host;
    *v = (struct node_view){0};
    life_view(&s->nodes[node].life, v);
    if (h->up) detectors_rate(h, clock_mono(&s->nodes[node].clock, s->now), v->heard);
    v->state = h->up && h->instance_count ? h->instances->state : NULL;
    v->busy = sim_busy(runtime, node);
}

static double clock_shown(void *runtime, uint16_t node, bool wall) {
    const struct sim *s = runtime;
    if (!node || node > s->config.options.nodes || !s->nodes[node].host.up) return __builtin_nan("");
    const struct sim_node *n = &s->nodes[node];
    int64_t mono = clock_mono(&n->clock, s->now);
    if (wall) return (double)clock_wall(&n->clock, mono) / 1e9;
    return s->config.protocol->user->now(n->host.instances->state, mono);
}

static struct link_state link_now(void *runtime, uint16_t from, uint16_t to) {
    const struct sim *s = runtime;
    return faults_link(s->faults, from, to, s->now);
}

static bool inspect(void *runtime, uint16_t node, inspect_fn *field, void *context) {
    const struct host *h = &((struct sim *)runtime)->nodes[node].host;
    if (!h->up) return false;
    h->instances[0].protocol->inspect(h->instances[0].state, field, context);
    return true;
}

static qrt_status holds(void *runtime, uint16_t node, struct bytes question, struct buffer *answer) {
    return host_holds(&((struct sim *)runtime)->nodes[node].host, question, answer);
}

static qrt_status propose(void *runtime, uint16_t node, struct bytes data, uint64_t *ticket) {
    struct sim *s = runtime;
    struct sim_node *n = &s->nodes[node];
    if (!n->host.up || n->life.paused) return QRT_EDOWN;
    call_log_propose(s, node, data);
    sim_take_over(s);
    *ticket = sim_propose_aimed(s, node, data);
    if (s->by_hand) sim_complete_step(s, node);
    return QRT_OK;
}

static bool ticket(void *runtime, uint64_t number, struct ticket *out, struct bytes *data) {
    struct sim *s = runtime;
    const struct ticket *t = tickets_at(&s->tickets, number);
    if (!t) return false;
    *out = *t;
    *data = blob_bytes(t->data);
    return true;
}

static uint64_t refusals(void *runtime) {
    return ((struct sim *)runtime)->tickets.refusals;
}

static void forget(void *runtime, uint64_t number) {
    tickets_forget(&((struct sim *)runtime)->tickets, number);
}

static uint16_t client(void *runtime, const struct client_job *job) {
    call_log_client(runtime, job);
    return sim_client_add(runtime, job);
}

static bool close_client(void *runtime, uint16_t id) {
    call_log_close(runtime, id);
    return sim_client_close(runtime, id);
}

static void extend(void *runtime, uint16_t id, uint64_t number, int64_t until) {
    (void)number; /* no time has passed since the caller saw it under way */
    call_log_extend(runtime, id, until);
    sim_client_extend(runtime, id, until);
}

static size_t client_room(void *runtime, size_t wanted) {
    return sim_client_room(runtime, wanted);
}

static qrt_status submit(void *runtime, uint16_t id, uint8_t operation, struct bytes command, uint64_t *number) {
    call_log_submit(runtime, id, operation, command);
    sim_take_over(runtime);
    return sim_client_submit(runtime, id, operation, command, number);
}

static void call_clients(void *runtime, struct client_call *call) {
    if (call->verb != CLIENT_LOOKS) call_log_clients(runtime, call);
    sim_clients_call(runtime, call);
}

static void stop_clients(void *runtime) {
    call_log_stop_clients(runtime);
    sim_clients_stop(runtime);
}

static void workload(void *runtime, struct rpc_summary *out) {
    const struct sim *s = runtime;
    *out = *rpc_clients_summary(s->rpc);
    out->faults = s->harms;
    if (s->servers) sim_servers_summarize(s, out);
    out->done = !s->clients_busy;
}

/* An immediate directive must name a message that is in flight. For a later directive there is no caller to receive the
 * error. */
static qrt_status check_messages(const struct sim *s, const struct plan *plan, struct error *e) {
    for (size_t i = 0; i < plan->directives.count && !s->rerun; i++) {
        const struct directive *d = &plan->directives.at[i];
        if (verb_scope(d->verb) == SCOPE_MESSAGE && d->message && d->timing == FAULT_AT && !d->at &&
            !sim_carries(s, d->message))
            return error_set(e, QRT_ENOTFOUND,
                             "message #%llx is not under way: it has arrived, was lost, or was never sent; under_way "
                             "lists those that are",
                             (unsigned long long)d->message);
    }
    return QRT_OK;
}

static qrt_status fault(void *runtime, const struct plan *plan, struct error *e) {
    struct sim *s = runtime;
    struct error refusal = {0};
    qrt_status status = check_messages(s, plan, e);
    if (status) return status;
    s->refusal = &refusal;
    call_log_fault(s, plan);
    sim_take_over(s);
    sim_first_sends_expose(s, plan);
    faults_add(s->faults, plan, s->now);
    if (faults_next(s->faults) <= s->now)
        sim_fault_tick(s);
    else
        sim_faults_changed(s);
    s->refusal = NULL;
    return refusal.status ? error_set(e, refusal.status, "%s", refusal.text) : QRT_OK;
}

static void question(void *runtime, struct complaint *out) {
    repair_question(((struct sim *)runtime)->repairer, out);
}

static qrt_status advise(void *runtime, uint16_t node, uint8_t act, struct error *e) {
    struct sim *s = runtime;
    call_log_advise(s, node, act);
    return repair_answer(s->repairer, node, act, s->now, e);
}

static const struct trace *trace_of(void *runtime) {
    return &((struct sim *)runtime)->trace;
}

static struct fault_log fault_log(void *runtime) {
    return fault_log_copy(faults_log(((struct sim *)runtime)->faults));
}

static const struct history *history_of(void *runtime) {
    return &((struct sim *)runtime)->history;
}

static void counts(void *runtime, struct runtime_counts *out) {
    const struct sim *s = runtime;
    *out = s->counts;
    out->in_scenes = s->scenes != NULL;
}

static uint64_t fingerprint(void *runtime) {
    return sim_fingerprint(runtime);
}

static void weigh(void *runtime, struct memory_use *use) {
    const struct sim *s = runtime;
    use->of[MEMORY_TRACE] = trace_memory(&s->trace);
    if (s->calls) use->of[MEMORY_CALLS] = s->calls->data.size + s->calls->count * sizeof *s->calls->at;
    use->of[MEMORY_HISTORY] = history_memory(&s->history);
    use->of[MEMORY_MESSAGES] =
        s->queued_event_count * sizeof(struct queued_event) + s->heap.capacity * sizeof *s->heap.keys + s->large_bytes;
    for (uint16_t i = 1; i <= s->config.options.nodes; i++) {
        const struct sim_node *n = &s->nodes[i];
        const struct disk *d = n->life.disk || !n->host.store ? n->life.disk : store_disk(n->host.store);
        if (d) use->of[MEMORY_DISKS] += disk_sim_memory(d);
    }
    use->crowded = s->queued_event_count > HEAP_SLOT_MAX - HEAP_SLOT_MAX / 16;
}

static struct sim_rerun *rerun(const void *runtime) {
    return sim_rerun_new(runtime);
}

static void frame_note(void *any, struct bytes frame, uint16_t from, uint16_t to, int64_t arrives) {
    (void)frame, (void)from, (void)to, (void)arrives;
    *(bool *)any = true;
}

static bool rests(void *runtime) {
    struct sim *s = runtime;
    bool busy = s->clients_busy > 0;
    for (const struct sim_node *n = s->nodes + 1; n <= s->nodes + s->config.options.nodes && !busy; n++) {
        busy = n->host.up && (n->life.paused || n->flush_busy);
        for (size_t i = 0; n->host.up && i < n->alarms.count; i++) busy = busy || n->alarms.at[i].due != ALARM_NEVER;
    }
    if (!busy) sim_under_way(s, frame_note, &busy);
    return !busy;
}

static size_t unanswered(void *runtime, uint16_t node, int64_t before) {
    const struct host *h = &((struct sim *)runtime)->nodes[node].host;
    size_t count = 0;
    for (size_t i = 0; h->up && i < h->instance_count; i++) count += service_waiting(&h->instances[i], before);
    return count;
}

const struct runtime_class sim_class = {
    .name = "sim",
    .create = create,
    .destroy = destroy,
    .clone = clone,
    .now = now,
    .run = run,
    .step = step,
    .leader = leader,
    .look = sim_look,
    .size = size,
    .view = view,
    .clock = clock_shown,
    .link = link_now,
    .inspect = inspect,
    .holds = holds,
    .propose = propose,
    .ticket = ticket,
    .forget = forget,
    .refusals = refusals,
    .client = client,
    .close_client = close_client,
    .client_room = client_room,
    .submit = submit,
    .extend = extend,
    .call_clients = call_clients,
    .stop_clients = stop_clients,
    .workload = workload,
    .fault = fault,
    .fault_by_hand = sim_fault_by_hand,
    .timers = sim_timers,
    .question = question,
    .advise = advise,
    .trace = trace_of,
    .history = history_of,
    .fault_log = fault_log,
    .counts = counts,
    .fingerprint = fingerprint,
    .weigh = weigh,
    .overhear = sim_overhear,
    .observe = sim_observe,
    .under_way = sim_under_way,
    .rests = rests,
    .unanswered = unanswered,
    .invariants = sim_invariants,
    .rerun = rerun,
    .run_again = sim_rerun_run,
    .forget_rerun = sim_rerun_free,
    .setup = sim_rerun_setup,
    .calls = sim_rerun_calls,
};
