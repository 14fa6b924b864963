/* Two-phase commit's read-only functions: status, inspect, fingerprint, invariants. */
#include <inttypes.h>

#include "base/hash.h"
#include "protocol/shared/faces.h"
#include "protocol/shared/view.h"
#include "protocol/two_phase/two_phase.h"

struct tally {
    unsigned collecting, telling, prepared, blocked;
};

static struct tally tally_of(const struct two_phase *t) {
    struct tally n = {0};
    for (const struct two_phase_live *x = NULL; (x = commit_next(&t->base, x));) {
        n.collecting += x->duty == DUTY_COLLECT;
        n.telling += x->duty > DUTY_COLLECT;
        n.prepared += x->prepared;
        n.blocked += x->blocked;
    }
    return n;
}

static const char *live_name(const void *live) {
    const struct two_phase_live *x = live;
    static const char *const duties[] = {"prepared", "collecting votes", "telling commit", "telling abort"};
    return x->blocked ? "blocked" : duties[x->duty & 3];
}

static const char *face_name(const void *live, uint8_t *look) {
    const struct two_phase_live *x = live;
    *look = x->blocked ? CELL_BAD : x->duty > DUTY_COLLECT ? CELL_FINAL : CELL_OPEN;
    return x->duty == DUTY_TELL_COMMIT ? "committed" : x->duty == DUTY_TELL_ABORT ? "aborted" : live_name(live);
}

/* The timeout has a specific name if all active transactions wait for the same kind of message. */
static void face_node(const void *state, struct face *f) {
    static const char *const timeouts[] = {[DUTY_NONE] = "decision timeout",
                                           [DUTY_COLLECT] = "vote timeout",
                                           [DUTY_TELL_COMMIT] = "retry timeout",
                                           [DUTY_TELL_ABORT] = "timeout"};
    const struct two_phase_live *first = commit_next(state, NULL), *x = first;
    commit_face(state, f, face_name);
    while (x && x->duty == first->duty) x = commit_next(state, x);
    if (first && !x) f->timeout = timeouts[first->duty];
}

static void face_row(const void *state, struct face_row *row) {
    const struct two_phase_live *x = commit_next(state, NULL);
    while (x && !x->blocked) x = commit_next(state, x);
    transaction_row(state, x ? &x->id : NULL, row);
}

const struct protocol_face two_phase_face = {
    .node = face_node,
    .message = commit_caption,
    .row = face_row,
    .roles = "coordinator participant",
    .cells = transaction_cells,
    .headline = transaction_headline,
    .table = "transactions",
    .story = "The coordinator sends prepare, and commits if all participants vote yes. "
             "A participant that has voted yes must wait for the decision. "
             "A coordinator that restarts without a decision on its disk answers abort.",
    .transacts = true,
};

void two_phase_inspect(const void *state, inspect_fn *field, void *context) {
    const struct two_phase *t = state;
    static const char *const forms[] = {"presumed-nothing", "presumed-abort", "participant-initiated",
                                        "presumed-commit"};
    struct tally n = tally_of(t);
    field(context, "form", forms[t->options.form]);
    commit_inspect_counts(&t->base, field, context);
    view_number(field, context, "collecting", n.collecting);
    view_number(field, context, "telling", n.telling);
    view_number(field, context, "prepared", n.prepared);
    view_number(field, context, "blocked", n.blocked);
    view_number(field, context, "remembered", commit_remembered(&t->base));
    commit_inspect(&t->base, field, context, live_name);
}

static uint64_t fold_live(uint64_t f, const struct two_phase_live *x, size_t place) {
    f = hash_fold(hash_fold(f, place), x->id); /* the place is the timer's number */
    f = hash_fold(f, (uint64_t)x->prepared | (uint64_t)x->blocked << 1 | (uint64_t)x->yes << 2 |
                         (uint64_t)x->duty << 8 | (uint64_t)x->rounds << 16);
    f = hash_fold(hash_fold(f, x->token), x->digest);
    f = set_fold(set_fold(f, &x->awaited), &x->voted);
    return set_fold(set_fold(f, &x->owed), &x->peers);
}

uint64_t two_phase_fingerprint(const void *state) {
    const struct two_phase *t = state;
    uint64_t f = hash_fold(t->base.node, (uint64_t)t->gap);
    f = hash_fold(hash_fold(f, t->base.next), t->base.reserved);
    for (const struct two_phase_live *x = NULL; (x = commit_next(&t->base, x));)
        f = fold_live(f, x, commit_place(&t->base, x));
    f = commit_fold(f, &t->base);
    f = hash_bytes(t->base.lazy.data, t->base.lazy.size, f);
    return hash_fold(hash_fold(hash_fold(f, t->base.begun), t->base.committed), t->base.aborted);
}

/* How often a participant has asked, and whether it calls itself blocked, changes no message and no decision. */
void two_phase_save_untimed(const void *state, struct buffer *out) {
    const struct two_phase *t = state;
    commit_save(&t->base, out);
    for (const struct two_phase_live *x = NULL; (x = commit_next(&t->base, x));) {
        const struct member_set sets[] = {x->awaited, x->voted, x->owed, x->peers};
        commit_save_live(&t->base, x, (uint64_t)x->prepared | (uint64_t)x->yes << 1 | (uint64_t)x->duty << 8, sets, 4,
                         out);
    }
}

#define HOLDS(fact) VIEW_HOLDS(e, "2pc", t->base.node, fact)

static bool live_invariants(const struct two_phase *t, const struct two_phase_live *x, struct error *e) {
    bool manages = commit_manager(&t->base, x->id) == t->base.node;
    HOLDS(x->prepared || x->duty);
    HOLDS(!x->duty || manages);
    HOLDS(!x->blocked || x->prepared);
    HOLDS(x->duty != DUTY_COLLECT || set_is_empty(&x->owed));
    HOLDS(x->duty != DUTY_TELL_COMMIT || (set_is_empty(&x->awaited) && !set_is_empty(&x->owed)));
    HOLDS(x->duty != DUTY_COLLECT || !set_is_empty(&x->awaited));
    HOLDS(!set_has(&x->owed, t->base.slot) && !set_has(&x->peers, t->base.slot));
    return true;
}

bool two_phase_invariants(const void *state, struct error *e) {
    const struct two_phase *t = state;
    HOLDS(!t->base.out);
    for (const struct two_phase_live *x = NULL; (x = commit_next(&t->base, x));)
        if (!live_invariants(t, x, e)) return false;
    HOLDS(commit_is_sound(&t->base));
    return true;
}
#undef HOLDS
