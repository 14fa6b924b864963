/* The checkers of broadcasts, mutual exclusion and convergence agree with their definitions on random traces. Each
 * oracle looks at all pairs of events, and shares nothing with its checker. QUORATE_ORACLE_CASES sets the number of
 * traces. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/random.h"
#include "check/check.h"
#include "support/oracle.h"

enum { NODES = 3, EVENTS_MAX = 48, MESSAGES = 4 };

struct run {
    struct random random;
    qrt_event events[EVENTS_MAX];
    int count;
};

#define EACH(i, from, to) for (int i = (from); i < (to); i++)

static unsigned below(struct run *r, unsigned n) {
    return (unsigned)random_below(&r->random, n);
}

static void add(struct run *r, uint8_t kind, unsigned node, uint64_t value) {
    r->events[r->count++] = (qrt_event){.kind = kind, .node = (uint16_t)node, .value = value};
}

static bool is(const struct run *r, int i, uint8_t kind, unsigned node) {
    return r->events[i].kind == kind && (!node || r->events[i].node == node);
}

/* The first such event before `end`, or -1. node 0: any. */
static int first(const struct run *r, uint8_t kind, unsigned node, uint64_t value, int end) {
    EACH(i, 0, end) if (is(r, i, kind, node) && r->events[i].value == value) return i;
    return -1;
}

static bool crashes(const struct run *r, unsigned node, int from, int to) {
    EACH(i, from, to) if (is(r, i, QRT_KIND_CRASH, node)) return true;
    return false;
}

static bool same_life(const struct run *r, int i, int k) {
    return r->events[i].node == r->events[k].node && !crashes(r, r->events[i].node, i, k);
}

static bool delivered(const struct run *r, unsigned node, uint64_t value, int end) {
    return first(r, QRT_KIND_DELIVER, node, value, end) >= 0;
}

/* Whether one life of the node has delivered a, and later b for the first time. */
static bool in_one_life(const struct run *r, int node, int a, int b) {
    bool has_a = false, has_b = false;
    EACH(i, 0, r->count) {
        if (is(r, i, QRT_KIND_CRASH, (unsigned)node)) has_a = has_b = false;
        if (!is(r, i, QRT_KIND_DELIVER, (unsigned)node)) continue;
        if (r->events[i].value == (uint64_t)b && has_a && !has_b) return true;
        has_a = has_a || r->events[i].value == (uint64_t)a;
        has_b = has_b || r->events[i].value == (uint64_t)b;
    }
    return false;
}

/* ---- broadcasts ---- */

/* Mostly plausible deliveries. In half of the traces, the nodes catch up at the end. */
static void draw_messages(struct run *r, bool invents) {
    unsigned sent = 0;
    for (unsigned steps = 4 + below(r, 16); steps; steps--) {
        unsigned node = 1 + below(r, NODES), what = below(r, 20), value = 1 + below(r, sent ? sent : 1);
        if (what < 2)
            add(r, QRT_KIND_CRASH, node, 0);
        else if (sent < MESSAGES && (!sent || what < 6))
            add(r, QRT_KIND_BROADCAST, node, ++sent);
        else if (invents && !below(r, 40))
            add(r, QRT_KIND_DELIVER, node, sent + 1);
        else if (!delivered(r, node, value, r->count) || !below(r, crashes(r, node, 0, r->count) ? 2 : 8))
            add(r, QRT_KIND_DELIVER, node, value);
    }
    for (unsigned node = below(r, 2) ? NODES : 0; node; node--)
        for (unsigned value = 1; value <= sent; value++)
            if (!delivered(r, node, value, r->count)) add(r, QRT_KIND_DELIVER, node, value);
}

static void draw_broadcasts(struct run *r) {
    draw_messages(r, false);
}

static void draw_inventions(struct run *r) {
    draw_messages(r, true);
}

static bool creates(const struct run *r) {
    EACH(i, 0, r->count) {
        if (is(r, i, QRT_KIND_DELIVER, 0) && first(r, QRT_KIND_BROADCAST, 0, r->events[i].value, i) < 0) return true;
    }
    return false;
}

static bool duplicates(const struct run *r) {
    EACH(k, 0, r->count) EACH(i, 0, k) {
        bool both = is(r, i, QRT_KIND_DELIVER, 0) && is(r, k, QRT_KIND_DELIVER, 0);
        if (both && same_life(r, i, k) && r->events[i].value == r->events[k].value) return true;
    }
    return false;
}

static bool forgets_its_own(const struct run *r) {
    EACH(i, 0, r->count) {
        const qrt_event *e = &r->events[i];
        if (e->kind != QRT_KIND_BROADCAST || crashes(r, e->node, 0, r->count)) continue;
        if (!delivered(r, e->node, e->value, r->count)) return true;
    }
    return false;
}

static bool disagrees(const struct run *r) {
    EACH(i, 0, r->count) EACH(other, 1, NODES + 1) {
        const qrt_event *e = &r->events[i];
        if (e->kind != QRT_KIND_DELIVER || crashes(r, e->node, 0, r->count)) continue;
        if (!crashes(r, (unsigned)other, 0, r->count) && !delivered(r, (unsigned)other, e->value, r->count))
            return true;
    }
    return false;
}

/* The whole relation "must come before", closed under transitivity. */
static bool overtakes(const struct run *r, bool causal) {
    bool before[MESSAGES + 1][MESSAGES + 1] = {{false}};
    EACH(k, 0, r->count) EACH(i, 0, k) {
        bool cause = is(r, i, QRT_KIND_BROADCAST, 0) || (causal && is(r, i, QRT_KIND_DELIVER, 0));
        if (cause && is(r, k, QRT_KIND_BROADCAST, 0) && same_life(r, i, k))
            before[r->events[i].value][r->events[k].value] = true;
    }
    EACH(b, 1, MESSAGES + 1) EACH(a, 1, MESSAGES + 1) EACH(c, 1, MESSAGES + 1) {
        before[a][c] = before[a][c] || (before[a][b] && before[b][c]);
    }
    EACH(i, 0, r->count) EACH(a, 1, MESSAGES + 1) {
        const qrt_event *e = &r->events[i];
        if (e->kind == QRT_KIND_DELIVER && before[a][e->value] && !delivered(r, e->node, (uint64_t)a, i)) return true;
    }
    EACH(p, 1, NODES + 1) EACH(a, 1, MESSAGES + 1) EACH(b, 1, MESSAGES + 1) {
        if (before[a][b] && in_one_life(r, p, b, a)) return true;
    }
    return false;
}

static bool breaks_fifo(const struct run *r) {
    return overtakes(r, false);
}

static bool breaks_causality(const struct run *r) {
    return overtakes(r, true);
}

static bool in_order(const struct run *r, int node, int a, int b) {
    int second = first(r, QRT_KIND_DELIVER, (unsigned)node, (uint64_t)b, r->count);
    return delivered(r, (unsigned)node, (uint64_t)a, second) || in_one_life(r, node, a, b);
}

static bool crosses(const struct run *r) {
    EACH(p, 1, NODES + 1) EACH(q, 1, NODES + 1) EACH(a, 1, MESSAGES + 1) EACH(b, 1, MESSAGES + 1) {
        if (in_order(r, p, a, b) && in_order(r, q, b, a)) return true;
    }
    return false;
}

/* ---- mutual exclusion ---- */

static void draw_sections(struct run *r) {
    for (unsigned steps = 2 + below(r, 6), node = 1; steps; steps--) {
        if (!below(r, 2)) node = 1 + below(r, NODES);
        add(r, below(r, 6) ? QRT_KIND_CRITICAL : QRT_KIND_CRASH, node, 0);
        r->events[r->count - 1].detail = below(r, 2) ? QRT_CRITICAL_ENTER : QRT_CRITICAL_LEAVE;
    }
}

static bool enters(const struct run *r, int i) {
    return is(r, i, QRT_KIND_CRITICAL, 0) && r->events[i].detail == QRT_CRITICAL_ENTER;
}

static bool overlaps(const struct run *r) {
    EACH(k, 0, r->count) EACH(i, 0, k) {
        bool both = enters(r, i) && enters(r, k) && r->events[i].node != r->events[k].node;
        EACH(between, i, k) both = both && (r->events[between].node != r->events[i].node || enters(r, between));
        if (both) return true;
    }
    return false;
}

/* ---- convergence ---- */

static void draw_replicas(struct run *r) {
    for (unsigned steps = 3 + below(r, 8); steps; steps--) {
        unsigned node = 1 + steps % NODES, what = below(r, 10);
        add(r, what > 1 ? QRT_KIND_REPLICA : what ? QRT_KIND_CRASH : QRT_KIND_START, node, !below(r, 4));
        r->events[r->count - 1].link = below(r, 4);
    }
}

static bool differs_after_the_same(const struct run *r) {
    EACH(k, 0, r->count) EACH(i, 0, k) {
        const qrt_event *a = &r->events[i], *b = &r->events[k];
        bool both = a->kind == QRT_KIND_REPLICA && b->kind == QRT_KIND_REPLICA;
        if (both && a->link && a->link == b->link && a->value != b->value) return true;
    }
    return false;
}

static bool diverges(const struct run *r) {
    qrt_event last[NODES + 1] = {{0}};
    EACH(i, 0, r->count) last[r->events[i].node] = r->events[i];
    EACH(p, 1, NODES + 1) EACH(q, 1, NODES + 1) {
        if (last[p].kind != QRT_KIND_REPLICA || last[q].kind == QRT_KIND_CRASH) continue;
        if (last[q].kind != QRT_KIND_REPLICA || last[q].value != last[p].value) return true;
    }
    return false;
}

/* ---- comparing ---- */

static const struct oracle {
    const char *checker, *property;
    void (*draw)(struct run *r);
    bool (*violated)(const struct run *r);
} oracles[] = {
    {"reliable-broadcast", "no-creation", draw_inventions, creates},
    {"reliable-broadcast", "no-duplication", draw_inventions, duplicates},
    {"reliable-broadcast", "broadcast-validity", draw_inventions, forgets_its_own},
    {"reliable-broadcast", "broadcast-agreement", draw_inventions, disagrees},
    {"fifo-order", "fifo-order", draw_broadcasts, breaks_fifo},
    {"causal-order", "causal-order", draw_broadcasts, breaks_causality},
    {"total-order", "total-order", draw_broadcasts, crosses},
    {"mutual-exclusion", "mutual-exclusion", draw_sections, overlaps},
    {"convergence", "strong-convergence", draw_replicas, differs_after_the_same},
    {"convergence", "convergence", draw_replicas, diverges},
};

/* The checkers are cloned in the middle, as by a fork. */
static struct property judged(const struct oracle *o, struct run *r) {
    static const uint16_t members[NODES] = {1, 2, 3};
    struct checkers *c = checkers_new(&(struct check_config){members, NODES, .judged_by = o->checker});
    struct property found = {0};
    size_t count;
    EACH(i, 0, r->count) {
        if (i == r->count / 2) {
            struct checkers *clone = checkers_clone(c);
            checkers_free(c);
            c = clone;
        }
        struct trace_sink sink = checkers_sink(c);
        if (kind_in(r->events[i].kind, sink.kinds)) sink.event(sink.context, &r->events[i], (uint64_t)i);
    }
    checkers_end(c, DEBTS_DUE, 0);
    for (const struct property *p = checkers_properties(c, &count); count--; p++)
        if (!strcmp(p->name, o->property)) found = *p;
    checkers_free(c);
    return found;
}

static void test_each_property_agrees_with_its_definition(void **unused) {
    (void)unused;
    for (const struct oracle *o = oracles; o < oracles + sizeof oracles / sizeof *oracles; o++) {
        uint64_t cases = oracle_cases(2000), violated = 0;
        for (uint64_t seed = 1; seed <= cases; seed++) {
            struct run r = {.random = random_stream(seed, 0, RANDOM_BENCH)};
            char line[200];
            o->draw(&r);
            struct property p = judged(o, &r);
            bool wrong = o->violated(&r);
            violated += wrong;
            if (p.name && p.verdict == (wrong ? VERDICT_VIOLATED : VERDICT_OK)) continue;
            EACH(i, 0, r.count) trace_print(&r.events[i], line, sizeof line), puts(line);
            fail_msg("seed %llu: by its definition %s is %s; the checker says '%s'", (unsigned long long)seed,
                     o->property, wrong ? "violated" : "ok", p.text);
        }
        print_message("%s: %llu of %llu violated\n", o->property, (unsigned long long)violated,
                      (unsigned long long)cases);
        assert_in_range(violated, cases / 10, cases - cases / 10);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_each_property_agrees_with_its_definition)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
