/* Raft: who takes part, and how that changes while the cluster runs (Ongaro 2014, 4).
 *
 *   learner --- has the whole log: promoted ---> voter --- removed ---> gone, for good
 *
 * A configuration is an entry of the log. It is in force from when it is appended, on every node for itself, and the one before
 * is again when it is truncated. What one adds or takes away one voter needs no more than that, because a majority of either
 * shares a voter with every majority of the other (4.1). More at once go through a joint configuration, in which elections and
 * commitment need a majority of the old voters and one of the new (4.3); its leader ends it when it is committed.
 *
 * What keeps that safe: a leader changes nothing before an entry of its own term is committed, nor while the change before is not
 * (raft_refuses). So of the configurations that a node holds, the last alone may still be truncated.
 *
 * Who stands for election: voters; and who was one, as long as it does not know that its removal is committed, for it may have the
 * only whole log (4.2.2). Everybody votes when asked. Who is gone for good is not listened to (4.2.3).
 *
 * Slots are those of all nodes that there may be at a time, the spares behind the first voters. As long as nothing has changed, the
 * cluster's own rule of quorums counts, and snapshots are what they were before there were changes.
 *
 * Succession. Where it is allowed, who was removed may have a successor in his slot, with a higher number (protocol/places.h). Who has a
 * slot is said by the configuration in force, like everything else of it, so no two leaders of a term can count one slot for two nodes:
 *  - an answer counts only if the slot is its sender's by the receiver's own log. What the one before still says, or said, is nobody's;
 *  - a leader adds a successor only once the removal is committed, so whoever holds the entry knows that the one before is gone. What
 *    was known of him is forgotten with that entry (seat), and again if it is truncated;
 *  - votes are written down by number;
 *  - a lagging node may not know the number of a leader or candidate yet, and follows and votes all the same: neither needs a slot.
 *
 * Return. In a shard, a node that was removed may be added again under its old number. It has deleted its data meanwhile, and is a
 * member with a wiped disk (recover.c). A voter that has not heard of the return yet still votes for it, if its log is the newer one. */
#include "protocol/raft/raft.h"

#include <stdlib.h>

#include "protocol/joint.h"

enum { FORMAT = 1, ROLE_VOTER = 1, ROLE_BEFORE = 2, ROLE_LEARNER = 4, ROLE_GONE = 8 };

/* ---- counting ---- */

static size_t count_in(const struct member_set *voters, const uint64_t *words) {
    return (size_t)(__builtin_popcountll(voters->words[0] & words[0]) +
                    __builtin_popcountll(voters->words[1] & words[1]));
}

static enum quorum_result vote_of(const struct member_set *voters, const struct member_set *yes,
                                  const struct member_set *no) {
    if (set_is_empty(voters)) return QUORUM_WON;
    return quorum_vote(count_in(voters, yes->words), count_in(voters, no->words), set_count(voters));
}

enum quorum_result raft_vote(const struct raft *r, const struct member_set *yes, const struct member_set *no) {
    if (!r->config.index) return quorum_rule_vote(&r->quorum, QUORUM_READ, yes->words, no->words);
    return joint_vote(vote_of(&r->config.voters, yes, no), vote_of(&r->config.before, yes, no));
}

bool raft_met(const struct raft *r, enum quorum_phase phase, const struct member_set *who) {
    static const struct member_set nobody = {0};
    if (!r->config.index) return quorum_rule_met(&r->quorum, phase, who->words);
    return joint_vote(vote_of(&r->config.voters, who, &nobody), vote_of(&r->config.before, who, &nobody)) == QUORUM_WON;
}

static uint64_t reached_by(const struct raft *r, const struct member_set *voters, const uint64_t *values) {
    uint64_t theirs[MEMBERS_MAX];
    size_t count = 0;
    for (uint16_t i = 0; i < r->members.count; i++)
        if (set_has(voters, i)) theirs[count++] = values[i];
    return joint_majority_commit(theirs, count);
}

uint64_t raft_reached(const struct raft *r, const uint64_t *values) {
    if (__builtin_expect(!r->config.index, 1)) return quorum_rule_reached(&r->quorum, QUORUM_WRITE, values);
    return joint_commit(reached_by(r, &r->config.voters, values), reached_by(r, &r->config.before, values));
}

/* ---- as bytes: u8 format, u16 count, then for each node that has a part u16 id, u8 role ---- */

static uint8_t role_of(const struct raft_config *c, int slot) {
    return (uint8_t)((set_has(&c->voters, slot) ? ROLE_VOTER : 0) | (set_has(&c->before, slot) ? ROLE_BEFORE : 0) |
                     (set_has(&c->learners, slot) ? ROLE_LEARNER : 0) | (set_has(&c->gone, slot) ? ROLE_GONE : 0));
}

void raft_config_write(const struct raft *r, const struct raft_config *c, struct writer *w) {
    uint16_t count = 0;
    for (uint16_t i = 0; i < r->members.count; i++) count = (uint16_t)(count + (role_of(c, i) != 0));
    write_u8(w, FORMAT);
    write_u16(w, count);
    for (uint16_t i = 0; i < r->members.count; i++) {
        if (!role_of(c, i)) continue;
        write_u16(w, c->nodes[i]);
        write_u8(w, role_of(c, i));
    }
}

int raft_slot(const struct raft *r, uint16_t node) {
    if (!r->succession) return members_slot(&r->members, node);
    return node && node <= NODE_LAST ? node_place(node, r->members.count) - 1 : -1;
}

/* Nobody takes part; each slot has its first node. */
static struct raft_config unmanned(const struct raft *r) {
    struct raft_config c = {0};
    for (uint16_t i = 0; i < r->members.count; i++) c.nodes[i] = r->succession ? (uint16_t)(i + 1) : r->members.ids[i];
    return c;
}

bool raft_config_read(const struct raft *r, struct reader *in, struct raft_config *c) {
    *c = unmanned(r);
    bool sound = read_u8(in) == FORMAT;
    uint16_t count = read_u16(in);
    for (uint16_t i = 0; i < count && sound && !in->failed; i++) {
        uint16_t node = read_u16(in);
        int slot = raft_slot(r, node);
        uint8_t role = read_u8(in);
        sound = slot >= 0 && role && role < 2 * ROLE_GONE;
        if (!sound) break;
        c->nodes[slot] = node;
        set_put(&c->voters, slot, role & ROLE_VOTER);
        set_put(&c->before, slot, role & ROLE_BEFORE);
        set_put(&c->learners, slot, role & ROLE_LEARNER);
        set_put(&c->gone, slot, role & ROLE_GONE);
    }
    return sound && !in->failed && !set_is_empty(&c->voters);
}

/* ---- which is in force ---- */

static struct member_set taking_part(const struct raft_config *c) {
    struct member_set voters = set_union(&c->voters, &c->before);
    return set_union(&voters, &c->learners);
}

static const struct raft_config *config_before(const struct raft *r) {
    return r->config_count > 1 ? &r->configs[r->config_count - 2] : NULL;
}

/* Whom a leader speaks to: also who was removed last, until it knows that it was. */
static void choose_heard(struct raft *r) {
    const struct raft_config *before = config_before(r);
    r->heard = taking_part(&r->config);
    if (!before || !r->settling) return;
    struct member_set old = taking_part(before);
    r->heard = set_union(&r->heard, &old);
}

uint64_t raft_nodes_of(const struct raft *r, const struct member_set *slots) {
    uint64_t nodes = 0;
    for (uint64_t left = slots->words[0]; left; left &= left - 1)
        nodes |= UINT64_C(1) << (r->members.ids[__builtin_ctzll(left)] - 1);
    return nodes;
}

void raft_config_show(struct raft *r) {
    const struct raft_config *c = &r->config;
    outbox_note(r->out, QRT_KIND_MEMBERS, 0, 0, r->term, c->index, raft_shown(r, &c->voters),
                raft_shown(r, &c->before));
}

/* Nothing that was known of who had the slot before speaks for who has it now. */
static void seat(struct raft *r, uint16_t slot, uint16_t node) {
    struct raft_peer *p = &r->peers[slot];
    r->members.ids[slot] = node;
    set_remove(&r->granted, slot);
    set_remove(&r->refused, slot);
    set_remove(&r->active, slot);
    set_remove(&r->recover_answered, slot);
    raft_snapshot_unref(&p->transfer);
    *p = (struct raft_peer){.flow = RAFT_PROBE, .next = r->log.last + 1};
}

static void use_last(struct raft *r) {
    bool other = r->config.index != r->configs[r->config_count - 1].index;
    r->config = r->configs[r->config_count - 1];
    for (uint16_t i = 0; i < r->members.count; i++)
        if (r->members.ids[i] != r->config.nodes[i]) seat(r, i, r->config.nodes[i]);
    r->settling = r->config.index != 0;
    r->settled_mono = 0;
    choose_heard(r);
    if (other && r->role != QRT_ROLE_NONE) raft_config_show(r);
}

static void push(struct raft *r, const struct raft_config *c) {
    r->configs = mem_grow(r->configs, &r->config_capacity, r->config_count + 1, sizeof *r->configs);
    r->configs[r->config_count++] = *c;
}

struct raft_config raft_config_first(const struct raft *r) {
    struct raft_config c = unmanned(r);
    for (uint16_t i = 0; i < r->quorum.nodes; i++) set_add(&c.voters, i);
    return c;
}

void raft_config_begin(struct raft *r) {
    struct raft_config c = raft_config_first(r);
    push(r, &c);
    r->config = c;
    choose_heard(r);
}

void raft_config_appended(struct raft *r, uint64_t index, struct bytes data) {
    struct raft_config c;
    struct reader in = reader_of(data);
    if (!raft_config_read(r, &in, &c)) return; /* no honest leader's */
    c.index = index;
    push(r, &c);
    use_last(r);
}

void raft_config_truncated(struct raft *r) {
    size_t count = r->config_count;
    while (r->config_count > 1 && r->configs[r->config_count - 1].index > r->log.last) r->config_count--;
    if (r->config_count != count) use_last(r);
}

void raft_config_compacted(struct raft *r) {
    size_t gone = 0;
    while (gone + 1 < r->config_count && r->configs[gone + 1].index <= r->log.base) gone++;
    if (!gone) return;
    r->config_count -= gone;
    memmove(r->configs, r->configs + gone, r->config_count * sizeof *r->configs);
}

void raft_config_restored(struct raft *r, const struct raft_config *c) {
    r->config_count = 0;
    push(r, c);
    use_last(r);
}

const struct raft_config *raft_config_at(const struct raft *r, uint64_t index) {
    size_t i = r->config_count - 1;
    while (i > 0 && r->configs[i].index > index) i--;
    return &r->configs[i];
}

void raft_config_led(struct raft *r) {
    r->settling = r->config.index != 0;
    r->settled_mono = 0;
    choose_heard(r);
}

/* ---- who may do what ---- */

static bool votes_in(const struct raft_config *c, int slot) {
    return set_has(&c->voters, slot) || set_has(&c->before, slot);
}

static bool we_vote_in(const struct raft *r, const struct raft_config *c) {
    return c->nodes[r->slot] == r->node && votes_in(c, r->slot);
}

bool raft_may_stand(const struct raft *r) {
    const struct raft_config *before = config_before(r);
    return we_vote_in(r, &r->config) || (before && r->config.index > r->commit && we_vote_in(r, before));
}

static bool has_newer_log(const struct raft *r, const struct wire_vote_request *q) {
    return q->last_term != r->log.last_term ? q->last_term > r->log.last_term : q->last_index > r->log.last;
}

bool raft_ignores(const struct raft *r, const struct message *m, int slot) {
    if (!set_has(&r->config.gone, slot) || votes_in(&r->config, slot) || r->config.index > r->commit) return false;
    switch (m->kind) {
    case WIRE_VOTE_REQUEST: return !r->returns || !has_newer_log(r, &m->as.vote_request);
    case WIRE_VOTE_REPLY: return m->as.vote_reply.term > r->term;
    case WIRE_APPEND_REPLY: return m->as.append_reply.term > r->term;
    case WIRE_SNAPSHOT_REPLY: return m->as.snapshot_reply.term > r->term;
    default: return false;
    }
}

bool raft_ignores_stranger(const struct raft *r, const struct message *m) {
    int slot = raft_slot(r, m->from);
    switch (m->kind) {
    case WIRE_APPEND_REQUEST:
    case WIRE_SNAPSHOT_CHUNK:
    case WIRE_HAND_OVER: return slot < 0;
    case WIRE_VOTE_REQUEST: return slot < 0 || m->from < r->members.ids[slot];
    default: return true;
    }
}

/* ---- changes, at the leader ---- */

void raft_config_put(struct raft_config *c, int slot, uint8_t what) {
    set_put(&c->learners, slot, what == CHANGE_ADD);
    set_put(&c->voters, slot, what == CHANGE_PROMOTE);
    set_put(&c->gone, slot, what == CHANGE_REMOVE);
}

bool raft_config_is_near(const struct raft_config *a, const struct raft_config *b) {
    return __builtin_popcountll(a->voters.words[0] ^ b->voters.words[0]) +
               __builtin_popcountll(a->voters.words[1] ^ b->voters.words[1]) <=
           1;
}

/* What the wish makes of the configuration in force. */
static struct raft_config wished(const struct raft *r) {
    struct raft_config c = r->config;
    for (uint8_t i = 0; i < r->wish.asked.count; i++) {
        int slot = raft_slot(r, r->wish.asked.nodes[i]);
        raft_config_put(&c, slot, r->wish.what);
        c.nodes[slot] = r->wish.asked.nodes[i];
    }
    if (!raft_config_is_near(&c, &r->config)) c.before = r->config.voters;
    return c;
}

static void append_only(struct raft *r, const struct raft_config *c) {
    uint8_t bytes[RAFT_CONFIG_MAX];
    struct writer w = writer_of(bytes, sizeof bytes);
    raft_config_write(r, c, &w);
    raft_append(r, ENTRY_CONFIG, 0, 0, bytes_of(bytes, (size_t)(w.at - bytes)), 0);
}

static void append_config(struct raft *r, const struct raft_config *c) {
    append_only(r, c);
    raft_replicate_all(r);
}

void raft_config_anew(struct raft *r) {
    struct raft_config c = raft_config_first(r);
    append_only(r, &c);
}

/* Whoever is to vote has what there was an election timeout ago at most (4.2.1). */
static bool have_caught_up(struct raft *r) {
    struct raft_wish *w = &r->wish;
    for (uint16_t i = 0; i < r->members.count; i++)
        if (set_has(&w->who, i) && r->peers[i].counted < w->target) return false;
    if (r->now - w->since <= r->options.election_timeout) return true;
    w->target = r->log.last;
    w->since = r->now;
    return false;
}

/* Those who would vote then, and have answered since. Without a majority of them the cluster would stand still. */
static bool would_go_on(const struct raft *r, const struct raft_config *c) {
    struct member_set there = {0}, nobody = {0};
    for (uint16_t i = 0; i < r->members.count; i++)
        if (i == r->slot || r->peers[i].round >= r->wish.round) set_add(&there, i);
    return vote_of(&c->voters, &there, &nobody) == QUORUM_WON;
}

void raft_maybe_change(struct raft *r) {
    struct raft_config c = wished(r);
    if (!would_go_on(r, &c) || (r->wish.what == CHANGE_PROMOTE && !have_caught_up(r))) return;
    raft_forget_wish(r);
    append_config(r, &c);
}

void raft_forget_wish(struct raft *r) {
    if (r->wish.what) outbox_timer(r->out, RAFT_TIMER_CHANGE, INT64_MAX);
    r->wish.what = 0;
}

/* How far they are who are to vote: a number that stands still when nothing comes to them. */
static uint64_t progress_of(const struct raft *r) {
    uint64_t sum = 0;
    for (uint16_t i = 0; i < r->members.count; i++)
        if (set_has(&r->wish.who, i)) sum += r->peers[i].counted + r->peers[i].chunk_offset;
    return sum;
}

/* Whoever is to vote must have come further every election timeout; for the rest one is enough. */
void raft_on_change_timer(struct raft *r) {
    uint64_t progress = progress_of(r);
    bool goes_on = r->wish.what == CHANGE_PROMOTE && progress != r->wish.progress;
    r->wish.progress = progress;
    if (!goes_on) r->wish.what = 0;
    if (goes_on) outbox_timer(r->out, RAFT_TIMER_CHANGE, r->options.election_timeout);
}

static struct member_set slots_of(const struct raft *r, const struct wish *w) {
    struct member_set who = {0};
    for (uint8_t i = 0; i < w->count; i++) set_add(&who, raft_slot(r, w->nodes[i]));
    return who;
}

void raft_change_members(struct raft *r, const struct wish *w) {
    raft_begin_round(r); /* who answers this one is there now */
    r->wish = (struct raft_wish){w->what, slots_of(r, w), r->round, r->log.last, 0, r->now, *w};
    r->wish.progress = progress_of(r);
    outbox_timer(r->out, RAFT_TIMER_CHANGE, r->options.election_timeout);
    raft_maybe_change(r); /* where it is alone nobody else need answer */
}

static qrt_status refuse_busy(const struct raft *r, struct error *e) {
    if (r->commit < r->term_start)
        return error_set(e, QRT_ENOLEADER, "n%u has just become the leader and has committed nothing yet: try again",
                         r->node);
    if (raft_is_changing(r))
        return error_set(e, QRT_EBUSY, "another change of the members is in progress: wait until it ends");
    return QRT_OK;
}

/* Of a number whose slot another has. */
static qrt_status refuse_other(const struct raft *r, uint8_t what, uint16_t node, uint16_t has, struct error *e) {
    int slot = raft_slot(r, node);
    if (node < has)
        return error_set(e, QRT_EINVAL, "n%u was removed permanently: n%u has taken its place, and ids are not reused",
                         node, has);
    if (what != CHANGE_ADD) return error_set(e, QRT_ENOTFOUND, "n%u is not a member", node);
    if (votes_in(&r->config, slot) || set_has(&r->config.learners, slot))
        return error_set(e, QRT_EINVAL,
                         "n%u cannot be added yet: it would take the place of n%u, which must be removed first", node,
                         has);
    if (slot == r->slot)
        return error_set(e, QRT_EBUSY, "n%u was removed, and leads until another node is elected: try again", has);
    return QRT_OK;
}

static qrt_status refuse_one(const struct raft *r, uint8_t what, uint16_t node, struct error *e) {
    int slot = raft_slot(r, node);
    if (slot < 0)
        return error_set(e, QRT_ENOTFOUND, "there is no n%u, and no place for it: the option spares sets their number",
                         node);
    if (r->members.ids[slot] != node) return refuse_other(r, what, node, r->members.ids[slot], e);
    if (set_has(&r->config.gone, slot) && !r->returns)
        return error_set(e, QRT_EINVAL, "n%u was removed, and ids are not reused", node);
    bool votes = votes_in(&r->config, slot), learns = set_has(&r->config.learners, slot);
    if (what == CHANGE_ADD && (votes || learns)) return error_set(e, QRT_EINVAL, "n%u is already a member", node);
    if (what == CHANGE_PROMOTE && votes) return error_set(e, QRT_EINVAL, "n%u already votes", node);
    if (what != CHANGE_ADD && !votes && !learns) return error_set(e, QRT_ENOTFOUND, "n%u is not a member", node);
    return QRT_OK;
}

qrt_status raft_refuses_members(const struct raft *r, const struct wish *w, struct error *e) {
    if (r->quorum.kind != QUORUM_MAJORITY)
        return error_set(e, QRT_EUNSUPPORTED,
                         "members can change only with quorum=majority: other rules are for a fixed number of nodes");
    for (uint8_t i = 0; i < w->count; i++)
        if (refuse_one(r, w->what, w->nodes[i], e)) return e->status;
    struct member_set who = slots_of(r, w);
    if (w->what == CHANGE_REMOVE && set_holds(&who, &r->config.voters))
        return error_set(e, QRT_EINVAL, "no voter would be left, and the cluster could not decide anything");
    return refuse_busy(r, e);
}

/* ---- when a change is committed ---- */

#define FAREWELL_TIMEOUTS 4

static void end_joint(struct raft *r) {
    struct raft_config c = r->config;
    c.before = (struct member_set){0};
    append_config(r, &c);
}

void raft_settle(struct raft *r) {
    if (r->config.index > r->commit || (raft_leads(r) && r->commit < r->term_start)) return;
    if (raft_leads(r) && !set_is_empty(&r->config.before)) {
        end_joint(r);
        return;
    }
    if (raft_leads(r) && !r->settled_mono) {
        r->settled_mono = r->now;
        raft_heartbeat_all(r); /* which tells who was removed */
    }
    bool leaves = raft_leads(r) && !set_has(&r->config.voters, r->slot);
    if (leaves && !r->yields) raft_hand_on(r, 0);
    if (leaves || (raft_leads(r) && r->now - r->settled_mono < FAREWELL_TIMEOUTS * r->options.election_timeout)) return;
    r->settling = false;
    choose_heard(r);
}
