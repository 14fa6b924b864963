/* The one table of words for events, which explanations, diagrams and the logs of live nodes share. */
#pragma once

#include "quorate.h"

/* Each form follows the name of the event's node. */
enum event_form { EVENT_SENTENCE, EVENT_LABEL, EVENT_LOG_LINE, EVENT_FORMS };
enum event_tone { EVENT_UNSAID, EVENT_PLAIN, EVENT_GOOD, EVENT_BAD };

struct event_names { /* what only the caller can spell */
    const char *peer, *term, *value;
    const char *term_word, *leader_word;
};

/* Writes the event in that form, and returns the tone of those words. EVENT_UNSAID: the table has no such words, and
 * `out` is empty. */
enum event_tone event_say(const qrt_event *e, enum event_form form, const struct event_names *names, char *out,
                          size_t size);
