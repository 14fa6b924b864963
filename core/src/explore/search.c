/* See search.h. */
#include "explore/search.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/interrupt.h"
#include "base/pool.h"
#include "base/stopwatch.h"
#include "explore/frontier.h"
#include "explore/pools.h"
#include "explore/rest.h"

#define BLOCKS_PER_JOB 12u /* in a round */
#define CACHE_LINE 64

struct successor { /* a state that a step leads to */
    struct fingerprint print;
    uint32_t at, count; /* in share.words */
    bool violated;      /* in a space. A state of the system is judged when it is entered */
    bool known;
};

struct share { /* the work on one block; one thread has it at a time */
    _Alignas(CACHE_LINE) const struct block *block;
    struct {
        const uint8_t *bytes;
        uint32_t first, count; /* in `successors` */
        bool done;
    } states[BLOCK_STATES];
    struct successor *successors;
    size_t count, capacity;
    struct words words, from, to;
    struct actions actions;
};

struct walk {
    struct search *search;
    struct frontier frontier;
    struct pools pools;
    struct thread_pool threads;
    struct share *shares;
    size_t share_count;
    uint32_t entered; /* states whose successors are entered; so the number of the frontier's first state */
    int64_t since;
};

/* All images of a state have one fingerprint. A state keeps its own names, so that a path is a real run. A pool has no
 * path: it takes the names of the least image. */
static struct fingerprint print_of(const struct search *s, struct system *system, struct words *w) {
    const uint32_t *least = symmetry_least(system, w);
    if (!s->pooled) return fingerprint_of(least, w->count * sizeof *least);
    memmove(w->at, least, w->count * sizeof *least);
    return pools_print(system, w);
}

/* ---- trying steps, on any thread ---- */

/* Keeps the state in share.to. */
static void keep(const struct search *s, struct share *h, struct fingerprint print, bool violated) {
    struct words *w = &h->words;
    seen_expect(&s->seen, print);
    h->successors = mem_grow(h->successors, &h->capacity, h->count + 1, sizeof *h->successors);
    h->successors[h->count++] = (struct successor){print, (uint32_t)w->count, (uint32_t)h->to.count, violated, false};
    w->at = mem_grow(w->at, &w->capacity, w->count + h->to.count, sizeof *w->at);
    memcpy(w->at + w->count, h->to.at, h->to.count * sizeof *w->at);
    w->count += h->to.count;
}

static void try_space(const struct search *s, struct share *h) {
    const struct space *m = s->space;
    for (size_t i = 0, count = m->actions(m, h->from.at, h->from.count); i < count; i++) {
        enum space_step step = m->take(m, h->from.at, h->from.count, i, &h->to);
        if (step != SPACE_IDLE)
            keep(s, h, fingerprint_of(h->to.at, h->to.count * sizeof *h->to.at), step == SPACE_VIOLATED);
    }
}

/* False: the system is frozen, and lacks a step. */
static bool try_system(const struct search *s, struct system *system, struct share *h) {
    system->nodes.missed = system->judges.missed = false;
    system_actions(system, h->from.at, h->from.count, &h->actions);
    for (size_t i = 0; i < h->actions.count && !system->nodes.missed && !system->judges.missed; i++)
        if (system_take(system, h->from.at, h->from.count, &h->actions.at[i], &h->to))
            keep(s, h, print_of(s, system, &h->to), false);
    return !system->nodes.missed && !system->judges.missed;
}

/* Tries the steps of each state of the block that is not done. */
static void try_block(const struct search *s, struct system *system, struct share *h) {
    for (uint32_t i = 0; i < h->block->count; i++) {
        if (h->states[i].done) continue;
        size_t first = h->count;
        const uint8_t *next = frontier_read(h->states[i].bytes, &h->from);
        if (i + 1 < h->block->count) h->states[i + 1].bytes = next;
        if (s->space) try_space(s, h);
        h->states[i].done = s->space || !h->from.count || try_system(s, system, h);
        if (!h->states[i].done) h->count = first;
        h->states[i].first = (uint32_t)first;
        h->states[i].count = (uint32_t)(h->count - first);
    }
}

static bool is_known(const struct walk *w, const struct words *words, const struct successor *next) {
    const struct search *s = w->search;
    uint32_t number = seen_find(&s->seen, next->print);
    if (!s->pooled) return number != SEEN_NONE;
    return pools_have(&w->pools, number, system_header(&s->system), words->at + next->at, next->count);
}

/* Also marks the successors that earlier rounds have met, which saves the calling thread that work. */
static void try_frozen(void *context, uint64_t number) {
    const struct walk *w = context;
    const struct search *s = w->search;
    struct share *h = &w->shares[number];
    struct system frozen = s->system;
    frozen.nodes.frozen = frozen.judges.frozen = true;
    try_block(s, &frozen, h);
    for (size_t i = 0; i < h->count; i++) h->successors[i].known = is_known(w, &h->words, &h->successors[i]);
}

/* ---- entering states, on the calling thread ---- */

static bool violates(const struct search *s, const uint32_t *state) {
    if (s->violates && s->violates(s->context, &s->system.nodes, state)) return true;
    struct register_clients *clients = s->system.nodes.clients;
    if (clients && register_violated(clients, system_history(&s->system, state))) return true;
    return s->system.judges.accounts[state[s->system.node_count]].violated;
}

static bool admits(const struct search *s, const uint32_t *places) {
    return !s->admits || s->admits(s->context, &s->system.nodes, places);
}

bool search_follows(struct search *s, const uint32_t *state, size_t count) {
    unsigned cut = system_overflows(&s->system, state, count) ? CUT_CAPACITY : admits(s, state) ? 0 : CUT_CONSTRAINT;
    s->cut |= cut;
    return !cut;
}

/* The caller's functions may tell nodes apart, so they also see each image of a state that violates nothing. */
static void judge_images(struct search *s, const uint32_t *state) {
    struct symmetry *y = &s->system.symmetry;
    uint32_t places[EXPLORE_NODES_MAX];
    for (uint32_t renaming = 1; s->violates && renaming < y->count && !y->broken; renaming++) {
        symmetry_places(&s->system, renaming, state, places);
        bool violated = s->violates(s->context, &s->system.nodes, places);
        y->broken = violated || admits(s, places) != admits(s, state);
        y->why = (struct asymmetry){violated ? ASYMMETRY_PROPERTY : ASYMMETRY_CONSTRAINT, renaming};
        if (y->broken) s->end = SEARCH_INTERRUPTED;
    }
}

static void enter(struct walk *w, const struct words *words, const struct successor *next) {
    struct search *s = w->search;
    if (next->known) return;
    const uint32_t *state = words->at + next->at;
    uint32_t met = seen_find(&s->seen, next->print);
    uint32_t number = met == SEEN_NONE ? seen_add(&s->seen, next->print, w->entered) : met;
    if (s->pooled) pools_add(&w->pools, number, system_header(&s->system), state, next->count);
    if (met != SEEN_NONE) return;
    if (s->space ? !next->violated : !violates(s, state) && !rest_violates(&s->system, state, next->count)) {
        judge_images(s, state);
        /* The frontier numbers its states as `seen` does, so a state that is cut off is there too, without words. */
        if (!s->pooled) frontier_put(&w->frontier, state, search_follows(s, state, next->count) ? next->count : 0);
        return;
    }
    s->end = SEARCH_VIOLATED;
    s->last = number;
    if (!s->space) s->last_account = state[s->system.node_count];
}

static uint64_t kept_with(const struct walk *w, uint64_t states) {
    const struct system *s = &w->search->system;
    return seen_memory(states) + pools_memory(&w->pools) + nodes_memory(&s->nodes) + judges_memory(&s->judges) +
           symmetry_memory(&s->symmetry);
}

/* Ends the search unless its budget has room for all successors of the block. So the table never grows past the
 * budget. */
static void look(struct walk *w, const struct share *h) {
    struct search *s = w->search;
    const struct bounds *b = &s->system.bounds;
    uint64_t states = (uint64_t)s->seen.count + h->count, frontier = w->frontier.memory + w->frontier.open.size;
    for (size_t i = 0; i < h->count; i++) frontier += frontier_bytes_max(h->successors[i].count);
    if (interrupt_seen() || (s->goes_on && !s->goes_on(s->context, s->count, s->depth))) s->end = SEARCH_INTERRUPTED;
    if (s->system.symmetry.broken && s->system.symmetry.count) s->end = SEARCH_INTERRUPTED; /* and begins again */
    if (b->time_ns && stopwatch_ns() - w->since > b->time_ns) s->end = SEARCH_TIME;
    if (kept_with(w, states) + frontier > b->memory || states > SEEN_MAX) s->end = SEARCH_MEMORY;
}

static void enter_block(struct walk *w, struct share *h) {
    struct search *s = w->search;
    for (size_t i = 0; i < h->count; i++)
        if (!h->successors[i].known) seen_expect(&s->seen, h->successors[i].print);
    try_block(s, &s->system, h);
    look(w, h);
    for (uint32_t i = 0; i < h->block->count && s->end == SEARCH_COMPLETE; i++, w->entered++)
        for (uint32_t k = 0; k < h->states[i].count && s->end == SEARCH_COMPLETE; k++, s->steps++)
            enter(w, &h->words, &h->successors[h->states[i].first + k]);
    frontier_drop(&w->frontier);
    s->count = s->seen.count;
    s->kept = kept_with(w, s->count);
    if (s->kept + w->frontier.memory > s->memory) s->memory = s->kept + w->frontier.memory;
}

/* Expands the first blocks of the frontier. */
static void run_round(struct walk *w, size_t blocks) {
    const struct block *b = w->frontier.first;
    for (size_t i = 0; i < blocks; i++, b = b->next) {
        struct share *h = &w->shares[i];
        h->block = b;
        h->count = h->words.count = 0;
        memset(h->states, 0, sizeof h->states);
        h->states[0].bytes = b->bytes;
    }
    if (blocks > 1) thread_pool_round(&w->threads, blocks);
    for (size_t i = 0; i < blocks && w->search->end == SEARCH_COMPLETE; i++) enter_block(w, &w->shares[i]);
}

static void walk_begin(struct walk *w, struct search *s, int64_t since) {
    struct words first = {0};
    *w = (struct walk){.search = s, .since = since};
    thread_pool_init(&w->threads, s->system.bounds.jobs, try_frozen, w);
    w->share_count = w->threads.jobs == 1 ? 1 : w->threads.jobs * BLOCKS_PER_JOB;
    w->shares = mem_aligned(CACHE_LINE, w->share_count * sizeof *w->shares);
    memset(w->shares, 0, w->share_count * sizeof *w->shares);
    if (s->space)
        s->space->begin(s->space, &first);
    else
        system_begin(&s->system, &first);
    if (!s->space) s->last_account = first.at[s->system.node_count];
    enter(w, &first, &(struct successor){.print = print_of(s, &s->system, &first), .count = (uint32_t)first.count});
    s->count = 1;
    pools_flush(&w->pools, &w->frontier);
    frontier_close(&w->frontier);
    free(first.at);
}

static void walk_free(struct walk *w) {
    thread_pool_free(&w->threads);
    frontier_free(&w->frontier);
    pools_free(&w->pools);
    for (size_t i = 0; i < w->share_count; i++) {
        free(w->shares[i].successors);
        free(w->shares[i].words.at);
        free(w->shares[i].from.at);
        free(w->shares[i].to.at);
        free(w->shares[i].actions.at);
    }
    os_aligned_free(w->shares);
}

static void walk(struct search *s, int64_t since) {
    struct walk w;
    seen_free(&s->seen);
    s->seen = (struct seen){0};
    s->steps = s->depth = s->cut = 0;
    s->end = SEARCH_COMPLETE;
    walk_begin(&w, s, since);
    while (w.frontier.blocks && s->end == SEARCH_COMPLETE) {
        if (s->system.bounds.depth && s->depth == s->system.bounds.depth) {
            s->cut |= CUT_DEPTH;
            break;
        }
        for (size_t left = w.frontier.blocks, blocks; left && s->end == SEARCH_COMPLETE; left -= blocks) {
            blocks = left < w.share_count ? left : w.share_count;
            run_round(&w, blocks);
        }
        pools_flush(&w.pools, &w.frontier);
        frontier_close(&w.frontier); /* a block has states of one depth */
        if (w.frontier.blocks && s->end == SEARCH_COMPLETE) s->depth++;
    }
    walk_free(&w);
}

/* A walk is discarded and repeated if nodes turn out not to be alike (symmetry.h), or if a pool violates a property
 * (pools.h). */
void search_run(struct search *s) {
    struct symmetry *symmetry = &s->system.symmetry;
    int64_t since = stopwatch_ns();
    s->pooled = !s->space && system_pools(&s->system);
    for (walk(s, since);; walk(s, since)) {
        if (symmetry->broken && symmetry->count && !s->system.nodes.protocol->user)
            symmetry_free(symmetry);
        else if (s->pooled && s->end == SEARCH_VIOLATED)
            s->pooled = false;
        else
            return;
    }
}

/* ---- a path ---- */

/* Finds the step from `state` to the state with that fingerprint, and advances `state` to it. */
static struct step find(struct search *s, struct words *state, struct fingerprint wanted, struct actions *actions,
                        struct words *to) {
    size_t i = 0;
    system_actions(&s->system, state->at, state->count, actions);
    for (;; i++) {
        CHECK(i < actions->count);
        if (system_take(&s->system, state->at, state->count, &actions->at[i], to) &&
            fingerprint_same(print_of(s, &s->system, to), wanted))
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
    for (uint32_t i = state; i; i = seen_before(&s->seen, i)) ++*count;
    struct step *path = mem_zero(*count + 1, sizeof *path);
    uint32_t *states = mem_zero(*count + 1, sizeof *states);
    size_t left = *count;
    for (uint32_t i = state; i; i = seen_before(&s->seen, i)) states[--left] = i;
    system_begin(&s->system, &at);
    for (size_t i = 0; i < *count; i++) path[i] = find(s, &at, seen_print(&s->seen, states[i]), &actions, &to);
    free(states);
    free(at.at);
    free(to.at);
    free(actions.at);
    return path;
}

void search_free(struct search *s) {
    nodes_free(&s->system.nodes);
    judges_free(&s->system.judges);
    symmetry_free(&s->system.symmetry);
    seen_free(&s->seen);
}
