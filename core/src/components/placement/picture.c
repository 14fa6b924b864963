/* A ring as a picture: the circle, each cell in its owner's colour, each point a tick, and the shares beside it. */
#include "components/placement/picture.h"

#include <stdlib.h>

#include "base/look.h"
#include "base/real.h"
#include "base/unicode.h"

enum { PICTURE_SIZE = 420, PICTURE_CELLS_MAX = 4000, PICTURE_NAMES_MAX = 24 };
static const double CENTRE = PICTURE_SIZE / 2.0, RADIUS = 150;

static double turn_fraction(double turn) {
    return turn - (double)(int64_t)turn;
}

/* A position's place: zero is at the top, and positions grow clockwise. */
static void point_print(struct buffer *out, double turn) {
    double sine = real_cos_turn(turn_fraction(turn + 0.75)), cosine = real_cos_turn(turn_fraction(turn));
    buffer_printf(out, "%.2f %.2f", CENTRE + RADIUS * sine, CENTRE - RADIUS * cosine);
}

/* Nodes beyond the hues get them again, paler. */
static void stroke_print(struct buffer *out, uint32_t slot) {
    static const char *const strengths[] = {"1", ".5", ".75", ".25"};
    buffer_printf(out, " stroke=\"%s\"", look_hue(slot + 1u));
    if (slot >= LOOK_HUES) buffer_printf(out, " stroke-opacity=\"%s\"", strengths[slot / LOOK_HUES % 4]);
    buffer_printf(out, "/>\n");
}

static void arc_print(struct buffer *out, const struct ring *r, uint32_t cell) {
    double from = (double)r->bounds[cell ? cell - 1 : r->cell_count - 1] * 0x1p-64;
    double to = (double)r->bounds[cell] * 0x1p-64, length = to - from + (to < from || r->cell_count == 1);
    if (length >= 1) length = 0.9999;
    buffer_printf(out, "<path d=\"M");
    point_print(out, from);
    buffer_printf(out, " A%.0f %.0f 0 %d 1 ", RADIUS, RADIUS, length > 0.5);
    point_print(out, turn_fraction(from + length));
    buffer_printf(out, "\"");
    stroke_print(out, r->owners[cell]);
}

static void names_print(struct buffer *out, const struct ring *r, const double *shares) {
    uint32_t shown = r->node_count < PICTURE_NAMES_MAX ? r->node_count : PICTURE_NAMES_MAX;
    for (uint32_t i = 0; i < shown; i++) {
        uint32_t slot = r->by_name[i];
        buffer_printf(out, "<path d=\"M%d %uh12\" stroke-width=\"12\"", PICTURE_SIZE - 18, 26 + 16 * i);
        stroke_print(out, slot);
        buffer_printf(out, "<text x=\"%d\" y=\"%u\">", PICTURE_SIZE, 30 + 16 * i);
        unicode_show_xml(out, r->nodes[slot].name);
        buffer_printf(out, " %.1f %%</text>\n", 100 * shares[slot]);
    }
    if (shown < r->node_count)
        buffer_printf(out, "<text x=\"%d\" y=\"%u\">and %u more</text>\n", PICTURE_SIZE, 30 + 16 * shown,
                      r->node_count - shown);
}

qrt_status ring_picture(const struct ring *r, struct buffer *out, struct error *e) {
    double *shares = mem_zero(r->slot_count, sizeof *shares);
    struct ring_balance balance;
    qrt_status status = ring_measure(r, shares, &balance, e);
    if (!status) {
        uint32_t cells = r->cell_count < PICTURE_CELLS_MAX ? r->cell_count : PICTURE_CELLS_MAX;
        int width = PICTURE_SIZE + 180;
        look_begin(out, (struct look_sheet){width, PICTURE_SIZE, 13, width * 7 / 6, PICTURE_SIZE * 7 / 6,
                                            "the ring, and the share of each node"});
        buffer_printf(out, "<g fill=\"none\" stroke-width=\"22\">\n");
        for (uint32_t i = 0; i < cells; i++) arc_print(out, r, i);
        buffer_printf(out, "</g>\n<text x=\"%.0f\" y=\"%.0f\" text-anchor=\"middle\">%u node(s), %u point(s)</text>\n",
                      CENTRE, CENTRE - 8, r->node_count, r->cell_count);
        buffer_printf(out, "<text x=\"%.0f\" y=\"%.0f\" text-anchor=\"middle\">σ/μ %.3f</text>\n", CENTRE, CENTRE + 10,
                      balance.sigma_over_mu);
        names_print(out, r, shares);
        buffer_printf(out, "</svg>\n");
    }
    free(shares);
    return status;
}
