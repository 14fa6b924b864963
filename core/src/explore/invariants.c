/* See invariants.h. */
#include "explore/invariants.h"

#include <stdlib.h>
#include <string.h>

#include "base/hash.h"

#define SHOWN_MAX 100000u /* combinations of orders; the earliest states get them */
#define SAMPLES 2u        /* combinations for each later one */

/* Returns the first invariant that is violated. choice: its digits choose a log of each state; 0: the first ones. */
static size_t judge(struct invariants *v, const struct combination *states, uint64_t choice, struct buffer *why) {
    struct input_logs *l = v->logs;
    uint64_t nodes[EXPLORE_NODES_MAX] = {0};
    for (size_t i = 0; i < l->member_count; i++) {
        if (!states->of[i]) continue;
        uint32_t orders = l->states[states->of[i] - 1].log_count;
        nodes[i] = input_logs_node(l, states->of[i] - 1, (uint32_t)(choice % orders));
        choice /= orders;
    }
    for (size_t i = 0; i < json_array_size(v->names) && !l->refused.status; i++) {
        v->caller->judge(v->caller->context, (uint32_t)i, nodes, l->member_count, why);
        if (why->size) return i;
    }
    return INVARIANTS_HOLD;
}

bool invariants_violated(struct invariants *v, const struct combination *states, struct buffer *why) {
    if (!json_array_size(v->names) || !memcmp(states, &(struct combination){0}, sizeof *states)) return false;
    uint64_t hash = hash_bytes(states, sizeof *states, 0);
    for (struct probe p = lookup_probe(&v->judged_by, hash); lookup_next(&p);)
        if (!memcmp(&v->judged[p.place], states, sizeof *states)) return false;
    v->judged = mem_grow(v->judged, &v->capacity, v->count + 1, sizeof *v->judged);
    lookup_add(&v->judged_by, hash, v->count);
    v->judged[v->count++] = *states;
    v->violated = judge(v, states, 0, why);
    return v->violated != INVARIANTS_HOLD;
}

static uint64_t orders_of(const struct input_logs *l, const struct combination *states) {
    uint64_t orders = 1;
    for (size_t i = 0; i < l->member_count; i++)
        if (states->of[i]) orders *= l->states[states->of[i] - 1].log_count;
    return orders;
}

bool invariants_need_order(struct invariants *v, bool (*goes_on)(void *context), void *context) {
    struct buffer why = {0};
    uint64_t left = SHOWN_MAX;
    bool differs = false;
    for (size_t i = 0; i < v->count && !differs && goes_on(context); i++) {
        uint64_t others = orders_of(v->logs, &v->judged[i]) - 1;
        size_t expected = i + 1 == v->count ? v->violated : INVARIANTS_HOLD;
        bool all = others <= left || others <= SAMPLES;
        v->sampled = v->sampled || !all;
        left -= others <= left ? others : 0;
        for (uint64_t k = 0; k < (all ? others : SAMPLES) && !differs && goes_on(context); k++) {
            buffer_clear(&why);
            differs = judge(v, &v->judged[i], 1 + (all ? k : hash_fold(i, k) % others), &why) != expected;
        }
    }
    buffer_free(&why);
    return differs;
}

uint64_t invariants_memory(const struct invariants *v) {
    return v->capacity * sizeof *v->judged + v->judged_by.size * sizeof *v->judged_by.slots;
}

void invariants_free(struct invariants *v) {
    free(v->judged);
    lookup_free(&v->judged_by);
}
