/* See released.h. */
#include "tools/draw/released.h"

/* The bindings record properties in `code`, also for their workers. Only a user's protocol has a nemesis or a grade. */
bool draw_is_plain(const struct draw_request *r) {
    return !r->protocol->user && r->draws == DRAWS_LATEST && !*r->bug && !r->plan && !r->code && !r->machine &&
           !json_object_get(r->options, "machine");
}

bool release_has(const struct draw_request *request, enum draw_part part) {
    static const unsigned parts[] = {
        [DRAWS_LATEST] = ~0u,
        [DRAWS_0_4] = 0,
        [DRAWS_0_5] = 1u << PART_STORMS | 1u << PART_CORNERS | 1u << PART_FLAPPING | 1u << PART_LAST_ANSWERS |
                      1u << PART_EVEN_RING,
        [DRAWS_0_6] = (2u << PART_SLOW_SPLITS) - 1, /* all up to that one */
        [DRAWS_0_7] = (2u << PART_MESSAGE_STORMS) - 1,
        [DRAWS_0_8] = (2u << PART_GENERAL) - 1,
        [DRAWS_0_9] = (2u << PART_WHOLE_MODEL) - 1,
        [DRAWS_0_10] = (2u << PART_LIKE_STEPS) - 1,
    };
    const struct protocol *p = request->protocol;
    if (part >= PART_GENERAL && (!p->user || protocol_is_program(p))) return false;
    return parts[request->draws] >> part & 1;
}

void release_restore(struct run_spec *spec, const struct draw_request *request) {
    static const char *const revisions[] = {
        [DRAWS_0_4] = REVISION_OF_0_5,  [DRAWS_0_5] = REVISION_OF_0_5, [DRAWS_0_6] = REVISION_OF_0_6,
        [DRAWS_0_7] = REVISION_OF_0_7,  [DRAWS_0_8] = REVISION_OF_0_8, [DRAWS_0_9] = REVISION_OF_0_9,
        [DRAWS_0_10] = REVISION_OF_0_10};
    if (request->draws == DRAWS_LATEST) return;
    if (!spec_get(spec, "revision")) spec_replace(spec, "revision", revisions[request->draws]);
    if (request->draws >= DRAWS_0_6) return;
    spec->workload.race = spec->read_all_keys = false;
    spec->workload.unqueued = spec->workload.ttl_ns != 0;
    if (request->draws == DRAWS_0_4) spec->grace = 0;
    /* 0.5 also restricted the crashes of `outside` and of a nemesis. */
    if (request->draws == DRAWS_0_5 && !request->plan) spec_fit_crashes(spec, request->protocol);
}
