/* See simulated.h. The plan holds all messages and timers, and lets one through for each step (runtime/sim/order.c).
 *
 * A plan names a message by its id, which only the simulator knows. So a first cluster takes the steps while the plan
 * is written. Then a second one runs the finished file, as `quorate replay` does, and is judged.
 *
 * A write that is to stay under way does so because its node is paused between its steps. */
#include "tools/explore/report/simulated.h"

#include <stdlib.h>
#include <string.h>

#include "base/stopwatch.h"
#include "base/text.h"
#include "cluster/reports/values.h"
#include "protocol/script/script.h"
#include "tools/explore/search/path.h"
#include "tools/run/run.h"
#include "tools/run/save.h"

#define STEP_NS INT64_C(10000000)          /* between two steps; the writes of a step take far less */
#define TIMEOUT_NS (2 * RUN_TIME_SCALE_NS) /* before a timer fires: the longest election timeout */
#define SEEDS_MAX 200                      /* that are tried for a path with a bad sector */
#define FRAME_ID 16                        /* where a frame has its id; the checksum ends at WIRE_VERSION_AT */

struct follower {
    const struct protocol *own; /* a user's; NULL: a built-in one */
    struct nodes *nodes;
    const struct step *path;
    size_t count, taken;
    size_t lap;                                /* the last steps of the path, which repeat for ever */
    bool counts;                               /* the search knows which copies of a message are in flight */
    bool queues;                               /* see path_keeps_queues */
    bool paused[EXPLORE_NODES_MAX + 1];        /* by node */
    int32_t draw;                              /* of the current step, as in a directive */
    bool damages;                              /* the path has a crash with a bad sector */
    bool rests;                                /* the path ends in a state at rest, in which the nodes owe something */
    bool retried;                              /* a proposal was refused, and is made again */
    uint32_t places[EXPLORE_NODES_MAX + 1];    /* by node, of a user's protocol */
    uint64_t sends[EXPLORE_NODES_MAX + 1];     /* by node */
    unsigned queued[EXPLORE_NODES_MAX + 1][2]; /* by node: the records in each of its place.flushes */
    uint64_t *ids;                             /* by parcel: the simulator's id of its latest copy */
    struct run_spec spec;
    struct cluster *cluster;
    bool raised;           /* a handler raised before the hold ended. A run's result does not say when */
    enum stall_kind stall; /* of a search of progress */
    struct error error;    /* why the simulator does not confirm the search */
};

static void wait_for(struct follower *f, int64_t ns) {
    f->cluster->class->run(f->cluster->runtime, cluster_now(f->cluster) + ns, NULL, 0);
}

/* Applies the directive now, and adds it to the plan. Its `effect` is as in struct input: 0 means none. */
static void direct(struct follower *f, struct directive d) {
    d.timing = FAULT_AT;
    d.target = d.node ? FAULT_NODE : 0;
    d.effect--;
    d.draw = f->draw;
    cluster_direct(f->cluster, &d, &f->error);
    d.at = cluster_now(f->cluster);
    plan_add(&f->spec.plan, &d);
}

static void set_paused(struct follower *f, uint16_t node, bool paused) {
    if (f->paused[node] != paused)
        direct(f, (struct directive){.verb = paused ? FAULT_PAUSE : FAULT_RESUME, .node = node});
    f->paused[node] = paused;
}

/* ---- steps ---- */

struct sought {
    struct bytes frame; /* of the search: it has no checksum and no id */
    uint64_t id, oldest,
        newest; /* of its copies: the first in the order of arrival, and of sending the first and last */
    size_t copies;
};

struct on_link { /* the oldest and the newest message on it; 0: there is no message */
    uint16_t from, to;
    uint64_t oldest, newest;
};

static void look_at(void *link, struct bytes frame, uint16_t from, uint16_t to, int64_t) {
    struct on_link *l = link;
    uint64_t id = wire_id(frame.data);
    if (from != l->from || to != l->to) return;
    if (!l->oldest || id < l->oldest) l->oldest = id;
    if (id > l->newest) l->newest = id;
}

static struct on_link on_link(const struct follower *f, uint16_t from, uint16_t to) {
    struct on_link l = {from, to, 0, 0};
    f->cluster->class->under_way(f->cluster->runtime, look_at, &l);
    return l;
}

static void compare(void *sought, struct bytes frame, uint16_t from, uint16_t to, int64_t arrives) {
    struct sought *s = sought;
    (void)from, (void)to, (void)arrives;
    if (frame.size != s->frame.size ||
        memcmp(frame.data + WIRE_VERSION_AT, s->frame.data + WIRE_VERSION_AT, FRAME_ID - WIRE_VERSION_AT) ||
        memcmp(frame.data + WIRE_HEADER, s->frame.data + WIRE_HEADER, frame.size - WIRE_HEADER))
        return;
    uint64_t id = wire_id(frame.data);
    if (!s->copies++) s->id = s->oldest = id;
    if (id < s->oldest) s->oldest = id;
    if (id > s->newest) s->newest = id;
}

static bool is_needed_again(const struct follower *f, uint32_t parcel) {
    for (size_t i = f->taken + 1; i < f->count; i++) {
        struct input later = f->path[i].input;
        if ((later.kind == INPUT_MESSAGE || later.kind == INPUT_LOSS) && later.what == parcel) return true;
    }
    return false;
}

/* A message's id is made of its sender and the number of that node's sends (node/host.h). */
static void count_sends(struct follower *f, const uint32_t *parcels, size_t count) {
    for (size_t i = 0; i < count; i++) {
        uint16_t from = f->nodes->parcels.at[parcel_in(parcels[i])].from;
        f->ids[parcel_in(parcels[i])] = (uint64_t)from << 40 | ++f->sends[from];
    }
}

/* On a lossy FIFO link, the search takes equal neighbours for one message. The simulator loses the others. */
static void lose_before(struct follower *f, const struct parcel *p, uint64_t id) {
    for (uint64_t oldest; !f->error.status && (oldest = on_link(f, p->from, p->to).oldest) < id;)
        direct(f, (struct directive){.verb = FAULT_LOSE, .message = oldest});
}

/* The simulator's nodes must have sent the same bytes as those of the search. But after a retry, their tickets and
 * sequence numbers differ, and messages may carry these. Then the order of the sends identifies a message. */
static void pass_message(struct follower *f, struct input input) {
    const struct parcel *p = &f->nodes->parcels.at[input.what];
    struct sought s = {bytes_of(f->nodes->bytes.data + p->at, p->size)};
    f->cluster->class->under_way(f->cluster->runtime, compare, &s);
    bool queued = f->queues && parcel_is_own(p);
    if (f->nodes->fifo || queued) s.id = input.newest ? s.newest : s.oldest;
    if (!s.copies && f->retried) s.id = f->ids[input.what];
    if (f->nodes->fifo && s.copies && !input.newest) lose_before(f, p, s.id);
    bool copy = f->nodes->fifo || f->counts ? input.stays : s.copies == 1 && is_needed_again(f, input.what);
    if (!s.id)
        error_set(&f->error, QRT_EFAILED, "the message of step %zu was never sent there", f->taken + 1);
    else if (input.kind == INPUT_LOSS)
        direct(f, (struct directive){.verb = FAULT_LOSE, .message = s.id});
    else
        direct(f, (struct directive){.verb = FAULT_DELIVER, .message = s.id, .copy = copy && !queued});
}

/* Before its first write, a client opens a session. */
static void ask(struct follower *f, struct directive d, uint32_t operation) {
    const struct register_operation *op = &f->nodes->clients->operations[operation];
    d.from = (uint16_t)(QRT_CLIENT + op->client);
    direct(f, d);
    for (int left = 1 + op->opens; left && !f->error.status; left--) {
        uint64_t request = on_link(f, d.from, d.node).newest;
        if (!request) error_set(&f->error, QRT_EFAILED, "the client of step %zu sent no request there", f->taken + 1);
        if (request) direct(f, (struct directive){.verb = FAULT_DELIVER, .message = request});
        if (left == 1) break;
        set_paused(f, d.node, place_is_writing(&f->nodes->places.at[f->path[f->taken].place]));
        wait_for(f, STEP_NS);
        set_paused(f, d.node, false);
    }
}

static void propose(struct follower *f, uint16_t node, struct input input) {
    struct directive d = {.verb = FAULT_PROPOSE, .node = node, .group_count = input.refusers != 0};
    struct bytes value = f->nodes->proposals[input.what];
    text_format(d.value, sizeof d.value, "%.*s", (int)value.size, (const char *)value.data);
    if (f->nodes->clients) return ask(f, d, input.what);
    for (unsigned i = 0; i < EXPLORE_NODES_MAX; i++) d.group_of[i + 1] = input.refusers >> i & 1;
    direct(f, d);
}

/* Runs until that number of further writes are durable. Those of one group commit become durable together. */
static void await_writes(struct follower *f, unsigned writes) {
    const struct trace *t = cluster_trace(f->cluster);
    int64_t until = cluster_now(f->cluster) + STEP_NS;
    for (uint64_t seen = t->count; writes; writes -= trace_at(t, seen++)->kind == QRT_KIND_STORED) {
        struct condition one = {CONDITION_EVENTS, 0, seen + 1};
        if (f->cluster->class->run(f->cluster->runtime, until, &one, 0)) return;
    }
}

/* A restart cannot name the outcome of its draws, so one more hold does. */
static void restart(struct follower *f, uint16_t node, const struct reaction *r) {
    if (r->draws.count > r->before_restart) {
        f->draw = (int32_t)(r->draws.drawn / r->before_restart);
        direct(f, (struct directive){.verb = FAULT_HOLD});
    }
    direct(f, (struct directive){.verb = FAULT_RESTART, .node = node});
}

static void direct_crash(struct follower *f, const struct step *step) {
    const struct place *p = &f->nodes->places.at[step->place];
    uint8_t disk = p->damaged || step->input.disk == DISK_UNREADABLE ? QRT_DISK_DAMAGED : QRT_DISK_LOST;
    if (step->input.disk == DISK_WIPED) disk = QRT_DISK_WIPED;
    f->damages = f->damages || disk == QRT_DISK_DAMAGED;
    direct(f, (struct directive){.verb = FAULT_CRASH, .node = p->node, .disk = disk, .effect = step->input.effects});
    f->paused[p->node] = false;
}

static void crash(struct follower *f, const struct step *step, const struct reaction *r) {
    if (step->input.crash) await_writes(f, step->input.crash - 1u);
    wait_for(f, 1000);
    direct_crash(f, step);
    if (!nodes_restart_at_once(f->nodes)) return;
    wait_for(f, STEP_NS);
    restart(f, f->nodes->places.at[step->place].node, r);
}

static bool splits_writes(const struct follower *f) {
    return f->nodes->protocol->model->splits_writes;
}

/* The step's records that become durable before its write stalls. */
static unsigned kept_in_stall(struct input input) {
    return input.write > WRITE_LOST ? input.write - (unsigned)WRITE_LOST : 0;
}

static void queue_records(struct follower *f, const struct reaction *r) {
    const struct place *p = &f->nodes->places.at[r->to];
    if (p->flushes) f->queued[p->node][p->flushes - 1] += p->stalled ? kept_in_stall(r->input) : r->written;
}

/* Lets these records become durable, unless they wait for a flush. */
static void await_stall(struct follower *f, const struct step *step) {
    if (!kept_in_stall(step->input) || f->nodes->places.at[step->place].flushes) return;
    await_writes(f, kept_in_stall(step->input));
    wait_for(f, 1000);
}

/* The node's oldest flush ends. */
static void flush(struct follower *f, uint16_t node) {
    unsigned *queued = f->queued[node];
    set_paused(f, node, false);
    await_writes(f, splits_writes(f) ? queued[0] : 1);
    wait_for(f, 1000);
    queued[0] = queued[1];
    queued[1] = 0;
}

struct named_timer {
    const char *name;
    uint32_t id;
};

static void compare_name(void *timer, const char *field, const char *value) {
    struct named_timer *t = timer;
    size_t length = strlen(SCRIPT_TIMER_FIELD);
    if (!strncmp(field, SCRIPT_TIMER_FIELD, length) && !strcmp(value, t->name))
        t->id = (uint32_t)strtoull(field + length, NULL, 10);
}

/* A user's node numbers its timers as it first uses them, and a search numbers those of all nodes. */
static uint32_t timer_of(const struct follower *f, const struct step *step) {
    const struct place *p = &f->nodes->places.at[step->place];
    if (!f->own) return step->input.what;
    struct named_timer t = {f->nodes->protocol->untimed->timer_name(p->live, step->input.what), 0};
    f->cluster->class->inspect(f->cluster->runtime, p->node, compare_name, &t);
    return t.id;
}

static void take(struct follower *f, const struct step *step) {
    uint16_t node = f->nodes->places.at[step->place].node;
    struct input input = step->input;
    const struct reaction r = *nodes_step(f->nodes, step->place, input);
    uint32_t outcomes = r.before_restart ? r.before_restart : r.draws.count; /* of the step itself */
    f->draw = r.draws.count ? (int32_t)(r.draws.drawn % outcomes) : -1;
    wait_for(f, input.kind == INPUT_TIMER ? TIMEOUT_NS : STEP_NS - cluster_now(f->cluster) % STEP_NS);
    if (input.kind != INPUT_CRASH && input.kind != INPUT_LOSS) set_paused(f, node, false);
    if (input.effects && input.crash != CRASH_WHEN_DURABLE) direct_crash(f, step);
    switch ((enum input_kind)input.kind) {
    case INPUT_MESSAGE:
    case INPUT_LOSS: pass_message(f, input); break;
    case INPUT_TIMER:
        direct(f, (struct directive){.verb = FAULT_EXPIRE, .node = node, .timer = timer_of(f, step)});
        break;
    case INPUT_PROPOSE: propose(f, node, input); break;
    case INPUT_RESTART: restart(f, node, &r); break;
    case INPUT_FLUSH: flush(f, node); break;
    case INPUT_CRASH: break;
    }
    if (input.crash == CRASH_WHEN_DURABLE && splits_writes(f)) await_writes(f, r.written - 1u);
    if (input.crash == CRASH_WHEN_DURABLE) direct_crash(f, step);
    if (!input.effects && (input.crash || input.kind == INPUT_CRASH)) crash(f, step, &r);
    await_stall(f, step);
    set_paused(f, node, place_is_writing(&f->nodes->places.at[r.to]));
    queue_records(f, &r);
    f->places[node] = r.to;
    if (r.sent_count) count_sends(f, f->nodes->sent.at + r.sent, r.sent_count);
    f->retried = f->retried || r.retried;
}

static void note_id(void *ids, struct bytes frame, uint16_t from, uint16_t to, int64_t arrives) {
    uint64_t id = wire_id(frame.data);
    (void)from, (void)to, (void)arrives;
    buffer_append(ids, &id, sizeof id);
}

/* The path ends at rest (rest.h): each message that is left changes nothing, or may be lost. */
static void lose_rest(struct follower *f) {
    scoped_buffer ids = {};
    f->cluster->class->under_way(f->cluster->runtime, note_id, &ids);
    for (struct reader r = reader_of(bytes_of(ids.data, ids.size)); reader_left(&r);)
        direct(f, (struct directive){.verb = FAULT_LOSE, .message = read_u64(&r)});
}

/* ---- the run ---- */

static void describe(const struct wanted *w, unsigned seed, struct run_spec *spec) {
    *spec = (struct run_spec){.seed = seed,
                              .patience = RUN_PATIENCE_ELECTING,
                              .nodes = (uint16_t)w->nodes,
                              .keeps_nodes = nodes_are_kept(w->protocol, w->nodes),
                              .election_timeout = RUN_TIME_SCALE_NS};
    text_format(spec->protocol, sizeof spec->protocol, "%s", w->protocol->name);
    workload_standard(&spec->workload, "kv");
    spec->workload.clients = 0;
    spec_set(spec, "nodes", "%u", spec->nodes);
    spec_set(spec, "seed", "%u", seed);
    if (*w->bug) spec_set(spec, "bug", "%s", w->bug);
}

/* Adds the protocol's options that are not at their defaults and have an effect. */
static void describe_options(const struct wanted *w, struct run_spec *spec) {
    struct cluster_options cluster;
    const struct option_table tables[] = {w->protocol->options, cluster_option_table};
    void *const options[] = {w->options, &cluster};
    scoped_buffer text = {};
    struct error ignored;
    option_read(&cluster_option_table, &cluster, spec->options.at, spec->options.count, &ignored);
    for (const struct option_spec *s = tables[0].specs; s && s->name; s++) {
        if (option_used(tables, options, 2, s->name, &ignored) != OPTION_USED) continue;
        buffer_clear(&text);
        option_print(s, w->options, &text);
        spec_replace(spec, s->name, buffer_text(&text));
    }
}

static struct runner *start(struct follower *f) {
    struct run_spec copy;
    spec_clone(&copy, &f->spec);
    return runner_new_with(&copy, f->own, true, NULL, &f->error);
}

/* The first starts come before any step of a plan, so the holds at its beginning name their draws. */
static void plan_starts(struct follower *f) {
    struct directive hold = {.verb = FAULT_HOLD, .timing = FAULT_AT, .effect = -1, .draw = -1};
    plan_add(&f->spec.plan, &hold);
    hold.target = FAULT_NODE;
    for (size_t i = 0; i < nodes_starts(f->nodes); i++) {
        const struct reaction *r = nodes_step(f->nodes, f->path[i].place, f->path[i].input);
        hold.node = f->nodes->places.at[r->to].node;
        hold.draw = (int32_t)r->draws.drawn;
        if (r->draws.count) plan_add(&f->spec.plan, &hold);
    }
}

static void take_starts(struct follower *f) {
    wait_for(f, 0);
    count_sends(f, f->nodes->sent.at, f->nodes->begun_sent);
    for (; f->taken < nodes_starts(f->nodes); f->taken++) {
        const struct reaction *r = nodes_step(f->nodes, f->path[f->taken].place, f->path[f->taken].input);
        const struct place *p = &f->nodes->places.at[r->to];
        if (r->sent_count) count_sends(f, f->nodes->sent.at + r->sent, r->sent_count);
        set_paused(f, p->node, place_is_writing(p) || p->down);
        queue_records(f, r);
        f->places[p->node] = r->to;
    }
    for (const struct step *step = f->path; step < f->path + f->taken; step++) {
        uint16_t node = f->nodes->places.at[step->place].node;
        if (!step->input.crash && !kept_in_stall(step->input)) continue;
        wait_for(f, STEP_NS); /* so that the next durable writes are those of this node */
        set_paused(f, node, false);
        await_stall(f, step);
        if (step->input.crash)
            crash(f, step, nodes_step(f->nodes, step->place, step->input));
        else
            set_paused(f, node, true);
    }
}

static void take_steps(struct follower *f, const struct wanted *w) {
    const struct specification *claims = protocol_specification(w->protocol);
    int64_t last_lap = 0;
    for (; f->taken < f->count && !f->error.status; f->taken++) {
        if (f->taken == f->count - f->lap) last_lap = cluster_now(f->cluster);
        take(f, &f->path[f->taken]);
    }
    wait_for(f, STEP_NS);
    /* Decisions that the search has seen may still wait for these. */
    for (uint16_t node = 1; node <= nodes_starts(f->nodes) && f->stall == STALL_UNSAFE; node++) {
        const struct place *p = &f->nodes->places.at[f->places[node]];
        for (unsigned left = p->flushes; left; left--) flush(f, node);
        set_paused(f, node, p->stalled);
    }
    if (f->stall == STALL_UNSETTLED && claims->of[CLAIM_THEN])
        f->spec.repeats_from = f->lap ? last_lap + 1 : cluster_now(f->cluster);
}

static void write_plan(struct follower *f, const struct wanted *w) {
    plan_starts(f);
    struct runner *r = start(f);
    if (!r) return;
    f->cluster = r->cluster;
    f->ids = mem_zero(f->nodes->parcels.count + 1, sizeof *f->ids);
    take_starts(f);
    take_steps(f, w);
    if (f->rests && checkers_owed(f->cluster->checkers)) lose_rest(f);
    if (f->stall != STALL_UNSAFE) f->spec.decided_by = cluster_now(f->cluster);
    if (f->stall == STALL_DEADLOCK) f->spec.stall = RUN_DEADLOCK;
    if (f->stall == STALL_UNSETTLED) f->spec.stall = RUN_UNSETTLED;
    if (f->stall == STALL_OWING) f->spec.stall = RUN_OWING;
    /* Without the hold, a user's protocol may send without end, and so outgrow any budget. */
    if (f->own) f->spec.until = cluster_now(f->cluster) + STEP_NS / 2;
    wait_for(f, STEP_NS);
    const struct trace *t = cluster_trace(f->cluster);
    for (uint64_t i = trace_first(t); i < t->count; i++)
        f->raised = f->raised || trace_at(t, i)->kind == QRT_KIND_RAISE;
    direct(f, (struct directive){.verb = FAULT_HEAL});
    free(f->ids);
    runner_free(r);
}

/* What the search has found must be violated before the hold ends. */
static void judge(struct follower *f, const struct run_result *result, const struct verdicts *found) {
    int64_t end = f->spec.plan.directives.at[f->spec.plan.directives.count - 1].at;
    VERDICTS_EACH(p, found) {
        const struct property *there = verdicts_find(&result->verdicts, p->name);
        if (p->verdict != VERDICT_VIOLATED || (f->raised && !strcmp(p->name, NO_EXCEPTION))) continue;
        if (!there || there->verdict != VERDICT_VIOLATED || there->time >= end)
            error_set(&f->error, QRT_EFAILED, "%s is not violated there", p->name);
    }
}

/* The violation in the form of a campaign's report. */
static json_t *violation_of(const struct wanted *w, const struct runner *r, struct buffer *text) {
    scoped_buffer file = {};
    struct save save;
    struct error e = {0};
    const char *folder = json_string_value(json_object_get(w->root, "save"));
    spec_print(&r->spec, r->result.hash, result_violated(&r->result), &file);
    json_t *run = text_to_json(file.data, file.size, 0, NULL);
    json_t *violation = json_pack("{s:i, s:O, s:f, s:o, s:o}", "seed", (int)r->spec.seed, "properties",
                                  json_object_get(run, "violated"), "time", (double)result_time(&r->result) / 1e9,
                                  "text", words_value(result_text(&r->result)), "run", run);
    scoped_char *name = mem_format("explored-%s", r->spec.protocol);
    if (folder && *folder && !save_begin(&save, folder, name, w->bug, &e) &&
        save_write(&save, r->spec.seed, buffer_text(&file))) {
        char *path = save_path(&save, r->spec.seed);
        json_t *remarks = save_remarks(&save);
        put_text(violation, "file", path);
        for (size_t i = 0; i < json_array_size(remarks); i++)
            buffer_printf(text, "\n%s", text_of(json_array_get(remarks, i)));
        json_decref(remarks);
        free(path);
    } else if (folder && *folder) {
        buffer_printf(text, "\nthe run is not saved: %s", e.status ? e.text : save.why);
    }
    return violation;
}

static struct follower follower_of(const struct wanted *w, struct nodes *n, const struct stall *run) {
    return (struct follower){.own = w->own ? w->caller->own : NULL,
                             .nodes = n,
                             .path = run->path,
                             .count = run->unrolled,
                             .lap = run->count - run->stem,
                             .counts = w->own && (nodes_tracked(n) || w->bounds.copies),
                             .queues = path_keeps_queues(n, run->path, run->unrolled),
                             .draw = -1,
                             .stall = run->kind};
}

static void write_run(struct follower *f, const struct wanted *w, unsigned seed) {
    describe(w, seed, &f->spec);
    describe_options(w, &f->spec);
    f->spec.code = json_incref(json_object_get(w->root, "code"));
    write_plan(f, w);
}

json_t *simulated_run(const struct wanted *w, struct nodes *n, const struct stall *run) {
    struct follower f = follower_of(w, n, run);
    scoped_buffer file = {};
    write_run(&f, w, 1);
    spec_print(&f.spec, 0, NULL, &file);
    json_t *value = f.error.status ? words_value(f.error.text) : text_to_json(file.data, file.size, 0, NULL);
    spec_free(&f.spec);
    return value;
}

/* Returns the finished run, or NULL. f->error says whether it confirms the search. */
static struct runner *follow(struct follower *f, const struct wanted *w, unsigned seed, const struct verdicts *found) {
    VERDICTS_EACH(p, found) f->rests = f->rests || (p->at_end && p->verdict == VERDICT_VIOLATED && !w->eventually);
    write_run(f, w, seed);
    struct runner *r = f->error.status ? NULL : start(f);
    if (!r) return NULL;
    runner_step(r, 0);
    if (runner_spent(r, &f->error)) return r;
    judge(f, &r->result, found);
    return r;
}

static bool is_late(const struct wanted *w) {
    return w->bounds.time_ns && stopwatch_ns() - w->since > w->bounds.time_ns;
}

static void follower_free(struct follower *f, struct runner *r) {
    if (r) runner_free(r);
    spec_free(&f->spec);
}

/* The seed decides which sector the simulator damages, so a path that needs a certain sector may need several. */
void simulated_report(const struct wanted *w, struct nodes *n, const struct stall *run, const struct verdicts *found,
                      json_t *report, struct buffer *text) {
    struct follower f;
    struct runner *r;
    for (unsigned seed = 1;; seed++) {
        f = follower_of(w, n, run);
        r = follow(&f, w, seed, found);
        if (!f.error.status || !f.damages || seed == SEEDS_MAX || is_late(w)) break;
        follower_free(&f, r);
    }
    bool fails_at_once = f.count == nodes_starts(n) && f.error.status == QRT_ESCRIPT;
    if (fails_at_once) {
        buffer_printf(text, "\nthe simulator cannot start this cluster either, so there is no run");
    } else if (f.error.status) {
        buffer_printf(
            text,
            "\nNOT CONFIRMED: the simulator did not repeat this run: %s. Either the protocol depends on time or chance "
            "in a way that the search does not see, or this is a bug of Quorate",
            f.error.text);
    } else {
        buffer_printf(text, "\nthe simulator has repeated this run, with the same violation");
        json_array_append_new(json_object_get(report, "violations"), violation_of(w, r, text));
    }
    put_bool(report, "confirmed", fails_at_once || !f.error.status);
    follower_free(&f, r);
}
