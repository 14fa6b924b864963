/* A directory for logs or saved runs. */
#pragma once

#include "base/os/os.h"

#define RESULTS_NAME_MAX 32

/* Creates it with its parents, unless it exists. hidden: from servers (guest/disk/disk.h). False with errno. */
bool results_folder_make(const char *folder, enum os_access access, bool hidden);
/* Whether NAME.log is reserved there. */
bool results_folder_owns(const char *folder, const char *name);
/* Finds a file with the name of a log of a server's clients: c1.log and so on, or leader.log. */
bool results_folder_has_client_log(const char *folder, char name[RESULTS_NAME_MAX]);
/* Reserves NAME.log, NAME.files and NAME.root in the directory. False: one of them is the user's own. */
bool results_folder_reserve(const char *folder, const char *name);
/* The same for test.log alone. */
bool results_folder_reserve_test(const char *folder);
