/* Digests as text, for messages and for the file `digest`. A release that hashes differently uses the next number. */
#pragma once

#include <jansson.h>

#include "node/audit/digest.h"

#define DIGESTS_1 "digests-1" /* "index term log state" */
#define DIGESTS_2 "digests-2" /* the same, then "sessions wide complete", then "kind name value" for each field */

json_t *digest_write(const struct digest *d, bool fields);
struct digest digest_read(const json_t *text); /* either form; zeroed if it is malformed */
json_t *digests_write(const struct digests *all, bool fields);
void digests_read(const json_t *list, struct digests *out);
