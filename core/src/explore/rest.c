/* See rest.h. */
#include "explore/rest.h"

#include <stdlib.h>

static bool is_down(const struct system *s, const uint32_t *state, uint16_t node) {
    return s->nodes.places[state[node - 1]].down;
}

bool rest_violates(struct system *s, const uint32_t *state, size_t count) {
    if (!s->judges.ends) return false;
    for (uint16_t i = 0; i < s->node_count; i++)
        if (s->nodes.places[state[i]].timers || place_is_writing(&s->nodes.places[state[i]])) return false;
    for (size_t i = system_header(s); i < count && s->bounds.lossless; i++) {
        const struct parcel *p = &s->nodes.parcels[state[i]];
        if (!is_down(s, state, p->from) && !is_down(s, state, p->to)) return false;
    }
    s->judges.rests++;
    return s->judges.due = s->judges.accounts[state[s->node_count]].owes;
}

/* Whether an endless run could take the step again and again, and would not come to rest. */
static bool may_repeat(const struct reaction *r) {
    return r->input.kind == INPUT_MESSAGE && (r->from != r->to || r->sent_count);
}

/* Whether messages can lead a node round a cycle of its places. Removes the places that no such step leads to, and then
 * their steps (Kahn 1962). */
static bool has_cycle(const struct nodes *n) {
    uint32_t *entries = mem_zero(n->place_count, sizeof *entries), *last = mem_zero(n->place_count, sizeof *last);
    uint32_t *earlier = mem_zero(n->reaction_count + 1, sizeof *earlier); /* a list for each place: reactions + 1 */
    struct words removed = {0};
    for (uint32_t i = 0; i < n->reaction_count; i++) {
        const struct reaction *r = &n->reactions[i];
        if (!may_repeat(r)) continue;
        entries[r->to]++;
        earlier[i + 1] = last[r->from];
        last[r->from] = i + 1;
    }
    for (uint32_t place = 0; place < n->place_count; place++)
        if (!entries[place]) words_put(&removed, place);
    for (size_t i = 0; i < removed.count; i++)
        for (uint32_t r = last[removed.at[i]]; r; r = earlier[r])
            if (!--entries[n->reactions[r - 1].to]) words_put(&removed, n->reactions[r - 1].to);
    free(entries);
    free(last);
    free(earlier);
    free(removed.at);
    return removed.count < n->place_count;
}

bool rest_leaves_debts(const struct search *s) {
    const struct system *y = &s->system;
    bool owes = false, timers = false;
    for (size_t i = 0; i < y->judges.account_count; i++) owes = owes || y->judges.accounts[i].owes;
    for (size_t i = 0; i < y->nodes.place_count; i++) timers = timers || y->nodes.places[i].timers;
    return owes && (timers || (y->bounds.lossless && (s->cut || has_cycle(&y->nodes))));
}
