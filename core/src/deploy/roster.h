/* Who is a member of a cluster whose members have changed, as JSON: nodes tell it each other and their clients, and keep it in a file of
 * their data folder, so that they find the others before they have read their log. What the log says is the truth; a roster is what
 * somebody knew of it. */
#pragma once

#include <jansson.h>

#include "deploy/config.h"

#define ROSTER_TEXT_MAX (DEPLOY_ENDPOINT_MAX + DEPLOY_KEY_TEXT) /* where a node is, as its entry of the log has it */

json_t *roster_write(const struct deploy_config *c);
/* False: it is none. */
bool roster_read(const json_t *o, struct roster *r);
/* "voter", "learner", "removed", "" */
const char *roster_part(uint8_t part);

/* Of an entry. */
void roster_place(const struct deploy_node *n, char out[ROSTER_TEXT_MAX]);
bool roster_placed(struct bytes text, struct deploy_node *n);

/* In a node's data folder. Durable when it returns; a crash leaves the old one. */
qrt_status roster_save(const char *folder, const struct deploy_config *c, struct error *e);
/* since is 0 where there is none. A file that is damaged counts as none: the others know. */
void roster_load(const char *folder, struct roster *r);
