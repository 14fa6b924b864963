/* What the link faults of the engine do to each message. */
#include "fault/engine.h"

void links_insert(struct faults *f, const struct directive *d, size_t record) {
    if (!directive_harms(d)) return;
    array_push(&f->links, (struct link){d->key, d->id, d->delay, d->probability, d->rate, d->from, d->to, d->verb,
                                        d->both, verb_of(d->verb)->by_chance, .record = record});
}

static bool link_matches(const struct faults *f, const struct link *l, uint16_t from, uint16_t to) {
    if (f->first_spared && (from >= f->first_spared || to >= f->first_spared) && l->from < QRT_CLIENT &&
        l->to < QRT_CLIENT)
        return false;
    if ((!l->from || l->from == from) && (!l->to || l->to == to)) return true;
    return l->both && (!l->from || l->from == to) && (!l->to || l->to == from);
}

static int64_t wire_time(uint32_t bytes, int64_t rate) {
    __int128 ns = (__int128)bytes * 1000000000 / rate;
    return ns > FAULT_TIME_MAX_NS ? FAULT_TIME_MAX_NS : (int64_t)ns;
}

struct passage { /* of one message over a link */
    uint16_t from, to;
    uint32_t frame_size;
    uint64_t bits, delay_bits;
};

/* A draw of the link's delay on top. */
static int64_t later(int64_t ns, const struct link *l, const struct passage *p) {
    return time_add(ns, distribution_draw(&l->delay, p->delay_bits));
}

/* The effect of each link fault, and the only place that names them. False: the condition spares the message. */
static inline bool link_act(const struct faults *f, const struct link *l, const struct passage *p,
                            struct fault_fate *fate) {
    int64_t wire;
    switch (l->verb) {
    case FAULT_LOSS: fate->drop = QRT_DROP_LOSS; break;
    case FAULT_DELAY: fate->extra_ns = later(fate->extra_ns, l, p); break;
    case FAULT_REORDER:
        fate->reorder = true;
        fate->extra_ns = later(fate->extra_ns, l, p);
        break;
    case FAULT_DUPLICATE:
        if (f->single_requests && (p->from > QRT_CLIENT || p->to > QRT_CLIENT)) return false;
        if (fate->copies == FAULT_COPIES_MAX) return false;
        fate->copy_ns[fate->copies++] = later(0, l, p);
        break;
    case FAULT_BANDWIDTH:
        wire = wire_time(p->frame_size, l->rate);
        if (wire > fate->wire_ns) fate->wire_ns = wire;
        break;
    case FAULT_LIE:
        if (p->to >= QRT_CLIENT) return false;
        fate->lie = draw_bits(p->bits, DRAW_LIE, 0) | 1;
        break;
    case FAULT_CORRUPT:
        fate->corrupt = p->frame_size > 0;
        fate->corrupt_bit = (uint32_t)random_scale(draw_bits(p->bits, DRAW_BIT, 0), (uint64_t)p->frame_size * 8);
        break;
    }
    return true;
}

/* The key is (directive, link), the position the message's sequence number: see 1. in engine.h. */
static void link_judge(const struct faults *f, struct link *l, struct passage p, uint64_t sequence,
                       struct fault_fate *fate) {
    l->hit = l->dropped = false;
    if (!link_matches(f, l, p.from, p.to)) return;
    p.bits = random_keyed(l->key, (uint64_t)l->id << 32 | (uint64_t)p.from << 16 | p.to, sequence);
    if (l->by_chance && random_unit_of(p.bits) >= l->probability) return;
    p.delay_bits = draw_bits(p.bits, DRAW_DELAY, 0);
    uint8_t earlier = fate->drop;
    fate->drop = 0;
    l->hit = link_act(f, l, &p, fate);
    l->dropped = fate->drop;
    if (earlier) fate->drop = earlier;
}

void faults_judge(struct faults *f, uint16_t from, uint16_t to, uint64_t sequence, uint32_t frame_size,
                  struct fault_fate *fate) {
    struct passage p = {from, to, frame_size};
    *fate = (struct fault_fate){0};
    for (size_t i = 0; i < f->links.count; i++) link_judge(f, &f->links.at[i], p, sequence, fate);
}

void faults_message(struct faults *f, uint16_t from, uint16_t to, uint64_t sequence, uint32_t frame_size,
                    struct fault_fate *fate) {
    if (faults_drop(f, from, to)) return (void)(*fate = (struct fault_fate){QRT_DROP_PARTITION});
    faults_judge(f, from, to, sequence, frame_size, fate);
    for (size_t i = 0; i < f->links.count; i++) /* nothing else happens to a lost message */
        if (fate->drop ? f->links.at[i].dropped : f->links.at[i].hit) fault_log_message(f, f->links.at[i].record);
}

/* Tries each condition on a small message, with the median of its delay. A delay counts if most messages wait in order. */
struct link_state faults_link(const struct faults *f, uint16_t from, uint16_t to, int64_t now) {
    enum { SMALL_FRAME = 64 };
    const struct passage typical = {from, to, SMALL_FRAME, .delay_bits = MEDIAN_BITS};
    struct link_state s = {.cut = faults_cut(f, from, to), .delay_ns = faults_slowness(f, to, now)};
    for (size_t i = 0; i < f->links.count; i++) {
        const struct link *l = &f->links.at[i];
        struct fault_fate fate = {0};
        if (!link_matches(f, l, from, to) || !link_act(f, l, &typical, &fate)) continue;
        double share = l->by_chance ? l->probability : 1;
        if (fate.drop || fate.corrupt) s.loss = 1 - (1 - s.loss) * (1 - share);
        if (share > 0.5 && !fate.reorder) s.delay_ns = time_add(s.delay_ns, time_add(fate.extra_ns, fate.wire_ns));
    }
    return s;
}
