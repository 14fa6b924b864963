/* See ties.h.
 *
 * The search is that of Wing and Gong (1993), with a state for each key. The call that returns first is *due*, and those
 * that were invoked before that return are *ready*. Three rules keep it small, and lose no order:
 *
 *  1. It tries only the ready calls of the due call's key, and of the keys that their clients' previous calls have.
 *  2. If one of these fits and changes nothing, it tries no other call.
 *  3. A dead end depends only on the keys that were tried below it. So the search goes back to the last call of such a
 *     key. */
#include "check/linear/ties.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/catalog.h"
#include "base/interrupt.h"
#include "base/order.h"
#include "base/random.h"
#include "check/linear/keys.h"
#include "check/linear/partition.h"
#include "record/history/callers.h"

#define STATE_ANY (UINT32_MAX - 2) /* a key's unknown initial value */
#define MEMORY_DEFAULT ((size_t)256 << 20)
/* Work is counted in calls that are looked at, so a verdict is the same on every machine. */
#define WORK_LEAST 50000000
#define WORK_PER_CALL 2000
#define DEAD_END_BYTES 48

struct tie {
    uint64_t instant; /* first, for order_u64 */
    uint32_t from, to;
};

struct tied_call {
    const struct history_operation *op;
    struct step step;
    uint32_t key, before;    /* before: the client's previous answered call, or CALL_NONE */
    uint32_t previous, next; /* among those that are not taken, in order of invocation */
    bool taken;
};

struct tied_turn {
    uint32_t call, state; /* that was taken, or CALL_NONE; its key's state before it */
    uint64_t keys;        /* on which the failures from here on depend; see key_bit */
};

struct tied_search {
    struct budget budget;
    struct model model;
    struct tied_call *calls; /* the last one is the head of the list */
    uint32_t head, *states;
    struct tied_turn *path;
    uint64_t print[2]; /* of the taken calls, and of the states */
    struct catalog dead_ends;
    ARRAY(uint64_t) dead_keys;
    int64_t work;
    const struct history_operation *furthest; /* due call */
    bool doubtful;                            /* a step could not be followed, so a failure proves nothing */
};

/* ---- the keys that need the search ---- */

/* Marks the keys of the ties that remain when those are dropped that cannot lie on a cycle. ends: zeros, by key. */
static void cycles_mark(struct tie *ties, size_t count, uint8_t *ends, bool *tied) {
    for (size_t before = count + 1; count < before;) {
        before = count;
        for (size_t i = 0; i < before; i++) ends[ties[i].from] |= 1, ends[ties[i].to] |= 2;
        for (size_t i = 0; i < count;) {
            struct tie one = ties[i];
            if (ends[one.from] == 3 && ends[one.to] == 3)
                i++;
            else
                ties[i] = ties[--count], ties[count] = one;
        }
        for (size_t i = 0; i < before; i++) ends[ties[i].from] = ends[ties[i].to] = 0;
    }
    for (size_t i = 0; i < count; i++) tied[ties[i].from] = true;
}

static void tied_keys_find(const struct history *h, const uint32_t *keys, size_t key_count, bool *tied) {
    struct tie *ties = mem_alloc(h->count * sizeof *ties);
    uint8_t *ends = mem_zero(key_count, 1);
    struct callers callers = {0};
    size_t count = 0;
    for (size_t i = 0; i < h->count; i++) {
        const struct history_operation *op = &h->operations[i];
        size_t *last = &callers_at(&callers, op->process)->last;
        if (op->flags & HISTORY_AFTER && op->outcome != HISTORY_FAILED && *last != SIZE_MAX && keys[*last] != keys[i])
            ties[count++] = (struct tie){(uint64_t)op->invoke_ns, keys[*last], keys[i]};
        if (op->outcome == HISTORY_OK) *last = i;
    }
    sort_stable(ties, count, sizeof *ties, order_u64);
    for (size_t first = 0, end = 0; first < count; first = end) {
        while (end < count && ties[end].instant == ties[first].instant) end++;
        cycles_mark(ties + first, end - first, ends, tied);
    }
    callers_free(&callers);
    free(ends);
    free(ties);
}

/* The number of each operation's key. The caller frees them. */
static uint32_t *keys_number(const struct history *h, size_t *key_count) {
    size_t *numbers = mem_alloc(h->count * sizeof *numbers);
    uint32_t *keys = mem_alloc(h->count * sizeof *keys);
    struct part *parts = keys_group(h, numbers, key_count);
    for (uint32_t key = 0; key < *key_count; key++)
        for (size_t i = 0; i < parts[key].count; i++) keys[numbers[parts[key].start + i]] = key;
    free(parts);
    free(numbers);
    return keys;
}

/* ---- the calls ---- */

/* False: the model cannot follow them. */
static bool calls_read(struct tied_search *s, const struct history *h, const uint32_t *keys, const bool *tied) {
    struct callers callers = {0};
    enum step_use use = STEP_USED;
    for (size_t i = 0; i < h->count && use != STEP_UNKNOWN && use != STEP_NO_ROOM; i++) {
        struct tied_call c = {&h->operations[i], .key = keys[i], .before = CALL_NONE};
        if (!tied[c.key] || (use = model_step_of(&s->model, c.op, &c.step)) != STEP_USED) continue;
        size_t *last = &callers_at(&callers, c.op->process)->last;
        if (*last != SIZE_MAX && history_follows(s->calls[*last].op, c.op)) c.before = (uint32_t)*last;
        if (c.op->outcome == HISTORY_OK) *last = s->head;
        s->calls[s->head++] = c;
    }
    callers_free(&callers);
    return use != STEP_UNKNOWN && use != STEP_NO_ROOM;
}

/* An open write whose value no call needs can be left out of any order; see build.c. */
static void calls_link(struct tied_search *s) {
    struct catalog needed = {0};
    bool plain = true;
    uint32_t last = s->head;
    for (const struct tied_call *c = s->calls; c < s->calls + s->head; c++) {
        bool needs = c->step.kind == STEP_OBSERVE || c->step.kind == STEP_SWAP;
        if (needs) catalog_add(&needed, (const uint32_t[]){c->key, c->step.a}, 8);
        plain = plain && (needs || c->step.kind == STEP_PUT);
    }
    for (uint32_t i = 0; i <= s->head; i++) {
        struct tied_call *c = &s->calls[i];
        if (i < s->head && plain && c->op->outcome != HISTORY_OK && c->step.kind == STEP_PUT &&
            catalog_find(&needed, bytes_of((const uint32_t[]){c->key, c->step.a}, 8)) == NO_TEXT)
            continue;
        c->previous = last;
        s->calls[last].next = i;
        last = i;
    }
    catalog_free(&needed);
}

/* ---- the search ---- */

/* Keys share the 64 bits. That only makes the rules skip less. */
static uint64_t key_bit(const struct tied_call *c) {
    return UINT64_C(1) << c->key % 64;
}

static uint32_t state_after(struct tied_search *s, const struct tied_call *c) {
    uint32_t state = s->states[c->key];
    if (c->before != CALL_NONE && !s->calls[c->before].taken) return STATE_ILLEGAL;
    if (state == STATE_ANY && (c->step.kind == STEP_OBSERVE || c->step.kind == STEP_SWAP)) state = c->step.a;
    state = state == STATE_ANY && c->step.kind != STEP_PUT ? STATE_FULL : model_step(&s->model, &c->step, state);
    s->doubtful |= state == STATE_FULL;
    return state == STATE_FULL ? STATE_ILLEGAL : state;
}

/* Takes the call, or puts it back, and gives its key that state. */
static void toggle(struct tied_search *s, uint32_t number, uint32_t state) {
    struct tied_call *c = &s->calls[number];
    c->taken = !c->taken;
    s->calls[c->previous].next = c->taken ? c->next : number;
    s->calls[c->next].previous = c->taken ? c->previous : number;
    s->print[0] ^= random_mix(number + UINT64_C(1));
    s->print[1] ^=
        random_mix(~((uint64_t)c->key << 32 | s->states[c->key])) ^ random_mix(~((uint64_t)c->key << 32 | state));
    s->states[c->key] = state;
}

/* NULL: all answered calls are taken. */
static const struct tied_call *due_call(struct tied_search *s) {
    const struct tied_call *due = NULL;
    for (uint32_t i = s->calls[s->head].next; i != s->head; i = s->calls[i].next, s->work--) {
        const struct tied_call *c = &s->calls[i];
        if (due && c->op->invoke_order > due->op->return_order) break;
        if (c->op->outcome == HISTORY_OK && (!due || c->op->return_order < due->op->return_order)) due = c;
    }
    return due;
}

#define READY_EACH(c, s, due)                                                           \
    for (const struct tied_call *c = &(s)->calls[(s)->calls[(s)->head].next];           \
         c != &(s)->calls[(s)->head] && c->op->invoke_order <= (due)->op->return_order; \
         c = &(s)->calls[c->next], (s)->work--)

/* Rule 1. */
static uint64_t keys_to_try(struct tied_search *s, const struct tied_call *due) {
    uint64_t keys = key_bit(due);
    for (uint64_t before = 0; keys != before;) {
        before = keys;
        READY_EACH(c, s, due) {
            if (keys & key_bit(c) && c->before != CALL_NONE && !s->calls[c->before].taken)
                keys |= key_bit(&s->calls[c->before]);
        }
    }
    return keys;
}

/* Calls are tried in the order of their returns. */
static bool is_tried_before(const struct tied_call *a, const struct tied_call *b) {
    uint64_t x = a->op->outcome == HISTORY_OK ? a->op->return_order : UINT64_MAX;
    uint64_t y = b->op->outcome == HISTORY_OK ? b->op->return_order : UINT64_MAX;
    return x != y ? x < y : a < b;
}

/* The call to try after turn->call; CALL_NONE: all were tried. */
static uint32_t call_next(struct tied_search *s, const struct tied_call *due, struct tied_turn *turn) {
    const struct tied_call *tried = turn->call == CALL_NONE ? NULL : &s->calls[turn->call], *best = NULL;
    uint64_t keys = keys_to_try(s, due);
    turn->keys |= keys;
    READY_EACH(c, s, due) {
        uint32_t state = keys & key_bit(c) ? state_after(s, c) : STATE_ILLEGAL;
        if (state == STATE_ILLEGAL) continue;
        if (c->step.pure && state == s->states[c->key]) return tried ? CALL_NONE : (uint32_t)(c - s->calls);
        if ((!tried || is_tried_before(tried, c)) && (!best || is_tried_before(c, best))) best = c;
    }
    return best ? (uint32_t)(best - s->calls) : CALL_NONE;
}

/* False: the memory is spent. */
static bool dead_end_keep(struct tied_search *s, uint64_t keys) {
    uint32_t number = catalog_number(&s->dead_ends, bytes_of(s->print, sizeof s->print));
    array_reach(&s->dead_keys, number + 1u);
    s->dead_keys.at[number] = keys;
    return budget_take(&s->budget, 1, DEAD_END_BYTES);
}

static enum verdict search_run(struct tied_search *s) {
    struct tied_turn *turn = s->path;
    for (*turn = (struct tied_turn){CALL_NONE}; s->work > 0 && !interrupt_seen();) {
        const struct tied_call *due = due_call(s);
        if (!due) return VERDICT_OK;
        if (!s->furthest || due->op->return_order > s->furthest->return_order) s->furthest = due->op;
        uint32_t known = catalog_find(&s->dead_ends, bytes_of(s->print, sizeof s->print));
        turn->call = known == NO_TEXT ? call_next(s, due, turn) : CALL_NONE;
        if (turn->call != CALL_NONE) {
            turn->state = s->states[s->calls[turn->call].key];
            toggle(s, turn->call, state_after(s, &s->calls[turn->call]));
            *++turn = (struct tied_turn){CALL_NONE};
            continue;
        }
        uint64_t keys = known == NO_TEXT ? turn->keys : s->dead_keys.at[known];
        if (known == NO_TEXT && !dead_end_keep(s, keys)) break;
        do { /* rule 3 */
            if (turn-- == s->path) return s->doubtful ? VERDICT_UNKNOWN : VERDICT_VIOLATED;
            toggle(s, turn->call, turn->state);
        } while (!(keys & key_bit(&s->calls[turn->call])));
        turn->keys |= keys;
    }
    return VERDICT_UNKNOWN;
}

static enum verdict keys_search(struct tied_search *s, const struct linear_options *options, size_t key_count) {
    uint32_t initial = options->any ? STATE_ANY : model_initial(&s->model, options->initial);
    if (initial == STATE_FULL) return VERDICT_UNKNOWN;
    for (size_t i = 0; i < key_count; i++) s->states[i] = initial;
    for (struct tied_call *c = s->calls; c < s->calls + s->head && !options->any; c++)
        if (c->op->flags & HISTORY_INITIAL) c->step = model_step_to_see(&s->model, initial);
    s->work = WORK_LEAST + WORK_PER_CALL * (int64_t)s->head;
    calls_link(s);
    return search_run(s);
}

enum verdict ties_check(const struct history *h, const struct linear_options *options, size_t *unfit) {
    bool any = false, joins = false;
    *unfit = SIZE_MAX;
    for (size_t i = 0; i < h->count && !any; i++) any = h->operations[i].flags & HISTORY_AFTER;
    if (!any) return VERDICT_OK;
    size_t key_count;
    uint32_t *keys = keys_number(h, &key_count);
    bool *tied = mem_zero(key_count, sizeof *tied);
    tied_keys_find(h, keys, key_count, tied);
    for (size_t i = 0; i < h->count; i++)
        joins |=
            tied[keys[i]] && h->operations[i].function == HISTORY_APPEND && h->operations[i].outcome != HISTORY_FAILED;
    struct tied_search s = {.budget.limit = options->memory ? options->memory : MEMORY_DEFAULT,
                            .calls = mem_zero(h->count + 1, sizeof *s.calls),
                            .states = mem_alloc(key_count * sizeof *s.states),
                            .path = mem_alloc((h->count + 1) * sizeof *s.path)};
    bool read = model_init(&s.model, options->model, joins, &s.budget) && calls_read(&s, h, keys, tied);
    enum verdict verdict = read ? keys_search(&s, options, key_count) : VERDICT_UNKNOWN;
    if (verdict == VERDICT_VIOLATED) *unfit = (size_t)(s.furthest - h->operations);
    model_free(&s.model);
    catalog_free(&s.dead_ends);
    void *arrays[] = {s.calls, s.states, s.path, s.dead_keys.at, keys, tied};
    for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++) free(arrays[i]);
    return verdict;
}

#undef READY_EACH
