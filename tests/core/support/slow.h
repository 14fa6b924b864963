/* The marker of tests that `make test` leaves to `make test-all`: slow(cmocka_unit_test(test_name)). */
#pragma once

#include <stdlib.h>

/* cmocka passes over an empty row. */
#define slow(...) (getenv("QUORATE_QUICK") ? (struct CMUnitTest){0} : (struct CMUnitTest)__VA_ARGS__)
