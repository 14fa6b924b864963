/* Chooses the few messages that a story draws. See story.h.
 *
 *  1. A call's request and its answer. If it has no answer, its last request.
 *  2. The messages that the answer waited for.
 *  3. On each link, the first message that was lost during a write or a transaction, if it could have changed a lane.
 *  4. Each message whose arrival changed a lane.
 *
 * If there are too many, only those of the first rule are drawn, and with many clients not even these. */
#include "base/version_events.h"
#include "protocol/message.h"
#include "report/plot/story.h"

enum { WAITED_DEPTH = 8, SEARCH_MAX = 20000 }; /* messages in a chain; events between a send and its end */
enum { CROSSED_MAX = 3 };                      /* lanes of clients, which their arrows cross */

struct chooser {
    struct story *story;
    const struct trace *trace;
    bool changes[UINT8_MAX + 1]; /* by the kind of a message: one of them has changed a lane */
    bool full;
};

static const qrt_event *event_of(const struct chooser *c, uint64_t number) {
    return trace_at(c->trace, number);
}

/* The arrival that led to an event, also by way of a write to the disk. NO_EVENT: a timer or the user did. */
static uint64_t cause_of(const struct chooser *c, uint64_t number) {
    const qrt_event *at = event_of(c, number), *e;
    if (!at) return NO_EVENT;
    for (; (e = event_of(c, number)) && e->time == at->time; number--) {
        if (e->kind == QRT_KIND_DROP || e->kind == QRT_KIND_FAULT) continue;
        if (e->node != at->node) break;
        if (e->kind == QRT_KIND_RECEIVE) return number;
        if (kind_in(e->kind, KIND(TIMER) | KIND(PROPOSE) | KIND(START) | KIND(INVOKE))) return NO_EVENT;
    }
    for (size_t left = SEARCH_MAX; at->node < QRT_CLIENT && left-- && (e = event_of(c, number)); number--)
        if (e->node == at->node && e->kind == QRT_KIND_PERSIST) return cause_of(c, number);
    return NO_EVENT;
}

static uint64_t send_of(const struct chooser *c, uint64_t end) {
    const qrt_event *at = event_of(c, end), *e;
    for (uint64_t i = end; at && end - i < SEARCH_MAX && (e = event_of(c, i)); i--)
        if (e->kind == QRT_KIND_SEND && e->link == at->link) return i;
    return NO_EVENT;
}

/* Adds the message that arrives or is dropped at that event. Returns its send; NO_EVENT: it is not new, or not known. */
static uint64_t choose(struct chooser *c, uint64_t end) {
    struct story *t = c->story;
    uint64_t sent = send_of(c, end);
    if (sent == NO_EVENT) return NO_EVENT;
    for (size_t i = 0; i < t->arrow_count; i++)
        if (t->arrows[i].ended == end) return NO_EVENT;
    const qrt_event *e = event_of(c, sent);
    struct story_arrow a = {
        sent, end, story_time(t, sent), story_time(t, end), e->node, e->peer, event_of(c, end)->kind == QRT_KIND_DROP};
    if (a.start < t->axis->from || a.end > t->axis->to * STORY_TAIL || a.from == a.to) return sent;
    c->full |= t->arrow_count == ARROWS_MAX;
    if (!c->full) t->arrows[t->arrow_count++] = a;
    return c->full ? NO_EVENT : sent;
}

/* Adds an arrival, and the last one of its kind from each other node after `since`. Then the same for what caused them. */
static void choose_waited(struct chooser *c, uint64_t arrival, uint64_t since, int depth) {
    const qrt_event *at = arrival > since ? event_of(c, arrival) : NULL, *e;
    uint64_t heard[SIM_NODE_WORDS] = {0};
    if (!at || at->peer > SIM_NODES_MAX) return;
    for (uint64_t i = arrival; i > since && arrival - i < SEARCH_MAX && (e = event_of(c, i)); i--) {
        if (e->kind != QRT_KIND_RECEIVE || e->node != at->node || e->detail != at->detail) continue;
        if (e->peer > SIM_NODES_MAX || heard[e->peer / 64] >> e->peer % 64 & 1) continue;
        heard[e->peer / 64] |= UINT64_C(1) << e->peer % 64;
        uint64_t sent = choose(c, i);
        if (depth && sent != NO_EVENT) choose_waited(c, cause_of(c, sent), since, depth - 1);
    }
}

/* ---- calls ---- */

/* The send of a call's answer; NO_EVENT: it has none. */
static uint64_t answer_of_call(const struct chooser *c, const struct story_call *call, uint64_t *arrival) {
    const qrt_event *last = event_of(c, call->last);
    *arrival = last && last->node == call->client ? cause_of(c, call->last) : NO_EVENT;
    return *arrival > call->first ? send_of(c, *arrival) : NO_EVENT;
}

/* Where the call's last request before that event ended. A request that `node` has not turned down is preferred. */
static uint64_t request_of_call(const struct chooser *c, const struct story_call *call, uint64_t before,
                                uint16_t node) {
    uint64_t found = NO_EVENT;
    const qrt_event *e;
    for (uint64_t i = before; i > call->first && (e = event_of(c, i)); i--) {
        if (i < before && found != NO_EVENT && e->kind == QRT_KIND_SEND && e->node == node && e->peer == call->client)
            break;
        if (e->peer != call->client || (e->kind != QRT_KIND_RECEIVE && (node || e->kind != QRT_KIND_DROP))) continue;
        if (!node || e->node == node) return i;
        if (found == NO_EVENT) found = i;
    }
    return found;
}

static void choose_call(struct chooser *c, const struct story_call *call, bool waited) {
    uint64_t arrival, answer = answer_of_call(c, call, &arrival);
    uint64_t before = answer != NO_EVENT ? answer : call->last != NO_EVENT ? call->last : c->trace->count - 1;
    uint64_t request = request_of_call(c, call, before, answer != NO_EVENT ? event_of(c, answer)->node : 0);
    choose(c, request);
    if (answer != NO_EVENT) choose(c, arrival);
    if (answer != NO_EVENT && waited) choose_waited(c, cause_of(c, answer), request, WAITED_DEPTH);
}

/* ---- changes and losses ---- */

static void choose_change(struct chooser *c, uint64_t event) {
    uint64_t arrival = cause_of(c, event);
    if (arrival == NO_EVENT || event_of(c, arrival)->peer > QRT_CLIENT) return;
    c->changes[event_of(c, arrival)->detail] = true;
    choose(c, arrival);
}

static void choose_transactions(struct chooser *c) {
    uint64_t begun = 0;
    c->changes[WIRE_COMMIT_PREPARE] = c->changes[WIRE_COMMIT_VOTE] = c->changes[WIRE_COMMIT_DECISION] = true;
    for (uint64_t i = trace_first(c->trace); i < c->trace->count && !c->full; i++) {
        const qrt_event *e = event_of(c, i);
        if (e->kind == QRT_KIND_STATE && e->detail == QRT_TRANSACTION_BEGUN) begun = i;
        bool precommits = e->kind == QRT_KIND_SEND && e->detail == WIRE_COMMIT_PRECOMMIT;
        if (e->kind == QRT_KIND_RECEIVE && e->detail == WIRE_COMMIT_VOTE) choose(c, i);
        if (e->kind != QRT_KIND_STATE && e->kind != QRT_KIND_DECIDE && !precommits) continue;
        choose_waited(c, cause_of(c, i), begun, 0);
        choose_change(c, i);
    }
}

static bool is_during_write(const struct story *t, uint64_t event) {
    for (size_t i = 0; i < t->call_count; i++)
        if (t->calls[i].writes && t->calls[i].first <= event && event <= t->calls[i].last) return true;
    return t->transacts;
}

static bool has_lost_before(const struct story *t, const qrt_event *drop) {
    for (size_t i = 0; i < t->arrow_count; i++)
        if (t->arrows[i].lost && t->arrows[i].from == drop->peer && t->arrows[i].to == drop->node) return true;
    return false;
}

/* only_asked: only messages that a client's request has caused. */
static void choose_losses(struct chooser *c, bool only_asked) {
    const qrt_event *e = NULL;
    for (uint64_t i = trace_first(c->trace); i < c->trace->count && !c->full; i++) {
        e = e && i % TRACE_BLOCK ? e + 1 : event_of(c, i);
        if (e->kind != QRT_KIND_DROP || e->node > QRT_CLIENT || e->peer > QRT_CLIENT || has_lost_before(c->story, e))
            continue;
        uint64_t sent = send_of(c, i);
        if (sent == NO_EVENT || !is_during_write(c->story, sent)) continue;
        uint64_t cause = cause_of(c, sent);
        bool asked = cause != NO_EVENT && event_of(c, cause)->peer > QRT_CLIENT;
        if (asked) choose(c, cause);
        if (asked || (!only_asked && c->changes[event_of(c, sent)->detail])) choose(c, i);
    }
}

/* The outcome of that transaction, if the event notes it. */
static const char *outcome_noted(const qrt_event *e, uint64_t transaction) {
    if (e->kind != QRT_KIND_STATE || e->index != transaction) return NULL;
    return e->detail == QRT_TRANSACTION_COMMITTED ? "commit" : e->detail == QRT_TRANSACTION_ABORTED ? "abort" : NULL;
}

/* A decision is named by the outcome that its receiver takes from it, or else by what its sender has noted since its
 * start: a crash may have lost an earlier outcome. A vote is a mark of its lane. */
static const char *name_of_message(const struct chooser *c, const struct story_arrow *a) {
    const qrt_event *at = event_of(c, a->sent), *e;
    const char *outcome = NULL;
    if (at->detail != WIRE_COMMIT_DECISION) return at->detail == WIRE_COMMIT_VOTE ? NULL : wire_kind_label(at->detail);
    for (uint64_t i = a->ended + 1; !a->lost && !outcome && (e = event_of(c, i)); i++) {
        if (e->node != a->to || e->kind == QRT_KIND_RECEIVE || e->kind == QRT_KIND_TIMER) break;
        outcome = outcome_noted(e, at->index);
    }
    for (uint64_t i = a->sent; !outcome && a->sent - i < SEARCH_MAX && (e = event_of(c, i)); i--) {
        if (e->node == a->from && e->kind == QRT_KIND_START) break;
        if (e->node == a->from) outcome = outcome_noted(e, at->index);
    }
    return outcome ? outcome : wire_kind_label(at->detail);
}

/* As in the lanes, transactions after the first have numbers. */
static const char *numbered_name(const struct chooser *c, const struct story_arrow *a) {
    const char *name = name_of_message(c, a);
    uint64_t transaction = event_of(c, a->sent)->index;
    char number[PIECE_TEXT_MAX];
    if (!name || transaction == event_of(c, c->story->arrows->sent)->index) return name;
    trace_print_index(number, sizeof number, transaction);
    return lane_text(c->story->words, "%s %s", name, number);
}

/* The note of a versioned store in the step of that event, after it (way 1) or before it (way -1); NULL: no such note. */
static const qrt_event *version_note(const struct chooser *c, uint64_t event, int way, uint8_t detail, uint16_t peer) {
    const qrt_event *at = event_of(c, event), *e;
    for (uint64_t i = event + (uint64_t)way; at && (e = event_of(c, i)) && e->time == at->time; i += (uint64_t)way) {
        if (e->kind == QRT_KIND_RECEIVE) break;
        if (e->kind == QRT_KIND_VERSION && e->node == at->node && e->detail == detail && e->peer == peer) return e;
    }
    return NULL;
}

/* Names a copy of a versioned store that is not simply part of a write. */
static const char *name_of_copy(const struct chooser *c, const struct story_arrow *a) {
    if (a->lost || !version_note(c, a->ended, 1, VERSION_HELD, 0)) return NULL;
    if (version_note(c, a->ended, 1, VERSION_HINT, 0)) return "hint";
    if (version_note(c, a->sent, -1, VERSION_REPAIRED, a->to) ||
        version_note(c, send_of(c, cause_of(c, a->sent)), -1, VERSION_REPAIRED, a->to))
        return "read repair";
    for (const struct story_arrow *b = c->story->arrows; b < c->story->arrows + c->story->arrow_count; b++)
        if (b->to == a->from && b->ended < a->sent && version_note(c, b->ended, 1, VERSION_HINT, 0)) return "hand-off";
    return NULL;
}

void story_read_arrows(struct story *t) {
    const struct watched_run *w = t->source->cast.watched;
    struct chooser c = {t, t->source->trace};
    for (size_t i = 0; i < t->call_count; i++) choose_call(&c, &t->calls[i], t->has_values);
    for (size_t i = 0; t->has_values && i < w->changes.count; i++)
        if (w->changes.at[i].life == WATCHED_UP) choose_change(&c, w->changes.at[i].event);
    if (t->transacts) choose_transactions(&c);
    if (t->has_values) choose_losses(&c, true);
    if (t->has_values || t->transacts) choose_losses(&c, false);
    if (c.full) {
        size_t clients = 0;
        for (size_t i = 0; i < t->call_count; i++) clients += !i || t->calls[i].client != t->calls[i - 1].client;
        story_omit(t, clients > CROSSED_MAX ? "the messages" : "the messages between nodes");
        c.full = false;
        t->arrow_count = 0;
        for (size_t i = 0; i < t->call_count && clients <= CROSSED_MAX; i++) choose_call(&c, &t->calls[i], false);
    }
    for (struct story_arrow *a = t->arrows; a < t->arrows + t->arrow_count; a++)
        if (a->from < QRT_CLIENT && a->to < QRT_CLIENT)
            a->name = t->transacts ? numbered_name(&c, a) : name_of_copy(&c, a);
}
