/* What the link faults of the engine do to each message. */
#include "fault/engine.h"

void links_insert(struct faults *f, const struct directive *d, size_t record) {
    bool by_chance = verb_of(d->verb)->by_chance;
    if (!directive_harms(d)) return;
    f->links = mem_grow(f->links, &f->link_capacity, f->link_count + 1, sizeof *f->links);
    uint64_t key = (uint64_t)d->id << 32;
    size_t i = f->link_count++;
    for (; i > 0 && f->links[i - 1].key > key; i--) f->links[i] = f->links[i - 1];
    f->links[i] = (struct link){key,     d->delay, d->probability, d->rate, d->from, d->to,
                                d->verb, d->both,  by_chance,      false,   record};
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

/* A draw of the link's delay on top. */
static int64_t later(int64_t ns, const struct link *l, uint64_t bits) {
    return time_add(ns, distribution_draw(&l->delay, draw_bits(bits, DRAW_DELAY, 0)));
}

/* The key is (seed, directive, link), the position the message's sequence number: see 1. above. False: the
 * condition spares the message. */
static bool link_judge(const struct faults *f, const struct link *l, uint64_t way, uint64_t sequence,
                       uint32_t frame_size, struct fault_fate *fate) {
    uint64_t bits = random_keyed(f->seed, l->key | way, sequence);
    if (l->by_chance && random_unit_of(bits) >= l->probability) return false;
    int64_t wire;
    switch (l->verb) {
    case FAULT_LOSS: fate->drop = QRT_DROP_LOSS; break;
    case FAULT_DELAY: fate->extra_ns = later(fate->extra_ns, l, bits); break;
    case FAULT_REORDER:
        fate->reorder = true;
        fate->extra_ns = later(fate->extra_ns, l, bits);
        break;
    case FAULT_DUPLICATE:
        if (f->single_requests && (way >> 16 > QRT_CLIENT || (way & UINT16_MAX) > QRT_CLIENT)) return false;
        fate->duplicate = true;
        fate->duplicate_ns = later(fate->duplicate_ns, l, bits);
        break;
    case FAULT_BANDWIDTH:
        wire = wire_time(frame_size, l->rate);
        if (wire > fate->wire_ns) fate->wire_ns = wire;
        break;
    case FAULT_LIE:
        if ((way & UINT16_MAX) >= QRT_CLIENT) return false;
        fate->lie = draw_bits(bits, DRAW_LIE, 0) | 1;
        break;
    case FAULT_CORRUPT:
        fate->corrupt = frame_size > 0;
        fate->corrupt_bit = (uint32_t)random_scale(draw_bits(bits, DRAW_BIT, 0), (uint64_t)frame_size * 8);
        break;
    }
    return true;
}

void faults_message(struct faults *f, uint16_t from, uint16_t to, uint64_t sequence, uint32_t frame_size,
                    struct fault_fate *fate) {
    *fate = (struct fault_fate){0};
    if (f->calm) return;
    if (faults_drop(f, from, to)) {
        fate->drop = QRT_DROP_PARTITION;
        return;
    }
    uint64_t way = (uint64_t)from << 16 | to;
    for (size_t i = 0; i < f->link_count; i++)
        f->links[i].hit =
            link_matches(f, &f->links[i], from, to) && link_judge(f, &f->links[i], way, sequence, frame_size, fate);
    for (size_t i = 0; i < f->link_count; i++) /* nothing else happens to a lost message */
        if (f->links[i].hit && (!fate->drop || f->links[i].verb == FAULT_LOSS))
            fault_log_message(f, f->links[i].record);
}

struct link_state faults_link(const struct faults *f, uint16_t from, uint16_t to, int64_t now) {
    enum { SMALL_FRAME = 64 };
    struct link_state s = {.cut = faults_cut(f, from, to), .delay_ns = faults_slowness(f, to, now)};
    for (size_t i = 0; i < f->link_count; i++) {
        const struct link *l = &f->links[i];
        if (!link_matches(f, l, from, to)) continue;
        if (l->verb == FAULT_LOSS || l->verb == FAULT_CORRUPT) s.loss = 1 - (1 - s.loss) * (1 - l->probability);
        if (l->verb == FAULT_DELAY) s.delay_ns = time_add(s.delay_ns, distribution_draw(&l->delay, MEDIAN_BITS));
        if (l->verb == FAULT_BANDWIDTH) s.delay_ns = time_add(s.delay_ns, wire_time(SMALL_FRAME, l->rate));
    }
    return s;
}
