/* Nodes start when the simulator is made, before a caller can add a fault. So if a link fault begins before the first
 * step, the messages of those starts are taken back and pass their links again. That happens once, directly before the
 * first step: then all such faults are known, and no later message is ahead on a link.
 *
 * Link faults never hit these messages if a cluster is made with a plan that dictates an order or names a single
 * message. A partition drops them only if it lasts until they arrive. */
#include "base/order.h"
#include "fault/at_start.h"
#include "runtime/sim/sim.h"

static bool is_first_send(const struct sim *s, struct heap_key key) {
    const struct queued_event *at = queued_event_at(s, heap_slot(key));
    if (key.order >> HEAP_SLOT_BITS >= s->first_sends || at->type != QUEUED_FRAME) return false;
    return at->from != at->to && at->from < QRT_CLIENT && at->to < QRT_CLIENT;
}

void sim_first_sends_expose(struct sim *s, const struct plan *plan) {
    if (s->events || s->now || s->first_sends_exposed || !plan_hits_first_sends(plan)) return;
    for (size_t i = 0; i < s->heap.count; i++) s->first_sends_exposed |= is_first_send(s, s->heap.keys[i]);
    if (!s->first_sends_exposed) return;
    uint32_t event_id = queued_event_take(s); /* it does nothing, but the first step is then at time 0 */
    queued_event_at(s, event_id)->type = QUEUED_FAULT;
    queued_event_at(s, event_id)->to = 0;
    sim_schedule(s, 0, event_id);
}

static int by_sending(const void *a, const void *b) {
    uint64_t x = ((const struct heap_key *)a)->order, y = ((const struct heap_key *)b)->order;
    return (x > y) - (x < y);
}

static size_t take_back(struct sim *s, struct heap_key *taken) {
    size_t count = 0;
    for (size_t i = s->heap.count; i-- > 0;)
        while (i < s->heap.count && is_first_send(s, s->heap.keys[i])) {
            const struct queued_event *at = queued_event_at(s, heap_slot(s->heap.keys[i]));
            struct link *l = sim_link(s, at->from, at->to);
            l->sequence--;
            l->last = 0;
            taken[count++] = s->heap.keys[i];
            heap_remove(&s->heap, i);
        }
    sort_stable(taken, count, sizeof *taken, by_sending);
    return count;
}

static void send_again(struct sim *s) {
    struct heap_key *taken = mem_alloc(s->heap.count * sizeof *taken);
    size_t count = take_back(s, taken);
    for (size_t i = 0; i < count; i++) {
        struct queued_event *at = queued_event_at(s, heap_slot(taken[i]));
        sim_resend(s, at, taken[i].time);
        sim_watch_send(s, at->from, at->to, bytes_of(queued_event_frame(at), at->size));
        queued_event_release(s, at, heap_slot(taken[i]));
    }
    free(taken);
}

void sim_first_sends_leave(struct sim *s) {
    if (s->first_sends_exposed) send_again(s);
    s->first_sends_exposed = false;
    s->first_sends = 0;
}
