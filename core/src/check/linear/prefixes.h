/* The reduction for values that are appended to. Without it, each order of concurrent appends is a state.
 *
 * Call a string *observed* if some step compares the state with it: the result of a read, the expected value of a cas.
 * Call a value *unobservable* if it is not nil and no observed string begins with it. Appending keeps it unobservable.
 * So from all unobservable values, the same steps are legal, and lead to one value (put, delete) or to unobservable
 * values again. Only an append that returned its length tells them apart, by their length. The search therefore visits
 * one unobservable value, or one of each length, for each set of linearised calls. */
#pragma once

#include "base/array.h"
#include "check/linear/model.h"

struct prefixes {
    bool on, by_length;
    ARRAY(struct bytes) observed; /* each once: by value, and from prefixes_begin on sorted */
    struct prefix_range *ranges;  /* by value: the observed strings that begin with it */
    size_t range_count, range_capacity;
};

/* Call prefixes_observe for each step, and then prefixes_begin. Until then, each state is a class of its own. */
void prefixes_observe(struct prefixes *p, const struct model *m, const struct step *step);
void prefixes_begin(struct prefixes *p, const struct model *m);
/* A number that is equal for states that no steps can tell apart; the state itself unless it is unobservable.
 * STATE_FULL when the budget is spent. */
uint32_t prefixes_class(struct prefixes *p, const struct model *m, uint32_t state);
void prefixes_free(struct prefixes *p, struct budget *budget);
