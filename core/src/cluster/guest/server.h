/* The description of a server (docs/reference/servers.md): read, checked, and completed with all that a later run needs
 * in order to be the same. cluster/guest/program.c makes a protocol of it. */
#pragma once

#include <jansson.h>

#include "cluster/guest/server_fields.h"

/* given: the fields of server_table. saved: they are a result of this function. Returns them without "file" and
 * "arguments", with the whole environment, an absolute folder, and "hashes" of the files that the commands name; or NULL. */
json_t *server_complete(json_t *given, bool saved, struct error *e);
/* The path of the TOML file of such a result, if that file now has other fields; else NULL. */
const char *server_edited(const json_t *saved);
/* A new reference to the fields that this file has now; NULL: there is no such file. */
json_t *server_origin(const json_t *saved);
/* Reads such a result, and borrows its texts. Its environments are never freed. */
void server_read(json_t *value, struct server *out);
