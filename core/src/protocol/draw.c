#include "protocol/draw.h"

#include "base/memory.h"

void draw_choice(struct draw *d, const char *option, const char *value) {
    d->set(d->context, option, value);
}

void draw_flag(struct draw *d, const char *option, bool value) {
    d->set(d->context, option, value ? "true" : "false");
}

void draw_count(struct draw *d, const char *option, int64_t value) {
    char text[24];
    text_format(text, sizeof text, "%lld", (long long)value);
    d->set(d->context, option, text);
}

void draw_share(struct draw *d, const char *option, double value) {
    char text[24];
    text_format(text, sizeof text, "%.3f", value);
    d->set(d->context, option, text);
}

void draw_time(struct draw *d, const char *option, int64_t ns) {
    char text[24];
    text_format(text, sizeof text, "%lldns", (long long)ns);
    d->set(d->context, option, text);
}

void draw_for_snapshots(struct draw *d, struct themes *t) {
    struct random *r = d->random;
    t->damages = true;
    if (!has_theme(t, THEME_SLOW_DISKS) && !has_theme(t, THEME_FULL_DISKS)) return;
    draw_count(d, "snapshot_threshold", random_between(r, 3, 30));
    draw_count(d, "snapshot_keep", random_chance(r, 0.7) ? 0 : random_between(r, 1, 5));
    if (random_chance(r, 0.7)) draw_count(d, "chunk_size", 65536);
}
