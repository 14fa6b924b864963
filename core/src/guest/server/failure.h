/* Where a test has failed, as far as its output shows: the last place in a source file that it names.
 *
 *   a stack        indented lines that begin with `File "` or `at `, as in Python, Java and Node; then the type
 *   a single place test_x.py:12:, as in pytest, Go, Rust, Ruby, Lua and C
 *   neither        the words of the last line, up to the first value */
#pragma once

#include "base/bytes.h"
#include "guest/server/cause.h"

struct failure {
    uint64_t place, type;       /* hashes; 0: unknown */
    uint64_t first_word, words; /* those of the last line */
    struct cause cause;         /* the same in words, with only the innermost place */
    struct cause heading;       /* the type that the last line without indentation names */
    char test[80];              /* the heading of pytest's section, without parameters */
    bool in_python, in_group;
    bool in_stack;
    bool in_section, explained,
        captured; /* pytest has begun a failure; has given its reason; prints logs or warnings */
};

void failure_take_line(struct failure *f, struct bytes line);
bool failure_ends_at(const struct failure *f, struct bytes line); /* the line begins pytest's next failure */
uint64_t failure_hash(const struct failure *f);
