/* The record of the user's directives (fault/outcome.h) as data and words. */
#pragma once

#include "cluster/cluster.h"

/* A row for each directive; docs/reference/faults.md lists the main fields. The others: "by_chance", whether chance
 * decides when it fires; "due", its time, if the run ended earlier; "leader_named", whether a server's command
 * `leader` ever named a leader, if that command ran. */
json_t *directives_value(struct cluster *c);
/* Takes such rows, and sets the fields "directives" and "idle" (fault/idle.h) of a report, if there is anything to say.
 * The lines of "idle" also go to the report's list of that name. */
void directives_report(json_t *rows, json_t *root, const char *list);
