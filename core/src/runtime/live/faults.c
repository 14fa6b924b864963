/* The fault engine of a live cluster. Threads share one engine under a mutex. Each process has a copy, which receives
 * the same calls in the same order as the original. The engine is deterministic, so all copies decide alike. The calls
 * are kept in a log: a header for each call, followed by its directives, roles or action. */
#include <string.h>

#include "base/check.h"
#include "runtime/director.h"
#include "runtime/live/hosting.h"

enum told_kind { TOLD_ADD = 1, TOLD_TAKE = 2, TOLD_HIT = 3, TOLD_GROW = 4, TOLD_ROLES = 5 };

struct told {
    int64_t now;
    uint32_t kind;
    uint32_t number; /* directives that follow; or the node that was hit and its state; or the last node */
};

static void note_told(struct live *l, enum told_kind kind, int64_t now, uint32_t number, struct bytes data) {
    struct told t = {now, kind, number};
    if (!l->hosting->copies) return;
    buffer_append(&l->fault_log, &t, sizeof t);
    if (data.size) buffer_append(&l->fault_log, data.data, data.size);
}

void live_fault_add(struct live *l, const struct plan *plan, int64_t now) {
    if (!plan || !plan->directives.count) return;
    os_lock(&l->fault_mutex);
    faults_add(l->faults, plan, now);
    note_told(l, TOLD_ADD, now, (uint32_t)plan->directives.count,
              bytes_of(plan->directives.at, plan->directives.count * sizeof *plan->directives.at));
    os_unlock(&l->fault_mutex);
}

static struct face_row row_of(void *rows, uint16_t node) {
    return ((const struct face_row *)rows)[node];
}

void live_look_for_targets(struct live *l, struct live_targets *out) {
    target_view_init(&out->view, &l->config, row_of, out->rows);
    live_look(l, shards_first(&l->config.shards), &out->view.seen);
    for (uint16_t i = 1; i <= out->view.seen.nodes; i++) {
        struct shown *shown = l->nodes[i].shown;
        robust_lock(&shown->mutex);
        out->rows[i] = shown->view.up ? shown->view.row : (struct face_row){0};
        os_unlock(&shown->mutex);
    }
}

/* Called with the mutex held. It releases the mutex while it looks at the nodes. */
static void tell_roles(struct live *l) {
    struct live_targets targets;
    uint64_t random;
    if (!faults_next_with_roles(l->faults, &random)) return;
    os_unlock(&l->fault_mutex);
    live_look_for_targets(l, &targets);
    os_lock(&l->fault_mutex);
    const struct directive *d = faults_next_with_roles(l->faults, &random);
    if (!d) return;
    struct fault_roles roles = targets_cast(&targets.view, l->faults, d, random);
    faults_set_roles(l->faults, &roles);
    note_told(l, TOLD_ROLES, 0, 0, bytes_of(&roles, sizeof roles));
}

bool live_fault_take(struct live *l, int64_t until, struct fault_action *a, int64_t *due) {
    bool taken = false;
    os_lock(&l->fault_mutex);
    /* One due time per call, so that each action gets its own time. */
    while (!taken && (*due = faults_next(l->faults)) <= until) {
        tell_roles(l);
        taken = faults_take(l->faults, *due, a);
        note_told(l, TOLD_TAKE, *due, 0, (struct bytes){});
    }
    os_unlock(&l->fault_mutex);
    return taken;
}

bool live_fault_hit(struct live *l, const struct fault_action *a, uint16_t node, enum node_state was, int64_t now) {
    os_lock(&l->fault_mutex);
    bool prolongs = faults_hit(l->faults, a, node, was, now);
    note_told(l, TOLD_HIT, now, (uint32_t)was << 16 | node, bytes_of(a, sizeof *a));
    os_unlock(&l->fault_mutex);
    return prolongs;
}

void live_fault_note(struct live *l, const struct directive *d, enum fault_miss miss) {
    os_lock(&l->fault_mutex);
    faults_note(l->faults, d, miss);
    os_unlock(&l->fault_mutex);
}

void live_fault_clock(struct live *l, uint16_t node, struct node_clock *c, int64_t now) {
    os_lock(&l->fault_mutex);
    struct fault_skew skew = faults_skew(l->faults, node);
    os_unlock(&l->fault_mutex);
    clock_set(c, now, skew.offset, skew.since, skew.drift_ppm);
}

void live_fault_grow(struct live *l, uint16_t nodes) {
    os_lock(&l->fault_mutex);
    l->net.there = nodes;
    faults_grow(l->faults, nodes);
    note_told(l, TOLD_GROW, 0, nodes, (struct bytes){});
    os_unlock(&l->fault_mutex);
}

static bool read_told(struct reader *r, void *to, size_t size) {
    if (reader_left(r) < size) return false;
    memcpy(to, r->at, size);
    r->at += size;
    return true;
}

static bool replay_add(struct live *l, const struct told *t, struct reader *r) {
    struct plan plan = {0};
    struct directive d;
    for (uint32_t i = 0; i < t->number && read_told(r, &d, sizeof d); i++) plan_add(&plan, &d);
    bool whole = plan.directives.count == t->number;
    if (whole) faults_add(l->faults, &plan, t->now);
    plan_free(&plan);
    return whole;
}

static bool replay_one(struct live *l, const struct told *t, struct reader *r) {
    struct fault_action a;
    struct fault_roles roles;
    switch ((enum told_kind)t->kind) {
    case TOLD_ADD: return replay_add(l, t, r);
    case TOLD_TAKE: faults_take(l->faults, t->now, &a); return true;
    case TOLD_HIT:
        if (!read_told(r, &a, sizeof a)) return false;
        faults_hit(l->faults, &a, (uint16_t)t->number, (enum node_state)(t->number >> 16), t->now);
        return true;
    case TOLD_ROLES:
        if (!read_told(r, &roles, sizeof roles)) return false;
        faults_set_roles(l->faults, &roles);
        return true;
    case TOLD_GROW:
        l->net.there = (uint16_t)t->number;
        faults_grow(l->faults, (uint16_t)t->number);
        return true;
    }
    return false;
}

void live_fault_replay(struct live *l, struct bytes log) {
    struct reader r = reader_of(log);
    struct told t;
    os_lock(&l->fault_mutex);
    while (reader_left(&r)) CHECK(read_told(&r, &t, sizeof t) && replay_one(l, &t, &r)); /* both sides are one build */
    atomic_store_explicit(&l->calm, faults_calm(l->faults), memory_order_release);
    os_unlock(&l->fault_mutex);
}
