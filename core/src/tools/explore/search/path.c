/* See path.h. */
#include "tools/explore/search/path.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/check.h"

struct traced {
    struct step step;
    bool needed; /* an eager step is needed only if a later step receives its message */
};

struct tracing {
    struct search *search;
    struct words state, to;
    struct actions actions, eager;
    ARRAY(struct traced) steps;
};

static void add_step(struct tracing *t, const struct action *a, bool needed) {
    const struct reaction *r = system_reaction(&t->search->system, t->state.at, a);
    array_push(&t->steps, (struct traced){{r->from, a->input, r->event, r->event_count}, needed});
}

static bool leads_to(struct tracing *t, const struct action *a, struct fingerprint wanted) {
    struct search *s = t->search;
    return reduce_take(s->reductions, &s->system, &t->state, a, &t->to, &t->eager) &&
           fingerprint_same(search_print(s, &s->system, &t->to), wanted);
}

/* Finds the step to the state with that fingerprint, and takes it. */
static void advance(struct tracing *t, struct fingerprint wanted) {
    size_t i = 0;
    system_actions(&t->search->system, t->state.at, t->state.count, &t->actions);
    while (i < t->actions.count && !leads_to(t, &t->actions.at[i], wanted)) i++;
    CHECK(i < t->actions.count);
    add_step(t, &t->actions.at[i], true);
    words_set(&t->state, t->to.at, t->to.count);
    for (size_t k = 0; k < t->eager.count; k++) add_step(t, &t->eager.at[k], false);
}

static bool sends(struct nodes *n, const struct step *step, uint32_t message) {
    const struct reaction *r = nodes_step(n, step->place, step->input);
    for (uint32_t i = 0; i < r->sent_count; i++)
        if (parcel_in(n->sent.at[r->sent + i]) == message) return true;
    return false;
}

/* The first step whose message can arrive in the i-th. A crash loses what its node has sent to itself. */
static size_t first_sender(const struct tracing *t, size_t i) {
    const struct nodes *n = &t->search->system.nodes;
    const struct parcel *p = &n->parcels.at[t->steps.at[i].step.input.what];
    for (; parcel_is_own(p) && i; i--) {
        const struct step *step = &t->steps.at[i - 1].step;
        if (step->input.kind == INPUT_RESTART && n->places.at[step->place].node == p->to) return i - 1;
    }
    return 0;
}

static void mark_senders(struct tracing *t) {
    for (size_t i = t->steps.count; i--;) {
        struct input input = t->steps.at[i].step.input;
        if (!t->steps.at[i].needed || input.kind != INPUT_MESSAGE) continue;
        size_t sender = first_sender(t, i);
        while (sender < i && !sends(&t->search->system.nodes, &t->steps.at[sender].step, input.what)) sender++;
        CHECK(sender < i); /* no reduction invents a message */
        t->steps.at[sender].needed = true;
    }
}

/* Replaces the message by the oldest or the newest one on its link. False: the link is empty. */
static bool end_of_link(const struct tracing *t, bool newest, uint32_t *message) {
    const struct system *s = &t->search->system;
    uint32_t rank = system_rank(s, *message);
    bool found = false;
    for (size_t i = system_header(s); i < t->state.count && (newest || !found); i++) {
        if (system_rank(s, t->state.at[i]) != rank) continue;
        *message = t->state.at[i];
        found = true;
    }
    return found;
}

/* Takes the steps without reductions, and adds them to the trace, with a loss for each message that they overtake.
 * False: a step's message is not in flight. */
static bool retrace(struct tracing *t, const struct traced *steps, size_t count) {
    struct system *s = &t->search->system;
    t->state.count = t->steps.count = 0;
    system_begin(s, &t->state);
    for (size_t i = 0; i < count;) {
        struct action a = {s->nodes.places.at[steps[i].step.place].node, steps[i].step.input};
        uint32_t next = a.input.what;
        if ((a.input.kind == INPUT_MESSAGE || a.input.newest) && !end_of_link(t, a.input.newest, &next)) return false;
        bool overtakes = next != a.input.what;
        if (overtakes && system_holds_link(s, next)) return false;
        if (overtakes) a.input = (struct input){INPUT_LOSS, .what = next};
        add_step(t, &a, true);
        if (system_take(s, t->state.at, t->state.count, &a, &t->to)) words_set(&t->state, t->to.at, t->to.count);
        i += !overtakes;
    }
    return true;
}

/* Makes a run of the steps of system.overtakes. A copy stays in flight only if a later step needs it. */
static void spell_out_losses(struct tracing *t) {
    struct traced *steps = t->steps.at;
    size_t count = t->steps.count;
    t->steps.at = NULL;
    t->steps.capacity = 0;
    for (size_t i = 0; i < count; i++) {
        if (!steps[i].step.input.stays) continue;
        steps[i].step.input.stays = false;
        steps[i].step.input.stays = !retrace(t, steps, count);
    }
    bool is_run = retrace(t, steps, count);
    CHECK(is_run);
    free(steps);
}

struct step *path_to_state(struct search *s, uint32_t state, const struct fingerprint *after, size_t *count) {
    struct tracing t = {.search = s};
    scoped_array struct words backwards = {};
    for (uint32_t i = state; i; i = seen_before(&s->seen, i)) words_put(&backwards, i);
    system_begin(&s->system, &t.state);
    for (size_t i = backwards.count; i--;) advance(&t, seen_print(&s->seen, backwards.at[i]));
    if (after) advance(&t, *after);
    if (s->system.overtakes)
        spell_out_losses(&t);
    else if (s->reductions)
        mark_senders(&t);
    struct step *path = mem_zero(t.steps.count + 1, sizeof *path);
    *count = 0;
    for (size_t i = 0; i < t.steps.count; i++)
        if (t.steps.at[i].needed) path[(*count)++] = t.steps.at[i].step;
    array_free(&t.state);
    array_free(&t.to);
    array_free(&t.actions);
    array_free(&t.eager);
    array_free(&t.steps);
    return path;
}

struct step *path_to_violation(struct search *s, size_t *count) {
    return path_to_state(s, s->last, s->by_step ? &s->after : NULL, count);
}

size_t path_losses(const struct step *path, size_t count) {
    size_t losses = 0;
    for (size_t i = 0; i < count; i++) losses += path[i].input.kind == INPUT_LOSS && !path[i].input.newest;
    return losses;
}

bool path_keeps_queues(struct nodes *n, const struct step *path, size_t count) {
    bool keeps = true;
    for (uint16_t node = 1; keeps && !n->queues && n->met.own_message && node <= n->config.member_count; node++) {
        scoped_array struct words queue = {};
        size_t next = 0;
        for (const struct step *step = path; keeps && step < path + count; step++) {
            if (n->places.at[step->place].node != node) continue;
            const struct reaction *r = nodes_step(n, step->place, step->input);
            if (step->input.kind == INPUT_MESSAGE && parcel_is_own(&n->parcels.at[step->input.what]))
                keeps = next < queue.count && queue.at[next++] == step->input.what;
            for (uint32_t i = r->sent; i < r->sent + r->sent_count; i++)
                if (parcel_is_own(&n->parcels.at[parcel_in(n->sent.at[i])]))
                    words_put(&queue, parcel_in(n->sent.at[i]));
            if (n->places.at[r->to].down) next = queue.count;
        }
    }
    return keeps;
}

void path_follow(struct system *s, const struct step *path, size_t count, struct words *before, struct words *after) {
    system_begin(s, after);
    for (size_t i = 0; i < count; i++) {
        struct action a = {s->nodes.places.at[path[i].place].node, path[i].input};
        words_set(before, after->at, after->count);
        CHECK(before->at[a.node - 1] == path[i].place);
        system_take(s, before->at, before->count, &a, after);
    }
}
