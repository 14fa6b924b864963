/* The one table of words for events, which explanations and diagrams share. An event that is missing here has words that
 * depend on its details. */
#pragma once

#include "quorate.h"

enum event_object { EVENT_ALONE, EVENT_OF_INDEX, EVENT_OF_PEER }; /* what follows the words */

struct event_phrase {
    const char *does; /* follows the node's name in a sentence */
    enum event_object object;
    bool bad;
    const char *label; /* a shorter form for diagrams, or NULL */
};

/* NULL: the table has no words for this event. */
const struct event_phrase *event_phrase(const qrt_event *e);
