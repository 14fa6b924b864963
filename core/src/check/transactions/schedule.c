/* See schedule.h.
 *
 * A transaction starts, which takes its snapshot, and later commits. Under serializability both are one event. The
 * search places the commits in the order of completion, each after the events that it waits for. The graph gives most
 * waits. The others follow from the order in which two writers A and B of one key have started:
 *
 *   A commits before B starts, and the readers of A's version start before B commits.
 *
 * If events wait for each other in a cycle, one such order is wrong. The search reverses the latest, and keeps the others
 * as guesses. If a cycle has only orders that were chosen before, the search reverses the latest guess that they rest on
 * (conflict-directed backjumping; Prosser 1993). If they rest on no guess, there is no order.
 *
 * Invariants:
 *  1. Each placed event comes after all that it waits for. So the placed events are a witness once all have committed.
 *  2. A choice that is no guess follows from the graph and from its reasons, which are earlier choices. */
#include "check/transactions/schedule.h"

#include <stdlib.h>

#include "base/interrupt.h"
#include "base/order.h"
#include "record/history/callers.h"

#define UNPLACED NONE
#define PURSUED (NONE - 1)

/* Member i starts with event i. Further events are commits, links of chains, and "this version has been read". */
struct point {
    uint32_t waits; /* its newest wait, or NONE */
    uint32_t place; /* in `placed`; UNPLACED; or PURSUED: it is on the path */
};

struct awaiting {
    uint32_t event, awaited, next;
};

struct rivals { /* members that write the same key */
    uint32_t earlier, later;
};

struct choice { /* number i is also the wait fixed + i */
    struct rivals order;
    uint32_t first, end; /* its reasons */
    bool guess, marked;
};

struct pursuit { /* an event on the path; it waits for the next one there */
    uint32_t event;
    uint32_t next; /* the wait to look at next */
    uint32_t wait; /* the present wait; NONE: it follows from `order` */
    struct rivals order;
};

struct numbers {
    uint32_t *all;
    size_t count, capacity;
};

struct schedule {
    const struct transactions *t;
    const struct graph *g;
    enum isolation level;
    bool serial;
    /* These hold NONE between searches. */
    uint32_t *events;               /* by node of the graph: a member's start, or a link's event */
    uint32_t *readings;             /* by version: the event that follows the starts of all its readers */
    uint32_t *latest;               /* by key: the version of the writer that has started last */
    uint32_t *replaced;             /* by version of a started writer: the one before it */
    struct numbers nodes, versions; /* that have an event */

    struct schedule_task task;
    int64_t work;
    struct point *points;
    size_t point_count, point_capacity;
    struct awaiting *waits;
    size_t wait_count, wait_capacity, fixed; /* fixed: how many are no choices */
    struct choice *choices;
    size_t choice_capacity;
    struct numbers reasons, conflict, placed;
    struct pursuit *path;
    size_t depth, path_capacity;
    uint32_t *completed, *ranks; /* the members in order of completion, and the place of each there */
    uint32_t due;                /* the first of them that may not have committed */
};

#define ACTIONS_EACH(a, s, member)                                                                  \
    for (const struct action *a = (s)->t->actions + (s)->t->items[(s)->task.members[member]].first; \
         a < (s)->t->actions + actions_end((s)->t, (s)->task.members[member]); a++)

static void numbers_add(struct numbers *n, uint32_t number) {
    n->all = mem_grow(n->all, &n->capacity, n->count + 1, sizeof *n->all);
    n->all[n->count++] = number;
}

static const struct history_operation *member_operation(const struct schedule *s, uint32_t member) {
    return operation_of(s->t, s->task.members[member]);
}

static uint32_t commit_of(const struct schedule *s, uint32_t member) {
    return s->serial ? member : s->task.count + member;
}

/* NONE: the event is no commit. */
static uint32_t committer_of(const struct schedule *s, uint32_t event) {
    uint32_t member = event - commit_of(s, 0);
    return member < s->task.count ? member : NONE;
}

static bool is_last_write(const struct schedule *s, const struct action *a) {
    return a->writes && !s->t->versions[a->version].passing;
}

/* ---- what the history demands ---- */

static uint32_t event_new(struct schedule *s) {
    s->points = mem_grow(s->points, &s->point_capacity, s->point_count + 1, sizeof *s->points);
    s->points[s->point_count] = (struct point){NONE, UNPLACED};
    s->work--;
    return (uint32_t)s->point_count++;
}

/* An event pursues its newest wait first. */
static void wait_add(struct schedule *s, uint32_t event, uint32_t awaited) {
    s->waits = mem_grow(s->waits, &s->wait_capacity, s->wait_count + 1, sizeof *s->waits);
    s->waits[s->wait_count] = (struct awaiting){event, awaited, s->points[event].waits};
    s->points[event].waits = (uint32_t)s->wait_count++;
    s->work--;
}

static void node_name(struct schedule *s, uint32_t node, uint32_t event) {
    s->events[node] = event;
    numbers_add(&s->nodes, node);
}

/* The writers of a chain commit after that event. */
static void chain_take(struct schedule *s, uint32_t node, uint32_t awaited) {
    for (; node != NONE && s->events[node] == NONE; node = graph_link_at(s->g, node)->next) {
        uint32_t event = event_new(s), writer = s->events[graph_link_at(s->g, node)->transaction];
        node_name(s, node, event);
        wait_add(s, event, awaited);
        if (writer != NONE) wait_add(s, commit_of(s, writer), event);
        awaited = event;
    }
    if (node != NONE) wait_add(s, s->events[node], awaited);
}

static void edges_take(struct schedule *s, uint32_t member) {
    const struct graph *g = s->g;
    uint32_t from = s->task.members[member];
    unsigned relations = WRITE_WRITE | WRITE_READ | READ_WRITE;
    if (s->task.inferred) relations |= SEEN_WRITE | SEEN_MISS;
    if (s->task.inferred && isolation_order(s->level) != UNORDERED) relations |= LATE_WRITE | LATE_MISS;
    for (const struct edge *e = &g->edges[g->from[from]]; e < &g->edges[g->from[from + 1]]; e++) {
        if (!(e->relation & relations) || (e->to < g->transactions && s->events[e->to] == NONE)) continue;
        if (e->to >= g->transactions)
            chain_take(s, e->to, member);
        else if (e->relation & (READ_WRITE | SEEN_MISS | LATE_MISS))
            wait_add(s, commit_of(s, s->events[e->to]), member);
        else
            wait_add(s, s->events[e->to], commit_of(s, member));
    }
}

/* The graph has all that reads of lists and of initial values demand. */
static void reads_take(struct schedule *s, uint32_t member) {
    ACTIONS_EACH(a, s, member) {
        if (a->writes || a->before != NONE || a->version == NONE) continue;
        if (s->readings[a->version] == NONE) {
            s->readings[a->version] = event_new(s);
            numbers_add(&s->versions, a->version);
        }
        wait_add(s, s->readings[a->version], member);
    }
}

static void sessions_take(struct schedule *s) {
    struct callers callers = {0};
    for (uint32_t i = 0; i < s->task.count; i++) {
        const struct history_operation *op = member_operation(s, i);
        size_t *last = &callers_at(&callers, op->process)->last;
        if (*last != SIZE_MAX && history_follows(member_operation(s, (uint32_t)*last), op))
            wait_add(s, i, commit_of(s, (uint32_t)*last));
        if (op->outcome == HISTORY_OK) *last = i;
    }
    callers_free(&callers);
}

static bool is_writer(const struct schedule *s, uint32_t member) {
    ACTIONS_EACH(a, s, member) {
        if (a->writes) return true;
    }
    return false;
}

/* A member starts after the commits of all that had ended when it began. writers: only commits of writers wait, and only
 * for writers. */
static void time_take(struct schedule *s, bool writers) {
    uint32_t ended = 0, last = NONE;
    for (uint32_t i = 0; i < s->task.count; i++) {
        for (; ended < s->task.count; ended++) {
            uint32_t member = s->completed[ended];
            const struct history_operation *op = member_operation(s, member);
            if (op->outcome != HISTORY_OK || op->return_order >= member_operation(s, i)->invoke_order) break;
            if (writers && !is_writer(s, member)) continue;
            uint32_t event = event_new(s);
            wait_add(s, event, commit_of(s, member));
            if (last != NONE) wait_add(s, event, last);
            last = event;
        }
        if (last != NONE && (!writers || is_writer(s, i))) wait_add(s, writers ? commit_of(s, i) : i, last);
    }
}

static int completion_order(const void *a, const void *b, void *context) {
    const struct history_operation *x = member_operation(context, *(const uint32_t *)a),
                                   *y = member_operation(context, *(const uint32_t *)b);
    if ((x->outcome == HISTORY_OK) != (y->outcome == HISTORY_OK)) return x->outcome == HISTORY_OK ? -1 : 1;
    return order_u64(&x->return_order, &y->return_order);
}

static void schedule_begin(struct schedule *s) {
    uint32_t count = s->task.count;
    enum isolation_order order = isolation_order(s->level);
    for (uint32_t i = 0; i < count; i++) node_name(s, s->task.members[i], event_new(s));
    for (uint32_t i = 0; i < count && !s->serial; i++) event_new(s);
    for (uint32_t i = 0; i < count; i++) s->completed[i] = i;
    sort_stable_with(s->completed, count, sizeof *s->completed, completion_order, s);
    for (uint32_t i = 0; i < count; i++) s->ranks[s->completed[i]] = i;
    for (uint32_t i = 0; i < count && !s->serial; i++) wait_add(s, commit_of(s, i), i);
    for (uint32_t i = 0; i < count; i++) edges_take(s, i);
    for (uint32_t i = 0; i < count && s->t->registers; i++) reads_take(s, i);
    if (order != UNORDERED) sessions_take(s);
    if (order == BY_REAL_TIME || s->task.punctual) time_take(s, order != BY_REAL_TIME);
    s->fixed = s->wait_count;
}

/* ---- placing events ---- */

static bool is_placed(const struct schedule *s, uint32_t event) {
    return s->points[event].place < PURSUED;
}

static void place(struct schedule *s, uint32_t event) {
    s->points[event].place = (uint32_t)s->placed.count;
    numbers_add(&s->placed, event);
    if (event >= s->task.count) return;
    ACTIONS_EACH(a, s, event) {
        if (!is_last_write(s, a)) continue;
        s->replaced[a->version] = s->latest[a->key];
        s->latest[a->key] = a->version;
    }
}

static void unplace(struct schedule *s, size_t kept) {
    while (s->placed.count > kept) {
        uint32_t event = s->placed.all[--s->placed.count], committer = committer_of(s, event);
        s->points[event].place = UNPLACED;
        if (committer != NONE && s->ranks[committer] < s->due) s->due = s->ranks[committer];
        if (event >= s->task.count) continue;
        ACTIONS_EACH(a, s, event) {
            if (is_last_write(s, a)) s->latest[a->key] = s->replaced[a->version];
        }
    }
}

/* What a start or a commit waits for because another writer of its keys has started earlier; NONE: nothing. */
static uint32_t rival_awaited(struct schedule *s, struct pursuit *p) {
    bool starts = p->event < s->task.count;
    uint32_t member = starts ? p->event : committer_of(s, p->event);
    if (member == NONE) return NONE;
    ACTIONS_EACH(a, s, member) {
        s->work--;
        uint32_t version = !is_last_write(s, a) ? NONE : starts ? s->latest[a->key] : s->replaced[a->version];
        if (version == NONE) continue;
        const struct version *v = &s->t->versions[version];
        /* A serial transaction cannot wait for its own read. The graph puts the other readers before it. */
        if (s->serial && v->update != NONE && s->t->versions[v->update].writer == s->task.members[member]) continue;
        uint32_t awaited = starts && !s->serial ? commit_of(s, s->events[v->writer]) : s->readings[version];
        if (awaited == NONE || is_placed(s, awaited)) continue;
        p->order = (struct rivals){s->events[v->writer], member};
        return awaited;
    }
    return NONE;
}

/* NONE: the event may be placed. */
static uint32_t next_awaited(struct schedule *s, struct pursuit *p) {
    while ((p->wait = p->next) != NONE) {
        const struct awaiting *w = &s->waits[p->wait];
        p->next = w->next;
        s->work--;
        if (!is_placed(s, w->awaited)) return w->awaited;
    }
    return rival_awaited(s, p);
}

static void pursue(struct schedule *s, uint32_t event) {
    s->path = mem_grow(s->path, &s->path_capacity, s->depth + 1, sizeof *s->path);
    s->path[s->depth++] = (struct pursuit){event, s->points[event].waits};
    s->points[event].place = PURSUED;
}

/* ---- choices ---- */

static uint32_t choice_count(const struct schedule *s) {
    return (uint32_t)(s->wait_count - s->fixed);
}

static uint32_t choice_find(const struct schedule *s, struct rivals order) {
    for (uint32_t i = s->points[order.later].waits; i != NONE && i >= s->fixed; i = s->waits[i].next)
        if (s->waits[i].awaited == commit_of(s, order.earlier)) return i - (uint32_t)s->fixed;
    return NONE;
}

/* Unless it is a guess, the choices in s->conflict are its reasons. */
static uint32_t choice_add(struct schedule *s, struct rivals order, bool guess) {
    uint32_t number = choice_count(s), first = (uint32_t)s->reasons.count;
    for (size_t i = 0; i < s->conflict.count && !guess; i++) numbers_add(&s->reasons, s->conflict.all[i]);
    s->choices = mem_grow(s->choices, &s->choice_capacity, number + 1u, sizeof *s->choices);
    s->choices[number] = (struct choice){order, first, (uint32_t)s->reasons.count, guess};
    wait_add(s, order.later, commit_of(s, order.earlier));
    return number;
}

static void reverse(struct schedule *s, struct rivals order) {
    choice_add(s, (struct rivals){order.later, order.earlier}, false);
    if (is_placed(s, order.earlier)) unplace(s, s->points[order.earlier].place);
}

/* Replaces the choices in s->conflict by the guesses that they rest on, in ascending order. */
static void guesses_find(struct schedule *s) {
    struct numbers *c = &s->conflict;
    size_t count = 0;
    for (size_t i = 0; i < c->count; i++, s->work--) {
        struct choice *one = &s->choices[c->all[i]];
        for (uint32_t k = one->first; k < one->end && !one->marked; k++) numbers_add(c, s->reasons.all[k]);
        one->marked = true;
    }
    for (size_t i = 0; i < c->count; i++) {
        struct choice *one = &s->choices[c->all[i]];
        if (one->marked && one->guess) c->all[count++] = c->all[i];
        one->marked = false;
    }
    c->count = count;
    sort_stable(c->all, count, sizeof *c->all, order_u32);
}

/* False: the conflict rests on no guess. */
static bool guess_reverse(struct schedule *s) {
    guesses_find(s);
    if (!s->conflict.count) return false;
    uint32_t last = s->conflict.all[--s->conflict.count];
    while (choice_count(s) > last) {
        const struct awaiting *w = &s->waits[--s->wait_count];
        s->points[w->event].waits = w->next;
    }
    s->reasons.count = s->choices[last].first;
    reverse(s, s->choices[last].order);
    return true;
}

/* The events on the path, from `event` on, wait for each other. False: no order avoids that. */
static bool cycle_break(struct schedule *s, uint32_t event) {
    const struct pursuit *end = s->path + s->depth, *first = end - 1;
    const struct rivals *latest = NULL;
    while (first->event != event) first--;
    while (s->depth) s->points[s->path[--s->depth].event].place = UNPLACED;
    for (const struct pursuit *p = first; p < end; p++)
        if (p->wait == NONE && choice_find(s, p->order) == NONE &&
            (!latest || s->points[p->order.earlier].place > s->points[latest->earlier].place))
            latest = &p->order;
    s->conflict.count = 0;
    for (const struct pursuit *p = first; p < end; p++) {
        if (p->wait != NONE && p->wait >= s->fixed) numbers_add(&s->conflict, p->wait - (uint32_t)s->fixed);
        if (p->wait != NONE || (latest && p->order.earlier == latest->earlier && p->order.later == latest->later))
            continue;
        uint32_t choice = choice_find(s, p->order);
        numbers_add(&s->conflict, choice != NONE ? choice : choice_add(s, p->order, true));
    }
    if (latest) reverse(s, *latest);
    return latest || guess_reverse(s);
}

/* ---- the search ---- */

static enum verdict schedule_run(struct schedule *s) {
    while (s->work > 0) {
        if (!s->depth) {
            while (s->due < s->task.count && is_placed(s, commit_of(s, s->completed[s->due]))) s->due++, s->work--;
            if (s->due == s->task.count) return VERDICT_OK;
            if (interrupt_seen()) break;
            pursue(s, commit_of(s, s->completed[s->due]));
        }
        uint32_t awaited = next_awaited(s, &s->path[s->depth - 1]);
        if (awaited == NONE)
            place(s, s->path[--s->depth].event);
        else if (s->points[awaited].place == UNPLACED)
            pursue(s, awaited);
        else if (!cycle_break(s, awaited))
            return VERDICT_VIOLATED;
    }
    return VERDICT_UNKNOWN;
}

static void schedule_end(struct schedule *s) {
    unplace(s, 0);
    while (s->nodes.count) s->events[s->nodes.all[--s->nodes.count]] = NONE;
    while (s->versions.count) s->readings[s->versions.all[--s->versions.count]] = NONE;
    s->point_count = s->wait_count = s->reasons.count = s->depth = s->due = 0;
}

enum verdict schedule_search(struct schedule *s, const struct schedule_task *task, int64_t *work) {
    s->task = *task;
    s->work = *work;
    schedule_begin(s);
    enum verdict verdict = schedule_run(s);
    schedule_end(s);
    *work = s->work;
    return verdict;
}

static uint32_t *nones_new(size_t count) {
    uint32_t *all = mem_alloc(count * sizeof *all);
    for (size_t i = 0; i < count; i++) all[i] = NONE;
    return all;
}

struct schedule *schedule_open(const struct transactions *t, const struct graph *g, enum isolation level) {
    struct schedule s = {t,
                         g,
                         level,
                         isolation_base(level) == SERIALIZABLE,
                         .events = nones_new(g->transactions + g->link_count),
                         .readings = nones_new(t->version_count),
                         .latest = nones_new(t->key_count),
                         .replaced = nones_new(t->version_count),
                         .completed = nones_new(t->count),
                         .ranks = nones_new(t->count)};
    return mem_copy(&s, sizeof s);
}

void schedule_close(struct schedule *s) {
    void *arrays[] = {s->events,       s->readings,   s->latest, s->replaced,  s->nodes.all,
                      s->versions.all, s->points,     s->waits,  s->choices,   s->reasons.all,
                      s->conflict.all, s->placed.all, s->path,   s->completed, s->ranks};
    for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++) free(arrays[i]);
    free(s);
}

#undef ACTIONS_EACH
