/* A space-time diagram: a lifeline for each node and client, time downward, an arrow for each message from its send to
 * its receipt, a cross where it was lost. Its words are those of the page (words.c, rerun.c). Self-contained SVG in the
 * look of report/look.h, with text of at least 14 pixels; a slide has 1280 by 720.
 *
 *   scene.h --> layout_words.c --> layout.c: rows, columns --> layout_labels.c: arrows, labels --> diagram.c: SVG
 *
 * Invariants
 *  1. No two labels overlap, and no lifeline crosses a label.
 *  2. An arrow that a label cannot avoid passes under it.
 *  3. The picture counts the messages that it leaves out. */
#pragma once

#include "report/view/view.h"

#define DIAGRAM_MAX 300 /* events; of more, only the last are drawn */

struct diagram_of { /* what is drawn */
    const struct trace *trace;
    const struct view_run *run;
    const uint64_t *numbers; /* of events, in order */
    size_t count;
    const uint16_t *nodes; /* the columns, ascending; events of other nodes are left out */
    size_t node_count;
    uint64_t highlight; /* the number of the event to highlight, or EXPLAIN_NONE */
    const char *note;   /* the caption; "": no caption */
    bool slide;
    /* The messages of the whole run. 0: the user has chosen the events, so all are drawn. */
    size_t sent;
    const char *chosen; /* ends the caption if messages are missing: ": how it begins" */
};

/* Appends the SVG to out, and returns how many of the events fit. All fit, except on a slide; if not all fit, nothing
 * is drawn. Returns 0 if there are too many nodes. */
size_t diagram_svg(const struct diagram_of *of, struct buffer *out);
/* Whether an event may get its own mark in a diagram. */
bool diagram_draws(const struct view_run *run, const qrt_event *e);
