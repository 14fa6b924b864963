/* What /proc says of the page tables of a node's processes, for disk/mapped.c. */
#include "guest/ptrace/disk.h"

#ifdef PROGRAM_TRACING
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>

#include "base/hash.h"
#include "base/text.h"

enum { FIELD_MINOR_FAULTS = 10, FIELD_MAJOR_FAULTS = 12 }; /* of /proc/PID/stat, in which the name is the second */

/* Of all threads, also of those that have ended. A sandbox that does not count them shows 0. */
static uint64_t faults_of(pid_t id) {
    char stat[1024];
    const char *at = thread_report(id, "stat", stat, sizeof stat) ? strrchr(stat, ')') : NULL;
    uint64_t faults = 0;
    for (int field = 3; at && (at = strchr(at + 1, ' ')); field++)
        if (field == FIELD_MINOR_FAULTS || field == FIELD_MAJOR_FAULTS) faults += strtoull(at, NULL, 10);
    return faults;
}

/* Our own faults count, because we read and write the program's memory. The number of ids stands for the processes that
 * have come and gone. */
static uint64_t hash_faults(void *tracer) {
    const struct tracer *p = tracer;
    struct rusage own;
    if (getrusage(RUSAGE_THREAD, &own)) return 0;
    uint64_t hash =
        hash_fold(hash_fold((uint64_t)p->first.pid, p->ids.count), (uint64_t)(own.ru_minflt + own.ru_majflt));
    for (size_t i = 0; i < p->threads.count; i++) {
        if (!thread_is_first_alive(p, i)) continue;
        uint64_t faults = faults_of(p->threads.at[i]->id);
        if (!faults) return 0;
        hash = hash_fold(hash, faults);
    }
    return hash;
}

/* True also if smaps does not tell. */
static bool is_resident_in(struct node_disk *d, pid_t id, const struct inode *file) {
    char line[DISK_PATH_MAX];
    bool of_file = false;
    bool resident = false;
    bool counts = false;
    text_format(line, sizeof line, "/proc/%d/smaps", id);
    FILE *smaps = fopen(line, "re");
    while (smaps && !resident && fgets(line, sizeof line, smaps)) {
        const char *rest = line;
        const char *path = strchr(line, '/');
        if (path) of_file = backing_has(d, path) && inode_at(d, path) == file;
        if (!text_skip(&rest, "Rss:")) continue;
        bool has_pages = strtoull(rest, NULL, 10) > 0;
        counts |= has_pages;
        resident = of_file && has_pages;
        of_file = false;
    }
    if (smaps) (void)fclose(smaps);
    return resident || !counts;
}

static bool is_resident(void *tracer, const struct inode *file) {
    const struct tracer *p = tracer;
    for (size_t i = 0; i < p->threads.count; i++)
        if (thread_is_first_alive(p, i) && is_resident_in(p->disk, p->threads.at[i]->id, file)) return true;
    return false;
}

const struct page_reports tracer_page_reports = {hash_faults, is_resident};
#endif
