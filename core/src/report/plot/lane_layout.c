/* Lays the lanes out. From the top: a violation, the captions of the bursts, faults, operations, the leaders of shards,
 * the clients, the nodes, the locks, the time axis, the legend and the notes. See lanes.h. */
#include <stdlib.h>
#include <string.h>

#include "base/json.h"
#include "base/order.h"
#include "base/unicode.h"
#include "protocol/face.h"
#include "protocol/rpc.h"
#include "report/plot/lane_sheet.h"
#include "report/text/words.h"

enum { TAIL_MOST = 170, ROW_HEIGHT = 19, ROW_STEP = 22, THIN = 4, MARK_GAP = 9, MARK_SHIFT = 90 };
enum { FAULT_KINDS_MAX = 64, FEW = 6, STATES_MAX = 200, THIN_OF_MANY = 30 };
enum { NODES_CHOSEN = 14, ROWS_MAX = 4, ROW_PIECES_MAX = 100, NAMED_MAX = 8 };
#define MINOR_SIDE "cut off by a partition"

/* ---- rows of bars that may overlap: faults, operations, suspicions ---- */

static int by_piece_start(const void *a, const void *b) {
    double x = ((const struct piece *)a)->start, y = ((const struct piece *)b)->start;
    return (x > y) - (x < y);
}

/* A bar is three pixels wide at least, so that an instant is seen. */
static struct room room_of(const struct sheet_of_lanes *s, const struct piece *p) {
    struct room r = {warp_place(&s->warp, p->start), warp_place(&s->warp, p->end), s->left, s->right};
    if (p->end > s->axis->to) r.right = s->right;
    if (r.left > s->right - 3) r.left = s->right - 3;
    if (r.right < r.left + 3) r.right = r.left + 3;
    return r;
}

/* Gives each piece the first row that has room for it, and for its label if `labelled`. Returns the number of rows, or
 * 0 if there would be more than `most`. */
static size_t assign_rows(const struct sheet_of_lanes *s, const struct pieces *list, size_t most, bool labelled,
                          uint8_t *rows) {
    double taken[ROWS_MAX];
    size_t used = 0;
    if (list->count > ROW_PIECES_MAX) return 0;
    for (size_t i = 0; i < list->count; i++) {
        const struct piece *p = &list->at[i];
        struct room r = room_of(s, p);
        double width = labelled ? label_width(p->says[0], LABEL_SIZE) : 0;
        double x = labelled ? label_place(r, width, p->kind) : r.left;
        if (x >= 0 && x < r.left) r.left = x - INSET;
        if (labelled && x + width + INSET > r.right) r.right = x + width + INSET + 2;
        uint8_t row = 0;
        while (row < used && taken[row] > r.left) row++;
        if (row == most) return 0;
        if (row == used) used++;
        taken[rows[i] = row] = r.right;
    }
    return used;
}

/* rows NULL: all pieces are in this row. */
static void put_pieces(struct sheet_of_lanes *s, uint16_t node, const struct pieces *list, const uint8_t *rows,
                       size_t row) {
    double taken = s->left;
    for (size_t i = 0; i < list->count; i++) {
        if (rows && rows[i] != row) continue;
        size_t next = i + 1;
        while (rows && next < list->count && rows[next] != row) next++;
        struct room r = room_of(s, &list->at[i]);
        r.low = taken;
        if (next < list->count) r.high = room_of(s, &list->at[next]).left;
        if (list->count > FEW && next < list->count) r.low = r.left; /* a label between two bars belongs to the first */
        if (list->count > FEW && node && r.high > r.right) r.high = r.right + 1;
        if (r.right > r.high - 1 && r.high < s->right && r.high > r.left + THIN) r.right = r.high - 1;
        taken = put_piece(s, node, &list->at[i], r, s->y, ROW_HEIGHT);
    }
    s->y += ROW_STEP;
}

/* The labels of suspicions of these peers. */
static void say_suspicion(struct sheet_of_lanes *s, uint16_t node, struct piece *p, const char *peers) {
    const char *falsely = p->kind->outline                                          ? ", falsely"
                          : p->kind == lane_suspicion(s->words, SUSPECTS_UNHEALTHY) ? ": unhealthy"
                                                                                    : "";
    p->says[0] = lane_text(s->words, "%s suspects %s%s", rpc_node_name(s->source->names, node).text, peers, falsely);
    p->says[1] = lane_text(s->words, "suspects %s%s", peers, falsely);
    p->says[2] = lane_text(s->words, "%s", peers);
}

/* Labels one bar for several suspicions. */
static void join_suspicions(struct sheet_of_lanes *s, uint16_t node, struct piece *all, const struct piece *first,
                            size_t count) {
    bool *named = mem_zero(UINT16_MAX + 1, sizeof *named);
    const char *peers = "";
    size_t different = 0;
    for (const struct piece *p = first; p < first + count; p++) {
        if (named[p->peer]) continue;
        named[p->peer] = true;
        if (different++ < ROWS_MAX)
            peers =
                lane_text(s->words, "%s%s%s", peers, *peers ? ", " : "", rpc_node_name(s->source->names, p->peer).text);
    }
    say_suspicion(s, node, all, different > ROWS_MAX ? lane_text(s->words, "%zu nodes", different) : peers);
    if (count > different) all->says[0] = lane_text(s->words, "%s, %zu times", all->says[0], count);
    free(named);
}

/* The different labels of that length, as a list. NULL: there are too many. counted: a label that repeats says how
 * often. */
static const char *join_labels_of(struct sheet_of_lanes *s, const struct piece *first, size_t count, int length,
                                  bool counted) {
    const char *named[NAMED_MAX + 1], *list = "";
    size_t different = 0;
    for (const struct piece *p = first; p < first + count; p++) {
        size_t i = 0;
        for (named[different] = p->says[length]; named[i] != p->says[length];) i++;
        if (i < different) continue;
        if (different == NAMED_MAX) return NULL;
        size_t times = 0;
        for (const struct piece *same = p; counted && same < first + count; same++)
            times += same->says[length] == named[i];
        list = lane_text(s->words, "%s%s%s%s", list, different++ ? ", " : "", named[i],
                         times > 1 ? lane_text(s->words, " (%zu times)", times) : "");
    }
    return list;
}

static struct piece join_pieces(struct sheet_of_lanes *s, uint16_t node, const struct piece *first, size_t count) {
    struct piece all = *first;
    for (const struct piece *p = first; p < first + count; p++)
        if (p->end > all.end) all.end = p->end;
    if (node) {
        join_suspicions(s, node, &all, first, count);
    } else if (count > 1) {
        all.says[0] = join_labels_of(s, first, count, PIECE_TEXTS - 1, true);
        all.says[1] = NULL;
        all.says[2] = lane_text(s->words, "%zu times", count);
    }
    return all;
}

/* One row for the pieces of that kind, in which those that touch are one bar. */
static void put_joined(struct sheet_of_lanes *s, uint16_t node, const struct pieces *list, const struct piece_kind *k) {
    scoped_array struct pieces same = {}, joined = {};
    for (size_t i = 0; i < list->count; i++)
        if (list->at[i].kind == k) pieces_add(&same, list->at[i]);
    for (size_t first = 0, next = 0; first < same.count; first = next) {
        double left = room_of(s, &same.at[first]).left, right = 0;
        for (; next < same.count; next++) {
            struct room r = room_of(s, &same.at[next]);
            if (next > first && r.left > right + THIN) break;
            if (r.right > right) right = r.right;
            s->merged |= r.left > left + THIN;
        }
        pieces_add(&joined, join_pieces(s, node, &same.at[first], next - first));
    }
    if (joined.count) put_pieces(s, node, &joined, NULL, 0);
}

/* Lays out pieces of one kind under a name, and empties the list. */
static void put_strip(struct sheet_of_lanes *s, const char *name, struct pieces *list, size_t most) {
    uint8_t rows[ROW_PIECES_MAX];
    if (!list->count) return;
    sort_stable(list->at, list->count, sizeof *list->at, by_piece_start);
    put_row(s, s->y + ROW_HEIGHT / 2.0, name, false);
    size_t used = assign_rows(s, list, most, true, rows);
    for (size_t row = 0; row < used; row++) put_pieces(s, 0, list, rows, row);
    if (!used) put_joined(s, 0, list, list->at->kind);
    list->count = 0;
}

static void put_faults(struct sheet_of_lanes *s, const struct intervals *faults) {
    scoped_array struct pieces list = {};
    const char *kinds[FAULT_KINDS_MAX];
    size_t count = 0;
    for (const struct interval *v = faults->at; v < faults->at + faults->count && count < FAULT_KINDS_MAX; v++) {
        size_t i = 0;
        while (i < count && strcmp(kinds[i], v->kind)) i++;
        if (i == count) kinds[count++] = v->kind;
    }
    for (size_t i = 0; i < count; i++) {
        const struct piece_kind *k = lane_kind(s->words, "fault", "fault", false);
        size_t skip = strlen(kinds[i]);
        for (const struct interval *v = faults->at; v < faults->at + faults->count; v++) {
            if (strcmp(kinds[i], v->kind)) continue;
            struct piece *p = pieces_add(&list, piece_of(s->axis, v->start, v->end, k));
            p->says[0] = lane_text(s->words, "%s", v->says);
            const char *rest = v->says + (strlen(v->says) > skip ? skip + 1 : 0);
            p->says[2] = lane_text(s->words, "%.*s", (int)strlen(rest) - v->remark, rest);
        }
        put_strip(s, kinds[i], &list, 2);
    }
}

/* Whether a proposal was answered with the value of another. */
static bool has_lost(const struct protocol *p, const struct history_operation *op) {
    return face_of(p)->instances && op->function == HISTORY_PROPOSE && op->outcome == HISTORY_OK &&
           !bytes_equal(op->result, op->value);
}

static void put_operations(struct sheet_of_lanes *s) {
    const struct history *h = s->source->history;
    const struct protocol *protocol = s->source->cast.protocol;
    bool transacts = face_of(protocol)->transacts || protocol_class_transacts(protocol);
    const char *proposal = transacts ? "transaction" : protocol->elects ? "elect" : "propose";
    scoped_array struct pieces list = {};
    for (const struct history_operation *op = h->operations; op < h->operations + h->count; op++) {
        struct span span = series_span(op, false);
        struct piece p = piece_of(s->axis, span.start, op->outcome == HISTORY_PENDING ? ONGOING : span.end,
                                  lane_kind(s->words, "operation", "operation", false));
        const char *name = op->function == HISTORY_PROPOSE ? proposal : history_function_name(op->function);
        if (p.start > s->axis->to || p.end < s->axis->from || (s->story && story_has(op))) continue;
        p.says[0] = lane_text(s->words, "%s%s%s: %s", name, op->key.size ? " " : "", face_value(op->key).text,
                              ending_names[ending_of(op)]);
        p.says[1] = p.says[2] = lane_text(s->words, "%s: %s", name, ending_names[ending_of(op)]);
        if (has_lost(protocol, op)) {
            p.says[0] = lane_text(s->words, "%s: another value was chosen", name);
            p.says[1] = p.says[2] = lane_text(s->words, "%s: not chosen", name);
        }
        pieces_add(&list, p);
    }
    put_strip(s, "calls", &list, 3);
}

/* Returns the number of shards that have had a leader and are left out. */
static size_t put_shards(struct sheet_of_lanes *s, const struct intervals *leaders) {
    scoped_array struct pieces list = {};
    uint16_t last = 0;
    for (size_t i = 0; i < leaders->count; i++)
        if (leaders->at[i].group > last) last = leaders->at[i].group;
    for (uint16_t shard = 1; shard <= last && shard <= NODES_CHOSEN; shard++) {
        for (const struct interval *v = leaders->at; v < leaders->at + leaders->count; v++) {
            if (v->group != shard) continue;
            struct piece *p =
                pieces_add(&list, piece_of(s->axis, v->start, v->end, lane_kind(s->words, "leader", "leader", false)));
            p->says[2] = lane_text(s->words, "%s", rpc_node_name(s->source->names, v->nodes[0]).text);
            p->says[0] = lane_text(s->words, "%s leads", p->says[2]);
        }
        put_strip(s, lane_text(s->words, "shard %u", shard), &list, 2);
    }
    return last > NODES_CHOSEN ? last - NODES_CHOSEN : 0;
}

/* ---- a node ---- */

/* One bar for states that are too short to be seen. It names the three kinds that lasted longest in all. */
static struct piece merge_states(struct sheet_of_lanes *s, const struct piece *first, size_t count) {
    struct piece all = {first->start, first[count - 1].end, lane_kind(s->words, "several states", "merged", false)};
    double *lasted = mem_zero(s->words->kinds.count, sizeof *lasted);
    for (const struct piece *p = first; p < first + count; p++) lasted[p->kind->number] += p->end - p->start;
    all.says[0] = all.says[1] = lane_text(s->words, "%zu states", count);
    for (int named = 0; named < 3; named++) {
        size_t most = 0;
        for (size_t i = 0; i < s->words->kinds.count; i++)
            if (lasted[i] > lasted[most]) most = i;
        if (lasted[most] <= 0) break;
        all.says[0] = lane_text(s->words, "%s%s %s %s", all.says[0], named ? "," : ":", s->words->kinds.at[most]->name,
                                cell_share(lasted[most] / (all.end - all.start)).text);
        lasted[most] = 0;
    }
    s->merged = true;
    free(lasted);
    return all;
}

static double state_right(const struct sheet_of_lanes *s, const struct pieces *states, size_t i) {
    return i + 1 == states->count ? s->right : warp_place(&s->warp, states->at[i].end);
}

static bool state_is_thin(const struct sheet_of_lanes *s, const struct pieces *states, size_t i) {
    int least = states->count > STATES_MAX ? THIN_OF_MANY : THIN;
    return i < states->count && state_right(s, states, i) - warp_place(&s->warp, states->at[i].start) < least;
}

/* A short state takes pixels from the next one, so that it is seen. */
void put_states(struct sheet_of_lanes *s, const struct lane *l) {
    double taken = s->left;
    for (size_t first = 0, last = 0; first < l->states.count; first = ++last) {
        while (state_is_thin(s, &l->states, last) && state_is_thin(s, &l->states, last + 1)) last++;
        struct piece p = l->states.at[first];
        if (last > first) p = merge_states(s, &l->states.at[first], last - first + 1);
        double left = warp_place(&s->warp, p.start), right = state_right(s, &l->states, last);
        if (left < taken) left = taken;
        if (left > s->right - 3) left = s->right - 3;
        taken = right > left + 3 ? right : left + 3;
        right = last + 1 < l->states.count ? taken - 1 : taken;
        struct room r = {left, right, left, right};
        if (last > first || !put_siblings(s, l, p.start, r)) put_piece(s, l->node, &p, r, s->y, s->lane_height);
    }
}

/* A label is above the lane, to the right of its marks or else to their left. */
static void put_marks(struct sheet_of_lanes *s, const struct lane *l) {
    const struct piece *marks = l->marks.at;
    double taken = s->left;
    for (size_t first = 0, next = 0; first < l->marks.count; first = next) {
        double left = warp_place(&s->warp, marks[first].start), right = left, high = s->right;
        for (; next < l->marks.count; next++) {
            double x = warp_place(&s->warp, marks[next].start);
            if (x > right + MARK_GAP) {
                high = x - INSET;
                break;
            }
            describe_shape(s, put_mark(s, right = x, s->y, marks[next].kind), l->node, &marks[next]);
        }
        double x = -1, width = 0;
        int length = 0;
        for (; length < 2 && x < 0; length++) {
            const char *label = join_labels_of(s, &marks[first], next - first, length, false);
            if (!label) continue;
            width = label_width(label, MARK_SIZE);
            x = right + 6 + width <= high ? right + 6 : left - 6 - width >= taken ? left - 6 - width : -1;
            if (x < 0) continue;
            struct label *put = put_label(s, x, s->y - (l->heartbeats.count ? 8 : 6), label, MARK_SIZE, "fg");
            const char *word = strrchr(label, ' '); /* of "votes yes" */
            if (word && first + 1 == next && s->story && s->story->transacts &&
                !strcmp(marks[first].kind->name, "vote"))
                put->brief = word + 1;
            put->limit = x < right ? 0 : high < x + width + MARK_SHIFT ? high : x + width + MARK_SHIFT;
        }
        for (size_t i = first; i < next && length > 1; i++) add_to_legend(s, marks[i].kind);
        taken = (x > right ? x + width : right) + 2 * MARK_GAP;
    }
}

/* After a restart, a suspicion is false until the first heartbeat arrives. That instant deserves no label. */
static bool only_lingers(const struct sheet_of_lanes *s, const struct pieces *list, const struct piece *p) {
    struct room r = room_of(s, p);
    for (const struct piece *before = list->at; before < p && r.right - r.left < THIN; before++)
        if (before->peer == p->peer && before->end >= p->start) return true;
    return false;
}

static void put_suspicions(struct sheet_of_lanes *s, struct lane *l, size_t most) {
    struct pieces *list = &l->suspicions;
    uint8_t rows[ROW_PIECES_MAX];
    if (!list->count) return;
    sort_stable(list->at, list->count, sizeof *list->at, by_piece_start);
    size_t used = assign_rows(s, list, most, false, rows);
    for (struct piece *p = list->at; used && p < list->at + list->count; p++)
        if (!only_lingers(s, list, p)) say_suspicion(s, l->node, p, rpc_node_name(s->source->names, p->peer).text);
    for (size_t row = 0; row < used; row++) put_pieces(s, l->node, list, rows, row);
    for (int i = 0; !used && i < SUSPICIONS; i++)
        put_joined(s, l->node, list, lane_suspicion(s->words, (enum suspicion)i));
}

/* Lines above and below the lane, while the node is on a side of a partition that is no majority. */
static void put_sides(struct sheet_of_lanes *s, uint16_t node, const struct intervals *faults) {
    for (const struct interval *v = faults->at; v < faults->at + faults->count; v++) {
        if (faults->count > ROW_PIECES_MAX || !(v->apart[node / 64] >> node % 64 & 1)) continue;
        struct piece p = piece_of(s->axis, v->start, v->end, lane_kind(s->words, MINOR_SIDE, "side", false));
        struct room r = room_of(s, &p);
        put_bar(s, r.left, r.right, s->y - 2, 2, p.kind);
        put_bar(s, r.left, r.right, s->y + s->lane_height, 2, p.kind);
        add_to_legend(s, p.kind);
    }
}

/* An acceptance may choose a value. So if a lane has few states, one that is too short for a label is also a mark. */
static void mark_short_acceptances(struct sheet_of_lanes *s, struct lane *l) {
    for (size_t i = 0; i < l->states.count && l->states.count <= 2 * FEW && !l->crowded; i++) {
        const struct piece *p = &l->states.at[i];
        if (strcmp(p->kind->name, "accepted") || !p->says[2]) continue;
        double left = warp_place(&s->warp, p->start), right = state_right(s, &l->states, i) - 1;
        if (label_place((struct room){left, right, left, right}, label_width(p->says[2], SMALL_SIZE), p->kind) >= 0)
            continue;
        const struct piece_kind *kind = lane_kind(s->words, "accepted", "accepted", true);
        pieces_add(&l->marks, (struct piece){p->start, p->start, kind, {p->says[1], p->says[2]}});
        sort_stable(l->marks.at, l->marks.count, sizeof *l->marks.at, by_piece_start);
    }
}

static void put_node(struct sheet_of_lanes *s, struct lane *l, const struct intervals *faults, size_t rows) {
    put_row(s, s->y + s->lane_height / 2, rpc_node_name(s->source->names, l->node).text, true);
    note_lane(s, l->node, s->lane_height);
    put_states(s, l);
    if (!s->story || !story_has_walls(faults)) put_sides(s, l->node, faults);
    for (const struct piece *p = l->heartbeats.at; p < l->heartbeats.at + l->heartbeats.count; p++) {
        describe_shape(s, put_mark(s, warp_place(&s->warp, p->start), s->y, p->kind), l->node, p);
        add_to_legend(s, p->kind);
    }
    mark_short_acceptances(s, l);
    put_marks(s, l);
    s->y += s->lane_height + 3;
    put_suspicions(s, l, rows);
}

/* ---- the choice among many nodes ---- */

struct lane_rank {
    size_t lane, earlier, alike; /* its place; how many lanes have the same kinds of pieces: before it, and in all */
    uint64_t kinds;
};

static int by_lane_rank(const void *a, const void *b) {
    const struct lane_rank *x = a, *y = b;
    if (x->earlier != y->earlier) return x->earlier < y->earlier ? -1 : 1;
    return (x->alike > y->alike) - (x->alike < y->alike);
}

static int by_lane_node(const void *a, const void *b) {
    return ((const struct lane *)a)->node - ((const struct lane *)b)->node;
}

static uint64_t kinds_in(const struct pieces *list) {
    uint64_t kinds = 0;
    for (size_t i = 0; i < list->count; i++) kinds |= UINT64_C(1) << list->at[i].kind->number % 64;
    return kinds;
}

/* Chooses a node for each behaviour, the rarest first; then a second node for each, and so on. */
static size_t choose_lanes(const struct lanes *all, struct lane *chosen) {
    struct lane_rank *ranks = mem_zero(all->count + 1, sizeof *ranks);
    size_t count = all->count > NODES_WHOLE ? NODES_CHOSEN : all->count;
    for (size_t i = 0; i < all->count; i++) {
        const struct lane *l = &all->items[i];
        ranks[i] =
            (struct lane_rank){i, .kinds = kinds_in(&l->states) | kinds_in(&l->marks) | kinds_in(&l->suspicions)};
        for (size_t k = 0; k < i; k++)
            if (ranks[k].kinds == ranks[i].kinds) ranks[k].alike++, ranks[i].earlier++, ranks[i].alike++;
    }
    sort_stable(ranks, all->count, sizeof *ranks, by_lane_rank);
    for (size_t i = 0; i < count; i++) chosen[i] = all->items[ranks[i].lane];
    sort_stable(chosen, count, sizeof *chosen, by_lane_node);
    free(ranks);
    return count;
}

/* ---- around the lanes ---- */

static void fit_name(struct sheet_of_lanes *s, const char *name) {
    double width = label_width(name, 15) + 12;
    if (width > s->left) s->left = (int)(width < NAMES_MOST ? width : NAMES_MOST);
}

/* Sets the axis. If the run ends so soon after a change that its label has no room, the last states get a margin. */
static void fit_axis(struct sheet_of_lanes *s, const struct lane *lanes, size_t count) {
    double tail = 0;
    s->right = SHEET_WIDTH - SHEET_MARGIN;
    s->warp = warp_of(lanes, count, s->axis, s->left, s->right);
    for (size_t i = 0; i < count && s->axis->to >= axis_place(s->axis, s->axis->last); i++) {
        const struct piece *last = &lanes[i].states.at[lanes[i].states.count - 1];
        double room = s->right - warp_place(&s->warp, last->start) - 2 * INSET;
        double lacks = label_width(last->says[0], LABEL_SIZE) - room;
        double least = last->kind->usual ? 0 : label_width(last->says[1], SMALL_SIZE);
        if (room < least && lacks > tail) tail = lacks;
    }
    s->end = s->right - (tail <= 0 ? 0 : tail < NAMES_LEAST ? NAMES_LEAST : tail < TAIL_MOST ? tail : TAIL_MOST);
    if (tail > 0) s->warp = warp_of(lanes, count, s->axis, s->left, s->end);
}

/* Shades a part of the axis under all bars, and gives it the first of the captions that fits. */
static void put_band(struct sheet_of_lanes *s, double left, double right, const char *fill, const char *const *texts) {
    put_shade(s, left, right, fill, 0.2);
    while (*texts && label_width(*texts, MARK_SIZE) + 4 > right - left) texts++;
    if (*texts)
        put_label(s, (left + right - label_width(*texts, MARK_SIZE)) / 2, s->top + 14, *texts, MARK_SIZE, "dim");
}

/* Returns the knots of the axis. In the margin for the last states, time all but stands still. */
static json_t *put_bands(struct sheet_of_lanes *s) {
    const struct warp *w = &s->warp;
    json_t *knots = json_array();
    for (size_t k = 0; k < w->knots; k++) {
        if (!k || w->times[k] > w->times[k - 1])
            json_array_append_new(knots, json_pack("[f, f]", w->times[k], w->places[k]));
        if (k % 2 == 0 || k > 2 * w->bursts) continue;
        const char *length = lane_text(s->words, "%s", cell_seconds(w->times[k + 1] - w->times[k]).text);
        const char *texts[] = {lane_text(s->words, "%s from %s, magnified", length, seconds_words(w->times[k]).text),
                               lane_text(s->words, "%s, magnified", length), length, NULL};
        put_band(s, w->places[k], w->places[k + 1], "term3", texts);
    }
    if (s->end >= s->right) return knots;
    put_band(s, s->end, s->right, "term0", (const char *[]){"at the end", NULL});
    json_array_append_new(knots, json_pack("[f, f]", s->axis->to * (1 + 1e-9), s->right));
    return knots;
}

/* Bars come before marks, and each in the order of the run. */
static int by_legend_place(const void *a, const void *b) {
    const struct piece_kind *x = *(const struct piece_kind *const *)a, *y = *(const struct piece_kind *const *)b;
    int marks = (x->shape != SHAPE_BAR) - (y->shape != SHAPE_BAR);
    return marks ? marks : (x->number > y->number) - (x->number < y->number);
}

static void put_legend(struct sheet_of_lanes *s) {
    double x = s->left;
    sort_stable(s->legend, s->legend_count, sizeof(struct piece_kind *), by_legend_place);
    if (s->legend_count) s->y += LINE_STEP + 4;
    for (size_t i = 0; i < s->legend_count; i++) {
        const struct piece_kind *k = s->legend[i];
        double width = 21 + label_width(k->name, MARK_SIZE), height = strcmp(k->name, MINOR_SIDE) ? 12 : 2;
        if (x > s->left && x + width > s->right) x = s->left, s->y += LINE_STEP;
        if (k->shape == SHAPE_BAR)
            put_bar(s, x, x + 16, s->y - 4 - height / 2, height, k);
        else
            put_mark(s, x + 10, s->y - 4, k);
        put_label(s, x + 21, s->y, k->name, MARK_SIZE, "fg");
        x += width + 18;
    }
}

/* Whether the nodes run a user's handlers, and these have reported nothing. */
static bool shows_only_life(const struct sheet_of_lanes *s, const struct lanes *all) {
    const struct protocol *p = s->source->cast.protocol;
    if (!p->user || protocol_is_program(p) || all->recorded > 0 || s->axis->from > 0) return false;
    for (const struct lane *l = all->items; l < all->items + all->count; l++) {
        if (l->crowded || l->suspicions.count) return false;
        for (size_t i = 0; i < l->states.count; i++)
            if (!text_lists("up down paused", l->states.at[i].kind->name)) return false;
        for (size_t i = 0; i < l->marks.count; i++)
            if (strcmp(l->marks.at[i].kind->name, "restart")) return false;
    }
    return true;
}

static void put_notes(struct sheet_of_lanes *s, const struct lanes *all, const struct lane *lanes, size_t count,
                      size_t shards) {
    bool crowded = false;
    for (size_t i = 0; i < count; i++) crowded |= lanes[i].crowded;
    if (count < all->count)
        put_note(s, lane_text(s->words, "%zu of %zu nodes are shown, those with rare states first", count, all->count),
                 "dim");
    if (s->story) put_note(s, "in the order of events, not to scale", "dim");
    if (s->story && s->story->omits) put_note(s, s->story->omits, "dim");
    if (all->omits) put_note(s, all->omits, "dim");
    if (shards) put_note(s, lane_text(s->words, "the first %d shards are shown", NODES_CHOSEN), "dim");
    if (shows_only_life(s, all))
        put_note(s, "a handler names its node's state with become(\"waiting\"); the cluster's trace shows the messages",
                 "dim");
    if (crowded) put_note(s, "a lane with too many marks shows none: zoom in with between", "dim");
    if (s->merged || s->warp.hidden)
        put_note(s, "changes that follow each other too quickly are merged: zoom in with between", "dim");
    if (all->recorded > s->axis->from)
        put_note(s,
                 lane_text(s->words, "up to %s, only starts, crashes, pauses and roles were recorded: use record=all",
                           seconds_words(all->recorded).text),
                 "dim");
}

json_t *lanes_value(const struct plot_source *source, const struct axis *a, struct lanes *all,
                    const struct intervals *faults, const struct intervals *leaders, const json_t *plot) {
    struct story story;
    struct sheet_of_lanes s = {
        source,        a, &all->words, story_read(source, a, all, &story) ? &story : NULL, .left = NAMES_LEAST,
        .y = SHEET_TOP};
    struct lane lanes[NODES_WHOLE];
    size_t count = choose_lanes(all, lanes);
    s.rows = json_array(), s.bars = json_array(), s.marks = json_array(), s.texts = json_array();
    s.lines = json_array();
    s.lane_height = story.siblings > 1 ? (double)story.siblings * SIBLING_HEIGHT : STATE_HEIGHT;
    for (size_t i = 0; i < count; i++) fit_name(&s, rpc_node_name(source->names, lanes[i].node).text);
    for (size_t i = 0; i < story.lock_count; i++) fit_name(&s, story.locks[i].name);
    if (s.story)
        order_axis(&s, lanes, count, faults);
    else
        fit_axis(&s, lanes, count);
    put_violation(&s);
    s.top = s.y;
    s.y += s.warp.bursts || s.end < s.right ? ROW_STEP : 4;
    put_faults(&s, faults);
    double split = s.y - 1;
    put_operations(&s);
    size_t shards = put_shards(&s, leaders);
    if (s.story) put_clients(&s);
    bool marked = false;
    for (size_t i = 0; i < count; i++) marked |= lanes[i].marks.count > 0;
    for (size_t i = 0; i < count; i++) {
        if (s.story && (i || story.call_count))
            s.y += count <= 5 ? 38 : count <= NODES_WHOLE / 2 ? 26 : 18;
        else
            s.y += lanes[i].marks.count || (marked && count <= NODES_WHOLE / 2) ? 18 : 7;
        put_node(&s, &lanes[i], faults, count <= 5 ? ROWS_MAX : count <= NODES_WHOLE / 2 ? 2 : 1);
    }
    if (s.story) put_locks(&s);
    double bottom = s.y += 7;
    if (s.story) put_story(&s, lanes, count, faults);
    json_t *knots = put_bands(&s), *ticks = s.story ? order_ticks(&s) : warp_ticks(&s.warp);
    s.y += LINE_STEP + 2;
    put_legend(&s);
    mark_violation(&s);
    put_notes(&s, all, lanes, count, shards);
    put_note(&s, text_at(plot, "missing"), "dim");
    put_note(&s, text_at(plot, "warning"), "bad");
    story_free(&story);
    array_free(&s.labels);
    return json_pack("{s:i, s:i, s:f, s:f, s:i, s:f, s:f, s:o, s:o, s:o, s:o, s:o, s:o, s:o}", "width",
                     (int)s.right + SHEET_MARGIN, "height", (int)s.y + 12, "left", s.left, "right", s.right, "top",
                     SHEET_TOP, "split", split, "bottom", bottom, "knots", knots, "ticks", ticks, "rows", s.rows,
                     "bars", s.bars, "lines", s.lines, "marks", s.marks, "texts", s.texts);
}

#undef MINOR_SIDE
