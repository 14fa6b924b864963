/* The trace as an immutable snapshot of columns. */
#include <stdlib.h>
#include <string.h>

#include "abi/cluster.h"
#include "check/ballots.h"
#include "cluster/verdict/caveats.h"
#include "play/recorded.h"
#include "protocol/acts.h"
#include "protocol/face.h"
#include "record/trace/explain.h"
#include "record/trace/named.h"
#include "report/view/cause.h"
#include "report/view/diagram.h"
#include "report/view/rerun.h"
#include "report/view/view.h"
#include "tools/capture/replay.h"
#include "user/impure.h"

#define BEGIN_MAX 60    /* events of a run without a notable event: one slide's height */
#define DRAWN_MAX 150   /* a diagram holds 300 events, but this many still read well */
#define CALLS_MAX 10000 /* of a history that is copied only to name its calls */

struct qrt_trace {
    struct handle handle;
    uint64_t first;            /* the number of the first event that is kept */
    size_t count;              /* of those events */
    qrt_columns *columns;      /* NULL until the first qrt_trace_columns */
    struct trace trace;        /* shares its blocks with the cluster's; for lines and diagrams */
    struct quorum_rule quorum; /* the cluster's */
    uint64_t first_bad;        /* the first violation; UINT64_MAX: none */
    struct check_config judges;
    uint16_t members[JUDGED_MAX];
    struct buffer svg, ballots, agreement, page, touches;
    bool decides;     /* its protocol should decide each proposal */
    bool slots;       /* its ballots are those of a log */
    json_t *proposed; /* values of ballots, by hash; may be NULL */
    /* What the view shows of the run besides its events. */
    struct view_run run; /* the whole run, independent of the event in focus */
    char title[256], standstill[128], warning[IMPURE_CAPTION_MAX];
    struct verdicts verdicts;
    bool mistaken;                     /* a published mistake is switched on */
    struct act_found act;              /* the act of that mistake that mattered; if unknown, all its acts */
    struct explanation unordered;      /* why no order of the clients' operations is legal */
    struct history history;            /* of the clients, if it is short or not linearizable, or they ask programs */
    const struct protocol_face *store; /* of a versioned store: only its captions name the values in its messages */
    struct view_history unfit;
    const struct runtime_class *class;
    struct sim_rerun *rerun; /* to repeat the run; NULL: it cannot be repeated */
    bool callable;           /* a rerun is safe: there is no user code, or it lives as long as the trace */
    char *folder, *bug;      /* of a capture, whose replay serves as the rerun */
    struct own_code own;
};

static const qrt_event *kept_at(const qrt_trace *t, size_t i) {
    return trace_at(&t->trace, t->first + i);
}

/* All columns follow their description in one block, those of 8 bytes first, so that each is aligned. */
static qrt_columns *columns_new(const qrt_trace *t) {
    size_t n = t->count;
    qrt_columns *all = mem_alloc(sizeof *all + n * sizeof(qrt_event));
    int64_t *time = (int64_t *)(all + 1);
    uint64_t *term = (uint64_t *)time + n, *index = term + n, *link = index + n, *value = link + n;
    uint16_t *node = (uint16_t *)(void *)(value + n), *group = node + n, *peer = group + n;
    uint8_t *kind = (uint8_t *)(peer + n), *detail = kind + n;
    *all = (qrt_columns){.first = t->first,
                         .count = n,
                         .time = time,
                         .term = term,
                         .index = index,
                         .link = link,
                         .value = value,
                         .node = node,
                         .group = group,
                         .peer = peer,
                         .kind = kind,
                         .detail = detail};
    for (size_t i = 0; i < n; i++) {
        const qrt_event *e = kept_at(t, i);
        time[i] = e->time;
        term[i] = e->term;
        index[i] = e->index;
        link[i] = e->link;
        value[i] = e->value;
        node[i] = e->node;
        group[i] = e->group;
        peer[i] = e->peer;
        kind[i] = e->kind;
        detail[i] = e->detail;
    }
    return all;
}

static uint64_t first_violation(const struct verdicts *v) {
    uint64_t first = UINT64_MAX;
    VERDICTS_EACH(p, v) {
        if (p->verdict == VERDICT_VIOLATED && p->event < first) first = p->event;
    }
    return first;
}

static void trace_end(struct handle *h) {
    qrt_trace *t = (qrt_trace *)h;
    free(t->columns);
    trace_free(&t->trace);
    buffer_free(&t->svg);
    buffer_free(&t->ballots);
    buffer_free(&t->agreement);
    json_decref(t->proposed);
    json_decref(t->run.outcome);
    buffer_free(&t->page);
    buffer_free(&t->touches);
    verdicts_free(&t->verdicts);
    if (t->run.history || t->run.clients) history_free(&t->history);
    free((void *)t->unfit.order);
    if (t->rerun) t->class->forget_rerun(t->rerun);
    free(t->folder);
    free(t->bug);
    own_code_release(t->own);
}

static bool is_built_in(const struct cluster *c) {
    return protocol_find(c->config.protocol->name) == c->config.protocol && c->config.machine != &c->machine;
}

static void describe(qrt_trace *t, const struct cluster *c) {
    const struct cluster_options *o = &c->config.options;
    const struct protocol *p = c->config.protocol;
    const struct order_found *order = &c->judged.order;
    size_t used = text_format(t->title, sizeof t->title, "%s, %lld %s, seed %llu", p->name, (long long)o->nodes,
                              o->nodes == 1 ? "node" : "nodes", (unsigned long long)o->seed);
    if (o->runtime == RUNTIME_LIVE) used += text_format(t->title + used, sizeof t->title - used, ", live");
    if (*o->bug) text_format(t->title + used, sizeof t->title - used, ", with the bug %s", o->bug);
    t->run = cluster_words(c);
    t->run.title = t->title;
    if (t->run.names) t->run.names = property_kept_name(t->run.names); /* the trace outlives the cluster */
    t->run.hash = trace_hash(&t->trace);
    t->run.standstill = t->standstill;
    impure_caption(protocol_impure(p), t->warning);
    t->run.warning = *t->warning ? t->warning : NULL;
    t->run.properties = t->verdicts.at;
    t->run.property_count = t->verdicts.count;
    view_blocked(c->checkers, &t->trace, t->standstill, sizeof t->standstill);
    t->decides = p->values && !p->user;
    t->unordered = c->judged.unordered;
    t->mistaken = *o->bug;
    t->act = c->act.property ? c->act : (struct act_found){.until = UINT64_MAX};
    const struct history *h = c->runtime ? cluster_history(c) : NULL;
    bool answers = h && (protocol_is_program(p) || (h->count <= CALLS_MAX && !h->dropped.count));
    t->store = p->versioned ? face_of(p) : NULL;
    if (answers || (order->prefix && c->runtime)) history_clone(&t->history, h);
    if (answers) t->run.clients = &t->history;
    for (size_t i = 0; t->store && !order->prefix && i < t->history.count; i++)
        t->history.operations[i].result = (struct bytes){0}; /* it is one sibling; the answer's message has all */
    if (order->prefix && c->runtime) {
        size_t *prefix = mem_copy(order->prefix, order->count * sizeof *prefix);
        t->unfit = (struct view_history){&t->history, prefix, order->count, order->unfit};
        t->run.history = &t->unfit;
    }
    t->class = c->class;
    t->callable = is_built_in(c);
    if (c->runtime && c->class->rerun) t->rerun = c->class->rerun(c->runtime);
}

qrt_trace *trace_snapshot(const struct trace *from, const struct cluster *c, uint64_t bad, struct outcome outcome) {
    qrt_trace *t = handle_new(sizeof *t, HANDLE_TRACE, trace_end);
    t->first = trace_first(from);
    t->count = (size_t)(from->count - t->first);
    trace_clone(&t->trace, from);
    t->quorum = c->config.quorum;
    t->judges = cluster_judges(c, t->members);
    t->judges.rule = &t->quorum;
    verdicts_copy(&t->verdicts, &c->judged.verdicts);
    t->first_bad = bad != UINT64_MAX ? bad : first_violation(&t->verdicts);
    describe(t, c);
    t->run.outcome = outcome_end(&outcome);
    return t;
}

void trace_of_capture(qrt_trace *t, const char *folder, const char *bug) {
    t->folder = mem_string(folder);
    t->bug = bug ? mem_string(bug) : NULL;
}

QRT_API qrt_status qrt_cluster_trace(qrt_cluster *c, qrt_trace **out) {
    ENTER(c);
    if (!out) return handle_leave(&c->handle, error_set(&c->handle.error, QRT_EINVAL, "out must not be NULL"));
    static const uint8_t copies[MEMORY_PARTS] = {[MEMORY_TRACE] = 1};
    if (memory_budget_allows(&c->cluster->budget, copies, "a copy of the trace", &c->handle.error))
        return handle_leave(&c->handle, QRT_ENOMEM);
    const struct trace *events = cluster_trace(c->cluster);
    cluster_verdicts(c->cluster);
    *out = trace_snapshot(events, c->cluster, UINT64_MAX, cluster_outcome(c->cluster));
    (*out)->slots = (*out)->run.replicates && !strcmp(face_term_name(c->cluster->config.protocol), "ballot");
    (*out)->run.values = (*out)->proposed = cluster_proposed(c->cluster);
    (*out)->own = own_code_share(c->own);
    const struct protocol_user *user = c->cluster->config.protocol->user;
    if (user && c->own.script) (*out)->run.noted = user->noted; /* it lives as long as that code */
    return handle_leave(&c->handle, QRT_OK);
}

QRT_API qrt_status qrt_trace_callable(qrt_trace *t) {
    ENTER(t);
    t->callable = true;
    return handle_leave(&t->handle, QRT_OK);
}

QRT_API void qrt_trace_free(qrt_trace **t) {
    if (t && *t && handle_free(&(*t)->handle, HANDLE_TRACE)) *t = NULL;
}

QRT_API size_t qrt_trace_count(const qrt_trace *t) {
    return t && handle_open(&t->handle, HANDLE_TRACE) ? t->count : 0;
}

QRT_API uint64_t qrt_trace_first(const qrt_trace *t) {
    return t && handle_open(&t->handle, HANDLE_TRACE) ? t->first : 0;
}

/* Threads may ask at the same time, without holding the trace. They all get the columns of the quickest one. */
QRT_API const qrt_columns *qrt_trace_columns(const qrt_trace *t) {
    if (!t || !handle_open(&t->handle, HANDLE_TRACE)) return NULL;
    qrt_columns **place = &((qrt_trace *)(uintptr_t)t)->columns, *known = __atomic_load_n(place, __ATOMIC_ACQUIRE);
    if (known) return known;
    qrt_columns *made = columns_new(t);
    if (__atomic_compare_exchange_n(place, &known, made, false, __ATOMIC_ACQ_REL, __ATOMIC_ACQUIRE)) return made;
    free(made);
    return known;
}

QRT_API size_t qrt_trace_line(const qrt_trace *t, size_t i, char *out, size_t size) {
    if (!t || !handle_open(&t->handle, HANDLE_TRACE) || i >= t->count || !out || !size) return 0;
    return trace_print_naming(kept_at(t, i), NULL, t->run.ballots && !t->run.own, out, size);
}

QRT_API size_t qrt_event_line(const qrt_event *event, char *out, size_t size) {
    return event && out && size ? trace_print(event, out, size) : 0;
}

/* A picture or a page calls this first. A snapshot does not, because it reads all events. */
static void find_standstill(qrt_trace *t) {
    if (!*t->standstill) view_standstill(&t->trace, t->decides, t->standstill, sizeof t->standstill);
}

/* The event in focus. By default: the first violation, else the last election of a leader, else the last event. */
static uint64_t focus_of(const qrt_trace *t, uint64_t around) {
    if (around != UINT64_MAX) return around;
    if (t->first_bad != UINT64_MAX) return t->first_bad;
    for (size_t i = t->count; i-- > 0;)
        if (kept_at(t, i)->kind == QRT_KIND_ROLE && kept_at(t, i)->detail == QRT_ROLE_LEADER) return t->first + i;
    return t->first + (t->count ? t->count - 1 : 0);
}

/* Whether that event was recorded. Sets the error if not. */
static bool is_recorded(qrt_trace *t, uint64_t number) {
    if (number >= t->first && number - t->first < t->count) return true;
    error_set(&t->handle.error, QRT_ENOTFOUND, "event %llu was not recorded; recorded are %llu to %llu",
              (unsigned long long)number, (unsigned long long)t->first, (unsigned long long)(t->first + t->count));
    return false;
}

static bool takes_part(const qrt_trace *t, const uint64_t *numbers, size_t count, uint16_t node) {
    for (size_t i = 0; i < count; i++) {
        const qrt_event *e = trace_at(&t->trace, numbers[i]);
        if (e->node == node || e->peer == node) return true;
    }
    return false;
}

/* The diagram's columns: the nodes, and the clients that take part in the chosen events. In a large cluster, only the
 * nodes that take part. */
static size_t columns_of(const qrt_trace *t, const uint64_t *numbers, size_t count, uint16_t *columns, size_t room) {
    size_t n = 0;
    for (uint16_t i = 1; i <= t->run.nodes && n < room; i++)
        if (t->run.nodes <= FAULT_NODES_MAX || i == 1 || takes_part(t, numbers, count, i)) columns[n++] = i;
    for (size_t i = 0; i < count; i++) {
        uint16_t node = trace_at(&t->trace, numbers[i])->node;
        bool known = node < QRT_CLIENT;
        for (size_t k = 0; k < n && !known; k++) known = columns[k] == node;
        if (known || n == room) continue;
        size_t at = n++;
        for (; at && columns[at - 1] > node; at--) columns[at] = columns[at - 1];
        columns[at] = node;
    }
    return n;
}

/* The event that ends the first election, if no fault precedes it and a call or fault follows; else 0. *next: that call
 * or fault. A violation keeps its whole run. */
static uint64_t first_election(const qrt_trace *t, uint64_t *next) {
    const uint64_t faults = KIND(FAULT) | KIND(CRASH) | KIND(PAUSE),
                   calls = KIND(PROPOSE) | KIND(INVOKE) | KIND(RETURN);
    uint64_t elected = 0;
    for (uint64_t i = 0; !t->first && t->first_bad == UINT64_MAX && i < t->trace.count; i++) {
        const qrt_event *e = trace_at(&t->trace, i);
        *next = i;
        if (kind_in(e->kind, elected ? faults | calls : faults)) return elected;
        if (!elected && e->kind == QRT_KIND_ROLE && e->detail == QRT_ROLE_LEADER) elected = i;
    }
    return 0;
}

/* The first events that a picture draws from that one on, after the calls that have begun before. Returns their count,
 * at most one more than fits. Skips the first starts in a large cluster, which would fill the picture. */
static size_t first_events(const qrt_trace *t, uint64_t from, uint64_t *numbers) {
    size_t count = 0;
    for (uint64_t i = t->first; i < t->trace.count && count <= EXPLAIN_MAX; i++) {
        const qrt_event *e = trace_at(&t->trace, i);
        bool crowds = t->run.nodes > FAULT_NODES_MAX && e->kind == QRT_KIND_START && e->detail == QRT_START_FORMAT;
        if (crowds || (i < from && e->kind != QRT_KIND_INVOKE) || !diagram_draws(&t->run, e)) continue;
        if (count < EXPLAIN_MAX) numbers[count] = i;
        count++;
    }
    return count;
}

/* The property that is violated at that event, or NULL. */
static const char *violated_at(const qrt_trace *t, uint64_t event) {
    VERDICTS_EACH(p, &t->verdicts) {
        if (p->verdict == VERDICT_VIOLATED && p->event == event) return p->name;
    }
    return NULL;
}

/* A picture of events that Quorate chooses. Its caption says how the run ends, and why they were chosen. */
static struct diagram_of chosen_around(const qrt_trace *t, uint64_t marked, bool slide, char *note, size_t size) {
    struct diagram_of of = {.highlight = marked, .note = note, .slide = slide, .chosen = ""};
    const char *violated = marked == EXPLAIN_NONE ? NULL : violated_at(t, marked);
    for (size_t i = 0; i < t->count; i++) of.sent += kept_at(t, i)->kind == QRT_KIND_SEND;
    if (violated) {
        text_format(note, size, "%.40s is violated in the marked step", violated);
    } else {
        text_format(note, size, "%s", marked == EXPLAIN_NONE ? t->standstill : "");
        of.chosen = marked == EXPLAIN_NONE ? ": how it begins" : ": what led to the marked event";
    }
    return of;
}

/* A picture of events that the user has chosen. */
static struct diagram_of chosen_by_user(bool slide) {
    return (struct diagram_of){.highlight = EXPLAIN_NONE, .note = "", .slide = slide};
}

static void skip_state(void *rerun, uint64_t number, uint16_t node, const struct protocol *p, const void *state) {
    (void)rerun, (void)number, (void)node, (void)p, (void)state;
}

/* Repeats a part of the run, with those acts of its mistake (NULL: all). `events` is the trace of that run. Without
 * `states`, it formats no node's state. Returns NULL if the run cannot be repeated; then only the events are available. */
static struct rerun *tell_part(const qrt_trace *t, const struct trace *events, uint64_t from, uint64_t to,
                               struct acts *acts, bool states) {
    if (!t->folder && (!t->rerun || !t->callable)) return NULL;
    struct rerun *rerun = mem_zero(1, sizeof *rerun);
    struct onlooker o = {.context = rerun,
                         .from = from,
                         .to = to,
                         .event = rerun_event,
                         .frame = rerun_frame,
                         .early_frame = t->run.own ? rerun_early_frame : NULL,
                         .state = states ? rerun_state : skip_state,
                         .acts = acts};
    rerun->trace = events;
    rerun->caption = t->store ? t->store->message : NULL;
    if (t->folder ? capture_rerun(t->folder, t->bug, &o) : t->class->run_again(t->rerun, &o)) return rerun;
    rerun_free(rerun);
    return NULL;
}

/* ---- the picture ---- */

/* Returns how many of the events fit; see diagram_svg. */
static size_t draw_events(qrt_trace *t, const uint64_t *numbers, size_t count, struct diagram_of of) {
    uint16_t columns[SIM_NODES_MAX + EXPLAIN_MAX]; /* room for every client */
    struct view_run run = t->run;
    of.trace = &t->trace;
    of.run = &run;
    of.numbers = numbers;
    of.count = count;
    of.nodes = columns;
    of.node_count = columns_of(t, numbers, count, columns, sizeof columns / sizeof *columns);
    bool shows_states = run.own; /* see layout_words.c */
    if (count) run.rerun = tell_part(t, &t->trace, numbers[0], numbers[count - 1] + 1, NULL, shows_states);
    buffer_clear(&t->svg);
    size_t room = diagram_svg(&of, &t->svg);
    rerun_free(run.rerun);
    return room;
}

/* Draws all events if they fit, else those that led to the event in focus. If no event is notable, draws the run's
 * beginning. Returns whether anything fits. */
static bool draw(qrt_trace *t, uint64_t focus, bool whole, bool slide) {
    uint64_t all[EXPLAIN_MAX], *numbers = all;
    char note[200];
    uint64_t next = 0, elected = whole ? first_election(t, &next) : 0;
    size_t count = whole ? first_events(t, elected, numbers) : 0, room = count;
    bool begins = whole && focus + 1 == t->first + t->count && focus != t->first_bad;
    begins |= elected && focus == elected;
    if (elected && begins && count > EXPLAIN_MAX) count = first_events(t, next, numbers); /* skip idle heartbeats */
    find_standstill(t);
    struct diagram_of of = chosen_around(t, begins ? EXPLAIN_NONE : focus, slide, note, sizeof note);
    if (elected && (begins || count <= EXPLAIN_MAX)) of.chosen = ": after the first election";
    if (count && count <= EXPLAIN_MAX) {
        room = draw_events(t, numbers, count, of);
        if (!room || room == count) return room;
    }
    if (begins && count > EXPLAIN_MAX) room = count = view_beginning(&t->trace, numbers, BEGIN_MAX, DRAWN_MAX);
    if (!begins || !count) {
        size_t found;
        struct explanation *explained =
            view_explain(&t->trace, t->verdicts.at, t->verdicts.count, &t->unordered, &found);
        room = count = view_story(&t->trace, explained, found, focus, numbers, DRAWN_MAX);
        free(explained);
    }
    do { /* drop the last or the first events until the rest fits */
        if (!begins) numbers += count - room;
        count = room;
        room = draw_events(t, numbers, count, of);
    } while (room && room < count);
    return room == count;
}

QRT_API const char *qrt_trace_svg(qrt_trace *t, uint64_t around) {
    ENTER_OR_NULL(t);
    uint64_t focus = focus_of(t, around);
    if (!is_recorded(t, focus)) return handle_text(&t->handle, NULL);
    draw(t, focus, around == UINT64_MAX, false);
    return handle_text(&t->handle, buffer_text(&t->svg));
}

QRT_API const char *qrt_trace_svg_between(qrt_trace *t, uint64_t first, uint64_t last) {
    ENTER_OR_NULL(t);
    uint64_t kept = t->first, end = kept + t->count;
    uint64_t numbers[EXPLAIN_MAX];
    if (first < kept || last < first || last >= end || last - first >= EXPLAIN_MAX) {
        error_set(&t->handle.error, QRT_ERANGE,
                  "a picture of events %llu to %llu: recorded are %llu to %llu, and at most %d are drawn",
                  (unsigned long long)first, (unsigned long long)last, (unsigned long long)kept,
                  (unsigned long long)end, EXPLAIN_MAX);
        return handle_text(&t->handle, NULL);
    }
    size_t count = (size_t)(last - first + 1);
    for (size_t i = 0; i < count; i++) numbers[i] = first + i;
    draw_events(t, numbers, count, chosen_by_user(false));
    return handle_text(&t->handle, buffer_text(&t->svg));
}

/* Formats a time, to the microsecond. */
static const char *print_time(char out[32], int64_t ns) {
    bool long_ago = ns >= 1000000000;
    int64_t us = ns / 1000, unit = long_ago ? 1000000 : 1000;
    size_t used = text_format(out, 32, "%lld.%0*lld", (long long)(us / unit), long_ago ? 6 : 3, (long long)(us % unit));
    while (out[used - 1] == '0') used--;
    used -= out[used - 1] == '.';
    text_format(out + used, 32 - used, long_ago ? "s" : "ms");
    return out;
}

/* The events in that period that a picture draws. Returns their count, at most one more than fits. */
static size_t events_between(const qrt_trace *t, int64_t from, int64_t to, uint64_t *numbers) {
    size_t count = 0;
    for (size_t i = 0; i < t->count && count <= EXPLAIN_MAX; i++)
        if (kept_at(t, i)->time >= from && kept_at(t, i)->time <= to && diagram_draws(&t->run, kept_at(t, i)))
            numbers[count++] = t->first + i;
    return count;
}

static bool draw_between(qrt_trace *t, int64_t from, int64_t to, bool slide) {
    uint64_t numbers[EXPLAIN_MAX + 1];
    size_t count = events_between(t, from, to, numbers), room = 0, n = t->count;
    char begin[32], end[32], other[32], until[32];
    print_time(begin, from);
    print_time(end, to);
    if (to <= from || from < 0) {
        error_set(&t->handle.error, QRT_ERANGE, "a picture from %s to %s: the second time must be after the first",
                  begin, end);
        return false;
    }
    if (!count) {
        error_set(&t->handle.error, QRT_ERANGE, "nothing happened from %s to %s; the recorded run lasts from %s to %s",
                  begin, end, print_time(other, n ? kept_at(t, 0)->time : 0),
                  print_time(until, n ? kept_at(t, n - 1)->time : 0));
        return false;
    }
    int64_t last = to;
    while (count) { /* shorten the period until its events fit */
        room = count > EXPLAIN_MAX ? EXPLAIN_MAX : draw_events(t, numbers, count, chosen_by_user(slide));
        if (!room || room == count) break;
        last = (trace_at(&t->trace, numbers[room])->time - 1) / 1000 * 1000;
        count = events_between(t, from, last, numbers);
    }
    if (last == to && room) return true;
    const char *place = slide ? "a slide" : "a picture";
    if (room && count)
        error_set(&t->handle.error, QRT_ERANGE, "%s has no room for all that happened from %s to %s: end it at %s",
                  place, begin, end, print_time(until, last));
    return false;
}

QRT_API const char *qrt_trace_picture(qrt_trace *t, uint64_t around, int64_t from_ns, int64_t to_ns, bool wide) {
    ENTER_OR_NULL(t);
    uint64_t focus = focus_of(t, around);
    bool between = from_ns || to_ns;
    if (!between && !is_recorded(t, focus)) return handle_text(&t->handle, NULL);
    if (between ? draw_between(t, from_ns, to_ns, wide) : draw(t, focus, around == UINT64_MAX, wide))
        return handle_text(&t->handle, buffer_text(&t->svg));
    if (!t->handle.error.status)
        error_set(&t->handle.error, QRT_ERANGE,
                  "a slide has no room for %u nodes and their messages; draw a picture that is not wide", t->run.nodes);
    return handle_text(&t->handle, NULL);
}

/* ---- the page ---- */

struct telling { /* a run as a page shows it, with the memory that it borrows */
    struct view_run run;
    struct explanation *explained;
    uint64_t story[DRAWN_MAX];
};

static struct explanation *explain(const qrt_trace *t, size_t *count) {
    struct explanation *all = view_explain(&t->trace, t->verdicts.at, t->verdicts.count, &t->unordered, count);
    const struct protocol *own = own_script_protocol(t->own.script);
    for (size_t i = 0; i < *count; i++) explain_values(&t->trace, t->proposed, own ? own->user->noted : NULL, &all[i]);
    for (size_t i = 0; i < *count && t->act.property; i++)
        if (!strcmp(all[i].property, t->act.property)) all[i].act = t->act.point;
    return all;
}

static struct rerun *tell_again(const qrt_trace *t, const struct trace *events, const struct view_run *run,
                                uint64_t most, struct acts *acts) {
    uint64_t from, to;
    view_range(events, run, most, &from, &to);
    return tell_part(t, events, from, to, acts, true);
}

static void begin_telling(qrt_trace *t, uint64_t around, struct telling *p) {
    find_standstill(t);
    p->run = t->run;
    p->run.focus = focus_of(t, around);
    p->run.story = p->story;
    p->run.explained = p->explained = explain(t, &p->run.explained_count);
    p->run.story_count = view_story(&t->trace, p->explained, p->run.explained_count, p->run.focus, p->story, DRAWN_MAX);
}

static void end_telling(struct telling *p) {
    rerun_free(p->run.rerun);
    free(p->explained);
}

static void begin_at(struct view_run *run, uint64_t parting) {
    run->focus = parting;
    run->begin = parting > VIEW_OTHER_BEFORE ? parting - VIEW_OTHER_BEFORE : 0;
}

/* Compares with another run that the caller gave. */
static void compare_given(const qrt_trace *t, qrt_trace *given, struct telling *p, struct view_other *other) {
    begin_telling(given, UINT64_MAX, p);
    *other = (struct view_other){given->title, &given->trace, &p->run, view_parting(&t->trace, &given->trace), NULL};
    if (other->parting == EXPLAIN_NONE) return;
    begin_at(&p->run, other->parting);
    p->run.rerun = tell_again(given, &given->trace, &p->run, VIEW_OTHER_BEFORE + VIEW_OTHER_EVENTS, NULL);
}

/* Compares with the same run without the acts of its mistake that mattered, or without all acts if those are
 * unknown. */
static void compare_rerun(const qrt_trace *t, const struct telling *main, struct view_rerun *again, struct telling *p,
                          struct view_other *other) {
    struct acts acts = {.without = t->act.from, .until = t->act.until};
    struct onlooker o = {
        .context = again, .from = UINT64_MAX, .to = UINT64_MAX, .event = view_rerun_event, .acts = &acts};
    view_rerun_init(again, &t->trace);
    t->class->run_again(t->rerun, &o);
    acts_free(&acts);
    const char *name = !t->act.property                  ? "the same run without the bug"
                       : t->act.until == t->act.from + 1 ? "the same run without (*)"
                                                         : "the same run without the bug from (*) on";
    *other = (struct view_other){name, &again->trace, &p->run, again->parting, t->act.property};
    if (other->parting == EXPLAIN_NONE) return;
    p->run = main->run;
    p->run.title = name;
    p->run.hash = trace_hash(&again->trace);
    p->run.property_count = p->run.explained_count = p->run.story_count = 0;
    p->run.history = NULL;
    p->run.standstill = NULL;
    p->run.outcome = NULL;
    begin_at(&p->run, other->parting);
    acts = (struct acts){.without = t->act.from, .until = t->act.until};
    p->run.rerun = tell_again(t, &again->trace, &p->run, VIEW_OTHER_BEFORE + VIEW_OTHER_EVENTS, &acts);
    acts_free(&acts);
}

/* Prepares the interactive page, and the run as that page's touches. */
static qrt_status prepare_play(qrt_trace *t, struct view_play *play) {
    struct error why = {0};
    qrt_status s = play_page(t->run.nodes, &play->page, &t->handle.error);
    if (s) return s;
    buffer_clear(&t->touches);
    if (t->own.machine || t->own.script)
        error_set(&why, QRT_EUNSUPPORTED, "its nodes run code of your own");
    else if (t->folder || !t->class || !t->class->calls)
        error_set(&why, QRT_EUNSUPPORTED, "its cluster was live, and only simulated ones can be repeated there");
    else if (!t->rerun)
        error_set(&why, QRT_EUNSUPPORTED, "not all of it was recorded, which needs record=all");
    else
        play_address(t->rerun, &t->touches, &why);
    play->run = buffer_text(&t->touches);
    return why.status ? error_set(&t->handle.error, why.status, "a page cannot take this run over: %s", why.text)
                      : QRT_OK;
}

/* play: NULL, or what the user needs to continue the run interactively. */
static void write_page(qrt_trace *t, qrt_trace *given, uint64_t around, uint64_t events, const struct view_play *play) {
    struct telling main = {0}, there = {0};
    struct view_rerun again = {0};
    struct view_other other;
    begin_telling(t, around, &main);
    if (given)
        compare_given(t, given, &there, &other);
    else if (t->mistaken && t->rerun && t->callable)
        compare_rerun(t, &main, &again, &there, &other);
    if (there.run.title || again.was) main.run.other = &other;
    main.run.rerun = tell_again(t, &t->trace, &main.run, events, NULL);
    main.run.play = play;
    buffer_clear(&t->page);
    view_page(&t->trace, &main.run, events, &t->page);
    end_telling(&there);
    end_telling(&main);
    if (again.was) trace_free(&again.trace);
}

static const char *page(qrt_trace *t, qrt_trace *other, uint64_t around, uint64_t events, bool plays) {
    ENTER_OR_NULL(t);
    struct view_play play;
    qrt_status s = around != UINT64_MAX && !is_recorded(t, around) ? QRT_ENOTFOUND : QRT_OK;
    if (!s && plays) s = prepare_play(t, &play);
    if (!s && other && (s = handle_enter(&other->handle, HANDLE_TRACE)))
        error_set(&t->handle.error, s, "the trace to compare with is this one, closed, or in use elsewhere");
    if (s) return handle_text(&t->handle, NULL);
    write_page(t, other, around, events, plays ? &play : NULL);
    if (other) handle_leave(&other->handle, QRT_OK);
    return handle_text(&t->handle, buffer_text(&t->page));
}

QRT_API const char *qrt_trace_page(qrt_trace *t, uint64_t around, uint64_t events) {
    return page(t, NULL, around, events, false);
}

QRT_API const char *qrt_trace_page_beside(qrt_trace *t, qrt_trace *other, uint64_t around, uint64_t events) {
    return page(t, other, around, events, false);
}

QRT_API const char *qrt_trace_page_play(qrt_trace *t, qrt_trace *other, uint64_t around, uint64_t events) {
    return page(t, other, around, events, true);
}

QRT_API const char *qrt_trace_ballots(qrt_trace *t) {
    ENTER_OR_NULL(t);
    struct ballots b;
    ballots_init(&b, t->run.nodes, t->judges.quorum, &t->quorum);
    for (size_t i = 0; i < t->count; i++) ballots_event(&b, kept_at(t, i));
    if (t->slots) ballots_of_slots(&b, &t->trace, t->first, t->first + t->count);
    buffer_clear(&t->ballots);
    report_ballots(&b, t->proposed, &t->ballots);
    ballots_free(&b);
    return handle_text(&t->handle, buffer_text(&t->ballots));
}

QRT_API const char *qrt_trace_agreement(qrt_trace *t) {
    ENTER_OR_NULL(t);
    buffer_clear(&t->agreement);
    checkers_agreement(&t->judges, &t->trace, &t->agreement);
    return handle_text(&t->handle, buffer_text(&t->agreement));
}

QRT_API const char *qrt_trace_cause(qrt_trace *t, const char *property) {
    ENTER_OR_NULL(t);
    const struct property *p = NULL;
    for (size_t i = 0; property && i < t->run.property_count; i++)
        if (!strcmp(t->verdicts.at[i].name, property) && t->verdicts.at[i].verdict == VERDICT_VIOLATED)
            p = &t->verdicts.at[i];
    if (!property || !t->count || t->first) {
        error_set(&t->handle.error, QRT_EINVAL, "a cause needs the name of a property, and a trace with all events");
        return handle_text(&t->handle, NULL);
    }
    struct view_run run = t->run;
    run.rerun = tell_part(t, &t->trace, 0, t->trace.count, NULL, true);
    buffer_clear(&t->page);
    view_cause(&t->trace, &run, p, &t->page);
    rerun_free(run.rerun);
    return handle_text(&t->handle, buffer_text(&t->page));
}
