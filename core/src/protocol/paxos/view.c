/* Paxos's read-only functions: status, inspect, fingerprint, invariants. */
#include <inttypes.h>

#include "base/hash.h"
#include "protocol/paxos/paxos.h"
#include "protocol/shared/view.h"

/* A proposer is a candidate until a quorum has promised, and then a leader. A node that only accepts or learns takes no
 * proposals, so it reports no role. */
static uint8_t role_of(const struct paxos *p) {
    if (p->base.recovering) return QRT_ROLE_RECOVERING;
    if (!(p->roles & PAXOS_PROPOSER)) return QRT_ROLE_NONE;
    if (p->proposer.phase == PAXOS_IDLE) return QRT_ROLE_FOLLOWER;
    return p->proposer.phase == PAXOS_PREPARING ? QRT_ROLE_CANDIDATE : QRT_ROLE_LEADER;
}

void paxos_status(const void *state, struct protocol_status *s) {
    const struct paxos *p = state;
    *s = (struct protocol_status){
        .role = role_of(p),
        .leader = p->proposer.phase == PAXOS_ACCEPTING ? p->base.node : 0,
        .term = p->proposer.ballot,
        .first = 1,
        .last = p->base.instances.highest,
        .commit = p->base.instances.known,
        .applied = p->base.instances.known,
    };
}

static const char *phase_name(uint8_t phase) {
    static const char *const names[] = {"idle", "preparing", "accepting"};
    return phase < sizeof names / sizeof *names ? names[phase] : "?";
}

void paxos_inspect(const void *state, inspect_fn *field, void *context) {
    const struct paxos *p = state;
    const struct paxos_proposer *a = &p->proposer;
    char roles[32];
    text_format(roles, sizeof roles, "%s%slearner", p->roles & PAXOS_PROPOSER ? "proposer " : "",
                p->roles & PAXOS_ACCEPTOR ? "acceptor " : "");
    field(context, "roles", roles);
    field(context, "phase", phase_name(a->phase));
    field(context, "recovering", p->base.recovering ? "true" : "false");
    view_number(field, context, "known", p->base.instances.known);
    view_number(field, context, "highest", p->base.instances.highest);
    view_number(field, context, "instance", paxos_instance_shown(p));
    view_number(field, context, "ballot", a->ballot);
    view_number(field, context, "adopted", a->adopted);
    view_number(field, context, "answers", set_count(&a->answered));
    view_number(field, context, "preempted", a->attempts);
    view_number(field, context, "waiting", p->base.waiting.count);
    if (!instances_fits(paxos_instance_shown(p))) return;
    const struct decree *shown = instances_at(&p->base.instances, paxos_instance_shown(p));
    view_number(field, context, "promised", shown->promised);
    view_number(field, context, "accepted", shown->accepted);
}

static uint64_t fold_proposer(uint64_t f, const struct paxos *p) {
    const struct paxos_proposer *a = &p->proposer;
    f = hash_fold(f, (uint64_t)a->phase | (uint64_t)a->preempted << 8 | (uint64_t)a->attempts << 16);
    f = hash_fold(hash_fold(f, a->instance), a->ballot);
    f = hash_fold(hash_fold(f, a->round_seen), a->adopted);
    f = set_fold(f, &a->answered);
    f = hash_fold(f, a->own_record ? a->own_record - p->base.stored : 0);
    f = hash_bytes(a->mine.data, a->mine.size, f);
    return hash_bytes(a->value.data, a->value.size, f);
}

uint64_t paxos_fingerprint(const void *state) {
    const struct paxos *p = state;
    uint64_t f = hash_fold(p->base.node, instances_fingerprint(&p->base.instances));
    f = hash_fold(f, (uint64_t)p->base.recovering | (uint64_t)p->base.asking << 1 | (uint64_t)p->started << 2);
    f = hash_fold_all(f, p->base.random.s, 4);
    f = hash_fold(hash_fold(f, p->heard), p->base.written - p->base.stored);
    f = hash_fold_all(f, p->base.waiting.at, p->base.waiting.count);
    return fold_proposer(f, p);
}

static void append(struct buffer *out, uint64_t number) {
    buffer_append(out, &number, sizeof number);
}

static void append_value(struct buffer *out, struct bytes value) {
    append(out, value.size);
    buffer_append(out, value.data, value.size);
}

/* An acceptor that knows a decision answers with it alone (invariant 4), and an idle proposer remembers nothing. The
 * number of attempts is left out, because it affects only timing. Written records are durable. */
void paxos_save_untimed(const void *state, struct buffer *out) {
    const struct paxos *p = state;
    const struct paxos_proposer *a = &p->proposer;
    append(out, (uint64_t)p->base.recovering | (uint64_t)p->base.asking << 1 | (uint64_t)p->started << 2 |
                    (uint64_t)a->preempted << 3 | (uint64_t)a->phase << 8);
    for (uint64_t i = 1; i <= p->base.instances.highest; i++) {
        const struct decree *d = instances_at(&p->base.instances, i);
        append(out, d->decided);
        append(out, d->decided ? 0 : d->promised);
        append(out, d->decided ? 0 : d->accepted);
        append_value(out, instances_value(&p->base.instances, i));
    }
    if (!a->phase) return;
    append(out, a->instance);
    append(out, a->ballot);
    append(out, a->round_seen);
    append(out, a->adopted);
    buffer_append(out, &a->answered, sizeof a->answered);
    append_value(out, bytes_of(a->mine.data, a->mine.size));
    append_value(out, bytes_of(a->value.data, a->value.size));
}

#define HOLDS(fact) VIEW_HOLDS(e, "paxos", p->base.node, fact)

bool paxos_invariants(const void *state, struct error *e) {
    const struct paxos *p = state;
    const struct paxos_proposer *a = &p->proposer;
    /* Enabled bugs break these invariants too, and the checkers must find those bugs from outside. */
    if (p->bugs || !p->started) return true;
    HOLDS(p->base.instances.known <= p->base.instances.highest);
    HOLDS(p->base.stored <= p->base.written);
    HOLDS(a->phase != PAXOS_IDLE || p->base.waiting.count == 0);
    if (p->base.instances.known < INSTANCES_MAX) {
        const struct decree *i = instances_at(&p->base.instances, p->base.instances.known + 1);
        HOLDS(i->accepted <= i->promised);
    }
    if (a->phase == PAXOS_IDLE) return true;
    HOLDS(p->roles & PAXOS_PROPOSER);
    HOLDS(!p->base.recovering);
    HOLDS(a->instance == p->base.instances.known + 1);
    HOLDS((uint16_t)a->ballot == p->base.node);
    HOLDS(a->ballot <= instances_at(&p->base.instances, a->instance)->promised);
    HOLDS(a->adopted < a->ballot);
    HOLDS(!a->own_record || a->own_record > p->base.stored);
    HOLDS(!a->own_record || !set_has(&a->answered, p->base.slot));
    HOLDS(set_count(&a->answered) <= (unsigned)(p->base.members.count - p->first_acceptor));
    HOLDS(p->base.waiting.count > 0);
    return true;
}
#undef HOLDS
