/* See collisions.h. */
#include "placement/collisions.h"

#include <stdlib.h>

static void begin_turns(const struct ring *r, struct ring_positions *known, const struct ring_member *members,
                        size_t count) {
    size_t had = known->slots;
    known->turns = mem_grow(known->turns, &known->slots, r->slot_count, sizeof *known->turns);
    for (size_t i = had; i < known->slots; i++) known->turns[i] = 0;
    for (size_t i = 0; i < count; i++) known->turns[ring_find(r, members[i].name)]++;
}

/* The slot of another node that has the point's position, or RING_NONE. Then the point is known. */
static uint32_t enter_point(const struct ring *r, struct ring_positions *known, struct known_point point) {
    for (struct probe p = lookup_probe(&known->index, point.position); lookup_next(&p);) {
        const struct known_point *old = &known->all[p.place];
        if (old->position != point.position || old->turn != known->turns[old->slot]) continue;
        if (old->slot >= r->slot_count || !r->nodes[old->slot].name) continue;
        return old->slot == point.slot ? RING_NONE : old->slot;
    }
    known->all = mem_grow(known->all, &known->capacity, known->count + 1, sizeof point);
    known->all[known->count] = point;
    lookup_add(&known->index, point.position, known->count++);
    return RING_NONE;
}

qrt_status ring_put_apart(struct ring *r, struct ring_positions *known, const struct ring_member *members, size_t count,
                          struct error *e) {
    qrt_status status = ring_put(r, members, count, e);
    if (status) return status;
    begin_turns(r, known, members, count);
    size_t added = 0;
    for (size_t i = 0; i < count; i++) added += ring_points_of(r, members[i].weight, 0, r->node_count);
    for (size_t i = r->point_count - added; i < r->point_count && !status; i++) {
        struct ring_point p = r->points[i];
        uint32_t other = enter_point(r, known, (struct known_point){p.position, p.node, known->turns[p.node]});
        if (other == RING_NONE) continue;
        status = error_set(e, QRT_EINVAL,
                           "the names '%.40s' and '%.40s' hash to the same points, so one would take the other's keys: "
                           "give the ring the option dialect=\"xxh3-twice\", or dialect=\"xxh3\" to keep stored keys "
                           "in place",
                           r->nodes[other].name, r->nodes[p.node].name);
    }
    for (size_t i = 0; status && i < count; i++) ring_drop(r, members[i].name, e);
    return status;
}

void ring_positions_clone(struct ring_positions *to, const struct ring_positions *from) {
    *to = *from;
    to->all = mem_copy(from->all, from->capacity * sizeof *to->all);
    to->turns = mem_copy(from->turns, from->slots * sizeof *to->turns);
    lookup_clone(&to->index, &from->index);
}

void ring_positions_free(struct ring_positions *known) {
    free(known->all);
    free(known->turns);
    lookup_free(&known->index);
}
