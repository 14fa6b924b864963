/* The one look of all pictures, plots and pages: their colours and their type. SVG is written with the calls below. The
 * pages and matplotlib read the same values as JSON (scene_look).
 *
 * Invariants, which tests/python/results/test_look.py holds
 *  1. A colour of text has a contrast of at least 4.5 to 1 with the background, in both schemes.
 *  2. The hues differ for readers with protanopia, deuteranopia or tritanopia. */
#pragma once

#include "base/memory.h"

/* matplotlib brings the first font along. Windows and macOS have the second, whose letters are about as wide. */
#define LOOK_FONT "DejaVu Sans,Verdana,sans-serif"
#define LOOK_HUES 6

/* A colour of the light scheme, by its name in look.c. Pictures have only this scheme. */
const char *look_colour(const char *name);
/* The colour of a kind of message, a node or a series, counted from 1. Hues repeat after LOOK_HUES; 0 is grey. */
const char *look_hue(size_t number);
/* Writes "font", "light" and "dark" into an open JSON object. */
void look_write(struct buffer *out);
/* Appends a text in which each $name stands for that colour. */
void look_fill(struct buffer *out, const char *text);

/* The width of a text at font size 10, rounded up. */
int look_width(const char *text);

struct look_sheet {
    int width, height, font;       /* in the units of the drawing */
    int shown_width, shown_height; /* pixels; 0: the same */
    const char *says;              /* for screen readers */
};
/* Opens an SVG picture, and draws its background. */
void look_begin(struct buffer *out, struct look_sheet sheet);
