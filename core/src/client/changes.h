/* What clients note for the property no-missed-change (check/waits.c): the ranges of the log in which a key or a prefix
 * is said to be unchanged, and those in which it has changed.
 *
 * An acknowledged write shows a change. No client is told which keys an expiry or the deletion of a prefix removes, so
 * two reads that differ show a change too: it lies between their indices. */
#pragma once

#include "client/client.h"

void changes_watch(struct client_io *io, const struct coordination *wait);
void changes_note_none(struct client_io *io, const struct coordination *wait, uint64_t index);
/* For any answer. after: history.committed when the operation began. reads: it has bypassed the log. */
void changes_note(struct client_io *io, struct bytes request, bool reads, uint64_t after,
                  const struct wire_client_reply *reply);
