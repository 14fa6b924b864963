/* Rows, not a scale: a run has long silences and bursts of events in one instant, so each step gets a row and silence none; the
 * clock stands at the left. Steps of different nodes share a row if they happen at one instant and their texts do not meet. On a
 * slide, where rows are few, it is enough that neither can have led to the other, and that they are close in time. */
#include "view/layout.h"

#include <stdlib.h>
#include <string.h>

#include "view/tale.h"

enum {
    GAP_MIN = 130,
    GAP_MAX = 280,
    GAP_SLIDE = 100, /* the least there */
    ARROW = 34,      /* what is seen of one */
    ARROW_MIN = 14,
    BETWEEN = 12, /* two texts */
    BORDER = 8,
    SLIDE_WIDTH = 12800, /* tenths of pixels */
    SLIDE_HEIGHT = 7200,
    SLIDE_ROWS = 30, /* of a linear scale: steps are close if they would share one */
    SCALE_MAX = 20,  /* tenths */
    SCALE_MIN = 14,  /* a font of 10 has 14 pixels then */
};

struct layout_label { /* of an event */
    char says[MESSAGE_SAYS_MAX + VIEW_SAYS_MAX];
    size_t message; /* of one that was lost: bytes before the reason */
    uint8_t look;
};

int layout_column(const struct layout *l, uint16_t node) {
    for (size_t i = 0; i < l->of.node_count; i++)
        if (l->of.nodes[i] == node) return (int)i;
    return LAYOUT_NONE;
}

/* Of a font whose letters have one width. Those of Chinese, Japanese and Korean, and pictures, take two. */
int layout_text(const char *text) {
    int letters = 0;
    for (; *text; text++) letters += ((*text & 0xC0) != 0x80) + ((uint8_t)*text >= 0xE3);
    return (letters * 61 + 9) / 10;
}

static void cut(char *text, int room) {
    size_t size = strlen(text);
    if (layout_text(text) <= room) return;
    while (size && layout_text(text) > room - 18) {
        while (size && (text[--size] & 0xC0) == 0x80) continue;
        text[size] = 0;
    }
    memcpy(text + size, "...", 4); /* more than that was taken away */
}

/* ---- words ---- */

static bool is_arrival(const qrt_event *e) {
    return e->kind == QRT_KIND_RECEIVE || e->kind == QRT_KIND_DROP;
}

/* The position of the send before it; count: it is not among them. */
static size_t send_of(const struct layout *l, size_t i) {
    for (size_t k = i; k-- > 0;)
        if (l->events[k].kind == QRT_KIND_SEND && l->events[k].link == l->events[i].link) return k;
    return l->count;
}

/* Entries that one step appends are one mark: that of the first of them that is drawn has the words of all. */
static void join_appends(const struct layout *l, uint64_t number, uint64_t before, const struct node_words *node,
                         struct event_words *w) {
    const struct trace *t = l->of.trace;
    while (!*w->says && number > trace_first(t) && trace_at(t, number - 1)->kind == QRT_KIND_APPEND) {
        if (--number == before) return;
        words_of(l->of.run, t, number, node, w);
    }
}

/* A message in its own words, where they are known; of a lost one, also why. */
static void label_message(struct layout *l, size_t i, const char *says) {
    const qrt_event *e = &l->events[i];
    char *out = l->labels[i].says;
    size_t size = sizeof l->labels[i].says, send = is_arrival(e) ? send_of(l, i) : l->count;
    const struct tale *tale = l->of.run->tale;
    const struct tale_message *told = tale ? tale_message(tale, e->link) : NULL;
    if (told)
        texts_copy(&tale->texts, told->says, out, MESSAGE_SAYS_MAX);
    else
        text_format(out, size, "%s", send < l->count ? l->labels[send].says : e->kind == QRT_KIND_DROP ? "" : says);
    size_t used = strlen(out);
    if (e->kind != QRT_KIND_DROP) return;
    l->labels[i].message = used;
    text_format(out + used, size - used, used ? ": %s" : "%s", says);
}

static void label_event(struct layout *l, size_t i, const struct node_words *node) {
    const qrt_event *e = &l->events[i];
    const uint64_t *numbers = l->of.numbers;
    struct event_words w;
    if (!diagram_draws(e) && i != l->highlight) return;
    words_of(l->of.run, l->of.trace, numbers[i], node, &w);
    if (e->kind == QRT_KIND_APPEND) join_appends(l, numbers[i], i ? numbers[i - 1] : UINT64_MAX, node, &w);
    if (i == l->highlight && !*w.says) text_format(w.says, sizeof w.says, "%s %s", trace_kind_name(e->kind), w.all);
    l->labels[i].look = w.look;
    if (e->kind == QRT_KIND_SEND || is_arrival(e))
        label_message(l, i, w.says);
    else
        text_format(l->labels[i].says, sizeof w.says, "%s", w.says);
}

/* Also how the nodes stood before the first event. */
static void label_events(struct layout *l) {
    const struct trace *t = l->of.trace;
    uint8_t *roles = mem_zero(VIEW_NODES, 1);
    uint64_t next = trace_first(t);
    for (size_t i = 0; i < l->count; i++) {
        for (; next < l->of.numbers[i]; next++) words_role(trace_at(t, next), roles);
        if (!i) memcpy(l->roles, roles, VIEW_NODES);
        l->events[i] = *trace_at(t, l->of.numbers[i]);
        struct node_words node = words_node(&l->events[i], roles);
        label_event(l, i, &node);
    }
    free(roles);
}

/* ---- steps ---- */

static bool stands_alone(const qrt_event *e) {
    return e->kind == QRT_KIND_CRASH || e->kind == QRT_KIND_FAULT;
}

/* How much room what the node did has beside its mark, or beside the message that arrived there. */
static int room_of(const struct layout *l, const struct layout_step *s) {
    int end = s->side > 0 ? s->x + l->gap - ARROW : s->column + 1 < (int)l->of.node_count ? s->x + GAP_MAX : l->width;
    return end - s->own_x - BORDER;
}

static bool joins(const struct layout *l, const struct layout_step *s, const qrt_event *e, const char *says) {
    const qrt_event *first = &l->events[s->event];
    if (first->time != e->time || is_arrival(e) || s->lost) return false;
    if (e->kind == QRT_KIND_SEND) return true;
    return !stands_alone(e) && !stands_alone(first) &&
           (*s->own ? layout_text(s->own) + BETWEEN : 0) + layout_text(says) <= room_of(l, s);
}

static void begin_step(struct layout *l, size_t i, int column) {
    const qrt_event *e = &l->events[i];
    struct layout_step *s = &l->steps[l->step_count++];
    int peer = layout_column(l, e->peer);
    *s = (struct layout_step){.event = i, .column = column, .sent = LAYOUT_NONE, .lost = e->kind == QRT_KIND_DROP};
    s->x = LAYOUT_FIRST + column * l->gap;
    s->own_x = s->x + LAYOUT_OWN;
    if (!is_arrival(e)) return;
    size_t send = send_of(l, i);
    if (send < l->count) s->sent = l->step[send];
    s->side = peer == LAYOUT_NONE || peer == column ? (column ? -1 : 1) : peer < column ? -1 : 1;
    text_format(s->name, sizeof s->name, "%s", l->labels[i].says);
    int room = l->gap - LAYOUT_TIP - ARROW_MIN;
    if (l->labels[i].message && layout_text(s->name) > room)
        s->name[l->labels[i].message] = 0; /* its cross says enough */
    cut(s->name, room);
    int wide = layout_text(s->name);
    s->name_x = s->side < 0 ? s->x - LAYOUT_TIP - wide : s->x + LAYOUT_TIP;
    if (s->side > 0) s->own_x = s->name_x + wide + BETWEEN;
}

static void add_words(struct layout *l, struct layout_step *s, const struct layout_label *label) {
    size_t used = strlen(s->own);
    if (label->look > s->look) s->look = label->look;
    if (strcmp(s->own, label->says) != 0)
        text_format(s->own + used, sizeof s->own - used, used ? ", %s" : "%s", label->says);
    if (l->of.slide) cut(s->own, l->width - BORDER - s->own_x);
}

static void make_steps(struct layout *l) {
    int *latest = mem_alloc((l->of.node_count + 1) * sizeof *latest); /* step of each column */
    for (size_t i = 0; i < l->of.node_count; i++) latest[i] = LAYOUT_NONE;
    l->step_count = 0;
    for (size_t i = 0; i < l->count; i++) {
        const qrt_event *e = &l->events[i];
        const struct layout_label *label = &l->labels[i];
        bool message = e->kind == QRT_KIND_SEND || is_arrival(e);
        int column = message || *label->says ? layout_column(l, e->node) : LAYOUT_NONE;
        l->step[i] = LAYOUT_NONE;
        if (column == LAYOUT_NONE) continue;
        if (latest[column] == LAYOUT_NONE || !joins(l, &l->steps[latest[column]], e, label->says)) {
            latest[column] = (int)l->step_count;
            begin_step(l, i, column);
        }
        l->step[i] = latest[column];
        if (!message) add_words(l, &l->steps[latest[column]], label);
    }
    free(latest);
    for (size_t i = 0; i < l->step_count; i++) {
        struct layout_step *s = &l->steps[i];
        s->left = s->side < 0 ? s->name_x : s->x - 5;
        s->right = *s->own ? s->own_x + layout_text(s->own) : s->side > 0 ? s->own_x - BETWEEN : s->x + 5;
    }
}

/* ---- rows ---- */

/* Whether a step may stand in the row that begins with `first`. */
static bool shares_row(const struct layout *l, size_t first, size_t step, int64_t close) {
    const struct layout_step *s = &l->steps[step];
    if (l->events[s->event].time - l->events[l->steps[first].event].time > close || s->sent >= (int)first) return false;
    for (size_t i = first; i < step; i++) {
        const struct layout_step *o = &l->steps[i];
        if (o->column == s->column || (s->left < o->right + BORDER && o->left < s->right + BORDER)) return false;
    }
    return true;
}

/* Sets y to the number of the row. Returns how many there are. */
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

/* What the longest texts need: between two lifelines, and behind the last one. */
static void measure(const struct layout *l, int *gap, int *end) {
    int last = (int)l->of.node_count - 1;
    *gap = GAP_MIN;
    *end = 3 * BORDER;
    for (size_t i = 0; i < l->count; i++) {
        const qrt_event *e = &l->events[i];
        int wide = layout_text(l->labels[i].says) + (is_arrival(e) ? LAYOUT_TIP + ARROW : LAYOUT_OWN + BETWEEN);
        if (e->kind == QRT_KIND_SEND) continue;
        if (wide > *gap) *gap = wide;
        int over = wide - (last - layout_column(l, e->node)) * GAP_MIN;
        if (!is_arrival(e) && over > *end) *end = over;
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

/* In the largest font for which there is room. Returns how many events have room in the smallest one. */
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
    l->roles = mem_zero(VIEW_NODES, 1);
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
    free(l->roles);
}
