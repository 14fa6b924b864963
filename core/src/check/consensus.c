/* The properties of consensus on numbered instances, judged from the trace (Lamport 2001, section 2.1; Lynch 1996,
 * section 6.1): which node decides what, how often, and on which quorum.
 *
 *   agreement       on_decide: no two decisions of an instance differ, on any nodes, across crashes
 *   validity        on_decide: a decided value was proposed
 *   integrity       on_decide: a node decides an instance once in each incarnation, and always the same value
 *   ballot-quorum   on_ballot: a ballot carries one value; on_decide: a quorum of acceptors has accepted it
 *
 * Why there is no false alarm. A decision is noted when it leaves the node, a proposal before the step that handles
 * it, an acceptance when it is durable and before it is sent. So the events that a decision rests on precede it in
 * the trace. A node that lost the record of a decision in a crash learns it again, in its next incarnation. Ballots
 * are judged only in protocols that note them. If the nodes' first start recovers a folder, the trace lacks the earlier
 * proposals and ballots. A decision that may rest on these is then judged only for agreement and integrity.
 *
 * The set of a node's decisions is its replicated value: the members agree while all have the same set. Termination
 * depends on time, so a campaign judges it, as progress. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/hash.h"
#include "base/lookup.h"
#include "base/memory.h"
#include "check/agreement.h"
#include "check/ballots.h"
#include "check/checker.h"

enum property_number { AGREEMENT, VALIDITY, INTEGRITY, BALLOT_QUORUM, PROPERTIES };

static const struct property_entry properties[PROPERTIES] = {
    {"agreement", "no two nodes decide differently in an instance, even across crashes", "decision(s)", "instance(s)"},
    {"validity", "a decided value was proposed", "decision(s)"},
    {"integrity", "a node decides an instance once; after a crash it decides the same again", "decision(s)"},
    {"ballot-quorum", "a ballot has one value, and a decided value was accepted by a quorum in one ballot",
     "ballot message(s) or decision(s)", .fixed_members = true, .lemma = true},
};

struct decision { /* of one node */
    uint64_t value;
    uint32_t incarnation;
    uint32_t next; /* another node's decision of the same instance, as position + 1; 0: the last */
    uint16_t node;
};

struct instance { /* with its first decision */
    uint64_t number, value;
    uint16_t node;   /* 0: no node has decided */
    uint16_t closer; /* the first node that gave an outcome, or 0 */
    uint8_t outcome;
    uint32_t latest; /* its newest decision, as position + 1 */
};

struct group {
    ARRAY(struct instance) instances; /* in the order of their first decisions */
    struct lookup instance_places;
    ARRAY(uint64_t) proposed; /* hashes of values */
    struct lookup places;     /* index of `proposed` */
    bool ballots;             /* the protocol notes ballots */
};

struct member {
    uint64_t known; /* a sum of hashes of its decisions, whatever their order */
    uint32_t incarnation;
};

struct consensus {
    ARRAY(struct group) groups;
    ARRAY(struct decision) decisions;
    ARRAY(struct member) members; /* by id */
    const struct check_config *config;
    struct ballots ballots;
    struct agreement agreement;
    struct agreement_clock clock;
    bool continued; /* the trace continues an earlier run, on its disks */
};

static struct group *group_of(struct consensus *c, uint16_t number) {
    array_reach(&c->groups, (size_t)number + 1);
    return &c->groups.at[number];
}

static uint64_t consensus_memory(const void *state) {
    const struct consensus *c = state;
    uint64_t taken = ballots_memory(&c->ballots) + array_bytes(&c->decisions);
    for (size_t i = 0; i < c->groups.count; i++)
        taken +=
            c->groups.at[i].instances.capacity * sizeof(struct instance) +
            (c->groups.at[i].proposed.capacity + c->groups.at[i].places.size + c->groups.at[i].instance_places.size) *
                8;
    return taken;
}

static void check_memory(const struct consensus *c, struct judge *j) {
    if (consensus_memory(c) > c->config->memory) j->spent = true;
}

/* ---- what was proposed ---- */

static bool was_proposed(const struct group *g, uint64_t value) {
    for (struct probe p = lookup_probe(&g->places, value); lookup_next(&p);)
        if (g->proposed.at[p.place] == value) return true;
    return false;
}

static void propose(struct group *g, uint64_t value) {
    if (was_proposed(g, value)) return;
    lookup_add(&g->places, value, g->proposed.count);
    array_push(&g->proposed, value);
}

/* ---- events ---- */

static void on_ballot(struct consensus *c, struct judge *j, const qrt_event *e) {
    const struct ballot *b = c->config->fixed_members && !c->config->no_lemmas ? ballots_event(&c->ballots, e) : NULL;
    if (!b) return;
    struct group *g = group_of(c, e->group);
    if (!g->ballots && g->instances.count && !c->continued) /* only now is it known that decisions need ballots */
        judge_violate(j, BALLOT_QUORUM, against(KIND(DECIDE), g->instances.at->node, 0, g->instances.at->number),
                      "n%u decided instance %" PRIu64 " before any acceptor had accepted a value",
                      g->instances.at->node, g->instances.at->number);
    g->ballots = true;
    judge_count(j, BALLOT_QUORUM);
    if (b->split)
        judge_violate(
            j, BALLOT_QUORUM,
            (struct counterpart){.kinds = KIND(BALLOT), .term = e->term, .detail = QRT_BALLOT_ACCEPT, .other = true},
            "round %" PRIu64 " of n%u carries two values in instance %" PRIu64 ", the second at n%u", e->term >> 16,
            (unsigned)(e->term & 0xffff), e->index, e->node);
}

static void judge_quorum(const struct consensus *c, struct judge *j, const qrt_event *e) {
    const struct ballot *b = ballots_find(&c->ballots, e->group, e->index, e->term);
    if (!b && c->continued) return;
    judge_count(j, BALLOT_QUORUM);
    if (!ballots_is_quorum(&c->ballots, e->group, b))
        judge_violate(j, BALLOT_QUORUM,
                      (struct counterpart){.kinds = KIND(BALLOT), .term = e->term, .detail = QRT_BALLOT_ACCEPTED},
                      "n%u decides instance %" PRIu64 " by round %" PRIu64
                      " of n%u, which %u acceptor(s) accepted: no quorum",
                      e->node, e->index, e->term >> 16, (unsigned)(e->term & 0xffff), b ? b->accepted : 0);
    else if (b->value != e->value)
        judge_violate(j, BALLOT_QUORUM,
                      (struct counterpart){.kinds = KIND(BALLOT), .term = e->term, .detail = QRT_BALLOT_ACCEPT},
                      "n%u decides in instance %" PRIu64 " another value than its ballot carried", e->node, e->index);
}

static struct decision *decision_of(struct consensus *c, const struct instance *i, uint16_t node) {
    for (uint32_t at = i->latest; at; at = c->decisions.at[at - 1].next)
        if (c->decisions.at[at - 1].node == node) return &c->decisions.at[at - 1];
    return NULL;
}

static void note_known(struct consensus *c, const qrt_event *e) {
    uint64_t decision[3] = {e->group, e->index, e->value};
    if (e->node > c->config->member_count) return;
    uint64_t now = c->members.at[e->node].known + hash_bytes(decision, sizeof decision, 0);
    agreement_change(&c->agreement, &c->clock, c->members.at[e->node].known, now, e->time);
    c->members.at[e->node].known = now;
}

static void judge_integrity(struct consensus *c, struct judge *j, struct instance *i, const qrt_event *e) {
    uint32_t incarnation = c->members.at[e->node].incarnation;
    struct decision *d = decision_of(c, i, e->node);
    judge_count(j, INTEGRITY);
    if (!d) {
        i->latest =
            (uint32_t)array_push(&c->decisions, (struct decision){e->value, incarnation, i->latest, e->node}) + 1;
        note_known(c, e);
        return;
    }
    if (d->value != e->value)
        judge_violate(j, INTEGRITY, against(KIND(DECIDE), e->node, 0, 0),
                      "n%u decides instance %" PRIu64 " a second time, and differently", e->node, e->index);
    else if (d->incarnation == incarnation)
        judge_violate(j, INTEGRITY, against(KIND(DECIDE), e->node, 0, 0),
                      "n%u decides instance %" PRIu64 " twice without a crash in between", e->node, e->index);
    d->incarnation = incarnation;
}

static struct instance *instance_of(struct group *g, uint64_t number) {
    uint64_t hash = hash_fold(0, number);
    for (struct probe p = lookup_probe(&g->instance_places, hash); lookup_next(&p);)
        if (g->instances.at[p.place].number == number) return &g->instances.at[p.place];
    lookup_add(&g->instance_places, hash, g->instances.count);
    array_push(&g->instances, (struct instance){.number = number});
    return array_last(&g->instances);
}

/* A decision on a transaction also has an outcome. */
static void judge_outcome(struct judge *j, struct instance *i, const qrt_event *e) {
    if (!i->closer) i->closer = e->node, i->outcome = e->detail;
    if (i->outcome != e->detail)
        judge_violate(j, AGREEMENT, (struct counterpart){KIND(DECIDE), .node = i->closer, .detail = i->outcome},
                      "n%u decides instance %" PRIu64 " with another outcome than n%u did", e->node, e->index,
                      i->closer);
}

static void on_decide(struct consensus *c, struct judge *j, const qrt_event *e) {
    struct group *g = group_of(c, e->group);
    struct instance *i = instance_of(g, e->index);
    judge_count(j, AGREEMENT);
    if (!i->node) {
        judge_among(j, AGREEMENT);
        i->node = e->node;
        i->value = e->value;
    } else if (i->value != e->value && i->node == e->node) {
        judge_violate(j, AGREEMENT, (struct counterpart){.kinds = KIND(DECIDE), .node = i->node, .other = true},
                      "n%u changes its decision in instance %" PRIu64, e->node, e->index);
    } else if (i->value != e->value) {
        judge_violate(j, AGREEMENT, (struct counterpart){.kinds = KIND(DECIDE), .node = i->node, .other = true},
                      "n%u and n%u decide differently in instance %" PRIu64, i->node, e->node, e->index);
    }
    if (e->detail) judge_outcome(j, i, e);
    bool proposed = was_proposed(g, e->value);
    if (proposed || !c->continued) judge_count(j, VALIDITY);
    if (!proposed && !c->continued)
        judge_violate(j, VALIDITY, (struct counterpart){0},
                      "n%u decides in instance %" PRIu64 " a value that was not proposed", e->node, e->index);
    judge_integrity(c, j, i, e);
    if (g->ballots) judge_quorum(c, j, e);
}

static void consensus_event(void *state, struct judge *j, const qrt_event *e) {
    struct consensus *c = state;
    if (j->spent || e->node == 0 || e->node >= QRT_CLIENT) return;
    if (e->node >= c->members.count) array_reach(&c->members, e->node + 1u);
    switch (e->kind) {
    case QRT_KIND_PROPOSE: propose(group_of(c, e->group), e->value); break;
    case QRT_KIND_START:
        if (!c->members.at[e->node].incarnation++ && e->detail == QRT_START_RECOVERED && !c->decisions.count &&
            !group_of(c, e->group)->proposed.count)
            c->continued = true;
        break;
    case QRT_KIND_STATE:
    case QRT_KIND_BALLOT: on_ballot(c, j, e); break;
    case QRT_KIND_DECIDE: on_decide(c, j, e); break;
    default: break;
    }
    check_memory(c, j);
}

/* ---- the interface ---- */

static uint16_t honest(const struct check_config *config) {
    return (uint16_t)(config->member_count - config->byzantine);
}

static void *consensus_create(const struct check_config *config) {
    struct consensus *c = mem_zero(1, sizeof *c);
    c->config = config;
    ballots_init(&c->ballots, config->member_count, config->quorum, config->rule);
    agreement_init(&c->agreement, honest(config));
    agreement_clock_init(&c->clock);
    return c;
}

static void consensus_destroy(void *state) {
    struct consensus *c = state;
    for (size_t i = 0; i < c->groups.count; i++) {
        array_free(&c->groups.at[i].instances);
        array_free(&c->groups.at[i].proposed);
        lookup_free(&c->groups.at[i].places);
        lookup_free(&c->groups.at[i].instance_places);
    }
    ballots_free(&c->ballots);
    agreement_free(&c->agreement);
    array_free(&c->groups);
    array_free(&c->decisions);
    array_free(&c->members);
    free(c);
}

static void *consensus_clone(const void *state) {
    const struct consensus *from = state;
    struct consensus *c = mem_copy(from, sizeof *from);
    ballots_clone(&c->ballots, &from->ballots);
    agreement_clone(&c->agreement, &from->agreement, honest(c->config));
    array_copy(&c->members, &from->members);
    array_copy(&c->groups, &from->groups);
    for (size_t i = 0; i < c->groups.count; i++) {
        struct group *g = &c->groups.at[i];
        array_copy(&g->instances, &g->instances);
        array_copy(&g->proposed, &g->proposed);
        lookup_clone(&g->places, &g->places);
        lookup_clone(&g->instance_places, &g->instance_places);
    }
    array_copy(&c->decisions, &from->decisions);
    return c;
}

static void consensus_measure(const void *state, int64_t now, struct agreement_measure *m) {
    agreement_measure_at(&((const struct consensus *)state)->clock, now, m);
    m->of = "decisions";
}

const struct checker consensus_checker = {
    .name = "consensus",
    .kinds = KIND(PROPOSE) | KIND(START) | KIND(STATE) | KIND(BALLOT) | KIND(DECIDE),
    .properties = properties,
    .property_count = PROPERTIES,
    .create = consensus_create,
    .destroy = consensus_destroy,
    .memory = consensus_memory,
    .clone = consensus_clone,
    .event = consensus_event,
    .measure = consensus_measure,
};
