#include "protocol/draw.h"

void multi_paxos_draw(struct draw *d) {
    struct random *r = d->random;
    bool small = d->temper == TEMPER_SMALL_BATCH; /* then snapshots bound how far a log can lag */
    d->unit = random_between(r, 60 * DRAW_MS, 250 * DRAW_MS);
    draw_time(d, "election_timeout", d->unit);
    draw_time(d, "heartbeat_interval", d->unit / random_between(r, 4, 8));
    if (small || random_chance(r, 0.5)) {
        draw_count(d, "snapshot_threshold", random_between(r, 10, small ? 40 : 120));
        draw_count(d, "snapshot_keep", random_between(r, 0, small ? 12 : 30));
        draw_count(d, "chunk_size", random_between(r, small ? 1024 : 64, 4096));
    }
    if (small) {
        draw_count(d, "max_in_flight_bytes", random_between(r, 100, 1000));
        draw_count(d, "max_append_bytes", random_between(r, 1, 150));
    }
    if (random_chance(r, 0.2)) draw_count(d, "sessions", random_between(r, 16, 48));
}

void multi_paxos_vary(struct draw *d, struct themes *t) {
    struct random *r = d->random;
    draw_for_snapshots(d, t);
    if (!has_theme(t, THEME_OPTIONS)) return;
    if (random_chance(r, 0.3)) draw_count(d, "max_pending", random_between(r, 2, 8));
    if (random_chance(r, 0.3)) draw_count(d, "sessions", random_between(r, 1, 8));
    if (random_chance(r, 0.3)) draw_time(d, "snapshot_interval", random_between(r, d->unit / 2, 5 * d->unit));
}
