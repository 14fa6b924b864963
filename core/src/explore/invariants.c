/* See invariants.h. */
#include "explore/invariants.h"

#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "base/unicode.h"
#include "cluster/returned.h"

#define SHOWN_MAX 100000u /* combinations of orders; the earliest states get them */
#define SAMPLES 2u        /* combinations for each later one */

/* choice: its digits choose a log of each state; 0: the first ones. */
static void find_nodes(struct input_logs *l, const struct combination *states, uint64_t choice, uint64_t *nodes) {
    for (size_t i = 0; i < l->member_count; i++) {
        if (!states->of[i]) continue;
        uint32_t orders = l->states[states->of[i] - 1].log_count;
        nodes[i] = input_logs_node(l, states->of[i] - 1, (uint32_t)(choice % orders));
        choice /= orders;
    }
}

/* Returns the wanted claims that are not true. fatal: those that are violated if they are false; a verdict is kept only
 * for the first order. */
static uint64_t judge(struct invariants *v, const struct combination *states, uint64_t choice, uint64_t fatal) {
    uint64_t nodes[EXPLORE_NODES_MAX] = {0}, unmet = 0;
    struct buffer why = {0};
    find_nodes(v->logs, states, choice, nodes);
    uint64_t asked = v->wanted | (v->of->of[CLAIM_SOMETIMES] & ~v->heard.reached);
    for (; asked && !v->logs->refused.status; asked &= asked - 1) {
        uint32_t i = (uint32_t)__builtin_ctzll(asked);
        buffer_clear(&why);
        enum claim_answer answer = returned_claim(v->of, i, nodes, v->logs->member_count, &v->heard, &why);
        if (answer != CLAIM_TRUE) unmet |= claim_bit(i);
        if (choice || answer == CLAIM_TRUE || (answer == CLAIM_FALSE && !(fatal & claim_bit(i)))) continue;
        v->violated |= claim_bit(i);
        buffer_clear(&v->why[i]);
        unicode_show_lines(&v->why[i], bytes_of(why.data, why.size));
    }
    buffer_free(&why);
    return unmet & v->wanted;
}

uint64_t invariants_judge(struct invariants *v, const struct combination *states) {
    v->violated = 0;
    if (!v->of || !v->of->count || !memcmp(states, &(struct combination){0}, sizeof *states)) return 0;
    uint64_t hash = hash_bytes(states, sizeof *states, 0);
    for (struct probe p = lookup_probe(&v->judged_by, hash); lookup_next(&p);) {
        if (memcmp(&v->judged[p.place].states, states, sizeof *states)) continue;
        v->violated = v->judged[p.place].violated;
        return v->judged[p.place].unmet;
    }
    uint64_t unmet = judge(v, states, 0, v->of->of[CLAIM_INVARIANT]);
    v->judged = mem_grow(v->judged, &v->capacity, v->count + 1, sizeof *v->judged);
    lookup_add(&v->judged_by, hash, v->count);
    v->judged[v->count++] = (struct judged_state){*states, unmet, v->violated};
    return unmet;
}

uint64_t invariants_peek(struct invariants *v, const struct combination *states) {
    uint64_t nodes[EXPLORE_NODES_MAX] = {0}, unmet = 0;
    struct buffer why = {0};
    if (!v->of || !memcmp(states, &(struct combination){0}, sizeof *states)) return 0;
    find_nodes(v->logs, states, 0, nodes);
    for (uint64_t asked = v->of->of[CLAIM_EVENTUALLY]; asked && !v->logs->refused.status; asked &= asked - 1) {
        uint32_t i = (uint32_t)__builtin_ctzll(asked);
        buffer_clear(&why);
        if (returned_claim(v->of, i, nodes, v->logs->member_count, &v->heard, &why) != CLAIM_TRUE)
            unmet |= claim_bit(i);
    }
    buffer_free(&why);
    return unmet;
}

void invariants_recur(struct invariants *v, const struct combination *states) {
    judge(v, states, 0, v->wanted);
}

static uint64_t orders_of(const struct input_logs *l, const struct combination *states) {
    uint64_t orders = 1;
    for (size_t i = 0; i < l->member_count; i++)
        if (states->of[i]) orders *= l->states[states->of[i] - 1].log_count;
    return orders;
}

bool invariants_need_order(struct invariants *v, bool (*goes_on)(void *context), void *context) {
    uint64_t left = SHOWN_MAX;
    bool differs = false;
    for (size_t i = 0; i < v->count && !differs && goes_on(context); i++) {
        uint64_t others = orders_of(v->logs, &v->judged[i].states) - 1;
        bool all = others <= left || others <= SAMPLES;
        v->sampled = v->sampled || !all;
        left -= others <= left ? others : 0;
        for (uint64_t k = 0; k < (all ? others : SAMPLES) && !differs && goes_on(context); k++)
            differs = judge(v, &v->judged[i].states, 1 + (all ? k : hash_fold(i, k) % others), 0) != v->judged[i].unmet;
    }
    return differs;
}

uint64_t invariants_memory(const struct invariants *v) {
    return v->capacity * sizeof *v->judged + v->judged_by.size * sizeof *v->judged_by.slots;
}

void invariants_free(struct invariants *v) {
    for (size_t i = 0; i < CLAIMS_MAX; i++) buffer_free(&v->why[i]);
    free(v->judged);
    lookup_free(&v->judged_by);
}
