#include "protocol/draw.h"

/* If rival proposers back off for less time than a message takes, their ballots interleave. */
void paxos_draw(struct draw *d) {
    struct random *r = d->random;
    d->unit = random_between(r, 60 * DRAW_MS, 250 * DRAW_MS);
    int64_t unit = d->unit / 100;
    draw_flag(d, "thrifty", random_chance(r, 0.8));
    draw_time(d, "retry", random_between(r, 2 * unit, 20 * unit));
    draw_time(d, "backoff", random_between(r, unit / 10, 8 * unit));
    draw_time(d, "learn_interval", random_between(r, 10 * unit, 200 * unit));
}

/* Requests many concurrent proposals, constant loss or reordering, and proposers that are paused during their ballots.
 * Rival ballots then interleave, and each reaches different acceptors. */
void paxos_finish(struct draw *d, struct draw_wishes *w) {
    struct random *r = d->random;
    bool rivals = random_chance(r, 0.8), lossy = random_chance(r, 0.2), unruly = random_chance(r, 0.2);
    int64_t haste = random_between(r, 2, 30);
    double lost = (double)random_between(r, 20, 250) / 1000, moved = (double)random_between(r, 50, 500) / 1000;
    int64_t delay = random_between(r, d->unit / 100, d->unit / 8);
    bool sleepy = random_chance(r, 0.8);
    int64_t period = random_between(r, d->unit / 30, d->unit / 6);
    int64_t nap = random_between(r, d->unit / 40, d->unit / 8);
    if (rivals) w->haste = haste;
    if (lossy) w->loss = lost;
    if (sleepy) w->nap_period = period, w->nap_length = nap;
    if (unruly) w->reorder = moved, w->reorder_ns = delay;
}

void paxos_vary(struct draw *d, struct themes *t) {
    struct random *r = d->random;
    if (!has_theme(t, THEME_OPTIONS)) return;
    if (random_chance(r, 0.5)) t->voters = (uint16_t)random_between(r, 1, d->nodes > 1 ? d->nodes - 1 : 1);
    if (t->voters) draw_count(d, "acceptors", t->voters);
    if (random_chance(r, 0.4) && d->nodes > t->voters)
        draw_count(d, "proposers", random_between(r, 1, d->nodes - t->voters));
    if (random_chance(r, 0.2)) draw_count(d, "instances", random_between(r, 1, 50));
}
