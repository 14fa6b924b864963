/* A ring as a picture (SVG). */
#pragma once

#include "placement/ring.h"

qrt_status ring_picture(const struct ring *r, struct buffer *out, struct error *e);

struct marked_keys {
    const char *const *names;
    const uint64_t *positions;
    size_t count;
};
/* Appends an SVG picture of both rings, and of the arcs whose keys move. Fails as ring_moves does. */
qrt_status ring_moves_picture(const struct ring *before, const struct ring *after, struct marked_keys keys,
                              struct buffer *out, struct error *e);
