/* See upgrade.h. */
#include "deploy/live/upgrade.h"

#include "deploy/live/join.h"
#include "node/audit/skip.h"
#include "runtime/live/log.h"

#define NAME "runs"
#define OFFER "offers"

/* A node with a log knows only after its start whether it has a snapshot. */
static int own_offer(const struct live *l) {
    struct deploy_upgrade *u = &deploy_of(l)->upgrade;
    if (!l->config.machine->make_exact || (!u->empty && atomic_load(&u->state) == UPGRADE_UNKNOWN))
        return OFFER_VERSION;
    return atomic_load(&u->saved) ? OFFER_EXACT : OFFER_UNSAVED;
}

void upgrade_say(const struct live *l, json_t *o) {
    json_object_set_new(o, NAME, json_string(l->config.machine->name));
    json_object_set_new(o, OFFER, json_integer(own_offer(l)));
}

/* A member's questions can be older than its answers, so one that has had a snapshot keeps counting as such. */
void upgrade_hear(struct live *l, uint16_t node, const json_t *o) {
    const char *name = json_string_value(json_object_get(o, NAME));
    json_int_t said = json_integer_value(json_object_get(o, OFFER));
    uint8_t *offer = &deploy_of(l)->upgrade.offers[node];
    if (!name || strcmp(name, l->config.machine->name))
        *offer = OFFER_NOTHING;
    else if (said < OFFER_EXACT)
        *offer = OFFER_VERSION;
    else
        *offer = said == OFFER_UNSAVED && *offer != OFFER_EXACT ? OFFER_UNSAVED : OFFER_EXACT;
}

/* Tells the node's thread what all members offer. Returns a member that offers the least; 0: there is no other. */
static uint16_t agree(struct live *l) {
    struct deploy *h = deploy_of(l);
    struct deploy_upgrade *u = &h->upgrade;
    uint16_t least = 0;
    for (uint16_t i = 1; i <= h->config->last; i++)
        if (i != h->self && deploy_is_member(h->config, i) && (!least || u->offers[i] < u->offers[least])) least = i;
    atomic_store(&u->agreed, least ? u->offers[least] : OFFER_UNSAVED);
    return least;
}

/* The founders of a new cluster have all heard each other, so its first leader proposes the entry at once. */
void upgrade_begin(struct live *l, const char *began) {
    text_format(deploy_of(l)->upgrade.began, MACHINE_NAME_MAX, "%s", began ? began : "");
    agree(l);
}

bool upgrade_done(const struct live *l) {
    return atomic_load(&deploy_of(l)->upgrade.state) == UPGRADE_DONE;
}

void upgrade_tick(struct live *l) {
    struct deploy *h = deploy_of(l);
    struct deploy_upgrade *u = &h->upgrade;
    const char *name = l->config.machine->name;
    int state = atomic_load(&u->state), was = u->was;
    uint16_t other = agree(l);
    int told = u->told;
    u->was = state;
    u->told = own_offer(l);
    if (u->told != told && u->told > OFFER_VERSION) join_tell(l);
    if (state == was || !strcmp(u->began, name)) return;
    if (state == UPGRADE_DONE && was == UPGRADE_WAITS)
        log_line(l->log, LOG_WARN, h->self, "all nodes have migrated their state to %s", name);
    if (state == UPGRADE_WAITS && other && !u->offers[other])
        log_line(l->log, LOG_WARN, h->self,
                 "this node runs %s, and n%u does not yet: the state is migrated once all nodes run it", name,
                 h->config->nodes[other].node);
}

/* A protocol that refuses this makes the checkpoint when its log is long enough. */
static void save_migrated(struct live_node *n) {
    struct error refused = {0};
    n->host.instances->skipping->migrated = false;
    node_input(n, n->actor.time);
    host_change(&n->host, &(struct wish){.what = CHANGE_CHECKPOINT}, &refused);
    node_input_end(n);
}

/* Until a leader has applied its old entries, one of them may be a migration that it cannot make. */
static bool has_replayed(struct deploy_upgrade *u, const struct protocol_status *status) {
    if (u->term != status->term) u->inherited = status->last;
    u->term = status->term;
    return status->applied >= u->inherited;
}

bool upgrade_look(struct live_node *n) {
    struct live *l = n->actor.live;
    struct deploy_upgrade *u = &deploy_of(l)->upgrade;
    const struct instance *in = n->host.instances;
    struct protocol_status status;
    if (!n->host.up || n->life.paused || !in->skipping || !*u->began) return false;
    if (in->skipping->migrated) {
        save_migrated(n);
        return true;
    }
    if (u->exact && upgrade_done(l)) return false;
    struct machine_version v = addresses_machine(in->addresses);
    const char *name = *v.name ? v.name : u->began;
    bool done = !strcmp(name, in->machine->name);
    if (in->skipping->base || in->checkpoint_pending) atomic_store(&u->saved, true);
    atomic_store(&u->state, done ? UPGRADE_DONE : UPGRADE_WAITS);
    if (v.exact && !u->exact) log_line(l->log, LOG_INFO, n->actor.id, "all members have snapshots of format 2");
    u->exact = v.exact;
    in->protocol->status(in->state, &status);
    if (status.role != QRT_ROLE_LEADER || (!done && !has_replayed(u, &status))) return false;
    int offer = atomic_exchange(&u->agreed, OFFER_NOTHING);
    if (own_offer(l) < offer) offer = own_offer(l);
    if (offer < (done ? OFFER_EXACT : OFFER_VERSION) || (done && v.exact)) return false;
    node_input(n, n->actor.time);
    host_upgrade(&n->host, name, offer >= OFFER_EXACT, offer == OFFER_UNSAVED);
    node_input_end(n);
    return true;
}
