/* Multi-Paxos: a member whose disk was wiped, or damaged.
 *
 * It has forgotten what others may still rely on: promises, and entries that it accepted. Until it can honour them
 * again it only learns: it takes the leader's entries, but neither promises nor begins a ballot, and its answers say
 * that they do not count. It asks the leader, which adds an entry f after the question. Once f is in its own durable
 * log, and it has learnt that f is chosen, it counts.
 *
 * Why that is safe. Let f be chosen in ballot t, by a quorum R. R does not include the recovering member W, as W did
 * not count.
 *
 *  - Promises. The old W may have promised a ballot s > t to C, and W now accepts in t what C will never hear of. That
 *    is why C asks a quorum V twice, the second time after all of V has promised, and takes only answers with an
 *    unchanged `life`. So no member of V lost its disk between its promise and that moment, T. From T on, no member of
 *    V accepts anything in a ballot below s. Members that keep their disks remember s. Of those that lose their disks
 *    after T, take the first that catches up, by an f of ballot t. V and R share a different member, which remembers s.
 *    So t is at least s, and the member that catches up has promised t. The same holds for the next one, and so on.
 *    What C is told the second time is therefore all that V will ever have accepted below s.
 *  - Entries. Let W have accepted e in ballot s before it lost its disk. By the same argument s is at most t. So the
 *    leader of t has e, if it can ever be chosen, and has it before f; and W's log, which reaches f, holds it.
 *  - Ballots of its own. If W led ballot s, then s is at most t, and its next one is above t. If W only asked for s, it
 *    may ask for it again: the pass tells old promises from new ones, and catch_up.c checks the parts of a log.
 *
 * Where members change, V and R may be quorums of different configurations. V is a quorum of the configuration in the
 * log that C takes over (members.c). That log holds all that was chosen below s before T, so the next entry to be
 * chosen there needs a quorum that still overlaps V.
 *
 * A damaged member keeps what its log still holds. All of that was true once, so it is an ordinary log that
 * lags. */
#include "protocol/multi_paxos/multi_paxos.h"

uint64_t multi_draw_nonce(struct multi *p) {
    return (random_u64(&p->random) ^ random_mix((uint64_t)p->now)) | 1;
}

void multi_ask_recovery(struct multi *p) {
    if (!p->leader) return;
    if (!p->recover_nonce) p->recover_nonce = multi_draw_nonce(p);
    struct message m = {.kind = WIRE_MULTI_RECOVER,
                        .as.multi_recover = {.ballot = p->promised, .nonce = p->recover_nonce}};
    outbox_send(p->out, p->leader, &m, 0, p->promised, p->log.last);
}

void multi_on_recover(struct multi *p, const struct message *m, int slot) {
    const struct wire_multi_recover *q = &m->as.multi_recover;
    struct multi_peer *peer = &p->peers[slot];
    if (!multi_leads(p) || q->ballot != p->promised) return;
    if (peer->recover_nonce != q->nonce) {
        if (multi_is_full(p)) return; /* the sender retries */
        multi_append(p, ENTRY_NOOP, 0, 0, (struct bytes){0}, 0);
        peer->recover_nonce = q->nonce;
        peer->recover_index = p->log.last;
        multi_replicate_soon(p);
    }
    struct message a = {.kind = WIRE_MULTI_FRESH,
                        .as.multi_fresh = {.ballot = p->promised, .nonce = q->nonce, .index = peer->recover_index}};
    outbox_send(p->out, m->from, &a, 0, p->promised, peer->recover_index);
}

void multi_on_fresh(struct multi *p, const struct message *m) {
    const struct wire_multi_fresh *a = &m->as.multi_fresh;
    bool corrupt = a->ballot == 0 || a->ballot > MULTI_NUMBER_MAX || a->index == 0 || a->index > MULTI_NUMBER_MAX;
    if (outbox_rejects(p->out, m, QRT_DROP_CORRUPT, corrupt)) return;
    if (!p->learns || a->nonce != p->recover_nonce || a->ballot < p->fresh.ballot) return;
    p->fresh = (struct multi_place){a->ballot, a->index};
    multi_maybe_caught_up(p);
}

void multi_maybe_caught_up(struct multi *p) {
    struct multi_place f = p->fresh;
    if (!p->learns || !f.index || p->restoring || p->commit < f.index || p->durable < f.index) return;
    p->fresh = (struct multi_place){0};
    p->recover_nonce = 0;
    bool holds = log_knows(&p->log, f.index) && log_term(&p->log, f.index) == f.ballot;
    if (!holds) return; /* another entry replaced it, or a snapshot covers it: ask again */
    p->learns = false;
    p->unsaved = true;
    multi_save(p); /* the note waits for this record: until it is durable a crash would undo it */
    outbox_note(p->out, QRT_KIND_CAUGHT_UP, 0, 0, p->promised, f.index, 0, 0);
    /* From now on our heartbeats tell the leader what we have accepted meanwhile. */
    if (p->agreed) outbox_note(p->out, QRT_KIND_ACK, 0, p->leader, p->promised, p->agreed, 0, 0);
    multi_set_role(p, QRT_ROLE_FOLLOWER);
    silence_begin(&p->silence, p->now);
}
