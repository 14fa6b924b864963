/* Lays intervals out as bars in lanes, so that no two labels overlap.
 *
 * Each kind of fault has up to LANES_OF_KIND lanes, in which a label may be longer than its bar. If that is not enough,
 * the kind gets one lane, and only bars that have room are labelled. Leaders have a lane for each node, so that two at
 * one time are both seen; with shards, they have a lane for each shard. */
#include <stdlib.h>
#include <string.h>

#include "base/order.h"
#include "report/look.h"
#include "report/plot/plot.h"

enum { LANES_OF_KIND = 3, KINDS_MAX = 16, NODE_LANES_MAX = 9 };

struct bar {
    double start, end, at; /* at: where its label begins */
    size_t lane;
    const char *colour;
    char label[96];
};

struct bars {
    struct bar *items;
    size_t count;
};

static double width_of(const struct axis *a, const char *label) {
    return (a->to - a->from) * (double)(strlen(label) + 1) / PLOT_LETTERS;
}

/* A bar is two pixels wide at least, so that an instant is seen. */
static struct bar bar_of(const struct interval *v, const struct axis *a, size_t lane, const char *colour) {
    double least = 2 * (a->to - a->from) / PLOT_PIXELS;
    struct bar b = {axis_place(a, v->start), v->end == ONGOING ? a->to : axis_place(a, v->end), 0, lane, colour, ""};
    if (b.start < a->from) b.start = a->from;
    if (b.start > a->to - least) b.start = a->to - least;
    if (b.end < b.start + least) b.end = b.start + least;
    if (b.end > a->to) b.end = a->to;
    b.at = b.start;
    return b;
}

/* Appends the bars, and merges those without labels that touch. */
static void bars_append(json_t *list, const struct bars *bars) {
    for (size_t i = 0; i < bars->count; i++) {
        struct bar b = bars->items[i];
        for (const struct bar *next = &bars->items[i + 1]; i + 1 < bars->count; next++, i++) {
            if (*b.label || *next->label || next->lane != b.lane || next->colour != b.colour || next->start > b.end)
                break;
            if (next->end > b.end) b.end = next->end;
        }
        json_array_append_new(list, json_pack("{s:I, s:f, s:f, s:s, s:s, s:f}", "lane", (json_int_t)b.lane, "start",
                                              b.start, "end", b.end, "colour", b.colour, "label", b.label, "at", b.at));
    }
}

/* ---- faults ---- */

static const char *fault_colour(const char *kind) {
    static const char *const colours[][2] = {
        {"crash kill power", "bad"},
        {"partition cut", "hue5"},
        {"pause slow hog", "lead"},
        {"loss lose corrupt lie", "hue3"},
        {"delay postpone reorder duplicate bandwidth", "hue1"},
        {"fill wear leak", "hue6"},
    };
    for (size_t i = 0; i < sizeof colours / sizeof *colours; i++)
        if (text_lists(colours[i][0], kind)) return look_colour(colours[i][1]);
    return look_colour("dim");
}

/* Puts each bar with its label into the first lane that has room. Returns the number of lanes; 0: too many. */
static size_t pack(struct bars *bars, const struct axis *a, size_t first) {
    double taken[LANES_OF_KIND];
    size_t lanes = 0;
    for (struct bar *b = bars->items; b < bars->items + bars->count; b++) {
        double width = width_of(a, b->label);
        size_t lane = 0;
        if (b->at + width > a->to) b->at = a->to - width;
        while (lane < lanes && taken[lane] > b->at) lane++;
        if (lane == LANES_OF_KIND) return 0;
        if (lane == lanes) lanes++;
        taken[lane] = b->at + width > b->end ? b->at + width : b->end;
        b->lane = first + lane;
    }
    return lanes;
}

/* Bars that begin together hide each other, so the last of them gets the labels of all, or else their number. */
static void join_labels(struct bar *first, struct bar *last, double room, const struct axis *a) {
    char all[sizeof last->label] = "";
    for (struct bar *b = first; b <= last; b++) {
        text_format(all + strlen(all), sizeof all - strlen(all), "%s%s", b == first ? "" : ", ", b->label);
        *b->label = 0;
    }
    if (strlen(all) == sizeof all - 1 || width_of(a, all) > room)
        text_format(all, sizeof all, "%d at once", (int)(last - first) + 1);
    memcpy(last->label, all, sizeof all);
}

/* In one lane, the name of the lane says the kind. A label has the rest, if it ends before the next bar. */
static void crowd(struct bars *bars, const struct axis *a, size_t lane, const char *kind) {
    for (size_t i = 0, first = 0; i < bars->count; i++) {
        struct bar *b = &bars->items[i];
        size_t skip = strlen(kind);
        if (!strncmp(b->label, kind, skip) && b->label[skip] == ' ')
            memmove(b->label, b->label + skip + 1, strlen(b->label) - skip);
        b->lane = lane;
        b->at = b->start;
        if (i + 1 < bars->count && b[1].start == b->start) continue;
        double room = (i + 1 < bars->count ? b[1].start : a->to) - b->at;
        if (first < i) join_labels(&bars->items[first], b, room, a);
        if (width_of(a, b->label) > room) *b->label = 0;
        first = i + 1;
    }
}

/* The kind of an interval, as a number. Kinds after the first KINDS_MAX share the last one. */
static size_t kind_number(const char **kinds, size_t *count, const char *kind) {
    size_t i = 0;
    while (i < *count && strcmp(kinds[i], kind)) i++;
    if (i == *count && i <= KINDS_MAX) kinds[(*count)++] = i < KINDS_MAX ? kind : "other";
    return i < KINDS_MAX ? i : KINDS_MAX;
}

json_t *strip_of_faults(const struct intervals *faults, const struct axis *a) {
    const char *kinds[KINDS_MAX + 1];
    size_t kind_count = 0;
    struct bars bars = {mem_alloc(faults->count * sizeof *bars.items), 0};
    json_t *lanes = json_array(), *list = json_array(), *bands = json_array();
    for (size_t i = 0; i < faults->count; i++) kind_number(kinds, &kind_count, faults->at[i].kind);
    for (size_t k = 0; k < kind_count; k++) {
        size_t first = json_array_size(lanes);
        bars.count = 0;
        for (const struct interval *v = faults->at; v < faults->at + faults->count; v++) {
            if (kind_number(kinds, &kind_count, v->kind) != k) continue;
            bars.items[bars.count] = bar_of(v, a, 0, fault_colour(kinds[k]));
            memcpy(bars.items[bars.count++].label, v->says, sizeof v->says);
        }
        size_t used = pack(&bars, a, first);
        if (!used) crowd(&bars, a, first, kinds[k]);
        for (size_t i = 0; i < used || !i; i++) json_array_append_new(lanes, json_string(i ? "" : kinds[k]));
        bars_append(list, &bars);
        for (size_t i = 0; i < bars.count; i++) bars.items[i].lane = 0, *bars.items[i].label = 0;
        bars_append(bands, &bars);
    }
    free(bars.items);
    return json_pack("{s:o, s:o, s:o}", "lanes", lanes, "bars", list, "bands", bands);
}

/* ---- leaders ---- */

static int by_number(const void *a, const void *b) {
    return *(const uint16_t *)a - *(const uint16_t *)b;
}

/* The different shards, or else nodes, of the leaders; ascending. Returns their number. */
static size_t lanes_of(const struct intervals *leaders, bool sharded, uint16_t *ids) {
    size_t count = 0;
    for (size_t i = 0; i < leaders->count; i++) ids[i] = sharded ? leaders->at[i].group : leaders->at[i].nodes[0];
    sort_stable(ids, leaders->count, sizeof *ids, by_number);
    for (size_t i = 0; i < leaders->count; i++)
        if (!count || ids[i] != ids[count - 1]) ids[count++] = ids[i];
    return count;
}

json_t *strip_of_leaders(const struct intervals *leaders, const char *title, const struct axis *a) {
    bool sharded = leaders->count && leaders->at->group;
    uint16_t *ids = mem_alloc(leaders->count * sizeof *ids);
    size_t count = lanes_of(leaders, sharded, ids);
    bool shared = !sharded && count > NODE_LANES_MAX; /* all nodes share one lane */
    struct bars bars = {mem_alloc(leaders->count * sizeof *bars.items), 0};
    json_t *lanes = json_array(), *list = json_array();
    for (size_t lane = 0; lane < (shared ? 1 : count); lane++) {
        char name[32];
        text_format(name, sizeof name,
                    shared    ? "%s"
                    : sharded ? "%s %u"
                              : "%s n%u",
                    sharded ? "shard" : title, ids[lane]);
        json_array_append_new(lanes, json_string(name));
        bars.count = 0;
        for (const struct interval *v = leaders->at; v < leaders->at + leaders->count; v++) {
            if (!shared && (sharded ? v->group : v->nodes[0]) != ids[lane]) continue;
            struct bar *b = &bars.items[bars.count++];
            *b = bar_of(v, a, lane, look_hue(v->nodes[0]));
            text_format(b->label, sizeof b->label, sharded ? "n%u leads" : "n%u", v->nodes[0]);
        }
        for (size_t i = 0; i < bars.count; i++) {
            struct bar *b = &bars.items[i];
            double room = (i + 1 < bars.count && b[1].start < b->end ? b[1].start : b->end) - b->start;
            if (width_of(a, b->label) > room) b->label[strcspn(b->label, " ")] = 0;
            if (width_of(a, b->label) > room) *b->label = 0;
        }
        bars_append(list, &bars);
    }
    free(ids);
    free(bars.items);
    return json_pack("{s:o, s:o}", "lanes", lanes, "bars", list);
}
