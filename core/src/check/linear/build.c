/* A partition's operations made ready for the search: steps, the list of events, bits, and four reductions that need no
 * search.
 *
 * Twins. Of two open calls with the same step, the one invoked first can take the place of the other in any order, so
 * only orders in which it goes first are tried. That does not hold if it must wait for its client's previous call.
 *
 * Unseen writes. Let an open call make the value v, while no call demands v, and let every call that is not a write
 * demand one value (no append, no delete that found something, no cas that only says "another value"). In a legal order
 * with that call, what follows it up to the next write has to be legal at v, so it is open swaps without effect;
 * without these and the call the order is legal still. So the call is dropped. This is repeated, because a dropped swap
 * no longer demands a value. Every prefix of the history has fewer demands, so this changes no first bad event either.
 *
 * Unseen values. Where no value is appended to, a state is no different from another when both are values (not nil)
 * that no call demands or excludes: what is legal after one is legal after the other. They become one value, which
 * makes twins of their open writes. This is skipped when a violation is explained, because the explanation names the
 * values.
 *
 * Demands. Where no value is appended to, a value that calls still have to see, and that no call is left to make, must
 * not be overwritten: for each value both are counted. */
#include <stdlib.h>

#include "base/check.h"
#include "base/order.h"
#include "check/linear/beginning.h"

static bool call_is_open(const struct call *c) {
    return c->returned == UINT64_MAX;
}

/* False when the budget does not allow the values. */
static bool calls_make(struct partition *p, const struct partition_task *task) {
    for (size_t i = 0; i < task->count; i++) {
        const struct history_operation *op = &p->history->operations[task->numbers[i]];
        struct call c = {
            .number = task->numbers[i], .invoked = op->invoke_order, .twin = CALL_NONE, .before = CALL_NONE};
        if (op->invoke_order > task->until) continue;
        c.returned = op->outcome == HISTORY_OK && op->return_order <= task->until ? op->return_order : UINT64_MAX;
        enum step_use use = model_step_of(&p->model, op, &c.step);
        if (use == STEP_NO_ROOM) return false;
        if (use == STEP_UNKNOWN && p->unknown == SIZE_MAX) p->unknown = task->numbers[i];
        if (call_is_open(&c) && c.step.pure) continue;
        if (use == STEP_USED) p->calls[p->call_count++] = c;
    }
    return true;
}

/* Counts the calls that demand each value; false if a call accepts several values. */
static bool demands_count(const struct partition *p, uint32_t *demands) {
    for (size_t i = 0; i < p->call_count; i++) {
        const struct step *s = &p->calls[i].step;
        if (s->kind == STEP_OBSERVE || s->kind == STEP_SWAP)
            demands[s->a]++;
        else if (s->kind != STEP_PUT && s->kind != STEP_IMPOSSIBLE)
            return false;
    }
    return true;
}

static void unseen_drop(struct partition *p) {
    uint32_t *demands = mem_zero(p->model.value_count, sizeof *demands);
    bool again = demands_count(p, demands);
    while (again) {
        again = false;
        size_t kept = 0;
        for (size_t i = 0; i < p->call_count; i++) {
            const struct call *c = &p->calls[i];
            bool swap = c->step.kind == STEP_SWAP;
            bool unseen =
                call_is_open(c) && (swap || c->step.kind == STEP_PUT) && demands[swap ? c->step.b : c->step.a] == 0;
            if (unseen && swap) demands[c->step.a]--;
            if (unseen) p->dropped[p->dropped_count++] = c->number;
            if (!unseen) p->calls[kept++] = *c;
        }
        again = kept < p->call_count;
        p->call_count = kept;
    }
    free(demands);
}

uint32_t step_makes(const struct step *s) {
    if (s->kind == STEP_PUT) return s->a;
    if (s->kind == STEP_SWAP) return s->b;
    return s->kind == STEP_TAKE ? STATE_NIL : STATE_ILLEGAL;
}

/* "Nil or empty" means nil if no call writes the empty value. */
static void empty_resolve(struct partition *p) {
    uint32_t empty = STATE_NIL;
    for (size_t i = 0; i < p->call_count; i++)
        if (p->calls[i].step.kind == STEP_EMPTY) empty = p->calls[i].step.a;
    bool made = empty == STATE_NIL || p->state == empty;
    for (size_t i = 0; i < p->call_count && !made; i++) made = step_makes(&p->calls[i].step) == empty;
    for (size_t i = 0; i < p->call_count && !made; i++)
        if (p->calls[i].step.kind == STEP_EMPTY)
            p->calls[i].step = (struct step){STEP_OBSERVE, .pure = true, .a = STATE_NIL};
}

static void unseen_merge(struct partition *p) {
    bool *seen = mem_zero(p->model.value_count, sizeof *seen);
    seen[STATE_NIL] = seen[p->state] = true;
    for (size_t i = 0; i < p->call_count; i++) {
        const struct step *s = &p->calls[i].step;
        if (s->kind != STEP_PUT) seen[s->a] = true;
    }
    uint32_t unseen = STATE_NIL;
    for (size_t i = 0; i < p->call_count; i++) {
        struct step *s = &p->calls[i].step;
        uint32_t *made = s->kind == STEP_SWAP ? &s->b : s->kind == STEP_PUT ? &s->a : NULL;
        if (!made || seen[*made]) continue;
        if (unseen == STATE_NIL) unseen = *made;
        *made = unseen;
    }
    free(seen);
}

static void demands_begin(struct partition *p, uint64_t exempt) {
    p->demands = mem_zero(p->model.value_count, sizeof *p->demands);
    p->counting = true;
    for (size_t i = 0; i < p->call_count; i++) {
        struct call *c = &p->calls[i];
        c->demands =
            !call_is_open(c) && c->returned != exempt && (c->step.kind == STEP_OBSERVE || c->step.kind == STEP_SWAP);
        if (c->demands) p->demands[c->step.a]++;
    }
    for (size_t i = 0; i < p->model.value_count; i++)
        if (p->demands[i] && !p->makers[i] && i != p->state) p->hopeless = true;
}

static void makers_count(struct partition *p) {
    free(p->makers);
    p->makers = mem_zero(p->model.value_count, sizeof *p->makers);
    for (size_t i = 0; i < p->call_count; i++) {
        uint32_t makes = step_makes(&p->calls[i].step);
        if (makes != STATE_ILLEGAL) p->makers[makes]++;
    }
}

/* The reductions for models whose state is one value. */
static void values_reduce(struct partition *p, const struct partition_task *task) {
    if (p->model.joins) {
        for (size_t i = 0; i < p->call_count; i++) prefixes_observe(&p->prefixes, &p->model, &p->calls[i].step);
        prefixes_begin(&p->prefixes, &p->model);
        return;
    }
    unseen_drop(p);
    if (!task->explain) unseen_merge(p);
    makers_count(p);
    demands_begin(p, task->explain ? task->until : UINT64_MAX);
}

static int call_order(const void *a, const void *b) {
    const struct call *x = a, *y = b;
    if (call_is_open(x) != call_is_open(y)) return call_is_open(x) ? 1 : -1;
    if (x->invoked != y->invoked) return x->invoked < y->invoked ? -1 : 1;
    return (x->number > y->number) - (x->number < y->number);
}

static bool step_equal(const struct step *x, const struct step *y) {
    return x->kind == y->kind && x->a == y->a && x->b == y->b && x->number == y->number;
}

static int twin_order(const void *a, const void *b, void *context) {
    const struct call *calls = context;
    uint32_t i = *(const uint32_t *)a, j = *(const uint32_t *)b;
    const struct step *x = &calls[i].step, *y = &calls[j].step;
    if (x->kind != y->kind) return x->kind < y->kind ? -1 : 1;
    if (x->a != y->a) return x->a < y->a ? -1 : 1;
    if (x->b != y->b) return x->b < y->b ? -1 : 1;
    if (x->number != y->number) return x->number < y->number ? -1 : 1;
    return (i > j) - (i < j);
}

static void twins_find(struct partition *p) {
    size_t count = p->call_count - p->closed_count;
    uint32_t *order = mem_alloc(count * sizeof *order);
    for (size_t i = 0; i < count; i++) order[i] = (uint32_t)(p->closed_count + i);
    sort_stable_with(order, count, sizeof *order, twin_order, p->calls);
    for (size_t i = 1; i < count; i++)
        if (p->calls[order[i - 1]].before == CALL_NONE &&
            step_equal(&p->calls[order[i - 1]].step, &p->calls[order[i]].step))
            p->calls[order[i]].twin = order[i - 1];
    free(order);
}

static int client_order(const void *a, const void *b, void *context) {
    const struct partition *p = context;
    const struct call *x = &p->calls[*(const uint32_t *)a], *y = &p->calls[*(const uint32_t *)b];
    uint32_t i = p->history->operations[x->number].process, j = p->history->operations[y->number].process;
    if (i != j) return i < j ? -1 : 1;
    return (x->number > y->number) - (x->number < y->number);
}

/* A client's operations with equal times overlap by their positions, but must stay in order (HISTORY_AFTER). */
static void successions_find(struct partition *p) {
    const struct history_operation *operations = p->history->operations;
    size_t flagged = 0;
    for (size_t i = 0; i < p->call_count; i++) flagged += (operations[p->calls[i].number].flags & HISTORY_AFTER) != 0;
    if (flagged == 0) return;
    uint32_t *order = mem_alloc(p->call_count * sizeof *order), last = CALL_NONE; /* the client's last closed call */
    for (size_t i = 0; i < p->call_count; i++) order[i] = (uint32_t)i;
    sort_stable_with(order, p->call_count, sizeof *order, client_order, p);
    for (size_t i = 0; i < p->call_count; i++) {
        const struct history_operation *op = &operations[p->calls[order[i]].number];
        const struct history_operation *before = last == CALL_NONE ? NULL : &operations[p->calls[last].number];
        if (before && before->process == op->process && op->flags & HISTORY_AFTER && history_follows(before, op))
            p->calls[order[i]].before = last;
        if (order[i] < p->closed_count) last = order[i];
    }
    free(order);
}

/* At one position an invocation comes first: calls that touch overlap. */
static int node_order(const void *a, const void *b, void *context) {
    const struct node *nodes = context;
    uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;
    if (nodes[x].position != nodes[y].position) return nodes[x].position < nodes[y].position ? -1 : 1;
    if ((x ^ y) & 1) return x & 1 ? 1 : -1;
    return (x > y) - (x < y);
}

/* Links the nodes in order and gives each call a slot that no call shares while both are under way. */
static void list_make(struct partition *p) {
    size_t count = 2 * p->closed_count, free_count = 0, slots = 0;
    uint32_t *order = mem_alloc(count * sizeof *order), *freed = mem_alloc(count * sizeof *freed), last;
    p->nodes = mem_alloc((count + 1) * sizeof *p->nodes);
    p->head = last = (uint32_t)count;
    for (size_t i = 0; i < count; i++) {
        order[i] = (uint32_t)i;
        p->nodes[i].position = i % 2 ? p->calls[i / 2].returned : p->calls[i / 2].invoked;
    }
    sort_stable_with(order, count, sizeof *order, node_order, p->nodes);
    for (size_t i = 0; i < count; i++) {
        struct call *c = &p->calls[order[i] / 2];
        if (order[i] % 2)
            freed[free_count++] = c->slot;
        else
            c->slot = free_count ? freed[--free_count] : (uint32_t)slots++;
        p->nodes[last].next = order[i];
        p->nodes[order[i]].previous = last;
        last = order[i];
    }
    p->nodes[last].next = p->head;
    p->nodes[p->head].previous = last;
    p->nodes[p->head].position = UINT64_MAX;
    for (size_t i = p->closed_count; i < p->call_count; i++) p->calls[i].slot = (uint32_t)slots++;
    p->mask_words = (slots + 63) / 64;
    free(order);
    free(freed);
}

bool partition_read(struct partition *p, const struct history *h, const struct partition_task *task,
                    const struct linear_options *options, struct budget *budget) {
    *p = (struct partition){.history = h, .budget = budget, .unknown = SIZE_MAX, .fresh = true};
    CHECK(task->count < UINT32_MAX / 2 - 1);
    bool joins = false;
    for (size_t i = 0; i < task->count; i++) {
        const struct history_operation *op = &h->operations[task->numbers[i]];
        __builtin_prefetch(&op->key); /* a key's operations lie far apart, and calls_make reads them next */
        __builtin_prefetch(&op->status);
        joins |= op->function == HISTORY_APPEND && op->outcome != HISTORY_FAILED;
    }
    bool room = model_init(&p->model, options->model, joins, budget);
    p->calls = mem_alloc(task->count * sizeof *p->calls);
    p->dropped = mem_alloc(task->count * sizeof *p->dropped);
    room = room && calls_make(p, task);
    if (room && options->any)
        p->state = beginning_state(p, task->beginning);
    else if (room)
        p->state = model_initial(&p->model, options->initial);
    room = room && p->state != STATE_FULL;
    for (size_t i = 0; room && !options->any && i < p->call_count; i++)
        if (h->operations[p->calls[i].number].flags & HISTORY_INITIAL)
            p->calls[i].step = model_step_to_see(&p->model, p->state);
    if (!room) p->call_count = 0;
    if (!joins) empty_resolve(p);
    return room;
}

/* A read has the index of the latest write before it. */
static uint64_t place_in_log(const struct partition *p, const struct call *c) {
    uint64_t index = call_is_open(c) ? 0 : p->history->operations[c->number].log_index;
    return index ? 2 * index + c->step.pure : 0;
}

static int log_order(const void *a, const void *b, void *context) {
    uint64_t x = place_in_log(context, a), y = place_in_log(context, b);
    return (x > y) - (x < y);
}

/* Each position becomes as many as there are calls. A call then shrinks to one of its own, if that keeps the order. */
void partition_follow_log(struct partition *p) {
    uint64_t scale = p->call_count + 1, latest = 0;
    sort_stable_with(p->calls, p->call_count, sizeof *p->calls, log_order, p);
    for (size_t i = 0; i < p->call_count; i++) {
        struct call *c = &p->calls[i];
        uint64_t position = c->invoked > latest ? c->invoked : latest;
        if (place_in_log(p, c) && position <= c->returned) {
            c->invoked = c->returned = (latest = position) * scale + i;
        } else {
            c->invoked *= scale;
            if (!call_is_open(c)) c->returned = c->returned * scale + p->call_count;
        }
    }
}

void partition_prepare(struct partition *p, const struct partition_task *task) {
    bool values = p->model.kind != LINEAR_COUNTER && p->model.kind != LINEAR_LOCK;
    if (p->call_count && values) values_reduce(p, task);
    sort_stable(p->calls, p->call_count, sizeof *p->calls, call_order);
    while (p->closed_count < p->call_count && !call_is_open(&p->calls[p->closed_count])) p->closed_count++;
    successions_find(p);
    twins_find(p);
    list_make(p);
    p->mask = mem_zero(p->mask_words, sizeof *p->mask);
    p->seen_words = 1 + p->mask_words;
}

void partition_free(struct partition *p) {
    budget_free(p->budget, &p->stack, &p->stack_capacity, sizeof *p->stack);
    budget_free(p->budget, &p->seen, &p->seen_capacity, sizeof *p->seen);
    budget_free(p->budget, &p->seen_old, &p->seen_old_capacity, sizeof *p->seen_old);
    budget_free(p->budget, &p->best, &p->best_capacity, sizeof *p->best);
    prefixes_free(&p->prefixes, p->budget);
    model_free(&p->model);
    free(p->calls);
    free(p->dropped);
    free(p->nodes);
    free(p->mask);
    free(p->demands);
    free(p->makers);
}
