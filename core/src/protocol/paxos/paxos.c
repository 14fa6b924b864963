/* Single-decree Paxos (Lamport, "The part-time parliament" 1998, "Paxos made simple" 2001): lifecycle, records,
 * dispatch. See paxos.h for the roles, the invariants and the other files. */
#include "protocol/paxos/paxos.h"

#include "base/hash.h"
#include "protocol/draw.h"
#include "protocol/shared/models.h"
#include "protocol/untimed.h"

/* on disk; never renumber */
enum { RECORD_ACCEPTOR = 1 };

#define RECORD_ACCEPTOR_SIZE 25u /* kind, instance, promised, accepted; the value follows */

bool paxos_ballot_fits(const struct paxos *p, uint64_t ballot) {
    int slot = members_index(&p->base.members, (uint16_t)ballot);
    return slot >= 0 && slot < p->proposers && paxos_round(ballot) >= 1 && paxos_round(ballot) < PAXOS_ROUND_MAX;
}

void paxos_note(struct paxos *p, uint8_t what, uint16_t peer, uint64_t instance, uint64_t ballot, uint64_t link,
                struct bytes value) {
    bool carries = what == QRT_BALLOT_ACCEPT || what == QRT_BALLOT_ACCEPTED || (what == QRT_BALLOT_PROMISE && link);
    outbox_note(p->base.out, QRT_KIND_BALLOT, what, peer, ballot, instance, link,
                carries ? hash_bytes(value.data, value.size, 0) : 0);
}

/* Records */

uint64_t paxos_save(struct paxos *p, uint64_t instance) {
    const struct decree *i = instances_at(&p->base.instances, instance);
    struct bytes value = i->accepted ? instances_value(&p->base.instances, instance) : (struct bytes){0};
    size_t size = RECORD_ACCEPTOR_SIZE + value.size;
    struct writer w = writer_of(outbox_persist(p->base.out, size, instance, i->promised), size);
    write_u8(&w, RECORD_ACCEPTOR);
    write_u64(&w, instance);
    write_u64(&w, i->promised);
    write_u64(&w, i->accepted);
    writer_put(&w, value.data, value.size);
    return ++p->base.written;
}

static bool replay_acceptor(struct paxos *p, struct reader *in) {
    uint64_t instance = read_u64(in), promised = read_u64(in), accepted = read_u64(in);
    struct bytes value = {in->at, (uint32_t)reader_left(in)};
    if (in->failed || !instances_fits(instance) || value.size > DECISION_VALUE_MAX ||
        (promised && !paxos_ballot_fits(p, promised)) || (accepted && !paxos_ballot_fits(p, accepted)))
        return false;
    struct decree *i = instances_edit(&p->base.instances, instance);
    i->promised = promised;
    i->accepted = accepted;
    if (!i->decided) instances_put(&p->base.instances, instance, value);
    return true;
}

static bool replay_decision(struct paxos *p, struct reader *in) {
    uint64_t instance = read_u64(in), ballot = read_u64(in);
    return paxos_ballot_fits(p, ballot) && decisions_recall(&p->base, instance, ballot, in);
}

static void on_record(struct paxos *p, struct bytes data) {
    struct reader in = reader_of(data);
    bool sound = false;
    switch (read_u8(&in)) {
    case RECORD_ACCEPTOR: sound = replay_acceptor(p, &in); break;
    case RECORD_DECISION: sound = replay_decision(p, &in); break;
    case RECORD_RECOVERING: sound = p->base.recovering = true; break;
    default: break;
    }
    if (!sound) decisions_damaged(&p->base);
}

static void on_start(struct paxos *p, uint8_t how) {
    decisions_start(&p->base, how);
    p->started = true;
    p->heard = p->base.instances.known;
    outbox_note(p->base.out, QRT_KIND_STATE, p->roles, 0, 0, 0, 0, 0);
    decisions_learn_later(&p->base, PAXOS_TIMER_LEARN, p->options.learn_interval);
}

/* Events */

static void on_message(struct paxos *p, const struct message *m) {
    int slot = members_sender(&p->base.members, p->base.out, m);
    if (slot < 0) return;
    switch (m->kind) {
    case WIRE_PAXOS_PREPARE: paxos_on_prepare(p, m); break;
    case WIRE_PAXOS_PROMISE: paxos_on_promise(p, m, slot); break;
    case WIRE_PAXOS_ACCEPT: paxos_on_accept(p, m); break;
    case WIRE_PAXOS_ACCEPTED: paxos_on_accepted(p, m, slot); break;
    case WIRE_PAXOS_REFUSE: paxos_on_refuse(p, m, slot); break;
    case WIRE_PAXOS_LEARN: paxos_on_learn(p, m); break;
    case WIRE_PAXOS_ASK: paxos_on_ask(p, m); break;
    default: outbox_reject(p->base.out, m, QRT_DROP_FOREIGN); break;
    }
}

static void on_timer(struct paxos *p, uint32_t id) {
    if (id == PAXOS_TIMER_BALLOT) paxos_on_ballot_timer(p);
    if (id == PAXOS_TIMER_LEARN) paxos_on_learn_timer(p);
}

static bool paxos_grows(const struct message *m) {
    return m->kind == WIRE_PAXOS_ACCEPT || m->kind == WIRE_PAXOS_LEARN;
}

static void paxos_step(void *state, const struct event *e, struct outbox *out) {
    struct paxos *p = state;
    p->base.out = out;
    switch ((enum event_kind)e->kind) {
    case EVENT_MESSAGE: on_message(p, e->as.message); break;
    case EVENT_STORED:
        p->base.stored++;
        paxos_on_own_record(p);
        break;
    case EVENT_PROPOSE: paxos_on_propose(p, e); break;
    case EVENT_TIMER: on_timer(p, e->as.timer.id); break;
    case EVENT_READ: outbox_reply(out, e->as.read.token, QRT_EUNSUPPORTED, 0); break;
    case EVENT_RECORD: on_record(p, e->as.record.data); break;
    case EVENT_START: on_start(p, e->as.start.how); break;
    case EVENT_CHECKPOINT:
    case EVENT_OPINION:
    case EVENT_LOCAL:
    case EVENT_ROOM:
    case EVENT_CHANGE: break;
    }
    p->base.out = NULL;
}

/* Lifecycle */

static uint16_t count_acceptors(const void *options, uint16_t members) {
    int64_t wanted = ((const struct paxos_options *)options)->acceptors;
    return wanted > 0 && wanted < members ? (uint16_t)wanted : members;
}

static void assign_roles(struct paxos *p) {
    int64_t proposers = p->options.proposers;
    p->first_acceptor = (uint16_t)(p->base.members.count - count_acceptors(&p->options, p->base.members.count));
    uint16_t most = p->first_acceptor ? p->first_acceptor : p->base.members.count;
    p->proposers = proposers > 0 && proposers < most ? (uint16_t)proposers : most;
    p->roles = PAXOS_LEARNER;
    if (p->base.slot < p->proposers) p->roles |= PAXOS_PROPOSER;
    if (p->base.slot >= p->first_acceptor) p->roles |= PAXOS_ACCEPTOR;
}

static void *paxos_create(const struct protocol_config *c) {
    const struct paxos_options *options = c->options;
    struct paxos *p = decisions_create(c, sizeof *p, options->max_waiting, options->instances);
    p->options = *options;
    p->bugs = c->bugs;
    p->acts = c->acts;
    assign_roles(p);
    p->quorum = quorum_rule_or_majority(c->quorum, (uint32_t)(p->base.members.count - p->first_acceptor));
    return p;
}

static void paxos_destroy(void *state) {
    struct paxos *p = state;
    buffer_free(&p->proposer.mine);
    buffer_free(&p->proposer.value);
    decisions_destroy(p);
}

static void *paxos_clone(const void *state) {
    const struct paxos *from = state;
    struct paxos *p = decisions_clone(from, sizeof *from);
    p->proposer.mine = buffer_copy(&from->proposer.mine);
    p->proposer.value = buffer_copy(&from->proposer.value);
    return p;
}

static qrt_status paxos_fits(const void *options, uint16_t members, struct error *e) {
    const struct paxos_options *o = options;
    long long acceptors = o->acceptors, proposers = o->proposers, others = members - acceptors;
    if (acceptors > members)
        return error_set(e, QRT_ERANGE, "acceptors=%lld needs as many nodes, there are %u", acceptors, members);
    long long most = acceptors && others ? others : members;
    if (proposers > most)
        return error_set(e, QRT_ERANGE, "proposers=%lld needs as many nodes that may propose, there are %lld of %u",
                         proposers, most, members);
    return QRT_OK;
}

/* clang-format off */
#define OPTION(name, how, type, low, high, standard, help) \
    {#name, type, offsetof(struct paxos_options, name), low, high, standard, NULL, help, .change = OPTION_##how}
static const struct option_spec option_specs[] = {
    OPTION(acceptors, FIXED, OPTION_INTEGER, 0, MEMBERS_MAX, "0",
           "this many nodes, the last ones, only accept; 0: every node has all roles"),
    OPTION(proposers, FIXED, OPTION_INTEGER, 0, MEMBERS_MAX, "0",
           "only this many nodes, the first ones, propose; 0: all that may"),
    OPTION(thrifty, MAY_CHANGE, OPTION_BOOL, 0, 1, "false",
           "each phase first asks a random minimal quorum, and the others only after silence"),
    OPTION(retry, MAY_CHANGE, OPTION_DURATION, 0.0001, 3600, "20ms",
           "a proposer that hears no quorum for a random time of one to two times this asks again"),
    OPTION(backoff, MAY_CHANGE, OPTION_DURATION, 0.00001, 3600, "5ms",
           "longest pause of a proposer after a lost ballot; the pause is random, and its limit doubles with each "
           "lost ballot"),
    OPTION(learn_interval, MAY_CHANGE, OPTION_DURATION, 0.001, 3600, "100ms",
           "how often a node asks another for decisions: after a random time of one to two times this"),
    OPTION(max_waiting, MAY_CHANGE, OPTION_INTEGER, 1, 1048576, "65536",
           "waiting proposals at one node before it refuses more"),
    DECISIONS_OPTION(struct paxos_options),
    {0},
};
#undef OPTION

static const struct bug bugs[] = {
    [PAXOS_ACCEPT_WITHOUT_PROMISE] = {"accept-without-promise",
        "an acceptor accepts a higher ballot without recording it as promised", "agreement", "scylladb#6139"},
    [PAXOS_STALE_PROMISE_COUNTED] = {"stale-promise-counted",
        "a promise for an old ballot counts for the current one", "agreement", "MyPaxos#18"},
    [PAXOS_ONE_BALLOT_VARIABLE] = {"one-ballot-variable",
        "the promised ballot and the accepted ballot share a variable", "agreement", "arXiv 1906.10917"},
    {0},
};
/* clang-format on */

static const struct fault_model model = {
    MODEL_ASYNCHRONOUS,
    .crashes = "(n-1)/2",
    .liars = "0",
    .assumes = "synced writes survive; a node whose disk was wiped learns decisions, but no longer votes; no node is "
               "Byzantine",
};

static const struct protocol_members members = {
    .vote = true,
    .voters = count_acceptors,
};

static const struct protocol_log entries = {
    .entry = decisions_entry,
    .store = "multi-paxos",
};

static const struct protocol_deployment deployment = {
    .grows = paxos_grows,
};

static const struct protocol_campaign campaign = {
    .sometimes = "ballot-preempted value-adopted crashed-in-step unsynced-lost node-paused partition-dropped "
                 "message-lost corrupt-rejected sent-to-dead outcome-unknown",
    .draw = paxos_draw,
    .vary = paxos_vary,
    .finish = paxos_finish,
    .bugs = bugs,
    .lasting = {LASTING_SPLITS},
};

/* An id breaks ties between ballots, but a node without a proposal begins no ballot. */
static uint32_t paxos_role_untimed(const void *state) {
    return ((const struct paxos *)state)->roles;
}

/* The learn timer draws a random peer, so it does not fire. A node asks for missed decisions only when it hears of a
 * later instance. */
static const struct protocol_untimed untimed = {
    .save = paxos_save_untimed,
    .timers = 1u << PAXOS_TIMER_BALLOT,
    .options = "acceptors proposers instances",
    .decides_once = true,
    .role = paxos_role_untimed,
    .opaque_values = true,
    .pools = true,
    .waits = paxos_waits,
    .normal = paxos_normal,
    .normal_message = paxos_normal_message,
    .disk_loss = true,
};

const struct protocol protocol_paxos = {
    .name = "paxos",
    .synonyms = "synod basic-paxos single-paxos classic-paxos single-decree-paxos",
    .summary = "single decrees by ballots: proposers, acceptors, learners (Lamport 1998, 2001)",
    .judged_by = "consensus",
    .leaderless = true,
    .values = true,
    .options = {"paxos", option_specs},
    .options_size = sizeof(struct paxos_options),
    .model = &model,
    .create = paxos_create,
    .destroy = paxos_destroy,
    .clone = paxos_clone,
    .fingerprint = paxos_fingerprint,
    .step = paxos_step,
    .status = paxos_status,
    .inspect = paxos_inspect,
    .fits = paxos_fits,
    .invariants = paxos_invariants,
    .members = &members,
    .log = &entries,
    .deployment = &deployment,
    .campaign = &campaign,
    .pictures = &(const struct protocol_pictures){.ballots = true, .face = &paxos_face},
    .untimed = &untimed,
};
