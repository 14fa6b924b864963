/* Overload tests shrink the tables of a standalone node, so that they fill within milliseconds. */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* shrunk: the value of QUORATE_TEST_TABLES; 0 outside such tests. */
static inline size_t table_limit(uint32_t shrunk, size_t usual) {
    return shrunk && shrunk < usual ? shrunk : usual;
}
