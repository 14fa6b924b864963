/* See flow.h. */
#include "protocol/shared/flow.h"

#define LONG_LINK_NS INT64_C(5000000) /* with quicker answers, the usual window carries 200 MB a second */
#define CHUNKS_USUAL 16
#define CHUNKS_MOST 128 /* half of the messages that a live link queues */
#define LAPS_EVEN 8

/* Up to `surely` doublings need no long link. */
static void time_answer(struct flow_window *w, uint64_t has, int64_t now, uint8_t surely, uint8_t most) {
    if (!w->timed || has < w->timed) return;
    int64_t took = now - w->since_mono;
    w->timed = 0;
    if (!w->quickest || took < w->quickest) w->quickest = took;
    bool has_room = took >= LONG_LINK_NS && took < w->quickest + w->quickest / 2;
    if (w->doublings < (has_room ? most : surely)) w->doublings++;
}

void window_answered(struct flow_window *w, uint64_t has, int64_t now, uint8_t most) {
    time_answer(w, has, now, 0, most);
}

static uint8_t doublings_within(int64_t chunk_size, int64_t chunks, int64_t bytes) {
    uint8_t n = 0;
    while (INT64_C(2) << n <= chunks && chunk_size << (n + 1) <= bytes) n++;
    return n;
}

void window_answered_chunk(struct flow_window *w, uint64_t has, int64_t now, int64_t chunk_size, int64_t most_bytes) {
    time_answer(w, has, now, doublings_within(chunk_size, CHUNKS_USUAL, FLOW_USUAL_BYTES),
                doublings_within(chunk_size, CHUNKS_MOST, most_bytes > FLOW_MOST_BYTES ? most_bytes : FLOW_MOST_BYTES));
}

uint64_t flow_fold(uint64_t f, const struct flow_window *w, const struct doubt *d) {
    f = hash_fold(hash_fold(f, w->doublings), w->timed);
    return d ? hash_fold(hash_fold(f, d->sent), d->number) : f;
}

bool pursuit_is_even(struct pursuit *p, uint64_t has, uint64_t last, int64_t now, int64_t period) {
    if (has >= p->target) {
        int64_t took = now - p->since_mono, change = took > p->took ? took - p->took : p->took - took;
        bool even = p->target && change <= took / 16 + period + period / 2;
        p->even = !even ? 0 : p->even < LAPS_EVEN ? (uint8_t)(p->even + 1) : LAPS_EVEN;
        p->target = last;
        p->since_mono = now;
        p->took = took;
    }
    return p->even == LAPS_EVEN;
}
