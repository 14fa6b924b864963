/* Searches each group of connected transactions for an order (schedule.h). Transactions are connected if they use the
 * same key, or if the level keeps the order of their client.
 *
 * Real time connects no groups. If a ended before b began, and c before d, then a ended before d began, or c before b. So
 * a cycle through several groups has a shortcut, as in the proof that linearizability is local (Herlihy and Wing 1990).
 * That does not hold for a client's operations with equal times, which therefore connect. */
#include <stdlib.h>

#include "base/order.h"
#include "check/transactions/schedule.h"
#include "record/history/callers.h"

/* Work is counted in events and waits, so a verdict is the same on every machine. */
#define WORK_LEAST 20000000
#define WORK_PER_ACTION 1000

static uint32_t root_of(uint32_t *parents, uint32_t i) {
    while (parents[i] != i) i = parents[i] = parents[parents[i]];
    return i;
}

static void join(uint32_t *parents, uint32_t a, uint32_t b) {
    a = root_of(parents, a), b = root_of(parents, b);
    parents[a > b ? a : b] = a > b ? b : a;
}

/* For each transaction, the first one of its group. The caller frees them. */
static uint32_t *groups_find(const struct transactions *t, enum isolation_order order) {
    uint32_t *parents = mem_alloc(t->count * sizeof *parents), *users = mem_zero(t->keys.count, sizeof *users);
    struct callers callers = {0};
    for (uint32_t i = 0; i < t->count; i++) {
        const struct history_operation *op = operation_of(t, i);
        parents[i] = i;
        if (!t->items[i].committed) continue;
        for (const struct action *a = t->actions.at + t->items[i].first; a < t->actions.at + actions_end(t, i); a++) {
            if (users[a->key]) join(parents, i, users[a->key] - 1);
            users[a->key] = i + 1;
        }
        size_t *last = &callers_at(&callers, op->process)->last;
        bool overlaps = *last != SIZE_MAX && operation_of(t, (uint32_t)*last)->return_order >= op->invoke_order;
        if (*last != SIZE_MAX && (order == BY_SESSION || (order == BY_REAL_TIME && overlaps)))
            join(parents, i, (uint32_t)*last);
        if (op->outcome == HISTORY_OK) *last = i;
    }
    for (uint32_t i = 0; i < t->count; i++) parents[i] = root_of(parents, i);
    callers_free(&callers);
    free(users);
    return parents;
}

static int group_order(const void *a, const void *b, void *context) {
    const uint32_t *groups = context;
    return order_u32(&groups[*(const uint32_t *)a], &groups[*(const uint32_t *)b]);
}

static int64_t work_for(const struct transactions *t, const struct schedule_task *task) {
    int64_t work = WORK_LEAST;
    for (uint32_t i = 0; i < task->count; i++)
        work += WORK_PER_ACTION * (int64_t)(1 + actions_end(t, task->members[i]) - t->items[task->members[i]].first);
    return work;
}

static enum verdict group_search(struct schedule *s, struct schedule_task task, enum isolation level, int64_t work) {
    task.inferred = true;
    task.punctual = isolation_order(level) != BY_REAL_TIME;
    if (task.punctual && schedule_search(s, &task, &(int64_t){work}) == VERDICT_OK) return VERDICT_OK;
    task.punctual = false;
    return schedule_search(s, &task, &work);
}

/* Leaves out ever shorter stretches of members without which there still is no order, and returns how many stay. It uses
 * no inferred edge, because that would hide the transaction that shows it. */
static uint32_t violation_shrink(struct schedule *s, uint32_t *members, uint32_t count, int64_t work) {
    uint32_t *rest = mem_alloc(count * sizeof *rest);
    for (uint32_t length = count; length > 1;) {
        length = (length + 1) / 2;
        for (uint32_t end = count, start; end && work > 0; end = start) {
            start = end > length ? end - length : 0;
            memcpy(rest, members, start * sizeof *rest);
            memcpy(rest + start, members + end, (count - end) * sizeof *rest);
            struct schedule_task task = {rest, count - (end - start)};
            int64_t share = work / 8 + 1, left = share;
            if (schedule_search(s, &task, &left) == VERDICT_VIOLATED)
                memcpy(members, rest, (count = task.count) * sizeof *rest);
            work -= share - left;
        }
    }
    free(rest);
    return count;
}

static void violation_keep(const uint32_t *members, uint32_t count, enum isolation level, struct found *f) {
    free(f->steps[ANOMALY_NO_ORDER]); /* of a stronger level */
    f->steps[ANOMALY_NO_ORDER] = mem_alloc(count * sizeof(struct step));
    f->counts[ANOMALY_NO_ORDER] = count;
    f->unordered = level;
    for (uint32_t i = 0; i < count; i++) f->steps[ANOMALY_NO_ORDER][i] = (struct step){members[i], NONE, 0, 0};
}

enum verdict groups_search(const struct transactions *t, const struct graph *g, enum isolation level, struct found *f) {
    uint32_t *groups = groups_find(t, isolation_order(level)), *all = mem_alloc(t->count * sizeof *all), count = 0;
    struct schedule *s = schedule_open(t, g, level);
    enum verdict worst = VERDICT_OK;
    for (uint32_t i = 0; i < t->count; i++)
        if (t->items[i].committed) all[count++] = i;
    sort_stable_with(all, count, sizeof *all, group_order, groups);
    for (uint32_t first = 0, end = 0; first < count && worst != VERDICT_VIOLATED; first = end) {
        while (end < count && groups[all[end]] == groups[all[first]]) end++;
        struct schedule_task task = {all + first, end - first};
        int64_t work = work_for(t, &task);
        enum verdict verdict = group_search(s, task, level, work);
        if (verdict != VERDICT_OK) worst = verdict;
        if (verdict == VERDICT_VIOLATED)
            violation_keep(all + first, violation_shrink(s, all + first, task.count, work), level, f);
    }
    schedule_close(s);
    free(groups);
    free(all);
    return worst;
}
