/* See search.h. */
#include "tools/explore/search/search.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/check.h"
#include "base/interrupt.h"
#include "base/pool.h"
#include "base/stopwatch.h"
#include "tools/explore/search/frontier.h"
#include "tools/explore/search/pools.h"
#include "tools/explore/search/rest.h"

#define BLOCKS_PER_JOB 12u /* in a round */
#define BLOCKS_AHEAD 64u   /* in a round that overlaps the one before it; the same for any number of threads */
#define SIFT_STATES 8u     /* between the fetch of a successor's slot and its use */
#define REACTION_STEPS 50u /* take as long as one new reaction of a custom protocol */
#define PATIENCE_GROWTH 4u
#define CACHE_LINE 64

struct successor { /* a state that a step leads to */
    struct fingerprint print;
    uint32_t at, count; /* in share.words */
    uint32_t step;      /* its number among the successors of its state */
    bool violated;      /* in a space. A state of the system is judged when it is entered */
};

struct share { /* the work on one block; one thread has it at a time */
    _Alignas(CACHE_LINE) const struct block *block;
    struct tried {
        const uint8_t *bytes;
        uint32_t first, count; /* in `successors` */
        uint32_t steps;        /* with those that were dropped */
        bool done, sifted;
    } states[BLOCK_STATES];
    uint32_t first; /* the number of its first state */
    uint32_t undone;
    uint64_t steps, bytes; /* of all its successors, known or not; bytes: what they could take in the frontier */
    ARRAY(struct successor) successors;
    struct words words, from, to;
    struct actions actions, eager;
};

struct walk {
    struct search *search;
    struct frontier frontier;
    struct pools pools;
    struct thread_pool threads;
    struct share *shares;
    size_t round;          /* blocks */
    bool overlaps;         /* there are shares for two rounds */
    struct share *waiting; /* tried in the last round, and not entered yet */
    size_t waiting_count;
    const struct block *untried;
    uint32_t entered; /* states whose successors are entered; so the number of the frontier's first state */
    uint32_t unborn;  /* states */
    uint32_t handed;  /* states that were given to a share */
    /* The threads read only these, so that they share no line of the cache with the thread that enters states. */
    char gap[CACHE_LINE];
    struct search frozen;
    struct share *trying;
};

/* A state keeps its own names, so that a path is a real run. A pool has no path: it takes the names of the least
 * image. */
struct fingerprint search_print(const struct search *s, struct system *system, struct words *w) {
    const uint32_t *least = symmetry_least(system, w);
    if (!s->pooled) return fingerprint_of(least, w->count * sizeof *least);
    memmove(w->at, least, w->count * sizeof *least);
    return pools_print(system, w);
}

/* ---- trying steps, on any thread ---- */

/* Keeps the state in share.to. */
static void keep(const struct search *s, struct share *h, struct tried *t, struct fingerprint print, bool violated) {
    struct words *w = &h->words;
    seen_expect(&s->seen, print);
    array_push(&h->successors,
               (struct successor){print, (uint32_t)w->count, (uint32_t)h->to.count, t->steps++, violated});
    array_reserve(w, w->count + h->to.count);
    memcpy(w->at + w->count, h->to.at, h->to.count * sizeof *w->at);
    w->count += h->to.count;
}

static void try_space(const struct search *s, struct share *h, struct tried *t) {
    const struct space *m = s->space;
    for (size_t i = 0, count = m->actions(m, h->from.at, h->from.count); i < count; i++) {
        enum space_step step = m->take(m, h->from.at, h->from.count, i, &h->to);
        if (step != SPACE_IDLE)
            keep(s, h, t, fingerprint_of(h->to.at, h->to.count * sizeof *h->to.at), step == SPACE_VIOLATED);
    }
}

/* False: the system is frozen, and lacks a step. */
static bool try_system(const struct search *s, struct system *system, struct share *h, struct tried *t) {
    system->nodes.missed = system->judges.missed = false;
    system_actions(system, h->from.at, h->from.count, &h->actions);
    for (size_t i = 0; i < h->actions.count && !system->nodes.missed && !system->judges.missed; i++)
        if (reduce_take(s->reductions, system, &h->from, &h->actions.at[i], &h->to, &h->eager))
            keep(s, h, t, search_print(s, system, &h->to), false);
    return !system->nodes.missed && !system->judges.missed;
}

static bool is_known(const struct walk *w, const struct search *s, const uint32_t *state,
                     const struct successor *next) {
    uint32_t number = s->step_violates ? SEEN_NONE : seen_find(&s->seen, next->print);
    if (!s->pooled) return number != SEEN_NONE;
    return pools_have(&w->pools, number, system_header(&s->system), state, next->count);
}

/* Drops the known successors of these states, which saves the calling thread that work. Those that are not sifted yet
 * begin at `count` and `words`. */
static void sift(const struct walk *w, const struct search *s, struct share *h, struct tried *from, struct tried *to,
                 size_t count, size_t words) {
    for (struct tried *t = from; t < to; t++) {
        if (!t->done || t->sifted) continue;
        size_t first = count;
        for (uint32_t i = 0; i < t->steps; i++) {
            struct successor next = h->successors.at[t->first + i];
            h->bytes += frontier_bytes_max(next.count);
            if (is_known(w, s, h->words.at + next.at, &next)) continue;
            memmove(h->words.at + words, h->words.at + next.at, next.count * sizeof *h->words.at);
            next.at = (uint32_t)words;
            words += next.count;
            h->successors.at[count++] = next;
        }
        *t = (struct tried){t->bytes, (uint32_t)first, (uint32_t)(count - first), t->steps, true, true};
        h->steps += t->steps;
    }
    h->successors.count = count;
    h->words.count = words;
}

static void try_state(const struct search *s, struct system *system, struct share *h, struct tried *t) {
    const uint8_t *next = frontier_read(t->bytes, &h->from);
    if (t + 1 < h->states + h->block->count) t[1].bytes = next;
    t->first = (uint32_t)h->successors.count;
    t->steps = 0;
    if (s->space) try_space(s, h, t);
    bool covered = s->reductions && s->reductions->cover.entries.at[h->first + (t - h->states)].skipped;
    t->done = s->space || !h->from.count || covered || try_system(s, system, h, t);
    h->undone -= t->done;
}

/* Tries the steps of each state of the block that is not done. */
static void try_block(const struct walk *w, const struct search *s, struct system *system, struct share *h) {
    struct tried *end = h->states + h->block->count;
    for (struct tried *from = h->states, *t = from; from < end && h->undone; from = t) {
        size_t count = h->successors.count, words = h->words.count;
        for (; t < end && t < from + SIFT_STATES; t++)
            if (!t->done) try_state(s, system, h, t);
        sift(w, s, h, from, t, count, words);
    }
}

/* ---- entering states, on the calling thread ---- */

bool search_violates(struct search *s, const uint32_t *state, size_t count) {
    if (s->violates && s->violates(s->context, &s->system.nodes, state)) return true;
    struct register_clients *clients = s->system.nodes.clients;
    if (clients && register_violated(clients, system_history(&s->system, state))) return true;
    return system_account(&s->system, state)->violated || rest_violates(&s->system, state, count);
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

/* Likewise for a step. */
static void judge_step(struct walk *w, const uint32_t *from, const uint32_t *to, struct fingerprint print) {
    struct search *s = w->search;
    struct symmetry *y = &s->system.symmetry;
    uint32_t before[EXPLORE_NODES_MAX], after[EXPLORE_NODES_MAX];
    if (s->step_violates(s->context, &s->system.nodes, from, to)) {
        s->end = SEARCH_VIOLATED;
        s->last = w->entered;
        s->last_account = system_tally(&s->system, to)->account;
        s->by_step = true;
        s->after = print;
    }
    for (uint32_t renaming = 1; renaming < y->count && !y->broken && s->end == SEARCH_COMPLETE; renaming++) {
        symmetry_places(&s->system, renaming, from, before);
        symmetry_places(&s->system, renaming, to, after);
        y->broken = s->step_violates(s->context, &s->system.nodes, before, after);
        y->why = (struct asymmetry){ASYMMETRY_PROPERTY, renaming};
        if (y->broken) s->end = SEARCH_INTERRUPTED;
    }
}

static void take_census(struct search *s, const uint32_t *state) {
    const struct bounds *b = &s->system.bounds;
    union spent spent = system_tally(&s->system, state)->spent;
    s->at_bound.crashes += b->crashes && spent.crashes == b->crashes;
    s->at_bound.timeouts += b->timeouts && spent.timeouts == b->timeouts;
    s->at_bound.proposals += b->proposals > 1 && spent.proposals >> (b->proposals - 1);
    if (system_account(&s->system, state)->has_evidence) s->has_evidence = true;
    if (s->system.nodes.clients && register_has_answer(system_history(&s->system, state))) s->has_evidence = true;
}

static void enter(struct walk *w, const uint32_t *state, const struct successor *next) {
    struct search *s = w->search;
    uint32_t met = seen_find(&s->seen, next->print);
    if (met == SEEN_NONE && s->reductions && !reduce_admits(s->reductions, &s->system, state, next->count)) return;
    uint32_t number = met == SEEN_NONE ? seen_add(&s->seen, next->print, w->entered) : met;
    if (s->pooled) pools_add(&w->pools, number, system_header(&s->system), state, next->count);
    if (met != SEEN_NONE) return;
    if (system_is_unborn(&s->system, state)) {
        w->unborn++;
        if (!s->pooled) frontier_put(&w->frontier, state, next->count);
    } else if (s->space ? !next->violated : !search_violates(s, state, next->count)) {
        judge_images(s, state);
        bool follows = search_follows(s, state, next->count);
        s->within += follows;
        if (!s->space) take_census(s, state);
        /* The frontier numbers its states as `seen` does, so a state that is cut off is there too, without words. */
        if (!s->pooled) frontier_put(&w->frontier, state, follows ? next->count : 0);
    } else {
        s->end = SEARCH_VIOLATED;
        s->last = number;
        if (!s->space) s->last_account = system_tally(&s->system, state)->account;
    }
}

static uint64_t kept_with(const struct walk *w, uint64_t states) {
    const struct system *s = &w->search->system;
    return seen_memory(states) + pools_memory(&w->pools) + nodes_memory(&s->nodes) + judges_memory(&s->judges) +
           symmetry_memory(&s->symmetry) + reduce_memory(w->search->reductions);
}

uint64_t search_effort(const struct search *s) {
    return s->all_steps + (uint64_t)s->system.nodes.reactions.count * REACTION_STEPS;
}

bool search_is_late(const struct search *s) {
    return s->system.bounds.time_ns && stopwatch_ns() - s->since > s->system.bounds.time_ns;
}

/* Ends the search unless its budget has room for that many more states, and bytes of the frontier. So the table never
 * grows past the budget. */
static void look(struct walk *w, uint64_t more, uint64_t bytes) {
    struct search *s = w->search;
    const struct bounds *b = &s->system.bounds;
    uint64_t states = s->seen.count + more, frontier = w->frontier.memory + w->frontier.open.size + bytes;
    if (s->effort_max && search_effort(s) > s->effort_max) s->end = SEARCH_TIME;
    if (interrupt_seen() || (s->goes_on && !s->goes_on(s->context, s->count, s->depth))) s->end = SEARCH_INTERRUPTED;
    if (s->system.symmetry.broken && s->system.symmetry.count) s->end = SEARCH_INTERRUPTED; /* and begins again */
    if (system_lacks_writes(&s->system)) s->end = SEARCH_INTERRUPTED;                       /* likewise */
    if (search_is_late(s)) s->end = SEARCH_TIME;
    if (kept_with(w, states) + frontier > b->memory || states > SEEN_MAX) s->end = SEARCH_MEMORY;
}

static void enter_successors(struct walk *w, struct share *h, const struct tried *t) {
    struct search *s = w->search;
    uint32_t steps = t->steps;
    if (s->step_violates) frontier_read(t->bytes, &h->from);
    for (uint32_t i = 0; i < t->count && s->end == SEARCH_COMPLETE; i++) {
        const struct successor *next = &h->successors.at[t->first + i];
        if (s->step_violates) judge_step(w, h->from.at, h->words.at + next->at, next->print);
        if (s->end == SEARCH_COMPLETE) enter(w, h->words.at + next->at, next);
        if (s->end != SEARCH_COMPLETE) steps = next->step + 1;
    }
    s->steps += steps;
    s->all_steps += steps;
}

static void enter_block(struct walk *w, struct share *h) {
    struct search *s = w->search;
    for (size_t i = 0; i < h->successors.count; i++) seen_expect(&s->seen, h->successors.at[i].print);
    look(w, h->steps, h->bytes);
    for (uint32_t i = 0; i < h->block->count && s->end == SEARCH_COMPLETE; i++, w->entered++)
        enter_successors(w, h, &h->states[i]);
    frontier_drop(&w->frontier);
    s->count = s->seen.count - w->unborn;
    s->kept = kept_with(w, s->seen.count);
    if (s->kept + w->frontier.memory > s->memory) s->memory = s->kept + w->frontier.memory;
}

static void enter_waiting(struct walk *w) {
    for (size_t i = 0; i < w->waiting_count && w->search->end == SEARCH_COMPLETE; i++) enter_block(w, &w->waiting[i]);
    w->waiting_count = 0;
}

/* ---- rounds ---- */

/* The calling thread takes task 0. */
static void run_task(void *context, uint64_t number) {
    struct walk *w = context;
    if (!number) return enter_waiting(w);
    struct system frozen = w->frozen.system;
    frozen.nodes.frozen = frozen.judges.frozen = true;
    try_block(w, &w->frozen, &frozen, &w->trying[number - 1]);
}

/* While the table of states may move, the threads do without it. */
static void freeze(struct walk *w) {
    uint64_t more = 0;
    for (size_t i = 0; i < w->waiting_count; i++) more += w->waiting[i].successors.count;
    w->frozen = *w->search;
    if (!seen_has_room(&w->search->seen, more)) w->frozen.seen = (struct seen){0};
}

/* Tries the next blocks of the frontier, and enters the successors of these blocks or of those before them. */
static void run_round(struct walk *w, size_t blocks) {
    struct search *s = w->search;
    w->trying = w->overlaps && w->waiting == w->shares ? w->shares + w->round : w->shares;
    for (struct share *h = w->trying; h < w->trying + blocks; h++, w->untried = w->untried->next) {
        h->block = w->untried;
        h->first = w->handed;
        w->handed += h->block->count;
        h->undone = h->block->count;
        h->successors.count = h->words.count = 0;
        h->steps = h->bytes = 0;
        memset(h->states, 0, sizeof h->states);
        h->states[0].bytes = h->block->bytes;
    }
    if (w->threads.jobs > 1 && blocks + (w->waiting_count > 0) > 1) {
        freeze(w);
        thread_pool_round(&w->threads, 1 + blocks);
    }
    enter_waiting(w);
    for (struct share *h = w->trying; h < w->trying + blocks && s->end == SEARCH_COMPLETE; h++) {
        try_block(w, s, &s->system, h);
        if (!w->overlaps) enter_block(w, h);
    }
    w->waiting = w->trying;
    w->waiting_count = w->overlaps ? blocks : 0;
}

/* Expands the states of one depth. */
static void run_level(struct walk *w) {
    struct reductions *r = w->search->reductions;
    CHECK(!r || r->cover.entries.count == w->search->seen.count);
    if (r) r->cover.level = r->cover.entries.count;
    w->untried = w->frontier.first;
    for (size_t left = w->frontier.blocks, blocks; left && w->search->end == SEARCH_COMPLETE; left -= blocks) {
        blocks = left < w->round ? left : w->round;
        run_round(w, blocks);
    }
    enter_waiting(w);
    pools_flush(&w->pools, &w->frontier);
    frontier_close(&w->frontier); /* a block has states of one depth */
}

static size_t share_count(const struct walk *w) {
    return w->overlaps ? 2 * w->round : w->round;
}

/* Rounds do not overlap for a user's protocol, whose steps take long and are computed only when they are needed. Nor do
 * they for pools, which move when they grow. */
static void walk_begin(struct walk *w, struct search *s) {
    scoped_array struct words first = {};
    *w = (struct walk){.search = s, .overlaps = !s->pooled && !nodes_starts(&s->system.nodes)};
    thread_pool_init(&w->threads, s->step_violates ? 1 : s->system.bounds.jobs, run_task, w);
    w->round = w->overlaps ? BLOCKS_AHEAD : w->threads.jobs == 1 ? 1 : w->threads.jobs * BLOCKS_PER_JOB;
    w->shares = mem_aligned(CACHE_LINE, share_count(w) * sizeof *w->shares);
    memset(w->shares, 0, share_count(w) * sizeof *w->shares);
    if (s->space)
        s->space->begin(s->space, &first);
    else
        system_begin(&s->system, &first);
    if (s->reductions) reduce_begin(s->reductions, &s->system);
    if (!s->space) s->last_account = system_tally(&s->system, first.at)->account;
    struct fingerprint print = search_print(s, &s->system, &first); /* may move first.at */
    enter(w, first.at, &(struct successor){.print = print, .count = (uint32_t)first.count});
    s->count = s->seen.count - w->unborn;
    pools_flush(&w->pools, &w->frontier);
    frontier_close(&w->frontier);
}

static void walk_free(struct walk *w) {
    thread_pool_free(&w->threads);
    frontier_free(&w->frontier);
    pools_free(&w->pools);
    for (size_t i = 0; i < share_count(w); i++) {
        array_free(&w->shares[i].successors);
        array_free(&w->shares[i].words);
        array_free(&w->shares[i].from);
        array_free(&w->shares[i].to);
        array_free(&w->shares[i].actions);
        array_free(&w->shares[i].eager);
    }
    os_aligned_free(w->shares);
}

/* Extends the proof of forgetting to all steps so far. Returns whether the walk is worth going on. */
static bool prove(struct walk *w) {
    struct search *s = w->search;
    if (!s->reductions) return true;
    struct forgetting *f = &s->reductions->forgetting;
    if (s->end == SEARCH_COMPLETE && s->system.symmetry.broken) s->end = SEARCH_INTERRUPTED;
    while (s->end == SEARCH_COMPLETE && forget_prove(f, &s->system)) look(w, 0, 0);
    if (s->end != SEARCH_COMPLETE) return false;
    if (!f->refuted && s->depth > s->proved) s->proved = s->depth;
    if (!f->refuted || s->count < s->patience) return true;
    s->patience = PATIENCE_GROWTH * s->count;
    return false;
}

static void walk(struct search *s) {
    struct walk w;
    seen_free(&s->seen);
    s->seen = (struct seen){0};
    s->steps = s->depth = s->cut = 0;
    s->within = s->system.judges.rests = 0;
    s->at_bound = (struct at_bound){0};
    s->has_evidence = s->by_step = s->system.judges.due = false;
    s->end = SEARCH_COMPLETE;
    walk_begin(&w, s);
    for (uint32_t level = 0; w.frontier.blocks && s->end == SEARCH_COMPLETE; level++) {
        if (level > nodes_starts(&s->system.nodes)) s->depth++;
        if (s->system.bounds.depth && s->depth == s->system.bounds.depth) {
            s->cut |= CUT_DEPTH;
            break;
        }
        if (!prove(&w) || (s->length_max && s->depth == s->length_max)) break;
        run_level(&w);
    }
    prove(&w);
    s->steps -= s->steps < w.unborn ? s->steps : w.unborn;
    walk_free(&w);
}

/* Whether the walk's result rests on a message that it should not have dropped. A violation is real anyway. */
static bool forgot_too_much(const struct search *s) {
    if (!s->reductions || !s->reductions->forgetting.refuted) return false;
    if (s->end == SEARCH_VIOLATED) return s->length_max && s->proved < s->depth;
    return s->end == SEARCH_COMPLETE;
}

/* A walk is discarded and repeated if it lacks steps (system_learns) or messages (reduce/forget.h), if nodes turn out
 * not to be alike (symmetry.h), or if a pool violates a property (pools.h). */
static bool prepare_next_walk(struct search *s) {
    struct symmetry *symmetry = &s->system.symmetry;
    if (!symmetry->broken && system_learns(&s->system))
        s->proved = 0;
    else if (symmetry->broken && symmetry->count && !s->system.nodes.protocol->user)
        symmetry_free(symmetry);
    else if (s->pooled && s->end == SEARCH_VIOLATED)
        s->pooled = false;
    else
        return !symmetry->broken && forgot_too_much(s);
    return true;
}

void search_run(struct search *s) {
    if (!s->since) s->since = stopwatch_ns();
    if (!s->reductions) s->reductions = reduce_new(&s->system);
    s->system.overtakes = s->reductions && s->system.bounds.fifo;
    s->pooled = !s->space && system_pools(&s->system);
    s->patience = s->effort_max ? SIZE_MAX : 0; /* the next turn begins again anyway */
    s->proved = 0;
    do walk(s);
    while (prepare_next_walk(s));
    if (!s->reductions) return;
    CHECK(s->end != SEARCH_COMPLETE || forget_is_proved(&s->reductions->forgetting));
    if (s->proved < s->depth || s->end != SEARCH_VIOLATED) s->depth = s->proved;
}

void search_free(struct search *s) {
    reduce_free(s->reductions);
    free(s->longer.path);
    nodes_free(&s->system.nodes);
    judges_free(&s->system.judges);
    symmetry_free(&s->system.symmetry);
    seen_free(&s->seen);
}
