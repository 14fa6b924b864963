#include "check/ballots.h"

#include <inttypes.h>

#include "base/hash.h"
#include "record/trace/trace.h"

#define ROLE_ACCEPTS 2 /* in the detail of QRT_KIND_STATE */

void ballots_init(struct ballots *b, uint16_t member_count, ballots_quorum_fn *quorum, const void *rule) {
    *b = (struct ballots){.member_count = member_count, .quorum = quorum, .rule = rule};
}

void ballots_free(struct ballots *b) {
    lookup_free(&b->places);
    array_free(&b->groups);
    array_free(b);
    *b = (struct ballots){0};
}

void ballots_clone(struct ballots *to, const struct ballots *from) {
    *to = *from;
    array_copy(to, from);
    array_copy(&to->groups, &from->groups);
    lookup_clone(&to->places, &from->places);
}

size_t ballots_memory(const struct ballots *b) {
    return array_bytes(b) + b->places.size * sizeof *b->places.slots;
}

static struct ballots_group *group_of(struct ballots *b, uint16_t group) {
    array_reach(&b->groups, (size_t)group + 1);
    return &b->groups.at[group];
}

static uint64_t ballot_hash(uint16_t group, uint64_t instance, uint64_t number) {
    return hash_fold(hash_fold(group, instance), number);
}

const struct ballot *ballots_find(const struct ballots *b, uint16_t group, uint64_t instance, uint64_t number) {
    for (struct probe p = lookup_probe(&b->places, ballot_hash(group, instance, number)); lookup_next(&p);) {
        const struct ballot *at = &b->at[p.place];
        if (at->instance == instance && at->number == number && at->group == group) return at;
    }
    return NULL;
}

static bool set_has(const uint64_t *set, unsigned node) {
    return set[node / 64] >> (node % 64) & 1;
}

bool ballots_is_quorum(const struct ballots *b, uint16_t group, const struct ballot *at) {
    static const struct ballots_group all = {0};
    const struct ballots_group *g = group < b->groups.count ? &b->groups.at[group] : &all;
    unsigned acceptors = 0, accepted = 0;
    uint64_t set[2] = {0};
    if (!at) return false;
    for (unsigned node = 1; node < BALLOTS_NODES; node++) {
        if (g->acceptor_count ? !set_has(g->acceptors, node) : node > b->member_count) continue;
        bool has = set_has(at->accepted_by, node);
        set[acceptors / 64] |= (uint64_t)has << acceptors % 64;
        accepted += has;
        acceptors++;
    }
    return b->quorum ? b->quorum(b->rule, set) : accepted > acceptors / 2;
}

static struct ballot *ballot_of(struct ballots *b, const qrt_event *e) {
    const struct ballot *known = ballots_find(b, e->group, e->index, e->term);
    if (known) return &b->at[known - b->at];
    lookup_add(&b->places, ballot_hash(e->group, e->index, e->term), b->count);
    array_push(b, (struct ballot){.instance = e->index, .number = e->term, .chosen_at = -1, .group = e->group});
    return array_last(b);
}

static bool set_add(uint64_t *set, uint16_t node) {
    bool fresh = !(set[node / 64] >> (node % 64) & 1);
    set[node / 64] |= UINT64_C(1) << (node % 64);
    return fresh;
}

static void on_state(struct ballots *b, const qrt_event *e) {
    if (e->index || !(e->detail & ROLE_ACCEPTS)) return;
    struct ballots_group *g = group_of(b, e->group);
    if (set_add(g->acceptors, e->node)) g->acceptor_count++;
}

const struct ballot *ballots_event(struct ballots *b, const qrt_event *e) {
    if (e->node >= BALLOTS_NODES) return NULL; /* so large a cluster has no ballot-quorum */
    if (e->kind == QRT_KIND_STATE) on_state(b, e);
    if (e->kind != QRT_KIND_BALLOT) return NULL;
    if (e->detail != QRT_BALLOT_ACCEPT && e->detail != QRT_BALLOT_ACCEPTED) return NULL;
    struct ballot *at = ballot_of(b, e);
    if (at->has_value && at->value != e->value) at->split = true;
    if (!at->has_value) at->value = e->value;
    at->has_value = true;
    if (e->detail == QRT_BALLOT_ACCEPT || !set_add(at->accepted_by, e->node)) return at;
    at->accepted++;
    if (at->chosen_at < 0 && ballots_is_quorum(b, e->group, at)) at->chosen_at = e->time;
    return at;
}

static struct ballot *slot_find(struct ballots *b, const qrt_event *e, uint64_t slot) {
    const struct ballot *known = ballots_find(b, e->group, slot, e->term);
    return known ? &b->at[known - b->at] : NULL;
}

/* Adds the slots that a new leader proposes again. Its earlier events have their values. */
static void slots_adopt(struct ballots *b, const struct trace *t, uint64_t number) {
    const qrt_event *leads = trace_at(t, number);
    uint64_t chosen = 0, slot = leads->index;
    for (uint64_t i = number; !chosen && i-- > trace_first(t);) {
        const qrt_event *e = trace_at(t, i);
        if (e->node == leads->node && e->group == leads->group && e->kind == QRT_KIND_COMMIT) chosen = e->index;
    }
    for (qrt_event e = {.group = leads->group, .term = leads->term, .index = chosen + 1}; e.index <= slot; e.index++)
        ballot_of(b, &e)->leader = leads->node;
    for (uint64_t i = number; slot > chosen && i-- > trace_first(t);) {
        const qrt_event *e = trace_at(t, i);
        if (e->node == leads->node && e->group == leads->group && e->kind == QRT_KIND_APPEND && e->index == slot)
            slot_find(b, leads, slot--)->value = e->value;
    }
}

/* An entry is first appended by its leader. An acknowledgement or a commit covers all slots up to its index. */
static void slots_event(struct ballots *b, const qrt_event *e) {
    struct ballot *at;
    uint64_t slot = e->index;
    if (e->kind == QRT_KIND_APPEND && !slot_find(b, e, slot)) {
        at = ballot_of(b, e);
        at->leader = e->node;
        at->value = e->value;
    }
    while (e->kind == QRT_KIND_ACK && (at = slot_find(b, e, slot--)) && set_add(at->accepted_by, e->node))
        at->accepted++;
    while (e->kind == QRT_KIND_COMMIT && (at = slot_find(b, e, slot--)) && at->chosen_at < 0) at->chosen_at = e->time;
}

void ballots_of_slots(struct ballots *b, const struct trace *t, uint64_t first, uint64_t end) {
    for (uint64_t i = first; i < end; i++) {
        const qrt_event *e = trace_at(t, i);
        if (e->kind == QRT_KIND_ROLE && e->detail == QRT_ROLE_LEADER) slots_adopt(b, t, i);
        if (e->node < BALLOTS_NODES) slots_event(b, e);
    }
}

static void print_quorum(const struct ballot *at, struct buffer *out) {
    bool first = true;
    for (unsigned node = 0; node < BALLOTS_NODES; node++) {
        if (!set_has(at->accepted_by, node)) continue;
        buffer_printf(out, "%s%u", first ? "" : ", ", node);
        first = false;
    }
}

void ballots_print(const struct ballots *b, struct buffer *out) {
    buffer_printf(out, "[");
    for (size_t i = 0; i < b->count; i++) {
        const struct ballot *at = &b->at[i];
        buffer_printf(out, "%s{\"group\": %u, \"instance\": %" PRIu64 ", \"ballot\": %" PRIu64, i ? ",\n" : "",
                      at->group, at->instance, at->number);
        buffer_printf(out, ", \"round\": %" PRIu64 ", \"node\": %u, \"value\": \"%016" PRIx64 "\", \"quorum\": [",
                      at->leader ? at->number : at->number >> 16,
                      at->leader ? at->leader : (unsigned)(at->number & 0xffff), at->value);
        print_quorum(at, out);
        if (at->chosen_at < 0)
            buffer_printf(out, "], \"time\": null}");
        else
            buffer_printf(out, "], \"time\": %" PRId64 ".%09" PRId64 "}", at->chosen_at / 1000000000,
                          at->chosen_at % 1000000000);
    }
    buffer_printf(out, "]");
}
