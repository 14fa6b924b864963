/* Names a message in flight by its link, kind and content. Unlike its id, such a name survives edits of the protocol.
 * Plans, calls, exported scripts and the shrinker all find their messages here.
 *
 * The link and the kind must be equal. The content is a text, and the nearest one wins: the one with the fewest
 * missing and added words. Of equally near messages, the oldest wins. */
#pragma once

#include "runtime/sim/sim.h"

struct match_range {
    uint32_t first, end; /* only messages with first <= queued_event.sent < end count; end 0: no limit */
    bool newest;         /* the newest message wins, whatever its content */
};

/* Whether that queued event is a message with the directive's id, or else with its link and kind. */
bool sim_message_fits(const struct sim *s, const struct directive *d, const struct queued_event *at);
/* The message that a directive means, or NULL. */
const struct queued_event *sim_match(const struct sim *s, const struct directive *d);
const struct queued_event *sim_match_in(const struct sim *s, const struct directive *d, struct match_range range);
/* Replaces the directive's name of a message by its id. False, and no change: no message matches. */
bool sim_resolve(const struct sim *s, struct directive *d);
/* If no message has the kind of a `deliver`, lets it mean one that has all other words of its content. If the node has
 * never set the timer of an `expire`, lets it mean the timer that has fallen due last. */
void sim_follow_renaming(const struct sim *s, struct directive *d);
/* The reverse of sim_resolve: names that frame in the directive. */
void directive_name_message(struct directive *d, struct bytes frame);

static inline struct bytes queued_event_bytes(const struct queued_event *at) {
    return bytes_of(queued_event_frame(at), at->size);
}
