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

#include "base/array.h"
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
    ARRAY(uint32_t);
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
    ARRAY(struct point) points;
    ARRAY(struct awaiting) waits;
    size_t fixed; /* fixed: how many are no choices */
    ARRAY(struct choice) choices;
    struct numbers reasons, conflict, placed;
    ARRAY(struct pursuit) path;
    uint32_t *completed, *ranks; /* the members in order of completion, and the place of each there */
    uint32_t due;                /* the first of them that may not have committed */
};

#define ACTIONS_EACH(a, s, member)                                                                     \
    for (const struct action *a = (s)->t->actions.at + (s)->t->items[(s)->task.members[member]].first; \
         a < (s)->t->actions.at + actions_end((s)->t, (s)->task.members[member]); a++)

static void numbers_add(struct numbers *n, uint32_t number) {
    array_push(n, number);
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
    return a->writes && !s->t->versions.at[a->version].passing;
}

/* ---- what the history demands ---- */

static uint32_t event_new(struct schedule *s) {
    s->work--;
    return (uint32_t)array_push(&s->points, (struct point){NONE, UNPLACED});
}

/* An event pursues its newest wait first. */
static void wait_add(struct schedule *s, uint32_t event, uint32_t awaited) {
    size_t wait = array_push(&s->waits, (struct awaiting){event, awaited, s->points.at[event].waits});
    s->points.at[event].waits = (uint32_t)wait;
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
    for (const struct edge *e = &g->edges.at[g->from.at[from]]; e < &g->edges.at[g->from.at[from + 1]]; e++) {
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
    s->fixed = s->waits.count;
}

/* ---- placing events ---- */

static bool is_placed(const struct schedule *s, uint32_t event) {
    return s->points.at[event].place < PURSUED;
}

static void place(struct schedule *s, uint32_t event) {
    s->points.at[event].place = (uint32_t)s->placed.count;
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
        uint32_t event = s->placed.at[--s->placed.count], committer = committer_of(s, event);
        s->points.at[event].place = UNPLACED;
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
        const struct version *v = &s->t->versions.at[version];
        /* A serial transaction cannot wait for its own read. The graph puts the other readers before it. */
        if (s->serial && v->update != NONE && s->t->versions.at[v->update].writer == s->task.members[member]) continue;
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
        const struct awaiting *w = &s->waits.at[p->wait];
        p->next = w->next;
        s->work--;
        if (!is_placed(s, w->awaited)) return w->awaited;
    }
    return rival_awaited(s, p);
}

static void pursue(struct schedule *s, uint32_t event) {
    array_push(&s->path, (struct pursuit){event, s->points.at[event].waits});
    s->points.at[event].place = PURSUED;
}

/* ---- choices ---- */

static uint32_t choice_count(const struct schedule *s) {
    return (uint32_t)(s->waits.count - s->fixed);
}

static uint32_t choice_find(const struct schedule *s, struct rivals order) {
    for (uint32_t i = s->points.at[order.later].waits; i != NONE && i >= s->fixed; i = s->waits.at[i].next)
        if (s->waits.at[i].awaited == commit_of(s, order.earlier)) return i - (uint32_t)s->fixed;
    return NONE;
}

/* Unless it is a guess, the choices in s->conflict are its reasons. */
static uint32_t choice_add(struct schedule *s, struct rivals order, bool guess) {
    uint32_t number = choice_count(s), first = (uint32_t)s->reasons.count;
    for (size_t i = 0; i < s->conflict.count && !guess; i++) numbers_add(&s->reasons, s->conflict.at[i]);
    array_reach(&s->choices, number + 1u);
    s->choices.at[number] = (struct choice){order, first, (uint32_t)s->reasons.count, guess};
    wait_add(s, order.later, commit_of(s, order.earlier));
    return number;
}

static void reverse(struct schedule *s, struct rivals order) {
    choice_add(s, (struct rivals){order.later, order.earlier}, false);
    if (is_placed(s, order.earlier)) unplace(s, s->points.at[order.earlier].place);
}

/* Replaces the choices in s->conflict by the guesses that they rest on, in ascending order. */
static void guesses_find(struct schedule *s) {
    struct numbers *c = &s->conflict;
    size_t count = 0;
    for (size_t i = 0; i < c->count; i++, s->work--) {
        struct choice *one = &s->choices.at[c->at[i]];
        for (uint32_t k = one->first; k < one->end && !one->marked; k++) numbers_add(c, s->reasons.at[k]);
        one->marked = true;
    }
    for (size_t i = 0; i < c->count; i++) {
        struct choice *one = &s->choices.at[c->at[i]];
        if (one->marked && one->guess) c->at[count++] = c->at[i];
        one->marked = false;
    }
    c->count = count;
    sort_stable(c->at, count, sizeof *c->at, order_u32);
}

/* False: the conflict rests on no guess. */
static bool guess_reverse(struct schedule *s) {
    guesses_find(s);
    if (!s->conflict.count) return false;
    uint32_t last = s->conflict.at[--s->conflict.count];
    while (choice_count(s) > last) {
        const struct awaiting *w = &s->waits.at[--s->waits.count];
        s->points.at[w->event].waits = w->next;
    }
    s->reasons.count = s->choices.at[last].first;
    reverse(s, s->choices.at[last].order);
    return true;
}

/* The events on the path, from `event` on, wait for each other. False: no order avoids that. */
static bool cycle_break(struct schedule *s, uint32_t event) {
    const struct pursuit *end = s->path.at + s->path.count, *first = end - 1;
    const struct rivals *latest = NULL;
    while (first->event != event) first--;
    while (s->path.count) s->points.at[s->path.at[--s->path.count].event].place = UNPLACED;
    for (const struct pursuit *p = first; p < end; p++)
        if (p->wait == NONE && choice_find(s, p->order) == NONE &&
            (!latest || s->points.at[p->order.earlier].place > s->points.at[latest->earlier].place))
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
        if (!s->path.count) {
            while (s->due < s->task.count && is_placed(s, commit_of(s, s->completed[s->due]))) s->due++, s->work--;
            if (s->due == s->task.count) return VERDICT_OK;
            if (interrupt_seen()) break;
            pursue(s, commit_of(s, s->completed[s->due]));
        }
        uint32_t awaited = next_awaited(s, &s->path.at[s->path.count - 1]);
        if (awaited == NONE)
            place(s, s->path.at[--s->path.count].event);
        else if (s->points.at[awaited].place == UNPLACED)
            pursue(s, awaited);
        else if (!cycle_break(s, awaited))
            return VERDICT_VIOLATED;
    }
    return VERDICT_UNKNOWN;
}

static void schedule_end(struct schedule *s) {
    unplace(s, 0);
    while (s->nodes.count) s->events[s->nodes.at[--s->nodes.count]] = NONE;
    while (s->versions.count) s->readings[s->versions.at[--s->versions.count]] = NONE;
    s->points.count = s->waits.count = s->reasons.count = s->path.count = s->due = 0;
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
                         .events = nones_new(g->transactions + g->links.count),
                         .readings = nones_new(t->versions.count),
                         .latest = nones_new(t->keys.count),
                         .replaced = nones_new(t->versions.count),
                         .completed = nones_new(t->count),
                         .ranks = nones_new(t->count)};
    return mem_copy(&s, sizeof s);
}

void schedule_close(struct schedule *s) {
    void *arrays[] = {s->events,      s->readings,  s->latest,   s->replaced,   s->nodes.at,
                      s->versions.at, s->points.at, s->waits.at, s->choices.at, s->reasons.at,
                      s->conflict.at, s->placed.at, s->path.at,  s->completed,  s->ranks};
    for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++) free(arrays[i]);
    free(s);
}

#undef ACTIONS_EACH
