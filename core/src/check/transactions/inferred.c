/* Infers more of the order of a register's versions. A transaction that comes after the writer of a version cannot read
 * an older one. So x = 1 came before x = 2 if
 *
 *   T1 wrote x = 1 and y = 1, and T3 read y = 1 and x = 2;
 *   T1 wrote x = 1 and had ended before T3 began, which read x = 2;
 *   T1 wrote x = 1 and had ended before T2 began, which wrote x = 2;
 *   a client wrote or read x = 1, and its next transaction on that key wrote or read x = 2.
 *
 * The first rule holds from snapshot isolation on. The next two also need real time, and the last needs sessions. Then
 * the writer of x = 1 and all its readers come before the writer of x = 2. Each write is compared with those that began
 * next; real time connects it with the others. */
#include <stdlib.h>

#include "base/array.h"
#include "base/catalog.h"
#include "check/transactions/found.h"

enum { NEIGHBOURS_MAX = 32 };

struct pair {
    uint32_t key, item;
};

struct list { /* pairs grouped by key: the items of key i are from first[i] to first[i + 1] */
    ARRAY(struct pair) pairs;
    uint32_t *first, *items;
};

struct inference {
    struct transactions *t;
    struct graph *g;
    struct list writes;  /* per key: each transaction's last version, in order of invocation */
    struct list readers; /* per version, in the same order */
    uint32_t *visited;   /* per transaction: the last transaction that read from it */
};

static void list_add(struct list *l, uint32_t key, uint32_t item) {
    array_push(&l->pairs, (struct pair){key, item});
}

static void list_sort(struct list *l, size_t keys) {
    l->first = mem_zero(keys + 2, sizeof *l->first);
    l->items = mem_alloc(l->pairs.count * sizeof *l->items);
    for (size_t i = 0; i < l->pairs.count; i++) l->first[l->pairs.at[i].key + 2]++;
    for (size_t i = 0; i < keys; i++) l->first[i + 2] += l->first[i + 1];
    for (size_t i = 0; i < l->pairs.count; i++) l->items[l->first[l->pairs.at[i].key + 1]++] = l->pairs.at[i].item;
}

static void list_free(struct list *l) {
    array_free(&l->pairs);
    free(l->first);
    free(l->items);
}

static bool is_external_read(const struct action *a) {
    return !a->writes && a->before == NONE && a->version != NONE;
}

static void lists_make(struct inference *x) {
    const struct transactions *t = x->t;
    for (uint32_t i = 0; i < t->count; i++) {
        for (uint32_t k = t->items[i].first; k < actions_end(t, i); k++) {
            const struct action *a = &t->actions.at[k];
            if (a->writes && !t->versions.at[a->version].passing && is_possible(t, i))
                list_add(&x->writes, a->key, a->version);
            if (is_external_read(a)) list_add(&x->readers, a->version, i);
        }
    }
    list_sort(&x->writes, t->keys.count);
    list_sort(&x->readers, t->versions.count);
}

/* Adds edges from the writer and the readers of each version to the writers of the later versions in `orders`. A few
 * later versions are enough, because they are usually ordered among themselves. */
static void orders_connect(struct inference *x, struct list *orders, enum relation writes, enum relation misses) {
    struct transactions *t = x->t;
    list_sort(orders, t->versions.count);
    for (size_t i = 0; i < t->versions.count; i++) t->versions.at[i].mark = NONE;
    for (uint32_t i = 0; i < t->versions.count; i++) {
        int left = NEIGHBOURS_MAX;
        for (uint32_t k = orders->first[i]; k < orders->first[i + 1] && left; k++) {
            struct version *later = &t->versions.at[orders->items[k]];
            if (later->mark == i) continue; /* a duplicate */
            later->mark = i;
            left--;
            dependency_add(x->g, t, t->versions.at[i].writer, later->writer, writes, orders->items[k]);
            for (uint32_t r = x->readers.first[i]; r < x->readers.first[i + 1]; r++)
                dependency_add(x->g, t, x->readers.items[r], later->writer, misses, orders->items[k]);
        }
    }
    list_free(orders);
}

/* A transaction has seen every writer that it read from. So their other writes are older than the versions that it read
 * of those keys. */
static void seen_find(struct inference *x, uint32_t transaction, struct list *orders) {
    const struct transactions *t = x->t;
    uint32_t first = t->items[transaction].first, end = actions_end(t, transaction);
    for (uint32_t i = first; i < end; i++)
        if (is_external_read(&t->actions.at[i])) t->keys.at[t->actions.at[i].key].recent = i;
    for (uint32_t i = first; i < end; i++) {
        uint32_t writer = is_external_read(&t->actions.at[i]) ? t->versions.at[t->actions.at[i].version].writer : NONE;
        if (writer == transaction || !is_possible(t, writer) || x->visited[writer] == transaction) continue;
        x->visited[writer] = transaction;
        for (uint32_t k = t->items[writer].first; k < actions_end(t, writer); k++) {
            const struct action *wrote = &t->actions.at[k];
            uint32_t recent = t->keys.at[wrote->key].recent;
            if (!wrote->writes || t->versions.at[wrote->version].passing || recent < first || recent >= end) continue;
            const struct action *read = &t->actions.at[recent];
            if (is_external_read(read) && read->version != wrote->version)
                list_add(orders, wrote->version, read->version);
        }
    }
}

static const struct history_operation *writing_of(const struct transactions *t, uint32_t version) {
    return operation_of(t, t->versions.at[version].writer);
}

/* Whether a transaction that read `version` began after the writer of `other` had ended. */
static bool is_read_after(const struct inference *x, uint32_t version, uint32_t other) {
    const struct transactions *t = x->t;
    uint32_t end = x->readers.first[version + 1];
    if (end == x->readers.first[version]) return false;
    uint32_t last = t->items[x->readers.items[end - 1]].operation;
    return t->history->operations[last].invoke_order > writing_of(t, other)->return_order;
}

static void late_find(const struct inference *x, uint32_t key, struct list *orders) {
    const struct transactions *t = x->t;
    for (uint32_t i = x->writes.first[key]; i < x->writes.first[key + 1]; i++) {
        uint32_t one = x->writes.items[i];
        uint64_t next = UINT64_MAX; /* the earliest end among the writers that began after this writer ended */
        for (uint32_t k = i + 1; k < x->writes.first[key + 1] && k <= i + NEIGHBOURS_MAX; k++) {
            uint32_t other = x->writes.items[k];
            const struct history_operation *op = writing_of(t, other);
            if (op->invoke_order > next) break;
            bool after = op->invoke_order > writing_of(t, one)->return_order;
            if (after && op->return_order < next) next = op->return_order;
            if (after || is_read_after(x, other, one)) list_add(orders, one, other);
            if (!after && is_read_after(x, one, other)) list_add(orders, other, one);
        }
    }
}

/* Sessions must not overlap. */
static void sessions_find(const struct transactions *t, struct list *orders) {
    struct catalog uses = {0};                                   /* pairs of a client and a key */
    uint32_t *known = mem_zero(t->actions.count, sizeof *known); /* per pair: 1 + the client's last version */
    for (uint32_t i = 0; i < t->count; i++) {
        for (uint32_t k = t->items[i].first; t->items[i].outcome == HISTORY_OK && k < actions_end(t, i); k++) {
            const struct action *a = &t->actions.at[k];
            if (a->writes ? t->versions.at[a->version].passing : !is_external_read(a)) continue;
            uint32_t *last = &known[catalog_pair(&uses, operation_of(t, i)->process, a->key)];
            if (*last && *last - 1 != a->version && (!a->writes || a->before == NONE))
                list_add(orders, *last - 1, a->version);
            *last = a->version + 1;
        }
    }
    catalog_free(&uses);
    free(known);
}

void orders_infer(struct transactions *t, struct graph *g, enum isolation_order order) {
    struct inference x = {.t = t, .g = g};
    struct list seen = {0}, late = {0};
    lists_make(&x);
    x.visited = mem_alloc(t->count * sizeof *x.visited);
    for (uint32_t i = 0; i < t->count; i++) x.visited[i] = i; /* means "not visited": reads from itself are skipped */
    for (uint32_t i = 0; i < t->count; i++) seen_find(&x, i, &seen);
    orders_connect(&x, &seen, SEEN_WRITE, SEEN_MISS);
    for (uint32_t i = 0; i < t->keys.count && order == BY_REAL_TIME; i++) late_find(&x, i, &late);
    if (order == BY_SESSION) sessions_find(t, &late);
    if (order != UNORDERED) orders_connect(&x, &late, LATE_WRITE, LATE_MISS);
    list_free(&x.writes);
    list_free(&x.readers);
    free(x.visited);
}
