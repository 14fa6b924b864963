/* The layout uses rows, not a time scale, because a run has long silences and bursts of events in one instant. Silence
 * gets no space, and the time is written on the left. Steps of different nodes share a row if neither can have caused
 * the other, and they are close in time. Rows and columns leave a cell for each step's label. */
#include "report/view/layout.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/unicode.h"
#include "report/look.h"

enum {
    GAP_MIN = 90,
    WRAP_MAX = 180, /* the width of a label */
    WRAP_GOOD = 120,
    WRAP_MIN = 60,
    CHANGE_LINES = 3,
    PHRASE_LINES = 4,    /* the room that a step must have for one more phrase */
    PAGE_WIDTH = 800,    /* a wider picture gets narrower labels */
    PAGE_SPACE = 6,      /* between two rows */
    SLIDE_SPACE = 1,     /* the same, at least */
    SLIDE_WIDTH = 12800, /* tenths of pixels */
    SLIDE_HEIGHT = 7200,
    SLIDE_ROWS = 30, /* steps are close if they would share a row on a linear scale of this many rows */
    SCALE_MAX = 24,  /* tenths */
    SCALE_MIN = 14,  /* font size 10 then has 14 pixels */
};

static int larger(int a, int b) {
    return a > b ? a : b;
}

void layout_time(int64_t ns, char out[32]) {
    text_format(out, 32, "%" PRId64 ".%03" PRId64, ns / 1000000, ns / 1000 % 1000);
}

/* ---- labels ---- */

/* Copies the beginning of a text that fits, in whole words if it can. Returns the rest. */
static const char *take_line(const char *text, int wrap, char line[LAYOUT_TEXT_MAX]) {
    size_t size = text_format(line, LAYOUT_TEXT_MAX, "%s", text);
    while (look_width(line) > wrap) {
        const char *space = strrchr(line, ' ');
        size = space && space > line ? (size_t)(space - line) : unicode_cut(bytes_of(line, size), size - 1);
        line[size] = 0;
    }
    return text + size + (text[size] == ' ');
}

/* Adds a phrase to the last line if that has its colour and room. Otherwise it begins a line. */
static void add_phrase(struct layout_step *s, const char *text, const char *colour, int wrap) {
    struct layout_line *last = s->acts && s->line_count ? &s->lines[s->line_count - 1] : NULL;
    char joined[LAYOUT_TEXT_MAX];
    if (last && !strcmp(last->colour, colour)) {
        if (!strcmp(last->text, text)) return;
        text_fit(joined, sizeof joined, "%s, %s", last->text, text);
        if (look_width(joined) <= wrap) {
            s->line_count--;
            text = joined;
        }
    }
    while (*text && s->line_count < LAYOUT_LINES_MAX) {
        struct layout_line *line = &s->lines[s->line_count++];
        line->colour = colour;
        text = take_line(text, wrap, line->text);
        s->wide = larger(s->wide, look_width(line->text));
    }
}

static void add_changes(struct layout_step *s, const char *changes, int wrap) {
    for (int most = s->line_count + CHANGE_LINES; *changes;) {
        char phrase[LAYOUT_TEXT_MAX];
        bool full = s->line_count >= most;
        changes += text_format(phrase, sizeof phrase, "%.*s", (int)strcspn(changes, "\n"), changes);
        changes += *changes == '\n';
        add_phrase(s, full && *changes ? "..." : phrase, look_colour("dim"), wrap);
        s->acts = true;
        if (full) return;
    }
}

/* ---- steps ---- */

static int column_of(const struct layout *l, uint16_t node) {
    for (size_t i = 0; i < l->of.node_count; i++)
        if (l->of.nodes[i] == node) return (int)i;
    return LAYOUT_NONE;
}

static bool joins(const struct layout *l, const struct layout_step *s, const struct scene_event *e) {
    if (l->events[s->event].scene.step != e->step || s->part == PART_MISSES) return false;
    return e->part == PART_SENDS || s->line_count + PHRASE_LINES + CHANGE_LINES <= LAYOUT_LINES_MAX;
}

static void make_steps(struct layout *l, int wrap) {
    static const char *const colours[VIEW_LOOKS] = {"fg", "good", "bad"};
    struct layout_step *s = NULL;
    l->step_count = 0;
    for (size_t i = 0; i < l->count; i++) {
        struct layout_event *v = &l->events[i];
        int column = v->scene.part ? column_of(l, layout_traced(l, i)->node) : LAYOUT_NONE;
        v->step = LAYOUT_NONE;
        if (column == LAYOUT_NONE) continue;
        if (!s || !joins(l, s, &v->scene)) {
            s = &l->steps[l->step_count++];
            *s = (struct layout_step){.event = i, .column = column, .sent = LAYOUT_NONE, .part = v->scene.part};
        }
        v->step = (int)l->step_count - 1;
        if (scene_arrives(v->scene.part)) {
            if (v->sent < i) s->sent = l->events[v->sent].step;
            add_phrase(s, v->says, look_hue(v->scene.hue), wrap);
        } else if (v->scene.part != PART_SENDS) {
            add_phrase(s, v->says, look_colour(colours[v->scene.words.look]), wrap);
            s->look = (uint8_t)larger(s->look, v->scene.words.look);
            s->acts = true;
        }
    }
    for (s = l->steps; s < l->steps + l->step_count; s++) add_changes(s, l->events[s->event].changed, wrap);
}

/* ---- columns ---- */

/* Makes the margins and the gap as wide as their labels need. */
static void measure_columns(struct layout *l) {
    int last = larger((int)l->of.node_count - 1, 0), left = 2 * LAYOUT_BORDER, right = left;
    char time[32];
    layout_time(l->count ? layout_traced(l, l->count - 1)->time : 0, time);
    l->gap = GAP_MIN;
    for (const struct layout_step *s = l->steps; s < l->steps + l->step_count; s++) {
        if (!s->column)
            left = larger(left, s->wide);
        else if (s->column == last)
            right = larger(right, s->wide);
        else
            l->gap = larger(l->gap, LAYOUT_NEAR + s->wide + LAYOUT_FAR);
    }
    l->clock = LAYOUT_BORDER + look_width(time);
    l->first = l->clock + LAYOUT_BORDER + left + LAYOUT_NEAR;
    l->width = l->first + last * l->gap + LAYOUT_NEAR + right + LAYOUT_BORDER;
}

/* Makes the steps, with the widest labels that fit into that width. False: even those of `least` are too wide. */
static bool fit_columns(struct layout *l, int width, int least) {
    for (int wrap = WRAP_MAX; wrap >= least; wrap -= 20) {
        make_steps(l, wrap);
        measure_columns(l);
        if (l->width <= width) return true;
    }
    return false;
}

static void spread_columns(struct layout *l, int width) {
    l->gap += (width - l->width) / larger((int)l->of.node_count - 1, 1);
    l->width = width;
    for (size_t i = 0; i < l->step_count; i++) l->steps[i].x = l->first + l->steps[i].column * l->gap;
}

/* ---- rows ---- */

static int64_t time_of(const struct layout *l, size_t step) {
    return layout_traced(l, l->steps[step].event)->time;
}

/* Steps are close if less than half the time of the quickest message lies between them. A slide has fewer rows. */
static int64_t close_time(const struct layout *l) {
    int64_t quickest = INT64_MAX, span = l->step_count ? time_of(l, l->step_count - 1) - time_of(l, 0) : 0;
    for (size_t i = 0; i < l->step_count; i++) {
        if (l->steps[i].part != PART_HEARS || l->steps[i].sent == LAYOUT_NONE) continue;
        int64_t took = time_of(l, i) - time_of(l, (size_t)l->steps[i].sent);
        if (took < quickest) quickest = took;
    }
    int64_t close = quickest == INT64_MAX ? 0 : quickest / 2;
    return l->of.slide && span / SLIDE_ROWS > close ? span / SLIDE_ROWS : close;
}

/* Whether a step may share the row that begins with `first`. */
static bool shares_row(const struct layout *l, size_t first, size_t step, int64_t close) {
    const struct layout_step *s = &l->steps[step];
    if (time_of(l, step) - time_of(l, first) > close || s->sent >= (int)first) return false;
    for (size_t i = first; i < step; i++)
        if (l->steps[i].column == s->column) return false;
    return !layout_highlights(l, s) && !layout_highlights(l, &l->steps[first]);
}

/* Sets each step's y, and the bottom. Returns the number of rows. */
static int place_rows(struct layout *l, int space) {
    int64_t close = close_time(l);
    int rows = 0;
    l->bottom = LAYOUT_TOP + LAYOUT_BORDER;
    for (size_t first = 0, end; first < l->step_count; first = end, rows++) {
        int high = LAYOUT_LINE / 2;
        for (end = first; end < l->step_count && (end == first || shares_row(l, first, end, close)); end++)
            high = larger(high, l->steps[end].line_count * LAYOUT_LINE);
        for (size_t i = first; i < end; i++) l->steps[i].y = l->bottom + high / 2;
        l->bottom += high + space;
    }
    return rows;
}

/* Places the legend's entries. Returns the height of all that is below the lifelines. */
static int place_legend(struct layout *l) {
    int x = LAYOUT_BORDER, row = 0;
    for (struct layout_key *k = l->keys; k < l->keys + l->key_count; k++) {
        int wide = LAYOUT_SAMPLE + look_width(k->says) + LAYOUT_BORDER;
        if (x + wide > l->width) {
            x = LAYOUT_BORDER;
            row++;
        }
        k->x = x;
        k->row = row;
        x += wide + LAYOUT_BORDER / 2;
    }
    return (row + (l->key_count > 0) + (*l->caption != 0) + (l->of.run->warning != NULL)) * LAYOUT_LINE +
           2 * LAYOUT_BORDER;
}

/* ---- the whole picture ---- */

static int footer_width(const struct layout *l) {
    const char *warning = l->of.run->warning;
    return larger(look_width(l->caption), warning ? look_width(warning) : 0) + 2 * LAYOUT_BORDER;
}

static size_t lay_out_page(struct layout *l) {
    fit_columns(l, PAGE_WIDTH, WRAP_GOOD);
    spread_columns(l, larger(larger(l->width, PAGE_WIDTH * 3 / 4), footer_width(l)));
    place_rows(l, PAGE_SPACE);
    l->height = l->bottom + place_legend(l);
    return l->of.count;
}

/* Lays out a slide in the largest font that fits. If no font fits, returns how many events fit in the smallest. */
static size_t lay_out_slide(struct layout *l) {
    for (int scale = SCALE_MAX; scale >= SCALE_MIN; scale -= 2) {
        int width = SLIDE_WIDTH / scale;
        bool smallest = scale == SCALE_MIN;
        if (!smallest && footer_width(l) > width) continue;
        if (!fit_columns(l, width, smallest ? WRAP_MIN : WRAP_GOOD)) continue;
        spread_columns(l, width);
        l->height = SLIDE_HEIGHT / scale;
        int room = l->height - place_legend(l), rows = place_rows(l, SLIDE_SPACE);
        if (l->bottom <= room) {
            int spare = (room - l->bottom) / larger(rows, 1);
            place_rows(l, SLIDE_SPACE + (spare < LAYOUT_LINE ? spare : LAYOUT_LINE));
            l->bottom = room;
            return l->of.count;
        }
        for (const struct layout_step *s = l->steps; smallest && s < l->steps + l->step_count; s++)
            if (s->y + (s->line_count + 1) * LAYOUT_LINE / 2 > room) return s->event;
    }
    return 0;
}

size_t layout_init(struct layout *l, const struct diagram_of *of) {
    size_t skip = of->count > DIAGRAM_MAX ? of->count - DIAGRAM_MAX : 0;
    *l = (struct layout){.of = *of, .count = of->count - skip};
    l->of.numbers += skip;
    while (l->highlight < l->count && l->of.numbers[l->highlight] != of->highlight) l->highlight++;
    l->events = mem_zero(l->count + 1, sizeof *l->events);
    l->steps = mem_zero(l->count + 1, sizeof *l->steps);
    l->lives = mem_zero(of->node_count + 1, l->count + 1);
    layout_tell(l);
    size_t room = of->slide ? lay_out_slide(l) : lay_out_page(l);
    if (room == of->count) layout_place(l);
    return room;
}

void layout_free(struct layout *l) {
    free(l->events);
    free(l->steps);
    free(l->lives);
}
