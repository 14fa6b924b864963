/* See search.h.
 *
 * Keys that no transaction connects are searched separately. A value is its rolling hash, so appends and the digests of
 * long values cost the same as anything else. Operations wait in a list, in order of invocation. An operation may come
 * next if no other waiting operation ended before it began. An operation with an unknown outcome may be left out, and
 * is tried last. */
#include "check/transactions/search.h"

#include <stdlib.h>

#include "base/catalog.h"
#include "base/hash.h"
#include "base/interrupt.h"
#include "record/history/edn.h"

#define NONE UINT32_MAX

struct content {
    uint64_t hash, length; /* as in struct rolling */
    bool there;
};

enum effect_kind {
    EXPECTS,         /* the key has this content */
    EXPECTS_SOME,    /* the key exists */
    EXPECTS_NO_TEXT, /* it is absent or empty: a cas that failed does not say which */
    EXPECTS_LENGTH,
    WRITES,
    APPENDS,
};

struct effect {
    uint32_t key;
    uint8_t kind;
    struct content content, before; /* before: what the key had, while the operation is taken */
};

struct candidate {
    const struct history_operation *op;
    uint32_t first, end;     /* its effects */
    uint32_t previous, next; /* in the list of waiting operations */
    bool writes;
};

struct place {
    struct content content;
    uint32_t joined;     /* union-find: the parent among connected keys */
    uint32_t head, tail; /* of a root: the operations on its connected keys */
};

struct search {
    struct candidate *all;
    size_t count, capacity;
    struct effect *effects;
    size_t effect_count, effect_capacity;
    struct place *places; /* by key */
    size_t place_capacity;
    struct catalog keys, tried; /* tried: fingerprints of states */
    uint64_t fingerprint;       /* of the taken operations and the contents of all keys */
    struct buffer scratch;
};

/* ---- operations as effects on keys ---- */

static struct content content_of(struct bytes value) {
    struct rolling roll;
    if (!value.data) return (struct content){0};
    if (!history_digest_read(value, &roll)) roll = rolling_of(value);
    return (struct content){roll.hash, roll.length, true};
}

static uint32_t place_find(struct search *s, struct bytes key) {
    size_t known = s->keys.count;
    uint32_t number = catalog_number(&s->keys, key);
    s->places = mem_grow(s->places, &s->place_capacity, s->keys.count, sizeof *s->places);
    if (number == known) s->places[number] = (struct place){{0}, number, NONE, NONE};
    return number;
}

static void effect_add(struct search *s, uint32_t key, enum effect_kind kind, struct content content) {
    s->effects = mem_grow(s->effects, &s->effect_capacity, s->effect_count + 1, sizeof *s->effects);
    s->effects[s->effect_count++] = (struct effect){.key = key, .kind = (uint8_t)kind, .content = content};
}

static void add_single(struct search *s, const struct history_operation *op) {
    uint32_t key = place_find(s, op->key);
    bool answered = op->outcome == HISTORY_OK, refused = answered && op->status != QRT_OK;
    struct content none = {0}, length = {0};
    int64_t told;
    switch (op->function) {
    case HISTORY_GET: effect_add(s, key, EXPECTS, content_of(op->result)); break;
    case HISTORY_PUT: effect_add(s, key, WRITES, content_of(op->value)); break;
    case HISTORY_DELETE:
        if (answered) effect_add(s, key, refused ? EXPECTS : EXPECTS_SOME, none);
        if (!refused) effect_add(s, key, WRITES, none);
        break;
    case HISTORY_APPEND:
        effect_add(s, key, APPENDS, content_of(op->value));
        if (!answered || !op->result.size || !edn_number(&(struct edn_form){EDN_ATOM, op->result}, 0, &told)) break;
        length.length = (uint64_t)told;
        effect_add(s, key, EXPECTS_LENGTH, length);
        break;
    case HISTORY_CAS:
        effect_add(s, key, refused && !op->result.data ? EXPECTS_NO_TEXT : EXPECTS,
                   content_of(refused ? op->result : op->expected));
        if (!refused) effect_add(s, key, WRITES, content_of(op->value));
        break;
    default: break;
    }
}

static struct bytes decoded(struct search *s, const struct edn_reader *r, const struct edn_form *form) {
    struct bytes text = {0};
    buffer_clear(&s->scratch);
    return edn_decode(r, form, &s->scratch, &text, &(struct error){0}) ? (struct bytes){0} : text;
}

/* In a transaction without an answer, a read of nil is only a placeholder. */
static void add_transaction(struct search *s, const struct history_operation *op) {
    bool answered = op->outcome == HISTORY_OK;
    struct edn_reader r = history_actions(history_told(op));
    struct edn_form action[3];
    while (history_action_next(&r, action)) {
        uint32_t key = place_find(s, decoded(s, &r, &action[1]));
        struct content content = content_of(decoded(s, &r, &action[2]));
        bool reads = edn_is(&action[0], ":r");
        if (!reads || answered || content.there) effect_add(s, key, reads ? EXPECTS : WRITES, content);
    }
}

static uint32_t place_root(struct search *s, uint32_t key) {
    while (s->places[key].joined != key) key = s->places[key].joined = s->places[s->places[key].joined].joined;
    return key;
}

static void candidate_add(struct search *s, const struct history_operation *op) {
    struct candidate c = {.op = op, .first = (uint32_t)s->effect_count, .next = NONE};
    if (op->outcome == HISTORY_FAILED || op->flags & HISTORY_STALE || history_refused(op)) return;
    (op->function == HISTORY_TRANSACTION ? add_transaction : add_single)(s, op);
    c.end = (uint32_t)s->effect_count;
    for (uint32_t i = c.first; i < c.end; i++) c.writes = c.writes || s->effects[i].kind >= WRITES;
    if (c.first == c.end || (!c.writes && op->outcome != HISTORY_OK)) return;
    for (uint32_t i = c.first + 1; i < c.end; i++) {
        uint32_t root = place_root(s, s->effects[c.first].key);
        s->places[place_root(s, s->effects[i].key)].joined = root;
    }
    s->all = mem_grow(s->all, &s->capacity, s->count + 1, sizeof *s->all);
    s->all[s->count++] = c;
}

static void candidates_link(struct search *s) {
    for (uint32_t i = 0; i < s->count; i++) {
        struct place *p = &s->places[place_root(s, s->effects[s->all[i].first].key)];
        s->all[i].previous = p->tail;
        *(p->tail == NONE ? &p->head : &s->all[p->tail].next) = i;
        p->tail = i;
    }
}

/* ---- taking an operation, and taking it back ---- */

static void content_set(struct search *s, uint32_t key, struct content to) {
    struct content *now = &s->places[key].content;
    if (now->there) s->fingerprint ^= hash_fold(hash_fold(key + 1u, now->hash), now->length);
    *now = to;
    if (now->there) s->fingerprint ^= hash_fold(hash_fold(key + 1u, now->hash), now->length);
}

static bool effect_apply(struct search *s, struct effect *e) {
    struct content now = e->before = s->places[e->key].content, c = e->content;
    struct rolling joined;
    switch ((enum effect_kind)e->kind) {
    case EXPECTS: return now.there == c.there && now.hash == c.hash && now.length == c.length;
    case EXPECTS_SOME: return now.there;
    case EXPECTS_NO_TEXT:
    case EXPECTS_LENGTH: return now.length == c.length;
    case WRITES: break;
    case APPENDS:
        if (!now.there) break;
        joined = rolling_join(rolling_known(now.hash, now.length), rolling_known(c.hash, c.length));
        c = (struct content){joined.hash, joined.length, true};
        break;
    }
    content_set(s, e->key, c);
    return true;
}

/* Undoes the operation's effects before `end`. */
static void take_back(struct search *s, uint32_t number, uint32_t end) {
    s->fingerprint ^= hash_fold(0, number + 1u);
    while (end-- > s->all[number].first)
        if (s->effects[end].kind >= WRITES) content_set(s, s->effects[end].key, s->effects[end].before);
}

/* False: it does not fit now, or leads to a state that was tried; nothing has changed then. */
static bool take(struct search *s, uint32_t number) {
    uint32_t i = s->all[number].first;
    s->fingerprint ^= hash_fold(0, number + 1u);
    while (i < s->all[number].end && effect_apply(s, &s->effects[i])) i++;
    bool fresh = i == s->all[number].end && catalog_add(&s->tried, &s->fingerprint, sizeof s->fingerprint);
    if (!fresh) take_back(s, number, i);
    return fresh;
}

/* Removes an operation from the waiting list, or puts it back. */
static void list_change(struct search *s, struct place *p, uint32_t number, bool waits) {
    const struct candidate *c = &s->all[number];
    *(c->previous == NONE ? &p->head : &s->all[c->previous].next) = waits ? number : c->next;
    if (c->next != NONE) s->all[c->next].previous = waits ? number : c->previous;
}

/* ---- the search ---- */

/* Reads first, then writes, then operations whose outcome is unknown. */
static uint64_t rank_of(const struct search *s, uint32_t number) {
    const struct candidate *c = &s->all[number];
    return (uint64_t)(c->op->outcome != HISTORY_OK ? 3 : 1 + c->writes) << 32 | number;
}

/* Among the operations that may come next, returns the first after that rank, or NONE. *due: the answered operation
 * that ends first; NONE if all of them are taken. */
static uint32_t choose(const struct search *s, const struct place *p, uint64_t after, uint32_t *due) {
    uint64_t end = UINT64_MAX, best = UINT64_MAX;
    *due = NONE;
    for (uint32_t i = p->head; i != NONE && s->all[i].op->invoke_order < end; i = s->all[i].next) {
        uint64_t rank = rank_of(s, i);
        if (rank > after && rank < best) best = rank;
        if (s->all[i].op->outcome != HISTORY_OK || s->all[i].op->return_order > end) continue;
        end = s->all[i].op->return_order;
        *due = i;
    }
    return (uint32_t)best;
}

static enum verdict search_connected(struct search *s, struct place *p, uint32_t *path, uint32_t *unfit) {
    size_t depth = 0;
    uint64_t after = 0;
    for (*unfit = NONE;;) {
        uint32_t due, next = choose(s, p, after, &due);
        if (due == NONE) return VERDICT_OK;
        if (s->tried.count > s->count + SEARCH_STATES_MAX || interrupt_seen()) return VERDICT_UNKNOWN;
        if (*unfit == NONE || s->all[due].op->return_order > s->all[*unfit].op->return_order) *unfit = due;
        if (next != NONE && take(s, next)) {
            list_change(s, p, next, false);
            path[depth++] = next;
            after = 0;
        } else if (next != NONE) {
            after = rank_of(s, next);
        } else if (depth) {
            next = path[--depth];
            take_back(s, next, s->all[next].end);
            list_change(s, p, next, true);
            after = s->all[next].writes ? rank_of(s, next)
                                        : UINT64_MAX; /* a read that fits loses nothing by coming first */
        } else {
            return VERDICT_VIOLATED;
        }
    }
}

struct searched transactions_search(const struct history *h) {
    struct search s = {0};
    struct searched found = {.verdict = VERDICT_OK};
    for (size_t i = 0; i < h->count; i++) candidate_add(&s, &h->operations[i]);
    candidates_link(&s);
    uint32_t *path = mem_alloc(s.count * sizeof *path), number;
    for (size_t i = 0; i < s.keys.count && found.verdict == VERDICT_OK; i++) {
        found.verdict = search_connected(&s, &s.places[i], path, &number);
        if (found.verdict == VERDICT_VIOLATED) found.unfit = (size_t)(s.all[number].op - h->operations);
    }
    for (size_t i = 0; i < s.count; i++) found.operations += s.all[i].op->outcome == HISTORY_OK;
    found.keys = s.keys.count;
    free(path);
    free(s.all);
    free(s.effects);
    free(s.places);
    catalog_free(&s.keys);
    catalog_free(&s.tried);
    buffer_free(&s.scratch);
    return found;
}
