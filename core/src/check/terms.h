/* Checkers and events know no protocol, so they speak of terms and leaders. A protocol may call these ballots and
 * primaries. The writer of a sentence marks each such word, and an explanation prints the protocol's word there. */
#pragma once

#include "base/memory.h"

/* For format strings. Pass the result to terms_take before anything reads it. */
#define TERM_WORD "\1term"
#define LEADER_WORD "\2leader"

#define TERMS_MAX 4

struct terms { /* the marked words of one sentence */
    struct {
        uint16_t at;
        bool is_leader;
    } words[TERMS_MAX];
    uint8_t count;
};

/* Removes the marks from the text, and returns where they were. */
struct terms terms_take(char *text);
/* Appends that text with these words. NULL: the word stays. */
void terms_print(const char *text, const struct terms *t, const char *term, const char *leader, struct buffer *out);
