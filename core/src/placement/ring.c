/* The circle's nodes, its cells and its lookup; see ring.h for the picture and the invariants. */
#include "placement/ring.h"

#include <stddef.h>
#include <stdlib.h>

#include "base/hash.h"
#include "base/order.h"

/* clang-format off */
static const struct option_spec ring_specs[] = {
    {"dialect", OPTION_CHOICE, offsetof(struct ring_options, dialect), 0, 0, "xxh3", RING_DIALECTS,
     "how points and keys are hashed"},
    {"hash", OPTION_CHOICE, offsetof(struct ring_options, hash), 0, 0, "dialect", KEY_HASHES,
     "hash that memcached clients use for keys: the dialect's own, or the configured one"},
    {"rule", OPTION_CHOICE, offsetof(struct ring_options, rule), 0, 0, "clockwise", "clockwise|nearest",
     "a key belongs to the next point around the circle, or to the nearest"},
    {"vnodes", OPTION_INTEGER, offsetof(struct ring_options, vnodes), 0, 65536, "0", NULL,
     "points of a node of weight 1; 0: the dialect's own number"},
    {"bits", OPTION_INTEGER, offsetof(struct ring_options, bits), 8, 64, "64", NULL,
     "precision of a position; few bits provoke collisions"},
    {"bug", OPTION_CHOICE, offsetof(struct ring_options, bug), 0, 0, "none", "none|ring-order-dependent",
     "a published bug to switch on"},
    {0},
};
/* clang-format on */
const struct option_table ring_option_table = {"ring", ring_specs};

/* bug="ring-order-dependent": a point overwrites the one that was at its position (pekko#3279). */
static bool bug_overwrites(const struct ring *r) {
    return r->options.bug == 1;
}

qrt_status ring_init(struct ring *r, const struct ring_options *options, struct error *e) {
    *r = (struct ring){.options = *options};
    if (ring_is_ketama(options->dialect) && options->vnodes)
        return error_set(
            e, QRT_EINVAL,
            "the ketama dialects have a fixed number of points: leave out vnodes=%lld, or use dialect xxh3",
            (long long)options->vnodes);
    if (options->hash && (!ring_is_ketama(options->dialect) || options->dialect == RING_LIBKETAMA))
        return error_set(
            e, QRT_EINVAL,
            "this dialect has only one hash: leave out hash, or use one of libmemcached's dialects or spymemcached");
    return QRT_OK;
}

static void cells_forget(struct ring *r) {
    r->winners = NULL;
    r->bounds = NULL;
    r->owners = r->index = NULL;
    r->cell_count = 0;
}

static void cells_free(struct ring *r) {
    free(r->winners);
    free(r->bounds);
    free(r->owners);
    free(r->index);
    cells_forget(r);
}

void ring_free(struct ring *r) {
    for (uint32_t i = 0; i < r->nodes.count; i++) free(r->nodes.at[i].name);
    for (uint32_t i = 0; i < r->zones.count; i++) free(r->zones.at[i]);
    array_free(&r->nodes);
    array_free(&r->by_name);
    array_free(&r->zones);
    array_free(&r->points);
    cells_free(r);
    *r = (struct ring){0};
}

static struct bytes node_name(const struct ring *r, uint32_t slot) {
    return bytes_text(r->nodes.at[slot].name);
}

/* The place of a name in by_name, or where it would be inserted. */
static uint32_t name_place(const struct ring *r, struct bytes name) {
    uint32_t low = 0, high = (uint32_t)r->by_name.count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (bytes_compare(node_name(r, r->by_name.at[middle]), name) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

uint32_t ring_find(const struct ring *r, struct bytes name) {
    uint32_t place = name_place(r, name);
    if (place == r->by_name.count || !bytes_equal(node_name(r, r->by_name.at[place]), name)) return RING_NONE;
    return r->by_name.at[place];
}

static int point_order(const void *left, const void *right) {
    uint64_t a = ((const struct ring_point *)left)->position, b = ((const struct ring_point *)right)->position;
    return (a > b) - (a < b);
}

/* Is a before b under invariant 1? */
static bool point_before(const struct ring *r, struct ring_point a, struct ring_point b) {
    if (a.position != b.position) return a.position < b.position;
    return bytes_compare(node_name(r, a.node), node_name(r, b.node)) < 0;
}

/* Orders points [first, last) by (position, name): by position at first, then the few that share one. */
static void points_sort(struct ring *r, size_t first, size_t last) {
    if (last - first > 1) sort_stable(r->points.at + first, last - first, sizeof *r->points.at, point_order);
    for (size_t i = first + 1; i < last; i++) {
        struct ring_point moving = r->points.at[i];
        size_t j = i;
        for (; j > first && point_before(r, moving, r->points.at[j - 1]); j--) r->points.at[j] = r->points.at[j - 1];
        r->points.at[j] = moving;
    }
}

/* Merges the sorted points [0, middle) and [middle, point_count). */
static void points_merge(struct ring *r, size_t middle) {
    size_t count = r->points.count, old = middle, new = count - middle;
    if (!old || !new) return;
    struct ring_point *added = mem_copy(r->points.at + middle, new * sizeof *added);
    for (size_t at = count; new;) {
        bool take_old = old && point_before(r, added[new - 1], r->points.at[old - 1]);
        r->points.at[--at] = take_old ? r->points.at[--old] : added[--new];
    }
    free(added);
}

/* The bug: removes the old points that share a position with a point from `middle` on. */
static void points_overwrite(struct ring *r, size_t middle) {
    size_t kept = 0;
    for (size_t i = 0; i < middle; i++) {
        if (!bsearch(&r->points.at[i], r->points.at + middle, r->points.count - middle, sizeof *r->points.at,
                     point_order))
            r->points.at[kept++] = r->points.at[i];
    }
    memmove(r->points.at + kept, r->points.at + middle, (r->points.count - middle) * sizeof *r->points.at);
    size_t added = r->points.count - middle;
    r->points.count = kept + added;
    points_merge(r, kept);
}

/* Keeps, of the points at one position, the first. */
static void winners_pick(struct ring *r) {
    r->winners = mem_alloc(r->points.count * sizeof *r->winners);
    for (size_t i = 0; i < r->points.count; i++) {
        if (r->cell_count && r->winners[r->cell_count - 1].position == r->points.at[i].position) continue;
        r->winners[r->cell_count++] = r->points.at[i];
    }
}

static void bounds_clockwise(struct ring *r) {
    for (uint32_t i = 0; i < r->cell_count; i++) {
        r->bounds[i] = r->winners[i].position;
        r->owners[i] = r->winners[i].node;
    }
}

/* A cell ends half way to the next point; the last cell's end may wrap past zero, and is then the first bound. */
static void bounds_nearest(struct ring *r) {
    uint32_t n = r->cell_count;
    uint64_t from_last = r->winners[0].position - r->winners[n - 1].position;
    uint64_t wrapped = r->winners[n - 1].position + (from_last - 1) / 2;
    uint32_t turned = n > 1 && wrapped < r->winners[n - 1].position;
    for (uint32_t i = 0; i < n; i++) {
        uint64_t position = r->winners[i].position, gap = r->winners[(i + 1) % n].position - position;
        uint32_t cell = (i + turned) % n;
        r->bounds[cell] = position + (gap - 1) / 2;
        r->owners[cell] = r->winners[i].node;
    }
}

static void index_fill(struct ring *r) {
    uint32_t bits = 1;
    while (((uint64_t)1 << bits) < 2 * (uint64_t)r->cell_count) bits++;
    r->shift = 64 - bits;
    r->index = mem_alloc(((size_t)1 << bits) * sizeof *r->index);
    uint32_t cell = 0;
    for (uint64_t bucket = 0; bucket < (uint64_t)1 << bits; bucket++) {
        while (cell < r->cell_count && r->bounds[cell] < bucket << r->shift) cell++;
        r->index[bucket] = cell;
    }
}

/* Counts the nodes that own a cell, and their zones. */
static void placed_count(struct ring *r) {
    uint8_t *zone_seen = mem_zero(r->zones.count, 1), *node_seen = mem_zero(r->nodes.count, 1);
    r->placed_nodes = r->placed_zones = 0;
    for (uint32_t i = 0; i < r->cell_count; i++) {
        uint32_t slot = r->owners[i], zone = r->nodes.at[slot].zone;
        if (node_seen[slot]) continue;
        node_seen[slot] = 1;
        r->placed_nodes++;
        if (zone == RING_NONE || !zone_seen[zone]) r->placed_zones++;
        if (zone != RING_NONE) zone_seen[zone] = 1;
    }
    free(zone_seen);
    free(node_seen);
}

static void cells_build(struct ring *r) {
    cells_free(r);
    if (!r->points.count) return;
    winners_pick(r);
    r->bounds = mem_alloc((r->cell_count + 1) * sizeof *r->bounds);
    r->owners = mem_alloc((r->cell_count + 1) * sizeof *r->owners);
    if (r->options.rule == RING_NEAREST)
        bounds_nearest(r);
    else
        bounds_clockwise(r);
    r->bounds[r->cell_count] = UINT64_MAX; /* no position is beyond the sentinel */
    r->owners[r->cell_count] = r->owners[0];
    index_fill(r);
    placed_count(r);
}

static double weight_total(const struct ring *r) {
    double total = 0; /* in order of name: a sum of floats must not depend on the order of insertion either */
    for (uint32_t i = 0; i < r->by_name.count; i++) total += r->nodes.at[r->by_name.at[i]].weight;
    return total;
}

/* Appends the points of one node. With the bug, they replace existing points at the same positions. */
static void points_of_node(struct ring *r, uint32_t slot, double total) {
    size_t middle = r->points.count;
    ring_append_points(r, slot, total);
    if (!bug_overwrites(r)) return;
    points_sort(r, middle, r->points.count);
    points_overwrite(r, middle);
}

/* Recomputes the points of all nodes. */
static void points_renew(struct ring *r) {
    double total = weight_total(r);
    r->points.count = 0;
    for (uint32_t slot = 0; slot < r->nodes.count; slot++)
        if (r->nodes.at[slot].name) points_of_node(r, slot, total);
    if (!bug_overwrites(r)) points_sort(r, 0, r->points.count);
}

/* Drops the points of removed nodes. Their slots may then be reused. */
static void points_purge(struct ring *r) {
    size_t kept = 0, sorted = 0;
    for (size_t i = 0; r->left && i < r->points.count; i++) {
        if (!r->nodes.at[r->points.at[i].node].name) continue;
        r->points.at[kept++] = r->points.at[i];
        sorted += i < r->sorted;
    }
    if (!r->left) return;
    r->points.count = kept;
    r->sorted = sorted;
    r->left = 0;
}

void ring_settle(struct ring *r) {
    if (!r->unsettled) return;
    points_purge(r);
    if (ring_weights_relative(r)) {
        points_renew(r);
    } else {
        points_sort(r, r->sorted, r->points.count);
        points_merge(r, r->sorted);
    }
    r->sorted = r->points.count;
    r->unsettled = false;
    cells_build(r);
}

static qrt_status member_validate(const struct ring *r, const struct ring_member *m, struct error *e) {
    int shown = (int)(m->name.size < 60 ? m->name.size : 60);
    const char *name = (const char *)m->name.data;
    if (!m->name.size) return error_set(e, QRT_EINVAL, "a node's name must not be empty");
    if (m->name.size > RING_NAME_MAX || m->zone.size > RING_NAME_MAX)
        return error_set(e, QRT_ETOOLARGE, "node '%.*s...': names of nodes and zones have at most %d bytes", shown,
                         name, RING_NAME_MAX);
    if (memchr(m->name.data, 0, m->name.size) || (m->zone.size && memchr(m->zone.data, 0, m->zone.size)))
        return error_set(e, QRT_EINVAL, "node '%.*s': a name must not hold a zero byte", shown, name);
    if (!(m->weight > 0) || m->weight - m->weight != 0)
        return error_set(e, QRT_ERANGE, "node '%.*s': a weight must be a positive number, not %g", shown, name,
                         m->weight);
    if (ring_weights_relative(r) && (m->weight > 1e30 || m->weight < 1e-30))
        return error_set(e, QRT_ERANGE,
                         "node '%.*s': this dialect computes with single floats and takes weights "
                         "between 1e-30 and 1e30, not %g",
                         shown, name, m->weight);
    if (r->options.dialect == RING_LIBMEMCACHED_KETAMA && m->weight != 1)
        return error_set(e, QRT_EINVAL,
                         "node '%.*s': libmemcached places servers with weights as dialect=libmemcached with "
                         "hash=one-at-a-time does",
                         shown, name);
    if (ring_find(r, m->name) != RING_NONE)
        return error_set(e, QRT_EINVAL, "node '%.*s' is on the ring already", shown, name);
    return QRT_OK;
}

/* Also refuses a ring whose points would not fit, before anything is changed. */
static qrt_status members_validate(const struct ring *r, const struct ring_member *members, size_t count,
                                   struct error *e) {
    if (count > RING_NODES_MAX - r->by_name.count)
        return error_set(e, QRT_ETOOLARGE, "a ring has at most %d nodes; this would make %zu", RING_NODES_MAX,
                         r->by_name.count + count);
    size_t points = ring_weights_relative(r) ? 160 * (r->by_name.count + count) : r->points.count;
    for (size_t i = 0; i < count; i++) {
        qrt_status status = member_validate(r, &members[i], e);
        if (status) return status;
        if (!ring_weights_relative(r)) points += ring_points_of(r, members[i].weight, 0, 0);
        if (points > RING_POINTS_MAX)
            return error_set(e, QRT_ETOOLARGE,
                             "a ring has at most %d points; reduce vnodes or the weights (node '%.*s' of weight %g "
                             "exceeds the limit)",
                             RING_POINTS_MAX, (int)members[i].name.size, (const char *)members[i].name.data,
                             members[i].weight);
    }
    return QRT_OK;
}

static uint32_t zone_number(struct ring *r, struct bytes zone) {
    for (uint32_t i = 0; i < r->zones.count; i++)
        if (bytes_equal(bytes_text(r->zones.at[i]), zone)) return i;
    return (uint32_t)array_push(&r->zones, mem_format("%.*s", (int)zone.size, (const char *)zone.data));
}

static uint32_t slot_take(struct ring *r) {
    for (; r->slot_hint < r->nodes.count; r->slot_hint++)
        if (!r->nodes.at[r->slot_hint].name) return r->slot_hint;
    return (uint32_t)array_push(&r->nodes, (struct ring_node){});
}

static uint32_t node_insert(struct ring *r, const struct ring_member *m) {
    uint32_t slot = slot_take(r);
    r->nodes.at[slot] = (struct ring_node){.weight = m->weight, .zone = RING_NONE};
    if (m->zone.size) r->nodes.at[slot].zone = zone_number(r, m->zone);
    r->nodes.at[slot].name = mem_format("%.*s", (int)m->name.size, (const char *)m->name.data);
    uint32_t place = name_place(r, m->name);
    *array_insert(&r->by_name, place) = slot;
    return slot;
}

static void node_forget(struct ring *r, uint32_t slot) {
    uint32_t place = name_place(r, node_name(r, slot));
    memmove(r->by_name.at + place, r->by_name.at + place + 1, (r->by_name.count - place - 1) * sizeof *r->by_name.at);
    r->by_name.count--;
    free(r->nodes.at[slot].name);
    r->nodes.at[slot].name = NULL;
    if (slot < r->slot_hint) r->slot_hint = slot;
}

/* Adds the points of new nodes. With the bug, the result depends on their order. */
static void points_add(struct ring *r, const uint32_t *joined, size_t count) {
    for (size_t i = 0; i < count && !ring_weights_relative(r); i++) {
        points_of_node(r, joined[i], 0);
        if (bug_overwrites(r)) r->sorted = r->points.count;
    }
    r->unsettled = true;
}

qrt_status ring_put(struct ring *r, const struct ring_member *members, size_t count, struct error *e) {
    points_purge(r);
    qrt_status status = members_validate(r, members, count, e);
    if (status) return status;
    uint32_t *joined = mem_alloc(count * sizeof *joined);
    for (size_t i = 0; i < count; i++) {
        if (ring_find(r, members[i].name) != RING_NONE) { /* named twice in this call */
            while (i-- > 0) node_forget(r, joined[i]);
            free(joined);
            return error_set(e, QRT_EINVAL, "a node is named twice: names on a ring are unique");
        }
        joined[i] = node_insert(r, &members[i]);
    }
    points_add(r, joined, count);
    free(joined);
    return QRT_OK;
}

qrt_status ring_drop(struct ring *r, struct bytes name, struct error *e) {
    uint32_t slot = ring_find(r, name);
    if (slot == RING_NONE)
        return error_set(e, QRT_ENOTFOUND, "node '%.*s' is not on the ring", (int)(name.size < 60 ? name.size : 60),
                         (const char *)name.data);
    node_forget(r, slot);
    r->left++;
    r->unsettled = true;
    return QRT_OK;
}

qrt_status ring_add_many(struct ring *r, const struct ring_member *members, size_t count, struct error *e) {
    qrt_status status = ring_put(r, members, count, e);
    ring_settle(r);
    return status;
}

qrt_status ring_remove(struct ring *r, struct bytes name, struct error *e) {
    qrt_status status = ring_drop(r, name, e);
    ring_settle(r);
    return status;
}

void ring_clone(struct ring *to, const struct ring *from) {
    *to = *from;
    array_copy(&to->nodes, &from->nodes);
    for (uint32_t i = 0; i < from->nodes.count; i++)
        if (from->nodes.at[i].name) to->nodes.at[i].name = mem_string(from->nodes.at[i].name);
    array_copy(&to->zones, &from->zones);
    for (uint32_t i = 0; i < from->zones.count; i++) to->zones.at[i] = mem_string(from->zones.at[i]);
    array_copy(&to->by_name, &from->by_name);
    array_copy(&to->points, &from->points);
    cells_forget(to);
    to->unsettled = true;
    ring_settle(to);
}

uint64_t ring_fingerprint(const struct ring *r) {
    uint64_t hash = hash_fold((uint64_t)r->options.dialect, (uint64_t)r->options.rule);
    hash = hash_fold(hash, r->cell_count);
    for (uint32_t i = 0; i < r->cell_count; i++) {
        struct bytes name = node_name(r, r->owners[i]);
        hash = hash_fold(hash_fold(hash, r->bounds[i]), hash_bytes(name.data, name.size, 0));
    }
    return hash;
}

static qrt_status refuse_empty(struct error *e) {
    return error_set(e, QRT_EINVAL, "the ring has no nodes: add one before looking up keys");
}

qrt_status ring_lookup_numbers(const struct ring *r, const uint64_t *keys, size_t count, uint32_t *slots,
                               struct error *e) {
    if (!r->cell_count) return refuse_empty(e);
    if (!ring_is_xxh3(r->options.dialect) || r->options.bits < 64) {
        for (size_t i = 0; i < count; i++) slots[i] = ring_owner(r, ring_hash_number(r, keys[i]));
        return QRT_OK;
    }
    for (size_t i = 0; i < count; i++) slots[i] = ring_owner(r, hash_bytes(&keys[i], sizeof keys[i], 0));
    return QRT_OK;
}

qrt_status ring_lookup_texts(const struct ring *r, const char *text, const int64_t *offsets, size_t count,
                             uint32_t *slots, struct error *e) {
    if (!r->cell_count) return refuse_empty(e);
    for (size_t i = 0; i < count; i++) {
        if (offsets[i] < 0 || offsets[i] > offsets[i + 1] || offsets[i + 1] - offsets[i] > UINT32_MAX)
            return error_set(e, QRT_EINVAL, "key %zu: its offsets must be ascending and not negative", i);
        slots[i] = ring_owner(r, ring_hash_text(r, bytes_of(text + offsets[i], (size_t)(offsets[i + 1] - offsets[i]))));
    }
    return QRT_OK;
}
