/* What is certain about the order of one node's timers, although a search has no time: a timer fires before one that is
 * set with a longer delay, in the same step or later. That needs timers that are never overdue. A step that draws may
 * have any delays. Zero-initialise, then use. */
#pragma once

#include "base/memory.h"

#define ORDERED_TIMERS 32

struct timer_order {
    uint32_t known;                  /* bit i: the timer i is set, and its delay was not drawn */
    uint32_t behind[ORDERED_TIMERS]; /* of each known timer: those that fire before it */
    int64_t delays[ORDERED_TIMERS];
};

/* The timer has fired, is cleared, or is set with a drawn delay. */
void timer_order_forget(struct timer_order *o, uint32_t timer);
void timer_order_set(struct timer_order *o, uint32_t timer, int64_t delay);
/* At the end of a step that has set these timers. */
void timer_order_settle(struct timer_order *o, uint32_t timers);
/* The timers that cannot be the next to fire. */
uint32_t timer_order_later(const struct timer_order *o);
void timer_order_save(const struct timer_order *o, struct buffer *out);
