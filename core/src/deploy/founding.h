/* The data folders of a new cluster by hand that begins with an old one's data (rebuild.h, backup.h): the same for each of its nodes, so
 * that none of them can be elected without it.
 *
 * Each folder is made under another name, which it changes last: a folder that is half made is no node's. All of them know each other as
 * founders, and say that they have taken part: so as many as it takes to elect are enough to begin. */
#pragma once

#include "cluster/cluster.h"
#include "deploy/config.h"
#include "deploy/member.h"
#include "node/recall.h"
#include "store/store.h"

struct founding;

/* How a member of the new cluster reads the old one's records. */
struct protocol_config founding_reads(const struct cluster *c, uint16_t members[DEPLOY_PLACES]);
/* Whether a cluster of that file may begin with such data; old, cluster, id: what nodes of the old one had agreed upon, their cluster's
 * name, and its id in their stores. */
qrt_status founding_fits(const struct deploy_config *c, const struct protocol *p, const struct fixed_options *old,
                         const char *cluster, uint64_t id, struct error *e);
/* Refuses where a node's folder holds something already. */
struct founding *founding_new(const struct deploy_config *c, struct error *e);
/* Each goes to every node (struct store_visitor); what goes wrong is said in the end. */
void founding_checkpoint(void *founding, const struct store_checkpoint *c);
void founding_record(void *founding, const struct store_record *record);
/* Behind what was read so: that nobody is behind, and who the members are now. */
void founding_pardon(struct founding *f, const struct recall *log);
/* Names the folders, unless something went wrong, here or, as `status` says with *e, at its caller's. Frees. old: what a node of the old
 * cluster was there. */
qrt_status founding_end(struct founding *f, const struct member *old, qrt_status status, struct error *e);
