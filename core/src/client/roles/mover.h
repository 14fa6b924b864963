/* A client's work of another kind: it brings one slot to another group, step by step (shard/move_commands.h). */
#pragma once

#include "client/workload.h"
#include "shard/move_commands.h"

struct mover {
    uint16_t slot, to;
    uint16_t from;         /* the group that is believed to have it */
    uint16_t group;        /* whose the request under way is */
    uint16_t groups, told; /* how many there are; those up to it know */
    uint8_t step;          /* enum move_command_kind; 0: none yet */
    uint8_t slowed;        /* how often its client's times are doubled now */
    struct shard_slot now; /* as it was given away */
    uint64_t counter;
    struct buffer items; /* on their way */
    struct buffer last;  /* part and key of the last of them */
};

struct mover *mover_new(const struct shards *s, uint16_t slot, uint16_t to);
void mover_next(struct mover *m, struct buffer *request); /* writes the next request */
static inline bool mover_reads(const struct mover *m) {
    return m->step == SLOT_EXPORT;
}
/* How it ended; answered: by the group. True: the slot has arrived; another move may have taken it on since. */
bool mover_told(struct mover *m, bool answered, qrt_status status, struct bytes data);
/* Before mover_told: changes its client's times by how the request has ended. */
struct client_result;
void mover_pace(struct mover *m, const struct client_result *r, int64_t *retry_ns, int64_t *timeout_ns);
void mover_free(struct mover *m);
struct mover *mover_clone(const struct mover *m); /* NULL is allowed */
