/* Raft's state, and what its files offer each other.
 *
 *   raft.c              life and death of an instance, records, proposals, dispatch, the interface table
 *   election.c          terms, roles, pre-vote, votes, check-quorum, leader stickiness     (Ongaro 2014, 3.4, 4.2.3, 9.6)
 *   leader.c            replication: windows, probing, heartbeats, commitment              (3.5, 3.6, 10.2)
 *   follower.c          append requests: the log check, truncation, commitment             (3.5)
 *   snapshot.c          checkpoints, compaction, chunks out and in                         (5)
 *   read.c              ReadIndex, at the leader and at followers                          (6.4)
 *   lease.c             a leader that reads alone (LeaseGuard)
 *   recover.c           a member whose disk was wiped or damaged
 *   majority_recovery.c            so many of them that the others cannot elect a leader
 *   hand_over.c         a leader makes room for another                                   (3.10)
 *   configuration.c     who takes part, learns, votes; how that changes                   (4)
 *   room.c              a disk that is full
 *   view.c              status, inspect, fingerprint, invariants
 *   untimed.c           what a search through every order needs
 *
 * Everything here is one node's volatile picture; what must outlive a crash is in its records (raft.c).
 * Nothing holds an absolute time but the fields whose names end in _mono, and now; fingerprints leave them out. */
#pragma once

#include "protocol/protocol.h"
#include "protocol/quorum.h"
#include "protocol/shared/change.h"
#include "protocol/shared/log.h"
#include "protocol/shared/members.h"
#include "protocol/shared/reads.h"
#include "protocol/shared/records.h"
#include "protocol/shared/silence.h"

#define RAFT_DATA_MAX (512u * 1024u)        /* the largest proposal: one entry always fits into one frame */
#define RAFT_NUMBER_MAX (UINT64_C(1) << 56) /* no honest peer's term, index or round comes near */
#define RAFT_RECORD_HEADER 23u
#define RAFT_HEAD_MAX (18 + CONFIGURATION_MAX)
#define RAFT_SNAPSHOT_MAX (UINT64_C(1) << 31)

/* identifies timers in the trace */
enum raft_timer {
    RAFT_TIMER_ELECTION = 1,
    RAFT_TIMER_HEARTBEAT = 2, /* a leader's heartbeats; a candidate's repeated questions */
    RAFT_TIMER_QUORUM = 3,
    RAFT_TIMER_RECOVER = 4,
    RAFT_TIMER_SUSPECT = 5, /* the leader was suspected: stand, unless it or another is heard until then */
    RAFT_TIMER_GATHER = 6,  /* at once, but behind all that has arrived: what was proposed leaves together */
    RAFT_TIMER_HAND_OVER = 7,
    RAFT_TIMER_CHANGE = 8,
    RAFT_TIMER_LEASE = 9, /* a new leader waits until its predecessors' leases are over */
    RAFT_TIMER_CHECKPOINT = 10,
};

/* positions in the list of raft.c */
enum raft_bug {
    RAFT_VOTE_BEFORE_SYNC = 0,
    RAFT_STEP_DOWN_CLEARS_VOTE = 1,
    RAFT_EVEN_QUORUM = 2,
    RAFT_FOLLOWER_COMMIT_UNCAPPED = 3,
    RAFT_LATE_HEARTBEAT_TRUNCATES = 4,
    RAFT_COMMIT_OLDER_TERM = 5,
    RAFT_READ_BEFORE_CONFIRM = 6,
    RAFT_AMNESIA_VOTES = 7,
    RAFT_SNAPSHOT_WITHOUT_CONFIG = 8,
    RAFT_READ_INDEX_BEFORE_OWN_COMMIT = 9,
    RAFT_READ_TOKEN_REUSED = 10,
    RAFT_LEARNER_LEASE = 11,
    RAFT_LEASE_FROM_ANSWER = 12,
    RAFT_COMMIT_IN_LEASE = 13,
};

struct raft_options {
    int64_t election_timeout, election_spread, heartbeat_interval;
    bool pre_vote, check_quorum;
    int64_t max_append_bytes, max_in_flight, max_in_flight_bytes;
    int64_t max_pending, max_pending_bytes, max_reads;
    int64_t snapshot_threshold, snapshot_bytes, snapshot_interval, snapshot_keep, chunk_size;
    int64_t lease;
};

enum raft_flow {                    /* how a leader talks to a follower */
                 RAFT_PROBE = 0,    /* one message at a time until its log is found to agree */
                 RAFT_PIPELINE = 1, /* optimistic: next moves on as messages leave */
                 RAFT_SNAPSHOT = 2, /* it needs what the log no longer holds */
};

enum { RAFT_COUNTS = 1, RAFT_FULL = 2 }; /* append_reply.counts */

struct raft_flight { /* an append request under way */
    uint64_t last, bytes;
};

struct raft_peer {
    uint8_t flow;
    bool probe_sent; /* RAFT_PROBE: a message is out */
    bool chunk_stalled;
    bool full;        /* its last answer said that its disk has no room for entries */
    uint64_t match;   /* flow: it agrees up to here; falls when a member turns out to have lost its disk */
    uint64_t next;    /* the next entry to send */
    uint64_t counted; /* commitment: what it acknowledged while it counted; never falls within a term */
    uint64_t round;   /* the latest round that it echoed while it counted */
    uint64_t flight_bytes;
    uint32_t flight_head, flight_count; /* in its part of raft.flights */
    uint64_t chunk_offset;              /* acknowledged bytes of the transfer */
    struct raft_snapshot *transfer;
    uint64_t recover_nonce, recover_index; /* which question of it the entry at recover_index answers */
    uint64_t question, point,
        point_round; /* it waits for a read point; 0: it does not. Told when that round is confirmed */
};

/* A snapshot of the machine with what a follower needs beside it. Shared by reference, immutable. */
struct raft_snapshot {
    uint32_t references;
    uint64_t index, term, hash; /* hash: the prefix hash at index */
    uint64_t total, checksum;   /* of the stream: head, then the blob */
    struct blob *blob;
    uint32_t head_size;
    uint8_t head[RAFT_HEAD_MAX];
};

struct raft_incoming { /* a snapshot on its way in, chunk by chunk */
    uint64_t index, term, total, checksum;
    struct buffer stream; /* its size is the offset at which the transfer resumes */
};

struct raft_end { /* of a log */
    uint64_t term, index;
};

struct raft_answers {         /* to a question that went to all voters */
    uint64_t nonce;           /* of the question; 0: there is none */
    struct member_set heard;  /* who has answered, */
    struct member_set counts; /* and whose acknowledgements count */
    bool unfit;               /* a voter has another configuration, or an empty log */
    uint64_t term;            /* the highest */
    struct raft_end best;     /* where the best log ends, */
    uint16_t who;             /* and which member has it */
    uint64_t sum;             /* a hash of all */
};

struct raft_majority_recovery { /* of a recovering member: majority_recovery.c */
    struct member_set asks;     /* members that are recovering too: they have asked us */
    uint64_t progress;          /* what we had received when we looked last, */
    int64_t since_mono;         /* and since when it is no more */
    struct raft_answers now;
    uint64_t before; /* the sum of the answers to the question before; 0: this is the first */
    uint64_t cut;    /* the term that we have asked all voters to enter */
    bool votes;      /* we vote for logs that reach the floor */
    struct raft_end floor;
};

struct raft {
    uint16_t node, member_index;
    uint64_t bugs;
    struct acts *acts;
    struct raft_options options;
    struct members members;
    struct random random;
    struct outbox *out; /* of the step under way */
    int64_t now;        /* its mono time */

    uint64_t term;
    uint16_t vote, leader;
    uint8_t role;    /* qrt_role */
    bool unsaved;    /* term, vote or the log's end changed since the last record */
    bool recalled;   /* recovery has seen a record or a checkpoint */
    bool gap;        /* recovery found records missing or damaged */
    bool recovering; /* the disk was wiped or damaged and we have not caught up: durable, in every record */
    bool full;       /* our disk has no room for entries: room.c */
    bool second;     /* as of struct protocol_config */
    bool squeezed;   /* ours or another was full at some time */

    struct quorum_rule quorum; /* elections read, commitment and reads write (Howard and others 2016) */
    struct log log;
    uint64_t commit, applied;
    uint64_t durable; /* our log is durable up to here */
    struct pending_records pending;

    int64_t contact_mono;   /* the leader's last sign of life */
    struct silence silence; /* the election timeout: uniform in [t, 2t) */

    struct member_set granted, refused; /* the answers to our candidacy of this term and kind */
    struct member_set active;           /* heard from since the last check of the quorum */
    struct raft_peer *peers;            /* by slot */
    struct raft_flight *flights;        /* max_in_flight a peer */
    bool bursts, gathering;             /* gathering: proposals wait for the end of their burst */
    uint64_t term_start;                /* leader: index of the first entry of its own term */

    bool yields;        /* leader: takes no proposals, and hands on to who answers this round and has all */
    uint16_t successor; /* 0: whoever is the first */
    uint64_t yields_round;

    struct configuration config; /* in force: the last of configs */
    struct configurations configs;
    struct member_set heard; /* whom a leader speaks to */
    bool settling;           /* what follows from the last change is not all done */
    int64_t settled_mono;    /* leader: since when the last change is known to be committed; 0: it is not */
    struct waiting_change wish;

    uint64_t round,
        round_confirmed; /* of a follower: its last question for a read point, and the last that was answered */
    struct reads reads;
    bool asks;          /* follower: it has asked since it started, or last led */
    bool asked;         /* leader: some follower waits for a read point */
    int64_t asked_mono; /* follower: when it asked last */

    /* lease.c */
    uint64_t timed;      /* leader: the entry whose commitment is timed; 0: none is */
    int64_t timed_mono;  /* when it was made */
    bool leased, barred; /* leader: it has a lease, which may be over; it commits nothing yet */
    int64_t lease_mono;  /* when the lease began */
    bool heard_entries;  /* another leader may still have a lease on what this log holds */
    int64_t heard_mono;  /* since when at the latest */

    struct raft_snapshot *snapshot; /* the newest durable checkpoint, */
    uint64_t saved;                 /* and its index; 0: none */
    bool snapshotting;              /* FX_CHECKPOINT is under way */
    bool clocked;                   /* the next is due by the clock */
    uint64_t wanted;                /* somebody wants one up to there at least, however little it adds */
    struct raft_incoming incoming;
    uint64_t restoring; /* FX_RESTORE up to this index is under way; 0 none */

    uint64_t recover_nonce, recover_term, recover_target;
    bool recall_ends;   /* while starting: a recalled record ended a recovery */
    uint64_t caught_up; /* for the record that ends the recovery */
    struct member_set recover_answered;
    struct raft_majority_recovery majority_recovery;

    struct buffer scratch;
};

static inline bool raft_errs(const struct raft *r, enum raft_bug bug) {
    return errs(r->bugs, bug, r->acts);
}
static inline bool raft_leads(const struct raft *r) {
    return r->role == QRT_ROLE_LEADER;
}

/* raft.c: the record of term, vote and entries first..log.last, one atomic write. first = log.last + 1 writes
 * term and vote alone. */
HOT void raft_persist(struct raft *r, uint64_t first);
/* The same where only term and vote, or the place of a truncation, have changed; nothing when they have not.
 * */
void raft_save(struct raft *r);
/* Recovery: what a record or checkpoint says of term, vote and the mark of a recovering member. */
void raft_recall(struct raft *r, uint64_t term, uint16_t vote, bool recovering);
/* The log beyond `last` was replaced: no record under way makes it durable. */
void raft_cut_log(struct raft *r, uint64_t last);
/* A leader holds as much uncommitted as it may. */
bool raft_is_full(const struct raft *r);
/* Removes entries from `from` on, telling their proposers that nobody knows. Not yet durable: a record
 * follows. */
void raft_truncate(struct raft *r, uint64_t from);
/* Advances the commit index (detail 1: decided as leader) and hands the machine what it may apply. */
HOT void raft_commit(struct raft *r, uint64_t index, uint8_t decided);
HOT void raft_apply(struct raft *r);
/* Appends an entry of the current term as leader and makes it durable; sending is the caller's. */
HOT void raft_append(struct raft *r, uint8_t kind, uint64_t session, uint64_t sequence, struct bytes data,
                     uint64_t token);

/* election.c */
void raft_start_election_timer(struct raft *r);
void become_follower(struct raft *r, uint64_t term, uint16_t leader);
void become_candidate(struct raft *r);
void raft_on_election_timer(struct raft *r);
void raft_on_candidate_timer(struct raft *r);
void raft_on_opinion(struct raft *r, uint16_t peer, bool suspected);
void raft_on_suspect_timer(struct raft *r);
void raft_on_quorum_timer(struct raft *r);
void raft_on_vote_request(struct raft *r, const struct message *m);
void raft_on_vote_reply(struct raft *r, const struct message *m, int member_index);
void raft_on_own_vote_stored(struct raft *r);
bool raft_is_sticky(const struct raft *r); /* it keeps to a leader that works */
void raft_set_role(struct raft *r, uint8_t role);

/* leader.c */
void raft_lead(struct raft *r); /* the first acts of a new leader */
HOT void raft_replicate_all(struct raft *r);
void raft_replicate_soon(struct raft *r); /* at the end of the burst, where the runtime has bursts */
void raft_on_gather_timer(struct raft *r);
void raft_heartbeat_all(struct raft *r);
void raft_on_heartbeat_timer(struct raft *r);
HOT void raft_on_append_reply(struct raft *r, const struct message *m, int member_index);
HOT void raft_advance_commit(struct raft *r);
void raft_probe_from(struct raft *r, struct raft_peer *p, uint64_t next);
/* A follower's log agrees with ours up to match, durably; it goes on from there. */
HOT void raft_agrees(struct raft *r, uint16_t member_index, uint64_t match, bool counts);
void raft_peer_answered(struct raft *r, uint16_t member_index, uint64_t round, bool counts);

/* follower.c */
HOT void raft_on_append_request(struct raft *r, const struct message *m);
/* A message of a leader of this or a later term: follow it. False when it is of an older term. */
bool raft_follow(struct raft *r, uint64_t term, uint16_t from);
void raft_acknowledge(struct raft *r, uint16_t to, uint64_t index);

/* snapshot.c */
struct raft_snapshot *raft_snapshot_ref(struct raft_snapshot *s); /* NULL is allowed, in both */
void raft_snapshot_unref(struct raft_snapshot **s);
void raft_incoming_clear(struct raft_incoming *in);
void raft_on_checkpoint(struct raft *r, const struct event *e);
void raft_maybe_checkpoint(struct raft *r);
void raft_want_checkpoint(struct raft *r); /* now, or as soon as another is durable */
static inline bool raft_owes_checkpoint(const struct raft *r) {
    return r->wanted > r->saved;
}
void raft_send_snapshot(struct raft *r, uint16_t member_index);
void raft_nudge_snapshot(struct raft *r, uint16_t member_index);
void raft_on_snapshot_chunk(struct raft *r, const struct message *m);
void raft_on_snapshot_reply(struct raft *r, const struct message *m, int member_index);

/* read.c */
void raft_on_read(struct raft *r, uint64_t token, uint8_t how);
void raft_on_read_point(struct raft *r, const struct message *m, int member_index);
void raft_ask_again(struct raft *r); /* follower: what it asked, or the answer, may be lost */
void raft_forget_questions(struct raft *r);
void raft_begin_round(struct raft *r);
void raft_serve_reads(struct raft *r);
void raft_advance_round(struct raft *r);

/* lease.c */
void raft_lease_heard(struct raft *r); /* the log has got entries of another leader's */
void raft_lease_begin(struct raft *r); /* this node leads from now on */
void raft_lease_end(struct raft *r);   /* and no more */
void raft_lease_appended(struct raft *r);
void raft_lease_committed(struct raft *r);
void raft_lease_handed_over(struct raft *r); /* the leader of this term has given up */
void raft_on_lease_timer(struct raft *r);
bool raft_reads_alone(struct raft *r); /* now; and sees to it that it soon may, or still does */

/* room.c */
void raft_on_room(struct raft *r, bool full);
/* Steps down where others have room and we have none. */
void raft_yield(struct raft *r);
/* As far as we know, a quorum has room for an entry. */
bool raft_has_room(const struct raft *r);
/* Nothing need be sent to this follower: its disk is full, and it would drop it. */
bool raft_spares(const struct raft *r, const struct raft_peer *p);
bool raft_grows(const struct message *m);

/* majority_recovery.c */
void raft_majority_recovery_ask(struct raft *r);
void raft_on_log_end_request(struct raft *r, const struct message *m, int member_index);
/* It counts, or its floor allows this vote. Whether the candidate's log is as far as its own is another question. */
bool raft_may_vote(const struct raft *r, const struct wire_vote_request *q);
/* It votes by a floor, and holds what a leader has added since. */
bool raft_has_floor(const struct raft *r);

/* hand_over.c */
qrt_status raft_refuses(const void *state, const struct wish *w, struct error *e);
void raft_hand_on(struct raft *r, uint16_t successor);
void raft_maybe_hand_over(struct raft *r, uint16_t member_index); /* this one has answered */
void raft_on_hand_over(struct raft *r, const struct message *m);

/* configuration.c */
enum quorum_result raft_vote(const struct raft *r, const struct member_set *yes, const struct member_set *no);
bool raft_met(const struct raft *r, enum quorum_phase phase, const struct member_set *who);
uint64_t raft_reached(const struct raft *r, const uint64_t *values); /* by a quorum that writes */
void raft_config_begin(struct raft *r);
void raft_config_anew(struct raft *r); /* an entry that says the same, whoever was a member before it */
void raft_config_appended(struct raft *r, uint64_t index, struct bytes data);
void raft_config_truncated(struct raft *r); /* the log ends earlier now */
void raft_config_restored(struct raft *r, const struct configuration *c);
void raft_config_led(struct raft *r); /* from now on by this node */
bool raft_may_stand(const struct raft *r);
/* Who is gone for good, its removal being committed, neither asks for votes nor deposes by its term. */
bool raft_ignores(const struct raft *r, const struct message *m, int member_index);
/* The same of one who has no slot, as another has followed in his, or as we have not heard yet that he has it. */
bool raft_ignores_stranger(const struct raft *r, const struct message *m);
static inline bool raft_is_changing(const struct raft *r) {
    return r->yields || r->wish.what || configuration_is_open(&r->config, r->commit);
}
void raft_change_members(struct raft *r, const struct wish *w);
void raft_maybe_change(struct raft *r);
void raft_forget_wish(struct raft *r);
void raft_on_change_timer(struct raft *r);
void raft_settle(struct raft *r); /* behind every step while there is something left of a change */

/* recover.c */
void raft_recover_begin(struct raft *r);
void raft_on_recover_timer(struct raft *r);
void raft_on_recover_request(struct raft *r, const struct message *m, int member_index);
void raft_on_recover_reply(struct raft *r, const struct message *m, int member_index);
void raft_maybe_caught_up(struct raft *r);
void raft_count_again(struct raft *r, uint64_t index); /* the recovery ends: its log is whole up to there */

/* view.c: the interface's read-only half */
void raft_status(const void *state, struct protocol_status *status);
HOT bool raft_entry(const void *state, uint64_t index, struct entry *entry);
bool raft_proves(const void *state, const struct message *m, struct proof *p);
void raft_inspect(const void *state, inspect_fn *field, void *context);
uint64_t raft_fingerprint(const void *state);
bool raft_invariants(const void *state, struct error *e);

/* untimed.c */
extern const struct protocol_untimed raft_untimed;
