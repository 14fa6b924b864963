/* Whether the nodes of a program have their own disks (guest/disk/), and what a verdict says of them. */
#pragma once

#include "check/outcome.h"
#include "cluster/guest/program.h"

extern const struct disk_means *const program_disks; /* NULL on systems without programs */

qrt_status program_disks_fit(const struct program_options *o, struct error *e);
/* Decides what files=auto means. repeated: the cluster is a run of a campaign, a replay or a sweep. */
void program_choose_files(struct program_options *o, bool repeated);
/* {"model", "files", "syncs", "cuts", "inherited", "loss_count", "losses": [{"time", "node", "path", "bytes", "change", "age"}]}.
 * With shared files: {"model": null, "crashes"}. */
json_t *program_disks_value(struct cluster *c);
void program_disks_caveats(const struct cluster *c, struct outcome *o); /* for each gap that a node has met */
