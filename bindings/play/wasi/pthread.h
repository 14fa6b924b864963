/* pthread stubs for single-threaded WebAssembly: locks always succeed, and creating a thread fails. */
#pragma once

#include <errno.h>
#include <signal.h>
#include <time.h>

typedef int pthread_t, pthread_once_t, pthread_mutex_t, pthread_mutexattr_t, pthread_cond_t, pthread_condattr_t;

#define PTHREAD_MUTEX_INITIALIZER 0
#define PTHREAD_ONCE_INIT 0
#define PTHREAD_PROCESS_SHARED 0
#define PTHREAD_MUTEX_ROBUST 0

#define pthread_mutex_init(mutex, attributes) ((void)(mutex), 0)
#define pthread_mutex_destroy(mutex) ((void)(mutex), 0)
#define pthread_mutex_lock(mutex) ((void)(mutex), 0)
#define pthread_mutex_trylock(mutex) ((void)(mutex), 0)
#define pthread_mutex_timedlock(mutex, until) ((void)(mutex), (void)(until), 0)
#define pthread_mutex_unlock(mutex) ((void)(mutex), 0)
#define pthread_mutex_consistent(mutex) ((void)(mutex), 0)
#define pthread_mutexattr_init(attributes) ((void)(attributes), 0)
#define pthread_mutexattr_destroy(attributes) ((void)(attributes), 0)
#define pthread_mutexattr_setpshared(attributes, shared) ((void)(attributes), 0)
#define pthread_mutexattr_setrobust(attributes, robust) ((void)(attributes), 0)
#define pthread_cond_init(condition, attributes) ((void)(condition), (void)(attributes), 0)
#define pthread_cond_destroy(condition) ((void)(condition), 0)
#define pthread_cond_signal(condition) ((void)(condition), 0)
#define pthread_cond_broadcast(condition) ((void)(condition), 0)
#define pthread_cond_wait(condition, mutex) ((void)(condition), (void)(mutex), 0)
#define pthread_cond_timedwait(condition, mutex, until) ((void)(condition), (void)(mutex), (void)(until), ETIMEDOUT)
#define pthread_condattr_init(attributes) ((void)(attributes), 0)
#define pthread_condattr_destroy(attributes) ((void)(attributes), 0)
#define pthread_condattr_setclock(attributes, clock) ((void)(attributes), 0)
#define pthread_create(thread, attributes, body, self) ((void)(thread), (void)(body), (void)(self), EAGAIN)
#define pthread_join(thread, result) ((void)(thread), 0)
#define pthread_setname_np(thread, name) ((void)(thread), (void)(name), 0)
#define pthread_atfork(before, parent, child) 0

static inline int pthread_once(pthread_once_t *once, void (*body)(void)) {
    if (!*once) body();
    *once = 1;
    return 0;
}
