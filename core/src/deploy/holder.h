/* Which process is a member, where several say that they are, because its folder and its key were copied: as one peer knows it.
 *
 * A start counts once the peer has seen it where the member should be: at the address of the peer's cluster file, or, where the process
 * says that it has another, by its own word. While that process is there, no other takes its place. So a copy that calls from somewhere
 * else changes nothing, and neither does the old host of a member that has moved. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define HOLDER_NS INT64_C(2500000000) /* without a word it may be gone; a member says something every second */

struct holder {
    uint64_t start;   /* the incarnation that counts (join_rules.h); 0: none has yet */
    bool elsewhere;   /* it has another address than the cluster file says, */
    int64_t spoke;    /* and said something then; 0: never */
    uint64_t there;   /* the incarnation of who answers at the file's address; 0: it does not take part */
    int64_t answered; /* and when; 0: nobody ever has */
};

/* Whether the process that counts is there, so that another has to wait. */
static inline bool holder_is_up(const struct holder *h, int64_t now) {
    int64_t heard = h->elsewhere ? h->spoke : h->there == h->start ? h->answered : 0;
    return h->start && heard && now - heard < HOLDER_NS;
}

/* A process says that it is the member, with that start. Whether it is. */
static inline bool holder_hear(struct holder *h, uint64_t start, bool elsewhere, int64_t now) {
    if (start < h->start) return false;
    if (start > h->start && (holder_is_up(h, now) || (!elsewhere && h->there != start))) return false;
    h->start = start;
    h->elsewhere = elsewhere;
    h->spoke = now;
    return true;
}
