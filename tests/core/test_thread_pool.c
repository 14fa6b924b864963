/* The threads of campaigns and sweeps. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "campaign/crew.h"

/* -1 is what the system answers when it cannot count its processors. */
static void test_a_large_machine_gets_the_most_threads(void **state) {
    (void)state;
    static const long cases[][2] = {{-1, 1}, {0, 1}, {1, 1}, {255, 255}, {256, 256}, {257, 256}, {4096, 256}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) assert_int_equal(crew_jobs(cases[i][0]), cases[i][1]);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_large_machine_gets_the_most_threads),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
