/* What `draws="0.4"` to "0.10" change, so that each seed runs as it did in that release. All other files draw as
 * of today, and name no release. */
#pragma once

#include "tools/run/spec.h"

/* The parts of the draw that some release lacks, oldest first. */
enum draw_part {
    PART_STORMS,
    PART_CORNERS,
    PART_FLAPPING,
    PART_LAST_ANSWERS,
    PART_EVEN_RING,
    PART_SLOW_SPLITS,
    PART_TIME_SCALES,
    PART_REGISTER_STORMS,
    PART_MESSAGE_STORMS,
    PART_GENERAL,       /* of a class: scenes, and faults that are adapted to it */
    PART_WHOLE_MODEL,   /* of a class: any node may crash, and scenes have more sizes and groups */
    PART_LIKE_STEPS,    /* of a class: see like_steps.h */
    PART_EXTRA_SEED,    /* of a class: see like_steps_extra */
    PART_SLOW_REPLICAS, /* of a class: with a given plan, the deadline of `convergence` fits the timers too */
};

/* A plain campaign tests a built-in protocol with the latest draws, and without a bug, a plan, a machine or any code of
 * the user's. Only such a campaign may draw and check more than in the last release: users rely on the runs of others. */
bool draw_is_plain(const struct draw_request *request);
bool release_has(const struct draw_request *request, enum draw_part part);
/* Gives a drawn run the settings of the request's release. A given plan stays as it is. */
void release_restore(struct run_spec *spec, const struct draw_request *request);
