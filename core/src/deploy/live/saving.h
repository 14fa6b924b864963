/* Checkpoints on request. If the user's machine cannot write a snapshot, the request fails, and the node goes on with
 * its log (runtime/live/unsaved.c). */
#pragma once

#include "deploy/live/node.h"

/* The main thread: begins a checkpoint of the applied state. Call it while the view shows neither `saving` nor the
 * wanted index. QRT_ESCRIPT: the snapshot of the previous call has failed. */
qrt_status saving_request(struct live *l, struct error *e);
/* The main thread, before a clean stop: saves a user's machine, so that changed code does not replay its commands. */
void saving_at_stop(struct live *l);
