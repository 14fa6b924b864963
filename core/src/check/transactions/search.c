/* See search.h.
 *
 * Each group is searched separately, depth first. Its operations wait in a list, in order of invocation. The one that
 * returns first is *due*, and those that were invoked before that return are *ready*. An *optional* operation has not
 * returned, so an order may leave it out. Four rules keep the search small, and lose no order:
 *
 *  1. Only a stubborn set (Valmari 1991) of the ready operations is tried. It has the due one. With a member that does
 *     not fit the map, it has all that could repair one mismatch. With a member that fits, it has all that use a key
 *     which the member writes. So the first member in any legal order can be moved to the front.
 *  2. A state is skipped if it was reached before with a subset of its optional operations.
 *  3. A value is not overwritten while an operation must still read it, unless another can write it again.
 *  4. The only writer of a value that was read is not optional.
 *
 * Members are tried in the order of the log indices that their clients were told. That only saves time: no verdict
 * rests on an index. */
#include "check/transactions/search.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/hash.h"
#include "base/interrupt.h"
#include "base/order.h"

#define NONE UINT32_MAX
/* Work is counted in effects that are compared or applied, so a verdict is the same on every machine. */
#define WORK_SHARED 200000000
#define WORK_PER_OPERATION 10000

struct waiting {             /* of a candidate */
    uint64_t returned, rank; /* in this search; the least rank is tried first */
    uint32_t previous, next;
    bool taken;
};

struct supply {               /* of one value of one key; rules 3 and 4 */
    int32_t readers, writers; /* that are not taken; optional readers do not count */
    uint64_t first_read;      /* the earliest return of a reader */
};

struct turn { /* one operation of the order so far */
    uint32_t number, tries;
    uint32_t optionals; /* before it */
    size_t change_count;
};

struct visited { /* rule 2. Its optional operations are those of the chain from `optionals` */
    uint64_t fingerprint;
    uint32_t optionals;
    uint32_t number, earlier; /* as a link of such a chain */
};

struct search {
    const struct candidates *of;
    struct map map;
    struct waiting *waiting;
    uint32_t head;
    uint64_t taken; /* a fingerprint of the taken operations that are not optional */
    uint32_t optionals;
    struct turn *path;
    size_t depth;

    uint32_t *others, *members; /* the ready operations outside and inside the stubborn set */
    size_t other_count, member_count;

    struct catalog values;
    struct supply *supplies; /* by the number in `values` */
    uint32_t *value_of;      /* by effect; NONE: it is not counted */

    ARRAY(struct visited) visits;
    struct lookup visit_places;
    int64_t work_left;
};

#define EFFECTS_EACH(e, s, number)                                                     \
    for (const struct effect *e = (s)->of->effects.at + (s)->of->at[number].first,     \
                             *e##_end = (s)->of->effects.at + (s)->of->at[number].end; \
         e < e##_end; e++)

static bool is_optional(const struct search *s, uint32_t number) {
    return s->waiting[number].returned == NOT_RETURNED;
}

/* ---- who reads and writes each value ---- */

/* Appends and the deletions of ranges leave contents that their effects do not name. So keys with appends are not
 * counted, and absence only for locks, which are never deleted. */
static void supplies_make(struct search *s) {
    const struct candidates *c = s->of;
    bool *appended = mem_zero(c->names.ends.count + 1, sizeof *appended);
    for (size_t i = 0; i < c->effects.count; i++) appended[c->effects.at[i].key] |= c->effects.at[i].kind == APPENDS;
    s->value_of = mem_alloc(c->effects.count * sizeof *s->value_of);
    for (size_t i = 0; i < c->effects.count; i++) {
        const struct effect *e = &c->effects.at[i];
        bool named = e->kind == EXPECTS || e->kind == WRITES || e->kind == SWAPS;
        bool counted = named && !appended[e->key] && (e->content.there || !candidates_key(c, e->key).data);
        uint64_t name[] = {e->key, e->content.hash, e->content.length + e->content.there};
        s->value_of[i] = counted ? catalog_number(&s->values, bytes_of(name, sizeof name)) : NONE;
    }
    s->supplies = mem_zero(s->values.ends.count + 1, sizeof *s->supplies);
    free(appended);
}

static struct supply *supply_of(const struct search *s, const struct effect *e) {
    uint32_t value = s->value_of[e - s->of->effects.at];
    return value == NONE ? NULL : &s->supplies[value];
}

static void supplies_count(struct search *s, uint32_t number, int32_t change) {
    uint64_t returned = s->waiting[number].returned;
    EFFECTS_EACH(e, s, number) {
        struct supply *v = supply_of(s, e);
        if (v && e->kind != EXPECTS) v->writers += change;
        if (!v || e->kind != EXPECTS || returned == NOT_RETURNED) continue;
        v->readers += change;
        if (returned < v->first_read) v->first_read = returned;
    }
}

/* Rule 3, for the changes from that one on. */
static bool starves_reader(const struct search *s, size_t change) {
    for (; change < s->map.changes.count; change++) {
        const struct map_change *c = &s->map.changes.at[change];
        if (content_same(c->before, s->map.contents[c->key])) continue;
        uint64_t name[] = {c->key, c->before.hash, c->before.length + c->before.there};
        uint32_t value = catalog_find(&s->values, bytes_of(name, sizeof name));
        if (value != NO_TEXT && s->supplies[value].readers && !s->supplies[value].writers) return true;
    }
    return false;
}

/* Rule 4. */
static void require_if_read(struct search *s, uint32_t number) {
    uint64_t returned = NOT_RETURNED;
    EFFECTS_EACH(e, s, number) {
        const struct supply *v = supply_of(s, e);
        if (v && e->kind != EXPECTS && v->writers == 1 && v->first_read < returned) returned = v->first_read;
    }
    if (returned <= s->of->at[number].invoked) return;
    supplies_count(s, number, -1);
    s->waiting[number].returned = returned;
    supplies_count(s, number, 1);
}

/* ---- taking an operation, and taking it back ---- */

/* Applies the operation's effects up to the first that fails, and returns that one; NULL: the operation fits. */
static const struct effect *effects_apply(struct search *s, uint32_t number) {
    EFFECTS_EACH(e, s, number) {
        s->work_left -= 4 + (e->end > e->key ? (e->end - e->key) / (e->kind == EXPECTS_DIGEST ? 8 : 256) : 0);
        if (!map_apply(&s->map, e)) return e;
    }
    return NULL;
}

static void taken_set(struct search *s, uint32_t number, bool taken) {
    struct waiting *w = &s->waiting[number];
    *(w->previous == NONE ? &s->head : &s->waiting[w->previous].next) = taken ? w->next : number;
    if (w->next != NONE) s->waiting[w->next].previous = taken ? w->previous : number;
    w->taken = taken;
    if (!is_optional(s, number)) s->taken ^= hash_fold(0, number + 1u);
    supplies_count(s, number, taken ? -1 : 1);
}

/* Rule 2, after that operation was taken. False: the state is not new. */
static bool state_visit(struct search *s, uint32_t number) {
    uint64_t fingerprint = s->taken ^ s->map.fingerprint;
    for (struct probe p = lookup_probe(&s->visit_places, fingerprint); lookup_next(&p); s->work_left -= 4) {
        uint32_t link = s->visits.at[p.place].optionals;
        if (s->visits.at[p.place].fingerprint != fingerprint) continue;
        for (; link != NONE && s->waiting[s->visits.at[link].number].taken; s->work_left--)
            link = s->visits.at[link].earlier;
        if (link == NONE) return false;
    }
    uint32_t earlier = s->optionals;
    if (is_optional(s, number)) s->optionals = (uint32_t)s->visits.count;
    lookup_add(&s->visit_places, fingerprint, s->visits.count);
    array_push(&s->visits, (struct visited){fingerprint, s->optionals, number, earlier});
    return true;
}

/* Returns how many members have been tried in the state before the last operation. */
static uint32_t take_back(struct search *s) {
    const struct turn *last = &s->path[--s->depth];
    map_undo(&s->map, last->change_count);
    taken_set(s, last->number, false);
    s->optionals = last->optionals;
    return last->tries;
}

/* False: the state after that member is not worth a search; nothing has changed then. */
static bool take(struct search *s, uint32_t member) {
    uint32_t number = s->members[member];
    size_t change_count = s->map.changes.count;
    s->path[s->depth++] = (struct turn){number, member + 1, s->optionals, change_count};
    effects_apply(s, number);
    taken_set(s, number, true);
    if (!starves_reader(s, change_count) && state_visit(s, number)) return true;
    take_back(s);
    return false;
}

/* ---- the stubborn set: rule 1 ---- */

static bool ranges_meet(const struct effect *a, const struct effect *b) {
    return a->key < b->end && b->key < a->end && a->key < a->end && b->key < b->end;
}

/* Whether nothing of what `other` writes is left after the member. */
static bool hides(struct search *s, uint32_t member, uint32_t other) {
    EFFECTS_EACH(theirs, s, other) {
        bool hidden = theirs->kind < WRITES;
        bool keeps_binding = (theirs->kind == SWAPS || theirs->kind == APPENDS) && theirs->content.there;
        EFFECTS_EACH(e, s, member) {
            if (hidden) break;
            bool replaces = e->kind == WRITES || (e->kind == SWAPS && keeps_binding);
            hidden = replaces && e->key <= theirs->key && theirs->end <= e->end;
            s->work_left--;
        }
        if (!hidden) return false;
    }
    return true;
}

/* An optional operation that the member hides could as well be left out. */
static bool disturbs(struct search *s, uint32_t member, uint32_t other) {
    const struct candidate *c = &s->of->at[other];
    EFFECTS_EACH(e, s, member) {
        s->work_left--;
        if (e->kind < WRITES || e->end <= c->low || c->high <= e->key) continue;
        EFFECTS_EACH(theirs, s, other) {
            if (ranges_meet(e, theirs)) return !is_optional(s, other) || !hides(s, member, other);
            s->work_left--;
        }
    }
    return false;
}

enum repair { BY_ANY_WRITE, BY_VALUE, BY_CREATION, BY_DELETION };

/* What must happen before a failed effect can hold. May narrow its range. */
static enum repair repair_of(const struct map *m, struct effect *failed) {
    if (failed->kind == EXPECTS) return failed->content.there ? BY_VALUE : BY_DELETION;
    if (failed->kind != EXPECTS_COUNT) return BY_ANY_WRITE;
    if (failed->content.length)
        return map_count(m, failed->key, failed->end) < failed->content.length ? BY_CREATION : BY_DELETION;
    failed->key = map_next(m, failed->key, failed->end);
    failed->end = failed->key + 1;
    return BY_DELETION;
}

static bool repairs(struct search *s, uint32_t other, const struct effect *failed, enum repair how) {
    if (!s->of->at[other].writes) return false;
    EFFECTS_EACH(e, s, other) {
        s->work_left--;
        if (e->kind < WRITES || !ranges_meet(e, failed)) continue;
        if (how == BY_ANY_WRITE) return true;
        if (how == BY_VALUE && (e->kind == APPENDS || content_same(e->content, failed->content))) return true;
        if (how == BY_CREATION && e->content.there && !s->map.contents[e->key].there) return true;
        if (how == BY_DELETION && !e->content.there && map_next(&s->map, e->key, e->end) < e->end) return true;
    }
    return false;
}

static void member_add(struct search *s, size_t other) {
    s->members[s->member_count++] = s->others[other];
    s->others[other] = s->others[--s->other_count];
}

/* An operation that repairs a member is as urgent as the member. */
static void add_repairs(struct search *s, uint32_t member, struct effect failed) {
    enum repair how = repair_of(&s->map, &failed);
    uint64_t rank = s->waiting[member].rank;
    EFFECTS_EACH(e, s, member) {
        if (!s->of->at[member].writes) break;
        if (e->kind == APPENDS && e->key == failed.key) how = BY_ANY_WRITE;
    }
    for (size_t i = 0; i < s->member_count; i++) {
        struct waiting *w = &s->waiting[s->members[i]];
        if (w->rank > rank && repairs(s, s->members[i], &failed, how)) w->rank = rank;
    }
    for (size_t i = s->other_count; i-- > 0;) {
        if (!repairs(s, s->others[i], &failed, how)) continue;
        if (s->waiting[s->others[i]].rank > rank) s->waiting[s->others[i]].rank = rank;
        member_add(s, i);
    }
}

/* A read comes after the write that has its index. */
static uint64_t rank_of(const struct candidate *c) {
    if (!c->op || c->returned == NOT_RETURNED) return UINT64_MAX;
    return c->op->log_index && !c->op->group ? 2 * c->op->log_index + !c->writes : (UINT64_C(1) << 62) + c->returned;
}

/* Of optional operations, the ends of locks are the most likely, and then the latest. */
static int member_order(const void *a, const void *b, void *context) {
    const struct search *s = context;
    uint32_t i = *(const uint32_t *)a, k = *(const uint32_t *)b;
    const struct waiting *x = &s->waiting[i], *y = &s->waiting[k];
    if (x->rank != y->rank) return order_u64(&x->rank, &y->rank);
    if (!s->of->at[i].op != !s->of->at[k].op && x->returned == y->returned) return s->of->at[i].op ? 1 : -1;
    if (x->returned != y->returned) return order_u64(&x->returned, &y->returned);
    return s->of->at[i].op ? order_u32(b, a) : order_u32(a, b);
}

/* Makes the due operation the only member. False: only optional operations are left. */
static bool ready_find(struct search *s) {
    uint64_t end = NOT_RETURNED;
    size_t due = 0;
    s->other_count = s->member_count = 0;
    for (uint32_t i = s->head; i != NONE && s->of->at[i].invoked < end; i = s->waiting[i].next) {
        if (s->waiting[i].returned < end) {
            end = s->waiting[i].returned;
            due = s->other_count;
        }
        s->waiting[i].rank = rank_of(&s->of->at[i]);
        s->others[s->other_count++] = i;
    }
    s->work_left -= (int64_t)s->other_count;
    if (end != NOT_RETURNED) member_add(s, due);
    return end != NOT_RETURNED;
}

/* Completes the set, and puts the members that fit first, in the order to try them. Returns their number. */
static uint32_t members_find(struct search *s) {
    uint32_t fitting = 0;
    size_t change_count = s->map.changes.count;
    for (size_t at = 0; at < s->member_count; at++) {
        uint32_t member = s->members[at];
        const struct effect *failed = effects_apply(s, member);
        map_undo(&s->map, change_count);
        if (failed) {
            add_repairs(s, member, *failed);
            continue;
        }
        if (!s->of->at[member].writes) { /* a read that fits loses nothing by coming first */
            s->members[0] = member;
            return 1;
        }
        s->members[at] = s->members[fitting];
        s->members[fitting++] = member;
        for (size_t i = s->other_count; i-- > 0;)
            if (disturbs(s, member, s->others[i])) member_add(s, i);
    }
    sort_stable_with(s->members, fitting, sizeof *s->members, member_order, s);
    return fitting;
}

/* ---- the search ---- */

struct group {
    uint32_t first, end; /* its candidates */
};

static void search_begin(struct search *s, struct group g, uint64_t until) {
    uint32_t last = NONE;
    while (s->depth) take_back(s);
    lookup_free(&s->visit_places);
    s->visit_places = (struct lookup){0};
    s->visits.count = 0;
    s->head = s->optionals = NONE;
    s->work_left = (s->work_left > 0 ? s->work_left : 0) + (int64_t)(g.end - g.first) * WORK_PER_OPERATION;
    for (uint32_t i = g.first; i < g.end; i++) {
        EFFECTS_EACH(e, s, i) {
            if (supply_of(s, e)) *supply_of(s, e) = (struct supply){.first_read = NOT_RETURNED};
        }
    }
    for (uint32_t i = g.first; i < g.end && s->of->at[i].invoked < until; i++) {
        const struct candidate *c = &s->of->at[i];
        s->waiting[i] = (struct waiting){c->returned <= until ? c->returned : NOT_RETURNED, 0, last, NONE, false};
        if (!c->writes && is_optional(s, i)) continue;
        *(last == NONE ? &s->head : &s->waiting[last].next) = i;
        last = i;
        supplies_count(s, i, 1);
    }
    for (; last != NONE; last = s->waiting[last].previous)
        if (is_optional(s, last)) require_if_read(s, last);
}

/* Searches as if the history ended at that position. An order that it finds stays in the path and the map. */
static enum verdict search_until(struct search *s, struct group g, uint64_t until) {
    search_begin(s, g, until);
    for (uint32_t tries = 0; ready_find(s);) {
        if (s->work_left < 0 || s->visits.count > g.end - g.first + SEARCH_STATES_MAX || interrupt_seen())
            return VERDICT_UNKNOWN;
        uint32_t count = members_find(s);
        while (tries < count && !take(s, tries)) tries++;
        if (tries >= count && !s->depth) return VERDICT_VIOLATED;
        tries = tries < count ? 0 : take_back(s);
    }
    return VERDICT_OK;
}

/* ---- the first operation that no order explains ---- */

static int by_return(const void *a, const void *b, void *all) {
    const struct candidate *c = all;
    return order_u64(&c[*(const uint32_t *)a].returned, &c[*(const uint32_t *)b].returned);
}

/* The group has no order. The end of a lock always fits, so an answer is at fault. */
static uint32_t unfit_find(struct search *s, struct group g) {
    uint32_t *answered = mem_alloc((g.end - g.first) * sizeof *answered), count = 0, low = 0;
    for (uint32_t i = g.first; i < g.end; i++)
        if (s->of->at[i].op && s->of->at[i].returned != NOT_RETURNED) answered[count++] = i;
    sort_stable_with(answered, count, sizeof *answered, by_return, s->of->at);
    s->work_left = 4 * (int64_t)WORK_SHARED;
    for (uint32_t high = count - 1; low < high;) {
        uint32_t middle = (low + high) / 2;
        if (search_until(s, g, s->of->at[answered[middle]].returned) == VERDICT_VIOLATED)
            high = middle;
        else
            low = middle + 1;
    }
    uint32_t unfit = answered[low];
    free(answered);
    return unfit;
}

static const struct candidate *last_writer(const struct search *s, uint32_t key, size_t change) {
    size_t depth = s->depth;
    while (change && s->map.changes.at[change - 1].key != key) change--;
    if (!change) return NULL;
    while (s->path[depth - 1].change_count >= change) depth--;
    return &s->of->at[s->path[depth - 1].number];
}

/* How many other operations could make a mismatch go away by taking another place. */
static size_t contention_of(struct search *s, struct group g, uint32_t unfit, struct effect failed) {
    const struct candidate *all = s->of->at;
    enum repair how = repair_of(&s->map, &failed);
    size_t count = 0;
    for (uint32_t i = g.first; i < g.end && all[i].invoked < all[unfit].returned; i++)
        count += i != unfit && s->waiting[i].returned > all[unfit].invoked &&
                 repairs(s, i, &failed, s->waiting[i].taken ? BY_ANY_WRITE : how);
    return count;
}

/* Prefers a mismatch that no concurrent write could explain. */
static struct mismatch mismatch_find(struct search *s, struct group g, uint32_t unfit) {
    struct mismatch why = {0};
    if (search_until(s, g, s->of->at[unfit].returned - 1) != VERDICT_OK || s->waiting[unfit].taken) return why;
    size_t change_count = s->map.changes.count, least = SIZE_MAX;
    EFFECTS_EACH(e, s, unfit) {
        if (map_apply(&s->map, e)) continue;
        size_t contention = contention_of(s, g, unfit, *e);
        if (contention >= least) continue;
        least = contention;
        why = (struct mismatch){e, e->end == e->key + 1 ? e->key : e->end, map_count(&s->map, e->key, e->end), NULL};
        if (e->kind == EXPECTS_COUNT && !e->content.length) why.key = map_next(&s->map, e->key, e->end);
        if (why.key < e->end) why.writer = last_writer(s, why.key, change_count);
        if (!least) break;
    }
    map_undo(&s->map, change_count);
    return why;
}

struct searched candidates_search(const struct candidates *c, const struct history *h, struct mismatch *why) {
    struct searched found = {.verdict = VERDICT_OK, .keys = c->keys};
    if (c->strange) return (struct searched){.verdict = VERDICT_UNKNOWN};
    struct search s = {.of = c,
                       .map = map_new(c->names.ends.count, c->key_hashes),
                       .waiting = mem_zero(c->count + 1, sizeof *s.waiting),
                       .path = mem_alloc(c->count * sizeof *s.path),
                       .others = mem_alloc(c->count * sizeof *s.others),
                       .members = mem_alloc(c->count * sizeof *s.members),
                       .work_left = WORK_SHARED};
    supplies_make(&s);
    for (struct group g = {0}; g.end < c->count && found.verdict != VERDICT_VIOLATED; g.first = g.end) {
        while (g.end < c->count && c->at[g.end].group == c->at[g.first].group) g.end++;
        enum verdict verdict = search_until(&s, g, NOT_RETURNED);
        if (verdict != VERDICT_OK) found.verdict = verdict;
        if (verdict != VERDICT_VIOLATED) continue;
        uint32_t unfit = unfit_find(&s, g);
        found.unfit = (size_t)(c->at[unfit].op - h->operations);
        if (why) *why = mismatch_find(&s, g, unfit);
    }
    if (found.verdict == VERDICT_OK && c->untimed) found.verdict = VERDICT_UNKNOWN;
    for (size_t i = 0; i < c->count; i++) found.operations += c->at[i].op && c->at[i].returned != NOT_RETURNED;
    void *arrays[] = {s.waiting, s.path, s.others, s.members, s.supplies, s.value_of, s.visits.at};
    for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++) free(arrays[i]);
    map_free(&s.map);
    catalog_free(&s.values);
    lookup_free(&s.visit_places);
    return found;
}

struct searched transactions_search(const struct history *h) {
    struct candidates c;
    candidates_read(&c, h);
    struct searched found = candidates_search(&c, h, NULL);
    candidates_free(&c);
    return found;
}

#undef EFFECTS_EACH
