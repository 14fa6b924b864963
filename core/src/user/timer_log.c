/* See timer_log.h. */
#include "user/timer_log.h"

#define TIMER_NAMES_MAX 1024 /* further names are not recorded */

void timer_log_enter(json_t *log, const char *name, int64_t delay_ns) {
    if (delay_ns <= 0 || delay_ns == INT64_MAX) return; /* the timer fires at once, or is cleared */
    json_t *entry = json_object_get(log, name);
    if (!entry && json_object_size(log) >= TIMER_NAMES_MAX) return;
    if (!entry)
        json_object_set_new(log, name, json_pack("[I, I]", (json_int_t)delay_ns, (json_int_t)delay_ns));
    else if (delay_ns < timer_shortest(entry))
        json_integer_set(json_array_get(entry, 0), delay_ns);
    else if (delay_ns > timer_longest(entry))
        json_integer_set(json_array_get(entry, 1), delay_ns);
}

void timer_log_add(json_t *log, json_t *other) {
    const char *name;
    json_t *entry;
    json_object_foreach(other, name, entry) {
        timer_log_enter(log, name, timer_shortest(entry));
        timer_log_enter(log, name, timer_longest(entry));
    }
}
