/* See upgrade.h. A member that reports its machine also understands the log entry. A member of an earlier release
 * reports nothing. */
#include "deploy/live/upgrade.h"

#include "deploy/live/join.h"
#include "runtime/live/log.h"

#define NAME "runs"

void upgrade_say(const struct live *l, json_t *o) {
    json_object_set_new(o, NAME, json_string(l->config.machine->name));
}

void upgrade_hear(struct live *l, uint16_t node, const json_t *o) {
    const char *name = json_string_value(json_object_get(o, NAME));
    deploy_of(l)->upgrade.ready[node] = name && !strcmp(name, l->config.machine->name);
}

bool upgrade_done(const struct live *l) {
    return atomic_load(&deploy_of(l)->upgrade.state) == UPGRADE_DONE;
}

/* Runs on the node's thread. The order's data is the name of the machine that the log began with. */
static void look(struct actor *a, struct order *o) {
    struct live_node *n = &a->live->nodes[a->id];
    struct protocol_status status;
    char name[MACHINE_NAME_MAX];
    if (!n->host.up || n->life.paused) return;
    const struct instance *in = n->host.instances;
    if (!addresses_machine(in->addresses, name)) text_format(name, sizeof name, "%s", buffer_text(&o->data));
    bool done = !strcmp(name, in->machine->name);
    atomic_store(&deploy_of(a->live)->upgrade.state, done ? UPGRADE_DONE : UPGRADE_WAITS);
    in->protocol->status(in->state, &status);
    if (o->detail && !done && status.role == QRT_ROLE_LEADER) host_upgrade(&n->host, name);
}

/* The first member that does not run this version, or has not reported; 0 if all run it. */
static uint16_t first_other(const struct live *l) {
    const struct deploy *h = deploy_of(l);
    for (uint16_t i = 1; i <= h->config->last; i++)
        if (i != h->self && deploy_is_member(h->config, i) && !h->upgrade.ready[i]) return i;
    return 0;
}

void upgrade_tick(struct live *l) {
    struct deploy *h = deploy_of(l);
    struct deploy_upgrade *u = &h->upgrade;
    const char *began = join_machine(l), *name = l->config.machine->name;
    int state = atomic_load(&u->state), was = u->was;
    if (!l->config.machine->migrate || !began || !strcmp(began, name)) return;
    uint16_t other = first_other(l);
    u->was = state;
    if (state == UPGRADE_DONE) {
        if (was == UPGRADE_WAITS)
            log_line(l->log, LOG_WARN, h->self, "all nodes have migrated their state to %s", name);
        return;
    }
    if (state == UPGRADE_WAITS && was != state && other)
        log_line(l->log, LOG_WARN, h->self,
                 "this node runs %s, and n%u does not yet: the state is migrated once all nodes run it", name,
                 h->config->nodes[other].node);
    struct order *o = mem_zero(1, sizeof *o);
    o->kind = ORDER_CALL;
    o->call = look;
    o->detail = !other && state == UPGRADE_WAITS;
    buffer_append(&o->data, began, strlen(began));
    order_give(&l->nodes[h->self].actor, o);
}
