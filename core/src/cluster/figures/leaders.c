/* See leaders.h. */
#include "cluster/figures/leaders.h"

#include "base/order.h"
#include "cluster/cluster.h"
#include "cluster/figures/outages.h"
#include "protocol/crashes.h"

struct seat_of_node { /* what is known of a node in one group */
    uint16_t node, group;
    bool leads, counts;
    bool counted;       /* since its election */
    uint64_t term;      /* of that election */
    uint64_t voters[2]; /* as in QRT_KIND_MEMBERS */
    size_t lead;        /* its latest */
};

struct court { /* the cluster at one moment of its past */
    const struct runtime_config *config;
    uint16_t founders, needed; /* the first members of a group; see needed_of */
    ARRAY(struct seat_of_node) seats;
    bool runs[SIM_NODES_MAX + 1];
    struct fault_reach reaches[FAULT_NODES_MAX + 1];
    struct leads leads;
};

static bool is_judged_as(const struct protocol *p, const char *checker) {
    return p->user && p->judged_by && text_lists(p->judged_by, checker);
}

bool leader_is_expected(const struct cluster *c) {
    const struct protocol *p = c->config.protocol;
    return !p->leaderless || is_judged_as(p, "replicated-log") || is_judged_as(p, "acknowledged-log");
}

#define BY_RULE UINT16_MAX

/* How many members a leader must reach, itself included. BY_RULE: a quorum to commit. A class has a quorum if it is
 * judged as a replicated log, or if it declares how many nodes may crash. */
static uint16_t needed_of(const struct runtime_config *config, uint16_t members) {
    const struct protocol *p = config->protocol;
    if (config->options.nodes > FAULT_NODES_MAX) return 1;
    if (protocol_votes(p) || face_of(p)->needs_majority || is_judged_as(p, "replicated-log")) return BY_RULE;
    int down = p->user && p->model->states_crashes ? model_down(p->model->crashes, members) : 0;
    return down > 0 && down < members ? (uint16_t)(members - down) : 1;
}

static bool misses(const struct court *t, uint16_t from, uint16_t to) {
    return t->reaches[from].misses[(to - 1) / 64] >> (to - 1) % 64 & 1;
}

static bool reaches(const struct court *t, uint16_t leader, uint16_t node) {
    return node == leader || (t->runs[node] && !misses(t, leader, node) && !misses(t, node, leader));
}

static bool reaches_majority(const struct court *t, uint16_t leader, uint64_t voters) {
    int lead = 0;
    for (; voters; voters &= voters - 1) lead += reaches(t, leader, (uint16_t)(__builtin_ctzll(voters) + 1)) ? 1 : -1;
    return lead > 0;
}

static bool reaches_quorum(const struct court *t, const struct seat_of_node *s) {
    uint16_t members[SHARD_REPLICAS_MAX], count = 0;
    uint64_t reached[QUORUM_WORDS] = {0};
    if (t->needed == 1) return true;
    if (s->voters[0])
        return reaches_majority(t, s->node, s->voters[0]) &&
               (!s->voters[1] || reaches_majority(t, s->node, s->voters[1]));
    if (s->group) shards_members(&t->config->shards, s->group, members);
    for (uint16_t i = 0; i < t->founders; i++) {
        if (!reaches(t, s->node, s->group ? members[i] : i + 1)) continue;
        reached[i / 64] |= UINT64_C(1) << i % 64;
        count++;
    }
    return t->needed == BY_RULE ? quorum_rule_met(&t->config->quorum, QUORUM_WRITE, reached) : count >= t->needed;
}

static void set_counting(struct court *t, struct seat_of_node *s, bool counts, bool failed, int64_t now) {
    if (counts == s->counts) return;
    s->counts = counts;
    if (counts) {
        s->lead = array_push(&t->leads, (struct lead){now, ONGOING, s->term, s->node, s->group, s->counted});
        s->counted = true;
    } else {
        t->leads.at[s->lead].end = now;
        t->leads.at[s->lead].failed = failed;
    }
}

static void judge_seats(struct court *t, int64_t now) {
    uint64_t newest[SHARDS_MAX + 1] = {0};
    for (size_t i = 0; i < t->seats.count; i++) {
        const struct seat_of_node *s = &t->seats.at[i];
        if (s->leads && t->runs[s->node] && s->term > newest[s->group]) newest[s->group] = s->term;
    }
    for (size_t i = 0; i < t->seats.count; i++) {
        struct seat_of_node *s = &t->seats.at[i];
        bool failed = !t->runs[s->node] || (s->leads && !reaches_quorum(t, s));
        set_counting(t, s, s->leads && !failed && s->term == newest[s->group], failed, now);
    }
}

/* NULL: it has none, and `needed` is false. */
static struct seat_of_node *seat_of(struct court *t, const qrt_event *e, bool needed) {
    for (size_t i = 0; i < t->seats.count; i++)
        if (t->seats.at[i].node == e->node && t->seats.at[i].group == e->group) return &t->seats.at[i];
    if (!needed) return NULL;
    array_push(&t->seats, (struct seat_of_node){e->node, e->group});
    return array_last(&t->seats);
}

static void take_role(struct court *t, const qrt_event *e) {
    bool leads = e->detail == QRT_ROLE_LEADER;
    struct seat_of_node *s = seat_of(t, e, leads);
    if (!s || (leads && s->leads && s->term == e->term)) return;
    set_counting(t, s, false, false, e->time);
    s->leads = leads;
    s->term = e->term;
    s->counted = false;
}

static void take_event(struct court *t, const qrt_event *e) {
    if (e->node > SIM_NODES_MAX || e->group > SHARDS_MAX) return;
    if (e->kind == QRT_KIND_ROLE) return take_role(t, e);
    if (e->kind != QRT_KIND_MEMBERS) {
        t->runs[e->node] = e->kind == QRT_KIND_START || e->kind == QRT_KIND_RESUME;
        for (size_t i = 0; e->kind == QRT_KIND_CRASH && i < t->seats.count; i++)
            t->seats.at[i].leads &= t->seats.at[i].node != e->node;
    } else if (t->config->founders || t->config->shards.change) {
        struct seat_of_node *s = seat_of(t, e, true);
        s->voters[0] = e->link;
        s->voters[1] = e->value;
    }
}

/* All changes of one instant count together. Returns the first that comes after `time`. */
static size_t take_reaches(struct court *t, const struct fault_log *log, size_t i, int64_t time) {
    for (const struct fault_reach *r; i < log->reaches.count && (r = &log->reaches.at[i])->since <= time; i++) {
        t->reaches[r->node] = *r;
        if (i + 1 == log->reaches.count || r[1].since != r->since) judge_seats(t, r->since);
    }
    return i;
}

struct leads leads_of(const struct cluster *c, const qrt_event *events, size_t count) {
    const struct runtime_config *config = &c->config;
    struct court t = {config};
    t.founders = (uint16_t)shards_voters(&config->shards, config->founders ? config->founders : config->quorum.nodes);
    t.needed = needed_of(config, t.founders);
    struct fault_log log = c->runtime ? c->class->fault_log(c->runtime) : (struct fault_log){0};
    size_t reach = 0;
    for (size_t i = 0; i < count; i++) {
        reach = take_reaches(&t, &log, reach, events[i].time - 1);
        take_event(&t, &events[i]);
        judge_seats(&t, events[i].time);
    }
    take_reaches(&t, &log, reach, INT64_MAX);
    fault_log_free(&log);
    array_free(&t.seats);
    return t.leads;
}

struct intervals leads_shown(const struct cluster *c, const struct trace *t) {
    size_t count;
    qrt_event *landmarks = trace_landmarks(t, &count);
    scoped_array struct leads leads = leads_of(c, landmarks, count);
    struct intervals shown = {0};
    for (size_t i = 0; i < leads.count; i++) {
        const struct lead *l = &leads.at[i];
        if (l->end <= l->start) continue;
        struct interval *v = intervals_add(&shown, l->start, "leader", l->node);
        v->end = l->end;
        v->term = l->term;
        v->group = l->group;
    }
    free(landmarks);
    return shown;
}

/* ---- figures ---- */

static int by_beginning(const void *a, const void *b) {
    const struct period *x = a, *y = b;
    return (x->from > y->from) - (x->from < y->from);
}

/* Appends the periods in which a group had no leader, and returns its longest fail-over. A leader that resumes has not
 * failed over, but it may step down in that instant. *waited: how long the fail-over has taken that still lasts. */
static int64_t add_vacancies(const struct leads *leads, uint16_t group, int64_t now, struct periods *out,
                             int64_t *waited) {
    struct lead last = {0};
    int64_t longest = -1;
    for (size_t i = 0; i < leads->count; i++) {
        const struct lead *l = &leads->at[i];
        if (l->group != group || (l->resumes && l->end == l->start)) continue;
        if (l->start >= last.end) array_push(out, (struct period){last.end, l->start});
        if (last.failed && !l->resumes && l->start - last.end > longest) longest = l->start - last.end;
        if (l->end >= last.end) last = *l;
    }
    if (last.end == ONGOING) return longest;
    array_push(out, (struct period){last.end, ONGOING});
    if (last.failed && now - last.end > *waited) *waited = now - last.end;
    return longest;
}

struct leadership leadership_of(const struct cluster *c, const struct leads *leads, int64_t now) {
    scoped_array struct periods vacancies = {};
    struct leadership all = {.failover = -1};
    int64_t waited = -1, counted = 0;
    for (uint16_t group = shards_first(&c->config.shards); group <= c->config.shards.count; group++) {
        int64_t longest = add_vacancies(leads, group, now, &vacancies, &waited);
        if (longest > all.failover) all.failover = longest;
    }
    if (waited > all.failover) all.failover = ONGOING;
    sort_stable(vacancies.at, vacancies.count, sizeof *vacancies.at, by_beginning);
    for (size_t i = 0; i < vacancies.count; i++) {
        struct period p = vacancies.at[i];
        if ((!p.from || p.from < all.first) && p.to > all.first) all.first = p.to;
        if (p.to > now) p.to = now;
        if (p.to <= counted || p.to < p.from) continue;
        all.without += p.to - (p.from > counted ? p.from : counted);
        counted = p.to;
    }
    if (all.first == ONGOING) all.first = -1;
    return all;
}
