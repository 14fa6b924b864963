/* See origin.h. */
#include "user/origin.h"

#include <string.h>

#include "base/hash.h"

static _Thread_local struct failure_origin noted;

void origin_note(const char *type, const char *place) {
    uint64_t of_type = type ? hash_bytes(type, strlen(type), 0) : 0;
    noted = (struct failure_origin){hash_bytes(place, strlen(place), of_type), type != NULL};
}

struct failure_origin origin_take(void) {
    struct failure_origin taken = noted;
    noted = (struct failure_origin){0};
    return taken;
}
