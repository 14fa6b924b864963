#include "protocol/draw.h"

/* A server that is silent for one unit counts as crashed. That is well above what slow disks and links need. */
void chain_replication_draw(struct draw *d) {
    struct random *r = d->random;
    d->unit = random_between(r, 60 * DRAW_MS, 250 * DRAW_MS);
    draw_time(d, "failure_timeout", d->unit);
    draw_time(d, "heartbeat_interval", d->unit / 10);
    if (random_chance(r, 0.3)) {
        draw_time(d, "query_time", random_between(r, 0, d->unit / 300));
        draw_time(d, "update_time", random_between(r, 0, d->unit / 200));
        draw_time(d, "forward_time", random_between(r, 0, d->unit / 200));
    }
    if (d->temper != TEMPER_SMALL_BATCH) return;
    draw_count(d, "max_in_flight", random_between(r, 4, 40));
    draw_count(d, "max_append_bytes", random_between(r, 1, 1500));
}

/* With slow work, servers have backlogs when the chain is repaired. A backlog takes its time at each server, so the
 * servers of a long chain are faster: else the liveness test could not wait for it. */
void chain_replication_vary(struct draw *d, struct themes *t) {
    static const char *const works[] = {"query_time", "update_time", "forward_time"};
    struct random *r = d->random;
    int64_t speed = d->nodes > 5 ? d->nodes - 4 : 1;
    if (has_theme(t, THEME_SLOWNESS)) {
        for (unsigned i = 0; i < sizeof works / sizeof *works; i++)
            draw_time(d, works[i], d->unit / speed / random_between(r, 6, 40));
    }
    if (!has_theme(t, THEME_OPTIONS)) return;
    if (random_chance(r, 0.5)) draw_time(d, "heartbeat_interval", d->unit / random_between(r, 3, 15));
    if (random_chance(r, 0.3)) draw_count(d, "max_in_flight", speed * random_between(r, 1, 4));
    if (random_chance(r, 0.3)) draw_count(d, "max_pending", random_between(r, 1, 8));
    if (random_chance(r, 0.3)) draw_count(d, "max_append_bytes", random_between(r, 1, 150));
}
