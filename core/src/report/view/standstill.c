/* Describes a run that violates nothing but makes no more progress. See view.h. */
#include <inttypes.h>

#include "check/atomic.h"
#include "report/view/scene.h"

#define LONG_NS 500000000 /* longer than message delays, and than most elections */

static void say_since(char *out, size_t size, int64_t ns) {
    if (ns < 1000000000)
        text_format(out, size, " for %" PRId64 " ms", ns / 1000000);
    else
        text_format(out, size, " for %" PRId64 ".%" PRId64 " s", ns / 1000000000, ns / 100000000 % 10);
}

/* Names the participants that have voted and cannot learn the decision. */
void view_blocked(const struct checkers *checkers, const struct trace *t, char *out, size_t size) {
    struct atomic_blocked b = atomic_blocked_of(checkers);
    int64_t end = trace_first(t) < t->count ? trace_at(t, t->count - 1)->time : 0;
    *out = 0;
    if (!b.count) return;
    size_t used = text_format(out, size, "blocked: %s", b.names);
    say_since(out + used, size - used, b.since < end ? end - b.since : 0);
}

void view_standstill(const struct trace *t, bool decides, char *out, size_t size) {
    uint64_t first = trace_first(t);
    struct scene scene;
    int64_t asked = -1, led = first < t->count ? trace_at(t, first)->time : 0, end = led;
    unsigned leaders = 0;
    bool stands = false; /* there was a candidate, so the protocol has leaders */
    scene_init(&scene, t, NULL);
    for (uint64_t i = first; i < t->count; i++) {
        const qrt_event *e = trace_at(t, i);
        leaders -= scene_life(&scene, e->node, i) == LIFE_LEADS;
        uint8_t life = scene_life(&scene, e->node, i + 1);
        leaders += life == LIFE_LEADS;
        stands |= life == LIFE_STANDS || life == LIFE_LEADS;
        end = e->time;
        if (leaders) led = end;
        if (e->kind == QRT_KIND_PROPOSE && asked < 0) asked = end;
        if (e->kind == QRT_KIND_DECIDE) asked = -1;
    }
    scene_free(&scene);
    *out = 0;
    if (stands && end - led >= LONG_NS)
        say_since(out + text_format(out, size, "no leader"), size - strlen("no leader"), end - led);
    else if (decides && !stands && asked >= 0 && end - asked >= LONG_NS)
        say_since(out + text_format(out, size, "no decision"), size - strlen("no decision"), end - asked);
}
