/* See replicas.h. */
#include "node/replicas.h"

#include <string.h>

#define TIMER_LAST 15 /* a protocol whose members change has no timer with a higher id */

void replicas_reset(struct host *h) {
    do host_drop(h, h->instances);
    while (h->instance_count);
    memset(h->news, 0, (h->config.shards.count + 1u) * sizeof *h->news);
}

void replicas_begin(struct host *h, uint8_t how, bool stored) {
    uint16_t groups[SHARDS_MAX];
    uint16_t count = stored || start_forgot(how) ? 0 : shards_of_node(&h->config.shards, h->config.node, groups);
    for (uint16_t i = 0; i < count; i++) host_add(h, groups[i]);
    if (!h->instance_count) host_emit(h, 0, QRT_KIND_START, how, 0, 0, 0, 0, 0); /* no protocol traces the start */
}

bool replicas_complete(const struct host *h) {
    for (uint16_t group = 1; group <= h->config.shards.count; group++) {
        const struct shard_nodes *known = &h->news[group].members;
        if (!known->version || (known->nodes & shards_bit(h->config.node) && !host_instance(h, group))) return false;
    }
    return true;
}

void replicas_announce(struct host *h) {
    for (uint16_t i = 0; i < h->instance_count; i++) {
        struct instance *in = &h->instances[i];
        struct protocol_status st;
        in->protocol->status(in->state, &st);
        if (st.role != QRT_ROLE_LEADER || st.changing) continue;
        struct message m = {.kind = WIRE_SHARD_MEMBERS};
        m.as.shard_members = (struct wire_shard_members){st.term, st.commit, st.voting | st.learning};
        h->news[in->group] = (struct shard_news){{st.commit, m.as.shard_members.nodes}, h->config.node};
        for (uint16_t node = 1; node <= h->config.member_count; node++) /* what is committed is durable on a majority */
            if (node != h->config.node) outbox_send(&in->service, node, &m, FX_BEFORE_DURABLE, st.term, st.commit);
        driver_carry_out(h, in, &in->service);
    }
}

static void join(struct host *h, uint16_t group) {
    struct event event = {.kind = EVENT_START, .mono = h->mono, .wall = h->wall, .as.start.how = QRT_START_WIPED};
    driver_step(h, host_add(h, group), &event);
}

/* Deletes the replica. If the disk is busy with the group, or has no room, this waits for the next announcement. */
static void leave(struct host *h, struct instance *in, const struct wire_shard_members *a) {
    struct protocol_status st;
    struct error e = {0};
    in->protocol->status(in->state, &st);
    if (a->term <= st.term && a->commit < st.last) return;
    if (h->saving || in->checkpoint_pending || in->issued != in->durable) return;
    if (h->store && store_delete(h->store, in->group, &e)) {
        if (!store_stopped(h->store)) return;
        driver_die(h);
        h->port->died(h->runtime, h, e.status, e.text);
        return;
    }
    host_emit(h, in->group, QRT_KIND_ROLE, QRT_ROLE_NONE, 0, st.term, st.last, 0, 0);
    for (uint32_t id = 1; id <= TIMER_LAST; id++) h->port->timer(h->runtime, h, in->group, id, INT64_MAX);
    host_drop(h, in);
}

static void on_announcement(struct host *h, const struct message *m) {
    const struct wire_shard_members *a = &m->as.shard_members;
    struct instance *in = host_instance(h, m->group);
    bool named = a->nodes & shards_bit(h->config.node);
    if (a->commit < h->news[m->group].members.version) return;
    h->news[m->group] = (struct shard_news){{a->commit, a->nodes}, m->from};
    if (h->full) return; /* joining and leaving both write to the disk */
    if (named && !in) join(h, m->group);
    if (!named && in) leave(h, in, a);
}

/* The answer leaves through another group's outbox, and promises nothing of that group. */
static void redirect(struct host *h, const struct message *request) {
    const struct shard_news none = {{0, 0}, 0}, *news = h->news ? &h->news[request->group] : &none;
    struct instance *via = h->instances;
    struct message m = {.kind = WIRE_CLIENT_REPLY};
    m.as.client_reply = (struct wire_client_reply){
        .number = request->as.client_request.number,
        .status = (uint32_t)QRT_ENOTLEADER,
        .leader = news->leader ? (uint16_t)news->leader : shards_leader(&h->config.shards, request->group),
        .data = bytes_of(&news->members, sizeof news->members),
    };
    via->service.group = request->group;
    outbox_send(&via->service, request->from, &m, FX_BEFORE_DURABLE, 0, 0);
    via->service.group = via->group;
    driver_carry_out(h, via, &via->service);
}

bool replicas_takes(const struct host *h, const struct message *m) {
    if (!h->config.shards.count || m->group > h->config.shards.count) return false;
    if (m->kind == WIRE_HEARTBEAT || m->kind == WIRE_SAMPLE) return true;
    return m->group && (m->kind == WIRE_CLIENT_REQUEST || h->news);
}

/* Anything else is from a peer that does not know yet where the group is. */
void replicas_receive(struct host *h, const struct message *m) {
    if (m->kind == WIRE_CLIENT_REQUEST) redirect(h, m);
    if (m->kind == WIRE_SHARD_MEMBERS) on_announcement(h, m);
}
