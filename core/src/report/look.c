/* See look.h. */
#include "report/look.h"

#include <string.h>

#include "base/check.h"

static const struct {
    const char *name, *light, *dark;
} colours[] = {
    {"hue0", "#59636e", "#9aa4af"}, /* the hues come first, in order */
    {"hue1", "#2a54ec", "#6397ef"},   {"hue2", "#c2520e", "#f0a428"},  {"hue3", "#008756", "#42e397"},
    {"hue4", "#9c2d7f", "#eb5ca3"},   {"hue5", "#3b1282", "#b9ccff"},  {"hue6", "#573203", "#fdfc88"},
    {"bg", "#ffffff", "#15191e"},     /* the background */
    {"fg", "#1b1f24", "#e6edf3"},     /* text */
    {"dim", "#59636e", "#9aa4af"},    /* times and notes */
    {"line", "#b9c2cb", "#4b5560"},   /* lifelines and frames */
    {"soft", "#edf0f4", "#222930"},   /* grids and panels */
    {"good", "#00684b", "#4fcfa6"},   /* decisions, and properties that hold */
    {"bad", "#c01c28", "#ff8a80"},    /* faults and violations */
    {"pale", "#fde8e6", "#3a1e1c"},   /* under a violation */
    {"lead", "#c77700", "#f0ad3c"},   /* lines of leaders and candidates; unknown outcomes */
    {"stuck", "#8a5300", "#f0ad3c"},  /* text of a run without progress */
    {"act", "#8a3f76", "#dc9bc9"},    /* what users and clients do */
    {"chosen", "#fff0b8", "#45401c"}, /* under a selection */
    {"term0", "#cfd4da", "#424a54"},  /* under nodes and entries, by their term */
    {"term1", "#a6d8f5", "#174f78"},  {"term2", "#f5cf7a", "#74500a"}, {"term3", "#8fdcc2", "#125c46"},
    {"term4", "#f3b5d5", "#772b57"},  {"term5", "#f0e878", "#565610"}, {"term6", "#c9b8f5", "#483585"},
    {"term7", "#f7a58c", "#853018"},  {"term8", "#b4dc78", "#33600f"},
};
enum { COLOURS = sizeof colours / sizeof *colours };

const char *look_colour(const char *name) {
    size_t i = 0;
    while (i < COLOURS && strcmp(colours[i].name, name)) i++;
    CHECK(i < COLOURS);
    return colours[i].light;
}

const char *look_hue(size_t number) {
    return colours[number ? 1 + (number - 1) % LOOK_HUES : 0].light;
}

void look_write(struct buffer *out) {
    buffer_printf(out, "\"font\":\"" LOOK_FONT "\"");
    for (int dark = 0; dark < 2; dark++) {
        buffer_printf(out, ",\"%s\":", dark ? "dark" : "light");
        for (size_t i = 0; i < COLOURS; i++)
            buffer_printf(out, "%s\"%s\":\"%s\"", i ? "," : "{", colours[i].name,
                          dark ? colours[i].dark : colours[i].light);
        buffer_printf(out, "}");
    }
}

void look_fill(struct buffer *out, const char *text) {
    for (const char *mark; (mark = strchr(text, '$'));) {
        char name[16];
        int size = (int)strspn(mark + 1, "abcdefghijklmnopqrstuvwxyz0123456789");
        text_format(name, sizeof name, "%.*s", size, mark + 1);
        buffer_printf(out, "%.*s%s", (int)(mark - text), text, look_colour(name));
        text = mark + 1 + size;
    }
    buffer_printf(out, "%s", text);
}

/* In hundredths of the font size. Only the first byte of a character counts. */
static int letter_width(uint8_t c) {
    if (c >= 0x80) return c < 0xC0 ? 0 : c < 0xE0 ? 85 : 125;
    if (strchr("ijl'", c)) return 29;
    if (strchr(" ,.f", c)) return 35;
    if (strchr("!\"()-/:;IJ[\\]|rt", c)) return 43;
    if (strchr("%@MWm", c)) return 100;
    if (strchr("#&+<=>^w~", c)) return 84;
    return c >= 'A' && c <= 'Z' ? 79 : strchr("csz", c) ? 55 : 64;
}

int look_width(const char *text) {
    int width = 0;
    for (; *text; text++) width += letter_width((uint8_t)*text);
    return (width + 9) / 10;
}

void look_begin(struct buffer *out, struct look_sheet s) {
    buffer_printf(out,
                  "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"%d\" height=\"%d\" viewBox=\"0 0 %d %d\" "
                  "font-family=\"" LOOK_FONT "\" font-size=\"%d\" fill=\"%s\" "
                  "role=\"img\" aria-label=\"%s\">\n<rect width=\"%d\" height=\"%d\" fill=\"%s\"/>\n",
                  s.shown_width ? s.shown_width : s.width, s.shown_height ? s.shown_height : s.height, s.width,
                  s.height, s.font, look_colour("fg"), s.says, s.width, s.height, look_colour("bg"));
}
