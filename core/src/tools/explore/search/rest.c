/* See rest.h. */
#include "tools/explore/search/rest.h"

#include <stdlib.h>

static bool is_down(const struct system *s, const uint32_t *state, uint16_t node) {
    return s->nodes.places.at[state[node - 1]].down;
}

static bool changes_nothing(struct system *s, const uint32_t *state, uint32_t message) {
    struct action a = {s->nodes.parcels.at[message].to, {.kind = INPUT_MESSAGE, .what = message}};
    const struct reaction *r = system_reaction(s, state, &a);
    return r->to == r->from && !r->sent_count && !r->event_count;
}

static bool must_arrive(struct system *s, const uint32_t *state, uint32_t message) {
    const struct parcel *p = &s->nodes.parcels.at[message];
    if (is_down(s, state, p->from) || is_down(s, state, p->to)) return false;
    return s->bounds.lossless || (parcel_is_own(p) && !changes_nothing(s, state, message));
}

bool rest_violates(struct system *s, const uint32_t *state, size_t count) {
    if (!s->judges.ends) return false;
    for (uint16_t i = 0; i < s->node_count; i++)
        if (s->nodes.places.at[state[i]].timers || place_is_writing(&s->nodes.places.at[state[i]])) return false;
    for (size_t i = system_header(s); i < count && (s->bounds.lossless || s->nodes.met.own_message); i++)
        if (must_arrive(s, state, state[i])) return false;
    s->judges.rests++;
    return s->judges.due = system_account(s, state)->owes;
}

/* Whether messages may cause each other for ever. A delivery can happen again and again only if other such deliveries
 * send its message, and bring its node back to its place. This removes all others, round by round.
 * It sees only the reactions of single nodes, so it may take a finite exchange for an endless one. */
static bool messages_may_go_on(const struct nodes *n) {
    scoped_array struct words left = {};
    for (uint32_t i = 0; i < n->reactions.count; i++)
        if (n->reactions.at[i].input.kind == INPUT_MESSAGE) words_put(&left, i);
    for (size_t before = 0; left.count && left.count != before;) {
        bool *sent = mem_zero(n->parcels.count, sizeof *sent), *entered = mem_zero(n->places.count, sizeof *entered);
        for (size_t i = 0; i < left.count; i++) {
            const struct reaction *r = &n->reactions.at[left.at[i]];
            entered[r->to] = entered[r->to] || r->from != r->to;
            for (uint32_t k = 0; k < r->sent_count; k++) sent[parcel_in(n->sent.at[r->sent + k])] = true;
        }
        before = left.count;
        left.count = 0;
        for (size_t i = 0; i < before; i++) {
            const struct reaction *r = &n->reactions.at[left.at[i]];
            if (sent[r->input.what] && (r->from == r->to || entered[r->from])) left.at[left.count++] = left.at[i];
        }
        free(sent);
        free(entered);
    }
    return left.count;
}

static bool sets_timers(const struct nodes *n) {
    for (size_t i = 0; i < n->places.count; i++)
        if (n->places.at[i].timers) return true;
    return false;
}

bool rest_leaves_debts(const struct search *s) {
    const struct system *y = &s->system;
    bool owes = false;
    for (size_t i = 0; i < y->judges.accounts.count; i++) owes = owes || y->judges.accounts.at[i].owes;
    if (!owes || sets_timers(&y->nodes)) return owes;
    if (!y->bounds.lossless && !y->nodes.met.own_message) return false;
    return !nodes_tracked(&y->nodes) || s->cut || messages_may_go_on(&y->nodes);
}

bool rest_holds_timers(const struct system *s) {
    const struct nodes *n = &s->nodes;
    bool waits = n->protocol->user && system_timers_wait(s);
    return waits && s->bounds.timeouts && sets_timers(n) && messages_may_go_on(n);
}
