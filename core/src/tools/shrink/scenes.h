/* Random variations of a plan of scenes, each with less than the plan had.
 *
 * Without one scene, all later ones run differently. So a plan from which no single scene can go is often still long,
 * and a shorter one that fails is a few changes away. */
#pragma once

#include "tools/run/spec.h"

#define SCENE_VARIATIONS 600 /* of one round of shrinking */

/* False: the plan has other steps than scenes, or that variation cannot make it smaller. */
bool scenes_vary(struct run_spec *spec, uint64_t number);
