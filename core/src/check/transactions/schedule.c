/* A search for an order of a small history. Reads do not show the whole order of versions, so a history can have no
 * cycle and yet no order: every way to order its writes closes a different cycle. Deciding that is NP-complete
 * (Papadimitriou 1979); the search follows Biswas and Enea, "On the Complexity of Checking Transactional Consistency"
 * (2019).
 *
 * A transaction starts, which takes its snapshot, and later commits. Under serializability it does both at once. Under
 * snapshot isolation two transactions that write the same key do not run at the same time.
 *
 * Invariants:
 *  1. A write does not commit while a reader of the key's present version has yet to start. So every reader finds its
 *     version, and the sets of started and committed transactions are the whole state.
 *  2. A move that closes no other move is made without trying others: any commit, since the transaction's place among
 *     the writers of its keys was fixed when it started; the start of the last writer of its keys; and the start and
 *     commit of a transaction whose versions no reader needs. */
#include <stdlib.h>

#include "base/catalog.h"
#include "base/interrupt.h"
#include "check/transactions/found.h"

enum { STATES_MAX = 100000 }; /* of one search, and of all searches that shrink a violation together */

/* Transactions are numbered from 0 in order of invocation; a set of them is a mask. */
struct member {
    uint32_t transaction;
    uint64_t after;   /* commit before it starts */
    uint64_t missing; /* start before it commits: they did not see one of its writes */
    uint64_t rivals;  /* write one of its keys */
    /* Of registers, per writer: the readers of that writer's versions of the keys that this member writes. */
    uint64_t readers[SCHEDULE_MAX];
    uint64_t writers; /* for which there are such readers */
};

struct state {
    uint64_t started, committed;
};

struct schedule {
    struct member members[SCHEDULE_MAX];
    uint32_t count;
    uint64_t guarded; /* writers whose readers hold back another member */
    bool serial;
    uint64_t wanted;     /* the members that take part; the others are as if they did not exist */
    struct catalog seen; /* states */
    size_t left;         /* states that may still be tried */
};

static uint64_t bit(uint32_t member) {
    return UINT64_C(1) << member;
}

static uint32_t member_pop(uint64_t *set) {
    uint32_t member = (uint32_t)__builtin_ctzll(*set);
    *set &= *set - 1;
    return member;
}

/* ---- the constraints ---- */

static void edge_take(struct schedule *s, uint32_t from, uint32_t to, uint16_t relation) {
    if (to == NONE || to == from) return;
    bool misses = relation & (READ_WRITE | SEEN_MISS | LATE_MISS);
    *(misses ? &s->members[to].missing : &s->members[to].after) |= bit(from);
}

/* numbers: each transaction's member, or NONE. */
static void edges_take(struct schedule *s, const struct graph *g, const uint32_t *numbers, uint16_t relations) {
    for (uint32_t i = 0; i < s->count; i++) s->members[i].after = s->members[i].missing = 0;
    for (uint32_t i = 0; i < s->count; i++) {
        uint32_t from = s->members[i].transaction;
        for (const struct edge *e = &g->edges[g->from[from]]; e < &g->edges[g->from[from + 1]]; e++) {
            if (!(e->relation & relations)) continue;
            if (e->to < g->transactions) edge_take(s, i, numbers[e->to], e->relation);
            for (uint32_t node = e->to; node != NONE && node >= g->transactions; node = graph_link_at(g, node)->next)
                edge_take(s, i, numbers[graph_link_at(g, node)->transaction], e->relation);
        }
    }
}

static void read_take(struct schedule *s, uint32_t reader, uint32_t writer, uint64_t key_writers) {
    for (uint64_t others = key_writers & ~bit(reader) & ~bit(writer); others;) {
        struct member *m = &s->members[member_pop(&others)];
        m->readers[writer] |= bit(reader);
        m->writers |= bit(writer);
        s->guarded |= bit(writer);
    }
}

/* The graph has all that reads of lists and of initial values demand. */
static void actions_take(struct schedule *s, const struct transactions *t, const uint32_t *numbers) {
    uint64_t *writers = mem_zero(t->key_count, sizeof *writers);
    for (uint32_t i = 0; i < s->count; i++) {
        uint32_t transaction = s->members[i].transaction;
        for (uint32_t k = t->items[transaction].first; k < actions_end(t, transaction); k++)
            if (t->actions[k].writes) writers[t->actions[k].key] |= bit(i);
    }
    for (uint32_t i = 0; i < s->count; i++) {
        uint32_t transaction = s->members[i].transaction;
        for (uint32_t k = t->items[transaction].first; k < actions_end(t, transaction); k++) {
            const struct action *a = &t->actions[k];
            if (a->writes)
                s->members[i].rivals |= writers[a->key] & ~bit(i);
            else if (t->registers && a->before == NONE && a->version != NONE)
                read_take(s, i, numbers[t->versions[a->version].writer], writers[a->key]);
        }
    }
    free(writers);
}

/* ---- the search ---- */

static bool may_start(const struct schedule *s, struct state at, uint32_t member) {
    const struct member *m = &s->members[member];
    return !(m->after & s->wanted & ~at.committed) && !(m->rivals & at.started & ~at.committed);
}

static bool may_commit(const struct schedule *s, struct state at, uint32_t member) {
    const struct member *m = &s->members[member];
    uint64_t readers = m->missing;
    for (uint64_t writers = m->writers & at.committed; writers;) readers |= m->readers[member_pop(&writers)];
    return !(readers & s->wanted & ~at.started);
}

/* The state after the member has started and, if it may, committed. False if it may not start. */
static bool start(const struct schedule *s, struct state at, uint32_t member, struct state *next) {
    if (!may_start(s, at, member)) return false;
    *next = (struct state){at.started | bit(member), at.committed};
    if (!may_commit(s, *next, member)) return !s->serial;
    next->committed |= bit(member);
    return true;
}

/* Makes the moves of invariant 2. */
static struct state settle(const struct schedule *s, struct state at) {
    for (bool moved = true; moved;) {
        struct state before = at, next;
        for (uint64_t open = s->wanted & ~at.committed; open;) {
            uint32_t i = member_pop(&open);
            if (at.started & bit(i)) {
                if (may_commit(s, at, i)) at.committed |= bit(i);
            } else if (start(s, at, i, &next)) {
                bool last = !(s->members[i].rivals & s->wanted & ~at.committed);
                if (last || next.committed & ~s->guarded & bit(i)) at = next;
            }
        }
        moved = at.started != before.started || at.committed != before.committed;
    }
    return at;
}

/* Each level of the recursion starts a member, so it is at most SCHEDULE_MAX deep. */
static enum verdict search_from(struct schedule *s, struct state at) {
    at = settle(s, at);
    if (at.committed == s->wanted) return VERDICT_OK;
    if (!catalog_add(&s->seen, &at, sizeof at)) return VERDICT_VIOLATED;
    if (!s->left || interrupt_seen()) return VERDICT_UNKNOWN;
    s->left--;
    enum verdict verdict = VERDICT_VIOLATED;
    struct state next;
    for (uint64_t waiting = s->wanted & ~at.started; waiting && verdict == VERDICT_VIOLATED;)
        if (start(s, at, member_pop(&waiting), &next)) verdict = search_from(s, next);
    return verdict;
}

static enum verdict search(struct schedule *s, uint64_t wanted) {
    s->wanted = wanted;
    enum verdict verdict = search_from(s, (struct state){0});
    catalog_free(&s->seen);
    return verdict;
}

/* Reports few transactions: leaves out each one without which there still is no order. */
static void violation_keep(struct schedule *s, uint64_t kept, struct found *f) {
    s->left = STATES_MAX;
    for (uint32_t i = s->count; i-- > 0;)
        if (search(s, kept & ~bit(i)) == VERDICT_VIOLATED) kept &= ~bit(i);
    free(f->steps[ANOMALY_NO_ORDER]); /* of a stronger level */
    f->counts[ANOMALY_NO_ORDER] = 0;
    struct step *steps = f->steps[ANOMALY_NO_ORDER] = mem_alloc(s->count * sizeof *steps);
    while (kept)
        steps[f->counts[ANOMALY_NO_ORDER]++] = (struct step){s->members[member_pop(&kept)].transaction, NONE, 0, 0};
}

enum verdict schedule_find(const struct transactions *t, const struct graph *g, enum isolation level, struct found *f) {
    uint32_t count = 0;
    for (uint32_t i = 0; i < t->count && count <= SCHEDULE_MAX; i++) count += t->items[i].committed;
    if (count > SCHEDULE_MAX) return VERDICT_UNKNOWN;
    struct schedule *s = mem_zero(1, sizeof *s);
    uint32_t *numbers = mem_alloc(t->count * sizeof *numbers);
    for (uint32_t i = 0; i < t->count; i++) {
        numbers[i] = t->items[i].committed ? s->count : NONE;
        if (t->items[i].committed) s->members[s->count++].transaction = i;
    }
    enum isolation_order order = isolation_order(level);
    uint16_t observed = WRITE_WRITE | WRITE_READ | READ_WRITE, inferred = SEEN_WRITE | SEEN_MISS;
    if (order == BY_SESSION) observed |= SESSION;
    if (order == BY_REAL_TIME) observed |= REAL_TIME, inferred |= LATE_WRITE | LATE_MISS;
    uint64_t all = count == SCHEDULE_MAX ? UINT64_MAX : bit(count) - 1;
    s->serial = isolation_base(level) == SERIALIZABLE;
    s->left = STATES_MAX;
    actions_take(s, t, numbers);
    edges_take(s, g, numbers, observed | inferred);
    enum verdict verdict = search(s, all);
    if (verdict == VERDICT_VIOLATED) {
        edges_take(s, g, numbers, observed); /* an inferred edge would hide the transaction that shows it */
        violation_keep(s, all, f);
        f->unordered = level;
    }
    free(s);
    free(numbers);
    return verdict;
}
