/* Runs for the simulator that pass every combination of a user's nodes that a search has met. A test replays them, to
 * see that the search has no state that no run has. Zero-initialise, then use. */
#pragma once

#include "tools/explore/search/search.h"
#include "tools/explore/wanted.h"

struct witnesses {
    struct words states; /* of the search: the first one with each combination */
    struct lookup met;
};

/* The search has just entered a state with these places. */
void witnesses_note(struct witnesses *all, const struct wanted *w, const struct search *s, const uint32_t *places);
/* A list of run files. A run that the simulator cannot follow is a text that says why. */
json_t *witnesses_value(const struct witnesses *all, const struct wanted *w, struct search *s);
void witnesses_free(struct witnesses *all);
