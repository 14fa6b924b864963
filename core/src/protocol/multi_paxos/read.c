/* Multi-Paxos: linearizable reads without the log.
 *
 * A leader answers a read from its machine once
 *  1. a quorum has echoed a round that began after the read came: no higher ballot can have chosen anything before,
 *     because it needs a promise from a member of this quorum, and a member that has promised a higher ballot echoes
 *     nothing;
 *  2. the machine has applied what was chosen when the read came, the ballot's first entry included: with it, all that
 *     earlier ballots chose is known.
 *
 * A round is a number that every accept carries and every answer echoes. Reads that come while one is under way share
 * the next. */
#include "protocol/multi_paxos/multi_paxos.h"

static void begin_round(struct multi *p) {
    p->round++;
    multi_send_round(p);
}

void multi_serve_reads(struct multi *p) {
    reads_serve(&p->reads, p->out, p->round_confirmed, p->applied, p->promised);
}

void multi_advance_round(struct multi *p) {
    uint64_t echoed[MEMBERS_MAX];
    for (;;) { /* a sole voter confirms the next round at once */
        p->peers[p->slot].round = p->round;
        for (uint16_t i = 0; i < p->members.count; i++) echoed[i] = p->peers[i].round;
        uint64_t confirmed = multi_reached(p, echoed);
        if (confirmed <= p->round_confirmed) return;
        p->round_confirmed = confirmed;
        multi_serve_reads(p);
        if (confirmed != p->round || !reads_want_more(&p->reads, p->round)) return;
        begin_round(p);
    }
}

uint64_t multi_call_roll(struct multi *p) {
    begin_round(p);
    multi_advance_round(p);
    return p->round;
}

void multi_on_round(struct multi *p, int slot, uint64_t round) {
    if (round <= p->peers[slot].round) return;
    p->peers[slot].round = round;
    multi_advance_round(p);
}

void multi_on_read(struct multi *p, uint64_t token) {
    if (!multi_leads(p)) {
        outbox_reply(p->out, token, QRT_ENOTLEADER, p->leader);
        return;
    }
    if (multi_errs(p, MULTI_READ_BEFORE_CONFIRM)) {
        reads_answer(p->out, token, p->applied, p->promised);
        return;
    }
    if (p->reads.count >= (size_t)p->options.max_reads) {
        outbox_reply(p->out, token, QRT_EFULL, p->node);
        return;
    }
    uint64_t index = p->commit > p->start ? p->commit : p->start;
    reads_add(&p->reads, token, p->round + 1, index);
    if (p->round == p->round_confirmed) begin_round(p);
    multi_advance_round(p);
}
