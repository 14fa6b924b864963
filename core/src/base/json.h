/* Reads and writes the fields of JSON objects (jansson). To write a string into JSON text, see unicode_quote. */
#pragma once

#include <jansson.h>

#include "base/bytes.h"
#include "base/memory.h"

/* --- Reading. A field that is missing or null reads as 0 or "". ----------------------------------------------- */

long long whole_at(const json_t *object, const char *name);
double real_at(const json_t *object, const char *name);
uint64_t hash_at(const json_t *object, const char *name); /* as hash_value wrote it */
const char *text_at(const json_t *object, const char *name);
const char *text_of(const json_t *value);
bool has(const json_t *object, const char *name); /* present, and not null, false, 0 or empty */

/* The keys of an object, sorted, because front ends give fields in any order. The array ends with NULL; the caller
 * frees it. */
const char **names_of(const json_t *object);

/* --- Values. Each function returns a new reference. ----------------------------------------------------------- */

/* JSON strings are UTF-8, and a user's bytes may not be: then bytes above 127 are shown as escapes. */
json_t *text_value(struct bytes b);
json_t *words_value(const char *text); /* the same for a C string */
json_t *seconds_value(int64_t ns);
json_t *hash_value(uint64_t hash); /* 16 hexadecimal digits: a JSON number would be rounded by other programs */

/* --- Writing. Each sets one field of an object. --------------------------------------------------------------- */

#define put_int(object, name, n) json_object_set_new(object, name, json_integer((json_int_t)(n))) /* of any type */
#define put_real(object, name, x) json_object_set_new(object, name, json_real(x))
#define put_bool(object, name, yes) json_object_set_new(object, name, json_boolean(yes))
#define put_text(object, name, text) json_object_set_new(object, name, words_value(text))
#define put_seconds(object, name, ns) json_object_set_new(object, name, seconds_value(ns))

/* Appends the text of `root`, and takes its reference; flags: jansson's. */
void print_value(json_t *root, size_t flags, struct buffer *out);
/* The same, but replaces the contents of `out`, and prints reals with `digits` digits. Returns the text. */
const char *dump_value(json_t *root, struct buffer *out, int digits);
