#include "protocol/draw.h"

/* Quorums of every size, also those that do not overlap: the store promises the same with all of them. */
void versions_draw(struct draw *d) {
    static const char *const rules[] = {"siblings", "siblings", "last", "union"};
    d->unit = random_between(d->random, 60 * DRAW_MS, 250 * DRAW_MS);
    int64_t copies = random_between(d->random, 2, 4);
    if (copies > d->nodes) copies = d->nodes;
    draw_count(d, "copies", copies);
    draw_count(d, "read_quorum", random_between(d->random, 1, copies));
    draw_count(d, "write_quorum", random_between(d->random, 1, copies));
    draw_choice(d, "merge", rules[random_below(d->random, 4)]);
    draw_choice(d, "ask", random_chance(d->random, 0.2) ? "quorum" : "all");
    draw_flag(d, "sloppy", random_chance(d->random, 0.6));
    draw_flag(d, "read_repair", random_chance(d->random, 0.7));
    draw_flag(d, "forward", random_chance(d->random, 0.9));
    draw_time(d, "peer_timeout", random_between(d->random, d->unit / 4, d->unit / 2));
    draw_time(d, "upkeep", random_between(d->random, d->unit / 8, d->unit));
    draw_time(d, "anti_entropy", random_between(d->random, d->unit / 8, d->unit / 2));
}

/* Some messages arrive long after a tombstone could have gone. */
void versions_finish(struct draw *d, struct draw_wishes *w) {
    if (!random_chance(d->random, 0.3)) return;
    w->reorder = 0.02;
    w->reorder_ns = 4 * d->unit;
}
