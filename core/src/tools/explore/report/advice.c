/* See advice.h. */
#include "tools/explore/report/advice.h"

static bool lacks_declaration(const struct wanted *w) {
    return w->own && w->nodes > 1 && w->bounds.symmetry && !json_object_get(w->root, "symmetric");
}

static const char *symmetry_use(const struct wanted *w, const struct system *y) {
    if (y->symmetry.count > 1) return y->values_alike ? "on, of nodes and values" : "on, of nodes";
    if (y->values_alike) return "on, of values";
    if (w->asymmetric) return "off (what the class has inherited does not hold here, so the search began again)";
    if (!y->bounds.symmetry) return "off";
    return lacks_declaration(w) ? "not declared (see `symmetric`)" : "none found";
}

static const char *order_use(const struct search *s) {
    if (!s->system.bounds.partial_order) return "off";
    if (s->pooled || s->reductions) return "on";
    if (system_pools(&s->system)) return "on at first, then the search began again without it";
    return system_forgets(&s->system) ? "on, only for ignored messages" : "not used";
}

void advice_on_reductions(const struct wanted *w, const struct search *s, struct buffer *text) {
    const struct system *y = &s->system;
    const char *obstacle = w->own ? reduce_obstacle(y) : NULL;
    buffer_printf(text, "\nsymmetry: %s", symmetry_use(w, y));
    if (y->symmetry.broken) buffer_printf(text, " (the nodes did not act alike)");
    buffer_printf(text, "; partial order: %s", order_use(s));
    if (obstacle && (y->bounds.partial_order || w->eventually))
        buffer_printf(text, " (it does not work with %s)", obstacle);
}

static void advise_reductions(const struct wanted *w, const struct search *s, struct buffer *text) {
    const char *obstacle = w->own && !w->plain ? reduce_obstacle(&s->system) : NULL;
    unsigned renamings = 1;
    for (unsigned node = 2; node <= w->nodes && renamings < RENAMINGS_MAX; node++) renamings *= node;
    if (obstacle)
        buffer_printf(text,
                      "\n- if the protocol is also correct without %s, check it so: partial-order reduction needs that",
                      obstacle);
    else if (!w->bounds.partial_order)
        buffer_printf(text, "\n- leave `partial_order` on");
    if (!w->bounds.symmetry) buffer_printf(text, "\n- leave `symmetry` on");
    if (lacks_declaration(w) && w->bounds.anywhere)
        buffer_printf(text,
                      "\n- if the nodes differ only in their ids and never order them, set `symmetric` to true in the "
                      "protocol: up to %u times fewer states",
                      renamings);
}

/* Names the bound whose last unit the most states have used. */
static void advise_bounds(const struct wanted *w, const struct search *s, struct buffer *text) {
    const struct {
        const char *remedy, *unit;
        size_t states;
    } bounds[] = {{"lower `crashes`", "crash", s->at_bound.crashes},
                  {"lower `timeouts`", "timeout", s->at_bound.timeouts},
                  {w->clients ? "shorten `clients`" : "shorten `proposals`", "request", s->at_bound.proposals}};
    size_t most = 0;
    for (size_t i = 1; i < sizeof bounds / sizeof *bounds; i++)
        if (bounds[i].states > bounds[most].states) most = i;
    if (bounds[most].states)
        buffer_printf(text, "\n- %s: %.0f %% of the states so far come after the last %s", bounds[most].remedy,
                      100.0 * (double)bounds[most].states / (double)s->count, bounds[most].unit);
    buffer_printf(text, "\n- set `grow`, which completes smaller bounds first");
}

void advice_on_size(const struct wanted *w, const struct search *s, struct buffer *text) {
    bool ran_out = s->end == SEARCH_TIME || s->end == SEARCH_MEMORY || s->cut & (CUT_GROWTH_TIME | CUT_GROWTH_MEMORY);
    scoped_buffer list = {};
    if (!ran_out || w->eventually) return;
    advise_reductions(w, s, &list);
    if (!w->bounds.grows) advise_bounds(w, s, &list);
    if (w->own && w->bounds.anywhere && w->bounds.proposals && s->system.symmetry.count < 2)
        buffer_printf(&list, "\n- set `anywhere` to false, which tries each request at only one node");
    if (list.size) buffer_printf(text, "\nto get further:%s", buffer_text(&list));
}
