/* Creates the data folders of a new cluster by hand from an old cluster's data (rebuild.h, backup.h). Every node gets
 * the same data, so that no node can be elected without it.
 *
 * Each folder is created under a temporary name and renamed last, so no node can start from a half-made folder. The
 * folders list each other as founders and are marked as having taken part, so an election quorum is enough to start. */
#pragma once

#include "cluster/cluster.h"
#include "deploy/config.h"
#include "deploy/member.h"
#include "node/audit/recall.h"
#include "store/store.h"

struct founding;

/* The config that reads every record of the old cluster, whatever the new file allows. Its founders are the new ones. */
struct protocol_config founding_reads(const struct cluster *c, uint16_t members[DEPLOY_PLACES]);
/* Whether a cluster of that file may start from the old data. old: the old cluster's fixed options; cluster: its name;
 * id: its id in its stores. */
qrt_status founding_fits(const struct deploy_config *c, const struct protocol *p, const struct fixed_options *old,
                         const char *cluster, uint64_t id, struct error *e);
/* Whether the nodes of the new cluster c would run that log with the members and the quorum of their file. */
qrt_status founding_keeps(const struct cluster *c, const struct recall *log, struct error *e);
/* Fails if a node's folder is not empty. */
struct founding *founding_new(const struct deploy_config *c, struct error *e);
/* Callbacks of struct store_visitor that write to every node's store. founding_end reports their errors. */
void founding_checkpoint(void *founding, const struct store_checkpoint *c);
void founding_record(void *founding, const struct store_record *record);
/* Appends the record log->pardon after the copied log. It says that no node has to catch up, and who the members are
 * now. */
void founding_pardon(struct founding *f, const struct recall *log);
/* Renames the folders and frees f. Nothing is renamed after an error, here or in the caller (`status` and *e). old: the
 * member file of a node of the old cluster. */
qrt_status founding_end(struct founding *f, const struct member *old, qrt_status status, struct error *e);
