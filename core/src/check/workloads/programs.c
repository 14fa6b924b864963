/* See programs.h. */
#include "check/workloads/programs.h"

#include <stdlib.h>

struct client {
    uint32_t last;  /* 1 + its last step that is not optional; 0: it has no such step */
    size_t ends_at; /* its last operation that is a step */
};

static bool is_step(const struct history_operation *op) {
    if (op->outcome == HISTORY_OK) return !history_refused(op);
    return op->outcome != HISTORY_FAILED && !is_reading(op);
}

/* A value with the text of options->initial is the initial value, as a string or as a form. */
static uint32_t version_of(struct programs *p, struct trial *t, uint32_t key, struct bytes value, bool form) {
    const char *initial = t->options->initial;
    if (initial && value.data && bytes_equal(value, bytes_text(initial))) form = true;
    return catalog_pair(&p->versions, key, catalog_number(&p->values, trial_text(t, value, form)));
}

static void versions_take(struct programs *p, struct trial *t, struct program_step *s) {
    const struct history_operation *op = trial_operation(t, s->operation);
    struct bytes nil = {0};
    bool answered = op->outcome == HISTORY_OK;
    if (op->flags & HISTORY_INITIAL) {
        s->needs = p->initial[s->key];
    } else if (answered && op->status == QRT_ENOTFOUND) {
        s->needs = version_of(p, t, s->key, nil, false);
    } else if (is_reading(op) || (answered && op->status == QRT_ECAS && op->result.size)) {
        s->needs = version_of(p, t, s->key, op->result, op->flags & HISTORY_RESULT);
    } else if (op->function == HISTORY_DELETE) {
        s->makes = version_of(p, t, s->key, nil, false);
        s->differs = answered && !(op->flags & HISTORY_BLIND);
        if (s->differs) s->needs = s->makes;
    } else {
        if (op->function == HISTORY_CAS)
            s->needs = version_of(p, t, s->key, op->expected, op->flags & HISTORY_EXPECTED);
        s->differs = op->function == HISTORY_CAS && answered && op->status == QRT_ECAS;
        if (!s->differs) s->makes = version_of(p, t, s->key, op->value, op->flags & HISTORY_VALUE);
    }
}

static void trial_step_take(struct programs *p, struct trial *t, size_t number, struct client *c) {
    const struct history_operation *op = trial_operation(t, number);
    uint32_t id = (uint32_t)p->count++;
    size_t known = p->keys.ends.count;
    struct program_step *s = &p->steps[id];
    *s = (struct program_step){number, .after = c->last - 1, .next = NO_STEP, .needs = NO_TEXT, .makes = NO_TEXT};
    s->optional = op->outcome != HISTORY_OK;
    s->key = catalog_number(&p->keys, op->key.size ? trial_text(t, op->key, op->flags & HISTORY_KEY) : bytes_text(""));
    if (s->key == known)
        p->initial[s->key] =
            version_of(p, t, s->key, t->options->initial ? bytes_text(t->options->initial) : (struct bytes){0}, true);
    versions_take(p, t, s);
    if (c->last && (!s->optional || number == c->ends_at)) {
        p->steps[s->after].next = id;
        s->program = p->steps[s->after].program;
        s->place = p->steps[s->after].place + 1;
    } else {
        s->program = (uint32_t)p->program_count;
        p->firsts[p->program_count++] = id;
    }
    if (!s->optional) c->last = id + 1;
}

qrt_status programs_read(struct programs *p, struct trial *t) {
    *p = (struct programs){.steps = mem_alloc(t->count * sizeof *p->steps),
                           .firsts = mem_alloc(t->count * sizeof *p->firsts),
                           .initial = mem_alloc(t->count * sizeof *p->initial)};
    if (t->options->initial && !strcmp(t->options->initial, "any"))
        return error_set(t->error, QRT_EINVAL, "the model %s needs to know the initial value: give it, or leave it out",
                         t->options->model);
    struct catalog numbers = {0};
    struct client *clients = mem_zero(t->count, sizeof *clients);
    qrt_status status = QRT_OK;
    for (size_t i = 0; i < t->count; i++)
        if (is_step(trial_operation(t, i)))
            clients[catalog_pair(&numbers, trial_operation(t, i)->process, 0)].ends_at = i;
    for (size_t i = 0; i < t->count && status == QRT_OK; i++) {
        const struct history_operation *op = trial_operation(t, i);
        if (!is_step(op)) continue;
        struct client *c = &clients[catalog_pair(&numbers, op->process, 0)];
        if (c->last && !history_follows(trial_operation(t, p->steps[c->last - 1].operation), op))
            status = trial_refuse(t, i, "it overlaps the client's previous operation, so their order is not known");
        trial_step_take(p, t, i, c);
        const struct program_step *s = &p->steps[p->count - 1];
        t->result->judged += !s->optional;
        t->decided = t->decided || (!s->optional && s->needs != NO_TEXT);
    }
    t->things = p->keys.ends.count;
    catalog_free(&numbers);
    free(clients);
    return status;
}

void programs_free(struct programs *p) {
    free(p->steps);
    free(p->firsts);
    free(p->initial);
    catalog_free(&p->keys);
    catalog_free(&p->values);
    catalog_free(&p->versions);
}
