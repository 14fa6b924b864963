/* See collisions.h. */
#include "placement/collisions.h"

static void begin_turns(const struct ring *r, struct ring_positions *known, const struct ring_member *members,
                        size_t count) {
    array_reach(&known->turns, r->nodes.count);
    for (size_t i = 0; i < count; i++) known->turns.at[ring_find(r, members[i].name)]++;
}

/* The slot of another node that has the point's position, or RING_NONE. Then the point is known. */
static uint32_t enter_point(const struct ring *r, struct ring_positions *known, struct known_point point) {
    for (struct probe p = lookup_probe(&known->index, point.position); lookup_next(&p);) {
        const struct known_point *old = &known->at[p.place];
        if (old->position != point.position || old->turn != known->turns.at[old->slot]) continue;
        if (old->slot >= r->nodes.count || !r->nodes.at[old->slot].name) continue;
        return old->slot == point.slot ? RING_NONE : old->slot;
    }
    lookup_add(&known->index, point.position, array_push(known, point));
    return RING_NONE;
}

qrt_status ring_put_apart(struct ring *r, struct ring_positions *known, const struct ring_member *members, size_t count,
                          struct error *e) {
    qrt_status status = ring_put(r, members, count, e);
    if (status) return status;
    begin_turns(r, known, members, count);
    size_t added = 0;
    for (size_t i = 0; i < count; i++) added += ring_points_of(r, members[i].weight, 0, r->by_name.count);
    for (size_t i = r->points.count - added; i < r->points.count && !status; i++) {
        struct ring_point p = r->points.at[i];
        uint32_t other = enter_point(r, known, (struct known_point){p.position, p.node, known->turns.at[p.node]});
        if (other == RING_NONE) continue;
        status = error_set(e, QRT_EINVAL,
                           "the names '%.40s' and '%.40s' hash to the same points, so one would take the other's keys: "
                           "give the ring the option dialect=\"xxh3-twice\", or dialect=\"xxh3\" to keep stored keys "
                           "in place",
                           r->nodes.at[other].name, r->nodes.at[p.node].name);
    }
    for (size_t i = 0; status && i < count; i++) ring_drop(r, members[i].name, e);
    return status;
}

void ring_positions_clone(struct ring_positions *to, const struct ring_positions *from) {
    *to = *from;
    array_copy(to, from);
    array_copy(&to->turns, &from->turns);
    lookup_clone(&to->index, &from->index);
}

void ring_positions_free(struct ring_positions *known) {
    array_free(known);
    array_free(&known->turns);
    lookup_free(&known->index);
}
