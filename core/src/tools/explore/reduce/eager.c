/* See eager.h. */
#include "tools/explore/reduce/eager.h"

#define EAGER_MAX 32u /* after one step: stateless nodes may answer each other for ever */

struct haste {
    struct forgetting *forgetting;
    struct system *system;
    struct words *state;
    struct actions *taken;
};

bool eager_sends_news(struct forgetting *f, struct system *s, const struct words *state, const struct reaction *r) {
    for (uint32_t i = r->sent, end = i + r->sent_count; i < end; i++) {
        uint32_t message = s->nodes.sent.at[i];
        if (system_queues(s, message) || message >> WAITS_SHIFT) return true;
        if (!forget_drops(f, s, state->at, message) && !system_has_message(s, state->at, state->count, message))
            return true;
    }
    return false;
}

static void try_eager(const struct haste *h, struct action a) {
    struct system *s = h->system;
    const struct reaction *r = system_reaction(s, h->state->at, &a);
    if (r->to != r->from || !r->sent_count || h->taken->count == EAGER_MAX) return;
    for (uint32_t i = r->sent, end = i + r->sent_count; i < end; i++)
        if (system_queues(s, s->nodes.sent.at[i])) return; /* it would hold up later messages */
    uint32_t account = system_tally(s, h->state->at)->account;
    if (system_judge(s, account, r) != account) return;
    size_t before = h->state->count;
    for (uint32_t i = r->sent, end = i + r->sent_count; i < end; i++)
        if (!forget_drops(h->forgetting, s, h->state->at, s->nodes.sent.at[i]))
            system_send(s, h->state, s->nodes.sent.at[i]);
    if (h->state->count > before) actions_add(h->taken, a.node, a.input);
}

static void try_delivery(const struct haste *h, uint32_t message) {
    if (system_queues(h->system, message)) return;
    try_eager(h, (struct action){h->system->nodes.parcels.at[message].to, {.kind = INPUT_MESSAGE, .what = message}});
}

static void try_sent(const struct haste *h, const struct reaction *r) {
    for (uint32_t i = r->sent, end = i + r->sent_count; i < end; i++) try_delivery(h, h->system->nodes.sent.at[i]);
}

/* New messages move the others to the right, so the loop meets some twice, but misses none. */
static void try_node(const struct haste *h, uint16_t node) {
    const struct system *s = h->system;
    uint32_t timers = system_has_free_timers(s) ? place_next_timers(&s->nodes.places.at[h->state->at[node - 1]]) : 0;
    for (; timers; timers &= timers - 1)
        try_eager(h, (struct action){node, {.kind = INPUT_TIMER, .what = (uint32_t)__builtin_ctz(timers)}});
    for (size_t i = system_header(s); i < h->state->count; i++)
        if (s->nodes.parcels.at[h->state->at[i]].to == node) try_delivery(h, h->state->at[i]);
}

void eager_after(struct forgetting *f, struct system *s, uint32_t reaction, struct words *state,
                 struct actions *taken) {
    const struct haste h = {f, s, state, taken};
    if (system_is_unborn(s, state->at)) return;
    try_node(&h, s->nodes.places.at[s->nodes.reactions.at[reaction].to].node);
    try_sent(&h, &s->nodes.reactions.at[reaction]);
    for (size_t i = 0; i < taken->count; i++) try_sent(&h, system_reaction(s, state->at, &taken->at[i]));
}
