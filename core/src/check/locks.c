/* Locks that expire, as their holders see them. The clocks of a cluster's clients are the clock of its trace.
 *
 * A client relies on a lock from its grant until the time that it notes, or until it releases it. No later token of
 * that lock may be known before then. Once one is known, a write that begins with an earlier token must be refused. */
#include <inttypes.h>
#include <stdlib.h>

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
    struct seen_lock *locks;
    struct seen_token *tokens;
    size_t lock_count, lock_capacity, token_count, token_capacity;
    struct lookup lock_places, token_places;
    uint64_t budget;
};

static struct seen_token *token_find(const struct seen_locks *s, uint64_t token) {
    for (struct probe p = lookup_probe(&s->token_places, random_mix(token)); lookup_next(&p);)
        if (s->tokens[p.place].token == token) return &s->tokens[p.place];
    return NULL;
}

static size_t lock_place(struct seen_locks *s, uint64_t name) {
    for (struct probe p = lookup_probe(&s->lock_places, name); lookup_next(&p);)
        if (s->locks[p.place].name == name) return p.place;
    lookup_add(&s->lock_places, name, s->lock_count);
    s->locks = mem_grow(s->locks, &s->lock_capacity, s->lock_count + 1, sizeof *s->locks);
    s->locks[s->lock_count] = (struct seen_lock){.name = name};
    return s->lock_count++;
}

static struct seen_token *token_add(struct seen_locks *s, const qrt_event *e) {
    lookup_add(&s->token_places, random_mix(e->term), s->token_count);
    s->tokens = mem_grow(s->tokens, &s->token_capacity, s->token_count + 1, sizeof *s->tokens);
    s->tokens[s->token_count] = (struct seen_token){e->term, lock_place(s, e->value), INT64_MAX};
    return &s->tokens[s->token_count++];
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
    struct seen_lock *l = &s->locks[t->lock];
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
    const struct seen_lock *l = &s->locks[t->lock];
    judge_count(j, FENCING);
    if (t->replaced < (int64_t)e->link)
        judge_violate(j, FENCING, against(KIND(LOCK), l->holder, l->token, 0),
                      "c%u has written with token %" PRIu64
                      ", although its lock had a higher token before the write began",
                      (uint16_t)(e->node - QRT_CLIENT), e->term);
}

static void on_release(struct seen_locks *s, const qrt_event *e) {
    const struct seen_token *t = token_find(s, e->term);
    if (t && s->locks[t->lock].token == t->token) s->locks[t->lock].until = e->time;
}

static uint64_t seen_memory(const void *state) {
    const struct seen_locks *s = state;
    return 3 * (s->lock_count * sizeof *s->locks + s->token_count * sizeof *s->tokens);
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
    free(s->locks);
    free(s->tokens);
    lookup_free(&s->lock_places);
    lookup_free(&s->token_places);
    free(s);
}

static void *seen_clone(const void *state) {
    const struct seen_locks *from = state;
    struct seen_locks *s = mem_copy(from, sizeof *from);
    s->locks = mem_copy_array(from->locks, from->lock_count, &s->lock_capacity, sizeof *s->locks);
    s->tokens = mem_copy_array(from->tokens, from->token_count, &s->token_capacity, sizeof *s->tokens);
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
