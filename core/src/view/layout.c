/* The layout uses rows, not a time scale, because a run has long silences and bursts of events in one instant. Each
 * step gets a row, silence gets no space, and the time is written on the left. Steps of different nodes share a row if
 * they happen at one instant and their texts do not overlap. On a slide, where rows are few, it is enough that neither
 * can have caused the other, and that they are close in time. */
#include "view/layout.h"
#include "base/unicode.h"

#include <stdlib.h>
#include <string.h>

enum {
    GAP_MIN = 130,
    GAP_MAX = 280,
    GAP_SLIDE = 100, /* the smallest gap on a slide */
    ARROW = 34,      /* the visible length of an arrow */
    ARROW_MIN = 14,
    BETWEEN = 12, /* between two texts */
    BORDER = 8,
    SLIDE_WIDTH = 12800, /* tenths of pixels */
    SLIDE_HEIGHT = 7200,
    SLIDE_ROWS = 30, /* steps are close if they would share a row on a linear scale of this many rows */
    SCALE_MAX = 20,  /* tenths */
    SCALE_MIN = 14,  /* font size 10 then has 14 pixels */
};

int layout_column(const struct layout *l, uint16_t node) {
    for (size_t i = 0; i < l->of.node_count; i++)
        if (l->of.nodes[i] == node) return (int)i;
    return LAYOUT_NONE;
}

/* The width of a text in a monospace font. Chinese, Japanese and Korean characters, and emoji, count twice. */
int layout_text(const char *text) {
    int letters = 0;
    for (; *text; text++) letters += ((*text & 0xC0) != 0x80) + ((uint8_t)*text >= 0xE3);
    return (letters * 61 + 9) / 10;
}

static void cut(char *text, int room) {
    size_t size = strlen(text);
    if (layout_text(text) <= room) return;
    while (size && layout_text(text) > room - 18) {
        size = unicode_cut(bytes_of(text, size), size - 1);
        text[size] = 0;
    }
    memcpy(text + size, "...", 4); /* fits: more than that was cut off */
}

/* ---- words ---- */

/* The entries that one step appends share one mark. The first of them that is drawn gets the words for all. */
static void join_appends(const struct layout *l, uint64_t number, uint64_t before, struct event_words *w) {
    const struct trace *t = l->of.trace;
    while (!*w->says && number > trace_first(t) && trace_at(t, number - 1)->kind == QRT_KIND_APPEND) {
        if (--number == before) return;
        words_of(l->of.run, t, number, QRT_ROLE_NONE, w);
    }
}

/* Labels a message with its contents, if they are known. A lost message also gets the reason. */
static void label_message(struct layout *l, struct layout_label *label, const struct scene_event *s) {
    char *out = label->says;
    size_t size = sizeof label->says;
    bool lost = s->part == PART_MISSES;
    while (label->sent < l->count && l->of.numbers[label->sent] != s->sent) label->sent++;
    if (s->told)
        texts_copy(&l->of.run->rerun->texts, s->told->says, out, MESSAGE_SAYS_MAX);
    else
        text_format(out, size, "%s", label->sent < l->count ? l->labels[label->sent].says : lost ? "" : s->words.says);
    if (!lost) return;
    label->message = strlen(out);
    text_format(out + label->message, size - label->message, label->message ? ": %s" : "%s", s->words.says);
}

static void label_event(struct layout *l, size_t i, struct scene_event *s) {
    const qrt_event *e = &l->events[i];
    const uint64_t *numbers = l->of.numbers;
    struct layout_label *label = &l->labels[i];
    struct event_words *w = &s->words;
    char changed[sizeof label->changed] = "";
    if (!diagram_draws(l->of.run, e) && i != l->highlight) return;
    if (l->of.run->own && l->of.run->rerun && s->step == numbers[i] && e->kind != QRT_KIND_START)
        rerun_say_changes(l->of.run->rerun, s->step, e->node, changed, sizeof changed);
    if (e->kind == QRT_KIND_TIMER && !*changed && i != l->highlight) return;
    if (e->kind == QRT_KIND_APPEND) join_appends(l, numbers[i], i ? numbers[i - 1] : UINT64_MAX, w);
    if (i == l->highlight && !*w->says) text_format(w->says, sizeof w->says, "%s %s", trace_kind_name(e->kind), w->all);
    *label = (struct layout_label){.step = s->step, .part = s->part, .look = w->look, .side = s->side};
    memcpy(label->changed, changed, sizeof changed);
    if (!s->part && *w->says) label->part = PART_DOES;
    if (scene_is_message(s->part))
        label_message(l, label, s);
    else
        text_format(label->says, sizeof label->says, "%s", w->says);
}

static void label_events(struct layout *l) {
    struct scene scene;
    struct scene_event s;
    scene_init(&scene, l->of.trace, l->of.run);
    for (size_t i = 0; i < l->of.node_count; i++)
        l->lives[i] = l->count ? scene_life(&scene, l->of.nodes[i], l->of.numbers[0]) : LIFE_UP;
    for (size_t i = 0; i < l->count; i++) {
        l->events[i] = *trace_at(l->of.trace, l->of.numbers[i]);
        scene_event(&scene, l->of.numbers[i], &s);
        label_event(l, i, &s);
        l->labels[i].life = scene_life(&scene, l->events[i].node, l->of.numbers[i] + 1);
    }
    scene_free(&scene);
}

/* ---- steps ---- */

/* The room for the label of what the node did, beside its mark or beside the message that arrived there. */
static int room_of(const struct layout *l, const struct layout_step *s) {
    int end = s->side > 0 ? s->x + l->gap - ARROW : s->column + 1 < (int)l->of.node_count ? s->x + GAP_MAX : l->width;
    return end - s->own_x - BORDER;
}

static bool joins(const struct layout *l, const struct layout_step *s, const struct layout_label *label) {
    if (l->labels[s->event].step != label->step || s->part == PART_MISSES) return false;
    return label->part == PART_SENDS ||
           (*s->own ? layout_text(s->own) + BETWEEN : 0) + layout_text(label->says) <= room_of(l, s);
}

static void begin_step(struct layout *l, size_t i, int column) {
    const struct layout_label *label = &l->labels[i];
    struct layout_step *s = &l->steps[l->step_count++];
    *s = (struct layout_step){.event = i, .column = column, .sent = LAYOUT_NONE, .part = label->part};
    s->x = LAYOUT_FIRST + column * l->gap;
    s->own_x = s->x + LAYOUT_OWN;
    if (!scene_arrives(label->part)) return;
    if (label->sent < i) s->sent = l->step[label->sent];
    s->side = !column ? 1 : column + 1 == (int)l->of.node_count ? -1 : label->side; /* stay in the picture */
    text_format(s->name, sizeof s->name, "%s", l->labels[i].says);
    int room = l->gap - LAYOUT_TIP - ARROW_MIN;
    if (l->labels[i].message && layout_text(s->name) > room)
        s->name[l->labels[i].message] = 0; /* the cross is enough */
    cut(s->name, room);
    int wide = layout_text(s->name);
    s->name_x = s->side < 0 ? s->x - LAYOUT_TIP - wide : s->x + LAYOUT_TIP;
    if (s->side > 0) s->own_x = s->name_x + wide + BETWEEN;
}

static void add_words(struct layout *l, struct layout_step *s, const char *says, uint8_t look) {
    size_t used = strlen(s->own);
    if (look > s->look) s->look = look;
    if (strcmp(s->own, says) != 0) text_format(s->own + used, sizeof s->own - used, used ? ", %s" : "%s", says);
    if (l->of.slide) cut(s->own, l->width - BORDER - s->own_x);
}

static void make_steps(struct layout *l) {
    l->step_count = 0;
    for (size_t i = 0; i < l->count; i++) {
        const struct layout_label *label = &l->labels[i];
        int column = label->part ? layout_column(l, l->events[i].node) : LAYOUT_NONE;
        l->step[i] = LAYOUT_NONE;
        if (column == LAYOUT_NONE) continue;
        if (!l->step_count || !joins(l, &l->steps[l->step_count - 1], label)) begin_step(l, i, column);
        l->step[i] = (int)l->step_count - 1;
        if (!scene_is_message(label->part)) add_words(l, &l->steps[l->step[i]], label->says, label->look);
        if (*label->changed) add_words(l, &l->steps[l->step[i]], label->changed, LOOK_PLAIN);
    }
    for (size_t i = 0; i < l->step_count; i++) {
        struct layout_step *s = &l->steps[i];
        s->left = s->side < 0 ? s->name_x : s->x - 5;
        s->right = *s->own ? s->own_x + layout_text(s->own) : s->side > 0 ? s->own_x - BETWEEN : s->x + 5;
    }
}

/* ---- rows ---- */

/* Whether a step may share the row that begins with `first`. */
static bool shares_row(const struct layout *l, size_t first, size_t step, int64_t close) {
    const struct layout_step *s = &l->steps[step];
    if (l->events[s->event].time - l->events[l->steps[first].event].time > close || s->sent >= (int)first) return false;
    for (size_t i = first; i < step; i++) {
        const struct layout_step *o = &l->steps[i];
        if (o->column == s->column || (s->left < o->right + BORDER && o->left < s->right + BORDER)) return false;
    }
    return true;
}

/* Sets each step's y to the number of its row. Returns the number of rows. */
static int place_steps(struct layout *l) {
    int64_t span = l->count ? l->events[l->count - 1].time - l->events[0].time : 0;
    size_t first = 0;
    int row = 0;
    for (size_t i = 0; i < l->step_count; i++) {
        if (i && !shares_row(l, first, i, l->of.slide ? span / SLIDE_ROWS : 0)) {
            first = i;
            row++;
        }
        l->steps[i].y = row;
    }
    return l->step_count ? row + 1 : 0;
}

static void spread_rows(struct layout *l, int high) {
    for (size_t i = 0; i < l->step_count; i++) l->steps[i].y = LAYOUT_TOP + LAYOUT_ROW + l->steps[i].y * high;
}

/* The space that the longest texts need: between two lifelines, and after the last one. */
static void measure(const struct layout *l, int *gap, int *end) {
    int last = (int)l->of.node_count - 1;
    *gap = GAP_MIN;
    *end = 3 * BORDER;
    for (size_t i = 0; i < l->count; i++) {
        const qrt_event *e = &l->events[i];
        bool arrives = scene_arrives(l->labels[i].part);
        int wide = layout_text(l->labels[i].says) + (arrives ? LAYOUT_TIP + ARROW : LAYOUT_OWN + BETWEEN);
        if (*l->labels[i].changed) wide += layout_text(l->labels[i].changed) + BETWEEN;
        if (e->kind == QRT_KIND_SEND) continue;
        if (wide > *gap) *gap = wide;
        int over = wide - (last - layout_column(l, e->node)) * GAP_MIN;
        if (!arrives && over > *end) *end = over;
    }
    if (*gap > GAP_MAX) *gap = GAP_MAX;
    if (*end > GAP_MAX) *end = GAP_MAX;
}

static void lay_out_page(struct layout *l, int end) {
    int lines = (int)l->of.node_count - 1;
    l->width = LAYOUT_FIRST + (lines > 0 ? lines : 0) * l->gap + end;
    make_steps(l);
    l->height = LAYOUT_TOP + place_steps(l) * LAYOUT_ROW + LAYOUT_ROW + 20;
    spread_rows(l, LAYOUT_ROW);
    for (size_t i = 0; i < l->step_count; i++)
        if (l->steps[i].right + BORDER > l->width) l->width = l->steps[i].right + BORDER;
    int note = layout_text(l->of.note) + 2 * BORDER;
    if (note > l->width) l->width = note;
}

/* Lays out a slide in the largest font that fits. If no font fits, returns how many events fit in the smallest. */
static size_t lay_out_slide(struct layout *l, int gap, int end) {
    int lines = l->of.node_count > 1 ? (int)l->of.node_count - 1 : 1;
    for (l->scale = SCALE_MAX; l->scale >= SCALE_MIN; l->scale -= 2) {
        l->width = SLIDE_WIDTH / l->scale;
        l->height = SLIDE_HEIGHT / l->scale;
        l->gap = (l->width - LAYOUT_FIRST - end) / lines;
        bool narrow = l->gap < gap || layout_text(l->of.note) + 2 * BORDER > l->width;
        if (narrow && l->scale > SCALE_MIN) continue;
        if (l->gap < GAP_SLIDE) return 0;
        make_steps(l);
        int room = l->height - LAYOUT_TOP - LAYOUT_ROW - 20, rows = place_steps(l), most = room / LAYOUT_ROW;
        if (rows <= most) {
            int high = rows ? room / rows : 0;
            spread_rows(l, high > 2 * LAYOUT_ROW ? 2 * LAYOUT_ROW : high);
            return l->of.count;
        }
        for (size_t i = 0; i < l->count && l->scale == SCALE_MIN; i++)
            if (l->step[i] != LAYOUT_NONE && l->steps[l->step[i]].y >= most) return i;
    }
    return 0;
}

size_t layout_init(struct layout *l, const struct diagram_of *of) {
    size_t skip = of->count > DIAGRAM_MAX ? of->count - DIAGRAM_MAX : 0;
    int gap, end;
    *l = (struct layout){.of = *of, .count = of->count - skip, .scale = 10};
    l->of.numbers += skip;
    for (l->highlight = 0; l->highlight < l->count && l->of.numbers[l->highlight] != of->highlight;) l->highlight++;
    l->events = mem_zero(l->count + 1, sizeof *l->events);
    l->labels = mem_zero(l->count + 1, sizeof *l->labels);
    l->steps = mem_zero(l->count + 1, sizeof *l->steps);
    l->step = mem_zero(l->count + 1, sizeof *l->step);
    l->lives = mem_zero(of->node_count + 1, 1);
    label_events(l);
    measure(l, &gap, &end);
    l->gap = gap;
    if (of->slide) return lay_out_slide(l, gap, end);
    lay_out_page(l, end);
    return of->count;
}

void layout_free(struct layout *l) {
    free(l->events);
    free(l->labels);
    free(l->steps);
    free(l->step);
    free(l->lives);
}
