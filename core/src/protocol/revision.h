/* The option `revision` of a built-in protocol whose runs have changed since a release. Run files and captures record
 * it. Those that lack it are older, and get REVISION_RELEASED, so they keep their hashes. */
#pragma once

#include "base/option_json.h"
#include "protocol/protocol.h"

#define REVISION_RELEASED "2"
#define REVISION_LATEST "3"

/* clang-format off */
#define REVISION_OPTION(options, before) \
    {"revision", OPTION_INTEGER, offsetof(options, revision), 2, 3, REVISION_LATEST, NULL, \
     "2: as in Quorate 0.5 and its saved runs, where " before, .change = OPTION_MAY_CHANGE}
/* clang-format on */

/* p may be NULL. */
static inline bool protocol_is_revised(const struct protocol *p) {
    return p && !p->user && p->options.specs && option_find(&p->options, "revision");
}
