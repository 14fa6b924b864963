/* The lanes of a story: each replica's value in place of its states, and the holders of each lock. See story.h. */
#include <inttypes.h>
#include <string.h>

#include "protocol/face.h"
#include "report/plot/story.h"

/* Ends the lane's last state at the start of the next one. Returns whether that start is shown. */
static bool begin_state(const struct story *t, struct lane *l, struct piece next) {
    struct pieces *states = &l->states;
    if (next.start > t->axis->to * STORY_TAIL) return false;
    if (next.start < t->axis->from) next.start = t->axis->from;
    if (states->count && states->at[states->count - 1].start >= next.start) states->count--;
    while (l->siblings.count && l->siblings.at[l->siblings.count - 1].start >= next.start) l->siblings.count--;
    if (states->count) states->at[states->count - 1].end = next.start;
    for (size_t i = l->siblings.count; i-- > 0 && l->siblings.at[i].end > next.start;)
        l->siblings.at[i].end = next.start;
    next.end = t->axis->to * STORY_TAIL;
    pieces_add(states, next);
    return true;
}

static struct piece named_state(const struct story *t, double start, const char *name, const char *like) {
    const char *says = lane_text(t->words, "%s", name);
    return (struct piece){start, 0, lane_kind(t->words, name, like, false), {says, says}};
}

/* ---- replicas ---- */

static struct piece value_state(const struct story *t, double start, struct bytes value) {
    const struct piece_kind *k = story_value(t, value);
    return (struct piece){start, t->axis->to * STORY_TAIL, k, {k->name, story_text(t, value)}};
}

static void read_change(struct story *t, struct lane *l, const struct watched_change *c) {
    struct bytes values = bytes_of(c->values.data, c->values.size);
    struct piece state = named_state(t, story_time(t, c->event), "no value", "blank");
    const char *all = "";
    size_t count = 0;
    for (struct reader r = reader_of(values); reader_left(&r); count++) {
        state = value_state(t, state.start, read_bytes(&r));
        all = lane_text(t->words, "%s%s%s", all, count ? " | " : "", state.says[1]);
    }
    if (count > 1) {
        state = named_state(t, state.start, "siblings", "held");
        state.says[1] = lane_text(t->words, "%zu siblings", count);
        state.says[0] = count > SIBLINGS_MAX ? lane_text(t->words, "%s: %s", state.says[1], all) : all;
    }
    const char *away = c->life == WATCHED_DOWN ? "down" : c->life == WATCHED_PAUSED ? "paused" : NULL;
    if (away) state = named_state(t, state.start, away, away);
    if (!begin_state(t, l, state) || away || count < 2 || count > SIBLINGS_MAX) return;
    for (struct reader r = reader_of(values); reader_left(&r);)
        pieces_add(&l->siblings, value_state(t, l->states.at[l->states.count - 1].start, read_bytes(&r)));
}

/* Keeps what still matters beside the values: when the node leads or ends a row, its restarts and its checkpoints. */
static void keep_leads(struct lane *l, const struct protocol_face *f, bool alone) {
    size_t kept = 0;
    for (size_t i = 0; i < l->states.count && !alone; i++) {
        const struct piece *p = &l->states.at[i];
        const char *leader = f->role_names[QRT_ROLE_LEADER] ? f->role_names[QRT_ROLE_LEADER]
                             : f->leader                    ? f->leader
                                                            : "leader";
        if (!strcmp(p->kind->name, leader) || (f->last_in_row && !strcmp(p->kind->name, f->last_in_row)))
            pieces_add(&l->leads, *p);
    }
    for (size_t i = 0; i < l->marks.count; i++)
        if (l->marks.at[i].kind->shape != SHAPE_CIRCLE || !strcmp(l->marks.at[i].kind->name, MARK_INSTALLS))
            l->marks.at[kept++] = l->marks.at[i];
    l->marks.count = kept;
    l->states.count = 0;
}

static bool holds_no_data(const struct lane *l, const struct protocol_face *f) {
    for (size_t i = 0; f->dataless && i < l->states.count; i++)
        if (!strcmp(l->states.at[i].kind->name, f->dataless)) return true;
    return false;
}

void story_read_values(struct story *t, struct lanes *all) {
    const struct watched_run *w = t->source->cast.watched;
    const struct protocol_face *f = face_of(t->source->cast.protocol);
    for (struct lane *l = all->items; l < all->items + all->count; l++) {
        if (holds_no_data(l, f)) { /* colours are for values */
            t->words->kinds.at[lane_kind(t->words, f->dataless, "dataless", false)->number]->fill = "term0";
            continue;
        }
        struct piece first = named_state(t, l->states.at->start, "no value", "blank");
        keep_leads(l, f, all->count == 1);
        begin_state(t, l, first);
        for (size_t i = 0; i < w->changes.count; i++)
            if (w->changes.at[i].node == l->node) read_change(t, l, &w->changes.at[i]);
        for (size_t i = 0, stack = 0; i < l->siblings.count; i++) {
            stack = i && l->siblings.at[i].start <= l->siblings.at[i - 1].start ? stack + 1 : 1;
            if (stack > t->siblings) t->siblings = stack;
        }
    }
}

/* ---- locks ---- */

/* NULL: there are too many locks. */
static struct lane *lane_of_lock(struct story *t, const struct buffer *name) {
    const char *title = lane_text(t->words, "lock %s", story_text(t, bytes_of(name->data, name->size)));
    size_t i = 0;
    while (i < t->lock_count && t->locks[i].name != title) i++;
    if (i == LOCKS_MAX) return NULL;
    if (i == t->lock_count) {
        t->locks[t->lock_count++].name = title;
        begin_state(t, &t->locks[i].lane, named_state(t, t->axis->from, "free", "blank"));
    }
    return &t->locks[i].lane;
}

void story_read_locks(struct story *t) {
    const struct watched_run *w = t->source->cast.watched;
    bool omits = w->holds.count > WATCHED_LOCKS_MAX;
    for (size_t i = 0; i < w->holds.count && w->holds.count <= WATCHED_LOCKS_MAX; i++) {
        const struct watched_hold *h = &w->holds.at[i];
        struct lane *l = lane_of_lock(t, &h->name);
        struct piece held = named_state(t, story_time(t, h->first), "held", "held");
        omits |= !l;
        if (!l) continue;
        held.says[2] = lane_text(t->words, "token %" PRIu64, h->token);
        held.says[1] = *h->owner ? lane_text(t->words, "%s, %s", h->owner, held.says[2]) : held.says[2];
        held.says[0] = lane_text(t->words, *h->owner ? "held by %s" : "held, %s", held.says[1]);
        begin_state(t, l, held);
        if (h->last != NO_EVENT)
            begin_state(
                t, l,
                named_state(t, story_time(t, h->last), h->ending, strcmp(h->ending, "expired") ? "blank" : "expired"));
    }
    if (omits) story_omit(t, "some locks");
}
