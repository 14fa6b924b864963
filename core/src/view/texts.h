/* A table of interned strings, by number; 0 is "". */
#pragma once

#include "base/lookup.h"
#include "base/memory.h"

struct texts {
    struct buffer all;
    size_t *starts;
    size_t count, capacity;
    struct lookup places;
};

uint32_t texts_number(struct texts *t, const char *text);
void texts_copy(const struct texts *t, uint32_t number, char *out, size_t size);
void texts_free(struct texts *t);
