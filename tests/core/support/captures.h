/* Captures in tests: a folder for one, its replay, its clients' history. */
#pragma once

#include "tools/capture/replay.h"

extern char captures_folder[64];

/* Makes the folder; cmocka's set-up. */
int captures_setup(void **state);
/* Removes the files whose names have that suffix ("": all). The tear-down also removes the folder. */
void captures_remove(const char *suffix);
int captures_teardown(void **state);
/* Replays the folder's capture to its end, with the nodes' history. The caller calls capture_replay_free. */
struct capture_replay *captures_replayed(void);
/* Whether the operations are linearizable, as those of a key-value store. */
enum verdict captures_judged(const struct history *h);
