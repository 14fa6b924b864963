/* The symmetry that a user's protocol declares. The search tests it (symmetry.h); this file reads the declaration, and
 * says where it does not hold.
 *
 *   "symmetric": true, or the ids of the nodes that are alike
 *   "inherited": true if the user has not declared that. Then a failed test is no error, but ends the use of symmetry
 *   "lines": {"symmetric": "vote.py, line 3", "on_message": .., "constraint": .., a property's name: ..}, or some of them */
#pragma once

#include "tools/explore/wanted.h"

qrt_status symmetric_read(struct wanted *w);
/* After a search: an error if a test of the symmetry has failed. */
qrt_status symmetric_check(const struct wanted *w, const struct system *s);
