/* See situations.h. */
#include "tools/draw/situations.h"

#include "base/hash.h"
#include "fault/aim.h"

static void reach(struct situations *s, uint64_t situation, int64_t now) {
    int64_t *first = &s->first[random_mix(situation) % SITUATIONS];
    if (!*first) *first = now + 1;
}

/* How many nodes have each role, in the highest term and in earlier ones: none, one or several. */
static uint64_t roles_of(struct cluster *c) {
    struct cluster_seen seen;
    uint8_t counts[16][2] = {{0}};
    uint64_t highest = 0;
    c->class->look(c->runtime, 0, &seen);
    for (uint16_t i = 1; i <= seen.nodes; i++)
        if (seen.node[i].status.term > highest) highest = seen.node[i].status.term;
    for (uint16_t i = 1; i <= seen.nodes; i++) {
        const struct protocol_status *node = &seen.node[i].status;
        uint8_t *count = &counts[node->role % 16][node->term == highest];
        if (*count < 2 && node->role != QRT_ROLE_FOLLOWER && node->role != QRT_ROLE_NONE) ++*count;
    }
    return hash_bytes(counts, sizeof counts, 0);
}

static void see(void *situations, const struct step_done *step, int64_t now) {
    struct situations *s = situations;
    if (now >= s->until) return;
    uint64_t kind = step_kind(step) + step->late;
    for (size_t i = 0; i < step->types.count; i++) kind += random_mix(step->types.all[i]);
    if (step->did & (KIND(ROLE) | KIND(START))) s->roles = roles_of(s->cluster);
    reach(s, kind, now);
    reach(s, s->roles, now);
    s->latest[step->node] = kind;
}

struct situations *situations_watch(struct cluster *c, int64_t until) {
    struct situations *s = mem_zero(1, sizeof *s);
    s->cluster = c;
    s->until = until;
    if (c->class->observe) c->class->observe(c->runtime, see, s);
    return s;
}
