/* Equal messages in the fair runs of a user's protocol. Each copy counts there, because each must arrive.
 *
 * A node that sends the same message again and again can pile up any number of copies, so there is no end of states.
 * Such a message is endless. A run shows it when it comes back to the same nodes, with all the messages that it had
 * there and with more copies of this one (Karp and Miller 1969). Two graphs then replace the endless one:
 *
 *   1. The real graph has only the runs with at most goals.repeats copies of an endless message. A violation in it is
 *      real.
 *   2. In the generous graph, an endless message stands for one or more copies: it may stay when it arrives. Each fair
 *      run has an image there. So if that graph has no violation, no run has one. Otherwise it proves nothing.
 *
 * Zero-initialise, then use. */
#pragma once

#include "base/array.h"
#include "tools/explore/model/system.h"

struct repeats {
    struct words states; /* of each state that was expanded: its parent, its number of words, and these */
    ARRAY(size_t);       /* by the number of a state: where it is in `states` */
    bool grown;          /* a message has turned out to be endless */
};

/* The steps of this state are tried next. The first state is its own parent. */
void repeats_keep(struct repeats *r, uint32_t number, uint32_t parent, const struct words *state);
/* The step has led from the state of that number to `to`. Marks the endless ones among its messages, and returns the
 * most copies that one of them has there. On a FIFO link, only neighbours count. */
uint32_t repeats_count(struct repeats *r, struct system *s, uint32_t number, const struct reaction *step,
                       const struct words *to);
uint64_t repeats_memory(const struct repeats *r);
void repeats_free(struct repeats *r);
