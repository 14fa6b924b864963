/* See outcome.h. */
#include "fault/outcome.h"

#include <string.h>

#include "base/text.h"
#include "fault/roles.h"
#include "fault/verbs.h"

bool directive_harms(const struct directive *d) {
    const struct verb *v = verb_of(d->verb);
    if (d->moment_count) return true;
    if (v->by_chance) return d->probability > 0;
    if (d->verb == FAULT_SKEW) return d->offset_ns || d->drift_ppm < 0 || d->drift_ppm > 0;
    if (d->verb == FAULT_DELAY || d->verb == FAULT_SLOW) return d->delay.kind != DIST_CONSTANT || d->delay.a;
    return v->undo || (v->scope < SCOPE_LINK && d->verb != FAULT_RESTART && d->verb != FAULT_RESUME);
}

bool directive_injects(const struct directive *d) {
    if (d->verb == FAULT_SCENE || d->verb == FAULT_HOLD) return !d->end;
    return (fault_verb_undo(d->verb) || fault_takes_messages(d->verb)) && directive_harms(d);
}

uint32_t outcomes_add(struct fault_outcomes *o, const struct directive *d) {
    if (!d->given || o->count == FAULT_DIRECTIVES_MAX) return 0;
    struct directive named = *d;
    directive_peer_to_role(&named);
    array_reserve(o, o->count + 1);
    o->at[o->count] = (struct fault_outcome){
        .cancelled = INT64_MAX,
        .id = d->id,
        .passes = d->passes,
        .verb = d->verb,
        .target = d->target,
        .shape = d->shape,
        .cannot = d->cannot,
        .harms = directive_harms(d),
        .repeats = d->timing == FAULT_EVERY,
        .by_chance = d->gap.kind || (d->moment_count && d->probability > 0 && d->probability < 1),
        .both_ways = d->from && d->to && (verb_scope(d->verb) == SCOPE_REACH ? !d->one_way : d->both),
        .node = named.node,
        .from = d->from,
        .to = d->to,
        .by = d->by,
        .words = named.words,
        .at = d->at,
        .message = d->message};
    memcpy(o->at[o->count].on, d->on[0], FAULT_MOMENT_MAX);
    memcpy(o->at[o->count].name, d->name, FAULT_MOMENT_MAX);
    return (uint32_t)++o->count;
}

void outcomes_note(struct fault_outcomes *o, const struct directive *d, enum fault_miss miss) {
    struct fault_outcome *one = d->outcome ? &o->at[d->outcome - 1] : NULL;
    if (!one || one->verb != d->verb) return;
    one->miss = (uint8_t)miss;
    one->effects += !miss;
}

void outcomes_cancel(struct fault_outcomes *o, int64_t now) {
    while (o->cancelled < o->count) o->at[o->cancelled++].cancelled = now;
}

bool say_messages_hit(uint8_t verb, uint64_t count, char *out, size_t size) {
    const char *did = verb_of(verb)->did;
    if (did && count) text_format(out, size, "%s %llu message(s)", did, (unsigned long long)count);
    if (did && !count) text_format(out, size, "met no message");
    return did;
}
