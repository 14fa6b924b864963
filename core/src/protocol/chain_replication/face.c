/* Chain replication under the names of van Renesse and Schneider 2004. */
#include "protocol/face.h"

#include <inttypes.h>

#include "protocol/chain_replication/chain.h"
#include "protocol/shared/faces.h"

static void say_chain(void *face, const char *name, const char *value) {
    if (!strcmp(name, "chain")) face_fact(face, "chain: %s", *value ? value : "empty");
}

static void node(const void *state, struct face *f) {
    const struct chain *c = state;
    f->role = chain_role_name(c);
    f->apart = c->rule;
    if (c->rule) {
        chain_inspect(c, say_chain, f);
        face_waits(f, "next heartbeat", CHAIN_TIMER_BEAT, CHAIN_TIMER_BEAT);
        return;
    }
    if (!c->place.version) f->role = "waits for the master";
    f->next = c->place.next;
    face_fact(f, "%" PRIu64 " pending", c->log.last > c->commit ? c->log.last - c->commit : 0);
}

static void message(const struct message *m, char *out) {
    const struct wire_chain_place *p = &m->as.chain_place;
    if (m->kind == WIRE_CHAIN_PLACE) text_format(out, FACE_TEXT_MAX, "head n%u, tail n%u", p->head, p->tail);
    if (m->kind == WIRE_CHAIN_REPORT) text_format(out, FACE_TEXT_MAX, "alive");
    if (m->kind == WIRE_CHAIN_UPDATE)
        text_format(out, FACE_TEXT_MAX, m->as.chain_update.count ? "update" : "heartbeat");
}

static const struct word deeds[] = {{QRT_KIND_ROLE, QRT_ROLE_LEADER, "is the head"}, {0}};

static void row(const void *state, struct face_row *r) {
    face_row_role(r, chain_role_name(state));
}

static void headline(const struct protocol *p, const struct face_node *nodes, size_t count, struct buffer *out) {
    const struct face_node *master = &nodes[count - 1];
    leader_headline(p, nodes, count, out);
    if (!master->up) buffer_printf(out, "; the master n%u is down, so a server that fails stops the chain", master->id);
}

const struct protocol_face chain_face = {
    .node = node,
    .message = message,
    .row = row,
    .roles = "middle tail master",
    .cells = replica_cells,
    .headline = headline,
    .outcome = replica_outcome,
    .index = "update",
    .deeds = deeds,
    .table = "updates",
    .leader = "head",
    .term = "epoch",
    .role_names = {[QRT_ROLE_FOLLOWER] = "middle", [QRT_ROLE_RECOVERING] = "out of the chain"},
    .dataless = "master",
    .last_in_row = "tail",
    .timers = {[CHAIN_TIMER_BEAT] = "next heartbeat", [CHAIN_TIMER_WORK] = "end of its work"},
    .story = "Updates enter at the head and flow to the tail, which answers them and all queries. "
             "The master removes servers that fail.",
    .in_a_row = true,
};
