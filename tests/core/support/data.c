#include "support/data.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

const char *data_path(const char *relative) {
    static char path[4096];
    const char *folder = getenv("QUORATE_DATA");
    if (folder && *folder) {
        snprintf(path, sizeof path, "%s/%s", folder, relative);
        if (!access(path, R_OK)) return path;
    }
    fprintf(stderr, "skipped: needs %s in QUORATE_DATA; see CONTRIBUTING.md\n", relative);
    return NULL;
}
