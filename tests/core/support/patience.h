/* No test asserts how long something takes in real time. It waits for a condition, with a limit that only a hang
 * reaches, however busy the machine is. */
#pragma once

#include <stdint.h>
#include <time.h>

#define PATIENCE_MS 120000
#define PATIENCE (PATIENCE_MS * INT64_C(1000000))
#define PATIENCE_TEXT "120s" /* as an option */

static inline void nap(void) {
    nanosleep(&(struct timespec){0, 1000000}, NULL);
}

/* Waits until the condition holds or the time limit is reached. The test asserts the condition afterwards. */
#define WAIT_UNTIL(condition) \
    for (int left_ = PATIENCE_MS; left_ && !(condition); left_--) nap()
