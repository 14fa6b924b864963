/* A set of byte strings, numbered from 0 in the order in which they were added. It keeps copies. Zero-initialise. */
#pragma once

#include "base/array.h"
#include "base/bytes.h"
#include "base/lookup.h"
#include "base/memory.h"

#define NO_TEXT UINT32_MAX

struct catalog {
    struct buffer all;
    ARRAY(size_t) ends;
    struct lookup places;
};

uint32_t catalog_find(const struct catalog *t, struct bytes text);  /* NO_TEXT: it has no number */
uint32_t catalog_number(struct catalog *t, struct bytes text);      /* a new text gets the next number */
uint32_t catalog_pair(struct catalog *t, uint64_t a, uint64_t b);   /* the same for a pair of numbers */
bool catalog_add(struct catalog *t, const void *data, size_t size); /* false: it had these bytes already */
struct bytes catalog_at(const struct catalog *t, uint32_t number);  /* valid until a text is added */
void catalog_free(struct catalog *t);                               /* leaves it empty */
