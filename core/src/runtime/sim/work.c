/* The time that messages cost a node, if the options message_time, processor or card are set.
 *
 *   arrival --> card --> queue (sim_node.waiting) --> processor --> host --> its sends: processor --> card --> link
 *
 * The processor handles one message at a time. A node's sends go before its waiting messages, as in a program that
 * reads a message, answers it, and reads the next. So answers never wait for messages that arrived later. The card is
 * full duplex. What a node has sent leaves even if the node crashes; its waiting messages are lost.
 *
 * With checkpoint_time or replay_time, that work occupies the processor too, and the node's timers and syncs wait for it. */
#include "runtime/sim/sim.h"

#include "base/check.h"

#define SECOND INT64_C(1000000000)

static int64_t later(int64_t a, int64_t b) {
    return a > b ? a : b;
}

static int64_t bytes_time(uint32_t size, int64_t speed) {
    return speed ? (int64_t)size * SECOND / speed : 0;
}

static int64_t message_time(const struct sim *s, uint32_t size) {
    return s->config.options.message_time + bytes_time(size, s->config.options.processor);
}

/* Occupies a resource, which is free from *until on, for `time`. Returns when it is done. */
static int64_t occupy(int64_t *until, int64_t *busy, int64_t from, int64_t time) {
    *busy = time_add(*busy, time);
    return *until = time_add(later(*until, from), time);
}

int64_t sim_leaves(struct sim *s, uint16_t node, uint32_t size) {
    struct work *w = &s->nodes[node].work;
    int64_t sent = occupy(&w->processor, &w->busy.processor, s->now, message_time(s, size));
    int64_t wire = bytes_time(size, s->config.options.card);
    return wire ? occupy(&w->sending, &w->busy.sending, sent, wire) : sent;
}

/* ---- what it receives ---- */

/* Passes a frame through the card. Returns when it is done. */
static int64_t land(const struct sim *s, struct work *w, struct queued_event *at) {
    int64_t wire = at->stage == STAGE_COMES ? bytes_time(at->size, s->config.options.card) : 0;
    at->stage = STAGE_LANDED;
    return wire ? occupy(&w->receiving, &w->busy.receiving, s->now, wire) : s->now;
}

/* Gives a frame to the idle processor. Returns when it is done. */
static int64_t serve(const struct sim *s, struct work *w, struct queued_event *at, uint32_t event_id) {
    at->stage = STAGE_SERVED;
    w->serving = event_id + 1;
    return occupy(&w->processor, &w->busy.processor, s->now, message_time(s, at->size));
}

static bool has_processor(const struct sim *s) {
    const struct cluster_options *o = &s->config.options;
    return o->message_time || o->processor || o->checkpoint_time || o->replay_time;
}

/* Starts processing the next waiting message. False: no message can start. */
static bool next_served(const struct sim *s, struct sim_node *n, uint32_t *event_id, int64_t *until) {
    if (n->waiting_first == n->waiting.count || n->work.serving || n->life.paused) return false;
    *event_id = n->waiting.at[n->waiting_first++];
    *until = serve(s, &n->work, queued_event_at(s, *event_id), *event_id);
    return true;
}

static void serve_next(struct sim *s, struct sim_node *n) {
    uint32_t event_id;
    int64_t until;
    if (next_served(s, n, &event_id, &until)) sim_schedule(s, until, event_id);
}

bool sim_serves(struct sim *s) {
    struct heap_key key = s->heap.keys[0];
    uint32_t event_id = heap_slot(key);
    struct queued_event *at = queued_event_at(s, event_id);
    if (at->type != QUEUED_FRAME || at->stage != STAGE_SERVED) return false;
    struct sim_node *n = &s->nodes[at->to];
    if (!n->host.up || n->life.paused || n->work.serving != event_id + 1) return false;
    int64_t until;
    if (key.time != s->now) s->earlier = s->events;
    s->now = key.time;
    s->events++;
    n->work.serving = 0;
    sim_take(s, n, at);
    queued_event_release(s, at, event_id);
    CHECK(s->heap.keys[0].order == key.order); /* what the node did comes later */
    if (next_served(s, n, &event_id, &until))
        heap_replace(&s->heap, until, event_id);
    else
        heap_pop(&s->heap);
    return true;
}

/* Processes a frame without queuing it again. False: another event comes first, so the frame was queued. */
static bool serve_at_once(struct sim *s, struct work *w, struct queued_event *at, uint32_t event_id) {
    int64_t until = serve(s, w, at, event_id);
    if (until > s->until || (s->heap.count && s->heap.keys[0].time <= until)) {
        sim_schedule(s, until, event_id);
        return false;
    }
    if (until != s->now) s->earlier = s->events;
    s->events++; /* as if it had been queued again */
    s->now = until;
    return true;
}

bool sim_works(struct sim *s, struct sim_node *n, struct queued_event *at, uint32_t event_id) {
    if (at->stage != STAGE_SERVED) {
        int64_t landed = land(s, &n->work, at);
        if (landed > s->now) {
            sim_schedule(s, landed, event_id);
            return true;
        }
        if (!has_processor(s)) return false;
        if (n->work.serving) {
            sim_wait(n, event_id, false);
            return true;
        }
        if (!serve_at_once(s, &n->work, at, event_id)) return true;
    }
    if (n->work.serving == event_id + 1) {
        n->work.serving = 0;
        sim_take(s, n, at);
    } else { /* the node has crashed since */
        sim_drop(s, at->from, at->to, QRT_DROP_DOWN, wire_id(queued_event_frame(at)));
    }
    queued_event_release(s, at, event_id);
    serve_next(s, n);
    return true;
}

bool sim_interrupts(struct sim *s, struct queued_event *at, uint32_t event_id) {
    if (at->stage != STAGE_SERVED || s->nodes[at->to].work.serving != event_id + 1) return false;
    at->stage = STAGE_LANDED;
    s->nodes[at->to].work.serving = 0;
    serve_next(s, &s->nodes[at->to]);
    return true;
}

static void stall(struct sim *s, const struct host *h, uint64_t count, int64_t each) {
    struct work *w = &s->nodes[h->config.node].work;
    if (!count || !each || !h->store) return;
    int64_t time = count < (uint64_t)(FAULT_TIME_MAX_NS / each) ? (int64_t)count * each : FAULT_TIME_MAX_NS;
    w->stalled = occupy(&w->processor, &w->busy.processor, s->now, time);
}

void sim_work_saves(void *sim, struct host *h) {
    stall(sim, h, 1, ((struct sim *)sim)->config.options.checkpoint_time);
}

void sim_work_replays(void *sim, struct host *h, uint64_t records) {
    struct sim *s = sim;
    const struct protocol_log *log = h->config.protocol->log;
    uint64_t entries = 0;
    if (!s->config.options.replay_time) return;
    for (const struct instance *in = h->instances; log && log->saves && in < h->instances + h->instance_count; in++) {
        struct protocol_status status = {};
        in->protocol->status(in->state, &status);
        if (status.last > in->applied) entries += status.last - in->applied;
    }
    stall(s, h, log && log->saves ? entries : records, s->config.options.replay_time);
}

void sim_work_ends(struct sim_node *n) {
    n->work.serving = 0;
    n->work.processor = n->work.stalled = 0;
}

/* Busy time up to now, without the work that is still scheduled. */
static int64_t done(int64_t busy, int64_t until, int64_t now) {
    return busy - (until > now ? until - now : 0);
}

static struct node_busy busy_so_far(const struct sim *s, const struct work *w) {
    return (struct node_busy){done(w->busy.processor, w->processor, s->now), done(w->busy.sending, w->sending, s->now),
                              done(w->busy.receiving, w->receiving, s->now)};
}

void sim_work_mark(struct sim *s, uint32_t load, enum load_mark mark) {
    for (uint16_t i = 1; s->costly && load == s->history.loads.count && i <= s->config.options.nodes; i++) {
        struct work *w = &s->nodes[i].work;
        *(mark == LOAD_BEGINS ? &w->before : &w->after) = busy_so_far(s, w);
    }
}

struct node_busy sim_busy(const struct sim *s, uint16_t node) {
    const struct work *w = &s->nodes[node].work;
    bool ended = s->history.loads.count && array_last(&s->history.loads)->at[LOAD_ENDS] != INT64_MAX;
    struct node_busy last = ended ? w->after : busy_so_far(s, w);
    return (struct node_busy){last.processor - w->before.processor, last.sending - w->before.sending,
                              last.receiving - w->before.receiving};
}

uint64_t sim_work_fingerprint(const struct sim *s, uint16_t node) {
    const struct sim_node *n = &s->nodes[node];
    const int64_t until[] = {n->work.processor, n->work.sending, n->work.receiving};
    uint64_t f = n->waiting.count - n->waiting_first;
    for (size_t i = 0; i < 3; i++) f = hash_fold(f, (uint64_t)later(until[i] - s->now, 0));
    for (size_t i = n->waiting_first; i < n->waiting.count; i++) {
        const struct queued_event *at = queued_event_at(s, n->waiting.at[i]);
        f = hash_bytes(queued_event_frame(at), at->size, f);
    }
    return f;
}
