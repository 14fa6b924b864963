/* The picture of a run with few operations: a lane for each node, with its states, its marks and its suspicions.
 *
 *   trace --lane_events.c--> pieces --lane_axis.c--> bursts --lane_layout.c--> JSON --> lane_svg.c, or matplotlib
 *                              `-- lane_words.c: their words and colours
 *
 * A run with calls of clients, or with transactions, is told as a story: see story.h.
 *
 * Invariants
 *  1. The states of a lane follow each other without a gap, and each is backed by a recorded event.
 *  2. No two labels overlap. The legend names the first 16 kinds that lack a label somewhere.
 *  3. The size of the JSON does not grow with the run. What is merged or left out, the picture says. */
#pragma once

#include "base/array.h"
#include "report/plot/plot.h"

#define MARK_INSTALLS "installs a checkpoint" /* the name of a kind of mark */

enum { PIECE_TEXTS = 3, PIECE_TEXT_MAX = 128 };

enum suspicion { SUSPECTS_DOWN, SUSPECTS_ALIVE, SUSPECTS_UNHEALTHY, SUSPICIONS }; /* what the peer is */
enum piece_shape { SHAPE_BAR, SHAPE_CIRCLE, SHAPE_DIAMOND, SHAPE_UP, SHAPE_DOWN, SHAPE_BADGE };

struct piece_kind {      /* an entry of the legend */
    const char *name;    /* "leader" */
    const char *fill;    /* a name of report/look.c, as is the next */
    const char *outline; /* may be NULL */
    double opacity;
    bool dark; /* a label on it is white */
    enum piece_shape shape;
    bool usual;    /* a node has this state when nothing happens */
    size_t number; /* counts from 0 */
};

struct piece {         /* a bar or a mark */
    double start, end; /* except for states, what is ongoing ends after the axis */
    const struct piece_kind *kind;
    const char *says[PIECE_TEXTS]; /* its labels, the longest first; any may be NULL */
    uint16_t peer;                 /* of a suspicion, which has no labels yet */
};

struct pieces {
    ARRAY(struct piece);
};

struct lane {
    uint16_t node;
    struct pieces states, marks, heartbeats; /* in the order of time */
    struct pieces suspicions;
    struct pieces leads, siblings; /* if its states are values: when it leads, and the parts of states with several */
    bool crowded;                  /* it had too many marks, and has none */
};

struct lane_words { /* owns the kinds and the labels */
    json_t *texts, *numbers;
    ARRAY(struct piece_kind *) kinds;
    size_t states, marks, values; /* the last three: how many of their colours are taken */
};

struct lanes {
    struct lane *items; /* by node; only those that have a state */
    size_t count;
    struct lane_words words;
    const char *omits; /* a note on what the picture leaves out; may be NULL */
    double recorded;   /* before this time only the landmarks are known */
};

static inline struct piece *pieces_add(struct pieces *list, struct piece piece) {
    array_push(list, piece);
    return array_last(list);
}

/* What is ongoing ends after the axis. */
static inline struct piece piece_of(const struct axis *a, int64_t start, int64_t end, const struct piece_kind *k) {
    return (struct piece){axis_place(a, start), end == ONGOING ? 2 * a->to : axis_place(a, end), k};
}

/* ---- lane_words.c ---- */

/* Equal texts have equal pointers. A text is made safe to display. */
const char *lane_text(struct lane_words *w, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* The kind of that name. It looks like the kind `like` of lane_words.c, or else takes the next colour. */
const struct piece_kind *lane_kind(struct lane_words *w, const char *name, const char *like, bool mark);
/* The kind of the value with that hash. A new one takes the next pale colour. name: a result of lane_text. */
const struct piece_kind *lane_value_kind(struct lane_words *w, uint64_t hash, const char *name);
const struct piece_kind *lane_suspicion(struct lane_words *w, enum suspicion which);
void lane_words_free(struct lane_words *w);

/* ---- lane_events.c ---- */

/* Reads the part of the run that the axis shows. The last state of a lane may have no length. */
struct lanes lanes_read(const struct plot_source *s, const struct axis *a, const qrt_event *landmarks, size_t count);
void lanes_free(struct lanes *all);
uint16_t lane_holders(const struct plot_cast *cast); /* the members after these hold no data; 0: all hold data */

/* ---- lane_logs.c ---- */

/* Adds a grid of the logs to the result of lanes_value, if the run calls for one. */
void lanes_add_logs(json_t *picture, const struct plot_source *s, const struct axis *a, struct lane_words *words);

/* ---- lane_axis.c ---- */

enum { BURSTS_MAX = 4, KNOTS_MAX = 1200 };

struct warp { /* from times to pixels, linear between its knots. Burst i lies between the knots 2i + 1 and 2i + 2 */
    double times[KNOTS_MAX], places[KNOTS_MAX];
    size_t knots, bursts;
    size_t hidden; /* bursts that are not magnified */
};

struct warp warp_of(const struct lane *lanes, size_t count, const struct axis *a, double left, double right);
double warp_place(const struct warp *w, double time);
json_t *warp_ticks(const struct warp *w); /* [[x, label]] */

/* ---- lane_layout.c, lane_svg.c ---- */

/* The field "lanes" of a plot. All lengths are pixels, from the upper left corner.
 *   {"title","width","height", "left","right","top","bottom": the area of the time axis, "split": where the faults end,
 *    "knots": [[seconds, x]], "ticks": [[x, label]], "rows": [[y, name, bold]],
 *    "bars": [{"x","y","width","height","fill","opacity","outline" (or "")}], in the order in which they are drawn,
 *    "lines": [{"x","y","to_x","to_y","fill","style": "arrow", "lost" or "wall"}],
 *    "marks": [{"x","y","shape","fill"}], "texts": [{"x","y" (its baseline),"text","size","fill"}]}
 * A bar may have "stroke", the width of its outline, and a text "bold". The bars and marks of a node also have "node",
 * "kind", "says", "start" and "end"; so has the bar of a call, with "client" in place of "node". An arrow also has "from"
 * and "to". */
json_t *lanes_value(const struct plot_source *s, const struct axis *a, struct lanes *all,
                    const struct intervals *faults, const struct intervals *leaders, const json_t *plot);
void lanes_svg(const json_t *lanes, struct buffer *out);
