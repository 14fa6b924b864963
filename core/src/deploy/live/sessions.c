/* See sessions.h. */
#include "deploy/live/sessions.h"

#include <stdlib.h>

#include "machine/session.h"
#include "runtime/live/log.h"

static uint32_t wanted_by(const struct deploy_config *c) {
    const char *value = fixed_options_value(&c->terms, FIXED_OPTION_SESSIONS);
    return value ? (uint32_t)strtoul(value, NULL, 10) : 0;
}

void sessions_say(const struct live *l, json_t *o) {
    json_object_set_new(o, FIXED_OPTION_SESSIONS, json_integer(wanted_by(deploy_of(l)->config)));
}

void sessions_hear(struct live *l, uint16_t node, const json_t *o) {
    json_int_t wanted = json_integer_value(json_object_get(o, FIXED_OPTION_SESSIONS));
    deploy_of(l)->sessions.wanted[node] = wanted > 0 && wanted <= SESSIONS_MAX ? (uint32_t)wanted : 0;
}

/* The node's thread. */
static void look(struct actor *a, struct order *o) {
    struct live_node *n = &a->live->nodes[a->id];
    struct deploy_sessions *s = &deploy_of(a->live)->sessions;
    struct protocol_status status;
    uint32_t wanted = (uint32_t)o->operations;
    if (!n->host.up || n->life.paused) return;
    const struct instance *in = n->host.instances;
    uint32_t now = sessions_limit(in->sessions);
    atomic_store(&s->now, now);
    in->protocol->status(in->state, &status);
    if (o->detail && now != wanted && status.role == QRT_ROLE_LEADER) host_limit_sessions(&n->host, wanted);
}

static void order_look(struct live *l, uint32_t wanted, bool all) {
    struct order *o = mem_zero(1, sizeof *o);
    o->kind = ORDER_CALL;
    o->call = look;
    o->detail = all;
    o->operations = wanted;
    order_give(&l->nodes[deploy_of(l)->self].actor, o);
}

/* The first member whose file has another limit, or that has not reported; 0 if all agree with ours. */
static uint16_t first_other(const struct live *l, uint32_t wanted) {
    const struct deploy *h = deploy_of(l);
    for (uint16_t i = 1; i <= h->config->last; i++)
        if (i != h->self && deploy_is_member(h->config, i) && h->sessions.wanted[i] != wanted) return i;
    return 0;
}

void sessions_tick(struct live *l) {
    struct deploy *h = deploy_of(l);
    struct deploy_sessions *s = &h->sessions;
    const struct protocol *p = l->config.protocol;
    uint32_t wanted = wanted_by(h->config), now = atomic_load(&s->now);
    if (!p->log || p->values || !wanted) return;
    uint16_t other = first_other(l, wanted);
    bool news = s->said != wanted;
    if (now == wanted) {
        if (!news) log_line(l->log, LOG_WARN, h->self, "sessions = %u applies from now on, on all nodes", wanted);
        s->said = 0;
        return;
    }
    if (now && news && other)
        log_line(l->log, LOG_WARN, h->self,
                 "sessions = %u applies when the cluster files of all nodes have it, and that of n%u does not yet; "
                 "until then it is %u",
                 wanted, h->config->nodes[other].node, now);
    if (now) s->said = wanted;
    order_look(l, wanted, !other);
}
