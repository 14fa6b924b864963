/* Three-phase commit (Skeen 1981, 1982; Bernstein, Hadzilacos and Goodman 1987, section 7.5). three_phase.h says where
 * the rest is.
 *
 * This file: the lifecycle of an instance, its log, recovery, dispatch, the interface table.
 *
 * An extra round between the votes and the commit tells every participant that all have agreed. So no node commits
 * while an operational participant is uncertain, and the operational ones can decide without their coordinator. That
 * needs a bound on delays, because only then does silence mean a crash. The fault model states this bound.
 *
 * Invariants
 *  1. A yes leaves the node only when the record that it is prepared is durable; a decision leaves only when its own
 *     record is durable.
 *  2. In the fault model no node commits while an operational participant is prepared and not precommitted.
 *  3. A node that has crashed since it voted takes no part in a decision, unless all participants have crashed and are
 *     back.
 *  4. Numbers are never given out twice: a record reserves them in blocks.
 *
 * A record is one of
 *
 *   u8 RESERVED | u64 sequence              up to it, numbers are this node's
 *   u8 PREPARED | u64 id | data             it has voted yes
 *   u8 DECIDED  | u64 id | u8 commit
 *
 * The precommitted state is not persisted, because a node that has crashed must not act on it. */
#include "protocol/three_phase/three_phase.h"

#include "protocol/draw.h"
#include "protocol/shared/models.h"
#include "protocol/untimed.h"

/* ---- the log ---- */

enum { ENTRY_PREPARED = 2, ENTRY_DECIDED = 3 };

void three_phase_prepare(struct three_phase *t, struct three_phase_live *x, struct bytes data) {
    struct writer w = commit_entry(&t->base, 9 + (size_t)data.size);
    write_u8(&w, ENTRY_PREPARED);
    write_u64(&w, x->id);
    writer_put(&w, data.data, data.size);
    commit_force(&t->base, x->id, ENTRY_PREPARED);
    x->own = OWN_PREPARED;
    commit_state(&t->base, x->id, QRT_TRANSACTION_PREPARED);
}

static void decide(struct three_phase *t, uint64_t id, bool commit, uint64_t token) {
    struct writer w = commit_entry(&t->base, 10);
    write_u8(&w, ENTRY_DECIDED);
    write_u64(&w, id);
    write_u8(&w, commit);
    commit_force(&t->base, id, ENTRY_DECIDED);
    commit_remember(&t->base, id, commit);
    commit_decided(&t->base, id, commit, token, 0);
}

void three_phase_decide(struct three_phase *t, struct three_phase_live *x, bool commit, const struct member_set *told) {
    decide(t, x->id, commit, x->token);
    commit_tell_all(&t->base, told, x->id, commit, 0);
    commit_end(&t->base, x);
}

void three_phase_abort_unheard(struct three_phase *t, uint64_t id) {
    decide(t, id, false, 0);
}

/* ---- recovery ---- */

static bool recall_prepared(struct three_phase *t, struct reader *in) {
    uint64_t id = read_u64(in);
    struct bytes data = {in->at, (uint32_t)reader_left(in)};
    struct transaction what;
    int taker = members_index(&t->base.members, transaction_node(id));
    if (in->failed || taker < 0 || commit_find(&t->base, id) || !commit_read(&t->base, data, &what)) return false;
    struct three_phase_live *x = commit_take(&t->base, id);
    x->everyone = x->writers = what.writers;
    set_add(&x->everyone, taker);
    x->own = OWN_PREPARED;
    x->recovering = true;
    return true;
}

static bool recall_decided(struct three_phase *t, struct reader *in) {
    uint64_t id = read_u64(in);
    bool commit = read_u8(in) != 0;
    if (in->failed || members_index(&t->base.members, transaction_node(id)) < 0) return false;
    struct three_phase_live *x = commit_find(&t->base, id);
    if (x) commit_forget(&t->base, x);
    commit_remember(&t->base, id, commit);
    return true;
}

static bool recall(struct three_phase *t, struct reader *in) {
    switch (read_u8(in)) {
    case ENTRY_RESERVED: return commit_recall_reserved(&t->base, in);
    case ENTRY_PREPARED: return recall_prepared(t, in);
    case ENTRY_DECIDED: return recall_decided(t, in);
    default: return false;
    }
}

static void on_record(struct three_phase *t, struct bytes data) {
    struct reader in = reader_of(data);
    if (!recall(t, &in)) outbox_reject(t->base.out, NULL, QRT_DROP_CORRUPT);
}

static void on_start(struct three_phase *t, uint8_t how) {
    commit_start(&t->base, how);
    for (struct three_phase_live *x = NULL; (x = commit_next(&t->base, x));) {
        commit_state(&t->base, x->id, QRT_TRANSACTION_PREPARED);
        three_phase_ask(t, x);
    }
}

/* ---- events ---- */

static void on_message(struct three_phase *t, const struct message *m) {
    int slot = members_sender(&t->base.members, t->base.out, m);
    if (slot < 0) return;
    switch (m->kind) {
    case WIRE_COMMIT_PREPARE: three_phase_on_prepare(t, m); break;
    case WIRE_COMMIT_VOTE: three_phase_on_vote(t, m, slot); break;
    case WIRE_COMMIT_PRECOMMIT: three_phase_on_precommit(t, m, slot); break;
    case WIRE_COMMIT_PRECOMMIT_ACK: three_phase_on_precommit_ack(t, m, slot); break;
    case WIRE_COMMIT_DECISION: three_phase_on_decision(t, m); break;
    case WIRE_COMMIT_STATE_REQUEST: three_phase_on_state_request(t, m, slot); break;
    case WIRE_COMMIT_STATE_REPLY: three_phase_on_state_reply(t, m, slot); break;
    default: outbox_reject(t->base.out, m, QRT_DROP_FOREIGN); break;
    }
}

static void on_timer(struct three_phase *t, uint32_t id) {
    struct three_phase_live *x = commit_of_timer(&t->base, id);
    if (!x) return;
    if (x->duty == THREE_COLLECT || x->duty == THREE_PRECOMMIT)
        three_phase_coordinator_timer(t, x);
    else
        three_phase_participant_timer(t, x);
}

static void three_phase_step(void *state, const struct event *e, struct outbox *out) {
    struct three_phase *t = state;
    t->base.out = out;
    switch ((enum event_kind)e->kind) {
    case EVENT_MESSAGE: on_message(t, e->as.message); break;
    case EVENT_PROPOSE: three_phase_on_propose(t, e); break;
    case EVENT_TIMER: on_timer(t, e->as.timer.id); break;
    case EVENT_RECORD: on_record(t, e->as.record.data); break;
    case EVENT_START: on_start(t, e->as.start.how); break;
    case EVENT_READ: outbox_reply(out, e->as.read.token, QRT_EUNSUPPORTED, 0); break;
    case EVENT_STORED: commit_stored(&t->base); break; /* the driver holds what waits for it */
    case EVENT_CHECKPOINT:
    case EVENT_OPINION:
    case EVENT_LOCAL:
    case EVENT_ROOM:
    case EVENT_CHANGE: break;
    }
    t->base.out = NULL;
}

/* ---- lifecycle ---- */

static void *three_phase_create(const struct protocol_config *c) {
    struct three_phase *t = commit_create(c, sizeof *t, sizeof(struct three_phase_live));
    memcpy(&t->options, c->options, sizeof t->options);
    t->base.refuse = t->options.refuse;
    t->base.live_most = (size_t)t->options.max_transactions;
    return t;
}

/* clang-format off */
#define OPTION(name, how, type, low, high, standard, help) \
    {#name, type, offsetof(struct three_phase_options, name), low, high, standard, NULL, help, .change = OPTION_##how}
static const struct option_spec option_specs[] = {
    OPTION(refuse, MAY_CHANGE, OPTION_REAL, 0, 1, "0",
           "share of plain proposals on which each participant votes no"),
    OPTION(phase_timeout, MAY_CHANGE, OPTION_DURATION, 0.001, 3600, "150ms",
           "longest duration of a round, including the disk; a node that is silent for longer counts as crashed"),
    OPTION(max_transactions, MAY_CHANGE, OPTION_INTEGER, 1, 1048576, "1024",
           "transactions in progress at one node before it refuses more"),
    {0},
};
#undef OPTION
/* clang-format on */

/* phase_timeout covers a round: a message, the write before its answer, and the answer. */
static int64_t delay_bound(const void *options) {
    return ((const struct three_phase_options *)options)->phase_timeout / 2;
}

static const qrt_option busy[] = {{"phase_timeout", "500ms"}, {0}};

static const struct fault_model model = {
    MODEL_SYNCHRONOUS,
    .tolerates_duplicates = true,
    .tolerates_skew = true,
    .crashes = "0",
    .liars = "0",
    .assumes = "a message, and the write before its answer, takes less than phase_timeout; no message is lost; nodes "
               "fail only by crashing; a restarted node waits for the others, and if all have crashed, for all of "
               "them; no node is Byzantine",
    .bound = delay_bound,
    .busy = busy,
};

static const struct protocol_campaign campaign = {
    .sometimes = "transaction-committed transaction-aborted transaction-refused coordinator-crashed termination-begun "
                 "crashed-in-step unsynced-lost sent-to-dead outcome-unknown",
    .draw = three_phase_draw,
    .lasting = {LASTING_WHOLE, .down = "n-1", .no_restarts = true},
};

static bool three_phase_waits(const void *state) {
    return commit_next(state, NULL);
}

/* Participants are alike until two of them run the termination protocol at once: then the lower rank wins. Where the
 * bounds allow that, the search notices it, and does without symmetry. */
static const struct protocol_untimed untimed = {
    .save = three_phase_save_untimed,
    .timers = UINT32_MAX,
    .options = "",
    .waits = three_phase_waits,
    .refused_by = transaction_refused_by,
    .role = untimed_one_role,
};

const struct protocol protocol_three_phase = {
    .name = "3pc",
    .synonyms = "three-phase three-phase-commit 3-phase-commit",
    .summary = "three-phase commit with its termination protocol: no blocking, given a bound on delays (Skeen 1981)",
    .judged_by = "atomic-commit",
    .leaderless = true,
    .values = true,
    .options = {"3pc", option_specs},
    .options_size = sizeof(struct three_phase_options),
    .model = &model,
    .create = three_phase_create,
    .destroy = commit_destroy,
    .clone = commit_clone,
    .fingerprint = three_phase_fingerprint,
    .step = three_phase_step,
    .status = commit_status,
    .inspect = three_phase_inspect,
    .invariants = three_phase_invariants,
    .campaign = &campaign,
    .pictures =
        &(const struct protocol_pictures){.words = transaction_words, .alias = commit_alias, .face = &three_phase_face},
    .untimed = &untimed,
};
