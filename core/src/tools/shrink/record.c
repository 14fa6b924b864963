/* Reads a run's steps from its trace. See schedule.h. Partitions, losses, delays and most pauses need no step: they only
 * decide which messages and timers come, and when. */
#include "base/array.h"
#include "base/hash.h"
#include "base/json.h"
#include "base/text.h"
#include "machine/command.h"
#include "runtime/sim/matcher.h"
#include "tools/shrink/cut.h"
#include "tools/shrink/plan.h"
#include "tools/shrink/schedule.h"

/* The other options act through the network, or on clients and detectors, which a schedule does not have. */
#define KEPT_OPTIONS "nodes seed disk topology quorum memory delay_kind delay jitter write sync disk_jitter"
#define WORD_MAX 28 /* bytes of a value; a cas has two */

struct heard_frame {
    struct buffer bytes;
    uint32_t origin;
    size_t delivery; /* 1 + the place of its latest step; 0: it has no step */
};

struct recorder {
    struct schedule *schedule;
    const struct fault_model *model;
    ARRAY(struct heard_frame) frames;
    struct lookup by_id;
    json_t *values;                      /* its keys are the hashes of the requests' values */
    int64_t time;                        /* of the last step */
    uint64_t writing[SIM_NODES_MAX + 1]; /* by node: the ticket of its last write; 0: that is durable */
};

static void hear_first(void *sim, struct bytes frame, uint16_t from, uint16_t to, int64_t arrives) {
    (void)from, (void)to, (void)arrives;
    sim_hear(sim, frame.data, frame.size);
}

static void keep_frame(void *recorder, struct bytes frame) {
    struct recorder *r = recorder;
    lookup_add(&r->by_id, hash_fold(0, wire_id(frame.data)), array_push(&r->frames, (struct heard_frame){}));
    buffer_append(&array_last(&r->frames)->bytes, frame.data, frame.size);
}

void schedule_listen(struct runner *r) {
    sim_overhear(r->cluster->runtime, 0, keep_frame, NULL);
    sim_under_way(r->cluster->runtime, hear_first, r->cluster->runtime);
}

static struct heard_frame *frame_of(const struct recorder *r, uint64_t id) {
    for (struct probe p = lookup_probe(&r->by_id, hash_fold(0, id)); lookup_next(&p);)
        if (wire_id(r->frames.at[p.place].bytes.data) == id) return &r->frames.at[p.place];
    return NULL;
}

static struct directive *add_step(struct recorder *r, uint8_t verb, uint16_t node, int64_t time) {
    struct scheduled step = {.wait = time - r->time, .label = (uint32_t)r->schedule->steps.count + 1};
    step.d = (struct directive){.verb = verb, .timing = FAULT_AT, .node = node, .effect = -1, .draw = -1};
    step.d.target = node ? FAULT_NODE : 0;
    r->time = time;
    schedule_add(r->schedule, &step);
    return &r->schedule->steps.at[r->schedule->steps.count - 1].d;
}

static const char *hash_word(struct bytes value, char word[WORD_MAX]) {
    text_format(word, WORD_MAX, "%08x", (unsigned)hash_bytes(value.data, value.size, 0));
    return word;
}

/* A plan's values are short words. A hash stands for any other value. */
static void append_word(struct directive *d, struct bytes value) {
    char *end = d->value + strlen(d->value);
    bool fits = value.size && value.size <= WORD_MAX;
    for (size_t i = 0; fits && i < value.size; i++) fits = value.data[i] > ' ' && value.data[i] <= '~';
    if (*d->value) *end++ = ' ';
    if (fits)
        memcpy(end, value.data, value.size);
    else
        hash_word(value, end);
}

static void append_value(struct recorder *r, struct directive *d, struct bytes value) {
    put_bool(r->values, hash_word(value, (char[WORD_MAX]){0}), true);
    append_word(d, value);
}

static void record_request(struct recorder *r, const qrt_event *e, const struct wire_client_request *request) {
    struct command c;
    if (request->operation == CLIENT_RAW)
        return append_value(r, add_step(r, FAULT_PROPOSE, e->node, e->time), request->data);
    if (!command_decode(request->data, &c)) return;
    struct directive *d = add_step(r, FAULT_PROPOSE, e->node, e->time);
    d->from = e->peer;
    append_word(d, bytes_text(command_name(c.operation)));
    if (c.operation == COMMAND_CAS) append_word(d, c.has_expected ? c.expected : bytes_text("nil"));
    if (c.operation != COMMAND_READ) append_value(r, d, c.value);
}

static void record_message(struct recorder *r, const qrt_event *e) {
    struct heard_frame *f = frame_of(r, e->link);
    struct message m;
    if (!f || !wire_decode_unsealed(bytes_of(f->bytes.data, f->bytes.size), &m)) return;
    if (m.kind == WIRE_CLIENT_REQUEST) record_request(r, e, &m.as.client_request);
    if (m.kind != WIRE_SCRIPT) return;
    if (f->delivery) r->schedule->steps.at[f->delivery - 1].d.copy = true;
    struct directive *d = add_step(r, FAULT_DELIVER, 0, e->time);
    directive_name_message(d, bytes_of(f->bytes.data, f->bytes.size));
    if (has(r->values, hash_word(bytes_text(d->name), (char[WORD_MAX]){0}))) *d->name = 0; /* values will be replaced */
    f->delivery = r->schedule->steps.count;
    r->schedule->steps.at[f->delivery - 1].origin = f->origin;
}

static void record_send(struct recorder *r, const qrt_event *e) {
    struct heard_frame *f = frame_of(r, e->link);
    if (f) f->origin = schedule_origin(r->schedule, e->node, UINT32_MAX);
}

static void record_crash(struct recorder *r, const qrt_event *e, int64_t time) {
    struct directive *d = add_step(r, FAULT_CRASH, e->node, time);
    d->disk = e->detail;
    d->guarded = true;
    if (e->link) d->effect = (int32_t)e->index;
}

/* A pause also keeps a write from becoming durable, so that a later crash may lose it. */
static void record_pause(struct recorder *r, const qrt_event *e) {
    uint64_t *writing = &r->writing[e->node];
    if (e->kind == QRT_KIND_PERSIST) *writing = e->link;
    if (e->kind == QRT_KIND_CRASH || (e->kind == QRT_KIND_STORED && e->link == *writing)) *writing = 0;
    if (*writing && e->kind == QRT_KIND_PAUSE) add_step(r, FAULT_PAUSE, e->node, e->time);
    if (*writing && e->kind == QRT_KIND_RESUME) add_step(r, FAULT_RESUME, e->node, e->time);
}

static bool is_input(const qrt_event *e) {
    return e->kind == QRT_KIND_RECEIVE || e->kind == QRT_KIND_TIMER;
}

/* The crash in the middle of the step that begins with that event, or NULL. */
static const qrt_event *interruption_of(const struct trace *t, uint64_t number) {
    const qrt_event *input = trace_at(t, number);
    while (++number < t->count) {
        const qrt_event *e = trace_at(t, number);
        if (e->time != input->time || is_input(e) || e->kind == QRT_KIND_RAISE) break;
        if (e->kind == QRT_KIND_CRASH && e->link && e->node == input->node) return e;
    }
    return NULL;
}

/* A crash in the middle of a step is armed before that step: before its input, or before its write is durable. */
static void record_events(struct recorder *r, const struct trace *t, int64_t until) {
    const qrt_event *armed = NULL, *before = trace_at(t, 0);
    for (uint64_t i = 0; i < t->count && trace_at(t, i)->time <= until; before = trace_at(t, i++)) {
        const qrt_event *e = trace_at(t, i);
        if (!e->node || e->node >= QRT_CLIENT || e->group) continue;
        if (is_input(e) && (armed = interruption_of(t, i))) record_crash(r, armed, e->time);
        record_pause(r, e);
        bool blocks_link = e->kind == QRT_KIND_DROP && e->detail == QRT_DROP_DOWN && !r->model->tolerates_loss;
        bool by_call = e->kind == QRT_KIND_PROPOSE && !is_input(before) && before->kind != QRT_KIND_PROPOSE;
        if (e->kind == QRT_KIND_RECEIVE || blocks_link) record_message(r, e);
        if (e->kind == QRT_KIND_SEND) record_send(r, e);
        if (e->kind == QRT_KIND_TIMER) add_step(r, FAULT_EXPIRE, e->node, e->time)->timer = (int64_t)e->index;
        if (by_call)
            append_value(r, add_step(r, FAULT_PROPOSE, e->node, e->time), bytes_of(&e->value, sizeof e->value));
        if (e->kind == QRT_KIND_START && e->detail != QRT_START_FORMAT) add_step(r, FAULT_RESTART, e->node, e->time);
        if (e->kind == QRT_KIND_CRASH && e != armed && before->kind != QRT_KIND_RAISE)
            record_crash(r, e, e->link && e->time > r->time ? e->time - 1 : e->time);
    }
}

static void keep_setting(struct run_spec *spec, const struct runner *run, int64_t until) {
    spec_clone(spec, &run->spec);
    spec->workload.clients = 0;
    spec->hash = spec->events_min = 0;
    spec->whole_plan = false;
    for (size_t i = spec->options.count; i-- > 0;)
        if (!text_lists(KEPT_OPTIONS, spec->options.at[i].name)) option_list_remove(&spec->options, i);
    struct plan faults = spec->plan;
    plan_absolute(&faults);
    spec->plan = (struct plan){.last_id = faults.last_id};
    plan_add(&spec->plan, &(struct directive){.verb = FAULT_HOLD, .timing = FAULT_AT, .draw = -1, .in_model = true});
    for (size_t i = 0; i < faults.directives.count; i++) {
        struct directive *d = &faults.directives.at[i];
        if (d->verb != FAULT_SKEW && !d->slows_disk) continue;
        if (follows_trigger(d)) { /* a schedule has no triggers */
            d->at = last_firing(run, d, until);
            d->timing = FAULT_AT;
        }
        if (d->at != NO_FIRING && d->at <= until) plan_add(&spec->plan, d);
    }
    plan_free(&faults);
}

void schedule_record(struct schedule *s, const struct runner *run, int64_t until) {
    const struct trace *t = cluster_trace(run->cluster);
    struct recorder r = {.schedule = s, .model = run->own->model, .values = json_object()};
    keep_setting(&s->spec, run, until);
    if (sim_overhear(run->cluster->runtime, t->count, keep_frame, &r) && !trace_first(t)) record_events(&r, t, until);
    for (size_t i = 0; i < r.frames.count; i++) buffer_free(&r.frames.at[i].bytes);
    array_free(&r.frames);
    lookup_free(&r.by_id);
    json_decref(r.values);
}
