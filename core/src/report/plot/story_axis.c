/* The time axis of a story keeps the order of its events, but not their distances. Each drawn event gets a small step,
 * a long wait a little more, and each label the room that it needs. A call that waits is no narrower than a quick one. If the sheet would become too wide, the steps
 * shrink, and then the labels. See story.h. */
#include <stdlib.h>

#include "base/order.h"
#include "base/real.h"
#include "report/plot/lane_sheet.h"

enum {
    SHEET_WIDEST = 1300,
    NEEDS_MAX = KNOTS_MAX / 2 - 1,
    ORDER_TICK_GAP = 100,
    ARROW_WIDTH = 10,
    NAMED_ARROW_WIDTH = 36
};
enum { LABELLED_STATES_MAX = 40, LABELLED_MARKS_MAX = 14, PLACED_MAX = 40 }; /* of one list; more get no room */
#define WAIT_LEAST 0.1 /* seconds: a call that takes so long, and WAIT_TIMES as long as another, has waited */
#define WAIT_TIMES 4

struct need {
    double start, end, widths[2]; /* for long labels, and for short ones */
    size_t first, last;           /* its knots */
    bool is_call;
};

struct needs {
    const struct axis *axis;
    struct need items[NEEDS_MAX];
    size_t count;
};

static double within_axis(const struct axis *a, double time) {
    return time < a->from ? a->from : time > a->to * STORY_TAIL ? a->to * STORY_TAIL : time;
}

static void add_need(struct needs *n, double start, double end, double wide, double narrow) {
    if (n->count < NEEDS_MAX)
        n->items[n->count++] = (struct need){within_axis(n->axis, start), within_axis(n->axis, end), {wide, narrow}};
}

static double padded_width(const char *text, int size) {
    return text ? label_width(text, size) + 2 * INSET + 4 : 0;
}

/* A lane's first state is mostly what it has when nothing has happened. */
static void need_states(struct needs *n, const struct pieces *states, const struct pieces *siblings) {
    for (size_t i = 0; i < states->count && states->count <= LABELLED_STATES_MAX; i++) {
        const struct piece *p = &states->at[i];
        bool stacked = false;
        for (size_t k = 0; siblings && k < siblings->count; k++) stacked |= siblings->at[k].start == p->start;
        bool quiet = stacked || (!i && p->kind->usual);
        add_need(n, p->start, siblings && i + 1 == states->count ? 2 * n->axis->to : p->end,
                 quiet ? 0 : padded_width(p->says[0], LABEL_SIZE), quiet ? 0 : padded_width(p->says[1], SMALL_SIZE));
    }
}

static void need_lane(struct needs *n, const struct lane *l) {
    need_states(n, &l->states, &l->siblings);
    need_states(n, &l->siblings, NULL);
    for (size_t i = 0; i < l->leads.count && l->leads.count <= PLACED_MAX; i++) {
        const struct piece *p = &l->leads.at[i];
        add_need(n, p->start, p->end < n->axis->to ? p->end : 2 * n->axis->to, padded_width(p->kind->name, MARK_SIZE),
                 0);
    }
    for (size_t i = 0; i < l->marks.count && l->marks.count <= LABELLED_MARKS_MAX; i++) {
        const struct piece *p = &l->marks.at[i];
        add_need(n, p->start, i + 1 < l->marks.count ? p[1].start : 2 * n->axis->to,
                 padded_width(p->says[0], MARK_SIZE) + 2 * INSET, 0);
    }
    for (size_t i = 0; i < l->suspicions.count && l->suspicions.count <= LABELLED_MARKS_MAX; i++)
        add_need(n, l->suspicions.at[i].start, l->suspicions.at[i].end, 0, 0);
}

static void need_story(struct needs *n, const struct story *t, const struct intervals *faults) {
    const struct plot_violation *v = t->source->cast.violation;
    for (const struct story_call *c = t->calls; c < t->calls + t->call_count; c++) {
        add_need(n, c->start, c->end, call_width(c, 0), call_width(c, 1) * SMALL_SIZE / LABEL_SIZE + INSET);
        n->items[n->count - 1].is_call = true;
    }
    for (const struct story_arrow *a = t->arrows; a < t->arrows + t->arrow_count; a++)
        add_need(n, a->start, a->end, t->transacts || a->name ? NAMED_ARROW_WIDTH : ARROW_WIDTH, 0);
    for (size_t i = 0; v && i < v->count; i++) {
        double time = axis_place(n->axis, v->events[i].time);
        add_need(n, time, time, 0, 0);
    }
    for (size_t i = 0; i < t->lock_count; i++) need_lane(n, &t->locks[i].lane);
    for (size_t i = 0; i < faults->count && faults->count <= PLACED_MAX; i++) {
        struct piece p = piece_of(n->axis, faults->at[i].start, faults->at[i].end, NULL);
        add_need(n, p.start, p.end, 0, 0);
    }
}

static int by_knot_time(const void *a, const void *b) {
    double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

static int by_knots_spanned(const void *a, const void *b) {
    const struct need *x = a, *y = b;
    return (x->last - x->first > y->last - y->first) - (x->last - x->first < y->last - y->first);
}

/* Sets the times of the knots, and sorts the needs: those that span the fewest knots first. */
static void find_knots(struct warp *w, struct needs *n) {
    size_t count = 0;
    w->times[count++] = n->axis->from;
    w->times[count++] = n->axis->to * STORY_TAIL;
    for (size_t i = 0; i < n->count; i++) w->times[count++] = n->items[i].start, w->times[count++] = n->items[i].end;
    sort_stable(w->times, count, sizeof *w->times, by_knot_time);
    for (size_t i = 0; i < count; i++)
        if (!i || w->times[i] > w->times[w->knots - 1]) w->times[w->knots++] = w->times[i];
    for (struct need *d = n->items; d < n->items + n->count; d++) {
        while (w->times[d->first] < d->start) d->first++;
        for (d->last = d->first; w->times[d->last] < d->end;) d->last++;
    }
    sort_stable(n->items, n->count, sizeof *n->items, by_knots_spanned);
}

static double width_of_need(const struct warp *w, const struct need *d) {
    double width = 0;
    for (size_t k = d->first + 1; k <= d->last; k++) width += w->places[k];
    return width;
}

/* The room goes where the call has waited longest. */
static void widen_wait(struct warp *w, const struct needs *n, const struct need *call) {
    double took = call->end - call->start, lacks = 0, width = width_of_need(w, call);
    size_t longest = call->first + 1;
    if (!call->is_call || took < WAIT_LEAST) return;
    for (const struct need *d = n->items; d < n->items + n->count; d++)
        if (d->is_call && WAIT_TIMES * (d->end - d->start) <= took && width_of_need(w, d) - width > lacks)
            lacks = width_of_need(w, d) - width;
    for (size_t k = longest; k <= call->last; k++)
        if (w->times[k] - w->times[k - 1] > w->times[longest] - w->times[longest - 1]) longest = k;
    w->places[longest] += lacks > 0 ? lacks + ARROW_WIDTH : 0;
}

/* Sets each place to its distance from the knot before. Returns their sum. */
static double find_gaps(struct warp *w, const struct needs *n, double step, bool narrow) {
    double sum = 0;
    for (size_t k = 1; k < w->knots; k++) {
        double wait = w->times[k] - w->times[k - 1];
        w->places[k] = step * (5 + 3 * real_log(1 + 100 * (wait < 0.3 ? wait : 0.3)));
    }
    for (const struct need *d = n->items; d < n->items + n->count; d++) {
        double lacks = d->widths[narrow] - width_of_need(w, d);
        for (size_t k = d->first + 1; k <= d->last && lacks > 0; k++)
            w->places[k] += lacks / (double)(d->last - d->first);
    }
    for (const struct need *d = n->items; d < n->items + n->count; d++) widen_wait(w, n, d);
    for (size_t k = 1; k < w->knots; k++) sum += w->places[k];
    return sum;
}

void order_axis(struct sheet_of_lanes *s, const struct lane *lanes, size_t count, const struct intervals *faults) {
    struct needs *n = mem_zero(1, sizeof *n);
    struct warp *w = &s->warp;
    double least = SHEET_WIDTH - SHEET_MARGIN - s->left, most = SHEET_WIDEST - SHEET_MARGIN - s->left;
    n->axis = s->axis;
    need_story(n, s->story, faults);
    for (size_t i = 0; i < count; i++) need_lane(n, &lanes[i]);
    find_knots(w, n);
    double sum = find_gaps(w, n, 1, false);
    if (sum > most) sum = find_gaps(w, n, 0.4, false);
    if (sum > most) sum = find_gaps(w, n, 0.4, true);
    if (sum > most) sum = find_gaps(w, n, 0.1, true);
    double width = sum < least ? least : sum < most ? (int)sum + 1 : most;
    w->places[0] = s->left;
    for (size_t k = 1; k < w->knots; k++) w->places[k] = w->places[k - 1] + w->places[k] * width / sum;
    s->end = s->right = w->places[w->knots - 1] = s->left + width;
    free(n);
}

json_t *order_ticks(struct sheet_of_lanes *s) {
    const struct warp *w = &s->warp;
    double last = -ORDER_TICK_GAP;
    const char *shown = NULL;
    json_t *ticks = json_array();
    for (size_t k = 0; k < w->knots; k++) {
        double time = w->times[k];
        const char *label = time >= 10
                                ? lane_text(s->words, "%.3f s", time)
                                : lane_text(s->words, time > 0 && time < 0.01 ? "%.1f ms" : "%.0f ms", time * 1e3);
        bool fits = w->places[k] + label_width(label, LABEL_SIZE) / 2 < s->right + SHEET_MARGIN;
        bool waits = k + 1 < w->knots && w->times[k + 1] - time >= WAIT_LEAST; /* its beginning needs a time most */
        double gap = waits ? label_width(label, LABEL_SIZE) + INSET : ORDER_TICK_GAP;
        if (w->places[k] < last + gap || label == shown || !fits) continue;
        json_array_append_new(ticks, json_pack("[f, s]", w->places[k], shown = label));
        last = w->places[k];
    }
    return ticks;
}

#undef WAIT_LEAST
#undef WAIT_TIMES
