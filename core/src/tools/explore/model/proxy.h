/* The protocol that replaces a user's protocol in a search, with an untimed mode. The state of a proxy is the
 * number of a state of input_logs.h, the tickets of its node, and the order of its timers. */
#pragma once

#include "tools/explore/model/input_logs.h"

struct proxies { /* what all of them share; it is the class of their protocol */
    struct input_logs logs;
    const struct register_clients *clients;
    const struct input *input; /* of the step under way */
    bool retries;              /* refused proposals are made again */
};

/* Replaces the functions of a copy of the user's protocol. */
void proxy_replace(struct protocol *p, struct protocol_untimed *untimed);
uint32_t proxy_state(const struct place *p);
uint32_t proxy_later_timers(const struct place *p); /* see timer_order_later */
