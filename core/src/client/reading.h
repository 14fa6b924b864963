/* Read modes, and their names for users. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "protocol/protocol.h"

/* enum client_operation; NULL: linearizable; 0: there is no such name. */
uint8_t reading_find(const char *name);
const char *reading_name(uint8_t operation); /* NULL: the operation is not a read */
/* Writes the error text for an unknown name. */
void reading_refuse(const char *name, char *out, size_t size);

/* The enum read_how that the request of such an operation carries. */
static inline uint8_t reading_how(uint8_t operation) {
    switch (operation) {
    case CLIENT_LEASED: return READ_LEASED;
    case CLIENT_FOLLOWER: return READ_ANYWHERE;
    case CLIENT_CACHED: return READ_CACHED;
    default: return READ_CONFIRMED;
    }
}
