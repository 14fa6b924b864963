/* Names the settings of the user's code that a run file has, or hides. The bindings write them as literals. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#define SETTINGS_NOTE_MAX 8192

/* Says which settings of this run file have strings, since base/secret.h cannot know every password, and which
 * variables of its environment look like passwords. "": there is nothing to say. */
void settings_say_strings(const char *run, char *said, size_t size);
/* Lists the settings that are hidden, wholly or in part. code: the run file's entry of that name. False: no names. */
bool settings_list_hidden(const char *code, char *names, size_t size);
