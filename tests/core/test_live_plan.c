/* One drawn plan, carried out by both runtimes: the same nodes are hit, by the same faults, in the same order. Its
 * directives come one after the other, each when all nodes are up again and one leads, so that nothing depends on how
 * fast the machine is. The election's winner does depend on it, so leaders and followers are compared by role and not
 * by id. A stall can also depose a leader just before its fault. That fault hits no node, and is not compared. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "cluster/cluster.h"
#include "support/patience.h"

#define SECOND INT64_C(1000000000)
#define NODES 7

static struct plan drawn(uint64_t seed) {
    struct random r = random_stream(seed, 0, RANDOM_PLAN);
    struct plan_profile profile = {.nodes = NODES,
                                   .end_ns = 20 * SECOND,
                                   .scale_ns = SECOND / 5,
                                   .faults_min = 12,
                                   .faults_max = 12,
                                   .verbs = 1u << FAULT_CRASH | 1u << FAULT_PAUSE,
                                   .wipes = true,
                                   .loses_unsynced = true};
    struct plan p = {0};
    plan_draw(&p, &profile, &r);
    p.directives.count -= 3; /* what ends it */
    return p;
}

static void apply(struct cluster *c, const struct directive *d) {
    struct plan now = {0};
    struct error e = {0};
    plan_add(&now, d);
    now.directives.at[0].timing = FAULT_AT;
    now.directives.at[0].at = now.directives.at[0].hold = 0;
    if (c->class->fault(c->runtime, &now, &e)) fail_msg("%s", e.text);
    plan_free(&now);
}

/* The leader, if all nodes are up; else 0. */
static uint16_t leader_of_all(struct cluster *c) {
    struct node_view v;
    for (uint16_t i = 1; i <= NODES; i++) {
        c->class->view(c->runtime, i, &v);
        if (!v.up || v.paused || v.status.role == QRT_ROLE_RECOVERING) return 0;
    }
    return c->class->leader(c->runtime);
}

static uint16_t await_all(struct cluster *c) {
    struct error e = {0};
    int64_t until = c->class->now(c->runtime) + PATIENCE;
    uint16_t leader;
    while (!(leader = leader_of_all(c))) {
        int64_t now = c->class->now(c->runtime);
        if (now > until) fail_msg("%s: not all nodes are back", c->class->name);
        cluster_run(c, now + SECOND / 200, NULL, 0, &e);
    }
    return leader;
}

/* Applies a directive when all nodes are up. False: it names the leader, which lost that role by itself meanwhile. */
static bool apply_to_all(struct cluster *c, const struct directive *d) {
    struct node_view before, after;
    uint16_t leader = await_all(c);
    c->class->view(c->runtime, leader, &before);
    apply(c, d);
    c->class->view(c->runtime, leader, &after);
    if (d->target != FAULT_LEADER || !after.up || after.paused) return true;
    return before.status.role == QRT_ROLE_LEADER && after.status.role == QRT_ROLE_LEADER &&
           before.status.term == after.status.term;
}

/* Prints a line for each directive (three faults in the trace): the verb, the nodes hit, and the fate of their
 * disks. left_out: a bit for each directive whose nodes are not printed. */
static void tell(const struct trace *t, const struct plan *p, uint64_t left_out, struct buffer *out) {
    uint64_t led = 0, faults = 0;
    for (uint64_t i = 0; i < t->count; i++) {
        const qrt_event *e = trace_at(t, i);
        if (e->kind == QRT_KIND_ROLE && e->detail == QRT_ROLE_LEADER) led |= 1u << e->node;
        if (e->kind == QRT_KIND_FAULT && faults++ % 3 == 0) buffer_printf(out, "\n%s", fault_verb_name(e->detail));
        if (e->kind != QRT_KIND_CRASH && e->kind != QRT_KIND_PAUSE) continue;
        if (left_out >> (faults - 1) / 3 & 1) continue;
        uint8_t target = p->directives.at[(faults - 1) / 3].target;
        if (target == FAULT_LEADER)
            buffer_printf(out, led >> e->node & 1 ? " leader" : " n%u, who never led", e->node);
        else if (target == FAULT_FOLLOWER)
            buffer_printf(out, " follower");
        else
            buffer_printf(out, " n%u", e->node);
        if (e->kind == QRT_KIND_CRASH) buffer_printf(out, ":%u", e->detail);
    }
}

static char *carried_out(const char *runtime, uint64_t seed, const struct plan *p, uint64_t *left_out) {
    char number[24];
    snprintf(number, sizeof number, "%llu", (unsigned long long)seed);
    qrt_option settings[] = {{"runtime", runtime}, {"nodes", "7"}, {"seed", number}, {"election_timeout", "200ms"}};
    struct error e = {0};
    struct cluster *c = cluster_new("raft", settings, sizeof settings / sizeof *settings, NULL, &e);
    struct directive resume = {.verb = FAULT_RESUME, .target = FAULT_ALL, .effect = -1};
    struct directive restart = {.verb = FAULT_RESTART, .target = FAULT_ALL, .effect = -1};
    struct buffer said = {0};
    if (!c) fail_msg("%s", e.text);
    for (size_t i = 0; i < p->directives.count; i++) {
        if (!apply_to_all(c, &p->directives.at[i])) *left_out |= UINT64_C(1) << i;
        apply(c, &resume);
        apply(c, &restart);
    }
    tell(c->class->trace(c->runtime), p, *left_out, &said);
    cluster_free(c);
    return buffer_text(&said);
}

static void test_both_runtimes_hit_the_same(void **state) {
    (void)state;
    struct buffer all = {0};
    for (uint64_t seed = 1; seed <= 3; seed++) {
        struct plan p = drawn(seed);
        uint64_t left_out = 0;
        char *live = carried_out("live", seed, &p, &left_out);
        char *simulated = carried_out("sim", seed, &p, &left_out);
        assert_string_equal(simulated, live);
        buffer_printf(&all, "%s", simulated);
        free(simulated);
        free(live);
        plan_free(&p);
    }
    static const char *const some[] = {"crash leader", "pause leader", " follower", " n7", ":1", ":2"};
    for (size_t i = 0; i < sizeof some / sizeof *some; i++)
        if (!strstr(buffer_text(&all), some[i])) fail_msg("no %s in:%s", some[i], buffer_text(&all));
    buffer_free(&all);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_both_runtimes_hit_the_same),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
