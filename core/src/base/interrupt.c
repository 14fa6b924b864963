#include "base/interrupt.h"

#include <stdatomic.h>

#include "base/os/os.h"

static os_mutex mutex = OS_MUTEX_INIT;
static unsigned watchers;
static bool hooked;
static atomic_bool seen;

static void note(void) {
    atomic_store(&seen, true);
}

void interrupt_watch(void) {
    os_lock(&mutex);
    if (watchers++ == 0) hooked = os_interrupt_hook(note);
    os_unlock(&mutex);
}

void interrupt_leave(void) {
    os_lock(&mutex);
    if (--watchers == 0) {
        if (hooked) os_interrupt_unhook();
        atomic_store(&seen, false);
    }
    os_unlock(&mutex);
}

bool interrupt_seen(void) {
    return atomic_load_explicit(&seen, memory_order_relaxed);
}
