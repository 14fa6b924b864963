/* Sequential consistency (Lamport, 1979): one order of all operations, on all keys together, keeps the order of each
 * client and explains every answer. Real time does not matter. It does not follow from the same for each key.
 *
 * The question is NP-complete (Gibbons and Korach, 1997), so a search decides it within a budget. The search goes depth
 * first through the states (how far each program is, what each key has), and remembers them by a hash of 128 bits. It
 * tries the step that was invoked first, because most histories are nearly in the order of real time. Three rules save
 * work, and lose no order:
 *
 *  1. A step that is possible and changes nothing is taken at once.
 *  2. So is a write, if no step that is left needs the old version or the new one.
 *  3. A version is not replaced while a step needs it that must happen, unless a step that is left writes it again.
 *
 * A history that is not causally consistent is not sequentially consistent, and causal.c gives the shorter reason. */
#include <stdlib.h>

#include "base/array.h"
#include "base/interrupt.h"
#include "base/random.h"
#include "base/stopwatch.h"
#include "check/workloads/programs.h"

enum { LOOK_EVERY = 1 << 16 }; /* programs looked at, between two looks at the clock */

struct print {
    uint64_t low, high;
};

struct version_use { /* by the steps that are left */
    uint32_t musts, mays, makers;
};

struct taken {
    uint32_t step, version; /* that its key had before */
    bool forced;            /* by rule 1 or 2, so no other step is tried in its place */
};

struct search {
    const struct programs *p;
    uint32_t *heads;   /* by program: its next step */
    uint32_t *current; /* by key: its version */
    uint32_t *picky;   /* by key: steps that are left and need any version except one */
    struct version_use *uses;
    bool *done;
    struct taken *path;
    size_t depth, musts; /* musts: steps that are left and not optional */
    ARRAY(struct print) seen;
    struct print print;
    struct lookup places;
    size_t least_left; /* the fewest musts that any order has left, */
    uint32_t stuck_at; /* and the first step that was left then */
};

static void print_toggle(struct search *s, uint64_t fact) {
    s->print.low ^= random_mix(fact + UINT64_C(0x9e3779b97f4a7c15));
    s->print.high ^= random_mix(~fact * UINT64_C(0xd1342543de82ef95));
}

static void uses_add(struct search *s, const struct program_step *step, uint32_t one) {
    if (step->differs)
        s->picky[step->key] += one;
    else if (step->needs != NO_TEXT)
        *(step->optional ? &s->uses[step->needs].mays : &s->uses[step->needs].musts) += one;
    if (step->makes != NO_TEXT) s->uses[step->makes].makers += one;
}

static void version_set(struct search *s, uint32_t key, uint32_t version) {
    print_toggle(s, 2 * (uint64_t)s->current[key] + 1);
    print_toggle(s, 2 * (uint64_t)version + 1);
    s->current[key] = version;
}

static void step_take(struct search *s, uint32_t id, bool forced) {
    const struct program_step *step = &s->p->steps[id];
    s->path[s->depth++] = (struct taken){id, s->current[step->key], forced};
    s->heads[step->program] = step->next;
    s->done[id] = true;
    s->musts -= !step->optional;
    uses_add(s, step, UINT32_MAX);
    print_toggle(s, 2 * (uint64_t)id);
    if (step->makes != NO_TEXT) version_set(s, step->key, step->makes);
}

static struct taken step_undo(struct search *s) {
    struct taken last = s->path[--s->depth];
    const struct program_step *step = &s->p->steps[last.step];
    s->heads[step->program] = last.step;
    s->done[last.step] = false;
    s->musts += !step->optional;
    uses_add(s, step, 1);
    print_toggle(s, 2 * (uint64_t)last.step);
    version_set(s, step->key, last.version);
    return last;
}

static bool is_wanted(const struct search *s, uint32_t version) {
    return s->uses[version].musts || s->uses[version].mays;
}

enum choice { IMPOSSIBLE, POSSIBLE, FORCED };

static enum choice choice_of(const struct search *s, const struct program_step *step) {
    uint32_t now = s->current[step->key];
    if (step->after != NO_STEP && !s->done[step->after]) return IMPOSSIBLE;
    if (step->needs != NO_TEXT && (step->needs == now) == step->differs) return IMPOSSIBLE;
    if (step->makes == NO_TEXT) return FORCED;
    if (!s->picky[step->key] && !is_wanted(s, now) && !is_wanted(s, step->makes)) return FORCED;
    uint32_t own = step->needs == now && !step->optional;
    return step->makes != now && s->uses[now].musts > own && !s->uses[now].makers ? IMPOSSIBLE : POSSIBLE;
}

/* Takes a forced step, or else the first possible one from `least` on. False: there is no such step. */
static bool step_choose(struct search *s, uint32_t least) {
    uint32_t best = NO_STEP, first = NO_STEP;
    for (size_t i = 0; i < s->p->program_count; i++) {
        uint32_t id = s->heads[i];
        if (id == NO_STEP) continue;
        enum choice choice = choice_of(s, &s->p->steps[id]);
        if (choice == FORCED) return step_take(s, id, true), true;
        if (choice == POSSIBLE && id >= least && id < best) best = id;
        if (id < first && !s->p->steps[id].optional) first = id;
    }
    if (s->musts < s->least_left) {
        s->least_left = s->musts;
        s->stuck_at = first;
    }
    if (best != NO_STEP) step_take(s, best, false);
    return best != NO_STEP;
}

static bool is_new(struct search *s) {
    for (struct probe p = lookup_probe(&s->places, s->print.low); lookup_next(&p);)
        if (s->seen.at[p.place].low == s->print.low && s->seen.at[p.place].high == s->print.high) return false;
    lookup_add(&s->places, s->print.low, s->seen.count);
    array_push(&s->seen, s->print);
    return true;
}

/* Unknown: *spent names the budget that is used up; it is NULL after Ctrl-C. */
static enum verdict search_run(struct search *s, const struct trial *t, const char **spent) {
    enum { STATE_BYTES = 96 }; /* a print and its place in the index, while both tables grow */
    int64_t start = stopwatch_work_ns();
    size_t work = 0;
    for (uint32_t least = 0; s->musts;) {
        if ((work += s->p->program_count) >= LOOK_EVERY) {
            work = 0;
            if (t->options->seconds > 0 && (double)(stopwatch_work_ns() - start) > t->options->seconds * 1e9)
                *spent = "processor time";
            if (interrupt_seen()) return VERDICT_UNKNOWN;
        }
        if (s->seen.count > trial_memory(t) / STATE_BYTES) *spent = "memory";
        if (*spent) return VERDICT_UNKNOWN;
        bool moved = step_choose(s, least);
        least = 0;
        if (moved && (s->path[s->depth - 1].forced || is_new(s))) continue;
        struct taken last = {.forced = true};
        while (s->depth && last.forced) last = step_undo(s);
        if (last.forced) return VERDICT_VIOLATED;
        least = last.step + 1;
    }
    return VERDICT_OK;
}

static qrt_status order_find(const struct programs *p, struct trial *t) {
    struct search s = {.p = p,
                       .heads = mem_copy(p->firsts, p->program_count * sizeof *p->firsts),
                       .current = mem_copy(p->initial, p->keys.ends.count * sizeof *p->initial),
                       .picky = mem_zero(p->keys.ends.count, sizeof *s.picky),
                       .uses = mem_zero(p->versions.ends.count, sizeof *s.uses),
                       .done = mem_zero(p->count, sizeof *s.done),
                       .path = mem_alloc(p->count * sizeof *s.path),
                       .least_left = SIZE_MAX};
    const char *spent = NULL;
    for (size_t i = 0; i < p->count; i++) {
        uses_add(&s, &p->steps[i], 1);
        s.musts += !p->steps[i].optional;
    }
    enum verdict verdict = search_run(&s, t, &spent);
    if (spent) buffer_printf(&t->unknown, "the search for an order has used up its budget of %s", spent);
    if (verdict == VERDICT_VIOLATED && trial_finds(t, "no-order", catalog_at(&p->keys, p->steps[s.stuck_at].key))) {
        size_t number = p->steps[s.stuck_at].operation;
        bool read = is_reading(trial_operation(t, number));
        trial_tell(t, number, NO_OPERATION,
                   "no order of all operations keeps the order of each client and explains every answer. The best "
                   "attempt orders %zu of %zu operation(s), and cannot go on with %s%s%s",
                   t->result->judged - s.least_left, t->result->judged, operation_phrase(t, number).text,
                   read ? ", which returned " : "", read ? answer_phrase(t, number).text : "");
    }
    free(s.heads);
    free(s.current);
    free(s.picky);
    free(s.uses);
    free(s.done);
    free(s.path);
    array_free(&s.seen);
    lookup_free(&s.places);
    return verdict == VERDICT_UNKNOWN && !spent ? QRT_MORE : QRT_OK;
}

qrt_status sequential_judge(struct trial *t) {
    struct programs p;
    uint32_t bad;
    qrt_status status = programs_read(&p, t);
    if (status == QRT_OK && causal_fits(&p, &bad)) causal_find(&p, t);
    if (status == QRT_OK && !t->result->anomaly_count) status = order_find(&p, t);
    programs_free(&p);
    return status;
}
