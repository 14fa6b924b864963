/* Bare group commits: what durable clusters are measured against. */
#pragma once

#include <pthread.h>
#include <sys/types.h>

#include "runtime/live/load.h"

#define COMMIT_WRITERS_MAX 3

struct commit_writer {
    const char *folder;
    const struct load_spec *spec;
    int file, cpu; /* cpu: the processor it is pinned to; -1: unpinned */
    off_t at;      /* of the next group */
    int64_t ns;    /* that the last groups took */
    int number;    /* errno of the failure; 0: no failure */
    pthread_t thread;
    bool running;
};

struct commits {
    struct commit_writer writers[COMMIT_WRITERS_MAX];
    int count; /* writers; 0: not opened */
};

/* With one writer, this measures the minimal group commit. With one writer per node, it measures the work of a cluster
 * whose nodes share one disk. The files are created in the folder, with 16 MiB allocated each. cpus: NULL, or one
 * processor per writer. */
qrt_status commits_open(struct commits *c, const char *folder, int writers, const int *cpus, struct error *e);
/* Each writer independently writes the spec's records in groups of `window`. The run ends when more than half of the
 * writers are done. */
qrt_status commits_run(struct commits *c, const struct load_spec *spec, struct load_report *r, struct error *e);
void commits_close(struct commits *c);
