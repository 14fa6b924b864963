#include "protocol/acts.h"

void acts_free(struct acts *a) {
    free(a->at);
    *a = (struct acts){0};
}

bool acts_take(struct acts *a) {
    uint64_t number = array_push(a, a->events ? *a->events : 0);
    return number < a->without || number >= a->until;
}
