/* See timing.h. */
#include "tools/campaign/timing.h"

#include <stdlib.h>
#include <string.h>

#include "base/json.h"
#include "protocol/shared/models.h"
#include "user/timer_log.h"

void timing_init(struct timing *t) {
    *t = (struct timing){.piloted = {json_object(), json_array()}, .timers = json_object(), .seeds = json_object()};
}

void timing_free(struct timing *t) {
    json_decref(t->piloted.timers);
    json_decref(t->piloted.broadcasts);
    json_decref(t->timers);
    json_decref(t->seeds);
}

/* For how long the fault keeps a node from being heard. */
static int64_t outage_of(const struct directive *d, const struct run_spec *spec) {
    if (d->verb == FAULT_DELAY && d->delay.kind == DIST_CONSTANT) return d->delay.a;
    if (d->verb != FAULT_CRASH && d->verb != FAULT_PAUSE && d->verb != FAULT_PARTITION) return 0;
    if (d->timing == FAULT_DURING) return d->until - d->at;
    return d->hold ? d->hold : spec->patience * spec->election_timeout;
}

void timing_enter(struct timing *t, const struct run_spec *spec, const struct draw_request *request) {
    char scale[24];
    if (!t->scales.count || time_scale_is_fixed(spec, request)) return;
    text_format(scale, sizeof scale, "%019lld", (long long)spec->election_timeout); /* so that keys sort as numbers */
    put_int(t->seeds, scale, whole_at(t->seeds, scale) + 1);
    for (size_t i = 0; i < spec->plan.directives.count && !request->protocol->model->time_scale; i++) {
        int64_t outage = outage_of(&spec->plan.directives.at[i], spec);
        if (outage > t->longest_fault) t->longest_fault = outage;
    }
}

json_t *timing_part(const struct timing *t) {
    json_t *scales = json_array();
    for (const struct time_scale *s = t->scales.all; s < t->scales.all + t->scales.count; s++)
        json_array_append_new(scales, json_pack("[I, f]", (json_int_t)s->ns, s->weight));
    return json_pack("[o, I, I, O, O, O, O, I, b, I]", scales, (json_int_t)t->scales.links,
                     (json_int_t)t->scales.recovery, t->piloted.timers, t->piloted.broadcasts, t->timers, t->seeds,
                     (json_int_t)t->longest_fault, t->clock_read, (json_int_t)t->scales.did);
}

static bool is_scale(json_int_t ns) {
    return ns >= 0 && ns <= MODEL_TIME_SCALE_MAX * QRT_SECOND;
}

bool timing_add(struct timing *t, json_t *part) {
    json_t *list, *piloted, *broadcasts, *timers, *seeds, *count;
    json_int_t ns, links, recovery, fault, did;
    int clock_read;
    const char *scale;
    if (json_unpack(part, "[o, I, I, o, o, o, o, I, b, I]", &list, &links, &recovery, &piloted, &broadcasts, &timers,
                    &seeds, &fault, &clock_read, &did))
        return false;
    struct time_scales scales = {
        .count = json_array_size(list), .links = links, .recovery = recovery, .did = (uint64_t)did};
    if (scales.count > TIME_SCALES_MAX || !is_scale(links) || !is_scale(recovery)) return false;
    for (size_t i = 0; i < scales.count; i++) {
        if (json_unpack(json_array_get(list, i), "[I, F]", &ns, &scales.all[i].weight) || !ns || !is_scale(ns))
            return false;
        scales.all[i].ns = ns;
    }
    if (scales.count) t->scales = scales;
    if (!json_array_size(t->piloted.broadcasts)) json_array_extend(t->piloted.broadcasts, broadcasts);
    timer_log_add(t->piloted.timers, piloted);
    timer_log_add(t->timers, timers);
    json_object_foreach(seeds, scale, count) {
        put_int(t->seeds, scale, whole_at(t->seeds, scale) + json_integer_value(count));
    }
    if (fault > t->longest_fault) t->longest_fault = fault;
    t->clock_read |= clock_read;
    return true;
}

json_t *timing_scales(const struct timing *t) {
    if (!json_object_size(t->seeds)) return NULL;
    json_t *list = json_array();
    const char **scales = names_of(t->seeds);
    for (const char **scale = scales; *scale; scale++)
        json_array_append_new(list, json_pack("{s:o, s:I}", "scale", seconds_value(strtoll(*scale, NULL, 10)), "seeds",
                                              (json_int_t)whole_at(t->seeds, *scale)));
    free((void *)scales);
    return list;
}

/* A timer that no pilot has set counts with its shortest duration, because a backoff outgrows any fault. */
static int64_t longest_timer(const struct timing *t, const char **longest) {
    const char *name;
    json_t *timer;
    int64_t duration = 0;
    json_object_foreach(t->timers, name, timer) {
        const json_t *piloted = json_object_get(t->piloted.timers, name);
        int64_t ns = piloted ? timer_longest(piloted) : timer_shortest(timer);
        if (ns < duration || (ns == duration && strcmp(name, *longest) > 0)) continue;
        duration = ns;
        *longest = name;
    }
    return duration;
}

bool timing_explains_stuck(const struct timing *t, char text[ERROR_TEXT_MAX]) {
    const char *longest = "";
    int64_t duration = longest_timer(t, &longest);
    if (!t->scales.count || duration < RUN_PATIENCE * t->scales.recovery) return false;
    text_format(text, ERROR_TEXT_MAX,
                "the timer '%s' is set to %.4g s, so a stuck seed may only have had too little time to recover. For "
                "longer deadlines, set time_scale in the fault model to that duration",
                longest, (double)duration / 1e9);
    return true;
}

bool timing_warning(const struct timing *t, char text[ERROR_TEXT_MAX]) {
    const char *longest = "";
    int64_t duration = longest_timer(t, &longest);
    if (!t->longest_fault || duration < t->longest_fault || duration < PILOT_TIMER_LONG_NS) return false;
    text_format(text, ERROR_TEXT_MAX,
                "the timer '%s' is set to %.4g s, but the longest fault lasted %.4g s, so a bug that needs a longer "
                "fault stays hidden. Run more seeds, or set time_scale in the fault model to the timeout that you "
                "want to test",
                longest, (double)duration / 1e9, (double)t->longest_fault / 1e9);
    return true;
}

bool timing_clock_warning(const struct timing *t, bool exam, char text[ERROR_TEXT_MAX]) {
    if (!t->clock_read || !t->longest_fault) return false;
    text_format(text, ERROR_TEXT_MAX,
                "the protocol reads its clock, and the faults were fitted only to its timers. If a longer timeout is a "
                "comparison with the clock, it was not tested: %s time_scale in the fault model to that timeout",
                exam ? "the author of the exam can set" : "set");
    return true;
}
