/* The output of a test identifies its failure: by its place and type, and not by its values. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "guest/server/task.h"

/* In each, @ says which failure it is, and # is a value. */
static const char *const OUTPUTS[] = {
    "Traceback:\n  File \"t.py\", line @, in f\n    need(x)\n  File \"t.py\", line 9, in need\nAssertionError: #\n",
    "  File \"t.py\", line 4, in f\n    f()\n$Error: #\n-----\nRan 1 test in #s\nFAILED (errors=1)\n",
    "___ f ___\nt.py:@: \nE   assert # == 0\nt.py:9: AssertionError\n--- Captured log ---\nu.py:#: retry\n",
    "___ f ___\nt.py:4: in f\nE   $Error: #\n=== summary ===\nFAILED t.py::f - #\n1 failed in #s\n",
    "___ f ___\nE   assert #\nt.py:4: AssertionError\n=== summary ===\nFAILED t.py::f[@] - assert #\n",
    "--- FAIL: TestF (#s)\n    f_test.go:#: retry\n    f_test.go:@: 10.0.0.1:#: refused\nFAIL\tapp\t#s\n",
    "Error: #\n    at f (/t.js:@:5)\n    at main (node:internal:7:1)\nNode.js v20\n",
    "ERROR # is slow\nFAIL: $ in # calls\n",
};

/* $ is the failure as a letter. */
static uint64_t origin_of(const char *output, int failure, int value) {
    struct task t = {.code = 1};
    struct buffer line = {0};
    for (const char *c = output; *c; c++) {
        if (*c == '\n') {
            task_take_line(&t, bytes_of(line.data, line.size));
            buffer_clear(&line);
        } else if (*c == '@' || *c == '#') {
            buffer_printf(&line, "%d", *c == '@' ? failure : value);
        } else {
            buffer_printf(&line, "%c", *c == '$' ? 'A' + failure : *c);
        }
    }
    buffer_free(&line);
    return task_origin(&t);
}

static void test_the_place_counts_but_no_value(void **state) {
    (void)state;
    for (size_t i = 0; i < sizeof OUTPUTS / sizeof *OUTPUTS; i++) {
        uint64_t first = origin_of(OUTPUTS[i], 1, 5);
        if (first != origin_of(OUTPUTS[i], 1, 66) || first == origin_of(OUTPUTS[i], 2, 5)) fail_msg("%s", OUTPUTS[i]);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_the_place_counts_but_no_value)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
