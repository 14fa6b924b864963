/* Says above the lanes what was violated, numbers its events in the lanes, and lists them below. See lanes.h. */
#include "base/json.h"
#include "report/look.h"
#include "report/plot/lane_sheet.h"
#include "report/text/words.h"

enum { BADGE_RADIUS = 9 };

void put_violation(struct sheet_of_lanes *s) {
    if (!s->source->cast.violation) return;
    s->y -= 4;
    put_note(s, s->source->cast.violation->says, "bad");
    s->y += 8;
}

/* The call that ends at that time, or the states that begin then. Returns the last of them; NULL: no such bar. */
static const json_t *frame_bars(const struct sheet_of_lanes *s, const struct lane_place *p, double time) {
    bool client = p->node > QRT_CLIENT;
    json_t *bar, *found = NULL;
    size_t i;
    json_array_foreach(s->bars, i, bar) {
        double off = real_at(bar, client ? "end" : "start") - time;
        bool mine = whole_at(bar, client ? "client" : "node") == p->node && real_at(bar, "y") < p->bottom;
        if (!mine || off < 0 || off >= 1e-9) continue;
        put_text(found = bar, "outline", look_colour("bad"));
        put_real(bar, "stroke", 2.5);
    }
    return found;
}

/* A tick on the lane's lower edge at the time of an event, and a line to its number, which a label has pushed aside. */
static void put_pointer(struct sheet_of_lanes *s, double event, double badge, double y) {
    static const struct piece_kind line = {NULL, "bad", NULL, 1};
    if (badge - event <= BADGE_RADIUS) return;
    put_bar(s, event - 1, event + 1, y - 3, 8, &line);
    put_bar(s, event, badge, y + 4, 1, &line);
}

/* The number stands at the end of the event's bar, or else on the lane's lower edge at the time of the event. */
static void put_badge(struct sheet_of_lanes *s, const struct lane_place *p, double time, const char *number) {
    const json_t *bar = frame_bars(s, p, time);
    for (int at_edge = !bar; at_edge < 2; at_edge++) {
        double x = at_edge ? warp_place(&s->warp, time) : real_at(bar, "x") + real_at(bar, "width") - BADGE_RADIUS - 4;
        double y = at_edge ? p->bottom - 1 : (p->top + p->bottom) / 2;
        x = x < s->left + BADGE_RADIUS    ? s->left + BADGE_RADIUS
            : x > s->right - BADGE_RADIUS ? s->right - BADGE_RADIUS
                                          : x;
        struct label room = {x - 5, 10, y - 5, y + 7, at_edge ? s->right - 4 : x + 5};
        if ((x = label_free_place(s, &room, false)) < 0 && at_edge) x = room.x, y += 4; /* below the lane's labels */
        if (x < 0 || (!at_edge && x < real_at(bar, "x"))) continue;
        if (at_edge) put_pointer(s, warp_place(&s->warp, time), x + 5, y);
        put_mark(s, x + 5, y, &(struct piece_kind){NULL, "bad", NULL, 1, .shape = SHAPE_BADGE});
        label_embolden(put_label(s, x + 1.2, y + 4, number, MARK_SIZE, "bg"));
        return;
    }
}

void mark_violation(struct sheet_of_lanes *s) {
    const struct plot_violation *v = s->source->cast.violation;
    for (size_t i = 0; v && i < v->count; i++) {
        const struct lane_place *p = lane_place_of(s, v->events[i].node);
        double time = axis_place(s->axis, v->events[i].time);
        char line[sizeof v->events[i].says + 64];
        if (p && time >= s->axis->from && time <= s->axis->to) put_badge(s, p, time, i ? "2" : "1");
        text_format(line, sizeof line, "(%zu) at %s: %s", i + 1, seconds_words(time).text, v->events[i].says);
        put_note(s, line, "bad");
    }
}
