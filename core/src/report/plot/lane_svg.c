/* Draws the lanes of a plot as SVG. lanes.h describes their JSON. */
#include <string.h>

#include "base/json.h"
#include "base/real.h"
#include "base/unicode.h"
#include "report/look.h"
#include "report/plot/lanes.h"

static void write_colour(struct buffer *out, const char *attribute, const char *colour) {
    if (!*colour) return;
    buffer_printf(out, " %s=\"", attribute);
    unicode_show_xml(out, colour);
    buffer_printf(out, "\"");
}

static void write_label(struct buffer *out, double x, double y, const char *attributes, const char *colour,
                        const char *text) {
    buffer_printf(out, "<text x=\"%.1f\" y=\"%.1f\"%s", x, y, attributes);
    write_colour(out, "fill", colour);
    buffer_printf(out, ">");
    unicode_show_xml(out, text);
    buffer_printf(out, "</text>\n");
}

static void write_bar(struct buffer *out, const json_t *bar) {
    buffer_printf(out, "<rect x=\"%.1f\" y=\"%g\" width=\"%.1f\" height=\"%g\"", real_at(bar, "x"), real_at(bar, "y"),
                  real_at(bar, "width"), real_at(bar, "height"));
    if (real_at(bar, "opacity") < 1) buffer_printf(out, " fill-opacity=\"%g\"", real_at(bar, "opacity"));
    write_colour(out, "fill", text_at(bar, "fill"));
    write_colour(out, "stroke", text_at(bar, "outline"));
    if (has(bar, "stroke")) buffer_printf(out, " stroke-width=\"%g\"", real_at(bar, "stroke"));
    buffer_printf(out, "/>\n");
}

static void write_mark(struct buffer *out, const json_t *mark) {
    const char *shape = text_at(mark, "shape");
    buffer_printf(out, "<path d=\"M%.1f %g%sz\"", real_at(mark, "x"), real_at(mark, "y"),
                  !strcmp(shape, "diamond") ? "m0 -6l6 6l-6 6l-6 -6"
                  : !strcmp(shape, "up")    ? "m0 -5l5.5 10h-11"
                  : !strcmp(shape, "badge") ? "m-9 0a9 9 0 1 0 18 0a9 9 0 1 0 -18 0"
                  : !strcmp(shape, "down")  ? "m0 5l5 -9h-10"
                                            : "m-4.5 0a4.5 4.5 0 1 0 9 0a4.5 4.5 0 1 0 -9 0");
    write_colour(out, "fill", text_at(mark, "fill"));
    write_colour(out, "stroke", look_colour("bg"));
    buffer_printf(out, "/>\n");
}

/* An arrow's head is drawn along the x axis, and then turned. */
static void write_stroke(struct buffer *out, const json_t *line) {
    const char *style = text_at(line, "style");
    double x = real_at(line, "to_x"), y = real_at(line, "to_y"), dx = x - real_at(line, "x"),
           dy = y - real_at(line, "y");
    double length = real_pow(dx * dx + dy * dy + 1e-9, 0.5);
    buffer_printf(out, "<path d=\"M%.1f %.1fL%.1f %.1f\" stroke-width=\"1.2\"%s", x - dx, y - dy, x, y,
                  strcmp(style, "wall") ? "" : " stroke-dasharray=\"7 4\"");
    write_colour(out, "stroke", text_at(line, "fill"));
    buffer_printf(out, " fill=\"none\"/>\n");
    if (!strcmp(style, "wall")) return;
    bool lost = !strcmp(style, "lost");
    if (lost)
        buffer_printf(out, "<path d=\"M%.1f %.1fm-4 -4l8 8m0 -8l-8 8\" stroke-width=\"2\"", x, y);
    else
        buffer_printf(out, "<path d=\"M0 0l-8 3.5v-7z\" transform=\"matrix(%.3f %.3f %.3f %.3f %.1f %.1f)\"",
                      dx / length, dy / length, -dy / length, dx / length, x, y);
    write_colour(out, lost ? "stroke" : "fill", text_at(line, "fill"));
    buffer_printf(out, "/>\n");
}

void lanes_svg(const json_t *lanes, struct buffer *out) {
    size_t i;
    json_t *one;
    double left = real_at(lanes, "left"), top = real_at(lanes, "top"), bottom = real_at(lanes, "bottom");
    look_begin(out, (struct look_sheet){(int)whole_at(lanes, "width"), (int)whole_at(lanes, "height"), 12,
                                        .says = "what each node did over time"});
    write_label(out, left, top - 10, " font-size=\"14\"", "", text_at(lanes, "title"));
    json_array_foreach(json_object_get(lanes, "ticks"), i, one) {
        double x = json_number_value(json_array_get(one, 0));
        buffer_printf(out, "<path d=\"M%.1f %gV%g\" stroke=\"%s\"/>\n", x, top, bottom, look_colour("soft"));
        buffer_printf(out, "<path d=\"M%.1f %gv4\" stroke=\"%s\"/>\n", x, bottom, look_colour("line"));
        write_label(out, x, bottom + 18, " text-anchor=\"middle\"", "", text_of(json_array_get(one, 1)));
    }
    buffer_printf(out, "<path d=\"M%g %gH%g\" stroke=\"%s\"/>\n", left, bottom, real_at(lanes, "right"),
                  look_colour("line"));
    json_array_foreach(json_object_get(lanes, "rows"), i, one) {
        bool bold = json_is_true(json_array_get(one, 2));
        write_label(out, left - 9, json_number_value(json_array_get(one, 0)) + 4.5,
                    bold ? " text-anchor=\"end\" font-size=\"13\" font-weight=\"bold\"" : " text-anchor=\"end\"",
                    bold ? "" : look_colour("dim"), text_of(json_array_get(one, 1)));
    }
    json_array_foreach(json_object_get(lanes, "bars"), i, one) write_bar(out, one);
    json_array_foreach(json_object_get(lanes, "lines"), i, one) write_stroke(out, one);
    json_array_foreach(json_object_get(lanes, "marks"), i, one) write_mark(out, one);
    json_array_foreach(json_object_get(lanes, "texts"), i, one) {
        char size[64];
        text_format(size, sizeof size, " font-size=\"%g\"%s", real_at(one, "size"),
                    has(one, "bold") ? " font-weight=\"bold\"" : "");
        write_label(out, real_at(one, "x"), real_at(one, "y"), size, text_at(one, "fill"), text_at(one, "text"));
    }
    buffer_printf(out, "</svg>\n");
}
