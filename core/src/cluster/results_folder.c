/* See results_folder.h. */
#include "cluster/results_folder.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/file.h"
#include "guest/disk/disk.h"

static bool folder_has(const char *folder, const char *name, const char *ending) {
    char *path = mem_format("%s/%s%s", folder, name, ending);
    bool exists = os_about(path, &(struct os_about){0});
    free(path);
    return exists;
}

static void mark_results(const char *folder, const char *mark) {
    static const char text[] = "This file hides Quorate's results from the servers that it tests.\n";
    if (folder_has(folder, MARK_RESULTS_ONLY, "") || folder_has(folder, mark, "")) return;
    char *path = mem_format("%s/%s", folder, mark);
    int fd = os_open(path, OS_REPLACE, OS_PUBLIC);
    if (fd >= 0) file_write(fd, text, sizeof text - 1);
    if (fd >= 0) os_close(fd);
    free(path);
}

bool results_folder_make(const char *folder, enum os_access access, bool hidden) {
    char *parent = mem_string(folder);
    for (char *end = parent; (end = strpbrk(end, OS_SEPARATORS)) && end[strspn(end, OS_SEPARATORS)]; end++) {
        *end = 0;
        if (os_folder_make(parent, access) && hidden) mark_results(parent, MARK_RESULTS_BELOW);
        *end = folder[end - parent];
    }
    free(parent);
    bool is_new = os_folder_make(folder, access);
    if (!is_new && errno != EEXIST) return false;
    if (hidden) mark_results(folder, is_new ? MARK_RESULTS_ONLY : MARK_RESULTS_TOO);
    return true;
}

/* No pattern tells a service's log from the user's files, so each log gets its own mark. */
static bool reserve_log(const char *folder, const char *name, bool taken) {
    if (folder_has(folder, MARK_RESULTS_ONLY, "")) return true;
    char *mark = mem_format("%s/" MARK_RESULTS_TOO ".%s.log", folder, name);
    int fd = taken ? -1 : os_open(mark, OS_REPLACE, OS_PUBLIC);
    if (fd >= 0) os_close(fd);
    bool ours = !taken || os_about(mark, &(struct os_about){0});
    free(mark);
    return ours;
}

bool results_folder_reserve(const char *folder, const char *name) {
    bool taken =
        folder_has(folder, name, ".log") || folder_has(folder, name, ".files") || folder_has(folder, name, ".root");
    return reserve_log(folder, name, taken);
}

/* Quorate 0.6 left no marks, but its test.log always has the logs of the nodes beside it. */
bool results_folder_reserve_test(const char *folder, const char *first_node) {
    bool has_run = folder_has(folder, "n0", ".log") || folder_has(folder, first_node, ".log");
    return reserve_log(folder, "test", folder_has(folder, "test", ".log") && !has_run);
}
