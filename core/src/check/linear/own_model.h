/* Linearizability with a sequential model of the user's own. Its operations have the function HISTORY_CALL: the key is
 * their name, and the value their arguments. */
#pragma once

#include "check/linear/linear.h"

struct own_model {
    /* Executes an operation in a state; the first state has no bytes. Writes its result, in the form that the history
     * has, and the next state. False: the model has failed, and `e` says why. */
    bool (*step)(void *context, struct bytes state, const struct history_operation *op, struct buffer *result,
                 struct buffer *next, struct error *e);
    void *context;
};

struct own_model_result {
    enum verdict verdict;
    size_t bad;    /* violated: the first operation whose answer no order explains; else SIZE_MAX */
    size_t judged; /* answered operations */
    char text[512];
};

/* steps: the budget, in calls of the model. */
void own_model_check(const struct history *h, const struct own_model *model, uint64_t steps,
                     struct own_model_result *out);
