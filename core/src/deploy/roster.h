/* The roster: the members of a cluster whose membership has changed, as JSON. Nodes send it to each other and to
 * clients. They also keep it in their data folder, so that they can find their peers before they have read their log.
 * The log is authoritative; a roster is one node's snapshot of it. */
#pragma once

#include <jansson.h>

#include "deploy/config.h"

#define ROSTER_TEXT_MAX (DEPLOY_ENDPOINT_MAX + DEPLOY_KEY_TEXT) /* a node's key and address in a log entry */

json_t *roster_write(const struct deploy_config *c);
/* False: the JSON is not a valid roster. */
bool roster_read(const json_t *o, struct roster *r);
/* "voter", "learner", "removed", "" */
const char *roster_part(uint8_t part);

/* Write and parse a node's key and address, as a log entry holds them. */
void roster_place(const struct deploy_node *n, char out[ROSTER_TEXT_MAX]);
bool roster_placed(struct bytes text, struct deploy_node *n);

/* Saves the roster in a node's data folder. It is durable when this returns; a crash leaves the old one. */
qrt_status roster_save(const char *folder, const struct deploy_config *c, struct error *e);
/* r->since is 0 if the file is missing or damaged. The peers then supply the roster. */
void roster_load(const char *folder, struct roster *r);
