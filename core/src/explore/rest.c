/* See rest.h. */
#include "explore/rest.h"

#include <stdlib.h>

static bool is_down(const struct system *s, const uint32_t *state, uint16_t node) {
    return s->nodes.places[state[node - 1]].down;
}

/* Whether a message that must arrive changes the state, with any outcome of the receiver's draws. */
static bool awaits_message(struct system *s, const uint32_t *state, size_t count) {
    struct actions all = {0};
    struct words to = {0};
    bool moves = false;
    if (!s->bounds.lossless) return false;
    system_actions(s, state, count, &all);
    for (const struct action *a = all.at; a < all.at + all.count && !moves; a++) {
        if (a->input.kind != INPUT_MESSAGE || a->input.crash || a->input.disk || a->input.stays) continue;
        bool may_be_lost = is_down(s, state, a->node) || is_down(s, state, s->nodes.parcels[a->input.what].from);
        moves = !may_be_lost && system_take(s, state, count, a, &to);
    }
    free(all.at);
    free(to.at);
    return moves;
}

bool rest_violates(struct system *s, const uint32_t *state, size_t count) {
    if (!s->judges.ends) return false;
    for (uint16_t i = 0; i < s->node_count; i++)
        if (s->nodes.places[state[i]].timers) return false;
    if (awaits_message(s, state, count)) return false;
    s->judges.rests++;
    return s->judges.due = s->judges.accounts[state[s->node_count]].owes;
}
