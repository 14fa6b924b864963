/* Names and compares the settings in a record of the user's code (code.h). */
#pragma once

#include "base/json.h"

/* Lists the settings that are hidden, wholly or in part. False: no names. */
bool settings_list_hidden(const json_t *code, char *names, size_t size);
/* Of the settings in the record `now`, the paths of those that had another value or no value, as a new list. */
json_t *settings_differing(const json_t *saved, const json_t *now);
/* Appends "LIMIT was 1 and is 2; ..." for those paths. */
void settings_say_changes(const json_t *saved, const json_t *now, const json_t *paths, struct buffer *out);
