/* What a picture says: the words of its events, the messages that it folds away, its legend and its caption. */
#include <string.h>

#include "report/view/layout.h"

/* ---- events ---- */

/* The entries that one step appends share one mark. The first of them that is drawn gets the words for all. */
static void join_appends(const struct layout *l, uint64_t number, uint64_t before, struct event_words *w) {
    const struct trace *t = l->of.trace;
    while (!*w->says && number > trace_first(t) && trace_at(t, number - 1)->kind == QRT_KIND_APPEND) {
        if (--number == before) return;
        words_of(l->of.run, t, number, QRT_ROLE_NONE, w);
    }
}

/* Labels a message with its contents, if they are known. A lost message also gets the reason. */
static void tell_message(struct layout *l, struct layout_event *v) {
    const struct scene_event *s = &v->scene;
    bool lost = s->part == PART_MISSES;
    while (v->sent < l->count && l->of.numbers[v->sent] != s->sent) v->sent++;
    if (s->told)
        texts_copy(&l->of.run->rerun->texts, s->told->says, v->says, MESSAGE_SAYS_MAX);
    else
        text_format(v->says, sizeof v->says, "%s",
                    v->sent < l->count ? l->events[v->sent].says
                    : lost             ? ""
                                       : s->words.says);
    size_t used = strlen(v->says);
    if (lost) text_format(v->says + used, sizeof v->says - used, used ? ": %s" : "%s", s->words.says);
}

/* Whether the event is a fault whose effect is the next event: "crash" before "crashes". */
static bool only_announces(const struct layout *l, size_t i) {
    const qrt_event *e = layout_traced(l, i), *next = i + 1 < l->count ? layout_traced(l, i + 1) : NULL;
    if (e->kind != QRT_KIND_FAULT || !next || next->node != e->node || next->time != e->time) return false;
    return !strcmp(l->events[i].scene.words.says,
                   next->kind == QRT_KIND_START ? "restart" : trace_kind_name(next->kind));
}

/* Returns whether the event is drawn. */
static bool lay_out_event(struct layout *l, size_t i) {
    const struct view_run *run = l->of.run;
    const qrt_event *e = layout_traced(l, i);
    const uint64_t *numbers = l->of.numbers;
    struct layout_event *v = &l->events[i];
    struct event_words *w = &v->scene.words;
    if ((!diagram_draws(run, e) || only_announces(l, i)) && i != l->highlight) return false;
    if (run->own && run->rerun && v->scene.step == numbers[i] && e->kind != QRT_KIND_START)
        rerun_say_changes(run->rerun, numbers[i], e->node, v->changed, sizeof v->changed);
    if (e->kind == QRT_KIND_TIMER && !*v->changed && i != l->highlight) return false;
    if (e->kind == QRT_KIND_APPEND) join_appends(l, numbers[i], i ? numbers[i - 1] : UINT64_MAX, w);
    if (i == l->highlight && !*w->says) text_format(w->says, sizeof w->says, "%s %s", trace_kind_name(e->kind), w->all);
    if (!v->scene.part && *w->says) v->scene.part = PART_DOES;
    if (scene_is_message(v->scene.part))
        tell_message(l, v);
    else
        text_format(v->says, sizeof v->says, "%s", w->says);
    return true;
}

static void tell_events(struct layout *l) {
    struct scene scene;
    scene_init(&scene, l->of.trace, l->of.run);
    memset(l->lives, LIFE_UP, l->of.node_count);
    for (size_t i = 0; i < l->count; i++) {
        struct scene_event *s = &l->events[i].scene;
        for (size_t k = 0; k < l->of.node_count; k++)
            l->lives[i * l->of.node_count + k] = scene_life(&scene, l->of.nodes[k], l->of.numbers[i]);
        scene_event(&scene, l->of.numbers[i], s);
        if (!lay_out_event(l, i)) s->part = PART_NONE;
        s->life = scene_life(&scene, layout_traced(l, i)->node, l->of.numbers[i] + 1);
    }
    scene_free(&scene);
}

/* ---- background traffic ---- */

/* Whether an arrival says what the last one of its kind on that link said, and has the same fate. */
static bool repeats(const struct layout *l, size_t i) {
    const struct layout_event *v = &l->events[i];
    const qrt_event *sent = layout_traced(l, v->sent);
    while (i--) {
        const struct layout_event *o = &l->events[i];
        if (!scene_arrives(o->scene.part) || o->sent == l->count || !o->scene.told) continue;
        const qrt_event *then = layout_traced(l, o->sent);
        if (then->node != sent->node || then->peer != sent->peer || o->scene.told->type != v->scene.told->type)
            continue;
        if (v->scene.told->own && o->scene.told->all != v->scene.told->all) return false;
        return then->link != sent->link && then->index == sent->index && !strcmp(o->says, v->says);
    }
    return false;
}

/* Whether the step of an event shows more than messages. With `sends`, the messages that it sends count too. */
static bool step_matters(const struct layout *l, size_t event, bool sends) {
    for (size_t i = 0; i < l->count; i++) {
        const struct layout_event *v = &l->events[i];
        if (v->scene.step != l->events[event].scene.step || !v->scene.part) continue;
        if (i == l->highlight || *v->changed || !scene_is_message(v->scene.part)) return true;
        if (sends && v->scene.part == PART_SENDS) return true;
    }
    return false;
}

/* Whether an arrival is background: the traffic of servers, or a message between nodes that repeats an earlier one while
 * nothing happens where it leaves or arrives. */
static bool is_background(const struct layout *l, size_t i) {
    const struct layout_event *v = &l->events[i];
    uint8_t topic = l->events[v->sent].scene.topic;
    if (topic == TOPIC_TRAFFIC && v->scene.part == PART_HEARS) return i != l->highlight && v->sent != l->highlight;
    return topic != TOPIC_CLIENTS && repeats(l, i) && !step_matters(l, i, true) && !step_matters(l, v->sent, false);
}

/* It goes backwards, so that a request stays if its reply does. */
static void fold_background(struct layout *l) {
    bool stays[DIAGRAM_MAX] = {false}; /* by send: a duplicate of its message is drawn */
    for (size_t i = l->count; i--;) {
        struct layout_event *v = &l->events[i];
        if (!scene_arrives(v->scene.part) || v->sent == l->count || !v->scene.told) continue;
        stays[v->sent] |= !is_background(l, i);
        if (stays[v->sent]) continue;
        l->folded += l->events[v->sent].scene.part != PART_NONE;
        v->scene.part = l->events[v->sent].scene.part = PART_NONE;
    }
}

/* ---- legend and caption ---- */

static void add_key(struct layout *l, struct layout_key key, const char *says) {
    for (size_t i = 0; i < l->key_count; i++)
        if (l->keys[i].part == key.part && !strcmp(l->keys[i].says, says)) return;
    text_format(key.says, sizeof key.says, "%s", says);
    if (*says) l->keys[l->key_count++] = key;
}

static void add_life(struct layout *l, uint8_t life) {
    add_key(l, (struct layout_key){.life = life}, scene_legend[life]);
}

static void tell_legend(struct layout *l) {
    const struct layout_event *end = l->events + l->count;
    char folded[VIEW_SAYS_MAX];
    for (const struct layout_event *v = l->events; v < end && l->key_count < LAYOUT_KEYS_MAX - SCENE_LIVES; v++)
        if (scene_is_message(v->scene.part))
            add_key(l, (struct layout_key){.part = PART_HEARS, .hue = v->scene.hue}, v->scene.type);
    for (const struct layout_event *v = l->events; v < end; v++)
        if (v->scene.part == PART_MISSES) add_key(l, (struct layout_key){.part = PART_MISSES}, SCENE_LOST);
    for (size_t i = 0; i < l->of.node_count; i++) add_life(l, l->lives[i]);
    for (const struct layout_event *v = l->events; v < end; v++)
        if (v->scene.part) add_life(l, v->scene.life);
    text_format(folded, sizeof folded, "(%zu routine %s folded away)", l->folded,
                l->folded == 1 ? "message" : "messages");
    if (l->folded) add_key(l, (struct layout_key){.part = PART_NONE}, folded);
}

static void tell_caption(struct layout *l) {
    size_t drawn = 0, used = text_format(l->caption, sizeof l->caption, "%s", l->of.note);
    for (size_t i = 0; i < l->count; i++) drawn += l->events[i].scene.part == PART_SENDS;
    if (drawn + l->folded >= l->of.sent) return;
    text_format(l->caption + used, sizeof l->caption - used, "%s%zu of %zu message(s) (are) drawn%s", used ? "; " : "",
                drawn, l->of.sent, l->of.chosen);
}

void layout_tell(struct layout *l) {
    tell_events(l);
    if (l->of.sent) fold_background(l);
    tell_legend(l);
    tell_caption(l);
}
