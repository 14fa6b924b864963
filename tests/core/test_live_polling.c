/* When a thread polls before it sleeps. The times are made up, so no test depends on the machine's load. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "runtime/live/net/polling.h"

#define US INT64_C(1000)
#define SLICE (3000 * US)
#define SECOND (1000000 * US)

struct world {
    struct polling_load load;
    struct polling_pause pause;
    int64_t now, yields;
};

/* Waits of 100 us for that long. One yield in `late_every` loses a time slice. Returns the percentage that polled. */
static int64_t run(struct world *w, int64_t duration, int late_every) {
    int64_t waits = 0, before = w->yields;
    for (int64_t end = w->now + duration; w->now < end; w->now += 100 * US, waits++) {
        polling_waited(&w->load, 100 * US);
        if (!polling_pays(&w->load, &w->pause, w->now)) continue;
        int64_t began = w->now;
        w->now += ++w->yields % late_every ? US : SLICE;
        polling_yielded(&w->load, &w->pause, began, w->now);
    }
    return waits ? 100 * (w->yields - before) / waits : 0;
}

static void test_heartbeats_are_no_load(void **state) {
    (void)state;
    struct world w = {0};
    for (int i = 0; i < 1000; i++) { /* a timer, and the answers of twelve followers */
        polling_waited(&w.load, i % 13 ? 50 * US : 50000 * US);
        assert_false(polling_pays(&w.load, &w.pause, 0));
    }
}

static void test_polling_ends_with_the_load(void **state) {
    (void)state;
    struct world w = {0};
    assert_in_range(run(&w, SECOND, 200), 99, 100); /* despite rare late yields */
    for (int i = 0; i < 5; i++) polling_waited(&w.load, 2000 * US);
    assert_false(polling_pays(&w.load, &w.pause, w.now));
}

static void test_a_busy_neighbour_costs_under_one_percent(void **state) {
    (void)state;
    for (int late_every = 1; late_every <= 16; late_every *= 2) {
        struct world w = {0};
        run(&w, 10 * SECOND, late_every);
        assert_in_range(w.yields / late_every * SLICE, 1, w.now / 100);
        run(&w, 2 * SECOND, 1000); /* the neighbour has gone */
        assert_int_equal(run(&w, SECOND, 1000), 100);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_heartbeats_are_no_load),
        cmocka_unit_test(test_polling_ends_with_the_load),
        cmocka_unit_test(test_a_busy_neighbour_costs_under_one_percent),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
