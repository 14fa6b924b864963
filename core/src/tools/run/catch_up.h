/* Whether the members of a replicated log catch up. A quorum that commits does not show that: a member may install one
 * outdated snapshot after another, and no client notices.
 *
 * Both functions run the cluster on. They return false if a member is stuck, and write why. */
#pragma once

#include "tools/run/run.h"

#define CATCH_UP_MESSAGE_BYTES 1024 /* chunk_size and max_append_bytes of a run with a slow link */

/* Whether the protocol's members all apply the same log. */
bool catch_up_applies(const struct protocol *p);
/* Every member that is up must apply what is committed now. */
bool catch_up_all(struct cluster *c, const struct run_spec *spec, char *why, size_t size);
/* A follower is down for a while, and returns over links that carry twice what a leader sends to one member. It must
 * catch up while the clients go on writing. */
bool catch_up_slowly(struct cluster *c, const struct run_spec *spec, char *why, size_t size);
