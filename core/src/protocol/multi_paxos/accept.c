/* Multi-Paxos: phase 2 (Lamport 2001, section 2.2), many instances under way at once.
 *
 *   leader                       acceptors
 *      | accept(b, entries) -->  |        2a   in parallel with the leader's own disk
 *      | <------ accepted(b, i)  |        2b   durable: everything up to i
 *      | the next accept, or heartbeat, says what is chosen
 *
 * A write costs 2(n-1) messages. What is proposed while entries are under way leaves at once, up to a window ahead
 * (shared/flow.h). An acceptor that finds a gap requests the missing entries (catch_up.c), so the leader does not track
 * lost messages. If inputs come in bursts (protocol_config.bursts), the proposals of one burst go to each acceptor in
 * one message. */
#include "protocol/multi_paxos/multi_paxos.h"

/* ---- the leader ---- */

/* Sends the entries next..to, or no entries if to is next - 1. */
static void send_accept(struct multi *p, uint16_t slot, uint64_t to, uint64_t round) {
    const struct multi_peer *peer = &p->peers[slot];
    uint64_t previous = peer->next - 1 > p->log.base ? peer->next - 1 : p->log.base;
    struct message m = {.kind = WIRE_MULTI_ACCEPT};
    struct wire_multi_accept *q = &m.as.multi_accept;
    q->ballot = p->promised;
    q->previous = previous;
    q->previous_ballot = log_term(&p->log, previous);
    q->commit = p->commit;
    q->round = round;
    if (to > previous) {
        q->count = (uint32_t)(to - previous);
        q->entries = log_slice(&p->log, previous + 1, to, &p->scratch);
    }
    outbox_send(p->out, p->members.ids[slot], &m, FX_BEFORE_DURABLE, p->promised, to);
}

static bool window_is_open(const struct multi *p, const struct multi_peer *peer) {
    uint64_t from = peer->match > peer->from ? peer->match : peer->from;
    if (from < p->log.base) from = p->log.base;
    return from >= peer->next ||
           log_bytes(&p->log, from, peer->next - 1) < window_size(&peer->window, p->options.max_in_flight_bytes);
}

void multi_replicate(struct multi *p, uint16_t slot) {
    struct multi_peer *peer = &p->peers[slot];
    while (peer->next > p->log.base && peer->next <= p->log.last && window_is_open(p, peer)) {
        uint64_t to = log_run(&p->log, peer->next, (uint64_t)p->options.max_append_bytes);
        send_accept(p, slot, to, p->round);
        peer->next = to + 1;
        if (!window_is_open(p, peer)) window_filled(&peer->window, to, p->now);
    }
}

/* An acceptor repeats its request in every heartbeat without news, also while the entries wait on a slow link. */
void multi_replicate_after(struct multi *p, uint16_t slot, uint64_t place) {
    struct multi_peer *peer = &p->peers[slot];
    uint64_t sent = peer->next - 1;
    if (place < sent && log_bytes(&p->log, place, sent) > FLOW_CHEAP_BYTES) {
        if (place >= peer->from && !peer->lost) {
            send_accept(p, slot, sent, FLOW_QUESTION + doubt_raise(&peer->doubt, sent));
            return;
        }
        if (peer->match > place) peer->match = place; /* it has lost its disk */
    }
    window_lost(&peer->window);
    peer->lost = false;
    peer->doubt.sent = 0;
    peer->from = place;
    peer->next = place + 1;
    /* An acceptor that has restarted with the whole log must still learn that it agrees, or it applies nothing. */
    if (place == p->log.last) send_accept(p, slot, place, p->round);
    multi_replicate(p, slot);
}

static void replicate_all(struct multi *p) {
    for (uint16_t i = 0; i < p->members.count; i++)
        if (i != p->slot && set_has(&p->present, i)) multi_replicate(p, i);
}

void multi_replicate_soon(struct multi *p) {
    if (!p->bursts) {
        replicate_all(p);
        return;
    }
    if (!p->gathering) outbox_timer(p->out, MULTI_TIMER_GATHER, 0);
    p->gathering = true;
}

void multi_on_gather_timer(struct multi *p) {
    p->gathering = false;
    if (multi_leads(p)) replicate_all(p);
}

void multi_send_round(struct multi *p) {
    for (uint16_t i = 0; i < p->members.count; i++)
        if (i != p->slot && set_has(&p->present, i)) send_accept(p, i, p->peers[i].next - 1, p->round);
}

void multi_meet(struct multi *p, uint16_t slot) {
    struct multi_peer *peer = &p->peers[slot];
    peer->match = peer->counted = peer->round = peer->recover_nonce = 0;
    peer->next = p->log.last + 1;
    peer->from = p->log.last;
    peer->lags = peer->lost = false;
    peer->window = (struct flow_window){0};
    peer->doubt.sent = 0;
}

/* Appends the ballot's first entry. Once it is chosen, so is the whole adopted log. */
void multi_lead(struct multi *p) {
    p->leader = p->node;
    p->start = p->log.last + 1;
    p->round = p->round_confirmed = 0;
    for (uint16_t i = 0; i < p->members.count; i++) multi_meet(p, i);
    multi_set_role(p, QRT_ROLE_LEADER);
    multi_append(p, ENTRY_NOOP, 0, entry_reign_name(p->entropy, p->promised), (struct bytes){0}, 0);
    replicate_all(p);
}

/* An entry is chosen once a quorum has durably accepted it in this ballot. */
void multi_choose(struct multi *p) {
    uint64_t accepted[MEMBERS_MAX];
    p->peers[p->slot].counted = p->durable;
    for (uint16_t i = 0; i < p->members.count; i++) accepted[i] = p->peers[i].counted;
    uint64_t index = multi_reached(p, accepted);
    if (index >= p->start) multi_commit(p, index, 1);
}

void multi_accepted_up_to(struct multi *p, int slot, uint64_t last, bool counts) {
    struct multi_peer *peer = &p->peers[slot];
    if (last > peer->match) peer->match = last;
    if (peer->next <= last) peer->next = last + 1;
    if (peer->window.timed) window_answered(&peer->window, last, p->now, p->doublings_most);
    if (peer->lags) peer->lags = last < p->commit;
    if (counts && last > peer->counted) {
        peer->counted = last;
        if (last > p->commit) multi_choose(p);
    }
    if (!p->gathering) multi_replicate(p, (uint16_t)slot);
}

void multi_on_accepted(struct multi *p, const struct message *m, int slot) {
    const struct wire_multi_accepted *a = &m->as.multi_accepted;
    if (a->ballot != p->promised || !multi_leads(p)) {
        outbox_why(p->out, "no longer leads this ballot");
        return;
    }
    struct multi_peer *peer = &p->peers[slot];
    bool asked = a->round > FLOW_QUESTION && a->round - FLOW_QUESTION <= peer->doubt.number;
    bool corrupt = a->last > p->log.last || (a->round > p->round && !asked) || a->counts > 1;
    if (outbox_rejects(p->out, m, QRT_DROP_CORRUPT, corrupt)) return;
    multi_accepted_up_to(p, slot, a->last, a->counts);
    if (asked)
        peer->lost |= doubt_settle(&peer->doubt, a->round - FLOW_QUESTION, a->last);
    else if (a->counts)
        multi_on_round(p, slot, a->round);
}

/* ---- the acceptor ---- */

/* Appends the new entries. Matching entries stay, even beyond the end of the message, because an old message may arrive
 * late. Conflicting entries were never chosen, and are truncated. */
void multi_take_entries(struct multi *p, uint64_t previous, uint32_t count, struct bytes entries) {
    uint64_t index = previous, first = 0;
    struct reader in = reader_of(entries);
    struct bytes raw;
    for (uint32_t i = 0; i < count && entry_take(&in, &raw); i++) {
        uint64_t ballot;
        memcpy(&ballot, raw.data, sizeof ballot);
        if (++index <= p->log.base) continue; /* chosen and compacted: it agrees */
        if (index <= p->log.last) {
            if (log_term(&p->log, index) == ballot) continue;
            multi_truncate(p, index);
        }
        if (!first) first = index;
        log_append(&p->log, raw, 0);
        outbox_note(p->out, QRT_KIND_APPEND, 0, 0, ballot, index, 0, p->log.last_hash);
        struct entry entry = entry_view(raw.data);
        if (__builtin_expect(entry.kind == ENTRY_CONFIG, 0)) multi_config_appended(p, index, entry.data);
    }
    if (first) multi_persist(p, first);
}

static bool is_sound(const struct wire_multi_accept *q) {
    if (q->ballot == 0 || q->ballot > MULTI_NUMBER_MAX || q->previous > MULTI_NUMBER_MAX ||
        q->previous_ballot > q->ballot || q->round > MULTI_NUMBER_MAX || (q->previous == 0 && q->previous_ballot))
        return false;
    return entries_sound(q->entries, q->count, q->previous_ballot, q->ballot);
}

static void answer(struct multi *p, const struct wire_multi_accept *q, uint16_t to) {
    struct message m = {
        .kind = WIRE_MULTI_ACCEPTED,
        .as.multi_accepted = {.ballot = q->ballot, .last = p->agreed, .round = q->round, .counts = !p->learns}};
    outbox_send(p->out, to, &m, 0, q->ballot, p->agreed);
}

void multi_on_accept(struct multi *p, const struct message *m) {
    const struct wire_multi_accept *q = &m->as.multi_accept;
    if (outbox_rejects(p->out, m, QRT_DROP_CORRUPT, !is_sound(q))) return;
    if (!multi_follow(p, q->ballot, m) || p->restoring) return;
    multi_heard_data(p, m->from, q->entries.size);
    uint64_t previous = q->previous, agreed = previous + q->count;
    if (previous > p->log.last || (previous >= p->log.base && log_term(&p->log, previous) != q->previous_ballot)) {
        outbox_why(p->out, "lacks the entry before these");
        multi_save(p);
        answer(p, q, m->from);
        multi_ask(p);
        return;
    }
    multi_take_entries(p, previous, q->count, q->entries);
    multi_save(p);
    if (p->agreed < agreed) p->agreed = agreed;
    if (!p->learns) outbox_note(p->out, QRT_KIND_ACK, 0, m->from, p->promised, p->agreed, 0, 0);
    answer(p, q, m->from);
    if (p->log.last > agreed && multi_errs(p, MULTI_COMMIT_UNCAPPED)) agreed = p->log.last;
    multi_commit(p, q->commit < agreed ? q->commit : agreed, 0);
}
