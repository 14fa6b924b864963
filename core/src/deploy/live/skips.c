/* See skips.h. A member of an earlier release reports nothing about skips. While there is such a member, nothing is
 * skipped. */
#include "deploy/live/skips.h"

#include <inttypes.h>
#include <stdlib.h>

#include "deploy/live/join.h"
#include "machine/machine.h"
#include "node/skip.h"
#include "runtime/live/log.h"

#define NAME "halted"
#define AGAIN_NS INT64_C(500000000)
#define SURE_NS INT64_C(3000000000)      /* by then an entry that skips the command would have arrived */
#define PATIENCE_NS INT64_C(60000000000) /* for the majority: each node may take long to reach the error */

/* ---- the node's thread ---- */

void skips_begin(struct live_node *n) {
    if (machine_find(n->host.config.machine->name) != n->host.config.machine && n->host.config.protocol->log)
        n->host.instances->skipping = mem_zero(1, sizeof *n->host.instances->skipping);
}

/* With witnesses: the nodes in sync, if this node is their primary and has added the command itself; else 0. No other
 * node can have answered such a command. */
static uint64_t view_of(const struct instance *in, uint64_t command) {
    struct protocol_status status = {0};
    struct entry entry;
    if (!command || !in->protocol->log->entry(in->state, command, &entry)) return 0;
    in->protocol->status(in->state, &status);
    return status.role == QRT_ROLE_LEADER && entry.term == status.term ? status.in_sync : 0;
}

void skips_look(struct live_node *n) {
    struct deploy_skips *s = &deploy_of(n->actor.live)->skips;
    const struct instance *in = n->host.instances;
    if (!in->skipping) return;
    uint64_t halted = in->skipping->halted, before = atomic_load(&s->own[SKIPS_HALTED]);
    atomic_store(&s->view, n->host.up ? view_of(in, halted) : 0);
    atomic_store(&s->own[SKIPS_HALTED], halted);
    atomic_store(&s->own[SKIPS_APPLIED], in->applied);
    atomic_store(&s->own[SKIPS_ANSWERED], in->skipping->answered);
    if (halted && halted != before)
        log_line(n->actor.live->log, LOG_WARN, n->actor.id,
                 "cannot execute the command at index %" PRIu64 ": %s; the nodes decide whether to skip it", halted,
                 in->skipping->why);
    if (before && halted != before && in->applied >= before)
        log_line(n->actor.live->log, LOG_WARN, n->actor.id, "all nodes skip the command at index %" PRIu64, before);
}

static void skip(struct actor *a, struct order *o) {
    struct live_node *n = &a->live->nodes[a->id];
    const struct instance *in = n->host.instances;
    struct protocol_status status;
    if (!n->host.up || n->life.paused || !in->skipping || in->skipping->halted != o->operations) return;
    in->protocol->status(in->state, &status);
    if (status.role != QRT_ROLE_LEADER) return;
    char *why = mem_format("all nodes skipped this command, and it changed nothing: %s", in->skipping->why);
    host_skip(&n->host, in->skipping->halted, bytes_text(why));
    free(why);
}

static void end(struct actor *a, struct order *o) {
    struct live_node *n = &a->live->nodes[a->id];
    const struct skipping *s = n->host.instances->skipping;
    if (!n->host.up || !s || s->halted != o->operations) return;
    char *why = mem_format("%s; other nodes have executed this command: do all run the same code?", s->why);
    host_fail(&n->host, o->detail ? why : s->why);
    free(why);
}

/* ---- the main thread ---- */

void skips_say(const struct live *l, json_t *o) {
    json_t *list = json_array();
    for (int i = 0; i < SKIPS_INDICES; i++)
        json_array_append_new(list, json_integer((json_int_t)atomic_load(&deploy_of(l)->skips.own[i])));
    json_object_set_new(o, NAME, list);
}

/* Keeps the highest applied and answered indices that a node has reported, because its questions can be older than its
 * answers. */
void skips_hear(struct live *l, uint16_t node, const json_t *o) {
    struct deploy_skips *s = &deploy_of(l)->skips;
    const json_t *list = json_object_get(o, NAME);
    s->others[node].earlier = !list;
    for (size_t i = 0; i < SKIPS_INDICES; i++) {
        uint64_t said = (uint64_t)json_integer_value(json_array_get(list, i)), *at = &s->others[node].at[i];
        if (i == SKIPS_HALTED || said > *at) *at = said;
    }
}

/* The action for the command at which this node's machine is halted; NULL: not decided yet. */
static void (*decide(const struct live *l, uint64_t command, int64_t waits))(struct actor *a, struct order *o) {
    const struct deploy *h = deploy_of(l);
    unsigned members = 0, same = 0, executed = 0, answered = 0, earlier = 0;
    uint64_t view = atomic_load(&h->skips.view), failed = 0;
    for (uint16_t i = 1; i <= h->config->last; i++) {
        const uint64_t *at = h->skips.others[i].at;
        if (!deploy_is_member(h->config, i) || runtime_is_witness(&l->config, i)) continue;
        members++;
        bool halted = i == h->self || at[SKIPS_HALTED] == command;
        same += halted;
        if (halted && view) failed |= UINT64_C(1) << (i - 1);
        executed += i != h->self && at[SKIPS_APPLIED] >= command;
        answered += i != h->self && at[SKIPS_ANSWERED] >= command;
        earlier += i != h->self && h->skips.others[i].earlier;
    }
    if (waits > (answered || 2 * executed >= members ? SURE_NS : PATIENCE_NS)) return end;
    bool enough = 2 * same > members || (view && !(view & ~failed));
    return enough && !answered && !earlier ? skip : NULL;
}

void skips_tick(struct live *l) {
    struct deploy_skips *s = &deploy_of(l)->skips;
    uint64_t command = atomic_load(&s->own[SKIPS_HALTED]);
    int64_t now = live_now(l);
    if (command != s->command) {
        s->command = command;
        s->since = s->next = now;
        join_tell(l);
    }
    if (!command || now < s->next) return;
    void (*call)(struct actor * a, struct order * o) = decide(l, command, now - s->since);
    if (!call) return;
    s->next = now + AGAIN_NS;
    struct order *o = mem_zero(1, sizeof *o);
    o->kind = ORDER_CALL;
    o->call = call;
    o->operations = command;
    o->detail = now - s->since <= PATIENCE_NS; /* true: ended because peers executed it, not by timeout */
    order_give(&l->nodes[deploy_of(l)->self].actor, o);
}

void skips_show(const struct live *l, struct node_view *v) {
    uint64_t halted = atomic_load(&deploy_of(l)->skips.own[SKIPS_HALTED]);
    if (halted && v->up)
        text_format(v->differs, sizeof v->differs,
                    "its machine failed at the command at index %" PRIu64
                    ", and executes nothing until the nodes have decided "
                    "whether to skip that command",
                    halted);
}
