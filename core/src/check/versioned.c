/* The properties of a versioned store, judged from its events (base/version_events.h). The checker joins no version
 * vectors. It follows each write: which nodes hold it, and whether a later write knew it (had it in its context).
 *
 *   no-lost-write     judge_loss: the last node that held an acknowledged write drops it, and no write knew it
 *   unique-dots       on_written: an actor's counter is above all that were acknowledged
 *   no-resurrection   on_held: a node stores a write that a collected tombstone covered
 *   monotonic-reads   on_carried: an answer lacks a write of its context, or has one that the context replaced
 *
 * Why there is no false alarm. A write is noted before it is stored, so a write that a crash has undone may still
 * excuse the loss of those that it knew. Its dot may then be used again: only acknowledged dots count, and a write
 * whose node has restarted since proves nothing about a read. A restarted node is assumed to hold all that it held,
 * until it has listed what it holds. A lost write is excused only by the loss of a disk that held it; a stale read
 * is excused by any disk that was lost after the write. Writes of an earlier run are not judged.
 *
 * Convergence depends on time. It is measured here, and a campaign demands it after healing. */
#include "check/versioned.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/hash.h"
#include "base/lookup.h"
#include "base/version_events.h"
#include "check/agreement.h"
#include "check/checker.h"

#define NODES_MAX 128

enum property_number { NO_LOST_WRITE, UNIQUE_DOTS, NO_RESURRECTION, MONOTONIC_READS, PROPERTIES };

static const struct property_entry properties[PROPERTIES] = {
    {"no-lost-write", "an acknowledged write stays until a write that knew it replaces it, or its disks are wiped",
     "acknowledged write(s)"},
    {"unique-dots", "no two writes of a key have the same version number, even after a deletion or a wiped disk",
     "write(s)"},
    {"no-resurrection", "a deleted value does not return after its tombstone was removed",
     "write(s) stored after a tombstone was removed"},
    {"monotonic-reads", "a read with a context returns nothing older than that context", "read(s) with a context"},
};

/* Items are found by a 64-bit name, which is their first field. They refer to each other by position + 1; 0 is the
 * null reference. */
struct table {
    uint8_t *items;
    size_t count, capacity, size;
    struct lookup places;
};

struct nodes {
    uint64_t words[NODES_MAX / 64];
};

struct write {
    uint64_t id, key, actor, counter;
    uint64_t request; /* set when it is acknowledged; a resent request may have made several writes */
    uint64_t made;    /* number of the event */
    int64_t time;
    struct nodes holders, doubted; /* doubted: they held it before their restart */
    uint32_t next;                 /* in its key's list of writes that are not replaced */
    uint32_t replacer;             /* the first write or deletion that knew it */
    uint16_t node;
    bool acknowledged, discarded, deletes;
    bool disk_lost; /* a node that held it has lost its disk */
};

struct actor { /* of one key */
    uint64_t name;
    uint64_t acknowledged; /* its highest acknowledged counter */
    /* the highest counter that a removed tombstone covered; the event of the removal */
    uint64_t collected, collected_at;
};

struct copy { /* of one key at one node */
    uint64_t name, hash;
    uint32_t key, next;
    uint16_t node;
    bool hint, tombstone;
};

struct key {
    uint64_t name, replicas;
    uint32_t writes, copies;
    bool differs, oversized;
};

struct node {
    uint32_t writing;      /* its last write */
    uint64_t started;      /* number of its last start event */
    ARRAY(uint32_t) shown; /* the writes that its last read returned */
    bool listed;           /* since its last start, it has listed all that it holds */
};

struct versioned {
    const struct check_config *config;
    struct table writes, actors, copies, keys;
    struct node nodes[NODES_MAX + 1];
    uint64_t disk_lost_at; /* number of the last start event with a lost disk */
    uint64_t differing;
    struct agreement_clock clock;
};

/* ---- tables and sets ---- */

static void *item_at(const struct table *t, uint32_t position) {
    return position ? t->items + (position - 1) * t->size : NULL;
}

static uint32_t table_find(const struct table *t, uint64_t name) {
    for (struct probe p = lookup_probe(&t->places, name); lookup_next(&p);)
        if (*(const uint64_t *)item_at(t, p.place + 1) == name) return p.place + 1;
    return 0;
}

/* Finds or adds an item. A new item is zeroed, except for its name. */
static uint32_t table_reach(struct table *t, uint64_t name) {
    uint32_t position = table_find(t, name);
    if (position) return position;
    lookup_add(&t->places, name, t->count);
    t->items = mem_reach(t->items, &t->count, &t->capacity, t->count + 1, t->size);
    *(uint64_t *)item_at(t, (uint32_t)t->count) = name;
    return (uint32_t)t->count;
}

static void *item_of(struct table *t, uint64_t name) {
    return item_at(t, table_reach(t, name));
}

static void table_free(struct table *t) {
    free(t->items);
    lookup_free(&t->places);
}

static bool nodes_take(struct nodes *s, uint16_t node) {
    uint64_t *word = &s->words[(node - 1) / 64], bit = UINT64_C(1) << (node - 1) % 64;
    bool there = *word & bit;
    *word &= ~bit;
    return there;
}

static void nodes_add(struct nodes *s, uint16_t node) {
    s->words[(node - 1) / 64] |= UINT64_C(1) << (node - 1) % 64;
}

/* ---- writes ---- */

static bool is_replaced(const struct write *w) {
    return w->replacer || w->discarded || w->deletes;
}

static bool is_missing(const struct write *w) {
    uint64_t held = w->holders.words[0] | w->holders.words[1] | w->doubted.words[0] | w->doubted.words[1];
    return w->acknowledged && !held && !is_replaced(w);
}

static void violate(struct judge *j, size_t property, const struct write *w, const char *does, const char *why) {
    struct counterpart made = against(KIND(VERSION), w->node, w->counter, w->key);
    made.detail = VERSION_WRITTEN;
    made.link = w->actor;
    judge_violate(j, property, made, "n%u %s the write that n%u made at %.6g s%s", j->event->node, does, w->node,
                  (double)w->time / 1e9, why);
}

static void judge_loss(struct judge *j, const struct write *w, bool excused, const char *does) {
    if (is_missing(w) && !excused)
        violate(j, NO_LOST_WRITE, w, does, ": no node has it now, and no later write knew it");
}

static void on_written(struct versioned *c, struct judge *j, const qrt_event *e) {
    const struct actor *a = item_of(&c->actors, hash_fold(e->index, e->link));
    struct counterpart same = {KIND(VERSION), e->term, e->index, .link = e->link, .detail = VERSION_WRITTEN};
    judge_count(j, UNIQUE_DOTS);
    if (e->term <= a->acknowledged)
        judge_violate(j, UNIQUE_DOTS, same,
                      "n%u gives a write the number %" PRIu64 ", although its actor had reached %" PRIu64
                      " in this key",
                      e->node, e->term, a->acknowledged);
    uint64_t id = hash_fold(e->index, e->value);
    c->nodes[e->node].writing = table_find(&c->writes, id);
    if (c->nodes[e->node].writing) return;
    struct key *k = item_of(&c->keys, hash_fold(0, e->index));
    struct write *w = item_of(&c->writes, id);
    *w = (struct write){
        id, e->index, e->link, e->term, .made = j->number, .time = e->time, .next = k->writes, .node = e->node};
    w->deletes = e->detail == VERSION_DELETED;
    k->writes = c->nodes[e->node].writing = (uint32_t)c->writes.count;
}

static bool is_covered(const struct write *w, const qrt_event *e) {
    return w->actor == e->link && w->counter <= e->term;
}

static void on_knew(struct versioned *c, const qrt_event *e) {
    uint32_t writing = c->nodes[e->node].writing;
    struct key *k = item_of(&c->keys, hash_fold(0, e->index));
    for (uint32_t *at = &k->writes; *at;) {
        struct write *w = item_at(&c->writes, *at);
        if (*at != writing && is_covered(w, e)) w->replacer = writing;
        if (is_replaced(w))
            *at = w->next;
        else
            at = &w->next;
    }
}

static void on_held(struct versioned *c, struct judge *j, struct write *w, const qrt_event *e) {
    const struct actor *a = item_of(&c->actors, hash_fold(e->index, w->actor));
    nodes_add(&w->holders, e->node);
    if (a->collected) judge_count(j, NO_RESURRECTION);
    if (w->counter <= a->collected && w->made < a->collected_at)
        violate(j, NO_RESURRECTION, w, "stores", ", which was deleted; its tombstone is gone");
}

/* An event about one write. */
static void on_write(struct versioned *c, struct judge *j, const qrt_event *e) {
    uint32_t position = table_find(&c->writes, hash_fold(e->index, e->value));
    struct write *w = item_at(&c->writes, position);
    struct node *n = &c->nodes[e->node];
    if (!w) return;
    if (e->detail == VERSION_HELD) on_held(c, j, w, e);
    if (e->detail == VERSION_DISCARDED) w->discarded = true;
    if (e->detail == VERSION_DROPPED || e->detail == VERSION_HANDED_OFF) {
        nodes_take(&w->holders, e->node);
        nodes_take(&w->doubted, e->node);
        judge_loss(j, w, w->disk_lost && e->detail == VERSION_HANDED_OFF, "drops");
    }
    if (e->detail == VERSION_ACKNOWLEDGED) {
        struct actor *a = item_of(&c->actors, hash_fold(e->index, w->actor));
        if (w->counter > a->acknowledged) a->acknowledged = w->counter;
        if (!w->acknowledged) judge_count(j, NO_LOST_WRITE);
        w->acknowledged = true;
        w->request = e->link;
        judge_loss(j, w, w->disk_lost, "acknowledges");
    }
    if (e->detail == VERSION_SHOWN) {
        array_push(&n->shown, position);
    }
}

static void on_collected(struct versioned *c, const struct judge *j, const qrt_event *e) {
    struct actor *a = item_of(&c->actors, hash_fold(e->index, e->link));
    if (e->term > a->collected) *a = (struct actor){a->name, a->acknowledged, e->term, j->number};
}

/* ---- reads ---- */

static void on_read(struct versioned *c, struct judge *j, const qrt_event *e) {
    judge_count(j, MONOTONIC_READS);
    c->nodes[e->node].shown.count = 0;
}

static void on_carried(struct versioned *c, struct judge *j, const qrt_event *e) {
    const struct node *n = &c->nodes[e->node];
    const struct key *k = item_of(&c->keys, hash_fold(0, e->index));
    for (size_t i = 0; i < n->shown.count; i++) {
        const struct write *w = item_at(&c->writes, n->shown.at[i]), *newer = item_at(&c->writes, w->replacer);
        if (newer && is_covered(newer, e) && newer->made > c->disk_lost_at &&
            newer->made > c->nodes[newer->node].started)
            violate(j, MONOTONIC_READS, w, "answers a read with",
                    ", although the client knows a write that replaced it");
    }
    for (uint32_t at = k->writes; at;) {
        const struct write *w = item_at(&c->writes, at);
        size_t i = 0;
        while (i < n->shown.count && n->shown.at[i] != at) i++;
        if (i == n->shown.count && is_covered(w, e) && w->acknowledged && !is_replaced(w) && w->made > c->disk_lost_at)
            violate(j, MONOTONIC_READS, w, "answers a read without", ", although the client has seen it");
        at = w->next;
    }
}

/* ---- convergence ---- */

static void compare_copies(struct versioned *c, struct key *k, int64_t time) {
    uint64_t first = 0, count = 0;
    bool differs = false;
    for (const struct copy *p = item_at(&c->copies, k->copies); p; p = item_at(&c->copies, p->next)) {
        if (!p->hash) continue;
        if (!count++) first = p->hash;
        differs = differs || p->hint || p->hash != first;
    }
    differs = differs || (count && count != k->replicas);
    if (differs == k->differs) return;
    k->differs = differs;
    c->differing += differs ? 1 : UINT64_MAX;
    agreement_split(&c->clock, differs, time);
}

static void on_copy(struct versioned *c, const qrt_event *e) {
    uint32_t key = table_reach(&c->keys, hash_fold(0, e->index)),
             at = table_reach(&c->copies, hash_fold(e->index, e->node));
    struct key *k = item_at(&c->keys, key);
    struct copy *p = item_at(&c->copies, at);
    if (!p->key) {
        p->next = k->copies;
        k->copies = at;
    }
    *p = (struct copy){p->name, e->value, key, p->next, e->node, e->detail == VERSION_HINT, !e->term};
    k->replicas = e->link;
    compare_copies(c, k, e->time);
}

/* ---- starts ---- */

static void on_start(struct versioned *c, const struct judge *j, const qrt_event *e) {
    bool lost = e->detail == QRT_START_WIPED || e->detail == QRT_START_DAMAGED;
    c->nodes[e->node].started = j->number;
    c->nodes[e->node].listed = false;
    if (lost) c->disk_lost_at = j->number;
    for (uint32_t i = 1; i <= c->writes.count; i++) {
        struct write *w = item_at(&c->writes, i);
        bool held = nodes_take(&w->holders, e->node), doubted = nodes_take(&w->doubted, e->node);
        if (held || doubted) nodes_add(&w->doubted, e->node);
        if ((held || doubted) && lost) w->disk_lost = true;
    }
    for (uint32_t i = 1; i <= c->copies.count; i++) {
        struct copy *p = item_at(&c->copies, i);
        if (p->node != e->node || !p->hash) continue;
        p->hash = 0;
        compare_copies(c, item_at(&c->keys, p->key), e->time);
    }
}

static void on_recovered(struct versioned *c, struct judge *j, const qrt_event *e) {
    c->nodes[e->node].listed = true;
    for (uint32_t i = 1; i <= c->writes.count; i++) {
        struct write *w = item_at(&c->writes, i);
        if (nodes_take(&w->doubted, e->node)) judge_loss(j, w, w->disk_lost, "has restarted without");
    }
}

static uint64_t versioned_memory(const void *state) {
    const struct versioned *c = state;
    return (c->writes.capacity + c->actors.capacity + c->copies.capacity + c->keys.capacity) * sizeof(struct write);
}

static void versioned_event(void *state, struct judge *j, const qrt_event *e) {
    struct versioned *c = state;
    if (j->spent || e->node == 0) return;
    if (e->node > NODES_MAX) {
        for (size_t p = 0; p < PROPERTIES && e->kind == QRT_KIND_VERSION; p++)
            judge_unknown(j, p, "n%u has versions, but the checker follows only the first %d nodes", e->node,
                          NODES_MAX);
        return;
    }
    switch (e->kind == QRT_KIND_VERSION ? e->detail : 0) {
    case 0: on_start(c, j, e); break;
    case VERSION_WRITTEN:
    case VERSION_DELETED: on_written(c, j, e); break;
    case VERSION_KNEW: on_knew(c, e); break;
    case VERSION_COPY:
    case VERSION_HINT: on_copy(c, e); break;
    case VERSION_COLLECTED: on_collected(c, j, e); break;
    case VERSION_RECOVERED: on_recovered(c, j, e); break;
    case VERSION_READ: on_read(c, j, e); break;
    case VERSION_CARRIED: on_carried(c, j, e); break;
    case VERSION_OVERSIZED: ((struct key *)item_of(&c->keys, hash_fold(0, e->index)))->oversized = true; break;
    case VERSION_REPAIRED: break;
    default: on_write(c, j, e); break;
    }
    if (versioned_memory(c) > c->config->memory) j->spent = true;
}

/* ---- the interface ---- */

static void *versioned_create(const struct check_config *config) {
    struct versioned *c = mem_zero(1, sizeof *c);
    c->config = config;
    c->writes.size = sizeof(struct write);
    c->actors.size = sizeof(struct actor);
    c->copies.size = sizeof(struct copy);
    c->keys.size = sizeof(struct key);
    agreement_clock_init(&c->clock);
    return c;
}

static void versioned_destroy(void *state) {
    struct versioned *c = state;
    struct table *tables[] = {&c->writes, &c->actors, &c->copies, &c->keys};
    for (size_t i = 0; i < sizeof tables / sizeof *tables; i++) table_free(tables[i]);
    for (size_t i = 0; i <= NODES_MAX; i++) array_free(&c->nodes[i].shown);
    free(c);
}

static void *versioned_clone(const void *state) {
    struct versioned *c = mem_copy(state, sizeof *c);
    struct table *tables[] = {&c->writes, &c->actors, &c->copies, &c->keys};
    for (size_t i = 0; i < sizeof tables / sizeof *tables; i++) {
        tables[i]->items = mem_copy(tables[i]->items, (tables[i]->capacity = tables[i]->count) * tables[i]->size);
        lookup_clone(&tables[i]->places, &tables[i]->places);
    }
    for (struct node *n = c->nodes; n <= c->nodes + NODES_MAX; n++)
        if (n->shown.at) array_copy(&n->shown, &n->shown);
    return c;
}

static void versioned_measure(const void *state, int64_t now, struct agreement_measure *m) {
    agreement_measure_at(&((const struct versioned *)state)->clock, now, m);
    m->of = "copies";
}

/* A request counts as discarded, or lost, if all of its writes are. */
static void count_requests(const struct versioned *c, struct versioned_counts *n) {
    struct request {
        uint64_t name;
        bool kept, discarded;
    } *r;
    struct table requests = {.size = sizeof *r};
    for (uint32_t i = 1; i <= c->writes.count; i++) {
        const struct write *w = item_at(&c->writes, i);
        if (!w->acknowledged) continue;
        r = item_of(&requests, w->request);
        r->kept |= !w->discarded && !(is_missing(w) && w->disk_lost);
        r->discarded |= w->discarded;
    }
    n->acknowledged = requests.count;
    for (uint32_t i = 1; i <= requests.count; i++) {
        r = item_at(&requests, i);
        n->discarded += !r->kept && r->discarded;
        n->lost += !r->kept && !r->discarded;
    }
    table_free(&requests);
}

bool versioned_differing(const struct checkers *checkers, uint64_t *keys) {
    const struct versioned *c = checkers_state(checkers, &versioned_checker);
    if (c) *keys = c->differing;
    return c;
}

bool versioned_knows(const struct checkers *checkers, uint16_t node) {
    const struct versioned *c = checkers_state(checkers, &versioned_checker);
    return c && node <= NODES_MAX && c->nodes[node].listed;
}

bool versioned_counts_of(const struct checkers *checkers, struct versioned_counts *n) {
    const struct versioned *c = checkers_state(checkers, &versioned_checker);
    if (!c) return false;
    *n = (struct versioned_counts){.differing = c->differing};
    count_requests(c, n);
    for (uint32_t i = 1; i <= c->keys.count; i++) {
        const struct key *k = item_at(&c->keys, i);
        n->keys += k->copies != 0;
        n->oversized += k->oversized;
    }
    for (uint32_t i = 1; i <= c->copies.count; i++) {
        const struct copy *p = item_at(&c->copies, i);
        n->hints += p->hash && p->hint;
        n->tombstones += p->hash && p->tombstone;
    }
    return true;
}

/* ---- deleted values that return ---- */

struct deleted { /* a request, one of whose writes was deleted */
    uint64_t name;
    uint32_t by; /* the first such deletion */
    bool returned;
};

/* By write: the acknowledged deletion that removed it, or removed a write that had replaced it; 0: no such deletion. */
static uint32_t *find_deletions(const struct versioned *c) {
    uint32_t *by = mem_zero(c->writes.count + 1, sizeof *by);
    for (uint32_t i = (uint32_t)c->writes.count; i; i--) {
        const struct write *w = item_at(&c->writes, i), *next = item_at(&c->writes, w->replacer);
        if (next && !w->deletes) by[i] = next->deletes && next->acknowledged ? w->replacer : by[w->replacer];
    }
    return by;
}

static bool has_outlived(const struct versioned *c, const struct write *w, uint32_t deletion) {
    if (w->discarded) return w->made > ((const struct write *)item_at(&c->writes, deletion))->made;
    return !w->replacer || w->replacer > deletion;
}

/* All replicas of its key agree, and hold the write. */
static bool has_prevailed(const struct versioned *c, const struct write *w) {
    const struct key *k = item_at(&c->keys, table_find(&c->keys, hash_fold(0, w->key)));
    return (w->holders.words[0] | w->holders.words[1]) && !k->differs;
}

uint64_t versioned_returned(const struct checkers *checkers, const struct versioned_write *stored, size_t count) {
    const struct versioned *c = checkers_state(checkers, &versioned_checker);
    if (!c) return 0;
    struct table requests = {.size = sizeof(struct deleted)};
    uint32_t *by = find_deletions(c);
    uint64_t *request = mem_zero(c->writes.count + 1, sizeof *request), returned = 0;
    for (size_t i = 0; i < count; i++)
        request[table_find(&c->writes, hash_fold(stored[i].key, stored[i].id))] = stored[i].request;
    for (uint32_t i = 1; i <= c->writes.count; i++) {
        const struct write *w = item_at(&c->writes, i);
        if (w->acknowledged) request[i] = w->request;
        if (!by[i] || !request[i]) continue;
        struct deleted *d = item_of(&requests, request[i]);
        if (!d->by || by[i] < d->by) d->by = by[i];
    }
    for (uint32_t i = 1; i <= c->writes.count; i++) {
        const struct write *w = item_at(&c->writes, i);
        struct deleted *d = item_at(&requests, table_find(&requests, request[i]));
        if (!d || d->returned) continue;
        d->returned = has_outlived(c, w, d->by) || (by[i] && has_prevailed(c, w));
        returned += d->returned;
    }
    table_free(&requests);
    free(request);
    free(by);
    return returned;
}

const struct checker versioned_checker = {
    .name = "versioned",
    .kinds = KIND(START) | KIND(VERSION),
    .properties = properties,
    .property_count = PROPERTIES,
    .create = versioned_create,
    .destroy = versioned_destroy,
    .memory = versioned_memory,
    .clone = versioned_clone,
    .event = versioned_event,
    .measure = versioned_measure,
};
