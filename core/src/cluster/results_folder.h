/* A directory for logs or saved runs. */
#pragma once

#include "base/os/os.h"

/* Creates it with its parents, unless it exists. hidden: from servers (guest/disk/disk.h). False with errno. */
bool results_folder_make(const char *folder, enum os_access access, bool hidden);
/* Reserves NAME.log, NAME.files and NAME.root in such a hidden directory. False: one of them is the user's own. */
bool results_folder_reserve(const char *folder, const char *name);
/* The same for test.log alone. */
bool results_folder_reserve_test(const char *folder, const char *first_node);
