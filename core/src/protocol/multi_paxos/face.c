/* Multi-Paxos under the names of Lamport 2001, section 3. */
#include "protocol/face.h"

#include <inttypes.h>

#include "protocol/multi_paxos/multi_paxos.h"
#include "protocol/shared/faces.h"

static void node(const void *state, struct face *f) {
    const struct multi *p = state;
    f->role = multi_role_name(p);
    face_fact(f, "promised %s%s", p->promised ? "ballot " : "",
              p->promised ? face_ballot(p->promised).text : "nothing");
    if (p->log.last)
        face_fact(f, "accepted slot %" PRIu64, p->log.last);
    else
        face_fact(f, "accepted nothing");
    if (multi_leads(p) || p->learns) return;
    f->timeout = "election timeout";
    f->due = multi_election_due(p);
}

static void message(const struct message *m, char *out) {
    if (m->kind == WIRE_MULTI_HEARTBEAT) text_format(out, FACE_TEXT_MAX, "heartbeat");
    if (m->kind == WIRE_MULTI_ACCEPT)
        text_format(out, FACE_TEXT_MAX, "accept %s", face_ballot(m->as.multi_accept.ballot).text);
    if (m->kind == WIRE_MULTI_ACCEPTED)
        text_format(out, FACE_TEXT_MAX, "accepted %s", face_ballot(m->as.multi_accepted.ballot).text);
    if (m->kind == WIRE_MULTI_PROMISE)
        text_format(out, FACE_TEXT_MAX, "promise %s", face_ballot(m->as.multi_promise.ballot).text);
}

static const struct word deeds[] = {
    {QRT_KIND_ROLE, QRT_ROLE_CANDIDATE, "begins ballot #"},
    {QRT_KIND_ROLE, QRT_ROLE_LEADER, "leads ballot #"},
    {0},
};

const struct protocol_face multi_face = {
    .node = node,
    .message = message,
    .cells = replica_cells,
    .headline = leader_headline,
    .outcome = replica_outcome,
    .index = "slot",
    .deeds = deeds,
    .table = "slots",
    .leader = "leader",
    .candidate = "candidate",
    .term = "ballot",
    .role_names = {[QRT_ROLE_FOLLOWER] = "acceptor", [QRT_ROLE_RECOVERING] = "learner"},
    .timers = {[MULTI_TIMER_HEARTBEAT] = "heartbeat and election check",
               [MULTI_TIMER_GATHER] = "next batch",
               [MULTI_TIMER_CHECKPOINT] = "next snapshot",
               [MULTI_TIMER_HAND_OVER] = "transfer timeout",
               [MULTI_TIMER_CHANGE] = "membership check"},
    .story = "A leader collects promises once, for all slots. After that, each value needs only accept and accepted.",
};
