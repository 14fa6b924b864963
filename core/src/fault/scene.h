/* The number `habits` of a scene also selects its kind (runtime/sim/scenes/scenes.h).
 *
 * Scenes run in the order of their ids. They need a custom protocol with at most 31 nodes and no named workload, and
 * take their requests from a workload's clients. An attempt may choose other nodes than its step names, but as many. */
#pragma once

#define SCENE_FIRST_ATTEMPT 1000000 /* lower numbers are free scenes */
