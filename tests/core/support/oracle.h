/* What the tests share that compare a checker with a brute-force oracle. They include cmocka first. */
#pragma once

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

/* How many random inputs each comparison gets: QUORATE_ORACLE_CASES, or else `usual`. */
static inline uint64_t oracle_cases(uint64_t usual) {
    const char *asked = getenv("QUORATE_ORACLE_CASES");
    return asked ? strtoull(asked, NULL, 10) : usual;
}

/* A comparison shows little unless both verdicts are common: at least a fifth each. */
static inline void oracle_tally(const char *name, uint64_t violated, uint64_t cases) {
    printf("%-48s %7llu valid, %7llu violated\n", name, (unsigned long long)(cases - violated),
           (unsigned long long)violated);
    assert_in_range(violated, (cases + 4) / 5, cases * 4 / 5);
}
