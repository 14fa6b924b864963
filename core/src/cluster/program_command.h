/* A program's command: found, checked, and completed with all that a later run needs in order to be the same. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "base/status.h"

/* given: as for program_define. saved: its environment is complete. Returns {"command", "environment", "folder",
 * "hash"}, with absolute paths and the hash of the command's files; or NULL. *file: the word of the command that names
 * it best, such as the script of an interpreter. It lives as long as the result. */
json_t *command_complete(json_t *given, bool saved, const char **file, struct error *e);
extern const struct option_table program_table;
