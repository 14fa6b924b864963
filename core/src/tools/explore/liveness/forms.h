/* Numbers the normal forms of places and messages (protocol/untimed.h). Two get the same number if they are equal, each
 * relative to its base round. If the protocol has no normal form, a place or message keeps its own number.
 * Zero-initialise, then use. */
#pragma once

#include "base/array.h"
#include "tools/explore/model/judge.h"
#include "tools/explore/model/nodes.h"

#define ROUND_NONE UINT64_MAX

enum form_kind { FORM_OF_PLACE, FORM_OF_MESSAGE };

struct form {
    uint64_t key;    /* the kind, which one, and the base */
    uint64_t lowest; /* of its rounds; ROUND_NONE: it has none */
    uint64_t highest;
    uint32_t number;
};

struct forms {
    ARRAY(struct form) known;
    ARRAY(struct fingerprint) prints; /* by number */
    struct lookup known_by, prints_by;
    struct buffer scratch;
};

/* base: at most its lowest round. So 0 serves to learn that round. */
struct form forms_of(struct forms *f, const struct nodes *n, enum form_kind kind, uint32_t which, uint64_t base);
uint64_t forms_memory(const struct forms *f);
void forms_free(struct forms *f);
