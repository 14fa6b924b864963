/* A ring as a picture (SVG). */
#pragma once

#include "components/placement/ring.h"

qrt_status ring_picture(const struct ring *r, struct buffer *out, struct error *e);
