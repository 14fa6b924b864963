/* Locks that expire, as their holders see them. The clocks of a cluster's clients are the clock of its trace.
 *
 * A client relies on a lock from its grant until the time that it notes, or until it releases it. No later token of
 * that lock may be known before then. Once one is known, a write that begins with an earlier token must be refused. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/lookup.h"
#include "base/random.h"
#include "check/checker.h"

enum { EXCLUSION, FENCING };

struct seen_lock {
    uint64_t name;
    uint64_t token; /* the highest so far */
    int64_t until;  /* of that token */
    uint16_t holder;
};

struct seen_token {
    uint64_t token;
    size_t lock;      /* its place */
    int64_t replaced; /* when a higher token of its lock was first known; INT64_MAX: never */
};

struct seen_locks {
    ARRAY(struct seen_lock) locks;
    ARRAY(struct seen_token) tokens;
    struct lookup lock_places, token_places;
    uint64_t budget;
};

static struct seen_token *token_find(const struct seen_locks *s, uint64_t token) {
    for (struct probe p = lookup_probe(&s->token_places, random_mix(token)); lookup_next(&p);)
        if (s->tokens.at[p.place].token == token) return &s->tokens.at[p.place];
    return NULL;
}

static size_t lock_place(struct seen_locks *s, uint64_t name) {
    for (struct probe p = lookup_probe(&s->lock_places, name); lookup_next(&p);)
        if (s->locks.at[p.place].name == name) return p.place;
    lookup_add(&s->lock_places, name, s->locks.count);
    return array_push(&s->locks, (struct seen_lock){.name = name});
}

static struct seen_token *token_add(struct seen_locks *s, const qrt_event *e) {
    lookup_add(&s->token_places, random_mix(e->term), s->tokens.count);
    array_push(&s->tokens, (struct seen_token){e->term, lock_place(s, e->value), INT64_MAX});
    return array_last(&s->tokens);
}

static void on_grant(struct seen_locks *s, struct judge *j, const qrt_event *e) {
    struct seen_token *t = token_find(s, e->term);
    unsigned client = (uint16_t)(e->node - QRT_CLIENT);
    int64_t until = (int64_t)e->link;
    judge_count(j, EXCLUSION);
    if (t && e->detail == QRT_LOCK_GRANTED)
        judge_violate(j, EXCLUSION, against(KIND(LOCK), 0, e->term, 0),
                      "c%u gets the token %" PRIu64 ", which was given out before", client, e->term);
    if (!t) t = token_add(s, e);
    struct seen_lock *l = &s->locks.at[t->lock];
    struct counterpart other = against(KIND(LOCK), l->holder, l->token, 0);
    unsigned holder = (uint16_t)(l->holder - QRT_CLIENT);
    if (e->term < l->token) { /* a late answer is harmless if its time is over */
        if (t->replaced == INT64_MAX) t->replaced = e->time;
        if (until > e->time)
            judge_violate(j, EXCLUSION, other,
                          "c%u holds a lock with token %" PRIu64 ", although c%u has got it with token %" PRIu64,
                          client, e->term, holder, l->token);
    } else if (e->term > l->token) {
        if (l->until > e->time)
            judge_violate(j, EXCLUSION, other,
                          "c%u gets a lock with token %" PRIu64 ", while c%u holds it with token %" PRIu64
                          " for another %" PRId64 " us",
                          client, e->term, holder, l->token, (l->until - e->time) / 1000);
        if (l->token) token_find(s, l->token)->replaced = e->time;
        *l = (struct seen_lock){l->name, e->term, until, e->node};
    } else if (until > l->until) {
        l->until = until;
    }
}

static void on_write(const struct seen_locks *s, struct judge *j, const qrt_event *e) {
    const struct seen_token *t = token_find(s, e->term);
    if (!t) return judge_unknown(j, FENCING, "no client of this run has got the token %" PRIu64, e->term);
    const struct seen_lock *l = &s->locks.at[t->lock];
    judge_count(j, FENCING);
    if (t->replaced < (int64_t)e->link)
        judge_violate(j, FENCING, against(KIND(LOCK), l->holder, l->token, 0),
                      "c%u has written with token %" PRIu64
                      ", although its lock had a higher token before the write began",
                      (uint16_t)(e->node - QRT_CLIENT), e->term);
}

static void on_release(struct seen_locks *s, const qrt_event *e) {
    const struct seen_token *t = token_find(s, e->term);
    if (t && s->locks.at[t->lock].token == t->token) s->locks.at[t->lock].until = e->time;
}

static uint64_t seen_memory(const void *state) {
    const struct seen_locks *s = state;
    return 3 * (s->locks.count * sizeof *s->locks.at + s->tokens.count * sizeof *s->tokens.at);
}

static void seen_event(void *state, struct judge *j, const qrt_event *e) {
    struct seen_locks *s = state;
    if (seen_memory(s) > s->budget)
        j->spent = true;
    else if (e->detail == QRT_LOCK_WROTE)
        on_write(s, j, e);
    else if (e->detail == QRT_LOCK_RELEASED)
        on_release(s, e);
    else
        on_grant(s, j, e);
}

static void *seen_create(const struct check_config *config) {
    return mem_copy(&(struct seen_locks){.budget = config->memory}, sizeof(struct seen_locks));
}

static void seen_destroy(void *state) {
    struct seen_locks *s = state;
    array_free(&s->locks);
    array_free(&s->tokens);
    lookup_free(&s->lock_places);
    lookup_free(&s->token_places);
    free(s);
}

static void *seen_clone(const void *state) {
    const struct seen_locks *from = state;
    struct seen_locks *s = mem_copy(from, sizeof *from);
    array_copy(&s->locks, &from->locks);
    array_copy(&s->tokens, &from->tokens);
    lookup_clone(&s->lock_places, &from->lock_places);
    lookup_clone(&s->token_places, &from->token_places);
    return s;
}

static const struct property_entry properties[] = {
    [EXCLUSION] = {"lock-exclusion", "no two clients hold a lock at once, and its tokens only grow",
                   "grant(s) or renewal(s)"},
    [FENCING] = {"lock-fencing", "a write with a token is refused once its lock has a higher token", "write(s)"},
};

const struct checker locks_checker = {
    .name = "lock-exclusion",
    .kinds = KIND(LOCK),
    .properties = properties,
    .property_count = 2,
    .create = seen_create,
    .destroy = seen_destroy,
    .memory = seen_memory,
    .clone = seen_clone,
    .event = seen_event,
    .on_use = true,
};
