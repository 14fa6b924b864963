/* See in_model.h. */
#include "runtime/sim/in_model.h"

#include "runtime/sim/by_hand.h"
#include "runtime/sim/matcher.h"

#define OWN_MESSAGE_NS 5000000 /* about as long as a scene may keep it */

static void look_again(struct sim *s, uint16_t node) {
    uint32_t event_id = queued_event_take(s);
    queued_event_at(s, event_id)->type = QUEUED_OVERDUE;
    queued_event_at(s, event_id)->to = node;
    sim_schedule(s, s->now + 1, event_id);
}

bool in_model_lets_ring(struct sim *s, const struct sim_node *n) {
    if (s->config.protocol->model->late_timers) return false;
    bool rings = n->rings_at && n->rings_at == s->now;
    if (!rings) look_again(s, n->host.config.node);
    s->forced_steps += rings;
    return rings;
}

static void pause_node(struct sim *s, struct sim_node *n, bool paused) {
    sim_clock(s, n);
    life_pause(&n->life, paused);
    sim_node_after(n);
}

/* A pause would also stop the node's write, and the messages that wait for it. */
void in_model_overdue(struct sim *s, uint16_t node) {
    const struct fault_model *m = s->config.protocol->model;
    struct sim_node *n = &s->nodes[node];
    if (!s->in_model || m->late_timers || !n->host.up || n->life.paused) return;
    bool pauses = m->tolerates_pause && !model_spares(m, node) && !n->flush_busy && n->rings_at != s->now;
    for (size_t i = 0; i < n->alarms.count; i++) {
        if (n->alarms.at[i].due >= s->now) continue;
        if (pauses) return pause_node(s, n, true);
        n->rings_at = s->now;
        return alarms_queue_overdue(&n->alarms, &s->heap, s->now);
    }
}

static void wake_for_step(struct sim *s, uint16_t node) {
    struct sim_node *n = &s->nodes[node];
    n->rings_at = s->now + 1;
    if (!n->life.paused) return;
    if (n->flush_busy)
        sim_node_resume(s, node);
    else
        pause_node(s, n, false);
    look_again(s, node);
}

void in_model_own_message(struct sim *s, uint32_t event_id) {
    struct queued_event *at = queued_event_at(s, event_id);
    if (at->stage != STAGE_LATE && s->nodes[at->to].host.up) {
        at->stage = STAGE_LATE;
        return sim_schedule(s, s->now + OWN_MESSAGE_NS, event_id);
    }
    s->forced_steps += s->nodes[at->to].host.up;
    wake_for_step(s, at->to);
    sim_deliver(s, at, event_id, false);
}

static void admit_message(struct sim *s, const struct queued_event *at) {
    const struct fault_model *m = s->config.protocol->model;
    if (!at || at->to > QRT_CLIENT) return;
    wake_for_step(s, at->to);
    bool own = at->from == at->to;
    if (m->tolerates_reorder && !own) return;
    for (;;) {
        struct directive oldest = {.verb = FAULT_LOSE, .from = at->from, .to = at->to};
        if (!sim_resolve(s, &oldest) || oldest.message == wire_id(queued_event_frame(at))) return;
        if (m->tolerates_loss && !own) {
            sim_move(s, &oldest);
        } else {
            uint32_t event_id = sim_catch(s, &oldest);
            s->forced_steps++;
            sim_deliver(s, queued_event_at(s, event_id), event_id, false);
        }
    }
}

/* Timers fire in the order of their deadlines. */
static enum admission admit_timer(struct sim *s, const struct directive *d) {
    const struct alarm *wanted = sim_timer_meant(s, d);
    if (!wanted || wanted->due > s->now) return STEP_REFUSED;
    wake_for_step(s, d->node);
    const struct alarms *all = &s->nodes[d->node].alarms;
    for (const struct alarm *a = all->at; a < all->at + all->count; a++)
        if (a->due < wanted->due && !s->config.protocol->model->late_timers) return STEP_FOLLOWS;
    return STEP_ADMITTED;
}

enum admission in_model_admit(struct sim *s, const struct directive *d) {
    if (d->verb == FAULT_DELIVER) admit_message(s, sim_match(s, d));
    if (d->verb == FAULT_EXPIRE) return admit_timer(s, d);
    if (d->verb == FAULT_PROPOSE) wake_for_step(s, d->node);
    return STEP_ADMITTED;
}
