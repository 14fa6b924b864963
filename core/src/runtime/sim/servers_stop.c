/* The two ways in which a server may exit without having failed. Its node is then down, as after a crash.
 *
 *   a crash with `grace` --SIGTERM--> stopping --it exits, or the deadline--> down --a restart, even an earlier one--> up
 *   an injected I/O error --it exits soon--> down --the disk works again--> up
 *
 * To exit is the safe answer to a failed sync, and etcd and PostgreSQL give it. */
#include "runtime/sim/servers_parts.h"

#define EXCUSED_NS (30 * QRT_SECOND) /* after the last error */
#define DISK_LOOK_NS (QRT_SECOND / 20)

bool sim_servers_is_stopping(const struct sim *s, uint16_t node) {
    const struct computer *c = node <= s->servers->count ? s->servers->all[node - 1] : NULL;
    return c && c->stopping;
}

bool sim_servers_hit(struct sim *s, const struct directive *d, uint16_t node, uint8_t fate) {
    struct computer *c = servers_computer(s, node);
    if (d->verb != FAULT_CRASH && d->verb != FAULT_RESTART) return false;
    c->restart_waits = d->verb == FAULT_RESTART && c->stopping;
    c->awaits_disk = false;
    if (d->verb == FAULT_RESTART ? !c->stopping : !d->grace || !c->child) return false;
    faults_note(s->faults, d, d->verb == FAULT_CRASH && c->stopping ? MISS_UNCHANGED : MISS_NONE);
    if (c->stopping) return true;
    c->stopping = true;
    s->nodes[node].life.fate = fate;
    s->nodes[node].life.guarded = d->guarded;
    faults_log_stop(s->faults, d, node);
    child_terminate(c->child);
    servers_alarm(s, ALARM_STEP, node, s->now + 1); /* so its lines follow the fault in the merged log */
    servers_alarm(s, ALARM_STOP, node, s->now + d->grace);
    return true;
}

static void take_down(struct sim *s, const struct computer *c, uint8_t fate) {
    struct sim_node *n = &s->nodes[c->id];
    sim_clock(s, n);
    life_crash(&n->life, fate, n->life.guarded);
}

void servers_continue_stop(struct sim *s, struct computer *c) {
    if (c->stopping) take_down(s, c, s->nodes[c->id].life.fate);
    bool waits = c->awaits_disk && faults_has_io_errors(s->faults, c->id);
    servers_alarm(s, ALARM_STOP, c->id, waits ? s->now + DISK_LOOK_NS : ALARM_NEVER);
    if (waits) return;
    if (c->restart_waits || c->awaits_disk) sim_node_restart(s, c->id);
    c->restart_waits = c->awaits_disk = false;
}

void sim_servers_note_io_error(struct sim *s, uint16_t node) {
    servers_computer(s, node)->excused_until = s->now + EXCUSED_NS;
}

bool servers_excuse_exit(struct sim *s, struct computer *c) {
    if (!c->stopping && s->now >= c->excused_until) return false;
    c->awaits_disk = !c->stopping;
    if (c->awaits_disk) faults_log_exit(s->faults, c->id, c->exit_code, s->now);
    if (c->awaits_disk) take_down(s, c, QRT_DISK_KEPT);
    servers_continue_stop(s, c);
    return true;
}
