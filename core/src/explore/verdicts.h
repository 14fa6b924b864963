/* The verdict of each property of a search, with its evidence: how much the property had to judge. */
#pragma once

#include <jansson.h>

#include "explore/judge.h"

struct finding { /* on one property */
    const char *name;
    uint64_t judged;
    const char *unit;     /* of `judged`, in the singular: "different decision" */
    const char *violated; /* why; NULL: it is not violated */
    const char *unknown;  /* why it could not be judged in some run; NULL: it always could */
};

struct verdicts {
    json_t *properties, *evidence, *judged; /* objects, by the names of properties; the caller takes them */
    struct buffer violated;                 /* "agreement is violated: ..."; the caller frees it */
    bool complete;                          /* every order was tried: only then can a property hold */
    bool unknown;                           /* some property could not be judged */
};

void verdicts_init(struct verdicts *v, bool complete);
/* If two properties have one name, a violated one wins. */
void verdicts_add(struct verdicts *v, struct finding f);
/* Adds the checkers' properties. account: that of the state with the violation, if there is one. */
void verdicts_add_checkers(struct verdicts *v, const struct judges *j, uint32_t account);
/* Appends a line for each property. */
void verdicts_say(const struct verdicts *v, struct buffer *text);
