/* What a protocol tells a search through every order of its steps (explore/), where nothing takes time.
 *
 * A timer that is set may fire at once, or later, or never. Where the fault model has `synchrony`, it fires only when no message is
 * under way. Its step finds the node's clock so far ahead that every wait is over. */
#pragma once

#include "protocol/protocol.h"

struct protocol_untimed {
    /* Appends all of the state that later messages, records and notes depend on, without times and random generators. Equal bytes:
     * what the states do from here on differs in its times alone. */
    void (*save)(const void *state, struct buffer *out);
    uint32_t timers; /* bit i: timer i may fire. One whose step draws more than a time stays silent */
    const char
        *options; /* those that a search takes, by name, separated by spaces; the others stay at their defaults, */
    const qrt_option *fixed; /* or at these values. Ends with a NULL name; NULL: there are none */

    /* The rest is optional. */

    bool decides_once; /* a node that knows a decision receives no proposal */
    bool symmetric;    /* nodes differ in their ids alone, and any of them may receive any proposal */
    /* Appends a proposal on which those members vote no (bit i: the i-th). The search tries every such set. */
    void (*refused_by)(const struct protocol_config *config, struct bytes value, uint32_t refusers, struct buffer *out);
    /* Whether the node ignores that message now and for ever, also after a crash. The search forgets such messages. */
    bool (*ignores)(const void *state, const struct message *m);
    /* For people, where the kind of a message and "times out" say too little. */
    void (*say_message)(struct bytes frame, struct buffer *out);
    const char *(*timer_name)(const void *state, uint32_t timer);
};
