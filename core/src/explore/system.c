/* See system.h. */
#include "explore/system.h"

#include <string.h>

#include "base/check.h"

/* What is used up: a byte each, and the proposals that were made, a bit each. Last, of a symmetric protocol, how many nodes have
 * taken a step: they take their first steps in the order of their ids, as every other run is one of these with other names. */
enum { USED_CRASHES = 0, USED_TIMEOUTS = 8, USED_PROPOSALS = 16, USED_NODES = 24 };

static uint32_t used(const struct system *s, const uint32_t *state, unsigned what) {
    return state[s->node_count + 1] >> what & 0xff;
}

static size_t header(const struct system *s) {
    return s->node_count + 2u;
}

static void add(struct actions *a, uint16_t node, struct input input) {
    a->at = mem_grow(a->at, &a->capacity, a->count + 1, sizeof *a->at);
    a->at[a->count++] = (struct action){node, input};
}

static const struct place *place_in(const struct system *s, const uint32_t *state, uint16_t node) {
    return &s->nodes.places[state[node - 1]];
}

/* The first proposal is made at the first node that takes any, and so on. Where nodes are symmetric, each is made at any node, in turn. */
static void list_proposals(const struct system *s, const uint32_t *state, uint16_t node, struct actions *a) {
    const struct protocol_untimed *untimed = s->nodes.protocol->untimed;
    uint32_t made = used(s, state, USED_PROPOSALS), sets = untimed->refused_by ? 1u << s->node_count : 1;
    for (uint32_t i = 0; i < s->bounds.proposals && !place_in(s, state, node)->decided; i++) {
        bool here = !s->proposer_count || s->proposers[i % s->proposer_count] == node; /* at first, no node takes any */
        bool due = untimed->symmetric ? made + 1 == 1u << i : !(made >> i & 1) && here;
        for (uint32_t refusers = 0; due && refusers < sets; refusers++)
            add(a, node, (struct input){.kind = INPUT_PROPOSE, .refusers = (uint8_t)refusers, .what = i});
    }
}

static void list_messages(const struct system *s, const uint32_t *state, size_t count, uint16_t nodes,
                          struct actions *a) {
    for (size_t i = header(s); i < count; i++) {
        const struct parcel *p = &s->nodes.parcels[state[i]];
        if (p->to > nodes) continue;
        add(a, p->to, (struct input){.kind = INPUT_MESSAGE, .what = state[i]});
        if (!nodes_tracked(&s->nodes)) continue;
        if (!s->nodes.eventually) add(a, p->to, (struct input){.kind = INPUT_MESSAGE, .stays = true, .what = state[i]});
        if (place_in(s, state, p->from)->down) add(a, p->to, (struct input){.kind = INPUT_LOSS, .what = state[i]});
    }
}

/* Each step so far once more for each of its records, with a crash that loses that record and those after it. If nothing has left the
 * node and nothing is durable, this is a crash before the step. */
static void list_lost_writes(struct system *s, const uint32_t *state, struct actions *a) {
    for (size_t i = 0, count = a->count; i < count; i++) {
        struct action torn = a->at[i];
        const struct reaction *r = nodes_step(&s->nodes, state[torn.node - 1], torn.input);
        for (torn.input.crash = r->early ? 1 : 2; torn.input.crash <= r->written; torn.input.crash++)
            add(a, torn.node, torn.input);
    }
}

/* Each step from `first` on once more for each other outcome of its random draws. */
static void list_draws(struct system *s, const uint32_t *state, size_t first, struct actions *a) {
    for (size_t i = first; s->nodes.protocol->untimed->draws && i < a->count; i++) {
        struct action other = a->at[i];
        other.input.draw = (uint8_t)nodes_step(&s->nodes, state[other.node - 1], other.input)->draws.next;
        if (other.input.draw) add(a, other.node, other.input);
    }
}

void system_actions(struct system *s, const uint32_t *state, size_t count, struct actions *a) {
    bool waits = nodes_synchronous(&s->nodes) && !s->bounds.early_timeouts && count > header(s);
    bool fires = !waits && used(s, state, USED_TIMEOUTS) < s->bounds.timeouts;
    bool crashes = used(s, state, USED_CRASHES) < s->bounds.crashes;
    uint16_t nodes = s->node_count;
    if (s->bounds.symmetry && s->nodes.protocol->untimed->symmetric && used(s, state, USED_NODES) < nodes)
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
    list_draws(s, state, 0, a);
    size_t whole = a->count;
    if (crashes) list_lost_writes(s, state, a);
    for (uint16_t node = 1; crashes && node <= nodes; node++)
        if (!place_in(s, state, node)->down) add(a, node, (struct input){.kind = INPUT_CRASH});
    list_draws(s, state, whole, a); /* a node may draw when it restarts */
}

static uint32_t use(const struct system *s, const uint32_t *state, const struct action *a) {
    uint32_t more = 0;
    if (a->input.kind == INPUT_CRASH || a->input.crash) more += 1u << USED_CRASHES;
    if (a->input.kind == INPUT_TIMER && s->bounds.timeouts != BOUND_NONE) more += 1u << USED_TIMEOUTS;
    if (a->input.kind == INPUT_PROPOSE) more += 1u << (USED_PROPOSALS + a->input.what);
    if (s->bounds.symmetry && s->nodes.protocol->untimed->symmetric && a->node > used(s, state, USED_NODES))
        more += 1u << USED_NODES;
    return more;
}

static bool was_sent(const struct system *s, const uint32_t *state, size_t count, uint32_t message) {
    size_t i = header(s);
    while (i < count && state[i] < message) i++;
    return i < count && state[i] == message;
}

static bool is_ignored(struct system *s, const uint32_t *state, uint32_t message) {
    if (!s->bounds.partial_order || !s->nodes.protocol->untimed->ignores) return false;
    uint32_t place = state[s->nodes.parcels[message].to - 1];
    return nodes_step(&s->nodes, place, (struct input){.kind = INPUT_MESSAGE, .what = message})->ignored;
}

/* Whether the step leaves the node and the messages as they were. */
static bool is_idle(const struct system *s, const uint32_t *state, size_t count, const struct reaction *r) {
    bool idle = r->from == r->to;
    for (uint32_t i = 0; idle && i < r->sent_count; i++) idle = was_sent(s, state, count, s->nodes.sent[r->sent + i]);
    return idle;
}

static void send(struct system *s, struct words *to, uint32_t message) {
    if (was_sent(s, to->at, to->count, message) || is_ignored(s, to->at, message)) return;
    words_put(to, message);
    size_t i = to->count - 1;
    for (; i > header(s) && to->at[i - 1] > message; i--) to->at[i] = to->at[i - 1];
    to->at[i] = message;
}

/* Forgets the message that has arrived or is lost, where that matters, and those that their receivers ignore for ever. */
static void forget(struct system *s, const struct action *a, bool gone, struct words *to) {
    size_t kept = header(s);
    if (!gone && !s->nodes.protocol->untimed->ignores) return;
    for (size_t i = kept; i < to->count; i++) {
        uint32_t message = to->at[i];
        bool ignored = !gone && s->nodes.parcels[message].to == a->node && is_ignored(s, to->at, message);
        if (!ignored && !(gone && message == a->input.what)) to->at[kept++] = message;
    }
    to->count = kept;
}

/* A node whose crash changes nothing may as well not have crashed. */
bool system_take(struct system *s, const uint32_t *state, size_t count, const struct action *a, struct words *to) {
    const struct reaction r = *nodes_step(&s->nodes, state[a->node - 1], a->input);
    bool arrives = a->input.kind == INPUT_MESSAGE || a->input.kind == INPUT_LOSS;
    bool gone = arrives && nodes_tracked(&s->nodes) && !a->input.stays;
    bool idle = !gone && is_idle(s, state, count, &r);
    uint32_t account = state[s->node_count];
    if (idle && (a->input.kind == INPUT_CRASH || r.refused)) return false;
    if (s->bounds.rounds && s->nodes.places[r.to].round > s->bounds.rounds) return false;
    for (uint32_t i = 0; i < r.event_count && !s->nodes.eventually; i++)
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

void system_begin(struct system *s, struct words *first) {
    uint32_t account = 0;
    s->proposer_count = 0;
    for (uint16_t i = 0; i < s->node_count && s->bounds.proposals; i++)
        if (!nodes_step(&s->nodes, i, (struct input){.kind = INPUT_PROPOSE})->refused)
            s->proposers[s->proposer_count++] = (uint16_t)(i + 1);
    for (size_t i = 0; i < s->nodes.begun; i++) account = judges_enter(&s->judges, account, &s->nodes.events[i]);
    for (uint16_t i = 0; i < s->node_count; i++) words_put(first, i);
    words_put(first, account);
    words_put(first, 0);
    for (size_t i = 0; i < s->nodes.begun_sent; i++) send(s, first, s->nodes.sent[i]);
}
