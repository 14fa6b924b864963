/* See polling.h. */
#include "runtime/live/net/polling.h"

#include "base/os/live/system.h"
#include "base/stopwatch.h"

enum {
    SHORT_WAIT_NS = 2 * POLLING_NS,
    IDLE_WAIT_NS = 10000000,
    LONG_WAIT_COST = 4, /* in short waits */
    LOADED = 16,        /* short waits */
    LATE_NS = 1000000,
    LATE_COST = 30, /* in timely yields */
    CREDIT_MAX = 4 * LATE_COST,
    PAUSE_MIN_NS = 20000000,
    PAUSE_MAX_NS = 2000000000,
    PAUSE_GROWTH = 5,
};

static int64_t clamped(int64_t value, int64_t low, int64_t high) {
    if (value < low) return low;
    return value > high ? high : value;
}

void polling_waited(struct polling_load *load, int64_t ns) {
    if (ns > IDLE_WAIT_NS) load->short_waits = 0;
    int change = ns <= SHORT_WAIT_NS ? 1 : -LONG_WAIT_COST;
    load->short_waits = (int)clamped(load->short_waits + change, 0, LOADED + LOADED);
}

void polling_yielded(struct polling_load *load, struct polling_pause *pause, int64_t began, int64_t ended) {
    int credit = load->credit + (ended - began < LATE_NS ? 1 : -LATE_COST);
    load->credit = (int)clamped(credit, 0, CREDIT_MAX);
    if (credit > CREDIT_MAX && pause->length) pause->length = 0;
    if (credit >= 0 || began < pause->until) return; /* another thread may have paused meanwhile */
    int64_t length = clamped(PAUSE_GROWTH * pause->length, PAUSE_MIN_NS, PAUSE_MAX_NS);
    pause->length = length;
    pause->until = ended + length;
}

bool polling_pays(const struct polling_load *load, const struct polling_pause *pause, int64_t now) {
    return load->short_waits >= LOADED && now >= pause->until;
}

void polling_wait(int64_t ns, bool (*wait)(void *context, bool block), void *context) {
    static struct polling_pause pause;
    static _Thread_local struct polling_load load;
    int64_t began = stopwatch_ns(), now = began;
    bool found = false;
    while (!found && now - began < ns && polling_pays(&load, &pause, now)) {
        int64_t before = now;
        os_yield(); /* first: the caller has usually just given work to another thread */
        now = stopwatch_ns();
        polling_yielded(&load, &pause, before, now);
        found = wait(context, false);
    }
    if (!found) wait(context, true);
    polling_waited(&load, stopwatch_ns() - began);
}
