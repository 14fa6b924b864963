/* See models.h. The two-phase commit of Gray and Lamport 2006, appendix A: resource managers and one transaction
 * manager, whose messages are never removed. */
#include <stdlib.h>

#include "protocol/message.h"
#include "tools/bench/models.h"

enum phase { WORKING = 0, PREPARED = 3, COMMITTED = 1, ABORTED = 2 }; /* the last two match the outcomes of decisions */
enum { TIMER_GO_ON = 1, TIMER_ABORT = 2 };                            /* a node's spontaneous actions */

struct model { /* of one node; the last is the transaction manager */
    uint16_t node, manager, phase, prepared;
};

static void *model_create(const struct protocol_config *c) {
    return mem_copy(&(struct model){.node = c->node, .manager = c->member_count}, sizeof(struct model));
}

static void *model_clone(const void *state) {
    return mem_copy(state, sizeof(struct model));
}

static void model_save(const void *state, struct buffer *out) {
    buffer_append(out, state, sizeof(struct model));
}

static void decide(struct model *m, uint8_t outcome, struct outbox *out) {
    struct message told = {.kind = WIRE_COMMIT_DECISION, .as.commit_decision.outcome = outcome};
    if (m->phase == outcome) return;
    m->phase = outcome;
    outbox_note(out, QRT_KIND_DECIDE, outcome, 0, 0, 1, 0, 0);
    for (uint16_t to = 1; m->node == m->manager && to < m->manager; to++) outbox_send(out, to, &told, 0, 0, 0);
}

static void on_timer(struct model *m, uint32_t id, struct outbox *out) {
    if (id == TIMER_ABORT || m->node == m->manager) {
        decide(m, id == TIMER_ABORT ? ABORTED : COMMITTED, out);
        return;
    }
    m->phase = PREPARED;
    outbox_send(out, m->manager, &(struct message){.kind = WIRE_COMMIT_VOTE}, 0, 0, 0);
}

static void model_step(void *state, const struct event *e, struct outbox *out) {
    struct model *m = state;
    const struct message *heard = e->kind == EVENT_MESSAGE ? e->as.message : NULL;
    if (e->kind == EVENT_TIMER) on_timer(m, e->as.timer.id, out);
    if (heard && heard->kind == WIRE_COMMIT_DECISION) decide(m, heard->as.commit_decision.outcome, out);
    if (heard && heard->kind == WIRE_COMMIT_VOTE && m->phase == WORKING) m->prepared |= (uint16_t)(1 << heard->from);
    bool ready = m->node != m->manager || m->prepared == (1 << m->manager) - 2;
    outbox_timer(out, TIMER_GO_ON, m->phase == WORKING && ready ? 0 : INT64_MAX);
    outbox_timer(out, TIMER_ABORT, m->phase == WORKING ? 0 : INT64_MAX);
}

static const struct protocol two_phase = {
    .model = &(const struct fault_model){0},
    .create = model_create,
    .destroy = free,
    .clone = model_clone,
    .step = model_step,
    .untimed = &(const struct protocol_untimed){.save = model_save, .timers = UINT32_MAX},
};

void model_commit_init(struct search *s, uint16_t managers) {
    static const uint16_t members[] = {1, 2, 3, 4, 5, 6, 7, 8};
    uint16_t count = (uint16_t)(managers + 1);
    *s = (struct search){.system = {.bounds = {.timeouts = BOUND_NONE, .memory = 1 << 30}, .node_count = count}};
    nodes_init(&s->system.nodes, &two_phase, &(struct protocol_config){.members = members, .member_count = count},
               NULL);
    judges_init(&s->system.judges,
                &(struct check_config){.members = members, .member_count = count, .judged_by = "atomic-commit"});
}
