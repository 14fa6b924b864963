/* A directory for logs or saved runs. */
#pragma once

#include "base/os/os.h"

/* Creates it with its parents, unless it exists. hidden: from servers (guest/disk/disk.h). False with errno. */
bool results_folder_make(const char *folder, enum os_access access, bool hidden);
