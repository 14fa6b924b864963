/* The properties of elections, judged from the trace. There are two checkers: the first holds for every election,
 * the second only for those that assume bounded delays.
 *
 *   one leader an epoch        epochs_event: all nodes name the same leader for an epoch, at all times
 *   one leader at a time       on_role: while a node that is up leads, no other node begins to lead
 *
 * Why there is no false alarm. A node that begins to lead names the epoch. Other nodes name its leader: in a built-in
 * protocol by a decision, and in a custom one with their role. The protocol itself notes both, and an epoch's leader never changes. A leader stops leading when it takes another
 * role, crashes or restarts. A paused leader still counts, because it would act as the leader when it resumes. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/memory.h"
#include "check/checker.h"

struct epoch_leader {
    uint64_t epoch, leader;
    uint16_t named_by;
};

struct leading {
    uint64_t epoch;
    bool leads;
};

struct group {
    ARRAY(struct epoch_leader) epochs; /* ascending */
    ARRAY(struct leading) leading;     /* by node */
};

struct election {
    ARRAY(struct group) groups; /* by number */
    uint64_t memory;
    bool custom;
};

static struct group *group_of(struct election *c, uint16_t number) {
    array_reach(&c->groups, (size_t)number + 1);
    return &c->groups.at[number];
}

/* ---- one leader an epoch ---- */

static void name_leader(struct election *c, struct judge *j, const qrt_event *e, uint64_t leader) {
    struct group *g = group_of(c, e->group);
    size_t i = g->epochs.count;
    while (i > 0 && g->epochs.at[i - 1].epoch > e->term) i--;
    const struct epoch_leader *known = i > 0 && g->epochs.at[i - 1].epoch == e->term ? &g->epochs.at[i - 1] : NULL;
    judge_count(j, 0);
    if (known) {
        uint64_t claims = c->custom ? KIND(ROLE) : KIND(DECIDE) | KIND(ROLE);
        if (known->leader != leader)
            judge_violate(j, 0, against(claims, known->named_by, e->term, 0),
                          "n%u takes n%" PRIu64 " for the leader of epoch %" PRIu64 ", n%u took n%" PRIu64, e->node,
                          leader, e->term, known->named_by, known->leader);
        return;
    }
    if ((g->epochs.count + 1) * sizeof *g->epochs.at > c->memory) {
        j->spent = true;
        return;
    }
    *array_insert(&g->epochs, i) = (struct epoch_leader){e->term, leader, e->node};
    judge_among(j, 0);
}

/* A follower that gives no term says nothing about an epoch, unless the leaders give no terms either. */
static bool follows(struct election *c, const qrt_event *e) {
    const struct group *g = group_of(c, e->group);
    bool follower = e->detail == (e->kind == QRT_KIND_ROLE ? QRT_ROLE_FOLLOWER : QRT_NAMED_ROLE);
    return follower && e->peer && (e->term || !g->epochs.count || !g->epochs.at[g->epochs.count - 1].epoch);
}

static void epochs_event(void *state, struct judge *j, const qrt_event *e) {
    if (j->spent || e->node == 0 || e->node >= QRT_CLIENT) return;
    struct election *c = state;
    if (e->kind == QRT_KIND_DECIDE && !c->custom) name_leader(c, j, e, e->value);
    if (e->kind != QRT_KIND_DECIDE && c->custom && follows(c, e)) name_leader(c, j, e, e->peer);
    if (e->kind == QRT_KIND_ROLE && e->detail == QRT_ROLE_LEADER) name_leader(c, j, e, e->node);
}

/* ---- one leader at a time ---- */

static struct leading *leading_of(struct group *g, uint16_t node) {
    array_reach(&g->leading, (size_t)node + 1);
    return &g->leading.at[node];
}

static void on_role(struct election *c, struct judge *j, const qrt_event *e) {
    struct group *g = group_of(c, e->group);
    bool leads = e->detail == QRT_ROLE_LEADER;
    if (leads) judge_count(j, 0);
    *leading_of(g, e->node) = (struct leading){e->term, leads};
    for (size_t i = 0; leads && i < g->leading.count; i++)
        if (i != e->node && g->leading.at[i].leads)
            judge_violate(j, 0, against(KIND(ROLE), (uint16_t)i, g->leading.at[i].epoch, 0),
                          "n%u leads epoch %" PRIu64 " while n%u still leads epoch %" PRIu64, e->node, e->term,
                          (unsigned)i, g->leading.at[i].epoch);
}

static void on_gone(struct election *c, uint16_t node) {
    for (size_t i = 0; i < c->groups.count; i++) leading_of(&c->groups.at[i], node)->leads = false;
}

static void leaders_event(void *state, struct judge *j, const qrt_event *e) {
    if (e->node == 0 || e->node >= QRT_CLIENT) return;
    if (e->kind == QRT_KIND_ROLE)
        on_role(state, j, e);
    else
        on_gone(state, e->node);
}

/* ---- the interface ---- */

static void *election_create(const struct check_config *config) {
    struct election *c = mem_zero(1, sizeof *c);
    c->memory = config->memory;
    c->custom = config->custom;
    return c;
}

static void election_destroy(void *state) {
    struct election *c = state;
    for (size_t i = 0; i < c->groups.count; i++) {
        array_free(&c->groups.at[i].epochs);
        array_free(&c->groups.at[i].leading);
    }
    array_free(&c->groups);
    free(c);
}

static void *election_clone(const void *state) {
    const struct election *from = state;
    struct election *c = mem_copy(from, sizeof *from);
    array_copy(&c->groups, &from->groups);
    for (size_t i = 0; i < c->groups.count; i++) {
        struct group *g = &c->groups.at[i];
        array_copy(&g->epochs, &g->epochs);
        array_copy(&g->leading, &g->leading);
    }
    return c;
}

static void election_save(const void *state, struct buffer *out) {
    const struct election *c = state;
    for (size_t i = 0; i < c->groups.count; i++) {
        const struct group *g = &c->groups.at[i];
        for (size_t k = 0; k < g->epochs.count; k++)
            buffer_printf(out, "%zu %" PRIu64 " %" PRIu64 ",", i, g->epochs.at[k].epoch, g->epochs.at[k].leader);
        for (size_t node = 0; node < g->leading.count; node++)
            if (g->leading.at[node].leads) buffer_printf(out, "%zu %zu,", i, node);
    }
    buffer_printf(out, ";");
}

static const struct property_entry epochs_properties[] = {
    {"one-leader-an-epoch", "no two nodes accept different leaders for the same epoch", "check(s) of a node's leader",
     "epoch(s)"},
};

static const struct property_entry leaders_properties[] = {
    {"one-leader-at-a-time", "no node leads while another node that is up still leads", "election(s)"},
};

const struct checker election_checker = {
    .name = "election",
    .kinds = KIND(DECIDE) | KIND(ROLE) | KIND(NOTE),
    .properties = epochs_properties,
    .property_count = 1,
    .create = election_create,
    .destroy = election_destroy,
    .clone = election_clone,
    .event = epochs_event,
    .save = election_save,
};

const struct checker leaders_checker = {
    .name = "leaders",
    .kinds = KIND(ROLE) | KIND(CRASH) | KIND(START),
    .properties = leaders_properties,
    .property_count = 1,
    .create = election_create,
    .destroy = election_destroy,
    .clone = election_clone,
    .event = leaders_event,
    .save = election_save,
};
