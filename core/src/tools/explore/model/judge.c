/* See judge.h.
 *
 * If the checkers can save their state (checkers_save), lists with the same saved state are one account, and the first
 * list represents it.
 *
 * The checker of consensus cannot. Its lists are sorted into a canonical order: roles, proposals and ballots, as sets;
 * then each node's starts and decisions, in the order in which the node made them. While nothing is violated, this
 * order tells the checkers the same: each decision came after its proposal and its quorum, and nodes do not
 * disagree. */
#include "tools/explore/model/judge.h"

#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "user/rules.h"

#define UNREAD UINT32_MAX /* in `numbers`: the checkers do not read this event */
#define KINDS (KIND(STATE) | KIND(PROPOSE) | KIND(BALLOT) | KIND(START) | KIND(DECIDE))

struct fingerprint fingerprint_of(const void *data, size_t size) {
    XXH128_hash_t h = XXH3_128bits(data, size);
    return (struct fingerprint){h.low64, h.high64};
}

void judges_init(struct judges *j, const struct check_config *config) {
    struct checkers *c = checkers_new(config);
    *j = (struct judges){.config = *config};
    j->saves = checkers_save(c, &j->saved);
    size_t count;
    const struct property *all = checkers_properties(c, &count);
    for (size_t i = 0; i < count; i++) j->ends = j->ends || all[i].at_end;
    for (size_t i = 0; i < count; i++) j->kinds |= checkers_acts(all[i].name);
    j->unknown = mem_zero(count + 1, sizeof *j->unknown);
    j->property_count = count;
    j->before = mem_zero(2 * count + 1, sizeof *j->before);
    j->after = j->before + count;
    checkers_free(c);
    array_push(&j->accounts, (struct account){.print = fingerprint_of("", 0)});
    lookup_add(&j->accounts_by, j->accounts.at[0].print.low, 0);
}

void judges_free(struct judges *j) {
    array_free(&j->events);
    array_free(&j->numbers);
    array_free(&j->lists);
    array_free(&j->accounts);
    array_free(&j->made);
    free(j->unknown);
    array_free(&j->counted);
    free(j->before);
    buffer_free(&j->saved);
    lookup_free(&j->events_by);
    lookup_free(&j->accounts_by);
    lookup_free(&j->made_by);
}

uint64_t judges_memory(const struct judges *j) {
    return (j->lists.capacity + j->numbers.capacity) * sizeof(uint32_t) + array_bytes(&j->accounts) +
           array_bytes(&j->made) + (j->made_by.size + j->accounts_by.size) * sizeof *j->made_by.slots;
}

static uint32_t event_of(struct judges *j, const qrt_event *e) {
    uint64_t hash = hash_bytes(e, sizeof *e, 0);
    for (struct probe p = lookup_probe(&j->events_by, hash); lookup_next(&p);)
        if (!memcmp(&j->events.at[p.place], e, sizeof *e)) return p.place;
    lookup_add(&j->events_by, hash, j->events.count);
    return (uint32_t)array_push(&j->events, *e);
}

/* Feeds the events of that account to the sink, and returns their number. */
static size_t feed(const struct judges *j, const struct account *a, struct trace_sink sink) {
    size_t fed = a->before ? feed(j, &j->accounts.at[a->before], sink) : 0;
    for (uint32_t i = 0; i < a->count; i++) sink.event(sink.context, &j->events.at[j->lists.at[a->at + i]], fed++);
    return fed;
}

struct checkers *judges_checkers(const struct judges *j, uint32_t account) {
    struct checkers *c = checkers_new(&j->config);
    feed(j, &j->accounts.at[account], checkers_sink(c));
    checkers_end(c, j->due ? DEBTS_DUE : DEBTS_WAIVED, 0);
    return c;
}

/* Checkers that have seen one more event after that account. Notes for which properties it was evidence. */
static struct checkers *judge_after(struct judges *j, uint32_t account, uint32_t event) {
    struct checkers *c = checkers_new(&j->config);
    struct trace_sink sink = checkers_sink(c);
    size_t fed = feed(j, &j->accounts.at[account], sink), n = j->property_count;
    checkers_evidence(c, j->before);
    sink.event(sink.context, &j->events.at[event], fed);
    checkers_evidence(c, j->after);
    array_reach(&j->counted, (event + 1u) * n);
    for (size_t i = 0; i < n; i++) j->counted.at[event * n + i] |= j->after[i] > j->before[i];
    checkers_end(c, j->due ? DEBTS_DUE : DEBTS_WAIVED, 0);
    return c;
}

uint64_t judges_evidence(const struct judges *j, size_t property) {
    uint64_t events = 0;
    for (size_t i = property; i < j->counted.count; i += j->property_count) events += j->counted.at[i];
    return events;
}

/* The sort key of an event in an account. Events of a set are also sorted by their number. */
static uint64_t rank(const struct judges *j, uint32_t event) {
    const qrt_event *e = &j->events.at[event];
    switch (e->kind) {
    case QRT_KIND_STATE: return event;
    case QRT_KIND_PROPOSE: return UINT64_C(1) << 32 | event;
    case QRT_KIND_BALLOT: return UINT64_C(2) << 32 | event;
    default: return (uint64_t)(e->node + 2) << 32;
    }
}

/* Moves the last event to its place, or drops it if it adds nothing: a set has it already, or it is a start without a
 * decision of that node since its last start. Returns the new length. */
static size_t arrange(const struct judges *j, uint32_t *list, size_t count) {
    uint32_t last = list[count - 1];
    const qrt_event *e = &j->events.at[last];
    size_t at = count - 1;
    while (at && rank(j, list[at - 1]) > rank(j, last)) at--;
    const qrt_event *before = at ? &j->events.at[list[at - 1]] : NULL;
    bool decided = before && before->kind == QRT_KIND_DECIDE && before->node == e->node;
    bool known = at && list[at - 1] == last && e->kind != QRT_KIND_DECIDE;
    if (known || (e->kind == QRT_KIND_START && !decided)) return count - 1;
    memmove(list + at + 1, list + at, (count - 1 - at) * sizeof *list);
    list[at] = last;
    return count;
}

static void note_unknown(struct judges *j, const struct checkers *c) {
    size_t count;
    const struct property *all = checkers_properties(c, &count);
    for (size_t i = 0; i < count; i++)
        if (all[i].verdict == VERDICT_UNKNOWN && !*j->unknown[i])
            text_format(j->unknown[i], sizeof j->unknown[i], "%s",
                        *all[i].text ? all[i].text : "a run could not be checked");
}

/* A sorted list is stored whole. Otherwise only the last event is stored, with a link to the account before it. */
static uint32_t account_of(struct judges *j, uint32_t from, uint32_t event) {
    uint32_t copied = j->saves ? 0 : j->accounts.at[from].count;
    struct account a = {.before = j->saves ? from : 0, .at = (uint32_t)j->lists.count, .count = copied + 1};
    array_reserve(&j->lists, j->lists.count + a.count);
    uint32_t *list = j->lists.at + a.at;
    memcpy(list, j->lists.at + j->accounts.at[from].at, copied * sizeof *list);
    list[copied] = event;
    struct checkers *c = judge_after(j, from, event);
    a.violated = checkers_violated(c);
    for (size_t i = 0; i < j->property_count; i++) a.has_evidence = a.has_evidence || j->after[i];
    a.owes = checkers_owed(c);
    note_unknown(j, c);
    buffer_clear(&j->saved);
    if (a.violated) {
        buffer_printf(&j->saved, "violated by %u after %u", event, from);
    } else if (j->saves) {
        checkers_save(c, &j->saved);
    } else {
        a.count = (uint32_t)arrange(j, list, a.count);
        buffer_append(&j->saved, list, a.count * sizeof *list);
    }
    checkers_free(c);
    a.print = fingerprint_of(j->saved.data, j->saved.size);
    for (struct probe p = lookup_probe(&j->accounts_by, a.print.low); lookup_next(&p);)
        if (fingerprint_same(j->accounts.at[p.place].print, a.print)) return p.place;
    array_reserve(&j->accounts, j->accounts.count + 1);
    lookup_add(&j->accounts_by, a.print.low, j->accounts.count);
    j->accounts.at[j->accounts.count] = a;
    j->lists.count += a.count;
    return (uint32_t)j->accounts.count++;
}

/* Clears the fields that the checker of consensus does not read. False: it does not read the event at all. */
static bool narrow(qrt_event *e) {
    bool accepts = e->detail == QRT_BALLOT_ACCEPT || e->detail == QRT_BALLOT_ACCEPTED;
    if (!kind_in(e->kind, KINDS) || (e->kind == QRT_KIND_BALLOT && !accepts)) return false;
    if (e->kind == QRT_KIND_START) *e = (qrt_event){.node = e->node, .kind = e->kind};
    e->peer = 0;
    e->link = 0;
    return true;
}

static uint64_t entry_hash(uint32_t account, uint32_t event) {
    return ((uint64_t)account << 32 | event) * UINT64_C(0x9e3779b97f4a7c15) >> 32;
}

/* The account after that event; UINT32_MAX: it was never entered there. */
static uint32_t made_of(const struct judges *j, uint32_t account, uint32_t event) {
    for (struct probe p = lookup_probe(&j->made_by, entry_hash(account, event)); lookup_next(&p);)
        if (j->made.at[p.place].from == account && j->made.at[p.place].event == event) return j->made.at[p.place].to;
    return UINT32_MAX;
}

/* Runs the checkers, if need be. It is not inlined, to keep judges_enter short. */
static __attribute__((noinline)) uint32_t enter_uncached(struct judges *j, uint32_t account, const qrt_event *all,
                                                         size_t at) {
    qrt_event told = all[at];
    if (j->frozen) {
        j->missed = true;
        return account;
    }
    array_reach(&j->numbers, at + 1);
    bool idle = rule_is_mark(&told) || (j->config.no_lemmas && told.kind == QRT_KIND_BALLOT);
    j->numbers.at[at] = !idle && (j->saves || narrow(&told)) ? event_of(j, &told) + 1 : UNREAD;
    if (j->numbers.at[at] == UNREAD) return account;
    uint32_t event = j->numbers.at[at] - 1, to = made_of(j, account, event);
    if (to != UINT32_MAX) return to;
    to = account_of(j, account, event);
    lookup_add(&j->made_by, entry_hash(account, event), j->made.count);
    array_push(&j->made, (struct entry_made){account, event, to});
    return to;
}

uint32_t judges_enter(struct judges *j, uint32_t account, const qrt_event *all, size_t at) {
    uint32_t number = at < j->numbers.count ? j->numbers.at[at] : 0;
    if (number == UNREAD) return account;
    uint32_t to = number ? made_of(j, account, number - 1) : UINT32_MAX;
    return to != UINT32_MAX ? to : enter_uncached(j, account, all, at);
}
