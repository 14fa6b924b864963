/* What virtual and real time do differently. All functions but `watch` are called on the keeper's thread. */
#pragma once

#include "guest/process/child.h"
#include "guest/process/pipes.h"

#if defined(__linux__) && defined(__x86_64__)
#define PROGRAM_TRACING 1
#endif

struct driver {
    void *(*start)(const struct child_config *config, struct pipes *pipes, struct error *e);
    /* False: the program has ended, or must be ended; the error says why. */
    bool (*step)(void *self, int64_t mono, int64_t wall, int64_t *due, struct error *e);
    void (*stop)(void *self);
    /* Called again and again on the caller's thread while a step lasts. Returns the time until the next call, in ns.
     * May be NULL. */
    int64_t (*watch)(void *self);
    /* Called once when no step has come for some time. May be NULL. */
    void (*idle)(void *self);
    /* Moves the program to a processor. NULL: it runs on any. */
    void (*move)(void *self, int processor);
    void (*terminate)(void *self, struct child_ending *ending); /* as child_terminate. NULL: it runs no servers */
    bool (*abort_python)(void *self);                           /* likewise */
};

extern const struct driver real_time_driver, virtual_time_driver;
const char *virtual_time_lacks(void); /* as child_lacks_tracing */
bool virtual_time_has_random_addresses(void);
