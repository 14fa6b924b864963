/* What reports show of the logs of servers (guest/server/run_log.h). Each function takes a cluster of servers. */
#pragma once

#include <jansson.h>

#include "cluster/cluster.h"

/* [{"time", "node", "text", "count"}]: the first stack trace with each type of exception. */
json_t *server_tracebacks_value(struct cluster *c);
/* {"all": [{"property", "type", "place", "host", "time", "text", "log"}], "log": the last lines of each node} */
json_t *server_incidents_value(struct cluster *c);
/* Writes merged.log, if the cluster has the option logs: the lines of all hosts, and the faults, in virtual time. */
void server_logs_merge(struct cluster *c);
/* Writes the same as seed-N.log, for a run that is abandoned. It replaces no file of the user's. */
void server_logs_rescue(struct cluster *c, const char *folder);
