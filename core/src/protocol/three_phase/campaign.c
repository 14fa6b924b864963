#include "protocol/draw.h"

/* phase_timeout is well above what slow disks and links need, as the fault model requires. */
void three_phase_draw(struct draw *d) {
    double refuse = random_unit(d->random) * 0.15;
    draw_share(d, "refuse", d->temper == TEMPER_PLAIN ? refuse : refuse / 2);
    draw_time(d, "phase_timeout", random_between(d->random, 120 * DRAW_MS, 200 * DRAW_MS));
}
