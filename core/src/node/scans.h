/* The states that a node keeps for scans of several pages (machine/scan_pages.h). See scans.c. An instance that never
 * had such a scan has NULL, which scans_free, scans_clone and scans_fold take. */
#pragma once

#include "node/host.h"
#include "node/keys/expiry.h"

#define SCANS_TIMER (EXPIRY_TIMER + 1)

void scans_free(struct scans **s);
struct scans *scans_clone(const struct scans *s);
uint64_t scans_fold(uint64_t hash, const struct scans *s);
void scans_forget(struct scans *s); /* the machine has loaded a snapshot, so an index may come to mean another state */

/* Answers a read from the state that is kept for it, into *a and in->reply. state: the request's session field. False:
 * there is no such state. It needs in->scans. */
bool scans_answer(const struct host *h, struct instance *in, struct asker who, uint64_t state, struct bytes request,
                  struct answer *a);
/* in->reply has the first page of a scan, from the present state. Keeps that state if more pages follow. */
void scans_keep(const struct host *h, struct instance *in, struct asker who, struct bytes request);
void scans_on_timer(struct host *h, struct instance *in);
