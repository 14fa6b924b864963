#include "protocol/draw.h"

void primary_backup_draw(struct draw *d) {
    struct random *r = d->random;
    d->unit = random_between(r, 60 * DRAW_MS, 250 * DRAW_MS);
    int64_t heartbeat = d->unit / random_between(r, 4, 8);
    draw_time(d, "election_timeout", d->unit);
    draw_time(d, "heartbeat_interval", heartbeat);
    draw_time(d, "backup_timeout", heartbeat * random_between(r, 2, 6));
    draw_flag(d, "check_quorum", random_chance(r, 0.5));
    if (d->temper != TEMPER_SMALL_BATCH) return;
    draw_count(d, "max_in_flight", random_between(r, 2, 40));
    draw_count(d, "max_append_bytes", random_between(r, 1, 1500));
}

/* The modes that answer early are judged without linearizability. They keep majorities. */
void primary_backup_vary(struct draw *d, struct themes *t) {
    struct random *r = d->random;
    if (!has_theme(t, THEME_OPTIONS) && d->nodes != 2) return;
    if (t->weakens && !has_theme(t, THEME_QUORUMS) && random_chance(r, 0.35))
        return draw_choice(d, "mode", random_chance(r, 0.5) ? "semi-sync" : "async");
    if (!t->resizes || has_theme(t, THEME_QUORUMS)) return;
    d->nodes = random_chance(r, 0.7) ? 2 : 3;
    draw_count(d, "witnesses", random_chance(r, 0.8) ? d->nodes - 1 : d->nodes);
}
