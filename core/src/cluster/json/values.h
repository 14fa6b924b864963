/* How the reports of this folder write one thing as JSON (jansson). Each gives a new reference. */
#pragma once

#include <jansson.h>

#include "base/bytes.h"
#include "base/memory.h"
#include "base/option.h"
#include "check/verdict.h"

/* JSON strings are UTF-8, and a user's bytes may not be: then bytes above 127 are shown as escapes. */
json_t *text_value(struct bytes b);
json_t *words_value(const char *text); /* the same for a C string */
json_t *seconds_value(int64_t ns);
json_t *hash_value(uint64_t hash); /* 16 hexadecimal digits: a JSON number would be rounded by other programs */
uint64_t hash_at(const json_t *object, const char *name); /* reads such a hash; 0: no such field */
/* Every option of a table for which `wanted` is true (NULL: of every one), as text that option_set reads back. */
void add_options(json_t *out, const struct option_table *table, const void *values, bool (*wanted)(const char *name));
/* Appends the text of `root`, and takes its reference; flags: jansson's. */
void print_value(json_t *root, size_t flags, struct buffer *out);
/* The same, but replaces the contents of `out`, and prints reals with `digits` digits. Returns the text. */
const char *dump_value(json_t *root, struct buffer *out, int digits);
const char *verdict_name(unsigned v); /* any qrt_verdict */
/* Combines verdicts: violated outweighs unknown, and unknown outweighs ok. */
void worsen(enum verdict *whole, enum verdict one);
/* "version" and "commit" of this library; the commit is "" if it was not built in a Git checkout. */
void add_build(json_t *report);
