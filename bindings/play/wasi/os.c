/* What the page reaches of base/os/os.h. It has one thread, one locale and no files. */
#include "base/os/os.h"

#include <errno.h>
#include <stdlib.h>
#include <time.h>

#include "cluster/verdict/specified.h"
#include "runtime/memory_budget.h"

static bool unsupported(void) {
    errno = ENOSYS;
    return false;
}

bool os_about(const char *path, struct os_about *about) {
    return unsupported();
}
int os_open(const char *path, enum os_use use, enum os_access access) {
    return unsupported(), -1;
}
bool os_folder_make(const char *path, enum os_access access) {
    return unsupported();
}
bool os_folder_current(char *path, size_t size) {
    return unsupported();
}
int64_t os_to_utf8(enum os_encoding from, const void *text, size_t size, void *out) {
    return unsupported(), -1;
}
bool os_is_absolute(const char *path) {
    return false;
}

void *os_aligned(size_t alignment, size_t size) {
    return aligned_alloc(alignment, size);
}
void os_aligned_free(void *p) {
    free(p);
}

int64_t os_clock_ns(enum os_clock clock) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return clock == OS_CLOCK_QUEUED ? 0 : now.tv_sec * INT64_C(1000000000) + now.tv_nsec;
}

int os_processors(void) {
    return 1;
}
bool os_thread_start(os_thread *thread, void *(*body)(void *), void *self, const char *name) {
    return unsupported();
}
void os_thread_join(os_thread thread) {}

void os_mutex_init(os_mutex *m) {}
void os_mutex_free(os_mutex *m) {}
void os_lock(os_mutex *m) {}
void os_unlock(os_mutex *m) {}
void os_condition_init(os_condition *c) {}
void os_condition_free(os_condition *c) {}
void os_wait(os_condition *c, os_mutex *m) {}
void os_wake_one(os_condition *c) {}
void os_wake_all(os_condition *c) {}
void os_on_fork(void (*forked)(void)) {}

bool os_interrupt_hook(void (*note)(void)) {
    return false;
}
void os_interrupt_unhook(void) {}

void *os_locale_enter(void) {
    return NULL;
}
void os_locale_leave(void *before) {}

/* A page has no budget of memory. */
void memory_budget_init(struct memory_budget *b, const struct cluster_options *options, int64_t period_ns,
                        weigh_fn *weigh, void *context) {
    b->step = UINT64_MAX;
}
void memory_budget_end(struct memory_budget *b) {}
bool memory_budget_look(struct memory_budget *b) {
    return false;
}
qrt_status memory_budget_allows(struct memory_budget *b, const uint8_t copies[MEMORY_PARTS], const char *what,
                                struct error *e) {
    return QRT_OK;
}
qrt_status memory_process_allows(double bytes, const char *what, uint64_t *room, struct error *e) {
    return QRT_OK;
}

/* Only the protocols of users have a specification. */
void specified_attach(struct cluster *c, const struct cluster *from) {}
void specified_begin(struct cluster *c) {}
void specified_free(struct specified *s) {}
void specified_judge_live(struct cluster *c) {}
void specified_judge_timed(struct cluster *c) {}
void specified_put(struct cluster *c, struct verdicts *v) {}
void specified_report(const struct cluster *c, json_t *report) {}
size_t specified_violations(const struct cluster *c) {
    return 0;
}
