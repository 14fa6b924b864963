/* See lemmas.h. */
#include <stdarg.h>
#include <stdlib.h>

#include "base/text.h"
#include "check/lemmas/parts.h"
#include "record/trace/asides.h"

#define KINDS_OF_LOGS                                                                                                \
    (KIND(CRASH) | KIND(TERM) | KIND(ROLE) | KIND(VOTE) | KIND(APPEND) | KIND(TRUNCATE) | KIND(ACK) | KIND(COMMIT) | \
     KIND(RESTORE) | KIND(MEMBERS) | KIND(STATE) | KIND(PERSIST) | KIND(STORED) | UINT64_C(1) << ASIDE_READ)

void lemma_broken(const struct step *s, enum lemma lemma, const char *format, ...) {
    struct lemmas_verdict *v = &s->lemmas->verdict;
    const qrt_event *e = s->event;
    if (v->broken) return;
    v->broken = s->lemmas->over = true;
    v->lemma = lemma;
    v->event = s->number;
    v->time = e->time;
    v->node = e->node;
    size_t at = e->group ? text_format(v->text, sizeof v->text, "shard %u: ", e->group) : 0;
    at += text_format(v->text + at, sizeof v->text - at, "n%u ", e->node);
    va_list args;
    va_start(args, format);
    text_print(v->text + at, sizeof v->text - at, format, args);
    va_end(args);
}

/* ---- members and their quorums ---- */

struct member *step_peer(const struct step *s, uint16_t node) {
    return is_node(node) ? s->group->members[node] : NULL;
}

static bool is_majority(uint64_t nodes, uint64_t voters) {
    return !voters || 2 * __builtin_popcountll(nodes & voters) > __builtin_popcountll(voters);
}

bool step_quorum(const struct step *s, const struct member *m, bool elects, uint64_t nodes) {
    const struct lemmas_config *c = &s->lemmas->config;
    if (!m->change) return c->quorum(c->context, s->event->group, elects, nodes);
    return is_majority(nodes, m->voters[0]) && is_majority(nodes, m->voters[1]);
}

static struct group *group_of(struct lemmas *l, uint16_t number) {
    if (number >= l->groups.count) array_reach(&l->groups, number + 1u);
    if (!l->groups.at[number]) l->groups.at[number] = mem_zero(1, sizeof(struct group));
    return l->groups.at[number];
}

static struct member *member_of(struct group *g, uint16_t node) {
    if (g->members[node]) return g->members[node];
    struct member *m = g->members[node] = mem_zero(1, sizeof *m);
    for (size_t i = 0; i < BY_NODE; i++) m->heard[i] = m->echoed[i] = NEVER;
    m->confirmed = m->leased = NEVER;
    g->nodes |= node_bit(node);
    return m;
}

/* ---- events ---- */

static void crash_all_groups(struct lemmas *l, const qrt_event *e, uint64_t number) {
    for (size_t i = 0; i < l->groups.count; i++) {
        qrt_event in_group = *e;
        in_group.group = (uint16_t)i;
        struct group *g = l->groups.at[i];
        if (g && g->members[e->node]) log_step(&(struct step){l, g, g->members[e->node], &in_group, number});
    }
}

static void check(struct lemmas *l, const qrt_event *e, uint64_t number) {
    if (e->kind == QRT_KIND_CRASH) return crash_all_groups(l, e, number);
    struct group *g = group_of(l, e->group);
    struct step s = {l, g, member_of(g, e->node), e, number};
    if (e->kind == QRT_KIND_SEND)
        messages_send(&s);
    else if (e->kind == QRT_KIND_RECEIVE)
        messages_receive(&s);
    else if (e->kind == ASIDE_READ)
        reads_answered(&s);
    else if (l->family == LEMMAS_BALLOTS)
        ballot_step(&s);
    else
        log_step(&s);
}

static void on_event(void *context, const qrt_event *e, uint64_t number) {
    struct lemmas *l = context;
    if (l->next.kinds >> e->kind & 1) l->next.event(l->next.context, e, number);
    if (l->over || !(l->kinds >> e->kind & 1)) return;
    if (is_node(e->node))
        check(l, e, number);
    else if (e->node && e->node < QRT_CLIENT)
        l->over = true;
}

/* ---- the interface ---- */

struct lemmas *lemmas_new(enum lemmas_family family) {
    struct lemmas *l = mem_zero(1, sizeof *l);
    l->family = family;
    l->kinds = family == LEMMAS_BALLOTS ? KIND(BALLOT) : KIND(START) | KINDS_OF_LOGS;
    if (family != LEMMAS_CHAIN) l->kinds |= KIND(SEND) | KIND(RECEIVE);
    return l;
}

void lemmas_free(struct lemmas *l) {
    if (!l) return;
    for (size_t i = 0; i < l->groups.count; i++) {
        for (size_t node = 0; l->groups.at[i] && node < BY_NODE; node++) free(l->groups.at[i]->members[node]);
        free(l->groups.at[i]);
    }
    for (size_t node = 0; node < BY_NODE; node++) free(l->sent[node]);
    array_free(&l->groups);
    free(l);
}

void lemmas_configure(struct lemmas *l, struct lemmas_config config) {
    l->config = config;
}

struct trace_sink lemmas_sink(struct lemmas *l, struct trace_sink next) {
    l->next = next;
    return (struct trace_sink){l->kinds | next.kinds, on_event, l};
}

const struct lemmas_verdict *lemmas_verdict(const struct lemmas *l) {
    return &l->verdict;
}
