/* See deadlines.h. */
#include "protocol/script/deadlines.h"

#include <string.h>

#define ROUNDING_MAX 1e-6 /* seconds. A timer that is earlier was fired by a plan's `expire` */

static double in_seconds(int64_t ns) {
    return (double)ns / 1e9;
}

/* Of a finite number that is not negative. Protocols use no libm. */
static double next_above(double x) {
    uint64_t bits;
    memcpy(&bits, &x, sizeof bits);
    bits++;
    memcpy(&x, &bits, sizeof x);
    return x;
}

double deadlines_now(const struct deadlines *d, int64_t mono) {
    return d->reached > in_seconds(mono) ? d->reached : in_seconds(mono);
}

int64_t deadlines_set(struct deadlines *d, uint32_t timer, int64_t mono, double seconds, int64_t delay_ns) {
    array_reach(d, timer + 1u);
    d->at[timer] = (struct deadline){0, delay_ns != INT64_MAX};
    if (seconds <= 0 || delay_ns >= INT64_MAX - mono) return delay_ns;
    double now = deadlines_now(d, mono), deadline = now + seconds;
    /* The script may test `now - start >= seconds`, or may have computed `seconds` from the next higher deadline. */
    if (deadline - now < seconds || next_above(deadline) - now <= seconds) deadline = next_above(deadline);
    d->at[timer].seconds = deadline;
    return delay_ns + (deadline - in_seconds(mono + delay_ns) >= 0.5e-9);
}

void deadlines_reach(struct deadlines *d, uint32_t timer, int64_t mono) {
    if (timer >= d->count) return;
    double deadline = d->at[timer].seconds;
    if (deadline > d->reached && deadline - in_seconds(mono) < ROUNDING_MAX) d->reached = deadline;
    d->at[timer].runs = false;
}
