/* See terms.h. */
#include "check/terms.h"

#include <string.h>

struct terms terms_take(char *text) {
    struct terms t = {0};
    char *to = text;
    for (const char *from = text; *from; from++) {
        if (*from != *TERM_WORD && *from != *LEADER_WORD) {
            *to++ = *from;
        } else if (t.count < TERMS_MAX) {
            t.words[t.count].at = (uint16_t)(to - text);
            t.words[t.count++].is_leader = *from == *LEADER_WORD;
        }
    }
    *to = 0;
    return t;
}

void terms_print(const char *text, const struct terms *t, const char *term, const char *leader, struct buffer *out) {
    size_t done = 0, size = strlen(text);
    for (size_t i = 0; i < t->count; i++) {
        const char *own = t->words[i].is_leader ? leader : term;
        size_t at = t->words[i].at, end = at + strlen(t->words[i].is_leader ? LEADER_WORD : TERM_WORD) - 1;
        if (!own || end > size) continue; /* the text may have been cut */
        buffer_printf(out, "%.*s%s", (int)(at - done), text + done, own);
        done = end;
    }
    buffer_printf(out, "%s", text + done);
}
