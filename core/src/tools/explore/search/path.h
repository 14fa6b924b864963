/* The run to a state of a search. The search keeps only fingerprints, so this takes the steps again. */
#pragma once

#include "tools/explore/search/search.h"

/* The steps to that state, beginning with nodes_starts; and then to `after`, unless it is NULL. The caller frees
 * them. */
struct step *path_to_state(struct search *s, uint32_t state, const struct fingerprint *after, size_t *count);
/* The same for the violation that has ended the last walk. */
struct step *path_to_violation(struct search *s, size_t *count);
/* The losses that are no steps with system.overtakes. */
size_t path_losses(const struct step *path, size_t count);
/* Whether each node receives its messages to itself as in a cluster: once each, and in order. */
bool path_keeps_queues(struct nodes *n, const struct step *path, size_t count);
/* Takes these steps without reductions, and gives the states before and after the last one. */
void path_follow(struct system *s, const struct step *path, size_t count, struct words *before, struct words *after);
