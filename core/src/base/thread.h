/* os_thread_start, with an error in words. */
#pragma once

#include <errno.h>
#include <string.h>

#include "base/os/os.h"
#include "base/status.h"

static inline qrt_status thread_start(os_thread *thread, bool *running, void *(*body)(void *), void *self,
                                      const char *name, struct error *e) {
    if (!os_thread_start(thread, body, self, name))
        return error_set(e, QRT_EIO, "the system gives no thread for %s: %s", name, strerror(errno));
    *running = true;
    return QRT_OK;
}
