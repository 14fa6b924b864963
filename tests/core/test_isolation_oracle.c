/* The checker of isolation levels against an oracle, on small random histories of lists and of registers.
 *
 * The oracle follows Adya, "Weak Consistency" (1999). A history has a level if there are initial values, outcomes for
 * the transactions that ended with info, and an order of each key's versions under which none of the level's phenomena
 * occurs. It tries them all. Where it follows Elle instead, a comment says so, and so does the manual. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "base/random.h"
#include "check/transactions/transactions.h"
#include "support/oracle.h"
#include "support/slow.h"

enum { TRANSACTIONS = 5, ACTIONS = 4, KEYS = 2, CLIENTS = 4, LENGTH = TRANSACTIONS * ACTIONS + 4 };
enum { OLD = 77, STRAY = 99 }; /* values that no transaction writes; 0 is nil */

struct value { /* a list; a register is a list of at most one element */
    int count, items[LENGTH];
};

struct act {
    int key, written; /* 0: a read */
    bool answered;
    struct value read;
};

struct txn {
    int client, begin, end, count;
    enum history_outcome outcome;
    struct act acts[ACTIONS];
};

struct sample {
    bool registers;
    const char *initial; /* as the checker is told it */
    int count;
    struct txn all[TRANSACTIONS]; /* in order of their beginnings */
};

static int last_of(const struct value *v) {
    return v->count ? v->items[v->count - 1] : 0;
}

static bool is_prefix(const struct value *a, const struct value *b) {
    return a->count <= b->count && !memcmp(a->items, b->items, (size_t)a->count * sizeof *a->items);
}

static void value_write(const struct sample *s, struct value *v, int written) {
    if (s->registers) v->count = 0;
    v->items[v->count++] = written;
}

static void writes_apply(const struct sample *s, const struct txn *t, int key, int end, struct value *v) {
    for (const struct act *a = t->acts; a < t->acts + end; a++)
        if (a->written && a->key == key) value_write(s, v, a->written);
}

/* Action i of transaction t writes 10 * (t + 1) + i. -1: no transaction writes the value. */
static int author_of(int value) {
    return value && value < OLD ? value / 10 - 1 : -1;
}

/* ---- the oracle ---- */

struct guess {
    const struct sample *s;
    enum isolation level;
    unsigned committed;
    struct value initial[KEYS];
    int writers[KEYS], order[KEYS][TRANSACTIONS]; /* each key's committed writers, in the order of their versions */
};

struct relations { /* of each transaction, the set of those that depend on it */
    unsigned writes[TRANSACTIONS], reads[TRANSACTIONS], misses[TRANSACTIONS];
};

static bool is_committed(const struct guess *g, int t) {
    return g->committed >> t & 1;
}

/* From 1; 0 is the initial version. */
static int position_of(const struct guess *g, int key, int writer) {
    for (int i = 0; i < g->writers[key]; i++)
        if (g->order[key][i] == writer) return i + 1;
    return 0;
}

static struct value version_at(const struct guess *g, int key, int position) {
    struct value v = g->initial[key];
    for (int i = 0; i < position; i++)
        writes_apply(g->s, &g->s->all[g->order[key][i]], key, g->s->all[g->order[key][i]].count, &v);
    return v;
}

/* At every level, a read has the initial value or written values, each once. As in Elle, a transaction with an unknown
 * outcome whose write was read has committed. */
static bool is_possible_read(const struct guess *g, const struct act *a) {
    const struct value *v = &a->read, *initial = &g->initial[a->key];
    if (g->s->registers && author_of(last_of(v)) < 0) return last_of(v) == last_of(initial);
    if (!g->s->registers && !is_prefix(initial, v)) return false;
    for (int i = g->s->registers ? 0 : initial->count; i < v->count; i++) {
        int writer = author_of(v->items[i]);
        if (writer < 0 || (g->s->all[writer].outcome == HISTORY_UNKNOWN && !is_committed(g, writer))) return false;
        for (int k = 0; k < i; k++)
            if (v->items[k] == v->items[i]) return false;
    }
    return true;
}

/* As in Elle, the longest read of a list shows the order of its versions, and appends that it lacks came later. */
static bool order_fits_longest(const struct guess *g, int key) {
    struct value longest = {0};
    for (int t = 0; t < g->s->count; t++)
        for (const struct act *a = g->s->all[t].acts; a < g->s->all[t].acts + g->s->all[t].count; a++)
            if (is_committed(g, t) && a->answered && a->key == key && a->read.count > longest.count) longest = a->read;
    struct value whole = version_at(g, key, g->writers[key]);
    int reached = 0;
    for (int i = 0; i < longest.count; i++) {
        int position = position_of(g, key, author_of(longest.items[i]));
        if (position && position < reached) return false;
        if (position) reached = position;
    }
    for (int i = g->initial[key].count; i < whole.count; i++) {
        bool seen = false;
        for (int k = 0; k < longest.count; k++) seen = seen || longest.items[k] == whole.items[i];
        if (!seen && position_of(g, key, author_of(whole.items[i])) < reached) return false;
    }
    return true;
}

/* As with Elle's wfr-keys, a register is written after the version that its writer has read. */
static bool write_follows_read(const struct guess *g, int t, int i) {
    const struct txn *reader = &g->s->all[t];
    int key = reader->acts[i].key, writer = author_of(last_of(&reader->acts[i].read));
    bool writes = false;
    for (int k = i; k < reader->count; k++) writes = writes || (reader->acts[k].written && reader->acts[k].key == key);
    return !writes || position_of(g, key, writer) <= position_of(g, key, t);
}

/* No G1a and no G1b: a read has a committed transaction's final version, or what the reader has written before. A list
 * is a beginning of the key's final list. */
static bool is_clean_read(const struct guess *g, int t, int i) {
    const struct act *a = &g->s->all[t].acts[i];
    struct value whole = version_at(g, a->key, g->writers[a->key]);
    if (!g->s->registers && !is_prefix(&a->read, &whole)) return false;
    for (int k = 0; k < a->read.count; k++)
        if (author_of(a->read.items[k]) == t && a->read.items[k] % 10 > i) return false;
    int writer = author_of(last_of(&a->read));
    if (writer < 0 || writer == t) return true;
    struct value final = version_at(g, a->key, position_of(g, a->key, writer));
    return is_committed(g, writer) && last_of(&final) == last_of(&a->read);
}

/* The version that transaction t found in the key, which with its own writes explains all its reads of the key. -1: it
 * has not read the key before overwriting it. -2: no version does. Adya assumes this of every history; as in Elle, it
 * counts from snapshot isolation on. */
static int version_found(const struct guess *g, int t, int key) {
    const struct txn *reader = &g->s->all[t];
    int found = -2;
    for (int position = 0; position <= g->writers[key]; position++) {
        if (position && g->order[key][position - 1] == t) continue;
        struct value v = version_at(g, key, position);
        bool fits = true, external = false, written = false;
        for (const struct act *a = reader->acts; a < reader->acts + reader->count; a++) {
            if (a->key != key) continue;
            if (a->written) value_write(g->s, &v, a->written), written = true;
            if (a->answered) fits = fits && v.count == a->read.count && is_prefix(&v, &a->read);
            external = external || (a->answered && !(written && g->s->registers));
        }
        if (fits) found = external ? position : -1;
    }
    return found;
}

static bool has_cycle(const unsigned *edges) {
    unsigned reach[TRANSACTIONS];
    memcpy(reach, edges, sizeof reach);
    for (int via = 0; via < TRANSACTIONS; via++)
        for (int t = 0; t < TRANSACTIONS; t++)
            if (reach[t] >> via & 1) reach[t] |= reach[via];
    for (int t = 0; t < TRANSACTIONS; t++)
        if (reach[t] >> t & 1) return true;
    return false;
}

/* Adds the dependencies of one committed transaction's reads. False: a read is forbidden by itself. */
static bool reads_relate(const struct guess *g, int t, struct relations *r) {
    enum isolation base = isolation_base(g->level);
    for (int i = 0; i < g->s->all[t].count; i++) {
        const struct act *a = &g->s->all[t].acts[i];
        if (!a->answered) continue;
        if (!is_possible_read(g, a) || (g->s->registers && !write_follows_read(g, t, i))) return false;
        if (base >= READ_COMMITTED && !is_clean_read(g, t, i)) return false;
        int writer = author_of(last_of(&a->read));
        if (writer >= 0 && writer != t) r->reads[writer] |= 1u << t;
    }
    for (int key = 0; key < KEYS && base >= SNAPSHOT_ISOLATION; key++) {
        int position = version_found(g, t, key);
        if (position == -2) return false;
        if (position > 0) r->reads[g->order[key][position - 1]] |= 1u << t;
        if (position >= 0 && position < g->writers[key] && g->order[key][position] != t)
            r->misses[t] |= 1u << g->order[key][position];
    }
    return true;
}

static bool is_ordered(const struct guess *g, int a, int b) {
    const struct txn *x = &g->s->all[a], *y = &g->s->all[b];
    enum isolation_order order = isolation_order(g->level);
    if (x->outcome != HISTORY_OK || !is_committed(g, b) || x->end > y->begin) return false;
    return order == BY_REAL_TIME || (order == BY_SESSION && x->client == y->client);
}

/* G0: a cycle of writes. G1c: of writes and reads. G2: of these and anti-dependencies. Snapshot isolation forbids every
 * cycle without two anti-dependencies in a row (Cerone and Gotsman 2016). Sessions and real time are further edges. */
static bool guess_holds(const struct guess *g) {
    enum isolation base = isolation_base(g->level);
    struct relations r = {0};
    unsigned edges[TRANSACTIONS] = {0};
    for (int key = 0; key < KEYS; key++) {
        if (!g->s->registers && !order_fits_longest(g, key)) return false;
        for (int i = 1; i < g->writers[key]; i++) r.writes[g->order[key][i - 1]] |= 1u << g->order[key][i];
    }
    for (int t = 0; t < g->s->count; t++)
        if (is_committed(g, t) && !reads_relate(g, t, &r)) return false;
    for (int t = 0; t < g->s->count; t++) {
        unsigned direct = r.writes[t] | (base >= READ_COMMITTED ? r.reads[t] : 0);
        for (int k = 0; k < g->s->count; k++) direct |= (unsigned)is_ordered(g, t, k) << k;
        edges[t] = direct | (base == SERIALIZABLE ? r.misses[t] : 0);
        for (int k = 0; k < g->s->count && base == SNAPSHOT_ISOLATION; k++)
            if (direct >> k & 1) edges[t] |= r.misses[k];
    }
    return !has_cycle(edges);
}

/* Tries every order of the writers from that key and position on. */
static bool orders_try(struct guess *g, int key, int position) {
    if (key == KEYS) return guess_holds(g);
    if (position == g->writers[key]) return orders_try(g, key + 1, 0);
    int *order = g->order[key];
    bool holds = false;
    for (int i = position; i < g->writers[key] && !holds; i++) {
        int first = order[position], other = order[i];
        order[position] = other, order[i] = first;
        holds = orders_try(g, key, position + 1);
        order[position] = first, order[i] = other;
    }
    return holds;
}

static bool outcomes_try(struct guess *g) {
    for (g->committed = 0; g->committed < 1u << g->s->count; g->committed++) {
        bool fits = true;
        memset(g->writers, 0, sizeof g->writers);
        for (int t = 0; t < g->s->count; t++)
            fits = fits && g->s->all[t].outcome != (is_committed(g, t) ? HISTORY_FAILED : HISTORY_OK);
        for (int t = 0; t < g->s->count && fits; t++) {
            const struct txn *x = &g->s->all[t];
            for (int key = 0; key < KEYS && is_committed(g, t); key++) {
                struct value v = {0};
                writes_apply(g->s, x, key, x->count, &v);
                if (v.count) g->order[key][g->writers[key]++] = t;
            }
            for (const struct act *a = x->acts; a < x->acts + x->count && is_committed(g, t); a++)
                fits = fits && (!a->answered || is_possible_read(g, a));
        }
        if (fits && orders_try(g, 0, 0)) return true;
        /* The smallest set comes first. Only its transactions are known to have committed, so only they can have the
         * longest read. */
        if (fits && !g->s->registers && isolation_base(g->level) == READ_UNCOMMITTED) return false;
    }
    return false;
}

static bool oracle_holds(const struct sample *s, enum isolation level) {
    static const struct value firsts[] = {{0, {0}}, {1, {OLD}}, {1, {STRAY}}, {2, {OLD, STRAY}}, {2, {STRAY, OLD}}};
    bool any = !s->initial || !strcmp(s->initial, "any");
    int choices = !any ? 1 : s->registers ? 3 : 5, given = !any && strcmp(s->initial, "nil");
    struct guess g = {.s = s, .level = level};
    for (int i = 0; i < choices * choices; i++) {
        g.initial[0] = firsts[any ? i % choices : given];
        g.initial[1] = firsts[any ? i / choices : given];
        if (outcomes_try(&g)) return true;
    }
    return false;
}

/* ---- random histories ---- */

static void transactions_draw(struct random *r, struct sample *s) {
    int open[CLIENTS] = {-1, -1, -1, -1}, wanted = 2 + (int)random_below(r, TRANSACTIONS - 1), ended = 0;
    uint64_t clients = 2 + random_below(r, CLIENTS - 1);
    for (int now = 0; ended < wanted; now++) {
        int client = (int)random_below(r, clients);
        if (open[client] >= 0 && (s->count == wanted || random_chance(r, 0.6))) {
            s->all[open[client]].end = now;
            open[client] = -1;
            ended++;
        } else if (open[client] < 0 && s->count < wanted) {
            struct txn *t = &s->all[open[client] = s->count++];
            *t = (struct txn){client, now, .count = 1 + (int)random_below(r, ACTIONS)};
            t->outcome = random_chance(r, 0.85) ? HISTORY_OK : random_chance(r, 0.7) ? HISTORY_UNKNOWN : HISTORY_FAILED;
            for (int i = 0; i < t->count; i++)
                t->acts[i] =
                    (struct act){(int)random_below(r, KEYS), .written = random_chance(r, 0.5) ? 10 * s->count + i : 0};
        }
    }
}

/* One element is replaced, removed, repeated or moved. */
static void read_spoil(struct random *r, const struct sample *s, struct act *a) {
    struct value *v = &a->read;
    const struct txn *t = &s->all[random_below(r, (uint64_t)s->count)];
    const struct act *other = &t->acts[random_below(r, (uint64_t)t->count)];
    int value = other->key == a->key ? other->written : 0, at = (int)random_below(r, (uint64_t)v->count + 1);
    if (random_chance(r, 0.1)) value = STRAY;
    if (value && (s->registers || at == v->count)) {
        value_write(s, v, value);
    } else if (at < v->count) {
        int removed = v->items[at];
        memmove(v->items + at, v->items + at + 1, (size_t)(--v->count - at) * sizeof *v->items);
        if (!s->registers && random_chance(r, 0.5)) value_write(s, v, removed);
    }
}

/* What a store could answer that is nearly right. Transactions commit in some order, and each reads a snapshot of it.
 * With probability `chaos` a key has an order of its own, a read has another snapshot, or an answer is spoiled. */
static void reads_draw(struct random *r, struct sample *s, const struct value *initial, double chaos) {
    int order[KEYS][TRANSACTIONS], shuffled[TRANSACTIONS];
    for (int key = 0; key < KEYS; key++) {
        for (int i = 0; i < s->count && (key == 0 || random_chance(r, chaos)); i++) {
            int k = random_chance(r, 0.5) ? i : (int)random_below(r, (uint64_t)i + 1);
            if (key == 0) shuffled[i] = i;
            int moved = shuffled[k];
            shuffled[k] = shuffled[i], shuffled[i] = moved;
        }
        memcpy(order[key], shuffled, (size_t)s->count * sizeof *shuffled);
    }
    for (int place = 0; place < s->count; place++) {
        struct txn *t = &s->all[order[0][place]];
        int snapshot = random_chance(r, 0.6) ? place : (int)random_below(r, (uint64_t)place + 1);
        for (struct act *a = t->acts; a < t->acts + t->count; a++) {
            if (a->written) continue;
            int seen = random_chance(r, chaos) ? (int)random_below(r, (uint64_t)s->count + 1) : snapshot;
            a->read = *initial;
            for (int i = 0; i < seen; i++) {
                const struct txn *writer = &s->all[order[a->key][i]];
                if (writer != t && writer->outcome != HISTORY_FAILED)
                    writes_apply(s, writer, a->key, writer->count, &a->read);
            }
            writes_apply(s, t, a->key, (int)(a - t->acts), &a->read);
            if (random_chance(r, chaos / 2)) read_spoil(r, s, a);
            bool told = (a->read.count || !s->registers) && random_chance(r, 0.7); /* nil is no answer without an ok */
            a->answered = t->outcome == HISTORY_OK || (t->outcome == HISTORY_UNKNOWN && told);
        }
    }
}

static void sample_draw(struct sample *s, bool registers, enum isolation level, uint64_t seed) {
    struct random r = random_stream(seed, (uint32_t)level * 2 + registers, RANDOM_WORKLOAD);
    struct value initial = {random_chance(&r, 0.3), {OLD}};
    *s = (struct sample){.registers = registers};
    const char *given = !initial.count ? "nil" : registers ? "77" : "[77]";
    s->initial = random_chance(&r, 0.5) ? given : registers ? NULL : "any";
    transactions_draw(&r, s);
    /* The weaker a level is, the more it takes to violate it. */
    enum isolation base = isolation_base(level);
    double chaos = base == READ_UNCOMMITTED ? 1.8 : base == READ_COMMITTED ? 0.8 : seed % 3 ? 0.5 : 0;
    reads_draw(&r, s, &initial, chaos);
}

static void event_print(const struct sample *s, const struct txn *t, bool ends, struct buffer *out) {
    static const char *const types[] = {"invoke", "ok", "fail", "info"};
    buffer_printf(out, "[%d :%s :txn [", t->client, types[ends ? t->outcome : 0]);
    for (const struct act *a = t->acts; a < t->acts + t->count; a++) {
        if (a->written) {
            buffer_printf(out, "[:%s %d %d]", s->registers ? "w" : "append", a->key, a->written);
        } else if (!ends || !a->answered || (s->registers && !a->read.count)) {
            buffer_printf(out, "[:r %d nil]", a->key);
        } else {
            buffer_printf(out, "[:r %d %s", a->key, s->registers ? "" : "[");
            for (int i = 0; i < a->read.count; i++) buffer_printf(out, " %d", a->read.items[i]);
            buffer_printf(out, s->registers ? "]" : "]]");
        }
    }
    buffer_printf(out, "]]\n");
}

static void sample_print(const struct sample *s, struct buffer *out) {
    for (int now = 0, printed = 0; printed < 2 * s->count; now++)
        for (const struct txn *t = s->all; t < s->all + s->count; t++)
            if (t->begin == now || t->end == now) event_print(s, t, t->end == now, out), printed++;
}

/* ---- the comparison ---- */

static bool is_answered(const struct sample *s) {
    for (int t = 0; t < s->count; t++)
        if (s->all[t].outcome == HISTORY_OK) return true;
    return false;
}

/* The verdict is the oracle's, and the level that the checker calls violated is violated. Returns whether it holds. */
static bool sample_compare(const struct sample *s, enum isolation level, uint64_t seed, uint64_t *searched) {
    struct transactions_options options = {s->registers, level, s->initial};
    struct transactions_result result;
    struct buffer text = {0};
    struct history h = {0};
    struct error e = {0};
    sample_print(s, &text);
    if (history_parse(&h, bytes_of(text.data, text.size), &e) || transactions_check(&h, &options, &result, &e))
        fail_msg("%s%s", buffer_text(&text), e.text);
    bool holds = oracle_holds(s, level);
    bool named = !result.violated || result.violated == level || !oracle_holds(s, result.violated);
    if (result.verdict != (holds ? VERDICT_OK : VERDICT_VIOLATED) || !result.exact || !named) {
        transactions_print(&h, &result, &text);
        fail_msg("seed %llu, %s, initial %s: the oracle says %s\n%s", (unsigned long long)seed, isolation_name(level),
                 s->initial ? s->initial : "not given", holds ? "ok" : "violated", buffer_text(&text));
    }
    *searched += result.count == 1 && result.cases[0].anomaly == ANOMALY_NO_ORDER;
    transactions_free(&result);
    history_free(&h);
    buffer_free(&text);
    return holds;
}

static void levels_compare(bool registers) {
    uint64_t searched = 0, cases = oracle_cases(1000);
    for (enum isolation_order order = UNORDERED; order <= BY_REAL_TIME; order += BY_SESSION) {
        for (enum isolation base = READ_UNCOMMITTED; base <= SERIALIZABLE; base++) {
            enum isolation level = isolation_with(base, order);
            uint64_t violated = 0;
            for (uint64_t seed = 0, done = 0; done < cases; seed++) {
                struct sample s;
                sample_draw(&s, registers, level, seed);
                if (!is_answered(&s)) continue; /* there would be nothing to judge */
                violated += !sample_compare(&s, level, seed, &searched);
                done++;
            }
            oracle_tally(isolation_name(level), violated, cases);
        }
    }
    printf("violations that only the search for an order found: %llu\n", (unsigned long long)searched);
    assert_true(searched > 0);
}

static void test_isolation_of_lists_agrees_with_adya(void **state) {
    (void)state;
    levels_compare(false);
}

static void test_isolation_of_registers_agrees_with_adya(void **state) {
    (void)state;
    levels_compare(true);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        slow(cmocka_unit_test(test_isolation_of_lists_agrees_with_adya)),
        cmocka_unit_test(test_isolation_of_registers_agrees_with_adya),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
