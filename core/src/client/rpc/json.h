/* The JSON of bodies. Programs use whole numbers of more than 64 bits, for example as ids, and jansson refuses these.
 * So such a number is a marked string while it is in a json_t. */
#pragma once

#include "base/json.h"

json_t *rpc_parse(struct bytes text); /* any value; NULL: it is not JSON */
/* Appends one line. Equal values have equal text. NULL is printed as null. */
void rpc_print(const json_t *value, struct buffer *out);
static inline struct bytes rpc_bytes(const struct buffer *b) {
    return bytes_of(b->data, b->size);
}
json_t *rpc_numbered(const char *prefix, int64_t number); /* a string such as "n3" */
