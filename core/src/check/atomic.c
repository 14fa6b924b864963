/* The properties of atomic commit (Bernstein, Hadzilacos and Goodman 1987, section 7.3), judged from the votes,
 * decisions and states that the nodes have noted:
 *
 *   AC1 atomicity         all nodes that decide reach the same decision
 *   AC2 decision-stable   no node reverses its decision, even after a crash
 *   AC3 commit-validity   commit only if all have voted yes (or were read-only)
 *   AC4 non-triviality    without failures, and with all votes yes, the decision is commit
 *   AC5 termination       cannot be judged on a finite trace: a campaign heals all faults and demands progress
 *
 * The members agree while no node that voted yes waits for a decision that another has made, and no two have decided
 * differently.
 *
 * Why there is no false alarm. Votes and decisions are noted when they leave the node, which is after their record
 * is durable. So a correct node cannot have forgotten what is judged here, and a vote always precedes the decision
 * that rests on it. A no is never taken back, even when the request arrives twice, because a vote is a function of
 * the request. For AC4 a timeout is a failure too: an abort is judged only if, since the transaction began, nothing
 * failed, nothing was dropped and no timer fired on any node.
 *
 * AC3 and AC4 need the number of participants, which the event that begins a transaction gives. Without it they are
 * unknown, unless a no, a failure or the votes of all members settle them. A protocol that notes neither votes nor
 * participants gives them nothing to judge. */
#include "check/atomic.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/hash.h"
#include "base/lookup.h"
#include "base/memory.h"
#include "base/text.h"
#include "check/agreement.h"
#include "check/checker.h"

#define NO_EPISODE UINT32_MAX

enum property_number { ATOMICITY, DECISION_STABLE, COMMIT_VALIDITY, NON_TRIVIALITY, PROPERTIES };

static const struct property_entry properties[PROPERTIES] = {
    {"atomicity", "all nodes that decide on a transaction decide the same", "decision(s)", "transaction(s)"},
    {"decision-stable", "no node reverses its decision on a transaction, even after crashes", "decision(s)"},
    {"commit-validity", "a transaction commits only if every participant has voted yes", "commit(s) with noted votes"},
    {"non-triviality", "a transaction commits if every participant votes yes and nothing fails",
     "decision(s) after all voted yes and nothing failed"},
};

struct seen {
    uint64_t id, digest, number;      /* number: of the event that began it, or else of its first event */
    int64_t begun;                    /* -1: not seen to begin */
    uint32_t participants, agreed;    /* participants (0: not known); how many voted yes or read-only */
    uint16_t refuser, aborter, first; /* a node that voted no; one that aborted; the first that decided; 0: no node */
    uint8_t outcome;                  /* 1 commit, 2 abort */
    bool torn, split;                 /* torn: decided both ways; split: its members differ now */
    uint32_t waiting;                 /* nodes that voted yes and have not decided */
};

struct seen_part {
    struct atomic_part part;
    int64_t doubted;  /* when it last became undecided */
    uint32_t episode; /* NO_EPISODE: not blocked */
    bool ready;       /* it is the manager, and has prepared; or it takes part, as the beginning says by link 1 */
};

struct atomic {
    ARRAY(struct seen);
    ARRAY(struct seen_part) parts; /* [i * stride + node] */
    struct lookup places;          /* in the list, by id */
    ARRAY(struct atomic_episode) episodes;
    uint16_t stride, member_count;
    bool shares_decisions, shares_votes; /* another checker judges those that are not about a transaction */
    bool votes;                          /* the protocol notes them */
    /* The first transaction that committed before any vote was noted, as position + 1; 0: no transaction did. */
    uint64_t unvoted;
    uint64_t last_failure; /* number of the last event that was a failure or a timeout */
    uint64_t limit;
    struct atomic_counts counts;
    struct agreement_clock clock;
};

/* The event being judged, with its context. */
struct step {
    struct atomic *atomic;
    struct judge *judge;
    const qrt_event *event;
    struct seen *seen;
    struct seen_part *mine;
};

/* ---- transactions by number ---- */

static struct seen *seen_find(const struct atomic *a, uint64_t id) {
    for (struct probe p = lookup_probe(&a->places, hash_fold(0, id)); lookup_next(&p);)
        if (a->at[p.place].id == id) return &a->at[p.place];
    return NULL;
}

static uint64_t memory_used(const struct atomic *a) {
    return array_bytes(a) + array_bytes(&a->parts) + a->places.size * sizeof *a->places.slots +
           array_bytes(&a->episodes);
}

/* NULL when memory is spent. */
static struct seen *seen_of(struct atomic *a, uint64_t id, uint64_t number) {
    struct seen *known = seen_find(a, id);
    if (known) return known;
    if (memory_used(a) > a->limit) return NULL;
    array_reserve(a, a->count + 1);
    array_reach(&a->parts, (a->count + 1) * a->stride);
    struct seen_part *parts = &a->parts.at[a->count * a->stride];
    for (uint16_t i = 0; i < a->stride; i++) parts[i] = (struct seen_part){.episode = NO_EPISODE};
    a->at[a->count] = (struct seen){.id = id, .number = number, .begun = -1};
    lookup_add(&a->places, hash_fold(0, id), a->count);
    return &a->at[a->count++];
}

static unsigned node_of(uint64_t id) {
    return (unsigned)(id >> 48);
}

struct transaction_name {
    char text[32];
};

static struct transaction_name name_of_transaction(uint64_t id) {
    struct transaction_name name;
    trace_print_index(name.text, sizeof name.text, id);
    return name;
}

/* ---- states ---- */

static bool is_undecided(uint8_t state) {
    return state == QRT_TRANSACTION_PREPARED || state == QRT_TRANSACTION_BLOCKED ||
           state == QRT_TRANSACTION_PRECOMMITTED || state == QRT_TRANSACTION_TERMINATING;
}

static void part_enter(struct atomic *a, struct seen_part *p, uint8_t state) {
    a->counts.undecided -= is_undecided(p->part.state);
    a->counts.undecided += is_undecided(state);
    p->part.state = state;
    p->part.forgot = p->part.decision && is_undecided(state);
}

static void episode_end(struct atomic *a, struct seen_part *p, int64_t now) {
    if (p->episode == NO_EPISODE) return;
    a->episodes.at[p->episode].until = now;
    p->episode = NO_EPISODE;
    a->counts.blocked--;
}

static void episode_begin(struct step *s) {
    struct atomic *a = s->atomic;
    const qrt_event *e = s->event;
    if (s->mine->episode != NO_EPISODE) return;
    s->mine->episode = (uint32_t)a->episodes.count;
    array_push(&a->episodes, (struct atomic_episode){e->index, e->node, e->peer, s->mine->doubted, e->time, INT64_MAX});
    a->counts.blocked++;
}

static void on_begun(struct step *s) {
    const qrt_event *e = s->event;
    s->atomic->counts.begun += s->seen->begun < 0 && !s->seen->outcome;
    s->seen->begun = e->time;
    s->seen->number = s->judge->number;
    s->seen->digest = e->value;
    s->mine->ready |= e->link == 1;
    s->seen->participants = e->term < UINT32_MAX ? (uint32_t)e->term : UINT32_MAX;
}

static void on_state(struct step *s) {
    const qrt_event *e = s->event;
    if (e->detail == QRT_TRANSACTION_BEGUN) {
        on_begun(s);
        return;
    }
    if (!is_undecided(s->mine->part.state)) s->mine->doubted = e->time;
    part_enter(s->atomic, s->mine, e->detail);
    s->mine->ready |= e->detail == QRT_TRANSACTION_PREPARED && e->peer == e->node;
    if (e->detail == QRT_TRANSACTION_BLOCKED) episode_begin(s);
    if (e->detail == QRT_TRANSACTION_COMMITTED || e->detail == QRT_TRANSACTION_ABORTED)
        episode_end(s->atomic, s->mine, e->time);
}

/* A crashed node is not blocked. After its restart it notes again the transactions for which it is prepared. A
 * state is noted before its record is durable, so the crash may have erased it. A decision still binds the node. */
static void on_crash(struct atomic *a, const qrt_event *e) {
    for (size_t i = 0; i < a->count; i++) {
        struct seen_part *p = &a->parts.at[i * a->stride + e->node];
        part_enter(a, p, 0);
        p->part.bound = false;
        episode_end(a, p, e->time);
    }
}

/* how: qrt_start. For reports only: the node's votes and decisions still bind it. */
static void on_disk_lost(struct atomic *a, uint16_t node, uint8_t how) {
    for (size_t i = 0; i < a->count; i++) {
        struct atomic_part *p = &a->parts.at[i * a->stride + node].part;
        if ((p->decision || p->vote == QRT_VOTE_YES) && p->lost != QRT_START_WIPED) p->lost = how;
    }
}

/* A crash may already tell the fate of the disk. A disk in memory shows its loss only at the next start. */
static uint8_t disk_loss_of(const qrt_event *e) {
    if (e->kind == QRT_KIND_START)
        return e->detail == QRT_START_WIPED || e->detail == QRT_START_DAMAGED ? e->detail : 0;
    if (e->kind != QRT_KIND_CRASH) return 0;
    if (e->detail == QRT_DISK_DAMAGED) return QRT_START_DAMAGED;
    return e->detail == QRT_DISK_WIPED || e->detail == QRT_DISK_GONE ? QRT_START_WIPED : 0;
}

/* ---- votes and decisions ---- */

static void note_split(struct step *s) {
    struct seen *t = s->seen;
    bool split = t->outcome && (t->waiting || t->torn);
    if (split != t->split) agreement_split(&s->atomic->clock, split, s->event->time);
    t->split = split;
}

static const char *did(uint8_t outcome) {
    return outcome == 1 ? "committed" : "aborted";
}

static void judge_same_decision(struct step *s) {
    const qrt_event *e = s->event;
    const struct seen *t = s->seen;
    judge_count(s->judge, ATOMICITY);
    if (!t->outcome) judge_among(s->judge, ATOMICITY);
    judge_count(s->judge, DECISION_STABLE);
    if (t->outcome && t->outcome != e->detail)
        judge_violate(s->judge, ATOMICITY,
                      (struct counterpart){.kinds = KIND(DECIDE), .node = t->first, .detail = t->outcome},
                      "n%u %s transaction %s, which n%u had %s", e->node, did(e->detail),
                      name_of_transaction(t->id).text, t->first, did(t->outcome));
    if (s->mine->part.decision && s->mine->part.decision != e->detail)
        judge_violate(s->judge, DECISION_STABLE,
                      (struct counterpart){.kinds = KIND(DECIDE), .node = e->node, .detail = s->mine->part.decision},
                      "n%u %s transaction %s, which it had %s before", e->node, did(e->detail),
                      name_of_transaction(t->id).text, did(s->mine->part.decision));
}

static void unknown_participants(struct step *s, size_t property, const struct seen *t) {
    judge_unknown(
        s->judge, property,
        "transaction %s"
        " was %s, but its participants are not known: it began in an earlier run, or no event gave their number. In "
        "your own protocol, note it as the term of a state event with detail %d",
        name_of_transaction(t->id).text, did(property == COMMIT_VALIDITY ? 1 : 2), QRT_TRANSACTION_BEGUN);
}

/* A manager's own vote leaves no node. A crash may keep its records, and drop the note that waited for them.
 * A user's class need not note that vote. */
static uint32_t yes_votes(const struct atomic *a, const struct seen *t) {
    const struct seen_part *parts = &a->parts.at[(size_t)(t - a->at) * a->stride];
    uint32_t count = t->agreed;
    for (uint16_t i = 1; i < a->stride && count < t->participants; i++) count += parts[i].ready && !parts[i].part.vote;
    return count;
}

static void judge_commit(struct step *s) {
    struct atomic *a = s->atomic;
    const struct seen *t = s->seen;
    if (t->refuser || t->participants || t->agreed >= a->member_count)
        judge_count(s->judge, COMMIT_VALIDITY);
    else if (a->votes)
        unknown_participants(s, COMMIT_VALIDITY, t);
    else if (!a->unvoted)
        a->unvoted = (uint64_t)(t - a->at) + 1;
    if (t->refuser)
        judge_violate(s->judge, COMMIT_VALIDITY,
                      (struct counterpart){.kinds = KIND(VOTE), .node = t->refuser, .detail = QRT_VOTE_NO},
                      "n%u committed transaction %s, but n%u had voted no", s->event->node,
                      name_of_transaction(t->id).text, t->refuser);
    else if (t->participants && yes_votes(a, t) < t->participants)
        judge_violate(s->judge, COMMIT_VALIDITY,
                      (struct counterpart){.kinds = KIND(STATE), .detail = QRT_TRANSACTION_BEGUN},
                      "n%u committed transaction %s when only %u of %u participant(s) had voted yes", s->event->node,
                      name_of_transaction(t->id).text, t->agreed, t->participants);
}

static bool undisturbed(const struct atomic *a, const struct seen *t) {
    return !t->refuser && a->last_failure <= t->number;
}

static bool must_commit(const struct atomic *a, const struct seen *t) {
    return t->participants && t->agreed >= t->participants && undisturbed(a, t);
}

/* Called at an abort, and at each new vote after it. */
static void judge_abort(struct step *s) {
    const struct seen *t = s->seen;
    if (!t->participants && t->agreed && undisturbed(s->atomic, t)) unknown_participants(s, NON_TRIVIALITY, t);
    if (!must_commit(s->atomic, t)) return;
    judge_violate(s->judge, NON_TRIVIALITY, against(KIND(VOTE), 0, 0, 0),
                  "n%u aborted transaction %s"
                  ", though all %u participants had voted yes and nothing had failed",
                  t->aborter, name_of_transaction(t->id).text, t->participants);
}

/* A vote can show that an earlier decision was wrong. first: the node had not voted before. */
static void judge_late_vote(struct step *s, bool first) {
    struct atomic *a = s->atomic;
    const struct seen *t = s->seen;
    if (!a->votes && a->unvoted) unknown_participants(s, COMMIT_VALIDITY, &a->at[a->unvoted - 1]);
    a->votes = true;
    if (t->outcome == 1 && first && s->event->detail == QRT_VOTE_NO) {
        judge_count(s->judge, COMMIT_VALIDITY);
        judge_violate(s->judge, COMMIT_VALIDITY,
                      (struct counterpart){.kinds = KIND(DECIDE), .node = t->first, .detail = 1},
                      "n%u votes no on transaction %s, which n%u has committed", s->event->node,
                      name_of_transaction(t->id).text, t->first);
    }
    if (!t->aborter || !first) return;
    if (must_commit(a, t)) judge_count(s->judge, NON_TRIVIALITY);
    judge_abort(s);
}

static void on_vote(struct step *s) {
    const qrt_event *e = s->event;
    uint8_t before = s->mine->part.vote;
    bool agreed = before == QRT_VOTE_YES || before == QRT_VOTE_READ_ONLY;
    if (e->detail == QRT_VOTE_NO) s->seen->refuser = e->node;
    if (e->detail != QRT_VOTE_NO && !agreed) s->seen->agreed++;
    if (e->detail == QRT_VOTE_NO && agreed) s->seen->agreed--;
    if (!s->mine->part.decision && e->detail == QRT_VOTE_YES) s->seen->waiting++;
    if (!s->mine->part.decision && before == QRT_VOTE_YES) s->seen->waiting--;
    s->mine->part.vote = e->detail;
    note_split(s);
    judge_late_vote(s, !before);
}

static void on_decide(struct step *s) {
    const qrt_event *e = s->event;
    struct atomic *a = s->atomic;
    if (e->detail != 1 && e->detail != 2) {
        for (size_t p = 0; p < PROPERTIES && (e->detail || !a->shares_decisions); p++)
            judge_unknown(s->judge, p,
                          "n%u decided transaction %s"
                          " with the outcome %u: decide with outcome=1 to commit, or outcome=2 to abort",
                          e->node, name_of_transaction(e->index).text, e->detail);
        return;
    }
    judge_same_decision(s);
    if (e->detail == 2) s->seen->aborter = e->node;
    if (must_commit(a, s->seen)) judge_count(s->judge, NON_TRIVIALITY);
    if (e->detail == 1)
        judge_commit(s);
    else
        judge_abort(s);
    if (!s->seen->outcome) {
        s->seen->outcome = e->detail;
        s->seen->first = e->node;
        a->counts.begun += s->seen->begun < 0; /* a user's protocol need not note the beginning */
        a->counts.committed += e->detail == 1;
        a->counts.aborted += e->detail == 2;
    }
    if (s->mine->part.vote == QRT_VOTE_YES && !s->mine->part.decision) s->seen->waiting--;
    s->seen->torn |= s->seen->outcome != e->detail;
    s->mine->part.decision = e->detail;
    s->mine->part.forgot = false;
    s->mine->part.bound = true;
    s->mine->part.lost = 0;
    note_split(s);
}

/* ---- dispatch ---- */

static bool about_transaction(const qrt_event *e) {
    if (e->kind == QRT_KIND_VOTE) return e->detail >= QRT_VOTE_YES && e->detail <= QRT_VOTE_READ_ONLY;
    return e->kind == QRT_KIND_DECIDE || e->kind == QRT_KIND_STATE;
}

static void unknown_vote(struct judge *j, const qrt_event *e) {
    for (size_t p = COMMIT_VALIDITY; p <= NON_TRIVIALITY; p++)
        judge_unknown(j, p, "n%u noted a vote with the detail %u: use %d for yes, %d for no, or %d for read-only",
                      e->node, e->detail, QRT_VOTE_YES, QRT_VOTE_NO, QRT_VOTE_READ_ONLY);
}

static void atomic_event(void *state, struct judge *j, const qrt_event *e) {
    struct atomic *a = state;
    if (__builtin_expect(j->spent, 0) || e->node == 0) return;
    if (e->node >= a->stride) {
        for (size_t p = 0; p < PROPERTIES && about_transaction(e); p++)
            judge_unknown(j, p, "n%u takes part in a transaction, but it is not a member", e->node);
        return;
    }
    if (!about_transaction(e)) {
        a->last_failure = j->number;
        if (e->kind == QRT_KIND_CRASH) on_crash(a, e);
        if (disk_loss_of(e)) on_disk_lost(a, e->node, disk_loss_of(e));
        if (e->kind == QRT_KIND_VOTE && (e->detail || !a->shares_votes)) unknown_vote(j, e);
        return;
    }
    struct seen *t = seen_of(a, e->index, j->number);
    if (!t) {
        j->spent = true;
        return;
    }
    struct step s = {a, j, e, t, &a->parts.at[(size_t)(t - a->at) * a->stride + e->node]};
    switch (e->kind) {
    case QRT_KIND_VOTE: on_vote(&s); break;
    case QRT_KIND_DECIDE: on_decide(&s); break;
    default: on_state(&s); break;
    }
}

/* ---- the interface ---- */

static void *atomic_create(const struct check_config *config) {
    struct atomic *a = mem_zero(1, sizeof *a);
    a->limit = config->memory;
    agreement_clock_init(&a->clock);
    a->member_count = (uint16_t)(config->member_count - config->byzantine);
    a->shares_decisions = checker_active(config, &consensus_checker) || checker_active(config, &election_checker);
    a->shares_votes = checker_active(config, &replicated_log_checker) || checker_active(config, &election_checker);
    a->stride = 1;
    for (uint16_t i = 0; i < config->member_count; i++)
        if (config->members[i] >= a->stride) a->stride = (uint16_t)(config->members[i] + 1);
    return a;
}

static void atomic_destroy(void *state) {
    struct atomic *a = state;
    array_free(a);
    array_free(&a->parts);
    lookup_free(&a->places);
    array_free(&a->episodes);
    free(a);
}

static void *atomic_clone(const void *state) {
    const struct atomic *from = state;
    struct atomic *a = mem_copy(from, sizeof *from);
    array_copy(a, from);
    array_copy(&a->parts, &from->parts);
    lookup_clone(&a->places, &from->places);
    array_copy(&a->episodes, &from->episodes);
    return a;
}

static void atomic_measure(const void *state, int64_t now, struct agreement_measure *m) {
    agreement_measure_at(&((const struct atomic *)state)->clock, now, m);
    m->of = "decisions";
}

/* Saves transactions by ascending id, so that the order in which they began does not matter. */
static void atomic_save(const void *state, struct buffer *out) {
    const struct atomic *a = state;
    for (size_t rank = 0; rank < a->count; rank++) {
        for (size_t i = 0; i < a->count; i++) {
            const struct seen *t = &a->at[i];
            size_t lower = 0;
            for (size_t k = 0; k < a->count; k++) lower += a->at[k].id < t->id;
            if (lower != rank) continue;
            const uint64_t facts[] = {t->id, t->participants, t->refuser != 0, t->outcome,
                                      t->participants && a->last_failure > t->number};
            buffer_append(out, facts, sizeof facts);
            for (const struct seen_part *p = &a->parts.at[i * a->stride]; p < &a->parts.at[(i + 1) * a->stride]; p++)
                buffer_append(out, (const uint8_t[]){p->part.vote, p->part.decision}, 2);
        }
    }
}

static uint64_t atomic_memory(const void *state) {
    return memory_used(state);
}

const struct checker atomic_checker = {
    .name = "atomic-commit",
    .kinds = KIND(START) | KIND(CRASH) | KIND(PAUSE) | KIND(TIMER) | KIND(DROP) | KIND(REJECT) | KIND(FAULT) |
             KIND(VOTE) | KIND(DECIDE) | KIND(STATE),
    .properties = properties,
    .property_count = PROPERTIES,
    .create = atomic_create,
    .destroy = atomic_destroy,
    .memory = atomic_memory,
    .clone = atomic_clone,
    .event = atomic_event,
    .measure = atomic_measure,
    .save = atomic_save,
};

bool atomic_counts_of(const struct checkers *c, struct atomic_counts *counts) {
    const struct atomic *a = checkers_state(c, &atomic_checker);
    *counts = a ? a->counts : (struct atomic_counts){0};
    if (a) counts->episodes = a->episodes.count;
    return a != NULL;
}

bool atomic_episode_at(const struct checkers *c, size_t i, struct atomic_episode *episode) {
    const struct atomic *a = checkers_state(c, &atomic_checker);
    if (!a || i >= a->episodes.count) return false;
    *episode = a->episodes.at[i];
    return true;
}

struct atomic_blocked atomic_blocked_of(const struct checkers *c) {
    enum { NAMED_MAX = 4 };
    struct atomic_blocked b = {.since = INT64_MAX};
    struct atomic_episode e;
    uint64_t known[(UINT16_MAX + 1) / 64] = {};
    for (size_t i = 0; c && atomic_episode_at(c, i, &e); i++) {
        if (e.until != INT64_MAX) continue;
        b.count += !(known[e.node / 64] >> e.node % 64 & 1);
        known[e.node / 64] |= UINT64_C(1) << e.node % 64;
        if (e.since < b.since) b.since = e.since;
    }
    size_t used = 0;
    for (unsigned n = 0, said = 0; said < b.count && said < NAMED_MAX; n++) {
        if (!(known[n / 64] >> n % 64 & 1)) continue;
        const char *gap = !said++ ? "" : said == b.count ? " and " : ", ";
        used += text_format(b.names + used, sizeof b.names - used, "%sn%u", gap, n);
    }
    if (b.count > NAMED_MAX) text_format(b.names + used, sizeof b.names - used, " and %u more", b.count - NAMED_MAX);
    return b;
}

uint64_t atomic_begun(const struct checkers *c, uint16_t node, uint64_t digest, int64_t since) {
    const struct atomic *a = checkers_state(c, &atomic_checker);
    if (!a) return 0;
    size_t i = a->count;
    uint64_t found = 0;
    while (i-- > 0 && (a->at[i].begun < 0 || a->at[i].begun >= since))
        if (a->at[i].begun >= 0 && node_of(a->at[i].id) == node && a->at[i].digest == digest) found = a->at[i].id;
    return found;
}

uint64_t atomic_latest(const struct checkers *c) {
    const struct atomic *a = checkers_state(c, &atomic_checker);
    return a && a->count && memory_used(a) <= a->limit ? a->at[a->count - 1].id : 0;
}

bool atomic_part_of(const struct checkers *c, uint64_t transaction, uint16_t node, struct atomic_part *part) {
    const struct atomic *a = checkers_state(c, &atomic_checker);
    const struct seen *t = a ? seen_find(a, transaction) : NULL;
    if (!t || node >= a->stride) return false;
    *part = a->parts.at[(size_t)(t - a->at) * a->stride + node].part;
    return true;
}
