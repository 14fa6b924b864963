/* What a data folder has applied (node/lineage.h): in its file `lineage`, and as nodes tell it each other.
 *
 *   0         8       16
 *   | QRTKIN1 | check | from, to, term, count, and so many reigns |
 *
 * The check is over all that follows it. The file is written once a second, and when there are news. A power cut may take it: then
 * nothing is known. */
#pragma once

#include <jansson.h>

#include "node/lineage.h"

void lineage_file_load(const char *folder, struct lineage *l); /* zeroed where nothing sound is there */
bool lineage_file_save(const char *folder, const struct lineage *l);

void lineage_to_json(const struct lineage *l, json_t *o);
bool lineage_from_json(const json_t *o, struct lineage *l); /* false: the speaker does not say it */
