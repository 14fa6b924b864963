/* Our copies of the program's descriptors. To poll a copy tells whether the program's call would block. A copy is made
 * at the first wait, and kept until the program closes its descriptor. */
#include "runtime/program/tracer/tracer.h"

#ifdef PROGRAM_TRACING
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

const struct file *file_of(struct process *process, int number) {
    for (size_t i = 0; i < process->file_count; i++)
        if (process->files[i].number == number) return &process->files[i];
    struct stat s = {0};
    int copy = (int)syscall(SYS_pidfd_getfd, process->handle, number, 0);
    if (copy < 0) return NULL;
    fstat(copy, &s);
    bool random = S_ISCHR(s.st_mode) && (s.st_rdev == makedev(1, 8) || s.st_rdev == makedev(1, 9));
    /* Some kernels call the files of epoll, eventfd and timerfd regular. But they have no size. */
    bool stored = S_ISREG(s.st_mode) && s.st_size > 0;
    if (random || stored) {
        close(copy);
        copy = -1;
    }
    process->files = mem_grow(process->files, &process->file_capacity, process->file_count + 1, sizeof *process->files);
    process->files[process->file_count] = (struct file){number, copy, random};
    return &process->files[process->file_count++];
}

void files_forget(struct process *process, unsigned first, unsigned last) {
    size_t kept = 0;
    for (size_t i = 0; i < process->file_count; i++) {
        struct file f = process->files[i];
        if ((unsigned)f.number < first || (unsigned)f.number > last)
            process->files[kept++] = f;
        else if (f.copy >= 0)
            close(f.copy);
    }
    process->file_count = kept;
    if (kept) return;
    free(process->files);
    process->files = NULL;
    process->file_capacity = 0;
}
#endif
