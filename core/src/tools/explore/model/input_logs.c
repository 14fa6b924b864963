/* See input_logs.h. */
#include "tools/explore/model/input_logs.h"

#include <stdlib.h>
#include <string.h>

#include "base/cbor.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/text.h"

static const char DIFFERS[] =
    "acts differently when the same inputs come again. A search needs handlers that depend on the node's own state "
    "alone: no variables that nodes share, no real time, no order of a set, and no randomness but self.random";
#define TOO_MANY                                                                                                      \
    "draws a random number with too many outcomes to try them all. One step may have 256 combinations of draws from " \
    "a list or a range, such as randrange(2); random() and getrandbits() may only set the delay of a timer"

#define COPY_AFTER 20000    /* replayed inputs; a smaller search would not earn back the tests of its copies */
#define COPY_LENGTH 4       /* a shorter log is replayed in less time than a copy takes */
#define COPY_BYTES_MAX 2048 /* of a saved state; the memory budget would not cover larger originals */
#define COMPARE_FIRST 200   /* trials on copies that are compared with a replay, */
#define COMPARE_EVERY 61    /* and the interval after them */

struct sample { /* see struct script_search */
    uint32_t number, only;
};
#define FIRST_SAMPLE ((struct sample){0})

struct outcome { /* of one run of a step; the effects are in input_logs.out */
    uint32_t state;
    uint64_t effects, order;
};

void input_logs_free(struct input_logs *l) {
    for (size_t i = 0; i < l->logs.count; i++)
        if (l->logs.at[i].shown) l->protocol->destroy(l->logs.at[i].shown);
    for (size_t i = 0; i < 2 * EXPLORE_NODES_MAX; i++)
        if (l->kept[i / 2][i % 2].node) l->protocol->destroy(l->kept[i / 2][i % 2].node);
    array_free(&l->states);
    array_free(&l->logs);
    array_free(&l->trials);
    array_free(&l->checks);
    free(l->search.timers.names);
    lookup_free(&l->states_by);
    lookup_free(&l->trials_by);
    state_cache_free(&l->cache);
    outbox_free(&l->out);
    outbox_free(&l->done);
    buffer_free(&l->bytes);
    buffer_free(&l->scratch);
}

/* "Echo cannot be explored: when n2 receives ["ping", "a"] from n1, it ...". The first reason is kept. */
static void refuse(struct input_logs *l, const struct trial *t, const char *why) {
    if (l->refused.status) return;
    l->erratic = why == DIFFERS;
    scoped_buffer does = {};
    struct bytes data = input_logs_bytes(l, t->input.data);
    if (t->input.kind == EVENT_START) buffer_printf(&does, "starts");
    if (t->input.kind == EVENT_PROPOSE)
        buffer_printf(&does, t->input.client ? "receives an operation" : "receives a proposal");
    if (t->input.kind == EVENT_TIMER) buffer_printf(&does, "times out (\"%s\")", l->search.timers.names[t->input.what]);
    if (t->input.kind == EVENT_MESSAGE) {
        buffer_printf(&does, "receives ");
        cbor_print_brief(data, &does);
        buffer_printf(&does, " from n%u", t->input.what);
    }
    error_set(&l->refused, QRT_EUNSUPPORTED, "%s cannot be explored: when n%u %s, it %s", l->protocol->name,
              l->states.at[t->from].node, buffer_text(&does), why);
}

static void refuse_copies(struct input_logs *l, const struct trial *t) {
    l->unfaithful = l->unfaithful || !l->refused.status;
    refuse(l, t, DIFFERS);
}

/* ---- states and logs ---- */

static struct span keep(struct input_logs *l, struct bytes data) {
    struct span s = {(uint32_t)l->bytes.size, data.size};
    CHECK(l->bytes.size + data.size < UINT32_MAX);
    buffer_append(&l->bytes, data.data, data.size);
    return s;
}

static bool is_kept(const struct input_logs *l, struct span s, struct bytes data) {
    return s.size == data.size && (!s.size || !memcmp(l->bytes.data + s.at, data.data, s.size));
}

static uint32_t state_of(struct input_logs *l, uint16_t node, enum own_phase phase, struct bytes saved) {
    uint64_t hash = hash_bytes(saved.data, saved.size, (uint64_t)node << 8 | phase);
    for (struct probe p = lookup_probe(&l->states_by, hash); lookup_next(&p);) {
        const struct own_state *s = &l->states.at[p.place];
        if (s->node == node && s->phase == phase && is_kept(l, s->saved, saved)) return p.place;
    }
    lookup_add(&l->states_by, hash, l->states.count);
    return (uint32_t)array_push(&l->states, (struct own_state){.saved = keep(l, saved), .node = node, .phase = phase});
}

static void add_check(struct input_logs *l, uint32_t log, uint32_t trial) {
    array_push(&l->checks, (struct check){log, trial});
}

/* Adds the log, unless its state has one with the same order of dicts. False: the state has too many orders. */
static bool add_log(struct input_logs *l, struct input_log log) {
    struct own_state *s = &l->states.at[log.state];
    uint32_t last = s->log;
    for (uint32_t i = 0, at = s->log; i < s->log_count; i++, at = l->logs.at[last = at].other)
        if (l->logs.at[at].order == log.order) return true;
    if (s->log_count == ORDERS_MAX) return false;
    array_reserve(&l->logs, l->logs.count + 1);
    l->logs.at[l->logs.count] = log;
    *(s->log_count++ ? &l->logs.at[last].other : &s->log) = (uint32_t)l->logs.count;
    for (uint32_t t = s->last_trial; t; t = l->trials.at[t - 1].earlier) add_check(l, (uint32_t)l->logs.count, t - 1);
    l->logs.count++;
    return true;
}

uint32_t input_logs_begin(struct input_logs *l, uint16_t node, const struct bytes *stored) {
    uint32_t state = state_of(l, node, stored ? OWN_STORED : OWN_NEW, stored ? *stored : bytes_text(""));
    add_log(l, (struct input_log){.state = state});
    return state;
}

/* ---- running the user's code ---- */

/* Sends between two writes or notes may leave in any order, except on one FIFO link. So their order is not hashed. */
static uint64_t hash_effects(const struct input_logs *l) {
    const struct outbox *out = &l->out;
    uint64_t ordered = 0, others = 0, marks = 0, sent[EXPLORE_NODES_MAX + 1] = {0};
    for (size_t i = 0; i < out->effects.count; i++) {
        const struct effect *e = &out->effects.at[i];
        uint64_t hash = hash_bytes(out->arena.data + e->offset, e->size, (uint64_t)e->kind << 8 | e->flags);
        const uint64_t fields[] = {e->peer, e->term, e->index, e->a, e->b, e->c, e->d};
        if (e->kind == FX_NOTE || e->kind == FX_REPLY) hash = hash_fold_all(hash, fields, 7);
        if (e->kind == FX_TIMER) hash = hash_fold(hash_fold(hash, e->a), (int64_t)e->b == INT64_MAX);
        bool in_order = l->fifo || (l->queues && e->peer == out->node);
        if (e->kind == FX_SEND && in_order && e->peer <= EXPLORE_NODES_MAX) hash = hash_fold(hash, sent[e->peer]++);
        marks += e->kind == FX_PERSIST || e->kind == FX_NOTE;
        if (e->kind == FX_SEND || e->kind == FX_REPLY)
            others += hash_fold(hash, marks);
        else
            ordered = hash_fold(ordered, hash);
    }
    return hash_fold(ordered, others);
}

/* Returns the hash of the effects. */
static uint64_t give(struct input_logs *l, void *node, const struct trial *t, struct sample sample) {
    struct bytes data = input_logs_bytes(l, t->input.data);
    struct message m = {.kind = WIRE_SCRIPT, .from = (uint16_t)t->input.what, .as.script = {SCRIPT_FORM, data}};
    struct event e = {.kind = (uint8_t)t->input.kind};
    if (e.kind == EVENT_START) e.as.start.how = (uint8_t)t->input.what;
    if (e.kind == EVENT_MESSAGE) e.as.message = &m;
    if (e.kind == EVENT_TIMER) e.as.timer.id = t->input.what;
    if (e.kind == EVENT_PROPOSE) {
        e.as.propose.token = t->input.ticket;
        e.as.propose.asker = (struct asker){t->input.client, t->input.what};
        e.as.propose.kind = t->input.client ? ENTRY_COMMAND : ENTRY_OPAQUE;
        e.as.propose.data = data;
    }
    l->search = (struct script_search){.timers = l->search.timers,
                                       .restarts = l->search.restarts,
                                       .draws.wanted = t->draw,
                                       .sample = sample.number,
                                       .only = sample.only};
    outbox_clear(&l->out);
    l->out.node = l->states.at[t->from].node;
    l->protocol->step(node, &e, &l->out);
    if (l->search.clock)
        refuse(l, t, "reads the clock. A search has no time, only orders of events; use a timer instead");
    if (l->search.timers.count > 32)
        refuse(l, t, "uses one timer too many. In a search all nodes have 32 names of timers");
    return hash_effects(l);
}

static void *create(struct input_logs *l, const struct own_state *s) {
    void *node = l->protocol->create(&(struct protocol_config){.node = s->node,
                                                               .members = l->members,
                                                               .member_count = l->member_count,
                                                               .context = protocol_class(l->protocol)});
    script_searched(node, &l->search);
    if (s->phase == OWN_STORED)
        l->protocol->step(node, &(struct event){.kind = EVENT_RECORD, .as.record.data = input_logs_bytes(l, s->saved)},
                          &l->out);
    return node;
}

static void discard(struct input_logs *l, struct kept_node *k) {
    if (k->node) l->protocol->destroy(k->node);
    *k = (struct kept_node){0};
}

/* Brings a node to the end of that log. It goes on if it is on the way there; else a new node replaces it. */
static void rebuild(struct input_logs *l, struct kept_node *k, uint32_t log) {
    if (k->node && k->log == log) return;
    if (k->is_copy) discard(l, k);
    uint32_t *trials = mem_alloc((l->logs.at[log].length + 1u) * sizeof *trials), count = 0, at = log;
    for (; l->logs.at[at].length && !(k->node && k->log == at); at = l->logs.at[at].before)
        trials[count++] = l->logs.at[at].trial;
    if (k->node && k->log != at) l->protocol->destroy(k->node);
    if (!k->node || k->log != at) k->node = create(l, &l->states.at[l->logs.at[at].state]);
    l->replayed += count;
    while (count && !l->refused.status) {
        struct trial *t = &l->trials.at[trials[--count]];
        if (give(l, k->node, t, FIRST_SAMPLE) == t->effects)
            t->only_on_copies = false;
        else if (t->only_on_copies)
            refuse_copies(l, t);
        else
            refuse(l, t, DIFFERS);
    }
    k->log = log;
    free(trials);
}

/* Computes the state of a node that has run that trial. If the class cannot save the node, it has noted why. */
static void look_at(struct input_logs *l, void *node, const struct trial *t, struct outcome *o) {
    const struct script_class *class = protocol_class(l->protocol);
    uint16_t id = l->states.at[t->from].node;
    buffer_clear(&l->scratch);
    struct state_query q = {.cache = &l->cache, .entry = {.node = id, .noted = script_noted(node)}};
    if (!script_own(node) || !class->save_unless_known(class->context, script_own(node), &q, &l->scratch))
        refuse(l, t, "cannot be saved");
    if (q.found) {
        o->state = q.entry.state;
        o->order = q.entry.order;
        return;
    }
    l->unordered = l->unordered || q.unordered;
    buffer_append(&l->scratch, &q.entry.noted, sizeof q.entry.noted);
    size_t saved = l->scratch.size;
    class->describe(class->context, script_own(node), &l->scratch);
    const char *both = buffer_text(&l->scratch);
    o->order = q.entry.order = hash_bytes(both + saved, l->scratch.size - saved, 0);
    o->state = q.entry.state = state_of(l, id, OWN_RUNS, bytes_of(both, l->ordered ? l->scratch.size : saved));
    l->states.at[o->state].canonical = (uint32_t)saved;
    state_cache_add(&q);
}

static void *shown_node(struct input_logs *l, uint32_t log) {
    struct kept_node k = {l->logs.at[log].shown, log};
    if (!l->refused.status) rebuild(l, &k, log);
    return l->logs.at[log].shown = k.node;
}

/* A copy of a set or a table may have another order. Then this log is replayed. */
static void test_copy(struct input_logs *l, void *copy, struct input_log *log) {
    struct outcome o = {0};
    look_at(l, copy, &l->trials.at[log->trial], &o);
    log->copy = o.state == log->state && o.order == log->order ? COPY_EQUAL : COPY_DIFFERENT;
    if (input_logs_differ(l, o.state, log->state)) refuse_copies(l, &l->trials.at[log->trial]);
}

/* Replaces the node by a copy of one at the end of that log, if that is quicker than a replay, and as good. */
static void try_copy(struct input_logs *l, struct kept_node *k, uint32_t number) {
    struct input_log *log = &l->logs.at[number];
    if (l->replays || l->replayed < COPY_AFTER || log->length < COPY_LENGTH || log->copy == COPY_DIFFERENT) return;
    if (!log->shown && l->states.at[log->state].canonical > COPY_BYTES_MAX) return;
    void *original = shown_node(l, number);
    if (l->refused.status) return;
    discard(l, k);
    *k = (struct kept_node){script_copy(original, &(struct error){0}), number, .is_copy = true};
    if (!k->node) log->copy = COPY_DIFFERENT;
    if (log->copy == COPY_UNTESTED) test_copy(l, k->node, log);
    if (log->copy != COPY_EQUAL) discard(l, k);
}

static struct outcome run_on(struct input_logs *l, struct kept_node *k, uint32_t log, const struct trial *t,
                             struct sample sample) {
    struct outcome o = {0};
    if (!l->refused.status) rebuild(l, k, log);
    if (!l->refused.status) o.effects = give(l, k->node, t, sample);
    if (l->refused.status) return o;
    const struct effect *last = l->out.effects.count ? &l->out.effects.at[l->out.effects.count - 1] : NULL;
    if (last && last->kind == FX_RAISE)
        o.state =
            state_of(l, l->states.at[t->from].node, OWN_RAISED, bytes_of(l->out.arena.data + last->offset, last->size));
    else
        look_at(l, k->node, t, &o);
    return o;
}

/* Runs a trial after that log of its state. Most inputs change nothing, and then the node serves for the next one. */
static struct outcome run(struct input_logs *l, uint32_t log, const struct trial *t, struct sample sample) {
    struct kept_node *k = &l->kept[l->states.at[t->from].node - 1][sample.number || sample.only];
    if (!k->node || k->log != log) try_copy(l, k, log);
    struct outcome o = run_on(l, k, log, t, sample);
    if (o.state != t->from || o.order != l->logs.at[log].order) k->log = UINT32_MAX;
    l->reordered = l->reordered || (o.state == t->from && o.order != l->logs.at[log].order);
    return o;
}

/* Runs a trial on a new copy and after a replay, and compares the results. */
static void compare_copy(struct input_logs *l, uint32_t log, const struct trial *t) {
    struct kept_node copy = {0}, replayed = {0};
    try_copy(l, &copy, log);
    if (!copy.node) return;
    struct outcome a = run_on(l, &copy, log, t, FIRST_SAMPLE), b = run_on(l, &replayed, log, t, FIRST_SAMPLE);
    if (a.state != b.state || a.effects != b.effects) refuse_copies(l, t);
    discard(l, &copy);
    discard(l, &replayed);
}

static bool agrees(const struct trial *t, struct outcome o) {
    return o.state == t->to && o.effects == t->effects;
}

static void refuse_length(struct input_logs *l, uint32_t trial) {
    char why[ERROR_TEXT_MAX];
    text_format(
        why, sizeof why,
        "reaches yet another new state, after %u of them in a row, so it seems that the search would never end. "
        "%s. If it does end, raise `inputs`",
        l->length_max,
        l->trials.at[trial].input.kind == EVENT_TIMER
            ? "Bound what its timeouts count, such as a term, or run a campaign"
            : "Let a repeated message change nothing, or set duplicates to 0 or 1; and bound what is counted");
    refuse(l, &l->trials.at[trial], why);
}

/* Returns whether the trial has led to a new log, which is then the last. */
static bool extend_log(struct input_logs *l, uint32_t log, uint32_t trial, struct outcome o) {
    size_t known = l->logs.count;
    uint32_t length = l->logs.at[log].length + 1;
    if (length - 1 > l->length_max && !l->states.at[o.state].log_count) /* the start is no input */
        refuse_length(l, trial);
    else if (!add_log(l, (struct input_log){o.state, length, log, trial, .order = o.order}))
        l->sampled = true;
    return l->logs.count > known;
}

/* ---- trials ---- */

static bool sets_timer(const struct outbox *out) {
    for (size_t i = 0; i < out->effects.count; i++)
        if (out->effects.at[i].kind == FX_TIMER) return true;
    return false;
}

static uint64_t hash_delays(const struct outbox *out) {
    uint64_t hash = 0;
    for (size_t i = 0; i < out->effects.count; i++)
        if (out->effects.at[i].kind == FX_TIMER) hash = hash_fold(hash, out->effects.at[i].b);
    return hash;
}

/* Varies each draw alone, until a delay changes. A draw that sets no delay is there to decide something else, in
 * outcomes that the samples have missed. Returns whether all these runs agree with the trial. */
static bool test_draws(struct input_logs *l, uint32_t log, const struct trial *t) {
    bool alike = agrees(t, run(l, log, t, (struct sample){SAMPLE_PLAIN}));
    uint64_t delays = hash_delays(&l->out);
    for (uint32_t draw = 1, count = l->search.wide; alike && !l->undrawn && draw <= count; draw++) {
        bool varies = false;
        for (uint32_t number = 0; alike && !varies && number < DRAW_SAMPLES; number++) {
            alike = agrees(t, run(l, log, t, (struct sample){number, draw}));
            varies = hash_delays(&l->out) != delays;
        }
        l->undrawn = !varies;
    }
    return alike;
}

/* Stores the effects of the latest run in the trial. */
static void keep_effects(struct input_logs *l, struct trial *t) {
    t->effect = (uint32_t)l->done.effects.count;
    t->effect_count = (uint32_t)l->out.effects.count;
    array_reserve(&l->done.effects, l->done.effects.count + l->out.effects.count);
    for (size_t i = 0; i < l->out.effects.count; i++) {
        struct effect e = l->out.effects.at[i];
        e.offset = keep(l, bytes_of(l->out.arena.data + e.offset, e.size)).at;
        l->done.effects.at[l->done.effects.count++] = e;
    }
}

/* Returns the next outcome of the draws; 0: this was the last. */
static uint32_t add_trial(struct input_logs *l, struct trial t) {
    uint32_t log = l->states.at[t.from].log, number = (uint32_t)l->trials.count;
    struct outcome o = run(l, log, &t, FIRST_SAMPLE);
    if (l->refused.status) return 0;
    const struct script_search did = l->search;
    t.to = o.state;
    t.effects = o.effects;
    t.draws = did.wide || did.ranged || did.draws.count;
    keep_effects(l, &t);
    bool raised = l->states.at[o.state].phase == OWN_RAISED;
    if (did.wide && !raised && !sets_timer(&l->out)) refuse(l, &t, TOO_MANY);
    struct kept_node *kept = l->kept[l->states.at[t.from].node - 1];
    bool alike = true;
    for (uint32_t sample = 1; alike && !raised && sample < (did.wide ? DRAW_SAMPLES : 2); sample++)
        alike = agrees(&t, run(l, log, &t, (struct sample){sample}));
    if (did.wide && alike && !raised && !l->undrawn) alike = test_draws(l, log, &t);
    t.only_on_copies = kept[0].is_copy;
    l->copied += t.only_on_copies;
    bool sampled = t.only_on_copies && (l->copied <= COMPARE_FIRST || l->copied % COMPARE_EVERY == 0);
    if (sampled || raised || !alike) compare_copy(l, log, &t);
    if (!alike) refuse(l, &t, did.wide ? TOO_MANY : DIFFERS);
    l->wide = l->wide || did.wide;
    l->undrawn = l->undrawn || did.draws.missed;
    struct own_state *s = &l->states.at[t.from];
    t.earlier = s->last_trial;
    s->last_trial = number + 1;
    array_push(&l->trials, t);
    for (uint32_t at = l->logs.at[log].other; at; at = l->logs.at[at].other) add_check(l, at, number);
    bool extends = extend_log(l, log, number, o) && !raised;
    for (size_t i = 0; i < 2; i++)
        if (extends && !kept[i].is_copy) kept[i].log = (uint32_t)l->logs.count - 1;
    return did.draws.next;
}

static void add_trials(struct input_logs *l, struct trial t) {
    size_t first = l->trials.count;
    do t.draw = add_trial(l, t);
    while (t.draw);
    if (l->refused.status) return;
    struct trial *all = &l->trials.at[first];
    bool alike = true;
    all->count = (uint32_t)(l->trials.count - first);
    for (uint32_t i = 0; i < all->count; i++) {
        alike = alike && all[i].to == all->to && all[i].effects == all->effects;
        if (all[i].draw >= all->outcomes) all->outcomes = all[i].draw + 1;
    }
    if (alike) all->outcomes = 1;
    while (l->checks.count && !l->refused.status) {
        struct check c = l->checks.at[--l->checks.count];
        struct outcome o = run(l, c.log, &l->trials.at[c.trial], FIRST_SAMPLE);
        l->unseen = !l->refused.status && !agrees(&l->trials.at[c.trial], o);
        if (l->unseen) compare_copy(l, c.log, &l->trials.at[c.trial]);
        if (l->unseen) refuse(l, &l->trials.at[c.trial], DIFFERS);
        if (!l->refused.status) extend_log(l, c.log, c.trial, o);
    }
}

uint32_t input_logs_step(struct input_logs *l, uint32_t state, const struct event *e) {
    struct own_input input = {.kind = e->kind};
    struct bytes data = bytes_text("");
    if (e->kind == EVENT_START) input.what = e->as.start.how;
    if (e->kind == EVENT_TIMER) input.what = e->as.timer.id;
    if (e->kind == EVENT_MESSAGE) input.what = e->as.message->from, data = e->as.message->as.script.data;
    if (e->kind == EVENT_PROPOSE) input.what = (uint32_t)e->as.propose.asker.number, data = e->as.propose.data;
    if (e->kind == EVENT_PROPOSE) input.ticket = e->as.propose.token, input.client = e->as.propose.asker.client;
    uint64_t hash =
        hash_bytes(data.data, data.size, hash_fold(hash_fold(state, input.kind), input.what + input.ticket));
    for (struct probe p = lookup_probe(&l->trials_by, hash); lookup_next(&p);) {
        const struct trial *t = &l->trials.at[p.place];
        if (t->from == state && t->input.kind == input.kind && t->input.what == input.what &&
            t->input.ticket == input.ticket && t->input.client == input.client && is_kept(l, t->input.data, data))
            return p.place;
    }
    uint32_t first = (uint32_t)l->trials.count;
    input.data = keep(l, data);
    add_trials(l, (struct trial){.input = input, .from = state});
    if (!l->refused.status) lookup_add(&l->trials_by, hash, first);
    return first;
}

uint64_t input_logs_node(struct input_logs *l, uint32_t state, uint32_t order) {
    uint32_t log = l->states.at[state].log;
    while (order--) log = l->logs.at[log].other;
    void *node = shown_node(l, log);
    return l->refused.status ? 0 : script_own(node);
}

void *input_logs_twin(struct input_logs *l, uint32_t state) {
    struct kept_node k = {0};
    rebuild(l, &k, l->states.at[state].log);
    return k.node;
}

static struct bytes canonical_of(const struct input_logs *l, uint32_t state) {
    return input_logs_bytes(l, (struct span){l->states.at[state].saved.at, l->states.at[state].canonical});
}

void input_logs_check_nodes(struct input_logs *l) {
    for (size_t i = 0; i < l->logs.count && !l->refused.status; i++) {
        if (!l->logs.at[i].shown) continue;
        struct outcome o = {0};
        look_at(l, l->logs.at[i].shown, &l->trials.at[l->logs.at[i].trial], &o);
        if (input_logs_differ(l, o.state, l->logs.at[i].state))
            error_about(
                &l->refused, ERROR_OF_CHANGED_NODE,
                error_set(
                    &l->refused, QRT_EINVAL,
                    "%s cannot be explored: a function of its specification or the constraint changes n%u; it may "
                    "only read the nodes",
                    l->protocol->name, l->states.at[l->logs.at[i].state].node));
    }
}

bool input_logs_differ(const struct input_logs *l, uint32_t one, uint32_t other) {
    return one != other && !bytes_equal(canonical_of(l, one), canonical_of(l, other));
}
