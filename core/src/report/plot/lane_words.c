/* The labels of the lanes, and the colour of each kind of bar and mark. See lanes.h. */
#include <stdlib.h>

#include "base/unicode.h"
#include "report/plot/lanes.h"

/* Here `name` lists the kinds that look alike. */
static const struct piece_kind bar_looks[] = {
    {"up follower", "term0", NULL, 0.55, .usual = true},
    {"unknown", "bg", "line", 1},
    {"pre-candidate begun prepares", "chosen", NULL, 1},
    {"candidate prepared proposes warning", "term2", NULL, 1},
    {"leader critical", "hue1", NULL, 1, true},
    {"recovering terminating", "term4", NULL, 1},
    {"promised last", "term1", NULL, 1},
    {"accepted precommitted dataless", "term3", NULL, 1},
    {"committed decided", "hue3", NULL, 1, true},
    {"aborted", "hue4", NULL, 1, true},
    {"blocked", "bad", NULL, 1, true},
    {"down", "fg", NULL, 1, true},
    {"paused", "dim", NULL, 1, true},
    {"merged", "act", NULL, 0.35},
    {"suspicion", "line", NULL, 1},
    {"mistake", "pale", "bad", 1},
    {"fault", "hue2", NULL, 0.27},
    {"side", "hue2", NULL, 1},
    {"operation", "hue1", NULL, 0.25},
    {"blank", "soft", NULL, 1, .usual = true},
    {"held", "term0", NULL, 1},
    {"expired", "pale", NULL, 1},
    {0},
};
static const struct piece_kind mark_looks[] = {
    {"vote", "fg", NULL, 1, .shape = SHAPE_CIRCLE},
    {"checkpoint", "hue3", NULL, 1, .shape = SHAPE_DIAMOND},
    {"restart", "hue2", NULL, 1, .shape = SHAPE_UP},
    {"heartbeat", "hue1", NULL, 1, .shape = SHAPE_DOWN},
    {0},
};

static struct piece_kind next_look(struct lane_words *w, bool mark) {
    static const char *const fills[] = {"term1", "term2", "term3", "term4", "term5", "hue2", "hue5", "hue6", "act"};
    static const char *const inks[] = {"hue4", "lead", "hue1", "hue3", "bad", "hue6"};
    enum { PALE = 5, FILLS = sizeof fills / sizeof *fills, INKS = sizeof inks / sizeof *inks };
    size_t i = mark ? w->marks++ : w->states++ % FILLS;
    if (mark) return (struct piece_kind){NULL, inks[i % INKS], NULL, 1, .shape = SHAPE_CIRCLE};
    return (struct piece_kind){NULL, fills[i], NULL, 1, i >= PALE};
}

const char *lane_text(struct lane_words *w, const char *format, ...) {
    char text[PIECE_TEXT_MAX];
    va_list arguments;
    va_start(arguments, format);
    text_fit_list(text, sizeof text, format, arguments);
    va_end(arguments);
    unicode_clean(text, sizeof text);
    if (!w->texts) w->texts = json_object();
    if (!json_object_get(w->texts, text)) json_object_set_new(w->texts, text, json_string(text));
    return json_string_value(json_object_get(w->texts, text));
}

const struct piece_kind *lane_kind(struct lane_words *w, const char *name, const char *like, bool mark) {
    const char *key = lane_text(w, "%c%s", mark ? 'm' : like ? 'b' : 'c', name); /* a custom "down" is no crash */
    if (!w->numbers) w->numbers = json_object();
    const json_t *known = json_object_get(w->numbers, key);
    if (known) return w->kinds.at[json_integer_value(known)];
    const struct piece_kind *look = mark ? mark_looks : bar_looks;
    while (look->name && !(like && text_lists(look->name, like))) look++;
    struct piece_kind kind = look->name ? *look : next_look(w, mark);
    kind.name = key + 1;
    kind.number = w->kinds.count;
    json_object_set_new(w->numbers, key, json_integer((json_int_t)w->kinds.count));
    return *array_add(&w->kinds) = mem_copy(&kind, sizeof kind);
}

const struct piece_kind *lane_value_kind(struct lane_words *w, uint64_t hash, const char *name) {
    static const char *const fills[] = {"term1", "term2", "term3", "term4", "term5", "hue5", "hue2", "hue1", "hue6"};
    enum { PALE = 5, FILLS = sizeof fills / sizeof *fills };
    size_t count = w->kinds.count,
           number = lane_kind(w, lane_text(w, "%llx %s", (unsigned long long)hash, name), "held", false)->number;
    if (number == count) {
        size_t i = w->values++ % FILLS;
        w->kinds.at[number]->name = name;
        w->kinds.at[number]->fill = fills[i];
        w->kinds.at[number]->opacity = i < PALE ? 1 : 0.3;
    }
    return w->kinds.at[number];
}

const struct piece_kind *lane_suspicion(struct lane_words *w, enum suspicion which) {
    static const char *const kinds[][2] = {{"suspects a node that is down", "suspicion"},
                                           {"suspects a node falsely", "mistake"},
                                           {"warns of a node's health metrics", "warning"}};
    return lane_kind(w, kinds[which][0], kinds[which][1], false);
}

void lane_words_free(struct lane_words *w) {
    for (size_t i = 0; i < w->kinds.count; i++) free(w->kinds.at[i]);
    array_free(&w->kinds);
    json_decref(w->texts);
    json_decref(w->numbers);
}
