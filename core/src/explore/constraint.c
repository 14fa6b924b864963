/* See constraint.h. */
#include "explore/constraint.h"

#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "explore/own.h"

qrt_status constraint_read(struct wanted *w) {
    if (!w->constrained || w->caller->judge) return QRT_OK;
    return error_set(w->e, QRT_ETYPE, "constraint is true if the watcher's `judge` judges one, or else false");
}

bool constraint_admits(struct constraint *c, const struct nodes *n, const uint32_t *places) {
    const struct wanted *w = c->wanted;
    struct admission a = {.admitted = true};
    uint64_t any = 0;
    for (size_t i = 0; i < w->nodes; i++) any |= a.nodes[i] = own_node(w->own, &n->places[places[i]]);
    if (!any || own_refused(w->own)->status) return true;
    uint64_t hash = hash_bytes(a.nodes, sizeof a.nodes, 0);
    for (struct probe p = lookup_probe(&c->known_by, hash); lookup_next(&p);)
        if (!memcmp(c->known[p.place].nodes, a.nodes, sizeof a.nodes)) return c->known[p.place].admitted;
    struct buffer why = {0};
    uint32_t number = (uint32_t)json_array_size(json_object_get(w->root, "invariants"));
    w->caller->judge(w->caller->context, number, a.nodes, (size_t)w->nodes, &why);
    a.admitted = !why.size;
    buffer_free(&why);
    c->known = mem_grow(c->known, &c->capacity, c->count + 1, sizeof *c->known);
    lookup_add(&c->known_by, hash, c->count);
    c->known[c->count++] = a;
    return a.admitted;
}

qrt_status constraint_check(const struct wanted *w, const struct search *s) {
    if (!(s->cut & CUT_CONSTRAINT) || s->count > 1) return QRT_OK;
    return error_set(w->e, QRT_EINVAL,
                     "the first state of %s does not meet the constraint, so nothing would be searched; a constraint "
                     "returns true for the states whose steps are to be tried",
                     w->protocol->name);
}

void constraint_free(struct constraint *c) {
    free(c->known);
    lookup_free(&c->known_by);
}
