/* Placement and quorum rules across the ABI. */
#include <stdlib.h>
#include <string.h>

#include "abi/handle.h"
#include "base/hash.h"
#include "base/memory.h"
#include "base/order.h"
#include "placement/collisions.h"
#include "placement/jump.h"
#include "placement/maglev.h"
#include "placement/rendezvous.h"
#include "placement/ring.h"
#include "protocol/quorum_rules.h"
#include "report/plot/ring.h"

struct qrt_ring {
    struct handle handle;
    struct ring ring;
    struct ring_move *moves;
    qrt_ring_point *points;
    struct buffer picture;
    size_t checked; /* the number of points at the last look for shared ones */
    bool warned;
    bool refuses; /* names whose points collide, because the user has named no dialect */
    struct ring_positions known;
};

static void ring_end(struct handle *h) {
    qrt_ring *r = (qrt_ring *)h;
    ring_free(&r->ring);
    ring_positions_free(&r->known);
    free(r->moves);
    free(r->points);
    buffer_free(&r->picture);
}

/* For calls that read the ring. Calls that change it use ENTER. */
#define ENTER_SETTLED(r) \
    ENTER(r);            \
    ring_settle(&(r)->ring)

QRT_API qrt_status qrt_ring_new(qrt_ring **out, const qrt_option *options, size_t count) {
    struct ring_options set;
    struct error e = {0};
    if (!out || (count && !options)) return last_error_null("out and options");
    *out = NULL;
    memset(&set, 0, sizeof set);
    if (option_read(&ring_option_table, &set, options, count, &e)) return last_error_set(&e);
    qrt_ring *r = handle_new(sizeof *r, HANDLE_RING, ring_end);
    if (ring_init(&r->ring, &set, &e)) {
        free(r);
        return last_error_set(&e);
    }
    r->refuses = set.bits == 64; /* fewer bits ask for collisions */
    for (size_t i = 0; i < count; i++) r->refuses &= strcmp(options[i].name, "dialect") != 0;
    *out = r;
    return QRT_OK;
}

QRT_API void qrt_ring_free(qrt_ring **r) {
    if (r && *r && handle_free(&(*r)->handle, HANDLE_RING)) *r = NULL;
}

QRT_API qrt_status qrt_ring_clone(qrt_ring *r, qrt_ring **out) {
    if (!out) return handle_null(r, "out");
    *out = NULL;
    ENTER_SETTLED(r);
    *out = handle_new(sizeof **out, HANDLE_RING, ring_end);
    ring_clone(&(*out)->ring, &r->ring);
    (*out)->checked = r->checked, (*out)->warned = r->warned, (*out)->refuses = r->refuses;
    ring_positions_clone(&(*out)->known, &r->known);
    return handle_leave(&r->handle, QRT_OK);
}

QRT_API const char *qrt_ring_options(void) {
    static _Thread_local struct buffer text;
    buffer_clear(&text);
    option_json(&ring_option_table, 1, &text);
    return buffer_text(&text);
}

/* Warns once. The look sorts the points, so a large ring gets it only when it has doubled. */
static void look_for_shared_points(qrt_ring *r) {
    const struct ring_options *o = &r->ring.options;
    if (r->warned || r->refuses || o->dialect != RING_XXH3 || o->bits < 64 || o->bug) return;
    if (r->ring.points.count > 16384 && r->ring.points.count < 2 * r->checked) return;
    ring_settle(&r->ring);
    r->checked = r->ring.points.count;
    r->warned = ring_warn_of_shared_points(&r->ring);
}

QRT_API qrt_status qrt_ring_add(qrt_ring *r, const char *const *nodes, const double *weights, const char *const *zones,
                                size_t count) {
    if (count && !nodes) return handle_null(r, "nodes");
    ENTER(r);
    if (count > RING_NODES_MAX)
        return handle_leave(&r->handle, error_set(&r->handle.error, QRT_ETOOLARGE,
                                                  "a ring has at most %d nodes, not %zu", RING_NODES_MAX, count));
    struct ring_member *members = mem_zero(count, sizeof *members);
    for (size_t i = 0; i < count; i++) {
        members[i].name = bytes_text(nodes[i] ? nodes[i] : "");
        members[i].zone = bytes_text(zones && zones[i] ? zones[i] : "");
        members[i].weight = weights ? weights[i] : 1;
    }
    struct error *e = &r->handle.error;
    qrt_status status =
        r->refuses ? ring_put_apart(&r->ring, &r->known, members, count, e) : ring_put(&r->ring, members, count, e);
    free(members);
    if (!status) look_for_shared_points(r);
    return handle_leave(&r->handle, status);
}

QRT_API qrt_status qrt_ring_remove(qrt_ring *r, const char *node) {
    ENTER(r);
    return handle_leave(&r->handle, ring_drop(&r->ring, bytes_text(node ? node : ""), &r->handle.error));
}

QRT_API uint32_t qrt_ring_slots(const qrt_ring *r) {
    return r && handle_open(&r->handle, HANDLE_RING) ? (uint32_t)r->ring.nodes.count : 0;
}

QRT_API const char *qrt_ring_node(const qrt_ring *r, uint32_t slot) {
    return slot < qrt_ring_slots(r) ? r->ring.nodes.at[slot].name : NULL;
}

QRT_API double qrt_ring_weight(const qrt_ring *r, uint32_t slot) {
    return qrt_ring_node(r, slot) ? r->ring.nodes.at[slot].weight : 0;
}

static struct bytes key_bytes(const uint8_t *key, size_t size) {
    return bytes_of(key, size < UINT32_MAX ? size : UINT32_MAX);
}

QRT_API qrt_status qrt_ring_lookup(qrt_ring *r, const uint8_t *key, size_t size, uint32_t *slot, uint64_t *position) {
    if ((size && !key) || !slot) return handle_null(r, "key and slot");
    ENTER_SETTLED(r);
    uint64_t at = ring_hash_text(&r->ring, key_bytes(key, size));
    qrt_status status = ring_replicas(&r->ring, at, 1, slot, &r->handle.error);
    if (!status && position) *position = at;
    return handle_leave(&r->handle, status);
}

QRT_API int64_t qrt_ring_slot(qrt_ring *r, const uint8_t *key, size_t size) {
    uint32_t slot;
    qrt_status status = qrt_ring_lookup(r, key, size, &slot, NULL);
    return status ? (int64_t)status : (int64_t)slot;
}

static double share_of(uint64_t position) {
    return (double)position / 18446744073709551616.0;
}

QRT_API qrt_status qrt_ring_points(qrt_ring *r, const qrt_ring_point **points, size_t *count) {
    if (!points || !count) return handle_null(r, "points and count");
    ENTER_SETTLED(r);
    free(r->points);
    r->points = mem_alloc(r->ring.points.count * sizeof *r->points);
    for (size_t i = 0; i < r->ring.points.count; i++)
        r->points[i] = (qrt_ring_point){share_of(r->ring.points.at[i].position), 0, r->ring.points.at[i].node};
    *points = r->points;
    *count = r->ring.points.count;
    return handle_leave(&r->handle, QRT_OK);
}

QRT_API qrt_status qrt_ring_distances(qrt_ring *r, const uint8_t *key, size_t size, double *position,
                                      const qrt_ring_point **points, size_t *count) {
    if ((size && !key) || !points || !count) return handle_null(r, "key, points and count");
    ENTER_SETTLED(r);
    uint64_t at = ring_hash_text(&r->ring, key_bytes(key, size));
    struct ring_reach *found = mem_alloc(((size_t)r->ring.nodes.count + 1) * sizeof *found);
    *count = ring_reaches(&r->ring, at, found);
    free(r->points);
    r->points = mem_alloc(*count * sizeof *r->points);
    for (size_t i = 0; i < *count; i++)
        r->points[i] = (qrt_ring_point){share_of(found[i].position), share_of(found[i].distance), found[i].node};
    free(found);
    *points = r->points;
    if (position) *position = share_of(at);
    return handle_leave(&r->handle, QRT_OK);
}

QRT_API qrt_status qrt_ring_lookup_many(qrt_ring *r, const uint64_t *keys, size_t count, uint32_t *slots) {
    if (count && (!keys || !slots)) return handle_null(r, "keys and slots");
    ENTER_SETTLED(r);
    return handle_leave(&r->handle, ring_lookup_numbers(&r->ring, keys, count, slots, &r->handle.error));
}

QRT_API qrt_status qrt_ring_lookup_texts(qrt_ring *r, const uint8_t *text, const int64_t *offsets, size_t count,
                                         uint32_t *slots) {
    if (count && (!offsets || !slots || (!text && offsets[count]))) return handle_null(r, "text, offsets and slots");
    ENTER_SETTLED(r);
    const char *bytes = text ? (const char *)text : "";
    return handle_leave(&r->handle, ring_lookup_texts(&r->ring, bytes, offsets, count, slots, &r->handle.error));
}

QRT_API qrt_status qrt_ring_replicas(qrt_ring *r, const uint8_t *key, size_t size, uint32_t count, uint32_t *slots) {
    if ((size && !key) || !slots) return handle_null(r, "key and slots");
    ENTER_SETTLED(r);
    uint64_t position = ring_hash_text(&r->ring, key_bytes(key, size));
    return handle_leave(&r->handle, ring_replicas(&r->ring, position, count, slots, &r->handle.error));
}

QRT_API qrt_status qrt_ring_measure(qrt_ring *r, double *shares, qrt_ring_balance *balance) {
    if (!balance) return handle_null(r, "balance");
    ENTER_SETTLED(r);
    struct ring_balance b = {0};
    qrt_status status = ring_measure(&r->ring, shares, &b, &r->handle.error);
    *balance = (qrt_ring_balance){b.sigma_over_mu, b.least, b.most};
    return handle_leave(&r->handle, status);
}

_Static_assert(sizeof(qrt_ring_move) == sizeof(struct ring_move) &&
                   offsetof(qrt_ring_move, to) == offsetof(struct ring_move, to),
               "a move crosses the ABI as it is");

/* `after` is entered already, and gets the error. A ring may be compared with itself. */
static qrt_status enter_before(qrt_ring *before, qrt_ring *after) {
    qrt_status status = before != after ? handle_enter(before ? &before->handle : NULL, HANDLE_RING) : QRT_OK;
    if (status) return error_set(&after->handle.error, status, "the ring before: %s", qrt_last_error(before));
    ring_settle(&before->ring);
    return QRT_OK;
}

QRT_API qrt_status qrt_ring_moves(qrt_ring *before, qrt_ring *after, const qrt_ring_move **moves, size_t *count) {
    if (!moves || !count) return handle_null(after, "moves and count");
    ENTER_SETTLED(after);
    qrt_status status = enter_before(before, after);
    if (status) return handle_leave(&after->handle, status);
    free(after->moves);
    after->moves = NULL;
    *count = 0;
    status = ring_moves(&before->ring, &after->ring, &after->moves, count, &after->handle.error);
    *moves = (const qrt_ring_move *)after->moves;
    if (before != after) handle_leave(&before->handle, status);
    return handle_leave(&after->handle, status);
}

QRT_API qrt_status qrt_ring_fingerprint(qrt_ring *r, uint64_t *fingerprint) {
    if (!fingerprint) return handle_null(r, "fingerprint");
    ENTER_SETTLED(r);
    *fingerprint = ring_fingerprint(&r->ring);
    return handle_leave(&r->handle, QRT_OK);
}

QRT_API const char *qrt_ring_svg(qrt_ring *r) {
    ENTER_OR_NULL(r);
    ring_settle(&r->ring);
    buffer_clear(&r->picture);
    qrt_status status = ring_picture(&r->ring, &r->picture, &r->handle.error);
    return handle_text(&r->handle, status ? NULL : buffer_text(&r->picture));
}

QRT_API const char *qrt_ring_moves_svg(qrt_ring *before, qrt_ring *after, const char *const *keys,
                                       const uint64_t *positions, size_t count) {
    if (count && (!keys || !positions)) return handle_null(after, "keys and positions"), NULL;
    ENTER_OR_NULL(after);
    ring_settle(&after->ring);
    if (enter_before(before, after)) return handle_text(&after->handle, NULL);
    buffer_clear(&after->picture);
    qrt_status status = ring_moves_picture(&before->ring, &after->ring, (struct marked_keys){keys, positions, count},
                                           &after->picture, &after->handle.error);
    if (before != after) handle_leave(&before->handle, status);
    return handle_text(&after->handle, status ? NULL : buffer_text(&after->picture));
}

QRT_API qrt_status qrt_jump_many(const uint64_t *keys, size_t count, uint32_t buckets, uint32_t *out) {
    if (count && (!keys || !out)) return last_error_null("keys and out");
    if (!buckets) return last_error_format(QRT_ERANGE, "jump hash needs at least one bucket");
    jump_buckets(keys, count, buckets, out);
    return QRT_OK;
}

QRT_API qrt_status qrt_maglev_fill(const uint32_t *offsets, const uint32_t *skips, size_t count, uint32_t *table,
                                   uint32_t size) {
    struct error e = {0};
    if (!offsets || !skips || !table) return last_error_null("offsets, skips and table");
    return maglev_fill(offsets, skips, NULL, count, table, size, &e) ? last_error_set(&e) : QRT_OK;
}

/* Returns a hash that occurs twice, or 0. */
static uint64_t hash_twin(const uint64_t *hashes, size_t count) {
    uint64_t *sorted = mem_copy(hashes, count * sizeof *hashes), twin = 0;
    sort_stable(sorted, count, sizeof *sorted, order_u64);
    for (size_t i = 1; i < count && !twin; i++)
        if (sorted[i] == sorted[i - 1]) twin = sorted[i];
    free(sorted);
    return twin;
}

/* The hashes of the names. NULL if a name is empty or occurs twice. */
static uint64_t *names_hash(const char *const *names, size_t count) {
    uint64_t *hashes = mem_alloc(count * sizeof *hashes), twin;
    size_t i = 0;
    for (; i < count && names[i] && *names[i]; i++) hashes[i] = hash_bytes(names[i], strlen(names[i]), 0);
    if (i < count) {
        last_error_format(QRT_EINVAL, "a node's name must not be empty");
    } else if ((twin = hash_twin(hashes, count))) {
        for (i = 0; hashes[i] != twin;) i++;
        last_error_format(QRT_EINVAL, "node '%.60s' is named twice", names[i]);
    } else {
        return hashes;
    }
    free(hashes);
    return NULL;
}

QRT_API qrt_status qrt_maglev_names(const char *const *names, size_t count, uint32_t *table, uint32_t size) {
    return qrt_maglev_weighted(names, NULL, count, table, size);
}

QRT_API qrt_status qrt_maglev_weighted(const char *const *names, const double *weights, size_t count, uint32_t *table,
                                       uint32_t size) {
    if (count > RING_NODES_MAX || !size || size > QRT_MAGLEV_MAX)
        return last_error_format(QRT_ERANGE,
                                 "a Maglev table has at least one entry and at most %d backends and %d entries",
                                 RING_NODES_MAX, QRT_MAGLEV_MAX);
    if ((count && !names) || !table) return last_error_null("names and table");
    uint64_t *hashes = names_hash(names, count);
    if (!hashes) return QRT_EINVAL;
    uint32_t *offsets = mem_alloc(count * sizeof *offsets), *skips = mem_alloc(count * sizeof *skips);
    for (size_t i = 0; i < count; i++) maglev_preference(hashes[i], size, &offsets[i], &skips[i]);
    struct error e = {0};
    qrt_status status = maglev_fill(offsets, skips, weights, count, table, size, &e);
    free(hashes);
    free(offsets);
    free(skips);
    return status ? last_error_set(&e) : QRT_OK;
}

QRT_API qrt_status qrt_rendezvous_many(const char *const *names, const double *weights, size_t count,
                                       const uint64_t *keys, size_t key_count, uint32_t *out) {
    if (!names || (key_count && (!keys || !out))) return last_error_null("names, keys and out");
    if (!count || count > RING_NODES_MAX)
        return last_error_format(QRT_ERANGE, "rendezvous hashing needs between 1 and %d nodes", RING_NODES_MAX);
    for (size_t i = 0; weights && i < count; i++)
        if (!(weights[i] > 0) || weights[i] - weights[i] != 0)
            return last_error_format(QRT_ERANGE, "node %zu: a weight must be a positive number, not %g", i, weights[i]);
    uint64_t *hashes = names_hash(names, count);
    if (!hashes) return QRT_EINVAL;
    for (size_t i = 0; i < key_count; i++) {
        uint64_t key = hash_bytes(&keys[i], sizeof keys[i], 0);
        out[i] = rendezvous_pick(key, hashes, weights, count);
    }
    free(hashes);
    return QRT_OK;
}

QRT_API qrt_status qrt_quorum_rule(const char *rule, uint32_t nodes, uint32_t needs, qrt_quorum *out) {
    struct quorum_rule parsed;
    struct error e = {0};
    if (!rule || !out) return last_error_null("rule and out");
    memset(out, 0, sizeof *out);
    if (quorum_rule_parse(rule, nodes, &parsed, &e) || quorum_rule_validate(&parsed, needs, &e))
        return last_error_set(&e);
    struct quorum_report report = quorum_rule_report(&parsed);
    out->nodes = parsed.nodes;
    out->read = report.read;
    out->write = report.write;
    out->crashes = report.crashes;
    out->liars = quorum_rule_byzantine(&parsed);
    quorum_rule_describe(&parsed, out->text, sizeof out->text);
    return QRT_OK;
}

QRT_API qrt_status qrt_quorum_met(const char *rule, uint32_t nodes, int phase, const uint8_t *members, bool *met) {
    struct quorum_rule parsed;
    struct error e = {0};
    uint64_t set[QUORUM_WORDS] = {0};
    if (!rule || !members || !met) return last_error_null("rule, members and met");
    if (phase != QUORUM_READ && phase != QUORUM_WRITE)
        return last_error_format(QRT_EINVAL, "a phase is 0 (read) or 1 (write), not %d", phase);
    if (quorum_rule_parse(rule, nodes, &parsed, &e)) return last_error_set(&e);
    for (uint32_t i = 0; i < nodes; i++)
        if (members[i]) set[i / 64] |= (uint64_t)1 << (i % 64);
    *met = quorum_rule_met(&parsed, (enum quorum_phase)phase, set);
    return QRT_OK;
}
