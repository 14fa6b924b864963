/* Regions of the network in faults, and as the places of clients. */
#pragma once

#include "cluster/cluster.h"

/* Replaces the names of regions by their nodes. A step that hits nodes stays one step, so they fail together. A step for
 * links becomes one for each link. Ids, selectors and the protocol's roles keep their meaning. */
qrt_status regions_bind(struct plan *p, const struct runtime_config *c, struct error *e);
/* The region that a word, or an id of the step, stands for; 0: it stands for no region. */
uint8_t region_named(const struct runtime_config *c, const char *word);
uint8_t region_meant(const struct directive *d, uint16_t id, const struct runtime_config *c);
/* Reads a client's `via`: a node's number, or a region's name. "" gives no place. */
qrt_status via_read(struct cluster *c, const char *text, struct via *via, struct error *e);
