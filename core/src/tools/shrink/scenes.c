/* See scenes.h. */
#include "tools/shrink/scenes.h"

#include <string.h>

#include "tools/shrink/simplify.h"

static bool has_only_scenes(const struct plan *p) {
    for (size_t i = 0; i < p->directives.count; i++)
        if (p->directives.at[i].verb != FAULT_SCENE) return false;
    return p->directives.count > 1;
}

static struct directive *any_scene(struct plan *p, struct random *r) {
    return &p->directives.at[random_below(r, p->directives.count)];
}

static bool remove_scene(struct plan *p, struct directive *d) {
    if (p->directives.count < 2) return false;
    memmove(d, d + 1, (size_t)(p->directives.at + --p->directives.count - d) * sizeof *d);
    return true;
}

static void recount_group(struct directive *d, uint16_t nodes) {
    d->group_count = 0;
    for (uint16_t node = 1; node <= nodes; node++) d->group_count |= d->group_of[node] != 0;
}

static bool may_remove_node(const struct run_spec *spec) {
    return spec->nodes > 3 && !spec->keeps_nodes;
}

/* The last node takes its number, and another member of a group may take its place as the focus. */
static bool remove_node(struct run_spec *spec, uint16_t node) {
    uint16_t last = spec->nodes--;
    simplify_set_number(spec, "nodes", spec->nodes);
    for (struct directive *d = spec->plan.directives.at; d < spec->plan.directives.at + spec->plan.directives.count;
         d++) {
        d->group_of[d->node] = 1;
        d->group_of[node] = d->group_of[last];
        d->group_of[last] = 0;
        if (d->node == node || d->node == last) d->node = d->node == node ? 0 : node;
        for (uint16_t other = 1; other < last && !d->node; other++)
            if (d->group_of[other] || other == spec->nodes) d->node = other;
        d->group_of[d->node] = 0;
        recount_group(d, spec->nodes);
    }
    return true;
}

static bool reduce(struct run_spec *spec, struct random *r) {
    struct directive *d = any_scene(&spec->plan, r);
    uint16_t node = (uint16_t)random_between(r, 1, spec->nodes);
    if (may_remove_node(spec) && random_chance(r, 0.15)) return remove_node(spec, node);
    if (!d->group_of[node] || random_chance(r, 0.6)) return remove_scene(&spec->plan, d);
    d->group_of[node] = 0;
    recount_group(d, spec->nodes);
    return true;
}

/* One scene makes other random choices, or gets the habits and limits of another. */
static void disturb(struct plan *p, struct random *r) {
    struct directive *d = any_scene(p, r);
    int64_t least = d > p->directives.at ? d[-1].id + 1 : 1;
    int64_t most = d + 1 < p->directives.at + p->directives.count ? (int64_t)d[1].id - 1 : least + 9;
    if (random_chance(r, 0.5)) d->scene = any_scene(p, r)->scene;
    if (least <= most) d->id = (uint32_t)random_between(r, least, most); /* it stays unique */
}

/* A new search among short plans, with habits that have already found the bug. */
static void begin_anew(struct run_spec *spec, struct random *r) {
    struct plan *p = &spec->plan;
    struct scene_manner manner = any_scene(p, r)->scene;
    size_t count = (size_t)random_between(r, 3, (int64_t)p->directives.count - 1);
    for (size_t i = 0; i < p->directives.count; i++) {
        if (p->directives.at[i].scene.steps > manner.steps) manner.steps = p->directives.at[i].scene.steps;
        if (p->directives.at[i].scene.upsets > manner.upsets) manner.upsets = p->directives.at[i].scene.upsets;
    }
    while (p->directives.count > count) remove_scene(p, any_scene(p, r));
    while (may_remove_node(spec) && random_chance(r, 0.8))
        remove_node(spec, (uint16_t)random_between(r, 1, spec->nodes));
    for (size_t i = 0; i < count; i++) {
        p->directives.at[i].scene = manner;
        p->directives.at[i].id = (uint32_t)(20 * i + 1 + random_below(r, 20));
    }
}

/* The last scenes show the bug. The earlier ones often only have to leave a fitting state, as a few of them may. */
static void keep_ending(struct plan *p, struct random *r) {
    size_t ending = (size_t)random_between(r, 2, p->directives.count > 8 ? 6 : (int64_t)p->directives.count - 2);
    size_t count = ending + random_below(r, p->directives.count - ending < 5 ? p->directives.count - ending : 5);
    while (p->directives.count > count)
        remove_scene(p, &p->directives.at[random_below(r, p->directives.count - ending)]);
}

bool scenes_vary(struct run_spec *spec, uint64_t number) {
    struct random r = random_stream(number, spec->plan.directives.count, RANDOM_PLAN);
    if (!has_only_scenes(&spec->plan)) return false;
    if (spec->plan.directives.count > 4 && random_chance(&r, 0.35)) return keep_ending(&spec->plan, &r), true;
    if (spec->plan.directives.count > 4 && random_chance(&r, 0.5)) return begin_anew(spec, &r), true;
    if (!reduce(spec, &r)) return false;
    while (random_chance(&r, 0.55)) reduce(spec, &r);
    while (random_chance(&r, 0.5)) disturb(&spec->plan, &r);
    return true;
}
