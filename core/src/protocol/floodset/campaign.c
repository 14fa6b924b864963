#include "protocol/draw.h"

/* For a protocol that needs a delay bound, the campaign draws network delays far below the bound that is set here. */
void floodset_draw(struct draw *d) {
    d->unit = random_between(d->random, 60 * DRAW_MS, 250 * DRAW_MS);
    int64_t most = d->nodes > 4 ? 3 : d->nodes - 1;
    draw_count(d, "faults", random_between(d->random, 1, most));
    draw_time(d, "bound", d->unit / 20);
}

void floodset_vary(struct draw *d, struct themes *t) {
    if (!has_theme(t, THEME_OPTIONS)) return;
    if (random_chance(d->random, 0.5)) draw_choice(d, "order", "bytes");
    if (random_chance(d->random, 0.4)) draw_count(d, "instances", random_between(d->random, 1, 50));
}
