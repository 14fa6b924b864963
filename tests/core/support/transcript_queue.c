/* The steps of a transcript that choose the next entry of the simulator's queue. */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "support/transcript.h"

#define HELD_BACK (INT64_MAX / 2) /* the time of a kept message or of a stalled write, which no run reaches */
#define ROUTE_MAX 64
#define STEPS_MAX 10000 /* of the simulator, within one step that should come to an end */

static int by_time(const void *a, const void *b) {
    const struct heap_key *x = a, *y = b;
    return heap_before(*x, *y) ? -1 : heap_before(*y, *x);
}

/* Runs that entry of the queue now, or at its time if that is later. The other entries wait, however late they get. */
static void happen(struct transcript *t, size_t i, int64_t time) {
    struct heap *h = &t->sim->heap;
    struct heap_key next = h->keys[i];
    h->keys[i] = h->keys[0];
    next.time = time > t->sim->now ? time : t->sim->now;
    qsort(h->keys + 1, h->count - 1, sizeof *h->keys, by_time); /* a sorted array is a heap */
    h->keys[0] = next;
    sim_step(t->sim);
}

/* The first entry for which `wanted` holds; SIZE_MAX: none. */
typedef bool wanted_fn(const struct transcript *t, struct heap_key key, const struct queued_event *at,
                       const void *what);
static size_t find(const struct transcript *t, wanted_fn *wanted, const void *what) {
    const struct heap *h = &t->sim->heap;
    size_t found = SIZE_MAX;
    for (size_t i = 0; i < h->count; i++)
        if (wanted(t, h->keys[i], queued_event_at(t->sim, heap_slot(h->keys[i])), what) &&
            (found == SIZE_MAX || heap_before(h->keys[i], h->keys[found])))
            found = i;
    return found;
}

static void hold_back(struct transcript *t, size_t i) {
    struct heap *h = &t->sim->heap;
    h->keys[i].time = HELD_BACK;
    qsort(h->keys, h->count, sizeof *h->keys, by_time);
}

/* ---- disks ---- */

static bool is_stalled(const struct transcript *t, struct heap_key key, const struct queued_event *at,
                       const void *unused) {
    (void)unused;
    return at->type == QUEUED_FLUSH && t->stalled >> at->to & 1 && key.time != HELD_BACK;
}

static void stall_writes(struct transcript *t) {
    for (size_t i; t->stalled && (i = find(t, is_stalled, NULL)) != SIZE_MAX;) hold_back(t, i);
}

static bool is_at_once(const struct transcript *t, struct heap_key key, const struct queued_event *at,
                       const void *since) {
    bool recent = key.order >> HEAP_SLOT_BITS >= *(const uint64_t *)since;
    if (at->type == QUEUED_FLUSH) return !(t->stalled >> at->to & 1);
    return at->type == QUEUED_TIMER && recent && key.time <= t->sim->now;
}

void transcript_settle(struct transcript *t, uint64_t since) {
    for (size_t i; (i = find(t, is_at_once, &since)) != SIZE_MAX;) happen(t, i, 0);
    stall_writes(t);
}

void transcript_stall(struct transcript *t, char *text) {
    do t->stalled |= UINT64_C(1) << transcript_node(t, transcript_word(&text));
    while (*text);
}

static bool has_order(const struct transcript *t, struct heap_key key, const struct queued_event *at,
                      const void *order) {
    (void)t;
    (void)at;
    return key.order == *(const uint64_t *)order;
}

void transcript_sync(struct transcript *t, char *text) {
    uint16_t node = transcript_node(t, transcript_word(&text));
    const struct sim_node *n = &t->sim->nodes[node];
    uint64_t since = t->sim->heap.sequence;
    if (!(t->stalled >> node & 1)) transcript_refuse(t, "the disk of n%u does not stall", node);
    if (*text && strcmp(text, "once")) transcript_refuse(t, "only 'once' may follow the node");
    if (*text) {
        size_t i = n->flush_busy ? find(t, has_order, &n->flush_order) : SIZE_MAX;
        if (i == SIZE_MAX) transcript_refuse(t, "n%u waits for no write", node);
        happen(t, i, 0);
    } else {
        t->stalled &= ~(UINT64_C(1) << node);
    }
    transcript_settle(t, since);
}

/* ---- messages ---- */

struct route { /* some of the messages in flight */
    uint16_t among[ROUTE_MAX];
    struct {
        uint16_t from, to;
    } links[ROUTE_MAX];
    size_t among_count, link_count;
    uint64_t before;  /* only those that were sent before that; UINT64_MAX: all */
    const char *kind; /* NULL: any */
    bool once, kept;
};

static bool is_among(const struct route *r, uint16_t id) {
    for (size_t i = 0; i < r->among_count; i++)
        if (r->among[i] == id) return true;
    return false;
}

static bool is_routed(const struct transcript *t, struct heap_key key, const struct queued_event *at,
                      const void *what) {
    const struct route *r = what;
    (void)t;
    if (at->type != QUEUED_FRAME || key.order >> HEAP_SLOT_BITS >= r->before) return false;
    if ((key.time == HELD_BACK) != r->kept) return false;
    if (r->kind && strcmp(wire_kind_name(queued_event_frame(at)[WIRE_VERSION_AT + 1]), r->kind)) return false;
    for (size_t i = 0; i < r->link_count; i++)
        if (r->links[i].from == at->from && r->links[i].to == at->to) return true;
    return (!r->among_count && !r->link_count) || (is_among(r, at->from) && is_among(r, at->to));
}

static struct route route_read(const struct transcript *t, char *text) {
    struct route r = {.before = UINT64_MAX};
    while (*text) {
        char *word = transcript_word(&text), *arrow = strstr(word, "->");
        if (r.among_count == ROUTE_MAX || r.link_count == ROUTE_MAX)
            transcript_refuse(t, "there are too many nodes or links");
        if (arrow) {
            *arrow = 0;
            r.links[r.link_count].from = transcript_actor(t, word);
            r.links[r.link_count++].to = transcript_actor(t, arrow + 2);
            r.before = t->sim->heap.sequence;
        } else if (isdigit((unsigned char)word[*word == 'c'])) {
            r.among[r.among_count++] = transcript_actor(t, word);
        } else if (!strcmp(word, "once")) {
            r.once = true;
        } else if (r.kind) {
            transcript_refuse(t, "name one kind of message, not '%s' and '%s'", r.kind, word);
        } else {
            r.kind = word;
        }
    }
    return r;
}

static void forget(struct transcript *t, size_t i) {
    struct heap *h = &t->sim->heap;
    uint32_t event_id = heap_slot(h->keys[i]);
    h->keys[i] = h->keys[--h->count];
    qsort(h->keys, h->count, sizeof *h->keys, by_time);
    queued_event_release(t->sim, queued_event_at(t->sim, event_id), event_id);
}

static void arrive(struct transcript *t, size_t i) {
    uint64_t since = t->sim->heap.sequence;
    happen(t, i, 0);
    transcript_settle(t, since);
}

static void each_message(struct transcript *t, char *text, bool kept, void (*act)(struct transcript *, size_t)) {
    struct route r = route_read(t, text);
    size_t count = 0;
    r.kept = kept;
    for (size_t i; !(r.once && count) && (i = find(t, is_routed, &r)) != SIZE_MAX; count++) {
        if (count == STEPS_MAX) transcript_refuse(t, "after %d messages there are still some in flight", STEPS_MAX);
        act(t, i);
    }
    if (!count) transcript_refuse(t, "no such message is %s", kept ? "kept" : "in flight");
}

void transcript_deliver(struct transcript *t, char *text) {
    each_message(t, text, false, arrive);
}

void transcript_lose(struct transcript *t, char *text) {
    each_message(t, text, false, forget);
}

void transcript_keep(struct transcript *t, char *text) {
    each_message(t, text, false, hold_back);
}

void transcript_release(struct transcript *t, char *text) {
    each_message(t, text, true, arrive);
}

/* ---- time ---- */

/* which: a number, a part of a name, or "" for any timer. */
static bool is_meant(const struct transcript *t, uint16_t owner, const struct alarm *a, const char *which) {
    if (isdigit((unsigned char)*which)) return a->group != DETECTORS_GROUP && a->id == strtoul(which, NULL, 10);
    return strstr(transcript_timer_name(t, owner, a->group, a->id).text, which) != NULL;
}

static const struct alarms *alarms_of(const struct transcript *t, uint16_t owner) {
    return owner > QRT_CLIENT ? &t->sim->clients.at[owner - QRT_CLIENT - 1].alarms : &t->sim->nodes[owner].alarms;
}

/* The earliest of those timers; NULL: none of them is set. */
static const struct alarm *next_alarm(const struct transcript *t, uint16_t owner, const char *which) {
    const struct alarms *all = alarms_of(t, owner);
    const struct alarm *next = NULL;
    for (size_t i = 0; i < all->count; i++) {
        const struct alarm *a = &all->at[i];
        if (a->due != ALARM_NEVER && is_meant(t, owner, a, which) && (!next || a->due < next->due)) next = a;
    }
    return next;
}

static void __attribute__((noreturn)) refuse_timer(const struct transcript *t, uint16_t owner) {
    const struct alarms *all = alarms_of(t, owner);
    struct buffer set = {0};
    for (size_t i = 0; i < all->count; i++) {
        const struct alarm *a = &all->at[i];
        if (a->due != ALARM_NEVER) buffer_printf(&set, " '%s'", transcript_timer_name(t, owner, a->group, a->id).text);
    }
    transcript_refuse(t, "that timer is not set; these are:%s", set.size ? buffer_text(&set) : " none");
}

/* A node may wake too early, because it only notes when it should wake later. Then nothing happens, and it is woken
 * again. */
void transcript_timeout(struct transcript *t, char *text) {
    const struct trace *trace = &t->sim->trace;
    uint16_t owner = transcript_actor(t, transcript_word(&text));
    const struct alarm *next = next_alarm(t, owner, text);
    if (!next) refuse_timer(t, owner);
    for (int rings = 0; next; rings++) {
        uint64_t since = t->sim->heap.sequence;
        size_t i = find(t, has_order, &next->order);
        if (i == SIZE_MAX) transcript_refuse(t, "the timer of a paused node cannot ring");
        if (rings == STEPS_MAX) transcript_refuse(t, "the timer rang %d times, and nothing happened", STEPS_MAX);
        t->shown = trace->count;
        happen(t, i, next->due);
        transcript_settle(t, since);
        next = owner < QRT_CLIENT && trace->count == t->shown + 1 ? next_alarm(t, owner, text) : NULL;
    }
}

/* Late events come first, and time never goes back. */
void transcript_run(struct transcript *t, char *text) {
    struct heap *h = &t->sim->heap;
    struct error e = {0};
    char *unit;
    int64_t ns = (int64_t)(strtod(text, &unit) * MS), until = t->sim->now + ns;
    if (ns <= 0 || strcmp(unit, "ms")) transcript_refuse(t, "how long? 100ms");
    for (size_t i = 0; i < h->count; i++)
        if (h->keys[i].time < t->sim->now) h->keys[i].time = t->sim->now;
    qsort(h->keys, h->count, sizeof *h->keys, by_time);
    while (t->stalled && h->count && h->keys[0].time <= until) {
        sim_step(t->sim);
        stall_writes(t);
    }
    if (cluster_run(t->c, until, NULL, 0, &e)) transcript_refuse(t, "%s", e.text);
}
