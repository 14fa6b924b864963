/* Three-phase commit's read-only functions: status, inspect, fingerprint, invariants. */
#include <inttypes.h>

#include "base/hash.h"
#include "protocol/shared/faces.h"
#include "protocol/shared/view.h"
#include "protocol/three_phase/three_phase.h"

static const char *live_name(const void *live) {
    const struct three_phase_live *x = live;
    static const char *const duties[] = {"", "collecting votes", "telling that all agree", "terminating"};
    static const char *const owns[] = {"none", "prepared", "precommitted"};
    if (x->recovering) return x->blocked ? "recovering, blocked" : "recovering";
    return x->duty ? duties[x->duty & 3] : owns[x->own < 3 ? x->own : 0];
}

static const char *face_name(const void *live, uint8_t *look) {
    const struct three_phase_live *x = live;
    if (x->blocked) *look = CELL_BAD;
    return x->duty == THREE_PRECOMMIT && !x->recovering ? "precommitted" : live_name(live);
}

/* The timeout has a specific name if all active transactions wait for the same kind of message. */
static void face_node(const void *state, struct face *f) {
    static const char *const timeouts[] = {[THREE_NONE] = "decision timeout",
                                           [THREE_COLLECT] = "vote timeout",
                                           [THREE_PRECOMMIT] = "precommit timeout",
                                           [THREE_TERMINATE] = "state request timeout"};
    const struct three_phase_live *first = commit_next(state, NULL), *x = first;
    commit_face(state, f, face_name);
    while (x && x->duty == first->duty) x = commit_next(state, x);
    if (first && !x) f->timeout = timeouts[first->duty & 3];
}

static void face_row(const void *state, struct face_row *row) {
    const struct three_phase_live *x = commit_next(state, NULL);
    while (x && !x->blocked) x = commit_next(state, x);
    transaction_row(state, x ? &x->id : NULL, row);
}

const struct protocol_face three_phase_face = {
    .node = face_node,
    .message = commit_caption,
    .row = face_row,
    .roles = "coordinator participant",
    .cells = transaction_cells,
    .headline = transaction_headline,
    .table = "transactions",
    .story = "The coordinator sends prepare, precommit and commit. "
             "If it crashes, the participants compare their states and decide without it.",
    .transacts = true,
};

void three_phase_inspect(const void *state, inspect_fn *field, void *context) {
    const struct three_phase *t = state;
    commit_inspect_counts(&t->base, field, context);
    commit_inspect(&t->base, field, context, live_name);
}

static uint64_t fold_live(uint64_t f, const struct three_phase_live *x, size_t place) {
    f = hash_fold(hash_fold(f, place), x->id); /* the place is the timer's number */
    f = hash_fold(f, (uint64_t)x->recovering | (uint64_t)x->blocked << 1 | (uint64_t)x->leads << 2 |
                         (uint64_t)x->precommits << 3 | (uint64_t)x->own << 8 | (uint64_t)x->duty << 16);
    f = set_fold(set_fold(hash_fold(f, x->token), &x->everyone), &x->writers);
    return set_fold(set_fold(set_fold(f, &x->awaited), &x->voted), &x->counted);
}

uint64_t three_phase_fingerprint(const void *state) {
    const struct three_phase *t = state;
    uint64_t f = hash_fold(t->base.node, t->base.next);
    f = hash_fold(f, t->base.reserved);
    for (const struct three_phase_live *x = NULL; (x = commit_next(&t->base, x));)
        f = fold_live(f, x, commit_place(&t->base, x));
    f = commit_fold(f, &t->base);
    return hash_fold(hash_fold(hash_fold(f, t->base.begun), t->base.committed), t->base.aborted);
}

/* Whether a participant calls itself blocked changes no message and no decision. */
void three_phase_save_untimed(const void *state, struct buffer *out) {
    const struct three_phase *t = state;
    commit_save(&t->base, out);
    for (const struct three_phase_live *x = NULL; (x = commit_next(&t->base, x));) {
        const struct member_set sets[] = {x->everyone, x->writers, x->awaited, x->voted, x->counted};
        uint64_t flags = (uint64_t)x->recovering | (uint64_t)x->leads << 1 | (uint64_t)x->precommits << 2 |
                         (uint64_t)x->own << 8 | (uint64_t)x->duty << 16;
        commit_save_live(&t->base, x, flags, sets, 5, out);
    }
}

#define HOLDS(fact) VIEW_HOLDS(e, "3pc", t->base.node, fact)

bool three_phase_invariants(const void *state, struct error *e) {
    const struct three_phase *t = state;
    HOLDS(!t->base.out);
    for (const struct three_phase_live *x = NULL; (x = commit_next(&t->base, x));) {
        HOLDS(x->leads || x->own);
        HOLDS(!x->leads || transaction_node(x->id) == t->base.node);
        HOLDS(x->duty != THREE_COLLECT || x->leads);
        HOLDS(!x->recovering || x->duty == THREE_TERMINATE);
        HOLDS(!x->recovering || x->own == OWN_PREPARED);
        HOLDS(!x->blocked || x->recovering);
        HOLDS(set_has(&x->everyone, t->base.slot) && set_holds(&x->everyone, &x->writers));
        HOLDS(commit_outcome(&t->base, x->id) == OUTCOME_UNKNOWN);
    }
    HOLDS(commit_is_sound(&t->base));
    return true;
}
#undef HOLDS
