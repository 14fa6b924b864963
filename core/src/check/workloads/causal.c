/* Causal consistency: CC of Bouajjani, Enea, Guerraoui and Hamza, "On Verifying Causal Consistency" (2017).
 *
 * If no value is written twice to a key, each read names its write. The causal order is then the order of each client,
 * and each write before its reads, closed under transitivity. The history is causally consistent exactly if it has none
 * of four patterns (their theorem on differentiated histories):
 *
 *   unwritten-value      ThinAirRead       a read has no write
 *   causal-cycle         CyclicCO          the causal order has a cycle
 *   initial-value-read   WriteCOInitRead   a read has the initial value, after a write of its key
 *   overwritten-read     WriteCORead       a write of the key lies between a read and its write
 *
 * Steps are taken in causal order, with a vector clock for each program and each write. Of each program, only the last
 * write of the key that a read follows needs a look. Time and memory are those of the history times its programs. */
#include <stdlib.h>

#include "base/order.h"
#include "check/workloads/programs.h"

struct write {
    uint32_t key, program, place, step;
};

struct causal {
    const struct programs *p;
    struct trial *trial;
    uint32_t *writer;     /* by version: its step, or NO_STEP */
    struct write *writes; /* that took effect, sorted */
    size_t write_count;
    uint32_t *row;    /* by step: its row of `clocks`, if a later step needs that; 0: it has none */
    uint32_t *clocks; /* rows: how many steps of each program come before. The first rows are those of the programs */
    bool *done;
};

bool causal_fits(const struct programs *p, uint32_t *bad) {
    bool *written = mem_zero(p->versions.ends.count, sizeof *written);
    for (size_t key = 0; key < p->keys.ends.count; key++) written[p->initial[key]] = true;
    for (*bad = 0; *bad < p->count; ++*bad) {
        const struct program_step *s = &p->steps[*bad];
        if (s->differs || (s->makes != NO_TEXT && (s->needs != NO_TEXT || written[s->makes]))) break;
        if (s->makes != NO_TEXT) written[s->makes] = true;
    }
    free(written);
    return *bad == p->count;
}

static uint32_t source_of(const struct causal *c, uint32_t step) {
    uint32_t needs = c->p->steps[step].needs;
    return needs == NO_TEXT ? NO_STEP : c->writer[needs];
}

static uint32_t *clock_at(const struct causal *c, size_t row) {
    return c->clocks + row * c->p->program_count;
}

static struct phrase step_phrase(const struct causal *c, uint32_t step) {
    return operation_phrase(c->trial, c->p->steps[step].operation);
}

static int write_order(const void *a, const void *b) {
    const struct write *x = a, *y = b;
    if (x->key != y->key) return order_u32(&x->key, &y->key);
    return x->program != y->program ? order_u32(&x->program, &y->program) : order_u32(&x->place, &y->place);
}

/* How many writes are sorted before that one. */
static size_t writes_before(const struct causal *c, struct write w) {
    size_t low = 0, high = c->write_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (write_order(&c->writes[middle], &w) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* The write of the read's key that comes before the read and after its source. NO_STEP: there is no such write. */
static uint32_t hiding_write(const struct causal *c, const struct program_step *read, uint32_t source) {
    const uint32_t *now = clock_at(c, read->program);
    const struct program_step *seen = source == NO_STEP ? NULL : &c->p->steps[source];
    size_t i = writes_before(c, (struct write){read->key});
    while (i < c->write_count && c->writes[i].key == read->key) {
        uint32_t program = c->writes[i].program;
        size_t end = writes_before(c, (struct write){read->key, program, now[program]});
        uint32_t last = end > i ? c->writes[end - 1].step : source;
        if (last != source && (!seen || clock_at(c, c->row[last])[seen->program] > seen->place)) return last;
        i = writes_before(c, (struct write){read->key, program + 1});
    }
    return NO_STEP;
}

static void read_judge(struct causal *c, uint32_t step) {
    struct trial *t = c->trial;
    const struct program_step *s = &c->p->steps[step];
    struct bytes key = catalog_at(&c->p->keys, s->key);
    uint32_t source = source_of(c, step);
    if (source == NO_STEP && s->needs != c->p->initial[s->key]) {
        if (trial_finds(t, "unwritten-value", key))
            trial_tell(t, s->operation, NO_OPERATION, "%s returned %s, but no write of that value took effect",
                       step_phrase(c, step).text, answer_phrase(t, s->operation).text);
        return;
    }
    uint32_t hiding = hiding_write(c, s, source);
    if (hiding == NO_STEP || !trial_finds(t, source == NO_STEP ? "initial-value-read" : "overwritten-read", key))
        return;
    if (source == NO_STEP)
        trial_tell(t, s->operation, c->p->steps[hiding].operation,
                   "%s returned the initial value, although %s comes causally before it", step_phrase(c, step).text,
                   step_phrase(c, hiding).text);
    else
        trial_tell(t, s->operation, c->p->steps[hiding].operation,
                   "%s returned the value of %s, although %s comes causally between them", step_phrase(c, step).text,
                   step_phrase(c, source).text, step_phrase(c, hiding).text);
}

static void clock_join(const struct causal *c, uint32_t *now, uint32_t step) {
    const uint32_t *other = clock_at(c, c->row[step]);
    for (size_t i = 0; i < c->p->program_count; i++) now[i] = other[i] > now[i] ? other[i] : now[i];
}

static void step_run(struct causal *c, uint32_t step) {
    const struct program_step *s = &c->p->steps[step];
    uint32_t *now = clock_at(c, s->program), source = source_of(c, step);
    if (!s->place && s->after != NO_STEP) clock_join(c, now, s->after);
    if (source != NO_STEP) clock_join(c, now, source);
    now[s->program] = s->place + 1;
    if (s->needs != NO_TEXT) read_judge(c, step);
    if (c->row[step]) memcpy(clock_at(c, c->row[step]), now, c->p->program_count * sizeof *now);
    c->done[step] = true;
}

/* A step that must come before this one and is not done; NO_STEP: all are done. */
static uint32_t awaited_by(const struct causal *c, uint32_t step) {
    uint32_t after = c->p->steps[step].after, source = source_of(c, step);
    if (after != NO_STEP && !c->done[after]) return after;
    return source != NO_STEP && !c->done[source] ? source : NO_STEP;
}

/* Each step of the path waits for the next one, and the last for `again`. A client's order has no cycle, so one of
 * them waits for its source. */
static void cycle_tell(struct causal *c, const uint32_t *path, size_t length, uint32_t again) {
    size_t i = length - 1;
    for (uint32_t next = again; source_of(c, path[i]) != next || c->p->steps[path[i]].after == next; next = path[i--])
        continue;
    const struct program_step *read = &c->p->steps[path[i]];
    uint32_t source = source_of(c, path[i]);
    if (trial_finds(c->trial, "causal-cycle", catalog_at(&c->p->keys, read->key)))
        trial_tell(c->trial, read->operation, c->p->steps[source].operation,
                   "%s returned the value of %s, which comes causally after it", step_phrase(c, path[i]).text,
                   step_phrase(c, source).text);
}

/* Depth first: a step runs when all that it waits for have run. Stops at a cycle. */
static void steps_run(struct causal *c) {
    uint32_t *path = mem_alloc(c->p->count * sizeof *path);
    bool *entered = mem_zero(c->p->count, sizeof *entered), cycle = false;
    for (uint32_t first = 0; first < c->p->count && !cycle; first++) {
        size_t length = 0;
        if (!entered[first]) entered[path[length++] = first] = true;
        while (length && !cycle) {
            uint32_t awaited = awaited_by(c, path[length - 1]);
            if (awaited == NO_STEP)
                step_run(c, path[--length]);
            else if ((cycle = entered[awaited]))
                cycle_tell(c, path, length, awaited);
            else
                entered[path[length++] = awaited] = true;
        }
    }
    free(path);
    free(entered);
}

/* A write with an unknown outcome that no read has seen is the end of its program, so it comes before no read. */
bool causal_find(const struct programs *p, struct trial *t) {
    struct causal c = {.p = p,
                       .trial = t,
                       .writer = mem_alloc(p->versions.ends.count * sizeof *c.writer),
                       .writes = mem_alloc(p->count * sizeof *c.writes),
                       .row = mem_zero(p->count, sizeof *c.row),
                       .done = mem_zero(p->count, sizeof *c.done)};
    size_t rows = p->program_count;
    for (size_t i = 0; i < p->versions.ends.count; i++) c.writer[i] = NO_STEP;
    for (uint32_t i = 0; i < p->count; i++) {
        const struct program_step *s = &p->steps[i];
        if (!s->place && s->after != NO_STEP && !c.row[s->after]) c.row[s->after] = (uint32_t)rows++;
        if (s->makes == NO_TEXT) continue;
        c.writer[s->makes] = i;
        c.writes[c.write_count++] = (struct write){s->key, s->program, s->place, i};
        c.row[i] = (uint32_t)rows++;
    }
    bool fits = !rows || p->program_count <= trial_memory(t) / sizeof *c.clocks / rows;
    if (fits) {
        sort_stable(c.writes, c.write_count, sizeof *c.writes, write_order);
        c.clocks = mem_zero(rows * p->program_count, sizeof *c.clocks);
        steps_run(&c);
    }
    free(c.writer);
    free(c.writes);
    free(c.row);
    free(c.clocks);
    free(c.done);
    return fits;
}

qrt_status causal_judge(struct trial *t) {
    struct programs p;
    uint32_t bad;
    qrt_status status = programs_read(&p, t);
    if (status == QRT_OK && !causal_fits(&p, &bad))
        status =
            trial_refuse(t, p.steps[bad].operation,
                         "the key has had this value before. Each write of a key needs a new value, so that a read "
                         "shows which write it has seen");
    if (status == QRT_OK && !causal_find(&p, t))
        buffer_printf(&t->unknown, "the vector clocks of %zu clients exceed the budget of memory; give it more",
                      p.program_count);
    programs_free(&p);
    return status;
}
