#include "client/reading.h"

#include <stdio.h>
#include <string.h>

#include "option/option.h"
#include "protocol/message.h"

#define READINGS 5

static const char *const NAMES[READINGS] = {"linearizable", "leased", "follower", "stale", "cached"};
static const uint8_t OPERATIONS[READINGS] = {CLIENT_READ, CLIENT_LEASED, CLIENT_FOLLOWER, CLIENT_STALE, CLIENT_CACHED};

uint8_t reading_find(const char *name) {
    size_t i = 0;
    if (!name) return CLIENT_READ;
    while (i < READINGS && strcmp(name, NAMES[i]) != 0) i++;
    return i < READINGS ? OPERATIONS[i] : 0;
}

const char *reading_name(uint8_t operation) {
    size_t i = 0;
    while (i < READINGS && operation != OPERATIONS[i]) i++;
    return i < READINGS ? NAMES[i] : NULL;
}

void reading_refuse(const char *name, char *out, size_t size) {
    const char *nearest = option_nearest(name, NAMES, READINGS);
    if (nearest)
        snprintf(out, size, "there is no read mode '%.40s'; did you mean '%s'?", name, nearest);
    else
        snprintf(out, size, "there is no read mode '%.40s'; there are linearizable, leased, follower, stale and cached",
                 name);
}
