/* What a data folder has applied (node/audit/lineage.h), as stored in two files and as sent between nodes.
 *
 *             0         8       16
 *   lineage   | QRTKIN1 | check | from, to, term, count, and `count` reigns |
 *   named     | QRTNAM1 | for each named reign, the hash of its first entry |
 *
 * The check covers everything after it. `lineage` is written once a second, and whenever lineage_news changes. Each file
 * is synced before it replaces the old one, so a power failure leaves either. Without `lineage`, nothing is known.
 *
 * That an entry with some hash has a name stays true for ever. So the two files need not be of the same age.
 * A missing, short or damaged `named` only loses names. */
#pragma once

#include <jansson.h>

#include "node/audit/lineage.h"

void lineage_file_load(const char *folder, struct lineage *l); /* zeroed if there is no valid file */
bool lineage_file_save(const char *folder, const struct lineage *l);

/* The names are not part of these. */
void lineage_to_json(const struct lineage *l, json_t *o);
bool lineage_from_json(const json_t *o, struct lineage *l); /* false: the sender gave no lineage */

json_t *lineage_names_to_json(const struct lineage *l);                 /* the message ["named-1", "..."] */
void lineage_names_from_json(const json_t *message, struct lineage *l); /* ignores other messages */
