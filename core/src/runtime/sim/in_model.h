/* A hold that keeps the run inside the protocol's fault model, whatever steps follow: `hold` with `in_model`. So the
 * steps that expose a bug cannot accuse a correct protocol, whose timers and messages may differ.
 *
 * 1. No timer fires early.
 * 2. A timer that is due waits for a step only within that instant, unless the model has `late_timers`. Then its node
 *    is paused, if the model allows that. Otherwise the timer fires.
 * 3. A step resumes its node. As after any pause, the overdue timers fire after the messages of that instant.
 * 4. On a FIFO link, the messages that a delivery would overtake are lost. If the link is reliable, they arrive first.
 * 5. A node's messages to itself keep their order, are never lost, and wait only for a moment.
 * 6. A client's request arrives at once, and its timers wait for the end of the hold.
 * 7. Steps come last in their instant. So a plan gives the same run as calls at the same times. */
#pragma once

#include "runtime/sim/sim.h"

bool in_model_lets_ring(struct sim *s, const struct sim_node *n); /* one of its timers is due */
void in_model_overdue(struct sim *s, uint16_t node);              /* of a QUEUED_OVERDUE */
void in_model_own_message(struct sim *s, uint32_t event_id);      /* has arrived */
enum admission {
    STEP_REFUSED,
    STEP_ADMITTED,
    STEP_FOLLOWS /* rule 3 fires its timer, after one that was due earlier */
};

/* Prepares a dictated step, whose message is named by its id. */
enum admission in_model_admit(struct sim *s, const struct directive *d);
