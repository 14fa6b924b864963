/* Primary-backup in the words of the textbooks. */
#include "protocol/face.h"

#include <inttypes.h>

#include "protocol/primary_backup/primary.h"
#include "protocol/shared/faces.h"

static void node(const void *state, struct face *f) {
    const struct primary *p = state;
    f->role = primary_role_name(p);
    face_fact(f, "epoch %" PRIu64, p->epoch);
    if (primary_leads(p)) {
        face_fact(f, "%u in sync", (unsigned)set_count(&p->active.in_sync));
        return;
    }
    if (p->leader) face_fact(f, "primary: n%u", p->leader);
    if (p->role == QRT_ROLE_RECOVERING || primary_is_witness(p)) return;
    f->timeout = "failover timeout";
    f->due = primary_election_due(p);
}

static void message(const struct message *m, char *out) {
    const struct wire_epoch_reply *reply = &m->as.epoch_reply;
    if (m->kind == WIRE_REPLICATE_REQUEST)
        text_format(out, FACE_TEXT_MAX, m->as.replicate_request.count ? "update" : "heartbeat");
    if (m->kind == WIRE_REPLICATE_REPLY)
        text_format(out, FACE_TEXT_MAX, m->as.replicate_reply.success ? "ack" : "nack");
    if (m->kind == WIRE_EPOCH_REQUEST)
        text_format(out, FACE_TEXT_MAX, m->as.epoch_request.pre ? "is the primary gone?" : "new epoch");
    if (m->kind == WIRE_EPOCH_REPLY)
        text_format(out, FACE_TEXT_MAX, !reply->granted ? "no" : reply->pre ? "yes" : "promise");
    if (m->kind == WIRE_VIEW_REQUEST) text_format(out, FACE_TEXT_MAX, "new view");
    if (m->kind == WIRE_VIEW_REPLY)
        text_format(out, FACE_TEXT_MAX, m->as.view_reply.version ? "view accepted" : "view refused");
    if (m->kind == WIRE_WITNESS_REQUEST) text_format(out, FACE_TEXT_MAX, "which view?");
    if (m->kind == WIRE_WITNESS_REPLY) text_format(out, FACE_TEXT_MAX, "epoch and view");
}

static const struct word deeds[] = {
    {QRT_KIND_ROLE, QRT_ROLE_PRE_CANDIDATE, "hears no primary"},
    {QRT_KIND_ROLE, QRT_ROLE_CANDIDATE, "asks for epoch #"},
    {QRT_KIND_ROLE, QRT_ROLE_LEADER, "is primary"},
    {0},
};

static void row(const void *state, struct face_row *r) {
    face_row_role(r, primary_role_name(state));
}

const struct protocol_face primary_face = {
    .node = node,
    .message = message,
    .row = row,
    .roles = "witness",
    .cells = replica_cells,
    .headline = leader_headline,
    .outcome = replica_outcome,
    .index = "update",
    .deeds = deeds,
    .table = "updates",
    .leader = "primary",
    .candidate = "wants to take over",
    .term = "epoch",
    .role_names = {[QRT_ROLE_FOLLOWER] = "backup",
                   [QRT_ROLE_PRE_CANDIDATE] = "asking",
                   [QRT_ROLE_RECOVERING] = "silent"},
    .dataless = "witness",
    .timers = {[PRIMARY_TIMER_ELECTION] = "failover timeout check",
               [PRIMARY_TIMER_HEARTBEAT] = "next heartbeat",
               [PRIMARY_TIMER_SUSPECT] = "failover after a suspicion",
               [PRIMARY_TIMER_RECOVER] = "recovery retry"},
    .story = "The primary sends each update to its backups. If it falls silent, a backup takes over in a new epoch.",
};
