/* Tells ThreadSanitizer about synchronisation that it cannot see. In other builds these macros do nothing. */
#pragma once

#if defined(__SANITIZE_THREAD__)
#define WITH_TSAN 1
#elif defined(__has_feature)
#if __has_feature(thread_sanitizer)
#define WITH_TSAN 1
#endif
#endif

#ifdef WITH_TSAN
void __tsan_acquire(void *place);
void __tsan_release(void *place);
void __tsan_mutex_pre_lock(void *mutex, unsigned flags);
void __tsan_mutex_post_lock(void *mutex, unsigned flags, int recursion);
#define TSAN_TRY_LOCK (1u << 4) /* a flag of sanitizer/tsan_interface.h */
#define TSAN_RELEASE(place) __tsan_release(place)
#define TSAN_ACQUIRE(place) __tsan_acquire(place)
#define TSAN_LOCKED(mutex) \
    (__tsan_mutex_pre_lock(mutex, TSAN_TRY_LOCK), __tsan_mutex_post_lock(mutex, TSAN_TRY_LOCK, 0))
#else
#define TSAN_RELEASE(place) ((void)(place))
#define TSAN_ACQUIRE(place) ((void)(place))
#define TSAN_LOCKED(mutex) ((void)(mutex))
#endif
