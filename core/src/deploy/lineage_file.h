/* What a data folder has applied (node/lineage.h), as stored in its file `lineage` and as sent between nodes.
 *
 *   0         8       16
 *   | QRTKIN1 | check | from, to, term, count, and `count` reigns |
 *
 * The check covers everything after it. The file is written once a second, and whenever lineage_news changes. A power
 * failure may destroy it; then the lineage is unknown. */
#pragma once

#include <jansson.h>

#include "node/lineage.h"

void lineage_file_load(const char *folder, struct lineage *l); /* zeroed if there is no valid file */
bool lineage_file_save(const char *folder, const struct lineage *l);

void lineage_to_json(const struct lineage *l, json_t *o);
bool lineage_from_json(const json_t *o, struct lineage *l); /* false: the sender gave no lineage */
