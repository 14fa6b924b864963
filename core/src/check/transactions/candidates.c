/* See candidates.h. While the history is read, effects have the numbers of names; keys_sort then puts these in order. */
#include "check/transactions/candidates.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/order.h"
#include "record/history/scans.h"

#define KEY_NAME "k"                   /* the first byte of a key's name */
#define LOCK_NAME "l"                  /* that of a lock's; alone, it is the bound above all keys */
#define JUST_AFTER (UINT32_C(1) << 31) /* in a bound: the place after that key */

struct bound_key {
    uint32_t lock, key; /* numbers of names */
    uint64_t token;
};

struct translation {
    struct candidates *to;
    const struct history *history;
    ARRAY(struct bound_key) bound;
    struct buffer name, text;
    bool binds; /* the history has a bound put. Otherwise SWAPS equals WRITES, which the search can prune better */
};

static struct content content_of(struct bytes value) {
    if (!value.data) return (struct content){0};
    struct rolling roll = history_rolling(value);
    return (struct content){roll.hash, roll.length, .there = true};
}

static uint32_t name_number(struct translation *t, const char *kind, struct bytes text) {
    buffer_clear(&t->name);
    buffer_append(&t->name, kind, 1);
    buffer_append(&t->name, text.data, text.size);
    return catalog_number(&t->to->names, bytes_of(t->name.data, t->name.size));
}

static void range_add(struct translation *t, uint32_t key, uint32_t end, enum effect_kind kind,
                      struct content content) {
    struct candidates *c = t->to;
    array_push(&c->effects, (struct effect){key, end, (uint8_t)kind, content});
}

static void effect_add(struct translation *t, uint32_t key, enum effect_kind kind, struct content content) {
    range_add(t, key, key | JUST_AFTER, kind, content);
}

static bool whole_number(struct bytes text, uint64_t *number) {
    int64_t told = 0;
    bool sound = text.size && edn_number(&(struct edn_form){EDN_ATOM, text}, 0, &told);
    *number = (uint64_t)told;
    return sound;
}

/* ---- operations; false: the model does not know it ---- */

static bool add_single(struct translation *t, const struct history_operation *op) {
    uint32_t key = name_number(t, KEY_NAME, op->key);
    bool answered = op->outcome == HISTORY_OK, refused = answered && op->status != QRT_OK;
    struct content none = {0}, told = {0};
    switch (op->function) {
    case HISTORY_GET: effect_add(t, key, EXPECTS, content_of(op->result)); break;
    case HISTORY_PUT: effect_add(t, key, t->binds ? SWAPS : WRITES, content_of(op->value)); break;
    case HISTORY_DELETE:
        if (answered) effect_add(t, key, EXPECTS_COUNT, (struct content){.length = !refused});
        if (!refused) effect_add(t, key, WRITES, none);
        break;
    case HISTORY_APPEND:
        effect_add(t, key, APPENDS, content_of(op->value.data ? op->value : bytes_text("")));
        if (answered && whole_number(op->result, &told.length)) effect_add(t, key, EXPECTS_LENGTH, told);
        break;
    case HISTORY_CAS: /* its failure does not tell an absent key from an empty value */
        if (refused) effect_add(t, key, op->result.size ? EXPECTS : EXPECTS_LENGTH, content_of(op->result));
        effect_add(t, key, refused ? EXPECTS_OTHER : EXPECTS, content_of(op->expected));
        if (!refused) effect_add(t, key, SWAPS, content_of(op->value));
        break;
    default: return false;
    }
    return !(op->flags & ~HISTORY_STALE);
}

static struct bytes decoded(struct translation *t, const struct edn_reader *r, const struct edn_form *form) {
    struct bytes text = {0};
    buffer_clear(&t->text);
    return edn_decode(r, form, &t->text, &text, &(struct error){0}) ? (struct bytes){0} : text;
}

/* A list is stored with a space after each element. */
static struct content list_extend(struct content list, struct bytes element) {
    struct rolling roll = rolling_join(history_rolling(element), rolling_of(bytes_text(" ")));
    if (list.there) roll = rolling_join(rolling_known(list.hash, list.length), roll);
    return (struct content){roll.hash, roll.length, .there = true};
}

static void add_list_read(struct translation *t, uint32_t key, struct edn_reader elements) {
    struct content list = {0};
    for (struct edn_form one; edn_next(&elements, &one, NULL) == QRT_OK && one.kind != EDN_END;)
        list = list_extend(list, decoded(t, &elements, &one));
    effect_add(t, key, list.there ? EXPECTS : EXPECTS_LENGTH, list);
}

/* In a transaction without an answer, a read of nil is only a placeholder. */
static void add_transaction(struct translation *t, const struct history_operation *op) {
    struct edn_reader r = history_actions(history_told(op));
    for (struct edn_form action[3]; history_action_next(&r, action);) {
        uint32_t key = name_number(t, KEY_NAME, decoded(t, &r, &action[1]));
        bool reads = edn_is(&action[0], ":r");
        enum effect_kind write = t->binds && is_there(&action[2]) ? SWAPS : WRITES;
        if (action[2].kind == EDN_SEQUENCE)
            add_list_read(t, key, edn_inside(&r, &action[2]));
        else if (edn_is(&action[0], ":append"))
            effect_add(t, key, APPENDS, list_extend((struct content){0}, decoded(t, &r, &action[2])));
        else if (!reads || op->outcome == HISTORY_OK || is_there(&action[2]))
            effect_add(t, key, reads ? EXPECTS : write, content_of(decoded(t, &r, &action[2])));
    }
}

static bool is_below(const struct translation *t, uint32_t key, uint32_t bound) {
    int order = bytes_compare(catalog_at(&t->to->names, key), catalog_at(&t->to->names, bound & ~JUST_AFTER));
    return order < 0 || (!order && bound & JUST_AFTER);
}

/* A scan expects its pairs, and no key between them. */
static bool add_scan(struct translation *t, const struct history_operation *op) {
    struct scan_reader s;
    struct content none = {0};
    bool possible = true;
    if (op->outcome != HISTORY_OK) return true;
    scan_reader_open(&s, op);
    uint32_t start = name_number(t, KEY_NAME, op->key), from = start;
    uint32_t end = name_number(t, s.end.data ? KEY_NAME : LOCK_NAME, s.end);
    while (scan_reader_next(&s)) {
        uint32_t key = name_number(t, KEY_NAME, s.key);
        possible = possible && !is_below(t, key, from);
        range_add(t, from, key, EXPECTS_COUNT, none);
        effect_add(t, key, EXPECTS, content_of(s.value));
        from = key | JUST_AFTER;
    }
    if (s.digest) {
        from = name_number(t, KEY_NAME, s.key) | JUST_AFTER;
        range_add(t, start, from, EXPECTS_COUNT, (struct content){.length = (uint64_t)s.count});
        range_add(t, start, from, EXPECTS_DIGEST, (struct content){.hash = (uint64_t)s.hash});
    }
    if (s.count < s.limit && !s.cut) range_add(t, from, end, EXPECTS_COUNT, none);
    if (!possible || s.count > s.limit || (s.count && !is_below(t, from & ~JUST_AFTER, end)))
        effect_add(t, start, IMPOSSIBLE, none);
    scan_reader_free(&s);
    return !s.malformed;
}

static bool add_prefix_deletion(struct translation *t, const struct history_operation *op) {
    struct content told = {0};
    uint32_t from = name_number(t, KEY_NAME, op->key);
    while (++t->name.data[t->name.size - 1] == 0) t->name.size--;
    uint32_t end = catalog_number(&t->to->names, bytes_of(t->name.data, t->name.size));
    bool counted = whole_number(op->result, &told.length);
    if (counted) range_add(t, from, end, EXPECTS_COUNT, told);
    range_add(t, from, end, WRITES, (struct content){0});
    return counted == (op->outcome == HISTORY_OK);
}

/* A put without a token gets a lock of its own, which allows all that the true lock does. */
static bool add_bound_put(struct translation *t, const struct history_operation *op) {
    uint64_t name[2] = {0};
    if (!whole_number(op->expected, &name[0])) name[1] = t->bound.count + 1;
    uint32_t key = name_number(t, KEY_NAME, op->key), lock = name_number(t, LOCK_NAME, bytes_of(name, sizeof name));
    struct content value = content_of(op->value);
    value.lock = lock + 1;
    effect_add(t, lock, EXPECTS, (struct content){0});
    effect_add(t, key, WRITES, value);
    array_push(&t->bound, (struct bound_key){lock, key, name[0]});
    if (!t->to->untimed && !known_lock_find(&t->history->known, name[0])) t->to->untimed = op;
    return value.there && !op->flags;
}

static bool add_effects(struct translation *t, const struct history_operation *op) {
    switch (op->function) {
    case HISTORY_TRANSACTION: add_transaction(t, op); return true;
    case HISTORY_SCAN: return add_scan(t, op);
    case HISTORY_DELETE_PREFIX: return add_prefix_deletion(t, op);
    case HISTORY_PUT_BOUND: return add_bound_put(t, op);
    default: return add_single(t, op);
    }
}

/* The ends of locks need two places before each position of the history. */
static uint64_t fine_position(uint64_t position, unsigned place) {
    return position == UINT64_MAX ? NOT_RETURNED : 3 * position + place;
}

/* It has the effects from one.first on. */
static void candidate_keep(struct candidates *c, struct candidate one) {
    one.end = (uint32_t)c->effects.count;
    for (uint32_t i = one.first; i < one.end; i++) one.writes = one.writes || c->effects.at[i].kind >= WRITES;
    if (one.first == one.end || (!one.writes && one.returned == NOT_RETURNED)) return;
    array_push(c, one);
}

static void add_operation(struct translation *t, const struct history_operation *op) {
    struct candidate one = {op, .invoked = fine_position(op->invoke_order, 2),
                            .returned = fine_position(op->return_order, 2), .first = (uint32_t)t->to->effects.count};
    if (op->outcome == HISTORY_FAILED || op->flags & HISTORY_STALE || history_refused(op)) return;
    bool known = add_effects(t, op) && !(op->flags & (HISTORY_KEY | HISTORY_AFTER | HISTORY_UNINVOKED));
    if (!known && !t->to->strange) t->to->strange = op;
    candidate_keep(t->to, one);
}

/* ---- the ends of locks ---- */

struct timed_return {
    uint64_t position; /* first, for order_u64 */
    int64_t time_ns;
};

/* The position after all returns before that time. */
static uint64_t position_at(const struct timed_return *returns, size_t count, int64_t time_ns) {
    size_t low = 0;
    while (low < count) {
        size_t middle = (low + count) / 2;
        if (returns[middle].time_ns < time_ns)
            low = middle + 1;
        else
            count = middle;
    }
    return low ? returns[low - 1].position + 1 : 0;
}

static int bound_order(const void *a, const void *b) {
    const struct bound_key *x = a, *y = b;
    return x->lock != y->lock ? order_u32(&x->lock, &y->lock) : order_u32(&x->key, &y->key);
}

static void add_lock_ends(struct translation *t) {
    const struct history *h = t->history;
    struct timed_return *returns = mem_alloc(h->count * sizeof *returns);
    size_t count = 0;
    for (const struct history_operation *op = h->operations; op < h->operations + h->count; op++)
        if (op->outcome == HISTORY_OK || op->outcome == HISTORY_FAILED)
            returns[count++] = (struct timed_return){op->return_order, op->return_ns};
    sort_stable(returns, count, sizeof *returns, order_u64);
    sort_stable(t->bound.at, t->bound.count, sizeof *t->bound.at, bound_order);
    for (const struct bound_key *b = t->bound.at, *end = b + t->bound.count; b < end;) {
        const struct known_lock *known = known_lock_find(&h->known, b->token);
        uint64_t from = known ? position_at(returns, count, known->until_ns) : 0,
                 to = known ? known->ended : UINT64_MAX;
        if (known && known->released < from) from = known->released;
        struct candidate one = {NULL, b->token, fine_position(from < to ? from : to, 0), fine_position(to, 1),
                                .first = (uint32_t)t->to->effects.count};
        effect_add(t, b->lock, WRITES, (struct content){.there = true});
        for (const struct bound_key *first = b; b < end && b->lock == first->lock; b++)
            if (b == first || b->key != b[-1].key)
                effect_add(t, b->key, EXPIRES, (struct content){.lock = b->lock + 1});
        candidate_keep(t->to, one);
    }
    free(returns);
}

/* ---- the order of keys, and groups ---- */

static int name_order(const void *a, const void *b, void *names) {
    return bytes_compare(catalog_at(names, *(const uint32_t *)a), catalog_at(names, *(const uint32_t *)b));
}

static void keys_sort(struct candidates *c) {
    size_t count = c->names.ends.count;
    uint32_t *places = mem_alloc(count * sizeof *places);
    bool *named = mem_zero(count + 1, sizeof *named);
    c->sorted = mem_alloc(count * sizeof *c->sorted);
    c->key_hashes = mem_alloc(count * sizeof *c->key_hashes);
    for (uint32_t i = 0; i < count; i++) c->sorted[i] = i;
    sort_stable_with(c->sorted, count, sizeof *c->sorted, name_order, &c->names);
    for (uint32_t i = 0; i < count; i++) {
        places[c->sorted[i]] = i;
        c->key_hashes[i] = scan_key_hash(candidates_key(c, i));
    }
    for (size_t i = 0; i < c->effects.count; i++) {
        struct effect *e = &c->effects.at[i];
        if ((e->key ^ e->end) == JUST_AFTER) named[places[e->key & ~JUST_AFTER]] = true;
        e->key = places[e->key & ~JUST_AFTER] + (e->key >= JUST_AFTER);
        e->end = places[e->end & ~JUST_AFTER] + (e->end >= JUST_AFTER);
    }
    for (uint32_t i = 0; i < count; i++) c->keys += named[i] && candidates_key(c, i).data;
    free(named);
    free(places);
}

static uint32_t group_root(uint32_t *parents, uint32_t key) {
    while (parents[key] != key) key = parents[key] = parents[parents[key]];
    return key;
}

static void group_join(uint32_t *parents, uint32_t a, uint32_t b) {
    uint32_t root = group_root(parents, a);
    parents[group_root(parents, b)] = root;
}

static int candidate_order(const void *a, const void *b) {
    const struct candidate *x = a, *y = b;
    return x->group != y->group ? order_u32(&x->group, &y->group) : order_u64(&x->invoked, &y->invoked);
}

static void groups_make(struct candidates *c) {
    size_t count = c->names.ends.count + 1;
    uint32_t *parents = mem_alloc(count * sizeof *parents), *reach = mem_zero(count, sizeof *reach);
    for (uint32_t key = 0; key < count; key++) parents[key] = key;
    for (size_t i = 0; i < c->count; i++) {
        struct candidate *one = &c->at[i];
        one->low = c->effects.at[one->first].key;
        for (const struct effect *e = c->effects.at + one->first; e < c->effects.at + one->end; e++) {
            if (e->key >= e->end) continue;
            group_join(parents, one->low, e->key);
            if (e->end > reach[e->key]) reach[e->key] = e->end;
            if (e->key < one->low) one->low = e->key;
            if (e->end > one->high) one->high = e->end;
        }
    }
    for (uint32_t key = 0, end = 0; key < count; key++) {
        if (key < end) group_join(parents, key - 1, key);
        if (reach[key] > end) end = reach[key];
    }
    for (size_t i = 0; i < c->count; i++) c->at[i].group = group_root(parents, c->at[i].low);
    sort_stable(c->at, c->count, sizeof *c->at, candidate_order);
    free(parents);
    free(reach);
}

void candidates_read(struct candidates *c, const struct history *h) {
    struct translation t = {.to = c, .history = h};
    *c = (struct candidates){0};
    for (size_t i = 0; i < h->count; i++) t.binds |= h->operations[i].function == HISTORY_PUT_BOUND;
    for (size_t i = 0; i < h->count; i++) add_operation(&t, &h->operations[i]);
    if (t.bound.count) add_lock_ends(&t);
    keys_sort(c);
    groups_make(c);
    array_free(&t.bound);
    buffer_free(&t.name);
    buffer_free(&t.text);
}

void candidates_free(struct candidates *c) {
    array_free(c);
    array_free(&c->effects);
    free(c->sorted);
    free(c->key_hashes);
    catalog_free(&c->names);
}

struct bytes candidates_key(const struct candidates *c, uint32_t key) {
    struct bytes name = catalog_at(&c->names, c->sorted[key]);
    return name.data[0] == *KEY_NAME ? (struct bytes){name.data + 1, name.size - 1} : (struct bytes){0};
}
