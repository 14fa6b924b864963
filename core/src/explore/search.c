/* See search.h.
 *
 *   the frontier       | number of words | number of the state | words | ...                   | */
#include "explore/search.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/hash.h"
#include "base/interrupt.h"
#include "base/stopwatch.h"

#define LOOK_EVERY 4096u /* states between two looks at the clock and the memory */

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

static void push(struct words *frontier, uint32_t state, const struct words *w) {
    words_put(frontier, (uint32_t)w->count);
    words_put(frontier, state);
    for (size_t i = 0; i < w->count; i++) words_put(frontier, w->at[i]);
}

static bool violates(const struct search *s, const uint32_t *state) {
    return s->violates && s->violates(s->context, &s->system.nodes, state);
}

/* Tries all that may happen in one state. */
static void expand(struct search *s, uint32_t state, const uint32_t *words, size_t count, struct actions *actions,
                   struct words *to, struct words *next) {
    system_actions(&s->system, words, count, actions);
    for (size_t i = 0; i < actions->count && s->end == SEARCH_COMPLETE; i++) {
        if (!system_take(&s->system, words, count, &actions->at[i], to)) continue;
        s->steps++;
        if (!meet(s, print_of(to), state)) continue;
        push(next, (uint32_t)s->count - 1, to);
        if (!violates(s, to->at) && !s->system.judges.accounts[to->at[s->system.node_count]].violated) continue;
        s->end = SEARCH_VIOLATED;
        s->last = (uint32_t)s->count - 1;
        s->last_account = to->at[s->system.node_count];
    }
}

static uint64_t memory_of(const struct search *s, const struct words *now, const struct words *next) {
    return s->capacity * (sizeof *s->seen + sizeof *s->before) + s->places.size * sizeof *s->places.slots +
           (now->capacity + next->capacity) * sizeof *now->at + nodes_memory(&s->system.nodes) +
           judges_memory(&s->system.judges);
}

/* Ends the search when its budget is spent. */
static void look(struct search *s, int64_t since, uint64_t memory) {
    if (interrupt_seen() || (s->goes_on && !s->goes_on(s->context, s->count, s->depth))) s->end = SEARCH_INTERRUPTED;
    if (s->system.bounds.time_ns && stopwatch_ns() - since > s->system.bounds.time_ns) s->end = SEARCH_TIME;
    if (memory > s->system.bounds.memory || s->count > UINT32_MAX / 2) s->end = SEARCH_MEMORY;
}

void search_run(struct search *s) {
    struct words now = {0}, next = {0}, to = {0};
    struct actions actions = {0};
    int64_t since = stopwatch_ns();
    uint64_t expanded = 0;
    system_begin(&s->system, &to);
    meet(s, print_of(&to), 0);
    push(&now, 0, &to);
    s->last_account = to.at[s->system.node_count];
    if (violates(s, to.at) || s->system.judges.accounts[s->last_account].violated) s->end = SEARCH_VIOLATED;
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
    system_actions(&s->system, state->at, state->count, actions);
    for (;; i++) {
        CHECK(i < actions->count);
        if (system_take(&s->system, state->at, state->count, &actions->at[i], to) &&
            fingerprint_same(print_of(to), wanted))
            break;
    }
    const struct action *a = &actions->at[i];
    const struct reaction *r = nodes_step(&s->system.nodes, state->at[a->node - 1], a->input);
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
    system_begin(&s->system, &at);
    for (size_t i = 0; i < *count; i++) path[i] = find(s, &at, s->seen[states[i]], &actions, &to);
    free(states);
    free(at.at);
    free(to.at);
    free(actions.at);
    return path;
}

void search_free(struct search *s) {
    nodes_free(&s->system.nodes);
    judges_free(&s->system.judges);
    free(s->seen);
    free(s->before);
    lookup_free(&s->places);
}
