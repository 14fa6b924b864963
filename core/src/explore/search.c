/* See search.h.
 *
 *   words of a state   | place of n1 | .. | place of nN | account | used | messages, ascending |
 *   the frontier       | number of words | number of the state | words | ...                   | */
#include "explore/search.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/hash.h"
#include "base/interrupt.h"
#include "base/stopwatch.h"

#define LOOK_EVERY 4096u /* states between two looks at the clock and the memory */

/* What is used up: a byte each, and the proposals that were made, a bit each. Last, of a symmetric protocol, how many nodes have
 * taken a step: they take their first steps in the order of their ids, as every other run is one of these with other names. */
enum { USED_CRASHES = 0, USED_TIMEOUTS = 8, USED_PROPOSALS = 16, USED_NODES = 24 };

struct words {
    uint32_t *at;
    size_t count, capacity;
};

static uint32_t used(const struct search *s, const uint32_t *state, unsigned what) {
    return state[s->node_count + 1] >> what & 0xff;
}

static size_t header(const struct search *s) {
    return s->node_count + 2u;
}

static void put(struct words *w, uint32_t word) {
    w->at = mem_grow(w->at, &w->capacity, w->count + 1, sizeof *w->at);
    w->at[w->count++] = word;
}

/* ---- steps ---- */

struct actions {
    struct action *at;
    size_t count, capacity;
};

static void add(struct actions *a, uint16_t node, struct input input) {
    a->at = mem_grow(a->at, &a->capacity, a->count + 1, sizeof *a->at);
    a->at[a->count++] = (struct action){node, input};
}

static const struct place *place_in(const struct search *s, const uint32_t *state, uint16_t node) {
    return &s->nodes.places[state[node - 1]];
}

/* The first proposal is made at the first node that takes any, and so on. Where nodes are symmetric, each is made at any node, in turn. */
static void list_proposals(const struct search *s, const uint32_t *state, uint16_t node, struct actions *a) {
    const struct protocol_untimed *untimed = s->nodes.protocol->untimed;
    uint32_t made = used(s, state, USED_PROPOSALS), sets = untimed->refused_by ? 1u << s->node_count : 1;
    for (uint32_t i = 0; i < s->bounds.proposals && !place_in(s, state, node)->decided; i++) {
        bool due =
            untimed->symmetric ? made + 1 == 1u << i : !(made >> i & 1) && s->proposers[i % s->proposer_count] == node;
        for (uint32_t refusers = 0; due && refusers < sets; refusers++)
            add(a, node, (struct input){.kind = INPUT_PROPOSE, .refusers = (uint8_t)refusers, .what = i});
    }
}

static void list_messages(const struct search *s, const uint32_t *state, size_t count, uint16_t nodes,
                          struct actions *a) {
    for (size_t i = header(s); i < count; i++) {
        const struct parcel *p = &s->nodes.parcels[state[i]];
        if (p->to > nodes) continue;
        add(a, p->to, (struct input){.kind = INPUT_MESSAGE, .what = state[i]});
        if (!nodes_synchronous(&s->nodes)) continue;
        add(a, p->to, (struct input){.kind = INPUT_MESSAGE, .stays = true, .what = state[i]});
        if (place_in(s, state, p->from)->down) add(a, p->to, (struct input){.kind = INPUT_LOSS, .what = state[i]});
    }
}

/* Each step so far once more for each of its records, with a crash that loses that record and those after it. If nothing has left the
 * node and nothing is durable, this is a crash before the step. */
static void list_lost_writes(struct search *s, const uint32_t *state, struct actions *a) {
    for (size_t i = 0, count = a->count; i < count; i++) {
        struct action torn = a->at[i];
        const struct reaction *r = nodes_step(&s->nodes, state[torn.node - 1], torn.input);
        for (torn.input.crash = r->early ? 1 : 2; torn.input.crash <= r->written; torn.input.crash++)
            add(a, torn.node, torn.input);
    }
}

/* All that may happen next. */
static void list_actions(struct search *s, const uint32_t *state, size_t count, struct actions *a) {
    bool waits = nodes_synchronous(&s->nodes) && !s->bounds.early_timeouts && count > header(s);
    bool fires = !waits && used(s, state, USED_TIMEOUTS) < s->bounds.timeouts;
    bool crashes = used(s, state, USED_CRASHES) < s->bounds.crashes;
    uint16_t nodes = s->node_count;
    if (s->nodes.protocol->untimed->symmetric && used(s, state, USED_NODES) < nodes)
        nodes = (uint16_t)(used(s, state, USED_NODES) + 1);
    a->count = 0;
    for (uint16_t node = 1; node <= nodes; node++)
        if (!place_in(s, state, node)->down) list_proposals(s, state, node, a);
    list_messages(s, state, count, nodes, a);
    for (uint16_t node = 1; node <= nodes; node++) {
        for (uint32_t id = 0, timers = place_in(s, state, node)->timers; fires && timers; id++, timers >>= 1)
            if (timers & 1) add(a, node, (struct input){.kind = INPUT_TIMER, .what = id});
        if (place_in(s, state, node)->down) add(a, node, (struct input){.kind = INPUT_RESTART});
    }
    if (crashes) list_lost_writes(s, state, a);
    for (uint16_t node = 1; crashes && node <= nodes; node++)
        if (!place_in(s, state, node)->down) add(a, node, (struct input){.kind = INPUT_CRASH});
}

static uint32_t use(const struct search *s, const uint32_t *state, const struct action *a) {
    uint32_t more = 0;
    if (a->input.kind == INPUT_CRASH || a->input.crash) more += 1u << USED_CRASHES;
    if (a->input.kind == INPUT_TIMER && s->bounds.timeouts != BOUND_NONE) more += 1u << USED_TIMEOUTS;
    if (a->input.kind == INPUT_PROPOSE) more += 1u << (USED_PROPOSALS + a->input.what);
    if (s->nodes.protocol->untimed->symmetric && a->node > used(s, state, USED_NODES)) more += 1u << USED_NODES;
    return more;
}

static bool was_sent(const struct search *s, const uint32_t *state, size_t count, uint32_t message) {
    size_t i = header(s);
    while (i < count && state[i] < message) i++;
    return i < count && state[i] == message;
}

static bool is_ignored(struct search *s, const uint32_t *state, uint32_t message) {
    if (!s->nodes.protocol->untimed->ignores) return false;
    uint32_t place = state[s->nodes.parcels[message].to - 1];
    return nodes_step(&s->nodes, place, (struct input){.kind = INPUT_MESSAGE, .what = message})->ignored;
}

/* Whether the step leaves the node and the messages as they were. */
static bool is_idle(const struct search *s, const uint32_t *state, size_t count, const struct reaction *r) {
    bool idle = r->from == r->to;
    for (uint32_t i = 0; idle && i < r->sent_count; i++) idle = was_sent(s, state, count, s->nodes.sent[r->sent + i]);
    return idle;
}

static void send(struct search *s, struct words *to, uint32_t message) {
    if (was_sent(s, to->at, to->count, message) || is_ignored(s, to->at, message)) return;
    put(to, message);
    size_t i = to->count - 1;
    for (; i > header(s) && to->at[i - 1] > message; i--) to->at[i] = to->at[i - 1];
    to->at[i] = message;
}

/* Forgets the message that has arrived or is lost, where that matters, and those that their receivers ignore for ever. */
static void forget(struct search *s, const struct action *a, bool gone, struct words *to) {
    size_t kept = header(s);
    if (!gone && !s->nodes.protocol->untimed->ignores) return;
    for (size_t i = kept; i < to->count; i++) {
        uint32_t message = to->at[i];
        bool ignored = !gone && s->nodes.parcels[message].to == a->node && is_ignored(s, to->at, message);
        if (!ignored && !(gone && message == a->input.what)) to->at[kept++] = message;
    }
    to->count = kept;
}

/* The state after that step; false: nothing has changed. A node whose crash changes nothing may as well not have crashed. */
static bool take(struct search *s, const uint32_t *state, size_t count, const struct action *a, struct words *to) {
    const struct reaction r = *nodes_step(&s->nodes, state[a->node - 1], a->input);
    bool arrives = a->input.kind == INPUT_MESSAGE || a->input.kind == INPUT_LOSS;
    bool gone = arrives && nodes_synchronous(&s->nodes) && !a->input.stays;
    bool idle = !gone && is_idle(s, state, count, &r);
    uint32_t account = state[s->node_count];
    if (idle && (a->input.kind == INPUT_CRASH || r.refused)) return false;
    for (uint32_t i = 0; i < r.event_count; i++)
        account = judges_enter(&s->judges, account, &s->nodes.events[r.event + i]);
    if (idle && account == state[s->node_count]) return false;
    to->at = mem_grow(to->at, &to->capacity, count, sizeof *to->at);
    to->count = count;
    memcpy(to->at, state, count * sizeof *state);
    to->at[a->node - 1] = r.to;
    to->at[s->node_count] = account;
    to->at[s->node_count + 1] += use(s, state, a);
    forget(s, a, gone, to);
    for (uint32_t i = 0; i < r.sent_count; i++) send(s, to, s->nodes.sent[r.sent + i]);
    return true;
}

/* ---- states ---- */

static struct fingerprint print_of(const struct words *w) {
    return fingerprint_of(w->at, w->count * sizeof *w->at);
}

/* False: it was met before. */
static bool meet(struct search *s, struct fingerprint f, uint32_t before) {
    for (struct probe p = lookup_probe(&s->places, f.low); lookup_next(&p);)
        if (fingerprint_same(s->seen[p.place], f)) return false;
    s->seen = mem_grow(s->seen, &s->capacity, s->count + 1, sizeof *s->seen);
    s->before = mem_grow(s->before, &s->before_capacity, s->count + 1, sizeof *s->before);
    lookup_add(&s->places, f.low, s->count);
    s->seen[s->count] = f;
    s->before[s->count++] = before;
    return true;
}

static void begin(struct search *s, struct words *first) {
    uint32_t account = 0;
    for (size_t i = 0; i < s->nodes.begun; i++) account = judges_enter(&s->judges, account, &s->nodes.events[i]);
    for (uint16_t i = 0; i < s->node_count; i++) put(first, i);
    put(first, account);
    put(first, 0);
}

static void push(struct words *frontier, uint32_t state, const struct words *w) {
    put(frontier, (uint32_t)w->count);
    put(frontier, state);
    for (size_t i = 0; i < w->count; i++) put(frontier, w->at[i]);
}

/* Tries all that may happen in one state. */
static void expand(struct search *s, uint32_t state, const uint32_t *words, size_t count, struct actions *actions,
                   struct words *to, struct words *next) {
    list_actions(s, words, count, actions);
    for (size_t i = 0; i < actions->count && s->end == SEARCH_COMPLETE; i++) {
        if (!take(s, words, count, &actions->at[i], to)) continue;
        s->steps++;
        if (!meet(s, print_of(to), state)) continue;
        push(next, (uint32_t)s->count - 1, to);
        if (!s->judges.accounts[to->at[s->node_count]].violated) continue;
        s->end = SEARCH_VIOLATED;
        s->last = (uint32_t)s->count - 1;
        s->last_account = to->at[s->node_count];
    }
}

static uint64_t memory_of(const struct search *s, const struct words *now, const struct words *next) {
    return s->capacity * (sizeof *s->seen + sizeof *s->before) + s->places.size * sizeof *s->places.slots +
           (now->capacity + next->capacity) * sizeof *now->at + nodes_memory(&s->nodes) + judges_memory(&s->judges);
}

/* Ends the search when its budget is spent. */
static void look(struct search *s, int64_t since, uint64_t memory) {
    if (interrupt_seen()) s->end = SEARCH_INTERRUPTED;
    if (s->bounds.time_ns && stopwatch_ns() - since > s->bounds.time_ns) s->end = SEARCH_TIME;
    if (memory > s->bounds.memory || s->count > UINT32_MAX / 2) s->end = SEARCH_MEMORY;
}

void search_run(struct search *s) {
    struct words now = {0}, next = {0}, to = {0};
    struct actions actions = {0};
    int64_t since = stopwatch_ns();
    uint64_t expanded = 0;
    for (uint16_t i = 0; i < s->node_count && s->bounds.proposals; i++)
        if (!nodes_step(&s->nodes, i, (struct input){.kind = INPUT_PROPOSE})->refused)
            s->proposers[s->proposer_count++] = (uint16_t)(i + 1);
    CHECK(s->proposer_count || !s->bounds.proposals || s->nodes.protocol->untimed->symmetric);
    begin(s, &to);
    meet(s, print_of(&to), 0);
    push(&now, 0, &to);
    while (now.count && s->end == SEARCH_COMPLETE) {
        for (size_t i = 0; i < now.count && s->end == SEARCH_COMPLETE; i += now.at[i] + 2u) {
            expand(s, now.at[i + 1], now.at + i + 2, now.at[i], &actions, &to, &next);
            if (s->end == SEARCH_COMPLETE && ++expanded % LOOK_EVERY == 0) look(s, since, memory_of(s, &now, &next));
        }
        struct words done = now;
        now = next;
        next = done;
        next.count = 0;
        if (s->end == SEARCH_COMPLETE && now.count) s->depth++;
    }
    s->memory = memory_of(s, &now, &next);
    free(now.at);
    free(next.at);
    free(to.at);
    free(actions.at);
}

/* The step that leads from a state to the next of the path, where `state` is then. */
static struct step find(struct search *s, struct words *state, struct fingerprint wanted, struct actions *actions,
                        struct words *to) {
    size_t i = 0;
    list_actions(s, state->at, state->count, actions);
    for (;; i++) {
        CHECK(i < actions->count);
        if (take(s, state->at, state->count, &actions->at[i], to) && fingerprint_same(print_of(to), wanted)) break;
    }
    const struct action *a = &actions->at[i];
    const struct reaction *r = nodes_step(&s->nodes, state->at[a->node - 1], a->input);
    struct words left = *state;
    *state = *to;
    *to = left;
    return (struct step){r->from, a->input, r->event, r->event_count};
}

struct step *search_path(struct search *s, uint32_t state, size_t *count) {
    struct words at = {0}, to = {0};
    struct actions actions = {0};
    *count = 0;
    for (uint32_t i = state; i; i = s->before[i]) ++*count;
    struct step *path = mem_zero(*count + 1, sizeof *path);
    uint32_t *states = mem_zero(*count + 1, sizeof *states);
    size_t left = *count;
    for (uint32_t i = state; i; i = s->before[i]) states[--left] = i;
    begin(s, &at);
    for (size_t i = 0; i < *count; i++) path[i] = find(s, &at, s->seen[states[i]], &actions, &to);
    free(states);
    free(at.at);
    free(to.at);
    free(actions.at);
    return path;
}

void search_free(struct search *s) {
    nodes_free(&s->nodes);
    judges_free(&s->judges);
    free(s->seen);
    free(s->before);
    lookup_free(&s->places);
}
