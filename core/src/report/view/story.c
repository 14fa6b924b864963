/* Chooses the events that explain a violation, for both the page and pictures. */
#include <stdlib.h>
#include <string.h>

#include "base/order.h"
#include "record/trace/explain.h"
#include "report/view/view.h"

struct explanation *view_explain(const struct trace *t, const struct property *properties, size_t count,
                                 const struct explanation *unordered, size_t *found) {
    struct explanation *all = mem_zero(count + 1, sizeof *all);
    *found = 0;
    for (size_t i = 0; i < count; i++) {
        bool is_history = unordered->property && !strcmp(properties[i].name, unordered->property);
        if (properties[i].verdict == VERDICT_VIOLATED && !is_history)
            explain_violation(t, &properties[i], &all[(*found)++]);
    }
    if (unordered->property) all[(*found)++] = *unordered;
    return all;
}

struct losses { /* the links whose last message was lost: [receiver][sender] */
    bool cut[FAULT_NODES_MAX + 1][FAULT_NODES_MAX + 1];
};

/* Whether the event is the first of a series of losses on a link between two nodes. It represents the whole series.
 * Call this for each event in turn. */
static bool losses_begin(struct losses *l, const qrt_event *e) {
    bool lost = e->kind == QRT_KIND_DROP;
    if (!(lost || e->kind == QRT_KIND_RECEIVE) || e->node > FAULT_NODES_MAX || e->peer > FAULT_NODES_MAX) return false;
    bool begins = lost && !l->cut[e->node][e->peer];
    l->cut[e->node][e->peer] = lost;
    return begins;
}

static bool cuts_links(const qrt_event *e) {
    return e->kind == QRT_KIND_FAULT && (e->detail == FAULT_PARTITION || e->detail == FAULT_HEAL ||
                                         e->detail == FAULT_CUT || e->detail == FAULT_RECONNECT);
}

/* The number of a lost message's send, or of the loss itself if the send was not kept. */
static uint64_t send_before(const struct trace *t, uint64_t lost) {
    uint64_t link = trace_at(t, lost)->link;
    for (uint64_t i = lost; link && i-- > trace_first(t);)
        if (trace_at(t, i)->kind == QRT_KIND_SEND && trace_at(t, i)->link == link) return i;
    return lost;
}

/* Lost messages explain what did not happen. Finds the last losses between two events, each with its send. */
static size_t find_losses(const struct trace *t, uint64_t from, uint64_t to, uint64_t *numbers, size_t max) {
    struct losses losses = {0};
    size_t found = 0, pairs = max / 2;
    for (uint64_t i = trace_first(t); i <= to && i < t->count && pairs; i++) {
        const qrt_event *e = trace_at(t, i);
        if ((losses_begin(&losses, e) || cuts_links(e)) && i >= from) numbers[found++ % pairs] = i;
    }
    if (found > pairs) found = pairs;
    for (size_t i = 0; i < found; i++) numbers[found + i] = send_before(t, numbers[i]);
    return 2 * found;
}

/* Sorts, and removes duplicates. */
static size_t sort_numbers(uint64_t *numbers, size_t found) {
    size_t count = 0;
    sort_stable(numbers, found, sizeof *numbers, order_u64);
    for (size_t i = 0; i < found; i++)
        if (!count || numbers[count - 1] != numbers[i]) numbers[count++] = numbers[i];
    return count;
}

size_t view_beginning(const struct trace *t, uint64_t *numbers, size_t count, size_t max) {
    uint64_t i = count ? numbers[0] : t->count;
    while (i < t->count && trace_at(t, i)->kind != QRT_KIND_DECIDE) i++;
    if (i == t->count || i <= numbers[count - 1]) return count;
    return sort_numbers(numbers, count + explain_events(t, i, numbers + count, max - count));
}

size_t view_story(const struct trace *t, const struct explanation *explained, size_t explained_count, uint64_t focus,
                  uint64_t *numbers, size_t max) {
    uint64_t against = EXPLAIN_NONE;
    for (size_t i = 0; i < explained_count && against == EXPLAIN_NONE; i++)
        if (explained[i].event.number == focus) against = explained[i].against.number;
    size_t lost = max / 5, told = max - lost, room = against == EXPLAIN_NONE ? told : told * 2 / 3;
    size_t found = explain_events(t, focus, numbers, room);
    uint64_t first = found ? numbers[0] : focus;
    if (against != EXPLAIN_NONE) found += explain_events(t, against, numbers + found, told - room);
    found += find_losses(t, first, focus, numbers + found, lost);
    return sort_numbers(numbers, found);
}
