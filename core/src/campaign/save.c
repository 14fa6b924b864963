#include "campaign/save.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

qrt_status save_begin(struct save *s, const char *folder, const char *protocol, const char *bug, struct error *e) {
    struct stat about;
    *s = (struct save){0};
    if (strlen(folder) >= sizeof s->folder)
        return error_set(e, QRT_ETOOLARGE, "a folder for failing runs has a path of %zu bytes at most",
                         sizeof s->folder - 1);
    snprintf(s->folder, sizeof s->folder, "%s", folder);
    snprintf(s->name, sizeof s->name, "%s%s%s", protocol, *bug ? "-" : "", bug);
    for (char *at = s->name; *at; at++) /* a user chooses the name of a script */
        if (*at == '/' || (unsigned char)*at < ' ') *at = '-';
    if (!*folder || stat(folder, &about)) return QRT_OK;
    if (!S_ISDIR(about.st_mode))
        return error_set(e, QRT_EIO, "%.300s is not a folder: failing runs are saved in a folder", folder);
    if (!access(folder, W_OK | X_OK)) return QRT_OK;
    return error_set(e, QRT_EIO, "failing runs cannot be saved in %.300s: %s", folder, strerror(errno));
}

char *save_path(const struct save *s, uint64_t seed) {
    struct buffer path = {0};
    if (strcmp(s->folder, ".")) buffer_printf(&path, "%s/", s->folder);
    buffer_printf(&path, "%s-%" PRIu64 ".run.json", s->name, seed);
    return buffer_text(&path);
}

/* Also creates its parents. */
static bool make_folder(const char *folder) {
    char path[sizeof((struct save *)0)->folder];
    snprintf(path, sizeof path, "%s", folder);
    for (char *slash = strchr(path + 1, '/'); slash; slash = strchr(slash + 1, '/')) {
        *slash = 0;
        if (mkdir(path, 0777) && errno != EEXIST) return false;
        *slash = '/';
    }
    return !mkdir(path, 0777) || errno == EEXIST;
}

bool save_write(struct save *s, uint64_t seed, const char *run) {
    char *path = save_path(s, seed);
    FILE *file = make_folder(s->folder) ? fopen(path, "we") : NULL;
    bool written = file && fprintf(file, "%s\n", run) >= 0;
    if (file && fclose(file)) written = false;
    if (!written && !*s->why) snprintf(s->why, sizeof s->why, "%.300s cannot be written: %s", path, strerror(errno));
    free(path);
    return written;
}

void save_remove(const struct save *s, uint64_t seed) {
    char *path = save_path(s, seed);
    unlink(path);
    free(path);
}
