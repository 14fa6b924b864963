/* Runtimes for which fewer calls must stop. These change the word of a futex before they wake it, so a look finds the wake.
 * They also read the clock in a loop that polls an epoll, so the end of the slice stops that loop. Any other program gains
 * FEATURE_WAKES and FEATURE_POLLS at its first stop, and is only slower. */
#include "guest/ptrace/tracer.h"

#ifdef PROGRAM_TRACING
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#define NODE_BYTES_MIN 30000000 /* a user's own program is often called node too */

enum runtime runtime_of(pid_t pid) {
    static const char go_note[] = "\4\0\0\0Go\0"; /* the type and the name of the note with Go's build id */
    char head[4096 + 1] = "", link[64], path[PATH_MAX] = "";
    if (thread_report(pid, "exe", head, sizeof head) && mem_find(head, sizeof head, go_note, sizeof go_note))
        return RUNTIME_GO;
    text_format(link, sizeof link, "/proc/%d/exe", pid);
    const char *name = readlink(link, path, sizeof path - 1) > 0 ? strrchr(path, '/') : NULL;
    if (name && !strncmp(name, "/python3", strlen("/python3"))) return RUNTIME_LOOP;
    struct stat s;
    if (!strcmp(path, "/usr/bin/node")) return RUNTIME_LOOP; /* it may be small, and have its code in a library */
    return name && !strcmp(name, "/node") && !stat(link, &s) && s.st_size > NODE_BYTES_MIN ? RUNTIME_LOOP
                                                                                           : RUNTIME_OTHER;
}
#endif
