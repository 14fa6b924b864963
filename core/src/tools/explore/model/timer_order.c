/* See timer_order.h. */
#include "tools/explore/model/timer_order.h"

static bool is_known(const struct timer_order *o, uint32_t timer) {
    return o->known >> timer & 1;
}

void timer_order_forget(struct timer_order *o, uint32_t timer) {
    o->known &= ~(UINT32_C(1) << timer);
    o->behind[timer] = 0;
    for (uint32_t i = 0; i < ORDERED_TIMERS; i++) o->behind[i] &= o->known;
}

void timer_order_set(struct timer_order *o, uint32_t timer, int64_t delay) {
    timer_order_forget(o, timer);
    o->known |= UINT32_C(1) << timer;
    o->delays[timer] = delay;
}

void timer_order_settle(struct timer_order *o, uint32_t timers) {
    for (uint32_t i = 0; i < ORDERED_TIMERS; i++)
        for (uint32_t k = 0; timers >> i & 1 && is_known(o, i) && k < ORDERED_TIMERS; k++)
            if (is_known(o, k) && o->delays[k] < o->delays[i]) o->behind[i] |= UINT32_C(1) << k;
}

uint32_t timer_order_later(const struct timer_order *o) {
    uint32_t later = 0;
    for (uint32_t i = 0; o->known && i < ORDERED_TIMERS; i++) later |= (uint32_t)(o->behind[i] != 0) << i;
    return later;
}

void timer_order_save(const struct timer_order *o, struct buffer *out) {
    buffer_append(out, &o->known, sizeof o->known);
    for (uint32_t i = 0; i < ORDERED_TIMERS; i++) {
        if (!is_known(o, i)) continue;
        buffer_append(out, &o->behind[i], sizeof *o->behind);
        buffer_append(out, &o->delays[i], sizeof *o->delays);
    }
}
