/* See locks.h. */
#include "deploy/live/locks.h"

#include <time.h>

#include "deploy/live/admission.h"
#include "node/expiry.h"
#include "node/waits.h"

#define KNOWS "locks"
#define EPOCHS_FROM 1767225600 /* the start of 2026, in seconds since 1970 */
#define EPOCHS_A_SECOND 256

void lock_gate_say(json_t *o) {
    json_object_set_new(o, KNOWS, json_true());
}

void lock_gate_hear(struct live *l, uint16_t node, const json_t *o) {
    atomic_store(&deploy_of(l)->locks.known_to[node], json_is_true(json_object_get(o, KNOWS)));
}

void lock_gate_begin(struct live *l, uint64_t life) {
    deploy_of(l)->locks.life = life;
}

/* The number of a member that has not said that it knows locks; 0: all have. */
static uint16_t first_unready(struct deploy *h) {
    uint16_t node = 0;
    pthread_mutex_lock(&h->mutex);
    for (uint16_t i = 1; i <= h->config->last && !node; i++)
        if (i != h->self && deploy_is_member(h->config, i) && !atomic_load(&h->locks.known_to[i]))
            node = h->config->nodes[i].node;
    pthread_mutex_unlock(&h->mutex);
    return node;
}

static void refuse_unready(struct actor *a, const struct connection_to *c, const struct message *asked,
                           uint16_t unready) {
    char why[192];
    text_format(why, sizeof why,
                "this cluster cannot begin to use locks: n%u is down, or runs an earlier release; start it with this "
                "release, or remove it",
                unready);
    admission_refuse(a, c, asked, QRT_EUNSUPPORTED, why);
}

/* The epoch is the time, because the data cannot tell how often its backup has been restored. */
static void begin_epoch(struct live_node *n, uint64_t life) {
    struct buffer opening = {0};
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    int64_t epoch = (now.tv_sec - EPOCHS_FROM) * EPOCHS_A_SECOND + now.tv_nsec / (1000000000 / EPOCHS_A_SECOND);
    expiry_opening(life, epoch > 0 ? (uint64_t)epoch : 0, &opening);
    node_input(n, n->actor.time);
    host_open_locks(&n->host, bytes_of(opening.data, opening.size));
    node_input_end(n);
    buffer_free(&opening);
}

/* A new leader may not have applied the entry that opened the table, nor an earlier copy of the request. */
static bool opening_may_follow(const struct instance *in) {
    struct entry entry;
    for (uint64_t i = in->applied + 1; in->protocol->log->entry(in->state, i, &entry); i++)
        if (entry.kind == ENTRY_MACHINE) return true;
    return false;
}

bool lock_gate_admits(struct live_node *n, const struct connection_to *c, const struct message *m) {
    struct deploy *h = deploy_of(n->actor.live);
    const struct instance *in = n->host.instances;
    struct protocol_status status;
    if (!n->host.up || !waits_served(in)) return true;
    if (in->expiry && (!h->locks.life || in->machine->locks(in->machine_state)->life == h->locks.life)) return true;
    const struct wire_client_request *r = &m->as.client_request;
    if (!coordination_begins(r->data)) return true;
    bool sees_old_locks =
        in->expiry && (coordination_is(r->data, COORDINATION_QUEUE) || coordination_is(r->data, COORDINATION_LIST));
    if (r->operation != CLIENT_WRITE && !sees_old_locks) return true;
    in->protocol->status(in->state, &status);
    if (status.role != QRT_ROLE_LEADER) return true;
    uint16_t unready = in->expiry ? 0 : first_unready(h);
    if (unready && opening_may_follow(in))
        admission_refuse(&n->actor, c, m, QRT_EBUSY, "");
    else if (unready)
        refuse_unready(&n->actor, c, m, unready);
    else if (h->locks.life)
        begin_epoch(n, h->locks.life);
    if (sees_old_locks) admission_refuse(&n->actor, c, m, QRT_EBUSY, ""); /* a read would overtake the new epoch */
    return !unready && !sees_old_locks;
}
