/* What happens to a message that a trap catches (fault/traps.h). It is lost; or it, or a copy of it, comes late:
 *
 *   sent --> kept, until its receiver has the moment `release`, or a heal --> queued, for the trap's delay --> arrives */
#include <string.h>

#include "runtime/sim/sim.h"

/* The message's place in the heap; the heap's count if it is not there, as when its link has dropped it. A
 * fault of that link may have damaged its id, or made copies of it. */
static size_t place_of(const struct sim *s, const struct sent_message *m) {
    for (size_t i = s->heap.count; i-- > 0;) {
        const struct queued_event *at = queued_event_at(s, heap_slot(s->heap.keys[i]));
        if (at->type != QUEUED_FRAME || at->stage != STAGE_COMES) continue;
        bool is_troubled = m->id == s->troubled.id;
        if (is_troubled ? s->heap.keys[i].order >> HEAP_SLOT_BITS == s->troubled.sequence
                        : wire_id(queued_event_frame(at)) == m->id)
            return i;
    }
    return s->heap.count;
}

/* A message answers the last one that its sender got from its receiver. */
static struct aim_moment release_of(struct sim *s, const char *word, const struct sent_message *m) {
    if (strcmp(word, RELEASE_AGAIN)) return aim_moment(word);
    return (struct aim_moment){.bit = QRT_KIND_SEND, .label = sim_link(s, m->to, m->from)->heard};
}

static void send_on(struct sim *s, const struct kept *k, int64_t time) {
    if (time < k->due) time = k->due;
    if (time == k->due || !k->awaits) trips_follow(&s->trips, k->order, &s->heap);
    sim_schedule(s, time, k->event_id);
    if (!k->copy) sim_note_arrival(s, time);
}

static bool waits_alike(const struct kept *a, const struct kept *b) {
    return a->to == b->to && a->answerer == b->answerer && !memcmp(&a->release, &b->release, sizeof a->release);
}

static void keep(struct sim *s, const struct kept *k) {
    array_push(&s->kept, *k);
    for (size_t i = 0; i < s->awaited.count; i++)
        if (waits_alike(&s->awaited.at[i], k)) return;
    array_push(&s->awaited, *k);
}

static void make_late(struct sim *s, const struct sent_message *m, const struct trap_catch *c, uint32_t event_id,
                      struct heap_key key) {
    queued_event_at(s, event_id)->stage = STAGE_LATE;
    const struct directive *d = c->directive;
    struct kept k = {.delay = c->delay,
                     .due = key.time,
                     .order = key.order,
                     .event_id = event_id,
                     .to = m->to,
                     .copy = d->verb == FAULT_DUPLICATE};
    if (!*d->release) return send_on(s, &k, time_add(k.due, c->delay));
    k.awaits = true;
    k.release = release_of(s, d->release, m);
    if (!strcmp(d->release, RELEASE_AGAIN)) k.answerer = m->from;
    keep(s, &k);
}

static void carry_out(struct sim *s, const struct sent_message *m, const struct trap_catch *c, size_t place) {
    const struct directive *d = c->directive;
    struct heap_key key = s->heap.keys[place];
    qrt_event e = {s->now, m->from, 0, QRT_KIND_FAULT, d->verb, m->to, 0, d->id, c->number, m->id};
    trace_emit(&s->trace, &e);
    s->counts.faults++;
    s->counts.injected++;
    s->harms++;
    faults_note(s->faults, d, MISS_NONE);
    if (d->verb == FAULT_DUPLICATE) {
        s->counts.duplicated++;
        effective_note(&s->counts, EFFECTIVE_DUPLICATE);
        return make_late(s, m, c, queued_event_copy(s, heap_slot(key)), key);
    }
    heap_remove(&s->heap, place);
    if (d->verb == FAULT_POSTPONE) {
        sim_note_postponed(s);
        return make_late(s, m, c, heap_slot(key), key);
    }
    sim_drop(s, m->from, m->to, QRT_DROP_LOSS, m->id);
    queued_event_release(s, queued_event_at(s, heap_slot(key)), heap_slot(key));
}

void sim_trap(struct sim *s, const struct sent_message *m) {
    struct trap_catch c;
    size_t next = 0, place;
    if (m->from == m->to || !faults_have_traps(s->faults)) return;
    while ((place = place_of(s, m)) < s->heap.count && faults_catch(s->faults, m, s->now, &next, &c))
        carry_out(s, m, &c, place);
    if (next) sim_faults_schedule(s); /* a step may have waited for a trap */
}

/* A request that a partition drops gets no answer, not even an old one. */
static bool releases(struct sim *s, const struct kept *k, const struct step_done *step) {
    if (k->to != step->node || !aim_moment_in(&k->release, step)) return false;
    return !k->answerer || !faults_cut(s->faults, k->to, k->answerer);
}

bool sim_postpones(const struct sim *s) {
    for (size_t i = 0; i < s->kept.count; i++)
        if (!s->kept.at[i].copy) return true;
    return false;
}

void sim_release_kept(struct sim *s, const struct step_done *step) {
    size_t left = 0;
    for (size_t i = 0; step && i < s->awaited.count; i++)
        if (!releases(s, &s->awaited.at[i], step)) s->awaited.at[left++] = s->awaited.at[i];
    if (left == s->awaited.count) return;
    s->awaited.count = left;
    left = 0;
    for (size_t i = 0; i < s->kept.count; i++) {
        const struct kept *k = &s->kept.at[i];
        if (!step || releases(s, k, step))
            send_on(s, k, time_add(s->now, step ? k->delay : 0));
        else
            s->kept.at[left++] = *k;
    }
    s->kept.count = left;
}
