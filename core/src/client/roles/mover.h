/* Carries the move of one slot, step by step (node/shard/move_commands.h). The roles of mover.c and resumer.c use it: their
 * `own` state begins with a struct mover. */
#pragma once

#include "client/roles/slot_copy.h"

struct mover {
    uint16_t slot, to;     /* to 0: it only ends a move that is under way */
    uint16_t from;         /* the group that is believed to have the slot */
    struct shard_slot now; /* as that group has it */
    uint8_t step;          /* enum move_command_kind; 0: it is done */
    bool met;              /* it has seen the slot at `to`, or on its way there */
    bool gave_up;          /* it has cancelled the move, because the target was silent */
    bool insists;          /* that target may hold data, so the mover tells it until it answers */
    uint64_t untold;       /* groups that are still to learn who has the slot; bit i - 1: group i */

    int64_t patience_ns;   /* how long the target may be silent */
    int64_t silent_ns;     /* how long the mover has waited for the target in vain */
    int64_t taken, heard;  /* when the target last took a chunk, and when either side last answered a lane */
    int64_t retry_ns;      /* before any backoff */
    int64_t round_trip_ns; /* the shortest that it has seen */
    uint8_t silences;      /* recent ones; they slow its resends down */
    uint16_t lapsed;       /* the group at which a step has last timed out */
    int lapses;            /* how many in a row have */
    struct slot_copy copy;
};

void mover_begin(struct role_state *s, size_t own_size); /* allocates `own` */
void mover_start(struct mover *m, uint16_t slot, uint16_t from, uint16_t to);
uint16_t mover_group(const struct mover *m); /* where its next request goes */
/* Takes the result of a step. False: the group was silent, and no chunk has passed either. */
bool mover_advance(struct role_state *s, const struct role_result *r);
/* Goes on without the group of the next step. False: the move needs that group. */
bool mover_skip(struct mover *m);

/* These are functions of a struct role. */
uint8_t mover_next(struct role_state *s, struct workload_draw *draw, struct buffer *request);
void mover_silent(struct role_state *s);
bool mover_extra(struct role_state *s, struct role_extra *x, struct buffer *request);
void mover_heard(struct role_state *s, uint64_t number, struct bytes data);
void *mover_clone(const void *own, size_t own_size);
uint64_t mover_fingerprint(const void *own);
void mover_free(void *own);
